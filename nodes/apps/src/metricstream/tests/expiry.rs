//! Series go when their points have, and make room for others.

use super::super::query::Listed;
use super::ages::restarted;
use super::*;

const HOUR: u64 = 3_600_000;
const DONE: Reply = Reply::Done { refused: Vec::new() };

/// Keeps points for an hour, with the bytes that logs hold.
fn expire(state: &mut State, at_ms: u64) {
    assert_eq!(state.apply(&to_bytes(&(5_u8, HOUR)), at_ms), to_bytes(&DONE));
}

/// A member for each of these sets.
fn members(sets: std::ops::Range<usize>) -> String {
    let metric = |n: usize| format!(r#"{{"name":"u","type":"set","value":"m{n}","tags":{{"n":"{n}"}}}}"#);
    format!(r#"{{"metrics":[{}]}}"#, sets.map(metric).collect::<Vec<_>>().join(","))
}

fn listed(state: &State) -> Vec<(u32, u64)> {
    let select = Select { name: Some("u".into()), ..everything() };
    let all: Vec<Listed> = ask(state, &RowMap::default(), &Query::Series { select, from: 0, limit: 9 });
    all.iter().map(|series| (series.number, series.count)).collect()
}

#[test]
fn a_full_partition_takes_new_series_after_its_retention() {
    let (mut state, mut rows) = (State::default(), RowMap::default());
    state.time_is_agreed(HOUR);
    for first in (0..MAX_SERIES).step_by(5_000) {
        assert_eq!(ingest(&mut state, &members(first..first + 5_000), HOUR), DONE);
    }
    let new = members(MAX_SERIES..MAX_SERIES + 1);
    for at_ms in [HOUR, 2 * HOUR] {
        expire(&mut state, at_ms);
        assert_ne!(ingest(&mut state, &new, at_ms), DONE, "their points are kept");
    }
    rows.write(state.take_changes());
    (0..5).for_each(|_| expire(&mut state, 3 * HOUR));
    assert_eq!(state.held_bytes(), 0);
    state = restarted(&mut state, &mut rows, BLOCK);
    assert_eq!(ingest(&mut state, &new, 3 * HOUR), DONE);
    assert_eq!(listed(&state), [(MAX_SERIES as u32, 1)], "no number is used twice");
}

#[test]
fn other_series_stay_as_they_are_whatever_the_blocks_and_restarts() {
    for block in [1, 2, 4, 100] {
        let run = |restarts: bool| {
            let (mut state, mut rows) = (State::new(block), RowMap::default());
            state.time_is_agreed(HOUR);
            for (sets, hour) in [(0..2, 1), (2..4, 1), (1..2, 3), (0..2, 3)] {
                assert_eq!(ingest(&mut state, &members(sets), hour * HOUR), DONE);
                expire(&mut state, hour * HOUR);
                if restarts {
                    state = restarted(&mut state, &mut rows, block);
                }
            }
            rows.write(state.take_changes());
            assert_eq!(listed(&state), [(1, 3), (4, 1)], "blocks of {block}");
            let points = all_points(&state, &rows);
            assert!(points.iter().map(|point| point.1).eq([1, 4, 1]), "{points:?}");
            assert!(all_slices(&state, &rows).0.ends_with(&points), "a copy gets past the gaps");
            for rolled_up in [false, true] {
                assert!(sums(&state, &rows, PANE_MS, rolled_up).values().map(|sum| sum.count).eq([2, 1]));
            }
            rows.0
        };
        assert_eq!(run(false), run(true));
    }
}

#[test]
fn a_point_in_the_future_keeps_its_series() {
    let mut state = State::default();
    state.time_is_agreed(HOUR);
    ingest(&mut state, r#"{"metrics":[{"name":"u","value":1,"timestamp":7200000}]}"#, HOUR);
    for (hour, count) in [(1, 1), (3, 1), (4, 0)] {
        expire(&mut state, hour * HOUR);
        assert_eq!(listed(&state).len(), count, "in hour {hour}");
    }
}
