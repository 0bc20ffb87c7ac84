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
}

#[doc(hidden)]
impl TrialKind {
    /// Whoever leaves out this kind of fault does not want the trial either.
    pub fn like(self) -> Option<Kind> {
        match self {
            Self::Race | Self::EdgeValues => None,
            Self::Outage => Some(Kind::ResetConnections),
            Self::LostReply => Some(Kind::LostReply),
            Self::Crash => Some(Kind::Crash),
            Self::PowerLoss => Some(Kind::PowerLoss),
            Self::Lag => Some(Kind::Clog),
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
        }
        .to_owned()
    }
}
