//! SARIF 2.1.0, for code scanning: one result per cause, at the code that it is about.
//!
//! GitHub refuses a file in which a result has no location, so what no line stands for points at the scenario's file,
//! or else at the report. Leaves out everything that held.

use crate::findings::{Located, by_cause, of_load};
use crate::json::JsonError;
use crate::model::{CodePlace, Report, SeedResult, StepBreakdown};
use crate::record::{Frame, Source};
use crate::verdict::Verdict;
use serde_json::{Value, json};

const SCHEMA: &str = "https://json.schemastore.org/sarif-2.1.0.json";

/// GitHub shows no more of a file, and refuses one with far more.
const MOST_RESULTS: usize = 5_000;

/// The findings of `report` as a SARIF log.
pub fn to_bytes(report: &Report) -> Result<Vec<u8>, JsonError> {
    to_bytes_by_request(report, &[], None)
}

/// The same with the limits and requests that a load has failed by. `source` is the path of the file that describes it.
pub fn to_bytes_by_request(
    report: &Report,
    breakdowns: &[StepBreakdown],
    source: Option<&str>,
) -> Result<Vec<u8>, JsonError> {
    let (simulation, verdict) = (report.simulation.as_ref(), Verdict::of(report));
    let mut found = simulation.map(by_cause).unwrap_or_default();
    if let Some(load) = &report.load {
        found.extend(of_load(load, breakdowns, &verdict.load));
    }
    let source = source.unwrap_or(crate::bundle::DATA);
    found.truncate(MOST_RESULTS);
    let mut names: Vec<&str> = found.iter().map(|finding| &*finding.rule).collect();
    names.sort_unstable();
    names.dedup();
    let results: Vec<Value> = found.iter().map(|finding| result(finding, &names, source)).collect();
    let rules: Vec<Value> = names.iter().map(|name| rule(name)).collect();
    let exit_code = verdict.exit_code();
    let scenario = simulation.map_or("load", |simulation| simulation.scenario.as_str());
    let log = json!({
        "$schema": SCHEMA,
        "version": "2.1.0",
        "runs": [{
            // Runs with the same name replace each other.
            "automationDetails": { "id": format!("seedstorm/{scenario}/") },
            // No success if the run says nothing about the code.
            "invocations": [{ "executionSuccessful": exit_code != 2, "exitCode": exit_code }],
            "results": results,
            "tool": { "driver": { "name": "seedstorm", "version": report.build.commit, "rules": rules } },
        }],
    });
    let mut bytes = serde_json::to_vec_pretty(&log)?;
    bytes.push(b'\n');
    Ok(bytes)
}

fn rule(name: &str) -> Value {
    let help = if name.starts_with("load-") {
        "A load test failed. Its HTML report has the figures of each request."
    } else {
        "A failure names its seed and the command that replays it. The HTML report has its timeline."
    };
    json!({ "id": name, "shortDescription": { "text": name }, "help": { "text": help } })
}

fn result(finding: &Located<'_>, names: &[&str], source: &str) -> Value {
    let replay = finding.seed.map(|seed| format!("\nSeed {}: {}", seed.seed, seed.replay));
    let mut result = json!({
        "ruleId": finding.rule,
        "ruleIndex": names.iter().position(|name| *name == finding.rule),
        "level": if finding.is_warning { "warning" } else { "error" },
        "message": { "text": finding.text.clone() + &replay.unwrap_or_default() },
    });
    let place = finding.place.as_ref().filter(|place| !place.file.is_empty());
    let (file, line) = place.map_or((source, 1), |place| (place.file.as_str(), place.line.max(1)));
    let place = json!({ "artifactLocation": { "uri": uri(file) }, "region": { "startLine": line } });
    result["locations"] = json!([{ "physicalLocation": place }]);
    if let Some(signature) = &finding.signature {
        result["partialFingerprints"] = json!({ "signature/v1": signature });
    }
    let damage = finding.seed.filter(|_| !finding.is_warning).and_then(SeedResult::damage);
    let related =
        Vec::from_iter(damage.iter().flat_map(|it| &it.sources).filter_map(|Source { role, frames }| {
            let CodePlace { file, line } = frames.iter().find_map(Frame::place)?;
            let place = json!({ "artifactLocation": { "uri": uri(&file) }, "region": { "startLine": line } });
            Some(json!({ "physicalLocation": place, "message": { "text": role } }))
        }));
    if !related.is_empty() {
        result["relatedLocations"] = related.into();
    }
    if let Some(seed) = finding.seed {
        result["properties"] = json!({ "seed": seed.seed, "replay": seed.replay });
    }
    result
}

/// A path as a reference: what may not stand in one is written as its bytes.
fn uri(path: &str) -> String {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"/-._~".contains(&byte);
    let written =
        |byte: u8| if is_plain(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") };
    path.bytes().map(written).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::SeedVerdict;

    fn run(report: &Report) -> Value {
        let log: Value = serde_json::from_slice(&to_bytes(report).unwrap()).unwrap();
        assert_eq!(log["version"], "2.1.0");
        log["runs"][0].clone()
    }

    #[test]
    fn each_cause_has_a_result_at_its_code_or_case() {
        let run = run(&Report { load: None, ..crate::sample::report() });
        let results = run["results"].as_array().unwrap();
        let place = |result: &Value| {
            let place = &result["locations"][0]["physicalLocation"];
            format!("{}:{}", place["artifactLocation"]["uri"].as_str().unwrap(), place["region"]["startLine"])
        };
        let found: Vec<(&str, String)> =
            results.iter().map(|result| (result["ruleId"].as_str().unwrap(), place(result))).collect();
        let expected = [
            ("durability", "sim/check/src/client/durability.rs:1"),
            ("real-time reads", "target/seedstorm/seed-61/plan.toml:1"),
            ("harness-fault", "target/seedstorm/seed-74/plan.toml:1"),
        ];
        assert_eq!(found, expected.map(|(rule, place)| (rule, place.to_owned())));
        for result in results {
            let index = usize::try_from(result["ruleIndex"].as_u64().unwrap()).unwrap();
            assert_eq!(run["tool"]["driver"]["rules"][index]["id"], result["ruleId"]);
            assert!(result["message"]["text"].as_str().unwrap().contains("cargo storm replay"));
        }
    }

    #[test]
    fn what_held_has_no_results_and_what_shows_nothing_is_no_success() {
        let mut report = crate::sample::report();
        report.load = None;
        let simulation = report.simulation.as_mut().unwrap();
        simulation.seeds.iter_mut().for_each(|seed| seed.verdict = SeedVerdict::Held);
        let held = run(&report);
        assert_eq!(held["results"], Value::Array(Vec::new()));
        assert_eq!(held["invocations"][0]["exitCode"], 0);
        let nothing = run(&Report::default());
        assert_eq!(nothing["invocations"][0]["executionSuccessful"], false);
    }

    #[test]
    fn every_result_has_a_location() {
        let mut report = crate::sample::report();
        for seed in &mut report.simulation.as_mut().unwrap().seeds {
            seed.artifacts.clear();
            seed.violations.iter_mut().for_each(|violation| violation.place = None);
        }
        let run = run(&report);
        let results = run["results"].as_array().unwrap();
        assert!(results.iter().any(|result| result["ruleId"] == "load-target"));
        for result in results {
            assert_eq!(result["locations"][0]["physicalLocation"]["artifactLocation"]["uri"], "report.json");
        }
    }

    #[test]
    fn a_path_is_a_reference() {
        assert_eq!(uri("my out/seed-1/case.toml"), "my%20out/seed-1/case.toml");
    }

    #[test]
    fn seeds_that_fail_alike_share_a_result() {
        let run = run(&crate::sample::pull_request::bad());
        assert_eq!(run["results"].as_array().unwrap().len(), 1);
        let text = run["results"][0]["message"]["text"].as_str().unwrap();
        assert!(
            text.contains("1 more seed fails the same check, perhaps for another cause: 342")
                && text.contains("Seed 18: "),
            "{text}"
        );
    }
}
