//! Hears what programs say to their stores and to each other, and lets one of those statements go wrong.

use crate::system::System;
use parking_lot::Mutex;
use rt::sim::World;
use rt::sim::machine::MachineId;
use rt::sim::net::tap::{Dialed, Fate};
use seedstorm::guest;
use seedstorm::guest::tap::ReadFate;
use seedstorm::guest::threads::caller::{self, Order};
use seedstorm::plan::model::Deed;
use seedstorm_protocols::sqlite;
use seedstorm_protocols::trace::{Act, Event, FILE_READ, Listener, Peer, Trace, Write};
use seedstorm_trials::{Call, Fault, InjectionPoint, Sample};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, Weak};

/// A program that tries again and again gets through after this.
const OUTAGE_NS: u64 = 3_000_000_000;
const MOST_CALLS: usize = 16;

#[derive(Default)]
pub(super) struct Wiretap {
    pub(super) trace: Trace,
    pub(super) trap: Option<(InjectionPoint, Fault)>,
    /// The place among the events of the statement that the trap has caught.
    pub(super) caught: Option<usize>,
    /// The event whose stack is wanted, and whether its scene has begun.
    pub(super) sample: Option<(Sample, bool)>,
    pub(super) sampled_machine: Option<MachineId>,
    /// Keeps a thread from changing or reading its file.
    hold: Option<Arc<()>>,
    /// The machine and the thread that find their lock taken. A thread that is held there would keep all others of its
    /// process out, since SQLite has a mutex around the call.
    locked_out: Option<(usize, i32)>,
    /// The server that is away, and until when.
    outage: Option<(Peer, u64)>,
    /// The server that answers nothing.
    silence: Option<Peer>,
    /// When the machine of the injection point has called that, or the server that is away.
    pub(super) attempts: Vec<u64>,
    /// While all calls are held, the connections that have had one.
    held_calls: Option<BTreeSet<u64>>,
    /// The connection whose next reply is lost.
    loses_its_reply: Option<u64>,
    /// The machines whose writes are held unless they serve the user, and the connections that are held for that.
    muted: (Vec<usize>, BTreeSet<u64>),
    /// The machines that others have called, as a proxy calls the application.
    called: BTreeSet<usize>,
    /// The last callback before the trap was sprung, and the first call to an external machine of each shape.
    pub(super) calls: BTreeMap<Option<(usize, String)>, Call>,
    /// By connection, those of them that have not been answered yet.
    open_calls: BTreeMap<u64, Option<(usize, String)>>,
}

/// On the programs of `system`, from now on.
pub(super) fn install(world: &World, system: &Arc<System>, wiretap: &Arc<Mutex<Wiretap>>) {
    guest::workers::reset();
    wiretap.lock().trace.shared_machines = system.flows().flat_map(|load| load.targets.clone()).collect();
    let (own, tap) = (system.clone(), wiretap.clone());
    world.set_tap(Some(Arc::new(move |world, write| {
        let [Some(from), Some(to)] = write.machines.map(|id| index(world, &own, id)) else {
            return Fate::Pass;
        };
        let is_a_callback = own.machines[from].is_external;
        if is_a_callback && own.machines[to].is_external {
            return Fate::Pass;
        }
        let dialed = write.dialed.map(|it| match it {
            Dialed::Port(port) => Listener::Port(port),
            Dialed::Path(path) => Listener::Path(path.to_string_lossy().into_owned()),
        });
        let (at_ns, connection, is_external) =
            (world.now_ns(), write.connection, own.machines[to].is_external);
        let write =
            Write { at_ns, connection, machines: [from, to], dialed, is_external, bytes: write.bytes };
        tap.lock().hear_write(&write, is_a_callback)
    })));
    let (own, tap) = (system.clone(), wiretap.clone());
    guest::tap::set(Some(Box::new(move |id, deed, path| {
        place_of(&own, id).and_then(|place| tap.lock().hear_change(place, deed, path)).unwrap_or_default()
    })));
    let (own, tap) = (system.clone(), wiretap.clone());
    guest::tap::set_for_locks(Some(Box::new(move |id, thread, start, path| {
        sqlite::is_the_write_lock(start, path)
            && place_of(&own, id).is_some_and(|place| tap.lock().hear_lock(place, thread, &path()))
    })));
    let (own, tap) = (system.clone(), wiretap.clone());
    guest::tap::set_for_reads(Some(Box::new(move |id, thread, lock_start, path| {
        let is_wanted = tap.lock().waits_for_a_file_read() || tap.lock().locked_out.is_some();
        match is_wanted.then(|| place_of(&own, id)).flatten() {
            Some(place) => tap.lock().hear_file_read(place, thread, lock_start, &path()),
            None => ReadFate::Pass,
        }
    })));
}

fn index(world: &World, system: &System, id: MachineId) -> Option<usize> {
    let name = world.host(id).0;
    system.machines.iter().position(|it| it.name == name)
}

/// A machine that is not external, and the time.
fn place_of(system: &System, id: MachineId) -> Option<(usize, u64)> {
    let place = rt::sim::with_current(|world| Some((index(world, system, id)?, world.now_ns())))??;
    (!system.machines[place.0].is_external).then_some(place)
}

pub(super) fn remove(world: &World) {
    world.set_tap(None);
    guest::tap::set(None);
    guest::tap::set_for_locks(None);
    guest::tap::set_for_reads(None);
    guest::workers::reset();
}

impl Wiretap {
    /// A new trap has caught nothing yet.
    pub(super) fn set_trap(&mut self, trap: Option<(InjectionPoint, Fault)>) {
        if trap.is_some() {
            (self.caught, self.attempts) = (None, Vec::new());
        }
        self.trap = trap;
    }

    pub(super) fn hold_calls(&mut self, world: &World, holds: bool) {
        let held = std::mem::replace(&mut self.held_calls, holds.then(BTreeSet::new));
        held.into_iter().flatten().for_each(|connection| world.let_go(connection));
    }

    /// Notes a call in vain, unless another machine makes it than the one of the injection point.
    fn note_an_attempt(&mut self, write: &Write<'_>) {
        let aimed = self.caught.and_then(|it| self.trace.events.get(it));
        self.attempts.extend(aimed.filter(|it| it.actor == write.machines[0]).map(|_| write.at_ns));
    }

    /// Ends an outage, a silence or a hold.
    pub(super) fn release(&mut self, world: &World) {
        (self.outage, self.silence, self.hold, self.locked_out) = (None, None, None, None);
        let holds = |it: &&(InjectionPoint, Fault)| {
            matches!(
                it.1,
                Fault::Hold | Fault::Delay | Fault::Stall | Fault::Overlap | Fault::Stop | Fault::Start
            )
        };
        if let Some((place, _)) = self.caught.zip(self.trap.as_ref().filter(holds)) {
            world.let_go(self.trace.events[place].connection);
        }
    }

    pub(super) fn mute(&mut self, world: &World, machines: Vec<usize>) {
        let (_, held) = std::mem::replace(&mut self.muted, (machines, BTreeSet::new()));
        held.into_iter().for_each(|connection| world.let_go(connection));
    }

    /// Keeps the bytes of a call between an external machine and another, if they may be sent again.
    fn keep(&mut self, write: &Write<'_>, is_a_callback: bool, is_an_event: bool) {
        let Some(Listener::Port(port)) = write.dialed else {
            self.open_calls.remove(&write.connection);
            return;
        };
        if let Some(event) = self.trace.events.last().filter(|_| is_an_event) {
            let key = (!is_a_callback).then(|| (write.machines[1], event.shape().to_owned()));
            self.open_calls
                .retain(|connection, it| *connection != write.connection && (it.is_some() || key.is_some()));
            let is_wanted = match key {
                Some(_) => !self.calls.contains_key(&key) && self.calls.len() < MOST_CALLS,
                None => self.caught.is_none(),
            };
            if is_wanted {
                self.open_calls.insert(write.connection, key.clone());
                self.calls.insert(key, Call { machines: write.machines, port, bytes: Vec::new() });
            }
        }
        // A body may come apart from its head.
        if let Some(call) = self.open_calls.get(&write.connection).and_then(|key| self.calls.get_mut(key)) {
            call.bytes.extend(write.bytes);
        }
    }

    fn hear_write(&mut self, write: &Write<'_>, is_a_callback: bool) -> Fate {
        let server = write.dialed.clone().map(|listener| Peer::Server(write.machines[1], listener));
        let is_away = self
            .outage
            .as_ref()
            .is_some_and(|(away, until_ns)| Some(away) == server.as_ref() && write.at_ns < *until_ns);
        if is_away {
            self.note_an_attempt(write);
        }
        if is_away || server.is_none() && self.loses_its_reply == Some(write.connection) {
            return Fate::Break;
        }
        let is_an_event =
            if is_a_callback { self.trace.hear_callback(write) } else { self.trace.hear_write(write) };
        if is_a_callback || write.is_external {
            self.keep(write, is_a_callback, is_an_event);
        }
        let [from, to] = write.machines;
        self.called.extend((from != to).then_some(to));
        let serves = self.trace.is_in_a_request()
            && (self.trace.shared_machines.contains(&from) || self.called.contains(&from));
        // A delivery is an event too, and the statement to garble may be the next.
        if !is_an_event && self.sample.as_ref().is_some_and(|it| it.0.provokes && it.0.event.file().is_none())
        {
            self.attend_the_sample();
        }
        match is_an_event.then(|| self.spring()).flatten() {
            fault
                if fault == Some(Fault::Silence)
                    || is_an_event && server.is_some() && server == self.silence =>
            {
                self.silence = server;
                self.note_an_attempt(write);
                Fate::Hold
            }
            None if is_an_event && self.held_calls.is_some() => {
                self.held_calls.get_or_insert_default().insert(write.connection);
                Fate::Hold
            }
            None if server.is_some() && !serves && self.muted.0.contains(&from) => {
                self.muted.1.insert(write.connection);
                Fate::Hold
            }
            None | Some(Fault::Repeat | Fault::Watch) => Fate::Pass,
            Some(Fault::LostReply) => {
                self.loses_its_reply = Some(write.connection);
                Fate::Pass
            }
            Some(fault @ (Fault::Outage | Fault::Absence)) => {
                let until_ns = if fault == Fault::Outage { write.at_ns + OUTAGE_NS } else { u64::MAX };
                self.outage = server.map(|it| (it, until_ns));
                self.note_an_attempt(write);
                Fate::Break
            }
            Some(_) => Fate::Hold,
        }
    }

    fn hear_change(&mut self, place: (usize, u64), deed: Deed, path: &Path) -> Option<Weak<()>> {
        let act = match deed {
            Deed::Write => Act::Write,
            Deed::Sync => Act::Sync,
            Deed::Rename => Act::Rename,
            _ => Act::Change,
        };
        self.trace.hear_change(place, act, &path.to_string_lossy()).then(|| self.spring())??;
        Some(Arc::downgrade(self.hold.insert(Arc::default())))
    }

    /// Reads of files are many, so they are events only until the trap has caught the one that it waits for.
    fn waits_for_a_file_read(&self) -> bool {
        let is_a_read = |aim: &InjectionPoint| aim.then.as_ref().unwrap_or(&aim.shape).starts_with(FILE_READ);
        self.caught.is_none() && self.trap.as_ref().is_some_and(|(aim, _)| is_a_read(aim))
    }

    /// A read that follows a transaction is locked out, so that the other threads of its process can use the database.
    fn hear_file_read(
        &mut self,
        place: (usize, u64),
        thread: i32,
        lock_start: Option<u64>,
        path: &Path,
    ) -> ReadFate {
        let (path, own) = (path.to_string_lossy(), Some((place.0, thread)));
        if lock_start.is_some_and(|start| !sqlite::begins_a_read(start, &path)) {
            return ReadFate::Pass;
        }
        // A file that is only opened may have any name, and need not belong to a database.
        let path = if lock_start.is_some() { sqlite::database_of(&path) } else { &path };
        let follows_a_transaction = self.trap.as_ref().is_some_and(|(aim, _)| aim.then.is_some());
        if self.waits_for_a_file_read() && self.trace.hear_file_read(place, path) && self.spring().is_some() {
            if lock_start.is_none() || !follows_a_transaction {
                return ReadFate::Hold(Arc::downgrade(self.hold.insert(Arc::default())));
            }
            self.locked_out = own;
        }
        if lock_start.is_some() && follows_a_transaction && self.locked_out == own {
            ReadFate::Refuse
        } else {
            ReadFate::Pass
        }
    }

    /// True if the lock is refused.
    fn hear_lock(&mut self, place: (usize, u64), thread: i32, path: &Path) -> bool {
        let own = Some((place.0, thread));
        if self.locked_out != own
            && self.trace.hear_change(place, Act::Lock, &path.to_string_lossy())
            && self.spring().is_some()
        {
            self.locked_out = own;
        }
        self.locked_out == own
    }

    /// Has the program show its stack if the last event is the sample, or if the next is and has to be garbled.
    pub(super) fn attend_the_sample(&mut self) {
        let Some((Sample { place, event, provokes }, true)) = &self.sample else { return };
        let (events, garbles) = (&self.trace.events, *provokes && event.file().is_none());
        let is_it = |it: &Event| (it.actor, it.shape()) == (event.actor, event.shape());
        if garbles && events.len() >= *place {
            let keyword = event.shape().split(' ').next().unwrap_or_default().to_owned();
            caller::garble(self.sampled_machine.map(|it| (it, keyword)));
        } else if events.len() > *place && events.last().is_some_and(is_it) {
            caller::order(if *provokes { Order::Fail } else { Order::Stop });
            self.trap = None;
        } else {
            return;
        }
        self.sample = None;
    }

    /// Gives the fault if the trap has waited for the last event.
    fn spring(&mut self) -> Option<Fault> {
        self.attend_the_sample();
        let ((aim, fault), events) = (self.trap.as_ref()?, &mut self.trace.events);
        aim.is_last_of(events).then_some(())?;
        self.caught = self.caught.or(Some(events.len() - 1));
        events.last_mut()?.is_lost = matches!(fault, Fault::Outage | Fault::Kill);
        Some(*fault)
    }
}
