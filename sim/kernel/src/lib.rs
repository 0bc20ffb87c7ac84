//! The simulated machine: one seed, one thread, one history.
//!
//! [`Simulation::run`] starts a madsim runtime on a fresh OS thread and hands out a [`World`], through
//! which a harness adds machines and makes them fail. madsim gives the executor, virtual time and the life
//! of tasks; network ([`net`]), disks ([`disk`]), clocks ([`clock`]), processors ([`processor`]) and the event
//! trace ([`trace`]) are this crate's, each drawing from its own stream of the seed ([`rng`]).
//!
//! The state of clocks, disks and the network decides, draws and counts, and knows no world: it is in the `mod.rs` of
//! each, and in what that imports. The [`World`] holds these states, with the time, the machines and the trace. What
//! tasks and faults do to them is written beside them as methods of the world, in files that no state imports.
//!
//! Code that goes past `rt` is simulated or refused ([`outside`] is the way out), and a run that does not end says what
//! it waits for ([`stuck`]).
//!
//! Programs do not use this crate but the façade `rt`, whose simulated arm it is, and through it `rt::sim`: the same
//! items by another name.

// The examples use `rt`, which has its simulated backend only with this feature.
#![cfg(any(not(doctest), feature = "sim"))]

pub mod acts;
pub mod afterlife;
mod baton;
mod blame;
mod blocking;
mod budget;
mod busy;
mod bypass;
pub mod clock;
pub mod disk;
pub mod edges;
pub mod fork;
mod host;
pub mod injection;
mod interject;
pub mod machine;
mod machine_id;
pub mod mutants;
pub mod net;
mod panics;
mod priorities;
pub mod process;
pub mod processor;
pub mod profile;
mod progress;
pub mod recording;
mod refusal;
mod reseeding;
pub mod rng;
mod running;
mod simulation;
pub mod sites;
pub mod status;
pub mod stops;
#[doc(hidden)]
pub mod stopwatch;
pub mod stuck;
pub mod task;
mod tasks;
mod termination;
mod thread;
mod threads;
pub mod timer;
pub mod trace;
mod turn;
pub mod waits;
mod wake;
mod watchdog;
mod wheel;

#[doc(hidden)]
pub use linkme as __linkme;

pub use bypass::outside;
use injection::Injection;
use machine::{Machine, MachineId};
pub use mutants::mutant;
pub use panics::{Panic, post_mortem};
use parking_lot::{Mutex, MutexGuard};
use priorities::Priorities;
use recording::Recording;
use rng::{Purpose, Reseed, Rng};
pub use running::{Failure, Running, processors};
pub use simulation::{Simulation, SimulationError};
pub use sites::sites;
use std::cell::RefCell;
use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::time::Duration;
use trace::Trace;

thread_local! {
    /// The world of this thread's simulation. A thread runs one simulation in its life.
    static CURRENT: RefCell<Option<Arc<World>>> = const { RefCell::new(None) };
}

/// The world of the running simulation; `None` outside one.
pub fn current() -> Option<Arc<World>> {
    CURRENT.with(|current| current.borrow().clone())
}

/// What `act` makes of the [`current`] world, which it only borrows: for what is asked at every turn.
pub fn with_current<T>(act: impl FnOnce(&World) -> T) -> Option<T> {
    CURRENT.with_borrow(|current| current.as_deref().map(act))
}

/// Where and when the current task runs: number of its machine (0 for the supervisor) and simulated
/// nanoseconds. `None` outside a simulation. For log lines and filters.
pub fn whereabouts() -> Option<(u16, u64)> {
    with_current(|world| (trace::here().machine.map_or(0, MachineId::number), world.now_ns()))
}

/// Longer than any simulation. With a limit beyond it, such as `Duration::MAX`, the clock would run over.
const FOR_EVER: Duration = Duration::from_secs(100 * 365 * 86_400);

/// Fixed properties of a simulated world.
#[derive(Clone, Debug)]
pub struct Options {
    /// One-way latency between two machines.
    pub latency: net::Latency,
    /// Chance that a read or write on a connection moves fewer bytes than it could.
    pub short_io_chance: f64,
    /// A connection on which nothing that was sent is acknowledged for this long fails at its sender with
    /// `TimedOut`.
    pub retransmission_limit: Duration,
    /// Least duration of a piece of blocking disk work.
    pub disk_delay_min: Duration,
    /// Largest duration of a piece of blocking disk work.
    pub disk_delay_max: Duration,
    /// Let `buggify!` sites fire, see [`sites`](mod@sites).
    pub buggify: bool,
    /// Keep every event, not only the hash over them, and what a timeline needs beside them ([`recording`]).
    pub keep_events: bool,
    /// A simulation that has not ended after this much wall time is given up.
    pub wall_limit: Duration,
    /// A simulation that has not ended after this much simulated time is ended; `None`: it may last, unless it is
    /// found [`stuck`].
    pub simulated_limit: Option<Duration>,
    /// Measure where the wall time goes, see [`crate::profile`].
    pub profile: bool,
    /// Draw from another seed from some moment on; `None`: never.
    pub reseed: Option<Reseed>,
    /// The tasks of each process run by random priorities, which change this many times in the run (PCT); `None`: any
    /// task that is ready may be next.
    pub priority_changes: Option<u32>,
}

impl Default for Options {
    fn default() -> Self {
        Options {
            latency: net::Latency::Uniform { min: Duration::from_micros(200), max: Duration::from_millis(2) },
            short_io_chance: 0.0,
            retransmission_limit: Duration::from_secs(60),
            disk_delay_min: Duration::from_micros(100),
            disk_delay_max: Duration::from_micros(800),
            buggify: false,
            keep_events: false,
            profile: false,
            wall_limit: Duration::from_secs(120),
            simulated_limit: None,
            reseed: None,
            priority_changes: None,
        }
    }
}

/// A simulated world: its machines, links, disks and clock.
pub struct World {
    clock: madsim::time::TimeHandle,
    alarms: Arc<wake::Alarms>,
    /// Where the scenario's own tasks run.
    supervisor: madsim::task::NodeId,
    /// `None` once the world has ended: tasks hold the world, and the handle holds tasks.
    handle: Mutex<Option<madsim::runtime::Handle>>,
    options: Options,
    state: Mutex<State>,
    trace: Mutex<Trace>,
    recording: Mutex<Recording>,
    /// `None` unless events are kept.
    scribe: Option<acts::Scribe>,
    priorities: Option<Priorities>,
    tasks: Mutex<tasks::Tasks>,
    /// How many further processes were started.
    processes: AtomicU32,
    /// How often another seed has taken over.
    reseedings: AtomicU32,
    threads: Arc<threads::Threads>,
    /// False where system calls cannot be intercepted.
    intercepts: bool,
    /// Real files and directories that machines may read.
    readable: Mutex<Vec<std::path::PathBuf>>,
    progress: Mutex<progress::Progress>,
    pulse: Arc<watchdog::Pulse>,
    task_ids: task::Ids,
}

pub(crate) struct State {
    machines: Vec<Machine>,
    net: net::Net,
    bites: injection::Bites,
    clocks: clock::Clocks,
    sites: sites::Sites,
    new_disks: disk::NewDisks,
    /// By their names.
    volumes: std::collections::BTreeMap<String, disk::DiskState>,
    disk_rng: Rng,
    sparing: Option<disk::Sparing>,
    node_rng: Rng,
    /// What is still to come.
    reseed: Option<Reseed>,
    /// It has come.
    is_reseeded: bool,
    short_io_chance: f64,
    /// The least and the largest duration of a piece of blocking disk work.
    disk_delays: (Duration, Duration),
}

impl World {
    fn new(seed: u64, mut options: Options, pulse: Arc<watchdog::Pulse>, intercepts: bool) -> Self {
        options.retransmission_limit = options.retransmission_limit.min(FOR_EVER);
        let clock = madsim::time::TimeHandle::current();
        let clocks = clock::Clocks::new(seed, &clock);
        let here: fn() -> _ = || (trace::here().task, trace::here().machine);
        World {
            scribe: options
                .keep_events
                .then(|| acts::Scribe::new(clock.now_instant() - clock.elapsed(), here)),
            clock,
            alarms: Arc::default(),
            supervisor: madsim::plugin::node(),
            handle: Mutex::new(Some(madsim::runtime::Handle::current())),
            state: Mutex::new(State {
                machines: Vec::new(),
                net: net::Net::new(seed, options.latency),
                bites: injection::Bites::default(),
                clocks,
                sites: sites::Sites::new(seed, options.buggify),
                new_disks: disk::NewDisks::new(seed),
                volumes: Default::default(),
                disk_rng: Rng::new(seed, Purpose::Disk),
                node_rng: Rng::new(seed, Purpose::Node),
                reseed: options.reseed,
                is_reseeded: false,
                sparing: None,
                short_io_chance: options.short_io_chance,
                disk_delays: (options.disk_delay_min, options.disk_delay_max),
            }),
            trace: Mutex::new(Trace::new(options.keep_events)),
            recording: Mutex::default(),
            tasks: Mutex::default(),
            processes: AtomicU32::new(0),
            reseedings: AtomicU32::new(0),
            threads: Arc::new(threads::Threads::new(seed)),
            intercepts,
            readable: Mutex::default(),
            progress: Mutex::new(progress::Progress::new(options.simulated_limit.is_some())),
            pulse,
            priorities: options.priority_changes.map(|changes| Priorities::new(seed, changes)),
            task_ids: task::Ids::default(),
            options,
        }
    }

    pub(crate) fn handle(&self) -> madsim::runtime::Handle {
        let handle = self.handle.lock().clone();
        // Nothing is placed or injured after the end.
        handle.unwrap_or_else(madsim::runtime::Handle::current)
    }

    /// Takes everything apart. Suspended tasks hold each other through their wakers and would never be
    /// freed: their machines are killed, and get a moment to drop them.
    async fn end(&self) {
        let ids: Vec<_> = (0..self.state().machines.len()).map(MachineId::from_index).collect();
        for id in ids {
            self.stop(id, machine::StopKind::Crash);
        }
        timer::Sleep::new(self.clock.now_instant() + Duration::from_millis(1)).await;
        self.pulse.begin_turn(trace::here());
        self.threads.end(true);
        self.pulse.end_turn();
        host::dispatch::intercept(false);
        CURRENT.set(None);
        self.handle.lock().take();
        let machines = std::mem::take(&mut self.state().machines);
        drop(machines);
    }

    /// False while the thread of this world is in the middle of a change to it.
    pub(crate) fn is_at_rest(&self) -> bool {
        let locks = [
            self.state.is_locked(),
            self.trace.is_locked(),
            self.recording.is_locked(),
            self.scribe.as_ref().is_some_and(acts::Scribe::is_busy),
            self.tasks.is_locked(),
        ];
        !locks.contains(&true) && wheel::is_at_rest()
    }

    /// Simulated nanoseconds since the start.
    pub fn now_ns(&self) -> u64 {
        // 584 years of simulated time fit.
        u64::try_from(self.clock.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }

    pub(crate) fn clock(&self) -> &madsim::time::TimeHandle {
        &self.clock
    }

    #[inline]
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        // One thread runs the whole world: the lock is never contended, and a panic ends the world.
        let mut state = self.state.lock();
        // Not by a timer, which would be an event of its own: until that moment nothing may differ.
        if let Some(Reseed { at_ns, seed }) = state.reseed
            && at_ns <= self.now_ns()
        {
            (state.reseed, state.is_reseeded) = (None, true);
            self.draw_from(&mut state, seed);
        }
        state
    }

    /// Wall time by section so far; ends the measurement. `None` if it was not asked for.
    pub fn take_profile(&self) -> Option<crate::profile::SectionTimes> {
        crate::profile::taken()
    }

    /// What the process on a machine holds in memory, and the most that any of its processes held; `None` in
    /// a program whose allocator is not the [`crate::profile::CountingAllocator`].
    pub fn memory(&self, machine: MachineId) -> Option<crate::profile::Held> {
        crate::profile::held(machine.number())
    }

    /// How often an injection bit so far, also after it has ended.
    pub fn bites(&self, injection: Injection) -> u64 {
        self.state().bites.of(injection)
    }

    /// Ends an injection and returns how often it bit. What cannot be undone (a rotten sector) stays; what
    /// was held back goes on. A second call changes nothing.
    pub fn mend(&self, injection: Injection) -> u64 {
        self.mend_links(injection);
        self.mend_calls(injection);
        self.mend_lookups(injection);
        self.mend_disk(injection);
        self.mend_clock(injection);
        self.mend_processor(injection);
        self.bites(injection)
    }

    /// The events so far.
    pub fn trace(&self) -> MutexGuard<'_, Trace> {
        self.trace.lock()
    }

    /// Adds an event of the current task to the trace. `node` is a machine's number, or 0 for the world itself.
    pub fn record(&self, node: u16, kind: &'static str, subject: u64, detail: u64) {
        // What destructors do while a panic ends the run is no part of it.
        if std::thread::panicking() {
            return;
        }
        let _nobodys = crate::profile::nobodys();
        self.trace().record(self.now_ns(), node, kind, subject, detail);
    }

    /// Fills `bytes` from the stream that node code draws from.
    pub fn fill_random(&self, bytes: &mut [u8]) {
        self.state().node_rng.fill(bytes);
    }

    /// The machine that the current task runs on.
    ///
    /// # Errors
    /// For a task of the scenario, and for one whose process is dead.
    pub fn current_machine(&self) -> io::Result<MachineId> {
        let here = trace::here();
        let machine = here.machine.ok_or_else(|| {
            io::Error::new(
                io::ErrorKind::Unsupported,
                "only machines have a network and disks: call this inside of `stage.client(…)`",
            )
        })?;
        let state = self.state();
        match state.machines.get(machine.index()) {
            // Only destructors of a killed task can come here: they run after its machine's death.
            Some(known) if known.incarnation != here.incarnation => {
                Err(io::Error::other("the process of this task is dead"))
            }
            _ if afterlife::is_dead() => Err(io::Error::other("the process of this task is dead")),
            _ => Ok(machine),
        }
    }
}
