//! A time that counts from the present differs between two runs, so it is rounded to half an hour. One that a request
//! extends, such as the end of a parking ticket, may have lost less than that.

use super::Masks;
use crate::state::shapes::as_a_time;
use crate::state::{Change, Location, Row, State};

/// An application may cut a time to its minute.
const PRECISION_S: f64 = 60.0;

/// A column of times that requests extend.
pub(crate) type Deadline = (Location, String);

impl Masks {
    /// The times in a column, the earliest first, each with its value.
    fn times(&self, state: &State, (location, column): &Deadline) -> Vec<(f64, String)> {
        let rows = state.flat(&location.table).filter(|(own, _)| own == location);
        let values = rows.filter_map(|(_, mut row)| row.remove(column));
        let mut times = Vec::from_iter(
            values.filter_map(|value| Some((as_a_time(value.trim_matches('"'), self.now_s)?, value))),
        );
        times.sort_by(|one, other| one.0.total_cmp(&other.0));
        times
    }

    /// The seconds by which the latest new time of a column is later in the second state, if the clocks cannot explain
    /// that. They differ by `skew_s` at most.
    pub(crate) fn extension(&self, deadline: &Deadline, states: [&State; 2], skew_s: f64) -> Option<f64> {
        let is_new =
            |(_, value): &(f64, String)| self.is_new(&deadline.0, &(deadline.1.clone(), value.clone()));
        let [earlier, later] = states.map(|state| self.times(state, deadline).into_iter().rfind(is_new));
        Some(later?.0 - earlier?.0).filter(|seconds| *seconds > skew_s + PRECISION_S)
    }

    /// Adds a change for each of the [`Masks::deadlines`] that differs by more than the clocks do, and has none yet.
    pub(crate) fn add_wrong_deadlines(&self, changes: &mut Vec<Change>, states: [&State; 2], skew_s: f64) {
        for deadline @ (location, column) in &self.deadlines {
            let is_masked = self.columns.get(location).is_some_and(|masks| masks.contains_key(column));
            let has_a_change = |change: &Change| {
                change.location == *location && (change.is_a_row() || change.columns().contains(column))
            };
            if is_masked
                || self.are_times_free
                || self.is_ignored(location, column)
                || changes.iter().any(has_a_change)
            {
                continue;
            }
            let [got, wanted] = states.map(|state| self.times(state, deadline));
            let mut pairs = got.iter().zip(&wanted).filter(|_| got.len() == wanted.len());
            let wrong = pairs.find(|(got, wanted)| (got.0 - wanted.0).abs() > skew_s + PRECISION_S);
            let row = |(_, value): &(f64, String)| Some(Row::from([(column.clone(), value.clone())]));
            changes.extend(wrong.map(|(got, wanted)| Change::new(location, row(got), row(wanted))));
        }
    }
}
