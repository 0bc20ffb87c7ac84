//! Who must come before whom.
//!
//! Where each of many transactions precedes each of many others, the edges pass through a *junction*, a node that is no
//! transaction. So the graph grows with the history and not with its square.

use super::Transaction;
use super::key::Key;
use super::level::Order;
use crate::sort::SharedSort;
use petgraph::graph::{DiGraph, NodeIndex};
use std::collections::BTreeMap;

/// Readers of one version that also overwrite it, and get edges. Two already are a lost update.
const MOST_UPDATERS: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    /// To a junction. The edge that leaves it for a transaction says what the dependency is.
    Via,
    WriteWrite,
    WriteRead,
    /// One ended before the other began.
    Time,
    /// An anti-dependency.
    ReadWrite,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Edge {
    pub(super) kind: Kind,
    pub(super) order: Order,
    pub(super) key: u32,
    /// What was read, for [`Kind::WriteRead`]; else what the later transaction wrote.
    pub(super) value: i64,
}

impl Edge {
    pub(super) fn on(kind: Kind, key: &Key<'_>, value: i64) -> Self {
        Edge { kind, order: Order::None, key: key.number, value }
    }

    fn without_key(kind: Kind, order: Order) -> Self {
        Edge { kind, order, key: 0, value: 0 }
    }
}

/// The first nodes are the transactions, by their index.
pub(super) struct Dependencies(pub(super) DiGraph<(), Edge>);

impl Dependencies {
    /// With the order of each process, and that of real time.
    pub(super) fn new(history: &[Transaction], took_effect: &[bool]) -> Self {
        let mut ends: Vec<(u64, u32)> =
            (0..).zip(history).filter_map(|(index, it)| Some((it.end()?, index))).collect();
        ends.shared_sort();
        let mut graph = Dependencies(DiGraph::new());
        for _ in history {
            graph.0.add_node(());
        }
        let (mut ends, mut now, mut last_of_process) = (ends.into_iter().peekable(), None, BTreeMap::new());
        for (index, transaction) in (0..).zip(history).filter(|(index, _)| took_effect[*index as usize]) {
            let ended = std::iter::from_fn(|| ends.next_if(|(end, _)| *end < transaction.begin));
            let mut ended = ended.map(|(_, index)| index).peekable();
            if ended.peek().is_some() {
                now = Some(graph.junction(ended.chain(now), Order::Realtime));
            }
            let own = last_of_process.get(&transaction.process).copied();
            for (earlier, order) in [(now, Order::Realtime), (own, Order::Process)] {
                earlier.into_iter().for_each(|it| graph.add(it, index, Edge::without_key(Kind::Time, order)));
            }
            // An unknown transaction may commit after those that its client runs next.
            last_of_process.extend(transaction.end().map(|_| (transaction.process, index)));
        }
        graph
    }

    pub(super) fn add(&mut self, from: u32, to: u32, edge: Edge) {
        if from != to {
            self.0.add_edge(NodeIndex::from(from), NodeIndex::from(to), edge);
        }
    }

    fn junction(&mut self, sources: impl IntoIterator<Item = u32>, order: Order) -> u32 {
        let junction = self.0.add_node(()).index() as u32;
        sources
            .into_iter()
            .for_each(|source| self.add(source, junction, Edge::without_key(Kind::Via, order)));
        junction
    }

    /// An edge from each reader to each writer but itself.
    pub(super) fn add_all(&mut self, readers: &[u32], mut writers: Vec<(u32, Edge)>) {
        writers.shared_sort_by_key(|(writer, edge)| (*writer, edge.order));
        writers.dedup_by_key(|(writer, _)| *writer);
        let mut sources = readers.to_vec();
        sources.dedup();
        if sources.len().min(writers.len()) > 2 {
            // Through a junction, such a reader would depend on itself.
            let writes_too =
                |reader: &u32| writers.binary_search_by_key(reader, |(writer, _)| *writer).is_ok();
            let (updaters, others): (Vec<u32>, Vec<u32>) = sources.into_iter().partition(writes_too);
            sources = updaters
                .into_iter()
                .take(MOST_UPDATERS)
                .chain([self.junction(others, Order::None)])
                .collect();
        }
        for source in sources {
            writers.iter().for_each(|(writer, edge)| self.add(source, *writer, *edge));
        }
    }
}
