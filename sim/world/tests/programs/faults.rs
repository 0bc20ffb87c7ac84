//! The faults of the one kernel hold for stock programs, by time and by state.

use super::{assert_has, edges, on, play, sh};
use rt::io::AsyncReadExt;
use rt::sim::clock::ClockFault;
use rt::sim::disk::DiskFault;
use rt::time::sleep;
use seedstorm::guest::{Command, Trigger};
use seedstorm::plan::{Cue, THERE, When};
use seedstorm::prelude::*;
use seedstorm::stage::FaultSource;
use seedstorm::{Fault, FaultKind};
use std::collections::BTreeSet;

const SECOND: Duration = Duration::from_secs(1);

/// What `read` prints over some seeds, after `command` has run for so long and `stop` has hit its machine.
fn left_by(command: Command, seconds: u32, stop: fn(&Stage, &str), read: &'static str) -> Vec<String> {
    let left = (0..16).map(|seed| {
        let command = command.clone();
        play(seed, async move |stage| {
            let machine = stage.machine("box", async || Ok::<(), String>(()));
            stage.world().spawn_on(machine, command.output());
            sleep(seconds * SECOND).await;
            stop(&stage, "box");
            stage.start("box");
            on(&stage, "box", read).await
        })
    });
    left.map(|(text, _)| text).collect::<BTreeSet<_>>().into_iter().collect()
}

#[test]
fn a_power_loss_takes_what_was_not_synced_and_a_crash_does_not() {
    let writer = || sh("printf old >file; sync file; printf new 1<>file");
    assert_eq!(left_by(writer(), 1, Stage::power_loss, "cat file"), ["new", "old"]);
    assert_eq!(left_by(writer(), 1, Stage::crash, "cat file"), ["new"]);
}

#[test]
fn stores_through_a_mapping_are_lost_and_written_back_like_writes() {
    assert_eq!(left_by(edges("store"), 1, Stage::power_loss, "cat mapped"), ["ss", "su"]);
    assert_eq!(left_by(edges("store"), 60, Stage::power_loss, "cat mapped"), ["su"]);
}

#[test]
fn each_machine_has_its_own_clock_and_disk() {
    play(1, async |stage| {
        let [wrong, _] =
            ["wrong", "right"].map(|name| stage.program(name, sh("hostname=$(uname -n); touch $hostname")));
        let jump = stage.world().disturb_clock(wrong, ClockFault::Jump { ms: 1_000_000 });
        sleep(SECOND).await;
        let seconds = async |name| on(&stage, name, "date +%s").await.parse::<i64>().unwrap();
        assert!(
            (999..=1000).contains(&(seconds("wrong").await - seconds("right").await))
                && stage.world().bites(jump) > 0
        );
        assert_eq!(on(&stage, "right", "ls").await, "right");
    });
}

#[test]
fn a_program_that_gives_up_over_its_disk_is_started_again() {
    play(1, async |stage| {
        let machine = stage.program("box", sh("echo done >file || exit 1"));
        let full = stage.world().injure_disk(machine, DiskFault::Full { free_bytes: 0 });
        sleep(3 * SECOND).await;
        assert!(stage.world().mend(full) > 1);
        sleep(3 * SECOND).await;
        assert_eq!(on(&stage, "box", "cat file").await, "done");
    });
}

#[test]
fn a_program_that_crashes_is_a_violation_with_its_backtrace() {
    let run = run(1, async |stage: Stage| {
        stage.program("box", edges("crash"));
        sleep(SECOND).await;
    });
    assert_has(&run.to_string(), &["FAIL", "no-stop: box ended by itself", "SIGSEGV", "innermost"]);
}

#[test]
fn every_fault_of_processes_disks_and_clocks_takes_effect_and_repeats() {
    let scenario = async |stage: Stage| {
        for name in ["a", "b", "c"] {
            stage.program(name, edges("journal"));
        }
        let kind = kinds()[stage.seed() as usize % kinds().len()];
        stage.nemesis().carry_out(&stage.draw(&[kind], 5 * SECOND, 4)).await;
        sleep(SECOND).await;
    };
    fn kinds() -> Vec<&'static str> {
        use seedstorm::plan::Family::{Clock, Disk, Process, Processor};
        [Process, Disk, Clock, Processor].map(FaultKind::names_of).concat()
    }
    for (first, kind) in (0..).zip(kinds()) {
        let mut runs = (first..)
            .step_by(kinds().len())
            .take(40)
            .map(|seed| run(seed, scenario))
            .inspect(|run| assert_eq!(run.verdict, Verdict::Held, "{run}"));
        let hit =
            runs.find(|run| run.faults.counts.get(kind).is_some_and(|counts| counts.bit > 0)).expect(kind);
        assert_eq!(run(hit.seed, scenario), hit);
    }
}

const SCRIPT: &str = "[ -e seen ] || for n in 1 2 3; do printf $n >>seen; echo round $n; \
    : >new; sync new; mv new $n.db; done";

fn crash(machine: &str, at_ms: u64, when: &When) -> Fault {
    Fault { at_ms, for_ms: 500, kind: FaultKind::Crash { nodes: vec![machine.into()] } }.aimed(when)
}

#[test]
fn an_aimed_fault_stops_a_program_at_its_very_call_and_is_counted() {
    for (when, left) in [
        (When::new(Cue::Write("/data/seen".into())).nth(2), "12 1.db seen"),
        (When::new(Cue::Sync("*/new".into())).nth(3).on("box"), "123 1.db 2.db new seen"),
        (When::new(Cue::Rename("*.db".into())), "1 1.db seen"),
        (When::new(Cue::Log("und 2".into())), "12 1.db seen"),
        (When::new(Cue::Change("*.db".into())).nth(2), "12 1.db 2.db seen"),
    ] {
        play(1, async move |stage| {
            stage.program("box", sh(SCRIPT));
            let never = When::new(Cue::Log("never".into()));
            stage.nemesis().carry_out(&[crash(THERE, 0, &never), crash(THERE, 0, &when)]).await;
            assert_eq!(on(&stage, "box", "echo $(cat seen) *").await, left);
            let (log, met) = (stage.nemesis().fault_log(), stage.nemesis().moments_met());
            let (counts, span) = (log.counts["crash"], &log.spans[0]);
            assert_eq!((counts.armed, counts.fired, counts.bit, met), (2, 1, 1, vec![when]));
            assert_eq!(
                (span.machines.concat(), (span.to_ns - span.from_ns) / 1_000_000),
                ("box".into(), 500)
            );
        });
    }
}

/// Whom the faults hit and in which second, and the hash of the run, where two machines print a line each second.
fn beside_ticks(faults: Vec<Fault>) -> (Vec<(String, u64)>, u64) {
    let scenario = async move |stage: Stage| {
        let stage = stage.with_faults(FaultSource::plan(faults));
        for name in ["a", "b"] {
            stage.program(name, sh("while echo tick; do sleep 1; done"));
        }
        sleep(SECOND * 3 / 2).await;
        stage.inject_faults_throughout(4 * SECOND).await;
        sleep(3 * SECOND).await;
    };
    let observed = seedstorm::observe(3, Default::default(), scenario).unwrap();
    let hits =
        observed.faults.spans.iter().map(|span| (span.machines.concat(), span.from_ns / 1_000_000_000));
    (hits.collect(), observed.event_hash)
}

#[test]
fn an_aimed_fault_counts_from_its_time_and_changes_nothing_unless_its_moment_comes() {
    let (tick, calm) = (When::new(Cue::Log("tick".into())).on("a"), beside_ticks(Vec::new()));
    for (fault, hit) in [
        (crash("b", 0, &tick), ("b", 2)),
        (crash(THERE, 1000, &tick.clone().nth(2)), ("a", 4)),
        (crash(THERE, 0, &tick.clone().in_the_whole_run()), ("a", 0)),
        (crash(THERE, 0, &tick.clone().nth(8).in_the_whole_run()), ("a", 7)),
    ] {
        assert_eq!(beside_ticks(vec![fault]).0, [(hit.0.to_owned(), hit.1)]);
    }
    // The fifth comes after the load.
    assert_eq!(beside_ticks(vec![crash(THERE, 100, &tick.clone().nth(5))]), calm);
    assert_eq!(beside_ticks(vec![crash(THERE, 0, &tick.nth(99).in_the_whole_run())]), calm);
}

#[test]
fn a_trigger_stops_a_program_at_its_very_call() {
    for (trigger, what, left) in [
        (Trigger::write("/data/seen").nth(2), "write /data/seen", "12 1.db seen"),
        (Trigger::sync("*/new").nth(3), "sync /data/new", "123 1.db 2.db new seen"),
        (Trigger::rename("*.db"), "rename /data/new to /data/1.db", "1 1.db seen"),
        (Trigger::log("und 2"), "log round 2", "12 1.db seen"),
    ] {
        play(1, async move |stage| {
            stage.program("box", sh(SCRIPT));
            stage.when("box", Trigger::log("never"), |_| panic!("it has not happened"));
            assert_eq!(stage.when("box", trigger, |stage| stage.crash("box")).await, what);
            stage.start("box");
            assert_eq!(on(&stage, "box", "echo $(cat seen) *").await, left);
        });
    }
}

#[test]
fn a_program_finds_a_service_on_rt_by_name_and_dies_after_its_third_message() {
    let (heard, _) = play(2, async |stage| {
        let listening = stage.client(async {
            let (listener, mut heard) = (rt::net::TcpListener::bind("0.0.0.0:7").await?, String::new());
            listener.accept().await?.0.read_to_string(&mut heard).await.map(|_| heard)
        });
        stage.program("talker", edges("talk client-1 7"));
        stage.when("talker", Trigger::message().nth(3), |stage| stage.crash("talker"));
        listening.await.unwrap().unwrap()
    });
    assert_eq!(heard, "123");
}

#[test]
fn a_sweep_whose_trigger_never_fires_is_inconclusive() {
    let sweep = sweep(0..2, async |stage: Stage| {
        stage.program("box", sh("echo x >file"));
        stage.when("box", Trigger::write("file"), |stage| stage.crash("box"));
        sleep(SECOND).await;
    });
    assert_has(&sweep.to_string(), &["INCONCLUSIVE", "write of \"file\" on box"]);
}
