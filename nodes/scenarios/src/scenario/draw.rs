//! The cluster's knobs, drawn for a seed.
//!
//! **Long lives** are hours of simulated time with few operations and much that happens by the clock. Raft's ticks are
//! longer there, with all timeouts that are counted in them and all bounds of the checkers: what an hour costs is
//! mostly heartbeats.

use super::ClusterKnobs;
use replica::format::{CLOCKS, FORMAT};
use rt::sim::rng::{Purpose, Rng};
use seedstorm::{FaultKind, FaultProfile, Plan};

/// Raft's unit of time in a long life: forty times the usual one.
pub(super) const LONG_TICK_MS: u64 = 4000;
const MINUTE_MS: u64 = 60_000;
const WEEK_MS: i64 = 7 * 24 * 60 * 60_000;

/// Regions where a seed has some: with three, the loss of any one is survived.
const REGIONS: u64 = 3;

/// What a plan is drawn for.
#[derive(Clone, Copy, Debug)]
pub struct Draw {
    /// The seed.
    pub seed: u64,
    /// Its faults.
    pub faults: FaultProfile,
}

impl Draw {
    /// Randomness for one thing that is drawn, by its name: a new thing shifts nothing for the others.
    pub fn rng(&self, thing: &str) -> Rng {
        Rng::named(self.seed, Purpose::Plan, thing)
    }

    /// True if the run lasts for hours.
    pub fn is_long(&self) -> bool {
        self.faults == FaultProfile::Long
    }

    /// How long: up to so many minutes, more often a third of that.
    pub(super) fn long_ms(&self, most: u64) -> u64 {
        let mut rng = self.rng("length of a long life");
        rng.between(most / 3, most).min(rng.between(most / 3, most)) * MINUTE_MS
    }
}

impl ClusterKnobs {
    /// Those of a seed; `rng` draws what every seed has.
    pub(super) fn draw(draw: &Draw, rng: &mut Rng) -> Self {
        // Small logs, small chunks and few entries kept make compaction and snapshots daily events.
        let mut knobs = ClusterKnobs {
            workers: if rng.chance(0.7) { 3 } else { rng.between(2, 5) },
            partitions: rng.between(1, 4),
            clients: rng.between(2, 6),
            operations_per_second: rng.between(15, 90),
            series: rng.between(1, 12),
            compact_after_entries: Some(if rng.chance(0.75) { rng.between(2, 8).pow(2) } else { 8192 }),
            trailing_entries: Some(if rng.chance(0.7) { rng.between(0, 4) } else { rng.between(5, 30) }),
            snapshot_chunk_bytes: Some(if rng.chance(0.5) { rng.between(100, 2000) } else { 256 << 10 }),
            max_batch: Some(if rng.chance(0.3) { rng.between(1, 4) } else { 1024 }),
            ..ClusterKnobs::default()
        };
        knobs.draw_format(draw);
        knobs.draw_regions(draw);
        let mut readers = draw.rng("entries for readers");
        let most = 1 << readers.between(0, 7);
        knobs.keep_for_readers_entries = readers.chance(0.7).then(|| readers.below(most));
        if draw.is_long() {
            knobs.draw_long(draw);
            return knobs;
        }
        knobs.restored = u64::from(draw.rng("restored").chance(0.15));
        // What is ruined is checked by what the usual clients know. Before logs had the cluster's time, times went
        // back.
        let can_judge = draw.faults != FaultProfile::Ruin && knobs.first_format >= u64::from(CLOCKS);
        knobs.models = u64::from(can_judge && draw.rng("models").chance(0.12));
        // Keys are remembered for longer than any client sends one again.
        let mut keys = draw.rng("memory of keys");
        knobs.key_memory_ms = keys.chance(0.15).then(|| keys.between(20_000, 30_000));
        knobs
    }

    /// The format that nodes speak in their first life, where it is an older one: they are upgraded when they are
    /// first started again. Older versions know nothing of certificates.
    fn draw_format(&mut self, draw: &Draw) {
        let chance = match draw.faults {
            FaultProfile::Upgrade => 0.6,
            FaultProfile::Swarm => 0.15,
            _ => 0.0,
        };
        let (mut format, mut tls) = (draw.rng("first format"), draw.rng("peers' certificates"));
        if format.chance(chance) {
            self.first_format = format.between(1, u64::from(FORMAT) - 1);
        } else if tls.chance(0.25) {
            self.peer_tls = tls.between(1, 2);
        }
    }

    fn draw_regions(&mut self, draw: &Draw) {
        let mut rng = draw.rng("regions");
        if draw.faults != FaultProfile::Calm && rng.chance(0.15) {
            (self.regions, self.workers) = (Some(REGIONS), rng.between(3, 6));
        }
    }

    fn draw_long(&mut self, draw: &Draw) {
        self.tick_ms = LONG_TICK_MS;
        self.operations_per_minute = Some(draw.rng("operations of a long life").between(2, 6));
        self.operations_per_second = ClusterKnobs::default().operations_per_second;
        (self.workers, self.partitions) = (self.workers.min(3), self.partitions.min(2));
        // Some of what is remembered is forgotten before the end.
        self.key_memory_ms = Some(600_000);
    }
}

/// In a long life faults outlast the longer timeouts, too, and clocks jump by weeks rather than by years. In most seeds
/// it is one machine's clock that is wrong, so that what is promised while a majority's are right is looked at.
pub(super) fn adapt_to_long(plan: &mut Plan) {
    let mut rng = Rng::named(plan.seed, Purpose::Plan, "clocks of a long life");
    let one = rng.chance(0.8).then_some("control");
    for fault in &mut plan.faults {
        fault.for_ms *= LONG_TICK_MS / ClusterKnobs::default().tick_ms;
        if let FaultKind::ClockJump { node, ms } | FaultKind::ClockOffset { node, ms } = &mut fault.kind {
            *ms = ms.signum() * (1 + rng.below(5) as i64) * WEEK_MS;
            *node = one.map_or_else(|| node.clone(), str::to_owned);
        }
    }
}
