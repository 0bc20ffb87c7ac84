//! Faults as they are written on the command line: `at 10s crash @leader for 2s`.

use super::plan::Fault;
use seedstorm_load::notation;
use std::str::FromStr;

const EXAMPLES: &str = "for example `at 10s crash @leader for 2s`, `at 10s terminate worker-1,worker-2`, \
    `at 10s pause control`, `at 10s isolate @leader`, `at 10s cut_symmetric control worker-1,worker-2`, \
    `at 10s slow_link control worker-1 by 50ms`, `at 10s slow_disk @leader by 50ms`, \
    `at 10s disk_full worker-1`, `at 10s sync_error worker-1` or `at 10s clock_jump control by -1h`";

impl FromStr for Fault {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let written = notation::parse(text).map_err(|error| error.to_string());
        written.and_then(Fault::real).map_err(|reason| format!("{reason}; {EXAMPLES}"))
    }
}

#[cfg(test)]
mod tests {
    use super::super::plan::{FaultKind, LinkShape};
    use super::*;
    use std::time::Duration;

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
