//! The definition of a system: everything its scenario needs.

use super::workload::Workload;
use super::{ClusterKnobs, Draw, Knobs};
use rt::sim::World;
use rt::sim::machine::MachineId;
use seedstorm::Fault;
use seedstorm::plan::{Knob, Values};
use server::NodeOptions;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

/// A system and its scenario. Everything but a name, a phrase and clients may be left out.
pub trait System: Send + Sync {
    /// Its name, and that of its scenario. Coverage points in its code begin with it.
    fn name(&self) -> &'static str;

    /// What its scenario is for, in a phrase.
    fn about(&self) -> &'static str;

    /// The clients of a run, and their checkers.
    fn workload(&self, world: &Arc<World>, knobs: &Knobs) -> Arc<dyn Workload>;

    /// Its own knobs.
    fn knobs(&self) -> &'static [Knob] {
        &[]
    }

    /// Draws its own knobs for a seed. It may change the cluster's.
    fn draw(&self, draw: &Draw, cluster: &mut ClusterKnobs) -> Values {
        let _ = (draw, cluster);
        Values::new()
    }

    /// Leaves out faults, of those that were drawn, under which its clients could not tell right from wrong.
    fn adapt_faults(&self, cluster: &ClusterKnobs, faults: &mut Vec<Fault>) {
        let _ = (cluster, faults);
    }

    /// Does `loadgen` send its traffic by default? Only then can its plans run on real processes.
    fn has_real_load(&self) -> bool {
        false
    }

    /// How long a long life lasts at most, in minutes.
    fn long_minutes(&self) -> u64 {
        180
    }

    /// Adds to what the node at `ip` is started with.
    fn configure(&self, values: &Values, ip: IpAddr, options: &mut NodeOptions) {
        let _ = (values, ip, options);
    }

    /// What of its knobs holds for a copy of the cluster, which must not write to anybody outside.
    fn of_a_copy(&self, values: &Values) -> Values {
        values.clone()
    }

    /// Names of machines of its own, beside nodes and clients. Faults of the network may hit them.
    fn machines(&self, values: &Values) -> Vec<&'static str> {
        let _ = values;
        Vec::new()
    }

    /// Places these machines.
    fn place(&self, world: &World, values: &Values) -> BTreeMap<String, MachineId> {
        let _ = (world, values);
        BTreeMap::new()
    }
}
