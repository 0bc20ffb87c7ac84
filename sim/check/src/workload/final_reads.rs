//! Which reads show how a history has ended, and whether the system was still catching up by then.
//!
//! If the history marks its final reads, they are the last marked one of each machine. Otherwise they are found among
//! the *quiet* reads, which began after the last write did: the last one of each machine, and of those that name no
//! machine, the ones that overlap the very last.

use super::{Check, Model, Op};
use std::collections::BTreeMap;

/// The end of the history of one object. Reads go by their index.
pub(super) struct Ending {
    pub(super) finals: Vec<usize>,
    /// The quiet reads before them.
    earlier: Vec<usize>,
}

impl Check<'_> {
    /// `reads` were answered, and are in the order of their calls. `last_write` is when the last write began.
    pub(super) fn ending(&self, reads: &[&Op], last_write: Option<u64>) -> Ending {
        let (marked_from, model) = (self.checker.final_reads_from, self.checker.model);
        let Some(last) = reads.last().filter(|_| !self.checker.is_unfinished) else {
            return Ending { finals: Vec::new(), earlier: Vec::new() };
        };
        let machine = |index: usize| (self.machine)(reads[index].id);
        let quiet = reads.partition_point(|read| Some(read.begin_ns) <= last_write);
        let first = marked_from.map_or(quiet, |from| reads.partition_point(|read| read.begin_ns < from));
        let latest: BTreeMap<_, _> = (first..reads.len()).map(|index| (machine(index), index)).collect();
        let is_final = |index: &usize| match machine(*index) {
            None if marked_from.is_some() => true,
            None => model != Model::SetFull && reads[*index].done() >= last.begin_ns,
            name => latest[&name] == *index,
        };
        let mut finals: Vec<usize> = (first..reads.len()).filter(is_final).collect();
        if marked_from.is_none() && machine(reads.len() - 1).is_none() {
            // As in Jepsen, the last read of a set decides, whenever it was.
            if finals.is_empty() && model != Model::Counter {
                finals.push(reads.len() - 1);
            }
            return Ending { finals, earlier: Vec::new() };
        }
        let earlier = (quiet..reads.len()).filter(|index| finals.binary_search(index).is_err()).collect();
        Ending { finals, earlier }
    }

    /// True, and noted, if a final read `lacks` less than an earlier one of its machine, and is not one more of the
    /// same. Reads that name no machine may take turns between several, of which one is stuck.
    pub(super) fn note_progress(
        &mut self,
        reads: &[&Op],
        ending: &Ending,
        lacks: impl Fn(usize) -> i128,
    ) -> bool {
        let machine = |index: usize| (self.machine)(reads[index].id);
        let has_gained = |last: &&usize| {
            let own = ending.earlier.iter().filter(|index| machine(**index) == machine(**last));
            let (before, now) = (Vec::from_iter(own.map(|index| lacks(*index))), lacks(**last));
            !before.contains(&now) && before.iter().any(|lacked| *lacked > now)
        };
        let gain = ending.finals.iter().find(has_gained).map(|index| self.describe(reads[*index]));
        let has_progress = gain.is_some();
        self.progress = self.progress.take().or(gain);
        has_progress
    }

    /// What a system lacks while it is catching up is late, and nobody knows whether it is lost.
    pub(super) fn excuse_lag(&mut self) {
        let (checker, found) = (self.checker, &mut self.found);
        let lags = found.anomalies.iter().any(|anomaly| checker.may_be_lag(anomaly));
        found.is_behind |= lags;
        if checker.is_unfinished || self.progress.is_some() {
            found.anomalies.retain(|anomaly| !checker.may_be_lag(anomaly));
        }
        if let Some(read) = self.progress.as_ref().filter(|_| lags) {
            found.undecided.push(format!(
                "acknowledged writes are late: some are missing at the end, but {read} shows that the system was \
                 still catching up. Write at a lower rate, or give it more time"
            ));
        }
    }
}
