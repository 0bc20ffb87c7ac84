//! The shortest cycle of each class.
//!
//! Whether a level holds is decided by strongly connected components, in linear time. Only the search for the
//! *shortest* example has a budget; past it, the shortest so far is given.

use super::graph::{Dependencies, Edge, Kind};
use super::level::{Class, Isolation, Order};
use crate::sort::SharedSort;
use petgraph::algo::{astar, kosaraju_scc};
use petgraph::graph::{DiGraph, EdgeReference, NodeIndex};
use petgraph::visit::{EdgeFiltered, EdgeRef};
use std::collections::{BTreeMap, BTreeSet};

/// Edges that the search for one class may follow before it begins no further path.
const BUDGET: u64 = 300_000;

/// A node's weight is its number in [`Dependencies`].
type Graph = DiGraph<u32, Edge>;

pub(super) struct Cycle {
    pub(super) class: Class,
    pub(super) order: Order,
    /// Each transaction, with the edge that leads to it from the one before.
    pub(super) steps: Vec<(Edge, u32)>,
}

impl Cycle {
    /// The first loop of a closed walk.
    fn of(mut steps: Vec<(Edge, u32)>) -> Self {
        let mut places = BTreeMap::new();
        let again = steps
            .iter()
            .enumerate()
            .find_map(|(place, (_, to))| Some(places.insert(*to, place)? + 1..=place));
        if let Some(inner) = again {
            steps = steps[inner].to_vec();
        }
        let earliest = (0..steps.len()).min_by_key(|place| steps[*place].1).unwrap_or(0);
        steps.rotate_left(earliest);
        let kinds = steps.iter().map(|(edge, _)| edge.kind);
        let mut neighbours = kinds.clone().zip(kinds.clone().cycle().skip(1));
        let class = match kinds.clone().filter(|kind| *kind == Kind::ReadWrite).count() {
            0 if kinds.clone().any(|kind| kind == Kind::WriteRead) => Class::G1c,
            0 => Class::G0,
            1 => Class::GSingle,
            _ if neighbours.any(|pair| pair == (Kind::ReadWrite, Kind::ReadWrite)) => Class::G2Item,
            _ => Class::GNonadjacent,
        };
        Cycle { class, order: steps.iter().map(|(edge, _)| edge.order).max().unwrap_or(Order::None), steps }
    }

    /// True if it rules out all that `other` does, and `other` would show nothing new.
    fn covers(&self, other: &Cycle) -> bool {
        let members = |cycle: &Cycle| cycle.steps.iter().map(|step| step.1).collect::<BTreeSet<u32>>();
        let is_as_grave = self.class <= other.class && self.order <= other.order;
        is_as_grave && (other.order > Order::None || members(self).is_subset(&members(other)))
    }
}

pub(super) fn shortest(Dependencies(all): &Dependencies) -> Vec<Cycle> {
    let all = on_cycles(all, |node, ()| node.index() as u32);
    let mut best: BTreeMap<(Order, Class), Cycle> = BTreeMap::new();
    for order in [Order::None, Order::Process, Order::Realtime] {
        for class in [Class::G0, Class::G1c, Class::GSingle, Class::GNonadjacent, Class::G2Item] {
            if order > Order::None && best.keys().any(|found| found.0 <= order && found.1 <= class) {
                continue;
            }
            search(&restrict(&all, class, order), class, |cycle| {
                let slot = (cycle.order, cycle.class);
                if best.get(&slot).is_none_or(|known| cycle.steps.len() < known.steps.len()) {
                    best.insert(slot, cycle);
                }
            });
        }
    }
    let mut cycles: Vec<Cycle> = Vec::new();
    for cycle in best.into_values() {
        if !cycles.iter().any(|graver| graver.covers(&cycle)) {
            cycles.push(cycle);
        }
    }
    cycles
}

/// True if there is a cycle that `level` forbids.
pub(super) fn breaks(Dependencies(all): &Dependencies, level: Isolation) -> bool {
    let (_, class, order) = level.definition();
    restrict(&on_cycles(all, |node, ()| node.index() as u32), class, order).node_count() > 0
}

/// The nodes and edges that lie on some cycle.
fn on_cycles<N>(graph: &DiGraph<N, Edge>, number: impl Fn(NodeIndex, &N) -> u32) -> Graph {
    let mut component = vec![None; graph.node_count()];
    // Unlike petgraph's Tarjan, this does not recurse, and a history is one long path.
    for (index, members) in (0_u32..).zip(kosaraju_scc(graph)).filter(|(_, members)| members.len() > 1) {
        members.iter().for_each(|node| component[node.index()] = Some(index));
    }
    let is_inside = |(from, to): (NodeIndex, NodeIndex)| component[from.index()] == component[to.index()];
    graph.filter_map(
        |node, weight| component[node.index()].map(|_| number(node, weight)),
        |index, edge| graph.edge_endpoints(index).is_some_and(is_inside).then_some(*edge),
    )
}

/// A graph whose cycles are those of `class` and the graver ones.
///
/// To keep anti-dependencies apart, each node gets a twin that means "reached by one", and that none leaves.
fn restrict(all: &Graph, class: Class, order: Order) -> Graph {
    let has_twins = matches!(class, Class::GSingle | Class::GNonadjacent);
    let mut graph = all.filter_map(|_, number| Some(*number), |_, _| None);
    for number in all.node_weights().filter(|_| has_twins) {
        graph.add_node(*number);
    }
    let twin = |node: NodeIndex| NodeIndex::new(node.index() + all.node_count());
    for edge in all.edge_references().filter(|edge| edge.weight().order <= order) {
        let (from, to) = (edge.source(), edge.target());
        let ends: &[(NodeIndex, NodeIndex)] = match edge.weight().kind {
            Kind::WriteRead if class < Class::G1c => &[],
            Kind::ReadWrite if class < Class::GSingle => &[],
            _ if !has_twins => &[(from, to)],
            Kind::ReadWrite => &[(from, twin(to))],
            Kind::Via => &[(from, to), (twin(from), twin(to))],
            _ => &[(from, to), (twin(from), to)],
        };
        graph.extend_with_edges(ends.iter().map(|(from, to)| (*from, *to, *edge.weight())));
    }
    on_cycles(&graph, |_, number| *number)
}

/// Transactions count. Between equal paths, the graver dependencies win.
fn cost(edge: &Edge) -> u64 {
    if edge.kind == Kind::Via { 0 } else { (1 << 24) + ((edge.order as u64) << 12) + edge.kind as u64 }
}

/// Closes each edge that is typical of `class` with the shortest way back.
fn search(graph: &Graph, class: Class, mut found: impl FnMut(Cycle)) {
    let typical = match class {
        Class::G0 => Kind::WriteWrite,
        Class::G1c => Kind::WriteRead,
        _ => Kind::ReadWrite,
    };
    let may_return = |edge: &Edge| class != Class::GSingle || edge.kind != Kind::ReadWrite;
    let back = EdgeFiltered::from_fn(graph, |edge: EdgeReference<'_, Edge>| may_return(edge.weight()));
    let mut firsts: Vec<_> = graph.edge_references().filter(|edge| edge.weight().kind == typical).collect();
    // Every cycle goes back in the history somewhere, and few edges do.
    firsts.shared_sort_by_key(|edge| graph[edge.source()] < graph[edge.target()]);
    let mut followed = 0;
    for first in firsts {
        let count = |edge: EdgeReference<'_, Edge>| {
            followed += 1;
            cost(edge.weight())
        };
        if let Some((_, path)) = astar(&back, first.target(), |node| node == first.source(), count, |_| 0) {
            let between = |pair: &[NodeIndex]| {
                graph.edges_connecting(pair[0], pair[1]).min_by_key(|it| cost(it.weight()))
            };
            let edges = path.windows(2).filter_map(between).chain([first]);
            let steps = edges.map(|edge| (*edge.weight(), graph[edge.target()]));
            found(Cycle::of(steps.filter(|(edge, _)| edge.kind != Kind::Via).collect()));
        }
        if followed > BUDGET {
            return;
        }
    }
}
