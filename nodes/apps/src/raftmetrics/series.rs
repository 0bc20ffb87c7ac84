//! One metric: what stays in memory, and its rows.
//!
//! Memory holds the aggregate and the newest values up to a full chunk; all values lie in chunks of
//! [`CHUNK`] on the disk.

use super::query::{Exported, Page, Summary};
use super::sketch::Sketch;
use columns::exact_sum::{self, ExactSum};
use replica::codec::to_bytes;
use replica::machine::{RowChange, Stored};
use serde::{Deserialize, Serialize};
use std::ops::Bound;
use std::sync::OnceLock;

/// Values in a chunk.
pub const CHUNK: u64 = 128;
const SUMMARY_ROW: u8 = b's';
const CHUNK_ROW: u8 = b'v';

/// What memory holds of a metric: its aggregate, and its newest values.
#[derive(Clone, Default)]
pub struct Series {
    count: u64,
    sum: ExactSum,
    min: f64,
    max: f64,
    last_ms: u64,
    sketch: Sketch,
    /// The values of all chunks from `tail_chunk` on.
    tail: Vec<f64>,
    tail_chunk: u64,
    changed: bool,
    /// Worked out for the first who asks, and kept until the next value.
    summary: OnceLock<Summary>,
}

#[derive(Serialize, Deserialize)]
struct SummaryRow {
    count: u64,
    sum: exact_sum::Stored,
    min: f64,
    max: f64,
    last_ms: u64,
    sketch: Sketch,
}

/// A page of values.
pub enum Paged {
    /// All of it was in memory.
    Here(Page),
    /// A part lies in rows.
    Stored(StoredPage),
}

/// A page of which a part lies in rows.
pub struct StoredPage {
    from: Vec<u8>,
    to: Vec<u8>,
    chunks: usize,
    after: u64,
    end: u64,
    /// The part that was in memory.
    page: Page,
}

impl StoredPage {
    /// Values that it holds at most.
    pub fn values(&self) -> u64 {
        self.end.saturating_sub(self.after)
    }

    /// The whole page.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub fn read(self, stored: &dyn Stored) -> Result<Page, String> {
        let (from, to) = (Bound::Included(self.from.as_slice()), Bound::Excluded(self.to.as_slice()));
        let rows = stored.rows(from, to, self.chunks)?;
        let skip = (self.after % CHUNK) as usize;
        let mut values: Vec<f64> = rows.iter().flat_map(|(_, row)| unpack(row)).skip(skip).collect();
        values.extend(&self.page.values);
        values.truncate(usize::try_from(self.end.saturating_sub(self.after)).unwrap_or(usize::MAX));
        Ok(Page { values, ..self.page })
    }
}

/// A row's key, taken apart.
pub enum RowKey<'a> {
    /// The aggregate of the named series.
    Summary(&'a str),
    /// A chunk of the named series.
    Chunk(&'a str, u64),
}

impl<'a> RowKey<'a> {
    /// `None` if the key has another form.
    pub fn parse(key: &'a [u8]) -> Option<Self> {
        let (kind, rest) = key.split_first()?;
        match *kind {
            SUMMARY_ROW => Some(RowKey::Summary(std::str::from_utf8(rest).ok()?)),
            CHUNK_ROW => {
                let (name, chunk) = rest.split_last_chunk::<8>()?;
                let name = name.strip_suffix(&[0])?;
                Some(RowKey::Chunk(std::str::from_utf8(name).ok()?, u64::from_be_bytes(*chunk)))
            }
            _ => None,
        }
    }
}

fn summary_key(name: &str) -> Vec<u8> {
    [&[SUMMARY_ROW], name.as_bytes()].concat()
}

fn chunk_key(name: &str, chunk: u64) -> Vec<u8> {
    // Names hold no control characters, so the zero ends the name.
    [&[CHUNK_ROW], name.as_bytes(), &[0], &chunk.to_be_bytes()].concat()
}

fn pack(values: &[f64]) -> Vec<u8> {
    values.iter().flat_map(|value| value.to_le_bytes()).collect()
}

fn unpack(bytes: &[u8]) -> Vec<f64> {
    let (words, _) = bytes.as_chunks::<8>();
    words.iter().map(|word| f64::from_le_bytes(*word)).collect()
}

/// What a series takes in memory, about, beside its name and its buckets: the sum, and the newest values.
const SERIES_BYTES: usize = 1_800;
const BUCKET_BYTES: usize = 16;

impl Series {
    /// What it takes in memory, about. All replicas must come to the same, so no machine is asked.
    pub fn held_bytes(&self, name: &str) -> usize {
        SERIES_BYTES + 2 * name.len() + BUCKET_BYTES * self.sketch.len()
    }

    /// True if it has got values since its rows were last taken.
    pub fn is_changed(&self) -> bool {
        self.changed
    }

    /// True if a value takes no more memory.
    pub fn has_room_for(&self, value: f64) -> bool {
        self.sketch.has_room_for(value)
    }

    /// Appends a finite value; gives its number.
    pub fn record(&mut self, value: f64, at_ms: u64, agreed: bool) -> u64 {
        let number = self.count;
        self.min = if number == 0 { value } else { self.min.min(value) };
        self.max = if number == 0 { value } else { self.max.max(value) };
        self.count += 1;
        self.sum.add(value);
        self.sketch.add(value);
        // Without the cluster's time, a new leader's clock may be behind the old one's: then time does not
        // run backwards here. With it, what a wrong clock left behind heals.
        self.last_ms = if agreed { at_ms } else { self.last_ms.max(at_ms) };
        self.tail.push(value);
        self.changed = true;
        self.summary = OnceLock::new();
        number
    }

    /// Rows that changed since the last call; full chunks leave the memory.
    pub fn take_rows(&mut self, name: &str) -> Vec<RowChange> {
        self.changed = false;
        let summary = SummaryRow {
            count: self.count,
            sum: self.sum.to_stored(),
            min: self.min,
            max: self.max,
            last_ms: self.last_ms,
            sketch: self.sketch.clone(),
        };
        let mut rows = vec![(summary_key(name), Some(to_bytes(&summary)))];
        for (place, values) in self.tail.chunks(CHUNK as usize).enumerate() {
            rows.push((chunk_key(name, self.tail_chunk + place as u64), Some(pack(values))));
        }
        let full = self.tail.len() / CHUNK as usize;
        self.tail.drain(..full * CHUNK as usize);
        self.tail_chunk += full as u64;
        rows
    }

    /// Takes the aggregate's row back.
    ///
    /// # Errors
    /// If the row is damaged.
    pub fn restore_summary(&mut self, row: &[u8]) -> Result<(), String> {
        let row: SummaryRow = postcard::from_bytes(row).map_err(|error| error.to_string())?;
        self.summary = OnceLock::new();
        let is_sound = row.min <= row.max;
        let sum = ExactSum::from_stored(&row.sum).filter(|_| is_sound);
        self.sum = sum.ok_or("a sum with too many digits, or bounds that make no sense")?;
        (self.count, self.min, self.max, self.last_ms) = (row.count, row.min, row.max, row.last_ms);
        self.sketch = row.sketch;
        Ok(())
    }

    /// Takes a chunk's row back; only the newest one stays in memory, if it is not full.
    pub fn restore_chunk(&mut self, chunk: u64, row: &[u8]) {
        let values = unpack(row);
        let full = values.len() as u64 >= CHUNK;
        self.tail_chunk = if full { chunk.saturating_add(1) } else { chunk };
        self.tail = if full { Vec::new() } else { values };
    }

    /// True if the chunks hold as many values as the aggregate counts.
    pub fn is_whole(&self) -> bool {
        let before = self.tail_chunk.checked_mul(CHUNK);
        before.and_then(|before| before.checked_add(self.tail.len() as u64)) == Some(self.count)
    }

    /// Values from number `after` on, or what is left to read for them.
    pub fn page(&self, name: &str, after: u64, limit: u64) -> Paged {
        let end = after.saturating_add(limit).min(self.count);
        let tail_start = self.tail_chunk * CHUNK;
        let wanted = end.saturating_sub(after.max(tail_start)) as usize;
        let skip = after.saturating_sub(tail_start) as usize;
        let tail = self.tail.iter().skip(skip).take(wanted).copied().collect();
        let page = Page { values: tail, count: self.count, last_ms: self.last_ms };
        if after >= tail_start.min(end) {
            return Paged::Here(page);
        }
        let (from, to) = (chunk_key(name, after / CHUNK), chunk_key(name, self.tail_chunk));
        let chunks = (end.div_ceil(CHUNK) - after / CHUNK) as usize;
        Paged::Stored(StoredPage { from, to, chunks, after, end, page })
    }

    /// The series in a few numbers.
    pub fn summary(&self) -> Summary {
        self.summary.get_or_init(|| self.summarise()).clone()
    }

    fn summarise(&self) -> Summary {
        let quantile = |q| self.sketch.quantile(q).clamp(self.min, self.max);
        Summary {
            count: self.count,
            sum: self.sum.value(),
            min: self.min,
            max: self.max,
            quantiles: [quantile(0.5), quantile(0.95), quantile(0.99)],
            last_ms: self.last_ms,
        }
    }

    /// True if a quantile of the summary may be too high. The median is the first to be.
    pub(super) fn may_overstate(&self) -> bool {
        self.sketch.may_overstate(0.5, self.min)
    }

    /// The series for the Prometheus text.
    pub fn export(&self, name: &str) -> Exported {
        let buckets = self.sketch.powers_of_two();
        Exported { name: name.into(), count: self.count, sum: self.sum.value(), buckets }
    }

    /// Hash over the logical content.
    pub fn hash(&self, name: &str) -> u64 {
        let numbers = [self.count, self.min.to_bits(), self.max.to_bits(), self.sum.value().to_bits()];
        numbers.into_iter().fold(xxhash_rust::xxh3::xxh3_64(name.as_bytes()), |hash, number| {
            xxhash_rust::xxh3::xxh3_64_with_seed(&number.to_le_bytes(), hash)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_summary_is_never_older_than_its_series() {
        let (mut series, mut other) = (Series::default(), Series::default());
        for (value, sum) in [(1.0, 1.0), (2.0, 3.0)] {
            series.record(value, 5, true);
            assert_eq!(series.summary().sum, sum);
            let (_, row) = series.take_rows("m").remove(0);
            other.restore_summary(&row.unwrap()).unwrap();
            assert_eq!(other.summary(), series.summary());
        }
    }

    #[test]
    fn rows_that_make_no_sense_are_refused() {
        let row = |min, max| {
            let (sum, sketch) = (ExactSum::default().to_stored(), Sketch::default());
            to_bytes(&SummaryRow { count: 1, sum, min, max, last_ms: 0, sketch })
        };
        let mut series = Series::default();
        series.restore_summary(&row(1.0, 2.0)).unwrap();
        for (min, max) in [(2.0, 1.0), (f64::NAN, 1.0), (1.0, f64::NAN)] {
            assert!(series.restore_summary(&row(min, max)).is_err(), "{min} {max}");
        }
        series.restore_chunk(u64::MAX, &pack(&[0.0; CHUNK as usize]));
        assert!(!series.is_whole(), "there is no such chunk");
    }
}
