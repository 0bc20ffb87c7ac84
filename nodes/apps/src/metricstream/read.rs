//! Answers to questions: over the blocks on the disk, and over what is open.
//!
//! A question is answered beside the driver, on a [`Picture`] of the state. Others wait for their turn: one
//! answer reads [`MAX_READ_BLOCKS`] blocks at most, holds [`MAX_ANSWER_BYTES`] roughly, and says where to go on.

use super::columns::Columns;
use super::command::Definition;
use super::query::{Listed, MAX_ANSWER_BYTES, Points, Query, Select, Value};
use super::state::{BLOCK_ROW, Picture, row_key};
use replica::codec::to_bytes;
use replica::machine::{Effort, Stopped, Stored};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Bound;

/// Blocks that one answer reads.
pub(super) const MAX_READ_BLOCKS: usize = 32;

/// What things cost, in nanoseconds: to decode a point, to look at one, to name a series.
pub(super) const DECODE_NS: u64 = 15;
pub(super) const LOOK_NS: u64 = 5;
const SERIES_NS: u64 = 1_000;

/// Works an answer out.
pub(super) fn answer(
    picture: &Picture,
    totals: &[u64],
    query: Query,
    stored: &dyn Stored,
    effort: &Effort<'_>,
) -> Result<Vec<u8>, Stopped> {
    Ok(match query {
        Query::Series { select, from, limit } => {
            to_bytes(&picture.listed(totals, &select, from, limit, effort)?)
        }
        Query::Points { select, from, limit } => {
            to_bytes(&picture.points(&select, from, limit, stored, effort)?)
        }
        Query::Slice { from, series } => to_bytes(&picture.slice(from, series, stored, effort)?),
        Query::Sums(sum) => to_bytes(&picture.sums(&sum, stored, effort)?),
        // The state has these at hand.
        Query::Counts | Query::Taken { .. } => Vec::new(),
    })
}

fn bytes_of(definition: &Definition) -> usize {
    let tags = definition.tags.iter().map(|(key, value)| key.len() + value.len());
    definition.name.len() + tags.sum::<usize>()
}

/// A row that must be there.
pub(super) fn row(key: &[u8], stored: &dyn Stored) -> Result<Vec<u8>, String> {
    stored.value(key)?.ok_or_else(|| format!("row {key:?} is missing"))
}

impl Picture {
    /// Series that are selected, from number `from` on.
    fn listed(
        &self,
        totals: &[u64],
        select: &Select,
        from: u32,
        limit: u64,
        effort: &Effort<'_>,
    ) -> Result<Vec<Listed>, Stopped> {
        let numbers = self.index.select(select);
        effort.work(LOOK_NS * numbers.len() as u64)?;
        let listed = numbers.into_iter().filter(|number| *number >= from).filter_map(|number| {
            let definition = self.index.definition(number)?.clone();
            let count = totals.get(self.index.place(number)?).copied().unwrap_or(0);
            // A series has its number even if all of its points were refused for their times.
            (count > 0).then_some(Listed { number, definition, count })
        });
        let listed: Vec<Listed> = listed.take(usize::try_from(limit).unwrap_or(usize::MAX)).collect();
        effort.work(SERIES_NS * listed.len() as u64)?;
        Ok(listed)
    }

    /// A sealed block.
    pub(super) fn block(
        &self,
        first: u64,
        stored: &dyn Stored,
        effort: &Effort<'_>,
    ) -> Result<Cow<'_, Columns>, Stopped> {
        let count = self.blocks.get(&first).map_or(0, |head| head.count);
        effort.work(DECODE_NS * count)?;
        match self.fresh.get(&first) {
            Some(sealed) => Ok(Cow::Borrowed(&sealed.block)),
            None => Ok(Cow::Owned(Columns::decode(&row(&row_key(BLOCK_ROW, first), stored)?)?)),
        }
    }

    /// First points of the blocks from `from` on that may hold such times, `most` of them, and where to go on after
    /// them.
    pub(super) fn blocks_of(&self, select: &Select, from: u64, most: usize) -> (Vec<u64>, Option<u64>) {
        let from_ms = select.from_ms.max(self.floor_ms());
        let overlaps = |first_ms: u64, last_ms: u64| first_ms < select.to_ms && last_ms >= from_ms;
        let blocks = self.blocks.from(Bound::Included(&from));
        let blocks = blocks.filter(|(_, head)| overlaps(head.first_ms, head.last_ms));
        let mut found: Vec<u64> = blocks.map(|(first, _)| *first).take(most + 1).collect();
        let next = if found.len() > most { found.pop() } else { None };
        (found, next)
    }

    /// Points that are selected, from number `from` on.
    fn points(
        &self,
        select: &Select,
        from: u64,
        limit: u64,
        stored: &dyn Stored,
        effort: &Effort<'_>,
    ) -> Result<Points, Stopped> {
        let mut selected = vec![false; self.index.len()];
        for place in self.index.select(select).into_iter().filter_map(|number| self.index.place(number)) {
            selected[place] = true;
        }
        let mut answer = Points { end: self.meta.next, retained_ms: self.floor_ms(), ..Points::default() };
        let from_ms = select.from_ms.max(self.floor_ms());
        let limit = usize::try_from(limit).unwrap_or(usize::MAX);
        // The block that holds `from` begins before it.
        let start = self.blocks.floor(&from).map_or(from, |(first, _)| *first);
        let (mut appearing, mut bytes, mut full) = (BTreeSet::new(), 0, false);
        let (blocks, mut next) = self.blocks_of(select, start, MAX_READ_BLOCKS);
        let open = if next.is_none() { Some(self.meta.sealed) } else { None };
        for first in blocks.into_iter().chain(open) {
            if answer.points.len() >= limit && next.is_some() {
                // There is more anyway. It goes on here: `next` still leaves out the blocks from here on.
                next = Some(first.max(from));
                break;
            }
            let block = if open == Some(first) {
                Cow::Borrowed(&*self.open)
            } else {
                self.block(first, stored, effort)?
            };
            effort.work(LOOK_NS * block.len() as u64)?;
            for (number, point) in (first..).zip(block.points()) {
                let inside = number >= from && point.at_ms >= from_ms && point.at_ms < select.to_ms;
                if !inside || !self.index.place(point.series).is_some_and(|place| selected[place]) {
                    continue;
                }
                if answer.points.len() >= limit || bytes > MAX_ANSWER_BYTES {
                    (next, full) = (Some(number), true);
                    break;
                }
                if appearing.insert(point.series) {
                    bytes += self.index.definition(point.series).map_or(0, bytes_of);
                }
                let value = if self.index.is_set(point.series) {
                    let place = usize::try_from(point.bits).unwrap_or(usize::MAX);
                    Value::Member(block.members.get(place).cloned().unwrap_or_default())
                } else {
                    Value::Number(f64::from_bits(point.bits))
                };
                answer.points.push((number, point.series, point.at_ms, value));
            }
            if full {
                break;
            }
        }
        answer.next = next;
        let definitions = appearing.into_iter().map(|n| Some((n, self.index.definition(n)?.clone())));
        answer.series = definitions.flatten().collect();
        Ok(answer)
    }
}
