//! Tasks, blocking work beside them, and the time that work takes.

mod background;
mod id;
mod join;
mod join_set;
mod local;
mod own_thread;
pub(crate) mod priority;

pub use id::{Id, id, try_id};
pub use join::{AbortHandle, JoinError, JoinHandle};
use join::{AnyOutput, Handle, from_any, into_any};
pub use join_set::{JoinErrorWithId, JoinSet};
pub use local::{LocalSet, spawn_local};
use std::future::Future;
use std::io;
/// [`spawn_local`] starts tasks on a set for as long as this lives, see [`LocalSet::enter`].
pub use tokio::task::LocalEnterGuard;
/// Values of a task, see [`crate::task_local`].
pub use tokio::task::LocalKey;
/// Where older versions of tokio have them; see [`coop`].
pub use tokio::task::coop::{Unconstrained, consume_budget, unconstrained};
pub use tokio::task::{coop, futures};

/// Starts `future` as a task of its own, which goes on when the handle is dropped.
#[track_caller]
pub fn spawn<F>(future: F) -> JoinHandle<F::Output>
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    #[cfg(feature = "sim")]
    return JoinHandle::of_any(spawn_any(with_any_output(Box::pin(future))));
    #[cfg(not(feature = "sim"))]
    #[allow(clippy::disallowed_methods, reason = "this is the door the lint points to")]
    JoinHandle(Handle::Real(tokio::spawn(future)))
}

/// Takes a boxed future, which cannot be inlined here. So backtraces and diagnoses still name the task's own function.
#[cfg(feature = "sim")]
fn with_any_output<T: Send + 'static>(future: kernel::task::Erased<T>) -> kernel::task::Erased<AnyOutput> {
    Box::pin(async move { into_any(future.await) })
}

/// Compiled once, where a generic function would instantiate both executors for every type of output.
#[cfg(feature = "sim")]
#[track_caller]
fn spawn_any(future: kernel::task::Erased<AnyOutput>) -> JoinHandle<AnyOutput> {
    if let Some(identity) = id::Identity::simulated() {
        let watch = identity.watch();
        let task = kernel::task::spawn(Box::pin(identity.scope(future)), std::panic::Location::caller());
        return JoinHandle(Handle::Sim(task, watch));
    }
    #[allow(clippy::disallowed_methods, reason = "this is the door the lint points to")]
    JoinHandle(Handle::Real(tokio::spawn(future)))
}

/// Starts `future`, which waits for a disk again and again, on a thread of its own, called `name`: there it need not
/// change threads for that ([`blocking`]).
///
/// In a simulation it is as [`spawn`].
///
/// # Errors
/// The operating system gives no thread.
#[track_caller]
pub fn spawn_on_thread<F>(name: &str, future: F) -> io::Result<JoinHandle<F::Output>>
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    #[cfg(feature = "sim")]
    if kernel::current().is_some() {
        return Ok(spawn(future));
    }
    own_thread::start(name, future).map(|thread| JoinHandle(Handle::Thread(thread)))
}

/// Says whether a task of [`spawn_on_thread`] that is woken while all processors are busy lets the thread that runs go
/// on first. Mostly that is the one that woke it, and has more for it: under load this saves context switches. It
/// also makes it wait for a few milliseconds behind work that never pauses.
///
/// Without effect in other tasks, in a simulation, and on other systems than Linux.
pub fn gather_wakes(gathers: bool) {
    if own_thread::is_here() {
        priority::set_batch(gathers);
    }
}

/// Runs `work`, which blocks on a disk, without blocking other tasks.
///
/// For real it runs on a blocking thread, or at once on a thread that the task has for itself ([`spawn_on_thread`]). In a simulation the machine's disk delay passes first; then
/// the work runs at once and in one poll, so that no other task sees it half done; what it says that it
/// costs ([`work`]) passes before this returns. If the disk's crash point was reached within it, the
/// machine is dead when it ends, and this never returns. Work that waits for a task needs [`spawn_blocking`].
///
/// # Panics
/// If `work` panics.
pub async fn blocking<T, F>(work: F) -> T
where
    T: Send + 'static,
    F: FnOnce() -> T + Send + 'static,
{
    #[cfg(feature = "sim")]
    if let Some(world) = kernel::current() {
        return world.blocking(work).await;
    }
    if own_thread::is_here() {
        return work();
    }
    from_any(on_blocking_thread(Box::new(move || into_any(work()))).await)
}

/// Not generic, because tokio's code for a task is compiled anew for every type of work.
fn start_blocking_thread(work: Box<dyn FnOnce() -> AnyOutput + Send>) -> tokio::task::JoinHandle<AnyOutput> {
    #[allow(clippy::disallowed_methods, reason = "this is the door the lint points to")]
    tokio::task::spawn_blocking(work)
}

async fn on_blocking_thread(work: Box<dyn FnOnce() -> AnyOutput + Send>) -> AnyOutput {
    match start_blocking_thread(work).await {
        Ok(output) => output,
        Err(error) => match error.try_into_panic() {
            Ok(panic) => std::panic::resume_unwind(panic),
            // The runtime is shutting down and this task with it: there is nobody left to answer.
            Err(_) => std::future::pending().await,
        },
    }
}

/// Starts `f` on a blocking thread, beside other tasks.
///
/// In a simulation it runs as in [`blocking`], but may also wait for a channel or a lock, or sleep: the simulation goes
/// on meanwhile. That takes a thread, so [`blocking`] is faster for work that only waits for the disk.
#[track_caller]
pub fn spawn_blocking<F, R>(f: F) -> JoinHandle<R>
where
    F: FnOnce() -> R + Send + 'static,
    R: Send + 'static,
{
    #[cfg(feature = "sim")]
    if let Some((world, identity)) = kernel::current().zip(id::Identity::simulated()) {
        let watch = identity.watch();
        // A run's log is collected by a subscriber of its own thread.
        let log = tracing::dispatcher::get_default(Clone::clone);
        let work = move || tracing::dispatcher::with_default(&log, || identity.sync_scope(f));
        let task = world.spawn_blocking(work, std::panic::Location::caller());
        return JoinHandle(Handle::Sim(task, watch));
    }
    #[allow(clippy::disallowed_methods, reason = "this is the door the lint points to")]
    JoinHandle(Handle::Real(tokio::task::spawn_blocking(f)))
}

/// Runs `work`, a long computation, without keeping other tasks waiting.
///
/// For real it runs on a thread of lower priority, of which there are as many as processors: what answers
/// quickly goes first. In a simulation it is as [`blocking`].
///
/// # Panics
/// If `work` panics.
pub async fn background<T, F>(work: F) -> T
where
    T: Send + 'static,
    F: FnOnce() -> T + Send + 'static,
{
    #[cfg(feature = "sim")]
    if let Some(world) = kernel::current() {
        return world.blocking(work).await;
    }
    background::run(work).await
}

/// Says that the code which runs here has kept a processor busy for this many nanoseconds, on a machine of
/// usual speed.
///
/// For real it is nothing: there work takes its time by itself. In a simulation code is free, and what it
/// says here is what it costs: the machine has one core for its tasks, and while it works nothing else of
/// that machine runs. Within [`blocking`] and [`background`] work runs beside the tasks, on one of two further cores: there it
/// holds up the call's own result and whoever waits for a core. The machine's monotonic clock goes on
/// while it works. Little is gathered until it is worth a pause.
pub fn work(nanoseconds: u64) {
    #[cfg(feature = "sim")]
    kernel::processor::work(nanoseconds);
    #[cfg(not(feature = "sim"))]
    let _ = nanoseconds;
}

/// Runs `f`, which blocks, after handing this thread's other tasks to another thread.
///
/// In a simulation `f` runs at once, and nothing else runs meanwhile: it must not wait for a task or a timer, which
/// [`spawn_blocking`] may.
///
/// # Panics
/// On a runtime of tokio that has only one thread.
#[track_caller]
pub fn block_in_place<F, R>(f: F) -> R
where
    F: FnOnce() -> R,
{
    #[cfg(feature = "sim")]
    if kernel::current().is_some() {
        return f();
    }
    tokio::task::block_in_place(f)
}

/// Lets other tasks run before this one goes on: between the pieces of a long computation.
pub async fn yield_now() {
    #[cfg(feature = "sim")]
    if kernel::current().is_some() {
        return kernel::processor::yield_now().await;
    }
    tokio::task::yield_now().await;
}

/// Pieces of blocking work that it makes sense to run at a time, for whoever keeps a part of them free.
pub fn blocking_cores() -> usize {
    #[cfg(feature = "sim")]
    if kernel::current().is_some() {
        return kernel::processor::BLOCKING_CORES;
    }
    std::thread::available_parallelism().map_or(1, std::num::NonZeroUsize::get)
}

/// Stops its tasks when it is dropped: the lifetime of a node's background work.
#[derive(Default)]
pub struct TaskGroup(parking_lot::Mutex<Vec<JoinHandle<()>>>);

impl TaskGroup {
    /// Starts `future` as a task that ends with this group at the latest.
    pub fn spawn<F>(&self, future: F)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let task = spawn(future);
        let mut tasks = self.lock();
        // Room for a new one is made by letting go of those that have ended, before more is asked for.
        if tasks.len() == tasks.capacity() {
            tasks.retain(|task| !task.is_finished());
        }
        tasks.push(task);
    }

    fn lock(&self) -> parking_lot::MutexGuard<'_, Vec<JoinHandle<()>>> {
        // A poisoned list is still a list of tasks to stop.
        self.0.lock()
    }
}

impl Drop for TaskGroup {
    fn drop(&mut self) {
        for task in self.lock().drain(..) {
            task.abort();
        }
    }
}
