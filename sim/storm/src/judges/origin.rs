//! Which line of the sources a finding points at: the mark that was broken, the panic, or a judge's check.

use reports::model::CodePlace;
use rt::sim::sites::{Kind, Site};
use seedstorm::Finding;

/// Where a mark stands.
pub(crate) fn of_mark(site: &Site) -> CodePlace {
    let (file, line) = site.place();
    CodePlace { file: file.to_owned(), line }
}

/// A place such as `src/lib.rs:17`; `None` for code that cargo has fetched, whose folder ends with its version.
pub(crate) fn of_line(place: &str) -> Option<CodePlace> {
    let (file, line) = place.rsplit_once(':')?;
    let folder = file.split('/').next()?;
    if folder.is_empty() || folder.contains('.') {
        return None;
    }
    Some(CodePlace { file: file.to_owned(), line: line.parse().ok()? })
}

/// What a finding points at; `None` for laws that no line stands for.
pub(crate) fn of_finding(finding: &Finding) -> Option<CodePlace> {
    if let Some(place) = &finding.place {
        return of_line(place);
    }
    let marks = rt::sim::sites().into_iter().filter(|site| site.kind() == Kind::Always);
    let mut broken = marks.filter(|site| {
        let (file, line) = site.place();
        finding.evidence.contains(&format!("{} ({file}:{line})", site.name()))
    });
    broken.next().map(of_mark)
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
        let marks = rt::sim::sites();
        let mark = marks.iter().find(|site| site.kind() == Kind::Always).unwrap();
        let (file, line) = mark.place();
        let evidence = format!("machine 2: not always: {} ({file}:{line}): 3 > 2", mark.name());
        assert_eq!(of_finding(&Finding::of("always", None, evidence)), place(file, line));
    }
}
