//! Lines as events, and events as operations.

use super::LineError;
use super::edn::{self, Value};
use crate::history::{Operation, Outcome};
use std::collections::BTreeMap;

/// What a line may be.
pub(super) const FORMS: &str =
    "expected a line like {:process 0, :type :invoke, :f :write, :value 3} or 0 :invoke :write 3";

/// Letters of a line that an error shows.
const MAX_SHOWN: usize = 60;

/// A call of a client, or what came of it.
pub(super) struct Event {
    pub(super) line: usize,
    client: u32,
    kind: Kind,
    /// With its colon, such as `:read`.
    pub(super) function: String,
    pub(super) key: Option<Value>,
    pub(super) value: Value,
    error: Option<Value>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Invoke,
    Ok,
    Fail,
    Info,
}

impl Event {
    /// That this part of it is not what it should be.
    pub(super) fn refuse(&self, found: &dyn std::fmt::Debug, allowed: &str) -> LineError {
        refuse(self.line, &format!("{found:?}"), allowed)
    }
}

fn refuse(line: usize, found: &str, allowed: &str) -> LineError {
    let short: String = found.chars().take(MAX_SHOWN).collect();
    let more = if short.len() < found.len() { "…" } else { "" };
    LineError { line, found: format!("`{short}{more}`"), allowed: allowed.to_owned() }
}

/// What clients did, line by line.
pub(super) fn events(text: &str) -> Result<Vec<Event>, LineError> {
    let lines = text.lines().enumerate();
    lines.filter_map(|(place, line)| event(place + 1, line).transpose()).collect()
}

/// A line of a log without the words of the log.
fn logged(text: &str) -> &str {
    let Some((_, event)) = text.split_once("jepsen.util") else { return text };
    let event = event.trim_start();
    event.strip_prefix(['-', ':']).unwrap_or(event).trim_start()
}

/// `None` if the line tells nothing of a client.
fn event(line: usize, text: &str) -> Result<Option<Event>, LineError> {
    // A list of events has brackets around all lines.
    let text = text.trim();
    let text = text.strip_prefix('[').unwrap_or(text);
    let text =
        if text.starts_with(['{', '#']) { text.strip_suffix(']').unwrap_or(text) } else { logged(text) };
    if text.is_empty() || text == "]" || text.starts_with(';') {
        return Ok(None);
    }
    let mut fields = edn::values(text).map_err(|rest| {
        // What has no end is shown from its beginning.
        refuse(line, if rest.is_empty() { text } else { rest }, FORMS)
    })?;
    let mut named: BTreeMap<&str, Value> = BTreeMap::new();
    if let [Value::Map(pairs)] = fields.as_mut_slice() {
        for (key, value) in pairs.drain(..) {
            let names = [":process", ":type", ":f", ":key", ":value", ":error"];
            if let Some(name) = names.into_iter().find(|name| key.is_word(name)) {
                named.insert(name, value);
            }
        }
    } else {
        named.extend([":process", ":type", ":f", ":value", ":error"].into_iter().zip(fields));
    }
    let mut field = |name: &str| named.remove(name);
    let missing = || refuse(line, text, FORMS);
    let process = field(":process").ok_or_else(missing)?;
    let Value::Word(process) = process else { return Err(missing()) };
    if process.starts_with(':') {
        return Ok(None);
    }
    let (Some(kind), Some(Value::Word(function))) = (field(":type"), field(":f")) else {
        return Err(missing());
    };
    let client =
        process.parse().map_err(|_| refuse(line, &process, ":process must be a number or :nemesis"))?;
    let kinds = [(":invoke", Kind::Invoke), (":ok", Kind::Ok), (":fail", Kind::Fail), (":info", Kind::Info)];
    let Some((_, kind)) = kinds.into_iter().find(|(name, _)| kind.is_word(name)) else {
        return Err(refuse(line, &format!("{kind:?}"), ":type must be :invoke, :ok, :fail or :info"));
    };
    let value = field(":value").unwrap_or_else(|| Value::Word("nil".to_owned()));
    let error = field(":error").filter(|error| !error.is_nil());
    Ok(Some(Event { line, client, kind, function, key: field(":key"), value, error }))
}

/// How the calls and answers of a kind of object are written.
pub(super) trait Text {
    type Call;
    type Answer;

    /// What an `:invoke` asks for.
    fn call(&self, event: &Event) -> Result<Self::Call, LineError>;

    /// What an `:ok` says.
    fn answer(&self, call: &Self::Call, event: &Event) -> Result<Self::Answer, LineError>;

    /// What a `:fail` without an error says, if it says more than that nothing was done.
    fn refusal(&self, call: &Self::Call, event: &Event) -> Option<Self::Answer>;
}

/// The operations of a kind of object.
pub(super) type Operations<T> = Vec<Operation<<T as Text>::Call, <T as Text>::Answer>>;

/// Puts calls and answers together.
pub(super) fn operations<T: Text>(events: &[Event], text: &T) -> Result<Operations<T>, LineError> {
    let mut operations: Operations<T> = Vec::new();
    let mut open: BTreeMap<u32, (usize, &Event)> = BTreeMap::new();
    for event in events {
        let Event { line, client, function, .. } = event;
        let now = *line as u64;
        if event.kind == Kind::Invoke {
            if let Some((_, called)) = open.insert(*client, (operations.len(), event)) {
                let allowed =
                    format!("process {client} still has a pending operation from line {}", called.line);
                return Err(refuse(*line, ":invoke", &allowed));
            }
            let (call, outcome) = (text.call(event)?, Outcome::Unknown("no answer".to_owned()));
            let operation =
                Operation { client: *client, id: now, begin_ns: now, end_ns: None, call, outcome };
            operations.push(operation);
            continue;
        }
        let Some((place, called)) = open.remove(client) else {
            return Err(refuse(*line, function, &format!("process {client} has no pending operation")));
        };
        if called.function != *function {
            let allowed = format!("process {client} invoked {} on line {}", called.function, called.line);
            return Err(refuse(*line, function, &allowed));
        }
        let operation = &mut operations[place];
        let reason = || event.error.as_ref().map_or_else(String::new, |error| format!("{error:?}"));
        operation.outcome = match event.kind {
            Kind::Ok => Outcome::Ok(text.answer(&operation.call, event)?),
            Kind::Fail if event.error.is_none() => match text.refusal(&operation.call, event) {
                Some(answer) => Outcome::Ok(answer),
                None => Outcome::Rejected(reason()),
            },
            Kind::Fail => Outcome::Rejected(reason()),
            Kind::Info | Kind::Invoke => Outcome::Unknown(reason()),
        };
        operation.end_ns = matches!(operation.outcome, Outcome::Ok(_)).then_some(now);
    }
    Ok(operations)
}
