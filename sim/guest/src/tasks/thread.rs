//! A thread: saved registers, and a future that runs them.

use super::signals::Pending;
use super::{FutexKey, Priorities, Process, Rut, System};
use crate::abi::{Registers, Result, Stop};
use crate::host::{Memory, forget_excerpts};
use crate::memory::Space;
use crate::time::{CpuClock, Deadline};
use kernel::acts::What;
use libc::{FUTEX_OWNER_DIED, FUTEX_TID_MASK, FUTEX_WAITERS};
use parking_lot::Mutex;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use syscalls::Sysno;

/// See [`crate::census::wake_children_first`].
const HEAD_START_NS: u64 = 20_000_000;

/// What becomes of a waiting system call when a signal handler runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Restart {
    /// It fails with `EINTR`.
    Never,
    /// It is made again if the handler has `SA_RESTART`.
    IfAsked,
}

/// What the diagnosis of a stuck run says about a thread.
#[derive(Default)]
pub(crate) struct Label {
    pub(crate) name: String,
    pub(crate) call: &'static str,
}

/// A thread's own part of signal handling.
#[derive(Clone, Default)]
pub(crate) struct SignalState {
    pub(crate) mask: Cell<u64>,
    /// The mask to go back to, after a call such as `ppoll` that has replaced it.
    pub(crate) saved_mask: Cell<Option<u64>>,
    /// The start and the length of its alternate stack.
    pub(crate) stack: Cell<(u64, u64)>,
    /// The extended registers of interrupted code, by the address of its signal frame. Their size depends on the host,
    /// so they stay off the guest's stack.
    pub(crate) interrupted: RefCell<BTreeMap<u64, Vec<u8>>>,
}

/// The descriptors for which a thread's next calls are worth answering in the stub.
#[derive(Clone, Copy, Default)]
pub(crate) struct Habits {
    /// An epoll that it has asked without waiting.
    pub(crate) polled: Option<i32>,
    /// One that it has read without waiting, and the id of its description.
    pub(crate) read: Option<(i32, u64)>,
    pub(crate) timer: Option<i32>,
}

pub(crate) struct Thread {
    pub(crate) system: Rc<System>,
    pub(crate) process: Rc<Process>,
    tid: Cell<i32>,
    pub(crate) space: RefCell<Rc<Space>>,
    pub(crate) registers: RefCell<Registers>,
    pub(crate) signals: SignalState,
    pub(crate) pending: Pending,
    pub(crate) label: Arc<Mutex<Label>>,
    /// The system call that it is in, and since when.
    pub(crate) call: Cell<Option<(Sysno, u64)>>,
    /// Its registers are those of a system call that has no answer yet.
    pub(crate) is_trapped: Cell<bool>,
    pub(crate) clear_tid_at: Cell<u64>,
    pub(crate) robust_list: Cell<u64>,
    pub(crate) cpu_ns: Rc<CpuClock>,
    pub(crate) priorities: Cell<Priorities>,
    /// How many of its latest calls have only yielded.
    pub(crate) yields: Cell<u32>,
    pub(crate) habits: Cell<Habits>,
    pub(crate) rut: RefCell<Rut>,
    has_ended: Cell<bool>,
    waker: RefCell<Waker>,
    /// Kept here and not in its task, so that what it holds is closed at the very moment of its death.
    life: Cell<Option<Pin<Box<dyn Future<Output = ()>>>>>,
}

impl Thread {
    pub(crate) fn new(process: &Rc<Process>, tid: i32, space: Rc<Space>, signals: SignalState) -> Rc<Self> {
        let thread = Rc::new(Thread {
            system: process.system.clone(),
            process: process.clone(),
            tid: Cell::new(tid),
            space: RefCell::new(space),
            registers: RefCell::default(),
            signals,
            pending: Pending::default(),
            label: Arc::default(),
            call: Cell::new(None),
            is_trapped: Cell::new(false),
            clear_tid_at: Cell::new(0),
            robust_list: Cell::new(0),
            cpu_ns: Rc::default(),
            priorities: Cell::default(),
            yields: Cell::new(0),
            habits: Cell::default(),
            rut: RefCell::default(),
            has_ended: Cell::new(false),
            waker: RefCell::new(Waker::noop().clone()),
            life: Cell::new(None),
        });
        process.system.threads.borrow_mut().insert(tid, thread.clone());
        thread
    }

    /// Hands `life` to the executor.
    pub(crate) fn begin(self: &Rc<Self>, life: impl Future<Output = ()> + 'static) {
        self.life.set(Some(Box::pin(life)));
        let (thread, label, pid) = (Rc::downgrade(self), self.label.clone(), self.process.pid);
        let machine = self.system.name.clone();
        let describe = move || {
            let label = label.try_lock()?;
            Some(format!("{} (pid {pid}) on {machine} waits in {}", label.name.escape_debug(), label.call))
        };
        // Running a guest takes real system calls.
        let task = poll_fn(move |cx| {
            kernel::outside(|| thread.upgrade().map_or(Poll::Ready(()), |it| it.take_turn(cx)))
        });
        kernel::task::spawn_described(task, describe);
    }

    fn take_turn(&self, cx: &mut Context<'_>) -> Poll<()> {
        let Some(mut life) = self.life.take() else { return Poll::Ready(()) };
        self.waker.borrow_mut().clone_from(cx.waker());
        self.system.running.set(self.tid());
        self.system.world.note_thread(self.tid().cast_unsigned());
        let is_over =
            !self.process.is_stopped.get() && (life.as_mut().poll(cx).is_ready() || self.has_ended());
        forget_excerpts();
        if is_over {
            return Poll::Ready(());
        }
        self.life.set(Some(life));
        Poll::Pending
    }

    pub(crate) fn tid(&self) -> i32 {
        self.tid.get()
    }

    pub(crate) fn name(&self) -> String {
        self.label.lock().name.clone()
    }

    pub(crate) fn rename(&self, name: &[u8]) {
        self.label.lock().name = String::from_utf8_lossy(&name[..name.len().min(15)]).into_owned();
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.has_ended.get()
    }

    pub(crate) fn space(&self) -> Rc<Space> {
        self.space.borrow().clone()
    }

    pub(crate) fn memory(&self) -> Memory {
        self.space.borrow().host.memory()
    }

    pub(crate) fn waker(&self) -> Waker {
        self.waker.borrow().clone()
    }

    /// Notes that it is about to stand still.
    pub(crate) fn note_stall(&self, for_ns: u64, place: impl FnOnce() -> String) {
        self.system.world.note_act(self.system.machine, || What::Stalls { for_ns, place: place() });
    }

    /// Keeps the machine's processor busy.
    pub(crate) fn charge(&self, ns: u64) {
        kernel::processor::work(ns);
        self.count_cpu(ns);
    }

    pub(crate) fn count_cpu(&self, ns: u64) {
        self.cpu_ns.advance(ns);
        self.process.cpu_ns.advance(ns);
    }

    /// The cores that it may run on, as a mask.
    pub(crate) fn cores(&self) -> u64 {
        u64::MAX >> (64 - self.system.hardware.cores) & !self.priorities.get().avoided_cores
    }

    /// Tries `attempt` until it gives something, a signal comes, or the deadline passes, which gives `None`. Before
    /// `attempt` gives nothing, it arranges for the waker to be woken.
    pub(crate) async fn wait<T>(
        &self,
        deadline: Option<Deadline>,
        restart: Restart,
        mut attempt: impl FnMut(&Waker) -> Result<Option<T>>,
    ) -> Result<Option<T>> {
        if let Some(deadline) = deadline {
            crate::timeouts::note(self.system.machine, || self.system.clock.peek_left_ns(deadline));
        }
        let mut timeout = pin!(async {
            self.system.clock.reach(deadline).await;
            let has_leapt = self
                .system
                .leap_ns
                .get()
                .is_some_and(|at_ns| self.system.world.now_ns() - at_ns < HEAD_START_NS);
            if has_leapt && !self.process.children().is_empty() {
                Box::pin(self.system.clock.sleep(HEAD_START_NS)).await;
            }
        });
        poll_fn(|cx| match attempt(cx.waker()) {
            Ok(None) if self.has_signal() => {
                Poll::Ready(Err(Stop::Interrupted { restarts: restart == Restart::IfAsked }))
            }
            Ok(None) => timeout.as_mut().poll(cx).map(|()| Ok(None)),
            done => Poll::Ready(done),
        })
        .await
    }

    /// Waits for a signal or the deadline.
    pub(crate) async fn sleep(&self, deadline: Option<Deadline>, restart: Restart) -> Result<()> {
        self.wait::<()>(deadline, restart, |_| Ok(None)).await.map(drop)
    }

    pub(crate) fn futex_key(&self, address: u64) -> FutexKey {
        let space = self.space.borrow();
        let regions = space.regions();
        let shared = regions.at(address).filter(|region| region.is_shared);
        shared
            .and_then(|it| Some(FutexKey::Shared(it.backing.as_ref()?.ino, it.offset_of(address))))
            .unwrap_or(FutexKey::Private(space.id, address))
    }

    /// Ends all other threads of its process and takes the place of the first, as `execve` does.
    pub(crate) fn become_only_thread(&self) {
        self.process.threads().iter().filter(|other| other.tid() != self.tid()).for_each(|other| other.end());
        self.leave_memory();
        let mut threads = self.system.threads.borrow_mut();
        let own = threads.remove(&self.tid.replace(self.process.pid));
        threads.extend(own.map(|own| (self.process.pid, own)));
        self.system.running.set(self.process.pid);
    }

    pub(crate) fn end(&self) {
        self.has_ended.set(true);
        if !kernel::afterlife::is_dead() {
            kernel::outside(|| self.leave_memory());
        }
        let _remains = (self.system.threads.borrow_mut().remove(&self.tid()), self.life.take());
        self.waker().wake();
    }

    /// Tells those who join it, or wait for a robust mutex that it holds. Linux ignores bad addresses here too.
    fn leave_memory(&self) {
        let _ = self.abandon_mutexes();
        let _ = Some(self.clear_tid_at.take()).filter(|at| *at != 0).map(|at| self.store_and_wake(at, 0));
    }

    fn store_and_wake(&self, address: u64, value: u32) -> Result<()> {
        self.memory().put(address, value)?;
        self.system.futexes.wake(self.futex_key(address), 1, u32::MAX);
        Ok(())
    }

    fn abandon_mutexes(&self) -> Result<()> {
        const ROBUST_LIST_LIMIT: usize = 2048;
        let (memory, head) = (self.memory(), self.robust_list.take());
        let Some([first, offset, pending]) = memory.get_optional::<[u64; 3]>(head)? else { return Ok(()) };
        // The lowest bit of a link marks priority inheritance.
        let listed = std::iter::successors(Some(first), |entry| memory.get(*entry & !1).ok());
        for entry in listed.take_while(|entry| *entry != head).take(ROBUST_LIST_LIMIT).chain([pending]) {
            let address = (entry & !1).wrapping_add(offset);
            let word: u32 = memory.get(address)?;
            if word & FUTEX_TID_MASK == self.tid().cast_unsigned() {
                self.store_and_wake(address, word & FUTEX_WAITERS | FUTEX_OWNER_DIED)?;
            }
        }
        Ok(())
    }
}
