//! A follower that was away for a moment catches up while the load lasts, by one snapshot at most: its leader
//! keeps the log for it, or from the snapshot on.

use super::snapshot_crashes::{BEHIND, Three};
use crate::stage::{MS, SECOND, run};
use replica::ReplicaOptions;
use rt::sim::Options;
use rt::sim::disk::DiskFault;
use rt::time::{Instant, sleep};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

/// Writes that a follower may be behind and count as one that keeps up.
const CLOSE: u64 = 150;

const SLOW: DiskFault = DiskFault::Slow { min: Duration::from_millis(80), max: Duration::from_millis(120) };

/// The node behind is away for `away` while the others write without a break, and its disk may be slow. Gives
/// the snapshots that it installed until it had caught up, and the time that took.
fn away_for(
    seed: u64,
    away: Duration,
    disk: Option<DiskFault>,
    change: fn(&mut ReplicaOptions),
) -> (u64, Duration) {
    run(seed, Options::default(), move |world| async move {
        let three = Arc::new(Three::with(world.clone(), change));
        sleep(SECOND / 2).await;
        three.write(1..=40).await;
        three.equal(&[1, 2, BEHIND], 40).await;
        let behind = three.machine(BEHIND);
        if let Some(disk) = disk {
            world.injure_disk(behind, disk);
        }
        world.crash(behind);
        let (written, stop) = (Arc::new(AtomicU64::new(40)), Arc::new(AtomicBool::new(false)));
        let load = {
            let (three, written, stop) = (three.clone(), written.clone(), stop.clone());
            rt::task::spawn(async move {
                while !stop.load(Ordering::Relaxed) {
                    let next = written.load(Ordering::Relaxed) + 1;
                    three.write(next..=next).await;
                    written.store(next, Ordering::Relaxed);
                }
            })
        };
        sleep(away).await;
        world.start(behind);
        let (began, mut close_since) = (Instant::now(), None);
        let took = loop {
            sleep(20 * MS).await;
            let lag = written.load(Ordering::Relaxed).saturating_sub(three.newest(BEHIND));
            let (took, snapshots) = (began.elapsed(), three.installed());
            assert!(took < 20 * SECOND, "{snapshots} snapshots, and still {lag} writes behind");
            if lag > CLOSE {
                close_since = None;
            } else if close_since.get_or_insert(Instant::now()).elapsed() >= SECOND {
                break took;
            }
        };
        stop.store(true, Ordering::Relaxed);
        load.await.expect("the load ends");
        three.equal(&[1, 2, BEHIND], written.load(Ordering::Relaxed)).await;
        three.judge();
        (three.installed(), took)
    })
}

#[test]
#[cfg(feature = "second-tier")]
fn a_follower_that_was_away_for_a_moment_finds_the_log_where_it_left_it() {
    for seed in 0..4 {
        let (snapshots, took) =
            away_for(seed, SECOND / 2, Some(SLOW), |options| options.keep_for_readers_ticks = 100);
        assert_eq!(snapshots, 0, "seed {seed}: {took:?}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_follower_that_was_away_for_long_gets_a_snapshot_or_two_and_goes_on_from_the_log() {
    for seed in 0..4 {
        let (snapshots, took) =
            away_for(seed, 2 * SECOND, Some(SLOW), |options| options.keep_for_readers_ticks = 20);
        // What is promised: two at most, however much comes in meanwhile.
        assert!((1..=2).contains(&snapshots), "seed {seed}: {snapshots} snapshots, {took:?}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_log_beyond_its_bound_is_kept_for_nobody() {
    // However long it counts as alive: while it is away, more is written than a log may hold. (With a slow disk so
    // much is written during each snapshot, too, and it would take one after the other.)
    for seed in 0..4 {
        let (snapshots, took) = away_for(seed, 3 * SECOND, None, |options| {
            (options.keep_for_readers_ticks, options.keep_for_readers_entries) = (10_000, 600);
        });
        assert!((1..=2).contains(&snapshots), "seed {seed}: {snapshots} snapshots, {took:?}");
    }
}
