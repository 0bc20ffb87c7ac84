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
        assert!(screen.contains("write_error: planned 1, injected 1, took effect 1"), "{screen}");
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
}
