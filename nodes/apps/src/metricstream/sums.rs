//! Points summed up by group and step.
//!
//! What a block sums up to lies beside it in panes of ten seconds. They are taken instead of the points wherever
//! the answer is the same and they are less work: steps of whole panes, and a time span that cuts through no pane of
//! the block. Those with quantiles are kept of blocks with many points in each pane.

use super::accumulator::Accumulator;
use super::columns::{Columns, Head};
use super::command::Kind;
use super::index::Index;
use super::query::{MAX_ANSWER_BYTES, MAX_CELLS, Sum, Sums};
use super::read::{DECODE_NS, LOOK_NS, MAX_READ_BLOCKS, row};
use super::rollup::{self, PANE_MS, Panes};
use super::state::{Picture, ROLLUP_ROW, WITH_QUANTILES, row_key};
use replica::machine::{Effort, Stopped, Stored};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// Blocks that one answer covers, if panes are enough for most of them.
const MAX_SUMMED_BLOCKS: usize = 512;

/// What things cost, in nanoseconds: to add a point up with and without quantiles; to put a series into its
/// group; to decode and merge a pane without and with them.
const ADD_NS: u64 = 10;
const QUANTILE_NS: u64 = 30;
const SERIES_NS: u64 = 1_000;
const PANE_NS: u64 = 500;
const QUANTILE_PANE_NS: u64 = 1_500;
/// Series between two looks at the clock.
const SERIES_AT_ONCE: usize = 256;

/// What sums belong to: a kind and tags.
type Group = (Kind, Vec<(String, String)>);

/// Which group the points of a series belong to, by its place; none of those that were not selected.
struct Groups {
    of: Vec<Option<u32>>,
    groups: Vec<Group>,
}

impl Picture {
    fn groups(&self, sum: &Sum, effort: &Effort<'_>) -> Result<Groups, Stopped> {
        let mut groups = Groups { of: vec![None; self.index.len()], groups: Vec::new() };
        let mut known = BTreeMap::new();
        // However many tags were named: each series has few, and looks up its own.
        let by: Option<BTreeSet<&str>> = sum.by.as_ref().map(|by| by.iter().map(String::as_str).collect());
        for (place, number) in (1..).zip(self.index.select(&sum.select)) {
            if place % SERIES_AT_ONCE == 0 {
                effort.work(SERIES_NS * SERIES_AT_ONCE as u64)?;
            }
            let Some(definition) = self.index.definition(number) else { continue };
            let mut tags = definition.tags.clone();
            if let Some(by) = &by {
                tags.retain(|(key, _)| by.contains(key.as_str()));
            }
            let group = (definition.kind, tags);
            let next = groups.groups.len() as u32;
            let place = *known.entry(group.clone()).or_insert(next);
            if place == next {
                groups.groups.push(group);
            }
            if let Some(series) = self.index.place(number) {
                groups.of[series] = Some(place);
            }
        }
        Ok(groups)
    }

    /// Points summed up; `None` if there are too many steps.
    pub(super) fn sums(
        &self,
        sum: &Sum,
        stored: &dyn Stored,
        effort: &Effort<'_>,
    ) -> Result<Option<Sums>, Stopped> {
        let from_ms = sum.select.from_ms.max(self.floor_ms());
        let mut cells = Cells::new(sum, &self.index, from_ms, self.groups(sum, effort)?);
        let (blocks, mut next) = self.blocks_of(&sum.select, sum.from, MAX_SUMMED_BLOCKS);
        let mut read = 0;
        for first in blocks {
            if read == MAX_READ_BLOCKS {
                next = Some(first);
                break;
            }
            if let Some(panes) = self.panes_for(first, &cells, stored)? {
                cells.add_panes(&panes, effort)?;
            } else {
                cells.add_points(&*self.block(first, stored, effort)?, first, effort)?;
                read += 1;
            }
            if cells.are_too_many() {
                return Ok(None);
            }
        }
        if next.is_none() {
            cells.add_points(&self.open, self.meta.sealed, effort)?;
        }
        Ok(cells.into_sums(next, self.meta.watermark_ms))
    }

    /// The panes of a sealed block, if they are asked for, or do instead of its points and are less work.
    fn panes_for(
        &self,
        first: u64,
        cells: &Cells<'_>,
        stored: &dyn Stored,
    ) -> Result<Option<Cow<'_, Panes>>, Stopped> {
        let head = self.blocks.get(&first);
        let asked = cells.sum.rolled_up;
        if !asked && !head.is_some_and(|head| cells.panes_do(head)) {
            return Ok(None);
        }
        let points = head.map_or(0, |head| head.count);
        let are_less_work =
            |panes: usize| asked || panes as u64 * PANE_NS <= points * (DECODE_NS + LOOK_NS + ADD_NS);
        let with = cells.sum.need.quantiles && !asked;
        if let Some(sealed) = self.fresh.get(&first) {
            // Its points are at hand.
            let panes = Some(&sealed.panes).filter(|panes| !with && are_less_work(panes.len()));
            return Ok(panes.map(Cow::Borrowed));
        }
        let row = match with {
            true => stored.value(&row_key(ROLLUP_ROW, first | WITH_QUANTILES))?,
            false => Some(row(&row_key(ROLLUP_ROW, first), stored)?),
        };
        let Some(row) = row else { return Ok(None) };
        let broken = |error: postcard::Error| error.to_string();
        // A list begins with its length.
        let (count, _) = postcard::take_from_bytes(&row).map_err(broken)?;
        let panes = || postcard::from_bytes(&row).map(Cow::Owned).map_err(broken);
        Ok(if are_less_work(count) { Some(panes()?) } else { None })
    }
}

/// Sums by group and step, as they come together.
struct Cells<'a> {
    sum: &'a Sum,
    index: &'a Index,
    /// Older points are not wanted, or no longer kept.
    from_ms: u64,
    of: Vec<Option<u32>>,
    groups: Vec<Group>,
    /// Where the sum of a group and a step lies.
    places: BTreeMap<(u32, u64), usize>,
    sums: Vec<Accumulator>,
    /// Step and place of the sum that each group needed last: points that follow each other are mostly near.
    latest: Vec<Option<(u64, usize)>>,
}

impl<'a> Cells<'a> {
    fn new(sum: &'a Sum, index: &'a Index, from_ms: u64, groups: Groups) -> Self {
        let Groups { of, groups } = groups;
        let latest = vec![None; groups.len()];
        Cells { sum, index, from_ms, of, groups, places: BTreeMap::new(), sums: Vec::new(), latest }
    }

    /// True if the panes of a block give what its points give.
    fn panes_do(&self, block: &Head) -> bool {
        let to_ms = self.sum.select.to_ms;
        let whole_steps = self.sum.step_ms.is_multiple_of(PANE_MS);
        let from_cuts_none = block.first_ms >= self.from_ms || self.from_ms.is_multiple_of(PANE_MS);
        let to_cuts_none = block.last_ms < to_ms || to_ms.is_multiple_of(PANE_MS);
        whole_steps && from_cuts_none && to_cuts_none
    }

    fn step(&self, at_ms: u64) -> u64 {
        let Sum { step_ms, select, .. } = self.sum;
        if *step_ms == 0 { select.from_ms } else { at_ms - at_ms % step_ms }
    }

    fn group_of(&self, series: u32, at_ms: u64) -> Option<u32> {
        let inside = at_ms >= self.from_ms && at_ms < self.sum.select.to_ms;
        self.of.get(self.index.place(series)?).copied().flatten().filter(|_| inside)
    }

    fn cell(&mut self, group: u32, at_ms: u64) -> &mut Accumulator {
        let latest = &mut self.latest[group as usize];
        if let Some((step, place)) = *latest
            && (self.sum.step_ms == 0 || at_ms.wrapping_sub(step) < self.sum.step_ms)
        {
            return &mut self.sums[place];
        }
        let (step, need) = (self.step(at_ms), self.sum.need);
        let place = *self.places.entry((group, step)).or_insert_with(|| {
            self.sums.push(Accumulator::new(need));
            self.sums.len() - 1
        });
        self.latest[group as usize] = Some((step, place));
        &mut self.sums[place]
    }

    fn add_points(&mut self, block: &Columns, first: u64, effort: &Effort<'_>) -> Result<(), Stopped> {
        let mut added = 0;
        for (number, point) in (first..).zip(block.points()) {
            // Whoever is asked for the rest may be behind: what is open here is in a block that was summed up.
            if number < self.sum.from {
                continue;
            }
            let Some(group) = self.group_of(point.series, point.at_ms) else { continue };
            let is_set = self.groups[group as usize].0 == Kind::Set;
            rollup::add(self.cell(group, point.at_ms), block, number, point, is_set);
            added += 1;
            if self.sums.len() > MAX_CELLS {
                break;
            }
        }
        let each_ns = if self.sum.need.quantiles { QUANTILE_NS } else { ADD_NS };
        effort.work(LOOK_NS * block.len() as u64 + each_ns * added)
    }

    fn add_panes(&mut self, panes: &Panes, effort: &Effort<'_>) -> Result<(), Stopped> {
        let each_ns = if self.sum.need.quantiles { QUANTILE_PANE_NS } else { PANE_NS };
        effort.work(each_ns * panes.len() as u64)?;
        for (series, at_ms, pane) in panes.iter() {
            let (series, at_ms) = (*series, *at_ms);
            // What is asked for are panes that lie within the time span, or points that do: then the first pane may
            // begin before them.
            let cut = !self.sum.rolled_up && at_ms.saturating_add(PANE_MS) > self.from_ms;
            let begin = if cut { self.from_ms.max(at_ms) } else { at_ms };
            let Some(group) = self.group_of(series, begin) else { continue };
            let merged = self.cell(group, at_ms).merge_stored(pane);
            merged.ok_or_else(|| "a pane that makes no sense".to_owned())?;
        }
        Ok(())
    }

    fn are_too_many(&self) -> bool {
        let bytes = || self.sums.iter().map(Accumulator::bytes).sum::<usize>();
        self.sums.len() > MAX_CELLS || bytes() > MAX_ANSWER_BYTES
    }

    /// `None` if there are too many. Groups without a cell are left out.
    fn into_sums(self, next: Option<u64>, watermark_ms: u64) -> Option<Sums> {
        if self.are_too_many() {
            return None;
        }
        let (mut groups, mut bytes) = (Vec::new(), 0);
        let mut all: Vec<Option<Group>> = self.groups.into_iter().map(Some).collect();
        let mut cells = Vec::with_capacity(self.sums.len());
        // Those of a group come together.
        for ((group, at), place) in self.places {
            if let Some(group) = all.get_mut(group as usize).and_then(Option::take) {
                bytes += group.1.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>();
                groups.push(group);
            }
            cells.push((groups.len() as u32 - 1, at, self.sums[place].to_stored()));
        }
        let fits = bytes <= MAX_ANSWER_BYTES;
        fits.then_some(Sums { groups, cells, next, watermark_ms })
    }
}
