//! The steps of the skill file, with `--json`.

use super::{FILE, VISIT, shop, with};
use crate::Sandbox;
use serde_json::Value;

impl Sandbox {
    /// Standard output has to be one object that fits the schema.
    #[track_caller]
    fn answer(&self, line: &str, code: i32) -> Value {
        let answer: Value = serde_json::from_str(&self.line(&format!("{line} --json"), code)).unwrap();
        let schema = serde_json::from_str(&self.line("docs schema", 0)).unwrap();
        jsonschema::validator_for(&schema).unwrap().validate(&answer).unwrap();
        assert_eq!(answer["exit_code"], code);
        assert!(!answer.to_string().contains("open-sesame"), "{answer:#}");
        answer
    }
}

#[test]
fn a_draft_and_an_error_are_answers_too() {
    let sandbox = Sandbox::new();
    assert!(sandbox.answer("test", 2)["error"].as_str().unwrap().contains("seedstorm.toml"));
    let draft = sandbox.answer("init", 0);
    assert_eq!([&draft["files"][0], &draft["next"]], ["seedstorm.toml", "seedstorm test"]);
    assert!(sandbox.answer("init", 2)["error"].as_str().unwrap().contains("--force"));
    assert!(sandbox.answer("replay no-such.toml", 2)["verdict"].is_null());
}

#[test]
fn a_dry_run_names_the_request_that_fails() {
    let sandbox = shop();
    sandbox.write("seedstorm.toml", FILE);
    sandbox.write("visit.toml", VISIT.replace("/deliveries", "/delivery"));
    let answer = sandbox.answer("test --dry-run", 2);
    let mut lines = answer["requests"].as_array().unwrap().iter().filter_map(Value::as_str);
    assert!(lines.find(|it| it.starts_with("FAILED")).unwrap().contains("deliver"), "{answer:#}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_database_beside_the_system_file_goes_by_its_own_name() {
    let sandbox = shop();
    sandbox.write("seedstorm.toml", with("half", "interruptions").replace("${data}", "${dir}"));
    assert!(sandbox.line("test --dry-run", 0).contains("The data is in SQLite's shop.db on api."));
    let found = sandbox.answer("test --seeds 4 --jobs 1 --fail-fast --no-shrink --seed-wall-limit 1h", 1);
    let story = found["causes"][0]["story"].to_string();
    assert!(story.contains("writes to shop.db") && !story.contains("/simulation/"), "{story}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_cause_is_read_minimized_fixed_and_kept() {
    let sandbox = shop();
    sandbox.write("seedstorm.toml", with("half", "interruptions"));
    let found = sandbox.answer("test --seeds 4 --jobs 1 --fail-fast --no-shrink --seed-wall-limit 1h", 1);
    let cause = &found["causes"][0];
    assert_eq!([&found["verdict"], &cause["checker"]], ["FAIL", "atomicity"]);
    assert!(cause["story"].to_string().contains("is killed before"), "{found:#}");
    assert!(found["summary"].to_string().contains("trials ran"), "{found:#}");
    assert!(cause["headline"].to_string().contains("`POST /articles`"), "{found:#}");
    assert_eq!(cause["sources"][0]["file"], "shop.py");
    assert!(cause["known_entry"].as_str().unwrap().contains("[[known]]"));

    std::fs::create_dir(sandbox.path("cases")).unwrap();
    let smaller = sandbox
        .answer(&format!("shrink {} --for 1h --out cases/half.toml", cause["case"].as_str().unwrap()), 0);
    assert_eq!(smaller["causes"][0]["case"], "cases/half.toml");
    let again = sandbox.answer("replay cases/half.toml --trace", 1);
    assert_eq!(
        (&again["is_recorded_run"], &again["causes"][0]["title"]),
        (&Value::Bool(true), &cause["title"])
    );

    sandbox.write("seedstorm.toml", with("none", "interruptions"));
    let fixed = sandbox.answer("replay cases/half.toml --current-env", 0);
    assert_eq!(fixed["kept_cases"][0]["outcome"], "fixed");
    assert_eq!(fixed["causes"], Value::Array(Vec::new()));
}

#[test]
fn every_command_of_the_skill_is_understood() {
    let sandbox = Sandbox::new();
    let skill = sandbox.line("docs skill", 0);
    let code = skill.split('`').skip(1).step_by(2).flat_map(str::lines);
    let commands = Vec::from_iter(code.filter_map(|it| it.strip_prefix("seedstorm ")));
    assert!(commands.len() > 7, "{commands:?}");
    for command in commands {
        let said = sandbox.run(&Vec::from_iter(command.split(' '))).stderr;
        assert!(!said.contains("Usage:"), "{command}: {said}");
        let _ = std::fs::remove_file(sandbox.path("seedstorm.toml"));
    }
}
