//! Ruin: beyond what is survived, nothing wrong is served.
//!
//! Law, when copies were damaged on more machines than a replicated log survives:
//! - a linearizable read that is answered holds every append that was acknowledged before it began; no answer
//!   is always right;
//! - every node answers, and where nothing can be read any more, none says that it is ready, and each says why;
//! - what a node has set aside as damaged stays as it was found, under whatever name.
//!
//! Source: fail-stop instead of fail-silent (Schneider 1990); Ganesan et al., "Redundancy does not imply
//! fault tolerance" (FAST 2017), where damage spreads and empty copies are taken for whole ones.
//!
//! Does not check that anything is served, or that what is left is found again. Reads that allow a stale
//! answer are not judged. Values that nobody wrote are for [`crate::client`], where all values can be read.

use crate::history::{Answer, Call, Operation, Outcome};
use crate::violation::{Findings, Judge, Violation, time};
use std::collections::{BTreeMap, BTreeSet};

/// What was found after the ruin.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RuinFacts {
    /// What was set aside.
    pub originals: Vec<Original>,
    /// What the nodes say of themselves at the end.
    pub nodes: Vec<Said>,
    /// Machines whose nodes say nothing at all.
    pub silent: Vec<String>,
    /// Something could still be read or written at the end.
    pub serves: bool,
}

/// A file that was set aside.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Original {
    /// Name of the machine on whose disk it lies.
    pub machine: String,
    /// Its name when it was first seen.
    pub file: String,
    /// When that was.
    pub seen_ns: u64,
    /// Its content is still on that disk at the end.
    pub kept: bool,
}

/// What a node says of itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Said {
    /// Name of the machine that it runs on.
    pub machine: String,
    /// It says that it is ready.
    pub ready: bool,
    /// Why it is not ready, as it says itself; empty if it gives no reason.
    pub words: String,
}

/// Judges what came after a ruin. `history` is that of append-only series; other systems' clients are judged
/// by their own judges.
pub fn judge_ruin(history: &[Operation], facts: &RuinFacts) -> Vec<Violation> {
    let mut findings = Findings::new(Judge::Ruin);
    reads(history, &mut findings);
    for machine in &facts.silent {
        findings
            .add(None, || format!("{machine} does not respond, so it cannot tell the operator what to do"));
    }
    for said in facts.nodes.iter().filter(|_| !facts.serves) {
        let Said { machine, ready, words } = said;
        if *ready {
            findings.add(None, || format!("{machine} reports ready, but nothing can be read or written"));
        } else if words.is_empty() {
            findings.add(None, || format!("{machine} is not ready, and does not say why"));
        }
    }
    for Original { machine, file, seen_ns, .. } in facts.originals.iter().filter(|original| !original.kept) {
        findings.add(Some(*seen_ns), || {
            let seen = time(*seen_ns);
            format!("{file} of {machine}, set aside by {seen}, is missing or has changed")
        });
    }
    findings.into_vec()
}

fn reads(history: &[Operation], findings: &mut Findings) {
    // By series and by the bits of the value: when an append was acknowledged. One that is sent again under its key is
    // the same one.
    let mut acknowledged: BTreeMap<&str, BTreeMap<u64, u64>> = BTreeMap::new();
    for operation in history {
        if let (Call::Append { series, value, .. }, Outcome::Ok(_), Some(end_ns)) =
            (&operation.call, &operation.outcome, operation.end_ns)
        {
            let first_ns = acknowledged.entry(series).or_default().entry(value.to_bits()).or_insert(end_ns);
            *first_ns = end_ns.min(*first_ns);
        }
    }
    for operation in history {
        let (Call::ReadValues { series, linearizable: true }
        | Call::ReadAggregate { series, linearizable: true }) = &operation.call
        else {
            continue;
        };
        let Outcome::Ok(answer) = &operation.outcome else { continue };
        let writes = acknowledged.get(series.as_str()).into_iter().flatten();
        let before = writes.filter(|(_, end_ns)| **end_ns < operation.begin_ns).map(|(bits, _)| *bits);
        let all = before.clone().count();
        let lacking = match answer {
            Answer::Absent => all,
            Answer::Values(values) => {
                let seen: BTreeSet<u64> = values.iter().map(|value| value.to_bits()).collect();
                before.filter(|bits| !seen.contains(bits)).count()
            }
            Answer::Aggregate { count, .. } => {
                all.saturating_sub(usize::try_from(*count).unwrap_or(usize::MAX))
            }
            Answer::Appended { .. } => 0,
        };
        if lacking > 0 {
            findings.add(Some(operation.begin_ns), || {
                let (client, at) = (operation.client, time(operation.begin_ns));
                format!(
                    "client {client}'s read of {series:?}, started at {at}, is missing {lacking} of \
                     the {all} values acknowledged before it"
                )
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn operation(begin_ns: u64, call: Call, answer: Answer) -> Operation {
        let outcome = Outcome::Ok(answer);
        Operation { client: 0, id: begin_ns, begin_ns, end_ns: Some(begin_ns + 5), call, outcome }
    }

    fn append(begin_ns: u64, value: f64) -> Operation {
        let call = Call::Append { series: "s".into(), value, key: None };
        operation(begin_ns, call, Answer::Appended { message: String::new() })
    }

    fn read(begin_ns: u64, linearizable: bool, answer: Answer) -> Operation {
        operation(begin_ns, Call::ReadValues { series: "s".into(), linearizable }, answer)
    }

    fn count(history: &[Operation]) -> usize {
        judge_ruin(history, &RuinFacts::default()).len()
    }

    #[test]
    fn an_answer_without_what_was_acknowledged_is_a_violation() {
        let before = [append(0, 1.0), append(10, 2.0)];
        for wrong in [Answer::Absent, Answer::Values(vec![]), Answer::Values(vec![2.0])] {
            let history = [&before[..], &[read(20, true, wrong.clone())]].concat();
            assert_eq!(count(&history), 1, "{wrong:?}");
        }
        let call = Call::ReadAggregate { series: "s".into(), linearizable: true };
        let short = operation(20, call, Answer::Aggregate { count: 1, sum: 1.0 });
        assert_eq!(count(&[&before[..], &[short]].concat()), 1);
    }

    #[test]
    fn no_answer_a_stale_one_and_a_full_one_are_legal() {
        let before = [append(0, 1.0), append(10, 2.0)];
        let mut failed = read(20, true, Answer::Absent);
        failed.outcome = Outcome::Unknown("nobody leads".into());
        let stale = read(21, false, Answer::Absent);
        let early = read(14, true, Answer::Values(vec![1.0]));
        let full = read(22, true, Answer::Values(vec![1.0, 2.0]));
        assert_eq!(count(&[&before[..], &[failed, stale, early, full]].concat()), 0);
        let again =
            [append(0, 1.0), append(10, 1.0), read(22, true, Answer::Aggregate { count: 1, sum: 1.0 })];
        assert_eq!(count(&again), 0, "it was sent again under its key");
        let no_number = [append(0, f64::NAN), read(22, true, Answer::Values(vec![f64::NAN]))];
        assert_eq!(count(&no_number), 0, "it is there");
    }

    #[test]
    fn who_cannot_serve_says_so_and_originals_stay() {
        let said = |ready, words: &str| Said { machine: "a".into(), ready, words: words.into() };
        let facts = |serves, said| RuinFacts { serves, nodes: vec![said], ..RuinFacts::default() };
        assert_eq!(judge_ruin(&[], &facts(false, said(true, "ready"))).len(), 1);
        assert_eq!(judge_ruin(&[], &facts(false, said(false, ""))).len(), 1);
        assert!(judge_ruin(&[], &facts(false, said(false, "its data are damaged"))).is_empty());
        assert!(judge_ruin(&[], &facts(true, said(true, "ready"))).is_empty());
        for serves in [false, true] {
            let silent = RuinFacts { serves, silent: vec!["a".into()], ..RuinFacts::default() };
            assert_eq!(judge_ruin(&[], &silent).len(), 1);
        }
        let original =
            |kept| Original { machine: "a".into(), file: "/data/x.damaged".into(), seen_ns: 1, kept };
        let kept = |kept| RuinFacts { originals: vec![original(kept)], ..RuinFacts::default() };
        assert_eq!(judge_ruin(&[], &kept(false)).len(), 1);
        assert!(judge_ruin(&[], &kept(true)).is_empty());
    }
}
