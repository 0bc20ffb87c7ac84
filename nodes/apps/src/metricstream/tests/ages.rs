//! What is too old, too far in the future, or was stamped by a clock that was wrong.

use super::super::query::Listed;
use super::*;
use replica::codec::to_bytes;

/// A batch of points of series `a` with these times.
fn dated(times: impl IntoIterator<Item = u64>) -> String {
    let metric = |at: u64| format!(r#"{{"name":"a","value":1,"timestamp":{at}}}"#);
    format!(r#"{{"metrics":[{}]}}"#, times.into_iter().map(metric).collect::<Vec<_>>().join(","))
}

fn keep(state: &mut State, for_ms: u64, at_ms: u64) -> Reply {
    postcard::from_bytes(&state.apply(&to_bytes(&Command::Keep { for_ms }), at_ms)).unwrap()
}

fn times(state: &State, rows: &RowMap) -> Vec<u64> {
    all_points(state, rows).into_iter().map(|point| point.2).collect()
}

/// Written down and started again, with and without the changes that wait.
pub(super) fn restarted(state: &mut State, rows: &mut RowMap, block: usize) -> State {
    rows.write(state.take_changes());
    let mut again = State::new(block);
    again.restore(&mut rows.0.clone().into_iter()).unwrap();
    again.time_is_agreed(u64::MAX);
    assert_eq!(again.hash(), state.hash());
    again
}

const HOUR: u64 = 3_600_000;

#[test]
fn times_too_far_away_are_refused_and_all_replicas_agree() {
    let mut state = State::default();
    let now = 1_000 * HOUR;
    let done = Reply::Done { refused: Vec::new() };
    // Before the log has the cluster's time, everything is taken, as ever.
    assert_eq!(ingest(&mut state, &dated([now + 9 * HOUR, 0]), now), done);
    assert_eq!(keep(&mut state, 10 * HOUR, now), Reply::Invalid);
    state.time_is_agreed(now);
    assert_eq!(ingest(&mut state, &dated([now + HOUR, 5]), now), done, "nobody has said yet what is kept");
    assert_eq!(keep(&mut state, 10 * HOUR, now), done);
    let from = now - 10 * HOUR;
    let body = dated([now + HOUR + 1, now, from - 1, from, now + HOUR, 253_402_300_799_999]);
    let partly = Reply::Partly { refused: vec![], outside: vec![0, 2, 5], from_ms: from, to_ms: now + HOUR };
    assert_eq!(ingest(&mut state, &body, now), partly);
    let counts: Counts = ask(&state, &RowMap::default(), &Query::Counts);
    assert_eq!((counts.received, counts.invalid, counts.batches), (4 + 3, 3, 3));
    // A batch of which nothing is stored is none: its metrics count as refused, and that is all.
    let all = Reply::Partly { refused: vec![], outside: vec![0, 1], from_ms: from, to_ms: now + HOUR };
    assert_eq!(ingest(&mut state, &dated([from - 1, now + 2 * HOUR]), now), all);
    let counts: Counts = ask(&state, &RowMap::default(), &Query::Counts);
    assert_eq!((counts.received, counts.invalid, counts.batches), (4 + 3, 3 + 2, 3));
    // A point without a time of its own always has one that fits.
    assert_eq!(ingest(&mut state, r#"{"metrics":[{"name":"a","value":1}]}"#, now), done);
    // Messages of a queue alike: what is refused counts once, and the message is taken.
    let reply = fed(&mut state, &dated([now, from - 1]), 0, 3, now);
    assert!(matches!(reply, Reply::Partly { outside, .. } if outside == [1]));
    assert_eq!(ask::<u64>(&state, &RowMap::default(), &Query::Taken { source: "in:s".into() }), 3);
    let mut rows = RowMap::default();
    let again = restarted(&mut state, &mut rows, BLOCK);
    assert_eq!(times(&again, &rows), times(&state, &rows));
}

#[test]
fn a_series_is_listed_as_soon_as_it_has_a_point() {
    let (mut state, now) = (State::default(), 1_000 * HOUR);
    state.time_is_agreed(now);
    keep(&mut state, 10 * HOUR, now);
    for (at_ms, listed) in [(5, 0), (now, 1)] {
        ingest(&mut state, &dated([at_ms]), now);
        let series = Query::Series { select: everything(), from: 0, limit: 9 };
        assert_eq!(ask::<Vec<Listed>>(&state, &RowMap::default(), &series).len(), listed);
    }
}

#[test]
fn retention_is_by_point_in_every_answer() {
    let (mut state, mut rows) = (State::new(10), RowMap::default());
    state.time_is_agreed(HOUR);
    let at = |n: u64| HOUR + n * 60_000;
    // Blocks of ten points, a minute apart, and four open ones.
    for n in 0..24 {
        ingest(&mut state, &dated([at(n)]), at(n));
    }
    keep(&mut state, HOUR, at(23));
    assert_eq!(times(&state, &rows).len(), 24);
    for (passed, kept) in [(60, 24), (62, 22), (70, 14), (75, 9), (81, 3), (84, 0)] {
        keep(&mut state, HOUR, at(passed));
        state = restarted(&mut state, &mut rows, 10);
        assert_eq!(
            times(&state, &rows),
            (24 - kept..24).map(at).collect::<Vec<_>>(),
            "after {passed} minutes"
        );
        for rolled_up in [false, true] {
            let count = sums(&state, &rows, PANE_MS, rolled_up).values().map(|sum| sum.count).sum::<u64>();
            assert_eq!(count, kept, "after {passed} minutes, rolled up: {rolled_up}");
        }
        let slice: Slice = ask(&state, &rows, &Query::Slice { from: 0, series: 0 });
        assert_eq!(slice.retained_ms, at(passed) - HOUR, "so that a copy knows it too");
    }
    assert!(!rows.0.keys().any(|key| key[0] == b'b'), "blocks without a point that is kept are gone");
    // Neither a shorter log time nor another node's clock brings anything back, or takes anything.
    state.apply(&to_bytes(&Command::Retain { before_ms: u64::MAX }), at(90));
    ingest(&mut state, &dated([at(90)]), at(90));
    assert_eq!(times(&state, &rows), [at(90)]);
}

#[test]
fn a_clock_that_was_a_month_ahead_leaves_nothing_behind() {
    let (mut state, mut rows) = (State::new(10), RowMap::default());
    let (now, month) = (1_000 * HOUR, 744 * HOUR);
    let plain = |count: usize| {
        let metrics = vec![r#"{"name":"a","value":1}"#; count].join(",");
        format!(r#"{{"metrics":[{metrics}]}}"#)
    };
    ingest(&mut state, &plain(10), now);
    // One in the far future, nine others with it; then the clock: its stamps stay in the log for ever.
    ingest(&mut state, &dated((0..9).map(|n| now + n).chain([253_402_300_799_999])), now);
    ingest(&mut state, &plain(4), now + month);
    assert_eq!(times(&state, &rows)[20], now + month);
    state.time_is_agreed(now + 5);
    state = restarted(&mut state, &mut rows, 10);
    ingest(&mut state, &plain(3), now + 6);
    keep(&mut state, 720 * HOUR, now + 6);
    assert_eq!(times(&state, &rows).len(), 27, "nothing is forgotten early");
    assert_eq!(times(&state, &rows)[24..], [now + 6; 3], "new points have the right time");
    ingest(&mut state, &plain(3), now + 7);
    state = restarted(&mut state, &mut rows, 10);
    // Of the first two blocks nothing is kept for longer than if the one in the far future had come with the
    // cluster's time; the third holds points from both sides.
    for (later, blocks) in [(720 * HOUR, 3), (721 * HOUR + 30_000, 0)] {
        keep(&mut state, 720 * HOUR, now + later);
        state = restarted(&mut state, &mut rows, 10);
        assert_eq!(rows.0.keys().filter(|key| key[0] == b'b').count(), blocks, "after {later} ms");
    }
    assert!(times(&state, &rows).is_empty());
}

#[test]
fn a_copy_leaves_nothing_out_that_answers_hold() {
    let (mut state, rows) = (State::new(10), RowMap::default());
    let now = 1_000 * HOUR;
    ingest(&mut state, &dated([now]), now);
    // A clock that is a month ahead has said so, in a log that has no other time yet.
    state.apply(&to_bytes(&Command::Retain { before_ms: now + 24 * HOUR }), now);
    let slice = |state: &State| ask::<Slice>(state, &rows, &Query::Slice { from: 0, series: 0 });
    assert_eq!((times(&state, &rows), slice(&state).retained_ms), (vec![now], 0));
    state.time_is_agreed(now);
    assert_eq!(slice(&state).retained_ms, 0);
    keep(&mut state, HOUR, now);
    assert_eq!(slice(&state).retained_ms, now - HOUR, "the bound of a copy never had to go back");
}
