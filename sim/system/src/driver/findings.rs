//! A finding, from the moment at which a checker makes it until it stands in the run's record.

use super::{Driver, Halt, Host, Phase};
use crate::system::{Load, System};
use reports::model::{CodePlace, ViolationReport, WindowOperation};
use reports::record::{Clues, Excuse, Finding, Offer, Signature};

/// The checkers that wait for the system.
pub(super) const WAITS: [&str; 2] = ["recovery", "starts-again"];

/// A violation, unless it turns out to have an excuse.
#[derive(Default)]
pub(crate) struct Found {
    pub(crate) signature: Signature,
    pub(crate) at_ns: u64,
    /// A moment before that, by which the damage was done already.
    pub(crate) done_by_ns: Option<u64>,
    pub(crate) evidence: String,
    pub(crate) place: Option<CodePlace>,
    pub(crate) window: Vec<WindowOperation>,
    pub(crate) clues: Clues,
    /// The machine that it is about.
    pub(crate) machine: Option<usize>,
    /// The indices of the `[[known]]` entries that fit it, but for their faults.
    pub(crate) known: Vec<usize>,
    /// See [`Offer::log`].
    pub(crate) last_words: Option<String>,
    pub(crate) origin: Origin,
    /// It counts only if this control works.
    pub(crate) control: Option<Control>,
}

/// How far a finding points at its own cause.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Origin {
    #[default]
    Other,
    /// One bug often shows as several kinds of anomalies.
    History,
    /// Its name is that of one line of the program.
    Assertion,
}

/// The same seed without its faults, which tells a mistake in the file from one in the system.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Control {
    Plain,
    /// The command of this workload is also broken off, as faults do.
    Suite(usize),
    /// This invariant also runs before the workload.
    Invariant(String),
}

impl Found {
    pub(crate) fn new(checker: &str, at_ns: u64, evidence: String) -> Self {
        Found { signature: Signature::of(checker), at_ns, evidence, ..Found::default() }
    }

    pub(super) fn checker(&self) -> &str {
        &self.signature.checker
    }

    /// Names its workload, if the file has several.
    pub(crate) fn about(mut self, system: &System, load: &Load) -> Self {
        self.signature.workload = (system.loads.len() > 1).then(|| load.name.clone());
        self.clues.gist = self.clues.gist.map(|gist| system.about(load, &gist));
        Found { evidence: system.about(load, &self.evidence), ..self }
    }

    pub(super) fn offer(&self) -> Offer {
        let is_narrow =
            self.signature.is_exact() || self.last_words.is_some() || self.origin == Origin::Assertion;
        Offer {
            signature: self.signature.clone(),
            log: self.last_words.clone(),
            evidence: None,
            is_wide: !is_narrow,
        }
    }

    pub(super) fn recorded(self, excuse: Option<Excuse>) -> Finding {
        let Found { signature, at_ns, evidence, place, window, clues, .. } = self;
        let (judge, at_seconds) = (signature.checker.clone(), Some(at_ns as f64 / 1e9));
        Finding {
            signature,
            violation: ViolationReport { judge, at_seconds, evidence, place, window },
            clues,
            excuse,
        }
    }
}

impl<H: Host> Driver<'_, H> {
    /// On the axis of findings.
    pub(super) fn elapsed_ns(&self) -> u64 {
        self.host.now_ns().saturating_sub(self.host.origin_ns())
    }

    /// A finding of this moment.
    pub(crate) fn found(&self, checker: &str, mut evidence: String) -> Found {
        if WAITS.contains(&checker) {
            evidence.extend(self.spins().iter().map(|spin| format!("\nMeanwhile, {spin}.")));
        }
        Found::new(checker, self.elapsed_ns(), evidence)
    }

    /// A sentence for each machine on which a program spins. That is no finding, but may explain one.
    pub(super) fn spins(&self) -> Vec<String> {
        let machines = self.system.machines.iter().enumerate();
        machines
            .filter_map(|(index, it)| Some(format!("on {}, {}", it.name, self.host.spin(index)?)))
            .collect()
    }

    pub(crate) fn violation(&self, found: Found) -> Halt {
        Halt::Violation(self.weigh(found).into())
    }

    pub(super) fn violation_on(&self, machine: Option<usize>, checker: &str, evidence: String) -> Halt {
        self.violation(Found { machine, ..self.found(checker, evidence) })
    }

    /// Something has failed that was never seen to work, so the mistake may be the file's. It is a violation only if
    /// the same run works without faults.
    pub(crate) fn suspect(&self, mut found: Found) -> Halt {
        self.notes().has_waited_in_vain |= WAITS.contains(&found.checker());
        if found.checker() != "no-stop" && self.is_any_down() {
            // It will be excused, and needs no control.
            return self.violation(Found { control: None, ..found });
        } else if !self.host.has_had_faults() {
            if self.phase() == Phase::WarmUp && found.checker() == "recovery" {
                self.host.note_mistake();
            }
            let exits =
                self.false_starts().filter(|_| WAITS.contains(&found.checker())).map(|it| it + "\nSo ");
            return Halt::Inconclusive(format!(
                "{}without any fault, {}",
                exits.unwrap_or_default(),
                found.evidence
            ));
        } else if !H::CAN_RUN_CONTROL {
            return Halt::Inconclusive(found.evidence);
        }
        found.control.get_or_insert(Control::Plain);
        self.violation(found)
    }

    /// A finding of `recovery` about something that the driver has waited for in vain.
    pub(crate) fn unanswered(&self, request: &str, evidence: String) -> Found {
        let mut found = self.found("recovery", evidence);
        found.signature.request = Some(request.to_owned());
        found
    }
}
