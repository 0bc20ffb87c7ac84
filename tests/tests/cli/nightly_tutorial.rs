//! The tutorial, done by a newcomer: its files make a crate outside of this repository, on the crates as they are
//! published. Its test holds, finds the planted bug, and fails again in the same way when it is told to.

use flate2::read::GzDecoder;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

fn root() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
}

/// Files of the tutorial: each block of code whose introduction ends with a file's name.
fn files(tutorial: &str) -> Vec<(&str, &str)> {
    let mut files = Vec::new();
    let mut parts = tutorial.split("\n```");
    let mut before = parts.next().unwrap_or_default();
    while let (Some(block), Some(after)) = (parts.next(), parts.next()) {
        let name =
            before.trim_end().strip_suffix("`:").and_then(|text| text.rsplit_once('`')).map(|(_, name)| name);
        let content = block.split_once('\n').map_or("", |(_, content)| content);
        files.extend(name.map(|name| (name, content)));
        before = after;
    }
    files
}

/// Where the tutorial finds a crate, and the published package.
const PACKAGES: [(&str, &str); 14] = [
    ("reports/render", "seedstorm-reports"),
    ("sim/check", "seedstorm-check"),
    ("sim/console", "seedstorm-console"),
    ("sim/guest", "seedstorm-guest"),
    ("sim/kernel", "seedstorm-kernel"),
    ("sim/macros", "seedstorm-macros"),
    ("sim/plan", "seedstorm-plan"),
    ("sim/protocols", "seedstorm-protocols"),
    ("sim/rootfs", "seedstorm-rootfs"),
    ("sim/rt", "seedstorm-rt"),
    ("sim/runner", "seedstorm-runner"),
    ("sim/story", "seedstorm-story"),
    ("sim/template", "seedstorm-template"),
    ("sim/world", "seedstorm"),
];

fn cargo(target: &Path) -> Command {
    let mut cargo = Command::new(std::env::var("CARGO").unwrap_or_else(|_| "cargo".into()));
    cargo.env("CARGO_TARGET_DIR", target).env_remove("RUSTFLAGS").env_remove("CARGO_ENCODED_RUSTFLAGS");
    cargo.env_remove("SEEDSTORM_OUT");
    cargo
}

/// Packs all crates that are published, and unpacks them beside each other, as a registry hands them out.
fn published(target: &Path) -> Vec<(&'static str, PathBuf)> {
    let mut packing = cargo(target);
    packing.args(["package", "--offline", "--no-verify", "--allow-dirty", "--exclude-lockfile"]);
    packing.args(PACKAGES.iter().flat_map(|(_, name)| ["-p", name])).current_dir(root());
    let output = packing.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let unpacked = |name| {
        let name = format!("{name}-{}", env!("CARGO_PKG_VERSION"));
        unpack(&target.join(format!("package/{name}.crate")), &target.join("unpacked"), &name)
    };
    PACKAGES.iter().map(|(_, name)| (*name, unpacked(name))).collect()
}

/// Paths and contents of the files in a package.
fn packed_files(package: &Path) -> Vec<(String, Vec<u8>)> {
    let mut archive = tar::Archive::new(GzDecoder::new(std::fs::File::open(package).unwrap()));
    let file = |mut entry: tar::Entry<'_, _>| {
        let mut content = Vec::new();
        entry.read_to_end(&mut content).unwrap();
        (entry.path().unwrap().display().to_string(), content)
    };
    archive.entries().unwrap().map(Result::unwrap).map(file).collect()
}

/// Unpacks a package to `name` in `folder`. One that has not changed keeps its files' times, and is not built
/// again.
fn unpack(package: &Path, folder: &Path, name: &str) -> PathBuf {
    let mut files = packed_files(package);
    // It names the commit.
    files.retain(|(path, _)| !path.ends_with(".cargo_vcs_info.json"));
    let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(&files).to_string();
    let (unpacked, stamp) = (folder.join(name), folder.join(name).join(".hash"));
    if std::fs::read_to_string(&stamp).unwrap_or_default() != hash {
        let _ = std::fs::remove_dir_all(&unpacked);
        for (path, content) in &files {
            write(&folder.join(path), content);
        }
        write(&stamp, hash.as_bytes());
    }
    unpacked
}

fn write(path: &Path, content: &[u8]) {
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, content).unwrap();
}

/// A crate of its own, built into a folder that the next run finds again.
struct Newcomer {
    /// Outside of this repository, whose workspace and `.cargo/config.toml` it must not see.
    folder: TempDir,
    target: PathBuf,
}

impl Newcomer {
    fn new() -> Self {
        let target = Path::new(env!("CARGO_TARGET_TMPDIR")).join("outside");
        let folder = tempfile::tempdir().unwrap();
        let names = [
            "Cargo.toml",
            ".cargo/config.toml",
            "src/lib.rs",
            "src/main.rs",
            "tests/visits.rs",
            "examples/storm.rs",
            "tests/checked.rs",
        ];
        let pages = [include_str!("../../../docs/tutorial.md"), include_str!("../../../docs/scenarios.md")];
        let found: Vec<_> = pages.into_iter().flat_map(files).collect();
        assert_eq!(found.iter().map(|(name, _)| *name).collect::<Vec<_>>(), names);
        let newcomer = Newcomer { folder, target };
        for (name, content) in found {
            newcomer.write(name, content);
        }
        newcomer.depend_on(&published(&newcomer.target));
        // The versions that are at hand; nothing is fetched.
        std::fs::copy(root().join("Cargo.lock"), newcomer.folder.path().join("Cargo.lock")).unwrap();
        newcomer
    }

    fn write(&self, name: &str, content: &str) {
        write(&self.folder.path().join(name), content.as_bytes());
    }

    /// Puts packages in the places of the folders that the tutorial names, and of what a registry would give.
    fn depend_on(&self, packages: &[(&str, PathBuf)]) {
        let manifest = std::fs::read_to_string(self.folder.path().join("Cargo.toml")).unwrap();
        let mut manifest = manifest + "\n[patch.crates-io]\n";
        for ((place, _), (name, folder)) in PACKAGES.iter().zip(packages) {
            let folder = folder.display();
            manifest = manifest.replace(&format!("\"../seedstorm/{place}\""), &format!("\"{folder}\""));
            manifest += &format!("{name} = {{ path = \"{folder}\" }}\n");
        }
        assert!(!manifest.contains("../seedstorm"), "{manifest}");
        self.write("Cargo.toml", &manifest);
    }

    /// What `cargo test` comes to: whether all is well, and what it says.
    fn test(&self, arguments: &[&str], variables: &[(&str, &str)]) -> (bool, String) {
        let mut cargo = cargo(&self.target);
        cargo.args(["test", "--offline"]).args(arguments).current_dir(self.folder.path());
        cargo.envs(variables.iter().copied());
        let output = cargo.output().unwrap();
        let said = [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        (output.status.success(), said.concat())
    }
}

/// With the one line in `examples/storm.rs`: page, timeline, JUnit, shards and debugger. `seed` fails, with this hash.
fn the_command_line_is_theirs(newcomer: &Newcomer, seed: &str, hash: &str) {
    let storm = |line: &str| {
        let mut cargo = cargo(&newcomer.target);
        cargo.args(["run", "--offline", "--example", "storm", "--"]).args(line.split(' '));
        // Shards name their commit, and this crate has none.
        cargo.env("SEEDSTORM_COMMIT", "tutorial");
        let output = cargo.current_dir(newcomer.folder.path()).output().unwrap();
        (output.status.code(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
    };
    for line in [
        "sweep --seeds 40 --shard 1/2 --out one",
        "sweep --seeds 40 --shard 2/2 --out two",
        "merge one/report.json two/report.json",
    ] {
        let (code, said) = storm(line);
        assert_eq!(code, Some(1), "{line}: {said}");
    }
    let read =
        |name: &str| std::fs::read_to_string(newcomer.folder.path().join("reports/out").join(name)).unwrap();
    assert!(read("index.html").contains("timeline.html") && read("junit.xml").contains("<failure"));
    assert!(read(&format!("failures/seed-{seed}/timeline.html")).contains(" came "));
    let (_, replayed) = storm(&format!("replay --seed {seed}"));
    assert_eq!(after(&replayed, "hash "), hash, "the seed of the test is the seed of the runner");
    let (code, stopped) = storm(&format!("debug --seed {seed} --at 200ms"));
    assert!(code == Some(0) && stopped.contains("\ncounter    runs"), "{stopped}");
}

/// `seed` fails with this hash under the tutorial's feature `sim-rt`.
fn the_full_build_has_the_same_history(newcomer: &Newcomer, seed: &str, hash: &str) {
    let arguments = ["--features", "seedstorm-runner/sim", "--test", "visits"];
    let (held, said) = newcomer.test(&arguments, &[("SEEDSTORM_SEED", seed)]);
    assert!(!held && after(&said, "hash ") == hash, "{hash}: {said}");
}

/// The word after `before`.
fn after<'a>(text: &'a str, before: &str) -> &'a str {
    text.split_once(before).and_then(|(_, rest)| rest.split_whitespace().next()).unwrap_or_default()
}

/// The file that is named after `before`: in the rest of the line, or quoted before a command.
fn file_after(text: &str, before: &str) -> String {
    let line = text.split_once(before).and_then(|(_, rest)| rest.lines().next()).unwrap_or_default();
    let path = line.rsplit_once(" cargo test ").map_or(line, |(path, _)| path.trim_matches('\''));
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{before}{error}: {text}"))
}

/// A scenario that takes its whole process with it, after it has said what is no text, and one whose
/// events depend on how many runs its process has seen.
const MISBEHAVING: &str = r#"#[seedstorm::test(seeds = 5)]
async fn one_dies(stage: seedstorm::Stage) -> Result<(), String> {
    use std::io::Write;
    std::io::stdout().write_all(b"\xff\n").unwrap();
    std::io::stderr().write_all(b"\xff\n").unwrap();
    if stage.seed() == 3 { std::process::abort() } else { Ok(()) }
}

#[seedstorm::test(seeds = 4)]
async fn one_remembers(stage: seedstorm::Stage) {
    use std::sync::atomic::{AtomicU64, Ordering};
    static RUNS: AtomicU64 = AtomicU64::new(0);
    stage.world().record(0, "mark", RUNS.fetch_add(1, Ordering::Relaxed), 0);
}
"#;

const CHECK_DETERMINISM: (&str, &str) = ("SEEDSTORM_CHECK_DETERMINISM", "1");

#[test]
fn a_newcomer_finds_the_bug_and_sees_it_again() {
    let newcomer = Newcomer::new();
    let (held, said) = newcomer.test(&["--", "--nocapture"], &[CHECK_DETERMINISM]);
    assert!(held && said.matches("all 100 seeds passed").count() == 2, "{said}");
    assert_eq!(said.matches("all 100 seeds are the same in a fresh process").count(), 2, "{said}");

    let service = newcomer.folder.path().join("src/lib.rs");
    let service = std::fs::read_to_string(service).unwrap();
    newcomer.write("src/lib.rs", &service.replace("    file.sync()\n", "    Ok(())\n"));
    let (held, checked) = newcomer.test(&["--test", "checked"], &[]);
    assert!(!held && checked.contains("linearizability: no order explains"), "{checked}");
    let history = file_after(&checked, "\nhistory: ");
    assert_eq!(history.lines().filter(|line| line.starts_with('{')).count(), 120, "{history}");
    let (held, said) = newcomer.test(&["--test", "visits"], &[]);
    assert!(!held && said.contains(" came ") && said.contains("100 seeds failed"), "{said}");

    let seed = after(&said, "SEEDSTORM_SEED=");
    let (held, again) = newcomer
        .test(&["-p", "counter", "--", "--exact", "no_visit_is_counted_twice"], &[("SEEDSTORM_SEED", seed)]);
    assert!(!held && again.contains(&format!("seed {seed} FAIL")), "{again}");
    assert_eq!(after(&again, "hash "), after(&said, "hash "), "{said}\n{again}");
    let page = file_after(&said, "\npage: ");
    assert!(page.contains(&format!("failures/seed-{seed}/timeline.html")), "{said}");
    let faults = file_after(&again, "SEEDSTORM_PLAN=");
    assert!(faults.contains("kind = \"power_loss"), "{faults}");
    let enough = file_after(&again, "minimized: SEEDSTORM_PLAN=");
    assert!(enough.contains("kind = \"power_loss") && enough.len() < faults.len(), "{enough}\n{again}");
    let events = file_after(&again, "\nevents: ");
    assert!(again.contains(&format!(", {} events, ", events.lines().count())), "{again}");

    the_command_line_is_theirs(&newcomer, seed, after(&said, "hash "));
    the_full_build_has_the_same_history(&newcomer, seed, after(&said, "hash "));

    newcomer.write("tests/misbehaving.rs", MISBEHAVING);
    let (held, said) = newcomer.test(&["--test", "misbehaving", "one_dies"], &[]);
    assert!(!held && said.contains("seed 3 gave no result: the worker process died (signal: 6"), "{said}");
    assert!(said.contains("1 of 5 seeds failed") && said.contains("SEEDSTORM_SEED=3 "), "{said}");

    // Under nextest one worker runs all seeds, so only the first one finds its process fresh.
    let (held, said) =
        newcomer.test(&["--test", "misbehaving", "one_remembers"], &[CHECK_DETERMINISM, ("NEXTEST", "1")]);
    assert!(!held && said.contains("3 of 4 seeds differ in a fresh process"), "{said}");
    assert!(said.contains("seed 1, event 1: here ") && said.contains(" mark 1 "), "{said}");
}
