//! Unmodified programs on simulated machines: small ones in `guests`, and the host's shell.
//!
//! | module | what it holds |
//! |---|---|
//! | `linux` | their system calls give what Linux's give |
//! | `files` | the same for each family of calls on files and memory, and what only a simulation shows of them |
//! | `calls` | the same for sockets, processes, signals and timers |
//! | `local` | the same for the calls that the stub answers, and their time and their preemptions |
//! | `seeds` | one seed, one history; another seed, another |
//! | `limits` | what cannot be simulated ends the run, and nothing reaches the host |
//! | `faults` | faults by time and by state |
//! | `roots` | directories, images and set-ups |

#![allow(clippy::disallowed_methods, reason = "guests are real files")]

/// A test for each area of each guest, which compares it with Linux.
macro_rules! families {
    ($($guest:ident: $($area:ident),+;)+) => {
        $(mod $guest {
            $(#[test]
            fn $area() {
                super::is_as_on_linux(stringify!($guest), stringify!($area), 2);
            })+
        })+
    };
}

mod calls;
mod faults;
mod files;
mod limits;
mod linux;
mod local;
mod roots;
mod seeds;

use parking_lot::Mutex;
use seedstorm::guest::{Command, Output};
use seedstorm::{Stage, Verdict};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Compiles a guest, once in a process.
fn built(name: &'static str) -> PathBuf {
    static BUILT: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    let (binary, mut built) = (Path::new(env!("CARGO_TARGET_TMPDIR")).join(name), BUILT.lock());
    if built.insert(name) {
        let source = format!("{}/tests/programs/guests/{name}.c", env!("CARGO_MANIFEST_DIR"));
        let flags = if name == "cat" { "-static -nostdlib -fno-stack-protector" } else { "-pthread -lrt" };
        let (draft, mut cc) =
            (binary.with_extension(std::process::id().to_string()), std::process::Command::new("cc"));
        assert!(
            cc.args(["-w", "-g", "-O1", "-U_FORTIFY_SOURCE", &source, "-o"])
                .arg(&draft)
                .args(flags.split(' '))
                .status()
                .unwrap()
                .success()
        );
        // Under nextest, other processes are running it.
        if std::fs::read(&draft).ok() == std::fs::read(&binary).ok() {
            std::fs::remove_file(draft).unwrap();
        } else {
            std::fs::rename(draft, &binary).unwrap();
        }
    }
    binary
}

fn edges(words: &str) -> Command {
    Command::new(rt::sim::outside(|| built("edges"))).args(words.split(' '))
}

fn sh(script: &str) -> Command {
    Command::new("/bin/sh").args(["-c", script]).env("LANG", "C")
}

/// What a scenario gives, and the hash of its run.
#[track_caller]
fn play<T: Send + 'static>(seed: u64, scenario: impl AsyncFnOnce(Stage) -> T + Send + 'static) -> (T, u64) {
    let options = rt::sim::Options { short_io_chance: (seed % 2) as f64 * 0.3, ..Default::default() };
    let observed = seedstorm::observe(seed, options, |stage| scenario(stage))
        .unwrap_or_else(|error| panic!("seed {seed}: {error}"));
    assert_eq!(observed.findings(), [], "seed {seed}");
    (observed.output, observed.event_hash)
}

#[track_caller]
fn output(seed: u64, command: Command) -> Output {
    play(seed, async |stage| stage.output(command).await).0
}

/// What a script prints on a machine of the stage.
async fn on(stage: &Stage, machine: &str, script: &str) -> String {
    rt::time::sleep(std::time::Duration::from_millis(1)).await;
    stage.world().spawn_on(stage.machines()[machine], sh(script).output()).await.unwrap().unwrap().text()
}

/// Why the harness gives up on a program.
#[track_caller]
fn harness_fault(command: Command) -> String {
    match seedstorm::run(1, async |stage: Stage| drop(stage.output(command).await)).verdict {
        Verdict::Fault(reason) => reason,
        other => panic!("{other:?}"),
    }
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(text.contains(part), "no {part:?} in: {text}"));
}
