//! The scenario `metricstream`: what its seeds are like, and its message broker.

use super::{Clients, broker};
use crate::scenario::{ClusterKnobs, Draw, Knobs, System, Workload};
use rt::sim::World;
use rt::sim::machine::MachineId;
use seedstorm::plan::{Family, Knob, Values};
use seedstorm::{Fault, FaultKind};
use serde_json::json;
use server::NodeOptions;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

seedstorm::knobs! {
    /// MetricStream's own knobs.
    pub struct MetricStreamKnobs {
        /// How long MetricStream keeps points
        retention_s: 1..=1_000_000,
        /// Points in one of its blocks
        block_points: 1..=8192,
        /// What it takes of one client on one node
        posts_per_second: 1..=1000,
        /// 1: it writes its points to `metrics.jsonl` too
        export: 0..=1 => 0,
        /// 1: it takes messages in from a broker
        queue_in: 0..=1 => 0,
        /// 1: it publishes its points to a broker
        queue_out: 0..=1 => 0,
    }
}

impl MetricStreamKnobs {
    fn has_broker(&self) -> bool {
        self.queue_in + self.queue_out > 0
    }

    fn draw(draw: &Draw) -> Self {
        let (mut queues, mut limit, mut memory) = (draw.rng("queues"), draw.rng("posts"), draw.rng("points"));
        let mut queue = |chance| u64::from(queues.chance(chance));
        let knobs = MetricStreamKnobs {
            retention_s: None,
            block_points: memory.chance(0.5).then(|| 8 << memory.below(6)),
            // A little less than a client would like to post.
            posts_per_second: limit.chance(0.4).then(|| limit.between(1, 4)),
            export: 1,
            queue_in: queue(0.7),
            queue_out: queue(0.5),
        };
        if memory.chance(0.3) {
            // A copy elsewhere keeps what is forgotten here.
            return MetricStreamKnobs { retention_s: Some(memory.between(10, 15)), ..knobs.alone() };
        }
        knobs
    }

    /// Blocks are sealed in a long life, and half of them see points forgotten. Message queues are left out: they are
    /// asked for news every second.
    fn draw_long(draw: &Draw) -> Self {
        let mut rng = draw.rng("points of a long life");
        let knobs =
            MetricStreamKnobs { block_points: Some(rng.between(4, 60)), ..MetricStreamKnobs::default() };
        if rng.chance(0.5) {
            return MetricStreamKnobs { retention_s: Some(rng.between(900, 7200)), ..knobs };
        }
        // Whoever follows the points asks for them all the time: seldom.
        MetricStreamKnobs { export: u64::from(rng.chance(0.25)), ..knobs }
    }

    /// Nothing is written to anybody outside.
    fn alone(self) -> Self {
        MetricStreamKnobs { export: 0, queue_in: 0, queue_out: 0, ..self }
    }
}

/// The system.
pub struct MetricStream;

impl System for MetricStream {
    fn name(&self) -> &'static str {
        "metricstream"
    }

    fn about(&self) -> &'static str {
        "as storm, with clients of MetricStream: batches, counts, windows, statistics"
    }

    fn workload(&self, world: &Arc<World>, knobs: &Knobs) -> Arc<dyn Workload> {
        Arc::new(Clients::new(world, knobs))
    }

    fn knobs(&self) -> &'static [Knob] {
        MetricStreamKnobs::ALL
    }

    fn draw(&self, draw: &Draw, cluster: &mut ClusterKnobs) -> Values {
        let mut rng = draw.rng("mode");
        if rng.chance(0.2) {
            // A node alone, in one of the other modes of the scaling journey.
            (cluster.mode, cluster.workers, cluster.regions) = (rng.between(1, 3), 0, None);
        }
        let knobs =
            if draw.is_long() { MetricStreamKnobs::draw_long(draw) } else { MetricStreamKnobs::draw(draw) };
        knobs.values()
    }

    /// A model takes the cluster's time for right, and so it is while most clocks are: one may be wrong.
    fn adapt_faults(&self, cluster: &ClusterKnobs, faults: &mut Vec<Fault>) {
        let is_clock = |fault: &Fault| FaultKind::names_of(Family::Clock).contains(&fault.kind.name());
        if cluster.models == 1 {
            let mut clocks = 0;
            faults.retain(|fault| {
                clocks += u64::from(is_clock(fault));
                !is_clock(fault) || clocks == 1
            });
        }
    }

    fn configure(&self, values: &Values, _: IpAddr, options: &mut NodeOptions) {
        let knobs = MetricStreamKnobs::of(values);
        let mut settings = serde_json::Map::new();
        if knobs.export == 1 {
            settings.insert("export".into(), true.into());
        }
        if let Some(seconds) = knobs.retention_s {
            settings.insert("retention_seconds".into(), seconds.into());
        }
        if let Some(limit) = knobs.posts_per_second {
            settings.insert("rate_limit".into(), format!("{limit}/s").into());
        }
        let url = format!("nats://{}", broker::HOST);
        if knobs.queue_in == 1 {
            settings.insert("queue_in".into(), json!({ "url": url, "stream": broker::IN }));
        }
        if knobs.queue_out == 1 {
            let table = json!({ "url": url, "stream": broker::OUT, "subject": broker::SUBJECT });
            settings.insert("queue_out".into(), table);
        }
        if knobs.has_broker() {
            options.parts = options.parts.clone().with(broker::brokers());
        }
        if let Some(points) = knobs.block_points.and_then(|points| usize::try_from(points).ok()) {
            options.tuning.sizes.block_points = points;
        }
        if settings.is_empty() {
            options.settings.remove(self.name());
        } else {
            options.settings.insert(self.name().into(), settings.into());
        }
    }

    fn of_a_copy(&self, values: &Values) -> Values {
        let knobs = MetricStreamKnobs::of(values).alone();
        MetricStreamKnobs { posts_per_second: None, ..knobs }.values()
    }

    fn machines(&self, values: &Values) -> Vec<&'static str> {
        if MetricStreamKnobs::of(values).has_broker() { vec![broker::MACHINE] } else { Vec::new() }
    }

    fn place(&self, world: &World, values: &Values) -> BTreeMap<String, MachineId> {
        let names = self.machines(values).into_iter();
        names.map(|name| (name.to_owned(), broker::place(world))).collect()
    }
}
