//! Child processes: what the standard library does not offer, through safe calls of `rustix`.

use seedstorm_load::os::clock_ticks;
use std::io;
use std::process::Child;

/// What a child can be told.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Signal {
    /// To end.
    Terminate,
    /// To stand still.
    Stop,
    /// To go on.
    Continue,
}

/// Sends a child a signal. It must not have been waited for.
pub(crate) fn signal(child: &Child, signal: Signal) -> io::Result<()> {
    #[cfg(unix)]
    {
        use rustix::process::{Pid, Signal as Number, kill_process};
        let number = match signal {
            Signal::Terminate => Number::TERM,
            Signal::Stop => Number::STOP,
            Signal::Continue => Number::CONT,
        };
        Ok(kill_process(Pid::from_child(child), number)?)
    }
    #[cfg(not(unix))]
    {
        let _known_only_there = (child, signal);
        Err(io::ErrorKind::Unsupported.into())
    }
}

/// Has this process killed once the thread that started it is gone, by whatever way. Only Linux can do that.
pub(crate) fn end_with_parent() {
    #[cfg(target_os = "linux")]
    {
        use rustix::process::{Signal as Number, set_parent_process_death_signal};
        // Refused, it is as it is elsewhere.
        let _accepted = set_parent_process_death_signal(Some(Number::KILL));
    }
}

/// Processor time, in seconds, of all children of this process that have ended and were waited for. `None` where the
/// system does not tell.
pub(crate) fn seconds_of_children() -> Option<f64> {
    let stat = std::fs::read_to_string("/proc/self/stat").ok()?;
    Some(children(&stat)? as f64 / clock_ticks()?)
}

/// The same in ticks: fields 16 and 17.
fn children(stat: &str) -> Option<u64> {
    let (_, tail) = stat.rsplit_once(')')?;
    let mut times = tail.split_whitespace().skip(13).map(|time| time.parse::<u64>().ok());
    Some(times.next()?? + times.next()??)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn children_are_told_from_their_parent() {
        assert_eq!(children("12 (a) S 1 2 3 4 5 6 7 8 9 10 70 7 30 3 20 0"), Some(33));
        assert_eq!(children("12 (a) S 1 2 3 4 5 6 7 8 9 10 70 7 30"), None);
    }
}
