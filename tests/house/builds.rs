//! What each build contains, and that none compiles again what another has compiled. Asks `cargo tree`.

use crate::assert_none;
use crate::source::root;
use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

/// What `cargo tree` lists for these arguments: a line for each package, with its directory and its features.
pub fn tree(arguments: &str) -> BTreeSet<String> {
    tree_with("--cfg=madsim", arguments)
}

fn tree_with(rustflags: &str, arguments: &str) -> BTreeSet<String> {
    let lines = cargo(rustflags, &["tree", "--prefix", "none", "--format", "{p} [{f}]"], arguments);
    lines.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

/// Not offline: it may read packages that no build needs, which a new machine has not fetched.
pub fn metadata(arguments: &str) -> serde_json::Value {
    serde_json::from_str(&cargo("--cfg=madsim", &["metadata", "--format-version=1"], arguments)).unwrap()
}

fn cargo(rustflags: &str, command: &[&str], arguments: &str) -> String {
    let mut cargo = Command::new(std::env::var("CARGO").unwrap_or_else(|_| "cargo".into()));
    cargo.args(command).arg("--locked").args(arguments.split_whitespace());
    let output = cargo.env("CARGO_ENCODED_RUSTFLAGS", rustflags).current_dir(root()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn the_plain_build_holds_no_simulation() {
    for package in ["server", "loadgen"] {
        let tree = tree(&format!("-e normal -p {package}"));
        assert!(
            tree.iter().any(|line| line.starts_with("seedstorm-rt v")),
            "{package} builds on rt: {tree:?}"
        );
        let found = tree.into_iter().filter(|line| line.starts_with("madsim")).collect();
        assert_none(&format!("without the feature `sim`, {package} must not contain madsim:"), found);
    }
    // Nor does a dev-dependency switch it on for everybody.
    let plain = tree("-e normal,build,dev");
    let others = ["seedstorm-cli", "seedstorm-kernel", "test-features", "all-prerequisites"];
    let all_but = tree(&format!("--workspace --exclude {}", others.join(" --exclude ")));
    assert_eq!(plain, all_but, "all but {others:?} are default members");
    let simulated = plain.into_iter().filter(|line| line.starts_with("seedstorm-rt v"));
    let simulated = simulated.filter(|line| line.rsplit('[').next().is_some_and(|it| it.contains("sim")));
    assert_none("plain `cargo test` and `cargo clippy` must build rt without `sim`:", simulated.collect());
}

#[test]
fn the_harness_and_its_tests_need_nothing_of_the_cluster() {
    let nodes = format!("({}/", root().canonicalize().unwrap().join("nodes").display());
    assert!(tree("-p storm").iter().any(|line| line.contains(&nodes)), "{nodes} is how the tree names them");
    let harness = "-p seedstorm -p seedstorm-runner -p seedstorm-cli -p seedstorm-load -p sim-tests";
    let found = tree(&format!("--all-features {harness}")).into_iter();
    let found = found.filter(|line| line.contains(&nodes) || line.starts_with("raft"));
    assert_none("nothing that an outside user needs may import nodes/:", found.collect());
    let simulation = tree_with("", "-e normal,build -p seedstorm-cli")
        .into_iter()
        .filter(|line| line.starts_with("madsim"));
    assert_none("`seedstorm` installs without `--cfg madsim`:", simulation.collect());
}

#[test]
fn a_service_on_rt_is_simulated_without_what_stock_programs_need() {
    let [light, full] =
        ["sim-rt", "sim"].map(|feature| tree(&format!("-e normal -p seedstorm-runner --features {feature}")));
    let features_of = |tree: &BTreeSet<String>, package: &str| {
        let line = tree.iter().find(|line| line.starts_with(&format!("{package} v")))?;
        Some(line.rsplit_once(' ')?.1.to_owned())
    };
    assert_eq!(features_of(&light, "seedstorm-guest").as_deref(), Some("[rt-only]"));
    assert_eq!(features_of(&full, "seedstorm-guest").as_deref(), Some("[programs,rt-only]"));
    assert!(features_of(&light, "gdbstub").is_none() && features_of(&full, "gdbstub").is_some());
}

/// No released package had any, so whatever moved behind one would be lost to `default-features = false`.
#[test]
fn no_package_has_default_features() {
    let metadata = metadata("--no-deps");
    let packages = metadata["packages"].as_array().unwrap().iter();
    let with_defaults = packages.filter(|package| !package["features"]["default"].is_null());
    assert_none(
        "a default feature breaks manifests that turn defaults off; see sim/guest/Cargo.toml for another way:",
        with_defaults.map(|package| package["name"].to_string()).collect(),
    );
}

#[test]
fn loadgen_after_storm_compiles_no_dependency_again() {
    let [storm, loadgen] =
        ["storm", "loadgen"].map(|it| tree(&format!("-e normal,build --features sim -p {it}")));
    assert_none(
        "give these the features that storm gives them:",
        loadgen.difference(&storm).cloned().collect(),
    );
}

/// It asks Cargo about every package, which takes half a minute. `.ci/run` runs it.
#[test]
#[cfg(feature = "second-tier")]
fn testing_one_package_after_the_workspace_compiles_no_dependency_again() {
    let workspace = tree("--workspace --features sim");
    let mut complaints = Vec::new();
    // `compat` may never be edited, so it cannot ask for features.
    for (_, folder, _) in crate::EDGES.iter().filter(|(name, ..)| *name != "compat") {
        let manifest = fs::read_to_string(root().join(folder).join("Cargo.toml")).unwrap();
        let name = manifest.split("name = \"").nth(1).and_then(|rest| rest.split('"').next()).unwrap();
        let features = if manifest.contains("\nsim = ") { " --features sim" } else { "" };
        let alone = tree(&format!("-p {name}{features}"));
        let others = alone.difference(&workspace).filter(|line| !line.starts_with(&format!("{name} v")));
        complaints.extend(others.map(|line| format!("{name} builds {line}")));
    }
    assert_none(
        "the workspace gives these more features; ask for those in tests/features, or forward the feature `sim`:",
        complaints,
    );
}

#[test]
fn the_profiles_stay_short() {
    let texts = ["Cargo.toml", ".cargo/config.toml", ".cargo/rustc-wrapper"]
        .map(|name| fs::read_to_string(root().join(name)).unwrap());
    let count = texts.iter().flat_map(|text| text.lines()).filter(|line| line.contains(LEVEL)).count();
    assert!(count <= 40, "{count} lines set a level; move cold code into a cold package (docs/building.md)");
}

/// Written apart, so that this file does not count.
const LEVEL: &str = concat!("opt", "-level");
