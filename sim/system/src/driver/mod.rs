//! The one driver of a system file. It decides what happens in which order, how long it is waited for, and what goes
//! into the record. A [`Host`], simulated or real, carries that out.
//!
//! | module | what it holds |
//! |---|---|
//! | `phases` | one run: start, warm-up, faults, recovery, final checks |
//! | `findings`, `warnings`, `conclusion` | what is wrong, what is only suspicious, and the record that a run ends with |
//! | `ends`, `false_starts` | every process that ends badly, and where in its code; a program that exits at each start |
//! | `host`, `notes` | what a host has to do; what the parts of a run share |
//! | `machines`, `probes`, `leaders` | the programs, questions to them, and who leads |
//! | `jobs`, `starts` | what runs once before the workload; what goes with each start of a program |
//! | `operator`, `roster` | upgrades and operations; the members and their versions |
//! | `clients`, `own_client`, `suite` | a workload, until the system has recovered |
//! | `pool`, `traffic` | the clients of an open load, and whether that is carried |
//! | `aftermath` | a program that has met a disk error, until it is restarted |
//! | `final_reads`, `progress` | reading every machine, for as long as one is catching up |
//! | `review`, `invariants`, `queries` | from a history to findings; the user's own checks |
//! | `bounds`, `stretches`, `outages` | bounds on outages and latency: the times that count, and what is measured |
//! | `aside`, `log`, `banners` | known findings, and going on after one; what a program has printed, and why it has ended |
//! | `patience`, `quotes`, `status` | waiting, and trying again; output in messages; what a run waits for |

#[cfg(feature = "sim")]
mod aftermath;
mod aside;
mod banners;
mod bounds;
mod clients;
mod conclusion;
mod ends;
mod expiry;
mod false_starts;
mod final_reads;
mod findings;
mod host;
mod invariants;
mod jobs;
mod leaders;
mod leeway;
mod log;
mod machines;
mod notes;
mod operator;
mod outages;
mod own_client;
pub(crate) mod patience;
mod phases;
mod pool;
mod probes;
mod progress;
mod queries;
mod quotes;
mod review;
mod roster;
mod starts;
mod status;
mod stretches;
mod suite;
pub(crate) mod traffic;
mod warnings;

use crate::system::System;
#[cfg(feature = "sim")]
pub(crate) use aftermath::Signs;
pub(crate) use aside::FaultRecord;
pub(crate) use conclusion::Conclusion;
pub(crate) use findings::{Control, Found};
pub(crate) use host::{ClientCall, ClientEnd, Errand, Host, Output, Purpose, TestCommands};
pub(crate) use leeway::Leeway;
pub(crate) use machines::{Next, ProgramEnd};
pub(crate) use notes::{Halt, Notes, Phase};
pub(crate) use own_client::GRACE;
use parking_lot::MutexGuard;
pub(crate) use pool::Pool;
pub(crate) use quotes::{last_lines, tail};
#[cfg(feature = "sim")]
pub(crate) use {ends::ProcessEnd, expiry::NO_LOSS, findings::Origin};

use std::time::Duration;
pub(crate) use stretches::Spell;

/// It has no state of its own, so a host can make one wherever it has something to report.
pub(crate) struct Driver<'a, H> {
    host: &'a H,
    system: &'a System,
}

impl<'a, H: Host> Driver<'a, H> {
    pub(crate) fn new(host: &'a H) -> Self {
        Driver { host, system: host.system() }
    }

    fn notes(&self) -> MutexGuard<'a, Notes> {
        self.host.notes()
    }

    fn phase(&self) -> Phase {
        self.notes().phase
    }

    /// How long the system may take to start, or to serve again.
    fn recovery(&self) -> Duration {
        self.system.faults.recovery + self.host.leeway().backoff()
    }

    fn last_lines(&self, machine: &str) -> String {
        self.notes().last_lines(machine)
    }

    /// Without the secrets of the file, and of its jobs.
    fn hide(&self, text: &str) -> String {
        self.notes().outputs.secrets(self.system).hide(text)
    }
}
