//! Blocking tasks: the pool of threads that they run on, and what wakes one that waits.

use crate::profile::nobodys;
use crate::task::{self, JoinHandle};
use crate::thread::{Job, Pause, Slice, Thread};
use crate::timer::Sleep;
use crate::trace::{self, Here};
use crate::waits::{self, Wait};
use crate::{World, afterlife, processor};
use parking_lot::Mutex;
use std::future::poll_fn;
use std::panic::Location;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::task::{Poll, Waker};
use std::time::Instant;

/// Slices that the blocking task of a killed process gets when the world ends, to come to an end and free its memory.
const LAST_SLICES: usize = 16;

/// The blocking threads of a world.
pub(crate) struct Threads {
    seed: u64,
    pool: Mutex<Pool>,
    /// The length of `Pool::paused`, for the check at every turn.
    waiters: AtomicUsize,
}

#[derive(Default)]
struct Pool {
    started: u64,
    idle: Vec<Thread>,
    paused: Vec<Paused>,
}

struct Paused {
    thread: Thread,
    here: Here,
    pause: Pause,
    state: State,
}

enum State {
    /// Its task waits for it, with this waker unless it was woken.
    Awaited(Option<Waker>),
    /// Its process was killed.
    Dead,
    /// It ended while its task did not run.
    Ended(std::thread::Result<()>),
}

impl Paused {
    fn may_go_on(&self) -> bool {
        !matches!(self.state, State::Ended(_)) && self.pause.futex.is_some_and(|futex| futex.has_changed())
    }
}

impl Threads {
    pub(crate) fn new(seed: u64) -> Self {
        Threads { seed, pool: Mutex::default(), waiters: AtomicUsize::new(0) }
    }

    #[inline]
    pub(crate) fn has_waiters(&self) -> bool {
        self.waiters.load(Relaxed) > 0
    }

    pub(crate) fn has_started_any(&self) -> bool {
        self.pool.lock().started > 0
    }

    fn put(&self, paused: Paused) {
        let _nobodys = nobodys();
        self.pool.lock().paused.push(paused);
        self.waiters.fetch_add(1, Relaxed);
    }

    fn take(&self, is_meant: impl Fn(&Paused) -> bool) -> Option<Paused> {
        let paused = &mut self.pool.lock().paused;
        let taken = paused.remove(paused.iter().position(is_meant)?);
        self.waiters.fetch_sub(1, Relaxed);
        Some(taken)
    }

    fn idle_thread(&self) -> std::io::Result<Thread> {
        let _nobodys = nobodys();
        let mut pool = self.pool.lock();
        pool.idle.pop().map_or_else(
            || {
                pool.started += 1;
                Thread::start(self.seed.rotate_left(32) ^ pool.started.wrapping_mul(0x9E37_79B9_7F4A_7C15))
            },
            Ok,
        )
    }

    /// Wakes the tasks whose threads may go on.
    pub(crate) fn wake(&self) {
        let Some(mut pool) = self.pool.try_lock() else { return };
        for paused in pool.paused.iter_mut().filter(|paused| paused.may_go_on()) {
            if let State::Awaited(waker) = &mut paused.state {
                waker.take().into_iter().for_each(Waker::wake);
            }
        }
    }

    /// Gives a slice to each thread that is meant, outside its task. True if there was one.
    fn run_each(&self, is_meant: impl Fn(&Paused) -> bool) -> bool {
        let meant: Vec<Paused> = std::iter::from_fn(|| self.take(&is_meant)).collect();
        let any = !meant.is_empty();
        for mut paused in meant {
            let is_dead = matches!(paused.state, State::Dead);
            let outer = (trace::enter(paused.here), afterlife::enter(is_dead));
            let slice = paused.thread.run(None);
            trace::enter(outer.0);
            afterlife::enter(outer.1);
            if let State::Awaited(waker) = &mut paused.state {
                waker.take().into_iter().for_each(Waker::wake);
            }
            match slice {
                Slice::Paused(pause) => self.put(Paused { pause, ..paused }),
                Slice::Ended(_) if is_dead => self.pool.lock().idle.push(paused.thread),
                Slice::Ended(result) => self.put(Paused { state: State::Ended(result), ..paused }),
            }
        }
        any
    }

    /// The executor's own thread is about to block, `until` at the latest, perhaps on a blocking task of its machine.
    /// Runs those that can go on, or else the one whose sleep ends first. False if there is none.
    pub(crate) fn run_for_executor(&self, now: Instant, until: Option<Instant>) -> bool {
        let Here { machine, incarnation, .. } = trace::here();
        let is_near =
            |paused: &Paused| (paused.here.machine, paused.here.incarnation) == (machine, incarnation);
        if self.run_each(|paused| is_near(paused) && paused.may_go_on()) {
            return true;
        }
        let wakes = |paused: &Paused| {
            let is_waiting = is_near(paused) && !matches!(paused.state, State::Ended(_));
            paused.pause.until.filter(|at| is_waiting && until.is_none_or(|until| *at <= until))
        };
        let Some(first) = self.pool.lock().paused.iter().filter_map(wakes).min() else { return false };
        processor::stand_still(first.saturating_duration_since(now));
        self.run_each(|paused| wakes(paused) == Some(first))
    }

    /// Ends all threads. With `gently`, the tasks that have not ended may try to.
    pub(crate) fn end(&self, gently: bool) {
        for paused in &mut self.pool.lock().paused {
            if matches!(paused.state, State::Awaited(_)) {
                paused.state = State::Dead;
            }
        }
        for _ in 0..if gently { LAST_SLICES } else { 0 } {
            self.run_each(|paused| matches!(paused.state, State::Dead));
        }
        let Pool { idle, paused, .. } = std::mem::take(&mut *self.pool.lock());
        self.waiters.store(0, Relaxed);
        idle.into_iter().for_each(|thread| thread.dismiss(true));
        paused.into_iter().for_each(|paused| paused.thread.dismiss(matches!(paused.state, State::Ended(_))));
    }
}

/// After a turn. The threads of killed processes go on at once, so that they close what they hold.
#[inline]
pub(crate) fn after_turn() {
    // Not while the world is borrowed: it moves to the thread that runs.
    if let Some(threads) =
        crate::with_current(|world| world.threads.has_waiters().then(|| world.threads.clone())).flatten()
    {
        threads.run_each(|paused| matches!(paused.state, State::Dead) && paused.may_go_on());
        threads.wake();
    }
}

/// Marks the thread of a task that is dropped before it has ended.
struct Orphans<'a>(&'a Threads, Here);

impl Drop for Orphans<'_> {
    fn drop(&mut self) {
        for paused in self.0.pool.lock().paused.iter_mut().filter(|paused| paused.here == self.1) {
            if matches!(paused.state, State::Awaited(_)) {
                paused.state = State::Dead;
            }
        }
    }
}

impl World {
    /// Starts `work` as a blocking task. It is like [`World::blocking`] until it waits for a channel or a lock, or
    /// sleeps: then the simulation goes on without it. Once begun, it cannot be aborted.
    pub fn spawn_blocking<T: Send + 'static>(
        self: Arc<Self>,
        work: impl FnOnce() -> T + Send + 'static,
        origin: &'static Location<'static>,
    ) -> JoinHandle<T> {
        let life = async move {
            if !self.intercepts {
                return self.blocking(work).await;
            }
            let output = Arc::new(Mutex::new(None));
            let filled = output.clone();
            self.wait_for_disk().await;
            let job: Job = Box::new(move || {
                let value = work();
                *filled.lock() = Some(value);
            });
            let ended = task::spawn(Box::pin(async move { self.drive(job).await }), origin).await;
            let output = output.lock().take();
            match output.filter(|_| ended.is_ok()) {
                Some(output) => output,
                // Its process is dead, and this task with it.
                None => std::future::pending().await,
            }
        };
        task::spawn(Box::pin(life), origin)
    }

    /// Runs `job` on a thread, slice by slice.
    async fn drive(&self, job: Job) {
        let (threads, here) = (&*self.threads, trace::here());
        let _orphans = Orphans(threads, here);
        let thread =
            threads.idle_thread().unwrap_or_else(|error| panic!("no thread for a blocking task: {error}"));
        let mut next = Some((thread, Some(job)));
        loop {
            let mut has_ended = false;
            let mut slice = || {
                let Some((mut thread, job)) = next.take() else { return };
                match thread.run(job) {
                    Slice::Paused(pause) => {
                        threads.put(Paused { thread, here, pause, state: State::Awaited(None) })
                    }
                    Slice::Ended(result) => {
                        threads.pool.lock().idle.push(thread);
                        result.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
                        has_ended = true;
                    }
                }
            };
            self.do_work(&mut slice).await;
            if has_ended {
                return;
            }
            let paused = self.resumable(here).await;
            if let State::Ended(result) = paused.state {
                threads.pool.lock().idle.push(paused.thread);
                return result.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
            }
            next = Some((paused.thread, None));
        }
    }

    /// Waits until the thread of the task `here` may go on, and the disk does not stall.
    async fn resumable(&self, here: Here) -> Paused {
        let mut timer: Option<(Instant, Sleep)> = None;
        poll_fn(|cx| {
            let mut pool = self.threads.pool.lock();
            let Some(paused) = pool.paused.iter_mut().find(|paused| paused.here == here) else {
                return Poll::Pending;
            };
            if paused.may_go_on() || matches!(paused.state, State::Ended(_)) {
                return Poll::Ready(());
            }
            if let State::Awaited(waker) = &mut paused.state {
                *waker = Some(cx.waker().clone());
            }
            if paused.pause.futex.is_some() {
                waits::note(Wait::Futex);
            }
            let Some(until) = paused.pause.until else { return Poll::Pending };
            drop(pool);
            timer.take_if(|(known, _)| *known != until);
            timer.get_or_insert_with(|| (until, Sleep::here(until))).1.poll(cx)
        })
        .await;
        if let Some(machine) = here.machine {
            self.hold_disk_work(machine).await;
        }
        match self.threads.take(|paused| paused.here == here) {
            Some(paused) => paused,
            // The world has ended.
            None => std::future::pending().await,
        }
    }
}
