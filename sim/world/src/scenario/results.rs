//! What was observed of a run, in the terms of a report, and back.

use super::location;
use crate::nemesis::{Counts, FaultLog};
use crate::observe::Observed;
use crate::plan::model::Step;
use crate::timeline::Operation;
use crate::{Finding, Plan, Run, Verdict, stuck};
use reports::marks::{Age, is_of_one_run};
use reports::model::{FaultCount, OperationCounts, SeedResult, SeedVerdict, ViolationReport};
use reports::record::Obstacle;
use reports::recording::OperationKind;
pub use reports::trend::INVARIANT;
use rt::sim::sites::Kind;
use std::collections::BTreeSet;
use std::time::Duration;

/// Fills in what is known of every run: time, events, faults and coverage points.
pub fn count_up<T>(result: &mut SeedResult, observed: &Observed<T>) {
    result.simulated_seconds = observed.simulated.as_secs_f64();
    result.event_hash = format!("{:016x}", observed.event_hash);
    result.events = observed.event_count;
    result.reached = observed.reached(&[Kind::Sometimes, Kind::Reachable]);
    result.buggified = observed.reached(&[Kind::Buggify]);
    let fault = |(kind, counts): (&&str, &Counts)| FaultCount {
        kind: (*kind).to_owned(),
        armed: counts.armed,
        fired: counts.fired,
        bit: counts.bit,
    };
    result.faults = observed.faults.counts.iter().map(fault).collect();
}

/// A finding as a report has it.
pub fn violation(finding: Finding) -> ViolationReport {
    let place = location::of_finding(&finding);
    let Finding { judge, at_ns, evidence, .. } = finding;
    let (judge, at_seconds) = (judge.unwrap_or_else(|| INVARIANT.into()), at_ns.map(|ns| ns as f64 / 1e9));
    ViolationReport { judge, at_seconds, evidence, place, window: Vec::new() }
}

/// The finding that a violation was made from.
pub fn finding(violation: &ViolationReport) -> Finding {
    Finding {
        judge: Some(violation.judge.clone()).filter(|checker| checker != INVARIANT),
        at_ns: violation.at_seconds.map(|seconds| (seconds * 1e9).round() as u64),
        evidence: violation.evidence.clone(),
        place: violation.place.as_ref().map(|place| format!("{}:{}", place.file, place.line)),
    }
}

/// What a run found: its violations, and last that it was stuck, which repeats as they do.
pub(crate) fn findings(result: &SeedResult) -> Vec<Finding> {
    let stuck = result.harness_fault.as_deref().and_then(stuck::summary);
    result
        .violations
        .iter()
        .map(finding)
        .chain(stuck.map(|summary| Finding::of("stuck", None, summary)))
        .collect()
}

/// The invariants that a run violated, see [`Finding::law`]; for a stuck run, the task that it is stuck in. A
/// finding about stock programs has its signature instead, where that says more than its checker.
pub fn laws(result: &SeedResult) -> Vec<String> {
    let mut laws = Vec::from_iter(findings(result).iter().map(Finding::law));
    if !laws.is_empty() {
        let signed = laws.iter_mut().zip(result.record().findings).take(result.violations.len());
        signed
            .filter(|(_, it)| it.signature.parts().next().is_some())
            .for_each(|(law, it)| *law = it.signature.to_string());
    }
    laws
}

/// The names of the operations in a plan.
pub(crate) fn operations_of(plan: &Plan) -> BTreeSet<String> {
    plan.faults.iter().filter_map(|fault| Step::from(fault).action.operation().map(str::to_owned)).collect()
}

/// What is required of runs that have this operation.
#[doc(hidden)]
pub fn operation_gap(name: &str) -> String {
    format!("the operation `{name}` succeeded in no seed")
}

/// How old a system is when the faults of a plan begin; `None` if it has none.
pub fn age_of(plan: &Plan) -> Option<Age> {
    let grown = plan.past().filter(|past| past.written_back_ms.is_some_and(|ms| ms <= plan.calm_ms()));
    plan.faults.first().map(|_| match grown {
        None => Age::FirstStart,
        Some(past) if plan.calm_ms() < past.branch_ms => Age::Survivor,
        Some(_) => Age::GrownUp,
    })
}

/// The result of a run whose output is its whole verdict.
pub(super) fn of_run(seed: u64, observed: &Observed<Verdict>, operations: &[Operation]) -> SeedResult {
    let mut result = SeedResult { seed, ..SeedResult::default() };
    count_up(&mut result, observed);
    let count =
        |kinds: &[OperationKind]| operations.iter().filter(|it| kinds.contains(&it.kind)).count() as u64;
    result.operations = OperationCounts {
        ok: count(&[OperationKind::ReadOk, OperationKind::WriteOk]),
        rejected: count(&[OperationKind::Rejected]),
        unknown: count(&[OperationKind::Unknown]),
    };
    (result.verdict, result.harness_fault) = match observed.output.clone() {
        Verdict::Held => (SeedVerdict::Held, None),
        Verdict::Violated(findings) => {
            result.violations = findings.into_iter().map(violation).collect();
            (SeedVerdict::Violated, None)
        }
        Verdict::Undecided(why) => {
            (SeedVerdict::HarnessFault, Some(Obstacle::Inconclusive.frozen(&why.join("; "))))
        }
        Verdict::Fault(reason) => (SeedVerdict::HarnessFault, Some(reason)),
    };
    result
}

/// A result tells how often faults were injected, but not when.
impl From<&SeedResult> for Run {
    fn from(result: &SeedResult) -> Self {
        let reason = result.harness_fault.clone().unwrap_or_default();
        let verdict = match (result.verdict, Obstacle::of_frozen(&reason)) {
            (SeedVerdict::Held, _) => Verdict::Held,
            (SeedVerdict::Violated, _) => Verdict::Violated(result.violations.iter().map(finding).collect()),
            (SeedVerdict::HarnessFault, (Obstacle::Inconclusive, why)) => {
                Verdict::Undecided(vec![why.to_owned()])
            }
            (SeedVerdict::HarnessFault, _) => Verdict::Fault(reason),
        };
        let counts = result.faults.iter().filter_map(|&FaultCount { ref kind, armed, fired, bit }| {
            Some((crate::plan::Kind::named(kind)?.name(), Counts { armed, fired, bit }))
        });
        Run {
            seed: result.seed,
            verdict,
            event_hash: u64::from_str_radix(&result.event_hash, 16).unwrap_or(0),
            events: result.events,
            simulated: Duration::from_secs_f64(result.simulated_seconds),
            faults: FaultLog { counts: counts.collect(), ..FaultLog::default() },
            reached: result.reached.clone().into_iter().filter(|(key, _)| !is_of_one_run(key)).collect(),
        }
    }
}
