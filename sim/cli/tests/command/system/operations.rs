//! Upgrades and operations are drawn unasked, shrunk and replayed, and clients follow the members.

use super::STORE;
use crate::{Outcome, Sandbox};
use std::collections::BTreeSet;

const TRUE: &str = "[[invariant]]\nname = 'true'\ncommand = 'true'\n";
const SET: &str = "[workload]\nkind = 'set'\nprotocol = 'http'\nport = 80\nrate = 10\n\
    add = 'PUT /items/${value}'\nread = 'GET /items'\n";

/// Its first version cannot read what the second has written.
fn versions(more: &str, faults: &str) -> String {
    let script = "if [ $VERSION = 1 -a -e /data/new ]; then echo unknown format; exit 1; fi; \
        [ $VERSION = 1 ] || touch /data/new; echo is up; exec sleep infinity";
    format!(
        "faults = {{ duration = '3s', {faults} }}\n[[machine]]\nname = 'box'\ncount = 2\ncommand = '{script}'\n\
         env.VERSION = 1\nready.log = 'is up'\nupgrade = {{ env.VERSION = 2, {more} }}\n{TRUE}"
    )
}

impl Sandbox {
    fn kinds_that_bit(&self) -> BTreeSet<String> {
        let faults = self.seeds().into_iter().flat_map(|seed| seed.faults);
        faults.filter(|fault| fault.bit > 0).map(|fault| fault.kind).collect()
    }

    /// The smallest case of the last seed.
    fn shrunk(&self) -> String {
        let seed = self.seeds().last().unwrap().seed;
        self.line(&format!("shrink out/failures/seed-{seed}/case.toml --for 1h --out small.toml"), 0);
        assert!(self.line("replay small.toml", 1).contains("the same run as recorded"));
        self.read("small.toml")
    }

    /// Replays one operation, and gives the screen.
    fn operate(&self, name: &str, node: &str, code: i32) -> String {
        let fault =
            format!("{{ kind = 'operation', name = '{name}', node = '{node}', at_ms = 500, for_ms = 1 }}");
        self.write(
            "case.toml",
            format!("scenario = 'store'\nseed = 1\nduration_ms = 3000\nfault = [{fault}]"),
        );
        let screen = self.line("replay case.toml --save saved", code);
        Vec::from_iter(screen.split_whitespace()).join(" ")
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_way_back_is_drawn_only_if_the_file_allows_it() {
    let sandbox = Sandbox::new();
    sandbox.test(&versions("", ""), 20, 0);
    let kinds = sandbox.kinds_that_bit();
    assert!(["upgrade", "full_upgrade", "crash"].iter().all(|it| kinds.contains(*it)), "{kinds:?}");
    assert!(!kinds.contains("downgrade"));

    sandbox.assert_says(&versions("downgrade = true", ""), 20, 1, &["unknown format"]);
    let case = sandbox.shrunk();
    let kinds = Vec::from_iter(case.lines().filter(|line| line.starts_with("kind = ")));
    assert_eq!(kinds, ["kind = \"upgrade\"", "kind = \"downgrade\""]);
}

#[test]
fn versions_are_not_mixed_if_the_file_leaves_that_out() {
    let sandbox = Sandbox::new();
    sandbox.test(&versions("downgrade = true", "kinds = ['pause'], without = ['upgrade']"), 8, 0);
    assert_eq!(sandbox.kinds_that_bit(), BTreeSet::from(["full_upgrade", "pause"].map(str::to_owned)));
}

#[test]
fn a_failure_of_any_restart_is_not_laid_on_the_upgrade() {
    let sandbox = Sandbox::new();
    let file = versions("", "kinds = ['upgrades']")
        .replace("if [ $VERSION = 1 -a", "if [")
        .replace("= 1 ] ||", "= 0 ] ||");
    sandbox.assert_says(&file, 2, 1, &["unknown format"]);
    let case = sandbox.shrunk();
    assert!(case.contains("kind = \"terminate\"") && !case.contains("kind = \"upgrade\""), "{case}");
}

#[test]
fn a_daemon_is_asked_to_end_and_the_next_version_gets_its_own_files() {
    let sandbox = Sandbox::new();
    let file = r#"
[[machine]]
name = "store"
command = """echo reads $(cat /data/conf); echo rewritten > /data/conf
    (trap 'sleep 1; echo has flushed; exit' TERM; while :; do sleep 1; done) &"""
files.conf = "old"
upgrade.files.conf = "new"
"#;
    sandbox.write("seedstorm.toml", format!("{file}{TRUE}"));
    let fault = "{ kind = 'upgrade', node = 'store', at_ms = 500, for_ms = 1 }";
    sandbox
        .write("case.toml", format!("scenario = 'store'\nseed = 1\nduration_ms = 1000\nfault = [{fault}]"));
    sandbox.line("replay case.toml --save saved", 0);
    let log = sandbox.read("saved/output.log");
    assert!(log.split_once("has flushed").is_some_and(|(_, later)| later.contains("reads new")), "{log}");
}

#[test]
fn a_stop_lands_in_the_window_of_an_operation() {
    let sandbox = Sandbox::new();
    let machine = "[[machine]]\nname = 'box'\nready.log = 'is up'\nsetup = 'touch /data/file; sync'\n\
        command = '[ -e /data/file ] || { echo no file; exit 1; }; echo is up; exec sleep infinity'\n";
    let compact = "import os; open('/data/new', 'w').close(); os.remove('/data/file'); os.rename('/data/new', '/data/file')";
    let operation = format!(
        "[[operation]]\nname = 'compact'\nmachine = 'box'\ncommand = ['/usr/bin/python3', '-S', '-c', \"{compact}\"]\n"
    );
    sandbox.assert_says(&format!("{machine}{operation}{TRUE}"), 25, 1, &["no file"]);
    let case = sandbox.shrunk();
    assert!(case.contains("name = \"compact\"") && case.matches("[[fault]]").count() == 2, "{case}");
}

#[test]
#[cfg(feature = "second-tier")]
fn an_operation_meets_the_finished_file_of_its_interrupted_try() {
    let sandbox = Sandbox::new();
    let machine =
        "[[machine]]\nname = 'box'\nready.log = 'is up'\ncommand = 'echo is up; exec sleep infinity'\n";
    // All writes are one call site, so only a stop at the rename leaves the whole file.
    let compact = "[ \"$(cat /data/new)\" = 123456789 ] && touch /data/stale; : >/data/new; \
        for n in 1 2 3 4 5 6 7 8 9; do printf $n >>/data/new; done; mv /data/new /data/file";
    let operation = format!("[[operation]]\nname = 'compact'\nmachine = 'box'\ncommand = '{compact}'\n");
    let invariant = "[[invariant]]\nname = 'fresh'\nmachine = 'box'\ncommand = '[ ! -e /data/stale ]'\n";
    sandbox.assert_says(&format!("{machine}{operation}{invariant}"), 8, 1, &["invariant fresh"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn an_operation_that_never_succeeds_is_no_violation_and_no_pass() {
    let sandbox = Sandbox::new();
    let file = |what: &str| {
        format!(
            "faults = {{ duration = '1s', recovery = '2s' }}\n{STORE}{SET}[[operation]]\nname = 'tidy'\n{what}\n"
        )
    };
    let gap = "the operation `tidy` succeeded in no seed";
    sandbox.assert_says(&file("command = 'echo not today; exit 1'"), 2, 2, &[gap, "not today"]);
    assert!(sandbox.operate("tidy", "@nobody", 0).contains("not today"));
    assert!(sandbox.operate("tidi", "@nobody", 2).contains("tidy"));
    sandbox.write(
        "seedstorm.toml",
        file("steps = [{ stop = 'store' }, { command = 'false' }, { start = 'store' }]"),
    );
    assert!(sandbox.operate("tidy", "@nobody", 0).contains("the run was cut short"));
}

#[test]
#[cfg(feature = "second-tier")]
fn clients_and_final_reads_follow_the_members() {
    let sandbox = Sandbox::new();
    let workload =
        "[workload]\nkind = 'availability'\nprotocol = 'http'\nport = 80\nrate = 20\nread = 'GET /items'\n";
    let operations = "[[operation]]\nname = 'add'\nmachine = 'store'\nsteps = [{ start = '${name}' }]\n\
        [[operation]]\nname = 'remove'\nmachine = 'store'\nsteps = [{ stop = '${name}' }]\n\
        [[operation]]\nname = 'botch'\nmachine = 'store'\nsteps = [{ start = '${name}', words = ['--nonsense'] }]\n";
    sandbox.write("seedstorm.toml", format!("{STORE}count = 3\nspare = 1\n{workload}{operations}"));
    let last_asked = || {
        let history = sandbox.read("saved/history.jsonl");
        let node = |line: &str| {
            Some(serde_json::from_str::<serde_json::Value>(line).ok()?["node"].as_str()?.to_owned())
        };
        Vec::from_iter(BTreeSet::from_iter(history.lines().rev().take(12).filter_map(node))).join(" ")
    };
    sandbox.operate("add", "store-4", 0);
    assert_eq!(last_asked(), "store-1 store-2 store-3 store-4");
    sandbox.operate("remove", "store-2", 0);
    assert_eq!(last_asked(), "store-1 store-3");
    assert!(sandbox.operate("botch", "store-4", 1).contains("--nonsense"));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_restore_may_undo_only_what_came_after_its_back_up() {
    let sandbox = Sandbox::new();
    let restore = |rewinds: bool, last: &str, code| {
        let steps = format!(
            "{{ command = 'cp -r /data /tmp/copy; sleep 1' }}, {{ stop = '${{name}}' }}, {last}, {{ start = '${{name}}' }}"
        );
        let operation = format!(
            "[[operation]]\nname = 'restore'\nmachine = 'store'\nrewinds = {rewinds}\nsteps = [{steps}]"
        );
        sandbox.write("seedstorm.toml", format!("faults.recovery = '2s'\n{STORE}{SET}{operation}"));
        sandbox.operate("restore", "store", code)
    };
    let copy_back = "{ command = 'cp -r /tmp/copy/. /data' }";
    restore(true, copy_back, 0);
    assert!(restore(false, copy_back, 1).contains("lost-write"));
    assert!(restore(true, "{ wipe = '${name}' }", 1).contains("lost-write"));
}

#[test]
fn mistakes_are_told_with_their_lines() {
    let sandbox = Sandbox::new();
    let operation = |rest: &str| format!("[[operation]]\nname = 'it'\nmachine = 'store'\n{rest}");
    for (more, words) in [
        ("upgrade = {}".to_owned(), "`upgrade` changes nothing"),
        ("count = 2\nspare = 1".to_owned(), "it would never run"),
        ("[faults]\nkinds = ['upgrades']".to_owned(), "no [[machine]] has an `upgrade`"),
        (operation(""), "either a `command` or `steps`"),
        (operation("steps = [{ start = '${name}' }]"), "it starts a machine that runs already"),
        (operation("steps = [{ stop = '${name}' }]"), "a group of three at least"),
        (operation("steps = [{ stop = 'store', start = 'store' }]"), "a step has one of"),
        (operation("steps = [{ wipe = 'stroe' }]"), "store"),
    ] {
        sandbox.write("seedstorm.toml", format!("{STORE}{more}\n"));
        let Outcome { code, stderr, .. } = sandbox.run(&["test"]);
        assert!(
            code == Some(2) && stderr.contains(words) && stderr.contains("seedstorm.toml, line"),
            "{stderr}"
        );
    }
}

#[test]
fn a_step_that_never_works_is_given_up_early_if_no_fault_is_to_blame() {
    let sandbox = Sandbox::new();
    let machine = "[[machine]]\nname = 'store'\ncommand = ['sleep', 'infinity']\n";
    let operation = "[[operation]]\nname = 'mend'\nmachine = 'store'\nsteps = [{ command = 'exit 3' }]\n";
    sandbox.write("seedstorm.toml", format!("{machine}{operation}{TRUE}"));
    let screen = sandbox.operate("mend", "store", 0);
    assert!(screen.contains("times without any other fault") && screen.contains("code 3"), "{screen}");
}

#[test]
fn a_next_version_whose_program_is_missing_is_a_mistake_of_the_file() {
    let file = versions("command = './box-v2 --serve'", "kinds = ['upgrade']");
    Sandbox::new().assert_says(&file, 2, 2, &["the `upgrade` of box"]);
}

#[test]
fn a_search_finds_an_operation_that_ends_its_server() {
    let machine = "[[machine]]\nname = 'box'\nready.log = 'is up'\n\
        command = 'echo is up; until [ -e /data/mess ]; do sleep 1; done; exit 1'\n";
    let operation = "[[operation]]\nname = 'tidy'\nmachine = 'box'\ncommand = 'touch /data/mess'\n";
    let file = format!("{machine}{operation}{TRUE}");
    Sandbox::new().assert_finds_at_once("one_operation", &file, "after the operation tidy");
}
