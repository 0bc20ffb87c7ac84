//! The configuration file: TOML, every key optional, flags go before it.

use crate::options::Budgets;
use crate::tls::TlsFiles;
use rt::guard::Limits;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The table `[connections]`: what clients may hold, see [`rt::guard`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Connections {
    /// Connections at a time, of all listeners.
    pub total: Option<usize>,
    /// Those of one address.
    pub per_address: Option<usize>,
    /// Longest time for the head of a request.
    pub head_ms: Option<u64>,
    /// Longest time between two requests.
    pub idle_ms: Option<u64>,
    /// Longest time without a byte in the middle of a body or an answer.
    pub stall_ms: Option<u64>,
}

impl Connections {
    /// These limits, and `others` where nothing is said.
    pub fn over(self, others: Limits) -> Limits {
        let ms = |ms: Option<u64>, other| ms.map_or(other, Duration::from_millis);
        Limits {
            connections: self.total.unwrap_or(others.connections),
            per_address: self.per_address.unwrap_or(others.per_address),
            head: ms(self.head_ms, others.head),
            idle: ms(self.idle_ms, others.idle),
            stall: ms(self.stall_ms, others.stall),
        }
    }
}

impl From<Limits> for Connections {
    fn from(limits: Limits) -> Self {
        // Longer than a day is refused.
        let ms = |time: Duration| u64::try_from(time.as_millis()).ok();
        Connections {
            total: Some(limits.connections),
            per_address: Some(limits.per_address),
            head_ms: ms(limits.head),
            idle_ms: ms(limits.idle),
            stall_ms: ms(limits.stall),
        }
    }
}

/// The table `[memory]`: what the node may hold, in MiB, see [`Budgets`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Memory {
    /// All that its process may use. The others follow from it.
    pub total_mib: Option<u32>,
    /// States and idempotency keys of all groups.
    pub data_mib: Option<u32>,
    /// Large requests, answers and frames that are under way.
    pub messages_mib: Option<u32>,
    /// Writes that wait.
    pub writes_mib: Option<u32>,
    /// Logs that are kept for members that lag.
    pub logs_mib: Option<u32>,
}

impl Memory {
    /// These budgets, and where nothing is said, shares of the total or of the bytes that are `available`.
    pub fn over(self, available: Option<u64>) -> Budgets {
        let bytes = |mib: u32| u64::from(mib) << 20;
        let total = self.total_mib.map(bytes).or(available);
        let shares = total.map(Budgets::of).unwrap_or_default();
        Budgets {
            total,
            data: self.data_mib.map_or(shares.data, bytes),
            messages: self.messages_mib.map_or(shares.messages, bytes),
            writes: self.writes_mib.map_or(shares.writes, bytes),
            logs: self.logs_mib.map_or(shares.logs, bytes),
        }
    }
}

impl From<Budgets> for Memory {
    fn from(budgets: Budgets) -> Self {
        // What has no bound is left out.
        let mib = |bytes: u64| u32::try_from(bytes >> 20).ok();
        Memory {
            total_mib: budgets.total.and_then(mib),
            data_mib: mib(budgets.data),
            messages_mib: mib(budgets.messages),
            writes_mib: mib(budgets.writes),
            logs_mib: mib(budgets.logs),
        }
    }
}

/// What a file may set. Keys are those of `node run`, with underscores.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct FileConfig {
    /// This node.
    pub id: Option<u64>,
    /// `control`, `worker` or `all`.
    pub role: Option<String>,
    /// Name, for people.
    pub name: Option<String>,
    /// What fails together with this node: a data centre, a rack.
    pub region: Option<String>,
    /// Ids of the control nodes.
    pub control: Option<Vec<u64>>,
    /// API address.
    pub listen: Option<String>,
    /// Peer address.
    pub peer_listen: Option<String>,
    /// Peer address by id: `peers = { 1 = "host:port" }`.
    pub peers: Option<BTreeMap<String, String>>,
    /// Peer addresses of members of a running cluster to join; goes without `id`, `peers` and `control`.
    pub join: Option<Vec<String>>,
    /// With `join`: the peer address to listen on, at which the others reach this node.
    pub peer: Option<String>,
    /// Data folder.
    pub data: Option<PathBuf>,
    /// `unified`, `raftmetrics`, `analytics`, `metricstream`, `raft3d` or `distri`.
    pub profile: Option<String>,
    /// Further API addresses by their profiles: `listeners = { raft3d = "127.0.0.1:8180" }`.
    pub listeners: Option<BTreeMap<String, String>>,
    /// `cluster`, `sequential`, `threads` or `async`.
    pub mode: Option<String>,
    /// `auto` or `strict`.
    pub auth: Option<String>,
    /// Bearer token.
    pub token: Option<String>,
    /// Allows the development token on an address that is not loopback.
    pub allow_dev_token: Option<bool>,
    /// Nobody needs the token for the Prometheus text.
    pub prometheus_open: Option<bool>,
    /// File with the cluster's secret.
    pub secret_file: Option<PathBuf>,
    /// The API's certificate: `tls = { cert = "api.pem", key = "api-key.pem" }`.
    pub tls: Option<TlsFiles>,
    /// What peers show each other: `peer_tls = { cert = "node.pem", key = "node-key.pem", ca = "ca.pem" }`.
    pub peer_tls: Option<TlsFiles>,
    /// Talks to peers of protocol 1 as well, which prove nothing.
    pub accept_unproven_peers: Option<bool>,
    /// Partitions of a new cluster.
    pub partitions: Option<u32>,
    /// Largest request body.
    pub max_body_bytes: Option<usize>,
    /// What one client may ask of this node: `100/s`, `20/min`, `5000/h`.
    pub rate_limit: Option<String>,
    /// How long a request may take inside the cluster.
    pub request_deadline_ms: Option<u64>,
    /// What clients may hold: `[connections]`.
    #[serde(default)]
    pub connections: Connections,
    /// What the node may hold in memory: `[memory]`.
    #[serde(default)]
    pub memory: Memory,
    /// Tables of the apps' own settings: `[apps.metricstream]`, …
    #[serde(default)]
    pub apps: BTreeMap<String, serde_json::Value>,
}

/// Why a file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// It cannot be read.
    #[error("cannot read {path}: {source}")]
    Read {
        /// The file.
        path: PathBuf,
        /// What went wrong.
        source: std::io::Error,
    },
    /// It is not what it should be; the text names line, column and what is allowed.
    #[error("{path}: {source}")]
    Parse {
        /// The file.
        path: PathBuf,
        /// What went wrong.
        source: Box<toml::de::Error>,
    },
}

/// Reads a file; as a [`toml::Table`] it tells what is in it.
///
/// # Errors
/// [`ConfigError`].
#[allow(clippy::disallowed_methods, reason = "read by the binary before there is a node")]
pub fn read<T: DeserializeOwned>(path: &Path) -> Result<T, ConfigError> {
    let text =
        std::fs::read_to_string(path).map_err(|source| ConfigError::Read { path: path.into(), source })?;
    toml::from_str(&text).map_err(|mut source: toml::de::Error| {
        // The error quotes its line, which may hold a password.
        source.set_input(Some(&text.split('\n').map(masked).collect::<Vec<_>>().join("\n")));
        ConfigError::Parse { path: path.into(), source: Box::new(source) }
    })
}

/// A line of the same length, with stars for the credentials of its URLs.
fn masked(line: &str) -> String {
    match (line.find("://").map(|scheme| scheme + "://".len()), line.rfind('@')) {
        (Some(from), Some(to)) if from < to => {
            format!("{}{}{}", &line[..from], "*".repeat(to - from), &line[to..])
        }
        _ => line.to_owned(),
    }
}
