//! Panics of simulations: kept, with the place where they happened, instead of printed; and a last look at the world
//! that they ended.

use crate::blame::{advice, misses_runtime, short};
use std::any::Any;
use std::backtrace::Backtrace;
use std::cell::{Cell, RefCell};
use std::fmt;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};
use std::sync::Once;

thread_local! {
    /// True on the thread of a simulation.
    static IS_SIMULATED: Cell<bool> = const { Cell::new(false) };
    /// The first one: what comes after it may only follow from it. With a backtrace if tokio missed its
    /// runtime.
    static FIRST: RefCell<Option<(Panic, Option<Backtrace>)>> = const { RefCell::new(None) };
    /// Who wants to look at the world if the simulation fails.
    static POST_MORTEMS: RefCell<Vec<Box<dyn FnOnce()>>> = const { RefCell::new(Vec::new()) };
}

/// What panicked, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Panic {
    /// Its words.
    pub text: String,
    /// File and line, as `src/lib.rs:17`; for a crate that cargo has fetched, from the crate's folder on.
    pub place: String,
    /// The machine whose task panicked, where it was one's.
    pub machine: Option<String>,
    /// When, in nanoseconds of simulated time.
    pub at_ns: Option<u64>,
}

impl fmt::Display for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let (Some(machine), Some(at_ns)) = (&self.machine, self.at_ns) {
            write!(f, "{machine}, {:.3} s: ", at_ns as f64 / 1e9)?;
        }
        write!(f, "{} (at {})", self.text, self.place)
    }
}

/// Calls `look` if this thread's simulation fails: after a panic, or at its limit of simulated time. Nothing runs any
/// more then, and the world is as it was at that moment.
///
/// ```
/// use rt::sim::{Options, Simulation, post_mortem};
/// use std::time::Duration;
///
/// let (sender, seconds) = std::sync::mpsc::channel();
/// let failed = Simulation::run(7, Options::default(), |world| async move {
///     post_mortem(move || sender.send(world.now_ns() / 1_000_000_000).unwrap());
///     rt::time::sleep(Duration::from_secs(3)).await;
///     None::<()>.expect("out of luck")
/// });
/// assert!(failed.is_err());
/// assert_eq!(seconds.recv(), Ok(3));
/// ```
pub fn post_mortem(look: impl FnOnce() + 'static) {
    POST_MORTEMS.with_borrow_mut(|all| all.push(Box::new(look)));
}

/// The simulation is over.
pub(crate) fn over(failed: bool) {
    for look in POST_MORTEMS.take() {
        if failed {
            // One that panics must not hide how the simulation ended.
            let _ = catch_unwind(AssertUnwindSafe(look));
        }
    }
}

/// Runs `simulation`, which is all that this thread does.
pub(crate) fn kept<T>(simulation: impl FnOnce() -> T) -> Result<T, Panic> {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let print = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |info| if IS_SIMULATED.get() { keep(info) } else { print(info) }));
    });
    IS_SIMULATED.set(true);
    // After a panic nothing of it goes on. Its locks are free again, and who looks back only reads.
    catch_unwind(AssertUnwindSafe(simulation)).map_err(|payload| {
        let unseen =
            || Panic { text: text(&*payload), place: "an unknown place".into(), machine: None, at_ns: None };
        let (mut first, backtrace) = FIRST.take().unwrap_or_else(|| (unseen(), None));
        over(true);
        // Only now: the memory that symbols take must not count as a machine's.
        if let Some(backtrace) = backtrace {
            first.text = advice(&first.place, || format!("{backtrace:#}"));
        }
        // Suspended tasks and the world hold each other, and their destructors need a runtime, which is gone. So the
        // world stays, whoever else lets go of it, and on whatever thread.
        std::mem::forget(crate::CURRENT.take());
        first
    })
}

fn keep(info: &PanicHookInfo<'_>) {
    let place = info.location().map_or_else(String::new, |at| format!("{}:{}", short(at.file()), at.line()));
    let text = text(info.payload());
    let backtrace = misses_runtime(&text).then(Backtrace::force_capture);
    let world = crate::current();
    let at_ns = world.as_ref().map(|world| world.now_ns());
    let machine = world.and_then(|world| world.name_now(crate::trace::here().machine?));
    let panic = Panic { text, place, machine, at_ns };
    FIRST.with_borrow_mut(|first| {
        first.get_or_insert((panic, backtrace));
    });
}

fn text(payload: &(dyn Any + Send)) -> String {
    let text = payload.downcast_ref::<String>().cloned();
    let text = text.or_else(|| payload.downcast_ref::<&str>().map(ToString::to_string));
    text.unwrap_or_else(|| "without a message".into())
}
