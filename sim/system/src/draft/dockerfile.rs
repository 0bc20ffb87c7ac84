//! What a Dockerfile tells of an image that is not built yet. Its variables are not filled in.

use super::compose::{Build, Health};
use super::image::Facts;
use std::collections::BTreeMap;

/// With the name of the image that it begins with.
pub(super) fn facts(build: &Build) -> (Facts, String) {
    let lines = build.dockerfile.lines().map(str::trim).filter(|line| !line.starts_with('#'));
    let text = Vec::from_iter(lines).join("\n").replace("\\\n", " ");
    let (mut stages, mut stage) = (BTreeMap::<String, (Facts, String)>::new(), None::<String>);
    let (mut facts, mut base) = (Facts::default(), String::new());
    for (instruction, rest) in text.lines().filter_map(|line| line.split_once(char::is_whitespace)) {
        let mut words = rest.split_whitespace().filter(|word| !word.starts_with("--"));
        match &*instruction.to_uppercase() {
            "FROM" if build.stage.is_some() && stage == build.stage || stages.len() > 100 => break,
            "FROM" => {
                stages.extend(stage.take().map(|name| (name, (facts, base))));
                let from = words.next().unwrap_or_default();
                (facts, base) = stages.get(from).cloned().unwrap_or((Facts::default(), from.to_owned()));
                stage = words.nth(1).map(str::to_owned);
            }
            "EXPOSE" => {
                facts.ports.extend(words.filter_map(|it| it.trim_end_matches("/tcp").parse::<u16>().ok()))
            }
            "ENTRYPOINT" => facts.entrypoint = command(rest),
            "CMD" => facts.command = command(rest),
            "HEALTHCHECK" => {
                facts.health =
                    rest.split_once("CMD ").map_or(Health::Disabled, |(_, it)| Health::Command(command(it)));
            }
            _ => {}
        }
    }
    (facts, base)
}

fn command(text: &str) -> Vec<String> {
    serde_json::from_str(text).unwrap_or_else(|_| vec!["/bin/sh".into(), "-c".into(), text.trim().into()])
}
