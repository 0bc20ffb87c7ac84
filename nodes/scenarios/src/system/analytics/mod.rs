//! Distributed Analytics: inserts in all three forms, some retried under a key, and averages by key.
//!
//! A key gets few values, drawn with all their digits, so that an average tells which of them are stored.

mod checker;
mod oracle;
mod scenario;

use crate::recovery::aftermath::{PAUSE, RECOVERY};
use crate::scenario::workload::{Boxed, ClientContext, OperationSpan, Workload, json_lines, keep};
use crate::scenario::{Chores, Knobs};
use crate::system::cut::as_backed_up;
use crate::system::tries::{self, Write};
use check::Violation;
use check::history::Outcome;
use check::oracle::{Compared, judge_answers};
use checker::Final;
use client::analytics::{Analytics as Answered, AnalyticsQuery, Bincode, Insert};
use client::{ApiRequest, CallError, Client, Retries};
use rt::sim::World;
use rt::sim::rng::Rng;
use rt::time::{self, Instant};
pub use scenario::Analytics;
use seedstorm::Recorder;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// What a client asks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Call {
    /// A row.
    Insert {
        /// Its partition key.
        key: String,
        /// Its value: no two of a key are alike.
        value: f64,
    },
    /// The average of a key.
    Average {
        /// The key.
        key: String,
        /// Since when, if not from the beginning on.
        #[serde(default)]
        from_ms: Option<u64>,
    },
}

/// What it is answered.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// The row is stored.
    Inserted,
    /// An average.
    Average {
        /// 0 of no rows.
        average: f64,
        /// True if partitions are missing from it.
        is_partial: bool,
        /// Workers that answered, and all.
        nodes: (u32, u32),
    },
}

/// Values that a key gets.
const VALUES_OF_A_KEY: u64 = 5;
/// How long after a client's beginning the span of time begins that it asks for.
const EARLY_MS: u64 = 1_000;

/// Clients of Distributed Analytics.
#[derive(Clone)]
pub struct Clients {
    recorder: Recorder<Call, Answer>,
    /// How many workers there are, unless the operator changes that.
    workers: Option<u64>,
    /// Partitions of the data.
    partitions: u32,
    /// Logs have the cluster's time from the first row on, which never goes back.
    timed: bool,
    next_value: Arc<AtomicU64>,
    found: Arc<OnceLock<Final>>,
    /// Answers to documented questions.
    compared: Arc<OnceLock<Vec<Compared>>>,
}

impl Clients {
    fn new(world: &Arc<World>, knobs: &Knobs) -> Self {
        let (next_value, found, compared) = Default::default();
        let workers = Chores::of(&knobs.values).changes_from_ms().is_none().then_some(knobs.cluster.workers);
        let timed = knobs.first_format() >= replica::format::CLOCKS;
        let (recorder, partitions) = (Recorder::new(world.clone()), knobs.partitions());
        Clients { recorder, workers, partitions, timed, next_value, found, compared }
    }
}

impl Workload for Clients {
    fn client(&self, context: ClientContext) -> Boxed<()> {
        Box::pin(self.clone().run(context))
    }

    fn collect(&self, context: ClientContext) -> Boxed<bool> {
        let (reading, compared) = (self.collect_rest(context.clone()), self.compared.clone());
        Box::pin(async move {
            let is_read = reading.await;
            // It writes, too: so it comes when everything is read. A restored copy, which has an address of its own, is
            // only read.
            if is_read && !context.is_at_a_copy() {
                let answers = oracle::ask(&context.client(PATIENCE)).await;
                compared.get_or_init(|| answers);
            }
            is_read
        })
    }

    fn collect_rest(&self, context: ClientContext) -> Boxed<bool> {
        let numbers = (0..self.next_value.load(Ordering::Relaxed)).step_by(VALUES_OF_A_KEY as usize);
        keep(read_all(context.client(PATIENCE), numbers.map(key_of).collect(), ""), self.found.clone())
    }

    fn judge(&self, spoiled: &BTreeSet<String>) -> Vec<Violation> {
        let Some(found) = self.found.get() else { return Vec::new() };
        // Of damaged machines several may be without a successor at once.
        let workers = self.workers.filter(|_| spoiled.len() < 2);
        let mut violations = checker::judge(&self.recorder.history(), found, workers, self.partitions);
        violations.extend(self.compared.get().into_iter().flat_map(|compared| judge_answers(compared)));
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
            let history = as_backed_up(this.recorder.history(), began_ns, ended_ns);
            // A row under any other key shows in the average of all, which leaves out those of the oracle.
            let found = read_all(context.client(PATIENCE), checker::keys_with_rows(&history), KEYS).await?;
            Some(checker::judge_rows(&history, &found))
        })
    }

    fn operations(&self) -> Vec<OperationSpan> {
        let history = self.recorder.history();
        history.iter().map(|one| OperationSpan::of(one, matches!(one.call, Call::Insert { .. }))).collect()
    }

    fn history(&self) -> Vec<String> {
        json_lines(&self.recorder.history())
    }
}

/// How long a client waits for an answer: longer than a node takes to say that it does not know.
const PATIENCE: Duration = Duration::from_secs(3);

/// What the keys of the clients begin with.
const KEYS: &str = "key-";

/// The key that a value goes to. It ends, so that none begins with another.
fn key_of(number: u64) -> String {
    format!("{KEYS}{}.", number / VALUES_OF_A_KEY)
}

impl Clients {
    async fn run(self, mut context: ClientContext) {
        let client = context.number;
        let api = context.start(PATIENCE);
        // Some rows lie before it. So an average since then needs a look at all others.
        let early_ms = time::wall_ms() + EARLY_MS;
        while context.wait_turn().await {
            let rng = &mut context.rng;
            if rng.chance(0.7) {
                self.insert(client, &api, rng).await;
            } else {
                // One of the newest keys: there is something going on there.
                let newest = self.next_value.load(Ordering::Relaxed);
                let number = newest.saturating_sub(rng.below(4 * VALUES_OF_A_KEY));
                let from_ms = (self.timed && rng.chance(0.5)).then_some(early_ms);
                self.average(client, &api, key_of(number), from_ms).await;
            }
        }
    }

    async fn insert(&self, client: u32, api: &Client, rng: &mut Rng) {
        let number = self.next_value.fetch_add(1, Ordering::Relaxed);
        // Of all its digits, so that sloppy sums show, and no two sets of values have the same average.
        let value = rng.below(1 << 53) as f64 / 1e13;
        let insert = Insert { partition_key: key_of(number), value };
        let keyed = rng.chance(0.5).then(|| format!("insert-{number}"));
        let (content_type, body) = match rng.below(3) {
            0 => (BINCODE, insert.to_bincode()),
            1 => ("application/x-protobuf", prost::Message::encode_to_vec(&insert)),
            _ => ("application/json", serde_json::to_vec(&insert).unwrap_or_default()),
        };
        let Insert { partition_key, value } = insert;
        let request =
            &ApiRequest { content_type, ..ApiRequest::post("/insert", body.into(), keyed.as_deref()) };
        let write = Write {
            recorder: &self.recorder,
            client,
            call: Call::Insert { key: partition_key, value },
            key: request.key,
            patience: PATIENCE * 2,
            gives_up_at: tries::sometimes(rng, tries::is_refusal),
        };
        write.send(|| async move { api.send(request, PATIENCE).await.map(|_| Answer::Inserted) }).await;
    }

    async fn average(&self, client: u32, api: &Client, key: String, from_ms: Option<u64>) {
        let call = self.recorder.call(client, Call::Average { key: key.clone(), from_ms });
        let query = AnalyticsQuery { key_prefix: Some(key), from_ms, to_ms: None };
        let outcome = match answer_to(api, &query).await {
            Ok(answer) => Outcome::Ok(Answer::Average {
                average: answer.average,
                is_partial: answer.is_partial,
                nodes: (answer.responding_nodes, answer.total_nodes),
            }),
            // A read has no effect.
            Err(error) => Outcome::Rejected(error.to_string()),
        };
        self.recorder.answer(call, outcome);
    }
}

/// The average of each of these keys, and of all that begin with `prefix`; `None` if it cannot be read in time.
async fn read_all(api: Client, keys: BTreeSet<String>, prefix: &str) -> Option<Final> {
    let deadline = Instant::now() + RECOVERY;
    loop {
        // A write of unknown outcome may still arrive: what is read must have stood still.
        let tried = async {
            let before = whole_average_of(&api, prefix).await?;
            let mut found = Final { all: before, ..Final::default() };
            for key in &keys {
                found.keys.insert(key.clone(), whole_average_of(&api, key).await?);
            }
            Ok::<_, CallError>((whole_average_of(&api, prefix).await? == before, found))
        };
        match tried.await {
            Ok((true, found)) => return Some(found),
            _ if Instant::now() >= deadline => return None,
            _ => time::sleep(PAUSE).await,
        }
    }
}

const BINCODE: &str = "application/octet-stream";

/// Sends an insert: with a key until it is answered, without one once.
async fn store(api: &Client, request: &ApiRequest<'_>) -> Result<(), CallError> {
    let mut retries = Retries::new(request.key, PATIENCE * 2);
    loop {
        match api.send(request, PATIENCE).await {
            Ok(_) => return Ok(()),
            Err(error) => retries.wait_after(error).await?,
        }
    }
}

/// The average of all keys that begin with `prefix`.
async fn average_of(api: &Client, prefix: &str) -> Result<Answered, CallError> {
    answer_to(api, &AnalyticsQuery { key_prefix: Some(prefix.into()), from_ms: None, to_ms: None }).await
}

async fn answer_to(api: &Client, query: &AnalyticsQuery) -> Result<Answered, CallError> {
    let body = query.to_bincode().into();
    let request = ApiRequest { content_type: BINCODE, body, ..ApiRequest::get("/analytics") };
    let response = api.send(&request, PATIENCE).await?;
    let strange = || CallError::Unknown("an answer that is no message".into());
    Answered::from_bincode(response.body()).ok_or_else(strange)
}

/// Like [`average_of`], but an error if partitions are missing.
async fn whole_average_of(api: &Client, prefix: &str) -> Result<f64, CallError> {
    let answer = average_of(api, prefix).await?;
    if answer.is_partial {
        return Err(CallError::Unknown("partitions are missing".into()));
    }
    Ok(answer.average)
}
