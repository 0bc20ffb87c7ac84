//! One run of a workload: what its clients share, and how far they have come.
//!
//! | module | what it holds |
//! |---|---|
//! | `session` | a client's connection and values, and what the steps of a request come to |
//! | `route` | its connections, and the redirects that it follows |
//! | `cookies` | what servers have it remember |
//! | `client` | recording an operation; the set-up and the final reads |
//! | `listed` | which of the `requests` of an availability workload work |
//! | `earlier_rows` | what a set had before its clients came |
//! | `health` | which requests hang, or get errors |
//! | `extra` | load beside that of a run's own clients |
//! | `visits` | the requests and flows of a load scenario |
//! | `users` | a visit for many users at once, each with values of their own |
//! | `members` | which machines belong to the system now |
//! | `generators`, `transactions` | what a client of each kind does next |

mod client;
mod cookies;
mod earlier_rows;
mod extra;
mod generators;
mod health;
mod listed;
mod members;
mod refused;
mod route;
mod session;
#[cfg(test)]
mod tests;
mod transactions;
mod users;
mod visits;

use crate::journal::Journal;
use crate::spec::Kind;
use crate::{Target, Workload};
pub use client::{Client, Ending};
pub use extra::{Sent, Wish};
pub use members::Members;
use parking_lot::Mutex;
pub use refused::Refused;
use seedstorm_load::{ScriptRun, SiteCookies};
use seedstorm_template::Random;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
pub use users::{Accounts, Users, Visit};

/// The process number of the first client that only makes final reads.
const FIRST_READER: u32 = 101;
/// Workloads of one file must not share a number: it names the inbox of a connection to NATS.
const COUNTS_OF_A_WORKLOAD: u64 = 50_000_000;
/// Stands for a function where progress is counted: a system that only reads has not recovered.
const WRITING_TRANSACTION: &str = "txn that writes";

/// By the name of each machine, how it has answered.
pub type Answers = BTreeMap<String, Result<(), RequestFailed>>;

/// A workload under way. Clones share it.
#[derive(Clone)]
pub struct Run {
    workload: Arc<Workload>,
    targets: Arc<[Target]>,
    seed: u64,
    journal: Arc<dyn Journal>,
    shared: Arc<Mutex<Shared>>,
    script: Option<Arc<ScriptRun>>,
}

#[derive(Default)]
struct Shared {
    /// What new clients begin with: the set-up may have extracted some.
    values: BTreeMap<String, String>,
    cookies: SiteCookies,
    members: Members,
    /// Those that a redirect may lead to, beside the targets.
    machines: Vec<Target>,
    /// Of the operations of the readers that were served: the machine that was asked, and the one that answered.
    readings: BTreeSet<(String, String)>,
    last_value: i64,
    earlier_rows: earlier_rows::EarlierRows,
    /// Counts messages and connections.
    counter: u64,
    /// By register, what it was last seen to hold.
    seen: BTreeMap<u64, i64>,
    /// For transactions: the writes to each slot, whose key changes every few of them; and all keys so far.
    slots: BTreeMap<u64, u64>,
    written: BTreeSet<u64>,
    /// Grows when [`Run::start_over`] is called.
    round: u32,
    /// Functions that have succeeded in this round, and in any.
    working: BTreeSet<&'static str>,
    succeeded: BTreeSet<&'static str>,
    has_seen_data: bool,
    /// Machines that have served an operation or turned one away.
    answering: BTreeSet<String>,
    /// By function: why it has last failed, or what it has last returned in place of data.
    complaints: BTreeMap<&'static str, String>,
    /// One for each of the workload's `requests`.
    listed: Vec<listed::Record>,
    overtime: listed::Overtime,
    health: BTreeMap<String, health::Health>,
    /// The ids of operations that were answered with a no, if the workload has bounds.
    declined: BTreeSet<u64>,
    /// By the ids of those that have failed after a redirect, the machine that was asked; likewise.
    misled: BTreeMap<u64, String>,
}

impl Run {
    /// Nothing runs until a [`Client`] is asked to.
    ///
    /// # Panics
    /// If there is no target.
    pub fn new(workload: Arc<Workload>, targets: Vec<Target>, seed: u64, journal: Arc<dyn Journal>) -> Self {
        assert!(!targets.is_empty(), "a workload needs a machine to talk to");
        let mut values = workload.values.clone();
        values.insert("replicas".to_owned(), targets.len().min(5).to_string());
        let listed = vec![listed::Record::default(); workload.listed.len()];
        let counter = u64::from(workload.place) * COUNTS_OF_A_WORKLOAD;
        let shared = Arc::new(Mutex::new(Shared { values, counter, listed, ..Shared::default() }));
        let token = workload.settings.password.as_deref().unwrap_or_default();
        let script = workload.script.as_ref().map(|script| script.begin(token, seed));
        Run { workload, targets: targets.into(), seed, journal, shared, script }
    }

    /// From now on, clients turn to these members, and final reads are theirs.
    pub fn follow(&self, members: Members) {
        let count = self.targets.iter().filter(|target| members.has(&target.name)).count();
        let mut shared = self.shared.lock();
        shared.values.insert("replicas".to_owned(), count.clamp(1, 5).to_string());
        shared.members = members;
    }

    fn members(&self) -> Members {
        self.shared.lock().members.clone()
    }

    /// The functions that change the system and that look at it.
    fn main_functions(&self) -> (&'static str, &'static str) {
        match self.workload.kind {
            Kind::Register => ("write", "read"),
            Kind::Set | Kind::Counter => ("add", "read"),
            Kind::Queue => ("enqueue", "dequeue"),
            Kind::Mutex => ("acquire", "release"),
            Kind::Bank => ("transfer", "read"),
            Kind::ListAppend | Kind::RwRegister => (WRITING_TRANSACTION, WRITING_TRANSACTION),
            Kind::Watch => ("write", "watch"),
            Kind::Lease => ("grant", "renew"),
            Kind::Availability | Kind::Flows | Kind::Driver => ("read", "read"),
        }
    }

    /// Why the system cannot be said to work yet. `None` once a write has succeeded and something was read back: until
    /// then, an empty read is more likely a wrong request than a lost write.
    pub fn complaint(&self) -> Option<String> {
        self.complaints().into_iter().next().map(|(_, complaint)| complaint)
    }

    /// The same for each request that is waited for, with its name if the complaint is about one.
    #[doc(hidden)]
    pub fn complaints(&self) -> Vec<(Option<String>, String)> {
        if !self.workload.listed.is_empty() {
            return self.complaints_of_requests();
        }
        let (shared, (write, read)) = (self.shared.lock(), self.main_functions());
        let (function, flaw) =
            match [write, read].into_iter().find(|function| !shared.working.contains(function)) {
                Some(function) => (function, "succeeded"),
                None if !shared.has_seen_data => (read, "returned anything that was written"),
                None => return Vec::new(),
            };
        let last = shared.complaints.get(function).map(|last| format!("; the last: {last}"));
        vec![(Some(function.to_owned()), format!("no `{function}` {flaw}{}", last.unwrap_or_default()))]
    }

    /// A write has succeeded in this round, and no read yet.
    fn is_waiting_for_a_read(&self) -> bool {
        let (shared, (write, read)) = (self.shared.lock(), self.main_functions());
        shared.working.contains(write) && !shared.working.contains(read)
    }

    /// From now on, [`Run::complaint`] counts only operations that begin later.
    pub fn start_over(&self) {
        let mut shared = self.shared.lock();
        shared.round += 1;
        shared.overtime = listed::Overtime::NotBegun;
        shared.working.clear();
        // A watch that is dead looks like one to which nothing happens.
        shared.has_seen_data &= self.workload.kind != Kind::Watch;
    }

    /// The requests that a run can do without, and whether each has succeeded. One that never does in a whole campaign
    /// is probably wrong.
    pub fn optional_requests(&self) -> Vec<(&'static str, bool)> {
        let optional = ["cas", "background"].into_iter().filter(|request| self.workload.has(request));
        optional.map(|request| (request, self.shared.lock().succeeded.contains(request))).collect()
    }

    /// Reads everything from every machine at once, or empties the queue.
    ///
    /// # Errors
    /// The last failure, if no machine has answered it all.
    pub async fn read_finally(&self) -> Result<(), RequestFailed> {
        self.read_each_machine().await.into_values().reduce(Result::or).unwrap_or(Ok(()))
    }

    /// As [`Run::read_finally`], with the answer of each machine.
    pub async fn read_each_machine(&self) -> Answers {
        let (names, readers) = self.readers();
        self.credit(names, readers.into_iter().map(Client::reading_finally).collect()).await
    }

    /// One operation on every machine at once, to see which of them serve. It reads, if the workload has a way to.
    pub async fn ask_each_machine(&self) -> Answers {
        let (names, readers) = self.readers();
        self.credit(names, readers.into_iter().map(Client::asking_for_service).collect()).await
    }

    /// False if every operation on this machine has ended in silence, or in an error that says nothing.
    pub fn has_answered(&self, machine: &str) -> bool {
        self.shared.lock().answering.contains(machine)
    }

    /// The ids of operations that have failed and yet were [served](Ending::Served). Only a workload with a bound on
    /// outages keeps them.
    pub fn declined(&self) -> BTreeSet<u64> {
        self.shared.lock().declined.clone()
    }

    /// By the ids of operations that have failed after a redirect, the machine that was asked first. The history names
    /// the last. Only a workload with a bound on outages keeps them.
    pub fn misled(&self) -> BTreeMap<u64, String> {
        self.shared.lock().misled.clone()
    }

    /// How many rows the reads of a set leave out, because they were there before its clients.
    #[doc(hidden)]
    pub fn ignored_rows(&self) -> usize {
        self.shared.lock().earlier_rows.count
    }

    /// The choices of one client.
    fn random(&self, seed: u64, process: u32) -> Random {
        Random::new(seed, (u64::from(self.workload.place) << 32) + u64::from(process))
    }

    /// A client for each member, with the names of those.
    fn readers(&self) -> (Vec<String>, Vec<Client>) {
        let clients = (FIRST_READER..).take(self.targets.len()).map(|process| Client::new(self, process));
        let named = clients.map(|client| (client.session.target().name.clone(), client));
        named.filter(|(name, _)| self.members().has(name)).unzip()
    }

    fn next_value(&self) -> i64 {
        let mut shared = self.shared.lock();
        shared.last_value += 1;
        while shared.earlier_rows.has_taken(shared.last_value) {
            shared.last_value += 1;
        }
        shared.last_value
    }

    fn count(&self) -> u64 {
        let mut shared = self.shared.lock();
        shared.counter += 1;
        shared.counter
    }
}

/// A request of the set-up, the background or the final reads has failed.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
pub struct RequestFailed(crate::protocol::Failure);
