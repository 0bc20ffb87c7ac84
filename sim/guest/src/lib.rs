//! Unmodified Linux programs on simulated machines.
//!
//! A program's code runs natively, in a real process that has nothing but memory. Each of its system calls traps into
//! this crate and is answered by the simulated machine of the crate `kernel`: the same network, disks and clocks that
//! services on `rt` have. One thread runs at a time, and the seed says which.
//!
//! ```
//! use guest::Command;
//! use kernel::{Options, Simulation};
//!
//! let output = Simulation::run(7, Options::default(), |world| async move {
//!     let machine = world.add_machine("box", [10, 0, 0, 1].into(), std::future::pending::<()>);
//!     let command = Command::new("sh").args(["-c", "sleep 3600; uname -n"]);
//!     world.spawn_on(machine, command.output()).await.unwrap().unwrap()
//! });
//! assert_eq!(output.unwrap().stdout, b"box\n");
//! ```
//!
//! | module | what it holds |
//! |---|---|
//! | `launch` | [`Command`] and [`Child`]: what scenarios use |
//! | `exit`, `trigger`, `tap`, [`inspect`], `inputs`, `export` | how programs end, faults by state, and ways to look at a run |
//! | `isolation` | what sets a container apart from a plain machine; all may use it too |
//! | [`masking`] | the run's secrets, for what was recorded of it; all may use it too |
//! | `sites` | the call sites that faults aim at |
//! | [`spins`] | loops that count while they wait, for which a run begins again; all may use it too |
//! | `starts` | whether the starts of programs are kept and reused; all may use it too |
//! | [`threads`] | what the threads of a program wait for, and their stacks |
//! | `census`, `work` | what programs hold, and where they have made it; their calls and answers, and what those cost |
//! | `calls` | the system calls, and the loop that answers them |
//! | `debugger` | breakpoints, steps and a look inside, for gdb |
//! | `generated`, `crash` | `/proc` and its kin; backtraces and core files |
//! | `tasks` | processes, threads, signals and futexes |
//! | `preemption`, `stalls` | threads that stand still between system calls: what is asked for, and where |
//! | [`coverage`] | the functions that a campaign has reached |
//! | `files`, `fs` | what descriptors stand for; the file tree |
//! | `memory`, `cpu` | address spaces and the loader; the processor |
//! | `time`, `waiters` | clocks and wait queues |
//! | `host` | the real processes |
//! | `abi` | Linux's structures and errors |
//!
//! Each uses only those below it, apart from the second row, which all may use. Programs run only on x86-64 Linux with
//! glibc. Elsewhere `absent` answers for them, as it does with the feature `rt-only` unless `programs` is on too.
#![cfg_attr(not(supported), allow(dead_code))]
#![allow(clippy::disallowed_methods, reason = "it stands between the simulation and the host")]

#[cfg(supported)]
mod abi;
#[cfg(not(supported))]
mod absent;
#[cfg(supported)]
mod calls;
#[cfg(supported)]
#[doc(hidden)]
pub mod census;
pub mod coverage;
#[cfg(supported)]
mod cpu;
#[cfg(supported)]
mod crash;
#[cfg(supported)]
pub mod debugger;
#[cfg(supported)]
mod exit;
mod export;
#[cfg(supported)]
mod files;
#[cfg(supported)]
mod fs;
#[cfg(supported)]
mod generated;
#[cfg(supported)]
mod host;
mod inputs;
pub mod inspect;
#[doc(hidden)]
pub mod isolation;
#[cfg(supported)]
mod launch;
pub mod masking;
#[cfg(supported)]
mod memory;
mod preemption;
#[cfg(supported)]
pub mod sites;
pub mod spins;
#[cfg(supported)]
mod stalls;
#[doc(hidden)]
pub mod starts;
#[cfg(supported)]
#[doc(hidden)]
pub mod tap;
#[cfg(supported)]
mod tasks;
#[cfg(supported)]
pub mod threads;
#[cfg(supported)]
mod time;
#[doc(hidden)]
pub mod timeouts;
mod trigger;
#[cfg(supported)]
mod waiters;
#[cfg(supported)]
#[doc(hidden)]
pub mod work;
#[cfg(supported)]
#[doc(hidden)]
pub mod workers;

#[cfg(supported)]
pub use abi::Fault;
#[cfg(not(supported))]
#[doc(hidden)]
pub use absent::{census, repeat_process_ids, sites};
#[cfg(supported)]
pub use exit::{Crash, Exit};
pub use export::copy_out;
#[cfg(supported)]
pub use fs::ImageError;
#[cfg(supported)]
pub use host::{FrozenGuests, keep_to_one_core};
pub use inputs::{fingerprint, fingerprint_of_bytes, fingerprint_where, host_files, host_lookups, note_read};
#[cfg(supported)]
pub use launch::{Child, Command, Output, Preparation, Prepared, SpawnError, load_image};
pub use preemption::{Preempting, Preemption};
#[cfg(supported)]
pub use tasks::{has_met_a_disk_error, repeat_process_ids};
pub use trigger::{Trigger, pause_caller};
