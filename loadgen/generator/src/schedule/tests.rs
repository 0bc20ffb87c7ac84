//! Tests of schedules: what is due when, to the nanosecond where it can be said.

use super::*;

fn seconds(seconds: f64) -> Duration {
    Duration::from_secs_f64(seconds)
}

/// Ten seconds of what the notation says.
fn schedule(text: &str, seed: u64) -> Schedule {
    let pattern = parse(text).unwrap_or_else(|error| panic!("{text}: {error}"));
    Schedule::of(&pattern, Duration::ZERO, seconds(10.0), seed)
}

/// Arrivals in each of the ten seconds.
fn by_second(schedule: &Schedule) -> Vec<u64> {
    let mut counts = vec![0; 10];
    schedule.arrivals().for_each(|due| counts[due.as_secs() as usize] += 1);
    counts
}

#[test]
fn eight_seconds_at_ten_thousand_are_eighty_thousand_arrivals() {
    let schedule = Schedule::constant(10_000.0, seconds(0.0), seconds(8.0));
    assert_eq!(schedule.arrivals().count(), 80_000);
    for (k, due) in schedule.arrivals().enumerate() {
        // 100 us apart to the nanosecond, the last one included: nothing adds up.
        let exact = Duration::from_micros(100 * k as u64);
        assert!(due.abs_diff(exact) <= Duration::from_nanos(1), "arrival {k}");
    }
}

#[test]
fn a_rate_that_does_not_divide_a_second_does_not_drift() {
    let schedule = Schedule::constant(30_000.0 / 7.0, seconds(0.0), seconds(700.0));
    assert_eq!(schedule.arrivals().count(), 3_000_000);
    let last = schedule.arrivals().last().expect("three million");
    assert!(last.abs_diff(seconds(700.0 - 7.0 / 30_000.0)) <= Duration::from_nanos(1), "{last:?}");
    // 0.1 s at 10/s is one arrival and not two.
    assert_eq!(Schedule::constant(10.0, seconds(0.0), seconds(0.1)).arrivals().count(), 1);
}

#[test]
fn the_settle_window_comes_first() {
    let schedule = Schedule::constant(200.0, seconds(1.5), seconds(10.0));
    assert_eq!(schedule.arrivals().count(), 2_300);
    assert_eq!(schedule.arrivals().nth(300), Some(schedule.settle()));
    let ramp = parse("ramp:100..300").expect("a schedule");
    let ramp = Schedule::of(&ramp, seconds(1.0), seconds(2.0), 1);
    // Warm at the rate in which it begins.
    assert_eq!(ramp.arrivals().take_while(|due| *due < ramp.settle()).count(), 100);
    assert_eq!((ramp.arrivals().count(), ramp.mean()), (500, 200.0));
}

#[test]
fn each_shape_offers_what_it_says() {
    let table: [(&str, &[u64], f64); 6] = [
        ("20", &[20; 10], 20.0),
        // The integral of 0..100 over ten seconds: 5 t².
        ("ramp:0..100", &[5, 15, 25, 35, 45, 55, 65, 75, 85, 95], 100.0),
        ("ramp:100..0", &[95, 85, 75, 65, 55, 45, 35, 25, 15, 5], 100.0),
        ("stairs:10,30,0,10,50", &[10, 10, 30, 30, 0, 0, 10, 10, 50, 50], 50.0),
        ("spike:10..500,at=4s,for=2s", &[10, 10, 10, 10, 500, 500, 10, 10, 10, 10], 500.0),
        ("sine:0..100,every=4s", &[18, 82, 82, 18, 18, 82, 82, 18, 18, 82], 100.0),
    ];
    for (text, expected, peak) in table {
        let schedule = schedule(text, 1);
        let found = by_second(&schedule);
        let close = found.iter().zip(expected).all(|(found, expected)| found.abs_diff(*expected) <= 1);
        assert!(close, "{text}: {found:?}, expected {expected:?}");
        let sum = found.iter().sum::<u64>() as f64;
        assert!((schedule.mean() * 10.0 - sum).abs() <= 1.0, "{text}: {} and {sum}", schedule.mean());
        assert_eq!(schedule.shape.peak(), peak, "{text}");
        assert!(schedule.arrivals().is_sorted(), "{text}");
    }
}

#[test]
fn independent_users_come_as_their_seed_says() {
    let arrivals: Vec<Duration> = schedule("poisson:1000", 1).arrivals().collect();
    assert_eq!(arrivals, schedule("poisson:1000", 1).arrivals().collect::<Vec<_>>());
    assert_ne!(arrivals, schedule("poisson:1000", 2).arrivals().collect::<Vec<_>>());
    // Mean 10,000, standard deviation 100.
    assert!(arrivals.len().abs_diff(10_000) < 500, "{}", arrivals.len());
    // Of exponential gaps, 1 - 1/e are shorter than their mean; of even ones, none or all.
    let short = arrivals.windows(2).filter(|pair| pair[1] - pair[0] < Duration::from_millis(1)).count();
    let share = short as f64 / arrivals.len() as f64;
    assert!((share - 0.632).abs() < 0.03, "{share}");
    let spike = by_second(&schedule("poisson:spike:0..1000,at=4s,for=1s", 1));
    assert!(spike[4].abs_diff(1_000) < 200 && spike.iter().sum::<u64>() == spike[4], "{spike:?}");
}

#[test]
fn a_recording_is_replayed_to_its_end() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = directory.path().join("arrivals.txt");
    std::fs::write(&path, "# seconds\n1700000000.5\n1700000002\n\n1700000001.25\n1700000060.5\n")
        .expect("written");
    let text = format!("replay:{}", path.display());
    let schedule = schedule(&text, 1);
    let expected = [0.0, 0.75, 1.5, 60.0].map(seconds);
    assert_eq!(schedule.arrivals().collect::<Vec<_>>(), expected);
    assert!(schedule.length() > seconds(60.0) && schedule.settle() == Duration::ZERO);
    assert_eq!(schedule.shape.peak(), 2.0);
    std::fs::write(&path, "0\n0.5\nsoon\n").expect("written");
    let error = parse(&text).expect_err("`soon` is no number");
    assert!(error.contains("arrivals.txt:3: `soon`"), "{error}");
}

#[test]
fn stripes_together_are_the_whole() {
    for text in ["1000", "ramp:10..900", "poisson:300"] {
        let whole: Vec<Duration> = schedule(text, 7).arrivals().collect();
        let mut numbered = Vec::new();
        for first in 0..3 {
            let part = schedule(text, 7).striped(first, 3);
            numbered.extend(part.arrivals().enumerate().map(|(k, due)| (part.number(k as u64), due)));
        }
        numbered.sort();
        assert_eq!(numbered, (0..).zip(whole).collect::<Vec<(u64, Duration)>>(), "{text}");
    }
}
