//! Ending a run early.
//!
//! Goose installs a Ctrl-C handler of its own, over whatever handler is there, unless one was installed
//! through the same crate (`ctrlc`) before. So a program that wants Ctrl-C for itself takes it with
//! [`CancelToken::on_ctrl_c`] before its first run.
//!
//! SIGTERM does the same. `ctrlc` could take it, but only with SIGHUP, which `nohup` has the program ignore.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

/// Exit code of a program that is interrupted a second time.
const INTERRUPTED: i32 = 130;

static CLEAN_UP: OnceLock<fn()> = OnceLock::new();

/// Has `clean_up` run before a second signal ends the process, to restore the terminal for example. A process has one;
/// the first stays.
pub fn before_forced_exit(clean_up: fn()) {
    CLEAN_UP.get_or_init(|| clean_up);
}

/// Says that a run should end now, with what it has. Clones share one state.
#[derive(Clone, Debug, Default)]
pub struct CancelToken(Arc<AtomicBool>);

impl CancelToken {
    /// A token that nobody has cancelled yet.
    pub fn new() -> Self {
        Self::default()
    }

    /// The process-wide token that the first Ctrl-C or SIGTERM cancels. The second ends the process.
    ///
    /// Where the signals cannot be had (something else took Ctrl-C through the same crate), the token is an
    /// ordinary one.
    pub fn on_ctrl_c() -> Self {
        static TOKEN: OnceLock<CancelToken> = OnceLock::new();
        TOKEN
            .get_or_init(|| {
                let token = CancelToken::new();
                let (interrupted, terminated) = (token.clone(), token.clone());
                let _taken = ctrlc::set_handler(move || interrupted.hear());
                let _heard = on_termination(move || terminated.hear());
                token
            })
            .clone()
    }

    /// A terminal that is closed cancels it too. A shell may pass that signal on, so a second one changes nothing.
    #[must_use]
    pub fn and_on_hangup(self) -> Self {
        #[cfg(unix)]
        let _heard = signal_hook::flag::register(signal_hook::consts::SIGHUP, self.0.clone());
        self
    }

    /// A signal came.
    fn hear(&self) {
        if self.is_cancelled() {
            if let Some(clean_up) = CLEAN_UP.get() {
                clean_up();
            }
            std::process::exit(INTERRUPTED);
        }
        self.cancel();
    }

    /// Asks the run to end.
    pub fn cancel(&self) {
        self.0.store(true, Ordering::Release);
    }

    /// The flag that it sets, for callers that take an `AtomicBool`.
    pub fn flag(self) -> Arc<AtomicBool> {
        self.0
    }

    /// Was the run asked to end?
    pub fn is_cancelled(&self) -> bool {
        self.0.load(Ordering::Acquire)
    }
}

/// Calls `action` at each SIGTERM, which no longer ends the process.
#[cfg(unix)]
fn on_termination(action: impl Fn() + Send + 'static) -> std::io::Result<()> {
    let mut signals = signal_hook::iterator::Signals::new([signal_hook::consts::SIGTERM])?;
    let listen = move || signals.forever().for_each(|_| action());
    std::thread::Builder::new().name("signals".to_owned()).spawn(listen).map(drop)
}

#[cfg(not(unix))]
fn on_termination(_: impl Fn() + Send + 'static) -> std::io::Result<()> {
    Ok(())
}
