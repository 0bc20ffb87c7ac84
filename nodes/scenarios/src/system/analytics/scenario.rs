//! The scenario `analytics`.

use super::Clients;
use crate::scenario::{ClusterKnobs, Draw, Knobs, System, Workload};
use rt::sim::World;
use seedstorm::plan::{Knob, Values};
use server::NodeOptions;
use std::net::IpAddr;
use std::sync::Arc;

seedstorm::knobs! {
    /// Distributed Analytics' own knobs.
    pub struct AnalyticsKnobs {
        /// Rows in a chunk of Distributed Analytics
        chunk_rows: 1..=512,
    }
}

/// The system.
pub struct Analytics;

impl System for Analytics {
    fn name(&self) -> &'static str {
        "analytics"
    }

    fn about(&self) -> &'static str {
        "as storm, with clients of Distributed Analytics: inserts and averages"
    }

    fn workload(&self, world: &Arc<World>, knobs: &Knobs) -> Arc<dyn Workload> {
        Arc::new(Clients::new(world, knobs))
    }

    fn knobs(&self) -> &'static [Knob] {
        AnalyticsKnobs::ALL
    }

    /// Where chunks are small, the average of a span of time comes in a few pieces at the end of a run: a piece has 64
    /// chunks.
    fn draw(&self, draw: &Draw, cluster: &mut ClusterKnobs) -> Values {
        let is_small = !draw.is_long() && draw.rng("rows in a chunk").chance(0.6);
        let few = cluster.operations_per_second.div_ceil(18 * cluster.partitions);
        AnalyticsKnobs { chunk_rows: is_small.then_some(few) }.values()
    }

    fn configure(&self, values: &Values, _: IpAddr, options: &mut NodeOptions) {
        let rows = AnalyticsKnobs::of(values).chunk_rows.and_then(|rows| usize::try_from(rows).ok());
        if let Some(rows) = rows {
            options.tuning.sizes.chunk_rows = rows;
        }
    }
}
