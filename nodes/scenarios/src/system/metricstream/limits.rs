//! Posts that nodes let in, for the limit checker.
//!
//! A client sees when it sent a request and when the answer came: the node let it in sometime between. Only
//! answers of success count, as others may come from before the limiter, and only if the node lived all the
//! time: a new life counts anew.

use check::{Admission, Rate, Violation, judge_limits};
use parking_lot::Mutex;
use rt::sim::World;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

/// What was let in during a run.
pub(super) struct Admissions {
    world: Arc<World>,
    /// Posts of a client to a node in a second; `None` for any number.
    limit: Option<u64>,
    drift_ppm_max: u64,
    seen: Mutex<Vec<Admission>>,
    /// Posts that were answered with 429, by node and life.
    refused: Mutex<BTreeMap<(IpAddr, u32), u64>>,
}

/// A post under way.
pub(super) struct Posted {
    client: u32,
    node: Option<IpAddr>,
    deaths: u32,
    from_ns: u64,
}

impl Admissions {
    pub(super) fn new(world: &Arc<World>, limit: Option<u64>, drift_ppm_max: u64) -> Arc<Self> {
        let (seen, refused) = Default::default();
        Arc::new(Admissions { world: world.clone(), limit, drift_ppm_max, seen, refused })
    }

    fn deaths(&self, node: Option<IpAddr>) -> u32 {
        node.map_or(0, |node| self.world.deaths_at(node))
    }

    /// Client `client` posts something to the node at `host`.
    pub(super) fn sent(&self, client: u32, host: &str) -> Posted {
        let node = host.rsplit_once(':').and_then(|(ip, _)| ip.parse().ok());
        Posted { client, node, deaths: self.deaths(node), from_ns: self.world.now_ns() }
    }

    /// It was answered with success.
    pub(super) fn answered(&self, posted: Posted) {
        let Posted { client, node, deaths, from_ns } = posted;
        let Some(ip) = node.filter(|_| self.limit.is_some() && deaths == self.deaths(node)) else { return };
        self.seen.lock().push(Admission {
            client: format!("client-{client}"),
            counter: format!("{ip}, life {deaths}"),
            from_ns,
            to_ns: self.world.now_ns(),
        });
    }

    /// It was answered with 429.
    pub(super) fn refused(&self, posted: &Posted) {
        if let Some(ip) = posted.node {
            *self.refused.lock().entry((ip, posted.deaths)).or_default() += 1;
        }
    }

    /// Posts that were refused by nodes that have not died since: these have counted them for certain.
    pub(super) fn refused_by_the_living(&self) -> u64 {
        let refused = self.refused.lock();
        let living = refused.iter().filter(|((ip, life), _)| self.deaths(Some(*ip)) == *life);
        living.map(|(_, count)| count).sum()
    }

    pub(super) fn judge(&self) -> Vec<Violation> {
        let Some(limit) = self.limit.and_then(|limit| usize::try_from(limit).ok()) else {
            return Vec::new();
        };
        let rate = Rate { limit, window_ns: 1_000_000_000, drift_ppm_max: self.drift_ppm_max };
        judge_limits(&rate, &self.seen.lock())
    }
}
