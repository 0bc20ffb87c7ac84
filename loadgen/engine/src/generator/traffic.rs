//! What arrivals send: one request, writes of metrics that are read back afterwards, or scenarios.

use super::request::{self, Requests};
use super::single::{self, Single};
use crate::connection::{Answer, Failure, Target};
use crate::options::Plan;
use crate::scenario::{Mix, Session};
use crate::{LoadError, Workload};
use std::borrow::Cow;

/// What a run sends.
pub(crate) enum Traffic {
    /// The same request every time.
    Single(Single),
    /// Writes to RaftMetrics.
    Metrics(Requests),
    /// Whatever scenarios say.
    Scenario(Mix),
}

/// The request of one arrival.
pub(crate) struct Sending<'a> {
    pub(crate) target: &'a Target,
    pub(crate) bytes: Cow<'a, [u8]>,
    /// Of metrics the series, of a scenario the request: counted apart.
    pub(crate) kind: usize,
}

impl Traffic {
    /// What a plan asks for. `run` is a word that no other run has.
    pub(crate) fn new(plan: &Plan, run: &str) -> Result<Self, LoadError> {
        let options = &plan.options;
        Ok(match &options.workload {
            Workload::Request(request) => {
                Self::Single(Single::new(request, &options.headers, plan.addresses()?))
            }
            Workload::Metrics { series } => Self::Metrics(Requests::new(plan, *series, run)?),
            Workload::Scenarios(_) => {
                let mut sessions = Vec::new();
                for (scenario, weight) in &plan.scenarios {
                    let session =
                        Session::new(scenario.clone(), plan.addresses()?, run, options.token(), options.seed);
                    sessions.push((session, *weight));
                }
                Self::Scenario(Mix::new(sessions, options.seed))
            }
        })
    }

    /// How many kinds of requests are counted apart.
    pub(crate) fn kinds(&self) -> usize {
        match self {
            Self::Single(_) => 1,
            Self::Metrics(requests) => requests.names().len(),
            Self::Scenario(mix) => mix.requests(),
        }
    }

    /// The request of arrival `seq`.
    pub(crate) fn sending(&self, seq: u64) -> Sending<'_> {
        match self {
            Self::Single(single) => {
                let (target, bytes) = single.request(seq);
                Sending { target, bytes: Cow::Borrowed(bytes), kind: 0 }
            }
            Self::Metrics(requests) => {
                let (target, bytes) = requests.request(seq);
                Sending { target, bytes: Cow::Borrowed(bytes), kind: requests.series(seq) }
            }
            Self::Scenario(mix) => {
                let (kind, bytes) = mix.request(seq);
                Sending { target: mix.target(seq), bytes: Cow::Owned(bytes), kind }
            }
        }
    }

    /// The series that requests of this kind write to, where that is known.
    pub(crate) fn series(&self, kind: usize) -> Option<&str> {
        match self {
            Self::Metrics(requests) => Some(&requests.names()[kind]),
            Self::Single(_) | Self::Scenario(_) => None,
        }
    }

    /// Checks the response to a request of this kind.
    pub(crate) fn check(&self, kind: usize, answer: &Answer) -> Result<(), Failure> {
        match self {
            Self::Single(_) => single::check(answer),
            Self::Metrics(_) => request::check(answer),
            Self::Scenario(mix) => mix.check(kind, answer),
        }
    }

    /// Method and path of this kind, for goose's report.
    pub(crate) fn label(&self, kind: usize) -> (&str, &str) {
        match self {
            Self::Single(single) => single.label(),
            Self::Metrics(_) => ("POST", "/metrics"),
            Self::Scenario(mix) => mix.label(kind),
        }
    }
}
