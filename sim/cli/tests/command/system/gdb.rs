//! `debug --gdb`, with the real gdb.

use crate::Sandbox;
use std::io::{BufRead, BufReader, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Stdio};

/// A script starts the program, so that there is something to choose.
const SYSTEM: &str = "
faults = { kinds = ['pause'], duration = '1s' }
[[machine]]
name = 'box'
command = ['/bin/sh', '-c', 'exec $0', '${dir}/debugged']
ready.log = 'is up'
[[invariant]]
name = 'true'
command = 'true'
";

/// A recorded run in which the program crashes.
struct Case {
    sandbox: Sandbox,
    file: String,
    hash: String,
}

impl Case {
    fn new() -> Self {
        let sandbox = Sandbox::new();
        sandbox.write("debugged.c", include_str!("debugged.c"));
        let mut cc = Command::new("cc");
        cc.args(["-g", "-fPIE", "-pie", "-pthread", "debugged.c", "-o", "debugged"]);
        assert!(cc.current_dir(sandbox.path("")).status().unwrap().success());
        sandbox.test(SYSTEM, 1, 1);
        let seed = sandbox.seeds().remove(0);
        let file = seed.artifacts.into_iter().find(|file| file.ends_with("case.toml")).unwrap();
        Case { sandbox, file, hash: seed.event_hash }
    }

    /// Runs the printed command with these of gdb's. Gives what gdb has said, and what Seedstorm has.
    fn debug(&self, flags: &[&str], commands: &[&str]) -> (String, String) {
        let mut command = self.sandbox.command(&[&["debug", &self.file, "--gdb"], flags].concat());
        let mut seedstorm = command.stdout(Stdio::piped()).spawn().unwrap();
        let (mut output, mut said) = (BufReader::new(seedstorm.stdout.take().unwrap()), String::new());
        while !said.contains("target remote") {
            assert_ne!(output.read_line(&mut said).unwrap(), 0, "{said}");
        }
        let printed = said.lines().last().unwrap();
        let socket = Path::new(printed.split("target remote ").last().unwrap().trim_end_matches('\''));
        let directory = socket.parent().unwrap().to_owned();
        assert_eq!(directory.metadata().unwrap().permissions().mode() & 0o777, 0o700);

        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("{printed} -batch -nx \"$@\" 2>&1"), "sh"]).env_remove("DEBUGINFOD_URLS");
        let gdb = shell.args(commands.iter().flat_map(|command| ["-ex", command])).output().unwrap();
        let gdb = String::from_utf8(gdb.stdout).unwrap();
        if directory.exists() {
            seedstorm.kill().unwrap();
        }
        output.read_to_string(&mut said).unwrap();
        assert!(seedstorm.wait().unwrap().code().is_some(), "gdb has not connected: {gdb}");
        (gdb, said)
    }
}

/// In this order.
#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    let mut rest = text;
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("{part:?} is missing: {text}")).1;
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn breakpoints_steps_and_looks_leave_the_run_as_it_was_recorded() {
    let case = Case::new();
    let commands = "break add if round == 7; continue; print round; info threads; thread apply 1 bt; next; next; \
        delete; break half; continue; print total; print $xmm0.v2_double[0]; finish; break fflush; continue; \
        monitor time; continue; print nowhere; continue";
    let (gdb, said) = case.debug(&[], &Vec::from_iter(commands.split("; ")));
    assert_has(&gdb, &["add (round=7)", "$1 = 7", "(debugged)", "(left)", "(right)", " in main ()"]);
    assert_has(&gdb, &["total += round", "$2 = 90", "$3 = 90", "$4 = 45", "fflush", " s, after "]);
    assert_has(
        &gdb,
        &["received signal SIGSEGV", "*nowhere", "$5 = (int *) 0x0", "terminated with signal SIGSEGV"],
    );
    assert_has(
        &said,
        &["debugged (pid 100) on box", "crashed with SIGSEGV", &case.hash, "same run as recorded"],
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn a_later_moment_shows_waiting_threads_and_a_write_is_told() {
    let case = Case::new();
    let (gdb, said) = case.debug(&["--at", "200ms"], &["bt", "print total", "detach"]);
    assert_has(&gdb, &["usleep", " in main ()", "$1 = 90"]);
    assert_has(&said, &["gdb has detached", &case.hash, "same run as recorded"]);

    let commands = ["break half", "continue", "delete", "print half(5)", "set var total = 3", "detach"];
    let (gdb, said) = case.debug(&["--on", "box", "--process", "debugged"], &commands);
    assert_has(&gdb, &["$1 = 2.5"]);
    assert_has(&said, &["gdb has written memory or registers, so this is another run"]);
    assert!(!said.contains(&case.hash), "{said}");
}

#[test]
fn a_wrong_choice_is_answered_with_the_right_ones() {
    let Case { sandbox, file, .. } = Case::new();
    let debug = |flags: &[&str]| sandbox.run(&[&["debug", &file], flags].concat());
    debug(&["--gdb", "--process", "nobody"]).assert_error("--on box --process debugged: pid 100 from ");
    debug(&["--gdb", "--on", "nowhere"]).assert_error("--on box --process sh: pid 100 from ");
    debug(&["--gdb", "--process", "sh", "--at", "200ms"]).assert_error("has ended by then");
    debug(&["--gdb", "--at", "1h"]).assert_error("choose an earlier `--at`");
    debug(&["--at", "1s", "--on", "box"]).assert_error("--gdb");
    debug(&[]).assert_error("--at");
}
