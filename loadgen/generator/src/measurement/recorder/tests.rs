//! Tests of the recorder: shards become one, and what comes too late does not count.

use super::*;
use crate::measurement::latency::{latencies, summary};
use crate::measurement::{Arrival, Outcome};
use check::reply::Reading;
use reports::model::LatencySummary;
use std::collections::BTreeMap;

const MS: Duration = Duration::from_millis(1);

fn ticket(step: usize, measured: bool, due: Instant) -> Ticket {
    Ticket { seq: 0, step, due, measured, late_from_pacer: false }
}

fn recorder(threads: usize, names: &[&str]) -> Recorder {
    let kinds = names.iter().map(|name| Kind { name: (*name).to_owned(), partition: Some(0) });
    Recorder::new(threads, kinds.collect(), None)
}

fn outcome(sent: Instant, took: Duration, result: Result<(), Failure>) -> Outcome<'static> {
    let first_byte = Some(sent + Duration::from_micros(70));
    let reading = Some(result.map_or_else(Failure::reading, |()| Reading::Acknowledged));
    Outcome { time: sent..sent + took, first_byte, events: &[], status: None, result, reason: None, reading }
}

/// An arrival of one request, which is sent a millisecond after it was due.
fn serve(recorder: &Recorder, ticket: Ticket, kind: usize, took: Duration, result: Result<(), Failure>) {
    let mut arrival = Arrival::new(recorder, ticket, true);
    arrival.send(kind);
    arrival.answered(kind, &outcome(ticket.due + MS, took, result));
    arrival.end();
}

#[test]
fn shards_of_several_threads_become_one() {
    let recorder = recorder(3, &["a", "b"]);
    let due = Instant::now() + Duration::from_secs(3_600);
    std::thread::scope(|scope| {
        for thread in 0..6_u64 {
            let recorder = &recorder;
            scope.spawn(move || {
                for k in 0..1_000 {
                    let (took, result) = match thread {
                        0 => (MS, Err(Failure::Status(503))),
                        _ => (Duration::from_micros(100 * (k + 1)), Ok(())),
                    };
                    serve(recorder, ticket(0, true, due), (k % 2) as usize, took, result);
                }
            });
        }
    });
    assert_eq!(recorder.finished(), 6_000);
    let second = recorder.take_second();
    assert_eq!((second.sent, second.ok, second.failed), (6_000, 5_000, 1_000));
    assert_eq!(recorder.take_second().sent, 0);
    let step = recorder.close_step();
    assert_eq!((step.sent, step.sent_on_time, step.ok), (6_000, 6_000, 5_000));
    assert_eq!(step.failures, BTreeMap::from([(Failure::Status(503), 1_000)]));
    assert_eq!(second.failures, step.failures);
    let service = summary(&step.service.counted());
    assert_eq!(service.count, 5_000);
    assert_eq!((step.first_byte.len(), step.first_byte.max()), (5_000, 70));
    assert!(service.p50_us.abs_diff(50_000) < 100, "{}", service.p50_us);
    assert!(service.max_us.abs_diff(100_000) < 100, "{}", service.max_us);
    assert!(summary(&step.intended.counted()).p50_us.abs_diff(51_000) < 100);
    assert_eq!(service.curve.last().map(|point| point.0), Some(100.0));
    let row = &step.requests[1];
    assert_eq!((row.sent, row.ok, row.intended.counted().len()), (3_000, 2_500, 2_500));
    assert_eq!(recorder.series[1].sent.load(Ordering::Relaxed), 3_000);
    let by_value = recorder.series[1].acknowledged.iter().map(|count| count.load(Ordering::Relaxed));
    assert_eq!(by_value.sum::<u64>(), 2_500);
    assert_eq!(recorder.series[1].without_effect.load(Ordering::Relaxed), 0);
}

#[test]
fn a_timeout_counts_with_the_time_waited_and_a_refusal_does_not() {
    let (recorder, due) = (recorder(1, &["a"]), Instant::now());
    for (ms, result) in [(3, Ok(())), (1_000, Err(Failure::Timeout)), (1, Err(Failure::Status(503)))] {
        serve(&recorder, ticket(0, true, due), 0, ms * MS, result);
    }
    let step = recorder.close_step();
    let intended = summary(&step.intended.counted());
    assert_eq!((step.ok, intended.count, step.first_byte.len()), (1, 2, 1));
    let limit: crate::Slo = "max<500ms".parse().expect("a limit");
    assert_eq!(limit.breaches(3, 1, &intended).len(), 1);
}

#[test]
fn an_arrival_takes_as_long_as_its_requests_without_the_pauses() {
    let (recorder, due) = (recorder(1, &["log in", "pay"]), Instant::now());
    let mut arrival = Arrival::new(&recorder, ticket(0, true, due), true);
    arrival.send(0);
    arrival.answered(0, &outcome(due + 5 * MS, 10 * MS, Ok(())));
    arrival.send(1);
    let refused = outcome(due + 900 * MS, 20 * MS, Err(Failure::Status(404)));
    arrival.answered(1, &Outcome { reason: Some("why"), reading: Some(Reading::Unknown), ..refused });
    arrival.end();
    let step = recorder.close_step();
    assert_eq!((step.sent, step.ok, step.intended.counted().max() / 1_000), (1, 0, 35));
    let longest = step.requests.iter().map(|row| row.intended.counted().max() / 1_000);
    assert_eq!(longest.collect::<Vec<_>>(), [15, 20]);
    assert_eq!(step.requests[1].reasons[&Failure::Status(404)], "why");
    // The 404 was the answer to the redirect: the write before it may have happened.
    assert_eq!(recorder.series[1].without_effect.load(Ordering::Relaxed), 0);
}

#[test]
fn the_pauses_of_a_flow_lower_the_rate_of_a_closed_loop_only() {
    for (is_closed_loop, seconds) in [(true, 2.0), (false, 1.0)] {
        let (recorder, due) = (recorder(1, &["a"]), Instant::now());
        let window = Window { time: due..due + 1_000 * MS, is_closed_loop, is_even: true };
        recorder.open_step(&window);
        let mut arrival = Arrival::new(&recorder, ticket(0, true, due), true);
        for sent in [due, due + 1_999 * MS] {
            arrival.send(0);
            arrival.answered(0, &outcome(sent, MS, Ok(())));
        }
        arrival.end();
        assert_eq!(recorder.close_step().completions.throughput(&window, 1, 1_000 * MS).seconds, seconds);
    }
}

#[test]
fn the_settle_window_and_closed_steps_stay_out_of_a_step() {
    let (recorder, now) = (recorder(1, &["a"]), Instant::now());
    serve(&recorder, ticket(0, false, now), 0, MS, Ok(()));
    let mut late = Arrival::new(&recorder, ticket(0, true, now), true);
    late.send(0);
    let first = recorder.close_step();
    assert_eq!((first.sent, first.ok, first.requests[0].sent), (1, 0, 1));
    assert!(recorder.is_closed(&ticket(0, true, now)));
    assert!(!recorder.is_closed(&ticket(1, true, now)));
    late.answered(0, &outcome(now, MS, Ok(())));
    late.end();
    assert_eq!(recorder.take_second().ok, 2);
    assert_eq!(recorder.close_step().ok, 0);
}

#[tokio::test]
async fn a_pause_ends_with_its_step() {
    let recorder = recorder(1, &["a"]);
    let arrival = Arrival::new(&recorder, ticket(0, true, Instant::now()), true);
    assert!(arrival.think(MS).await);
    let (goes_on, _) =
        tokio::join!(biased; arrival.think(Duration::from_secs(3_600)), async { recorder.close_step() });
    assert!(!goes_on && !arrival.think(Duration::ZERO).await);
}

#[test]
fn lateness_is_the_targets_only_when_nobody_was_free() {
    let (recorder, due) = (recorder(1, &["a"]), Instant::now());
    let late = due + 11 * MS;
    recorder.began(&ticket(0, true, due), late, false);
    recorder.began(&ticket(0, true, due), late, true);
    recorder.began(&Ticket { late_from_pacer: true, ..ticket(0, true, due) }, late, false);
    recorder.began(&ticket(0, true, due), due + 9 * MS, false);
    let step = recorder.close_step();
    assert_eq!((step.sent, step.sent_on_time, step.late_all_busy), (4, 1, 1));
}

#[test]
fn an_empty_histogram_has_an_empty_summary() {
    assert_eq!(summary(&latencies()), LatencySummary::default());
    let mut beyond = latencies();
    record(&mut beyond, Duration::from_secs(3_600));
    assert_eq!(summary(&beyond).count, 1);
}
