//! All connections and files of a system as one list of typed events. Machines go by their indices.

use crate::http::idempotency_key;
use crate::pattern::without_numbers;
use crate::{Dialogue, Login, Protocol, Pushed, ServerError, Statement};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A store that has been asked within this time may be the one that changes a file on its machine.
const SERVING_NS: u64 = 100_000_000;

/// A start that says more than this is not like any request.
const MOST_SHAPES: usize = 200;

/// How the shape of an event begins that reads a file.
#[doc(hidden)]
pub const FILE_READ: &str = "read ";

/// Where a server listens.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Listener {
    /// A port of TCP.
    Port(u16),
    /// A Unix socket.
    Path(String),
}

/// Whom an event is with.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Peer {
    /// A server on a machine.
    Server(usize, Listener),
    /// A file on the actor's own machine.
    File(String),
}

/// What an actor does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Act {
    /// It sends a statement or a call.
    Send,
    /// It gets a message from a channel or a queue.
    Receive,
    /// It writes to a file.
    Write,
    /// It syncs a file or a directory.
    Sync,
    /// It renames a file.
    Rename,
    /// It changes the disk in another way.
    Change,
    /// It tries to take the write lock of a database of SQLite. Where reads of files are heard, those are of this kind too.
    Lock,
    /// It is an `external` machine, and calls the application over HTTP.
    Callback,
}

/// What an actor has most likely reacted to. No thread is followed, so this goes by time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cause {
    /// A request of the user, which has not been answered yet.
    Request,
    /// The message at this place among the events.
    Delivery(usize),
    /// Nothing that was heard, such as a timer.
    Unknown,
}

/// What has passed over a connection from one event up to its next.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Traffic {
    /// Without those that only begin or end a transaction.
    pub statements: u64,
    /// Those that PostgreSQL has returned.
    pub rows: u64,
    /// The client's writes that follow a reply.
    pub round_trips: u64,
    /// In both directions.
    pub bytes: u64,
}

/// A statement, a call, a delivery, or a change of a file.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Event {
    /// When it happens.
    pub at_ns: u64,
    /// The machine of the program that acts.
    pub actor: usize,
    /// What it does.
    pub act: Act,
    /// Why.
    pub cause: Cause,
    /// To whom, or to what.
    pub peer: Peer,
    /// Its connection, or 0 for a file.
    pub connection: u64,
    /// Its shape, its transaction, and what it reads and writes. A delivery reads its channel.
    pub statement: Statement,
    /// The peer is an `external` machine.
    pub is_external: bool,
    /// Calls to an external machine with the same key have one effect.
    pub idempotency_key: Option<String>,
    /// The store has refused it.
    pub error: Option<ServerError>,
    /// A fault has kept it from arriving.
    pub is_lost: bool,
    /// What it has cost.
    #[serde(default)]
    pub traffic: Traffic,
}

impl Event {
    /// One line without values, equal from run to run.
    pub fn shape(&self) -> &str {
        &self.statement.shape
    }

    /// Whether it only begins to read a file.
    #[doc(hidden)]
    pub fn is_a_file_read(&self) -> bool {
        self.act == Act::Lock && self.shape().starts_with(FILE_READ)
    }

    /// The path of the file that it changes.
    pub fn file(&self) -> Option<&str> {
        if let Peer::File(path) = &self.peer { Some(path) } else { None }
    }
}

/// One write to a connection.
pub struct Write<'a> {
    /// When it happens.
    pub at_ns: u64,
    /// No other connection has this number.
    pub connection: u64,
    /// The client's machine, and the server's.
    pub machines: [usize; 2],
    /// Where the server listens, if the write is the client's.
    pub dialed: Option<Listener>,
    /// The server's machine is `external`.
    pub is_external: bool,
    /// With any secrets in them.
    pub bytes: &'a [u8],
}

/// A login at a store, by the machine that uses it. It has no `Debug`: it may hold a password.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Account {
    /// The store's machine.
    pub machine: usize,
    /// Where the store listens.
    pub listener: Listener,
    /// A client on the store's own machine uses it, and no other may be let in.
    pub is_local: bool,
    /// Who logs in.
    pub login: Login,
}

/// Turns writes and changes of files into events.
#[derive(Default)]
pub struct Trace {
    /// Those since the last call of [`Trace::take`]. None are kept before the first.
    pub events: Vec<Event>,
    /// Those with which statements have been sent.
    pub accounts: BTreeSet<Account>,
    /// The machines that have been spoken to as stores.
    pub store_machines: BTreeSet<usize>,
    /// The machines on which the application runs, whether or not a store does too.
    pub shared_machines: BTreeSet<usize>,
    /// The shapes of what has been sent to servers before the first call of [`Trace::take`].
    pub said_at_start: BTreeSet<String>,
    /// The first event of each of those shapes.
    events_at_start: Vec<Event>,
    /// By external machine, what precedes the values by which that was seen to know a repeated call.
    pub key_names: BTreeMap<usize, Vec<String>>,
    /// By connection, with where its server listens.
    dialogues: BTreeMap<u64, (Dialogue, Option<Listener>)>,
    /// By machine, the connection over which a store there was last spoken to, and when.
    last_asked: BTreeMap<usize, (u64, u64)>,
    /// By machine, the place of its last delivery since a request was sent.
    deliveries: BTreeMap<usize, usize>,
    /// By connection, the place of its last statement.
    last_sent: BTreeMap<u64, usize>,
    open_requests: usize,
    is_listening: bool,
}

impl Trace {
    /// Begins a new list of events, and gives the one so far.
    pub fn take(&mut self) -> Vec<Event> {
        self.is_listening = true;
        self.last_sent.clear();
        self.deliveries.clear();
        std::mem::take(&mut self.events)
    }

    /// One event for each shape in [`Trace::said_at_start`]. `None` if the start has sent too many to keep them all.
    #[doc(hidden)]
    pub fn events_at_start(&self) -> Option<&[Event]> {
        (self.events_at_start.len() < MOST_SHAPES).then_some(&self.events_at_start)
    }

    /// The user sends a request.
    pub fn begin_a_request(&mut self) {
        self.open_requests += 1;
        self.deliveries.clear();
    }

    /// The user has an answer, or has given up.
    pub fn end_a_request(&mut self) {
        self.open_requests = self.open_requests.saturating_sub(1);
    }

    /// Whether the user waits for an answer.
    pub fn is_in_a_request(&self) -> bool {
        self.open_requests > 0
    }

    /// Whether the client on a connection waits for a reply.
    #[doc(hidden)]
    pub fn awaits_a_reply(&self, connection: u64) -> bool {
        self.dialogues.get(&connection).is_some_and(|(dialogue, _)| dialogue.awaits_a_reply())
    }

    /// For a write on a connection that an `external` machine has made. True if it has become the last event.
    pub fn hear_callback(&mut self, write: &Write<'_>) -> bool {
        let Write { at_ns, connection, machines: [from, to], bytes, .. } = *write;
        let (dialogue, _) = self.dialogues.entry(connection).or_default();
        let Some(dialed) = &write.dialed else { return (dialogue.received(bytes), false).1 };
        let call = dialogue.sent(bytes).filter(|it| !it.writes.is_empty());
        call.filter(|_| dialogue.protocol() == Some(Protocol::Http)).is_some_and(
            |Statement { shape, .. }| {
                // What it changes, the application's own statements say.
                let statement = Statement { shape, ..Statement::default() };
                let event =
                    self.event((from, at_ns), Act::Callback, Peer::Server(to, dialed.clone()), statement);
                self.note(Event { connection, ..event })
            },
        )
    }

    /// True if the client's write has become the last event.
    pub fn hear_write(&mut self, write: &Write<'_>) -> bool {
        let begins_a_trip = write.dialed.is_some()
            && self.dialogues.get(&write.connection).is_none_or(|it| !it.0.awaits_a_reply());
        let is_an_event = self.decode(write);
        self.last_sent.extend(is_an_event.then(|| (write.connection, self.events.len() - 1)));
        let [statements, rows] =
            self.dialogues.get_mut(&write.connection).map_or([0; 2], |it| it.0.take_counts());
        if let Some(Event { traffic, .. }) = self.last_on(write.connection) {
            traffic.statements += statements;
            traffic.rows += rows;
            traffic.round_trips += u64::from(begins_a_trip);
            traffic.bytes += write.bytes.len() as u64;
        }
        is_an_event
    }

    fn decode(&mut self, write: &Write<'_>) -> bool {
        let Write { at_ns, connection, machines: [from, to], is_external, bytes, .. } = *write;
        let (dialogue, listener) = self.dialogues.entry(connection).or_default();
        let Some(dialed) = &write.dialed else {
            let (pushed, listener) = (dialogue.received(bytes), listener.clone());
            pushed.into_iter().for_each(|it| self.hear_pushed(write, listener.clone(), it));
            return false;
        };
        listener.get_or_insert_with(|| dialed.clone());
        let (statement, login) = (dialogue.sent(bytes), dialogue.login().cloned());
        self.last_asked.extend(login.as_ref().map(|_| (to, (connection, at_ns))));
        // Programs pass all sorts of things to each other over Unix sockets.
        let statement = statement.filter(|it| !it.is_opaque || matches!(dialed, Listener::Port(_)));
        let Some(statement) = statement else {
            // A body may come apart from its head.
            if let Some((key, call)) = self.key_in(write).zip(self.last_on(connection)) {
                call.idempotency_key.get_or_insert(key);
            }
            return false;
        };
        if let Some(login) = login {
            self.store_machines.insert(to);
            let is_aimless = statement.reads.is_empty() && statement.writes.is_empty();
            // One store follows another.
            if from != to && self.is_only_a_store(from) && is_aimless {
                return false;
            }
            self.accounts.insert(Account {
                machine: to,
                listener: dialed.clone(),
                is_local: from == to,
                login,
            });
        }
        let event = self.event((from, at_ns), Act::Send, Peer::Server(to, dialed.clone()), statement);
        let idempotency_key = self.key_in(write);
        self.note(Event { connection, is_external, idempotency_key, ..event })
    }

    fn key_in(&self, write: &Write<'_>) -> Option<String> {
        let learned = self.key_names.get(&write.machines[1]).map_or(&[][..], Vec::as_slice);
        write.is_external.then(|| idempotency_key(write.bytes, learned)).flatten()
    }

    fn hear_pushed(&mut self, write: &Write<'_>, listener: Option<Listener>, pushed: Pushed) {
        let Write { at_ns, connection, machines: [client, server], is_external, .. } = *write;
        match (pushed, listener) {
            (Pushed::Error(error), _) => {
                self.last_on(connection).into_iter().for_each(|it| _ = it.error.get_or_insert(error.clone()))
            }
            (Pushed::Delivery(source), Some(listener)) => {
                let shape = format!("a message from {source}");
                let statement = Statement { shape, reads: vec![source], ..Statement::default() };
                let event =
                    self.event((client, at_ns), Act::Receive, Peer::Server(server, listener), statement);
                if self.note(Event { connection, is_external, ..event }) {
                    self.deliveries.insert(client, self.events.len() - 1);
                }
            }
            (Pushed::Delivery(_), None) => {}
        }
    }

    /// True if the change has become the last event. What a store does to its own files is its business.
    pub fn hear_change(&mut self, place: (usize, u64), act: Act, path: &str) -> bool {
        self.hear_of_a_file(place, act, &format!("{act:?} ").to_lowercase(), path)
    }

    /// The same for the beginning of a read.
    #[doc(hidden)]
    pub fn hear_file_read(&mut self, place: (usize, u64), path: &str) -> bool {
        self.hear_of_a_file(place, Act::Lock, FILE_READ, path)
    }

    fn hear_of_a_file(&mut self, (actor, at_ns): (usize, u64), act: Act, verb: &str, path: &str) -> bool {
        let is_serving = self.last_asked.get(&actor).is_some_and(|(connection, asked_ns)| {
            at_ns - asked_ns < SERVING_NS && self.awaits_a_reply(*connection)
        });
        if !self.is_listening || is_serving || self.is_only_a_store(actor) {
            return false;
        }
        let shape = format!("{verb}{}", without_numbers(path));
        let is_first_write = self.events.last().is_none_or(|last| last.shape() != shape);
        let statement = Statement { shape, is_first_write, ..Statement::default() };
        self.note(self.event((actor, at_ns), act, Peer::File(path.to_owned()), statement))
    }

    fn is_only_a_store(&self, machine: usize) -> bool {
        self.store_machines.contains(&machine) && !self.shared_machines.contains(&machine)
    }

    fn last_on(&mut self, connection: u64) -> Option<&mut Event> {
        self.events.get_mut(*self.last_sent.get(&connection)?)
    }

    fn event(&self, (actor, at_ns): (usize, u64), act: Act, peer: Peer, statement: Statement) -> Event {
        let cause = match self.deliveries.get(&actor) {
            Some(place) => Cause::Delivery(*place),
            None if self.open_requests > 0 => Cause::Request,
            None => Cause::Unknown,
        };
        let (connection, is_external, idempotency_key, error, is_lost, traffic) = Default::default();
        Event {
            at_ns,
            actor,
            act,
            cause,
            peer,
            connection,
            statement,
            is_external,
            idempotency_key,
            error,
            is_lost,
            traffic,
        }
    }

    fn note(&mut self, event: Event) -> bool {
        if self.is_listening {
            self.events.push(event);
        } else if event.act == Act::Send
            && self.said_at_start.len() < MOST_SHAPES
            && self.said_at_start.insert(event.statement.shape.clone())
        {
            self.events_at_start.push(event);
        }
        self.is_listening
    }
}
