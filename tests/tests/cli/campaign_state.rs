//! Campaigns that remember: what failed runs first, and new seeds follow the old ones.

use super::STORM;
use std::fs;
use std::path::Path;
use tests::process::command;

/// One more campaign of four seeds, of which some misbehave as `sabotage` says. Gives its exit code, its screen, and
/// the new seeds.
fn campaign(folder: &Path, faults: &str, sabotage: &str) -> (Option<i32>, String, Vec<u64>) {
    let out = folder.join("out");
    let mut command = command(STORM);
    command.args(["campaign", "--seeds", "4", "--jobs", "2", "--faults", faults, "--state"]);
    command.arg(folder.join("state")).arg("--out").arg(&out).env("SEEDSTORM_SABOTAGE", sabotage);
    let ended = command.output().unwrap();
    let screen = String::from_utf8([ended.stdout, ended.stderr].concat()).unwrap();
    let screen = Vec::from_iter(screen.split_whitespace()).join(" ");
    let report = reports::json::from_bytes(&fs::read(out.join("report.json")).unwrap()).unwrap();
    let seeds = report.simulation.unwrap().seeds.iter().map(|seed| seed.seed).collect();
    (ended.status.code(), screen, seeds)
}

#[test]
#[cfg(feature = "second-tier")]
fn what_failed_runs_again_until_it_holds_and_ever_after() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let (code, screen, seeds) = campaign(folder, "calm", "abort:1");
    assert_eq!((code, seeds), (Some(2), vec![0, 1, 2, 3]), "{screen}");
    // New seeds hold, the known one does not.
    let (code, screen, seeds) = campaign(folder, "calm", "abort:1");
    assert_eq!((code, seeds), (Some(2), vec![4, 5, 6, 7]), "{screen}");
    assert!(screen.contains("seed-1.toml is inconclusive") && screen.contains("it still fails"), "{screen}");
    let (code, screen, seeds) = campaign(folder, "calm", "");
    assert_eq!((code, seeds), (Some(0), vec![8, 9, 10, 11]), "{screen}");
    assert!(screen.contains("seed-1.toml is fixed"), "{screen}");
    let (code, screen, _) = campaign(folder, "calm", "abort:1");
    assert!(code == Some(2) && screen.contains("it FAILS AGAIN"), "{screen}");
    let page = fs::read_to_string(folder.join("state/index.html")).unwrap();
    assert!(page.contains("seed-1.toml") && page.contains("4 campaigns"), "{page}");
    // Where the figures are lost, the case is not.
    fs::remove_file(folder.join("state/campaigns.json")).unwrap();
    let (code, screen, _) = campaign(folder, "calm", "abort:1");
    assert!(code == Some(2) && screen.contains("seed-1.toml is inconclusive"), "{screen}");

    let (code, screen, _) = campaign(folder, "disk", "");
    assert!(code == Some(2) && screen.contains("a directory of its own"), "{screen}");
}
