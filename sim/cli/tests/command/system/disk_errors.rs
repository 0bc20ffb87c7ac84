//! What a program may do after a disk error, and what it may not.

use crate::Sandbox;
use std::process::Command;

const WORKLOAD: &str = "[workload]\nkind = 'set'\nprotocol = 'http'\nport = 80\nclients = 1\nrate = 20\n\
    add = 'PUT /${value}'\nread = '/'\n";

fn built() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("db.c", include_str!("disk_errors.c"));
    let status = Command::new("cc").args(["-w", "db.c", "-o", "db"]).current_dir(sandbox.path("")).status();
    assert!(status.unwrap().success());
    sandbox
}

impl Sandbox {
    /// Replays one failed write.
    #[track_caller]
    fn fail_a_write(&self, command: &str, knobs: &str, more: &str, code: i32) -> String {
        let machine = format!("[[machine]]\nname = 'db'\ncommand = {command}\n");
        self.write("seedstorm.toml", format!("faults.recovery = '3s'\n{machine}{WORKLOAD}{more}"));
        let fault = "{ kind = 'write_error', node = 'db', after = 1, at_ms = 100, for_ms = 900 }";
        let plan = format!(
            "scenario = 'db'\nseed = 1\nduration_ms = 1500\nknobs = {{ {knobs} }}\nfault = [{fault}]"
        );
        self.write("plan.toml", plan);
        let screen = self.line("replay plan.toml --seed-wall-limit 1h", code);
        assert!(code == 1 || screen.contains("injected 1, took effect 1"), "{screen}");
        screen
    }
}

#[test]
fn a_program_may_give_up_but_a_memory_fault_is_no_way_to_stop() {
    let sandbox = built();
    for way in ["abort", "trap", "assert"] {
        sandbox.fail_a_write(&format!("['./db', '{way}']"), "", "", 0);
    }
    for (command, words) in [
        ("['./db', 'segv']", "SIGSEGV"),
        ("'./db segv; exit $?'", "SIGSEGV"),
        ("['./db', 'free']", "double free"),
    ] {
        let screen = sandbox.fail_a_write(command, "", "", 1);
        assert!(screen.contains("violated no-stop") && screen.contains(words), "{screen}");
    }
    let known = "[[known]]\nchecker = 'no-stop'\nfault = 'write_error'\nreason = 'issue 7'";
    assert!(sandbox.fail_a_write("['./db', 'segv']", "", known, 0).contains("SET ASIDE"));
}

#[test]
fn a_program_may_refuse_until_its_restart_but_must_answer() {
    let (sandbox, knob) = (built(), "after_disk_error = 1");
    assert!(
        sandbox.fail_a_write("['./db', 'read-only']", knob, "", 0).contains("db is killed and restarted")
    );
    assert!(
        sandbox
            .fail_a_write("['./db', 'hang']", knob, "", 1)
            .contains("recovery: db hangs after a disk error")
    );
    assert!(sandbox.fail_a_write("['./db', 'hang']", "", "", 0).contains("db is killed and restarted"));
    sandbox.write(
        "seedstorm.toml",
        sandbox.read("seedstorm.toml").replace("faults.", "faults.kinds = 'disk'\nfaults."),
    );
    assert!(sandbox.line("plan --seed 1", 0).contains(knob));
}

#[test]
fn a_program_that_serves_again_is_judged_with_what_it_has_left_behind() {
    let (sandbox, knob) = (built(), "after_disk_error = 2");
    let tidy =
        "[[invariant]]\nname = 'tidy'\nmachine = 'db'\ncommand = 'test ! -e /dev/shm/mess'\nwhen = 'finally'";
    let screen = sandbox.fail_a_write("['./db', 'leak']", knob, tidy, 1);
    assert!(screen.contains("violated invariant tidy") && screen.contains("is not restarted"), "{screen}");
    sandbox.fail_a_write("['./db', 'read-only']", knob, tidy, 0);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_loop_of_system_calls_is_named_unless_it_gets_somewhere() {
    let sandbox = built();
    let screen = sandbox.fail_a_write("['./db', 'spin']", "after_disk_error = 1", "", 1);
    for words in ["db (pid 100) spins: it has repeated write(2, …)", "| job not ready"] {
        assert!(screen.contains(words), "{screen}");
    }
    // Slowed down, its last 10,000 rounds would take longer than it has to start.
    assert!(!sandbox.fail_a_write("['./db', 'busy']", "", "", 0).contains("spins"));
}

#[test]
fn searches_find_a_crash_after_a_disk_error() {
    let (sandbox, machine) = (built(), "[[machine]]\nname = 'db'\ncommand = ['./db', 'segv']");
    let file = format!("faults.recovery = '3s'\n{machine}\n{WORKLOAD}");
    // In `kinds`, `disk` is the group of faults, and not the technique of that name.
    sandbox.assert_says(
        &format!("faults.kinds = ['disk']\n{file}"),
        1,
        1,
        &["SIGSEGV", "technique `mixture`"],
    );

    sandbox.write("seedstorm.toml", file);
    let line = "test --seeds 10 --jobs 1 --no-shrink --fail-fast --seed-wall-limit 1h --out out";
    let mut command = sandbox.command(&Vec::from_iter(line.split(' ')));
    let screen = crate::Outcome::of(command.env("SEEDSTORM_TECHNIQUES", "disk")).exits_with(1);
    assert!(screen.contains("SIGSEGV") && screen.contains("technique `disk`"), "{screen}");
}
