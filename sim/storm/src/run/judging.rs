//! What a run's facts amount to: the judges' verdict, the counts, the timeline.

use super::BOOT;
use crate::judges::facts::Facts;
use crate::judges::latency::Latency;
use crate::judges::outages::{by_fault, outages};
use crate::judges::{availability, leaders, origin, true_time, writes};
use crate::scenario::workload::{OperationSpan, OutcomeKind};
use check::Violation;
use check::linearizability::{CoreOperation, Judgement, Undecided};
use reports::model::{
    FaultBand, FaultCount, OperationCounts, OperationDot, SeedResult, SeedVerdict, Timeline, ViolationReport,
    WindowOperation,
};
use rt::sim::sites::Kind;
use seedstorm::observe::Observed;
use seedstorm::{Finding, nemesis};

pub(crate) fn judge(result: &mut SeedResult, observed: &Observed<Facts>) {
    let facts = &observed.output;
    let mut findings = observed.findings();
    findings
        .extend(memory(observed).into_iter().map(|evidence| Finding::of("bounded-memory", None, evidence)));
    findings.extend(check::judge_rollback(&facts.rollbacks).iter().map(Finding::from));
    findings.extend(set_aside(observed));
    findings.extend(leaders::judge(observed).iter().map(Finding::from));
    findings.extend(writes::judge(observed).iter().map(Finding::from));
    findings.extend(availability::judge(&facts.served, &facts.course).iter().map(Finding::from));
    findings.extend(facts.latency.and_then(Latency::judge).iter().map(Finding::from));
    findings.extend(judge_stored(observed));
    let ordered = if facts.course.collected { facts.system.linearizability() } else { Judgement::default() };
    result.violations.extend(findings.into_iter().map(written));
    result.violations.extend(with_windows(&ordered));
    conclude(result, &ordered.undecided);
    count_up(result, observed);
}

/// Violations of linearizability, each with the operations that show it.
fn with_windows(judgement: &Judgement) -> Vec<ViolationReport> {
    let operation = |core: &CoreOperation| {
        let CoreOperation { client, id, begin_ns, end_ns, .. } = *core;
        WindowOperation { client, id, begin_ns, end_ns, text: core.in_words.clone() }
    };
    let mut found: Vec<ViolationReport> = judgement.violations.iter().map(report).collect();
    for (violation, evidence) in found.iter_mut().zip(&judgement.evidence) {
        violation.window = evidence.core.iter().map(operation).collect();
    }
    found
}

/// What could not be judged has not held.
fn conclude(result: &mut SeedResult, undecided: &[Undecided]) {
    result.verdict = match (result.violations.is_empty(), undecided.first()) {
        (false, _) => SeedVerdict::Violated,
        (true, None) => SeedVerdict::Held,
        (true, Some(first)) => {
            result.harness_fault = Some(first.to_string());
            SeedVerdict::HarnessFault
        }
    };
}

/// Of a run that did not come to its end, what is known until then: nobody has looked whether everything came back.
pub(crate) fn judge_unfinished(result: &mut SeedResult, observed: &Observed<Facts>) {
    result.violations.extend(observed.findings().into_iter().map(written));
    if !result.violations.is_empty() {
        result.verdict = SeedVerdict::Violated;
    }
    count_up(result, observed);
}

fn count_up(result: &mut SeedResult, observed: &Observed<Facts>) {
    let Observed { output: facts, faults, .. } = observed;
    result.simulated_seconds = observed.simulated.as_secs_f64();
    result.event_hash = format!("{:016x}", observed.event_hash);
    result.events = observed.event_count;
    result.elections = facts.observations.elections;
    result.operations = count(&facts.operations);
    result.outages = outages(&facts.operations, &facts.course, &faults.spans);
    result.outage_seconds = by_fault(&facts.operations, &facts.course, &faults.spans);
    result.reached = observed.reached(&[Kind::Sometimes, Kind::Reachable]).into_iter().collect();
    result.buggified = observed.reached(&[Kind::Buggify]).into_iter().collect();
    let fault = |(kind, counts): (&&str, &nemesis::Counts)| FaultCount {
        kind: (*kind).to_owned(),
        armed: counts.armed,
        fired: counts.fired,
        bit: counts.bit,
    };
    result.faults = faults.counts.iter().map(fault).collect();
}

/// Whether everything came back, and whether what is stored is what was acknowledged.
fn judge_stored(observed: &Observed<Facts>) -> Vec<Finding> {
    let Observed { output: facts, faults, .. } = observed;
    let own = |judge: &str, evidence: String| Finding::of(judge, None, evidence);
    let mut findings = Vec::new();
    if !facts.course.booted {
        let text =
            format!("the cluster was not ready {} s after its start, without any fault", BOOT.as_secs());
        findings.push(own("liveness", text));
    }
    let mut violations = facts.liveness.as_ref().map(check::judge_liveness).unwrap_or_default();
    findings.extend(facts.unrestored.iter().map(|reason| own("back-up", reason.clone())));
    if let Some(ruin) = &facts.ruin {
        violations.extend(facts.system.judge_ruined(ruin, &faults.spoiled));
    } else if facts.course.collected {
        violations.extend(facts.system.judge(&faults.spoiled));
        let stamps = facts.system.stamps();
        violations.extend(stamps.iter().flat_map(|stamps| true_time::judge(facts, faults, stamps)));
    } else if facts.course.booted {
        let text = "what is stored could not be read after everything was healed".into();
        findings.push(own("liveness", text));
    }
    findings.extend(violations.iter().map(Finding::from));
    findings
}

/// Who finds its data damaged lives on a disk that has spoiled something: elsewhere it throws sound data away, which
/// nobody else notices, for the cluster replaces it.
fn set_aside(observed: &Observed<Facts>) -> Vec<Finding> {
    let Observed { output: facts, faults, .. } = observed;
    let sound = facts.aside.iter().filter(|(machine, _)| !faults.spoiled.contains(machine));
    let text = |(machine, file): &(String, String)| {
        format!("{machine} set {file} aside as damaged, and its disk had spoiled nothing")
    };
    sound.map(|one| Finding::of("set-aside", None, text(one))).collect()
}

/// What a node may hold at any time where a plan says nothing.
const MEMORY_BYTES: u64 = 64 << 20;

/// Nodes that held more than they may.
fn memory(observed: &Observed<Facts>) -> Vec<String> {
    let Observed { output: facts, memory, .. } = observed;
    let limit = facts.memory_limit.unwrap_or(MEMORY_BYTES);
    if memory.is_empty() && facts.memory_limit.is_some() {
        return vec!["memory is bounded, and this program does not count it".into()];
    }
    let mib = |bytes: u64| bytes as f64 / f64::from(1 << 20);
    let over = memory.iter().filter(|(machine, most)| facts.machines.contains(machine) && **most > limit);
    over.map(|(node, most)| format!("{node} held {:.1} MiB, where {} are allowed", mib(*most), limit >> 20))
        .collect()
}

/// The laws that a run broke, see [`Finding::law`].
pub(crate) fn laws(result: &SeedResult) -> Vec<String> {
    result.violations.iter().map(|found| finding(found).law()).collect()
}

/// What a report was written from.
pub(crate) fn finding(found: &ViolationReport) -> Finding {
    let at_ns = found.at_seconds.map(|seconds| (seconds * 1e9) as u64);
    let place = found.place.as_ref().map(|place| format!("{}:{}", place.file, place.line));
    Finding { place, ..Finding::of(&found.judge, at_ns, &found.evidence) }
}

pub(crate) fn report(violation: &Violation) -> ViolationReport {
    written(violation.into())
}

fn written(finding: Finding) -> ViolationReport {
    let place = origin::of_finding(&finding);
    let Finding { judge, at_ns, evidence, .. } = finding;
    // Every law of this scenario has a name.
    let judge = judge.unwrap_or_default();
    ViolationReport {
        judge,
        at_seconds: at_ns.map(|ns| ns as f64 / 1e9),
        evidence,
        place,
        window: Vec::new(),
    }
}

fn count(operations: &[OperationSpan]) -> OperationCounts {
    let count = |outcome| operations.iter().filter(|operation| operation.outcome == outcome).count() as u64;
    OperationCounts {
        ok: count(OutcomeKind::Ok),
        rejected: count(OutcomeKind::Rejected),
        unknown: count(OutcomeKind::Unknown),
    }
}

pub(crate) fn timeline(observed: &Observed<Facts>) -> Timeline {
    let facts = &observed.output;
    let seconds = |ns: u64| ns as f64 / 1e9;
    let end_seconds = observed.simulated.as_secs_f64();
    let faults = observed.faults.spans.iter().map(|span| FaultBand {
        kind: span.kind.into(),
        nodes: span.machines.clone(),
        from_seconds: seconds(span.from_ns),
        to_seconds: seconds(span.to_ns),
    });
    let operations = facts.operations.iter().map(|operation| OperationDot {
        at_seconds: seconds(operation.begin_ns),
        latency_ms: operation
            .end_ns
            .map_or(end_seconds - seconds(operation.begin_ns), |end_ns| seconds(end_ns - operation.begin_ns))
            * 1e3,
        outcome: operation.outcome.name().into(),
        write: operation.write,
    });
    Timeline {
        end_seconds,
        nodes: facts.machines.clone(),
        faults: faults.collect(),
        leaderships: facts.observations.leaderships.clone(),
        operations: operations.collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use check::history::{Operation, Outcome};
    use check::linearizability::{self, Limits, Register, RegisterAnswer, RegisterCall};

    #[test]
    fn what_nobody_could_judge_has_not_held() {
        let verdict = |violations: &[ViolationReport], undecided: &[Undecided]| {
            let mut result = SeedResult { violations: violations.to_vec(), ..SeedResult::default() };
            conclude(&mut result, undecided);
            (result.verdict, result.harness_fault.is_some())
        };
        let (violation, undecided) = (
            ViolationReport::default(),
            Undecided { object: "shop".into(), reason: "too many orders".into() },
        );
        assert_eq!(verdict(&[], &[]), (SeedVerdict::Held, false));
        assert_eq!(verdict(&[], std::slice::from_ref(&undecided)), (SeedVerdict::HarnessFault, true));
        assert_eq!(verdict(&[violation], &[undecided]), (SeedVerdict::Violated, false));
    }

    #[test]
    fn a_stale_read_is_reported_with_its_window() {
        let operation = |id: u64, call, answer| {
            let (begin_ns, end_ns) = (id * 20, Some(id * 20 + 10));
            Operation { client: 0, id, begin_ns, end_ns, call, outcome: Outcome::Ok(answer) }
        };
        let history = [
            operation(0, RegisterCall::write("x", 1), RegisterAnswer::Written),
            operation(1, RegisterCall::write("x", 2), RegisterAnswer::Written),
            operation(2, RegisterCall::read("x"), RegisterAnswer::Value(Some(1))),
        ];
        let found = with_windows(&linearizability::judge(&Register::new(), &history, Limits::default()));
        let window: Vec<_> = found[0].window.iter().map(|it| (it.id, it.begin_ns, it.end_ns)).collect();
        assert_eq!(window, [(1, 20, 30), (2, 40, 50)]);
    }
}
