//! The end of a run: whatever has ended it, every checker looks at what there is, and all of it goes into the record.

use super::clients::Clients;
use super::findings::{Found, Origin};
use super::review::Review;
use super::{Driver, Halt, Host, Phase};
use crate::system::{Load, System};
use reports::record::{Excuse, Finding, NoResult, Obstacle, RunRecord};
use seedstorm_workloads::journal::Entry;
use std::collections::BTreeSet;

/// For how long a single server may keep an acknowledged write from its readers, as behind a cache.
const LAG_NS: u64 = 2_000_000_000;

/// What a host needs to know beside [`super::Notes::record`].
pub(crate) struct Conclusion {
    /// See [`Halt::FailedClosed`].
    pub(crate) has_failed_closed: bool,
    /// When the final reads of the first workload began, if they have succeeded.
    pub(crate) final_reads_ns: Option<u64>,
}

impl System {
    /// What a record says beside its verdict, for whoever looks at that run alone.
    pub(crate) fn remarks(&self, record: &RunRecord) -> Vec<String> {
        let remark = |finding @ Finding { violation, excuse, .. }: &Finding| {
            let (checker, evidence) = (&violation.judge, &violation.evidence);
            let reasons =
                Vec::from_iter(self.entries_of(finding).iter().map(|entry| &*entry.reason)).join("; ");
            Some(match excuse.as_ref()? {
                Excuse::Known { .. } => format!("set aside as known ({reasons}): {checker}: {evidence}"),
                excuse => format!("not counted, because {excuse}: {}", evidence.lines().next()?),
            })
        };
        let cut_short = record.cut_short.iter().map(|why| format!("the run was cut short: {why}"));
        let warnings =
            record.warnings.iter().map(|it| format!("warning {}, {}", it.signature.checker, it.text));
        let omissions = record.omissions.iter().cloned();
        record.findings.iter().filter_map(remark).chain(cut_short).chain(omissions).chain(warnings).collect()
    }
}

impl<H: Host> Driver<'_, H> {
    pub(super) fn review<'h>(&self, load: &'h Load, history: &'h [Entry]) -> Review<'h> {
        let final_reads_ns = self.notes().of(load).final_reads_ns;
        // A file that asks for time to pass promises that its data lasts, unless it names a lifetime.
        let has_lifetime = load.workload.checker.as_ref().is_some_and(|checker| checker.ttl.is_some());
        let may_expire = self.system.faults.is_plain || has_lifetime;
        let passings_ns = if may_expire { self.host.passings_ns() } else { Vec::new() };
        Review {
            workload: &load.workload,
            history,
            final_reads_ns,
            origin_ns: self.host.origin_ns(),
            passings_ns,
            rewinds_ns: self.notes().roster.rewinds_ns.clone(),
        }
    }

    /// The findings that are not known, and why it is no pass even without any.
    fn check_history(&self, load: &Load) -> (Vec<Found>, Option<String>) {
        let is_complete = self.notes().of(load).is_complete;
        let ((found, undecided), strict, (count, covered_ns)) = self.host.with_history(load, |history| {
            let review = self.review(load, history);
            let strict =
                || Review { passings_ns: Vec::new(), ..self.review(load, history) }.findings(is_complete).0;
            let covered_ns =
                history.first().map_or(0, |first| self.host.now_ns().saturating_sub(first.begin_ns));
            (
                review.findings(is_complete),
                (!review.passings_ns.is_empty()).then(strict),
                (history.len(), covered_ns),
            )
        });
        let model = load.workload.checker.as_ref().map_or("recovery", |checker| checker.model.name());
        self.notes().count(&self.system.about(load, model), count as u64, covered_ns);
        let is_excused = |it: &Found| found.iter().all(|other| other.signature != it.signature);
        strict.into_iter().flatten().filter(is_excused).for_each(|it| self.excuse_as_expired(load, it));
        let sift = |mut found: Found| {
            found.clues.check = Some(model.to_owned());
            // Among replicas, a write that reads have lacked may only have been late.
            let lacking_ns = found.clues.lacking_since_ns.filter(|_| load.targets.len() == 1);
            let done_by_ns = lacking_ns.map(|ns| found.at_ns.min(ns + LAG_NS));
            self.sift(self.weigh(Found { done_by_ns, ..found }.about(self.system, load)))
        };
        (found.into_iter().filter_map(sift).collect(), undecided.map(|doubt| self.system.about(load, &doubt)))
    }

    fn excuse_as_expired(&self, load: &Load, found: Found) {
        if load.workload.checker.as_ref().is_some_and(|checker| checker.ttl.is_none()) {
            let text = format!(
                "data was gone after time had passed, and is taken to have expired. If it has to last, name `time` in \
                 `kinds`. The finding: {}",
                found.evidence
            );
            self.warn(Found::new("expired-data", found.at_ns, text).about(self.system, load));
        }
        let found = self.weigh(found.about(self.system, load));
        self.notes().excuse(found, Excuse::Expired);
    }

    /// The same of all workloads.
    fn check_histories(&self) -> (Vec<Found>, Option<String>) {
        let (mut found, mut undecided) = (Vec::new(), None);
        let has_served = self.phase() > Phase::WarmUp
            && self.notes().was_up
            && self.host.errand() == super::Errand::Faults;
        for load in self.system.loads.iter().filter(|load| has_served && !self.notes().of(load).is_garbled) {
            let (own, doubt) = self.check_history(load);
            if found.is_empty() && !own.is_empty() {
                self.notes().culprit = Some(load.index);
            }
            found.extend(own);
            undecided = undecided.or(doubt);
        }
        (found, undecided)
    }

    /// `last` has ended the phases.
    pub(super) fn conclude(&self, last: Option<Halt>, clients: &[Clients<'_, H>]) -> Conclusion {
        let halts = std::mem::take(&mut self.notes().halts);
        let (of_history, undecided) = self.check_histories();
        let (mut violations, mut inconclusive, mut has_failed_closed) = (Vec::new(), None, false);
        for halt in
            halts.into_iter().chain(of_history.into_iter().map(|it| Halt::Violation(it.into()))).chain(last)
        {
            match halt {
                Halt::Violation(found) => violations.push(*found),
                Halt::Inconclusive(reason) => inconclusive = inconclusive.or(Some(reason)),
                Halt::FailedClosed => has_failed_closed = true,
            }
        }
        for clients in clients {
            clients.check_bounds();
            clients.warn_of_failing_requests();
        }
        self.review_the_children();
        let (pending, mut seen) = (std::mem::take(&mut self.notes().pending), BTreeSet::new());
        violations.extend(
            pending.into_iter().filter_map(|it| self.sift(it)).filter(|it| seen.insert(it.signature.clone())),
        );
        let spins = if violations.is_empty() { self.spins() } else { Vec::new() };
        let remarks = Vec::from_iter(spins.iter().map(|spin| self.hide(spin)).chain(self.versions()));
        let is_whole = !has_failed_closed && self.notes().record.cut_short.is_none();
        let reason = inconclusive.or(undecided.filter(|_| is_whole)).map(|reason| self.hide(&reason));
        self.record_violations(violations);
        let notes = &mut *self.notes();
        notes.remarks.extend(remarks);
        let omissions = [
            (has_failed_closed, "the damaged machine refuses to serve, so nothing was read back"),
            (
                !notes.roster.rewinds_ns.is_empty(),
                "operations that a restore may have undone were not checked",
            ),
        ];
        notes.record.omissions.extend(omissions.into_iter().filter(|it| it.0).map(|it| it.1.to_owned()));
        notes.record.no_result = reason.map(|reason| NoResult { kind: Obstacle::Inconclusive, reason });
        let first = self.system.loads.first().map(|load| notes.of(load));
        Conclusion {
            has_failed_closed,
            final_reads_ns: first.and_then(|it| it.final_reads_ns.filter(|_| it.is_complete)),
        }
    }

    fn record_violations(&self, mut violations: Vec<Found>) {
        // What was seen first is nearest to the cause.
        violations.sort_by_key(|found| found.at_ns);
        let occasion = self.notes().occasion.take();
        violations
            .iter_mut()
            .for_each(|it| it.evidence.extend(occasion.iter().map(|text| format!("\n{text}"))));
        // A job may have made up a secret since.
        let texts = violations.iter_mut().flat_map(|it| it.clues.texts_mut().chain([&mut it.evidence]));
        texts.for_each(|text| *text = self.hide(text));
        let Some(first) = violations.first() else { return };
        let notes = &mut *self.notes();
        let is_akin = |it: &&Found| {
            [first.origin, it.origin] == [Origin::History; 2]
                && it.signature.workload == first.signature.workload
        };
        let akin = BTreeSet::from_iter(violations.iter().filter(is_akin).map(Found::offer));
        notes.record.offers =
            [first.offer()].into_iter().chain(akin.into_iter().filter(|it| *it != first.offer())).collect();
        notes.suspects =
            violations.iter().filter_map(|it| Some((it.signature.clone(), it.control.clone()?))).collect();
        notes.record.findings.splice(0..0, violations.into_iter().map(|found| found.recorded(None)));
    }
}
