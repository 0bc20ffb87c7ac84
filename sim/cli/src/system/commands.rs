//! The subcommands for a system file, in the order of the help.

#[cfg(stock_programs)]
use super::flags;
use super::help;

#[derive(clap::Subcommand)]
#[cfg_attr(not(stock_programs), allow(dead_code, reason = "no command is run"))]
pub(crate) enum SystemCommand {
    /// Serve the simulated system on this host, and record your visit to it
    #[command(after_help = help::RECORD)]
    Record(flags::Record),
    /// Run the system of a seedstorm.toml under seeded faults, and check it
    #[command(after_help = help::TEST)]
    Test(flags::Test),
    /// Run a case or a seed again, exactly
    #[command(after_help = help::REPLAY)]
    Replay(flags::Replay),
    /// Find the smallest case that fails the same way
    #[command(after_help = help::SHRINK)]
    Shrink(flags::Shrink),
    /// Search near the faults of an older case for its failure again
    #[command(after_help = help::RENEW)]
    Renew(flags::Renew),
    /// Say which fault of a case decides, and when
    #[command(after_help = help::EXPLAIN)]
    Explain(flags::Explain),
    /// Stop a case at an event, and go on step by step
    #[command(after_help = help::DEBUG)]
    Debug(flags::DebugRun),
    /// Run commands on a machine of a case, at any of its moments
    #[command(after_help = help::SHELL)]
    Shell(flags::Shell),
    /// Write a report of a case for a maintainer, with the files to replay it
    #[command(after_help = help::EXPORT)]
    Export(flags::Export),
    /// Print the faults of a seed as a case file, to be edited
    #[command(after_help = help::PLAN)]
    Plan(flags::Plan),
    /// Cut the power after each change of a machine's disk
    #[command(after_help = help::CRASH_POINTS)]
    CrashPoints(flags::CrashPoints),
    /// Run seeds and remember their failures, or share them out over a work queue
    #[command(after_help = help::CAMPAIGN)]
    Campaign(flags::Campaign),
    /// Run seeds twice, and compare every event
    #[command(after_help = help::DETERMINISM)]
    CheckDeterminism(flags::Determinism),
    /// List the kinds of faults, or the knobs of a case
    #[command(after_help = help::LIST)]
    List(flags::List),
    /// Run seeds as `test` does, without a page
    #[command(hide = true)]
    Sweep(flags::Sweep),
    /// Run one seed or case as `replay` does, without its story
    #[command(hide = true)]
    Run(flags::Run),
    /// Run the seeds that a campaign hands over
    #[command(hide = true)]
    Worker(flags::File),
}

/// Without the simulation each takes any arguments, and then says how to get one.
#[cfg(not(stock_programs))]
mod flags {
    pub(super) type Record = Anything;
    pub(super) type Test = Anything;
    pub(super) type Replay = Anything;
    pub(super) type Shrink = Anything;
    pub(super) type Renew = Anything;
    pub(super) type Explain = Anything;
    pub(super) type DebugRun = Anything;
    pub(super) type Shell = Anything;
    pub(super) type Export = Anything;
    pub(super) type Plan = Anything;
    pub(super) type CrashPoints = Anything;
    pub(super) type Campaign = Anything;
    pub(super) type Determinism = Anything;
    pub(super) type List = Anything;
    pub(super) type Sweep = Anything;
    pub(super) type Run = Anything;
    pub(super) type File = Anything;

    #[derive(clap::Args)]
    pub(crate) struct Anything {
        #[arg(num_args = 0.., allow_hyphen_values = true, hide = true)]
        _arguments: Vec<std::ffi::OsString>,
    }
}
