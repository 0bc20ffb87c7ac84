//! Clocks, sleeping and deadlines. Bounds are lower ones: a busy machine may always be late.

use crate::arms::Place;
use rt::time::{
    Elapsed, Instant, Interval, MissedTickBehavior, interval, interval_at, sleep, sleep_until, timeout,
    timeout_at, wall_ms,
};
use std::future::{pending, poll_fn};
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;
use tokio::sync::oneshot;

both_arms! {
    a_sleep_lasts_at_least_as_long,
    a_sleep_into_the_past_ends_at_once,
    the_longest_wait_is_no_panic,
    a_sleep_can_be_moved_to_later,
    a_sleep_can_be_moved_to_earlier,
    an_ended_sleep_can_be_used_again,
    a_sleep_knows_whether_it_is_over,
    a_timeout_ends_what_takes_too_long,
    a_timeout_lets_pass_what_is_ready,
    the_monotonic_clock_never_goes_back,
    differences_of_instants_never_go_below_zero,
    the_wall_clock_tells_a_date,
    an_interval_ticks_at_once_and_then_each_period,
    missed_ticks_are_made_up_for_or_not,
    an_interval_survives_a_dropped_tick,
    an_interval_says_how_it_is_set,
    an_interval_is_polled_by_hand,
    the_next_tick_can_be_moved,
}

const MS: Duration = Duration::from_millis(1);
const HOUR: Duration = Duration::from_secs(3600);

async fn a_sleep_lasts_at_least_as_long(_: Place) {
    for length in [Duration::ZERO, Duration::from_micros(300), 3 * MS, 40 * MS] {
        let begin = Instant::now();
        sleep(length).await;
        assert!(begin.elapsed() >= length, "{length:?}");
    }
    let deadline = Instant::now() + 10 * MS;
    sleep_until(deadline).await;
    assert!(Instant::now() >= deadline);
}

async fn a_sleep_into_the_past_ends_at_once(_: Place) {
    let past = Instant::now();
    sleep(5 * MS).await;
    sleep_until(past).await;
    sleep(Duration::ZERO).await;
}

async fn the_longest_wait_is_no_panic(_: Place) {
    assert_eq!(timeout(Duration::MAX, async { 1 }).await, Ok(1));
    assert_eq!(timeout(MS, sleep(Duration::MAX)).await, Err(Elapsed));
    let mut ticks = interval(Duration::MAX);
    ticks.tick().await;
    assert_eq!(timeout(MS, ticks.tick()).await, Err(Elapsed));
    ticks.reset_after(Duration::MAX);
}

async fn a_sleep_can_be_moved_to_later(_: Place) {
    let begin = Instant::now();
    let mut alarm = sleep(5 * MS);
    // Polled, so that its first deadline is known to the timers; a busy machine may even see it pass.
    let _ = timeout(MS, &mut alarm).await;
    Pin::new(&mut alarm).reset(begin + 60 * MS);
    alarm.await;
    assert!(begin.elapsed() >= 60 * MS);
}

async fn a_sleep_can_be_moved_to_earlier(_: Place) {
    let mut alarm = sleep(HOUR);
    assert_eq!(timeout(MS, &mut alarm).await, Err(Elapsed));
    Pin::new(&mut alarm).reset(Instant::now() + MS);
    // The outer limit only keeps a failure short.
    assert_eq!(timeout(Duration::from_secs(20), alarm).await, Ok(()));
}

async fn an_ended_sleep_can_be_used_again(_: Place) {
    let mut alarm = sleep(MS);
    (&mut alarm).await;
    let again = Instant::now() + 10 * MS;
    Pin::new(&mut alarm).reset(again);
    alarm.await;
    assert!(Instant::now() >= again);
}

async fn a_sleep_knows_whether_it_is_over(_: Place) {
    let mut alarm = sleep(HOUR);
    assert_eq!(timeout(MS, &mut alarm).await, Err(Elapsed));
    assert!(!alarm.is_elapsed());
    Pin::new(&mut alarm).reset(Instant::now() + 5 * MS);
    (&mut alarm).await;
    assert!(alarm.is_elapsed());
    Pin::new(&mut alarm).reset(Instant::now() + HOUR);
    assert!(!alarm.is_elapsed());
}

async fn a_timeout_ends_what_takes_too_long(_: Place) {
    let (held, dropped) = oneshot::channel::<()>();
    let begin = Instant::now();
    let slow = async move {
        let _held = held;
        pending::<()>().await;
    };
    assert_eq!(timeout(15 * MS, slow).await, Err(Elapsed));
    assert!(begin.elapsed() >= 15 * MS);
    assert!(dropped.await.is_err(), "the future is dropped, not left behind");
    assert_eq!(timeout_at(begin, pending::<()>()).await, Err(Elapsed));
}

async fn a_timeout_lets_pass_what_is_ready(_: Place) {
    assert_eq!(timeout(Duration::from_secs(20), async { 5 }).await, Ok(5));
    // Ready counts even when the time is over as well.
    assert_eq!(timeout(Duration::ZERO, async { 6 }).await, Ok(6));
    let past = Instant::now();
    sleep(2 * MS).await;
    assert_eq!(timeout_at(past, async { 7 }).await, Ok(7));
}

async fn the_monotonic_clock_never_goes_back(_: Place) {
    let mut last = Instant::now();
    for round in 0..2000 {
        if round % 100 == 0 {
            sleep(MS / 10).await;
        }
        let now = Instant::now();
        assert!(now >= last);
        last = now;
    }
}

async fn differences_of_instants_never_go_below_zero(_: Place) {
    let now = Instant::now();
    let later = now + 10 * MS;
    assert_eq!(later - now, 10 * MS);
    assert_eq!(now - later, Duration::ZERO);
    assert_eq!(now.saturating_duration_since(later), Duration::ZERO);
    assert_eq!(later.checked_duration_since(now), Some(10 * MS));
    assert_eq!(now.checked_duration_since(now), Some(Duration::ZERO));
    assert_eq!(now.checked_duration_since(later), None);
    assert_eq!((now + HOUR).elapsed(), Duration::ZERO);
}

async fn the_wall_clock_tells_a_date(_: Place) {
    const YEAR_2020_MS: u64 = 1_577_836_800_000;
    const YEAR_2200_MS: u64 = 7_258_118_400_000;
    assert!((YEAR_2020_MS..YEAR_2200_MS).contains(&wall_ms()));
}

async fn an_interval_ticks_at_once_and_then_each_period(_: Place) {
    let begin = Instant::now();
    let mut ticks = interval(10 * MS);
    for number in 0..4 {
        let due = ticks.tick().await;
        assert!(begin.elapsed() >= number * 10 * MS, "tick {number}");
        assert!(due - begin >= number * 10 * MS && due <= Instant::now(), "tick {number}");
    }
}

/// Judged by when ticks were due and not by when they came: a machine may stall at any moment.
async fn missed_ticks_are_made_up_for_or_not(_: Place) {
    const PERIOD: Duration = Duration::from_millis(100);
    for behavior in [MissedTickBehavior::Burst, MissedTickBehavior::Delay, MissedTickBehavior::Skip] {
        let start = Instant::now() + PERIOD;
        let mut ticks = interval_at(start, PERIOD);
        ticks.set_missed_tick_behavior(behavior);
        sleep(750 * MS).await;
        let late = Instant::now();
        assert_eq!(ticks.tick().await, start, "{behavior:?}: the first one that was missed");
        let seen = Instant::now();
        let next = ticks.tick().await;
        match behavior {
            MissedTickBehavior::Burst => assert_eq!(next, start + PERIOD),
            MissedTickBehavior::Delay => assert!(late + PERIOD <= next && next <= seen + PERIOD),
            MissedTickBehavior::Skip => {
                assert!(late < next && next <= seen + PERIOD);
                assert_eq!((next - start).as_nanos() % PERIOD.as_nanos(), 0, "it keeps to the beat");
            }
        }
    }
}

async fn an_interval_survives_a_dropped_tick(_: Place) {
    let begin = Instant::now();
    let mut ticks = interval_at(begin + 30 * MS, 30 * MS);
    let mut given_up = 0;
    while timeout(2 * MS, ticks.tick()).await.is_err() {
        given_up += 1;
        assert!(given_up < 1000, "a tick comes although its waits were dropped");
    }
    assert!(begin.elapsed() >= 30 * MS);
}

async fn an_interval_says_how_it_is_set(_: Place) {
    let mut ticks = interval(7 * MS);
    assert_eq!((ticks.period(), ticks.missed_tick_behavior()), (7 * MS, MissedTickBehavior::Burst));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    assert_eq!(ticks.missed_tick_behavior(), MissedTickBehavior::Skip);
}

async fn an_interval_is_polled_by_hand(_: Place) {
    let mut ticks = interval_at(Instant::now() + HOUR, HOUR);
    let early = poll_fn(|cx| Poll::Ready(ticks.poll_tick(cx))).await;
    assert_eq!(early, Poll::Pending);
    let due = Instant::now() + 20 * MS;
    ticks.reset_at(due);
    assert_eq!(ticks.deadline(), due);
    assert_eq!(poll_fn(|cx| ticks.poll_tick(cx)).await, due);
    assert!(Instant::now() >= due);
}

async fn the_next_tick_can_be_moved(_: Place) {
    const PERIOD: Duration = Duration::from_millis(20);
    type Move = fn(&mut Interval);
    let moves: [(Move, Duration); 3] = [
        (Interval::reset, PERIOD),
        (Interval::reset_immediately, Duration::ZERO),
        (|ticks: &mut Interval| ticks.reset_after(45 * MS), 45 * MS),
    ];
    for (move_tick, after) in moves {
        let mut ticks = interval_at(Instant::now() + HOUR, PERIOD);
        let earliest = Instant::now() + after;
        move_tick(&mut ticks);
        let latest = Instant::now() + after;
        let due = ticks.tick().await;
        assert!((earliest..=latest).contains(&due) && Instant::now() >= due, "{after:?}");
        // However late the machine is, ticks are made up for.
        assert_eq!(ticks.tick().await, due + PERIOD, "{after:?}");
    }
}
