//! Processes that end badly: the list of all, the crashes of those that only their parents see, and the place in the code
//! that each points at.

use super::findings::Found;
use super::{Driver, Halt, Host, Notes};
use crate::system::System;
use reports::record::{AbnormalEnd, Excuse, LAST_WORDS, Signature};
use seedstorm_story::dumps::{Omens, steady_function, steady_part};
use std::collections::BTreeMap;

/// An ordinary line is taken for the reason of an exit only if it is this fresh.
const FRESH_NS: u64 = 1_000_000_000;
/// An error far above the end of a log counts if it is this fresh. An orderly shutdown may follow it.
const DYING_NS: u64 = 5_000_000_000;
/// What a shell reports after `SIGBUS`, `SIGFPE` and `SIGSEGV`.
const BAD_ACCESSES: [u8; 3] = [135, 136, 139];
/// Kinds of ends in a record, and crashes that wait for their verdict.
const MOST_ENDS: usize = 100;

/// Any process of the system that has ended without success. Only the simulation sees them all.
#[cfg_attr(not(feature = "sim"), allow(dead_code))]
pub(crate) struct ProcessEnd {
    pub(crate) machine: usize,
    pub(crate) deaths: u32,
    pub(crate) started_ns: u64,
    pub(crate) at_ns: u64,
    pub(crate) program: String,
    /// `crashed with SIGSEGV`, and the same with the backtrace.
    pub(crate) ending: String,
    pub(crate) report: String,
    /// As a shell reports it.
    pub(crate) status: u8,
    pub(crate) has_crashed: bool,
    pub(crate) function: Option<String>,
    /// Another process has started it, so [`Driver::after_exit`] hears nothing of it.
    pub(crate) is_child: bool,
    pub(crate) has_met_a_disk_error: bool,
}

/// The end of a child that may be a bug.
struct Mishap {
    found: Found,
    end: ProcessEnd,
    is_memory_fault: bool,
}

#[derive(Default)]
pub(super) struct Ends {
    omens: BTreeMap<String, Omens>,
    mishaps: Vec<Mishap>,
    /// How often children have ended in each way before the system was up.
    trials: BTreeMap<Signature, usize>,
    /// By machine: when its latest crash was, and in which function.
    crashes: BTreeMap<usize, (u64, Option<String>)>,
}

impl Ends {
    pub(super) fn hear(&mut self, machine: &str, line: &str, now_ns: u64) {
        self.omens.entry(machine.to_owned()).or_default().hear(line, now_ns);
    }
}

#[cfg_attr(not(feature = "sim"), allow(dead_code))]
impl Notes {
    pub(crate) fn note_process_end(&mut self, system: &System, end: ProcessEnd) {
        let name = &system.machines[end.machine].name;
        self.list(name, &end);
        self.ends.crashes.extend(end.has_crashed.then(|| (end.machine, (end.at_ns, end.function.clone()))));
        if !end.is_child {
            return;
        }
        let exception = self
            .life(name, end.deaths, end.at_ns.saturating_sub(FRESH_NS).max(end.started_ns + 1))
            .exception();
        let (error, function) = match exception {
            _ if end.has_crashed => (end.ending.clone(), end.function.clone()),
            Some((words, place)) => (words.to_owned(), Some(steady_function(&place))),
            None => return,
        };
        // Those of a crash would only repeat its backtrace.
        let lines = if end.has_crashed { String::new() } else { self.last_lines(name) };
        let evidence = format!("on {name}, a child process ended: {} {}{lines}", end.program, end.report);
        let mut found = Found { machine: Some(end.machine), ..Found::new("no-crash", end.at_ns, evidence) };
        (found.signature.error, found.signature.function) = (Some(error), function);
        let found = self.weigh(system, found, |_| end.deaths);
        // Programs try instructions and libraries in a child while they start, and do so again at each restart.
        if !self.was_up {
            *self.ends.trials.entry(found.signature).or_default() += 1;
            return;
        }
        let omens = self.ends.omens.get(name).copied().unwrap_or_default();
        // A shell only passes the status of a crash on.
        let status = if end.has_crashed { end.status } else { 1 };
        let is_bad_access = BAD_ACCESSES.contains(&status) && !end.has_met_a_disk_error;
        let alike = self.ends.mishaps.iter().filter(|it| it.found.signature == found.signature);
        // Each start of a machine may have as many as the first one had.
        let trials = self.ends.trials.get(&found.signature).copied().unwrap_or(0);
        let is_a_trial =
            alike.clone().filter(|it| (it.end.machine, it.end.deaths) == (end.machine, end.deaths)).count()
                < trials;
        let is_memory_fault =
            (is_bad_access || omens.is_memory_fault(Some(status), end.at_ns)) && !is_a_trial;
        if alike.count() < MOST_ENDS {
            self.ends.mishaps.push(Mishap { found, end, is_memory_fault });
        }
    }

    /// Grows with each end of a process that is a finding, known or not.
    pub(crate) fn troubles(&self) -> usize {
        self.halts.len()
            + self.aside.downtimes.len()
            + self.ends.mishaps.iter().filter(|it| it.is_memory_fault).count()
    }

    fn list(&mut self, machine: &str, ProcessEnd { program, ending, at_ns, .. }: &ProcessEnd) {
        let ends = &mut self.record.ends;
        let is_alike =
            |it: &&mut AbnormalEnd| it.machine == machine && it.program == *program && it.ending == *ending;
        if let Some(alike) = ends.iter_mut().find(is_alike) {
            alike.count += 1;
        } else if ends.len() < MOST_ENDS {
            let (machine, program, ending) = (machine.to_owned(), program.clone(), ending.clone());
            ends.push(AbnormalEnd { machine, program, ending, at_ns: *at_ns, count: 1 });
        } else {
            self.record.omissions.insert(format!("only {MOST_ENDS} kinds of ends of processes are listed"));
        }
    }
}

impl<H: Host> Driver<'_, H> {
    /// Ties a finding of `no-stop` or `starts-again` to its machine, and to what that has said in this life. `ending` is
    /// how its program has ended, and whether that was a crash.
    pub(super) fn blame(&self, index: usize, halt: Halt, ending: Option<(String, bool)>) -> Halt {
        let Halt::Violation(mut found) = halt else { return halt };
        let (machine, deaths, now_ns) =
            (&self.system.machines[index], self.host.deaths(index), self.host.now_ns());
        let recent_ns = if ending.is_some() { now_ns.saturating_sub(DYING_NS) } else { 0 };
        let mut notes = self.notes();
        let life = notes.life(&machine.name, deaths, recent_ns);
        let is_fresh = life.last_ns.is_some_and(|at_ns| now_ns.saturating_sub(at_ns) < FRESH_NS);
        let takes_any = ending.as_ref().is_none_or(|(_, has_crashed)| is_fresh && !has_crashed);
        let is_banner = |it: &str| notes.banners.contain(it);
        let error = life.error_beyond(&found.evidence, |line| steady_part(line).is_some_and(is_banner));
        found.evidence.extend(error.map(|error| format!("\nIts last error:{error}")));
        let words = life.reason(takes_any, is_banner).filter(|it| ending.is_none() || !life.is_routine(it));
        let words = words.map(str::to_owned);
        let thrown = life.exception().filter(|(own, _)| Some(*own) == words.as_deref());
        let function = thrown.map(|(_, place)| steady_function(&place));
        let (has_ended, has_own_words) = (ending.is_some(), words.is_some());
        if let Some((how, _)) = ending {
            found.evidence.extend(words.iter().map(|words| format!("{LAST_WORDS}{words}")));
            // A wrapper or a master ends because its child has, and the two are one finding.
            let crash = notes.ends.crashes.remove(&index).filter(|(at_ns, _)| *at_ns >= recent_ns);
            let function = function.or(crash.and_then(|(_, function)| function));
            let group = (words.is_none() && function.is_none()).then(|| machine.group.clone());
            found.signature =
                Signature { machine: group, error: words.or(Some(how)), function, ..found.signature };
        } else {
            (found.signature.machine, found.last_words) = (Some(machine.group.clone()), words);
        }
        drop(notes);
        let found = self.weigh(Found { machine: Some(index), ..*found });
        // An entry for the parent's own words says nothing about a child that has crashed shortly before.
        let is_for_the_words = |entry: &usize| {
            let Signature { error, function, .. } = &self.system.known[*entry].signature;
            has_own_words && error.is_some() && function.is_none()
        };
        if has_ended && (self.entries_for(&found).is_empty() || !found.known.iter().all(is_for_the_words)) {
            let is_its_cause = |Mishap { end, found: own, .. }: &Mishap| {
                end.machine == index
                    && end.at_ns >= recent_ns
                    && own.signature.function == found.signature.function
            };
            self.notes().ends.mishaps.retain(|it| !is_its_cause(it));
        }
        Halt::Violation(found.into())
    }

    /// Records an end of a machine's program that does not count.
    pub(super) fn excuse_end(&self, index: usize, ending: &str, excuse: Excuse) {
        let machine = &self.system.machines[index];
        let mut found =
            self.found("no-stop", self.hide(&format!("{} ended by itself: {ending}", machine.name)));
        found.signature.machine = Some(machine.group.clone());
        self.notes().excuse(found, excuse);
    }

    /// A child that dies of a memory fault has a bug, even if its parent replaces it. One that aborts or throws may be
    /// giving up over a fault, as it should.
    pub(super) fn review_the_children(&self) {
        let mishaps = std::mem::take(&mut self.notes().ends.mishaps);
        for Mishap { found, end, is_memory_fault } in mishaps {
            if self.host.is_damaged(end.machine) {
                self.notes().excuse(found, Excuse::Damaged);
            } else if is_memory_fault {
                self.notes().pending.push(found);
            } else if end.has_met_a_disk_error {
                self.notes().excuse(found, Excuse::FailedCall);
            } else if end.has_crashed || self.was_calm(end.at_ns) {
                self.warn_of_an_end(found, &format!("the child process {} {}", end.program, end.ending));
            }
        }
    }

    pub(super) fn warn_of_an_end(&self, mut found: Found, what: &str) {
        let Signature { checker, error, function, .. } = &mut found.signature;
        "process-ends".clone_into(checker);
        let machine = found.machine.map_or("", |index| &self.system.machines[index].name);
        let mut text = format!("on {machine}, {what}");
        text.extend(function.iter().map(|function| format!(" in {function}")));
        text.extend(error.iter().filter(|error| !what.contains(*error)).map(|error| format!(": {error}")));
        self.warn(Found { evidence: text, ..found });
    }
}
