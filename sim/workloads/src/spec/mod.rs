//! The table `[workload]` as it is written. Its doc comments are the descriptions in the JSON Schema.

mod mistake;
mod request;
mod shapes;
mod tls;

pub use mistake::{Mistake, nearest, unknown};
pub use request::{Encoding, RequestSpec, StepSpec};
use schemars::JsonSchema;
use serde::Deserialize;
pub use shapes::{CommandLine, List, Text, Time};
use std::collections::BTreeMap;
pub use tls::{CertificatesSpec, TlsSpec};

/// What clients do, and how their history is checked.
#[derive(Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a table [workload]")]
#[non_exhaustive]
pub struct WorkloadSpec {
    /// Chooses the generator and the checker.
    pub kind: Kind,
    /// Tells it from the other workloads of its file; its kind by default.
    pub name: Option<String>,
    /// What the system promises: linearizable, eventual, at-least-once, exactly-once, or an isolation level.
    pub consistency: Option<String>,
    /// How many clients run at once: 5, or 1 of your own.
    pub clients: Option<u8>,
    /// How long a lease or a lock lasts.
    pub ttl: Option<Time>,
    /// Whether a balance of a bank may be negative; true by default.
    pub overdraft: Option<bool>,
    /// How soon it is served again after a fault has ended, or has stopped a minority of a group of machines.
    pub max_outage: Option<Time>,
    /// How long an operation may take while no fault is in force, and the system has had its time to recover.
    pub max_latency: Option<Time>,

    /// Your own client, in place of a protocol. It prints operations as JSON lines.
    pub command: Option<CommandLine>,
    /// Its environment, or that of a `scenario`.
    #[serde(default)]
    pub env: BTreeMap<String, Text>,
    /// Its image: a name such as "app:1", or an archive or a directory. Without a command, its entry point runs.
    pub image: Option<String>,
    /// In place of the image's command, behind its entry point.
    pub arguments: Option<Vec<Text>>,

    /// What the built-in clients speak.
    pub protocol: Option<Protocol>,
    /// The port that they connect to.
    pub port: Option<u16>,
    /// True for TLS with any certificate, or a table of certificates.
    pub tls: Option<TlsSpec>,
    /// For gRPC without server reflection: a `.proto` file, or what `protoc --include_imports -o FILE` has written.
    pub protoset: Option<String>,
    /// The machines that they connect to. By default those whose `ready` has this port, or else all.
    pub machines: Option<List<String>>,
    /// Operations a second at most, of all clients together; 50 by default.
    pub rate: Option<u32>,
    /// With "open", operations begin at `rate` whether or not earlier ones are answered, on as many clients as that takes.
    pub arrivals: Option<Arrivals>,
    /// How long a request may take; 2s by default.
    pub timeout: Option<Time>,
    /// How many registers, lists or accounts are in use at a time; 5 by default.
    pub keys: Option<u16>,
    /// Who logs in.
    pub user: Option<String>,
    /// The password, which is also `${token}`.
    pub password: Option<Text>,
    /// PostgreSQL's database; postgres by default.
    pub database: Option<String>,
    /// Sent with every request over HTTP, gRPC or NATS.
    #[serde(default)]
    pub headers: BTreeMap<String, Text>,
    /// What each client's extracted values are until it has extracted them.
    #[serde(default)]
    pub values: BTreeMap<String, Text>,

    /// Runs once before the clients, such as CREATE TABLE. Each step is tried until it succeeds.
    pub setup: Option<RequestSpec>,
    /// Runs about once a second beside the clients and is not checked, such as a compaction.
    pub background: Option<RequestSpec>,
    /// Gives the value of `${key}`, all elements or balances, the count, or whether lease `${value}` lives.
    pub read: Option<RequestSpec>,
    /// Stores `${value}` under `${key}`.
    pub write: Option<RequestSpec>,
    /// Stores `${value}` under `${key}` if that holds `${old}`, and says whether it did.
    pub cas: Option<RequestSpec>,
    /// Adds `${value}` to the set or the counter.
    pub add: Option<RequestSpec>,
    /// Puts `${value}` into the queue.
    pub enqueue: Option<RequestSpec>,
    /// Takes a value from the queue, or gives nothing.
    pub dequeue: Option<RequestSpec>,
    /// Takes the lock for the owner `${value}`, and says whether it did.
    pub acquire: Option<RequestSpec>,
    /// Frees the lock if `${value}` owns it.
    pub release: Option<RequestSpec>,
    /// Moves `${amount}` from account `${from}` to account `${to}`.
    pub transfer: Option<RequestSpec>,
    /// Appends `${value}` to the list `${key}`.
    pub append: Option<RequestSpec>,
    /// Opens a transaction.
    pub begin: Option<RequestSpec>,
    /// Commits it.
    pub commit: Option<RequestSpec>,
    /// Sends a whole transaction `${txn}` as JSON, and gives it back with its reads filled in.
    pub txn: Option<RequestSpec>,
    /// Gives values in the order in which they were written.
    pub watch: Option<RequestSpec>,
    /// Creates the lease `${value}` for `${ttl}` seconds.
    pub grant: Option<RequestSpec>,
    /// Renews it, and says whether it still lived.
    pub renew: Option<RequestSpec>,
    /// For availability: any requests. Those that are served before the faults must be served again after them.
    pub requests: Option<Vec<RequestSpec>>,
    /// For flows and availability: a HAR file, a load scenario, curl commands, a Postman collection or OpenAPI.
    pub scenario: Option<String>,
    /// For flows: the ports of this host at which a visit reaches the system, such as { 8080 = "web:80" }.
    #[serde(default)]
    pub ports: BTreeMap<String, String>,
    /// For flows: calls that must be made as often as without faults, such as "payments" or "payments POST /charges".
    #[serde(default)]
    pub promises: Vec<String>,
    /// For flows: the names of the steps that stand for calls from outside. Each must take effect once, however often it comes.
    #[serde(default)]
    pub callbacks: Vec<String>,
    /// For flows: reads, tables and columns that are not compared, as a finding names them, such as "GET /audit-log".
    #[serde(default)]
    pub ignore: Vec<String>,
    /// For flows: the names of the steps that a load sends only in its first visit, such as an installer.
    #[serde(default)]
    pub leave_out: Vec<String>,
    /// For flows: the percentage by which a step may make more statements than in the report of --baseline.
    pub max_statement_growth: Option<u64>,
    /// Files and directories for the `command`, by their paths on its machine.
    #[serde(default)]
    pub mounts: BTreeMap<String, String>,
}

/// When the built-in clients of a simulation act.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Arrivals {
    /// Each waits for its answer, so the load falls when the system is slow.
    Closed,
    /// By a schedule.
    Open,
}

/// A generator with its checker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Kind {
    /// Reads, writes and compare-and-sets are linearizable.
    Register,
    /// No acknowledged element is lost.
    Set,
    /// No increment is lost or applied twice.
    Counter,
    /// Whatever was enqueued is dequeued.
    Queue,
    /// A lock never has two holders.
    Mutex,
    /// Transfers keep the total.
    Bank,
    /// Transactions over lists are isolated.
    ListAppend,
    /// Transactions over registers are isolated.
    RwRegister,
    /// Watchers see all writes, in one order.
    Watch,
    /// A lease lives for as long as it is renewed.
    Lease,
    /// A request succeeds again after the faults. No data is checked.
    Availability,
    /// A command that prints no history, such as a test suite, exits with 0 again after the faults.
    Driver,
    /// Each step of a `scenario`, or of a test suite, ends in a state that a run without races and faults has too.
    Flows,
}

/// What the built-in clients speak.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Protocol {
    /// HTTP/1.1.
    Http,
    /// That of Redis and its kin.
    Resp,
    /// PostgreSQL's simple queries.
    Postgres,
    /// Requests and replies of NATS, JetStream's among them.
    Nats,
    /// Calls of gRPC, with JSON in and out.
    Grpc,
}

impl WorkloadSpec {
    /// For the `${env:NAME}` of its scenario.
    #[doc(hidden)]
    pub fn variables(&self) -> BTreeMap<String, String> {
        self.env.iter().map(|(name, value)| (name.clone(), value.0.clone())).collect()
    }

    /// True if it has requests of which only service is asked.
    pub(crate) fn has_a_list(&self) -> bool {
        self.requests.is_some() || self.scenario.is_some()
    }

    /// The requests that are written, by their keys.
    pub(crate) fn requests(&self) -> BTreeMap<&'static str, RequestSpec> {
        macro_rules! named {
            ($($key:ident)*) => { [$((stringify!($key), &self.$key)),*] };
        }
        let all = named!(
            setup background read write cas add enqueue dequeue acquire release transfer append begin commit txn watch
            grant renew
        );
        all.into_iter().filter_map(|(key, request)| Some((key, request.clone()?))).collect()
    }
}
