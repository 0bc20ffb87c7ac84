//! The threads of [`crate::task::background`] on the real arm: as many as the machine has processors, each with
//! a lower priority than the process's others.
//!
//! They are the process's, started with the first piece of work and kept. Leaves out a bound on what waits for
//! them, which is whoever hands the work in.

use super::priority::lower_priority;
use parking_lot::Mutex;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, OnceLock};
use std::thread;
use tokio::sync::oneshot;

type Work = Box<dyn FnOnce() + Send>;

/// The way to the threads; `None` if the operating system gave none.
fn threads() -> Option<&'static Sender<Work>> {
    static THREADS: OnceLock<Option<Sender<Work>>> = OnceLock::new();
    let start = || {
        let (sender, receiver) = channel();
        let receiver = Arc::new(Mutex::new(receiver));
        let count = thread::available_parallelism().map_or(1, usize::from);
        let started = (0..count).filter(|number| start(*number, receiver.clone())).count();
        (started > 0).then_some(sender)
    };
    THREADS.get_or_init(start).as_ref()
}

fn start(number: usize, work: Arc<Mutex<Receiver<Work>>>) -> bool {
    #[allow(clippy::disallowed_methods, reason = "this is the door the lint points to")]
    let thread = thread::Builder::new().name(format!("background-{number}")).spawn(move || {
        lower_priority();
        loop {
            // The lock is held while waiting, and not while working.
            let next = work.lock().recv();
            match next {
                Ok(work) => work(),
                Err(_) => return,
            }
        }
    });
    thread.is_ok()
}

/// See [`crate::task::background`].
pub(crate) async fn run<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let (done, result) = oneshot::channel();
    let work: Work = Box::new(move || {
        // The panic is the caller's; the thread goes on. If nobody waits any more, nobody hears of it.
        drop(done.send(catch_unwind(AssertUnwindSafe(work))));
    });
    let work = match threads() {
        Some(threads) => threads.send(work).err().map(|refused| refused.0),
        None => Some(work),
    };
    if let Some(work) = work {
        crate::task::blocking(work).await;
    }
    match result.await {
        Ok(Ok(output)) => output,
        Ok(Err(panic)) => std::panic::resume_unwind(panic),
        // The threads last as long as the process does.
        Err(_) => std::future::pending().await,
    }
}
