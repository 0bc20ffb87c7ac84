//! The scenario `distri`.

use super::Clients;
use crate::scenario::{Knobs, System, Workload};
use rt::sim::World;
use seedstorm::plan::Values;
use serde_json::json;
use server::NodeOptions;
use std::net::IpAddr;
use std::sync::Arc;

/// The system.
pub struct Distri;

impl System for Distri {
    fn name(&self) -> &'static str {
        "distri"
    }

    fn about(&self) -> &'static str {
        "as storm, with clients of Distri: documents over the byte protocol and over HTTP, images"
    }

    fn workload(&self, world: &Arc<World>, knobs: &Knobs) -> Arc<dyn Workload> {
        Arc::new(Clients::new(world, &knobs.cluster))
    }

    /// Its nodes report to the registry every few seconds, each time with a command.
    fn long_minutes(&self) -> u64 {
        60
    }

    /// The byte protocol, which others' clients do not use.
    fn configure(&self, _: &Values, ip: IpAddr, options: &mut NodeOptions) {
        options.settings.insert("distri".into(), json!({ "listen": format!("{ip}:{}", super::PORT) }));
    }
}
