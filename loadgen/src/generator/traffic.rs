//! What arrivals send: the built-in writes of metrics, whose storage is checked afterwards, or a scenario.

use super::request::{self, Requests};
use crate::LoadError;
use crate::connection::{Address, Answer, Failure, Target};
use crate::options::Plan;
use crate::scenario::{Mix, Session};
use std::borrow::Cow;

/// What a run sends.
pub(crate) enum Traffic {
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
        if plan.scenarios.is_empty() {
            return Requests::new(plan, run).map(Self::Metrics);
        }
        let (token, seed) = (&plan.options.token, plan.options.seed);
        let mut sessions = Vec::new();
        for (scenario, weight) in &plan.scenarios {
            let addresses = Address::all(&plan.targets, plan.wire)?;
            sessions.push((Session::new(scenario.clone(), addresses, run, token, seed), *weight));
        }
        Ok(Self::Scenario(Mix::new(sessions, seed)))
    }

    /// How many kinds of requests are counted apart.
    pub(crate) fn kinds(&self) -> usize {
        match self {
            Self::Metrics(requests) => requests.names().len(),
            Self::Scenario(mix) => mix.requests(),
        }
    }

    /// The request of arrival `seq`.
    pub(crate) fn sending(&self, seq: u64) -> Sending<'_> {
        match self {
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

    /// The partition, of so many, that requests of this kind go to; of a scenario nobody knows it.
    pub(crate) fn partition(&self, kind: usize, partitions: u32) -> u64 {
        match self {
            Self::Metrics(requests) => server::group_of(&requests.names()[kind], partitions),
            Self::Scenario(_) => 0,
        }
    }

    /// Judges the answer to a request of this kind.
    pub(crate) fn judge(&self, kind: usize, answer: &Answer) -> Result<(), Failure> {
        match self {
            Self::Metrics(_) => request::judge(answer),
            Self::Scenario(mix) => mix.judge(kind, answer),
        }
    }

    /// Method and path of this kind, for goose's report.
    pub(crate) fn label(&self, kind: usize) -> (&str, &str) {
        match self {
            Self::Metrics(_) => ("POST", "/metrics"),
            Self::Scenario(mix) => mix.label(kind),
        }
    }
}
