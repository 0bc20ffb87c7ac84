//! Points as they lie there, in columns, for whoever wants all of them: a block, or what is open.

use super::columns::Columns;
use super::command::{Definition, Kind, MAX_SERIES};
use super::query::Slice;
use super::state::Picture;
use replica::machine::{Effort, Stopped, Stored};
use std::borrow::Cow;
use std::ops::Bound;

/// Bytes of definitions in one answer, roughly.
const MAX_DEFINITION_BYTES: usize = 1 << 20;
/// What stands for a series that was forgotten: copies count series to number them. None of its points is
/// kept.
pub(super) static FORGOTTEN: Definition =
    Definition { kind: Kind::Gauge, name: String::new(), tags: Vec::new() };

impl Picture {
    /// The points from number `from` on that lie together, as far as they belong to series that the asker
    /// knows, which are those below `known`, or is told of.
    pub(super) fn slice(
        &self,
        from: u64,
        known: u32,
        stored: &dyn Stored,
        effort: &Effort<'_>,
    ) -> Result<Slice, Stopped> {
        let before = self.blocks.floor(&from);
        let before = before.filter(|(first, head)| **first + head.count > from);
        let after = || self.blocks.from(Bound::Included(&from)).next();
        let block = before.or_else(after).map(|(first, _)| *first);
        let (first, block) = match block {
            Some(first) => (first, self.block(first, stored, effort)?),
            None => (self.meta.sealed, Cow::Borrowed(&*self.open)),
        };
        let series = self.definitions(known);
        let reach = known.saturating_add(series.len() as u32);
        let start = first.max(from);
        let skip = usize::try_from(start - first).unwrap_or(usize::MAX);
        let (mut columns, mut members) = (Columns::default(), Vec::new());
        let points = block.points().skip(skip).take_while(|point| point.series < reach);
        for (place, point) in (0u32..).zip(points) {
            let mut bits = point.bits;
            if self.index.is_set(point.series) {
                members.push(place);
                let member = usize::try_from(bits).ok().and_then(|bits| block.members.get(bits));
                bits = columns.members.len() as u64;
                columns.members.push(member.cloned().unwrap_or_default());
            }
            columns.series.push(point.series);
            columns.times.push(point.at_ms);
            columns.bits.push(bits);
        }
        Ok(Slice {
            start,
            columns: columns.encode(),
            members,
            series,
            end: self.meta.next,
            retained_ms: self.floor_ms(),
            kept: self.blocks.first().map_or(self.meta.sealed, |(first, _)| *first),
        })
    }

    /// Definitions from number `from` on, at least one if there is one.
    fn definitions(&self, from: u32) -> Vec<Definition> {
        let mut bytes = 0;
        (from..self.index.next_number())
            .take(MAX_SERIES)
            .map(|number| self.index.definition(number).unwrap_or(&FORGOTTEN))
            .take_while(|definition| {
                let room = bytes < MAX_DEFINITION_BYTES;
                let tags = definition.tags.iter().map(|(key, value)| key.len() + value.len());
                bytes += definition.name.len() + tags.sum::<usize>();
                room
            })
            .cloned()
            .collect()
    }
}
