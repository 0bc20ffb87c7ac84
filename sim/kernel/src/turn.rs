//! A task's turn: what happens around each poll of its future, and around its destructors.

use crate::host::{counter, dispatch};
use crate::machine::MachineId;
use crate::priorities::Rank;
use crate::profile::nobodys;
use crate::tasks::{Birth, Task};
use crate::trace::{self, Here};
use crate::{afterlife, budget, busy, panics, processor, stops, threads, waits};
use std::future::Future;
use std::panic::Location;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

/// A future as a task of the run: it has a number, a place in the table of tasks, and a machine to run on.
pub(crate) struct Numbered<F> {
    pub(crate) task: Arc<Task>,
    /// When it is to be woken because its machine was busy.
    armed_ns: u64,
    /// Where tasks run by priorities.
    rank: Option<Rank>,
    /// `None` only while this is dropped.
    future: Option<F>,
}

impl<F> Numbered<F> {
    /// A task of the process that `home` belongs to.
    pub(crate) fn new(home: Here, birth: Birth, future: F, origin: &'static Location<'static>) -> Self {
        let _nobodys = nobodys();
        let known = crate::with_current(|world| {
            let here = Here { task: world.trace().add_task(origin), ..home };
            let task = Task::new(here, birth, Some(origin));
            world.tasks.lock().add(task.clone());
            let process = |machine: MachineId| (machine.number(), here.incarnation);
            let ordered = world.priorities.as_ref().zip(here.machine);
            (task, ordered.map(|(priorities, machine)| priorities.rank(process(machine), here.task)))
        });
        let (task, rank) = known.unwrap_or_else(|| (Task::new(home, birth, Some(origin)), None));
        Numbered { task, armed_ns: 0, rank, future: Some(future) }
    }
}

impl<F: Future + Unpin> Future for Numbered<F> {
    type Output = F::Output;
    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        let Numbered { task, armed_ns, rank, future } = self.get_mut();
        if task.is_dead() || processor::is_busy(task.here, armed_ns, cx) {
            return Poll::Pending;
        }
        let waker = rank.as_ref().map_or(Some(cx.waker()), |rank| rank.take_turn(cx.waker()));
        let Some(cx) = &mut waker.map(Context::from_waker) else { return Poll::Pending };
        let poll = take(task, || {
            let poll = future.as_mut().map_or(Poll::Pending, |future| Pin::new(future).poll(cx));
            rank.iter().for_each(Rank::pass_on);
            poll
        });
        stops::between_turns();
        poll
    }
}

impl<F> Drop for Numbered<F> {
    fn drop(&mut self) {
        let future = self.future.take();
        if std::thread::panicking() {
            // The run has failed, and a destructor that panics now would abort the process.
            return std::mem::forget(future);
        }
        let running = Running::begin(&self.task);
        if self.task.is_dead() {
            afterlife::bury(future);
        } else {
            drop(future);
        }
        crate::with_current(|world| world.tasks.lock().remove(self.task.here.task));
        threads::after_turn();
        drop(running);
    }
}

/// Runs `poll` as a turn of `task`.
#[inline]
pub(crate) fn take<T>(task: &Task, poll: impl FnOnce() -> T) -> T {
    stops::glance(false);
    let running = Running::begin(task);
    budget::refill();
    let output = poll();
    end(task);
    drop(running);
    panics::raise_refusal();
    output
}

fn end(task: &Task) {
    let turns = if tokio::task::coop::has_budget_remaining() { 1 } else { busy::EXHAUSTED };
    let waits = waits::take();
    crate::with_current(|world| {
        let now_ns = world.now_ns();
        task.took_turn(now_ns, waits);
        processor::settle(world, task.here, turns, now_ns);
        world.count_turn(task.here.task, now_ns);
    });
    threads::after_turn();
}

/// Says whose code runs, until it is dropped.
struct Running {
    outer: Here,
    _memory: crate::profile::Turn,
}

impl Running {
    #[inline]
    fn begin(task: &Task) -> Self {
        crate::with_current(|world| world.pulse.begin_turn(task.here));
        if task.describe.get().is_none() {
            counter::release_counter();
        }
        // It stays on between turns, where a timer may wake a blocking task.
        dispatch::intercept(true);
        Running { outer: trace::enter(task.here), _memory: task.here.turn() }
    }
}

impl Drop for Running {
    #[inline]
    fn drop(&mut self) {
        trace::enter(self.outer);
        crate::with_current(|world| world.pulse.end_turn());
    }
}
