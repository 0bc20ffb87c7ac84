//! The scenario `raftmetrics` is `storm`: it is the system of all scenarios that are not called after one.

use super::Clients;
use crate::scenario::{CROWD, ClusterKnobs, Draw, Knobs, System, Workload};
use rt::sim::World;
use seedstorm::FaultProfile;
use seedstorm::plan::Values;
use std::sync::Arc;

/// The system.
pub struct RaftMetrics;

impl System for RaftMetrics {
    fn name(&self) -> &'static str {
        "raftmetrics"
    }

    fn about(&self) -> &'static str {
        "appends to series, values and aggregates"
    }

    fn has_real_load(&self) -> bool {
        true
    }

    fn workload(&self, world: &Arc<World>, knobs: &Knobs) -> Arc<dyn Workload> {
        Arc::new(Clients::under(world, knobs))
    }

    fn draw(&self, draw: &Draw, cluster: &mut ClusterKnobs) -> Values {
        // In some seeds there is little room for keys, most often where they are forgotten early.
        let mut rng = draw.rng("room for keys");
        let chance = if cluster.key_memory_ms.is_some() { 0.4 } else { 0.1 };
        if cluster.models == 0 && !draw.is_long() && rng.chance(chance) {
            cluster.key_memory_bytes = Some(1_000 << rng.below(5));
        }
        // Its checkers decide histories of many clients as fast as those of a few.
        let mut rng = draw.rng("crowd of clients");
        if draw.faults == FaultProfile::Swarm && cluster.models == 0 && rng.chance(0.15) {
            cluster.clients = rng.between(CROWD, 16);
        }
        let mut joined = draw.rng("nodes beside a restored one");
        if cluster.models == 0 && !draw.is_long() && joined.chance(0.1) {
            cluster.restored = 2;
        }
        Values::new()
    }
}
