//! A run as its timeline draws it: messages, disks, marks, steps of replicas and operations, in order of time.

use crate::judges::facts::Facts;
use crate::scenario::workload::{OperationSpan, OutcomeKind};
use check::observation::{Observation, Step};
use reports::recording::{Event, MessageKind, MomentKind, OperationKind, Recording, ReplicaState, What};
use rt::sim::recording as taken;
use rt::sim::sites::Kind;
use rt::sim::trace;
use seedstorm::observe::Observed;
use serde_json::Value;
use std::collections::BTreeMap;

/// What was taken down of a run whose events were kept. `history` has a line an operation.
pub(crate) fn of(observed: &Observed<Facts>, history: &[String]) -> Recording {
    let Observed { output: facts, events, machines, recording, .. } = observed;
    let lanes = Lanes::new(machines, &facts.machines);
    let mut found = replicas(&lanes, &facts.observations.steps);
    found.extend(recording.messages.iter().filter_map(|sent| message(&lanes, sent)));
    found.extend(recording.marks.iter().filter_map(|mark| reached(&lanes, mark)));
    found.extend(recording.disk_errors.iter().filter_map(|error| {
        let text = format!("{} in {}", error.text, file(recording, error.machine, error.file));
        lanes.moment(error.at_ns, error.machine, MomentKind::DiskError, text)
    }));
    found.extend(events.iter().filter_map(|(event, _)| moment(&lanes, recording, event)));
    let operations = facts.operations.iter().zip(history);
    found.extend(operations.filter_map(|(span, line)| operation(&lanes, span, line)));
    found.sort_by_key(|event| event.at_ns);
    Recording { machines: lanes.names, events: found, turning_points: Vec::new() }
}

/// Machines in the order in which they are drawn: the cluster's come first.
struct Lanes {
    names: Vec<String>,
    /// Where machine number 1, 2, … is among them.
    places: Vec<usize>,
}

impl Lanes {
    fn new(machines: &[String], cluster: &[String]) -> Self {
        let mut names = machines.to_vec();
        names.sort_by_key(|name| !cluster.contains(name));
        let places =
            machines.iter().filter_map(|name| names.iter().position(|known| known == name)).collect();
        Lanes { names, places }
    }

    /// `None` for number 0: the supervisor is no machine.
    fn place(&self, number: u16) -> Option<usize> {
        self.places.get(usize::from(number).checked_sub(1)?).copied()
    }

    fn moment(&self, at_ns: u64, number: u16, kind: MomentKind, text: String) -> Option<Event> {
        Some(Event { at_ns, machine: self.place(number)?, what: What::Moment { kind, text } })
    }
}

fn message(lanes: &Lanes, sent: &taken::Message) -> Option<Event> {
    let kind = match sent.kind {
        taken::MessageKind::Connect => MessageKind::Connect,
        taken::MessageKind::Data => MessageKind::Data,
        taken::MessageKind::Close => MessageKind::Close,
        taken::MessageKind::Datagram => MessageKind::Datagram,
    };
    let (to, arrives_ns, bytes) = (lanes.place(sent.to)?, sent.arrives_ns, sent.bytes as u64);
    let what = What::Message { kind, to, arrives_ns, bytes };
    Some(Event { at_ns: sent.sent_ns, machine: lanes.place(sent.from)?, what })
}

fn reached(lanes: &Lanes, mark: &taken::Mark) -> Option<Event> {
    let kind = match mark.site.kind() {
        Kind::Buggify => MomentKind::Buggify,
        Kind::Always => MomentKind::BrokenLaw,
        Kind::Sometimes | Kind::Reachable => MomentKind::Mark,
    };
    lanes.moment(mark.at_ns, mark.machine, kind, mark.site.name().to_owned())
}

/// A file's name, or its number if it was never opened.
fn file(recording: &taken::Recording, machine: u16, file: u64) -> String {
    let path = recording.files.get(&(machine, file));
    path.map_or_else(|| format!("file {file}"), |path| path.display().to_string())
}

/// Of the trace, what happened to disks, processes and connections. The rest is known in more detail.
fn moment(lanes: &Lanes, recording: &taken::Recording, event: &trace::Event) -> Option<Event> {
    let trace::Event { at_ns, node, kind, subject, .. } = *event;
    let (moment, text) = match kind {
        "disk_write" => (MomentKind::Write, file(recording, node, subject)),
        "disk_sync" => (MomentKind::Sync, file(recording, node, subject)),
        "reset" | "timed_out" => (MomentKind::Connection, format!("connection {subject}: {kind}")),
        "start" | "crash" | "power_loss" | "terminate" | "pause" | "resume" | "clock_fault"
        | "clock_mended" | "slow_processor" | "processor_mended" => {
            (MomentKind::Process, kind.replace('_', " "))
        }
        _ => return None,
    };
    lanes.moment(at_ns, node, moment, text)
}

/// Each replica's state after its steps, once for all steps of an instant.
fn replicas(lanes: &Lanes, steps: &[(u16, Observation)]) -> Vec<Event> {
    let mut found: Vec<Event> = Vec::new();
    // By machine and group, the state and the place of its last event.
    let mut known: BTreeMap<(u16, u64), (ReplicaState, usize)> = BTreeMap::new();
    for (number, Observation { at_ns, group, step, .. }) in steps {
        let Some(machine) = lanes.place(*number) else { continue };
        if let Step::BecameLeader { term } = step {
            let text = format!("leads group {group} in term {term}");
            found.extend(lanes.moment(*at_ns, *number, MomentKind::Process, text));
        } else if let Step::SteppedDown { .. } = step {
            let text = format!("learns that it no longer leads group {group}");
            found.extend(lanes.moment(*at_ns, *number, MomentKind::Process, text));
        } else if let Step::SnapshotInstalled { index, .. } = step {
            let text = format!("installs a snapshot of group {group} up to entry {index}");
            found.extend(lanes.moment(*at_ns, *number, MomentKind::Process, text));
        }
        let (state, last) = known.entry((*number, *group)).or_insert((ReplicaState::default(), usize::MAX));
        let before = *state;
        advance(state, step);
        if *state == before {
            continue;
        }
        let what = What::Replica { group: *group, state: *state };
        if let Some(event) = found.get_mut(*last).filter(|event| event.at_ns == *at_ns) {
            event.what = what;
            continue;
        }
        *last = found.len();
        found.push(Event { at_ns: *at_ns, machine, what });
    }
    found
}

fn advance(state: &mut ReplicaState, step: &Step) {
    match *step {
        Step::Started { term, commit, applied, last_index: last, .. } => {
            *state = ReplicaState { term, last, commit, applied };
        }
        Step::HardState { term, commit, .. } => (state.term, state.commit) = (term, commit),
        Step::BecameLeader { term } | Step::SteppedDown { term } => state.term = term,
        Step::Appended { index, .. } => state.last = index,
        Step::Applied { index, .. } => state.applied = index,
        Step::SnapshotInstalled { index, .. } => {
            (state.last, state.commit, state.applied) = (index, index, index);
        }
        Step::Removed => *state = ReplicaState::default(),
        Step::StateHash { .. } => {}
    }
    // The commit index is stored later than it is known.
    state.commit = state.commit.max(state.applied);
}

/// An operation with the line that the history has of it. Who looks from outside is `client-0`.
fn operation(lanes: &Lanes, span: &OperationSpan, line: &str) -> Option<Event> {
    let line: Value = serde_json::from_str(line).ok()?;
    let client = line.get("client")?.as_u64()?;
    let name = format!("client-{client}");
    let place = |name: &str| lanes.names.iter().position(|known| known == name);
    let kind = match (span.outcome, span.write) {
        (OutcomeKind::Ok, true) => OperationKind::WriteOk,
        (OutcomeKind::Ok, false) => OperationKind::ReadOk,
        (OutcomeKind::Rejected, _) => OperationKind::Rejected,
        (OutcomeKind::Unknown, _) => OperationKind::Unknown,
    };
    // Histories of models have requests and their status.
    let plain = |keys: [&str; 2]| {
        let value = keys.iter().find_map(|key| line.get(key));
        value.map_or_else(String::new, |value| value.to_string().replace('"', ""))
    };
    // As evidence names it.
    let named = line.get("id").and_then(Value::as_u64);
    let named = named.map_or_else(String::new, |id| format!("operation {id} of client {client}: "));
    let text = format!("{named}{} → {}", plain(["call", "request"]), plain(["outcome", "status"]));
    let machine = place(&name).or_else(|| place("client-0"))?;
    Some(Event { at_ns: span.begin_ns, machine, what: What::Operation { kind, ends_ns: span.end_ns, text } })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn the_cluster_comes_first_and_the_supervisor_is_no_machine() {
        let lanes =
            Lanes::new(&names(&["client-0", "control", "worker-1"]), &names(&["control", "worker-1"]));
        assert_eq!(lanes.names, ["control", "worker-1", "client-0"]);
        assert_eq!(
            [0, 1, 2, 3, 4].map(|number| lanes.place(number)),
            [None, Some(2), Some(0), Some(1), None]
        );
    }

    #[test]
    fn steps_of_an_instant_are_one_state() {
        let lanes = Lanes::new(&names(&["control"]), &[]);
        let step = |at_ns, step| (1, Observation { at_ns, node: 7, group: 3, step });
        let steps = [
            step(5, Step::Started { term: 2, vote: 0, commit: 4, applied: 3, last_index: 6, last_term: 2 }),
            step(9, Step::Appended { index: 7, term: 2, hash: 1 }),
            step(9, Step::HardState { term: 2, vote: 0, commit: 7 }),
            step(9, Step::StateHash { index: 7, hash: 1 }),
            // A conflict: the log is cut.
            step(12, Step::Appended { index: 5, term: 3, hash: 2 }),
        ];
        let states: Vec<_> =
            replicas(&lanes, &steps).into_iter().map(|event| (event.at_ns, event.what)).collect();
        let state = |last, commit| What::Replica {
            group: 3,
            state: ReplicaState { term: 2, last, commit, applied: 3 },
        };
        assert_eq!(states, [(5, state(6, 4)), (9, state(7, 7)), (12, state(5, 7))]);
    }

    #[test]
    fn an_operation_stands_in_its_clients_lane() {
        let lanes = Lanes::new(&names(&["client-0", "client-1", "client-2"]), &[]);
        let span = OperationSpan {
            begin_ns: 5,
            end_ns: Some(9),
            outcome: OutcomeKind::Ok,
            write: true,
            inconclusive: false,
        };
        let line = |client: u32| {
            format!(r#"{{"client":{client},"id":69,"call":{{"add":"x"}},"outcome":{{"ok":"done"}}}}"#)
        };
        let event = operation(&lanes, &span, &line(1)).unwrap();
        let text = "operation 69 of client 1: {add:x} → {ok:done}".to_owned();
        let what = What::Operation { kind: OperationKind::WriteOk, ends_ns: Some(9), text };
        assert_eq!(event, Event { at_ns: 5, machine: 1, what });
        assert_eq!(operation(&lanes, &span, &line(1000)).unwrap().machine, 0, "who reads in the end");
    }
}
