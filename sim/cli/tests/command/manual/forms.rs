//! Commands and paths in the forms that people write, simulated and for real. The file lies in a directory with a space
//! in its name, and `seedstorm` is called from another one.

use super::{copy, in_checkout};
use crate::{Outcome, Sandbox};
use std::path::Path;
use std::process::Command;

const FILE: &str = "my project/seedstorm.toml";

/// `TOOL(role)` stands for a form of command. Each role leaves a trace without which the run does not pass.
const COMMANDS: &str = r#"
[[machine]]
name = "db"
env.SERVER = "${seedstorm}"
setup = TOOL(setup)
command = TOOL(serve)
ready.command = TOOL(ready)

[workload]
kind = "set"
command = TOOL(client)

[[invariant]]
name = "on its own"
command = TOOL(audit)

[[invariant]]
name = "on the machine"
machine = "db"
command = TOOL(ready)

[faults]
duration = "1s"
leader.command = TOOL(ready)
"#;

const STORE: &str = r#"
[workload]
kind = "set"
protocol = "http"
add = "PUT /items/${value}"
read = "GET /items"

[faults]
duration = "100ms"

[[machine]]
name = "db"
command = ["${seedstorm}", "example-server", "--listen", "${host}:80", "--data", "${data}"]
ready.tcp = 80
"#;

impl Sandbox {
    fn place(&self, file: &str, at: &str) {
        copy(&in_checkout("tests/manual").join(file), &self.path(at));
    }

    fn with_file(&self, file: &str, line: &str) -> Outcome {
        self.write(FILE, file.replace("ROOT", self.0.path().to_str().unwrap()));
        let mut command = self.command(&Vec::from_iter(line.split(' ')));
        Outcome::of(
            command.arg(FILE).env("PATH", format!("{}:/usr/bin:/bin", self.path("on path").display())),
        )
    }

    #[track_caller]
    fn passes_simulated(&self, file: &str) {
        let outcome = self.with_file(file, "test --seeds 1 --faults calm --no-shrink --seed-wall-limit 1h");
        assert_eq!(outcome.code, Some(0), "{file}\n{}{}", outcome.stdout, outcome.stderr);
    }

    #[track_caller]
    fn passes_both_ways(&self, file: &str) {
        self.passes_simulated(file);
        let outcome = self.with_file(file, "load --duration 300ms --settle 0s --json load.json");
        assert!(matches!(outcome.code, Some(0 | 3)), "{file}\n{}{}", outcome.stdout, outcome.stderr);
        let load = self.report("load.json").load.unwrap();
        assert!(
            load.consistency.is_some_and(|it| it.held && it.acknowledged > 0),
            "{file}\n{}",
            outcome.stdout
        );
        let rules = load.judged.judges.iter().filter(|name| name.starts_with("invariant"));
        assert_eq!(rules.count(), file.matches("[[invariant]]").count(), "{file}");
    }
}

/// `form` has `ROLE` in it, and names the tool at `place`.
#[track_caller]
fn assert_runs(place: &str, form: &str) {
    let sandbox = Sandbox::new();
    sandbox.place("tool.sh", place);
    let fill = |file: String, role| file.replace(&format!("TOOL({role})"), &form.replace("ROLE", role));
    sandbox.passes_both_ways(
        &["setup", "serve", "ready", "client", "audit"].into_iter().fold(COMMANDS.into(), fill),
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn a_command_may_have_a_relative_path() {
    assert_runs("my project/tool.sh", "['./tool.sh', 'ROLE']");
    assert_runs("my project/my tools/tool.sh", "['my tools/tool.sh', 'ROLE']");
    assert_runs("my project/my tool.sh", "['./my tool.sh', 'ROLE']");
    assert_runs("our tools/tool.sh", "['../our tools/tool.sh', 'ROLE']");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_command_may_have_an_absolute_path() {
    assert_runs("my project/tool.sh", "['${dir}/tool.sh', 'ROLE']");
    assert_runs("our tools/tool.sh", "['ROOT/our tools/tool.sh', 'ROLE']");
    assert_runs("shop - copy/tool.sh", "['ROOT/shop - copy/tool.sh', 'ROLE']");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_command_may_be_found_in_path_or_be_an_interpreters_script() {
    assert_runs("on path/tool", "['tool', 'ROLE']");
    assert_runs("my project/my tool.sh", "['bash', 'my tool.sh', 'ROLE']");
    assert_runs("our tools/tool.sh", "['/bin/bash', '../our tools/tool.sh', 'ROLE']");
}

#[test]
fn a_command_may_have_a_url_and_words_with_spaces() {
    assert_runs("my project/tool.sh", "['./tool.sh', 'ROLE', 'http://db:80/a?b=c&d=%20', 'two words']");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_command_may_be_a_string_for_the_shell() {
    assert_runs("my project/tool.sh", r#"'true && ./tool.sh ROLE "http://db:80/a?b=c&d=%20" two\ words'"#);
    assert_runs("my project/tool.sh", r#"'exec "${dir}/tool.sh" ROLE'"#);
    assert_runs("our tools/tool.sh", r#"'"../our tools/tool.sh" ROLE'"#);
    assert_runs("on path/tool", "'tool ROLE'");
}

/// Where a directory lies, and how a file names it.
const PATHS: [(&str, &str); 5] = [
    ("my project/plain", "plain"),
    ("my project/my things", "./my things/"),
    ("our things", "../our things"),
    ("my project/my things", "${dir}/my things"),
    ("my project/my things", "ROOT/my project/my things"),
];
const ELSEWHERE: (&str, &str) = ("our things", "ROOT/our things");

fn for_every_path(test: impl Fn(&Sandbox, &str, &str)) {
    PATHS.iter().chain([&ELSEWHERE]).for_each(|(place, name)| test(&Sandbox::new(), place, name));
}

fn rule(command: &str) -> String {
    format!("\n[[invariant]]\nname = 'it is there'\nmachine = 'db'\ncommand = '{command}'\n")
}

#[test]
#[cfg(feature = "second-tier")]
fn files_may_have_any_path() {
    for_every_path(|sandbox, place, name| {
        sandbox.write(&format!("{place}/a note"), "here");
        let is_there = rule(r#"grep -q here "${data}/a note""#);
        sandbox.passes_both_ways(&format!("{STORE}files = ['{name}/a note']{is_there}"));
    });
    let written =
        "files = { 'a note' = 'here', 'my things/b' = 'here', './c' = 'here', '/etc/my app/d' = 'here' }";
    let is_there =
        rule(r#"test $(cat "a note" "/data/a note" "my things/b" c "/etc/my app/d" | wc -c) = 20"#);
    Sandbox::new().passes_both_ways(&format!("{STORE}{written}{is_there}"));
}

/// But for one elsewhere in `/tmp`, where a machine has its own files.
#[test]
#[cfg(feature = "second-tier")]
fn a_working_directory_may_have_any_path() {
    for (place, name) in PATHS {
        let sandbox = Sandbox::new();
        sandbox.write(&format!("{place}/note"), "here");
        sandbox.passes_both_ways(&format!("{STORE}directory = '{name}'{}", rule("grep -q here note")));
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn an_image_may_have_any_path() {
    for_every_path(|sandbox, place, name| {
        for program in ["/bin/sh", "/bin/sleep"] {
            let needs = Outcome::of(Command::new("ldd").arg(program)).exits_with(0);
            let files = needs.split_whitespace().filter(|word| word.starts_with('/')).chain([program]);
            files.for_each(|file| copy(Path::new(file), &sandbox.path(&format!("{place}{file}"))));
        }
        sandbox.write(&format!("{place}/only-here"), "");
        let command = "command = 'test -f /only-here && echo up && exec sleep 9999'\nready.log = 'up'";
        sandbox.passes_both_ways(&format!("{STORE}[[machine]]\nname = 'boxed'\nimage = '{name}'\n{command}"));
    });
}

#[test]
#[cfg(feature = "second-tier")]
fn a_file_that_is_extended_may_have_any_path() {
    for_every_path(|sandbox, place, name| {
        sandbox.write(&format!("{place}/the base.toml"), STORE);
        sandbox.passes_both_ways(&format!("extends = '{name}/the base.toml'"));
    });
}

/// `load` refuses test commands.
#[test]
#[cfg(feature = "second-tier")]
fn test_commands_may_have_any_path() {
    for_every_path(|sandbox, place, name| {
        sandbox.place(
            "project/test/v1/main/parallel_driver_check",
            &format!("{place}/my main/parallel_driver_a b"),
        );
        sandbox.passes_simulated(&format!("{STORE}[antithesis]\ntests = '{name}'"));
    });
}

#[test]
fn a_url_in_place_of_a_path_is_refused_by_name() {
    let url = "http://127.0.0.1:1/things";
    for file in [
        format!("{STORE}files = ['{url}']"),
        format!("{STORE}image = '{url}'"),
        format!("{STORE}[antithesis]\ntests = '{url}'"),
        format!("extends = '{url}'"),
    ] {
        for line in ["test --seeds 1", "load --duration 300ms"] {
            let outcome = Sandbox::new().with_file(&file, line);
            let is_named = outcome.stderr.contains(url) || outcome.stdout.contains(url);
            assert!(outcome.code == Some(2) && is_named, "{line}: {file}\n{outcome:#?}");
        }
    }
}
