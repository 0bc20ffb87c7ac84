//! What a simulated run tells its campaign about `[[known]]` entries.

use super::context::Context;
use crate::System;
use crate::driver::{Driver, FaultRecord, Found, Notes};
use reports::causes::counts_as;
use reports::marks::known_entry;
use seedstorm::Finding;
use seedstorm::scenario::{Coverage, Outcome};

impl FaultRecord for Context {
    fn has_taken_effect(&self, kind: &str) -> bool {
        // Asking for the nemesis before all machines are placed would appoint the stage's own.
        if self.stage.machines().len() < self.system.machines.len() {
            return false;
        }
        let (log, now_ns) = (self.stage.nemesis().fault_log(), self.stage.world().now_ns());
        // Of a fault that is under way, it is not known yet.
        log.spans.iter().any(|span| span.to_ns == now_ns && counts_as(span.kind, kind))
            || log.counts.iter().any(|(had, it)| counts_as(had, kind) && it.bit > 0)
    }
}

impl Context {
    /// The failed assertions that no entry sets aside. Each comes with the entries that fit it but for their `fault`.
    pub(super) fn unknown_assertions(&self) -> Vec<Finding> {
        let assertions = std::mem::take(&mut self.shared.tally.lock().assertions);
        let sift = |(finding, candidates): (Finding, Vec<usize>)| {
            let (checker, evidence) = (finding.judge.clone().unwrap_or_default(), finding.evidence.clone());
            let (known, entry) =
                (Driver::new(self).with_their_faults(candidates), self.system.offer(&checker, &[]));
            let mut notes = self.notes();
            let found = notes.aside.sift(Found { checker, evidence, known, entry, ..Found::default() })?;
            notes.offers.insert(found.evidence, (found.entry, false));
            Some(finding)
        };
        assertions.into_iter().filter_map(sift).collect()
    }
}

/// Adds what was set aside, every entry of the file, and the entry for the run's failure.
pub(super) fn report(system: &System, notes: &Notes, outcome: &mut Outcome, coverage: &Coverage) {
    let (result, aside) = (&mut outcome.result, &notes.aside);
    for entry in &system.known {
        coverage.point(result, known_entry(&entry.name, &entry.reason), 0);
    }
    aside.entries(system).iter().for_each(|entry| result.add_set_aside(&entry.name));
    aside.cut_short.iter().for_each(|why| result.set_cut_short(why));
    if let Some((entry, is_wide)) = result.violations.first().and_then(|it| notes.offers.get(&it.evidence)) {
        result.offer_entry(entry, *is_wide);
    }
    outcome.remarks.extend(aside.remarks(system));
}
