//! The search for the highest rate, with a driver whose answers depend on their numbers and not on the clock.

use futures::future::BoxFuture;
use seedstorm_load::connection::Failure;
use seedstorm_load::{Arrival, Driver, Options, Silent, User, Workload};
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The driver's own, which is shorter than that of the options.
const TIMEOUT: Duration = Duration::from_millis(50);

/// The arrivals with these numbers time out.
#[derive(Clone, Debug)]
struct Backlog(Range<u64>);

impl Driver for Backlog {
    fn user(&self, _number: usize) -> Box<dyn User> {
        Box::new(self.clone())
    }

    fn longest_arrival(&self, _request_timeout: Duration) -> Duration {
        Duration::from_secs(60)
    }
}

impl User for Backlog {
    fn serve<'a>(&'a mut self, arrival: &'a mut Arrival<'_>) -> BoxFuture<'a, ()> {
        let now = Instant::now();
        if self.0.contains(&arrival.number()) {
            arrival.record("pay", now..now + TIMEOUT, Err(Failure::Timeout), None);
        } else {
            // It has ended before it was due, however late this thread is.
            let earlier = now - Duration::from_secs(30);
            arrival.record("pay", earlier..earlier, Ok(()), None);
        }
        Box::pin(async {})
    }
}

/// The rate and the successes of the first three steps, and whether the report says that the target has not recovered.
/// The first step has ten arrivals, and the second has twenty.
fn search(backlog: Range<u64>) -> (Vec<(f64, u64)>, bool) {
    let mut options = Options::default();
    options.workload = Workload::Driver(Arc::new(Backlog(backlog)));
    options.rps = 100.0;
    options.first_rps = 100.0;
    options.knee = true;
    options.knee_up_to_rps = Some(200.0);
    options.coarse = true;
    options.step_seconds = 0.1;
    options.settle_seconds = 0.0;
    options.request_timeout_seconds = 0.2;
    options.users = Some(20);
    options.allow_late = true;
    let results = seedstorm_load::run_by_request(&options, &Silent).expect("the load runs");
    let steps = results.load.steps.iter().take(3).map(|step| (step.target_rps, step.ok)).collect();
    (steps, results.breakdowns.iter().any(|breakdown| breakdown.unrecovered.is_some()))
}

#[test]
fn a_step_does_not_pay_for_the_backlog_of_the_one_before() {
    assert_eq!(search(10..60), (vec![(100.0, 10), (200.0, 0), (200.0, 20)], false));
}

#[test]
fn the_search_ends_and_says_so_if_the_target_never_recovers() {
    assert_eq!(search(10..u64::MAX), (vec![(100.0, 10), (200.0, 0), (200.0, 0)], true));
}

#[test]
fn a_search_that_goes_down_does_not_pay_for_the_backlog_of_its_first_rate() {
    let (steps, is_unrecovered) = search(0..14);
    assert_eq!((&steps[..2], is_unrecovered), (&[(100.0, 0), (100.0, 10)][..], false), "{steps:?}");
}
