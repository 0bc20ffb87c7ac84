//! Faults as they are written on the command line: `at 10s crash @leader for 2s`.

use seedstorm_plan::{Fault, FaultKind, LaterKind, NOBODY, Shape};
use std::time::Duration;

/// Length of a fault that does not say it.
pub const USUAL_LENGTH: Duration = Duration::from_secs(2);

/// The caller adds examples with the names of its own machines.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the messages say it")]
pub enum NotationError {
    #[error("a fault begins with `at` and a time")]
    Beginning,
    #[error("`{text}` is not a duration: {cause}")]
    Duration { text: String, cause: humantime::DurationError },
    #[error("`{0}` is too long")]
    TooLong(String),
    #[error("this form of `{0}` cannot be injected into real nodes")]
    Form(String),
}

/// Reads a fault. Whether it can be injected, and into whom, is for the caller to say.
///
/// # Errors
/// If it is none.
pub fn parse(text: &str) -> Result<Fault, NotationError> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let ["at", at, kind, rest @ ..] = &words[..] else { return Err(NotationError::Beginning) };
    let (mut for_ms, mut by_ms) = (USUAL_LENGTH.as_millis() as u64, 0);
    let mut sides: Vec<Vec<String>> = Vec::new();
    let mut rest = rest.iter().copied();
    while let Some(word) = rest.next() {
        match word {
            "for" => for_ms = milliseconds(rest.next().unwrap_or_default())?.unsigned_abs(),
            "by" => {
                let length = rest.next().unwrap_or_default();
                by_ms = length.strip_prefix('-').map_or(milliseconds(length), |it| Ok(-milliseconds(it)?))?;
            }
            names => sides.push(names.split(',').map(str::to_owned).collect()),
        }
    }
    let kind = kind_of(kind, sides, by_ms).ok_or_else(|| NotationError::Form((*kind).to_owned()))?;
    Ok(Fault { at_ms: milliseconds(at)?.unsigned_abs(), for_ms, kind })
}

fn milliseconds(text: &str) -> Result<i64, NotationError> {
    let time = humantime::parse_duration(text)
        .map_err(|cause| NotationError::Duration { text: text.into(), cause })?;
    i64::try_from(time.as_micros().div_ceil(1000)).map_err(|_| NotationError::TooLong(text.into()))
}

fn kind_of(name: &str, sides: Vec<Vec<String>>, by_ms: i64) -> Option<FaultKind> {
    let mut sides = sides.into_iter();
    let (first, second) = (sides.next()?, sides.next());
    let one = |mut nodes: Vec<String>| nodes.pop().filter(|_| nodes.is_empty());
    let takes_by = name.starts_with("slow_") || name.starts_with("clock_");
    if sides.next().is_some() || (by_ms == 0) == takes_by {
        return None;
    }
    Some(match (name, second) {
        ("crash", None) => FaultKind::Crash { nodes: first },
        ("power_loss", None) => FaultKind::PowerLoss { nodes: first },
        ("terminate", None) => FaultKind::Terminate { nodes: first },
        ("upgrade", None) => LaterKind::Upgrade { node: one(first)? }.into(),
        ("full_upgrade", None) => LaterKind::FullUpgrade { nodes: first }.into(),
        ("downgrade", None) => LaterKind::Downgrade { node: one(first)? }.into(),
        ("operation", node) => {
            let node = node.map_or(Some(NOBODY.into()), one)?;
            LaterKind::Operation { name: one(first)?, node }.into()
        }
        ("pause", None) => FaultKind::Pause { node: one(first)? },
        ("isolate", None) => FaultKind::Isolate { node: one(first)? },
        ("cut_symmetric", Some(right)) => FaultKind::CutSymmetric { left: first, right },
        ("cut_one_way", Some(to)) => FaultKind::CutOneWay { from: first, to },
        ("slow_link", Some(to)) => {
            let ms = u64::try_from(by_ms).ok()?;
            FaultKind::SlowLink { from: first, to, shape: Shape::Fixed, typical_ms: ms, worst_ms: ms }
        }
        ("slow_disk", None) => {
            let ms = u64::try_from(by_ms).ok()?;
            FaultKind::SlowDisk { node: one(first)?, min_ms: ms, max_ms: ms }
        }
        ("stalled_disk", None) => FaultKind::StalledDisk { node: one(first)? },
        ("disk_full", None) => FaultKind::DiskFull { node: one(first)?, free_bytes: 0 },
        ("disks_full", None) => FaultKind::DisksFull { nodes: first, free_bytes: 0 },
        ("write_error", None) => FaultKind::WriteError { node: one(first)?, after: 1 },
        ("sync_error", None) => FaultKind::SyncError { node: one(first)?, after: 1 },
        ("clock_offset", None) => FaultKind::ClockOffset { node: one(first)?, ms: by_ms },
        ("clock_jump", None) => FaultKind::ClockJump { node: one(first)?, ms: by_ms },
        _ => return None,
    })
}
