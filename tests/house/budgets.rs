//! The counts in `tests/budgets.toml` that need no test run: programs, dependencies, what an edit rebuilds, and the
//! size of the manual.

use crate::assert_none;
use crate::builds::{metadata, tree};
use crate::source::root;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;

/// The counts are for this one, whatever the host is.
const PLATFORM: &str = "x86_64-unknown-linux-gnu";

/// A program that `cargo test --workspace --features sim` links.
struct Program {
    name: String,
    /// The directories of our packages whose edit links it again.
    made_of: BTreeSet<String>,
}

/// One of our packages, as that command builds it. Other packages go by their directories.
struct Package {
    imports: Vec<String>,
    dev_imports: Vec<String>,
    /// Those whose required features are on.
    targets: Vec<Value>,
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn packages() -> BTreeMap<String, Package> {
    let metadata = metadata(&format!("--features sim --filter-platform {PLATFORM}"));
    let top = format!("{}/", metadata["workspace_root"].as_str().unwrap());
    let ours = Vec::from_iter(list(&metadata["packages"]).filter(|package| package["source"].is_null()));
    let directory = |id: &Value| {
        let manifest = ours.iter().find(|package| package["id"] == *id)?["manifest_path"].as_str()?;
        Some(manifest.strip_prefix(&top)?.strip_suffix("/Cargo.toml")?.to_owned())
    };
    let read = |package: &&Value| {
        let node = list(&metadata["resolve"]["nodes"]).find(|node| node["id"] == package["id"]).unwrap();
        let imports = |is_dev: bool| {
            let is_of_kind = |kind: &Value| (kind["kind"] == "dev") == is_dev;
            let edges = list(&node["deps"]).filter(|edge| list(&edge["dep_kinds"]).any(is_of_kind));
            edges.filter_map(|edge| directory(&edge["pkg"])).collect()
        };
        let is_on = |feature: &Value| list(&node["features"]).any(|on| on == feature);
        let targets =
            list(&package["targets"]).filter(|target| list(&target["required-features"]).all(is_on));
        let built = Package {
            imports: imports(false),
            dev_imports: imports(true),
            targets: targets.cloned().collect(),
        };
        (directory(&package["id"]).unwrap(), built)
    };
    ours.iter().map(read).collect()
}

/// These packages, and all that they import.
fn with_imports(packages: &BTreeMap<String, Package>, mut open: Vec<String>) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    while let Some(directory) = open.pop() {
        if found.insert(directory.clone()) {
            open.extend(packages[&directory].imports.iter().cloned());
        }
    }
    found
}

fn programs() -> Vec<Program> {
    let (packages, mut programs) = (packages(), Vec::new());
    for (directory, package) in &packages {
        let plain = with_imports(&packages, vec![directory.clone()]);
        let tested = with_imports(&packages, [vec![directory.clone()], package.dev_imports.clone()].concat());
        // Cargo builds a package's binaries only for its integration tests.
        let has_suites = package.targets.iter().any(|target| target["kind"][0] == "test");
        for target in &package.targets {
            let (kind, name) = (target["kind"][0].as_str().unwrap(), target["name"].as_str().unwrap());
            let mut add = |role: &str, made_of: &BTreeSet<String>| {
                programs
                    .push(Program { name: format!("{directory}: {role} {name}"), made_of: made_of.clone() });
            };
            if kind == "example" {
                add("example", &tested);
            } else if target["test"] == true {
                add("tests of", &tested);
            }
            if kind == "bin" && has_suites {
                add("binary", &plain);
            }
        }
    }
    programs
}

fn budgets(table: &str) -> BTreeMap<String, usize> {
    let mut all: toml::Table =
        fs::read_to_string(root().join("tests/budgets.toml")).unwrap().parse().unwrap();
    all.remove(table).unwrap().try_into().unwrap()
}

/// A budget with room to spare would let the next addition in unnoticed, so it has to be the count.
fn complaint(name: &str, count: usize, budget: usize) -> Option<String> {
    match count {
        _ if count > budget => Some(format!("{name}: {count} is over the budget of {budget}")),
        _ if count < budget => Some(format!("{name}: lower the budget from {budget} to {count}")),
        _ => None,
    }
}

#[test]
fn the_first_tier_links_no_more_programs_than_its_budget() {
    let names = Vec::from_iter(programs().into_iter().map(|program| program.name));
    let complaint = complaint("first_tier", names.len(), budgets("programs")["first_tier"]);
    let rule = format!("{names:#?}\ntests/budgets.toml; add a module to a suite rather than a program:");
    assert_none(&rule, Vec::from_iter(complaint));
}

#[test]
fn an_edit_links_no_more_programs_again_than_its_budget() {
    let programs = programs();
    let complaints = budgets("rebuilds").into_iter().filter_map(|(directory, budget)| {
        let count = programs.iter().filter(|program| program.made_of.contains(&directory)).count();
        complaint(&directory, count, budget)
    });
    assert_none(
        "tests/budgets.toml; `cargo tree --invert NAME` shows who imports a package:",
        complaints.collect(),
    );
}

/// Any edit changes the words, so this budget is only an upper bound.
#[test]
fn the_manual_is_no_longer_than_its_budget() {
    let paths = fs::read_dir(root().join("docs")).unwrap().map(|entry| entry.unwrap().path());
    let pages = Vec::from_iter(paths.filter(|path| path.extension().is_some_and(|it| it == "md")));
    let words = pages.iter().map(|page| fs::read_to_string(page).unwrap().split_whitespace().count()).sum();
    let budgets = budgets("manual");
    let over = [("pages", pages.len()), ("words", words)]
        .into_iter()
        .filter(|(name, count)| *count > budgets[*name]);
    let complaints = over.filter_map(|(name, count)| complaint(name, count, budgets[name]));
    assert_none(
        "tests/budgets.toml; cut a topic from the manual, and never clip a sentence:",
        complaints.collect(),
    );
}

#[test]
fn no_build_has_more_dependencies_than_its_budget() {
    let budgets = budgets("dependencies");
    let builds = [
        ("tests", "--workspace --features sim"),
        ("command", "-e normal,build -p seedstorm-cli"),
        ("tutorial", "-e normal,build -p seedstorm-runner --features sim-rt"),
    ];
    let complaints = builds.into_iter().filter_map(|(name, arguments)| {
        // Only ours are listed with a directory.
        let all = tree(&format!("--target {PLATFORM} {arguments}"));
        let others = all.into_iter().filter(|line| !line.is_empty() && !line.contains(" (/"));
        let versions = BTreeSet::from_iter(others.map(|line| line.split(" [").next().unwrap().to_owned()));
        complaint(name, versions.len(), budgets[name])
    });
    assert_none("tests/budgets.toml; a new dependency has to replace an old one:", complaints.collect());
}
