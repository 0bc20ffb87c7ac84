//! The scenario `raft3d`.

use super::Clients;
use crate::scenario::{Chores, Knobs, System, Workload};
use rt::sim::World;
use seedstorm::plan::Values;
use serde_json::json;
use server::NodeOptions;
use std::net::IpAddr;
use std::sync::Arc;

/// The system.
pub struct Raft3d;

impl System for Raft3d {
    fn name(&self) -> &'static str {
        "raft3d"
    }

    fn about(&self) -> &'static str {
        "as storm, with clients of Raft3D, who also move the leadership of group 0"
    }

    fn configure(&self, _: &Values, _: IpAddr, options: &mut NodeOptions) {
        // Soon one has to go for the next.
        let copies = json!({ "snapshot_every_seconds": 3, "snapshots_kept": 1 });
        options.settings.insert(self.name().into(), copies);
    }

    fn workload(&self, world: &Arc<World>, knobs: &Knobs) -> Arc<dyn Workload> {
        let mut clients = Clients::new(world, &knobs.cluster);
        let victims = Chores::of(&knobs.values).victims(knobs.cluster.workers);
        let gone = [victims.leaves, victims.replaced];
        clients.machines.retain(|machine| !gone.iter().flatten().any(|name| name == machine));
        Arc::new(clients)
    }
}
