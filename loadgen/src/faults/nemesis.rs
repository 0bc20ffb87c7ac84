//! Carries faults out while the load goes on, and puts everything right afterwards.

use super::nodes::{NodeSettings, Nodes};
use super::plan::{Fault, FaultKind};
use crate::LoadError;
use seedstorm_load::FaultLog;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;

/// What became of a fault.
type Outcome = Result<(), String>;

/// The nodes, and what is going to happen to them. Both end when this is dropped.
pub(crate) struct Nemesis {
    nodes: Arc<Nodes>,
    faults: Vec<Fault>,
    under_way: Vec<(Fault, JoinHandle<Outcome>)>,
    begin: Instant,
    runtime: Runtime,
}

impl Nemesis {
    /// Starts a cluster, and waits until it is ready.
    pub(crate) fn start(settings: &NodeSettings, faults: Vec<Fault>) -> Result<Self, LoadError> {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .thread_name("faults")
            .enable_all()
            .build()
            .map_err(|source| LoadError::Start { what: "the runtime for faults", source })?;
        let nodes = runtime
            .block_on(Nodes::start(settings))
            .map_err(|source| LoadError::Start { what: "a node", source })?;
        runtime.block_on(nodes.wait_ready()).map_err(LoadError::Nodes)?;
        Ok(Self { nodes: Arc::new(nodes), faults, under_way: Vec::new(), begin: Instant::now(), runtime })
    }

    /// Base addresses of the nodes' APIs, the control node's first.
    pub(crate) fn api_urls(&self) -> Vec<String> {
        self.nodes.api_urls()
    }

    /// By how much the faults move wall clocks, all added up. Ask before [`Nemesis::begin`].
    pub(crate) fn clock_shift(&self) -> Duration {
        let shifts = self.faults.iter().filter_map(|fault| fault.kind.clock_ms());
        Duration::from_millis(shifts.map(i64::unsigned_abs).fold(0, u64::saturating_add))
    }

    /// The load has begun: from now on the faults' times count.
    pub(crate) fn begin(&mut self, begin: Instant, log: &FaultLog) {
        self.begin = begin;
        for fault in std::mem::take(&mut self.faults) {
            let (nodes, planned, log) = (self.nodes.clone(), fault.clone(), log.clone());
            let task = self.runtime.spawn(async move {
                tokio::time::sleep_until((begin + fault.at).into()).await;
                carry_out(&nodes, &fault, &log)
                    .await
                    .map_err(|error| format!("{}: {error}", fault.kind.name()))
            });
            self.under_way.push((planned, task));
        }
    }

    /// The load is over. Waits for the faults that have begun, unless the run was `cancelled`, and until all nodes
    /// are ready again.
    pub(crate) fn end(&mut self, cancelled: bool) -> Result<(), LoadError> {
        let over = self.begin.elapsed();
        for (fault, task) in self.under_way.drain(..) {
            if cancelled || fault.at >= over {
                task.abort();
            }
            match self.runtime.block_on(task) {
                Ok(outcome) => outcome.map_err(LoadError::Nodes)?,
                Err(error) if error.is_cancelled() => {}
                Err(error) => return Err(LoadError::Nodes(error.to_string())),
            }
        }
        if cancelled {
            // Ctrl-C reaches the nodes, too. One that is still ending would be taken for one that runs.
            self.runtime.block_on(self.nodes.kill_all());
        } else {
            // All run again by now, and healing would hide it if one did not.
            self.nodes.check_alive().map_err(LoadError::Nodes)?;
        }
        self.runtime.block_on(self.nodes.heal()).map_err(LoadError::Nodes)
    }
}

/// Brings a fault about, waits, and ends it.
async fn carry_out(nodes: &Nodes, fault: &Fault, log: &FaultLog) -> io::Result<()> {
    let (kind, lasts) = (&fault.kind, fault.lasts);
    let begin = |hit: &[usize]| log.begin(kind.name(), nodes.names(hit));
    match kind {
        FaultKind::Crash { nodes: names } => {
            let hit = nodes.find(names).await;
            let _active = begin(&hit);
            for place in &hit {
                nodes.kill(*place).await;
            }
            revive_after(nodes, &hit, lasts).await?;
        }
        FaultKind::Terminate { nodes: names } => {
            let hit = nodes.find(names).await;
            let _active = begin(&hit);
            nodes.terminate(&hit).await?;
            revive_after(nodes, &hit, lasts).await?;
        }
        FaultKind::Pause { node } => {
            let hit = nodes.find(std::slice::from_ref(node)).await;
            let _active = begin(&hit);
            hit.iter().try_for_each(|place| nodes.pause(*place))?;
            tokio::time::sleep(lasts).await;
            hit.iter().try_for_each(|place| nodes.resume(*place))?;
        }
        FaultKind::Isolate { node } => {
            let hit = nodes.find(std::slice::from_ref(node)).await;
            let others = hit.first().map_or_else(Vec::new, |place| nodes.others(*place));
            let _active = begin(&hit);
            cut(nodes, &hit, &others, lasts).await;
        }
        FaultKind::CutSymmetric { left, right } => {
            let (left, right) = (nodes.find(left).await, nodes.find(right).await);
            let _active = begin(&[&left[..], &right].concat());
            cut(nodes, &left, &right, lasts).await;
        }
        FaultKind::SlowLink { from, to, typical_ms, .. } => {
            let (left, right) = (nodes.find(from).await, nodes.find(to).await);
            let (ways, delay) = (ways(&left, &right), Duration::from_millis(*typical_ms));
            let _active = begin(&[left, right].concat());
            nodes.change(&ways, |condition| condition.delay += delay);
            tokio::time::sleep(lasts).await;
            nodes.change(&ways, |condition| condition.delay = condition.delay.saturating_sub(delay));
        }
        _ => super::machine::carry_out(nodes, fault, log).await?,
    }
    Ok(())
}

async fn revive_after(nodes: &Nodes, hit: &[usize], pause: Duration) -> io::Result<()> {
    tokio::time::sleep(pause).await;
    for place in hit {
        nodes.revive(*place).await?;
    }
    Ok(())
}

/// Cuts both ways between two sides for a while.
async fn cut(nodes: &Nodes, left: &[usize], right: &[usize], lasts: Duration) {
    let ways = [ways(left, right), ways(right, left)].concat();
    nodes.change(&ways, |condition| condition.cuts += 1);
    tokio::time::sleep(lasts).await;
    nodes.change(&ways, |condition| condition.cuts = condition.cuts.saturating_sub(1));
}

fn ways(from: &[usize], to: &[usize]) -> Vec<(usize, usize)> {
    from.iter().flat_map(|from| to.iter().map(move |to| (*from, *to))).collect()
}
