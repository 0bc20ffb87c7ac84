//! Turns a run's facts into its verdict, counts and timeline.

use super::BOOT;
use crate::checkers::facts::Facts;
use crate::checkers::latency::Latency;
use crate::checkers::outages::{by_fault, outages};
use crate::checkers::{availability, everywhere, leaders, true_time, writes};
use crate::scenario::workload::{OperationSpan, OutcomeKind};
use check::Violation;
use check::linearizability::{CoreOperation, Judgement, Undecided};
use reports::model::{
    OperationCounts, OperationDot, SeedResult, SeedVerdict, Timeline, ViolationReport, WindowOperation,
};
use reports::recording::OperationKind;
use seedstorm::Finding;
use seedstorm::observe::Observed;
use seedstorm::scenario::results::{self, violation};
use seedstorm::timeline::{Operation, fault_bands, operation_text};
use serde_json::Value;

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
    findings.extend(everywhere::judge(observed));
    findings.extend(judge_stored(observed));
    findings.extend(facts.notes.all());
    let ordered = if facts.course.collected { facts.system.linearizability() } else { Judgement::default() };
    result.violations.extend(findings.into_iter().map(violation));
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

/// A run that could not be checked has not passed.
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
    result.violations.extend(observed.findings().into_iter().map(violation));
    if !result.violations.is_empty() {
        result.verdict = SeedVerdict::Violated;
    }
    count_up(result, observed);
}

fn count_up(result: &mut SeedResult, observed: &Observed<Facts>) {
    let Observed { output: facts, faults, .. } = observed;
    results::count_up(result, observed);
    result.elections = facts.observations.elections;
    result.operations = count(&facts.operations);
    result.outages = outages(&facts.operations, &facts.course, &faults.spans);
    result.outage_seconds = by_fault(&facts.operations, &facts.course, &faults.spans);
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
        violations.extend(stamps.iter().flat_map(|stamps| true_time::judge(observed, stamps)));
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

pub(crate) fn report(found: &Violation) -> ViolationReport {
    violation(found.into())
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
        faults: fault_bands(observed),
        leaderships: facts.observations.leaderships.clone(),
        operations: operations.collect(),
    }
}

/// An operation with its line of the history, in its client's lane. Reads from outside are those of `client-0`.
pub(crate) fn drawn(span: &OperationSpan, line: &str, machines: &[String]) -> Option<Operation> {
    let line: Value = serde_json::from_str(line).ok()?;
    let client = format!("client-{}", line.get("client")?.as_u64()?);
    let machine = if machines.contains(&client) { client } else { "client-0".to_owned() };
    let kind = match (span.outcome, span.write) {
        (OutcomeKind::Ok, true) => OperationKind::WriteOk,
        (OutcomeKind::Ok, false) => OperationKind::ReadOk,
        (OutcomeKind::Rejected, _) => OperationKind::Rejected,
        (OutcomeKind::Unknown, _) => OperationKind::Unknown,
    };
    Some(Operation {
        machine,
        begin_ns: span.begin_ns,
        end_ns: span.end_ns,
        kind,
        text: operation_text(&line),
    })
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
    fn an_operation_stands_in_its_clients_lane() {
        let machines = ["client-0", "client-1", "client-2"].map(str::to_owned);
        let (outcome, end_ns) = (OutcomeKind::Ok, Some(9));
        let span = OperationSpan { begin_ns: 5, end_ns, outcome, write: true, inconclusive: false };
        let drawn = |client: u32| {
            let line =
                format!(r#"{{"client":{client},"id":69,"call":{{"add":"x"}},"outcome":{{"ok":"done"}}}}"#);
            drawn(&span, &line, &machines).unwrap()
        };
        let (machine, text) = ("client-1".into(), "operation 69 of client 1: {add:x} → {ok:done}".into());
        assert_eq!(
            drawn(1),
            super::Operation { machine, begin_ns: 5, end_ns, kind: OperationKind::WriteOk, text }
        );
        assert_eq!(drawn(1000).machine, "client-0", "the final reads");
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
