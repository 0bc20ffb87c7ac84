//! Every command, system file, plan and load scenario of the manual is run, or has a rule that says why not.

use super::pages::{Code, all_code};
use super::rules::{Rule, Rules, has_gap};
use super::{assert_none, copy, in_checkout, was_served};
use crate::{Outcome, Sandbox};
use std::collections::{BTreeMap, BTreeSet};
use std::process::{Command, Stdio};
use toml::{Table, Value};

/// `.ci/manual` sets it to what it has provided, with spaces between: programs, and `time`. Then only the examples
/// that need one of those run, for the others are part of the second tier.
const PROVIDED: &str = "SEEDSTORM_MANUAL_HAS";

/// What an example gets of the variables that `.ci/manual` has set, besides `PATH`.
const PASSED_ON: [&str; 2] = ["LD_LIBRARY_PATH", "RELEASE"];

/// An example has a network of its own, with a loopback interface alone. So its ports are free, and whatever address
/// it names, nothing leaves this host. Its processes end with it.
const APART: &str = "--user --map-root-user --net --pid --fork --kill-child --mount-proc";

/// Flags and their values are read from the left, so `--help` is reached only if all before it are understood.
const ONLY_PARSE: &str = r#"
seedstorm() {
    local words=() word
    for word; do [ "$word" = -- ] && break; words+=("$word"); done
    command seedstorm "${words[@]}" --help
}"#;

const TEST: &str = "seedstorm test example.toml --seeds 1 --faults calm --seed-wall-limit 1h";
const REPLAY: &str = "seedstorm replay example.toml --file seedstorm.toml --seed-wall-limit 1h";
const LOAD: &str = "seedstorm load http://127.0.0.1:3000 --scenario example.toml --rps 10 --duration 1s \
                    --settle 0s --timeout 1m --json served.json";

/// A reader's directory.
struct Project(Sandbox);

impl Project {
    fn new(rules: &Rules, all: &[Code]) -> Self {
        let sandbox = Sandbox::new();
        copy(&in_checkout("tests/manual/project"), &sandbox.path("project"));
        std::fs::create_dir(sandbox.path("bin")).unwrap();
        std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_seedstorm"), sandbox.path("bin/seedstorm")).unwrap();
        for (name, words) in &rules.saved {
            let block = all.iter().find(|code| !code.language.is_empty() && code.text.contains(words));
            sandbox.write(
                &format!("project/{name}"),
                &block.unwrap_or_else(|| panic!("no block has {words}")).text,
            );
        }
        Project(sandbox)
    }

    fn shell(&self, script: &str, example: &str, codes: &[i32]) -> Result<(), String> {
        let own = std::env::var("PATH").ok().filter(|_| std::env::var_os(PROVIDED).is_some());
        let path = format!("{}:{}", self.0.path("bin").display(), own.as_deref().unwrap_or("/usr/bin:/bin"));
        let mut command = Command::new("unshare");
        command.args(APART.split(' ')).args(["bash", "-ec", &format!("{script}\nexit")]);
        command.current_dir(self.0.path("project")).stdin(Stdio::null()).env_clear();
        command.env("PATH", path).env("EXAMPLE", example).env("TOKEN", "open-sesame");
        command.envs(
            PASSED_ON.into_iter().filter_map(|name| Some((name, own.as_ref().and(std::env::var_os(name))?))),
        );
        let Outcome { code, stdout, stderr } = Outcome::of(&mut command);
        match code.filter(|code| codes.contains(code)) {
            Some(_) => Ok(()),
            None => Err(format!("ended with {code:?}, and not with one of {codes:?}\n{stdout}{stderr}")),
        }
    }

    /// Writes a block to `example.toml`, with whatever it leaves out, and gives the command that runs it.
    fn complete(&self, text: &str) -> Result<&'static str, String> {
        let mut example: Table = text.parse().map_err(|error| format!("{error}"))?;
        let has = |keys: &str| keys.split(' ').any(|key| example.contains_key(key));
        let (command, rest) = match () {
            () if has("request flow") => (LOAD, None),
            () if has("fault seed") => (REPLAY, (!has("seed")).then_some("case.toml")),
            () => {
                (TEST, (!(has("extends") || has("machine") && has("workload"))).then_some("seedstorm.toml"))
            }
        };
        let read =
            |name| std::fs::read_to_string(self.0.path("project").join(name)).unwrap().parse().unwrap();
        let whole = rest.map(|name| {
            fill(&mut example, read(name));
            example.to_string()
        });
        self.0.write("project/example.toml", whole.as_deref().unwrap_or(text));
        Ok(command)
    }

    fn run(&self, code: &Code, rule: &Rule) -> Result<(), String> {
        self.shell(&rule.before, &code.text, &[0])?;
        let usual = if code.language == "toml" { self.complete(&code.text)? } else { &code.text };
        let script = rule.run.as_deref().unwrap_or(usual);
        // 3 is a missed rate, which a busy host may cause.
        let usual: &[i32] = if script.contains("seedstorm load") { &[0, 3] } else { &[0] };
        let has_url = script.contains("://");
        let server = if has_url { "python3 server.py || exit 2\n" } else { "" };
        self.shell(&format!("{server}{script}"), &code.text, rule.codes.as_deref().unwrap_or(usual))?;

        let has = |name| self.0.path("project").join(name).exists();
        let report = has("served.json").then(|| self.0.report("project/served.json").load.unwrap());
        let is_served = has("answered") && !has("refused") && report.as_ref().is_none_or(was_served);
        if has_url && !is_served { Err(format!("its requests failed: {report:?}")) } else { Ok(()) }
    }
}

/// Adds what `example` lacks. A table with a `kind` or a `command` is whole, and so is a list of such tables.
fn fill(example: &mut Table, usual: Table) {
    for (key, usual) in usual {
        let pairs = match (example.entry(key).or_insert(usual.clone()), usual) {
            (Value::Array(own), Value::Array(usual)) if !usual.is_empty() => {
                Vec::from_iter(own.iter_mut().map(|own| (own, usual[0].clone())))
            }
            pair => vec![pair],
        };
        for pair in pairs {
            if let (Value::Table(own), Value::Table(usual)) = pair
                && !(own.contains_key("kind") || own.contains_key("command"))
            {
                fill(own, usual);
            }
        }
    }
}

fn complaint(code: &Code, cause: &str) -> String {
    format!("{}:\n{}\n=> {cause}", code.page, code.text.trim_end())
}

#[test]
#[cfg(feature = "second-tier")]
fn every_example_runs() {
    let (rules, all, provided) = (Rules::read(), all_code(), std::env::var(PROVIDED).unwrap_or_default());
    let is_due = |rule: &Rule| match &rule.needs {
        Some(need) => provided.split(' ').any(|it| it == need),
        None => provided.is_empty(),
    };
    let examples = all.iter().filter_map(|code| Some((code, rules.for_example(code)?)));
    let mut examples = Vec::from_iter(examples.filter(|(_, it)| it.not_run.is_none() && is_due(it)));
    let mut seen = BTreeSet::new();
    examples
        .retain(|(code, rule)| seen.insert((code.text.clone(), rule.before.clone(), rule.shares.clone())));
    let least = if provided.is_empty() { 16 } else { 1 };
    assert!(examples.len() >= least, "found only {examples:?}");
    let (new, mut shared) = (|| Project::new(&rules, &all), BTreeMap::new());
    let failed = examples.iter().filter_map(|(code, rule)| {
        let ran = match &rule.shares {
            Some(name) => shared.entry(name.clone()).or_insert_with(new).run(code, rule),
            None => new().run(code, rule),
        };
        ran.err().map(|cause| complaint(code, &cause))
    });
    assert_none("mend these examples, or give them what they need in tests/manual:", failed);
}

/// This includes those that take long, and those that cannot be run.
#[test]
fn every_command_line_is_understood() {
    let (rules, all) = (Rules::read(), all_code());
    let is_ours = |code: &&Code| code.text.lines().any(|line| line.starts_with("seedstorm "));
    let lines = all.iter().filter(|code| ["", "sh"].contains(&&*code.language)).filter(is_ours);
    let project = Project::new(&rules, &all);
    let failed = lines.filter_map(|code| {
        let words = if code.language.is_empty() && has_gap(&code.text) { 2 } else { usize::MAX };
        let line = Vec::from_iter(code.text.split(' ').take(words)).join(" ");
        let cause = project.shell(&format!("{ONLY_PARSE}\n{line}"), "", &[0]).err();
        cause.map(|cause| complaint(code, &cause))
    });
    assert_none("`seedstorm` does not understand these:", failed);
}

#[test]
fn every_rule_has_an_example() {
    let (rules, all) = (Rules::read(), all_code());
    let used = Vec::from_iter(all.iter().filter_map(|code| rules.number_for(code)));
    let idle = rules.rule.iter().enumerate().filter(|(number, _)| !used.contains(number));
    assert_none("remove these from tests/manual/examples.toml:", idle.map(|(_, rule)| format!("{rule:?}")));
}

#[test]
#[cfg(feature = "second-tier")]
fn an_example_that_is_wrong_is_noticed() {
    let (rules, all) = (Rules::read(), all_code());
    for (language, text) in [
        ("sh", "seedstorm check store/latest/history.edn --modle set"),
        ("sh", "seedstorm load http://127.0.0.1:8080/nowhere --duration 100ms --settle 0s"),
        ("toml", "[faults]\nknids = []"),
        ("toml", "[[invariant]]\nname = 'never'\ncommand = ['false']"),
        ("toml", "[[request]]\npath = '/orders'\ncontains = 'what it does not say'"),
    ] {
        let code = Code { page: String::new(), language: language.into(), text: text.into() };
        assert!(Project::new(&rules, &all).run(&code, &Rule::default()).is_err(), "{text}");
    }
}
