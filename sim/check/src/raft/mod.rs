//! The judges that watch replicas from inside, one law a file.
//!
//! They are fed step by step, while the run goes on. Each judge sees the step together with the
//! [`ledger`] as it was before the step. Memory is bounded: of every log only the newest
//! [`ledger::WINDOW`] indices are remembered, and what is older is not judged any more.

pub mod election_safety;
pub mod leader_completeness;
pub mod ledger;
pub mod log_matching;
pub mod monotonic;
pub mod one_vote;
pub mod possible_terms;
pub mod replica_equality;
pub mod state_machine_safety;

#[cfg(test)]
mod fixture;
#[cfg(test)]
mod tests;

use crate::observation::Observation;
use crate::violation::{Judge, MAX_VIOLATIONS_PER_JUDGE, Violation};
use std::collections::BTreeMap;

/// What the id of a replica is raised by for the judges, once for each process that uses it too.
const DOUBLES: u64 = 1_000_000;

/// All raft judges of one run.
#[derive(Debug, Default)]
pub struct RaftJudges {
    ledger: ledger::Ledger,
    election_safety: election_safety::ElectionSafety,
    log_matching: log_matching::LogMatching,
    state_machine_safety: state_machine_safety::StateMachineSafety,
    monotonic: monotonic::Monotonic,
    replica_equality: replica_equality::ReplicaEquality,
    one_vote: one_vote::OneVote,
    possible_terms: possible_terms::PossibleTerms,
    reports: Reports,
}

impl RaftJudges {
    /// Judges that have seen nothing yet.
    pub fn new() -> Self {
        Self::default()
    }

    /// Feeds the next step. Steps must come in the order in which they happened.
    pub fn observe(&mut self, observation: &Observation) {
        self.one_vote.observe(observation, false, &mut self.reports);
        self.look(observation);
    }

    /// Feeds the next step of another process that runs under the id of `observation.node`, the `double`-th one:
    /// its log and state are a replica's like all others', its votes are those of the id.
    pub fn observe_double(&mut self, double: u64, observation: &Observation) {
        self.one_vote.observe(observation, true, &mut self.reports);
        let node = observation.node.saturating_add(DOUBLES.saturating_mul(double));
        self.look(&Observation { node, ..observation.clone() });
    }

    fn look(&mut self, observation: &Observation) {
        let (ledger, reports) = (&self.ledger, &mut self.reports);
        self.election_safety.observe(observation, reports);
        self.log_matching.observe(observation, ledger, reports);
        leader_completeness::observe(observation, ledger, reports);
        self.state_machine_safety.observe(observation, ledger, reports);
        self.monotonic.observe(observation, ledger, reports);
        self.replica_equality.observe(observation, reports);
        self.possible_terms.observe(observation, reports);
        self.ledger.record(observation);
    }

    /// What was found so far, in order of time; at most [`MAX_VIOLATIONS_PER_JUDGE`] per judge.
    pub fn violations(&self) -> &[Violation] {
        &self.reports.violations
    }
}

/// Where the judges put what they find.
#[derive(Debug, Default)]
struct Reports {
    violations: Vec<Violation>,
    count: BTreeMap<Judge, usize>,
}

impl Reports {
    /// Reports that `observation` breaks the law of `judge`. The evidence is `what`, led by who and when.
    #[track_caller]
    fn add(&mut self, judge: Judge, observation: &Observation, what: impl FnOnce() -> String) {
        let count = self.count.entry(judge).or_default();
        if *count >= MAX_VIOLATIONS_PER_JUDGE {
            return;
        }
        *count += 1;
        let Observation { at_ns, node, group, .. } = *observation;
        let evidence = format!("{}: node {node}, group {group}: {}", crate::violation::time(at_ns), what());
        self.violations.push(Violation::new(judge, Some(at_ns), evidence));
    }
}
