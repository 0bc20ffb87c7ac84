//! What the parts of one run share. Listeners write here too, and must not keep a simulated world alive.

use super::aside::Aside;
use super::banners::Banners;
use super::ends::Ends;
use super::false_starts::FalseStarts;
use super::findings::{Control, Found};
use super::leaders::Leaders;
use super::log::{Life, Log};
use super::quotes::quoted;
use super::review::Review;
use super::roster::Roster;
use super::starts::Starts;
use super::suite;
use crate::outputs::Outputs;
use crate::system::{Load, Probe, Question, System};
use reports::record::{Check, Excuse, RunRecord, Signature};
use seedstorm_workloads::journal::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const LAST_LINES: usize = 12;

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Phase {
    #[default]
    Start,
    WarmUp,
    Faults,
    Recovery,
    /// Clients have been told to stop.
    Final,
}

/// Why a run ends before its final checks.
pub(crate) enum Halt {
    Violation(Box<Found>),
    /// The file or the client is wrong, or the system never worked: nothing was tested.
    Inconclusive(String),
    /// A machine whose disk was damaged refuses to serve, and no other can.
    FailedClosed,
}

#[derive(Default)]
pub(crate) struct Notes {
    pub(crate) phase: Phase,
    /// What has ended the run from the side, in order.
    pub(super) halts: Vec<Halt>,
    /// It is a copy in which a program is made to end, and that is no finding.
    pub(crate) is_spoilt: bool,
    /// All machines have been ready once.
    pub(crate) was_up: bool,
    /// It gets the findings that count only at the conclusion.
    pub(crate) record: RunRecord,
    /// Those among them that count only if their control works.
    pub(crate) suspects: Vec<(Signature, Control)>,
    /// In the control of an invariant: how that has failed before the workload, and why it is taken to be broken.
    pub(super) early_failure: Option<String>,
    pub(crate) broken_invariant: Option<String>,
    /// The invariants that have held at least once.
    pub(super) have_held: BTreeSet<String>,
    pub(super) ends: Ends,
    /// By the index of a machine.
    pub(super) false_starts: BTreeMap<usize, FalseStarts>,
    /// The system has had its time to become ready or to serve, perhaps without any fault.
    pub(crate) has_waited_in_vain: bool,
    /// The last machine that has not become ready in its time.
    pub(crate) unready: Option<usize>,
    /// The threads of a run that was given up, at its last moment.
    #[cfg(feature = "sim")]
    pub(crate) last_stacks: Vec<reports::story::Stacks>,
    pub(crate) remarks: BTreeSet<String>,
    /// A sentence on what is being done to the system, for the findings of all checkers.
    pub(crate) occasion: Option<String>,
    /// An invariant, a test command or an assertion has had its say.
    pub(crate) has_checked: bool,
    pub(crate) leaders: Leaders,
    pub(crate) roster: Roster,
    pub(crate) starts: Starts,
    pub(crate) outputs: Outputs,

    /// By machine: after how many deaths it has last said that it is ready, and has last left a daemon behind.
    pub(crate) announced: BTreeMap<usize, u32>,
    pub(super) daemons: BTreeMap<usize, u32>,
    /// Jobs that have run to their end.
    pub(super) finished: BTreeSet<usize>,
    logs: BTreeMap<String, Log>,
    pub(super) banners: Banners,

    pub(crate) aside: Aside,
    /// A text that evidence may have, and another one in its place that the `evidence` of an entry matches too.
    pub(crate) synonyms: BTreeSet<[String; 2]>,

    /// Starts of the user's own clients.
    pub(super) client_runs: u64,
    /// By their indices.
    loads: BTreeMap<usize, LoadNotes>,

    /// The workload that the first finding is about.
    pub(super) culprit: Option<usize>,
    /// When the last fault had ended.
    pub(crate) healed_ns: u64,
    /// From the end of the warm-up to the final reads, as far as the run has come.
    pub(super) served_from_ns: Option<u64>,
    pub(crate) served_until_ns: Option<u64>,
    /// Findings that do not end the run.
    pub(crate) pending: Vec<Found>,
}

/// What is noted of each workload.
#[derive(Default)]
pub(crate) struct LoadNotes {
    /// How many of the user's own clients will start again.
    pub(super) live_clients: u32,
    /// They are to be started afresh.
    pub(super) wants_new_clients: bool,
    /// Of the latest wait for service, the time that its flow has spent in steps with `wait`.
    pub(super) polled: Duration,
    /// When the last round of final reads began, and whether the history is complete with it.
    pub(super) final_reads_ns: Option<u64>,
    pub(super) is_complete: bool,
    /// A client could not be understood, and has left a history that proves nothing.
    pub(super) is_garbled: bool,
    pub(super) suite: suite::Record,
}

impl Notes {
    /// Records a finding that does not count. The first of each signature and excuse stands for all.
    pub(crate) fn excuse(&mut self, found: Found, excuse: Excuse) {
        let new = Found { window: Vec::new(), ..found }.recorded(Some(excuse));
        if self.record.findings.iter().all(|it| (&it.signature, &it.excuse) != (&new.signature, &new.excuse))
        {
            self.record.findings.push(new);
        }
    }

    /// Adds to what a checker has looked at.
    pub(crate) fn count(&mut self, checker: &str, observations: u64, covered_ns: u64) {
        match self.record.checks.iter_mut().find(|it| it.checker == checker) {
            Some(it) => {
                (it.observations, it.covered_ns) =
                    (it.observations + observations, it.covered_ns + covered_ns)
            }
            None => self.record.checks.push(Check { checker: checker.to_owned(), observations, covered_ns }),
        }
    }

    pub(super) fn of(&mut self, load: &Load) -> &mut LoadNotes {
        self.loads.entry(load.index).or_default()
    }

    /// When the last round of final reads began; the earliest of all workloads.
    pub(crate) fn final_reads_ns(&self) -> Option<u64> {
        self.loads.values().filter_map(|load| load.final_reads_ns).min()
    }

    /// The index of the workload whose history is the one to look at.
    pub(crate) fn most_telling_load(&self) -> usize {
        self.culprit.unwrap_or(0)
    }

    /// Ends the run from any task. What follows from a mistake in the file is not held against the system.
    pub(crate) fn halt(&mut self, halt: Halt) {
        if !self.is_spoilt && matches!(self.halts.first(), None | Some(Halt::Violation(_))) {
            self.halts.push(halt);
        }
    }

    /// A line, with its secrets hidden, that a machine has printed after so many deaths.
    pub(crate) fn hear(&mut self, system: &System, machine: &str, line: &str, deaths: u32, now_ns: u64) {
        self.logs.entry(machine.to_owned()).or_default().push(line, now_ns, deaths);
        self.aside.hear(system, machine, line, deaths);
        self.ends.hear(machine, line, now_ns);
        let Some(index) = system.machines.iter().position(|it| it.name == machine) else { return };
        let secrets = self.outputs.secrets(system);
        let answers = |probe: &Option<Probe>| match probe.as_ref().map(|probe| &probe.question) {
            // A password is masked only where it is a whole word, which it need not be in the line.
            Some(Question::Log(text)) => [text, &secrets.hide(text)]
                .iter()
                .any(|text| line.to_lowercase().contains(&text.to_lowercase())),
            _ => false,
        };
        self.banners.hear(index, deaths, line);
        if answers(&system.machines[index].ready) {
            self.banners.note_ready(index, deaths);
            self.announced.insert(index, deaths);
        }
        if answers(&system.machines[index].leads) {
            self.leaders.elect(index, now_ns);
        }
    }

    /// A machine's program has ended, which has had these titles and has left these lines unfinished.
    #[cfg(feature = "sim")]
    pub(crate) fn note_end(
        &mut self,
        machine: &str,
        [first, last]: [&str; 2],
        overtaken: &[(String, usize)],
    ) {
        self.synonyms.extend((first != last).then(|| [last, first].map(str::to_owned)));
        if let Some(log) = self.logs.get_mut(machine) {
            overtaken.iter().for_each(|(text, lines)| log.backdate(text, *lines));
        }
    }

    /// All the texts in which the `evidence` of an entry is looked for.
    pub(super) fn with_synonyms(&self, evidence: &str) -> String {
        let known = self.synonyms.iter().filter(|[text, _]| evidence.contains(text));
        let others = known.map(|[text, other]| format!("\n{}", evidence.replacen(text, other, 1)));
        [evidence.to_owned()].into_iter().chain(others).collect()
    }

    /// The lines of `history.jsonl`.
    pub(crate) fn saved_history(&self, load: &Load, history: &[Entry]) -> Vec<String> {
        let notes = self.loads.get(&load.index);
        Review {
            workload: &load.workload,
            history,
            final_reads_ns: notes.and_then(|it| it.final_reads_ns),
            origin_ns: 0,
            passings_ns: Vec::new(),
            rewinds_ns: self.roster.rewinds_ns.clone(),
        }
        .lines(notes.is_some_and(|it| it.is_complete))
    }

    /// What a machine has printed after so many deaths. Errors count from `recent_ns` on.
    pub(super) fn life(&self, machine: &str, deaths: u32, recent_ns: u64) -> Life<'_> {
        self.logs.get(machine).map(|log| log.life(deaths, recent_ns)).unwrap_or_default()
    }

    /// What a machine has printed so far is not of its next start.
    pub(super) fn end_life(&mut self, machine: &str) {
        self.logs.get_mut(machine).into_iter().for_each(Log::end_life);
    }

    /// The last lines that a machine has printed, to follow a sentence.
    pub(crate) fn last_lines(&self, machine: &str) -> String {
        match self.logs.get(machine) {
            Some(log) => format!("\nThe last lines of {machine}:{}", quoted(log.last(LAST_LINES))),
            None => format!("\n{machine} has printed nothing."),
        }
    }
}
