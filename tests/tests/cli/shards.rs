//! A campaign in parts, from the outside; and the workflow and the Job that the documentation shows, without GitHub
//! and without a cluster.

use super::STORM;
use reports::model::SimulationReport;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use tests::process::{Finished, command};
use yaml_rust2::{Yaml, YamlLoader};

/// Runs `storm` to its end. Its sources may have come without a repository that tells their commit.
fn run(arguments: &[&str]) -> Finished {
    let ended = command(STORM).args(arguments).env("SEEDSTORM_COMMIT", "0123456789").output().unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    Finished { code: ended.status.code(), stdout: text(ended.stdout), stderr: text(ended.stderr) }
}

/// Runs six seeds of a calm day, or a part of them; gives the exit code and the file.
fn sweep(folder: &Path, shard: Option<&str>) -> (Option<i32>, PathBuf) {
    let out = folder.join(shard.unwrap_or("all").replace('/', "-"));
    let json = out.join("report.json");
    fs::create_dir_all(&out).unwrap();
    let (out, file) = (out.display().to_string(), json.display().to_string());
    let mut arguments = vec!["sweep", "--seeds", "6", "--faults", "calm", "--out", &out];
    match shard {
        Some(shard) => arguments.extend(["--shard", shard]),
        None => arguments.extend(["--json", &file]),
    }
    (run(&arguments).code, json)
}

fn read(path: &Path) -> SimulationReport {
    reports::json::from_bytes(&fs::read(path).unwrap()).unwrap().simulation.unwrap()
}

/// Seeds and what happened in each.
fn histories(simulation: &SimulationReport) -> Vec<(u64, &str)> {
    simulation.seeds.iter().map(|seed| (seed.seed, seed.event_hash.as_str())).collect()
}

#[test]
#[cfg(feature = "second-tier")]
fn shards_merge_into_what_one_sweep_says() {
    let folder = tempfile::tempdir().unwrap();
    let (code, whole) = sweep(folder.path(), None);
    assert_eq!(code, Some(0));
    let shards: Vec<String> = ["1/2", "2/2"]
        .map(|shard| {
            let (code, json) = sweep(folder.path(), Some(shard));
            assert_eq!(code, Some(0), "shard {shard}");
            json.display().to_string()
        })
        .to_vec();
    let out = folder.path().join("merged").display().to_string();
    let (one, two, baseline) = (&shards[0], &shards[1], whole.display().to_string());
    let merged = run(&["merge", two, one, "--baseline", &baseline, "--out", &out]);
    assert_eq!(merged.code, Some(0), "{merged:?}");
    let (whole, merged) = (read(&whole), read(&Path::new(&out).join("report.json")));
    assert_eq!(histories(&merged), histories(&whole));
    assert_eq!((merged.seeds_requested, &merged.expected), (whole.seeds_requested, &whole.expected));
    for name in ["index.html", "junit.xml", "findings.sarif", "summary.md"] {
        assert!(
            fs::metadata(Path::new(&out).join(name)).is_ok_and(|file| file.len() > 0),
            "{name} is missing"
        );
    }

    let Finished { code, stdout, .. } = run(&["merge", two, "--out", &out]);
    assert_eq!(code, Some(2), "{stdout}");
    assert!(stdout.contains("no complete report from shard 1"), "{stdout}");
    let Finished { code, stderr, .. } = run(&["merge", two, two, "--out", &out]);
    assert!(code == Some(2) && stderr.contains("overlap: both are shard 2"), "{stderr}");
}

#[test]
fn github_is_shown_where_to_look() {
    let folder = tempfile::tempdir().unwrap();
    let annotated = |github: &str| {
        let mut command = command(STORM);
        command.args(["sweep", "--seeds", "1", "--faults", "calm", "--out"]).arg(folder.path());
        command.env("SEEDSTORM_SABOTAGE", "abort:0").env("GITHUB_ACTIONS", github);
        String::from_utf8(command.output().unwrap().stdout).unwrap()
    };
    let case = folder.path().join("failures/seed-0/case.toml");
    let expected = format!("::error file={},line=1,title=harness-fault::", case.display());
    let screen = annotated("true");
    assert!(screen.lines().any(|line| line.starts_with(&expected)), "{screen}");
    assert!(!annotated("false").contains("::error"));
}

fn example(name: &str) -> Yaml {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/examples").join(name);
    YamlLoader::load_from_str(&fs::read_to_string(path).unwrap()).unwrap().remove(0)
}

/// The command lines of a script that run `storm`, without its path and quotes.
fn commands(script: &str) -> Vec<String> {
    let lines =
        script.lines().filter(|line| line.split(' ').next().is_some_and(|word| word.ends_with("storm")));
    lines.map(|line| line.replace('"', "")).collect()
}

/// Fails unless these are all shards of one campaign, and `storm` understands each line.
fn assert_whole(lines: &[String]) {
    for (line, number) in lines.iter().zip(1..) {
        assert!(line.contains(&format!(" --shard {number}/{} ", lines.len())), "{line}");
        assert_eq!(storm::cli::understands(line.split(' ').map(OsString::from)), Ok(()), "{line}");
    }
}

#[test]
fn the_workflow_runs_every_shard_once() {
    let jobs = &example("sweep-matrix.yml")["jobs"];
    let steps = |job: &str| {
        let steps = jobs[job]["steps"].as_vec().unwrap().iter();
        steps.filter_map(|step| step["run"].as_str()).flat_map(commands).collect::<Vec<_>>()
    };
    let (sweeps, merges) = (steps("shard"), steps("report"));
    let ([line], [merge]) = (&sweeps[..], &merges[..]) else { panic!("{sweeps:?} {merges:?}") };
    let shards = jobs["shard"]["strategy"]["matrix"]["shard"].as_vec().unwrap().iter();
    let shards = shards.map(|shard| shard.as_i64().unwrap().to_string());
    let lines: Vec<String> = shards.map(|shard| line.replace("${{ matrix.shard }}", &shard)).collect();
    assert_eq!(lines.len(), 8);
    assert_whole(&lines);
    assert_eq!(storm::cli::understands(merge.split(' ').map(OsString::from)), Ok(()), "{merge}");
}

#[test]
fn the_job_runs_every_shard_once() {
    let spec = &example("sweep-job.yaml")["spec"];
    assert_eq!(spec["completionMode"].as_str(), Some("Indexed"));
    let pods = spec["completions"].as_i64().unwrap();
    let container = &spec["template"]["spec"]["containers"][0];
    let sweeps = commands(container["args"][0].as_str().unwrap());
    let [line] = &sweeps[..] else { panic!("{sweeps:?}") };
    let lines =
        (0..pods).map(|index| line.replace("$((JOB_COMPLETION_INDEX + 1))", &(index + 1).to_string()));
    assert_whole(&lines.collect::<Vec<_>>());
    // Whoever the image runs as has to be able to write its report.
    let dockerfile = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../Dockerfile")).unwrap();
    let user = dockerfile.lines().find_map(|line| line.strip_prefix("USER ")).unwrap();
    let group = spec["template"]["spec"]["securityContext"]["fsGroup"].as_i64().unwrap();
    assert_eq!(group.to_string(), user);
}
