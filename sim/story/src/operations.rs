//! The operations that a violation names, and the messages that have carried them.

use crate::facts::{Operation, Violation};
use crate::run::{Id, Run};
use reports::model::WindowOperation;
use serde_json::Value;

/// The whole number with which a text begins.
pub(crate) fn leading_number(text: &str) -> Option<u64> {
    text.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}

/// The number that an operation writes.
pub(crate) fn written(operation: &Operation) -> Option<u64> {
    let line: Value = serde_json::from_str(&operation.line).ok()?;
    let value = &line.get("call").unwrap_or(&line)["value"];
    // A compare-and-set has the old value and the new one.
    value.as_u64().or_else(|| value.as_array().filter(|pair| pair.len() == 2)?[1].as_u64())
}

pub(crate) fn is_read(operation: &Operation) -> bool {
    serde_json::from_str::<Value>(&operation.line).is_ok_and(|line| line["call"]["f"] == "read")
}

/// Within a millisecond.
pub(crate) fn is_near(one_ns: u64, other_ns: u64) -> bool {
    one_ns.abs_diff(other_ns) <= 1_000_000
}

impl Run<'_> {
    /// Places in the operations. Each workload numbers its own, so the times in the `window` tell them apart.
    pub(crate) fn named_by(&self, violation: &Violation, window: &[WindowOperation]) -> Vec<usize> {
        let mut named = Vec::new();
        for (number, name) in violation.operations.iter().enumerate() {
            let alike = self.facts.operations.iter().enumerate().filter(|(_, it)| it.name == Some(*name));
            let nearest = alike
                .min_by_key(|(_, it)| window.get(number).map(|drawn| drawn.begin_ns.abs_diff(it.begin_ns)));
            named.extend(nearest.map(|(place, _)| place).filter(|place| !named.contains(place)));
        }
        named
    }

    /// The requests of an operation. Other clients may share its machine, so they are those of the connection whose
    /// reply has ended it, or, without an end, of the first that it has used.
    pub(crate) fn requests_of(&self, operation: &Operation) -> Vec<Id> {
        let end_ns = operation.end_ns.unwrap_or(self.facts.end_ns);
        let is_request = |id: &Id| self.message(*id).is_some_and(|message| message.is_request);
        let during = self.between(operation.begin_ns, end_ns.saturating_sub(1));
        let sent = Vec::from_iter(
            during.filter(|id| self.events[*id].machine == operation.machine).filter(is_request),
        );
        let read_ns =
            |id: &Id| self.message(self.reply_to(*id)?)?.read_ns.filter(|read_ns| *read_ns <= end_ns);
        let last_answered = sent.iter().filter(|id| read_ns(id).is_some()).max_by_key(|id| read_ns(id));
        let chosen = last_answered.filter(|_| operation.is_ok.is_some()).or(sent.first());
        let end = |id: &Id| self.message(*id).map(|message| message.from);
        sent.iter().copied().filter(|id| chosen.is_some_and(|chosen| end(chosen) == end(id))).collect()
    }
}
