//! Why a system cannot be run for real.

use seedstorm_load::LoadError;
use seedstorm_plan::PlanError;
use std::io;
use std::path::PathBuf;

/// Nothing was tested.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the messages say it")]
pub enum RealError {
    #[error("cannot enter a user namespace: {0}. `seedstorm doctor` says how to allow them")]
    Namespaces(io::Error),
    #[error(
        "cannot make a network of namespaces: {0}. It needs the kernel's veth, bridge and packet sockets"
    )]
    Network(io::Error),
    #[error("cannot make the machine {name}: {source}. `seedstorm doctor` says what this host lacks")]
    Machine { name: String, source: io::Error },
    #[error("cannot unpack the image {}: {cause}", path.display())]
    Image { path: PathBuf, cause: String },
    #[error("cannot make a temporary directory: {0}. Set TMPDIR to another one")]
    Scratch(io::Error),
    #[error("cannot save in {}: {source}", path.display())]
    Save { path: PathBuf, source: io::Error },
    #[error("{0}")]
    Shim(io::Error),
    #[error("this file has no [workload], so there is no load to send; `seedstorm test` runs it as it is")]
    NoWorkload,
    #[error("{what} can only be simulated; {instead}")]
    OnlySimulated { what: String, instead: &'static str },
    #[error(
        "`{kind}` cannot be injected into {machine}: {program} {reason}, so no library can intercept its calls"
    )]
    BypassesLibc { kind: &'static str, machine: String, program: String, reason: &'static str },
    #[error("{machine} is `external`, so no `{kind}` hits it; cut the way to it, or take that key off")]
    External { kind: &'static str, machine: String },
    #[error("`{kind}` cannot be injected: {cause}")]
    NotInTheFile { kind: &'static str, cause: String },
    #[error("@leader needs a `leader` probe in the file's [faults]; or name a machine")]
    NoLeaderProbe,
    #[error(transparent)]
    Plan(#[from] PlanError),
    #[error("this case is for the system `{case}`, and the file describes `{file}`")]
    OtherSystem { case: String, file: String },
    #[error("the workload's own client sets its pace; leave out the rate, and set `clients` in the file")]
    OwnPace,
    #[error("--shard needs a URL: each shard would start a system of its own")]
    Sharded,
    #[error(
        "the history would have more than {most} operations, all kept in memory; lower the rate or the duration"
    )]
    TooLong { most: usize },
}

impl From<RealError> for LoadError {
    fn from(error: RealError) -> Self {
        LoadError::Nodes(error.to_string())
    }
}
