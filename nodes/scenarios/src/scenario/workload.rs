//! What the clients of a system do, see and prove.

use super::{Arrivals, Knobs, TOKEN, api_of};
use check::history::{Operation, Outcome};
use check::linearizability::Judgement;
use check::{RuinFacts, Violation, Written, judge_ruin};
use client::{CallError, Client, ClientOptions};
use rt::sim::rng::Rng;
use rt::time;
use serde::Serialize;
use std::collections::BTreeSet;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// A future of its own.
pub type Boxed<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// The clients of a run, and their checkers.
pub trait Workload: Send + Sync {
    /// Runs one client until [`ClientContext::stop`] is set.
    fn client(&self, context: ClientContext) -> Boxed<()>;

    /// Reads what is stored, after everything was healed and every client has ended. False if it could not
    /// be read within [`crate::recovery::aftermath::RECOVERY`] a read.
    fn collect(&self, context: ClientContext) -> Boxed<bool>;

    /// What was wrong, once everything is collected. Runs outside the simulation. What lies on `spoiled`
    /// machines' disks need not make sense.
    fn judge(&self, spoiled: &BTreeSet<String>) -> Vec<Violation>;

    /// Whether each object behaved as if its operations came one at a time, once everything is collected; for systems
    /// whose answers say it.
    fn linearizability(&self) -> Judgement {
        Judgement::default()
    }

    /// Reads what can still be read after copies were ruined beyond what is survived. Where a system has no
    /// way of its own, it is all or nothing.
    fn collect_rest(&self, context: ClientContext) -> Boxed<bool> {
        self.collect(context)
    }

    /// What was wrong, once the rest is collected: that something is missing is right, that something wrong
    /// is served is not.
    fn judge_ruined(&self, facts: &RuinFacts, spoiled: &BTreeSet<String>) -> Vec<Violation> {
        [judge_ruin(&[], facts), self.judge(spoiled)].concat()
    }

    /// What is wrong with a cluster that was restored from a backup taken between those two moments of the run; `None`
    /// if it cannot be read. A system that cannot tell finds nothing.
    fn judge_restored(
        &self,
        context: ClientContext,
        began_ns: u64,
        ended_ns: u64,
    ) -> Boxed<Option<Vec<Violation>>> {
        let _ = (context, began_ns, ended_ns);
        Box::pin(std::future::ready(Some(Vec::new())))
    }

    /// What was stamped with the cluster's time, once everything is collected, for the true-time checker.
    fn stamps(&self) -> Option<Stamps> {
        None
    }

    /// What the clients did, for counts and the timeline, in the order of the calls.
    fn operations(&self) -> Vec<OperationSpan>;

    /// What the clients did and saw in full, a line of JSON an operation (see [`json_lines`]).
    fn history(&self) -> Vec<String>;
}

/// What was stamped with the cluster's time.
pub struct Stamps {
    /// Milliseconds since the Unix epoch when the run began.
    pub epoch_ms: u64,
    /// How long things are kept; `None` for longer than the run.
    pub kept_ms: Option<u64>,
    /// For how much longer they may still be seen.
    pub lag_ms: u64,
    /// What was written.
    pub written: Vec<Written>,
    /// Sets the system's own coverage points for what the run gave the checker to verify.
    pub mark: fn(Judged),
}

/// What a run gave the true-time checker to verify.
#[derive(Clone, Copy, Debug)]
pub struct Judged {
    /// Something was stamped after a clock went wrong, while a majority of clocks was still right.
    pub beside_wrong_clock: bool,
    /// Data expires, and a majority of clocks was right until the end.
    pub retention: bool,
}

/// Reads what is stored, and keeps it for the checkers.
pub(crate) fn keep<T: Send + Sync + 'static>(
    reading: impl Future<Output = Option<T>> + Send + 'static,
    stored: Arc<OnceLock<T>>,
) -> Boxed<bool> {
    Box::pin(async move { reading.await.is_some_and(|found| stored.set(found).is_ok()) })
}

/// Operations as lines of JSON.
pub fn json_lines<C: Serialize, A: Serialize>(operations: &[Operation<C, A>]) -> Vec<String> {
    // Numbers that JSON does not know are written as null: plain data has no other way to fail.
    operations.iter().map(|operation| serde_json::to_string(operation).unwrap_or_default()).collect()
}

/// Where a client sits.
#[derive(Clone)]
pub struct ClientContext {
    /// Number of the client, from 1, as in its machine's name.
    pub number: u32,
    /// API addresses of all nodes.
    pub endpoints: Vec<String>,
    /// The token that the nodes ask of clients.
    pub token: String,
    /// The client's own randomness.
    pub rng: Rng,
    /// Mean pause between two operations of one client.
    pub pause: Duration,
    /// Its share of a schedule, which replaces the pauses while it lasts.
    pub arrivals: Arrivals,
    /// Tells clients to stop.
    pub stop: Arc<AtomicBool>,
}

impl ClientContext {
    /// The context of client `number` in a scenario.
    pub(crate) fn new(knobs: &Knobs, number: u32, rng: Rng, stop: Arc<AtomicBool>) -> Self {
        let endpoints = knobs.nodes().into_iter().map(api_of).collect();
        ClientContext {
            number,
            endpoints,
            token: TOKEN.into(),
            rng,
            pause: knobs.pause(),
            arrivals: Arrivals::default(),
            stop,
        }
    }

    /// True if it looks at a restored copy of the cluster, which is one node.
    pub(crate) fn is_at_a_copy(&self) -> bool {
        matches!(&self.endpoints[..], [only] if *only != api_of(1))
    }

    /// A client of the API that asks the nodes in turn, the first one first.
    pub(crate) fn client(&self, deadline: Duration) -> Client {
        let (endpoints, token) = (self.endpoints.clone(), self.token.clone());
        Client::new(ClientOptions { endpoints, token, deadline })
    }

    /// The same, which begins at a random node, so that the load of all clients is spread.
    pub(crate) fn start(&mut self, deadline: Duration) -> Client {
        let first = self.rng.below(self.endpoints.len() as u64) as usize;
        self.endpoints.rotate_left(first);
        self.client(deadline)
    }

    /// Waits for the next arrival, or else between half and one and a half of the mean pause, then gives true: the
    /// next operation is due. False, at once, when the client has to stop.
    pub(crate) async fn wait_turn(&mut self) -> bool {
        if self.stop.load(Ordering::Relaxed) {
            return false;
        }
        let wait = self.arrivals.next_wait();
        let wait = wait.unwrap_or_else(|| self.rng.duration(self.pause / 2, self.pause * 3 / 2));
        time::sleep(wait).await;
        true
    }
}

/// How an operation ended whose call has no answer.
pub(crate) fn outcome_of<A>(error: &CallError) -> Outcome<A> {
    match error {
        CallError::Rejected { .. } => Outcome::Rejected(error.to_string()),
        CallError::Unknown(_) => Outcome::Unknown(error.to_string()),
    }
}

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutcomeKind {
    /// Carried out and answered.
    Ok,
    /// Refused: without effect.
    Rejected,
    /// Nobody knows.
    Unknown,
}

impl OutcomeKind {
    /// As reports write it.
    pub fn name(self) -> &'static str {
        match self {
            OutcomeKind::Ok => "ok",
            OutcomeKind::Rejected => "rejected",
            OutcomeKind::Unknown => "unknown",
        }
    }
}

/// An operation as a dot in the timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OperationSpan {
    /// When it was called.
    pub begin_ns: u64,
    /// When its answer came, if one came.
    pub end_ns: Option<u64>,
    /// How it ended.
    pub outcome: OutcomeKind,
    /// True for a write.
    pub write: bool,
    /// True for an answer that says nothing of whether the cluster serves, as any node could have given it alone.
    pub inconclusive: bool,
}

impl OperationSpan {
    /// The dot of an operation.
    pub fn of<C, A>(operation: &Operation<C, A>, write: bool) -> Self {
        let outcome = match operation.outcome {
            Outcome::Ok(_) => OutcomeKind::Ok,
            Outcome::Rejected(_) => OutcomeKind::Rejected,
            Outcome::Unknown(_) => OutcomeKind::Unknown,
        };
        let Operation { begin_ns, end_ns, .. } = *operation;
        OperationSpan { begin_ns, end_ns, outcome, write, inconclusive: false }
    }

    /// Whether it shows that the cluster serves.
    pub fn ends_an_outage(&self) -> bool {
        self.outcome == OutcomeKind::Ok && !self.inconclusive
    }
}
