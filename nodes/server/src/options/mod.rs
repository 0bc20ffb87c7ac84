//! What a node is started with, and what is refused.

pub mod budgets;
#[cfg(test)]
mod tests;

use crate::modes::Mode;
use crate::tls::Tls;
use crate::topology::Topology;
pub use budgets::Budgets;
use platform::http::auth::is_loopback;
use platform::http::rate_limit::RateLimit;
use platform::meta::Regions;
use platform::{Auth, Catalogue, ListenerProfile, Parts, Sizes};
use replica::envelope::KeyMemory;
use replica::observe::Observer;
use replica::{NodeId, Secret};
use rt::http::ServeOptions;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

/// What a node does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Votes on placement, forwards requests; holds data only where there are fewer than three workers.
    Control,
    /// Holds partitions.
    Worker,
    /// Both: equal peers.
    All,
}

impl FromStr for Role {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "control" => Ok(Role::Control),
            "worker" => Ok(Role::Worker),
            "all" => Ok(Role::All),
            _ => Err(format!("unknown role {text:?}; expected one of control, worker, all")),
        }
    }
}

/// Raft's pace and limits. The defaults suit a cluster on one network.
#[derive(Clone, Copy, Debug)]
pub struct Tuning {
    /// Raft's unit of time.
    pub tick: Duration,
    /// Ticks without a leader before an election.
    pub election_ticks: usize,
    /// Ticks between heartbeats.
    pub heartbeat_ticks: usize,
    /// Log entries that make a group compact its log.
    pub compact_after_entries: usize,
    /// Entries kept for followers that are a little behind.
    pub trailing_entries: u64,
    /// Entries of a log up to which it is kept for members that lag and live.
    pub keep_for_readers_entries: usize,
    /// Bytes in a chunk of a snapshot.
    pub snapshot_chunk_bytes: usize,
    /// Commands in one log entry at most.
    pub max_batch: usize,
    /// Page cache of the store.
    pub cache_bytes: usize,
    /// Sizes that are part of the format.
    pub sizes: Sizes,
    /// How long idempotency keys are remembered, and how much room they may take in a group.
    pub key_memory: KeyMemory,
    /// Free bytes on the disk below which the node takes no new writes; a tenth of the disk, if that is less.
    pub read_only_below_bytes: u64,
    /// Bytes of a file that is given up when the disk is full all the same.
    pub reserve_bytes: u64,
    /// The format that the node says it speaks: below [`replica::format::FORMAT`], members cannot change.
    pub format: u32,
}

impl Default for Tuning {
    fn default() -> Self {
        Tuning {
            tick: Duration::from_millis(100),
            election_ticks: 10,
            heartbeat_ticks: 2,
            compact_after_entries: 8192,
            trailing_entries: 512,
            keep_for_readers_entries: 65_536,
            snapshot_chunk_bytes: 256 << 10,
            max_batch: 1024,
            cache_bytes: 8 << 20,
            sizes: Sizes::default(),
            key_memory: KeyMemory::default(),
            read_only_below_bytes: 64 << 20,
            reserve_bytes: 8 << 20,
            format: replica::format::FORMAT,
        }
    }
}

/// Everything a node is started with: the same type for the binary and for the simulator.
#[derive(Clone)]
pub struct NodeOptions {
    /// This node, as configured. What its data folder says goes before it. 0 only with `join`.
    pub id: NodeId,
    /// Peer addresses of members of a running cluster, which gives this node its id. Empty for a node of
    /// the configured ones.
    pub join: Vec<String>,
    /// A node whose data are lost or damaged sets them aside and joins again as another member, instead of
    /// ending.
    pub rebuild: bool,
    /// The node's name; without it, one is made of role and id.
    pub name: Option<String>,
    /// What fails together with this node: a data centre, a rack. Groups are spread over regions.
    pub region: Option<String>,
    /// What it does.
    pub role: Role,
    /// Nodes with the role control. Ignored (and taken as none) with [`Role::All`].
    pub control: Vec<NodeId>,
    /// API address.
    pub listen: String,
    /// Peer address to listen on.
    pub peer_listen: String,
    /// With `join`: the peer address at which others reach this node. Without it: where it listens.
    pub peer: Option<String>,
    /// Peer address of every node, this one included.
    pub peers: BTreeMap<NodeId, String>,
    /// Folder of the node's files.
    pub data: PathBuf,
    /// The listener's profile.
    pub profile: ListenerProfile,
    /// Further API addresses, each with a profile of its own.
    pub listeners: Vec<(ListenerProfile, String)>,
    /// Who is asked for the token.
    pub auth: Auth,
    /// Bearer token.
    pub token: String,
    /// Allows the development token on an address that is not loopback.
    pub allow_dev_token: bool,
    /// Nobody needs the token for the Prometheus text: for scrapers that cannot send one.
    pub prometheus_open: bool,
    /// Partitions of a new cluster; an existing one keeps its own.
    pub partitions: u32,
    /// The number that the cluster's stores are marked with, and that protocol 1 compares.
    pub cluster: u64,
    /// What peers must know to be talked to; without it and without certificates, only those of this machine are.
    pub secret: Option<Secret>,
    /// Certificates, for the API and for peers.
    pub tls: Tls,
    /// Peers of protocol 1, which prove nothing, are talked to as well: for the time of an upgrade.
    pub accept_unproven_peers: bool,
    /// How long a request may take inside the cluster.
    pub request_deadline: Duration,
    /// Largest request body.
    pub max_body_bytes: usize,
    /// What one client (an IP address) may ask of this node; `None` is no limit.
    pub rate_limit: Option<RateLimit>,
    /// The apps' own settings: tables of the configuration file by the apps' names.
    pub settings: BTreeMap<String, serde_json::Value>,
    /// The apps.
    pub catalogue: &'static Catalogue,
    /// Values that they are started with, such as where MetricStream's message brokers come from.
    pub parts: Parts,
    /// How the API is served.
    pub mode: Mode,
    /// What clients may hold, at all listeners together, and how the HTTP server ends.
    pub http: ServeOptions,
    /// What it may hold in memory.
    pub memory: Budgets,
    /// Raft's pace and limits.
    pub tuning: Tuning,
    /// Watches, for a judge. `None` in production.
    pub observer: Option<Arc<dyn Observer>>,
}

/// Longest time that a setting may name.
const LONGEST: Duration = Duration::from_secs(86_400);

/// What is wrong with a node's options.
#[allow(missing_docs, reason = "the names say it")]
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OptionsError {
    /// The id is 0.
    #[error("id 0 is not allowed; ids begin at 1")]
    ZeroId,
    /// The node is not among its peers.
    #[error("node {0} is missing from its own peers; `peers` lists every node, this one included")]
    NotAPeer(NodeId),
    /// Role and list of control nodes disagree.
    #[error("node {id} has the role {role:?}, but the control nodes are {control:?}")]
    RoleMismatch { id: NodeId, role: Role, control: Vec<NodeId> },
    /// No node would hold data.
    #[error("all nodes are control nodes; at least one must be a worker")]
    NoWorkers,
    /// Out of range.
    #[error("partitions must lie in 1..=1024, not {0}")]
    Partitions(u32),
    /// The development token would be open to the network.
    #[error(
        "the development token is public: on {listen}, which is not loopback, set a token of your own \
         (--token or SEEDSTORM_TOKEN), or pass --allow-dev-token if you know that nobody else reaches it"
    )]
    DevToken { listen: String },
    /// Peers on other machines, and no secret.
    #[error(
        "{address} is not loopback, and peers on other machines must prove that they belong to the cluster: \
         give all nodes the same secret (--secret-file FILE, `secret_file` in the file of --config, or \
         SEEDSTORM_SECRET_FILE; `node secret FILE` makes one), or each a certificate (--peer-tls-cert)"
    )]
    NoSecret { address: String },
    /// Certificates, and peers that cannot have any.
    #[error(
        "peers that prove nothing (accept_unproven_peers) speak no TLS, and with peer_tls nobody else is talked to: \
         upgrade all nodes first"
    )]
    UnprovenTls,
    /// A mode for one node, and a cluster of more.
    #[error(
        "the modes sequential, threads and async are those of a node alone; a cluster has the mode cluster"
    )]
    Mode,
    /// No name for a region.
    #[error("{0:?} is not a region name; expected 1 to 64 letters, digits, `-`, `_` and `.`")]
    Region(String),
    /// A time that nobody waits for, or no time.
    #[error("{name} must lie between 1 ms and {} s, not {given:?}", LONGEST.as_secs())]
    Time { name: &'static str, given: Duration },
    /// Nobody could connect.
    #[error("[connections]: total and per_address must be 1 or more")]
    NoConnections,
    /// Nothing could be written, or asked.
    #[error("[memory]: everything must be 1 or more")]
    NoMemory,
    /// A setting of an app makes no sense.
    #[error("{0}")]
    Settings(String),
    /// A token that no header can carry.
    #[error("the token must be 8 or more visible ASCII characters")]
    BadToken,
}

impl NodeOptions {
    /// Options of node `id` with defaults for everything that has one.
    pub fn new(id: NodeId, role: Role, listen: &str, peers: BTreeMap<NodeId, String>, data: PathBuf) -> Self {
        NodeOptions {
            id,
            join: Vec::new(),
            rebuild: peers.len() > 1,
            name: None,
            region: None,
            role,
            control: vec![1],
            listen: listen.into(),
            peer_listen: peers.get(&id).cloned().unwrap_or_default(),
            peer: None,
            peers,
            data,
            profile: ListenerProfile::default(),
            listeners: Vec::new(),
            auth: Auth::default(),
            token: client::DEV_TOKEN.into(),
            allow_dev_token: false,
            prometheus_open: false,
            partitions: 4,
            cluster: 1,
            secret: None,
            tls: Tls::default(),
            accept_unproven_peers: false,
            request_deadline: Duration::from_secs(5),
            max_body_bytes: 64 << 10,
            rate_limit: None,
            settings: BTreeMap::new(),
            catalogue: &apps::CATALOGUE,
            parts: apps::parts(),
            mode: Mode::default(),
            http: ServeOptions::default(),
            memory: Budgets::default(),
            tuning: Tuning::default(),
            observer: None,
        }
    }

    /// Options of a node that joins the cluster that the nodes at `members` belong to, and is reached by
    /// others at `peer` and `api`.
    pub fn joining(members: Vec<String>, role: Role, peer: &str, api: &str, data: PathBuf) -> Self {
        let mut options = NodeOptions::new(0, role, api, BTreeMap::new(), data);
        options.peer_listen = peer.into();
        options.peer = Some(peer.into());
        options.join = members;
        options.rebuild = true;
        options
    }

    /// True if requests to `listen` need the token in every profile: the network reaches it, and nobody has
    /// said that only friends do.
    pub(crate) fn is_exposed(&self, listen: &str) -> bool {
        !is_loopback(listen) && !self.is_open()
    }

    /// True if the development token is this node's, and allowed off loopback.
    pub(crate) fn is_open(&self) -> bool {
        self.allow_dev_token && self.token == client::DEV_TOKEN
    }

    /// The address at which other nodes reach this one.
    pub fn peer_address(&self) -> String {
        self.peers.get(&self.id).or(self.peer.as_ref()).unwrap_or(&self.peer_listen).clone()
    }

    /// The API address at which others reach this node, which listens on `bound`: a port that the system
    /// chose is known only now, and "every address" is no address, so that the host is the one that peers
    /// use. With `https://` before it, if that is spoken.
    pub fn api_address(&self, bound: SocketAddr) -> String {
        let host = |address: &str| address.rsplit_once(':').map(|(host, _)| host.to_owned());
        let own = if bound.ip().is_unspecified() { host(&self.peer_address()) } else { host(&self.listen) };
        let address = own.map_or_else(|| bound.to_string(), |host| format!("{host}:{}", bound.port()));
        if self.tls.api.is_some() { format!("https://{address}") } else { address }
    }

    /// The node's name.
    pub fn name(&self) -> String {
        match &self.name {
            Some(name) => name.clone(),
            None if self.join.is_empty() => self.topology().name(self.id),
            None => format!("node-{}", self.peer_address()),
        }
    }

    /// The cluster's nodes.
    pub fn topology(&self) -> Topology {
        let control = if self.role == Role::All { &[][..] } else { &self.control };
        Topology {
            nodes: self.peers.keys().copied().collect(),
            control: control.iter().copied().filter(|id| self.peers.contains_key(id)).collect(),
        }
    }

    /// Refuses what cannot work or must not be.
    ///
    /// # Errors
    /// [`OptionsError`].
    pub fn check(&self) -> Result<(), OptionsError> {
        if !(1..=1024).contains(&self.partitions) {
            return Err(OptionsError::Partitions(self.partitions));
        }
        if let Some(region) = self.region.as_ref().filter(|region| !Regions::is_sound(region)) {
            return Err(OptionsError::Region(region.clone()));
        }
        if self.mode.is_alone() && (self.peers.len() > 1 || !self.join.is_empty()) {
            return Err(OptionsError::Mode);
        }
        self.check_limits()?;
        self.check_secret()?;
        if !self.join.is_empty() {
            return self.check_token();
        }
        if self.id == 0 || self.peers.contains_key(&0) {
            return Err(OptionsError::ZeroId);
        }
        if !self.peers.contains_key(&self.id) {
            return Err(OptionsError::NotAPeer(self.id));
        }
        let topology = self.topology();
        if self.role != Role::All && (self.role == Role::Control) != topology.control.contains(&self.id) {
            let (id, role, control) = (self.id, self.role, self.control.clone());
            return Err(OptionsError::RoleMismatch { id, role, control });
        }
        // Who founds a cluster alone may wait for workers to join.
        if topology.workers().is_empty() && self.peers.len() > 1 {
            return Err(OptionsError::NoWorkers);
        }
        self.check_token()
    }

    fn check_limits(&self) -> Result<(), OptionsError> {
        let limits = self.http.limits;
        for (name, given) in [
            ("request_deadline_ms", self.request_deadline),
            ("[connections]: head_ms", limits.head),
            ("[connections]: idle_ms", limits.idle),
            ("[connections]: stall_ms", limits.stall),
        ] {
            if !(Duration::from_millis(1)..=LONGEST).contains(&given) {
                return Err(OptionsError::Time { name, given });
            }
        }
        if limits.connections == 0 || limits.per_address == 0 {
            return Err(OptionsError::NoConnections);
        }
        if self.memory.has_none() {
            return Err(OptionsError::NoMemory);
        }
        Ok(())
    }

    fn check_secret(&self) -> Result<(), OptionsError> {
        let addresses = self.peers.values().chain(&self.join).chain(&self.peer).chain([&self.peer_listen]);
        let mut elsewhere = addresses.filter(|address| !address.is_empty() && !is_loopback(address));
        let certified = self.tls.peers.is_some() && !self.tls.peers_optional;
        match elsewhere.next() {
            Some(address) if self.secret.is_none() && !certified => {
                Err(OptionsError::NoSecret { address: address.clone() })
            }
            _ if certified && self.accept_unproven_peers => Err(OptionsError::UnprovenTls),
            _ => Ok(()),
        }
    }

    fn check_token(&self) -> Result<(), OptionsError> {
        if self.token.len() < 8 || !self.token.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(OptionsError::BadToken);
        }
        let addresses = self.listeners.iter().map(|(_, listen)| listen).chain([&self.listen]);
        let exposed = addresses.into_iter().find(|listen| !is_loopback(listen));
        if let Some(listen) = exposed.filter(|_| !self.allow_dev_token && self.token == client::DEV_TOKEN) {
            return Err(OptionsError::DevToken { listen: listen.clone() });
        }
        Ok(())
    }
}
