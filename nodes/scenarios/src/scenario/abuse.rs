//! Up to a day of hostile clients at nodes with 256 MiB, and no other fault.
//!
//! It is a long life with pauses between the attacks: every connection costs wall time.

use super::draw::LONG_TICK_MS;
use super::{ClusterKnobs, MAIN, machine_names};
use rt::sim::rng::{Purpose, Rng};
use seedstorm::plan::{Hostility, WorldKnobs};
use seedstorm::{Fault, FaultKind, Plan};

/// From the start of one attack to that of the next.
const EVERY_MS: usize = 5 * 60_000;

/// The attacks in their order, with their lengths in milliseconds. Slow ones outlast the timeouts for heads and stalls.
const ATTACKS: [(Hostility, u64); 4] = [
    (Hostility::Silent, 25_000),
    (Hostility::SlowReader, 35_000),
    (Hostility::SlowWriter, 35_000),
    (Hostility::Flood, 10_000),
];

/// The plan of that length. The seed picks the victims.
pub fn plan(seed: u64, duration_ms: u64) -> Plan {
    let cluster = ClusterKnobs {
        memory_mib: Some(256),
        tick_ms: LONG_TICK_MS,
        partitions: 2,
        series: 64,
        operations_per_minute: Some(6),
        ..ClusterKnobs::default()
    };
    let machines = machine_names(cluster.workers);
    let mut rng = Rng::named(seed, Purpose::Plan, "victims of abuse");
    let attacks = (0..duration_ms).step_by(EVERY_MS).zip(ATTACKS.into_iter().cycle());
    let faults = attacks.filter_map(|(at_ms, (how, for_ms))| {
        let node = rng.pick(&machines)?.clone();
        Some(Fault { at_ms, for_ms, kind: FaultKind::Hostile { node, how } })
    });
    let (world, knobs) = (WorldKnobs::default(), cluster.values());
    Plan { scenario: MAIN.into(), seed, duration_ms, world, knobs, faults: faults.collect() }
}
