//! What a seed is doing, told from a worker to the process that shows the progress. No run depends on it.

use parking_lot::Mutex;
use reports::model::SeedResult;
use std::io::{self, Write};
use std::sync::atomic::{AtomicBool, Ordering};

/// Begins such a line on a worker's standard error.
const PREFIX: &str = "seedstorm-status ";

static IS_WORKER: AtomicBool = AtomicBool::new(false);
static LATEST: Mutex<String> = Mutex::new(String::new());
static CONFIRMING: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Within a run: says what it waits for from now on.
pub fn tell(words: impl FnOnce() -> String) {
    if IS_WORKER.load(Ordering::Relaxed) {
        let line = format!("{PREFIX}{}\n", words());
        // If nobody listens, nobody misses it.
        let _ = rt::sim::outside(|| io::stderr().write_all(line.as_bytes()));
    }
}

/// Within a run: takes that back.
pub fn clear() {
    tell(String::new);
}

/// What a worker of this process has said last; `None` if it has taken that back.
pub fn latest() -> Option<String> {
    Some(LATEST.lock().clone()).filter(|words| !words.is_empty())
}

/// The earliest finding that waits for its second run, which may take as long as a boot.
#[doc(hidden)]
pub fn unconfirmed() -> Option<String> {
    CONFIRMING.lock().first().cloned()
}

/// Makes a finding [`unconfirmed`] for as long as it lives.
pub(super) struct Confirming(String);

impl Confirming {
    pub(super) fn of(result: &SeedResult) -> Option<Self> {
        let words = format!(
            "seed {} violated {}, and runs again to confirm that",
            result.seed,
            result.violations.first()?.judge
        );
        Some(Confirming::new(words))
    }

    pub(super) fn new(words: String) -> Self {
        CONFIRMING.lock().push(words.clone());
        Confirming(words)
    }
}

impl Drop for Confirming {
    fn drop(&mut self) {
        CONFIRMING.lock().retain(|words| *words != self.0);
    }
}

pub(super) fn become_worker() {
    IS_WORKER.store(true, Ordering::Relaxed);
}

/// Takes a line of a worker's standard error; false if it is about something else.
pub(super) fn hear(line: &str) -> bool {
    line.strip_prefix(PREFIX).map(|words| words.clone_into(&mut LATEST.lock())).is_some()
}
