//! Dependencies on a register. The order of its versions is known only in part: nothing comes before the empty one, a
//! transaction writes after what it has read and reads nothing older than what it has written, and under a session or
//! real-time guarantee it touches no version older than those of the transactions that had ended when it began.

use super::graph::{Edge, Kind};
use super::key::{Key, Write};
use super::level::Order;
use super::{Access, Check};
use crate::sort::SharedSort;
use std::collections::BTreeMap;

/// A transaction's versions are compared with those of so many that ended last before it.
const LOOK_BACK: usize = 4;

/// What one transaction did with the key.
struct Visit {
    transaction: u32,
    read: Option<Write>,
    wrote: Option<Write>,
}

/// A version, and who has to come before and after its replacement.
#[derive(Default)]
struct Version {
    readers: Vec<u32>,
    overwriters: Vec<(u32, Edge)>,
}

type Versions = BTreeMap<Option<i64>, Version>;

impl Check<'_> {
    pub(super) fn order_register(&mut self, key: &Key<'_>) {
        let mut versions = Versions::new();
        let visits = key.by_transaction().map(|accesses| self.visit(key, accesses, &mut versions));
        let visits: Vec<Visit> = visits.filter(|visit| visit.read.or(visit.wrote).is_some()).collect();
        for (old, new, order) in self.later_by_time(&visits) {
            let edge = |kind| Edge { order, ..Edge::on(kind, key, new.value) };
            self.dependencies.add(old.transaction, new.transaction, edge(Kind::WriteWrite));
            versions
                .entry(Some(old.value))
                .or_default()
                .overwriters
                .push((new.transaction, edge(Kind::ReadWrite)));
        }
        for Version { readers, overwriters } in versions.into_values() {
            self.dependencies.add_all(&readers, overwriters);
        }
    }

    fn visit(&mut self, key: &Key<'_>, accesses: &[(u32, &Access)], versions: &mut Versions) -> Visit {
        let mut visit = Visit { transaction: accesses[0].0, read: None, wrote: None };
        let mut last_seen: Option<Write> = None;
        for &(transaction, access) in accesses {
            let seen = match access {
                Access::Read(_, seen) => seen,
                Access::Write(_, value) => {
                    visit.wrote = self.installed(key, *value).filter(|it| it.transaction == transaction);
                    if let Some(old) = last_seen.take() {
                        self.dependencies.add(
                            old.transaction,
                            transaction,
                            Edge::on(Kind::WriteWrite, key, *value),
                        );
                    }
                    continue;
                }
            };
            self.check_origins(key, transaction, seen);
            let source = seen.first().and_then(|value| self.installed(key, *value));
            if let Some(source) = source {
                self.check_finality(key, transaction, seen, source);
                self.dependencies.add(
                    source.transaction,
                    transaction,
                    Edge::on(Kind::WriteRead, key, source.value),
                );
                if visit.wrote.is_some() {
                    self.dependencies.add(
                        transaction,
                        source.transaction,
                        Edge::on(Kind::WriteWrite, key, source.value),
                    );
                }
            }
            last_seen = source;
            if visit.wrote.is_none() {
                versions.entry(seen.first().copied()).or_default().readers.push(transaction);
                visit.read = source.filter(|source| source.is_final);
            }
        }
        if let Some(wrote) = visit.wrote {
            let overwriter = (visit.transaction, Edge::on(Kind::ReadWrite, key, wrote.value));
            for replaced in [None].into_iter().chain(visit.read.map(|read| Some(read.value))) {
                versions.entry(replaced).or_default().overwriters.push(overwriter);
            }
        }
        visit
    }

    /// Pairs of an older and a newer version, with the guarantee under which that is so.
    fn later_by_time(&self, visits: &[Visit]) -> Vec<(Write, Write, Order)> {
        let left = |visit: &Visit| self.transaction(visit.transaction).end().zip(visit.wrote.or(visit.read));
        let mut ended: Vec<(u64, Write)> = visits.iter().filter_map(left).collect();
        ended.shared_sort_by_key(|(end, _)| *end);
        let (mut pairs, mut last_of_process) = (Vec::new(), BTreeMap::new());
        for visit in visits {
            let transaction = self.transaction(visit.transaction);
            let before = &ended[..ended.partition_point(|(end, _)| *end < transaction.begin)];
            let recent = before.iter().rev().take(LOOK_BACK).map(|(_, old)| (*old, Order::Realtime));
            let own = last_of_process.get(&transaction.process).map(|old| (*old, Order::Process));
            for (old, order) in own.into_iter().chain(recent) {
                let newer = visit.read.or(visit.wrote).filter(|new| new.transaction != old.transaction);
                pairs.extend(newer.map(|new| (old, new, order)));
            }
            last_of_process.extend(left(visit).map(|(_, version)| (transaction.process, version)));
        }
        pairs.shared_sort_by_key(|(old, new, order)| (old.value, new.value, *order));
        pairs.dedup_by_key(|(old, new, _)| (old.value, new.value));
        pairs
    }
}
