//! A partition's state machine.

use super::command::{CommandRef, MAX_HELD_BYTES, MAX_SERIES, Reply};
use super::query::{Page, Query};
use super::series::{Paged, RowKey, Series};
use columns::SharedMap;
use replica::StateMachine;
use replica::codec::to_bytes;
use replica::machine::{Prepared, Room, Row, RowChange};
use std::ops::Bound;
use std::sync::Arc;

/// What it costs to read a stored value, and to tell a series for a scrape, in nanoseconds.
const VALUE_NS: u64 = 5;
const EXPORT_NS: u64 = 5_000;

/// All series of a partition.
#[derive(Default)]
pub struct State {
    series: SharedMap<String, Arc<Series>>,
    /// Names of those that have changed since rows were taken, each once.
    changed: Vec<String>,
    /// What the series take in memory.
    held_bytes: usize,
    /// Times are the cluster's.
    agreed: bool,
    /// What takes more than that is refused.
    room: Room,
}

impl State {
    /// The series of that name, which may be new. One that a query looks at is copied first.
    fn series_mut(&mut self, name: &str) -> &mut Series {
        if !self.series.contains_key(name) {
            self.series.insert(name.to_owned(), Arc::default());
        }
        match self.series.get_mut(name) {
            Some(series) => Arc::make_mut(series),
            None => unreachable!("it was put there"),
        }
    }

    fn record(&mut self, name: &str, value: f64, at_ms: u64) -> Reply {
        if !value.is_finite() {
            return Reply::Invalid;
        }
        let is_full = self.held_bytes >= self.room.limit(MAX_HELD_BYTES);
        let (has_all_series, agreed) = (self.series.len() >= MAX_SERIES, self.agreed);
        // One look for a known name: every comparison on the way reads memory that lies somewhere else.
        let (before, series) = match self.series.get_mut(name) {
            // A known series goes on for as long as its values lie where others did.
            Some(series) if is_full && !series.has_room_for(value) => return Reply::TooManySeries,
            Some(series) => (series.held_bytes(name), Arc::make_mut(series)),
            None if is_full || has_all_series => return Reply::TooManySeries,
            None => (0, self.series_mut(name)),
        };
        let was_changed = series.is_changed();
        let number = series.record(value, at_ms, agreed);
        let after = series.held_bytes(name);
        self.held_bytes += after - before;
        if !was_changed {
            self.changed.push(name.to_owned());
        }
        Reply::Recorded(number)
    }
}

impl StateMachine for State {
    fn apply(&mut self, command: &[u8], at_ms: u64) -> Vec<u8> {
        let reply = match postcard::from_bytes(command) {
            Ok(CommandRef::Record { name, value }) => self.record(name, value, at_ms),
            Err(_) => Reply::Invalid,
        };
        to_bytes(&reply)
    }

    fn time_is_agreed(&mut self, _at_ms: u64) {
        self.agreed = true;
    }

    fn memory_is(&mut self, room: Room) {
        self.room = room;
    }

    fn held_bytes(&self) -> u64 {
        self.held_bytes as u64
    }

    fn prepare(&self, query: &[u8]) -> Prepared {
        match postcard::from_bytes(query) {
            Ok(Query::Values { name, after, limit }) => match self.series.get(&name) {
                None => Prepared::Answer(to_bytes(&None::<Page>)),
                Some(series) => match series.page(&name, after, limit) {
                    Paged::Here(page) => Prepared::Answer(to_bytes(&Some(page))),
                    Paged::Stored(page) => Prepared::lookup(move |stored, effort| {
                        effort.work(VALUE_NS * page.values())?;
                        Ok(to_bytes(&Some(page.read(stored)?)))
                    }),
                },
            },
            Ok(Query::Aggregate { name }) => {
                let series = self.series.get(&name);
                let mut answer = to_bytes(&series.map(|series| series.summary()));
                if series.is_some_and(|series| series.may_overstate()) {
                    answer.extend(to_bytes(&true));
                }
                Prepared::Answer(answer)
            }
            Ok(Query::Export { after, limit }) => {
                let series = self.series.clone();
                Prepared::scan(move |_, effort| {
                    let from = after.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
                    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
                    let mut all = Vec::new();
                    for (name, series) in series.from::<String>(from).take(limit) {
                        effort.work(EXPORT_NS)?;
                        all.push(series.export(name));
                    }
                    Ok(to_bytes(&all))
                })
            }
            Err(_) => Prepared::Answer(Vec::new()),
        }
    }

    fn take_changes(&mut self) -> Vec<RowChange> {
        let mut changed = std::mem::take(&mut self.changed);
        changed.sort_unstable();
        let rows =
            changed.iter().filter_map(|name| Some(Arc::make_mut(self.series.get_mut(name)?).take_rows(name)));
        rows.flatten().collect()
    }

    fn restore(&mut self, rows: &mut dyn Iterator<Item = Row>) -> Result<(), String> {
        for (key, row) in rows {
            match RowKey::parse(&key) {
                Some(RowKey::Summary(name)) => {
                    let series = self.series_mut(name);
                    series.restore_summary(&row).map_err(|error| format!("series {name:?}: {error}"))?;
                }
                Some(RowKey::Chunk(name, chunk)) => {
                    self.series_mut(name).restore_chunk(chunk, &row);
                }
                None => return Err(format!("unknown row {key:?}")),
            }
        }
        self.held_bytes = self.series.iter().map(|(name, series)| series.held_bytes(name)).sum();
        match self.series.iter().find(|(_, series)| !series.is_whole()) {
            Some((name, _)) => Err(format!("series {name:?} has lost values")),
            None => Ok(()),
        }
    }

    fn hash(&self) -> u64 {
        self.series.iter().fold(0, |hash: u64, (name, series)| hash.wrapping_add(series.hash(name)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raftmetrics::command::Command;
    use proptest::prelude::*;
    use replica::machine::RowMap;

    fn record(state: &mut State, name: &str, value: f64) -> Reply {
        let command = to_bytes(&Command::Record { name: name.into(), value });
        postcard::from_bytes(&state.apply(&command, 5)).unwrap()
    }

    fn values(state: &State, rows: &RowMap, after: u64, limit: u64) -> Option<Page> {
        let query = Query::Values { name: "m".into(), after, limit };
        postcard::from_bytes(&state.query(&to_bytes(&query), rows)).unwrap()
    }

    proptest! {
        /// Whatever the flushes and restarts, pages are slices of what was recorded.
        #[test]
        fn pages_are_slices(
            steps in proptest::collection::vec(0u8..12, 1..600),
            after in 0u64..700, limit in 0u64..700,
        ) {
            let (mut state, mut rows, mut expected) = (State::default(), RowMap::default(), Vec::new());
            for step in steps {
                match step {
                    0 => rows.write(state.take_changes()),
                    1 => {
                        rows.write(state.take_changes());
                        let (hash, held) = (state.hash(), state.held_bytes());
                        state = State::default();
                        state.restore(&mut rows.0.clone().into_iter()).unwrap();
                        prop_assert_eq!(state.hash(), hash);
                        prop_assert_eq!(state.held_bytes(), held);
                    }
                    _ => {
                        let value = expected.len() as f64 + 0.1;
                        prop_assert_eq!(record(&mut state, "m", value), Reply::Recorded(expected.len() as u64));
                        expected.push(value);
                    }
                }
            }
            let page = values(&state, &rows, after, limit).map(|page| page.values).unwrap_or_default();
            let slice: Vec<f64> = expected.iter().skip(after as usize).take(limit as usize).copied().collect();
            prop_assert_eq!(page, slice);
        }
    }

    #[test]
    fn rows_of_a_changed_series_are_taken_once_and_in_order() {
        let mut state = State::default();
        for _ in 0..2 {
            for name in ["b", "a", "b"] {
                record(&mut state, name, 1.0);
            }
            let keys = state.take_changes().into_iter().map(|(key, _)| key);
            let summaries: Vec<Vec<u8>> = keys.filter(|key| key.starts_with(b"s")).collect();
            assert_eq!(summaries, [b"sa".to_vec(), b"sb".to_vec()]);
            assert!(state.take_changes().is_empty());
        }
    }

    #[test]
    fn strange_bytes_are_answered() {
        let mut state = State::default();
        assert_eq!(postcard::from_bytes(&state.apply(b"\xff\xff", 0)), Ok(Reply::Invalid));
        assert_eq!(record(&mut state, "m", f64::NAN), Reply::Invalid);
        assert!(state.query(b"\xff", &RowMap::default()).is_empty());
    }

    #[test]
    fn what_takes_more_memory_than_there_is_is_refused() {
        let mut state = State::default();
        record(&mut state, "m", 1.0);
        let before = state.held_bytes();
        record(&mut state, "m", 1.0);
        assert_eq!(state.held_bytes(), before);
        record(&mut state, "m", 1e9);
        assert!(state.held_bytes() > before, "values of all magnitudes take more than one");
        state.held_bytes = MAX_HELD_BYTES;
        assert_eq!(record(&mut state, "older", 1.0), Reply::Recorded(0), "older logs count series only");
        state.memory_is(Room::Bounded);
        assert_eq!(record(&mut state, "new", 1.0), Reply::TooManySeries);
        assert_eq!(record(&mut state, "m", 1e-9), Reply::TooManySeries);
        assert_eq!(record(&mut state, "m", 1.0), Reply::Recorded(3));
        state.held_bytes = 1_000;
        state.memory_is(Room::Full);
        assert_eq!(record(&mut state, "new", 1.0), Reply::TooManySeries, "a node has no memory left");
        assert_eq!(record(&mut state, "m", 1.0), Reply::Recorded(4));
    }

    #[test]
    fn a_missing_chunk_is_noticed() {
        let (mut state, mut rows) = (State::default(), RowMap::default());
        for i in 0..300 {
            record(&mut state, "m", f64::from(i));
        }
        rows.write(state.take_changes());
        rows.0.pop_last();
        assert!(State::default().restore(&mut rows.0.into_iter()).is_err());
    }
}
