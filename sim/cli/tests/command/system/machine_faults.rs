//! What a fault on a machine reaches: its programs and their caches, but not the commands that only look at it.

use crate::Sandbox;

impl Sandbox {
    /// The output of a run that passes. Each fault is given by its time, its length and its other keys.
    #[track_caller]
    fn survives(&self, system: &str, faults: &[(u32, u32, &str)]) -> String {
        let fault =
            |(at, length, rest): &(u32, u32, &str)| format!("{{ at_ms = {at}, for_ms = {length}, {rest} }},");
        let faults = String::from_iter(faults.iter().map(fault));
        self.write("seedstorm.toml", system);
        self.write("case.toml", format!("scenario = 'db'\nseed = 1\nduration_ms = 5000\nfault = [{faults}]"));
        self.line("replay case.toml --seed-wall-limit 1h --save saved", 0);
        self.read("saved/output.log")
    }
}

const FULL: &str = "kind = 'disk_full', node = 'db', free_bytes = 0";
const NOTHING: &str = "[[invariant]]\nname = 'nothing'\ncommand = ['true']";

/// The program changes its disk only once, late in the run. The invariant and the probe do so all the time.
const WATCHED: &str = r#"
[[machine]]
name = "db"
command = "echo begins; sleep 3; echo a >/tmp/own || echo refused; echo looks; exec sleep 999"

[[machine]]
name = "other"
command = ["sleep", "999"]

[[invariant]]
name = "it can work"
machine = "db"
when = "always"
command = "echo looks | tee -a /tmp/$$ && timeout 0.5 sync /tmp/$$ && cat /tmp/$$ && getent hosts other"

[faults]
leader = { command = "echo a >/tmp/probe" }
"#;

#[test]
#[cfg(feature = "second-tier")]
fn faults_of_the_disk_and_of_lookups_pass_invariants_and_probes_by() {
    let sandbox = Sandbox::new();
    for fault in [FULL, "kind = 'write_error', node = 'db', after = 1"] {
        assert!(sandbox.survives(WATCHED, &[(0, 4500, fault)]).contains("refused"), "{fault}");
    }
    let others = [
        "kind = 'stalled_disk', node = 'db'",
        "kind = 'failed_lookup', node = 'db'",
        "kind = 'sync_error', node = 'db', after = 1",
    ];
    sandbox.survives(WATCHED, &others.map(|fault| (0, 4500, fault)));
}

#[test]
#[cfg(feature = "second-tier")]
fn no_fault_aims_at_an_invariant_or_a_probe() {
    let system = WATCHED.replace("sleep 3;", "sleep 3; echo late;");
    for cue in ["write = '*'", "log = 'looks'", "site = 'log looks'"] {
        let crash = format!("kind = 'crash', nodes = ['db'], when = {{ {cue}, on = 'db' }}");
        let output = Sandbox::new().survives(&system, &[(0, 100, &crash)]);
        let lives = Vec::from_iter(output.split("begins").skip(1));
        assert!(lives.len() == 2 && lives[0].contains("late"), "{cue}: {output}");
    }
}

#[test]
fn a_daemon_is_asked_to_end_without_the_invariant_beside_it() {
    let system = r#"
        machine = [{ name = "db", command = "(trap 'sleep 1; exit' TERM; while :; do sleep 1; done) &" }]
        invariant = [{ name = "slow", machine = "db", when = "always", command = ["sleep", "4"] }]"#;
    Sandbox::new().survives(system, &[(1000, 100, "kind = 'terminate', nodes = ['db']")]);
}

#[test]
fn a_program_may_give_up_on_a_full_disk_without_having_seen_an_errno() {
    for has_room in ["os.write(log, bytes(999)) == 999", "os.statvfs('/data').f_bavail"] {
        let sandbox = Sandbox::new();
        let open = "log = os.open('/data/log', os.O_CREAT | os.O_WRONLY | os.O_APPEND)";
        sandbox.write(
            "db.py",
            format!("import os, sys, time\n{open}\nwhile {has_room}: time.sleep(0.1)\nsys.exit('no room')"),
        );
        let system = format!(
            "machine = [{{ name = 'db', command = ['/usr/bin/python3', '-S', 'db.py'] }}]\n{NOTHING}"
        );
        assert!(sandbox.survives(&system, &[(1000, 900, FULL)]).contains("no room"));
    }
}

#[test]
fn no_version_runs_the_bytecode_of_another() {
    let written = "files.'release.py' = 'N = 1'\nupgrade.files.'release.py' = 'N = 2'";
    for files in [written, "files = ['one/release.py']\nupgrade.files = ['two/release.py']"] {
        let sandbox = Sandbox::new();
        sandbox.write("one/release.py", "N = 1");
        sandbox.write("two/release.py", "N = 2");
        let program = "import release, time; print(f'<{release.N}>'); time.sleep(999)";
        let system = format!(
            "[[machine]]\nname = 'db'\ndirectory = '/data'\ncommand = ['/usr/bin/python3', '-Sc', \"{program}\"]\n\
             {files}\nupgrade.downgrade = true\n{NOTHING}"
        );
        let [up, down] = ["kind = 'upgrade', node = 'db'", "kind = 'downgrade', node = 'db'"];
        let output = sandbox.survives(&system, &[(1000, 10, up), (1300, 10, down), (1600, 10, up)]);
        assert_eq!(String::from_iter(output.split('<').skip(1).map(|it| &it[..1])), "1212", "{output}");
    }
}
