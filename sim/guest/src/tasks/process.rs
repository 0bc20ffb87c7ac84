//! A process: what its threads share, and how it ends.

use super::signals::{Action, Pending};
use super::start::{Launch, Pace, Recording};
use super::{Controls, Credentials, System, Thread};
use crate::abi::{OrErrno, Result, SignalInfo, signal_name};
use crate::exit::Exit;
use crate::files::{Contests, Description, Descriptors, Directory, File};
use crate::inspect;
use crate::memory::STACK_BYTES;
use crate::time::{ClockId, CpuClock, Timer};
use crate::waiters::Waiters;
use kernel::acts::What;
use libc::*;
use std::cell::{Cell, RefCell, RefMut};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::{Arc, OnceLock};
use tokio::sync::oneshot;

/// The parent of orphans. Unless a container's program is that process, it does not exist, and reaps at once.
pub(super) const INIT: i32 = 1;

#[derive(Default)]
pub(crate) struct Program {
    pub(crate) path: PathBuf,
    pub(crate) arguments: Vec<Vec<u8>>,
    pub(crate) environment: Vec<Vec<u8>>,
    pub(crate) auxiliary: Vec<u8>,
}

/// What a child gets a copy of.
#[derive(Clone)]
pub(crate) struct Inherited {
    pub(crate) program: Rc<Program>,
    pub(crate) descriptors: Descriptors,
    /// Shared, as the descriptions are.
    pub(crate) contests: Rc<Contests>,
    pub(crate) directory: Rc<Directory>,
    pub(crate) umask: u32,
    pub(crate) credentials: Credentials,
    /// Soft and hard, by `RLIMIT_*`. Not all of them are enforced.
    pub(crate) limits: [[u64; 2]; 16],
    pub(crate) actions: [Action; 65],
    pub(crate) group: i32,
    pub(crate) session: i32,
    pub(crate) controls: Controls,
    /// It belongs to a probe, which runs all the time and is expected to fail.
    pub(crate) is_quiet: bool,
    /// See [`crate::Command::spared`].
    pub(crate) is_spared: bool,
    pub(crate) launch: Launch,
    /// How far its monotonic clock is ahead of the machine's, as in a time namespace. A reused start goes on from the
    /// time that it has seen last.
    pub(crate) clock_shift_ns: i64,
}

impl Inherited {
    /// For the leader of a new session.
    pub(crate) fn first(system: &System, pid: i32, owner: [u32; 2]) -> Self {
        let mut limits = [[RLIM_INFINITY; 2]; 16];
        limits[RLIMIT_STACK as usize][0] = STACK_BYTES;
        limits[RLIMIT_CORE as usize][0] = 0;
        limits[RLIMIT_NOFILE as usize] = system.hardware.open_files;
        limits[RLIMIT_NPROC as usize] = [system.hardware.most_tasks as u64; 2];
        Inherited {
            program: Rc::default(),
            descriptors: Descriptors::default(),
            contests: Rc::default(),
            directory: Rc::new(Directory { opened_as: "/".into(), ..Directory::default() }),
            umask: 0o022,
            credentials: Credentials::new(owner),
            limits,
            actions: [Action::default(); 65],
            group: pid,
            session: pid,
            controls: Controls::default(),
            is_quiet: false,
            is_spared: false,
            launch: Launch::default(),
            clock_shift_ns: 0,
        }
    }
}

type Observer = fn(&Process, &Exit);

pub(crate) struct Process {
    pub(crate) system: Rc<System>,
    pub(crate) pid: i32,
    pub(crate) parent: Cell<i32>,
    pub(crate) started_ns: u64,
    /// The same in the world's time.
    born_ns: u64,
    state: RefCell<Inherited>,
    pub(crate) pending: Pending,
    pub(crate) is_stopped: Cell<bool>,
    pub(crate) has_exited: Cell<bool>,
    /// Its parent waits in `vfork`.
    pub(crate) holds_parent: Cell<bool>,
    /// The thread that has made or adopted it, at whose end it gets its `parent_death_signal`.
    pub(crate) parent_thread: Cell<i32>,
    pub(crate) parent_death_signal: Cell<i32>,
    /// What its parent gets when it ends.
    pub(crate) exit_signal: Cell<i32>,
    /// It adopts the orphans among its descendants.
    pub(crate) is_subreaper: Cell<bool>,
    pub(crate) has_executed: Cell<bool>,
    /// The name of its first thread, once it has exited.
    pub(crate) last_name: RefCell<String>,
    pub(crate) exit_waiters: Waiters,
    /// What `wait` has yet to report.
    pub(crate) news: Cell<Option<SignalInfo>>,
    /// Woken by news of a child, and by a blocked signal.
    pub(crate) waiters: Waiters,
    /// POSIX timers by their ids, and below zero those of `setitimer`.
    pub(crate) timers: RefCell<BTreeMap<i32, Timer>>,
    /// For each timer, the expirations that its latest signal stood for beside its own.
    pub(crate) overruns: RefCell<BTreeMap<i32, i32>>,
    pub(crate) cpu_ns: Rc<CpuClock>,
    /// That of the children that it has waited for, and of theirs.
    pub(crate) children_cpu_ns: Cell<u64>,
    /// When the disk was last told of stores to its mappings.
    pub(crate) announced_ns: Cell<u64>,
    /// Tells the scenario of its end.
    pub(crate) on_exit: Cell<Option<oneshot::Sender<Exit>>>,
    /// Its title at its end, for whoever has started it: it may have executed another program since.
    pub(crate) last_title: Cell<Option<Arc<OnceLock<String>>>>,
    /// Tells a debugger of it.
    pub(crate) at_end: Cell<Option<Observer>>,
    /// Until its start has ended, in a run that keeps those.
    pub(crate) recording: RefCell<Option<Box<Recording>>>,
    pub(crate) pace: Cell<Pace>,
}

impl Process {
    pub(crate) fn is_spared(&self) -> bool {
        self.state().is_spared
    }

    pub(crate) fn new(system: &Rc<System>, pid: i32, parent: Option<i32>, state: Inherited) -> Rc<Self> {
        let process = Rc::new(Process {
            system: system.clone(),
            pid,
            parent: Cell::new(parent.unwrap_or(system.engine())),
            started_ns: system.clock.now_ns(ClockId::Monotonic),
            born_ns: system.world.now_ns(),
            state: RefCell::new(state),
            pending: Pending::default(),
            is_stopped: Cell::new(false),
            has_exited: Cell::new(false),
            holds_parent: Cell::new(false),
            parent_thread: Cell::new(INIT),
            parent_death_signal: Cell::new(0),
            exit_signal: Cell::new(SIGCHLD),
            is_subreaper: Cell::new(false),
            has_executed: Cell::new(false),
            last_name: RefCell::default(),
            exit_waiters: Waiters::default(),
            news: Cell::new(None),
            waiters: Waiters::default(),
            timers: RefCell::default(),
            overruns: RefCell::default(),
            cpu_ns: Rc::default(),
            children_cpu_ns: Cell::new(0),
            announced_ns: Cell::new(0),
            on_exit: Cell::new(None),
            last_title: Cell::new(None),
            at_end: Cell::new(None),
            recording: RefCell::default(),
            pace: Cell::default(),
        });
        system.processes.borrow_mut().insert(pid, process.clone());
        process
    }

    pub(crate) fn state(&self) -> RefMut<'_, Inherited> {
        self.state.borrow_mut()
    }

    /// A time of one of the machine's clocks, as this process reads it.
    pub(crate) fn own_time_ns(&self, clock: ClockId, ns: u64) -> u64 {
        ns.saturating_add_signed(self.shift_ns(clock))
    }

    /// The other way. A time of 0 disarms a timer, so that stays as it is and no other becomes it.
    pub(crate) fn machines_time_ns(&self, clock: ClockId, ns: u64) -> u64 {
        if ns == 0 { 0 } else { ns.saturating_add_signed(-self.shift_ns(clock)).max(1) }
    }

    fn shift_ns(&self, clock: ClockId) -> i64 {
        if clock == ClockId::Monotonic { self.state().clock_shift_ns } else { 0 }
    }

    /// The first one first.
    pub(crate) fn threads(&self) -> Vec<Rc<Thread>> {
        self.system
            .threads
            .borrow()
            .values()
            .filter(|thread| thread.process.pid == self.pid)
            .cloned()
            .collect()
    }

    /// Its effective user and group.
    pub(crate) fn owner(&self) -> [u32; 2] {
        let Credentials { uids, gids, .. } = self.state().credentials;
        [uids[1], gids[1]]
    }

    /// For messages: `redis-server (pid 100)`.
    pub(crate) fn title(&self) -> String {
        format!("{} (pid {})", self.program_name(), self.pid)
    }

    fn program_name(&self) -> String {
        let program = self.state().program.clone();
        let called = crate::fs::path_of(called(&program.arguments));
        let name = called.file_name().or(program.path.file_name()).unwrap_or_default();
        name.to_string_lossy().escape_debug().to_string()
    }

    pub(crate) fn file(&self, fd: i32) -> Result<Rc<Description>> {
        Ok(self.state().descriptors.slot(fd)?.description.clone())
    }

    pub(crate) fn descriptor_limit(&self) -> u64 {
        self.state().limits[RLIMIT_NOFILE as usize][0]
    }

    pub(crate) fn free_descriptor(&self, lowest: i32) -> Result<i32> {
        let limit = self.descriptor_limit();
        self.state().descriptors.free(lowest, limit)
    }

    pub(crate) fn install(
        &self,
        description: Rc<Description>,
        lowest: i32,
        closes_on_exec: bool,
    ) -> Result<i32> {
        self.free_descriptor(lowest)
            .inspect(|fd| self.state().descriptors.set(*fd, description, closes_on_exec))
    }

    /// A new descriptor for a new description, with the `O_*` flags of both.
    pub(crate) fn open(&self, file: impl File, flags: i32) -> Result<i32> {
        self.install(self.system.describe(file, flags), 0, flags & O_CLOEXEC != 0)
    }

    pub(crate) fn close(&self, fd: i32) -> Result<()> {
        let description = self.state().descriptors.take(fd).or_errno(EBADF)?;
        self.release_records(&description);
        Ok(())
    }

    /// `is_meant` gets each descriptor and its close-on-exec flag.
    pub(crate) fn close_where(&self, is_meant: impl Fn(i32, bool) -> bool) {
        let open: Vec<_> =
            self.state().descriptors.iter().map(|(fd, slot)| (fd, slot.closes_on_exec)).collect();
        open.into_iter().filter(|(fd, flag)| is_meant(*fd, *flag)).for_each(|(fd, _)| drop(self.close(fd)));
    }

    pub(crate) fn release_parent(&self) {
        if self.holds_parent.take() {
            self.system.process(self.parent.get()).iter().for_each(|parent| parent.waiters.wake());
        }
    }

    pub(crate) fn exit(&self, exit: Exit) {
        if self.has_exited.replace(true) {
            return;
        }
        self.last_name.replace(self.threads().first().map(|thread| thread.name()).unwrap_or_default());
        self.threads().iter().for_each(|thread| thread.end());
        self.close_where(|_, _| true);
        self.state().directory = Rc::default();
        self.timers.take();
        self.release_parent();
        self.system.end_container_with(self.pid);
        self.leave_orphans();
        self.exit_waiters.wake();
        let scenario = self.on_exit.take();
        if !kernel::afterlife::is_dead() {
            self.system.world.record(
                self.system.machine.number(),
                "exit",
                self.pid as u64,
                exit.shell_code().into(),
            );
            self.note_end(&exit);
            self.tell_listener(&exit, scenario.is_none());
        }
        self.at_end.take().into_iter().for_each(|tell| tell(self, &exit));
        let (code, status) = exit.for_parent();
        self.tell_parent(code, status);
        self.last_title.take().into_iter().for_each(|title| _ = title.set(self.title()));
        // The scenario may have lost interest.
        let _ = scenario.map(|scenario| scenario.send(exit));
    }

    fn tell_listener(&self, exit: &Exit, is_child: bool) {
        let is_quiet = self.state().is_quiet;
        if exit.is_abnormal() && !is_quiet && !self.is_spared() {
            let (machine, has_met_a_disk_error) = (&self.system.name, self.system.met_disk_error.get());
            inspect::ended(inspect::End {
                machine,
                program: self.program_name(),
                started_ns: self.born_ns,
                exit,
                is_child,
                has_met_a_disk_error,
            });
        }
    }

    /// A child that ends well is no news.
    fn note_end(&self, exit: &Exit) {
        let System { world, machine, .. } = &*self.system;
        if !world.is_recording() || self.state().is_quiet || exit.success() && !self.has_no_parent() {
            return;
        }
        world.note_act(*machine, || {
            let how = match exit {
                Exit::Code(code) => format!("exit code {code}"),
                Exit::Killed(signal) => format!("signal {}", signal_name(*signal)),
                Exit::Crashed(crash) => format!("a crash with {}", signal_name(crash.signal)),
            };
            What::Ends { program: self.title(), how }
        });
    }

    pub(crate) fn has_no_parent(&self) -> bool {
        self.parent.get() == self.system.engine()
    }

    pub(crate) fn children(&self) -> Vec<Rc<Process>> {
        self.system.processes_where(|child| child.parent.get() == self.pid)
    }

    /// Its children go to the nearest subreaper among its ancestors.
    fn leave_orphans(&self) {
        let parent_of = |process: &Process| self.system.process(process.parent.get()).ok();
        let heir = std::iter::successors(parent_of(self), |it| parent_of(it))
            .find(|it| it.is_subreaper.get() && !it.has_exited.get())
            .map_or(if self.is_spared() || self.pid == INIT { self.system.engine() } else { INIT }, |it| {
                it.pid
            });
        for orphan in self.children() {
            orphan.parent.set(heir);
            orphan.exit_signal.set(SIGCHLD);
            match orphan.news.get().filter(|_| orphan.has_exited.get()) {
                Some(news) => orphan.tell_parent(news.code, news.value as i32),
                None => orphan.lose_parent_thread(heir),
            }
        }
    }

    pub(crate) fn lose_parent_thread(&self, next: i32) {
        self.parent_thread.set(next);
        self.signal(SignalInfo::of_kernel(self.parent_death_signal.get()), None);
    }

    /// It has ended, stopped or gone on; `code` is a `CLD_*`.
    pub(super) fn tell_parent(&self, code: i32, status: i32) {
        let news =
            SignalInfo { value: status as u64, ..SignalInfo::sent(SIGCHLD, code, self.pid, self.owner()[0]) };
        self.news.set(Some(news));
        let parent = self.system.process(self.parent.get()).ok();
        let action = parent.as_ref().map(|parent| parent.state().actions[SIGCHLD as usize]);
        let number = if self.has_exited.get() { self.exit_signal.get() } else { SIGCHLD };
        let is_unwanted =
            |it: Action| number == SIGCHLD && (it.handler == SIG_IGN as u64 || it.has(SA_NOCLDWAIT));
        if self.has_exited.get() && action.is_none_or(is_unwanted) {
            self.reap();
        }
        if let Some((parent, action)) = parent.zip(action) {
            parent.waiters.wake();
            if self.has_exited.get() || !action.has(SA_NOCLDSTOP) {
                parent.signal(SignalInfo { number, ..news }, None);
            }
        }
    }

    pub(crate) fn reap(&self) {
        let _zombie = self.system.processes.borrow_mut().remove(&self.pid);
    }
}

/// The first of a command's words, or the program that it has the dynamic linker run.
fn called(arguments: &[Vec<u8>]) -> &[u8] {
    let Some((first, mut rest)) = arguments.split_first() else { return &[] };
    if !first.ends_with(b"ld-linux-x86-64.so.2") {
        return first;
    }
    while let [option, later @ ..] = rest
        && option.starts_with(b"--")
    {
        rest = later.get(usize::from(option != b"--inhibit-cache")..).unwrap_or_default();
    }
    rest.first().unwrap_or(first)
}
