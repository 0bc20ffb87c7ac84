//! A partition's state machine: points in the order of their arrival.
//!
//! New points are *open*: in memory, and in one row for each command that brought some. When [`BLOCK`] of
//! them have come together they are *sealed*: one row with a block of columns, one with what its points sum
//! up to in each pane of time (see [`super::rollup`]), and the rows of the open points go. No row is written
//! for a single metric, and none is read to write another. When a block is sealed depends on nothing but the
//! log, so replicas are equal down to their rows.
//!
//! In memory are the open points, the definitions of all series, and the head of each block. Queries look at a
//! [`Picture`] of them, elsewhere, while the state goes on.

use super::ages::Agreed;
use super::columns::{Columns, Head, memory_of};
use super::command::{Command, Counts, Definition, DefinitionRef, Kind, Part, Reply};
use super::definitions::Definitions;
use super::expiry::Census;
use super::index::Index;
use super::query::Query;
use super::read;
use super::rollup::{self, Panes};
use super::sources::Sources;
use columns::SharedMap;
use replica::StateMachine;
use replica::codec::to_bytes;
use replica::machine::{Prepared, Room, Row, RowChange};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// Points that make a block; part of the format. (A simulation makes smaller ones.)
pub const BLOCK: usize = 8192;
/// Blocks that a partition keeps at most; the oldest goes first. Part of the format.
pub const MAX_BLOCKS: usize = 32_768;
/// Blocks that go for that reason from one warning to the next.
const WARN_EVERY: u64 = 1024;
/// What it costs to take a point in, and to seal it, in nanoseconds.
const POINT_NS: u64 = 50;
const SEAL_NS: u64 = 150;
/// Series in a row of totals.
pub(super) const TOTALS: usize = 256;

/// Kinds of rows, by the first byte of their keys.
pub(super) const BLOCK_ROW: u8 = b'b';
pub(super) const DEFINITION_ROW: u8 = b'd';
pub(super) const META_ROW: u8 = b'm';
pub(super) const OPEN_ROW: u8 = b'p';
pub(super) const TOTALS_ROW: u8 = b't';
pub(super) const ROLLUP_ROW: u8 = b'u';
/// Set in the number of a block's second row of panes, which have quantiles. Versions that do not know it read
/// neither row at the start.
pub(super) const WITH_QUANTILES: u64 = 1 << 63;
/// How far a source was taken in. Since format 4.
pub(super) const SOURCE_ROW: u8 = b's';
/// Where the log got the cluster's time. Since format 5.
pub(super) const AGREED_ROW: u8 = b'a';
/// Until when series have points. It comes before the definitions, whose gaps it allows. Since format 9.
pub(super) const CENSUS_ROW: u8 = b'c';

/// What is kept of the partition as a whole.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Meta {
    /// Points that ever came; the number of the next one.
    pub next: u64,
    /// Number of the first open point.
    pub sealed: u64,
    /// What is counted.
    pub counts: Counts,
    /// Latest time of an entry.
    pub watermark_ms: u64,
    /// What lies wholly before this time was forgotten.
    pub retained_ms: u64,
    /// Hash over all commands in their order.
    chain: u64,
}

/// All series of a partition.
pub struct State {
    /// Points that make a block.
    block: usize,
    pub(super) held: Picture,
    /// Finds the place of a series, see [`Index::place`].
    pub(super) known: Definitions,
    /// Points of each series by its place, the open ones included.
    pub(super) totals: Arc<Vec<u64>>,
    /// By the numbers of rows of totals: true if the next block changes the row.
    pub(super) stale_totals: Vec<bool>,
    /// Numbers of the first points of the open rows, and what is in those that are not handed out yet: most are sealed
    /// before, and never encoded.
    pub(super) open_rows: Vec<(u64, Option<Columns>)>,
    pub(super) sources: Sources,
    /// Rows that are not handed out yet.
    pub(super) changes: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    pub(super) census: Census,
    /// Blocks beyond [`MAX_BLOCKS`] that went since the start. Not replicated: it only thins out warnings.
    dropped: u64,
}

/// What queries look at. A clone is cheap and stays as it is, while the state goes on.
#[derive(Clone, Default)]
pub(super) struct Picture {
    pub index: Index,
    pub open: Arc<Columns>,
    /// Heads of blocks by the number of their first point.
    pub blocks: SharedMap<u64, Head>,
    /// Blocks whose rows are not handed out yet.
    pub fresh: SharedMap<u64, Arc<Sealed>>,
    pub meta: Meta,
    /// Where the log got the cluster's time; `None` before.
    pub agreed: Option<Agreed>,
}

/// A block whose rows are not handed out yet.
pub(super) struct Sealed {
    pub block: Columns,
    pub panes: Panes,
}

pub(super) fn row_key(kind: u8, number: u64) -> Vec<u8> {
    [&[kind], &number.to_be_bytes()[..]].concat()
}

impl Default for State {
    fn default() -> Self {
        State::new(BLOCK)
    }
}

impl State {
    /// An empty partition that makes blocks of this many points: the same on all replicas, for ever.
    pub fn new(block: usize) -> Self {
        State {
            block: block.max(1),
            held: Picture::default(),
            known: Definitions::default(),
            totals: Arc::default(),
            stale_totals: Vec::new(),
            open_rows: Vec::new(),
            sources: Sources::default(),
            changes: BTreeMap::new(),
            census: Census::default(),
            dropped: 0,
        }
    }

    /// A batch does not count where all of it was refused. (Before format 5 it does.)
    fn batch(&mut self, part: &Part<'_>, at_ms: u64) -> Reply {
        let received = self.held.meta.counts.received;
        let reply = self.ingest(part, at_ms);
        if reply != Reply::Invalid {
            let counts = &mut self.held.meta.counts;
            let refused = matches!(reply, Reply::Partly { .. }) && counts.received == received;
            let batches = if refused { 0 } else { part.counts.batches };
            counts.add(&Counts { batches, ..part.counts });
        }
        reply
    }

    fn ingest(&mut self, part: &Part<'_>, at_ms: u64) -> Reply {
        let Some(known) = self.check(part) else { return Reply::Invalid };
        let mut numbers = Vec::with_capacity(known.len());
        for (bytes, known) in part.series.iter().zip(known) {
            let number = known.or_else(|| self.intern(bytes));
            numbers.push(number);
        }
        let (words, _) = part.values.as_chunks::<8>();
        let (mut refused, mut outside) = (Vec::new(), Vec::new());
        let allowed = self.allowed(at_ms);
        let mut new = Columns::with_capacity(part.of.len());
        for (place, (of, word)) in part.of.iter().zip(words).enumerate() {
            let Some(number) = numbers[*of as usize] else {
                refused.push(place as u32);
                continue;
            };
            // A time is written one higher, so that 0 can mean none.
            let own = part.times.get(place).copied().unwrap_or(0).checked_sub(1);
            if let (Some(own), Some((from, to))) = (own, allowed)
                && !(from..=to).contains(&own)
            {
                rt::sometimes!(own > to, "metricstream: a time in the far future was refused");
                outside.push(place as u32);
                continue;
            }
            new.series.push(number);
            new.bits.push(u64::from_le_bytes(*word));
            new.times.push(own.unwrap_or(at_ms));
        }
        new.members = part.members.iter().map(|member| (*member).to_owned()).collect();
        let accepted = new.len() as u64;
        let invalid = (refused.len() + outside.len()) as u64;
        let more = Counts { received: accepted, invalid, ..Counts::default() };
        self.held.meta.counts.add(&more);
        if accepted > 0 {
            self.append(new);
        }
        match allowed {
            Some((from_ms, to_ms)) if !outside.is_empty() || (accepted == 0 && !refused.is_empty()) => {
                Reply::Partly { refused, outside, from_ms, to_ms }
            }
            _ => Reply::Done { refused },
        }
    }

    /// A message counts once: whoever brings it has to know that it is the next one.
    fn fed(&mut self, source: &str, after: u64, upto: u64, part: &Part<'_>, at_ms: u64) -> Reply {
        let at = self.sources.at(source);
        if at != after {
            return Reply::Elsewhere { at };
        }
        if upto <= after || !self.sources.has_room_for(source) {
            return Reply::Invalid;
        }
        let reply = self.ingest(part, at_ms);
        if let Reply::Done { .. } | Reply::Partly { .. } = reply {
            self.held.meta.counts.add(&part.counts);
            let (number, row) = self.sources.set(source, upto);
            self.changes.insert(row_key(SOURCE_ROW, number), Some(row));
        }
        reply
    }

    /// Numbers of the part's series, as far as they are known; `None` if the part makes no sense.
    fn check(&self, part: &Part<'_>) -> Option<Vec<Option<u32>>> {
        let (words, rest) = part.values.as_chunks::<8>();
        let count = part.of.len();
        if !rest.is_empty() || words.len() != count || ![0, count].contains(&part.times.len()) {
            return None;
        }
        let mut known = Vec::with_capacity(part.series.len());
        let mut kinds = Vec::with_capacity(part.series.len());
        // Clients tend to bring their series in the order in which they first did.
        let mut guess = 0;
        for bytes in &part.series {
            let place = self.known.number_guessing(guess, bytes);
            guess = place.map_or(guess, |place| place + 1);
            let number = place.and_then(|place| self.held.index.numbers().get(place as usize).copied());
            kinds.push(match number {
                // Its kind comes first.
                Some(_) => postcard::take_from_bytes::<Kind>(bytes).ok()?.0,
                None => postcard::from_bytes::<DefinitionRef<'_>>(bytes).ok()?.kind,
            });
            known.push(number);
        }
        let fits = part.of.iter().zip(words).all(|(of, word)| {
            let bits = u64::from_le_bytes(*word);
            match kinds.get(*of as usize) {
                Some(Kind::Set) => bits < part.members.len() as u64,
                Some(_) => f64::from_bits(bits).is_finite(),
                None => false,
            }
        });
        fits.then_some(known)
    }

    fn number_of(&self, bytes: &[u8]) -> Option<u32> {
        self.held.index.numbers().get(self.known.number(bytes)? as usize).copied()
    }

    /// The number of a series that may be new; `None` if there is no room for it.
    fn intern(&mut self, bytes: &[u8]) -> Option<u32> {
        // The same definition may come twice in one part.
        if let Some(number) = self.number_of(bytes) {
            return Some(number);
        }
        if self.held.index.is_full() {
            return None;
        }
        let definition: Definition = postcard::from_bytes(bytes).ok()?;
        let number = self.held.index.insert(definition);
        self.known.push(bytes);
        Arc::make_mut(&mut self.totals).push(0);
        self.changes.insert(row_key(DEFINITION_ROW, u64::from(number)), Some(bytes.to_vec()));
        Some(number)
    }

    fn append(&mut self, new: Columns) {
        rt::task::work(POINT_NS * new.len() as u64);
        let totals = Arc::make_mut(&mut self.totals);
        self.stale_totals.resize(totals.len().div_ceil(TOTALS), false);
        for place in new.series.iter().filter_map(|series| self.held.index.place(*series)) {
            totals[place] += 1;
            self.stale_totals[place / TOTALS] = true;
        }
        let first = self.held.meta.next;
        self.held.meta.next += new.len() as u64;
        let whole = self.held.open.is_empty() && new.len() >= self.block;
        if !whole {
            self.open_rows.push((first, Some(new.clone())));
        }
        let Picture { index, open, .. } = &mut self.held;
        Arc::make_mut(open).append(new, |series| index.is_set(series));
        if self.held.open.len() >= self.block {
            self.seal();
        }
    }

    /// Makes a block of the open points.
    pub(super) fn seal(&mut self) {
        let held = &mut self.held;
        let first = std::mem::replace(&mut held.meta.sealed, held.meta.next);
        let block = Arc::unwrap_or_clone(std::mem::take(&mut held.open));
        rt::task::work(SEAL_NS * block.len() as u64);
        held.blocks.insert(first, block.head());
        if let Some(agreed) = &mut held.agreed
            && agreed.seal(first, &block)
        {
            self.changes.insert(row_key(AGREED_ROW, 0), Some(to_bytes(agreed)));
        }
        let mut panes = rollup::of(&block, first, &held.index);
        if panes.iter().any(|(_, _, sum)| sum.has_quantiles()) {
            self.changes.insert(row_key(ROLLUP_ROW, first | WITH_QUANTILES), Some(to_bytes(&panes)));
            rollup::drop_quantiles(&mut panes);
        }
        self.changes.insert(row_key(BLOCK_ROW, first), Some(block.encode()));
        self.changes.insert(row_key(ROLLUP_ROW, first), Some(to_bytes(&panes)));
        held.fresh.insert(first, Arc::new(Sealed { block, panes }));
        // A row that was never handed out need not be removed.
        for (first, _) in self.open_rows.drain(..).filter(|(_, waiting)| waiting.is_none()) {
            self.changes.insert(row_key(OPEN_ROW, first), None);
        }
        let stale = std::mem::take(&mut self.stale_totals);
        for ((row, totals), _) in (0..).zip(self.totals.chunks(TOTALS)).zip(stale).filter(|(_, stale)| *stale)
        {
            self.changes.insert(row_key(TOTALS_ROW, row), Some(to_bytes(&totals)));
        }
        while self.held.blocks.len() > MAX_BLOCKS
            && let Some((&oldest, _)) = self.held.blocks.first()
        {
            self.forget(oldest);
            self.dropped += 1;
            if self.dropped % WARN_EVERY == 1 {
                tracing::warn!(blocks = self.dropped, "too many blocks: points go before their retention");
            }
        }
    }

    fn forget(&mut self, block: u64) {
        self.held.blocks.remove(&block);
        self.held.fresh.remove(&block);
        self.changes.insert(row_key(BLOCK_ROW, block), None);
        self.changes.insert(row_key(ROLLUP_ROW, block), None);
        self.changes.insert(row_key(ROLLUP_ROW, block | WITH_QUANTILES), None);
    }

    fn retain(&mut self, before_ms: u64) -> Reply {
        self.held.meta.retained_ms = self.held.meta.retained_ms.max(before_ms);
        let Picture { blocks, agreed, .. } = &self.held;
        let last_ms = |(first, head): &(&u64, &Head)| {
            agreed.map_or(head.last_ms, |agreed| agreed.last_ms(**first, head))
        };
        let old = blocks.iter().filter(|block| last_ms(block) < before_ms);
        let old: Vec<u64> = old.map(|(first, _)| *first).collect();
        rt::sometimes!(!old.is_empty(), "metricstream: a block was forgotten");
        old.into_iter().for_each(|first| self.forget(first));
        Reply::Done { refused: Vec::new() }
    }
}

impl StateMachine for State {
    fn apply(&mut self, command: &[u8], at_ms: u64) -> Vec<u8> {
        // A new leader's clock may be behind the old one's: time does not run backwards here.
        let at_ms = self.held.meta.watermark_ms.max(at_ms);
        let reply = match postcard::from_bytes(command) {
            Ok(Command::Ingest(part)) => self.batch(&part, at_ms),
            Ok(Command::Count(counts)) => {
                self.held.meta.counts.add(&counts);
                Reply::Done { refused: Vec::new() }
            }
            // One machine's clock has no say any more.
            Ok(Command::Retain { .. }) if self.held.agreed.is_some() => Reply::Done { refused: Vec::new() },
            Ok(Command::Retain { before_ms }) => self.retain(before_ms),
            Ok(Command::Keep { for_ms }) if self.held.agreed.is_some() => {
                self.retain(State::kept_from(at_ms, for_ms))
            }
            Ok(Command::Expire { for_ms }) if self.held.agreed.is_some() => {
                let reply = self.retain(State::kept_from(at_ms, for_ms));
                self.expire_series(at_ms);
                reply
            }
            Ok(Command::Keep { .. } | Command::Expire { .. }) => Reply::Invalid,
            Ok(Command::Fed { source, after, upto, part }) => self.fed(source, after, upto, &part, at_ms),
            Err(_) => Reply::Invalid,
        };
        if reply != Reply::Invalid {
            let meta = &mut self.held.meta;
            meta.watermark_ms = at_ms;
            meta.chain = xxh3_64_with_seed(command, meta.chain ^ at_ms);
            self.changes.insert(row_key(META_ROW, 0), Some(to_bytes(&self.held.meta)));
        }
        to_bytes(&reply)
    }

    fn time_is_agreed(&mut self, at_ms: u64) {
        if self.held.agreed.is_some() {
            return;
        }
        let meta = &mut self.held.meta;
        let agreed = Agreed::new(at_ms, meta.next);
        // What one machine's clock left here is over; what it had forgotten early is gone for good.
        (meta.watermark_ms, meta.retained_ms) = (at_ms, 0);
        self.held.agreed = Some(agreed);
        self.changes.insert(row_key(AGREED_ROW, 0), Some(to_bytes(&agreed)));
        self.changes.insert(row_key(META_ROW, 0), Some(to_bytes(&self.held.meta)));
    }

    fn memory_is(&mut self, room: Room) {
        self.held.index.memory_is(room);
    }

    fn held_bytes(&self) -> u64 {
        self.held.index.held_bytes() as u64 + memory_of(&self.held.open, self.held.blocks.len())
    }

    fn prepare(&self, query: &[u8]) -> Prepared {
        let query = match postcard::from_bytes(query) {
            Ok(Query::Counts) => return Prepared::Answer(to_bytes(&self.held.meta.counts)),
            Ok(Query::Taken { source }) => return Prepared::Answer(to_bytes(&self.sources.at(&source))),
            Ok(query) => query,
            Err(error) => {
                // No bytes are no answer: the asker is told that the node failed.
                tracing::warn!(%error, "a query of MetricStream was not answered");
                return Prepared::Answer(Vec::new());
            }
        };
        // Only the list of series needs the counts, which every command changes.
        let totals = matches!(query, Query::Series { .. }).then(|| self.totals.clone());
        let picture = self.held.clone();
        Prepared::scan(move |stored, effort| {
            read::answer(&picture, &totals.unwrap_or_default(), query, stored, effort)
        })
    }

    fn take_changes(&mut self) -> Vec<RowChange> {
        self.held.fresh = SharedMap::default();
        for (first, waiting) in &mut self.open_rows {
            if let Some(columns) = waiting.take() {
                self.changes.insert(row_key(OPEN_ROW, *first), Some(columns.encode()));
            }
        }
        std::mem::take(&mut self.changes).into_iter().collect()
    }

    fn restore(&mut self, rows: &mut dyn Iterator<Item = Row>) -> Result<(), String> {
        let mut open = Vec::new();
        for (key, row) in rows {
            self.restore_row(&key, row, &mut open).map_err(|error| format!("row {key:?}: {error}"))?;
        }
        if !self.census.fits(&self.held.index) {
            return Err("definitions are missing".into());
        }
        self.restore_open(open)
    }

    fn hash(&self) -> u64 {
        let totals = self.totals.iter().enumerate().fold(0u64, |hash, (number, total)| {
            hash.wrapping_add(xxh3_64(&[number as u64, *total].map(u64::to_le_bytes).concat()))
        });
        let blocks = self.held.blocks.iter().fold(0u64, |hash, (first, head)| {
            let numbers = [*first, head.count, head.first_ms, head.last_ms].map(u64::to_le_bytes);
            hash.wrapping_add(xxh3_64(&numbers.concat()))
        });
        let (meta, sources) = (xxh3_64(&to_bytes(&self.held.meta)), self.sources.hash());
        let agreed = self.held.agreed.map_or(0, |agreed| xxh3_64(&to_bytes(&agreed)));
        let others = totals ^ blocks.rotate_left(21) ^ meta ^ sources ^ agreed ^ self.census.digest();
        xxh3_64_with_seed(&self.held.open.encode(), others)
    }
}
