//! What the manual promises a reader who has only the installed command. `docs/SUMMARY.md` says which pages are theirs.

use super::pages::all_code;
use super::rules::Rules;
use super::{assert_none, in_checkout};

const FIRST_PART: &str = "Get started";
const REFERENCE: &str = "Reference";

fn read(path: &str) -> String {
    std::fs::read_to_string(in_checkout(path)).unwrap()
}

/// The pages of the parts whose headings begin like this.
fn pages_of(heading: &str) -> Vec<String> {
    let summary = read("docs/SUMMARY.md");
    let parts = summary.split("\n# ").filter(|part| part.starts_with(heading));
    let links = parts.flat_map(|part| part.split("](").skip(1));
    let pages = Vec::from_iter(links.map(|rest| rest.split_once(')').unwrap().0.to_owned()));
    assert!(pages.len() > 3, "{heading} has only {pages:?}");
    pages
}

fn says_storm(line: &str) -> bool {
    line.split(|letter: char| !letter.is_alphanumeric()).any(|word| word == "storm")
}

#[test]
fn pages_for_users_of_the_command_never_name_the_runner() {
    assert!(says_storm("run `storm replay`") && !says_storm("run `seedstorm replay`"));
    let pages = [pages_of(FIRST_PART), pages_of(REFERENCE)].concat();
    let lines = pages.iter().flat_map(|page| {
        let text = read(&format!("docs/{page}"));
        Vec::from_iter(text.lines().filter(|line| says_storm(line)).map(|line| format!("{page}: {line}")))
    });
    assert_none("their readers have no `storm`; move these to the part about Rust:", lines);
}

#[test]
fn no_example_of_the_first_part_is_left_out() {
    let (rules, pages) = (Rules::read(), pages_of(FIRST_PART));
    let code = all_code().into_iter().filter(|code| pages.contains(&code.page));
    let examples = Vec::from_iter(code.filter_map(|code| Some((rules.for_example(&code)?, code))));
    assert!(examples.len() > 20, "found only {examples:?}");
    let left_out = examples.iter().filter(|(rule, _)| rule.not_run.is_some());
    assert_none(
        "give these what they need in tests/manual/examples.toml:",
        left_out.map(|(_, code)| format!("{}: {}", code.page, code.text)),
    );
}

/// GitHub only warns of an input that an Action does not have.
#[test]
fn the_workflow_gives_the_action_inputs_that_it_has() {
    let action = read("action.yml");
    let inputs = action.split_once("\ninputs:").unwrap().1.split_once("\noutputs:").unwrap().0;
    let is_workflow = |code: &super::pages::Code| code.page == "campaigns.md" && code.language == "yaml";
    let workflow = all_code().into_iter().find(is_workflow).unwrap().text;
    let below_with = workflow.split("with:\n").skip(1).flat_map(|rest| {
        let indent = &rest[..rest.len() - rest.trim_start().len()];
        rest.lines().map_while(move |line| line.strip_prefix(indent)?.split(':').next())
    });
    let given = Vec::from_iter(below_with);
    assert!(given.contains(&"shard") && given.contains(&"merge"), "{given:?}");
    let unknown = given.iter().filter(|name| !inputs.contains(&format!("\n  {name}:\n")));
    assert_none("action.yml lacks these inputs:", unknown.map(ToString::to_string));
}
