//! The line of source that a finding points at: an `always!`, a panic, or a checker's test.

use crate::Finding;
use reports::model::CodePlace;
use rt::sim::sites::{Kind, Site};

/// Where a coverage point or an `always!` stands.
pub fn of_site(site: &Site) -> CodePlace {
    let (file, line) = site.place();
    CodePlace { file: file.to_owned(), line }
}

/// A location such as `src/lib.rs:17`; `None` for code that cargo has fetched, whose directory ends with its version.
pub fn of_line(place: &str) -> Option<CodePlace> {
    let (file, line) = place.rsplit_once(':')?;
    let directory = file.split('/').next()?;
    if directory.is_empty() || directory.contains('.') {
        return None;
    }
    Some(CodePlace { file: file.to_owned(), line: line.parse().ok()? })
}

/// What a finding points at; `None` if no line stands for it.
pub fn of_finding(finding: &Finding) -> Option<CodePlace> {
    if let Some(place) = &finding.place {
        return of_line(place);
    }
    if finding.judge.as_deref() == Some("no-panic") {
        return finding.location().and_then(of_line);
    }
    let marks = rt::sim::sites().into_iter().filter(|site| site.kind() == Kind::Always);
    let mut broken = marks.filter(|site| {
        let (file, line) = site.place();
        finding.evidence.contains(&format!("{} ({file}:{line})", site.name()))
    });
    broken.next().map(of_site)
}

#[cfg(test)]
mod tests {
    use super::*;
    use check::{AvailabilityFacts, judge_availability};

    #[test]
    fn a_violation_points_at_its_check() {
        let found = judge_availability(&AvailabilityFacts { to_ns: 1, ..AvailabilityFacts::default() });
        assert_eq!(of_finding(&(&found[0]).into()).unwrap().file, "sim/check/src/availability.rs");
        assert_eq!(of_finding(&Finding::of("no-stop", None, "")), None);
    }

    #[test]
    fn panics_and_marks_point_at_their_line() {
        let place = |file: &str, line| Some(CodePlace { file: file.to_owned(), line });
        assert_eq!(of_line("nodes/replica/src/lib.rs:17"), place("nodes/replica/src/lib.rs", 17));
        assert_eq!(of_line("raft-0.7.0/src/raft_log.rs:5"), None);
        let panic = Finding::of("no-panic", None, "a, 3.100 s: index 7 is gone (at src/log.rs:17)");
        assert_eq!(of_finding(&panic), place("src/log.rs", 17));
        let marks = rt::sim::sites();
        let mark = marks.iter().find(|site| site.kind() == Kind::Always).unwrap();
        let (file, line) = mark.place();
        let evidence = format!("machine 2: not always: {} ({file}:{line}): 3 > 2", mark.name());
        assert_eq!(of_finding(&Finding::of("always", None, evidence)), place(file, line));
    }
}
