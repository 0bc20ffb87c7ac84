//! Every key in the schema of a system file is in the manual, and in a file that a test runs.

use super::pages::all_code;
use super::rules::Rules;
use super::{assert_none, copy, entries, in_checkout};
use crate::{Outcome, Sandbox};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// Files for the keys that neither an example nor the frozen suite has.
const OWN: &str = "tests/manual/keys";
/// The tests of images run the file in this one.
const IMAGES: &str = "tests/manual/images";
/// The frozen suite runs every system file in these.
const FROZEN: [&str; 4] = [
    "tests/frozen/files",
    "tests/frozen/files/5ffa3115",
    "tests/frozen/files/6911aa84",
    "tests/frozen/files/workloads",
];

/// The name of a table's definition, and one of its keys.
type Key = (String, String);

struct Schema(Value);

impl Schema {
    fn new() -> Self {
        Schema(serde_json::from_str(&Sandbox::new().run(&["init", "--schema"]).exits_with(0)).unwrap())
    }

    /// What a part of the schema allows, each with the name of its definition.
    fn shapes<'a>(&'a self, name: &'a str, part: &'a Value) -> Vec<(&'a str, &'a Value)> {
        if let Some(pointer) = part["$ref"].as_str() {
            return self.shapes(pointer.rsplit('/').next().unwrap(), self.0.pointer(&pointer[1..]).unwrap());
        }
        let others = ["anyOf", "oneOf", "allOf"].into_iter().filter_map(|key| part[key].as_array()).flatten();
        others.flat_map(|other| self.shapes(name, other)).chain([(name, part)]).collect()
    }

    fn keys(&self) -> BTreeSet<Key> {
        let definitions = self.0["definitions"].as_object().unwrap().iter().map(|(name, it)| (&**name, it));
        let shapes = definitions.chain([("", &self.0)]).flat_map(|(name, part)| self.shapes(name, part));
        let tables = shapes.filter_map(|(name, shape)| Some((name, shape["properties"].as_object()?)));
        tables.flat_map(|(name, keys)| keys.keys().map(move |key| (name.into(), key.clone()))).collect()
    }

    fn take_away(&self, name: &str, part: &Value, written: &Value, keys: &mut BTreeSet<Key>) {
        for (name, shape) in self.shapes(name, part) {
            for item in written.as_array().into_iter().flatten().filter(|_| shape["items"].is_object()) {
                self.take_away(name, &shape["items"], item, keys);
            }
            for (key, value) in written.as_object().into_iter().flatten() {
                let own = shape["properties"].get(key);
                if own.is_some() {
                    keys.remove(&(name.into(), key.clone()));
                }
                self.take_away(name, own.unwrap_or(&shape["additionalProperties"]), value, keys);
            }
        }
    }
}

fn system_files(directory: &str) -> impl Iterator<Item = PathBuf> {
    entries(&in_checkout(directory))
        .into_iter()
        .filter(|path| path.extension().is_some_and(|it| it == "toml"))
}

#[test]
fn every_key_is_run() {
    let (schema, rules) = (Schema::new(), Rules::read());
    let examples = all_code().into_iter().filter(|code| code.language == "toml");
    let examples = examples.filter(|code| rules.for_example(code).is_some_and(|it| it.not_run.is_none()));
    let files = FROZEN.into_iter().chain([OWN, IMAGES]).flat_map(system_files);
    let mut keys = schema.keys();
    assert!(keys.len() > 100, "found only {keys:?}");
    for text in files.map(|path| std::fs::read_to_string(path).unwrap()).chain(examples.map(|code| code.text))
    {
        schema.take_away("", &schema.0, &toml::from_str(&text).unwrap(), &mut keys);
    }
    let idle = keys.iter().map(|(table, key)| format!("`{key}` of {table}"));
    assert_none(&format!("no test runs these; use them in an example, or in a file of {OWN}:"), idle);
}

#[test]
fn every_key_is_in_the_manual() {
    // A load scenario has keys of the same names.
    let code =
        all_code().into_iter().filter(|code| !code.page.starts_with("load") || code.page == "load-faults.md");
    let code = Vec::from_iter(code.filter(|code| ["", "toml"].contains(&&*code.language)));
    let words = code.iter().flat_map(|code| code.text.split(|it: char| !it.is_alphanumeric() && it != '_'));
    let words = BTreeSet::from_iter(words);
    let missing = Schema::new().keys().into_iter().filter(|(_, key)| !words.contains(key.as_str()));
    assert_none("the manual leaves these out:", missing.map(|(table, key)| format!("`{key}` of {table}")));
}

#[test]
fn the_files_for_further_keys_pass() {
    let sandbox = Sandbox::new();
    copy(&in_checkout(OWN), &sandbox.path(""));
    for file in system_files(OWN) {
        let mut command =
            sandbox.command(&["test", "--seeds", "1", "--jobs", "1", "--seed-wall-limit", "1h"]);
        Outcome::of(command.arg(file.file_name().unwrap()).env("PATH", "/usr/bin:/bin")).exits_with(0);
    }
}
