//! Isolation: which levels a history of transactions rules out.
//!
//! The anomalies are Adya's ("Weak Consistency", 1999), and dependencies are inferred from what clients saw as Elle
//! does it (Kingsbury and Alvaro, 2020). No value may be written to a key twice. A read of a list shows the order of
//! its versions, so with [`Object::List`] and a last read of every key nothing is missed. A register forgets its past:
//! what is reported is there, but in a long history some anomalies stay hidden.
//! Predicates are not modelled.
//!
//! | module | what it holds |
//! |---|---|
//! | `level` | isolation levels, and what each forbids |
//! | `key` | the reads and writes of one key, and the anomalies that need no cycle |
//! | `list`, `register` | the dependencies between them |
//! | `versions` | the orders that the versions of a register may have |
//! | `graph`, `cycles` | the dependency graph, and its shortest cycles |
//! | `words` | explanations |

mod cycles;
mod graph;
mod key;
mod level;
mod list;
mod register;
#[cfg(test)]
mod tests;
mod versions;
mod words;

use crate::anomaly::{Anomaly, MOST_EXAMPLES};
use crate::sort::SharedSort;
use graph::Dependencies;
pub use level::Isolation;
use level::{Class, Order};
use std::fmt;

/// What the keys hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Object {
    /// A write appends; a read gives all elements.
    List,
    /// A write replaces; a read gives one value or none.
    Register,
}

/// A read or a write within a transaction. Keys are numbered from 0 without large gaps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Access {
    /// The key, and what was seen.
    Read(u32, Vec<i64>),
    /// The key, and the value.
    Write(u32, i64),
}

/// How a transaction ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// It committed, and its client learned that at this moment.
    Committed(u64),
    /// It certainly had no effect.
    Aborted,
    /// Nobody knows. Its reads are ignored.
    Unknown,
}

/// What a client asked for and saw.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// Names it in explanations.
    pub id: u64,
    /// Its client, which runs one at a time.
    pub process: u32,
    /// When it was invoked.
    pub begin: u64,
    /// How it ended.
    pub status: Status,
    /// In the order in which they ran.
    pub accesses: Vec<Access>,
}

impl Transaction {
    fn end(&self) -> Option<u64> {
        if let Status::Committed(end) = self.status { Some(end) } else { None }
    }
}

/// How keys and values are spelled in explanations.
pub trait Names {
    /// A key.
    fn key(&self, key: u32) -> String {
        key.to_string()
    }

    /// A value.
    fn value(&self, value: i64) -> String {
        value.to_string()
    }
}

/// As numbers.
impl Names for () {}

/// A value that was written to a key twice, so that a read of it does not tell who wrote it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ambiguous {
    /// The ids of the two writers.
    pub transactions: [u64; 2],
}

impl fmt::Display for Ambiguous {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [one, other] = self.transactions;
        write!(f, "operations {one} and {other} write the same value to one key; values must be unique")
    }
}

impl std::error::Error for Ambiguous {}

/// The anomalies of a history, the gravest first.
#[derive(Clone, Debug, Default)]
pub struct Anomalies(Vec<(Class, Order, Anomaly)>);

impl Anomalies {
    /// Those that `level` does not allow.
    pub fn forbidden_by(&self, level: Isolation) -> impl Iterator<Item = &Anomaly> {
        self.0.iter().filter(move |(class, order, _)| level.forbids(*class, *order)).map(|found| &found.2)
    }

    /// Takes out those of one kind.
    pub(crate) fn excuse(&mut self, kind: &str) -> Vec<Anomaly> {
        self.0.extract_if(.., |found| found.2.kind == kind).map(|found| found.2).collect()
    }

    /// The levels that the history does not have.
    pub fn ruled_out(&self) -> Vec<Isolation> {
        Isolation::ALL.into_iter().filter(|level| self.forbidden_by(*level).next().is_some()).collect()
    }
}

/// A check under way. Transactions go by their index.
struct Check<'a> {
    object: Object,
    history: &'a [Transaction],
    names: &'a dyn Names,
    /// Committed, or unknown and seen by a committed one.
    took_effect: Vec<bool>,
    dependencies: Dependencies,
    found: Anomalies,
}

impl Check<'_> {
    fn transaction(&self, index: u32) -> &Transaction {
        &self.history[index as usize]
    }

    fn anomaly(&self, kind: &str, involved: &[u32], explanation: String) -> Anomaly {
        let involved = involved.iter().map(|index| self.transaction(*index));
        let at = involved.clone().map(|it| it.end().unwrap_or(it.begin)).max().unwrap_or(0);
        Anomaly::new(kind, at, involved.map(|it| it.id).collect(), explanation)
    }

    /// Notes an anomaly that is no cycle, and is forbidden wherever cycles of `class` are.
    fn report(&mut self, kind: &str, class: Class, involved: &[u32], explain: impl FnOnce(&Self) -> String) {
        if self.found.0.iter().filter(|it| it.0 == class && it.2.kind == kind).count() < MOST_EXAMPLES {
            self.found.0.push((class, Order::None, self.anomaly(kind, involved, explain(self))));
        }
    }
}

/// Checks transactions that are in the order of their invocations.
///
/// # Errors
/// If values are not unique.
pub fn check(object: Object, history: &[Transaction], names: &dyn Names) -> Result<Anomalies, Ambiguous> {
    let keys = key::index(history)?;
    let took_effect = key::took_effect(history, &keys);
    let dependencies = Dependencies::new(history, &took_effect);
    let mut check = Check { object, history, names, took_effect, dependencies, found: Anomalies::default() };
    for key in &keys {
        check.check_each_transaction(key);
        match object {
            Object::List => check.order_list(key),
            Object::Register => check.order_register(key),
        }
    }
    for cycle in cycles::shortest(&check.dependencies) {
        check.found.0.push((cycle.class, cycle.order, check.explain(&cycle)));
    }
    if object == Object::Register {
        check.check_atomic_reads(&keys);
        check.try_every_order(&keys);
    }
    check.found.0.shared_sort_by_key(|(class, order, _)| (*order, *class));
    Ok(check.found)
}
