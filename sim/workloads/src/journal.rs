//! Where operations are recorded, and the forms that a history takes from there.

use check::history::{Operation, Outcome};
use check::sort::SharedSort;
use check::workload::{Checker, Invocation, Op};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// What the reason of an operation begins with if it has got no connection. A history's outcomes have only words.
#[doc(hidden)]
pub const NOT_CONNECTED: &str = "cannot connect";

/// What a client asks for, in Jepsen's terms.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Call {
    /// The function.
    pub f: String,
    /// Which register it is about.
    #[serde(skip_serializing_if = "Value::is_null")]
    pub key: Value,
    /// The argument.
    #[serde(skip_serializing_if = "Value::is_null")]
    pub value: Value,
    /// The machine that is asked, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
}

impl Call {
    /// True if it asks the system to store something.
    pub fn is_write(&self) -> bool {
        match (self.f.as_str(), &self.value) {
            ("txn", Value::Array(steps)) => steps.iter().any(|step| step[0] != "r"),
            (function, _) => {
                !["read", "watch", "dequeue", "drain"].contains(&function) && !function.starts_with("GET /")
            }
        }
    }
}

/// A recorded operation.
pub type Entry = Operation<Call, Value>;

/// Stamps operations with the time. One that is never completed stays unknown.
pub trait Journal: Send + Sync {
    /// A client is about to ask. Gives the operation's id.
    fn invoke(&self, process: u32, call: Call) -> u64;

    /// It has its answer, or has given up.
    fn complete(&self, id: u64, outcome: Outcome<Value>);

    /// It was redirected, and has ended on this machine instead of the one that was asked.
    fn redirect(&self, _id: u64, _machine: &str) {}
}

/// A history as the checkers take it.
pub fn checkable(history: &[Entry]) -> Vec<Op> {
    let convert = |&Entry { client, id, begin_ns, end_ns, ref call, ref outcome }| {
        let call = Invocation {
            function: call.f.clone().into(),
            key: (&call.key).into(),
            value: (&call.value).into(),
        };
        let outcome = match outcome {
            Outcome::Ok(answer) => Outcome::Ok(answer.into()),
            Outcome::Rejected(reason) => Outcome::Rejected(reason.clone()),
            Outcome::Unknown(reason) => Outcome::Unknown(reason.clone()),
        };
        Op { client, id, begin_ns, end_ns, call, outcome }
    };
    let mut operations: Vec<Op> = history.iter().map(convert).collect();
    operations.shared_sort_by_key(|op| op.begin_ns);
    operations
}

/// A history as Jepsen's events in JSON, a line each, which `seedstorm check` reads.
pub fn jepsen_lines(history: &[Entry]) -> Vec<String> {
    jepsen_lines_for(history, None)
}

/// The same with all that is needed to reach the verdict of `checker`: its settings, and a mark on each final read.
pub fn jepsen_lines_for(history: &[Entry], checker: Option<&Checker>) -> Vec<String> {
    let final_reads_from = checker.and_then(|checker| checker.final_reads_from);
    let mut settings = checker.map(Checker::settings);
    let line = |(_, entry, end): Event<'_>| {
        let Entry { client, id, begin_ns, call, outcome, .. } = entry;
        let (kind, more) = match outcome {
            _ if end.is_none() => ("invoke", settings.take().map(|settings| ("checker", settings))),
            Outcome::Ok(answer) => ("ok", Some(("value", answer.clone()))),
            Outcome::Rejected(reason) => ("fail", Some(("error", json!(reason)))),
            Outcome::Unknown(reason) => ("info", Some(("error", json!(reason)))),
        };
        let time = end.unwrap_or(*begin_ns);
        let fields =
            [("id", json!(id)), ("process", json!(client)), ("time", json!(time)), ("type", json!(kind))];
        let mark = final_reads_from.filter(|from| begin_ns >= from).map(|_| ("final?", json!(true)));
        let mut event = json!(call);
        fields.into_iter().chain(more).chain(mark).for_each(|(key, value)| event[key] = value);
        event.to_string()
    };
    events(history).into_iter().map(line).collect()
}

/// Its place among the others, its operation, and for a completion its time.
type Event<'h> = (u64, &'h Entry, Option<u64>);

/// By time, but so that a process has one operation at a time: a call may be dated before the answer to the one before
/// it, and that answer may never have come.
fn events(history: &[Entry]) -> Vec<Event<'_>> {
    let mut events = Vec::new();
    let mut last_of_process: BTreeMap<u32, (&Entry, u64)> = BTreeMap::new();
    for entry in history {
        let before = last_of_process.get(&entry.client);
        let place = before.map_or(entry.begin_ns, |(_, place)| entry.begin_ns.max(*place));
        events.extend(before.filter(|(it, _)| it.end_ns.is_none()).map(|(it, _)| (place, *it, Some(place))));
        events.push((place, entry, None));
        events.extend(entry.end_ns.map(|end| (end.max(place), entry, Some(end))));
        last_of_process.insert(entry.client, (entry, entry.end_ns.unwrap_or(0).max(place)));
    }
    events.shared_sort_by_key(|(place, ..)| *place);
    events
}

#[cfg(test)]
mod tests {
    use super::*;
    use check::jepsen::Log;
    use check::workload::{Consistency, Model};

    #[test]
    fn a_saved_history_has_the_times_the_machines_and_the_checker_of_its_run() {
        let entry = |id, begin_ns, end_ns: Option<u64>| Entry {
            client: 1,
            id,
            begin_ns,
            end_ns,
            call: Call {
                f: "read".into(),
                key: Value::Null,
                value: Value::Null,
                node: Some(format!("db-{id}")),
            },
            outcome: end_ns.map_or(Outcome::Unknown("cancelled".into()), |_| Outcome::Ok(json!([]))),
        };
        let history = [entry(0, 10, Some(30)), entry(1, 20, None), entry(2, 50, Some(50))];
        let mut checker = Checker::new(Model::Set);
        (checker.consistency, checker.final_reads_from) = (Consistency::Linearizable, Some(40));
        (checker.has_every_write, checker.may_be_paged, checker.ttl) = (true, true, Some(7));
        let text = jepsen_lines_for(&history, Some(&checker)).join("\n");
        let log = Log::read(&text).unwrap().timed().unwrap();
        let read = log.operations.iter().map(|op| (op.begin_ns, log.machine(op.id).unwrap()));
        assert_eq!(Vec::from_iter(read), [(10, "db-0"), (20, "db-1"), (50, "db-2")]);
        assert_eq!(log.final_reads_from(), Some(50));
        assert_eq!(log.checker.unwrap().settings(), checker.settings());
    }
}
