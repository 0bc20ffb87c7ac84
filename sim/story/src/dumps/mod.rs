//! What programs print when they crash, and when they are asked for their stacks. The text is anybody's, so nothing
//! here fails: what is not understood is left out.
//!
//! | module | what it holds |
//! |---|---|
//! | `errors` | the lines of a log that hold the error of a crash |
//! | `reason` | the words of it that are the same in every run |
//! | `function` | its place, likewise |
//! | `memory` | whether a program has given up, or died of a memory fault |
//! | `threads` | the threads of hung processes: folded, ordered and bounded |
//! | `calls` | the stack of one thread, or of one error |
//! | `go`, `java`, `python` | the stacks of each runtime |
//! | `frame` | a frame, and whose code it is |

mod calls;
mod errors;
mod frame;
mod function;
mod go;
mod java;
mod memory;
mod python;
mod reason;
#[cfg(test)]
mod tests;
mod threads;

#[doc(hidden)]
pub use calls::{Call, calls_in_dump, calls_of_error};
pub use errors::{Error, ErrorKind, error_of, opens_an_error};
#[doc(hidden)]
pub use function::{crashed_function, steady_function};
pub use memory::Omens;
pub use reason::{reason, steady_part};
pub use threads::{Language, NativeThread, Process, Wait, WaitKind, is_stuck, stacks_of};
