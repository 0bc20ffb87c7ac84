//! Entries, read from where the index says they lie. Only a start and a copy do that: raft has its logs in memory.

use super::damaged;
use super::index::{Index, Run};
use super::record::{self, Appended, Kind};
use super::segments::{self, SegmentId};
use crate::GroupId;
use crate::store::error::StoreError;
use raft::eraftpb::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The logs of the groups that are `wanted`. Each segment is read once, however many groups share it.
pub(crate) fn entries(
    data: &Path,
    index: &Index,
    wanted: impl Fn(GroupId) -> bool,
) -> Result<BTreeMap<GroupId, Vec<Entry>>, StoreError> {
    let mut logs: BTreeMap<GroupId, Vec<Entry>> = BTreeMap::new();
    for part in read(data, index, index.runs().filter(|(group, _)| wanted(*group)).collect())? {
        logs.entry(part.group).or_default().extend(part.entries);
    }
    Ok(logs)
}

/// What is needed of these segments.
pub(crate) fn entries_in(
    data: &Path,
    index: &Index,
    segments: &[SegmentId],
) -> Result<Vec<Appended>, StoreError> {
    read(data, index, index.runs().filter(|(_, run)| segments.contains(&run.span.segment)).collect())
}

/// The entries of each run.
fn read(data: &Path, index: &Index, runs: Vec<(GroupId, &Run)>) -> Result<Vec<Appended>, StoreError> {
    let part = |(group, _): &(GroupId, &Run)| Appended { group: *group, ..Appended::default() };
    let mut found: Vec<Appended> = runs.iter().map(part).collect();
    let segments: BTreeSet<SegmentId> = runs.iter().map(|(_, run)| run.span.segment).collect();
    for segment in segments {
        let here = runs.iter().zip(&mut found).filter(|((_, run), _)| run.span.segment == segment);
        let here = here.map(|((_, run), found)| (*run, found)).collect();
        gather(&record::read_all(&segments::open(data, segment)?)?, index.seed, here)?;
    }
    for ((group, run), found) in runs.iter().zip(&found) {
        if !found.entries.iter().map(|entry| entry.index).eq(run.first..=run.last) {
            let (first, last, name) = (run.first, run.last, segments::name(run.span.segment));
            return Err(damaged(format!("entries {first} to {last} of group {group} are not all in {name}")));
        }
    }
    Ok(found)
}

/// Gives each run the entries that a segment's bytes hold of it.
fn gather(bytes: &[u8], seed: u64, mut runs: Vec<(&Run, &mut Appended)>) -> Result<(), StoreError> {
    for (_, record) in record::records(bytes, seed) {
        // An attached record between rounds is somebody else's.
        let lies_here = |run: &Run| {
            run.span.contains(record.head.number)
                && (record.head.kind == Kind::Round || run.span.from == run.span.to)
        };
        if !runs.iter().any(|(run, _)| lies_here(run)) {
            continue;
        }
        for part in record.appended()? {
            for (run, found) in
                runs.iter_mut().filter(|(run, found)| found.group == part.group && lies_here(run))
            {
                let own = part.entries.iter().filter(|entry| (run.first..=run.last).contains(&entry.index));
                found.entries.extend(own.cloned());
            }
        }
    }
    Ok(())
}
