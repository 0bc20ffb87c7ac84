//! `seedstorm load`: the engine's command line, with faults, and with a system file as its target.
//!
//! | module | what it holds |
//! |---|---|
//! | `system` | the programs of a file, started for real |
//! | `commands` | faults of a service that runs elsewhere, as pairs of commands |

mod commands;
#[cfg(target_os = "linux")]
mod system;

use anyhow::ensure;
use seedstorm_load::Options;
use seedstorm_load::cli::{LOAD_EXAMPLES, LoadCommand, TrendCommand};
use seedstorm_load::schedule::Shape;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long the load goes on after the last fault, to show the recovery.
const RECOVERY: Duration = Duration::from_secs(5);
/// A step lasts at most a day.
const LATEST: Duration = Duration::from_secs(24 * 3600);

const FAULT_EXAMPLES: &str = "
  seedstorm load http://127.0.0.1:8080/ --fault 'at 5s run \"./stop.sh\" undo \"./start.sh\" for 3s'
  seedstorm load --rps 500 --fault 'at 5s crash db-1' --fault 'at 12s isolate @leader for 3s'
      starts the programs of ./seedstorm.toml for real, and checks that no write is lost
      also terminate, pause, cut_symmetric A B, slow_link A B by 50ms, slow_disk A by 50ms
  seedstorm load --highest --page load.html
      sends the visit of ./seedstorm.toml at rising rates, and names the bottleneck
  seedstorm load --plan case.toml --page load.html
      a simulated case beside its real run
  seedstorm load trend history/*.json --page trend.html

Exit codes:";

pub(crate) fn examples() -> String {
    LOAD_EXAMPLES.replacen("\n\nExit codes:", FAULT_EXAMPLES, 1)
}

fn either_target(url: clap::Arg) -> clap::Arg {
    let help = url.get_help().map(ToString::to_string).unwrap_or_default();
    url.value_name("URL|FILE").help(format!("{help}. Or a system file [default: ./seedstorm.toml]"))
}

#[derive(clap::Args)]
#[command(mut_arg(LoadCommand::TARGET, either_target))]
#[command(args_conflicts_with_subcommands = true, disable_help_subcommand = true)]
pub(crate) struct Load {
    #[command(subcommand)]
    other: Option<Other>,

    #[command(flatten)]
    load: LoadCommand,

    /// Inject a fault, such as `at 5s crash db-1 for 2s`; see the examples
    // Parsed later: clap's error would quote a command, which may hold a password.
    #[arg(long, value_name = "FAULT", conflicts_with = "shard", help_heading = "Faults")]
    fault: Vec<String>,

    /// Inject the faults of a simulated case, and show both runs side by side
    #[arg(long, value_name = "CASE", conflicts_with = "fault", help_heading = "Faults")]
    plan: Option<PathBuf>,

    /// Keep a system's history and the output of its programs in this directory
    #[arg(long, value_name = "DIR", help_heading = "Faults")]
    save: Option<PathBuf>,

    /// Fail if a system's run has a warning
    #[arg(long, help_heading = "Faults")]
    deny_warnings: bool,
}

/// What sends no load.
#[derive(clap::Subcommand)]
enum Other {
    Trend(TrendCommand),
}

impl Load {
    pub(crate) fn run(&self) -> anyhow::Result<u8> {
        if let Some(Other::Trend(trend)) = &self.other {
            return trend.run();
        }
        if self.load.target().is_none_or(is_file) {
            #[cfg(target_os = "linux")]
            return system::run(self);
            #[cfg(not(target_os = "linux"))]
            anyhow::bail!("running a system file needs Linux; name a URL, such as http://127.0.0.1:8080/");
        }
        ensure!(
            self.plan.is_none(),
            "--plan needs a system file; for a URL, give --fault a pair of commands"
        );
        ensure!(
            self.save.is_none(),
            "--save needs a system file; --json and --page keep the results for a URL"
        );
        ensure!(!self.deny_warnings, "--deny-warnings needs a system file; for a URL, set limits with --slo");
        if self.fault.is_empty() { self.load.run() } else { commands::run(&self.load, &self.fault) }
    }
}

/// Anything else is taken for a URL, which may lack its scheme.
fn is_file(target: &str) -> bool {
    let has_a_port = target.split('/').next().is_some_and(|first| first.contains(':'));
    Path::new(target).exists() || target.starts_with(['.', '/']) || !has_a_port && target.ends_with(".toml")
}

/// Lengthens the load, so that it outlasts faults that `end` then.
fn outlast(options: &mut Options, end: Duration) -> anyhow::Result<()> {
    ensure!(
        !options.climbs() && options.count.is_none(),
        "faults need one step that outlasts them: give one rate, and leave out --highest and -n"
    );
    ensure!(end <= LATEST, "--fault: all faults must be over within {} hours", LATEST.as_secs() / 3600);
    let needed = end + RECOVERY;
    if let Some(Shape::Recorded(times)) = options.schedule.as_ref().map(|pattern| &pattern.shape) {
        let last = times.last().copied().unwrap_or_default();
        ensure!(
            last >= needed,
            "--schedule: the recording ends after {last:?}; the faults need load for {needed:?}"
        );
    }
    options.step_seconds = options.step_seconds.max((needed.as_secs_f64() - options.settle_seconds).ceil());
    Ok(())
}
