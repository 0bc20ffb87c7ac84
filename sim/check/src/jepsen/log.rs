//! Events, paired into operations.

use super::event::Event;
use super::{LineError, syntax};
use crate::history::Outcome;
use crate::sort::SharedSort;
use crate::workload::{Checker, Datum, Malformed, Op};
use indexmap::IndexSet;
use std::collections::BTreeMap;

/// A history of any model, for [`crate::workload::Checker`].
///
/// The order of the file is the order of the events. Moments are line numbers, and an operation has that of its call as
/// its id. If several events share a line, they are counted instead.
#[derive(Clone, Debug, Default)]
pub struct Log {
    /// In the order of their calls.
    pub operations: Vec<Op>,
    /// The last event, if the file ends in the middle of it. What comes before may show a violation, but no pass.
    pub cut_off: Option<LineError>,
    /// The checker of the run that has saved the history, but for [`Log::final_reads_from`].
    pub checker: Option<Checker>,
    /// In the order in which the file has the calls.
    labels: Vec<Label>,
    machines: IndexSet<String>,
    /// The moment, the line and the `:time` of each event.
    events: Vec<(u64, usize, Option<u64>)>,
    has_an_event_per_line: bool,
    axis: Axis,
}

/// What the events of an operation say beside its call and its answer.
#[derive(Clone, Copy, Debug, Default)]
struct Label {
    id: u64,
    machine: Option<usize>,
    is_final: bool,
}

#[derive(Clone, Copy, Debug, Default)]
enum Axis {
    #[default]
    Events,
    Lines,
    Nanoseconds,
}

impl Log {
    /// Reads EDN, JSON, or the lines of a log.
    ///
    /// # Errors
    /// If it is none of them, or a process has two operations at once.
    pub fn read(text: &str) -> Result<Self, LineError> {
        let (mut log, mut pending) = (Log::default(), BTreeMap::new());
        log.cut_off = syntax::events(text, |line, text, event| {
            Event::read(line, text, event)?.map_or(Ok(()), |event| log.add(line, event, &mut pending))
        })?;
        if log.events.is_empty() {
            let (found, allowed) = ("the end of the file before any operation".into(), syntax::FORMS.into());
            return Err(log.cut_off.unwrap_or(LineError {
                line: text.lines().count().max(1),
                found,
                allowed,
            }));
        }
        log.has_an_event_per_line = log.events.is_sorted_by(|one, next| one.1 < next.1);
        if log.has_an_event_per_line {
            log.change_axis(Axis::Lines, |line, _| line as u64);
            log.operations.iter_mut().for_each(|op| op.id = op.begin_ns);
        }
        log.labels.iter_mut().zip(&log.operations).for_each(|(label, op)| label.id = op.id);
        // A run has taken its values as they are.
        if log.checker.is_none() {
            log.separate_keys();
        }
        Ok(log)
    }

    /// `pending` has the index and the line of each process's operation.
    fn add(
        &mut self,
        line: usize,
        event: Event,
        pending: &mut BTreeMap<u32, (usize, usize)>,
    ) -> Result<(), LineError> {
        let Event { process, call, outcome, time, node, is_final, checker } = event;
        let now = self.events.len() as u64 + 1;
        self.events.push((now, line, time));
        self.checker = self.checker.take().or(checker);
        let name =
            (node != Datum::Nil).then(|| node.name().map_or_else(|| format!("{node:?}"), str::to_owned));
        let machine = name.map(|name| self.machines.insert_full(name).0);
        let refuse = |found: &str, state: String| {
            LineError::new(line, &format!(":{found}"), &format!("process {process} {state}"))
        };
        let Some(outcome) = outcome else {
            if let Some((_, since)) = pending.insert(process, (self.operations.len(), line)) {
                return Err(refuse("invoke", format!("still has a pending operation from line {since}")));
            }
            let outcome = Outcome::Unknown("no answer".to_owned());
            self.operations.push(Op { client: process, id: now, begin_ns: now, end_ns: None, call, outcome });
            self.labels.push(Label { id: now, machine, is_final });
            return Ok(());
        };
        let (index, since) = pending
            .remove(&process)
            .ok_or_else(|| refuse(&call.function, "has no pending operation".into()))?;
        let (op, label) = (&mut self.operations[index], &mut self.labels[index]);
        (label.machine, label.is_final) = (machine.or(label.machine), is_final || label.is_final);
        if op.call.function != call.function {
            return Err(refuse(
                &call.function,
                format!("invoked :{} on line {since}", op.call.function.escape_debug()),
            ));
        }
        op.end_ns = Some(now);
        op.outcome = match outcome {
            Outcome::Ok(()) => Outcome::Ok(call.value),
            Outcome::Rejected(reason) => Outcome::Rejected(reason),
            Outcome::Unknown(reason) => Outcome::Unknown(reason),
        };
        Ok(())
    }

    fn change_axis(&mut self, axis: Axis, moment: fn(usize, Option<u64>) -> u64) {
        let events = &mut self.events;
        for old in self.operations.iter_mut().flat_map(|op| op.end_ns.iter_mut().chain([&mut op.begin_ns])) {
            let (_, line, time) = events[events.partition_point(|event| event.0 < *old)];
            *old = moment(line, time);
        }
        events.iter_mut().for_each(|event| event.0 = moment(event.1, event.2));
        self.axis = axis;
    }

    /// Where Jepsen tests many objects at once, every value is `[key value]`, even that of a read's call.
    fn separate_keys(&mut self) {
        let is_keyed = |op: &Op| {
            let key = op.call.value.pair().map(|(key, _)| key);
            let Outcome::Ok(answer) = &op.outcome else { return key.is_some() };
            key.is_some() && key == answer.pair().map(|(key, _)| key)
        };
        // Registers and transactions have pairs of their own.
        let has =
            |functions: &[&str]| self.operations.iter().any(|op| functions.contains(&&*op.call.function));
        let may_have_keys = has(&["add", "enqueue", "transfer", "watch", "grant"])
            || has(&["acquire", "release"]) && !self.pairs_are_owners();
        if !may_have_keys || !self.operations.iter().all(is_keyed) {
            return;
        }
        let split =
            |pair: &Datum| pair.pair().map(|(key, value)| (key.clone(), value.clone())).unwrap_or_default();
        for op in &mut self.operations {
            (op.call.key, op.call.value) = split(&op.call.value);
            if let Outcome::Ok(answer) = &mut op.outcome {
                *answer = split(answer).1;
            }
        }
    }

    /// The owner of a lock may be a pair too, such as a client and a number. No two clients share a part of that.
    fn pairs_are_owners(&self) -> bool {
        let mut clients = BTreeMap::new();
        self.operations.iter().all(|op| {
            op.call.value.pair().is_some_and(|(first, second)| {
                *second != Datum::Nil && *clients.entry(first).or_insert(op.client) == op.client
            })
        })
    }

    fn label(&self, id: u64) -> Label {
        self.labels
            .binary_search_by_key(&id, |label| label.id)
            .map(|index| self.labels[index])
            .unwrap_or_default()
    }

    /// The `:node` of the operation with this id.
    pub fn machine(&self, id: u64) -> Option<&str> {
        self.label(id).machine.map(|index| self.machines[index].as_str())
    }

    /// When the first operation began that is marked as final.
    pub fn final_reads_from(&self) -> Option<u64> {
        self.operations.iter().find(|op| self.label(op.id).is_final).map(|op| op.begin_ns)
    }

    /// The same history with the `:time` of each event as its moment, which a time to live needs.
    ///
    /// # Errors
    /// If an event has none.
    pub fn timed(mut self) -> Result<Self, LineError> {
        if let Some(&(_, line, _)) = self.events.iter().find(|event| event.2.is_none()) {
            return Err(LineError { line, found: "no :time".into(), allowed: "expected nanoseconds".into() });
        }
        self.change_axis(Axis::Nanoseconds, |_, time| time.unwrap_or(0));
        self.events.shared_sort();
        self.operations.shared_sort_by_key(|op| op.begin_ns);
        Ok(self)
    }

    /// A moment in words: `line 17`.
    pub fn moment(&self, at: u64) -> String {
        match self.axis {
            Axis::Events => format!("event {at}"),
            Axis::Lines => format!("line {at}"),
            Axis::Nanoseconds => format!("{:.6} s", at as f64 / 1e9),
        }
    }

    /// Where the file has the call of the operation with this id: `line 17`.
    pub fn place(&self, id: u64) -> String {
        format!("{} {id}", if self.has_an_event_per_line { "line" } else { "event" })
    }

    /// The line of the event at a moment; 0 before the first.
    pub fn line(&self, at: u64) -> usize {
        self.events[..self.events.partition_point(|event| event.0 <= at)].last().map_or(0, |event| event.1)
    }

    /// A checker's complaint, with its line.
    pub fn locate(&self, Malformed { at, found, allowed }: Malformed) -> LineError {
        LineError { line: self.line(at), found, allowed }
    }
}
