//! Many seeds, in worker processes that [`seedstorm::campaign`] runs.
//!
//! | module | what it holds |
//! |---|---|
//! | [`sweep`] | many seeds: a number of them, or as many as fit into a time |
//! | `guided` | a sweep that learns which plans are worth a variation |
//! | `protocol` | what goes between a campaign and its workers |
//! | `worker` | what a worker process does |
//! | [`state`] | what campaigns leave to the next one |
//! | `bisect`, `probe` | the commit from which on a case fails |

mod bisect;
mod guided;
mod probe;
mod protocol;
pub mod state;
pub mod sweep;
mod worker;

pub use protocol::Task;
use seedstorm::campaign::Limits;
use std::path::PathBuf;
pub use worker::{answer, serve};

/// Where seeds run.
#[derive(Clone, Debug, Default)]
pub enum Workers {
    /// On threads of this process: for tests, whose program is another one.
    #[default]
    Threads,
    /// In processes of this program, which must be `storm`.
    Processes {
        /// Path of `storm`.
        program: PathBuf,
        /// What a seed may use.
        limits: Limits,
        /// The known bug that they run with, see [`seedstorm::mutants`].
        mutant: Option<String>,
    },
}

impl Workers {
    /// Processes of this program; threads if it cannot tell where it is.
    pub fn here(limits: Limits) -> Self {
        match std::env::current_exe() {
            Ok(program) => Workers::Processes { program, limits, mutant: None },
            Err(_) => Workers::Threads,
        }
    }
}
