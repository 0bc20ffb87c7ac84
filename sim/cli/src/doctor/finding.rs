//! What `doctor` found, and how it is printed. The serialized form is the output of `--json`.

use serde::Serialize;
use std::fmt;

/// From best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Status {
    Ok,
    /// Not measured: it does not apply here, or could not be read.
    Skip,
    /// Works with a limit.
    Warn,
    /// Does not work until it is fixed.
    Fail,
}

/// The result of one check. The constructors ensure that every problem comes with a fix.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(super) struct Finding {
    /// A stable name for scripts.
    check: &'static str,
    status: Status,
    /// What was measured and, for a problem, what follows from it.
    detail: String,
    fix: Option<String>,
}

impl Finding {
    pub(super) fn ok(check: &'static str, detail: impl Into<String>) -> Self {
        Self { check, status: Status::Ok, detail: detail.into(), fix: None }
    }

    pub(super) fn skip(check: &'static str, detail: impl Into<String>) -> Self {
        Self { check, status: Status::Skip, detail: detail.into(), fix: None }
    }

    pub(super) fn warn(check: &'static str, detail: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { check, status: Status::Warn, detail: detail.into(), fix: Some(fix.into()) }
    }

    pub(super) fn fail(check: &'static str, detail: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { check, status: Status::Fail, detail: detail.into(), fix: Some(fix.into()) }
    }

    /// Fails unless the finding has this status and mentions `words` in its detail or its fix.
    #[cfg(test)]
    #[track_caller]
    pub(super) fn assert(&self, status: Status, words: &str) {
        assert!(self.status == status && self.to_string().contains(words), "{self:?}");
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let label = match self.status {
            Status::Ok => "OK",
            Status::Skip => "SKIP",
            Status::Warn => "WARN",
            Status::Fail => "FAIL",
        };
        write!(out, "  {label:<4}  {:<15}  {}", self.check, self.detail)?;
        // Line by line, so that a fix can hold something to paste.
        for (number, line) in self.fix.iter().flat_map(|fix| fix.lines()).enumerate() {
            write!(out, "\n{:>23}  {line}", if number == 0 { "fix:" } else { "" })?;
        }
        Ok(())
    }
}

/// One thing that a user may want to do, and the checks that it depends on.
#[derive(Debug, Serialize)]
pub(super) struct Area {
    name: &'static str,
    #[serde(skip)]
    title: &'static str,
    /// The worst of the findings.
    status: Status,
    findings: Vec<Finding>,
}

impl Area {
    pub(super) fn new(name: &'static str, title: &'static str, findings: Vec<Finding>) -> Self {
        let status = findings.iter().map(|finding| finding.status).max().unwrap_or(Status::Skip);
        Self { name, title, status, findings }
    }
}

impl fmt::Display for Area {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verdict = match self.status {
            Status::Ok => "ready",
            Status::Skip => "no problem found, but not fully checked",
            Status::Warn => "ready, with limits",
            Status::Fail => "not ready",
        };
        write!(out, "{}: {verdict}", self.title)?;
        self.findings.iter().try_for_each(|finding| write!(out, "\n{finding}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_area_is_as_bad_as_its_worst_finding() {
        let mut findings = vec![];
        for (next, status) in [
            (Finding::ok as fn(&'static str, &'static str) -> Finding, Status::Ok),
            (Finding::skip, Status::Skip),
            (|check, detail| Finding::warn(check, detail, "fix"), Status::Warn),
            (|check, detail| Finding::fail(check, detail, "fix"), Status::Fail),
            (Finding::ok, Status::Fail),
        ] {
            findings.push(next("check", "detail"));
            let area = Area::new("area", "Area", findings);
            assert_eq!(area.status, status);
            findings = area.findings;
        }
    }

    #[test]
    fn a_fix_is_printed_below_its_finding() {
        let findings = vec![Finding::ok("git", "2.47"), Finding::fail("cfg-madsim", "not set", "add\nthis")];
        let expected = "\
Simulation: not ready
  OK    git              2.47
  FAIL  cfg-madsim       not set
                   fix:  add
                         this";
        assert_eq!(Area::new("simulation", "Simulation", findings).to_string(), expected);
    }
}
