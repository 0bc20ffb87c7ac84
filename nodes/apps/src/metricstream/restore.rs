//! A partition's state back from its rows, which come in the order of their keys. Of blocks only the heads
//! are read.

use super::columns::Columns;
use super::state::{AGREED_ROW, BLOCK_ROW, DEFINITION_ROW, META_ROW, OPEN_ROW, ROLLUP_ROW, SOURCE_ROW};
use super::state::{CENSUS_ROW, Picture, State, TOTALS, TOTALS_ROW};
use std::sync::Arc;

impl State {
    pub(super) fn restore_row(
        &mut self,
        key: &[u8],
        row: Vec<u8>,
        open: &mut Vec<Columns>,
    ) -> Result<(), String> {
        let number = key.get(1..).and_then(|rest| rest.try_into().ok()).map(u64::from_be_bytes);
        let number = number.ok_or("a key of the wrong length")?;
        let broken = |error: postcard::Error| error.to_string();
        match key.first().copied() {
            Some(BLOCK_ROW) => drop(self.held.blocks.insert(number, Columns::decode_head(&row)?)),
            Some(CENSUS_ROW) => {
                self.census = postcard::from_bytes(&row).map_err(broken)?;
                self.held.index.skip_to(self.census.next);
            }
            Some(DEFINITION_ROW) => {
                let definition = postcard::from_bytes(&row).map_err(broken)?;
                let number = u32::try_from(number).map_err(|error| error.to_string())?;
                if !self.held.index.restore(number, definition) {
                    return Err("definitions before it are missing".into());
                }
                self.known.push(&row);
                Arc::make_mut(&mut self.totals).push(0);
            }
            Some(META_ROW) => self.held.meta = postcard::from_bytes(&row).map_err(broken)?,
            Some(OPEN_ROW) => {
                self.open_rows.push((number, None));
                open.push(Columns::decode(&row)?);
            }
            Some(TOTALS_ROW) => {
                let totals: Vec<u64> = postcard::from_bytes(&row).map_err(broken)?;
                let start = usize::try_from(number).unwrap_or(usize::MAX).saturating_mul(TOTALS);
                let all = Arc::make_mut(&mut self.totals);
                let places = all.get_mut(start..start.saturating_add(totals.len()));
                places.ok_or("more totals than series")?.copy_from_slice(&totals);
            }
            Some(ROLLUP_ROW) => {}
            Some(SOURCE_ROW) => self.sources.restore(number, &row)?,
            Some(AGREED_ROW) => self.held.agreed = Some(postcard::from_bytes(&row).map_err(broken)?),
            _ => return Err("an unknown kind".into()),
        }
        Ok(())
    }

    /// Takes the open points back, whose totals no row holds yet.
    pub(super) fn restore_open(&mut self, rows: Vec<Columns>) -> Result<(), String> {
        let Picture { index, open, blocks, meta, .. } = &mut self.held;
        let (begin, open) = (meta.sealed, Arc::make_mut(open));
        let totals = Arc::make_mut(&mut self.totals);
        self.stale_totals.resize(totals.len().div_ceil(TOTALS), false);
        for (columns, (first, _)) in rows.into_iter().zip(&self.open_rows) {
            if begin.checked_add(open.len() as u64) != Some(*first) {
                return Err("open points are missing".into());
            }
            for series in &columns.series {
                let place = index.place(*series).ok_or("a point of no series")?;
                totals[place] = totals[place].saturating_add(1);
                self.stale_totals[place / TOTALS] = true;
            }
            open.append(columns, |series| index.is_set(series));
        }
        if begin.checked_add(open.len() as u64) != Some(meta.next) {
            return Err("open points are missing".into());
        }
        if blocks.last().is_some_and(|(first, head)| first.saturating_add(head.count) > begin) {
            return Err("a block and open points at once".into());
        }
        Ok(())
    }
}
