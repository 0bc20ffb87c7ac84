//! RaftMetrics: a steady stream of recorded appends and reads over the cluster's own API.

mod oracle;
mod scenario;
mod stamps;

use crate::recovery::aftermath::{PAUSE, RECOVERY};
use crate::scenario::Knobs;
use crate::scenario::workload::{
    Boxed, ClientContext, OperationSpan, Stamps, Workload, json_lines, outcome_of,
};
use check::history::{Answer, Call, Outcome};
use check::oracle::{Compared, judge_answers};
use check::{FinalState, RuinFacts, SeriesFinal, Violation, judge_backup, judge_history, judge_ruin};
use client::raftmetrics::{Aggregate, Record, Recorded};
use client::{ApiRequest, CallError, Client};
use parking_lot::Mutex;
use rt::sim::World;
use rt::sim::rng::Rng;
use rt::time::{self, Instant};
pub use scenario::RaftMetrics;
use seedstorm::Recorder;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// Clients of RaftMetrics.
#[derive(Clone)]
pub struct Clients {
    recorder: Recorder,
    /// Names of the series.
    series: Vec<String>,
    /// Gives values, so that no two writes share one.
    next_value: Arc<AtomicU64>,
    /// The series that was written last, by its place.
    newest: Arc<AtomicUsize>,
    stored: Arc<OnceLock<FinalState>>,
    /// Series that could not be read at the end, where that may be.
    unread: Arc<OnceLock<BTreeSet<String>>>,
    /// What was answered wrongly at the end.
    compared: Arc<OnceLock<Vec<Compared>>>,
    /// Times of last writes as reads gave them, where logs have the cluster's time.
    stamped: Option<stamps::Stamped>,
    /// Idempotency keys are remembered for longer than the run.
    keeps_keys: bool,
    /// Refusals that do not fit what is known of their key.
    misjudged: Arc<Mutex<Vec<Compared>>>,
}

/// A series at the end, and the aggregate that was read beside it.
type Found = (SeriesFinal, Aggregate);

impl Clients {
    /// Clients that work on so many series.
    pub fn new(world: &Arc<World>, series: u64) -> Self {
        Clients {
            recorder: Recorder::new(world.clone()),
            series: (0..series).map(|n| format!("series-{n}")).collect(),
            next_value: Arc::new(AtomicU64::new(1)),
            newest: Arc::default(),
            stored: Arc::default(),
            unread: Arc::default(),
            compared: Arc::default(),
            stamped: None,
            keeps_keys: false,
            misjudged: Arc::default(),
        }
    }

    /// Clients that also check what holds only under these knobs.
    fn under(world: &Arc<World>, knobs: &Knobs) -> Self {
        let is_timed = knobs.first_format() >= replica::format::CLOCKS;
        Clients {
            stamped: is_timed.then(|| stamps::Stamped::new(world)),
            keeps_keys: knobs.keeps_keys(),
            ..Clients::new(world, knobs.cluster.series)
        }
    }

    /// Sends keyed writes again that were acknowledged before `until_ns`, from the last one back to early ones.
    /// They are not recorded.
    async fn repeat_writes(&self, api: &Client, until_ns: u64) {
        let history = self.recorder.history();
        let acknowledged = history.iter().rev().filter(|operation| {
            matches!(operation.outcome, Outcome::Ok(_))
                && operation.end_ns.is_some_and(|end_ns| end_ns < until_ns)
        });
        let keyed = acknowledged.filter_map(|operation| match &operation.call {
            Call::Append { series, value, key: Some(key) } => Some((series, *value, key)),
            _ => None,
        });
        let keyed: Vec<_> = keyed.collect();
        for &(series, value, key) in keyed.iter().step_by(keyed.len().div_ceil(REPEATED).max(1)) {
            // Answered or not, it must not be stored a second time.
            let _ = api.record(series, value, Some(key)).await;
        }
    }

    /// What the cluster that `context` looks at holds of the clients' series; `None` if it cannot be read in time.
    pub async fn copy(&self, context: ClientContext) -> Option<FinalState> {
        self.read_all(&context.client(READING)).await.map(state_of)
    }

    /// What is wrong with a copy that was taken between those two moments.
    pub fn judge_copy(&self, began_ns: u64, ended_ns: u64, copy: &FinalState) -> Vec<Violation> {
        judge_backup(&self.recorder.history(), began_ns, ended_ns, copy)
    }
}

impl Workload for Clients {
    fn client(&self, context: ClientContext) -> Boxed<()> {
        Box::pin(self.clone().run(context))
    }

    fn collect(&self, context: ClientContext) -> Boxed<bool> {
        let this = self.clone();
        Box::pin(async move {
            let client = context.client(READING);
            if this.keeps_keys {
                this.repeat_writes(&client, u64::MAX).await;
            }
            let Some(found) = this.read_all(&client).await else { return false };
            // A restored copy is only read.
            if !context.is_at_a_copy() {
                let compared = oracle::compare(&client, &found).await;
                this.compared.get_or_init(|| compared);
            }
            this.stored.set(state_of(found)).is_ok()
        })
    }

    fn judge(&self, _: &BTreeSet<String>) -> Vec<Violation> {
        let Some(state) = self.stored.get() else { return Vec::new() };
        let mut violations = judge_history(&self.recorder.history(), state);
        violations.extend(self.compared.get().into_iter().flat_map(|compared| judge_answers(compared)));
        violations.extend(judge_answers(&self.misjudged.lock()));
        violations
    }

    fn judge_restored(
        &self,
        context: ClientContext,
        began_ns: u64,
        ended_ns: u64,
    ) -> Boxed<Option<Vec<Violation>>> {
        let this = self.clone();
        Box::pin(async move {
            if this.keeps_keys {
                this.repeat_writes(&context.client(READING), began_ns).await;
            }
            Some(this.judge_copy(began_ns, ended_ns, &this.copy(context).await?))
        })
    }

    fn stamps(&self) -> Option<Stamps> {
        Some(self.stamped.as_ref()?.of(&self.recorder.history()))
    }

    fn collect_rest(&self, context: ClientContext) -> Boxed<bool> {
        let this = self.clone();
        Box::pin(async move {
            let (mut state, mut unread) = (FinalState::default(), BTreeSet::new());
            let client = context.client(READING);
            for name in &this.series {
                match read_until(&client, name, Instant::now() + RECOVERY / 10).await {
                    Some(Some((found, _))) => drop(state.series.insert(name.clone(), found)),
                    Some(None) => {}
                    None => drop(unread.insert(name.clone())),
                }
            }
            let some = unread.len() < this.series.len();
            this.unread.set(unread).is_ok() && this.stored.set(state).is_ok() && some
        })
    }

    fn judge_ruined(&self, facts: &RuinFacts, _: &BTreeSet<String>) -> Vec<Violation> {
        let history = self.recorder.history();
        let mut violations = judge_ruin(&history, facts);
        // Nothing can be said of what a series holds that nobody can read.
        let none = BTreeSet::new();
        let unread = self.unread.get().unwrap_or(&none);
        let read = |call: &Call| !unread.contains(call.series());
        let history: Vec<_> = history.into_iter().filter(|operation| read(&operation.call)).collect();
        if let Some(state) = self.stored.get() {
            violations.extend(judge_history(&history, state));
        }
        violations
    }

    fn history(&self) -> Vec<String> {
        json_lines(&self.recorder.history())
    }

    fn operations(&self) -> Vec<OperationSpan> {
        let is_write = |call: &Call| matches!(call, Call::Append { .. });
        self.recorder
            .history()
            .iter()
            .map(|operation| OperationSpan::of(operation, is_write(&operation.call)))
            .collect()
    }
}

/// How long a client waits for an answer: longer than a node takes to say that it does not know.
const PATIENCE: Duration = Duration::from_secs(3);
/// The same for what is read when all clients have ended.
const READING: Duration = Duration::from_secs(5);
/// For so long an acknowledged write is sent again now and then, as by a queue that delivers more than once. Keys are
/// remembered for longer.
const AGAIN: Duration = Duration::from_secs(8);

/// Before the second try of a write; it doubles with each one.
const FIRST_PAUSE: Duration = Duration::from_millis(20);
/// So many acknowledged writes are sent again in the end.
const REPEATED: usize = 8;
/// One in so many keyed writes is given up at its first refusal: only then does it show if that was false.
const GIVES_UP: u64 = 2;

/// The idempotency key of an append.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Key {
    None,
    New,
    /// The append was acknowledged under it before.
    Known,
}

/// An append under a key that was acknowledged.
struct Sent {
    series: String,
    number: u64,
    at: Instant,
}

impl Clients {
    async fn run(self, mut context: ClientContext) {
        let client = context.number;
        let api = context.start(PATIENCE);
        let mut sent: Vec<Sent> = Vec::new();
        while context.wait_turn().await {
            let rng = &mut context.rng;
            let Some(series) = rng.pick(&self.series).cloned() else { return };
            let now = Instant::now();
            sent.retain(|one| now - one.at < AGAIN);
            match rng.below(20) {
                0..9 => self.append(client, &api, series, rng.chance(0.5), &mut sent).await,
                9 => match rng.pick(&sent) {
                    Some(one) => {
                        self.send(client, &api, &one.series, one.number, Key::Known).await;
                    }
                    None => self.append(client, &api, series, true, &mut sent).await,
                },
                10..14 => self.read_values(client, &api, self.to_read(rng, series), true).await,
                14..18 => self.read_aggregate(client, &api, self.to_read(rng, series), true).await,
                18 => self.read_values(client, &api, series, false).await,
                _ => self.read_aggregate(client, &api, series, false).await,
            }
        }
    }

    /// `series`, or the one that was written last: who reads it finds out who is behind.
    fn to_read(&self, rng: &mut Rng, series: String) -> String {
        let newest = self.series.get(self.newest.load(Ordering::Relaxed)).filter(|_| rng.chance(0.6));
        newest.cloned().unwrap_or(series)
    }

    async fn append(&self, client: u32, api: &Client, series: String, keyed: bool, sent: &mut Vec<Sent>) {
        let number = self.next_value.fetch_add(1, Ordering::Relaxed);
        if self.send(client, api, &series, number, if keyed { Key::New } else { Key::None }).await {
            let place = self.series.iter().position(|known| *known == series);
            self.newest.store(place.unwrap_or_default(), Ordering::Relaxed);
            if keyed {
                sent.push(Sent { series, number, at: Instant::now() });
            }
        }
    }

    /// True if it was acknowledged. Every try is an operation of its own.
    async fn send(&self, client: u32, api: &Client, series: &str, number: u64, under: Key) -> bool {
        let keyed = under != Key::None;
        // Not a sum of few powers of two, so that sloppy sums show.
        let value = number as f64 + 0.1;
        let key = keyed.then(|| format!("key-{number}"));
        let body = serde_json::to_vec(&Record { metric_name: series.into(), value }).unwrap_or_default();
        let request = ApiRequest::post("/metrics", body.into(), key.as_deref());
        let deadline = Instant::now() + PATIENCE;
        let mut pause = FIRST_PAUSE;
        loop {
            let id =
                self.recorder.call(client, Call::Append { series: series.into(), value, key: key.clone() });
            let answer = api.send(&request, PATIENCE).await.and_then(|answer| {
                serde_json::from_slice::<Recorded>(answer.body())
                    .map_err(|error| CallError::Unknown(error.to_string()))
            });
            let error = match answer {
                Ok(Recorded { message, .. }) => {
                    self.recorder.answer(id, Outcome::Ok(Answer::Appended { message }));
                    return true;
                }
                Err(error) => error,
            };
            self.recorder.answer(id, outcome_of(&error));
            if let CallError::Rejected { problem, .. } = &error
                && (problem.code == "key-reused"
                    || problem.code == "no-room-for-key" && under != Key::New && self.keeps_keys)
            {
                let question = format!("POST /metrics of {value} to {series}, with the key {key:?}");
                let expected = "no refusal for the sake of its key".into();
                self.misjudged.lock().push(Compared { question, answer: problem.code.clone(), expected });
            }
            let is_refused = matches!(error, CallError::Rejected { status: 1.., .. });
            if !keyed || Instant::now() + pause >= deadline || is_refused && number.is_multiple_of(GIVES_UP) {
                return false;
            }
            time::sleep(pause).await;
            pause *= 2;
        }
    }

    async fn read_values(&self, client: u32, api: &Client, series: String, linearizable: bool) {
        let id = self.recorder.call(client, Call::ReadValues { series: series.clone(), linearizable });
        let outcome = match api.values(&series, !linearizable).await {
            Ok(read) => {
                if let Some((stamped, answer)) = self.stamped.as_ref().zip(read.answer.as_ref()) {
                    stamped.note(answer);
                }
                Outcome::Ok(read.answer.map_or(Answer::Absent, |answer| Answer::Values(answer.values)))
            }
            Err(error) => outcome_of(&error),
        };
        self.recorder.answer(id, outcome);
    }

    async fn read_aggregate(&self, client: u32, api: &Client, series: String, linearizable: bool) {
        let id = self.recorder.call(client, Call::ReadAggregate { series: series.clone(), linearizable });
        let outcome = match api.aggregate(&series, !linearizable).await {
            Ok(read) => Outcome::Ok(read.answer.map_or(Answer::Absent, |answer| Answer::Aggregate {
                count: answer.count,
                // The values of a run are far too small to overflow a sum.
                sum: answer.sum.unwrap_or(f64::NAN),
            })),
            Err(error) => outcome_of(&error),
        };
        self.recorder.answer(id, outcome);
    }

    /// What is found of every series; `None` if one cannot be read in time.
    async fn read_all(&self, client: &Client) -> Option<BTreeMap<String, Found>> {
        let mut all = BTreeMap::new();
        for name in &self.series {
            if let Some(found) = read_until(client, name, Instant::now() + RECOVERY).await? {
                all.insert(name.clone(), found);
            }
        }
        Some(all)
    }
}

/// What is stored, for the checkers of the history.
fn state_of(all: BTreeMap<String, Found>) -> FinalState {
    FinalState { series: all.into_iter().map(|(name, (series, _))| (name, series)).collect() }
}

/// What is stored in a series; `None` if it cannot be read in time.
async fn read_until(client: &Client, name: &str, deadline: Instant) -> Option<Option<Found>> {
    loop {
        match read_series(client, name).await {
            Ok(found) => return Some(found),
            Err(_) if Instant::now() < deadline => time::sleep(PAUSE).await,
            Err(_) => return None,
        }
    }
}

async fn read_series(client: &Client, name: &str) -> Result<Option<Found>, CallError> {
    // A write of unknown outcome may still arrive: what is read must have stood still.
    let before = client.aggregate(name, false).await?.answer;
    let values = client.values(name, false).await?.answer;
    let aggregate = client.aggregate(name, false).await?.answer;
    if before != aggregate {
        return Err(CallError::Unknown("it is still being written".into()));
    }
    Ok(values.zip(aggregate).map(|(values, aggregate)| {
        // The values of a run are far too small to overflow a sum.
        let sum = aggregate.sum.unwrap_or(f64::NAN);
        (SeriesFinal { values: values.values, count: aggregate.count, sum }, aggregate)
    }))
}
