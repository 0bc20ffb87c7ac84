//! What a campaign may use without any flag, and what it says while its first seed lasts.

use crate::{Outcome, Sandbox};
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

const TRUE: &str = "[[invariant]]\nname = 'true'\ncommand = 'true'\n";
const MIB: u64 = 1 << 20;

/// Its program holds 200 MiB, and computes a little in each simulated second.
fn large() -> Sandbox {
    let sandbox = Sandbox::new();
    let script = "import time\nheld = b'x' * (200 << 20)\nprint('is up', flush=True)\n\
                  while True: sum(range(3_000_000)); time.sleep(1)\n";
    sandbox.write("large.py", script);
    let machine =
        "[[machine]]\nname = 'large'\ncommand = ['python3', '-S', 'large.py']\nready.log = 'is up'\n";
    sandbox.write(
        "seedstorm.toml",
        format!("faults = {{ kinds = ['pause'], duration = '20s' }}\n{machine}{TRUE}"),
    );
    sandbox
}

fn test_within(sandbox: &Sandbox, memory_mib: &str, more: &[&str]) -> Outcome {
    let mut command = sandbox.command(&["test", "--faults", "calm", "--no-shrink", "--out", "out"]);
    Outcome::of(command.args(more).env("SEEDSTORM_MEMORY_MIB", memory_mib))
}

#[test]
fn a_campaign_outlives_an_upgrade_of_its_command() {
    let sandbox = Sandbox::new();
    let machine = "[[machine]]\nname = 'idle'\ncommand = ['/bin/sleep', '100']\n";
    sandbox.write("seedstorm.toml", format!("faults = {{ kinds = [], duration = '1s' }}\n{machine}{TRUE}"));
    // Beside the build, since a hard link cannot cross file systems.
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let installed = directory.path().join("seedstorm");
    std::fs::hard_link(env!("CARGO_BIN_EXE_seedstorm"), &installed).unwrap();
    let upgrade =
        r#"exec 3<"$0" && /bin/rm "$0" && echo broken >"$0" && exec /proc/self/fd/3 test --seeds 1"#;
    let mut command = Command::new("/bin/sh");
    command.args(["-c", upgrade]).arg(installed).current_dir(sandbox.path("")).env_clear();
    Outcome::of(command.stdin(Stdio::null())).exits_with(0);
}

#[test]
#[cfg(feature = "second-tier")]
fn programs_count_towards_the_memory_and_only_as_many_jobs_run_as_fit() {
    let sandbox = large();
    test_within(&sandbox, "600", &["--seeds", "3", "--jobs", "3"]).exits_with(0);
    let report = sandbox.report("out/report.json").simulation.unwrap();
    assert!(report.memory.unwrap().worker_peak_bytes > 200 * MIB, "{:?}", report.memory);
    assert!(sandbox.read("out/report.json").contains("The memory had room for 1 of 3 jobs"));
    assert_eq!(report.ran(), 3);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_seed_that_outgrows_the_host_ends_with_advice_unless_a_limit_is_chosen() {
    let sandbox = large();
    test_within(&sandbox, "150", &["--seeds", "1"]).exits_with(2);
    let fault = sandbox.seeds()[0].harness_fault.clone().unwrap();
    assert!(
        fault.contains("with its programs, and the host has 150 MiB") && fault.contains("memory_mib"),
        "{fault}"
    );
    test_within(&sandbox, "150", &["--seeds", "1", "--seed-memory-limit-mib", "1024"]).exits_with(0);
}

#[test]
#[cfg(feature = "second-tier")]
fn the_log_names_what_a_long_boot_waits_for() {
    let sandbox = Sandbox::new();
    let file = "faults.recovery = '1h'\n[[machine]]\nname = 'db'\ncommand = 'sleep infinity'\n\
                [[job]]\nname = 'migrate'\nafter = ['db']\ncommand = 'while :; do : >/dev/null; done'\n";
    sandbox.write("seedstorm.toml", format!("{file}{TRUE}"));
    let mut command = sandbox.command(&["test", "--seeds", "1", "--jobs", "1", "--out", "out"]);
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    let is_named = lines.by_ref().take(8).any(|line| line.ends_with("; starting the job migrate"));
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(is_named);
}
