//! Lets one process make an entry while others wait. It only saves work: all is well if two make the same.
//!
//! The claim is an `flock`, which dies with its holder. A holder that is stopped, as by Ctrl-Z, keeps it, and others
//! must not wait until their wall limits. So the holder makes the file longer as a sign of life.

use std::fs::{self, File, TryLockError};
use std::path::PathBuf;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::thread::{self, JoinHandle};
use std::time::Duration;

const BEAT: Duration = Duration::from_millis(250);
const LOOK: Duration = Duration::from_millis(25);
/// Three seconds. They are counted in looks, since whoever waits may be stopped together with the holder.
const SILENT_LOOKS: u32 = 120;

/// Once it is dropped, its thread and its descriptor are gone.
pub(super) struct Claim(Option<(Sender<()>, JoinHandle<()>)>);

impl Claim {
    /// `None` after a wait. If that has brought no entry, all who have waited make their own at once: one after another,
    /// the last would be late.
    pub(super) fn take(file: File, path: PathBuf) -> Option<Claim> {
        match file.try_lock() {
            Ok(()) => Claim::hold(file, path),
            Err(TryLockError::WouldBlock) => {
                wait(&file);
                None
            }
            Err(TryLockError::Error(_)) => None,
        }
    }

    fn hold(file: File, path: PathBuf) -> Option<Claim> {
        let (hang_up, held) = mpsc::channel::<()>();
        let beat = move || {
            for beats in (1..).take_while(|_| held.recv_timeout(BEAT) == Err(RecvTimeoutError::Timeout)) {
                let _ = file.set_len(beats);
            }
            let _ = fs::remove_file(path);
            // Closing would not do if a fork had copied the descriptor.
            let _ = file.unlock();
        };
        Some(Claim(Some((hang_up, thread::Builder::new().name("claim".into()).spawn(beat).ok()?))))
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        if let Some((hang_up, thread)) = self.0.take() {
            drop(hang_up);
            let _ = thread.join();
        }
    }
}

fn wait(file: &File) {
    let (mut beats, mut silent) = (None, 0);
    while silent < SILENT_LOOKS && matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)) {
        thread::sleep(LOOK);
        let now = file.metadata().map(|it| it.len()).ok();
        silent = if std::mem::replace(&mut beats, now) == now { silent + 1 } else { 0 };
    }
    let _ = file.unlock();
}
