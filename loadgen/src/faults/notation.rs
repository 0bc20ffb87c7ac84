//! Faults as they are written on the command line: `at 10s crash @leader for 2s`.

use super::plan::{Fault, FaultKind, LinkShape};
use std::str::FromStr;
use std::time::Duration;

const EXAMPLES: &str = "for example `at 10s crash @leader for 2s`, `at 10s terminate worker-1,worker-2`, \
    `at 10s pause control`, `at 10s isolate @leader`, `at 10s cut_symmetric control worker-1,worker-2`, \
    `at 10s slow_link control worker-1 by 50ms`, `at 10s slow_disk @leader by 50ms`, \
    `at 10s disk_full worker-1`, `at 10s sync_error worker-1` or `at 10s clock_jump control by -1h`";

/// Length of a fault that does not say it.
const LASTS: Duration = Duration::from_secs(2);

impl FromStr for Fault {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let ["at", at, kind, rest @ ..] = &words[..] else {
            return Err(format!("a fault begins with `at` and a time; {EXAMPLES}"));
        };
        let (mut lasts, mut by_ms) = (LASTS, 0);
        let mut sides: Vec<Vec<String>> = Vec::new();
        let mut rest = rest.iter().copied();
        while let Some(word) = rest.next() {
            match word {
                "for" => lasts = time(rest.next())?,
                "by" => by_ms = signed_ms(rest.next().unwrap_or_default())?,
                names => sides.push(names.split(',').map(str::to_owned).collect()),
            }
        }
        let kind = kind_of(kind, sides, by_ms)
            .ok_or_else(|| format!("this form of `{kind}` cannot be injected into real nodes; {EXAMPLES}"))?;
        Ok(Self { at: time(Some(*at))?, lasts, kind })
    }
}

fn time(text: Option<&str>) -> Result<Duration, String> {
    let text = text.unwrap_or_default();
    humantime::parse_duration(text)
        .map_err(|error| format!("`{text}` is not a duration: {error}; {EXAMPLES}"))
}

fn signed_ms(text: &str) -> Result<i64, String> {
    let (sign, length) = text.strip_prefix('-').map_or((1, text), |length| (-1, length));
    let ms = i64::try_from(time(Some(length))?.as_millis());
    ms.map(|ms| sign * ms).map_err(|_| format!("`{text}` is too long; {EXAMPLES}"))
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
        ("terminate", None) => FaultKind::Terminate { nodes: first },
        ("pause", None) => FaultKind::Pause { node: one(first)? },
        ("isolate", None) => FaultKind::Isolate { node: one(first)? },
        ("cut_symmetric", Some(right)) => FaultKind::CutSymmetric { left: first, right },
        ("slow_link", Some(to)) => {
            let ms = u64::try_from(by_ms).ok()?;
            FaultKind::SlowLink { from: first, to, shape: LinkShape::Fixed, typical_ms: ms, worst_ms: ms }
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

#[cfg(test)]
mod tests {
    use super::*;

    fn names(text: &str) -> Vec<String> {
        text.split(',').map(str::to_owned).collect()
    }

    #[test]
    fn faults_are_read() {
        let table = [
            ("at 10s crash @leader", 2, FaultKind::Crash { nodes: names("@leader") }),
            ("at 10s terminate a,b for 5s", 5, FaultKind::Terminate { nodes: names("a,b") }),
            ("at 10s pause a for 1s", 1, FaultKind::Pause { node: "a".to_owned() }),
            ("at 10s clock_jump a by -3s", 2, FaultKind::ClockJump { node: "a".to_owned(), ms: -3_000 }),
            ("at 10s isolate a", 2, FaultKind::Isolate { node: "a".to_owned() }),
            (
                "at 10s cut_symmetric a b,c",
                2,
                FaultKind::CutSymmetric { left: names("a"), right: names("b,c") },
            ),
            (
                "at 10s slow_link a b for 3s by 50ms",
                3,
                FaultKind::SlowLink {
                    from: names("a"),
                    to: names("b"),
                    shape: LinkShape::Fixed,
                    typical_ms: 50,
                    worst_ms: 50,
                },
            ),
        ];
        for (text, seconds, kind) in table {
            let fault = Fault { at: Duration::from_secs(10), lasts: Duration::from_secs(seconds), kind };
            assert_eq!(text.parse::<Fault>(), Ok(fault), "{text}");
        }
    }

    #[test]
    fn what_is_no_fault_is_refused_with_examples() {
        for wrong in [
            "",
            "crash @leader",
            "at noon crash @leader",
            "at 10s crash",
            "at 10s crash a b",
            "at 10s crash a for",
            "at 10s pause a,b",
            "at 10s pause a by 50ms",
            "at 10s power_loss a",
            "at 10s slow_disk a by -5ms",
            "at 10s clock_offset a",
            "at 10s slow_link a b",
            "at 10s cut_symmetric a",
        ] {
            let reason = wrong.parse::<Fault>().expect_err(wrong);
            assert!(reason.contains("for example `at 10s crash @leader"), "{reason}");
        }
    }
}
