//! Why a failure has gone another way in its second run: the host's files have changed, or a snapshot was not its run.

use super::attempt::place;
use super::determinism::{events_of, fingerprint};
use super::order::{Answer, Order};
use super::{SweepOptions, Task, WorkerSlot};
use crate::determinism::{Difference, first_difference};
use std::fs;
use std::path::Path;
use std::time::SystemTime;

/// The first of these files and directories that has changed after a moment.
pub(super) fn changed_since<P: AsRef<Path>>(
    paths: impl IntoIterator<Item = P>,
    since: SystemTime,
) -> Option<P> {
    // The clock of a file server may be ahead of this one.
    let is_recent = |changed: SystemTime| since < changed && changed <= SystemTime::now();
    paths
        .into_iter()
        .find(|path| fs::metadata(path).map_or(true, |it| changed_at(&it).is_some_and(is_recent)))
}

/// A copy may keep the time of modification that its original has, but not the time of its last change.
#[cfg(unix)]
fn changed_at(file: &fs::Metadata) -> Option<SystemTime> {
    use std::os::unix::fs::MetadataExt;
    let time = std::time::Duration::new(file.ctime().try_into().ok()?, file.ctime_nsec().try_into().ok()?);
    SystemTime::UNIX_EPOCH.checked_add(time)
}

#[cfg(not(unix))]
fn changed_at(file: &fs::Metadata) -> Option<SystemTime> {
    file.modified().ok()
}

/// What either run has read of the host, and has changed since the first one booted.
pub(super) fn changed_between<'a>(first: &'a Answer, again: &'a Answer) -> Option<&'a String> {
    changed_since(first.evidence.host_files.union(&again.evidence.host_files), first.booted?)
}

/// What a report says of a `branch` whose `replay` from the start is another run.
pub(super) fn note(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: &Task,
    [branch, replay]: [&Answer; 2],
) -> String {
    let seed = task.plan.seed;
    if let Some(path) = changed_between(branch, replay) {
        return format!(
            "Seed {seed} failed, and went another way when it was run again, after {path} had changed on the host. Its \
             result is that of the second run."
        );
    }
    let mut events = |from_start| {
        let mut run =
            |task| place(options, slot, Order { from_start, skips_control: true, ..Order::of(task) });
        events_of(task, |task| run(task).map(|answer| answer.result).map_err(Option::unwrap_or_default)).ok()
    };
    let difference = events(false).zip(events(true)).and_then(|(one, other)| first_difference(one, other));
    let how = match difference {
        Some(Difference { number, one, other }) => {
            format!(
                "Event {number} is the first that differs: from the snapshot {one}; from the start {other}"
            )
        }
        None => format!(
            "No event differed in two further runs that kept them. The first two were {}, and {}",
            fingerprint(&branch.result),
            fingerprint(&replay.result)
        ),
    };
    format!(
        "Seed {seed} went on from a snapshot, and did not replay from the start. {how}. Unless a file that the programs \
         look for has come or gone meanwhile, that is a bug of Seedstorm. The seed's result is that of the replay. \
         SEEDSTORM_SNAPSHOTS=off runs every seed from the start."
    )
}
