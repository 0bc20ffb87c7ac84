//! What the programs of one machine share, from the start of the first until the machine stops.

use super::container::LAST_PID_OF_THE_ENGINE;
use super::futex::Futexes;
use super::schedule::Schedule;
use super::{Process, Thread};
use crate::abi::{Fault, OrErrno, Result, Stop, fail_if};
use crate::exit::Exit;
use crate::files::{Description, File, InTransit, Pipe};
use crate::fs::{Base, Mounts};
use crate::host::TICK;
use crate::inspect::{self, Line, Meter};
use crate::isolation::Isolation;
use crate::memory::Backing;
use crate::stalls::Stalls;
use crate::time::Clock;
use kernel::World;
use kernel::acts::What;
use kernel::machine::MachineId;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::time::Duration;

thread_local! {
    /// By machine and life.
    static SYSTEMS: RefCell<BTreeMap<(MachineId, u32), Weak<System>>> = const { RefCell::new(BTreeMap::new()) };
    /// The lives that count their process ids from where the one before has.
    static REPEATING: RefCell<BTreeSet<(MachineId, u32)>> = const { RefCell::new(BTreeSet::new()) };
}

/// The machine, its life and the device, unless it lies on a shared volume; and its inode.
type FifoId = (Option<(MachineId, u32, [u32; 2])>, u64);

/// Whether a program on the machine has been told of a disk error or a full disk since that last started.
pub fn has_met_a_disk_error(world: &World, machine: MachineId) -> bool {
    System::find(machine, world.deaths(machine)).is_some_and(|system| system.met_disk_error.get())
}

/// Has a machine that is down hand out the same process ids as in its last life, as a container does.
pub fn repeat_process_ids(world: &World, machine: MachineId) {
    REPEATING.with_borrow_mut(|lives| lives.insert((machine, world.deaths(machine))));
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Hardware {
    pub(crate) cores: u32,
    pub(crate) memory_bytes: u64,
    /// Processes and threads together.
    pub(crate) most_tasks: usize,
    /// The soft and the hard limit with which a first process starts.
    pub(crate) open_files: [u64; 2],
    pub(crate) compute_limit: Duration,
    pub(crate) patches_code: bool,
}

/// System V shared memory.
pub(crate) struct Segment {
    pub(crate) key: i32,
    pub(crate) len: u64,
    pub(crate) mode: u32,
    pub(crate) backing: Rc<Backing>,
}

pub(crate) struct System {
    pub(crate) world: Arc<World>,
    pub(crate) machine: MachineId,
    pub(crate) life: u32,
    pub(crate) name: String,
    pub(crate) address: IpAddr,
    pub(crate) hardware: Hardware,
    pub(crate) isolation: Isolation,
    /// Of the latest program with which a container has begun, or 0.
    pub(crate) main_pid: Cell<i32>,
    pub(crate) mounts: Mounts,
    pub(crate) clock: Rc<Clock>,
    pub(crate) schedule: Schedule,
    pub(crate) stalls: RefCell<Stalls>,
    /// Zombies too.
    pub(crate) processes: RefCell<BTreeMap<i32, Rc<Process>>>,
    pub(crate) threads: RefCell<BTreeMap<i32, Rc<Thread>>>,
    /// The thread that runs, or ran last.
    pub(crate) running: Cell<i32>,
    /// See [`crate::census::wake_children_first`].
    pub(crate) leap_ns: Cell<Option<u64>>,
    pub(crate) futexes: Futexes,
    /// Named pipes that are open.
    pub(crate) fifos: Rc<RefCell<BTreeMap<FifoId, Weak<Pipe>>>>,
    pub(crate) segments: RefCell<BTreeMap<i32, Segment>>,
    pub(crate) in_transit: Rc<InTransit>,
    /// A system call has failed with `EIO` or `ENOSPC`, or has shown in another way that the disk is full.
    pub(crate) met_disk_error: Cell<bool>,
    /// How often its programs have sent something to another machine.
    pub(crate) sends: Cell<u64>,
    pub(crate) meter: Rc<Meter>,
    /// CPU time of its guests on the host. No seed decides it.
    ticks: Cell<u64>,
    pub(crate) last_pid: Cell<i32>,
    last_id: Cell<u64>,
}

/// Held by a task of the machine, and so dropped when the machine stops.
struct PowerCord(Rc<System>);

impl Drop for PowerCord {
    fn drop(&mut self) {
        self.0.processes.take().values().for_each(|process| process.exit(Exit::Killed(libc::SIGKILL)));
        self.0.in_transit.clear(self.0.machine);
    }
}

impl System {
    pub(crate) fn find(machine: MachineId, life: u32) -> Option<Rc<System>> {
        SYSTEMS.with_borrow(|systems| systems.get(&(machine, life))?.upgrade())
    }

    /// On the machine of the current task.
    pub(crate) fn boot(
        world: Arc<World>,
        (hardware, isolation): (Hardware, Isolation),
        base: Base,
        owner: [u32; 2],
    ) -> Result<Rc<System>> {
        let machine = world.current_machine()?;
        let ((name, address), life) = (world.host(machine), world.deaths(machine));
        let repeats =
            REPEATING.with_borrow(|lives| lives.range((machine, 1)..=(machine, life.max(1))).count());
        // Other numbers in each life, unless a fault wants a stale pid file to name a live process.
        let usual_pid = 99 + 1000 * (life.saturating_sub(repeats as u32) % 1000) as i32;
        // Named pipes and Unix sockets on a shared volume connect machines.
        let other = SYSTEMS.with_borrow(|all| {
            all.values().filter_map(Weak::upgrade).find(|it| Arc::ptr_eq(&it.world, &world))
        });
        let (fifos, in_transit) =
            other.map(|it| (it.fifos.clone(), it.in_transit.clone())).unwrap_or_default();
        let system = Rc::new(System {
            machine,
            life,
            meter: inspect::meter(&name),
            name,
            address,
            hardware,
            mounts: Mounts::new(&world, base, owner)?,
            clock: Clock::new(world.clone()),
            schedule: Schedule::draw(&world),
            stalls: RefCell::default(),
            processes: RefCell::default(),
            threads: RefCell::default(),
            running: Cell::new(0),
            leap_ns: Cell::new(None),
            futexes: Futexes::default(),
            fifos,
            segments: RefCell::default(),
            in_transit,
            met_disk_error: Cell::new(false),
            sends: Cell::new(0),
            ticks: Cell::new(0),
            last_pid: Cell::new(if isolation.init.is_some() { LAST_PID_OF_THE_ENGINE } else { usual_pid }),
            isolation,
            main_pid: Cell::new(0),
            last_id: Cell::new(1 << 40),
            world,
        });
        SYSTEMS.with_borrow_mut(|systems| systems.insert((machine, life), Rc::downgrade(&system)));
        let cord = PowerCord(system.clone());
        let hold = async move {
            let _cord = cord;
            std::future::pending().await
        };
        kernel::task::spawn_described(hold, || None);
        Ok(system)
    }

    /// A number that nothing else on the machine has, no inode either.
    pub(crate) fn next_id(&self) -> u64 {
        self.last_id.update(|id| id + 1);
        self.last_id.get()
    }

    pub(crate) fn last_id(&self) -> u64 {
        self.last_id.get()
    }

    pub(crate) fn next_pid(&self) -> Result<i32> {
        let tasks = self.threads.borrow().len().max(self.processes.borrow().len());
        fail_if(tasks >= self.hardware.most_tasks, libc::EAGAIN)?;
        // A container that starts again counts from the beginning, beside the probes that still run.
        let is_free = |pid: &i32| self.process(*pid).is_err() && self.thread(*pid).is_err();
        self.last_pid.set((self.last_pid.get() + 1..i32::MAX).find(is_free).or_errno(libc::EAGAIN)?);
        Ok(self.last_pid.get())
    }

    pub(crate) fn process(&self, pid: i32) -> Result<Rc<Process>> {
        self.processes.borrow().get(&pid).cloned().or_errno(libc::ESRCH)
    }

    pub(crate) fn thread(&self, tid: i32) -> Result<Rc<Thread>> {
        self.threads.borrow().get(&tid).cloned().or_errno(libc::ESRCH)
    }

    pub(crate) fn processes_where(&self, is_wanted: impl Fn(&Process) -> bool) -> Vec<Rc<Process>> {
        self.processes.borrow().values().filter(|process| is_wanted(process)).cloned().collect()
    }

    pub(crate) fn describe(&self, file: impl File, flags: i32) -> Rc<Description> {
        let only_at_opening = libc::O_CLOEXEC | libc::O_CREAT | libc::O_EXCL | libc::O_NOCTTY | libc::O_TRUNC;
        Rc::new(Description {
            id: self.next_id(),
            flags: Cell::new(flags & !only_at_opening),
            file: Box::new(file),
            owner: Default::default(),
        })
    }

    pub(crate) fn random<T: bytemuck::Pod>(&self) -> T {
        let mut value = T::zeroed();
        self.world.fill_random(bytemuck::bytes_of_mut(&mut value));
        value
    }

    pub(crate) fn line<'a>(&'a self, text: &'a str) -> Line<'a> {
        Line { at_ns: self.world.now_ns(), machine: &self.name, text }
    }

    pub(crate) fn log(&self, text: &str) {
        for text in text.lines() {
            self.world.note_act(self.machine, || What::Prints(text.to_owned()));
            inspect::output(&self.line(text));
        }
    }

    /// A guest has used another tick of CPU time, and may have filled memory with it. The moment at which it passes the
    /// limit is not the seed's, so that cannot be answered with a simulated kill.
    pub(crate) fn tick(&self) -> Result<()> {
        const TICKS_BETWEEN_CHECKS: u64 = 8;
        self.ticks.update(|ticks| ticks + 1);
        self.meter.cpu.update(|cpu| cpu + TICK);
        kernel::stopwatch::count_program_time(TICK);
        crate::work::note_tick(self.machine, self.running.get());
        let is_due = self.has_little_memory() || self.ticks.get().is_multiple_of(TICKS_BETWEEN_CHECKS);
        if is_due { self.check_memory() } else { Ok(()) }
    }

    /// So little that it can be filled between two of the usual checks.
    fn has_little_memory(&self) -> bool {
        self.hardware.memory_bytes <= 512 << 20
    }

    /// What a system call fills takes no tick, so memory is also looked at before much of it is given back.
    pub(crate) fn check_memory_before(&self, call: u64, [_, len, ..]: [u64; 6]) -> Result<()> {
        let frees = match call.cast_signed() {
            libc::SYS_munmap => len >= self.hardware.memory_bytes / 8,
            call => call == libc::SYS_exit_group,
        };
        if frees && self.has_little_memory() { self.check_memory() } else { Ok(()) }
    }

    fn check_memory(&self) -> Result<()> {
        let spaces: BTreeMap<_, _> =
            self.threads.borrow().values().map(|it| (it.space().id, it.space())).collect();
        let limit = self.hardware.memory_bytes;
        if spaces.values().map(|space| space.host.resident_bytes()).sum::<u64>() > limit
            && spaces.values().map(|space| space.host.own_bytes()).sum::<u64>() > limit
        {
            return Err(Stop::Fault(Fault::OutOfMemory { limit_mib: limit >> 20 }));
        }
        Ok(())
    }
}
