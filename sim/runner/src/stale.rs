//! Removes the failures of an earlier campaign, which would pass for those of the report beside them.
//!
//! Only files with the names that Seedstorm gives are removed, and no link is followed.

use reports::model::Report;
use seedstorm_console::eprintln;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// With a number, the directory in `failures` for what was found near a kept case.
pub(crate) const KEPT: &str = "kept-";

const OF_A_RUN: [&str; 8] = [
    "case.toml",
    "history.jsonl",
    "events.log",
    "output.log",
    "timeline.html",
    "facts.bin",
    "twin.bin",
    "twin.txt",
];

/// Spares what the report names, the cases that it has run among them.
pub(crate) fn remove_failures(report: &Report, out: &Path) {
    let Some(simulation) = &report.simulation else { return };
    let (record, failures) = (simulation.record(), out.join("failures"));
    let results = simulation.seeds.iter().chain(record.cases.iter().filter_map(|case| case.result.as_ref()));
    let files =
        results.flat_map(|result| &result.artifacts).chain(record.cases.iter().map(|case| &case.file));
    let named =
        BTreeSet::from_iter(files.filter_map(|it| Some(fs::canonicalize(it).ok()?.parent()?.to_owned())));
    let cases = record.cases_directory.as_ref().and_then(|directory| fs::canonicalize(directory).ok());
    let is_stale = |directory: &PathBuf| {
        let is_ours = fs::read(directory.join(OF_A_RUN[0])).is_ok_and(|text| text.starts_with(b"# Found "));
        let is_used = |real: PathBuf| named.contains(&real) || cases.iter().any(|it| real.starts_with(it));
        is_ours && !directory.canonicalize().map_or(true, is_used)
    };
    let mut removed = 0;
    for parent in numbered(&failures, KEPT).into_iter().chain([failures.clone()]) {
        for directory in numbered(&parent, "seed-").into_iter().filter(is_stale) {
            removed += 1;
            remove_derived(&directory);
            // Not all of them are there, and a directory with other files stays.
            OF_A_RUN.iter().for_each(|name| _ = fs::remove_file(directory.join(name)));
            let _ = fs::remove_dir(directory).and_then(|()| fs::remove_dir(&parent));
        }
    }
    if removed > 0 {
        eprintln!(
            "note: failures of an earlier campaign were removed from {}: {removed}",
            failures.display()
        );
    }
}

/// What an earlier campaign has derived from a seed's case would pass for this one's. Mostly there is nothing.
pub(crate) fn remove_derived(directory: &Path) {
    for stale in ["smallest.toml", "another.toml", "smallest.html", "explained.toml", "explained.html"] {
        let _ = fs::remove_file(directory.join(stale));
    }
}

fn numbered(parent: &Path, prefix: &str) -> Vec<PathBuf> {
    let number = |entry: &fs::DirEntry| entry.file_name().to_str()?.strip_prefix(prefix)?.parse::<u64>().ok();
    let entries = fs::read_dir(parent).into_iter().flatten().flatten().filter(|it| number(it).is_some());
    entries.filter(|it| it.file_type().is_ok_and(|it| it.is_dir())).map(|it| it.path()).collect()
}
