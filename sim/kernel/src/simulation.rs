//! Starts a simulation on a thread of its own, supervises it, and takes it apart.

use crate::host::{dispatch, interrupt};
use crate::panics::{self, Panic};
use crate::running::{Outcome, Running};
use crate::stopwatch::FITTED;
use crate::stuck::{Cause, Diagnosis};
use crate::tasks::{Birth, Task};
use crate::timer::Sleep;
use crate::trace::Here;
use crate::watchdog::Pulse;
use crate::{CURRENT, FOR_EVER, Options, World, budget, bypass, turn, wheel};
use std::cell::Cell;
use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::Poll;
use std::time::Duration;

/// Why a simulation gave no result.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SimulationError {
    /// Something inside it panicked, or the harness has [abandoned](World::abandon_run) it.
    #[error("{}{}", if .0.is_abandoned() { "" } else { "panic inside the simulation: " }, .0)]
    Panicked(Panic),
    /// It did not end in time, or one turn of a task did not: see [`crate::stuck`].
    #[error("wall time limit: the simulation did not end within {}", worded(*.0))]
    Hung(Duration),
    /// Simulated time went on, and it did not end.
    #[error("simulated time limit: the simulation did not end within {0:?}")]
    Endless(Duration),
    /// The operating system gave no thread.
    #[error("no thread for the simulation: {0}")]
    NoThread(String),
}

fn worded(limit: Duration) -> String {
    if limit == FITTED { "the CPU time that it gets by default".into() } else { format!("{limit:?}") }
}

/// Runs simulations.
pub struct Simulation;

impl Simulation {
    /// Runs `main` as the supervisor of a fresh world until it ends, on a thread of its own.
    ///
    /// ```
    /// use rt::sim::{Options, Simulation};
    /// use std::time::Duration;
    ///
    /// let hours = Simulation::run(7, Options::default(), |world| async move {
    ///     rt::time::sleep(Duration::from_secs(3 * 3600)).await;
    ///     world.now_ns() / 3_600_000_000_000
    /// });
    /// assert_eq!(hours, Ok(3));
    /// ```
    ///
    /// # Errors
    /// [`SimulationError`] if anything inside panics, or everything waits for ever.
    pub fn run<F, Fut, T>(seed: u64, options: Options, main: F) -> Result<T, SimulationError>
    where
        F: FnOnce(Arc<World>) -> Fut + Send + 'static,
        Fut: Future<Output = T>,
        T: Send + 'static,
    {
        Self::start(seed, options, main)?.wait()
    }

    /// The same without waiting for it, so that several run side by side.
    ///
    /// # Errors
    /// [`SimulationError::NoThread`].
    pub fn start<F, Fut, T>(seed: u64, options: Options, main: F) -> Result<Running<T>, SimulationError>
    where
        F: FnOnce(Arc<World>) -> Fut + Send + 'static,
        Fut: Future<Output = T>,
        T: Send + 'static,
    {
        let (result, pulse) = (Arc::<Outcome<T>>::default(), Arc::<Pulse>::default());
        pulse.result.get_or_init(|| result.clone());
        let running = Running::new(result.clone(), pulse.clone(), options.wall_limit);
        // Only this closure is generic. It boxes `main` and keeps the output, so `simulate` is compiled once.
        let simulation = move |pulse: &Arc<Pulse>| {
            let output = &Cell::new(None);
            let main: Main<'_> =
                Box::new(move |world| Box::pin(async move { output.set(Some(main(world).await)) }));
            simulate(seed, options, main, pulse, &|ending| {
                let take = |()| output.take().expect("the supervisor has ended");
                result.lock().get_or_insert_with(|| ending.map(take));
                // The output of an abandoned run is dropped while its world is still there.
                drop(output.take());
            });
        };
        start_thread(seed, pulse, Box::new(simulation))?;
        Ok(running)
    }
}

/// The supervisor of a world.
type Main<'a> = Box<dyn FnOnce(Arc<World>) -> Pin<Box<dyn Future<Output = ()> + 'a>> + 'a>;
/// Whether the supervisor came to its end.
type Ending = Result<(), SimulationError>;
/// What the thread of a simulation does.
type Body = Box<dyn FnOnce(&Arc<Pulse>) + Send>;

fn start_thread(seed: u64, pulse: Arc<Pulse>, body: Body) -> Result<(), SimulationError> {
    // A fresh thread: std's HashMap keys and hyper's date cache are seeded once a thread.
    #[allow(clippy::disallowed_methods, reason = "the thread is the simulation, not part of it")]
    std::thread::Builder::new()
        .name(format!("seed-{seed}"))
        // As much as a main thread has. An unoptimized build copies large futures on the stack.
        .stack_size(8 << 20)
        .spawn(move || body(&LastWord(pulse).0))
        .map(drop)
        .map_err(|error| SimulationError::NoThread(error.to_string()))
}

/// Says that the thread of a simulation is done, however it ends.
struct LastWord(Arc<Pulse>);

impl Drop for LastWord {
    #[allow(clippy::disallowed_methods, reason = "the simulation is over")]
    fn drop(&mut self) {
        #[cfg(target_os = "linux")]
        if self.0.is_detour.load(Ordering::Relaxed) {
            crate::host::fork::end_copy();
        }
        self.0.end.announce();
        // It is the first thread of a copy, and guests find the descriptors of the process only while that lives.
        while self.0.is_copy.load(Ordering::Relaxed) {
            std::thread::park();
        }
    }
}

/// Calls `ended` as soon as it is known how the run ends, and again if something panics while it is taken apart.
fn simulate(seed: u64, options: Options, main: Main<'_>, pulse: &Arc<Pulse>, ended: &dyn Fn(Ending)) {
    crate::profile::begin_run();
    if let Err(panic) = panics::kept(|| run_world(seed, options, main, pulse, ended)) {
        ended(Err(SimulationError::Panicked(panic)));
    }
}

fn run_world(seed: u64, options: Options, main: Main<'_>, pulse: &Arc<Pulse>, ended: &dyn Fn(Ending)) {
    let runtime = madsim::runtime::Runtime::with_seed_and_config(seed, madsim::Config::default());
    let guard = bypass::guard(seed);
    let intercepts = guard.is_some();
    budget::begin();
    pulse.runs_on(interrupt::Thread::current());
    runtime.block_on(async move {
        if options.profile {
            crate::profile::start();
        }
        let world = Arc::new(World::new(seed, options, pulse.clone(), intercepts));
        *pulse.world.lock() = Arc::downgrade(&world);
        CURRENT.set(Some(world.clone()));
        crate::disk::ABANDON_RUN
            .get_or_init(|| |reason| crate::with_current(|it| it.abandon_run(reason.into())));
        let turner = madsim::task::spawn(wheel::keep_turning(world.clock.clone()));
        let network = madsim::task::spawn(crate::net::keep_working());
        let ending = supervise(&world, async { main(world.clone()).await }).await;
        dispatch::intercept(false);
        ended(ending);
        turner.abort();
        network.abort();
        world.end().await;
    });
}

/// Runs `main` as task 0, and gives it up at the limit of simulated time, or when the run is stuck.
async fn supervise(world: &World, main: impl Future<Output = ()>) -> Ending {
    let task = Task::new(Here::default(), Birth::Scenario, None);
    world.tasks.lock().add(task.clone());
    let mut main = pin!(main);
    let limit = world.options.simulated_limit;
    let mut over = limit.map(|limit| Sleep::new(world.clock.now_instant() + limit.min(FOR_EVER)));
    let ended = poll_fn(|cx| {
        // Before `main` is polled, which would overwrite when it last ran.
        if let Poll::Ready(cause) = world.poll_given_up(cx.waker()) {
            return Poll::Ready(Err(cause));
        }
        if let Poll::Ready(output) = turn::take(&task, || main.as_mut().poll(cx)) {
            return Poll::Ready(Ok(output));
        }
        over.as_mut().map_or(Poll::Pending, |over| over.poll(cx)).map(|()| Err(Cause::SimulatedLimit))
    })
    .await;
    dispatch::intercept(false);
    // Also if the scenario has ended in the same turn.
    if let Some(reason) = world.abandonment() {
        panics::over(true);
        return Err(SimulationError::Panicked(reason));
    }
    let output = ended.map_err(|cause| {
        *world.pulse.diagnosis.lock() = Some(Diagnosis::of(world, &cause));
        match cause {
            Cause::WallLimit => SimulationError::Hung(*world.pulse.wall_limit.lock()),
            _ => SimulationError::Endless(
                limit.unwrap_or_else(|| Duration::from_secs(world.clock.elapsed().as_secs())),
            ),
        }
    });
    panics::over(output.is_err());
    output
}
