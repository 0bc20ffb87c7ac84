//! After the faults: does everything come back in time?

use super::membership::settled;
use bytes::Bytes;
use check::{LivenessFacts, LivenessProbe};
use client::{Client, ClientOptions};
use rt::sim::World;
use rt::time::{self, Instant};
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

/// Within this much simulated time after the last fault, everything must work again.
pub const RECOVERY: Duration = Duration::from_secs(15);
/// The same where a member had to be replaced: learner first, then a voter, one group after the other.
pub const REPLACEMENT: Duration = Duration::from_secs(40);
/// Pause between two tries.
pub(crate) const PAUSE: Duration = Duration::from_millis(100);

struct Tools {
    client: Client,
    http: rt::http::Client,
}

/// Something that must work again.
enum Probe {
    Write(String),
    Read(String),
    /// A machine whose node takes part.
    Ready(String),
    CaughtUp,
}

impl fmt::Display for Probe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Probe::Write(name) => write!(f, "a write to {name}"),
            Probe::Read(name) => write!(f, "a read of {name}"),
            Probe::Ready(machine) => write!(f, "readiness of {machine}"),
            Probe::CaughtUp => {
                f.write_str("a full set of members, with every voter of every group caught up")
            }
        }
    }
}

/// Looks at a cluster from a client's machine.
#[derive(Clone)]
pub struct Aftermath {
    /// Tells the simulated time.
    pub world: Arc<World>,
    /// API addresses by node name.
    pub endpoints: BTreeMap<String, String>,
    /// Bearer token of the nodes' APIs.
    pub token: String,
    /// Within this much time after the faults, everything must work again.
    pub recovery: Duration,
    /// Names that together lie in every partition: what is written to them is not checked.
    pub probes: Vec<String>,
}

impl Aftermath {
    /// One name for each partition.
    pub fn probes(partitions: u32) -> Vec<String> {
        let mut probes: BTreeMap<u64, String> = BTreeMap::new();
        for name in (0..1000).map(|number| format!("probe-{number}")) {
            probes.entry(platform::partition::group_of(&name, partitions)).or_insert(name);
            if probes.len() == partitions as usize {
                break;
            }
        }
        probes.into_values().collect()
    }

    fn client(&self, deadline: Duration) -> Client {
        let endpoints = self.endpoints.values().cloned().collect();
        Client::new(ClientOptions { endpoints, token: self.token.clone(), deadline })
    }

    /// What a node answers to a question, as JSON.
    pub(crate) async fn json(
        &self,
        http: &rt::http::Client,
        endpoint: &str,
        path: &str,
    ) -> Option<serde_json::Value> {
        serde_json::from_slice(&ask(http, endpoint, path, &self.token).await?).ok()
    }

    /// Waits until every node says that it is ready. False if it takes longer than `patience`.
    pub async fn wait_ready(&self, patience: Duration) -> bool {
        let deadline = Instant::now() + patience;
        let http = rt::http::Client::new(rt::http::ClientOptions::default());
        for endpoint in self.endpoints.values() {
            while ask(&http, endpoint, "/readyz", &self.token).await.is_none() {
                if Instant::now() >= deadline {
                    return false;
                }
                time::sleep(PAUSE).await;
            }
        }
        true
    }

    /// Everything that must work again, with the time when it did.
    pub async fn liveness(&self) -> LivenessFacts {
        let mut wanted = self.service();
        wanted.extend(self.endpoints.keys().cloned().map(Probe::Ready));
        wanted.push(Probe::CaughtUp);
        self.probed(wanted).await
    }

    /// True if anything can be written or read, now or before `recovery` is over.
    pub(crate) async fn serves(&self) -> bool {
        self.probed(self.service()).await.probes.iter().any(|probe| probe.done_ns.is_some())
    }

    /// A write to every partition, and a read of it.
    fn service(&self) -> Vec<Probe> {
        let both = |name: &String| [Probe::Write(name.clone()), Probe::Read(name.clone())];
        self.probes.iter().flat_map(both).collect()
    }

    async fn probed(&self, wanted: Vec<Probe>) -> LivenessFacts {
        let heal_ns = self.world.now_ns();
        let deadline = Instant::now() + self.recovery;
        let tools = Tools {
            client: self.client(Duration::from_secs(1)),
            http: rt::http::Client::new(rt::http::ClientOptions::default()),
        };
        let mut probes = Vec::new();
        for probe in wanted {
            probes.push(self.until(&tools, probe, deadline).await);
        }
        let bound_ns = u64::try_from(self.recovery.as_nanos()).unwrap_or(u64::MAX);
        LivenessFacts { heal_ns, bound_ns, probes }
    }

    async fn until(&self, tools: &Tools, probe: Probe, deadline: Instant) -> LivenessProbe {
        // What a machine said last that is not ready.
        let mut said = String::new();
        loop {
            let fine = match &probe {
                Probe::Write(name) => tools.client.record(name, 1.0, None).await.is_ok(),
                Probe::Read(name) => {
                    tools.client.aggregate(name, false).await.is_ok_and(|read| read.answer.is_some())
                }
                Probe::Ready(machine) => {
                    let told = tell(&tools.http, &self.endpoints[machine], "/readyz", &self.token).await;
                    let (ready, words) = told.unwrap_or_else(|| (false, "nothing".into()));
                    said = format!(" (it says: {words})");
                    ready
                }
                Probe::CaughtUp => settled(&tools.http, self).await.is_some_and(|settled| settled.is_even),
            };
            if fine {
                return LivenessProbe { name: probe.to_string(), done_ns: Some(self.world.now_ns()) };
            }
            if Instant::now() >= deadline {
                return LivenessProbe { name: format!("{probe}{said}"), done_ns: None };
            }
            time::sleep(PAUSE).await;
        }
    }
}

async fn ask(http: &rt::http::Client, endpoint: &str, path: &str, token: &str) -> Option<Bytes> {
    let answer = get(http, endpoint, path, token).await?;
    answer.status().is_success().then(|| answer.into_body())
}

async fn get(
    http: &rt::http::Client,
    endpoint: &str,
    path: &str,
    token: &str,
) -> Option<http::Response<Bytes>> {
    let request = http::Request::get(path).header("authorization", format!("Bearer {token}"));
    let request = request.body(Bytes::new()).ok()?;
    http.send(endpoint, request, Duration::from_secs(1)).await.ok()
}

/// Whether a node agrees, and its words; `None` if it does not answer.
pub(crate) async fn tell(
    http: &rt::http::Client,
    endpoint: &str,
    path: &str,
    token: &str,
) -> Option<(bool, String)> {
    let answer = get(http, endpoint, path, token).await?;
    Some((answer.status().is_success(), String::from_utf8_lossy(answer.body()).trim().to_owned()))
}
