//! The facts of a run, which its story is told from.
//!
//! | module | what it holds |
//! |---|---|
//! | `acts` | what the kernel has noted, as facts |
//! | `faults` | the faults that began, with their settings |
//! | `masking` | the same facts without the run's secrets |

mod acts;
mod faults;
mod masking;

use super::lanes::Added;
use super::operation::{Operation, name_in_evidence};
use super::order::{Order, SCENARIO};
use crate::observe::Observed;
use reports::model::{SeedResult, ViolationReport};
use reports::recording::{Event, MomentKind, OUTPUT, OperationKind, What as Drawn};
use reports::story::Stacks;
use seedstorm_story::facts::{self, Fact, Facts, Machine, Violation, What};
use serde_json::Value;
use std::cell::RefCell;
use std::collections::VecDeque;

/// A run, its twin, and one more.
const REMEMBERED_RUNS: usize = 3;

thread_local! {
    /// An `Outcome` is built by literals, and so cannot have a field for them. A run's hash names it well enough.
    static LATEST: RefCell<VecDeque<Remembered>> = const { RefCell::new(VecDeque::new()) };
}

struct Remembered {
    event_hash: String,
    /// Without violations, which checkers may find later, and with secrets.
    facts: Facts,
    mask: guest::masking::Mask,
}

/// Keeps the facts of a run for [`recall`]. `drawn` are the events of its timeline, and `first` the machines that are
/// known to be under test.
pub(super) fn remember<T>(
    observed: &Observed<T>,
    added: &Added,
    order: &Order,
    (operations, drawn): (&[Operation], &[Event]),
    first: &[String],
) {
    let seen = &added.seen;
    let machine = |name: &String| Machine {
        name: name.clone(),
        address: seen.hosts.iter().find(|(known, _)| known == name).map(|(_, address)| *address),
        is_client: !seen.placed.contains(name) && !first.contains(name),
    };
    let mut facts = Facts {
        machines: order.names.iter().map(machine).collect(),
        operations: operations_of(operations, &added.history, order),
        faults: faults::of(observed, added, order),
        end_ns: u64::try_from(observed.simulated.as_nanos()).unwrap_or(u64::MAX),
        is_cut: seen.acts.is_cut,
        ..Facts::default()
    };
    acts::add(&mut facts, &seen.acts.all, order);
    facts.facts.extend(notes(added, order, drawn));
    facts.facts.sort_by_key(|fact| fact.at_ns);
    let event_hash = format!("{:016x}", observed.event_hash);
    LATEST.with_borrow_mut(|latest| {
        latest.retain(|run| run.event_hash != event_hash);
        latest.truncate(REMEMBERED_RUNS - 1);
        latest.push_front(Remembered { event_hash, facts, mask: seen.mask.clone() });
    });
}

pub(crate) fn add_stacks(result: &SeedResult, stacks: Vec<Stacks>) {
    LATEST.with_borrow_mut(|latest| {
        if let Some(run) = latest.iter_mut().find(|run| run.event_hash == result.event_hash) {
            run.facts.stacks.extend(stacks);
        }
    });
}

/// The facts of the run that has this result and this history, if this thread still has them.
pub(crate) fn recall(result: &SeedResult, history: &[String]) -> Option<Facts> {
    let (mut facts, mask) = LATEST.with_borrow(|latest| {
        let run = latest.iter().find(|run| run.event_hash == result.event_hash)?;
        Some((run.facts.clone(), run.mask.clone()))
    })?;
    // A scenario that builds its outcome itself has a line for each of its operations.
    if facts.operations.len() == history.len() {
        let bare =
            facts.operations.iter_mut().zip(history).filter(|(operation, _)| operation.line.is_empty());
        bare.for_each(|(operation, line)| (operation.name, operation.line) = (name_in(line), line.clone()));
    }
    facts.operations.sort_by_key(|operation| operation.begin_ns);
    facts.violations = result.violations.iter().map(|it| violation(it, &facts.operations)).collect();
    masking::apply(&mut facts, &mask);
    Some(facts)
}

fn violation(report: &ViolationReport, all: &[facts::Operation]) -> Violation {
    let mut operations = Vec::from_iter(report.window.iter().map(|it| (it.client.into(), it.id)));
    // The `Finding` of a scenario in Rust is frozen, and has only its sentence in which to name operations.
    if operations.is_empty() {
        let is_named =
            |&(client, id): &(u64, u64)| report.evidence.contains(&(name_in_evidence(client, id) + " "));
        operations.extend(all.iter().filter_map(|it| it.name).filter(is_named));
    }
    Violation {
        checker: report.judge.clone(),
        at_ns: report.at_seconds.map(|seconds| (seconds * 1e9).round() as u64),
        evidence: report.evidence.clone(),
        operations,
    }
}

fn name_in(line: &str) -> Option<(u64, u64)> {
    let line: Value = serde_json::from_str(line).ok()?;
    line.get("client")?.as_u64().zip(line.get("id")?.as_u64())
}

fn operations_of(operations: &[Operation], lines: &[String], order: &Order) -> Vec<facts::Operation> {
    let one = |(index, operation): (usize, &Operation)| {
        let Operation { machine, begin_ns, end_ns, kind, text } = operation;
        let line = lines.get(index).cloned().unwrap_or_default();
        Some(facts::Operation {
            machine: order.find(if machine.is_empty() { SCENARIO } else { machine })?,
            name: name_in(&line),
            begin_ns: *begin_ns,
            end_ns: *end_ns,
            is_ok: (*kind != OperationKind::Unknown).then_some(*kind != OperationKind::Rejected),
            text: text.clone(),
            line,
        })
    };
    operations.iter().enumerate().filter_map(one).collect()
}

/// What the scenario and the code on `rt` have noted. The output of programs is among the acts.
fn notes(added: &Added, order: &Order, drawn: &[Event]) -> Vec<Fact> {
    let note = |at_ns, machine, text| Fact { at_ns, machine, thread: None, what: What::Note(text) };
    let own = added.notes.iter().filter(|it| !it.text.starts_with(OUTPUT)).filter_map(|it| {
        Some(note(it.at_ns, order.lane(it.machine).or_else(|| order.find(SCENARIO))?, it.text.clone()))
    });
    let steps = added.steps.iter().filter_map(|it| {
        Some(note(it.at_ns, order.lane(it.machine)?, super::raft::news(it.group, &it.step)?))
    });
    let marks = drawn.iter().filter_map(|event| {
        let text = match &event.what {
            Drawn::Moment { kind: MomentKind::Buggify, text } => format!("buggify: {text}"),
            Drawn::Moment { kind: MomentKind::BrokenLaw, text } => format!("not always: {text}"),
            _ => return None,
        };
        Some(note(event.at_ns, event.machine, text))
    });
    own.chain(steps).chain(marks).collect()
}
