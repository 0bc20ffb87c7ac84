//! Command lines and exit codes.

use super::file;
use std::ffi::OsString;
use std::process::ExitCode;

const STORM: &str = "\
--seeds 5 --first-seed 2 --jobs 1 --seed-wall-limit 9s --seed-memory-limit-mib 64 --scenario raft3d --faults disk
--strategy guided --rps 500 --duration 3s --no-shrink --out o --baseline b.json --score s.json
--no-load
sweep --for 1m --shard 1/2 --json r.json --out o --no-shrink
campaign --state s --for 1h --no-bisect --baseline b --score s --out o
campaign --queue nats://127.0.0.1 --seeds 9 --range 3 --lost-after 5s
campaign --queue nats://127.0.0.1 --work --jobs 1
merge a.json b.json --baseline b --score s --out o
run --seed 1 --scenario distri --faults network --strategy random --seed-wall-limit 5s
run --plan p.toml --real --html h.html
replay c.toml --commit abc --dirty --profile release --save s
replay --seed 1 --trace --node worker-2 --from 3s --until 4s
shrink c.toml --for 1m --out s.toml
explain c.toml --for 1m --no-shrink --timeline t.html --json
debug c.toml --at 3.5s --gdb
debug --seed 1 --at 12000
plan --seed 1 --scenario metricstream
check-determinism --seeds 2
bench --seeds 1 --determinism 0 --no-real
bench --figures writes,reads --rounds 1 --seconds 1 --node n --against m --data d
mutants --patches p --only a,b --shard 1/7 --strategy swarm,guided --budget 9s --campaigns 1 --shrink 1s --explain 1s
mutants --control-seeds 0 --baseline b --out o
conform --target http://127.0.0.1:1 --system raft3d --requests 1 --seed 1 --token t --patience 1s
abuse --target http://127.0.0.1:1 --peer p --distri d --path / --p99 1s --connections 1 --patience 1s --i-own-this-host
abuse --simulated 1m --seed 1
judge h.edn --model cas-register --max-configurations 9 --json
list knobs --markdown";

#[test]
fn storm_understands_its_flags() {
    for line in STORM.lines() {
        let words = ["storm"].into_iter().chain(line.split(' ')).map(OsString::from);
        assert_eq!(storm::cli::understands(words), Ok(()), "{line}");
    }
}

#[test]
fn storm_keeps_its_exit_codes() {
    let code = |words: &[&str]| storm::cli::run(["storm"].iter().chain(words).map(OsString::from));
    assert_eq!(code(&["judge", file("valid.edn").to_str().unwrap()]), ExitCode::from(0));
    assert_eq!(code(&["judge", file("stale.edn").to_str().unwrap()]), ExitCode::from(1));
    assert_eq!(code(&["judge", "/no/such/history.edn"]), ExitCode::from(2));
}

#[test]
fn loadgen_keeps_its_flags_and_exit_codes() {
    let directory = tempfile::tempdir().unwrap();
    let out = |name: &str| directory.path().join(name).display().to_string();
    let mut line =
        "loadgen --quiet --plain --rps 20 --once --duration 1s --settle 0s --timeout 5s --users 4 \
                    --series 4 --workers 3 --spread --no-sampling --seed 3 --slo errors<1% --repeat 1"
            .to_owned();
    for form in ["json", "junit", "page", "csv", "hgrm", "hlog"] {
        line += &format!(" --{form} {}", out(form));
    }
    // 3: this machine was too busy to keep the rate.
    let code = loadgen::cli::run_with_args(line.split_whitespace());
    assert!([0, 3].map(ExitCode::from).contains(&code), "{code:?}");
    let report = reports::json::from_bytes(&std::fs::read(out("json")).unwrap()).unwrap();
    assert_eq!(report.load.unwrap().target_rps, 20.0);
    let scenario = file("shop.toml").display().to_string();
    assert_eq!(loadgen::cli::run_with_args(["loadgen", "scenario", &scenario]), ExitCode::from(0));
    assert_eq!(loadgen::cli::run_with_args(["loadgen", "--rps", "0"]), ExitCode::from(2));
}
