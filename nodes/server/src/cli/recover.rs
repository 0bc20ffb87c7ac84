//! `node recover`: shows what would be kept and what is lost, and does it only when told twice.

use crate::println;
use crate::recover::Recovery;
use anyhow::{Context, bail};
use clap::Args;
use replica::{GroupId, Store};
use std::path::PathBuf;
use std::process::ExitCode;

const CACHE_BYTES: usize = 8 << 20;

const EXAMPLES: &str = "\
Only for a cluster whose quorum is lost for good. Stop all its nodes first, and copy all data directories.

  node recover --data ./data/2                       what is in this directory, and what would be lost; changes nothing
  node recover --data ./data/2 --accept-data-loss    this node becomes the only member of every group
  node recover --data ./data/2 --accept-data-loss --lose 3,4
                                                     partitions 3 and 4, which nobody has any more, begin empty

Then start this node as always. The others come back as new members: start them with empty data directories, or with
those in which their damaged data were set aside.";

/// Makes one member the whole cluster, after a quorum was lost for good. What only others held is lost.
#[derive(Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Recover {
    /// The data directory of the member that is to go on; no process may use it.
    #[arg(long)]
    data: PathBuf,
    /// Number of the cluster that the directory belongs to.
    #[arg(long, default_value_t = 1)]
    cluster: u64,
    /// Do it: what is not in this directory is given up.
    #[arg(long)]
    accept_data_loss: bool,
    /// Partitions of which this directory holds nothing, and which begin empty.
    #[arg(long, value_delimiter = ',', requires = "accept_data_loss")]
    lose: Vec<GroupId>,
}

pub(super) fn run(recover: &Recover) -> anyhow::Result<ExitCode> {
    let Recover { data, cluster, accept_data_loss, lose } = recover;
    if !data.is_dir() {
        bail!("there is no directory {}", data.display());
    }
    let folder = data.display();
    if !Store::is_in(data)? {
        bail!("{folder} holds no member's data: choose the directory of an intact member");
    }
    let store =
        Store::open(data, *cluster, CACHE_BYTES).with_context(|| format!("data directory {folder}"))?;
    let recovery = Recovery::of(data, &store)?;
    print(&recovery);
    let again = format!("node recover --data {folder} --accept-data-loss{}", lose_argument(&recovery.lost));
    if !accept_data_loss {
        println!("\nNothing was changed. To give up what is not in this directory:\n  {again}");
        return Ok(ExitCode::SUCCESS);
    }
    let mut named = lose.clone();
    named.sort_unstable();
    named.dedup();
    if named != recovery.lost {
        bail!("nothing was changed: name exactly the partitions that are lost, as in\n  {again}");
    }
    let node = recovery.node;
    recovery.carry_out(&store).context("nothing was changed")?;
    println!(
        "\nNode {node} is now the only member of every group. Start it as always, then the others as new members."
    );
    Ok(ExitCode::SUCCESS)
}

fn lose_argument(lost: &[GroupId]) -> String {
    let lost: Vec<String> = lost.iter().map(ToString::to_string).collect();
    if lost.is_empty() { String::new() } else { format!(" --lose {}", lost.join(",")) }
}

fn print(recovery: &Recovery) {
    println!("The directory of node {}:", recovery.node);
    for (group, index) in &recovery.kept {
        let what = if *group == 0 { "members and placement" } else { "a partition" };
        println!("  group {group:<4} kept up to index {index} ({what})");
    }
    for group in &recovery.lost {
        println!("  group {group:<4} LOST: nothing of this partition is here");
    }
}
