//! What trials need of a simulation. Machines go by their indices.

use crate::scene::{Fault, InjectionPoint, Request};
use reports::record::Frame;
use seedstorm_load::walk::{Reply, Step, Walk};
use seedstorm_protocols::trace::{Account, Event, Trace};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Where a flow keeps its data. It has no `Debug`: it may hold passwords.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreLocations {
    /// One for each store that the flow uses.
    pub accounts: Vec<Account>,
    /// The databases of SQLite, each with its machine.
    pub sqlite: BTreeSet<(usize, String)>,
    /// The machines that were spoken to as stores.
    pub machines: BTreeSet<usize>,
    /// Those of them that the flow only reads.
    pub replicas: BTreeSet<usize>,
}

/// Something that holds data, or a cache of data.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Asset {
    /// A table or a collection, on a machine.
    Table(usize, String),
    /// The keys of a pattern.
    Keys(usize, String),
    /// A file that is none of SQLite's.
    File(usize, String),
}

/// What one store holds.
pub struct Dumped {
    /// Where it runs.
    pub machine: usize,
    /// Its tables are patterns of keys.
    pub has_keys: bool,
    /// The name and the rows of each table, or why there are none.
    pub tables: Result<Vec<(String, Vec<String>)>, String>,
}

/// A request of HTTP between an external machine and another. It has no `Debug`: it may hold secrets.
#[derive(Clone)]
pub struct Call {
    /// That of the caller, and the other.
    pub machines: [usize; 2],
    /// Where that listens.
    pub port: u16,
    /// As it was sent.
    pub bytes: Vec<u8>,
}

/// An event of a scene at which the stack of its program is wanted.
#[derive(Clone)]
pub struct Sample {
    /// It is the first like `event` from this place on.
    pub place: usize,
    /// As an earlier fork has heard it.
    pub event: Event,
    /// The event is made to fail, for the traceback that the program then prints. If not, its runtime is asked.
    pub provokes: bool,
}

/// The frames of the application, the innermost first, each with whether it is in a package that was installed.
pub type Stack = Vec<(Frame, bool)>;

/// One of several processes that accept from the same socket, by its machine and its id.
pub type Worker = (usize, i32);

/// By machine, how many things its programs hold of each kind that can run out, such as `connections`.
pub type Stocks = BTreeMap<(usize, String), u64>;

/// A running system that can be copied, overheard and broken.
#[allow(async_fn_in_trait, reason = "a simulation has one thread, so no future needs to be `Send`")]
pub trait Lab {
    /// Why a run cannot go on.
    type Halt;

    /// The steps of the flow.
    fn steps(&self) -> &[Step];
    /// Whether they were recorded, with pauses that a replay cuts short.
    fn is_recorded(&self) -> bool;
    /// How long the system may take to serve again.
    fn recovery(&self) -> Duration;
    /// What the system file calls the machines.
    fn machines(&self) -> &[String];
    /// The machines of the application that have another like them. There are none if a job prepares the stores.
    fn replicas(&self) -> BTreeSet<usize>;
    /// The names of the steps that the file calls callbacks.
    fn callbacks(&self) -> &[String];
    /// The user's name and password, each with that of a second user, as far as the file has them.
    fn second_account(&self) -> Vec<(String, String)>;
    /// The text without secrets.
    fn hide(&self, text: &str) -> String;
    /// The text with paths as the user knows them. It is not for what a case or a `[[known]]` entry may hold.
    fn with_plain_paths(&self, text: &str) -> String {
        text.to_owned()
    }
    /// The time of the simulation.
    fn now_ns(&self) -> u64;
    /// The time of its calendar.
    fn date_ms(&self) -> u64;
    /// The system calls of all machines so far.
    fn calls(&self) -> u64;
    /// The syncs of files on all machines that are not external, so far.
    fn syncs(&self) -> u64;

    /// Plays in a copy of the system, which is then dropped. `None` if a program has ended there, or the copy has.
    ///
    /// # Errors
    /// If no copy can be made on this host.
    async fn fork<T: Serialize + DeserializeOwned>(
        &self,
        play: impl Future<Output = T>,
    ) -> Result<Option<T>, String>;
    /// Plays a scene in a copy, up to an event. It is empty if the program does not show its stack.
    async fn stack_at(&self, sample: Sample, play: impl Future<Output = ()>) -> Stack;
    /// What an experiment has shown, if another run has [noted](Lab::note) that at the same moment.
    fn recall<T: DeserializeOwned>(&self, experiment: &impl Serialize) -> Option<T>;
    /// Keeps what an experiment has shown in which no program has started. It may be forgotten at any time.
    fn note(&self, experiment: &impl Serialize, seen: &impl Serialize);
    /// `None` if the step lacks a value, or has a condition that does not hold.
    async fn send(&self, request: &Request, walk: &mut Walk) -> Option<Reply>;
    /// From now on, a WebSocket that is opened anew first gets those of these steps that belong to its session.
    fn set_openings(&self, steps: &BTreeSet<usize>);
    /// Closes all WebSockets. The next message of a session opens another.
    async fn close_the_sockets(&self);
    /// Opens those of the first user that the visit has open before this step.
    async fn open_the_sockets(&self, step: usize, walk: &Walk);

    /// Gives access to what has been heard.
    fn with_trace<T>(&self, look: impl FnOnce(&mut Trace) -> T) -> T;
    /// From now on, the fault waits for this statement.
    fn set_trap(&self, trap: Option<(InjectionPoint, Fault)>);
    /// The place among the events of the statement that the trap has caught.
    fn caught(&self) -> Option<usize>;
    /// Whether a server of the application has a connection that it has not accepted.
    fn has_a_backlog(&self) -> bool;
    /// Ends a hold or an outage.
    fn release(&self);
    /// Holds all that these machines send, unless they serve the user, and lets go of what was held so far. `None` stands
    /// for all of the application.
    fn mute(&self, machines: Option<&[usize]>);
    /// Lets go of the statements and calls that this has held. From now on it holds all further ones, or none.
    fn hold_calls(&self, holds: bool);
    /// For this time, a thread that has begun to wait for a lock in memory since then gets it as soon as it is free.
    fn make_locks_fair(&self, machine: usize, since_ns: u64, time: Duration);
    /// The workers of the application that have accepted their socket's first connection since the last call, and those
    /// of its second.
    fn take_workers(&self) -> [Vec<Worker>; 2];
    /// From now on, a request that overlaps with no other goes to the workers that have served the last one, unless it names
    /// others.
    fn keep_to_the_usual_workers(&self);
    /// When the trap has kept a call from a server that is silent or absent.
    fn attempts(&self) -> Vec<u64>;
    /// Those of the application.
    fn stocks(&self) -> Stocks;
    /// The last callback before the trap was sprung.
    fn callback(&self) -> Option<Call>;
    /// The first call to an external machine of each shape.
    fn calls_out(&self) -> Vec<Call>;
    /// Makes a call from its machine, and gives the beginning of its reply.
    async fn call(&self, call: Call) -> Vec<u8>;

    /// From now on, the world draws from a seed that differs by `salt`.
    fn reseed(&self, salt: u64);
    /// From now on, no program reuses the work of an earlier start, and so its random numbers.
    fn start_afresh(&self);
    /// Lets time pass at once.
    fn let_pass(&self, time: Duration);
    /// If time passes right now, children wake before their parents. A parent would take them for dead otherwise.
    fn spare_watchdogs(&self);
    /// Stops or resumes all programs of a machine, as `SIGSTOP` and `SIGCONT` do.
    fn set_paused(&self, machine: usize, is_paused: bool);
    /// Kills the machine that is about to do this.
    fn kill(&self, event: &Event);
    /// All machines lose power. An external one does only if it shares a volume with them, and starts again at once.
    fn cut_power(&self);
    /// The replicas hear nothing from the other stores until what this gives is called.
    fn lag_replicas(&self) -> impl FnOnce();
    /// Starts what is down, the stores first. True if the application was started, which is dear and may be left out.
    async fn start(&self, with_the_application: bool) -> Result<bool, Self::Halt>;
    /// Empties all disks, and starts one machine after the other. If it `may_overtake`, a replica does not wait for one
    /// that is held.
    async fn start_anew(&self, may_overtake: bool) -> Result<(), Self::Halt>;
    /// Stops the application in an orderly way, and leaves it down. Its stores may be restarted too.
    async fn stop(&self, with_stores: bool) -> Result<(), Self::Halt>;
    /// The same for one machine.
    async fn stop_one(&self, machine: usize);
    /// By machine, how often its program was started.
    fn starts(&self) -> BTreeMap<usize, u64>;

    /// Whether a file is a database of SQLite.
    async fn is_sqlite(&self, machine: usize, path: &str) -> bool;
    /// Logs in to the stores that are not open yet. True if all of each can be read.
    async fn open(&self, stores: &StoreLocations) -> bool;
    /// All that the open stores hold.
    async fn dump(&self) -> Vec<Dumped>;
    /// The paths of a machine's files, and the length and a hash of those that are `wanted`.
    fn files(&self, machine: usize, wanted: impl Fn(&str) -> bool) -> BTreeMap<String, Option<(u64, u64)>>;
    /// The machines of the open stores that have neither routines nor views.
    async fn stores_without_routines(&self) -> BTreeSet<usize>;
    /// The machine, the table and the column of each id that [`Self::burn_ids`] might not advance: the keys of
    /// SQLite, each `AUTO_INCREMENT`, and the columns of PostgreSQL whose sequences the account may not use.
    async fn declared_ids(&self) -> BTreeSet<(usize, String, String)>;
    /// The machine of each foreign key in the open stores, with its table, its column, and those that it refers to.
    async fn foreign_keys(&self) -> BTreeSet<(usize, [String; 4])>;
    /// Advances the counters of ids in the open stores, as inserts do that are rolled back.
    async fn burn_ids(&self);
    /// Deletes keys, a file, or the rows of a table in a server of SQL.
    async fn lose(&self, asset: &Asset);
}
