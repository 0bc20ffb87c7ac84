//! Distri: collections open, documents come, change and go, one by one and by ranges, over the byte protocol and
//! over HTTP, while several clients work on the same collections. Now and then an image is encrypted, and
//! decrypted at another node.
//!
//! Every request carries a key. Distri's client sends it again until it is answered: a document that came twice, or
//! not at all, is the client's fault as much as the cluster's, and is checked here. That client cannot be told to stop
//! at a refusal, so some writes go past it, try by try over HTTP. A collection is busy for some seconds, then new ones
//! open.

mod checker;
mod collection;
mod oracle;
mod restored;
mod scenario;
#[cfg(test)]
mod tests;

use crate::recovery::aftermath::{PAUSE, RECOVERY};
use crate::scenario::ClusterKnobs;
use crate::scenario::workload::{
    Boxed, ClientContext, OperationSpan, Workload, json_lines, keep, outcome_of,
};
use crate::system::tries::{self, Write};
use check::history::Outcome;
use check::linearizability::{self, Judgement, Limits};
use check::oracle::{Compared, judge_answers};
use check::sort::SharedSort;
use check::{Judge, Violation};
use checker::Stored;
use client::distri::{Client, ClientOptions, SendError, Transport};
use client::{ApiRequest, CallError};
use collection::{Call, Collection, Said, What};
use parking_lot::Mutex;
use rt::sim::World;
use rt::sim::rng::Rng;
use rt::time::{self, Instant};
pub use scenario::Distri;
use seedstorm::Recorder;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// How long a client goes on with a request.
const PATIENCE: Duration = Duration::from_secs(4);
/// How long a client waits for one node's answer: longer than a node takes to say that it does not know.
const ATTEMPT: Duration = Duration::from_millis(2_500);
/// The same as [`PATIENCE`], for what is read when all clients have ended.
const READING: Duration = Duration::from_secs(5);
/// Share of the writes that are sent try by try.
const BY_TRIES: f64 = 0.4;
/// How long collections are busy before new ones open.
const BUSY_NS: u64 = 8_000_000_000;
/// How far the search for one collection's order may go.
const LIMITS: Limits = Limits { max_configurations: 60_000, max_steps: 2_000_000, explain: true };
/// Port of the byte protocol.
pub(crate) const PORT: u16 = 3000;

/// Clients of Distri.
#[derive(Clone)]
pub struct Clients {
    world: Arc<World>,
    recorder: Recorder<Call, Said>,
    /// Collections that are busy at a time.
    busy: u64,
    next_number: Arc<AtomicU32>,
    next_version: Arc<AtomicU32>,
    /// Ids of documents that were acknowledged, by number, with their collections.
    ids: Arc<Mutex<BTreeMap<u32, (String, String)>>>,
    /// What was wrong with images.
    spoiled: Arc<Mutex<Vec<String>>>,
    stored: Arc<OnceLock<Stored>>,
    /// What is stored is read from a restored back-up: nobody asks more of that.
    is_restored: bool,
    /// Answers to documented questions.
    compared: Arc<Mutex<Vec<Compared>>>,
}

impl Clients {
    /// Clients that work on as many collections at a time as there are series, three at most.
    fn new(world: &Arc<World>, knobs: &ClusterKnobs) -> Self {
        Clients {
            world: world.clone(),
            recorder: Recorder::new(world.clone()),
            busy: knobs.series.clamp(1, 3),
            next_number: Arc::default(),
            next_version: Arc::new(AtomicU32::new(1)),
            ids: Arc::default(),
            spoiled: Arc::default(),
            stored: Arc::default(),
            is_restored: knobs.restored != 0,
            compared: Arc::default(),
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> parking_lot::MutexGuard<'_, T> {
    mutex.lock()
}

impl Workload for Clients {
    fn client(&self, context: ClientContext) -> Boxed<()> {
        Box::pin(self.clone().run(context))
    }

    fn collect(&self, context: ClientContext) -> Boxed<bool> {
        let (clients, reading) = (self.clone(), self.collect_rest(context.clone()));
        Box::pin(async move {
            let is_read = reading.await;
            if is_read && !clients.is_restored {
                // They write, too: so they come when everything is read.
                let api = client(&context, Transport::Bytes, READING);
                let compared = oracle::ask(&api, context.rng).await;
                *lock(&clients.compared) = compared;
            }
            is_read
        })
    }

    fn collect_rest(&self, context: ClientContext) -> Boxed<bool> {
        keep(self.clone().final_state(context), self.stored.clone())
    }

    fn judge(&self, _: &BTreeSet<String>) -> Vec<Violation> {
        let history = self.recorder.history();
        let Some(stored) = self.stored.get() else { return Vec::new() };
        let mut violations = checker::judge(&history, stored);
        let spoiled = lock(&self.spoiled).clone().into_iter();
        violations.extend(spoiled.map(|evidence| Violation::new(Judge::Durability, None, evidence)));
        violations.extend(judge_answers(&lock(&self.compared)));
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
            let stored = read_still(&client(&context, Transport::Bytes, READING)).await?;
            Some(restored::judge(this.recorder.history(), (began_ns, ended_ns), &stored))
        })
    }

    fn linearizability(&self) -> Judgement {
        linearizability::judge(&Collection, &self.recorder.history(), LIMITS)
    }

    fn history(&self) -> Vec<String> {
        json_lines(&self.recorder.history())
    }

    fn operations(&self) -> Vec<OperationSpan> {
        let history = self.recorder.history();
        history.iter().map(|operation| OperationSpan::of(operation, !operation.call.what.is_read())).collect()
    }
}

/// A client over the byte protocol, or over HTTP.
fn client(context: &ClientContext, transport: Transport, deadline: Duration) -> Client {
    let bytes = |api: &String| {
        let host = api.rsplit_once(':').map_or(api.as_str(), |(host, _)| host);
        format!("{host}:{PORT}")
    };
    let nodes = match transport {
        Transport::Http => context.endpoints.clone(),
        Transport::Bytes => context.endpoints.iter().map(bytes).collect(),
    };
    let token = Some(context.token.clone());
    let options = ClientOptions::new(nodes);
    Client::new(ClientOptions { transport, deadline, attempt: ATTEMPT, token, ..options })
}

impl Clients {
    async fn run(self, mut context: ClientContext) {
        let transports = [Transport::Bytes, Transport::Http];
        let clients = transports.map(|transport| client(&context, transport, PATIENCE));
        let (number, plain) = (context.number, context.start(ATTEMPT));
        while context.wait_turn().await {
            let rng = &mut context.rng;
            let api = &clients[usize::from(rng.chance(0.3))];
            if rng.chance(0.05) {
                self.image(api, rng).await;
                continue;
            }
            let era = self.world.now_ns() / BUSY_NS;
            let collection = format!("collection-{era}-{}", rng.below(self.busy));
            let what = self.draw(&collection, rng);
            let call = Call { collection, what };
            if !call.what.is_read() && rng.chance(BY_TRIES) {
                self.write(&plain, number, &call, rng).await;
                continue;
            }
            let id = self.recorder.call(number, call.clone());
            let outcome = self.ask(api, &call).await;
            self.recorder.answer(id, outcome);
        }
    }

    /// What a client does next, on a collection that sees everything that may happen on one.
    fn draw(&self, collection: &str, rng: &mut Rng) -> What {
        let newest = self.next_number.load(Ordering::Relaxed);
        // Around what is there now: bounds that fall on documents are the ones that can be off by one.
        let around = newest.saturating_sub(rng.below(12) as u32);
        match rng.below(40) {
            0..6 => What::Open,
            6 => What::Close,
            7..20 => What::Add(self.next_number.fetch_add(1, Ordering::Relaxed)),
            20..26 => match self.known(collection, rng) {
                Some(number) => What::Update(number, self.next_version.fetch_add(1, Ordering::Relaxed)),
                None => What::ReadAll,
            },
            26..29 => What::DeleteExact(around, 0),
            29..32 => What::DeleteRange(around, around + rng.below(4) as u32),
            32..37 => What::ReadAll,
            _ => What::ReadFrom(around),
        }
    }

    /// A document of the collection that was there once.
    fn known(&self, collection: &str, rng: &mut Rng) -> Option<u32> {
        let ids = lock(&self.ids);
        let numbers: Vec<u32> =
            ids.iter().filter(|(_, (known, _))| known == collection).map(|(number, _)| *number).collect();
        rng.pick(&numbers).copied()
    }

    /// The service that a call goes to, and its data.
    fn request(&self, call: &Call) -> (String, Vec<u8>) {
        let collection = &call.collection;
        let document = |n: u32, v: u32| json!({ "n": n, "v": v });
        let (service, data) = match call.what {
            What::Open => ("CreateCollection".to_owned(), Value::Null),
            What::Close => ("DeleteCollection".to_owned(), Value::Null),
            What::Add(n) => (format!("AddDocument<{collection}>"), document(n, 0)),
            What::Update(n, v) => {
                let id = lock(&self.ids).get(&n).map(|(_, id)| id.clone()).unwrap_or_default();
                (format!("UpdateDocument<{collection}>"), json!({ "_id": id, "n": n, "v": v }))
            }
            What::DeleteExact(n, v) => (format!("DeleteDocument<{collection}>"), document(n, v)),
            What::DeleteRange(low, high) => {
                (format!("DeleteDocument<{collection}>"), json!({ "n": { "$gte": low, "$lt": high } }))
            }
            What::ReadAll => (format!("ReadCollection<{collection}>"), json!({ "limit": 1000 })),
            What::ReadFrom(low) => (format!("ReadDocument<{collection}>"), json!({ "n": { "$gte": low } })),
        };
        let data = if data.is_null() { collection.clone() } else { data.to_string() };
        (service, data.into_bytes())
    }

    /// Asks through Distri's client: one operation, however many tries it takes.
    async fn ask(&self, api: &Client, call: &Call) -> Outcome<Said> {
        let (service, data) = self.request(call);
        match api.send_data(data, &service).await {
            Ok(answer) => self.said(call, &answer).map_or_else(|error| outcome_of(&error), Outcome::Ok),
            Err(error) => refusal(&error),
        }
    }

    /// Sends a write try by try.
    async fn write(&self, api: &client::Client, client: u32, call: &Call, rng: &mut Rng) {
        let (service, data) = self.request(call);
        let path = format!("/distri/{}", service.trim_end_matches('>').replace('<', "/"));
        let key = format!("write-{:016x}", rng.bits());
        let content_type = "application/octet-stream";
        let request = &ApiRequest { content_type, ..ApiRequest::post(&path, data.into(), Some(&key)) };
        let write = Write {
            recorder: &self.recorder,
            client,
            call: call.clone(),
            key: request.key,
            patience: PATIENCE,
            gives_up_at: tries::sometimes(rng, tries::is_refusal),
        };
        let once = || async move {
            let error = match api.send(request, ATTEMPT).await {
                Ok(answer) => return self.said(call, answer.body()),
                Err(error) => error,
            };
            let CallError::Rejected { problem, .. } = &error else { return Err(error) };
            said_by(&problem.code).ok_or(error)
        };
        write.send(once).await;
    }

    /// What an answer of success says. One that makes no sense is a violation.
    fn said(&self, call: &Call, answer: &[u8]) -> Result<Said, CallError> {
        self.understood(call, answer).ok_or_else(|| {
            lock(&self.spoiled).push(format!("{call:?} was answered {}", String::from_utf8_lossy(answer)));
            CallError::Unknown("an answer that makes no sense".into())
        })
    }

    fn understood(&self, call: &Call, answer: &[u8]) -> Option<Said> {
        let value = || serde_json::from_slice::<Value>(answer).ok();
        match call.what {
            What::Open | What::Close | What::Update(..) => Some(Said::Done),
            What::Add(number) => {
                let id = String::from_utf8(answer.to_vec()).ok()?;
                lock(&self.ids).insert(number, (call.collection.clone(), id));
                Some(Said::Done)
            }
            What::DeleteExact(..) | What::DeleteRange(..) => {
                Some(Said::Deleted(value()?["deleted"].as_u64()?))
            }
            What::ReadAll => documents(&value()?["documents"]),
            What::ReadFrom(_) => documents(&value()?),
        }
    }

    /// Encrypts, and decrypts, perhaps at another node: what comes back is what was sent.
    async fn image(&self, api: &Client, rng: &mut Rng) {
        let image: Vec<u8> = (0..rng.between(0, 3_000)).map(|n| n as u8).collect();
        let Ok(sealed) = api.send_data(image.clone(), "Encrypt").await else { return };
        let fits = match api.send_data(sealed, "Decrypt").await {
            Ok(opened) => opened == image,
            // Nobody answered in time.
            Err(SendError::Unanswered(_) | SendError::Unreached(_)) => true,
            Err(SendError::Refused { status, .. }) => status >= 429,
        };
        if !fits {
            lock(&self.spoiled).push("an encrypted image did not come back as it was".into());
        }
    }

    /// Everything that is stored; `None` if it cannot be read in time.
    async fn final_state(self, context: ClientContext) -> Option<Stored> {
        let api = client(&context, Transport::Bytes, READING);
        let stored = read_still(&api).await?;
        self.look_again(&api, context.number, &stored).await;
        Some(stored)
    }

    /// Reads each collection as clients do: what is stored in the end has its place in the order too.
    async fn look_again(&self, api: &Client, client: u32, stored: &Stored) {
        for collection in stored.collections.keys() {
            let call = Call { collection: collection.clone(), what: What::ReadAll };
            let id = self.recorder.call(client, call.clone());
            let outcome = self.ask(api, &call).await;
            self.recorder.answer(id, outcome);
        }
    }
}

fn numbers(document: &Value) -> Option<(u32, u32)> {
    let number = |field: &str| document[field].as_u64()?.try_into().ok();
    Some((number("n")?, number("v")?))
}

fn documents(list: &Value) -> Option<Said> {
    let mut found: Vec<(u32, u32)> = list.as_array()?.iter().map(numbers).collect::<Option<_>>()?;
    found.shared_sort();
    Some(Said::Documents(found))
}

/// What the state machine said when it refused; or that it was somebody else who did.
fn refusal(error: &SendError) -> Outcome<Said> {
    match error {
        SendError::Refused { problem, .. } => {
            let code: Option<Value> = serde_json::from_str(problem).ok();
            let said = code.as_ref().and_then(|problem| said_by(problem["code"].as_str()?));
            said.map_or_else(|| Outcome::Rejected(error.to_string()), Outcome::Ok)
        }
        SendError::Unreached(_) => Outcome::Rejected(error.to_string()),
        SendError::Unanswered(_) => Outcome::Unknown(error.to_string()),
    }
}

/// What the state machine says by the code of a problem; `None` if it is somebody else's.
fn said_by(code: &str) -> Option<Said> {
    match code {
        "known" => Some(Said::Known),
        "unknown-collection" => Some(Said::NoCollection),
        "unknown-document" => Some(Said::Nothing),
        _ => None,
    }
}

/// Everything; `None` if it cannot be read in time.
async fn read_still(api: &Client) -> Option<Stored> {
    let deadline = Instant::now() + RECOVERY;
    // A write of unknown outcome may still arrive: what is read must have stood still.
    loop {
        match (read(api).await, read(api).await) {
            (Some(once), Some(again)) if once == again => return Some(again),
            _ if Instant::now() < deadline => time::sleep(PAUSE).await,
            _ => return None,
        }
    }
}

/// The collections and their documents, page by page.
async fn read(api: &Client) -> Option<Stored> {
    let stats = String::from_utf8(api.send_data(Vec::new(), "Stats").await.ok()?).ok()?;
    let data = stats.lines().find_map(|line| line.strip_prefix("DB Data: "))?;
    let entry = |text: &str| {
        let (name, count) = text.split_once(": ")?;
        Some((name.to_owned(), count.strip_suffix(" entries")?.parse().ok()?))
    };
    let mut stored = Stored { counted: data.split(", ").filter_map(entry).collect(), ..Stored::default() };
    for collection in stored.counted.keys().filter(|name| name.starts_with("collection-")) {
        let mut found = Vec::new();
        let mut page = json!({ "limit": 7 });
        loop {
            let answer =
                api.send_data(page.to_string().into(), &format!("ReadCollection<{collection}>")).await;
            let answer: Value = serde_json::from_slice(&answer.ok()?).ok()?;
            for document in answer["documents"].as_array()? {
                let (number, version) = numbers(document)?;
                found.push((document["_id"].as_str()?.to_owned(), number, version));
            }
            let Some(next) = answer["next"].as_str() else { break };
            page = json!({ "limit": 7, "after": next });
        }
        stored.collections.insert(collection.clone(), found);
    }
    Some(stored)
}
