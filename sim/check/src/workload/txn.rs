//! Jepsen's transactions, `[[:append 1 5] [:r 2 [3 4]]]`, made ready for [`crate::transactions`].

use super::{Check, Consistency, Datum, Malformed, Model, Op, brief};
use crate::transactions::{self, Access, Isolation, Names, Object, Status, Transaction};
use indexmap::IndexSet;
use std::collections::{BTreeMap, BTreeSet};

/// A read or a write within a transaction.
#[derive(Clone, Copy, Debug)]
pub(super) struct Step<'h> {
    pub(super) writes: bool,
    pub(super) key: &'h Datum,
    pub(super) value: &'h Datum,
}

/// Those of the answer, or else of the call. `write` is the name of a write.
pub(super) fn steps<'h>(op: &'h Op, write: &str) -> Result<Vec<Step<'h>>, Malformed> {
    let step = |step: &'h Datum| {
        let [function, key, value] = step.elements()? else { return None };
        let function = function.name().map(|name| if name == "write" { "w" } else { name })?;
        ["r", "read", write].contains(&function).then_some(Step { writes: function == write, key, value })
    };
    let (at, all) = op.answer().map_or((op.begin_ns, &op.call.value), |answer| (op.done(), answer));
    let steps = all.elements().filter(|_| *all != Datum::Nil).and_then(|all| all.iter().map(step).collect());
    steps.ok_or_else(|| {
        Malformed::new(at, all, &format!("a transaction looks like [[:{write} 1 5] [:r 2 nil]]"))
    })
}

/// Numbers values in the order in which they appear.
#[derive(Default)]
struct Numbering<'h> {
    values: IndexSet<&'h Datum>,
}

impl<'h> Numbering<'h> {
    fn of(&mut self, value: &'h Datum) -> u32 {
        self.values.insert_full(value).0 as u32
    }
}

/// Values from 0 up stand for themselves, and all others get a negative number.
#[derive(Default)]
struct Spelling<'h> {
    keys: Numbering<'h>,
    values: Numbering<'h>,
}

impl<'h> Spelling<'h> {
    fn number(&mut self, value: &'h Datum) -> i64 {
        if let Datum::Integer(number @ 0..) = value { *number } else { !i64::from(self.values.of(value)) }
    }

    fn transaction(&mut self, object: Object, op: &'h Op) -> Result<Transaction, Malformed> {
        let steps = steps(op, if object == Object::List { "append" } else { "w" })?;
        let mut accesses = Vec::with_capacity(steps.len());
        for Step { writes, key, value } in steps {
            let key = self.keys.of(key);
            accesses.push(match object {
                _ if writes => Access::Write(key, self.number(value)),
                _ if !op.is_ok() || *value == Datum::Nil => Access::Read(key, Vec::new()),
                Object::Register => Access::Read(key, vec![self.number(value)]),
                Object::List => {
                    let seen = value.elements().ok_or_else(|| op.bad_answer("a read gives a list or nil"))?;
                    Access::Read(key, seen.iter().map(|element| self.number(element)).collect())
                }
            });
        }
        let otherwise = if op.has_failed() { Status::Aborted } else { Status::Unknown };
        let status = if op.is_ok() { Status::Committed(op.done()) } else { otherwise };
        Ok(Transaction { id: op.id, process: op.client, begin: op.begin_ns, status, accesses })
    }
}

impl Names for Spelling<'_> {
    fn key(&self, key: u32) -> String {
        brief(self.keys.values[key as usize])
    }

    fn value(&self, value: i64) -> String {
        usize::try_from(!value).map_or_else(|_| value.to_string(), |index| brief(self.values.values[index]))
    }
}

/// A transaction with the id 0 for each value that is read and was never written.
fn missing_writes(history: &[Transaction]) -> Vec<Transaction> {
    let (mut read, mut written) = (BTreeSet::new(), IndexSet::new());
    for access in history.iter().flat_map(|transaction| &transaction.accesses) {
        match access {
            Access::Read(key, seen) => read.extend(seen.iter().map(|value| (*key, *value))),
            Access::Write(key, value) => written.extend([(*key, *value)]),
        }
    }
    let writer = |(key, value)| Transaction {
        id: 0,
        process: 0,
        begin: 0,
        status: Status::Unknown,
        accesses: vec![Access::Write(key, value)],
    };
    read.into_iter().filter(|pair| !written.contains(pair)).map(writer).collect()
}

impl Check<'_> {
    pub(super) fn transactions(&mut self, object: Object, history: &[Op]) -> Result<(), Malformed> {
        let mut spelling = Spelling::default();
        let mut all: Vec<_> =
            history.iter().map(|op| spelling.transaction(object, op)).collect::<Result<_, _>>()?;
        if self.checker.model == Model::LongFork {
            all.splice(..0, missing_writes(&all));
        }
        let mut found = match transactions::check(object, &all, &spelling) {
            Ok(found) => found,
            Err(ambiguous) => {
                self.found.undecided.push(ambiguous.to_string());
                return Ok(());
            }
        };
        if object == Object::Register && !self.checker.has_every_write {
            let remark =
                |explanation| format!("{explanation} It is taken for a write that the history lacks.");
            self.found
                .remarks
                .extend(found.excuse("garbage-read").into_iter().map(|it| remark(it.explanation)));
        }
        let level = match self.checker.consistency {
            Consistency::Isolation(level) => level,
            _ => Isolation::StrictSerializable,
        };
        self.found.anomalies = found.forbidden_by(level).cloned().collect();
        self.found.ruled_out = found.ruled_out();
        if self.checker.final_reads_from.is_some() {
            let last_write =
                all.iter().rfind(|it| it.accesses.iter().any(|it| matches!(it, Access::Write(..))));
            let mut keys: BTreeMap<u32, Committed<'_>> = BTreeMap::new();
            for (op, transaction) in history.iter().zip(&all[all.len() - history.len()..]) {
                for access in transaction.accesses.iter().filter(|_| op.is_ok()) {
                    match access {
                        Access::Write(key, value) => keys.entry(*key).or_default().writes.push((op, *value)),
                        Access::Read(key, seen) => keys.entry(*key).or_default().reads.push((op, seen)),
                    }
                }
            }
            for (key, committed) in &keys {
                self.check_durability(object, (*key, committed), last_write.map(|it| it.begin), &spelling);
            }
        }
        Ok(())
    }

    /// Without real time, a read that lacks the last commits is merely early, unless it is a final one. Of a register,
    /// only a read of nothing shows that it lacks a write.
    fn check_durability(
        &mut self,
        object: Object,
        (key, Committed { writes, reads }): (u32, &Committed<'_>),
        last_write: Option<u64>,
        names: &dyn Names,
    ) {
        let readers: Vec<&Op> = reads.iter().map(|(op, _)| *op).collect();
        let ending = self.ending(&readers, last_write);
        let lacked_by = |read: usize| {
            let seen = BTreeSet::from_iter(reads[read].1.iter().copied());
            writes.iter().copied().filter(move |(_, value)| match object {
                Object::List => !seen.contains(value),
                Object::Register => seen.is_empty(),
            })
        };
        self.note_progress(&readers, &ending, |read| lacked_by(read).count() as i128);
        for &read in &ending.finals {
            let missing = lacked_by(read).find(|(writer, _)| writer.done() < readers[read].begin_ns);
            let Some((writer, value)) = missing else { continue };
            let verb = if object == Object::List { "append" } else { "write" };
            let flaw = format!(
                "committed, but its {verb} of {} to key {} is missing from",
                names.value(value),
                names.key(key)
            );
            match ending.finals.iter().find(|other| lacked_by(**other).all(|it| it.1 != value)) {
                Some(&other) => {
                    self.report(
                        "replicas-differ",
                        [writer, readers[other], readers[read]],
                        |[writer, with, read]| format!("{writer} {flaw} {read}, and not from {with}."),
                    );
                }
                None => self.report("lost-write", [writer, readers[read]], |[writer, read]| {
                    format!("{writer} {flaw} {read}.")
                }),
            }
        }
    }
}

/// What committed transactions did with one key.
#[derive(Default)]
struct Committed<'h> {
    writes: Vec<(&'h Op, i64)>,
    reads: Vec<(&'h Op, &'h [i64])>,
}
