//! A case is complete: it replays anywhere, says what differs, and can be searched for again.

use super::{STORE, forgetful};
use crate::{Outcome, Sandbox};
use std::fs::{self, File, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, SystemTime};

const CASE: &str = "out/failures/seed-0/case.toml";
const TEST: &str = "test --seeds 1 --no-shrink --faults calm --seed-wall-limit 1h --out out";
const SAME: &str = "the same run as recorded";

const SYSTEM: &str = r#"
[[machine]]
name = "app"
command = ["serve", "./main.sh", "${dir}/settings", "${seedstorm}", "${env:MODE:-good}"]
env.PASSWORD = "${env:APP_PASSWORD:-}"

[[invariant]]
name = "nothing"
command = ["true"]

[faults]
duration = "2s"
"#;

/// It prints, and so makes a part of the run, whatever could tell two hosts apart.
const MAIN: &str = r#"
. ../common/words.sh
echo "$0 $*"; pwd -P; id -u; umask; ulimit -a; env | grep -v PASSWORD; ls -a . /tmp
stat -c '%n %i %u %g %a %h %Y' . "$0" "$1" "$2" "$(command -v serve)"
sleep 1
[ "$3" = good ] || [ -e mended ] && exec sleep 1000
exit 1
"#;

/// A checkout and, elsewhere, a program that finds its installation by its own path.
struct Host {
    sandbox: Sandbox,
    checkout: &'static str,
    programs: &'static str,
}

impl Host {
    fn new(checkout: &'static str, programs: &'static str) -> Self {
        let sandbox = Sandbox::new();
        for (name, text) in [
            (format!("{checkout}/app/seedstorm.toml"), SYSTEM),
            (format!("{checkout}/app/main.sh"), MAIN),
            (format!("{checkout}/app/settings"), ""),
            (format!("{checkout}/common/words.sh"), "echo words"),
            (format!("{programs}/v1/serve"), "#!/bin/sh\necho $0; cat ${0%/*}/../v1/motd; exec sh \"$@\""),
            (format!("{programs}/v1/motd"), "hello\n"),
        ] {
            sandbox.write(&name, text);
            fs::set_permissions(sandbox.path(&name), Permissions::from_mode(0o755)).unwrap();
        }
        fs::create_dir(sandbox.path(&format!("{programs}/bin"))).unwrap();
        symlink("../v1/serve", sandbox.path(&format!("{programs}/bin/serve"))).unwrap();
        Host { sandbox, checkout, programs }
    }

    fn file(&self, name: &str) -> String {
        format!("{}/app/{name}", self.checkout)
    }

    fn enter<'a>(&self, command: &'a mut Command) -> &'a mut Command {
        let programs = self.sandbox.path(self.programs).join("bin");
        command.current_dir(self.sandbox.path(&self.file(""))).env("PATH", programs)
    }

    fn run(&self, line: &str, variables: &[(&str, &str)]) -> Outcome {
        let mut command = self.sandbox.command(&Vec::from_iter(line.split(' ')));
        Outcome::of(self.enter(&mut command).envs(variables.iter().copied()))
    }

    /// With a case.
    fn failing(variables: &[(&str, &str)]) -> Self {
        let host = Host::new("work", "tools");
        let screen = host.run(TEST, variables).exits_with(1);
        assert!(
            screen.contains("exited with code 1") && screen.contains(&format!("replay {CASE}")),
            "{screen}"
        );
        host
    }
}

#[test]
fn a_case_replays_in_another_directory_as_another_user_in_another_shell() {
    let found = Host::failing(&[("MODE", "bad")]);
    let output = found.sandbox.read(&found.file("out/failures/seed-0/output.log"));
    assert!(["hello", "words", "/serve"].iter().all(|words| output.contains(words)), "{output}");

    let other = Host::new("a much/longer/way to/the clone", "opt/some/where");
    other.sandbox.write(&other.file("kept.toml"), found.sandbox.read(&found.file(CASE)));
    other.sandbox.write("libraries/libother.so", "");
    drop(found);
    let binary = other.sandbox.path("renamed");
    // By another process: a child of another test would hold a file open that this one writes.
    assert!(Command::new("cp").arg(env!("CARGO_BIN_EXE_seedstorm")).arg(&binary).status().unwrap().success());
    let script = other.sandbox.path(&other.file("main.sh"));
    File::open(&script).unwrap().set_modified(SystemTime::now() - Duration::from_secs(9999)).unwrap();
    fs::set_permissions(&script, Permissions::from_mode(0o775)).unwrap();

    let mut shell = Command::new("/bin/sh");
    let line =
        "umask 077; ulimit -S -n 200; ulimit -S -s 4096; exec \"$0\" replay kept.toml --seed-wall-limit 1h";
    other.enter(shell.args(["-c", line]).arg(binary).env_clear());
    shell.env("LD_LIBRARY_PATH", other.sandbox.path("libraries")).env("TMPDIR", other.sandbox.path(""));
    shell.envs([
        ("LANG", "de_DE.UTF-8"),
        ("LC_ALL", "C"),
        ("TZ", "Asia/Tokyo"),
        ("HOME", "/"),
        ("MODE", "good"),
    ]);
    // Only root can be somebody else.
    if script.metadata().unwrap().uid() == 0 {
        assert!(
            Command::new("chmod")
                .args(["-R", "a+rX"])
                .arg(other.sandbox.path(""))
                .status()
                .unwrap()
                .success()
        );
        shell.uid(65534).gid(65534);
    }
    let replayed = Outcome::of(&mut shell);
    assert!(replayed.stderr.contains("this shell: LD_LIBRARY_PATH, MODE;"), "{replayed:#?}");
    assert!(replayed.code == Some(1) && replayed.stdout.contains(SAME), "{replayed:#?}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_replay_says_what_differs_and_is_a_harness_fault_if_nothing_does() {
    let host = Host::failing(&[("MODE", "bad")]);
    let says = |line: &str, code: i32, words: &str| {
        let outcome = host.run(line, &[]);
        assert!(
            outcome.code == Some(code) && (outcome.stdout.clone() + &outcome.stderr).contains(words),
            "{outcome:#?}"
        );
    };
    let (replay, case) = (format!("replay {CASE}"), host.sandbox.read(&host.file(CASE)));
    assert!(case.lines().count() < 80, "{case}");
    says(&format!("{replay} --file seedstorm.toml"), 1, &format!("{replay} --file seedstorm.toml\n"));
    says(&format!("{replay} --current-env"), 0, "the variable MODE was \"bad\", and is unset");

    // Its workers have the recorded variables too.
    says(&format!("shrink {CASE} --for 1h --out small.toml"), 0, "saved small.toml");
    says("replay small.toml", 1, SAME);

    let other_run = case.replace("#: hash = \"", "#: hash = \"0");
    for (edited, code, words) in [
        (other_run.clone(), 2, "HARNESS FAULT"),
        (other_run.replace("#: version = \"", "#: version = \"0."), 1, "Seedstorm was version 0.0."),
        (other_run.replace("#: build = \"", "#: build = \"0"), 1, "another build"),
        (case.replace("\nseed = 0", "\nseed = 1"), 1, "the plan was edited"),
        (case.replace("#: [run]", "#: [run"), 2, "mend or delete"),
    ] {
        host.sandbox.write(&host.file("edited.toml"), edited);
        says("replay edited.toml", code, words);
    }

    host.sandbox.write("work/common/words.sh", "exec sleep 1000");
    says(&replay, 0, "changed: ");
    says(&replay, 0, "work/common/words.sh\n");
    host.sandbox.write("work/common/words.sh", "echo words");
    host.sandbox.write(&host.file("mended"), "");
    says(&replay, 0, "work/app\n");
}

#[test]
fn a_secret_is_named_and_not_stored() {
    let secret = ("APP_PASSWORD", "made-up-for-this-test");
    let host = Host::failing(&[("MODE", "bad"), secret]);
    let case = host.sandbox.read(&host.file(CASE));
    assert!(case.contains("secrets = [\"APP_PASSWORD\"]") && !case.contains("made-up"), "{case}");
    assert!(host.run(&format!("replay {CASE}"), &[secret]).exits_with(1).contains(SAME));
    host.sandbox.write(&host.file(CASE), case.replace("#: hash = \"", "#: hash = \"0"));
    for (variables, words) in
        [(&[secret][..], "perhaps the secret APP_PASSWORD"), (&[], "was a secret, and is unset")]
    {
        let outcome = host.run(&format!("replay {CASE}"), variables);
        assert!(outcome.code == Some(1) && outcome.stderr.contains(words), "{outcome:#?}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn an_older_case_is_found_again_unless_its_bug_is_fixed() {
    let (sandbox, file) =
        (Sandbox::new(), format!("{STORE}[workload]\nkind = 'set'\nprotocol = 'http'\nport = 80\n"));
    let file = file + "add = 'PUT /items/${value}'\nread = 'GET /items'\n";
    sandbox.write("seedstorm.toml", forgetful(&file));
    let fault = "[[fault]]\nat_ms = 50\nfor_ms = 20\nkind = 'power_loss'\nnodes = ['store']\n";
    let head = "# Found at commit 864dc597, release build.\n# lost-write: 1 write is lost\n";
    sandbox.write("old.toml", format!("{head}scenario = 'store'\nseed = 0\nduration_ms = 50\n{fault}"));
    sandbox.line("renew old.toml --jobs 1 --for 1h --seed-wall-limit 1h", 0);
    let replayed = sandbox.line("replay renewed.toml", 1);
    assert!(replayed.contains(SAME) && replayed.contains("violated lost-write"), "{replayed}");

    sandbox.write("seedstorm.toml", file);
    let fixed = sandbox.run(&["renew", "renewed.toml", "--seeds", "3", "--out", "again.toml"]);
    assert!(
        fixed.code == Some(2) && fixed.stderr.contains("3 runs near renewed.toml violated lost-write"),
        "{fixed:?}"
    );
    assert!(!sandbox.path("again.toml").exists());
}

const IDLE: &str = "[[machine]]\nname = 'idle'\ncommand = ['sleep', '1000']\n[faults]\nduration = '1s'\n";

#[test]
fn a_report_that_meets_a_full_disk_is_no_pass() {
    let sandbox = Sandbox::new();
    sandbox.write("seedstorm.toml", IDLE);
    fs::create_dir(sandbox.path("out")).unwrap();
    symlink(Path::new("/dev/full"), sandbox.path("out/junit.xml")).unwrap();
    let outcome = sandbox.run(&Vec::from_iter(TEST.split(' ')));
    assert!(outcome.code == Some(2) && outcome.stderr.contains("No space left"), "{outcome:#?}");
}
