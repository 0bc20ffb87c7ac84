//! A start: what lies behind the checkpoint, and whether anything is missing.

use super::index::{Index, Span};
use super::record::{self, Kind};
use super::segments::{SegmentId, Segments};
use super::{Added, Taken, Wal};
use crate::store::error::StoreError;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

/// A record behind the checkpoint.
struct Found {
    segment: SegmentId,
    bytes: Range<usize>,
    added: Vec<Added>,
}

impl Wal {
    /// The log in the folder `data`, and what a transaction has to take up before anything is appended. `commit`: the
    /// store's newest one.
    pub(crate) fn recover(data: &Path, index: &Index, commit: u64) -> Result<(Self, Taken), StoreError> {
        let mut segments = Segments::new(data);
        let (mut tail, mut youngest) = (BTreeMap::new(), None);
        while let Some(file) = segments.next_file(index.segments)? {
            let bytes = record::read_all(&file)?;
            let end = scan(segments.count(), &bytes, index, commit, &mut tail)?;
            let here = tail.values().next_back().filter(|found| found.segment == segments.count());
            if let Some(Found { bytes: place, .. }) = here {
                youngest = Some((file, place.start as u64, bytes[place.clone()].to_vec()));
            }
            segments.add_found(bytes.len() as u64, end as u64);
        }
        record::check_numbers(index.checkpoint, tail.keys().copied())?;
        rt::sometimes!(!tail.is_empty(), "store: a start found records behind the checkpoint");
        if let Some((file, offset, bytes)) = youngest {
            // Nobody knows whether it is durable: a sync that failed leaves its pages clean.
            file.write_at(offset, &bytes)?;
            file.sync()?;
        }
        // The one after the last may be torn somewhere.
        let number = index.checkpoint + tail.len() as u64 + 1;
        let added = tail.into_values().flat_map(|found| found.added).collect();
        let wal = Wal { segments, seed: index.seed, number, ..Wal::unused(data) };
        Ok((wal, Taken { added, number, ..Taken::default() }))
    }
}

/// Puts a segment's records behind the checkpoint into `tail`. Gives where the last record ends that is needed.
fn scan(
    segment: SegmentId,
    bytes: &[u8],
    index: &Index,
    commit: u64,
    tail: &mut BTreeMap<u64, Found>,
) -> Result<usize, StoreError> {
    let spans: Vec<Span> =
        index.runs().map(|(_, run)| run.span).filter(|span| span.segment == segment).collect();
    let mut end = 0;
    for (bytes, record) in record::records(bytes, index.seed) {
        record.check_commit(commit)?;
        let number = record.head.number;
        if number > index.checkpoint || spans.iter().any(|span| span.to == number) {
            end = bytes.end;
        }
        if number > index.checkpoint {
            let parts = if record.head.kind == Kind::Round { record.appended()? } else { Vec::new() };
            let added = parts.into_iter().map(|part| Added::at(Span::of(segment, number), part)).collect();
            tail.insert(number, Found { segment, bytes, added });
        }
    }
    Ok(end)
}
