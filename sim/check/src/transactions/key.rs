//! The reads and writes of one key, and the anomalies among them that need no cycle.

use super::level::Class;
use super::{Access, Ambiguous, Check, Object, Status, Transaction};
use crate::sort::SharedSort;
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Key<'a> {
    pub(super) number: u32,
    /// With their transactions, in the order of the history. Only committed transactions have reads here.
    pub(super) accesses: Vec<(u32, &'a Access)>,
    /// Sorted by value.
    pub(super) writes: Vec<Write>,
}

#[derive(Clone, Copy)]
pub(super) struct Write {
    pub(super) value: i64,
    pub(super) transaction: u32,
    /// What the same transaction wrote to this key before.
    pub(super) follows: Option<i64>,
    /// The transaction writes nothing to this key afterwards.
    pub(super) is_final: bool,
}

impl<'a> Key<'a> {
    pub(super) fn write_of(&self, value: i64) -> Option<Write> {
        self.writes.binary_search_by_key(&value, |write| write.value).ok().map(|index| self.writes[index])
    }

    pub(super) fn reads(&self) -> impl Iterator<Item = (u32, &'a [i64])> {
        self.accesses.iter().filter_map(|(transaction, access)| match access {
            Access::Read(_, seen) => Some((*transaction, &seen[..])),
            Access::Write(..) => None,
        })
    }

    pub(super) fn by_transaction(&self) -> impl Iterator<Item = &[(u32, &'a Access)]> {
        self.accesses.chunk_by(|one, next| one.0 == next.0)
    }

    fn add_write(&mut self, transaction: u32, value: i64) {
        let earlier = self.writes.last_mut().filter(|last| last.transaction == transaction);
        let follows = earlier.map(|earlier| {
            earlier.is_final = false;
            earlier.value
        });
        self.writes.push(Write { value, transaction, follows, is_final: true });
    }
}

pub(super) fn index(history: &[Transaction]) -> Result<Vec<Key<'_>>, Ambiguous> {
    let mut keys: Vec<Key<'_>> = Vec::new();
    for (index, transaction) in (0..).zip(history) {
        for access in &transaction.accesses {
            let (Access::Read(number, _) | Access::Write(number, _)) = *access;
            keys.extend((keys.len() as u32..=number).map(|number| Key { number, ..Key::default() }));
            let key = &mut keys[number as usize];
            match access {
                Access::Write(_, value) => key.add_write(index, *value),
                Access::Read(..) if transaction.end().is_none() => continue,
                Access::Read(..) => {}
            }
            key.accesses.push((index, access));
        }
    }
    let writer = |write: &Write| &history[write.transaction as usize];
    let is_aborted = |write: &Write| writer(write).status == Status::Aborted;
    for Key { writes, .. } in &mut keys {
        // A client may try an aborted transaction again.
        writes.shared_sort_by_key(|write| (write.value, is_aborted(write)));
        writes.dedup_by(|later, first| later.value == first.value && is_aborted(later));
        if let Some(pair) = writes.windows(2).find(|pair| pair[0].value == pair[1].value) {
            return Err(Ambiguous { transactions: [writer(&pair[0]).id, writer(&pair[1]).id] });
        }
    }
    Ok(keys)
}

pub(super) fn took_effect(history: &[Transaction], keys: &[Key<'_>]) -> Vec<bool> {
    let mut took_effect: Vec<bool> = history.iter().map(|it| it.end().is_some()).collect();
    let is_unknown = |write: &Write| history[write.transaction as usize].status == Status::Unknown;
    for key in keys.iter().filter(|key| key.writes.iter().any(is_unknown)) {
        let seen = key.reads().flat_map(|(_, seen)| seen).filter_map(|value| key.write_of(*value));
        seen.filter(is_unknown).for_each(|write| took_effect[write.transaction as usize] = true);
    }
    took_effect
}

impl Check<'_> {
    /// Each must agree with itself, and no two may update the same version.
    pub(super) fn check_each_transaction(&mut self, key: &Key<'_>) {
        let mut updated: BTreeMap<&[i64], u32> = BTreeMap::new();
        for accesses in key.by_transaction().filter(|it| it.len() > 1) {
            self.check_internal(key, accesses);
            let (transaction, Access::Read(_, seen)) = accesses[0] else { continue };
            if accesses.iter().any(|(_, access)| matches!(access, Access::Write(..)))
                && let Some(other) = updated.insert(seen, transaction)
            {
                self.report("lost-update", Class::GSingle, &[other, transaction], |check| {
                    let (read, other) = (check.read(transaction, key.number, seen), check.name(other));
                    format!("{read}, and so did {other}. Both then wrote to that key, and both committed.")
                });
            }
        }
    }

    fn check_internal(&mut self, key: &Key<'_>, accesses: &[(u32, &Access)]) {
        // What the key must end with, and whether that is all of it.
        let (mut expected, mut is_whole, mut written) = (Vec::new(), false, Vec::new());
        for &(transaction, access) in accesses {
            let seen = match access {
                Access::Read(_, seen) => seen,
                Access::Write(_, value) => {
                    if self.object == Object::Register {
                        expected.clear();
                    }
                    expected.push(*value);
                    written.push(*value);
                    continue;
                }
            };
            let is_own = |value: &&i64| key.write_of(**value).is_some_and(|it| it.transaction == transaction);
            let mut own = seen.iter().filter(is_own);
            let knows_its_writes = match self.object {
                Object::List => own.eq(&written),
                Object::Register if seen.is_empty() => written.is_empty(),
                Object::Register => own.all(|value| written.last() == Some(value)),
            };
            if !knows_its_writes || !seen.ends_with(&expected) || is_whole && *seen != expected {
                // Below snapshot isolation, others may write between two accesses.
                let class = if knows_its_writes { Class::GSingle } else { Class::G0 };
                self.report("internal", class, &[transaction], |check| {
                    let (read, all) =
                        (check.read(transaction, key.number, seen), check.accesses(transaction));
                    format!("{read}, which contradicts its own reads and writes: {all}.")
                });
            }
            (expected, is_whole) = (seen.clone(), true);
        }
    }

    /// Every value that is read was written, by a transaction that did not abort.
    pub(super) fn check_origins(&mut self, key: &Key<'_>, reader: u32, seen: &[i64]) {
        for &value in seen {
            let but = |check: &Self, who: String| {
                format!(
                    "{}, but {} was written by {who}.",
                    check.read(reader, key.number, seen),
                    check.names.value(value)
                )
            };
            match key.write_of(value).map(|write| write.transaction) {
                None => {
                    self.report("garbage-read", Class::G0, &[reader], |check| but(check, "nobody".into()))
                }
                Some(writer) if self.transaction(writer).status == Status::Aborted => {
                    self.report("G1a", Class::G1c, &[writer, reader], |check| {
                        but(check, format!("{}, which aborted", check.name(writer)))
                    });
                }
                Some(_) => {}
            }
        }
    }

    /// A read sees no state from the middle of another transaction.
    pub(super) fn check_finality(&mut self, key: &Key<'_>, reader: u32, seen: &[i64], last: Write) {
        if !last.is_final && last.transaction != reader {
            self.report("G1b", Class::G1c, &[last.transaction, reader], |check| {
                let (read, writer) = (check.read(reader, key.number, seen), check.name(last.transaction));
                format!("{read}, a state from the middle of {writer}: {}.", check.accesses(last.transaction))
            });
        }
    }

    /// The write of a value, if its transaction took effect.
    pub(super) fn installed(&self, key: &Key<'_>, value: i64) -> Option<Write> {
        key.write_of(value).filter(|write| self.took_effect[write.transaction as usize])
    }
}
