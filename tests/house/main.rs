//! House rules as tests: who may import whom, one door to the outside, sizes, and files that must exist.
//!
//! Reads text, not types: a rule that a text search cannot tell belongs in a lint. Each message says
//! what to do instead.

#![allow(clippy::disallowed_methods, reason = "it reads the repository")]

mod budgets;
mod builds;
mod circles;
mod documents;
mod messages;
mod parity;
mod ports;
mod source;

use source::{Source, manifest_dependencies, root, rust_files};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// Package, its directory, and which of our packages it may import, by their keys in the workspace's dependencies.
const EDGES: [(&str, &str, &[&str]); 44] = [
    ("check", "sim/check", &[]),
    ("seedstorm-console", "sim/console", &[]),
    ("seedstorm-template", "sim/template", &[]),
    ("seedstorm-openapi", "sim/openapi", &[]),
    ("reports", "reports/render", &["seedstorm-plan"]),
    ("reports", "reports", &[]),
    ("seedstorm-protocols", "sim/protocols", &["seedstorm-template"]),
    (
        "seedstorm-story",
        "sim/story",
        &["reports", "seedstorm-plan", "seedstorm-protocols", "seedstorm-template"],
    ),
    ("seedstorm-rootfs", "sim/rootfs", &[]),
    ("seedstorm-image", "sim/image", &["seedstorm-console", "seedstorm-rootfs"]),
    ("kernel", "sim/kernel", &[]),
    ("guest", "sim/guest", &["kernel", "seedstorm-plan", "seedstorm-rootfs", "seedstorm-template"]),
    ("rt", "sim/rt", &["kernel"]),
    ("seedstorm-plan", "sim/plan", &["kernel"]),
    ("seedstorm-macros", "sim/macros", &[]),
    (
        "seedstorm",
        "sim/world",
        &["rt", "guest", "check", "reports", "seedstorm-macros", "seedstorm-plan", "seedstorm-story"],
    ),
    ("seedstorm-runner", "sim/runner", &["check", "reports", "seedstorm", "seedstorm-console"]),
    (
        "seedstorm-workloads",
        "sim/workloads",
        &["check", "rt", "seedstorm-load", "seedstorm-protocols", "seedstorm-template"],
    ),
    (
        "seedstorm-trials",
        "sim/trials",
        &["reports", "rt", "seedstorm-load", "seedstorm-plan", "seedstorm-protocols", "seedstorm-template"],
    ),
    (
        "seedstorm-system",
        "sim/system",
        &[
            "check",
            "reports",
            "rt",
            "seedstorm",
            "seedstorm-console",
            "seedstorm-image",
            "seedstorm-load",
            "seedstorm-plan",
            "seedstorm-protocols",
            "seedstorm-story",
            "seedstorm-template",
            "seedstorm-trials",
            "seedstorm-workloads",
        ],
    ),
    ("conform", "sim/conform", &["rt", "check", "seedstorm-openapi"]),
    ("sim-tests", "sim/tests", &["rt"]),
    (
        "seedstorm-load-inputs",
        "loadgen/inputs",
        &["seedstorm-console", "seedstorm-openapi", "seedstorm-template"],
    ),
    (
        "seedstorm-load-generator",
        "loadgen/generator",
        &["check", "reports", "seedstorm-console", "seedstorm-load-inputs", "seedstorm-template"],
    ),
    (
        "seedstorm-load",
        "loadgen/engine",
        &[
            "reports",
            "seedstorm-console",
            "seedstorm-load-generator",
            "seedstorm-load-inputs",
            "seedstorm-plan",
        ],
    ),
    (
        "seedstorm-cli",
        "sim/cli",
        &[
            "guest",
            "kernel",
            "reports",
            "seedstorm",
            "seedstorm-console",
            "seedstorm-load",
            "seedstorm-plan",
            "seedstorm-runner",
            "seedstorm-system",
        ],
    ),
    ("client", "nodes/client", &["rt"]),
    ("replica", "nodes/replica", &["rt", "client"]),
    ("columns", "nodes/columns", &[]),
    ("platform", "nodes/platform", &["rt", "client", "replica", "columns"]),
    ("apps", "nodes/apps", &["rt", "client", "replica", "columns", "platform"]),
    ("server", "nodes/server", &["rt", "client", "replica", "platform", "apps"]),
    ("scenarios", "nodes/scenarios", ALL.split_at(11).0),
    (
        "loadgen",
        "loadgen",
        &["check", "client", "reports", "seedstorm-console", "seedstorm-load", "seedstorm-plan", "server"],
    ),
    ("bench", "nodes/bench", ALL.split_at(14).0),
    ("storm", "sim/storm", ALL.split_at(16).0),
    ("tests", "tests", &ALL),
    (
        "fuzz",
        "tests/fuzz",
        &[
            "apps",
            "check",
            "client",
            "conform",
            "platform",
            "replica",
            "rt",
            "seedstorm",
            "seedstorm-image",
            "seedstorm-load",
            "seedstorm-protocols",
            "seedstorm-rootfs",
            "seedstorm-story",
            "seedstorm-system",
            "seedstorm-template",
            "seedstorm-workloads",
        ],
    ),
    ("compat", "tests/compat", &[]),
    ("frozen", "tests/frozen", &[]),
    ("programs", "tests/programs", &ALL),
    ("all-prerequisites", "tests/prerequisites", &[]),
    ("house", "tests/house", &[]),
    ("test-features", "tests/features", &[]),
];
/// What the packages at the top may import; each of them a beginning of this list.
const ALL: [&str; 18] = [
    "check",
    "conform",
    "reports",
    "rt",
    "client",
    "replica",
    "platform",
    "apps",
    "server",
    "seedstorm",
    "seedstorm-load",
    "seedstorm-console",
    "loadgen",
    "scenarios",
    "bench",
    "seedstorm-runner",
    "storm",
    "sim-tests",
];

/// Lines past which a file must be cut in two.
const MAX_LINES: usize = 500;

/// Lines past which a function does more than one thing.
const MAX_FUNCTION: usize = 70;

/// Fails with all complaints at once.
#[track_caller]
fn assert_none(rule: &str, complaints: Vec<String>) {
    assert!(complaints.is_empty(), "{rule}\n  {}", complaints.join("\n  "));
}

#[test]
fn packages_import_only_what_the_architecture_allows() {
    let ours: BTreeSet<&str> = EDGES.iter().map(|(name, ..)| *name).collect();
    let mut complaints = Vec::new();
    for (name, folder, allowed) in EDGES {
        let manifest = fs::read_to_string(root().join(folder).join("Cargo.toml")).unwrap();
        // What is for others, too, is called after the whole.
        let names = [name.to_owned(), format!("seedstorm-{name}")];
        let is_named = names.iter().any(|name| manifest.contains(&format!("name = \"{name}\"")));
        assert!(is_named, "{folder} is not the package {name}");
        for found in manifest_dependencies(&manifest) {
            if ours.contains(found.as_str()) && !allowed.contains(&found.as_str()) {
                complaints.push(format!("{name} imports {found}; it may import {allowed:?}"));
            }
        }
    }
    let workspace = fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let members = workspace.lines().filter(|line| line.starts_with("    \"") && line.ends_with("\","));
    let folders: BTreeSet<&str> = EDGES.iter().map(|(_, folder, _)| *folder).collect();
    for member in members.map(|line| line.trim().trim_matches(['"', ','])) {
        if !folders.contains(member) {
            complaints.push(format!("the member {member} is not in this test's list of edges"));
        }
    }
    assert_none("docs/design.md, who may import whom:", complaints);
}

#[test]
fn the_released_programs_are_never_edited() {
    fn contents(path: &Path) -> Vec<u8> {
        let Ok(entries) = fs::read_dir(path) else { return fs::read(path).unwrap() };
        let paths: BTreeSet<_> = entries.map(|entry| entry.unwrap().path()).collect();
        paths.iter().flat_map(|path| contents(path)).collect()
    }
    for (folder, expected) in [("tests/compat", 0xFD84_D947), ("tests/frozen", 0xE309_9ECD)] {
        let checksum = crc32c::crc32c(&contents(&root().join(folder)));
        assert_eq!(checksum, expected, "{folder} is frozen: undo the change, and mend the product instead");
    }
}

/// Door around the façade, and the door to use.
const DOORS: [(&str, &str); 16] = [
    ("tokio::spawn", "rt::task::spawn"),
    ("tokio::task", "rt::task"),
    ("tokio::time", "rt::time"),
    ("tokio::net", "rt::net"),
    ("tokio::fs", "rt::disk"),
    ("tokio::select!", "rt::select!"),
    ("futures::select", "rt::select!"),
    ("std::fs", "rt::disk"),
    ("std::net::Tcp", "rt::net"),
    ("std::net::Udp", "rt::net"),
    ("std::thread", "rt::task::blocking"),
    ("SystemTime", "rt::time::wall_ms"),
    ("thread_rng", "rt::random"),
    ("rand::rng", "rt::random"),
    ("axum::serve", "rt::http::serve"),
    ("reqwest", "rt::http::Client"),
];

/// What runs before there is a node or around a simulation, and the runtime of a cluster in one process.
const MAINS: [&str; 26] = [
    "nodes/server/src/main.rs",
    "nodes/server/src/cli/mod.rs",
    "nodes/server/src/cli/secret.rs",
    "nodes/server/src/config.rs",
    "nodes/server/src/tls.rs",
    "nodes/server/src/embedded.rs",
    "sim/check/examples/",
    "sim/world/src/artifacts.rs",
    "sim/world/src/campaign/",
    "sim/world/src/mutants/",
    "sim/world/src/scenario/trial.rs",
    "sim/world/src/stage/memo.rs",
    "sim/world/src/sweep/summary.rs",
    "sim/world/src/testing",
    "sim/world/tests/",
    "nodes/bench/",
    "nodes/scenarios/src/harness.rs",
    // DuckDB does its own I/O, which no door leads around; no simulation contains it.
    "nodes/columns/src/duck/mod.rs",
    "nodes/columns/src/duck/ask.rs",
    "nodes/columns/src/process/remote.rs",
    "nodes/columns/src/process/serve.rs",
    "nodes/columns/tests/engines/points.rs",
    "nodes/columns/tests/killed.rs",
    "nodes/columns/tests/sql.rs",
    "nodes/server/tests/nats.rs",
    "nodes/server/tests/sql.rs",
];

#[test]
fn the_facade_is_the_only_door() {
    let mut complaints = Vec::new();
    let sources = rust_files(&["nodes", "sim/world", "sim/check"]);
    assert!(sources.len() > 50, "found only {} files", sources.len());
    for source in sources.iter().filter(|source| !MAINS.iter().any(|main| source.path.starts_with(main))) {
        for (door, instead) in DOORS {
            let lines = source.lines_with(door);
            complaints.extend(lines.map(|line| format!("{line}: `{door}`; use {instead}")));
        }
        // `Instant` is free under its own name only where it is the façade's.
        if source.lines_with("std::time::Instant").next().is_some()
            || source.lines_with("Instant::now").next().is_some() && !source.imports_rt_instant()
        {
            complaints.push(format!("{}: an `Instant` of the system; use rt::time::Instant", source.path));
        }
        if source.path.starts_with("sim/check") {
            let lines = source.lines_with("HashMap").chain(source.lines_with("HashSet"));
            complaints
                .extend(lines.map(|line| format!("{line}: its order is random; use BTreeMap or BTreeSet")));
        }
    }
    assert_none("the façade is the only door to the outside (docs/design.md):", complaints);
}

const EVERYTHING: [&str; 5] = ["nodes", "sim", "loadgen", "reports", "tests"];

#[test]
fn every_file_opens_with_what_it_is_for() {
    let sources = rust_files(&EVERYTHING);
    let missing = sources.iter().filter(|source| {
        let first = source.text.lines().find(|line| !line.trim().is_empty());
        !first.is_some_and(|line| line.starts_with("//!"))
    });
    let missing = missing.map(|source| source.path.clone()).collect();
    assert_none("every file begins with a `//!` that says what it is for:", missing);
}

#[test]
fn files_stay_short() {
    let sources = rust_files(&EVERYTHING);
    let long = sources.iter().filter(|source| !source.is_test() && source.text.lines().count() > MAX_LINES);
    let long = long.map(|source| format!("{}: {} lines", source.path, source.text.lines().count()));
    assert_none(&format!("one idea a file, {MAX_LINES} lines at most; cut it in two:"), long.collect());
}

#[test]
fn a_module_has_one_kind_of_home() {
    let sources = rust_files(&EVERYTHING);
    let has_folder = |source: &&Source| root().join(source.path.trim_end_matches(".rs")).is_dir();
    let beside = sources.iter().filter(has_folder).map(|source| source.path.clone()).collect();
    assert_none("a module with files of its own is a folder with a mod.rs:", beside);
}

#[test]
fn functions_stay_short() {
    let mut complaints = Vec::new();
    for source in rust_files(&EVERYTHING).iter().filter(|source| !source.is_test()) {
        let long = source.functions().filter(|(_, _, length)| *length > MAX_FUNCTION);
        complaints.extend(
            long.map(|(name, line, length)| format!("{}:{line}: {name}, {length} lines", source.path)),
        );
    }
    assert_none(&format!("one thing a function, {MAX_FUNCTION} lines at most:"), complaints);
}

#[test]
fn nothing_is_left_half_done() {
    // Written apart, so that this file does not find itself.
    let words = [
        (["#[", "ignore"].concat(), "a test runs, or it is not there"),
        (["to", "do!("].concat(), "write it, or leave it out"),
        (["unimpl", "emented!("].concat(), "write it, or leave it out"),
        (["db", "g!("].concat(), "use tracing"),
    ];
    let mut complaints = Vec::new();
    for source in rust_files(&EVERYTHING) {
        for (word, advice) in &words {
            complaints.extend(source.lines_with(word).map(|line| format!("{line}: `{word}`; {advice}")));
        }
    }
    assert_none("nothing is left half done:", complaints);
}

#[test]
fn unsafe_code_is_for_the_facade_alone() {
    let mut complaints = Vec::new();
    let may = |source: &Source| {
        ["sim/rt/", "sim/kernel/", "sim/guest/src/host/"].iter().any(|folder| source.path.starts_with(folder))
    };
    for source in rust_files(&EVERYTHING).iter().filter(|source| !may(source)) {
        for kind in [" {", " fn", " impl", " extern", " trait"] {
            complaints.extend(source.lines_with(&["un", "safe", kind].concat()));
        }
    }
    assert_none("unsafe code is allowed in sim/rt, sim/kernel and sim/guest/src/host alone:", complaints);
}

#[test]
fn files_that_a_repository_needs_are_there() {
    let needed = ["LICENSE-MIT", "LICENSE-APACHE", "CHANGELOG.md", "Cargo.lock"];
    let missing = needed.into_iter().filter(|name| !root().join(name).is_file());
    assert_none("missing in the repository's root:", missing.map(str::to_owned).collect());
}

#[test]
fn the_rules_see_what_they_should() {
    let text = "//! Doc.\nuse std::fs; // tokio::spawn in a comment\nlet url = \"http://tokio::net\";\n";
    let source = Source { path: "nodes/x.rs".into(), text: text.into() };
    assert_eq!(source.lines_with("std::fs").collect::<Vec<_>>(), ["nodes/x.rs:2"]);
    assert_eq!(source.lines_with("tokio::spawn").count(), 0, "comments do not count");
    assert_eq!(source.lines_with("tokio::net").count(), 1, "an address is not a comment");
    let text = "impl X {\n    pub async fn one(\n    ) {\n        two();\n    }\n}\nfn short() {}\n";
    let source = Source { path: "nodes/x.rs".into(), text: text.into() };
    assert_eq!(source.functions().collect::<Vec<_>>(), [("one", 2, 4), ("short", 7, 1)]);

    let manifest = "[dependencies]\nrt.workspace = true # x\nserver = { path = \"\" }\n\n[dev-dependencies]\nworld.workspace = true\n\
                    [target.'cfg(unix)'.dependencies]\ncheck = \"1\"\n[dependencies.apps]\nworkspace = true\n";
    assert_eq!(manifest_dependencies(manifest), ["rt", "server", "check", "apps"]);

    let page = "See [it](rt/lib.rs#map), `nodes/client`, `Cargo.toml`, `GET /metrics`, `application/json`,\n\
                [web](https://example.org/a/b), `cargo storm`, `reports/out/index.html`, `tests/tests/*.rs`, `./.ci/run`\n\
                ```\n`nodes/nowhere` [it](nowhere.md)\n```\n";
    assert_eq!(source::named_paths(page), ["nodes/client", "Cargo.toml", ".ci/run"]);
    assert_eq!(source::links(page), ["rt/lib.rs#map"]);
}
