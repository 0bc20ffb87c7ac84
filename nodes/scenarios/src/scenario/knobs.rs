//! Knobs of a plan: what may be set, and what nodes are started with because of it.

use super::places::{
    TOKEN, api_of, certificates, client_names, ip_of, machine_names, peer_of, secret, selectors,
};
use super::regions::region_of;
use super::{Chores, Records, System};
use replica::NodeId;
use replica::envelope::KeyMemory;
use replica::format::FORMAT;
use seedstorm::plan::{Family, Key, Values};
use seedstorm::{Fault, FaultKind, Plan, PlanError};
use server::modes::Mode;
use server::options::Tuning;
use server::options::budgets::{Budgets, LEAST_BYTES};
use server::{NodeOptions, Role};
use std::time::Duration;

seedstorm::knobs! {
    /// Knobs of every scenario. Those without a default are the nodes' own settings.
    pub struct ClusterKnobs {
        /// Nodes beside the control node; 0 is a node alone, see `mode`
        workers: 0..=100 => 3,
        /// Partitions of the data, each a Raft group
        partitions: 1..=16 => 4,
        /// Clients
        clients: 1..=16 => 3,
        /// What all clients together begin in a second
        operations_per_second: 1..=1000 => 50,
        /// The same in a minute; goes first
        operations_per_minute: 1..=60_000,
        /// Clients follow a schedule: 1 constant, 2 ramp, 3 stairs, 4 spike, 5 sine, 6 Poisson
        schedule: 1..=6,
        /// Series that clients write to, or the like: shops, collections
        series: 1..=64 => 6,
        /// Entries after which a log is cut
        compact_after_entries: 2..=1_000_000,
        /// Entries that stay when it is
        trailing_entries: 0..=1_000_000,
        /// Entries kept for members that lag
        keep_for_readers_entries: 0..=1_000_000,
        /// Size of a snapshot's pieces
        snapshot_chunk_bytes: 64..=(16 << 20),
        /// Commands in one log entry
        max_batch: 1..=4096,
        /// Raft's unit of time; all bounds grow with it
        tick_ms: 10..=10_000 => 100,
        /// Format before a node's first restart; then today's
        first_format: 1..=(FORMAT as u64) => u64::from(FORMAT),
        /// 0: a cluster; alone: 1 sequential, 2 threads, 3 async
        mode: 0..=3 => 0,
        /// Regions that the machines lie in
        regions: 1..=4,
        /// 1: peers have certificates instead of the secret; 2: both
        peer_tls: 0..=2 => 0,
        /// 1: what is stored is read from a restored back-up; 2: from a node that joins it
        restored: 0..=2 => 0,
        /// 1: clients ask for everything documented, and hold each answer against a model
        models: 0..=1 => 0,
        /// What a node may hold in memory at any time
        memory_mib: 1..=4096,
        /// How long idempotency keys are remembered
        key_memory_ms: 1..=600_000,
        /// Room for them in a group
        key_memory_bytes: 0..=(64 << 20),
    }
}

/// Modes of the scaling journey, as the knob `mode` counts them.
const MODES: [Mode; 4] = [Mode::Cluster, Mode::Sequential, Mode::Threads, Mode::Async];

/// Knobs of a plan, checked.
#[derive(Clone)]
pub struct Knobs {
    /// The cluster's.
    pub cluster: ClusterKnobs,
    /// All of them by name, from which a system reads its own.
    pub values: Values,
    /// Whose clients work.
    pub system: &'static dyn System,
    /// By how much any monotonic clock runs fast at most, in millionths.
    drift_ppm_max: u64,
    /// Hostile clients come.
    is_besieged: bool,
    /// Faults of clocks in the plan.
    wrong_clocks: u64,
}

/// Places for connections where hostile clients come: so few that they take all of them, as thousands would in reality.
const SHORT_OF_PLACES: usize = 48;

/// All faults that make a clock fast may hit the same one at once.
fn drift_ppm_max(plan: &Plan) -> u64 {
    let fast = |fault: &Fault| match fault.kind {
        FaultKind::ClockDrift { ppm, .. } => u64::try_from(ppm).unwrap_or(0),
        _ => 0,
    };
    plan.faults.iter().map(fast).sum()
}

impl Knobs {
    /// Those of a plan for that system.
    pub(crate) fn checked(plan: &Plan, system: &'static dyn System) -> Result<Self, PlanError> {
        plan.check_knobs(&[ClusterKnobs::ALL, Chores::ALL, Records::ALL, system.knobs()].concat())?;
        let cluster = ClusterKnobs::of(&plan.knobs);
        let is_besieged = plan.faults.iter().any(|fault| matches!(fault.kind, FaultKind::Hostile { .. }));
        let drift_ppm_max = drift_ppm_max(plan);
        let wrong_clocks =
            plan.faults.iter().filter(|fault| fault.kind.family() == Family::Clock).count() as u64;
        let knobs =
            Knobs { cluster, values: plan.knobs.clone(), system, drift_ppm_max, is_besieged, wrong_clocks };
        if knobs.is_alone() != knobs.mode().is_alone() {
            let key = Key { fault: None, path: "knobs.workers".into() };
            let allowed = if knobs.is_alone() { "1 to 100 in mode 0" } else { "0 in modes 1 to 3" };
            return Err(PlanError::Range { key, found: cluster.workers, allowed: allowed.into() });
        }
        let mut machines = [machine_names(cluster.workers), client_names(cluster.clients)].concat();
        machines.extend(system.machines(&plan.knobs).into_iter().map(str::to_owned));
        machines.extend(Chores::of(&plan.knobs).machines().into_iter().map(str::to_owned));
        machines.extend(selectors(cluster.partitions));
        plan.check(&machines)?;
        Ok(knobs)
    }

    /// How the API is served.
    fn mode(&self) -> Mode {
        let place = usize::try_from(self.cluster.mode).unwrap_or(usize::MAX);
        MODES.get(place).copied().unwrap_or_default()
    }

    /// True if there is one node and nobody else.
    pub fn is_alone(&self) -> bool {
        self.cluster.workers == 0
    }

    /// Partitions of the data.
    pub fn partitions(&self) -> u32 {
        u32::try_from(self.cluster.partitions).unwrap_or(u32::MAX)
    }

    /// Ids of all nodes: 1 is the control node.
    pub fn nodes(&self) -> Vec<NodeId> {
        (1..=self.cluster.workers + 1).collect()
    }

    /// The format that nodes speak in their first life.
    pub fn first_format(&self) -> u32 {
        u32::try_from(self.cluster.first_format).unwrap_or(FORMAT)
    }

    /// How much longer than usual everything takes that waits for a leader.
    pub fn pace(&self) -> u32 {
        let usual = ClusterKnobs::default().tick_ms;
        u32::try_from(self.cluster.tick_ms.div_ceil(usual)).unwrap_or(1).max(1)
    }

    /// What a node may hold in memory at any time, if that is bounded.
    pub fn memory_bytes(&self) -> Option<u64> {
        self.cluster.memory_mib.map(|mib| mib << 20)
    }

    /// By how much any monotonic clock runs fast at most, in millionths.
    pub fn drift_ppm_max(&self) -> u64 {
        self.drift_ppm_max
    }

    /// True if no idempotency key may be forgotten before the run ends. Wrong clocks age them, unless they are few.
    pub(crate) fn keeps_keys(&self) -> bool {
        let is_timed = self.first_format() >= replica::format::CLOCKS && self.pace() == 1;
        is_timed
            && self.cluster.key_memory_ms.is_none()
            && self.wrong_clocks * 2 < self.cluster.workers.max(1)
    }

    /// Mean pause between two operations of one client.
    pub fn pause(&self) -> Duration {
        let ClusterKnobs { clients, operations_per_second, operations_per_minute, .. } = self.cluster;
        let a_minute = operations_per_minute.unwrap_or(60 * operations_per_second);
        Duration::from_secs(60) * u32::try_from(clients).unwrap_or(1)
            / u32::try_from(a_minute).unwrap_or(u32::MAX)
    }

    fn tuning(&self) -> Tuning {
        let (standard, knobs) = (Tuning::default(), &self.cluster);
        let size =
            |knob: Option<u64>, usual| knob.map_or(usual, |size| usize::try_from(size).unwrap_or(usual));
        Tuning {
            compact_after_entries: size(knobs.compact_after_entries, standard.compact_after_entries),
            trailing_entries: knobs.trailing_entries.unwrap_or(standard.trailing_entries),
            snapshot_chunk_bytes: size(knobs.snapshot_chunk_bytes, standard.snapshot_chunk_bytes),
            max_batch: size(knobs.max_batch, standard.max_batch),
            tick: Duration::from_millis(knobs.tick_ms),
            key_memory: KeyMemory {
                ms: knobs.key_memory_ms.unwrap_or(standard.key_memory.ms),
                bytes: knobs.key_memory_bytes.unwrap_or(standard.key_memory.bytes),
            },
            // A machine's memory is small here: there are many of them.
            cache_bytes: size(Some(Records::of(&self.values).cache_kib << 10), standard.cache_bytes),
            // So are its disk and what is kept for others.
            read_only_below_bytes: 64 << 10,
            reserve_bytes: 256 << 10,
            keep_for_readers_entries: size(knobs.keep_for_readers_entries, standard.keep_for_readers_entries),
            ..standard
        }
    }

    /// Options of node `id`, but for its observer.
    pub fn node_options(&self, id: NodeId) -> NodeOptions {
        let peers = self.nodes().into_iter().map(|id| (id, peer_of(id))).collect();
        let role = match id {
            1 if self.is_alone() => Role::All,
            1 => Role::Control,
            _ => Role::Worker,
        };
        let mut options = NodeOptions::new(id, role, &api_of(id), peers, "/data".into());
        options.partitions = self.partitions();
        options.region = self
            .cluster
            .regions
            .map(|regions| format!("region-{}", region_of(id, self.cluster.workers + 1, regions)));
        options.token = TOKEN.into();
        let encrypted = self.cluster.peer_tls;
        options.secret = (encrypted != 1).then(secret);
        options.tls.peers = (encrypted > 0).then(certificates);
        // Nodes that speak older formats are older versions, which prove nothing.
        options.accept_unproven_peers = self.first_format() < replica::format::TRUST;
        options.request_deadline = Duration::from_secs(2);
        options.tuning = self.tuning();
        options.mode = self.mode();
        if let Some(bytes) = self.memory_bytes().filter(|bytes| *bytes >= LEAST_BYTES) {
            options.memory = Budgets::of(bytes);
        }
        if self.is_besieged {
            options.http.limits.connections = SHORT_OF_PLACES;
        }
        self.system.configure(&self.values, ip_of(id), &mut options);
        options
    }

    /// Number of the address of the first or the second spare machine.
    pub(crate) fn spare_number(&self, spare: u64) -> u64 {
        self.cluster.workers + 2 + spare
    }

    /// The configuration of node `id`, on the machine with another number.
    pub(crate) fn options_elsewhere(&self, id: NodeId, number: u64) -> NodeOptions {
        let mut options =
            NodeOptions { listen: api_of(number), peer_listen: peer_of(number), ..self.node_options(id) };
        options.peers.insert(id, peer_of(number));
        self.system.configure(&self.values, ip_of(number), &mut options);
        options
    }

    /// Options of a worker that has no id yet, and asks the founders for one.
    pub(crate) fn joining_options(&self, name: &str, number: u64) -> NodeOptions {
        let like = self.options_elsewhere(self.cluster.workers + 1, number);
        let founders = self.nodes().into_iter().map(peer_of).collect();
        let NodeOptions { id, join, rebuild, role, control, peer, peers, .. } =
            NodeOptions::joining(founders, Role::Worker, &like.peer_listen, &like.listen, like.data.clone());
        let region =
            self.cluster.regions.map(|regions| format!("region-{}", region_of(1 + number % 3, 3, regions)));
        NodeOptions { id, join, rebuild, role, control, peer, peers, region, name: Some(name.into()), ..like }
    }
}
