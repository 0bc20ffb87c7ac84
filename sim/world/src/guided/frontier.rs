//! The runs that were the first to take some edge of the control flow, and where to branch from them.

use crate::plan::Plan;
use rt::sim::edges::Edge;
use rt::sim::rng::Rng;
use std::sync::Arc;

/// Energy of a run with an edge of its own, from which nobody has branched yet.
const FULL: u64 = 1 << 40;

/// A run that took edges which none had taken before.
struct Pioneer {
    plan: Arc<Plan>,
    edges: Vec<Edge>,
    branches: u64,
}

#[derive(Default)]
pub(super) struct Frontier {
    /// By edge, the runs that took it.
    runs: Vec<u64>,
    pioneers: Vec<Pioneer>,
}

impl Frontier {
    pub(super) fn is_empty(&self) -> bool {
        self.pioneers.is_empty()
    }

    pub(super) fn learn(&mut self, plan: &Arc<Plan>, taken: &[Edge]) {
        let mut edges = Vec::new();
        for &(edge, at_ms) in taken {
            let place = edge as usize;
            self.runs.resize(self.runs.len().max(place + 1), 0);
            self.runs[place] += 1;
            edges.extend((self.runs[place] == 1).then_some((edge, at_ms)));
        }
        if !edges.is_empty() {
            self.pioneers.push(Pioneer { plan: plan.clone(), edges, branches: 0 });
        }
    }

    /// A plan, and the moment at which its run took an edge that is still rare; `None` if no edges are known.
    pub(super) fn pick(&mut self, rng: &mut Rng) -> Option<(Arc<Plan>, u64)> {
        let runs = |(edge, _): &Edge| self.runs[*edge as usize];
        let rarest = |pioneer: &Pioneer| pioneer.edges.iter().map(runs).min().unwrap_or(1);
        // A rare error path has hundreds of edges, and is one thing to try: so energy belongs to the run.
        let energy = |pioneer: &Pioneer| (FULL / rarest(pioneer) / (1 + pioneer.branches)).max(1);
        let mut sum = 0;
        let add = |pioneer: &Pioneer| {
            sum += energy(pioneer);
            sum
        };
        let sums: Vec<u64> = self.pioneers.iter().map(add).collect();
        let drawn = rng.below(*sums.last()?);
        let place = sums.partition_point(|sum| *sum <= drawn);
        let pioneer = &self.pioneers[place];
        let fewest = rarest(pioneer);
        let mut moments: Vec<u32> =
            pioneer.edges.iter().filter(|edge| runs(edge) == fewest).map(|(_, at_ms)| *at_ms).collect();
        moments.sort_unstable();
        moments.dedup();
        let picked = (pioneer.plan.clone(), u64::from(*rng.pick(&moments)?));
        self.pioneers[place].branches += 1;
        Some(picked)
    }
}
