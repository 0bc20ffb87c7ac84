//! Drafts from OpenAPI documents, curl commands and HAR files.

mod bytes;
mod curl;
mod generated;
mod har;
mod links;
mod openapi;
mod postman;
mod replay;

use clap::Parser;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use seedstorm_load::ScenarioSource;
use seedstorm_load::cli::ScenarioCommand;
use seedstorm_load::import::Draft;
use serde_json::Value;
use tempfile::NamedTempFile;

#[derive(Debug, Parser)]
struct Line {
    #[command(flatten)]
    scenario: ScenarioCommand,
}

fn command(arguments: &[&str]) -> Result<ScenarioCommand, clap::Error> {
    Line::try_parse_from(["scenario"].iter().chain(arguments)).map(|line| line.scenario)
}

/// The draft that these arguments give, or the error with its causes.
fn draft(arguments: &[&str]) -> Result<Draft, String> {
    let draft = command(arguments).expect("valid arguments").draft().map_err(|error| format!("{error:#}"))?;
    Ok(draft.expect("a draft is asked for"))
}

fn text(draft: &Draft) -> String {
    draft.to_toml("seedstorm load")
}

/// What a reader of TOML finds in it.
#[track_caller]
fn table(draft: &Draft) -> Value {
    toml::from_str(&text(draft)).unwrap_or_else(|error| panic!("{error}\n{}", text(draft)))
}

fn file(contents: impl AsRef<[u8]>) -> NamedTempFile {
    let file = NamedTempFile::new().expect("a temporary file");
    std::fs::write(&file, contents).expect("it is written");
    file
}

fn name(file: &NamedTempFile) -> &str {
    file.path().to_str().expect("a name in UTF-8")
}

/// As a scenario file in which each variable has its own name as its value: a test cannot set the environment.
fn saved(draft: &Draft) -> NamedTempFile {
    file(draft.variables().fold(text(draft), |text, name| text.replace(&format!("${{env:{name}}}"), name)))
}

/// Its requests as the engine would send them.
#[track_caller]
fn preview(draft: &Draft) -> String {
    let file = saved(draft);
    ScenarioSource::from(file.path().to_owned())
        .preview()
        .unwrap_or_else(|error| panic!("{error}\n{}", text(draft)))
}

fn seeded(cases: u32) -> TestRunner {
    let config = Config { cases, failure_persistence: None, ..Config::default() };
    TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha))
}

#[test]
fn there_is_exactly_one_source() {
    <Line as clap::CommandFactory>::command().debug_assert();
    let wrong: [&[&str]; 5] = [
        &[],
        &["a.toml", "--har", "b"],
        &["--curl", "a", "--har", "b"],
        &["--openapi", "a", "--host", "b"],
        &["a.toml", "--insecure"],
    ];
    assert_eq!(wrong.into_iter().find(|arguments| command(arguments).is_ok()), None);
    assert!(command(&["--openapi", "a", "--insecure"]).is_ok());
    assert!(command(&["--har", "a", "--assets", "--host", "b", "--host", "c"]).is_ok());
}

#[test]
fn each_request_of_a_scenario_is_shown_as_it_is_sent() {
    let file = file(
        "[[setup]]\npath = \"/a\"\nbody = '{\"n\": ${counter}}'\nextract.id = \"/id\"\n[[request]]\npath = \"/b/${id}\"\n",
    );
    let expected = "POST /a HTTP/1.1\nhost: localhost\ncontent-type: application/json\ncontent-length: 8\n\n\
                    {\"n\": 0}\n\nGET /b/EXTRACTED HTTP/1.1\nhost: localhost\n\n";
    assert_eq!(ScenarioSource::from(file.path().to_owned()).preview().expect("a scenario"), expected);
}
