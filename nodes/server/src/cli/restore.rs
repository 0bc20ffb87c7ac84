//! `node restore`: a new cluster begins with what another one held; or a file is only checked.

use crate::println;
use crate::restore::{Content, check, restore};
use anyhow::{Context, bail};
use clap::Args;
use indicatif::{HumanBytes, ProgressBar, ProgressStyle};
use platform::META_GROUP;
use platform::backup::Group;
use platform::http::timestamp::rfc3339;
use replica::NodeId;
use replica::store::Restoring;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const EXAMPLES: &str = "\
Examples:
  node restore --check monday.backup                 is it whole? Writes nothing
  node restore monday.backup --data ./restored/1     makes the data of the first node
  node run --role all --id 1 --listen 127.0.0.1:8080 --data ./restored/1 --peers 1=127.0.0.1:9090
                                                     which is started as always
  node run --join 127.0.0.1:9090 --role worker --data ./restored/2 --peer 127.0.0.1:9091 --api 127.0.0.1:8081
                                                     others join it, with empty directories

It is a new cluster: nodes of the old one and it do not talk, and both may go on. Points that are older than what
MetricStream keeps go within a minute: set its retention before the node starts.

Exit codes: 0 done; 2 it cannot be, and the directory holds no node's data.";

/// Makes of a back-up the first node of a new cluster.
#[derive(Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Restore {
    /// The back-up.
    file: PathBuf,
    /// An empty directory, or one that is to be made.
    #[arg(long, required_unless_present = "check")]
    data: Option<PathBuf>,
    /// Id of the node that will live there.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    id: NodeId,
    /// Only looks whether the file is whole.
    #[arg(long, conflicts_with_all = ["data", "id"])]
    check: bool,
}

pub(super) fn run(restoring: &Restore) -> anyhow::Result<ExitCode> {
    let Restore { file, data, id, .. } = restoring;
    let bar = ProgressBar::no_length();
    if let Ok(style) = ProgressStyle::with_template("{bar:32} {bytes} of {total_bytes}") {
        bar.set_style(style);
    }
    let mut progress = |at, of| {
        bar.set_length(of);
        bar.set_position(at);
    };
    let shown = file.display();
    let Some(data) = data else {
        let content = check(file, &mut progress);
        bar.finish_and_clear();
        print(&content.with_context(|| shown.to_string())?);
        println!("\n{shown} is whole.");
        return Ok(ExitCode::SUCCESS);
    };
    refuse_what_is_not_empty(data)?;
    let restored = restore(file, data, *id, &mut progress);
    bar.finish_and_clear();
    let (content, cluster) = restored.with_context(|| shown.to_string())?;
    print(&content);
    let folder = data.display();
    println!("\n{folder} holds node {id}, the first of the new cluster {cluster:016x}. To start it:");
    println!(
        "  node run --role all --id {id} --listen 127.0.0.1:8080 --data {folder} --peers {id}=127.0.0.1:9090"
    );
    println!("Others join it as new members: `node run --join`, or with empty directories.");
    Ok(ExitCode::SUCCESS)
}

/// Whatever is in the directory is from another life: files that a node keeps beside its store would be taken for the
/// new one's.
fn refuse_what_is_not_empty(data: &Path) -> anyhow::Result<()> {
    if !data.exists() {
        return Ok(());
    }
    let folder = data.display();
    for entry in data.read_dir().with_context(|| format!("cannot look into {folder}"))? {
        let name = entry.with_context(|| format!("cannot look into {folder}"))?.file_name();
        // An earlier try that was interrupted.
        if name != Restoring::FILE {
            bail!("{folder} holds {}: choose an empty directory", name.display());
        }
    }
    Ok(())
}

fn print(content: &Content) {
    let Content { begin, groups, size_bytes } = content;
    println!(
        "Cluster {:016x}, {}, written by version {}, {}:",
        begin.cluster,
        rfc3339(begin.at_ms),
        begin.program,
        HumanBytes(*size_bytes)
    );
    print_groups(groups);
}

pub(super) fn print_groups(groups: &[Group]) {
    for Group { group, at } in groups {
        let what = if *group == META_GROUP { "members, and what lives in one place" } else { "a partition" };
        println!("  group {group:<4} up to index {} ({what})", at.index);
    }
}
