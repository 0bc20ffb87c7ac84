//! The runner's flags, with those that say which system file is meant.

use crate::answer::Json;
use clap::Args;
use seedstorm_runner::cli::flags as shared;
use std::path::PathBuf;

pub(super) type Record = super::record::Record;
pub(super) type Replay = OnCase<shared::Replay<true>>;
pub(super) type Renew = OnCase<shared::RenewCase>;
pub(super) type Explain = OnCase<shared::ExplainCase>;
pub(super) type DebugRun = OnCase<shared::DebugRun<true>>;
pub(super) type Shell = OnCase<super::shell::Shell>;
pub(super) type Export = OnCase<super::export::Export>;
pub(super) type Plan = OnFile<shared::PlanOf<true>>;
pub(super) type CrashPoints = OnCase<shared::CrashPoints<true>>;
pub(super) type Campaign = OnFile<shared::Campaign<true>>;
pub(super) type Determinism = OnFile<shared::Determinism<true>>;
pub(super) type List = OnFile<shared::List<true>>;
pub(super) type Sweep = OnFile<shared::Sweep<true>>;
pub(super) type Run = OnCase<shared::RunSeed<true>>;

#[derive(Args)]
#[group(skip)]
pub(crate) struct Test {
    #[command(flatten)]
    pub(super) flags: shared::Test<true>,
    /// The system file, or its directory [default: ./seedstorm.toml]
    #[arg(value_name = "FILE")]
    pub(super) named: Option<PathBuf>,
    /// Boots once without faults, sends each request once, and shows each reply
    #[arg(long)]
    pub(super) dry_run: bool,
    #[arg(long, hide = true, conflicts_with = "named")]
    pub(super) file: Option<PathBuf>,
    #[command(flatten)]
    pub(super) json: Json,
}

#[derive(Args)]
#[group(skip)]
pub(crate) struct Shrink {
    #[command(flatten)]
    pub(super) flags: OnCase<shared::ShrinkCase>,
    #[command(flatten)]
    pub(super) json: Json,
}

#[derive(Args)]
pub(crate) struct File {
    /// The system file [default: that of the case, or ./seedstorm.toml]
    #[arg(long = "file", value_name = "FILE")]
    pub(super) system: Option<PathBuf>,
}

#[derive(Args)]
pub(crate) struct OnFile<T: Args> {
    #[command(flatten)]
    pub(super) flags: T,
    #[command(flatten)]
    pub(super) file: File,
}

#[derive(Args)]
pub(crate) struct OnCase<T: Args> {
    #[command(flatten)]
    pub(super) flags: T,
    #[command(flatten)]
    pub(super) file: File,
    /// Takes variables and programs from this shell, and not as the case has recorded them
    #[arg(long)]
    pub(super) current_env: bool,
}
