//! What a report is about and the build that it comes from. What the run did not record is left out.

use crate::format::{duration, plural};
use crate::model::{BuildInfo, Report, SimulationReport};

impl BuildInfo {
    /// The commit; `None` for a program built outside a git checkout.
    pub(crate) fn known_commit(&self) -> Option<&str> {
        let is_known = !["", "unknown"].contains(&self.commit.as_str()) && self.system_file_hash().is_none();
        is_known.then_some(self.commit.as_str())
    }

    /// Outside of a git checkout, a hash of the system file stands in place of the commit.
    pub fn system_file_hash(&self) -> Option<&str> {
        self.commit.strip_prefix("file-")
    }

    /// `4f0c2d9 (dirty)`; empty if the commit is unknown.
    pub(crate) fn commit_text(&self) -> String {
        let dirty = if self.dirty { " (dirty)" } else { "" };
        self.known_commit().map(|commit| format!("{commit}{dirty}")).unwrap_or_default()
    }

    /// `linux x86_64, 8 CPUs`.
    pub(crate) fn machine_text(&self) -> String {
        let cpus = if self.cpus == 0 { String::new() } else { plural(self.cpus as u64, "CPU") };
        joined([self.platform.clone(), cpus])
    }
}

impl SimulationReport {
    /// A file without a `name` has that of its first machine, which is often a database.
    pub(crate) fn subject(&self) -> String {
        Some(self.record().grid.application)
            .filter(|it| !it.is_empty())
            .unwrap_or_else(|| self.scenario.clone())
    }
}

impl Report {
    /// The application or the scenario, or else the target of the load.
    pub(crate) fn subject(&self) -> Option<String> {
        let scenario = self.simulation.iter().map(SimulationReport::subject);
        scenario.chain(self.load.iter().map(|load| load.target.clone())).find(|name| !name.is_empty())
    }

    /// `commit 4f0c2d9, release build, linux x86_64, 8 CPUs, took 4.2 s`.
    pub(crate) fn build_line(&self) -> String {
        let build = &self.build;
        let around = |before: &str, text: &str, after: &str| {
            if text.is_empty() { String::new() } else { format!("{before}{text}{after}") }
        };
        joined([
            around("commit ", &build.commit_text(), ""),
            around("system file ", build.system_file_hash().unwrap_or_default(), ""),
            around("", &build.profile, " build"),
            around("features ", &build.features.join(" "), ""),
            build.machine_text(),
            format!("took {}", duration(self.elapsed_seconds)),
        ])
    }
}

fn joined(parts: impl IntoIterator<Item = String>) -> String {
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_not_recorded_is_left_out() {
        let mut report = crate::sample::report();
        let all = "commit 4f0c2d9 (dirty), release build, features sim, linux x86_64, 8 CPUs, took 4 min 7 s";
        assert_eq!((report.subject().as_deref(), report.build_line().as_str()), (Some("cluster"), all));
        report.build = BuildInfo { commit: "unknown".to_owned(), ..BuildInfo::default() };
        assert_eq!(report.build_line(), "took 4 min 7 s");
        report.build.commit = "file-06776fec".to_owned();
        assert_eq!(report.build_line(), "system file 06776fec, took 4 min 7 s");
        assert_eq!(Report::default().subject(), None);
    }
}
