//! The sockets of Linux, the network between machines, and what can go wrong with it. `docs/programs.md` says what is
//! modelled and where it differs from Linux.
//!
//! | module | what it holds |
//! |---|---|
//! | `descriptor` | the system calls: [`Descriptor`] |
//! | `opening`, `stream`, `listener`, `datagram` | the usual sequences of them, and handles that wait |
//! | `address`, `settings`, `readiness` | addresses, options and readiness: plain data |
//! | `endpoint`, `inbox`, `mailbox` | the kernel's side of a socket, and its receive buffers |
//! | `hosts`, `ports` | names, routes, `bind`, and which socket a packet is for |
//! | `neighbours` | separate networks, and machines that share their ports |
//! | `dial`, `tcp`, `keep_alive` | TCP's handshake, its streams, its probes |
//! | `connection`, `wire`, `reset` | how segments travel, are held, sent again, given up and refused |
//! | `udp`, `unix`, `unix_datagram` | the other protocols |
//! | `agenda`, `worker` | what kernels do by themselves, and the task that does it |
//! | [`link`], `link_state` | what a link can be told to do, and what becomes of one packet on it |
//! | `links` | injections: degraded and cut links, clogs, resets, forgotten connections |
//! | `request`, `call`, `middlebox` | what a request is called, which call a fault hits, and what becomes of it |
//! | `tap` | every write, for whoever understands its protocol |
//! | `lookups` | name lookups that fail |
//! | `silence` | what peers notice of a machine that stops |
//! | `listing` | a machine's sockets, as `ss` lists them |
//! | `noting` | what is noted of faults of calls, of datagrams and of late arrivals, where events are kept |

mod address;
mod agenda;
mod call;
mod connection;
mod datagram;
mod descriptor;
mod dial;
mod endpoint;
mod hosts;
mod inbox;
mod keep_alive;
pub mod link;
mod link_state;
mod links;
mod listener;
mod listing;
mod lookups;
mod mailbox;
mod middlebox;
mod name_server;
mod neighbours;
mod noting;
mod opening;
mod ports;
mod readiness;
mod request;
mod reset;
mod settings;
mod silence;
mod status;
mod stream;
#[doc(hidden)]
pub mod tap;
mod tcp;
mod udp;
mod unix;
mod unix_datagram;
mod wire;
mod worker;

use super::injection::{Bites, Injection};
use super::machine::MachineId;
use super::rng::{Purpose, Rng};
use address::{Claim, Name};
use agenda::{Agenda, Job};
use call::{Trap, Write};
use connection::Connection;
use endpoint::{Endpoint, EndpointState};
use link_state::{Barrier, Delivery, Draws, LinkState};
use mailbox::Datagram;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

pub use address::{Address, Family, Kind};
pub use call::{Call, Mishap};
pub use datagram::Socket;
pub use descriptor::{Descriptor, Received};
pub use link::{Connects, Latency, Link};
pub use listener::Listener;
pub use listing::{ListedSocket, SocketState};
pub use mailbox::Envelope;
pub use readiness::{Direction, Readiness};
pub use request::request_name;
pub use settings::Settings;
pub use stream::Stream;
pub(crate) use worker::keep_working;

/// Bytes in flight and unread that a direction of a connection holds before its writer must wait, unless its
/// sockets ask for other buffers. Half of them are the sender's.
pub const WINDOW_BYTES: usize = 256 * 1024;
/// First ephemeral port, as on Linux.
const FIRST_EPHEMERAL_PORT: u16 = 32_768;
/// How long the end of a connection that closed first keeps its port.
const TIME_WAIT: Duration = Duration::from_secs(60);
/// From a machine to itself.
const LOOPBACK: Latency = Latency::Uniform { min: Duration::from_micros(10), max: Duration::from_micros(30) };
/// Streams of [`Purpose::Network`], one for each use.
const CALM: u32 = 0;
const FAULTS: u32 = 1;
const SHORT_IO: u32 = 2;

type LinkId = (MachineId, MachineId);

/// What is left of a connection at the end that closed first.
struct TimeWait {
    machine: MachineId,
    claim: Claim,
    until: Instant,
}

pub(crate) struct Net {
    draws: Draws,
    /// Draws how short reads and writes are.
    short_io: Rng,
    /// All open sockets, by machine and number.
    endpoints: BTreeMap<(MachineId, u64), Arc<Endpoint>>,
    next_endpoint: u64,
    /// Bound sockets, in the order in which they were bound.
    names: BTreeMap<(MachineId, Name), Vec<Arc<Endpoint>>>,
    /// By connection and end.
    time_wait: BTreeMap<(u64, usize), TimeWait>,
    /// The keys of those, and of some that are gone, by machine and port.
    time_wait_ports: BTreeSet<(MachineId, u16, (u64, usize))>,
    /// Number of those at which the expired ones are looked for.
    expire_at: usize,
    agenda: Agenda,
    /// Links with which something is wrong: none, most of the time.
    link_states: BTreeMap<LinkId, LinkState>,
    connections: BTreeMap<u64, Weak<Connection>>,
    /// Number of connections at which those that are gone are looked for.
    sweep_at: usize,
    next_connection: u64,
    next_port: BTreeMap<MachineId, u16>,
    /// Handshakes that wait for a clog to end.
    clogged: Vec<Job>,
    /// Datagrams in clogs.
    clogged_datagrams: BTreeMap<LinkId, Vec<Datagram>>,
    /// When the last datagram on a way arrives, so that none overtakes it by chance.
    last_datagrams: BTreeMap<LinkId, Instant>,
    traps: BTreeMap<Injection, Trap>,
    tap: Option<tap::Tap>,
    /// The last write to a connection between two machines, if it got on its way.
    last_write: Option<Write>,
    failing_lookups: BTreeMap<Injection, MachineId>,
}

impl Net {
    pub(crate) fn new(seed: u64, latency: Latency) -> Self {
        let stream = |number| Rng::numbered(seed, Purpose::Network, number);
        Net {
            draws: Draws { calm: stream(CALM), faults: stream(FAULTS), latency },
            short_io: stream(SHORT_IO),
            endpoints: BTreeMap::new(),
            next_endpoint: 1,
            names: BTreeMap::new(),
            time_wait: BTreeMap::new(),
            time_wait_ports: BTreeSet::new(),
            expire_at: 64,
            agenda: Agenda::default(),
            link_states: BTreeMap::new(),
            connections: BTreeMap::new(),
            sweep_at: 64,
            next_connection: 1,
            next_port: BTreeMap::new(),
            clogged: Vec::new(),
            clogged_datagrams: BTreeMap::new(),
            last_datagrams: BTreeMap::new(),
            traps: BTreeMap::new(),
            tap: None,
            last_write: None,
            failing_lookups: BTreeMap::new(),
        }
    }

    /// Latencies and the like come from another seed now.
    pub(crate) fn draw_from(&mut self, seed: u64) {
        let stream = |number| Rng::numbered(seed, Purpose::Network, number);
        (self.draws.calm, self.draws.faults, self.short_io) =
            (stream(CALM), stream(FAULTS), stream(SHORT_IO));
    }

    /// That of the links without one of their own.
    pub(crate) fn set_usual_latency(&mut self, latency: Latency) {
        self.draws.latency = latency;
    }

    /// What stands across a way.
    fn barrier(&self, way: LinkId) -> Option<Barrier> {
        if way.0 == way.1 { None } else { self.link_states.get(&way)?.barrier() }
    }

    /// True if what is sent on a way is lost.
    fn is_cut(&self, way: LinkId) -> bool {
        self.barrier(way) == Some(Barrier::Cut)
    }

    fn link_state(&mut self, way: LinkId) -> Option<&mut LinkState> {
        if way.0 == way.1 { None } else { self.link_states.get_mut(&way) }
    }

    fn calm_latency(&mut self, way: LinkId) -> Duration {
        let latency = if way.0 == way.1 { LOOPBACK } else { self.draws.latency };
        latency.draw(&mut self.draws.calm)
    }

    /// What becomes of a segment that is sent, again if need be, for `limit` at most.
    fn segment(
        &mut self,
        bites: &mut Bites,
        way: LinkId,
        now: Instant,
        bytes: usize,
        limit: Duration,
    ) -> Delivery {
        if way.0 != way.1
            && let Some(link_state) = self.link_states.get_mut(&way)
        {
            return link_state.segment(&mut self.draws, bites, now, bytes, limit);
        }
        Delivery::Arrives { after: self.calm_latency(way), waited: Duration::ZERO }
    }

    /// How long a packet is under way that is sent once and waits in no clog; `None` if it is lost.
    fn lone_packet(
        &mut self,
        bites: &mut Bites,
        way: LinkId,
        now: Instant,
        bytes: usize,
    ) -> Option<Duration> {
        match self.link_state(way).and_then(|link_state| link_state.meet_barrier(bites)) {
            Some(_) => None,
            None => self.packet(bites, way, now, bytes),
        }
    }

    /// How long a packet is under way that is sent once, past all barriers; `None` if it is lost.
    fn packet(&mut self, bites: &mut Bites, way: LinkId, now: Instant, bytes: usize) -> Option<Duration> {
        if way.0 != way.1
            && let Some(link_state) = self.link_states.get_mut(&way)
        {
            return link_state.once(&mut self.draws, bites, now, Duration::ZERO, bytes);
        }
        Some(self.calm_latency(way))
    }

    fn add_connection(&mut self, id: u64, connection: &Arc<Connection>) {
        if self.connections.len() >= self.sweep_at {
            self.connections.retain(|_, connection| connection.strong_count() > 0);
            self.sweep_at = 64.max(2 * self.connections.len());
        }
        self.connections.insert(id, Arc::downgrade(connection));
    }

    fn number_connection(&mut self) -> u64 {
        let id = self.next_connection;
        self.next_connection += 1;
        id
    }

    fn add_time_wait(&mut self, end: (u64, usize), left: TimeWait, now: Instant) {
        if self.time_wait_ports.len() >= self.expire_at {
            self.time_wait.retain(|_, left| left.until > now);
            self.time_wait_ports.retain(|(.., end)| self.time_wait.contains_key(end));
            self.expire_at = 64.max(2 * self.time_wait.len());
        }
        self.time_wait_ports.insert((left.machine, left.claim.address.port(), end));
        self.time_wait.insert(end, left);
    }

    fn time_waits_on(&self, machine: MachineId, port: u16) -> impl Iterator<Item = &TimeWait> {
        let ends = self.time_wait_ports.range((machine, port, (0, 0))..=(machine, port, (u64::MAX, 1)));
        ends.filter_map(|(.., end)| self.time_wait.get(end))
    }

    fn new_endpoint(&mut self, machine: MachineId, family: Family, kind: Kind) -> Arc<Endpoint> {
        let endpoint = Arc::new(Endpoint::new(self.next_endpoint, machine, family, kind));
        self.next_endpoint += 1;
        self.endpoints.insert((machine, endpoint.id), endpoint.clone());
        endpoint
    }

    fn remove_endpoint(&mut self, endpoint: &Arc<Endpoint>, state: &mut EndpointState) {
        self.rename(endpoint, state, None);
        self.endpoints.remove(&(endpoint.machine, endpoint.id));
    }

    fn endpoints_of(&self, machine: MachineId) -> impl Iterator<Item = &Arc<Endpoint>> {
        self.endpoints.range((machine, 0)..=(machine, u64::MAX)).map(|(_, endpoint)| endpoint)
    }

    /// The sockets that are bound to a name.
    fn named(&self, machine: MachineId, name: Name) -> &[Arc<Endpoint>] {
        self.names.get(&(machine, name)).map_or(&[], Vec::as_slice)
    }

    /// The sockets that hold a port, or have held it.
    fn on_port(&self, machine: MachineId, kind: Kind, port: u16) -> impl Iterator<Item = &Arc<Endpoint>> {
        let accepted = (machine, Name::Accepted(port, 0))..=(machine, Name::Accepted(port, u64::MAX));
        let accepted = (kind == Kind::Stream).then(|| self.names.range(accepted)).into_iter().flatten();
        self.named(machine, Name::Port(kind, port)).iter().chain(accepted.flat_map(|(_, sockets)| sockets))
    }

    /// Files a socket under another name, or under none.
    fn rename(&mut self, endpoint: &Arc<Endpoint>, state: &mut EndpointState, name: Option<Name>) {
        if let Some(old) = std::mem::replace(&mut state.name, name.clone())
            && let Entry::Occupied(mut sharers) = self.names.entry((endpoint.machine, old))
        {
            sharers.get_mut().retain(|sharer| sharer.id != endpoint.id);
            if sharers.get().is_empty() {
                sharers.remove();
            }
        }
        if let Some(name) = name {
            self.names.entry((endpoint.machine, name)).or_default().push(endpoint.clone());
        }
    }

    /// The next port that no socket is bound to.
    fn ephemeral_port(&mut self, machine: MachineId, kind: Kind) -> Option<u16> {
        let next = self.next_port.entry(machine).or_insert(FIRST_EPHEMERAL_PORT);
        let mut ports = (FIRST_EPHEMERAL_PORT..=u16::MAX)
            .map(|_| std::mem::replace(next, next.checked_add(1).unwrap_or(FIRST_EPHEMERAL_PORT)));
        ports.find(|port| !self.names.contains_key(&(machine, Name::Port(kind, *port))))
    }
}
