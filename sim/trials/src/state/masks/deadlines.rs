//! A time that counts from the present differs between two runs, so it is rounded to half an hour. One that a request
//! extends, such as the end of a parking ticket, may have lost less than that.

use super::Masks;
use crate::state::shapes::as_a_time;
use crate::state::{Change, Location, Row, Shape, State};
use std::collections::BTreeMap;

/// An application may cut a time to its minute.
const MINUTE_S: f64 = 60.0;

/// A column of times that requests extend.
pub(crate) type Deadline = (Location, String);

pub(crate) fn precision_s(time_s: f64) -> f64 {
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

    /// The latest time that a state has in a column, and did not have before the step.
    pub(crate) fn new_time_s(&self, deadline @ (location, column): &Deadline, state: &State) -> Option<f64> {
        let is_new = |(_, value): &(f64, String)| self.is_new(location, &(column.clone(), value.clone()));
        self.times(state, deadline).into_iter().rfind(is_new).map(|(time_s, _)| time_s)
    }

    /// Those times of a state that are masked, and lie in the future.
    pub(crate) fn future_times_s(&self, state: &State) -> BTreeMap<Deadline, f64> {
        let masked =
            self.nominees(state).into_keys().filter(|it| it.2 == Shape::Time && !self.exact.contains(it));
        let with_its_time = |deadline: Deadline| Some((self.new_time_s(&deadline, state)?, deadline));
        let times = masked.filter_map(|(location, column, _)| with_its_time((location, column)));
        times.filter(|(time_s, _)| *time_s > self.now_s).map(|(time_s, it)| (it, time_s)).collect()
    }

    /// The present, and the times in a column before the step.
    pub(crate) fn starts_s(&self, (location, column): &Deadline) -> impl Iterator<Item = f64> {
        let old = self.old.get(location).into_iter().flatten().filter(move |(own, _)| own == column);
        old.filter_map(|(_, value)| as_a_time(value.trim_matches('"'), self.now_s)).chain([self.now_s])
    }

    /// From two equal runs, whose clocks differ by `skew_s` at most. A time on which they disagree has a random part.
    pub(crate) fn check_the_deadlines(&mut self, states: [&State; 2], skew_s: f64) {
        let mut wrong = Vec::new();
        self.add_wrong_deadlines(&mut wrong, states, skew_s);
        self.deadlines.retain(|(location, column)| {
            wrong.iter().all(|change| change.location != *location || !change.columns().contains(column))
        });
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
