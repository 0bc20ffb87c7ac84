//! The terminal, taken for a dashboard and given back however the run ends.
//!
//! It stays out of raw mode, so that Ctrl-C is a signal as always.

use crate::os;
use ratatui_crossterm::crossterm::cursor::{Hide, Show};
use ratatui_crossterm::crossterm::execute;
use ratatui_crossterm::crossterm::terminal::{EnterAlternateScreen, LeaveAlternateScreen};
use std::io::{self, stdout};
use std::sync::Once;
use std::sync::atomic::{AtomicBool, Ordering};

/// A process has one terminal.
static IS_TAKEN: AtomicBool = AtomicBool::new(false);
/// What is typed was shown before.
static IS_MUTED: AtomicBool = AtomicBool::new(false);

/// Takes the terminal. A panic gives it back before it prints its message, and so does a second Ctrl-C.
pub(super) fn take() -> io::Result<()> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        seedstorm_console::before_forced_exit(give_back);
        let before = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            give_back();
            before(panic);
        }));
    });
    IS_TAKEN.store(true, Ordering::Release);
    IS_MUTED.store(os::echo(false), Ordering::Release);
    execute!(stdout(), EnterAlternateScreen, Hide)
}

/// May it be drawn on?
pub(super) fn is_taken() -> bool {
    IS_TAKEN.load(Ordering::Acquire)
}

/// Makes the terminal what it was, if it was taken.
pub(super) fn give_back() {
    if IS_TAKEN.swap(false, Ordering::AcqRel) {
        // Whoever closed the terminal needs nothing back.
        let _done = execute!(stdout(), LeaveAlternateScreen, Show);
        if IS_MUTED.swap(false, Ordering::AcqRel) {
            os::echo(true);
        }
    }
}
