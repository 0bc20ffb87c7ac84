//! A real process that holds one address space. It has no descriptors and one real thread, on which the threads of the
//! guest take turns.

use super::desk::{LocalCall, Promises};
use super::launcher::Launcher;
use super::mailbox::{Clocks, Errand, ErrandKind, MOST_ERRANDS, Mailbox, Request};
use super::{Blob, Memory, affinity, handover};
use crate::abi::{Fault, PAGE, Registers, Result, SignalInfo, Stop, fail};
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions};
use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::os::unix::net::UnixDatagram;
use std::process::Command;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::time::Duration;

/// A process gets `SIGPROF` whenever it has used this much CPU time.
pub(crate) const TICK: Duration = Duration::from_millis(4);

thread_local! {
    static LIVE: RefCell<Live> = RefCell::new(Live { processes: BTreeMap::new(), _core: affinity::pin() });
}

/// The processes of this thread's simulation, by their addresses. One that panics drops nothing, and would leave zombies.
struct Live {
    processes: BTreeMap<*const HostProcess, Weak<HostProcess>>,
    _core: Option<UnixDatagram>,
}

impl Drop for Live {
    fn drop(&mut self) {
        self.processes.values().filter_map(Weak::upgrade).for_each(|process| process.end());
    }
}

/// The processes of this thread's simulation that may run.
pub(super) fn all() -> Vec<Rc<HostProcess>> {
    let may_run = |it: &Rc<HostProcess>| it.keeper.get().is_none();
    LIVE.with_borrow(|live| live.processes.values().filter_map(Weak::upgrade).filter(may_run).collect())
}

/// The one that has this number. A thread that ends has none any more.
pub(super) fn find(pid: libc::pid_t) -> Option<Rc<HostProcess>> {
    let is_it = |process: &Rc<HostProcess>| process.pid.get().as_raw_pid() == pid;
    LIVE.try_with(|live| live.borrow().processes.values().filter_map(Weak::upgrade).find(is_it)).ok()?
}

/// Errors mean that it is gone already.
fn kill(pid: Pid) {
    let _ = rustix::process::kill_process(pid, Signal::KILL);
    let _ = rustix::io::retry_on_intr(|| rustix::process::waitid(WaitId::Pid(pid), WaitIdOptions::EXITED));
}

/// Runs a thread in place of [`HostProcess::run`], for a debugger.
pub(crate) type Supervisor = fn(&HostProcess, &mut Registers, &mut Clocks) -> Result<SignalInfo>;

/// Gives the guest's rights to the blocks of lazy mappings at these addresses. False if there are none.
type Opener = Box<dyn Fn(&HostProcess, Range<u64>) -> Result<bool>>;

pub(crate) struct HostProcess {
    pid: Cell<Pid>,
    /// False for one that a branch has inherited, and for its forks: they are children of the branch's original.
    is_child: Cell<bool>,
    /// The harness that has [set it aside](HostProcess::set_aside).
    keeper: Cell<Option<Pid>>,
    mailbox: RefCell<Mailbox>,
    /// The errands that wait for its next turn, each with the file that has to stay open until then.
    errands: RefCell<Vec<Option<Arc<File>>>>,
    /// The extended registers with which a program, or a signal handler, begins.
    pristine: Vec<u8>,
    pub(crate) supervisor: Cell<Option<Supervisor>>,
    pub(crate) opener: OnceCell<Opener>,
}

impl HostProcess {
    /// A process with nothing but the stub in it.
    pub(crate) fn start() -> Result<Rc<Self>> {
        let (stub, (mailbox, shared)) = (Launcher::get()?.stub()?, Mailbox::new()?);
        // Pins this thread first, so that the child inherits its core.
        LIVE.with(|_| ());
        let spawn = |input| deaf_to_ctrl_c(|| Command::new(stub).env_clear().stdin(input).spawn());
        let child =
            shared.file.try_clone().and_then(spawn).map_err(Stop::host("execute a file in memory"))?;
        let mut process = HostProcess::adopt(Pid::from_child(&child), true, mailbox, Vec::new())?;
        let mut first = Registers::default();
        process.mailbox.get_mut().store(&mut first)?;
        process.pristine = first.extended;
        Ok(process.listed())
    }

    pub(crate) fn fork(&self) -> Result<Rc<Self>> {
        let (mailbox, shared) = self.mailbox.borrow_mut().for_child()?;
        let pid = self.fork_with(&shared)?;
        HostProcess::adopt(pid, self.is_child.get() && !self.is_borrowed(), mailbox, self.pristine.clone())
            .map(HostProcess::listed)
    }

    /// It will only be forked from now on. So the branches of this harness need no copies of it: one of them runs at a
    /// time, and borrows it.
    pub(crate) fn set_aside(&self) {
        self.keeper.set(Some(rustix::process::getpid()));
    }

    fn is_borrowed(&self) -> bool {
        self.keeper.get().is_some_and(|keeper| keeper != rustix::process::getpid())
    }

    /// In a forked harness: leaves the real process to the original, and stands for a copy of it from now on.
    pub(super) fn become_copy(&self) -> Result<()> {
        let (mailbox, shared) = self.mailbox.borrow_mut().for_branch()?;
        // A fork may take long on a busy host, and this harness cannot ask Linux about a child of its original.
        self.is_child.set(false);
        self.pid.set(self.fork_with(&shared)?);
        self.mailbox.replace(mailbox);
        self.await_turn(&mut self.mailbox.borrow_mut())
    }

    fn fork_with(&self, mailbox: &Blob) -> Result<Pid> {
        self.queue(ErrandKind::Fork, 0, &[], Some(&mailbox.file))?;
        let forked = self.take_turns(Request::Report).map_err(of_host("fork"))?;
        Pid::from_raw(forked as i32).map_or_else(|| fail(libc::EAGAIN), Ok)
    }

    fn adopt(pid: Pid, is_child: bool, mailbox: Mailbox, pristine: Vec<u8>) -> Result<Self> {
        let (pid, is_child, mailbox) = (pid.into(), is_child.into(), mailbox.into());
        let (keeper, errands, supervisor, opener) = Default::default();
        let process = HostProcess { pid, is_child, keeper, mailbox, errands, pristine, supervisor, opener };
        process.await_turn(&mut process.mailbox.borrow_mut())?;
        Ok(process)
    }

    fn listed(self) -> Rc<Self> {
        let process = Rc::new(self);
        LIVE.with_borrow_mut(|live| live.processes.insert(Rc::as_ptr(&process), Rc::downgrade(&process)));
        process
    }

    fn end(&self) {
        if self.is_borrowed() {
            return;
        } else if self.is_child.get() {
            return kill(self.pid.get());
        }
        // Its parent takes a kill for the end of the whole branch. If it cannot be told, it ends with that.
        self.errands.take();
        if self.mailbox.try_borrow_mut().is_ok() && self.change(libc::SYS_exit_group, &[0]).is_ok() {
            let mut mailbox = self.mailbox.borrow_mut();
            mailbox.letter().errand_count = 1;
            mailbox.send(Request::Report, 0);
        }
    }

    pub(crate) fn memory(&self) -> Memory {
        Memory(self.pid.get().as_raw_pid())
    }

    /// Its memory as a file, through which code can be written too.
    pub(crate) fn open_memory(&self) -> io::Result<File> {
        File::options().read(true).write(true).open(self.in_proc("mem"))
    }

    pub(crate) fn pristine_state(&self) -> Vec<u8> {
        self.pristine.clone()
    }

    fn await_turn(&self, mailbox: &mut Mailbox) -> Result<()> {
        while !mailbox.receive() {
            // The parent of any other ends the branch when that dies.
            if !self.is_child.get() || self.is_borrowed() {
                continue;
            }
            // It stays a zombie until it is dropped, so that its number cannot pass to another process.
            let peek = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
            let ended = rustix::process::waitid(WaitId::Pid(self.pid.get()), peek)
                .map_err(Stop::host("wait for a guest"))?;
            let Some(ended) = ended else { continue };
            return Err(Stop::Fault(match ended.exit_status() {
                Some(4) => Fault::Unsupported("rdtsc cannot be trapped (PR_SET_TSC)"),
                Some(5) => Fault::Unsupported("seccomp filters are not allowed"),
                Some(_) => Fault::Unsupported("a guest's process cannot set up its memory and its signals"),
                None => Fault::Host {
                    action: "keep its process alive",
                    error: io::Error::other("it was killed from outside, perhaps for lack of memory"),
                },
            }));
        }
        Ok(())
    }

    /// Gives the result of the last errand.
    fn take_turns(&self, request: Request) -> Result {
        let (mut mailbox, errands) = (self.mailbox.borrow_mut(), self.errands.take());
        mailbox.letter().errand_count = errands.len();
        handover::pace(|yields| {
            mailbox.send(request, yields);
            self.await_turn(&mut mailbox)
        })?;
        let result = mailbox.letter().result;
        u64::try_from(result).or_else(|_| fail(-result as i32))
    }

    fn queue(
        &self,
        kind: ErrandKind,
        number: u64,
        arguments: &[u64],
        file: Option<&Arc<File>>,
    ) -> Result<()> {
        if self.errands.borrow().len() == MOST_ERRANDS {
            self.flush()?;
        }
        let (mut errand, mut errands) =
            (Errand { kind: kind as u64, number, ..Errand::default() }, self.errands.borrow_mut());
        errand.arguments[..arguments.len()].copy_from_slice(arguments);
        if let Some(file) = file {
            let path = Launcher::get()?.path_of(file.as_raw_fd())?;
            errand.file[..path.len()].copy_from_slice(path.as_bytes());
        }
        self.mailbox.borrow_mut().letter().errands[errands.len()] = errand;
        errands.push(file.cloned());
        Ok(())
    }

    /// Makes the changes that would otherwise wait until one of its threads runs.
    pub(crate) fn flush(&self) -> Result<()> {
        let has_errands = !self.errands.borrow().is_empty();
        if has_errands {
            self.take_turns(Request::Report).map(drop).map_err(of_host("map memory"))
        } else {
            Ok(())
        }
    }

    /// Has the host's kernel change the address space before a thread runs on, which saves a round trip. The caller has
    /// made sure that only the host can let it fail.
    pub(crate) fn change(&self, number: libc::c_long, arguments: &[u64]) -> Result<()> {
        self.queue(ErrandKind::SystemCall, number as u64, arguments, None)
    }

    /// The same at once, with an answer for the guest.
    pub(crate) fn call(&self, number: libc::c_long, arguments: &[u64]) -> Result {
        self.flush()
            .and_then(|()| self.change(number, arguments))
            .and_then(|()| self.take_turns(Request::Report))
    }

    /// A change of one byte in writable memory.
    pub(crate) fn poke(&self, address: u64, byte: u8) -> Result<()> {
        self.queue(ErrandKind::Poke, byte.into(), &[address], None)
    }

    /// A change by `mmap` at a fixed address: a file from an offset, or zeros. Stores reach a file only with
    /// `MAP_SHARED`.
    pub(crate) fn map(
        &self,
        address: u64,
        len: u64,
        protection: i32,
        flags: i32,
        file: Option<(&Arc<File>, u64)>,
    ) -> Result<()> {
        let arguments = |flags: i32, offset| {
            [
                address,
                len,
                protection as u64,
                (flags | libc::MAP_FIXED | libc::MAP_NORESERVE) as u64,
                u64::MAX,
                offset,
            ]
        };
        let access = if flags & libc::MAP_SHARED == 0 { libc::O_RDONLY } else { libc::O_RDWR };
        match file {
            Some((file, offset)) => {
                self.queue(ErrandKind::MapBlob, access as u64, &arguments(flags, offset), Some(file))
            }
            None => self.change(libc::SYS_mmap, &arguments(flags | libc::MAP_ANONYMOUS, 0)),
        }
    }

    /// Asks the host for huge pages. Whether it has any changes only the speed of a run.
    pub(crate) fn prefer_huge_pages(&self, address: u64, len: u64) -> Result<()> {
        self.queue(
            ErrandKind::Hint,
            libc::SYS_madvise as u64,
            &[address, len, libc::MADV_HUGEPAGE as u64],
            None,
        )
    }

    /// Says which calls of the next thread the stub may answer.
    pub(crate) fn promise(&self, fill_in: impl FnOnce(&mut Promises)) {
        fill_in(&mut self.mailbox.borrow_mut().desk().promises);
    }

    /// An entry of the journal, whose length is [`Clocks::calls`].
    pub(crate) fn local_call(&self, index: u64) -> Option<LocalCall> {
        self.mailbox.borrow_mut().desk().journal.get(index as usize).copied()
    }

    /// Lets reads of its memory use what the stub has copied at its last trap, for as long as that is right.
    pub(crate) fn use_excerpts(&self) {
        self.mailbox.borrow_mut().desk().offer_excerpts(self.pid.get().as_raw_pid());
    }

    /// Runs a thread until a real signal stops it.
    pub(crate) fn run(&self, registers: &mut Registers, clocks: &mut Clocks) -> Result<SignalInfo> {
        match self.supervisor.get() {
            Some(supervisor) => supervisor(self, registers, clocks),
            None => self.run_unsupervised(registers, clocks),
        }
    }

    pub(crate) fn run_unsupervised(
        &self,
        registers: &mut Registers,
        clocks: &mut Clocks,
    ) -> Result<SignalInfo> {
        const SEGV_ACCERR: i32 = 2;
        let mut opened = None;
        loop {
            let signal = self.run_to_a_signal(registers, clocks)?;
            // A second fault at one address is the guest's own.
            let is_new = (signal.number, signal.code) == (libc::SIGSEGV, SEGV_ACCERR)
                && opened.replace(signal.source) != Some(signal.source);
            if !(is_new && self.open(signal.source..signal.source.saturating_add(1))?) {
                return Ok(signal);
            }
        }
    }

    /// As its [`Opener`] does, before a thread runs on.
    pub(crate) fn open(&self, addresses: Range<u64>) -> Result<bool> {
        self.opener.get().map_or(Ok(false), |opener| opener(self, addresses))
    }

    fn run_to_a_signal(&self, registers: &mut Registers, clocks: &mut Clocks) -> Result<SignalInfo> {
        self.mailbox.borrow_mut().load(registers)?;
        self.mailbox.borrow_mut().letter().clocks = *clocks;
        self.take_turns(Request::Run).map_err(of_host("map memory"))?;
        let mut mailbox = self.mailbox.borrow_mut();
        *clocks = mailbox.letter().clocks;
        mailbox.store(registers)
    }

    /// The ticks that have interrupted the stub, and so stopped no thread, since they were last taken.
    pub(crate) fn take_ticks(&self) -> u8 {
        std::mem::take(&mut self.mailbox.borrow_mut().letter().ticks).try_into().unwrap_or(u8::MAX)
    }

    /// An upper bound of [`HostProcess::own_bytes`] that is cheap to get.
    pub(crate) fn resident_bytes(&self) -> u64 {
        self.report("statm").split(' ').nth(1).and_then(|pages| pages.parse().ok()).unwrap_or(0) * PAGE
    }

    /// Its share of the memory that no file of the host backs.
    pub(crate) fn own_bytes(&self) -> u64 {
        let report = self.report("smaps_rollup");
        let own =
            report.lines().filter(|line| line.starts_with("Pss_Anon:") || line.starts_with("Pss_Shmem:"));
        own.filter_map(|line| line.split_whitespace().nth(1)?.parse::<u64>().ok()).sum::<u64>() << 10
    }

    fn report(&self, name: &str) -> String {
        fs::read_to_string(self.in_proc(name)).unwrap_or_default()
    }

    pub(super) fn in_proc(&self, name: &str) -> String {
        format!("/proc/{}/{name}", self.pid.get().as_raw_pid())
    }
}

fn of_host(action: &'static str) -> impl Fn(Stop) -> Stop {
    move |stop| match stop {
        Stop::Errno(errno) => Stop::host(action)(io::Error::from_raw_os_error(errno)),
        other => other,
    }
}

impl Drop for HostProcess {
    fn drop(&mut self) {
        // Once the list is gone, so is every process that was on it.
        if LIVE.try_with(|live| live.borrow_mut().processes.remove(&std::ptr::from_ref(self))).is_ok() {
            kernel::outside(|| self.end());
        }
    }
}

/// A terminal sends Ctrl-C to the guests too. The stub blocks it first thing, and until then it needs its parent's mask.
fn deaf_to_ctrl_c<T>(spawn: impl FnOnce() -> T) -> T {
    // SAFETY: zeros are an empty set, and both sets outlive the calls.
    unsafe {
        let (mut blocked, mut before) = (std::mem::zeroed(), std::mem::zeroed());
        libc::sigaddset(&raw mut blocked, libc::SIGINT);
        libc::pthread_sigmask(libc::SIG_BLOCK, &raw const blocked, &raw mut before);
        let spawned = spawn();
        libc::pthread_sigmask(libc::SIG_SETMASK, &raw const before, std::ptr::null_mut());
        spawned
    }
}
