//! Tasks on simulated machines.

use super::tasks::{Birth, Task};
use super::turn::Numbered;
use super::{afterlife, thread, trace};
use std::fmt;
use std::future::Future;
use std::panic::Location;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};

pub use super::host::counter::{release_counter, trap_counter};
pub use super::trace::Erased;

/// Starts a task beside the current one, on the same machine. `origin` is where the source asks for it.
pub fn spawn<T: Send + 'static>(future: Erased<T>, origin: &'static Location<'static>) -> JoinHandle<T> {
    if thread::is_current() {
        return thread::on_executor(move || spawn(future, origin));
    }
    JoinHandle::of(Numbered::new(trace::here(), Birth::Program, future, origin), madsim::task::spawn)
}

/// Starts a task of the current machine whose future stays on the simulation's thread. The diagnosis of a stuck run
/// lists it in the words of `describe`, or not at all if that gives none.
#[track_caller]
pub fn spawn_described(
    future: impl Future<Output = ()> + 'static,
    describe: impl Fn() -> Option<String> + Send + Sync + 'static,
) -> AbortHandle {
    let future: Pin<Box<dyn Future<Output = ()>>> = Box::pin(future);
    let future = Numbered::new(
        trace::Here { process: 0, ..trace::here() },
        Birth::Program,
        future,
        Location::caller(),
    );
    future.task.describe.get_or_init(|| Box::new(describe));
    AbortHandle(madsim::task::spawn_local(future).abort_handle())
}

/// How many ids a world has given out. madsim and tokio count theirs across all runs of a process.
#[derive(Default)]
pub(crate) struct Ids(AtomicU64);

impl crate::World {
    /// An id that no other task of this run has, from 1 on.
    pub fn next_task_id(&self) -> u64 {
        self.task_ids.0.fetch_add(1, Ordering::Relaxed) + 1
    }
}

/// Waits for a task, or stops it.
pub struct JoinHandle<T>(madsim::task::JoinHandle<T>, Arc<Task>);

/// Somebody stopped the task, or its machine is dead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stopped;

impl fmt::Display for Stopped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the task was stopped before it ended")
    }
}

impl std::error::Error for Stopped {}

impl<T> JoinHandle<T> {
    /// Hands a task to the executor with `spawn`.
    pub(super) fn of(
        future: Numbered<Erased<T>>,
        spawn: impl FnOnce(Numbered<Erased<T>>) -> madsim::task::JoinHandle<T>,
    ) -> Self {
        let task = future.task.clone();
        let handle = spawn(future);
        if task.here.process != 0 || afterlife::is_dead() {
            let _ = task.abort.set(handle.abort_handle());
        }
        if afterlife::is_dead() {
            task.kill();
        }
        JoinHandle(handle, task)
    }

    /// True if the task has ended, or was stopped.
    pub fn is_finished(&self) -> bool {
        self.0.is_finished()
    }

    /// Stops the task at its next point of waiting.
    pub fn abort(&self) {
        self.0.abort();
    }

    /// What stops the task and does not wait for it.
    pub fn abort_handle(&self) -> AbortHandle {
        AbortHandle(self.0.abort_handle())
    }
}

/// Stops a task, and does not wait for it.
#[derive(Clone, Debug)]
pub struct AbortHandle(madsim::task::AbortHandle);

impl AbortHandle {
    /// True if the task has ended, or was told to stop.
    pub fn is_finished(&self) -> bool {
        self.0.is_finished()
    }

    /// Stops the task at its next point of waiting.
    pub fn abort(&self) {
        self.0.abort();
    }
}

impl<T> Future for JoinHandle<T> {
    type Output = Result<T, Stopped>;
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        self.1.set_joined_by(Some(trace::here().task));
        Pin::new(&mut self.0).poll(cx).map_err(|_| Stopped)
    }
}

impl<T> Drop for JoinHandle<T> {
    fn drop(&mut self) {
        self.1.set_joined_by(None);
    }
}
