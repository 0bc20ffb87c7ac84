//! `seedstorm.toml`: unmodified programs, a workload and faults in one file. `docs/system-file.md` is its manual.
//!
//! | module | what it holds |
//! |---|---|
//! | `spec` | the file as it is written, and its JSON Schema |
//! | `file` | reading it: limits, variables, secrets, and errors with their lines |
//! | `system`, `operations`, `resolve`, `placeholders`, `kinds`, `limits` | the same, validated and filled in |
//! | `container`, `isolation` | programs that run as their image has it; what else makes a machine a container |
//! | `outputs`, `quoting` | the values that jobs hand on, and how they stand in a script |
//! | `preparation` | the machines and jobs whose disks can be kept between commands |
//! | `known` | findings that are set aside, and the entries that reports offer |
//! | `redaction` | the secrets that an export keeps back |
//! | [`draft`] | a first file, for `seedstorm init` |
//! | `own_secrets` | the secrets of a Compose file, which a system has while a visit is recorded |
//! | `visit` | what `seedstorm record` does to a file, and to the secrets of its visit |
//! | `driver` | one run of a system, from its start to its verdict, on either of the next two hosts |
//! | `simulation` | simulated machines, and a system as a scenario; with the feature `sim` |
//! | `real` | real processes under load; with the feature `real` |
//! | `launcher` | what programs get of this host's environment |

#![cfg_attr(
    not(all(feature = "sim", feature = "real")),
    allow(dead_code, reason = "only a run, simulated or real, reads most of a system")
)]

mod container;
pub mod draft;
#[cfg(all(any(feature = "sim", feature = "real"), target_os = "linux"))]
mod driver;
mod file;
mod isolation;
mod kinds;
mod known;
#[cfg(all(any(feature = "sim", feature = "real"), target_os = "linux"))]
mod launcher;
mod limits;
mod operations;
mod outputs;
#[doc(hidden)]
pub mod own_secrets;
mod placeholders;
#[cfg(feature = "sim")]
mod preparation;
mod quoting;
#[cfg(all(feature = "real", target_os = "linux"))]
pub mod real;
#[doc(hidden)]
pub mod redaction;
mod resolve;
#[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod search;
#[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod simulation;
mod spec;
mod system;
mod techniques;
#[doc(hidden)]
pub mod visit;

pub use file::{FILE_NAME, FileError};
#[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#[doc(hidden)]
pub use simulation::relay;
#[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
pub use simulation::{FailedStart, Reproducer, SystemScenario, branch};
pub use spec::schema;
pub use system::{HostVariable, System};
