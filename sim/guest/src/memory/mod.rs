//! Address spaces. The harness chooses every address, so the host's address randomization plays no part.
//!
//! | module | what it holds |
//! |---|---|
//! | `regions` | what is mapped where |
//! | `space` | the calls that change that |
//! | `lazy` | mappings of large files, whose blocks come when they are touched |
//! | `advice` | advice, locks, and regions that grow |
//! | `elf` | the headers of programs and libraries |
//! | `functions`, `go` | their functions |
//! | `breakpoints` | breakpoints in their code |
//! | `loader` | puts a program into an empty space |

mod advice;
mod breakpoints;
mod elf;
mod functions;
mod go;
mod lazy;
mod loader;
mod regions;
mod space;

pub(crate) use breakpoints::INT3;
pub(crate) use elf::Elf;
pub(crate) use functions::{Function, Functions};
pub(crate) use loader::{Executable, STACK_BYTES, STACK_TOP, Start, load};
pub(crate) use regions::{Backing, Marks, Region};
pub(crate) use space::Space;
