//! A time that counts from the present differs between two runs, so it is rounded to half an hour. One that a request
//! extends, such as the end of a parking ticket, may have lost less than that.

use super::Masks;
use crate::state::shapes::as_a_time;
use crate::state::{Change, Location, Row, State};

/// An application may cut a time to its minute.
const MINUTE_S: f64 = 60.0;

/// A column of times that requests extend.
pub(crate) type Deadline = (Location, String);

fn precision_s(time_s: f64) -> f64 {
    if time_s % MINUTE_S == 0.0 { MINUTE_S } else { 1.0 }
}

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

    /// From the states after one request and after two, whose clocks differ by `skew_s` at most. The second has to add what
    /// the first has added to the present or to an old time, which it would not if a part of the time were random.
    pub(crate) fn is_extended(&self, deadline: &Deadline, states: [&State; 2], skew_s: f64) -> bool {
        let (location, column) = deadline;
        let is_new = |(_, value): &(f64, String)| self.is_new(location, &(column.clone(), value.clone()));
        let latest = states.map(|state| self.times(state, deadline).into_iter().rfind(is_new));
        let [Some((once_s, _)), Some((twice_s, _))] = latest else { return false };
        let (added_s, slack_s) = (twice_s - once_s, skew_s + precision_s(once_s));
        let old = self.old.get(location).into_iter().flatten().filter(|(own, _)| own == column);
        let mut starts =
            old.filter_map(|(_, value)| as_a_time(value.trim_matches('"'), self.now_s)).chain([self.now_s]);
        added_s > slack_s && starts.any(|start_s| (once_s - start_s - added_s).abs() <= slack_s)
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
            let wrong = pairs.find(|(got, wanted)| (got.0 - wanted.0).abs() > skew_s + precision_s(wanted.0));
            let row = |(_, value): &(f64, String)| Some(Row::from([(column.clone(), value.clone())]));
            changes.extend(wrong.map(|(got, wanted)| Change::new(location, row(got), row(wanted))));
        }
    }
}
