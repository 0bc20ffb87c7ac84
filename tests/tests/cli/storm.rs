//! `storm` from the outside: plans, replays, sweeps, and the main job in small.

use super::STORM;
use reports::model::{Report, SeedVerdict, Validity};
use reports::verdict::{HalfVerdict, Verdict, consistency_held};
use std::fs;
use std::process::Stdio;
use std::time::Duration;
use tempfile::TempDir;
use tests::process::{Finished, command, run};

fn storm(arguments: &[&str]) -> Finished {
    run(STORM, arguments, Duration::from_secs(600))
}

/// A file in `folder`; its path.
fn file(folder: &TempDir, name: &str, text: &str) -> String {
    let path = folder.path().join(name);
    fs::write(&path, text).unwrap();
    path.display().to_string()
}

#[test]
fn scenarios_are_listed() {
    let Finished { code, stdout, .. } = storm(&["list"]);
    assert_eq!(code, Some(0));
    for name in ["storm", "calm", "bench"] {
        assert!(stdout.lines().any(|line| line.starts_with(&format!("{name} "))), "{name}: {stdout}");
    }
}

#[test]
fn what_cannot_be_written_is_said_before_a_run() {
    let began = std::time::Instant::now();
    for arguments in [
        &["sweep", "--seeds", "100000", "--json", "/no/such/folder/x.json"][..],
        &["--no-load", "--seeds", "100000", "--out", "/dev/null/out"][..],
    ] {
        let Finished { code, stderr, .. } = storm(arguments);
        assert_eq!(code, Some(2), "{arguments:?}");
        assert!(stderr.contains("/no/such/folder/x.json") || stderr.contains("/dev/null/out"), "{stderr}");
    }
    assert!(began.elapsed() < Duration::from_secs(60), "the seeds did run");
}

#[test]
fn a_full_disk_takes_no_verdict_away() {
    // Writing there fails, and nothing before does.
    let held = storm(&["sweep", "--seeds", "1", "--json", "/dev/full"]);
    assert_eq!(held.code, Some(2), "{}", held.stderr);
    assert!(
        held.stderr.contains("cannot write /dev/full") && held.stdout.contains("seed"),
        "{}",
        held.stdout
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn a_violation_outlasts_a_full_disk() {
    let folder = tempfile::tempdir().unwrap();
    // This program does not count memory, which breaks a law wherever it is bounded.
    let plan = storm(&["plan", "--seed", "3"]).stdout.replace("[knobs]", "[knobs]\nmemory_mib = 64");
    let case = file(&folder, "case.toml", &plan);
    let full = fs::File::options().write(true).open("/dev/full").unwrap();
    let ended = command(STORM).args(["replay", &case, "--save", "/dev/full"]).stdout(full).output().unwrap();
    assert_eq!(ended.status.code(), Some(1), "{ended:?}");
    assert!(String::from_utf8_lossy(&ended.stderr).contains("cannot save in /dev/full"), "{ended:?}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_reader_that_has_gone_changes_no_exit_code() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().display().to_string();
    let commands: [&[&str]; 6] = [
        &["list"],
        &["plan", "--seed", "3"],
        &["replay", "--seed", "3", "--trace"],
        &["fingerprint", "--seed", "3"],
        &["check-determinism", "--seeds", "1"],
        &["sweep", "--seeds", "1", "--out", &out],
    ];
    for arguments in commands {
        let (reader, writer) = std::io::pipe().unwrap();
        // As `head -1` does a little later.
        drop(reader);
        let ended = command(STORM).args(arguments).stdout(writer).stderr(Stdio::piped()).output().unwrap();
        let stderr = String::from_utf8_lossy(&ended.stderr);
        assert_eq!(ended.status.code(), Some(0), "{arguments:?}: {stderr}");
    }
}

#[test]
fn a_seed_and_its_plan_are_the_same_run() {
    let folder = tempfile::tempdir().unwrap();
    let seed = storm(&["run", "--seed", "3"]);
    assert_eq!(seed.code, Some(0), "{seed:?}");
    assert!(seed.stdout.contains("seed 3 PASS"), "{}", seed.stdout);

    let plan = storm(&["plan", "--seed", "3"]);
    assert_eq!(plan.code, Some(0));
    let path = file(&folder, "case.toml", &plan.stdout);
    let replayed = storm(&["replay", &path]);
    assert_eq!(replayed.code, Some(0), "{replayed:?}");
    let hash = |finished: &Finished| {
        let line = finished.stdout.lines().find(|line| line.contains(" events, hash "));
        line.unwrap_or_else(|| panic!("no hash: {finished:?}")).to_owned()
    };
    assert_eq!(hash(&replayed), hash(&seed), "a plan replays its seed, event by event");
}

/// So short that a search gets through all of its candidates. A search that its time limit ends finds less on a slower
/// machine.
const SHORT_PLAN: &str = r#"
scenario = "storm"
seed = 3
duration_ms = 600
fault = [
    { at_ms = 100, for_ms = 100, kind = "crash", nodes = ["worker-1"] },
    { at_ms = 300, for_ms = 100, kind = "isolate", node = "worker-2" },
]
[knobs]
"#;

#[test]
#[cfg(feature = "second-tier")]
fn a_case_that_fails_becomes_a_small_one_that_fails_alike() {
    let folder = tempfile::tempdir().unwrap();
    let held = storm(&["shrink", &file(&folder, "held.toml", SHORT_PLAN), "--for", "1h"]);
    assert!(held.code == Some(2) && held.stderr.contains("does not fail"), "{held:?}");

    // This program does not count memory, which breaks a law wherever it is bounded.
    let case = file(&folder, "case.toml", &SHORT_PLAN.replace("[knobs]", "[knobs]\nmemory_mib = 64"));
    let found = storm(&["shrink", &case, "--for", "1h"]);
    assert_eq!(found.code, Some(0), "{found:?}");
    assert!(found.stdout.contains("bounded-memory: 0 of 2 "), "{}", found.stdout);
    let smallest = folder.path().join("smallest.toml").display().to_string();
    assert!(found.stdout.contains(&format!(" replay {smallest} ")), "{}", found.stdout);
    let replayed = storm(&["replay", &smallest]);
    assert!(replayed.code == Some(1) && replayed.stdout.contains("violated bounded-memory"), "{replayed:?}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_case_that_fails_is_explained() {
    let folder = tempfile::tempdir().unwrap();
    let held = storm(&["explain", &file(&folder, "held.toml", SHORT_PLAN), "--for", "1h", "--no-shrink"]);
    assert!(held.code == Some(2) && held.stderr.contains("does not fail"), "{held:?}");

    let case = file(&folder, "case.toml", &SHORT_PLAN.replace("[knobs]", "[knobs]\nmemory_mib = 64"));
    let explained = storm(&["explain", &case, "--for", "1h"]);
    assert_eq!(explained.code, Some(0), "{explained:?}");
    for words in ["bounded-memory: ", "It fails without any fault.", "about a smaller plan"] {
        assert!(explained.stdout.contains(words), "{words}: {}", explained.stdout);
    }
    let saved = |name: &str| fs::read_to_string(folder.path().join(name)).unwrap();
    assert!(saved("explained.toml").contains("memory_mib"));
    assert!(saved("explained.html").contains("bounded-memory"));
    let json = storm(&["explain", &case, "--for", "1h", "--no-shrink", "--json"]).stdout;
    let explanation: serde_json::Value = serde_json::from_str(&json).unwrap_or_else(|_| panic!("{json}"));
    assert_eq!(explanation["finding"]["judge"], "bounded-memory");
    assert_eq!(explanation["divergence"], serde_json::Value::Null, "no fault decides");
}

#[test]
fn a_run_stands_still_and_shows_how_everything_is() {
    let folder = tempfile::tempdir().unwrap();
    let orders = file(&folder, "orders", "n 10\nfly\nto 7s\ns\n");
    let mut debug = command(STORM);
    debug.args(["debug", "--seed", "3", "--at", "6s"]).stdin(fs::File::open(orders).unwrap());
    let ended = debug.output().unwrap();
    let stdout = String::from_utf8_lossy(&ended.stdout);
    assert_eq!(ended.status.code(), Some(0), "{ended:?}");
    for words in ["\nat 6.0", "\nworker-1 ", " leader ", "is not a command", "\nat 7.0"] {
        assert!(stdout.contains(words), "{words:?}: {stdout}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_plan_goes_through_both_worlds() {
    let folder = tempfile::tempdir().unwrap();
    let page = file(&folder, "both.html", "");
    let both = |kind: &str| {
        let times = "at_ms = 1000\nfor_ms = 1500";
        let fault = format!("[[fault]]\n{times}\nkind = \"{kind}\"\nnodes = [\"worker-1\"]\n");
        let plan = format!("scenario = \"storm\"\nseed = 3\nduration_ms = 3000\n[world]\n{fault}");
        storm(&["run", "--real", "--html", &page, "--plan", &file(&folder, "case.toml", &plan)])
    };
    let refused = both("power_loss");
    assert!(refused.code == Some(2) && refused.stderr.contains("`power_loss`"), "{refused:?}");
    let other = file(&folder, "other.toml", "scenario = \"raft3d\"\nseed = 3\nduration_ms = 3000\n[world]\n");
    let refused = storm(&["run", "--real", "--html", &page, "--plan", &other]);
    assert!(refused.code == Some(2) && refused.stderr.contains("this plan is for raft3d"), "{refused:?}");
    let done = both("crash");
    assert_eq!(done.code, Some(0), "{done:?}");
    for text in ["seed 3 PASS", "  simulated crash worker-1 ", "  real      crash worker-1 "] {
        assert!(done.stdout.contains(text), "{text}: {done:?}");
    }
    let page = fs::read_to_string(&page).unwrap();
    assert!(page.contains("simulated crash worker-1") && page.contains("real crash worker-1"));
    let row = page.split_once(">durability<").unwrap().1.split_once("</tr>").unwrap().0;
    assert_eq!(row.matches(">PASS<").count(), 2, "{row}");
}

#[test]
fn mistakes_in_a_plan_are_named() {
    let folder = tempfile::tempdir().unwrap();
    let plan = storm(&["plan", "--seed", "5"]).stdout;
    let change = |from: &str, to: &str| {
        let changed = plan.replacen(from, to, 1);
        assert_ne!(changed, plan, "{from} is not in the plan");
        changed
    };
    let fault = "\n[[fault]]\nat_ms = 1\nfor_ms = 5\nkind = ";
    let cases: [(String, &[&str]); 10] = [
        (change("scenario = \"storm\"", "scenario = \"raft-3d\""), &["case.toml:1", "raft-3d", "raft3d"]),
        (change("duration_ms", "duration"), &["unknown field", "`duration`", "duration_ms", "line"]),
        (change("duration_ms = ", "duration_ms = -"), &["line", "u64"]),
        (change("workers = ", "workers = 999"), &["knobs.workers", "0 to 100"]),
        (change("workers = ", "walkers = "), &["walkers", "workers", "partitions"]),
        (change("seed = 5", "seed = "), &["line"]),
        (format!("{plan}{fault}\"earthquake\"\n"), &["earthquake", "cut_symmetric", "power_loss"]),
        (format!("{plan}{fault}\"isolate\"\nnode = \"worker-77\"\n"), &["worker-77", "control", "worker-1"]),
        (
            format!(
                "{plan}\n[[fault]]\nat_ms = 99999999\nfor_ms = 5\nkind = \"pause\"\nnode = \"control\"\n"
            ),
            &["at_ms", "99999999", "0 to "],
        ),
        (String::new(), &["missing field"]),
    ];
    for (text, expected) in cases {
        let path = file(&folder, "case.toml", &text);
        let Finished { code, stderr, .. } = storm(&["replay", &path]);
        assert_eq!(code, Some(2), "{text}\n{stderr}");
        for word in expected {
            assert!(stderr.contains(word), "should name {word:?}: {stderr}\n{text}");
        }
    }
}

#[test]
fn a_replay_of_another_program_warns() {
    let arguments = ["replay", "--seed", "3", "--commit", "0000000", "--profile", "neither"];
    let Finished { code, stderr, .. } = storm(&arguments);
    assert_eq!(code, Some(0), "{stderr}");
    for words in ["warning: found at commit 0000000", "warning: found with a neither build"] {
        assert!(stderr.contains(words), "{stderr}");
    }
}

#[test]
fn a_sweep_writes_a_report() {
    let folder = tempfile::tempdir().unwrap();
    let json = folder.path().join("sweep.json").display().to_string();
    let out = folder.path().join("out").display().to_string();
    let finished = storm(&["sweep", "--seeds", "4", "--jobs", "2", "--json", &json, "--out", &out]);
    assert_eq!(finished.code, Some(0), "{finished:?}");
    let report = reports::json::from_bytes(&fs::read(&json).unwrap()).unwrap();
    let simulation = report.simulation.unwrap();
    assert_eq!((simulation.seeds_requested, simulation.jobs, simulation.scenario.as_str()), (4, 2, "storm"));
    let seeds: Vec<u64> = simulation.seeds.iter().map(|seed| seed.seed).collect();
    assert_eq!(seeds, [0, 1, 2, 3]);
    for seed in &simulation.seeds {
        assert_eq!(seed.verdict, SeedVerdict::Held, "{seed:?}");
        assert!(seed.operations.ok > 0 && seed.events > 0 && seed.simulated_seconds > 1.0, "{seed:?}");
        assert!(seed.replay.contains(&format!("--seed {}", seed.seed)), "{}", seed.replay);
    }
}

#[test]
fn one_seed_one_history_in_fresh_processes_too() {
    let finished = storm(&["check-determinism", "--seeds", "3"]);
    assert_eq!(finished.code, Some(0), "{finished:?}");
    assert!(finished.stdout.contains("3 seeds run twice, 0 differences"), "{}", finished.stdout);
    // A run that was killed has another history, and says nothing about seeds.
    let killed = storm(&["check-determinism", "--seeds", "1", "--seed-wall-limit", "1ms"]);
    assert_eq!(killed.code, Some(2), "{killed:?}");
    assert!(killed.stdout.contains("wall time limit"), "{}", killed.stdout);
}

/// Runs the main job and looks at everything it leaves, whatever the load half says.
fn small_main_job() -> (Finished, Report) {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("report");
    let path = out.display().to_string();
    // So few requests that a busy machine can send all of them in time.
    let finished = storm(&["--seeds", "4", "--rps", "40", "--duration", "1s", "--out", &path]);
    assert!(matches!(finished.code, Some(0 | 3)), "{finished:?}");
    for name in ["index.html", "report.json", "junit.xml", "summary.md"] {
        assert!(fs::metadata(out.join(name)).is_ok_and(|file| file.len() > 0), "{name} is missing");
    }
    assert!(finished.stdout.contains("index.html"), "says where the page is: {}", finished.stdout);
    let report = reports::json::from_bytes(&fs::read(out.join("report.json")).unwrap()).unwrap();
    (finished, report)
}

#[test]
#[cfg(feature = "second-tier")]
fn the_main_job_in_small() {
    let (finished, report) = small_main_job();
    let verdict = Verdict::of(&report);
    assert_eq!(verdict.simulation.verdict, HalfVerdict::Held, "{}", finished.stdout);
    assert_eq!(finished.code, Some(i32::from(verdict.exit_code())), "{}", finished.stdout);
    let load = report.load.expect("there was load");
    let consistency = load.consistency.expect("the load was checked");
    assert!(consistency_held(&consistency), "{consistency:?}");
    // Whether the generator kept its schedule is up to this machine. Every request is answered either way.
    assert_eq!((load.steps[0].offered, load.steps[0].ok), (40, 40), "{}", finished.stdout);
    let is_valid = load.steps[0].validity == Validity::Valid;
    let expected = if is_valid { HalfVerdict::Held } else { HalfVerdict::LoadInvalid };
    assert_eq!(verdict.load.verdict, expected, "{}", finished.stdout);
}
