//! How large records are, how often they are overwritten, and how much of them a node keeps in memory.

use super::{ClusterKnobs, Draw};
use seedstorm::plan::Values;

seedstorm::knobs! {
    /// The shape of the data.
    pub struct Records {
        /// One more client writes documents of up to this size, overwrites them and deletes them
        record_bytes: 1..=32_000,
        /// How many it keeps: the fewer, the more often each is overwritten
        records: 1..=64 => 4,
        /// Share of its writes to an existing document that delete it
        delete_percent: 0..=100 => 20,
        /// Page cache of a node's store
        cache_kib: 16..=65_536 => 1024,
    }
}

impl Records {
    /// The knobs of a seed that differ from their defaults.
    pub(super) fn draw(draw: &Draw, cluster: &ClusterKnobs) -> Values {
        let (mut rng, usual) = (draw.rng("records"), Records::default());
        let mut records =
            Records { cache_kib: if rng.chance(0.3) { 16 << rng.below(4) } else { 1024 }, ..usual };
        // That client repeats a write until it is answered, so keys must be remembered for as long as faults last.
        let has_keys = cluster.key_memory_ms.or(cluster.key_memory_bytes).is_none()
            && cluster.first_format == ClusterKnobs::default().first_format;
        if has_keys && cluster.models == 0 && rng.chance(0.25) {
            records.record_bytes = Some(32_000 >> rng.below(4));
            (records.records, records.delete_percent) = (1 << rng.below(6), rng.between(0, 50));
        }
        let (mut values, usual) = (records.values(), usual.values());
        values.retain(|name, value| usual.get(name) != Some(&*value));
        values
    }
}
