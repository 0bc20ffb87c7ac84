//! A partition's rows in columns: chunks of rows in the order of insertion, and totals by key.
//!
//! Memory holds names and totals of keys, the span of time of each chunk, and the newest chunk. All other
//! chunks lie where the rows of a state machine lie, and are read when a span of time cuts through them.
//!
//! A clone is cheap and stays as it is ([`SharedMap`]), so that somebody else can look through all rows while
//! new ones come.
//!
//! Leaves out where chunks lie: the caller hands in what reads one.

use crate::exact_sum;
use crate::{ExactSum, Filter, Partial, Row, SharedMap};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

/// Rows in a chunk; part of the format. (A simulation makes smaller ones.)
pub const CHUNK: usize = 512;
/// Keys that a partition holds at most; part of the format, as all replicas must refuse the same ones.
pub const MAX_KEYS: usize = 20_000;

/// What a key takes in memory, about, beside its name: an exact sum, for the most part.
const KEY_BYTES: usize = 800;
const SPAN_BYTES: usize = 32;

const CHUNK_ROW: u8 = b'c';
const KEY_ROW: u8 = b'k';

/// Rows as columns.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Chunk {
    keys: Vec<u32>,
    at_ms: Vec<u64>,
    values: Vec<f64>,
}

/// The times in a chunk.
#[derive(Clone, Copy)]
struct Span {
    first_ms: u64,
    last_ms: u64,
}

/// A key's total.
#[derive(Clone)]
struct Total {
    name: String,
    partial: Partial,
}

#[derive(Serialize, Deserialize)]
struct TotalRow {
    name: String,
    count: u64,
    sum: exact_sum::Stored,
}

/// A durable row: its key, and its value.
pub type Stored = (Vec<u8>, Vec<u8>);

/// Reads a chunk's durable row by its key.
pub type ReadChunk<'a> = &'a dyn Fn(&[u8]) -> Result<Option<Vec<u8>>, String>;

/// All rows of a partition.
#[derive(Clone)]
pub struct Columnar {
    /// Rows in a chunk.
    chunk_rows: usize,
    /// By the keys' numbers.
    totals: SharedMap<u32, Arc<Total>>,
    numbers: SharedMap<String, u32>,
    /// Of all full chunks, by their places.
    spans: SharedMap<u64, Span>,
    /// Full chunks that are not durable yet.
    fresh: BTreeMap<u64, Arc<Chunk>>,
    tail: Arc<Chunk>,
    changed: BTreeSet<u32>,
    /// Of all keys' names.
    name_bytes: usize,
}

impl Chunk {
    fn len(&self) -> usize {
        self.values.len()
    }

    fn span(&self) -> Option<Span> {
        let (first, last) = (self.at_ms.iter().min()?, self.at_ms.iter().max()?);
        Some(Span { first_ms: *first, last_ms: *last })
    }

    fn is_whole(&self, most: usize) -> bool {
        self.keys.len() == self.len() && self.at_ms.len() == self.len() && self.len() <= most
    }
}

/// A piece of a longer answer.
#[derive(Clone, Default)]
pub struct Piece {
    /// What its rows come to.
    pub partial: Partial,
    /// Number of the row that the next piece begins with, if there is one.
    pub next: Option<u64>,
}

impl Default for Columnar {
    fn default() -> Self {
        Columnar::new(CHUNK)
    }
}

impl Columnar {
    /// No rows yet, and chunks of this many: the same on all replicas, for ever.
    pub fn new(chunk_rows: usize) -> Self {
        Columnar {
            chunk_rows: chunk_rows.max(1),
            totals: SharedMap::default(),
            numbers: SharedMap::default(),
            spans: SharedMap::default(),
            fresh: BTreeMap::new(),
            tail: Arc::default(),
            changed: BTreeSet::new(),
            name_bytes: 0,
        }
    }

    /// How many rows there are.
    pub fn len(&self) -> u64 {
        (self.spans.len() * self.chunk_rows + self.tail.len()) as u64
    }

    /// What stays in memory, about: keys, and the times of chunks.
    pub fn held_bytes(&self) -> usize {
        2 * self.name_bytes + KEY_BYTES * self.totals.len() + SPAN_BYTES * self.spans.len()
    }

    /// True if there are none.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// All rows as they are now, to be looked through elsewhere.
    #[must_use]
    pub fn picture(&self) -> Columnar {
        Columnar {
            chunk_rows: self.chunk_rows,
            totals: self.totals.clone(),
            numbers: self.numbers.clone(),
            spans: self.spans.clone(),
            fresh: self.fresh.clone(),
            tail: self.tail.clone(),
            changed: BTreeSet::new(),
            name_bytes: self.name_bytes,
        }
    }

    /// True if there are rows with this key.
    pub fn knows(&self, key: &str) -> bool {
        self.numbers.contains_key(key)
    }

    /// Takes a row and gives its number; `None` if there are too many keys.
    pub fn push(&mut self, key: &str, at_ms: u64, value: f64) -> Option<u64> {
        let key = self.number_of(key)?;
        Arc::make_mut(self.totals.get_mut(&key)?).partial.add(value);
        self.changed.insert(key);
        let tail = Arc::make_mut(&mut self.tail);
        tail.keys.push(key);
        tail.at_ms.push(at_ms);
        tail.values.push(value);
        let row = self.len() - 1;
        if self.tail.len() == self.chunk_rows {
            self.seal();
        }
        Some(row)
    }

    fn number_of(&mut self, key: &str) -> Option<u32> {
        if let Some(number) = self.numbers.get(key) {
            return Some(*number);
        }
        let number = u32::try_from(self.totals.len()).ok().filter(|_| self.totals.len() < MAX_KEYS)?;
        self.name_bytes += key.len();
        self.numbers.insert(key.to_owned(), number);
        let total = Total { name: key.to_owned(), partial: Partial::default() };
        self.totals.insert(number, Arc::new(total));
        Some(number)
    }

    fn seal(&mut self) {
        let Some(span) = self.tail.span() else { return };
        let place = self.spans.len() as u64;
        self.fresh.insert(place, std::mem::take(&mut self.tail));
        self.spans.insert(place, span);
    }

    /// The durable rows that changed since the last call.
    pub fn take_changes(&mut self) -> Vec<Stored> {
        let mut rows: Vec<Stored> =
            std::mem::take(&mut self.fresh).iter().map(|(place, chunk)| chunk_row(*place, chunk)).collect();
        let changed = std::mem::take(&mut self.changed);
        if !changed.is_empty() && self.tail.len() > 0 {
            rows.push(chunk_row(self.spans.len() as u64, &self.tail));
        }
        rows.extend(changed.into_iter().filter_map(|number| {
            let Total { name, partial } = &**self.totals.get(&number)?;
            let row = TotalRow { name: name.clone(), count: partial.count, sum: partial.sum.to_stored() };
            Some((place_of(KEY_ROW, u64::from(number)), to_bytes(&row)))
        }));
        rows
    }

    /// Loads all durable rows, in the order of their keys.
    ///
    /// # Errors
    /// A text that says what is wrong with them.
    pub fn restore(&mut self, rows: &mut dyn Iterator<Item = Stored>) -> Result<(), String> {
        let mut counts: Vec<u64> = Vec::new();
        for (key, row) in rows {
            let (kind, place) = parse(&key).ok_or_else(|| format!("unknown row {key:?}"))?;
            match kind {
                CHUNK_ROW => self.restore_chunk(place, &row, &mut counts)?,
                _ => self.restore_total(place, &row)?,
            }
        }
        let totals = self.totals.values().map(|total| total.partial.count);
        if !totals.eq(counts.iter().copied()) {
            return Err("keys and chunks do not hold the same rows".into());
        }
        Ok(())
    }

    fn restore_chunk(&mut self, place: u64, row: &[u8], counts: &mut Vec<u64>) -> Result<(), String> {
        let damaged = |why: &str| format!("chunk {place} {why}");
        let chunk: Chunk = postcard::from_bytes(row).map_err(|_| damaged("does not decode"))?;
        if !chunk.is_whole(self.chunk_rows) || place != self.spans.len() as u64 || self.tail.len() > 0 {
            return Err(damaged("is not whole, or not in its place"));
        }
        for key in &chunk.keys {
            let key = *key as usize;
            if key >= MAX_KEYS {
                return Err(damaged("has a key that cannot be"));
            }
            if counts.len() <= key {
                counts.resize(key + 1, 0);
            }
            counts[key] += 1;
        }
        match chunk.span() {
            Some(span) if chunk.len() == self.chunk_rows => drop(self.spans.insert(place, span)),
            _ => self.tail = Arc::new(chunk),
        }
        Ok(())
    }

    fn restore_total(&mut self, place: u64, row: &[u8]) -> Result<(), String> {
        let damaged = || format!("key {place} is damaged");
        let row: TotalRow = postcard::from_bytes(row).map_err(|_| damaged())?;
        let sum = ExactSum::from_stored(&row.sum).ok_or_else(damaged)?;
        let number = self.number_of(&row.name).filter(|number| u64::from(*number) == place);
        let total = number.and_then(|number| self.totals.get_mut(&number)).ok_or_else(damaged)?;
        Arc::make_mut(total).partial = Partial { count: row.count, sum };
        Ok(())
    }

    /// What the wanted rows from number `first` up to `end` come to, as far as `chunks` chunks that have to
    /// be looked through lead.
    ///
    /// # Errors
    /// A text, if a chunk cannot be read.
    pub fn partial(
        &self,
        filter: &Filter,
        first: u64,
        end: u64,
        chunks: usize,
        read: ReadChunk<'_>,
    ) -> Result<Piece, String> {
        let mut piece = Piece::default();
        if first == 0 && end >= self.len() && self.covers(filter) {
            let from = Bound::Included(filter.prefix.as_str());
            let keys = self.numbers.from::<str>(from);
            let keys = keys.take_while(|(name, _)| name.starts_with(&filter.prefix));
            let totals = keys.filter_map(|(_, number)| self.totals.get(number));
            totals.for_each(|total| piece.partial.merge(&total.partial));
            return Ok(piece);
        }
        let mut row = first;
        let mut looked = 0;
        while row < end.min(self.len()) {
            let place = row / self.chunk_rows as u64;
            let next = (place + 1) * self.chunk_rows as u64;
            if self.touches(place, filter) {
                if looked == chunks {
                    piece.next = Some(row);
                    return Ok(piece);
                }
                looked += 1;
                self.look_through(place, filter, row, end, read, &mut piece.partial)?;
            }
            row = next;
        }
        Ok(piece)
    }

    /// True if the filter's span of time holds all rows.
    fn covers(&self, filter: &Filter) -> bool {
        let tail = self.tail.span();
        let mut spans = self.spans.values().copied().chain(tail);
        spans.all(|span| filter.wants_time(span.first_ms) && filter.wants_time(span.last_ms))
    }

    fn touches(&self, place: u64, filter: &Filter) -> bool {
        let Some(span) = self.spans.get(&place).copied().or_else(|| self.tail.span()) else { return false };
        filter.from_ms.is_none_or(|from| span.last_ms >= from)
            && filter.to_ms.is_none_or(|to| span.first_ms < to)
    }

    fn look_through(
        &self,
        place: u64,
        filter: &Filter,
        first: u64,
        end: u64,
        read: ReadChunk<'_>,
        partial: &mut Partial,
    ) -> Result<(), String> {
        let begin = place * self.chunk_rows as u64;
        let chunk = self.chunk(place, read)?;
        for (row, ((key, at_ms), value)) in
            (begin..).zip(chunk.keys.iter().zip(&chunk.at_ms).zip(&chunk.values))
        {
            let name = self.totals.get(key).map_or("", |total| &total.name);
            if (first..end).contains(&row) && filter.wants_time(*at_ms) && name.starts_with(&filter.prefix) {
                partial.add(*value);
            }
        }
        Ok(())
    }

    fn chunk(&self, place: u64, read: ReadChunk<'_>) -> Result<std::borrow::Cow<'_, Chunk>, String> {
        use std::borrow::Cow;
        if place >= self.spans.len() as u64 {
            return Ok(Cow::Borrowed(&self.tail));
        }
        if let Some(chunk) = self.fresh.get(&place) {
            return Ok(Cow::Borrowed(chunk));
        }
        let row = read(&place_of(CHUNK_ROW, place))?.ok_or_else(|| format!("chunk {place} is missing"))?;
        let chunk: Chunk =
            postcard::from_bytes(&row).map_err(|error| format!("chunk {place} is damaged: {error}"))?;
        if chunk.is_whole(self.chunk_rows) {
            Ok(Cow::Owned(chunk))
        } else {
            Err(format!("chunk {place} is not whole"))
        }
    }

    /// Rows from number `first` to the end of their chunk.
    ///
    /// # Errors
    /// A text, if the chunk cannot be read.
    pub fn rows(&self, first: u64, read: ReadChunk<'_>) -> Result<Vec<Row>, String> {
        if first >= self.len() {
            return Ok(Vec::new());
        }
        let chunk_rows = self.chunk_rows as u64;
        let chunk = self.chunk(first / chunk_rows, read)?;
        let skip = (first % chunk_rows) as usize;
        let columns = chunk.keys.iter().zip(&chunk.at_ms).zip(&chunk.values).skip(skip);
        let row = |((key, at_ms), value): ((&u32, &u64), &f64)| {
            let key = self.totals.get(key)?.name.clone();
            Some(Row { key, at_ms: *at_ms, value: *value })
        };
        Ok(columns.filter_map(row).collect())
    }

    /// Hash over the logical state.
    pub fn hash(&self) -> u64 {
        let hash = |total: &Total| {
            let text =
                format!("{}\0{}\0{:?}", total.name, total.partial.count, total.partial.sum.to_stored());
            xxhash_rust::xxh64::xxh64(text.as_bytes(), 0)
        };
        self.totals.values().fold(self.len(), |all, total| all.wrapping_mul(31).wrapping_add(hash(total)))
    }
}

fn place_of(kind: u8, place: u64) -> Vec<u8> {
    [&[kind][..], &place.to_be_bytes()].concat()
}

fn parse(key: &[u8]) -> Option<(u8, u64)> {
    let (kind, place) = key.split_first()?;
    let place = u64::from_be_bytes(place.try_into().ok()?);
    [CHUNK_ROW, KEY_ROW].contains(kind).then_some((*kind, place))
}

fn chunk_row(place: u64, chunk: &Chunk) -> Stored {
    (place_of(CHUNK_ROW, place), to_bytes(chunk))
}

fn to_bytes(value: &impl Serialize) -> Vec<u8> {
    // Serialising plain data into memory cannot fail.
    postcard::to_stdvec(value).unwrap_or_default()
}
