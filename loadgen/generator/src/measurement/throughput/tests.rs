//! Tests of the throughput on the times that models of servers give. No clock runs.

use super::*;
use crate::schedule::{Schedule, parse};
use seedstorm_template::Random;

/// In seconds from the start of a step.
struct Step {
    settle: f64,
    measured: f64,
    is_closed_loop: bool,
    is_even: bool,
}

const USUAL: Step = Step { settle: 1.5, measured: 10.0, is_closed_loop: false, is_even: true };
const SHORT: Step = Step { settle: 0.0, measured: 3.0, ..USUAL };
const CHANGING: Step = Step { is_even: false, ..USUAL };

impl Step {
    fn arrivals(&self, schedule: &str) -> Vec<f64> {
        let [settle, measured] = [self.settle, self.measured].map(Duration::from_secs_f64);
        let schedule = Schedule::of(&parse(schedule).expect("a schedule"), settle, measured, 1);
        schedule.arrivals().map(|due| due.as_secs_f64()).collect()
    }

    /// Two threads have recorded them.
    fn completions(&self, times: &[(f64, f64)]) -> (Window, Completions) {
        let start = Instant::now();
        let at = |seconds: f64| start + Duration::from_secs_f64(seconds);
        let time = at(self.settle)..at(self.settle + self.measured);
        let window = Window { time, is_closed_loop: self.is_closed_loop, is_even: self.is_even };
        let mut threads = [Completions::default(), Completions::default()];
        for (number, (due, end)) in times.iter().enumerate() {
            threads[number % 2].record(&window, at(*due)..at(*end));
        }
        let [mut all, other] = threads;
        all.add(other);
        (window, all)
    }

    /// Successes a second, and whether the target has fallen behind.
    fn outcome(&self, times: &[(f64, f64)]) -> (f64, bool) {
        let (window, all) = self.completions(times);
        let ok = times.iter().filter(|(due, _)| *due >= self.settle).count() as u64;
        let found = all.throughput(&window, ok, Duration::from_secs_f64(self.measured));
        (ok as f64 / found.seconds, found.backlog.is_some())
    }
}

/// One at a time. `choose` picks among so many that wait, the oldest first.
fn queue(arrivals: &[f64], rps: f64, mut choose: impl FnMut(usize) -> usize) -> Vec<(f64, f64)> {
    let (mut waiting, mut now, mut times) = (arrivals.to_vec(), 0.0_f64, Vec::new());
    while let Some(oldest) = waiting.first() {
        now = now.max(*oldest);
        let due = waiting.remove(choose(waiting.partition_point(|due| *due <= now)));
        now += 1.0 / rps;
        times.push((due, now));
    }
    times
}

fn delayed(arrivals: &[f64], mut latency: impl FnMut(f64) -> f64) -> Vec<(f64, f64)> {
    arrivals.iter().map(|due| (*due, due + latency(*due))).collect()
}

#[track_caller]
fn assert_near((rate, is_behind): (f64, bool), expected: (f64, bool)) {
    assert!((rate / expected.0 - 1.0).abs() < 0.01 && is_behind == expected.1, "{rate}/s, {is_behind}");
}

#[test]
fn an_overloaded_server_is_credited_with_what_it_completes_in_whatever_order() {
    for step in [USUAL, SHORT] {
        let (arrivals, mut random) = (step.arrivals("stairs:300,300"), Random::new(1, 0));
        let at_random = |waiting: usize| random.below(waiting as u64) as usize;
        assert_near(step.outcome(&queue(&arrivals, 200.0, |_| 0)), (200.0, true));
        assert_near(step.outcome(&queue(&arrivals, 200.0, at_random)), (200.0, true));
        assert_near(step.outcome(&queue(&arrivals, 200.0, |waiting| waiting - 1)), (200.0, true));
        assert_near(step.outcome(&queue(&arrivals, 290.0, |_| 0)), (290.0, true));
        assert_near(step.outcome(&queue(&arrivals, 301.0, |_| 0)), (300.0, false));
    }
}

/// In random order, the first arrivals of a heavy overload wait as long as the last.
#[test]
fn an_overload_shows_however_short_the_step_and_however_heavy_the_load() {
    let brief = Step { settle: 0.2, measured: 1.0, ..USUAL };
    for (step, offered, capacity) in [
        (&brief, 260, 200.0),
        (&brief, 295, 200.0),
        (&brief, 2_000, 200.0),
        (&SHORT, 60, 20.0),
        (&USUAL, 50, 5.0),
    ] {
        let arrivals = step.arrivals(&format!("stairs:{offered},{offered}"));
        for seed in 0..30 {
            let mut random = Random::new(seed, 0);
            let times = queue(&arrivals, capacity, |waiting| random.below(waiting as u64) as usize);
            assert!(step.outcome(&times).1, "{offered}/s, seed {seed}");
        }
    }
}

#[test]
fn requests_that_are_merely_under_way_are_no_backlog() {
    let even = ["stairs:20,20", "stairs:500,500"].map(|it| (USUAL, it));
    let changing = ["ramp:10..500", "sine:20..300,every=4s", "spike:50..300,at=9s,for=1s", "poisson:100"];
    let mut alarms = Vec::new();
    for (step, schedule) in even.into_iter().chain(changing.map(|it| (CHANGING, it))) {
        let arrivals = step.arrivals(schedule);
        for seed in 0..30 {
            let mut random = Random::new(seed, 0);
            let spread = delayed(&arrivals, |_| 4.0 * random.share());
            let long_tailed = delayed(&arrivals, |_| -(1.0 - random.share()).ln());
            alarms.extend(
                [spread, long_tailed].iter().filter(|it| step.outcome(it).1).map(|_| (schedule, seed)),
            );
        }
    }
    // Chance exceeds three standard errors once in 740 times, and these are 360.
    assert!(alarms.len() <= 2, "{alarms:?}");
}

#[test]
fn a_rare_request_is_behind_if_it_queues_and_not_if_it_is_slow() {
    let is_behind = |times: &[(f64, f64)]| {
        let (window, all) = USUAL.completions(times);
        let ok = times.iter().filter(|(due, _)| *due >= USUAL.settle).count() as u64;
        all.throughput_of_a_part(&window, ok, Duration::from_secs(10)).backlog.is_some()
    };
    for (schedule, capacity) in [("stairs:10,10", 7.8), ("stairs:3,3", 1.2)] {
        assert!(is_behind(&queue(&USUAL.arrivals(schedule), capacity, |_| 0)), "{schedule}");
    }
    for (schedule, seed) in
        ["poisson:1", "poisson:10"].iter().flat_map(|it| (0..100).map(move |seed| (it, seed)))
    {
        let mut random = Random::new(seed, 0);
        assert!(
            !is_behind(&delayed(&USUAL.arrivals(schedule), |_| 2.0 * random.share())),
            "{schedule}, {seed}"
        );
    }
}

#[test]
fn a_schedule_is_missed_if_its_backlog_remains() {
    let is_behind = |schedule| CHANGING.outcome(&queue(&USUAL.arrivals(schedule), 200.0, |_| 0)).1;
    assert!(is_behind("ramp:100..300") && is_behind("stairs:50,100,300") && is_behind("poisson:250"));
    assert!(!is_behind("ramp:10..199") && !is_behind("spike:50..400,at=2s,for=1s"));
}

#[test]
fn a_slow_server_that_keeps_up_is_not_behind() {
    for step in [USUAL, SHORT] {
        let arrivals = step.arrivals("stairs:50,50");
        assert_near(step.outcome(&delayed(&arrivals, |_| 4.0)), (50.0, false));
        let changing = Step { is_even: false, ..step };
        assert!(!changing.outcome(&delayed(&step.arrivals("ramp:10..500"), |_| 1.0)).1);
        for seed in 0..100 {
            let mut random = Random::new(seed, 0);
            assert!(!step.outcome(&delayed(&arrivals, |_| 2.0 * random.share())).1, "seed {seed}");
        }
    }
}

#[test]
fn a_straggler_or_a_stall_that_passes_does_not_lower_the_rate() {
    let arrivals = USUAL.arrivals("stairs:100,100");
    let straggler = delayed(&arrivals, |due| if Some(&due) == arrivals.last() { 4.0 } else { 0.001 });
    let stall = delayed(&arrivals, |due| if (9.0..11.0).contains(&due) { 11.0 - due } else { 0.001 });
    assert_eq!([USUAL.outcome(&straggler), USUAL.outcome(&stall)], [(100.0, false); 2]);
}

#[test]
fn a_closed_loop_has_the_rate_at_which_its_answers_came() {
    for step in [USUAL, SHORT].map(|step| Step { is_closed_loop: true, ..step }) {
        // 200 users wait for a server that completes 50 a second.
        let end = |number: u32| f64::from(number + 1) / 50.0;
        let times = (0..).map(|number: u32| (number.checked_sub(200).map_or(0.0, end), end(number)));
        let times: Vec<_> = times.take_while(|(due, _)| *due < step.settle + step.measured).collect();
        assert_near(step.outcome(&times), (50.0, false));
    }
    // 20 users wait 4 s each, side by side.
    assert_near(Step { is_closed_loop: true, ..SHORT }.outcome(&[(0.0, 4.0); 20]), (5.0, false));
}

#[test]
fn what_ended_after_a_step_was_cut_short_does_not_raise_its_rate() {
    let start = Instant::now();
    let at = |ms: u64| start + Duration::from_millis(ms);
    let (window, mut all) =
        (Window { time: at(0)..at(10_000), is_closed_loop: false, is_even: true }, Completions::default());
    (0..300).for_each(|number| all.record(&window, at(number * 10 / 3)..at((number + 1) * 5)));
    assert_eq!(all.throughput(&window, 300, Duration::from_secs(1)).seconds, 1.495);
    assert_eq!(Completions::default().throughput(&window, 0, Duration::from_secs(1)).seconds, 1.0);
}
