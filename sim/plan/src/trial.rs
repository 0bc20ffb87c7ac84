//! What can be done to one step of a flow.

use crate::Kind;
use serde::{Deserialize, Serialize};

/// The `how` of a `flow_trial`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum TrialKind {
    /// It is held at a statement while another request runs.
    Race,
    /// A server that it needs goes away before a statement.
    Outage,
    /// A statement takes effect, and its reply is lost.
    LostReply,
    /// The program is killed before a statement.
    Crash,
    /// All machines lose power as soon as it is acknowledged.
    PowerLoss,
    /// Replicas lag while it and the next step run.
    Lag,
    /// Its fields are null, empty or missing.
    EdgeValues,
    /// The program that works on it after its reply is killed.
    JobCrash,
    /// That program loses a server, or the reply to a commit.
    JobOutage,
    /// That program is held while time passes, or while another request runs.
    JobRace,
    /// A call from an external machine comes twice, late or early.
    Callback,
    /// It races with the same step of a second user.
    SecondUser,
    /// A second user takes the steps that lead to it, before either user sends it.
    Interleaving,
    /// It races with itself when it can succeed only once more.
    Brink,
    /// It races with a read that fills a cache.
    ColdCache,
    /// Before it, the replicas of the application start on empty stores at the same moment.
    JointStart,
    /// More copies of it arrive at once than it has connections or threads.
    Crowd,
    /// One of its outages or lost replies is repeated more often than a pool is large.
    Again,
    /// A server that it calls never answers, or stays away.
    SlowDependency,
    /// It is held while its machine is stopped in order, or while another instance starts.
    Deploy,
    /// An hour, a day and a month pass before it.
    Later,
    /// It is repeated to make ten times the data, and the statements of the reads are counted.
    MoreData,
}

#[doc(hidden)]
impl TrialKind {
    /// Whoever leaves out this kind of fault does not want the trial either.
    pub fn like(self) -> Option<Kind> {
        match self {
            Self::Outage | Self::JobOutage | Self::Again => Some(Kind::ResetConnections),
            Self::LostReply => Some(Kind::LostReply),
            Self::Crash | Self::JobCrash => Some(Kind::Crash),
            Self::PowerLoss => Some(Kind::PowerLoss),
            Self::Lag => Some(Kind::Clog),
            Self::SlowDependency => Some(Kind::HungConnection),
            Self::Deploy => Some(Kind::Terminate),
            Self::Later => Some(Kind::TimePasses),
            _ => None,
        }
    }

    /// Such as `a race with itself`.
    pub fn words(self, other: Option<&str>) -> String {
        match self {
            Self::Race => return format!("a race with {}", other.unwrap_or("itself")),
            Self::Outage => "an outage",
            Self::LostReply => "a lost reply",
            Self::Crash => "a kill",
            Self::PowerLoss => "a power loss",
            Self::Lag => "a replica that lags",
            Self::EdgeValues => "an edge value",
            Self::JobCrash => "a kill inside its job",
            Self::JobOutage => "an outage inside its job",
            Self::JobRace => {
                return other
                    .map_or("a hold inside its job".into(), |it| format!("a race of its job with {it}"));
            }
            Self::Callback => {
                let words = "a callback that comes twice, late or early".into();
                return other.map_or(words, |it| format!("a callback that comes again after {it}"));
            }
            Self::SecondUser => "a race with a second user",
            Self::Interleaving => "two visits that take turns",
            Self::JointStart => "two instances that start at once",
            Self::Crowd => "a crowd",
            Self::Again => "the same fault again and again",
            Self::SlowDependency => "a slow dependency",
            Self::Deploy => "a deploy",
            Self::Later => "a long wait",
            Self::MoreData => "ten times the data",
            Self::Brink => "a race at the limit of what it may do",
            Self::ColdCache => return format!("a race with {} on a cold cache", other.unwrap_or("a read")),
        }
        .to_owned()
    }
}
