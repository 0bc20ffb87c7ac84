//! Command lines and exit codes.

use crate::{PATIENT, Project};

const LINES: &str = "\
init compose.yaml --force
init --example
init --schema
test db.toml --seeds 5 --first-seed 2 --jobs 1 --seed-wall-limit 9s --seed-memory-limit-mib 64 --faults disk
test --file db.toml --strategy guided --no-shrink --out o --baseline b.json --for 1m --shard 1/2 --fail-fast
replay c.toml --seed-wall-limit 9s --save s --trace --strace --node db --from 3s --until 4s --file db.toml
replay --seed 1 --faults calm --strategy random --copy-out d --at 3.2s
replay c.toml --commit abc --dirty --profile release
shrink c.toml --for 1m --out s.toml --file db.toml
explain c.toml --for 1m --no-shrink --timeline t.html --json --file db.toml
debug c.toml --at 3.5s --gdb --file db.toml
debug --seed 1 --faults network --strategy swarm --at 12000
plan --seed 1 --faults clock --strategy swarm --file db.toml
crash-points c.toml --node db --list --out o --file db.toml
crash-points --seed 3 --faults calm --strategy random --node db
campaign --seeds 5 --first-seed 2 --jobs 1 --seed-wall-limit 9s --seed-memory-limit-mib 64 --faults disk
campaign --strategy swarm --for 8h --state s --baseline b.json --out o --file db.toml --no-bisect --score s.json
campaign --queue nats://127.0.0.1:1 --work --range 3 --lost-after 5s
test --score s.json
check-determinism --seeds 5 --first-seed 2 --jobs 1 --seed-wall-limit 9s --seed-memory-limit-mib 64
check-determinism --faults swarm --strategy random --file db.toml
exec --seed 7 -e A=1 --env B --for 30s --strace --copy-out d --cores c --root r --share s --user 0
exec --cpus 4 --memory 512 --max-processes 9 --compute-limit 1s --host-processor
load http://127.0.0.1:1/ -X PUT -H 'a: b' -d x -u a:b -b a=b -A me -L -k -E c.pem -c 2 -z 1s -q
load http://127.0.0.1:1/ --method PUT --header 'a: b' --data x --user a:b --cookie a=b --user-agent me --location
load http://127.0.0.1:1/ -m PUT -a a:b -F a=b --form c=d --compressed --http2 --insecure --streams 9 --protoset p
load http://127.0.0.1:1/ --request PUT --data-binary x --http2-prior-knowledge --cacert a --cert b --key c
load http://127.0.0.1:1/ --scenario a.toml=3 --scenario b.toml --token t --rps 5 --duration 1s --settle 0s --seed 2
load http://127.0.0.1:1/ --schedule spike:200..2000,at=4s,for=2s --timeout 1s --users 9 --abort-on-breach
load http://127.0.0.1:1/ --concurrency 2 --shard 1/3 --start-at 2027-01-31T12:00:00Z --slo p99<50ms,errors<0.1%
load http://127.0.0.1:1/ --repeat 3 --baseline b --json a --junit b --page c --csv d --requests-csv e --markdown f
load http://127.0.0.1:1/ --sarif a --hgrm b --quiet --plain --hlog c --metrics 127.0.0.1:1 --otlp http://127.0.0.1:1
load db.toml --fault 'at 5s crash db-1 for 2s' --plan c.toml --save s
scenario shop.toml
scenario --openapi api.yaml -k
scenario --curl - --insecure
scenario --har visit.har --host a --host b --assets
check h.edn --model bank --total-amount 9 --allow-negative-balances --page p.html --json --complete
check h.edn --consistency snapshot-isolation --ttl 3s --max-configurations 9 --porcupine
check h.edn --consistency-models serializable
merge a.json b.json --baseline b --score s --out o
doctor --json
example-server --listen 127.0.0.1:1 --data d --no-sync";

/// Flags and their values are read from the left, so `--help` is reached only if all before it are understood.
#[test]
fn every_flag_is_understood() {
    let project = Project::new();
    for line in LINES.lines() {
        project.run(&format!("{line} --help"), &[0]);
    }
    project.run("test --no-such-flag --help", &[2]);
    project.run("test --seeds many --help", &[2]);
    for shell in "bash elvish fish powershell zsh".split(' ') {
        assert!(!project.run(&format!("completions {shell}"), &[0]).is_empty());
    }
    for flag in "-h --help -V --version".split(' ') {
        project.run(flag, &[0]);
    }
}

#[test]
fn a_history_is_valid_or_not() {
    let project = Project::new();
    project.run("check histories/valid.jsonl", &[0]);
    project.run("check histories/stale.edn --model cas-register", &[1]);
}

#[test]
fn what_reaches_no_verdict_ends_with_2() {
    let project = Project::new();
    std::fs::write(project.path("dead.toml"), "[[machine]]\nname = 'a'\ncommand = ['false']").unwrap();
    project.run(&format!("test dead.toml --seeds 1 {PATIENT}"), &[2]);
    for line in
        ["no-such-command", "test", "test notes.txt", "replay none.toml", "check none.edn", "merge none.json"]
    {
        project.run(line, &[2]);
    }
}

#[test]
fn exec_ends_as_its_program_does() {
    let output =
        Project::new().run("exec --seed 7 -e A=1 --user 7 -- sh -c 'echo $A $(id -u); exit 42'", &[42]);
    assert_eq!(output, "1 7\n");
}

#[test]
fn the_commands_around_a_seed_end_with_0() {
    let project = Project::new();
    std::fs::write(project.path("drawn.toml"), project.run("plan --seed 1 --file store.toml", &[0])).unwrap();
    project.run("replay drawn.toml --file store.toml --seed-wall-limit 1h", &[0]);
    project.run(&format!("check-determinism --file store.toml --seeds 1 {PATIENT}"), &[0]);
    project.run("crash-points --file store.toml --seed 1 --faults calm --node store --list", &[0]);
}
