//! What a boot waits for, told from a worker to the process that shows the progress. No run depends on it.

use parking_lot::Mutex;
use std::cell::Cell;
use std::io::{self, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Begins such a line on a worker's standard error.
const PREFIX: &str = "seedstorm-status ";
const INTERVAL: Duration = Duration::from_secs(1);

static IS_WORKER: AtomicBool = AtomicBool::new(false);
static LATEST: Mutex<String> = Mutex::new(String::new());

thread_local! {
    static LAST_TOLD: Cell<Option<Instant>> = const { Cell::new(None) };
}

/// Within a run: says what it waits for. That is passed on once in a second of wall time.
pub fn tell(words: impl FnOnce() -> String) {
    let is_due = || LAST_TOLD.get().is_none_or(|told| told.elapsed() >= INTERVAL);
    if IS_WORKER.load(Ordering::Relaxed) && rt::sim::outside(is_due) {
        let words = words();
        rt::sim::outside(|| send(&words, Some(Instant::now())));
    }
}

/// Within a run: takes that back.
pub fn clear() {
    if LAST_TOLD.get().is_some() {
        rt::sim::outside(|| send("", None));
    }
}

fn send(words: &str, told: Option<Instant>) {
    LAST_TOLD.set(told);
    // If nobody listens, nobody misses it.
    let _ = io::stderr().write_all(format!("{PREFIX}{words}\n").as_bytes());
}

/// What a worker of this process has said last; `None` if it has taken that back.
pub fn latest() -> Option<String> {
    Some(LATEST.lock().clone()).filter(|words| !words.is_empty())
}

pub(super) fn become_worker() {
    IS_WORKER.store(true, Ordering::Relaxed);
}

/// Takes a line of a worker's standard error; false if it is about something else.
pub(super) fn hear(line: &str) -> bool {
    line.strip_prefix(PREFIX).map(|words| words.clone_into(&mut LATEST.lock())).is_some()
}
