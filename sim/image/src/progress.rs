//! What the user sees while an image comes.

use indicatif::{HumanBytes, ProgressBar, ProgressDrawTarget, ProgressFinish, ProgressStyle};
use seedstorm_console::eprintln;
use std::collections::BTreeSet;
use std::sync::Mutex;

/// Prints it once in a process, however many images it concerns.
pub(crate) fn note(text: &str) {
    static SAID: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    if SAID.lock().is_ok_and(|mut said| said.insert(text.into())) {
        eprintln!("note: {text}");
    }
}

static DOUBTS: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// A note that an image may not be the one which the user means.
pub(crate) fn doubt(text: &str) {
    note(text);
    if let Ok(mut all) = DOUBTS.lock() {
        all.insert(text.into());
    }
}

/// Why an image that this process has fetched may not be the one which the user means.
#[doc(hidden)]
pub fn doubts() -> Vec<String> {
    DOUBTS.lock().map(|all| all.iter().cloned().collect()).unwrap_or_default()
}

/// Prints a line, and on a terminal a bar until it is dropped.
pub(crate) fn announce(what: &str, bytes: u64) -> ProgressBar {
    // An engine need not tell the size.
    eprintln!("{what}{}", if bytes > 0 { format!(" ({})", HumanBytes(bytes)) } else { String::new() });
    // A template that did not parse would still count.
    let style = ProgressStyle::with_template("[{bar:40}] {bytes}/{total_bytes}, {bytes_per_sec}, {eta} left")
        .unwrap_or_else(|_| ProgressStyle::default_bar());
    ProgressBar::with_draw_target(Some(bytes), ProgressDrawTarget::stderr())
        .with_style(style.progress_chars("=> "))
        .with_finish(ProgressFinish::AndClear)
}
