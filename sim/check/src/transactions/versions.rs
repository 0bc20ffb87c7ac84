//! What follows from the versions of a register having *some* order, where no read tells which.
//!
//! From snapshot isolation up, a transaction sees all of another's writes or none. That orders two writers of the same
//! keys in a history of any size. In a small one, every order of the versions is tried, so its verdict is exact.

use super::graph::{Dependencies, Edge, Kind};
use super::key::{Key, Write};
use super::level::Class;
use super::{Access, Check, Isolation, cycles};
use crate::sort::SharedSort;
use std::collections::{BTreeMap, BTreeSet};

const MOST_TRANSACTIONS: usize = 64;
/// Graphs that the search for one level may look at. Past it, the level is not ruled out.
const BUDGET: u32 = 2000;

/// The last write of a transaction to a key, with those who read it.
struct Version<'k> {
    key: &'k Key<'k>,
    write: Write,
    readers: Vec<u32>,
}

/// `graph`, with `first` before each of the `others` that is of the same key.
fn with_first(graph: &Dependencies, first: &Version<'_>, others: &[&Version<'_>]) -> Dependencies {
    let mut graph = Dependencies(graph.0.clone());
    for later in others.iter().filter(|it| it.key.number == first.key.number) {
        let (edge, writer) = (|kind| Edge::on(kind, first.key, later.write.value), later.write.transaction);
        graph.add(first.write.transaction, writer, edge(Kind::WriteWrite));
        first.readers.iter().for_each(|reader| graph.add(*reader, writer, edge(Kind::ReadWrite)));
    }
    graph
}

/// False if every order of the versions that are `left` breaks `level`. Those of one key stand together.
fn may_hold(level: Isolation, graph: &Dependencies, left: &[&Version<'_>], budget: &mut u32) -> bool {
    let Some(rest) = budget.checked_sub(1) else { return true };
    *budget = rest;
    if cycles::breaks(graph, level) {
        return false;
    }
    let candidates = left.iter().take_while(|it| it.key.number == left[0].key.number).count();
    left.is_empty()
        || (0..candidates).any(|index| {
            let others = [&left[..index], &left[index + 1..]].concat();
            may_hold(level, &with_first(graph, left[index], &others), &others, budget)
        })
}

impl Check<'_> {
    /// Who sees one write of a transaction, and another's value where it wrote too, takes that other for the later.
    pub(super) fn check_atomic_reads(&mut self, keys: &[Key<'_>]) {
        let history = self.history;
        // By an earlier and a later writer: the reader that says so, and the key that it read of the later.
        let mut orders: BTreeMap<(u32, u32), (u32, u32)> = BTreeMap::new();
        for (reader, transaction) in (0..).zip(history).filter(|(_, it)| it.end().is_some()) {
            let source = |access: &Access| match access {
                Access::Read(key, seen) => {
                    Some((*key, self.installed(&keys[*key as usize], *seen.first()?)?.transaction))
                }
                Access::Write(..) => None,
            };
            let sources: BTreeMap<u32, u32> =
                transaction.accesses.iter().filter_map(source).filter(|it| it.1 != reader).collect();
            for earlier in BTreeSet::from_iter(sources.values().copied()) {
                for access in &history[earlier as usize].accesses {
                    if let Access::Write(key, _) = access
                        && let Some(later) = sources.get(key).filter(|later| **later != earlier)
                    {
                        orders.entry((earlier, *later)).or_insert((reader, *key));
                    }
                }
            }
        }
        for (&(one, other), &(reader, key)) in orders.iter().filter(|((one, other), _)| one < other) {
            let Some(&(second, second_key)) = orders.get(&(other, one)) else { continue };
            let mut involved = vec![one, other, reader, second];
            involved.dedup();
            self.report("fractured-read", Class::GSingle, &involved, |check| {
                let [one, other, reader, second] = [one, other, reader, second].map(|it| check.name(it));
                let [key, second_key] = [key, second_key].map(|key| check.names.key(key));
                format!(
                    "{one} and {other} both wrote keys {key} and {second_key}. {reader} saw {one}, but key {key} as \
                     {other} wrote it; {second} saw {other}, but key {second_key} as {one} wrote it. Whichever \
                     came last was seen only in part."
                )
            });
        }
    }

    pub(super) fn try_every_order<'k>(&mut self, keys: &'k [Key<'k>]) {
        if self.history.len() > MOST_TRANSACTIONS {
            return;
        }
        let mut versions = Vec::new();
        for key in keys {
            let installed =
                key.writes.iter().filter(|it| it.is_final && self.took_effect[it.transaction as usize]);
            versions.extend(installed.map(|&write| {
                let readers =
                    key.reads().filter(|(_, seen)| *seen == [write.value]).map(|(reader, _)| reader);
                Version { key, write, readers: readers.collect() }
            }));
        }
        // The order of the commits is the likeliest, so it is tried first.
        versions.shared_sort_by_key(|it| {
            let writer = self.transaction(it.write.transaction);
            (it.key.number, writer.end().unwrap_or(writer.begin))
        });
        let versions = Vec::from_iter(&versions);
        let holds = |check: &Self, level| {
            let mut budget = BUDGET;
            may_hold(level, &check.dependencies, &versions, &mut budget)
        };
        for level in Isolation::ALL.into_iter().filter(|level| *level > Isolation::ReadCommitted) {
            if self.found.forbidden_by(level).next().is_none() && !holds(self, level) {
                self.report_every_order(level, &versions);
            }
        }
    }

    fn report_every_order(&mut self, level: Isolation, versions: &[&Version<'_>]) {
        let mut graph = Dependencies(self.dependencies.0.clone());
        for (index, version) in versions.iter().enumerate() {
            graph = with_first(&graph, version, &versions[index + 1..]);
        }
        let example = cycles::shortest(&graph).into_iter().find(|it| level.forbids(it.class, it.order));
        let Some(cycle) = example else { return };
        let members: Vec<u32> = cycle.steps.iter().map(|(_, transaction)| *transaction).collect();
        let explanation = format!(
            "every order of the writes gives a cycle that {level} forbids. In the order of their commits, {}",
            self.explain(&cycle).explanation
        );
        let mut anomaly = self.anomaly("incompatible-order", &members, explanation);
        // Other orders are ruled out by other transactions.
        anomaly.at = self.history.iter().filter_map(|it| it.end()).max().unwrap_or(anomaly.at);
        let (_, class, order) = level.definition();
        self.found.0.push((class, order, anomaly));
    }
}
