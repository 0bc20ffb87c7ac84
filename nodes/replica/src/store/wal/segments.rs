//! The files of the log: `replica.log-0`, `-1` and so on. Their numbers say nothing of their age.
//!
//! To write over bytes that a file has already is one write to the device; to make it longer, the file system writes its
//! own journal too. So a segment is filled with zeros before its first use, and kept for the next one.

use super::damaged;
use super::record::{self, Record};
use crate::store::blocks::BLOCK;
use crate::store::error::StoreError;
use rt::disk::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

const PREFIX: &str = "replica.log-";
/// A segment that has no spare one to hand over to grows up to this many bytes, and by one record more.
const LARGEST: u64 = 8 << 20;
static ZEROS: [u8; 128 << 10] = [0; 128 << 10];

/// The number in a segment's name.
pub(crate) type SegmentId = usize;

pub(super) fn name(id: SegmentId) -> String {
    format!("{PREFIX}{id}")
}

/// True if `file` is named like a segment.
pub(crate) fn is_segment(file: &Path) -> bool {
    let number = file.file_name().and_then(|name| name.to_str()?.strip_prefix(PREFIX));
    number.is_some_and(|number| number.parse::<SegmentId>().is_ok())
}

/// A segment that has to be there.
pub(super) fn open(data: &Path, id: SegmentId) -> Result<File, StoreError> {
    disk::open_existing(&data.join(name(id))).map_err(|error| match error.kind() {
        ErrorKind::NotFound => damaged(format!("{} is gone", name(id))),
        _ => error.into(),
    })
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Spare,
    Filling,
    /// Records lie from its beginning up to `end`. None has a higher number than `last`.
    Written {
        end: u64,
        last: u64,
    },
}

struct Segment {
    /// Of the file, in bytes.
    size: u64,
    state: State,
}

impl Segment {
    fn end(&self) -> u64 {
        if let State::Written { end, .. } = self.state { end } else { 0 }
    }
}

/// Where a scrub goes on.
#[derive(Clone, Copy, Default)]
struct Cursor {
    segment: SegmentId,
    offset: u64,
    /// The record that has to be there, unless it is the first one.
    number: Option<u64>,
}

pub(super) struct Segments {
    folder: PathBuf,
    all: Vec<Segment>,
    /// The one that takes records.
    head: Option<(SegmentId, File)>,
    cursor: Cursor,
}

/// A segment that nobody writes records to, while it is filled.
pub(crate) struct Filling {
    id: SegmentId,
    file: File,
    size: u64,
    wanted: u64,
}

impl Filling {
    /// Writes the zeros, as far as there is room: records can do without.
    pub(crate) fn fill(&mut self) -> Result<(), StoreError> {
        let mut write = || {
            while self.size < self.wanted {
                let zeros = &ZEROS[..(self.wanted - self.size).min(ZEROS.len() as u64) as usize];
                self.file.write_at(self.size, zeros)?;
                self.size += zeros.len() as u64;
            }
            self.file.sync()
        };
        match write().map_err(StoreError::from) {
            Err(error) if error.is_full() => Ok(self.file.set_len(self.size)?),
            written => written,
        }
    }
}

impl Segments {
    pub(super) fn new(data: &Path) -> Self {
        Segments { folder: data.to_owned(), all: Vec::new(), head: None, cursor: Cursor::default() }
    }

    pub(super) fn count(&self) -> usize {
        self.all.len()
    }

    /// The file after those that are known, of which there are `least` or more.
    pub(super) fn next_file(&self, least: usize) -> Result<Option<File>, StoreError> {
        match open(&self.folder, self.count()) {
            Err(error) if error.is_damage() && self.count() >= least => Ok(None),
            opened => opened.map(Some),
        }
    }

    /// Knows that file from now on: what is needed of it ends at `end`.
    pub(super) fn add_found(&mut self, size: u64, end: u64) {
        self.all.push(Segment { size, state: State::Written { end, last: 0 } });
    }

    /// Nothing is needed of the files that there are.
    pub(super) fn discard(&mut self) -> Result<(), StoreError> {
        while let Some(file) = self.next_file(0)? {
            file.set_len(0)?;
            self.all.push(Segment { size: 0, state: State::Spare });
        }
        Ok(())
    }

    pub(super) fn has_filled_spare(&self) -> bool {
        self.spares().any(|(_, size)| size > 0)
    }

    fn spares(&self) -> impl Iterator<Item = (SegmentId, u64)> {
        let spares = self.all.iter().enumerate().filter(|(_, segment)| segment.state == State::Spare);
        spares.map(|(id, segment)| (id, segment.size))
    }

    /// The file of a spare segment, or of a new one.
    fn open_or_make(&mut self, spare: Option<SegmentId>) -> io::Result<(SegmentId, File)> {
        let id = spare.unwrap_or(self.count());
        let path = self.folder.join(name(id));
        if spare.is_some() {
            return Ok((id, disk::open_existing(&path)?));
        }
        let file = disk::open(&path)?;
        disk::sync_dir(&self.folder)?;
        self.all.push(Segment { size: 0, state: State::Spare });
        Ok((id, file))
    }

    /// Takes the segment that so many bytes go to.
    fn take_head(&mut self, bytes: u64) -> io::Result<(SegmentId, File)> {
        let filled = self.spares().find(|(_, size)| *size > 0);
        let takes = |Segment { size, .. }: &Segment, end: u64| {
            end + bytes <= *size || filled.is_none() && end < LARGEST
        };
        match self.head.take() {
            Some((id, file)) if takes(&self.all[id], self.all[id].end()) => Ok((id, file)),
            _ => {
                let spare = filled.or_else(|| self.spares().next());
                self.open_or_make(spare.map(|(id, _)| id))
            }
        }
    }

    /// Writes record `number`, durably. Gives where.
    pub(super) fn write(&mut self, number: u64, record: &[u8]) -> io::Result<SegmentId> {
        let (id, file) = self.take_head(record.len() as u64)?;
        let segment = &mut self.all[id];
        let start = segment.end();
        file.write_at(start, record)?;
        file.sync()?;
        let end = start + record.len() as u64;
        *segment = Segment { size: segment.size.max(end), state: State::Written { end, last: number } };
        self.head = Some((id, file));
        Ok(id)
    }

    /// Those that take no more records and have none behind `checkpoint`, with the bytes of their records.
    pub(super) fn closed(&self, checkpoint: u64) -> impl Iterator<Item = (SegmentId, u64)> {
        let head = self.head.as_ref().map(|(id, _)| *id);
        self.all.iter().enumerate().filter_map(move |(id, segment)| match segment.state {
            State::Written { end, last } if last <= checkpoint && head != Some(id) => Some((id, end)),
            _ => None,
        })
    }

    /// These are spare from now on.
    pub(super) fn release(&mut self, free: &[SegmentId]) -> io::Result<()> {
        for &id in free {
            rt::reachable!("store: a segment of the log was free again");
            if self.cursor.segment == id {
                // On to the next one: a busy segment is used again before a scrub is through with it.
                self.cursor = Cursor { segment: id + 1, ..Cursor::default() };
            }
            self.all[id].state = State::Spare;
            self.cut(id, LARGEST)?;
        }
        Ok(())
    }

    /// Empties spare segments, but for the first ones that have so many bytes together.
    pub(super) fn keep_spare(&mut self, bytes: u64) -> io::Result<()> {
        let mut left = bytes;
        for (id, size) in self.spares().collect::<Vec<_>>() {
            self.cut(id, left)?;
            left = left.saturating_sub(size);
        }
        Ok(())
    }

    fn cut(&mut self, id: SegmentId, size: u64) -> io::Result<()> {
        if self.all[id].size > size {
            disk::open_existing(&self.folder.join(name(id)))?.set_len(size)?;
            self.all[id].size = size;
        }
        Ok(())
    }

    /// One that is to be filled up to `size` bytes, if the spare ones have fewer than `wanted` together.
    pub(super) fn begin_filling(&mut self, wanted: u64, size: u64) -> io::Result<Option<Filling>> {
        if self.spares().map(|(_, size)| size).sum::<u64>() >= wanted {
            return Ok(None);
        }
        let smallest = self.spares().min_by_key(|(_, size)| *size);
        let (id, file) = self.open_or_make(smallest.map(|(id, _)| id))?;
        self.all[id].state = State::Filling;
        Ok(Some(Filling { id, file, size: self.all[id].size, wanted: size }))
    }

    pub(super) fn filled(&mut self, filling: &Filling) {
        self.all[filling.id] = Segment { size: filling.size, state: State::Spare };
    }

    /// Looks at the records in the next `blocks` blocks, and begins anew after the last.
    pub(super) fn scrub(&mut self, seed: u64, blocks: u64) -> Result<(), StoreError> {
        let mut left = blocks.saturating_mul(BLOCK as u64);
        while let Some(end) = self.all.get(self.cursor.segment).map(Segment::end) {
            if self.cursor.offset < end {
                let file = open(&self.folder, self.cursor.segment)?;
                while self.cursor.offset < end && left > 0 {
                    left = left.saturating_sub(self.cursor.pass(&file, end, seed)?);
                }
            }
            if left == 0 {
                return Ok(());
            }
            self.cursor = Cursor { segment: self.cursor.segment + 1, ..Cursor::default() };
        }
        self.cursor = Cursor::default();
        Ok(())
    }
}

impl Cursor {
    /// Passes a record, which lies before `end`. Gives its bytes.
    fn pass(&mut self, file: &File, end: u64, seed: u64) -> Result<u64, StoreError> {
        let Cursor { segment, offset, number } = *self;
        let lost = || damaged(format!("what is at byte {offset} of {} was not written there", name(segment)));
        let mut bytes = record::read(file, offset, BLOCK)?;
        let size = record::size(&bytes).filter(|size| *size as u64 <= end - offset).ok_or_else(lost)?;
        if size > BLOCK {
            bytes = record::read(file, offset, size)?;
        }
        let found = Record::at(&bytes, seed).map(|record| record.head.number);
        let found = found.filter(|found| number.is_none_or(|number| number == *found)).ok_or_else(lost)?;
        *self = Cursor { segment, offset: offset + size as u64, number: Some(found + 1) };
        Ok(size as u64)
    }
}
