//! The one driver of a system file. It decides what happens in which order, how long it is waited for, and what the
//! verdict is. A [`Host`], simulated or real, carries that out.
//!
//! | module | what it holds |
//! |---|---|
//! | `phases` | one run: start, warm-up, faults, recovery, final checks, and its conclusion |
//! | `host`, `notes` | what a host has to do; what the parts of a run share |
//! | `machines`, `probes`, `leaders` | the programs, questions to them, and who leads |
//! | `jobs`, `starts` | what runs once before the workload; what goes with each start of a program |
//! | `operator`, `roster` | upgrades and operations; the members and their versions |
//! | `clients`, `own_client`, `suite` | a workload, until the system has recovered |
//! | `aftermath` | a program that has met a disk error, until it is restarted |
//! | `final_reads`, `progress` | reading every machine, for as long as one is catching up |
//! | `review`, `invariants`, `queries` | from a history to findings; the user's own checks |
//! | `bounds`, `stretches`, `outages` | bounds on outages and latency: the times that count, and what is measured |
//! | `aside`, `log`, `banners` | known findings, and going on after one; what a program has printed, and why it has ended |
//! | `patience`, `quotes` | waiting, and trying again; output in messages |

#[cfg(feature = "sim")]
mod aftermath;
mod aside;
mod banners;
mod bounds;
mod clients;
mod expiry;
mod final_reads;
mod host;
mod invariants;
mod jobs;
mod leaders;
mod log;
mod machines;
mod notes;
mod operator;
mod outages;
mod own_client;
pub(crate) mod patience;
mod phases;
mod probes;
mod progress;
mod queries;
mod quotes;
mod review;
mod roster;
mod starts;
mod stretches;
mod suite;

use crate::system::System;
#[cfg(feature = "sim")]
pub(crate) use aftermath::Signs;
pub(crate) use aside::FaultRecord;
#[cfg(feature = "sim")]
pub(crate) use aside::Scene;
pub(crate) use host::{ClientCall, ClientEnd, Host, Output, TestCommands};
pub(crate) use machines::{Next, ProgramEnd};
pub(crate) use notes::{Halt, Notes, Phase};
pub(crate) use own_client::GRACE;
use parking_lot::MutexGuard;
pub(crate) use phases::Conclusion;
pub(crate) use quotes::tail;
pub(crate) use review::Found;
use std::time::Duration;
pub(crate) use stretches::Spell;

/// The checkers that wait for the system.
const WAITS: [&str; 2] = ["recovery", "starts-again"];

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
        self.system.faults.recovery
    }

    fn last_lines(&self, machine: &str) -> String {
        self.notes().last_lines(machine)
    }

    /// Without the secrets of the file, and of its jobs.
    fn hide(&self, text: &str) -> String {
        self.notes().outputs.secrets(self.system).hide(text)
    }

    pub(crate) fn violation(&self, checker: &str, evidence: String) -> Halt {
        self.violation_on(None, checker, evidence)
    }

    /// A sentence for each machine on which a program spins. That is no finding, but may explain one.
    fn spins(&self) -> Vec<String> {
        let machines = self.system.machines.iter().enumerate();
        machines
            .filter_map(|(index, it)| Some(format!("on {}, {}", it.name, self.host.spin(index)?)))
            .collect()
    }

    fn with_spins(&self, checker: &str, mut evidence: String) -> String {
        if WAITS.contains(&checker) {
            evidence.extend(self.spins().iter().map(|spin| format!("\nMeanwhile, {spin}.")));
        }
        evidence
    }

    fn violation_on(&self, machine: Option<usize>, checker: &str, evidence: String) -> Halt {
        let evidence = self.with_spins(checker, evidence);
        let at_ns = self.host.now_ns().saturating_sub(self.host.origin_ns());
        let found = Found { checker: checker.to_owned(), at_ns, evidence, ..Found::default() };
        Halt::Violation(self.weigh(found, machine).into())
    }

    /// Something has failed that was never seen to work, so the mistake may be the file's. It is a violation only if
    /// the same run works without faults.
    pub(crate) fn suspect(&self, checker: &str, evidence: String) -> Halt {
        self.notes().has_waited_in_vain |= WAITS.contains(&checker);
        if checker != "no-stop" && self.is_any_down() {
            // It will be excused, and needs no control.
            return self.violation(checker, evidence);
        } else if !self.host.has_had_faults() {
            return Halt::Inconclusive(format!("without any fault, {}", self.with_spins(checker, evidence)));
        } else if !H::CAN_RUN_CONTROL {
            return Halt::Inconclusive(evidence);
        }
        self.notes().needs_control = true;
        self.violation(checker, evidence)
    }
}
