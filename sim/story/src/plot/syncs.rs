//! Whether a write was synced. A program is blamed only if it had its chance.

use super::Plot;
use crate::facts::{Fault, What};
use crate::run::Id;
use crate::words::file_of;
use crate::words::units::instant;
use seedstorm_plan::model::{Deed, Property, Restart};

/// A sync is recorded when it ends. On a healthy disk, that is so soon after the write that it follows.
const SYNC_NS: u64 = 100_000_000;

/// A byte of a file, from its write on.
pub(super) struct Spot<'a> {
    pub(super) write: Id,
    pub(super) file: u64,
    pub(super) path: &'a str,
    pub(super) offset: u64,
}

impl Spot<'_> {
    pub(super) fn is_within(&self, offset: u64, length: u64) -> bool {
        (offset..offset + length).contains(&self.offset)
    }

    pub(super) fn is_lost_with(&self, what: &What) -> bool {
        let What::LosesData { file, lengths, ranges, .. } = what else { return false };
        *file == self.file
            && (lengths.1 <= self.offset
                || ranges.iter().any(|it| self.is_within(it.offset, it.bytes.length)))
    }
}

impl<'a> Plot<'a> {
    /// The events of a machine after this one.
    pub(super) fn after(&self, id: Id, until_ns: u64) -> impl Iterator<Item = (Id, &'a What)> + use<'a> {
        let (run, end) = (self.run, self.run.between(0, until_ns).end);
        let is_there = move |other: &Id| run.events[*other].machine == run.events[id].machine;
        (id + 1..end).filter(is_there).filter_map(move |other| Some((other, run.what(other)?)))
    }

    /// The end of a sentence about the write; nothing where that is open.
    pub(super) fn whether_synced(&self, spot: &Spot<'_>) -> String {
        let (run, mut path) = (self.run, spot.path);
        for (id, what) in self.after(spot.write, u64::MAX) {
            match what {
                What::Syncs { file, began_ns, .. }
                    if *file == spot.file && *began_ns >= run.at(spot.write) =>
                {
                    // `msync`, and a write with `O_DSYNC`, sync only a part of a file.
                    let synced =
                        (!self.is_lost(spot)).then(|| format!(", and syncs it at {}", instant(run.at(id))));
                    return synced.unwrap_or_default();
                }
                What::Renames { file, to, .. } if *file == spot.file => path = to,
                What::CallFails { call, about, .. } if call == "sync" && about == path => {
                    return String::new();
                }
                What::LosesData { .. } | What::LosesName { .. } | What::Starts { .. } => {
                    return self.unsynced(spot.write, run.at(id)).into();
                }
                _ => {}
            }
        }
        self.unsynced(spot.write, run.facts.end_ns).into()
    }

    /// Whether a power loss takes the byte before the program has changed it again.
    fn is_lost(&self, spot: &Spot<'_>) -> bool {
        let changes_it = |what: &What| match what {
            What::Writes { file, offset, bytes, .. } => {
                *file == spot.file && spot.is_within(*offset, bytes.length)
            }
            What::Resizes { file, length, .. } => *file == spot.file && *length <= spot.offset,
            _ => false,
        };
        let later = self.after(spot.write, u64::MAX).map(|(_, what)| what);
        later.take_while(|what| !changes_it(what)).any(|what| spot.is_lost_with(what))
    }

    /// For a write without a sync, in a life that is over at `until_ns` at the latest.
    fn unsynced(&self, write: Id, until_ns: u64) -> &'static str {
        let (run, event) = (self.run, self.run.events[write]);
        let faults = || run.facts.faults.iter().filter(|it| it.machines.contains(&event.machine));
        let stops = |it: &&Fault| {
            it.restart() == Some(Restart::AtOnce) && (event.at_ns..until_ns).contains(&it.from_ns)
        };
        let stop_ns = faults().find(stops).map_or(until_ns, |it| it.from_ns);
        let is_before_sync = |it: &Fault| {
            it.from_ns == stop_ns
                && it.struck_at().is_some_and(|it| !it.is_after && it.deed == Some(Deed::Sync))
        };
        let slows =
            |it: &Fault| it.has(Property::SlowsDisk) && it.from_ns <= stop_ns && event.at_ns <= it.to_ns;
        let file = run.what(write).and_then(file_of).map(|(file, _)| file);
        // A pool of threads may do each step of one write on another one.
        let goes_on = |id: Id| match run.what(id) {
            _ if run.events[id].machine != event.machine => false,
            Some(What::Renames { file: renamed, .. } | What::Creates { file: renamed, .. })
                if Some(*renamed) == file =>
            {
                true
            }
            what => {
                run.events[id].thread == event.thread
                    && (run.events[id].to.is_some() || matches!(what, Some(What::Renames { .. })))
            }
        };
        let had_time = stop_ns.saturating_sub(event.at_ns) > SYNC_NS && !faults().any(slows);
        if faults().any(is_before_sync) {
            ""
        } else if had_time || (write + 1..run.between(0, stop_ns).end).any(goes_on) {
            ", and does not sync"
        } else if faults().any(|it| it.from_ns == stop_ns && !it.cuts_power()) {
            // What a process has written outlives it, synced or not.
            ""
        } else {
            ", and has not yet synced when it stops"
        }
    }
}
