//! What the machines did in one step of a load, and what limits them. Figures are means over the measured part.

use serde::{Deserialize, Serialize};

/// The host, its machines, and the calls between them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Usage {
    /// Those that the run may use.
    pub cores: f64,
    /// Those of them that nobody has used.
    pub idle_cores: f64,
    /// What the load generator has used.
    pub generator_cores: f64,
    /// What it has cost to observe all this.
    pub observer_cores: f64,
    /// The share of the time in which calls were heard, from 0 to 1.
    pub heard_share: f64,
    /// None for a URL.
    pub machines: Vec<MachineUsage>,
    /// Without those of the load's own requests.
    pub hops: Vec<Hop>,
    /// Only the steps of a visit have one.
    pub requests: Vec<TimeSpent>,
}

/// All processes of one machine.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct MachineUsage {
    /// As in the system file.
    pub name: String,
    /// The load's requests go to it.
    pub is_front: bool,
    /// What it has used.
    pub cores: f64,
    /// The same for its busiest thread, or for a process that has used about one core, as under an interpreter's lock.
    pub serial_cores: f64,
    /// Resident at the end.
    pub memory_bytes: u64,
    /// Of TCP.
    pub connections: f64,
    /// Those of them with a request that it has not read yet.
    pub unread: f64,
    /// The threads that have run again and again.
    pub active_threads: u64,
    /// The threads that wait for a disk.
    pub disk_threads: f64,
}

/// The calls from one machine to another.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Hop {
    /// The caller.
    pub from: String,
    /// The server.
    pub to: String,
    /// That is a database.
    pub is_a_store: bool,
    /// The open connections that have carried a call.
    pub connections: u64,
    /// Those that wait for a reply, or are in a transaction.
    pub held: f64,
    /// The most of those at one moment.
    pub most_held: u64,
    /// Calls a second, and the time until a reply begins.
    pub all: Calls,
    /// The same by statement, first those that take most of the time.
    pub statements: Vec<Calls>,
}

/// Statements or calls of one kind.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Calls {
    /// One line without values.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub shape: String,
    /// How often they come.
    pub per_second: f64,
    /// How long one takes.
    pub mean_seconds: f64,
}

impl Calls {
    /// The shape of those whose text cannot be read.
    pub const UNREAD: &str = "a request";

    /// How many are under way, by Little's law.
    pub fn in_flight(&self) -> f64 {
        self.per_second * self.mean_seconds
    }
}

/// Where the time of one request goes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TimeSpent {
    /// As in the table of requests.
    pub request: String,
    /// The seconds in each machine behind the first, without the calls that it makes itself.
    pub machines: Vec<(String, f64)>,
    /// The rest, in which it is worked on or waits at the first machine.
    pub rest_seconds: f64,
}

/// What runs out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Resource {
    /// The CPU of one machine.
    Cpu,
    /// That of a database, for one statement.
    Statement,
    /// A lock in a database.
    Lock,
    /// The connections from one machine to another.
    Pool,
    /// The threads or processes that take requests.
    Workers,
    /// A disk.
    Syncs,
    /// A service that is called.
    Dependency,
    /// The host's cores, which several use.
    SharedCores,
    /// The load generator.
    Generator,
    /// The evidence names none.
    #[default]
    #[serde(other)]
    Unknown,
}

/// Why no higher rate is sustained.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Bottleneck {
    /// What runs out.
    pub kind: Resource,
    /// Where.
    pub machine: Option<String>,
    /// A sentence that says so.
    pub summary: String,
    /// Sentences with the figures of its step.
    pub evidence: Vec<String>,
}

/// A slow request, for the user's own tracing tools.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SlowTrace {
    /// Its name.
    pub request: String,
    /// From its due time.
    pub latency_us: u64,
    /// As in its `traceparent`.
    pub trace_id: String,
}

impl SlowTrace {
    /// Of one step.
    pub const MOST: usize = 10;
}
