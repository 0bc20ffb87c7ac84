//! A client that asks one drawn request after the other, and holds each answer against a model.
//!
//! Nothing that comes to light may be a matter of luck: what has no answer, or an answer that passes (429, 503…), is
//! asked again where that is harmless. A write whose outcome stays unknown ends the model's life, and the next one
//! begins with names of its own.

use crate::KEY;
use crate::coverage::Coverage;
use crate::document::{Document, Operation};
use crate::draw::Draw;
use crate::model::{Answer, Model};
use crate::request::{JSON, Request};
use bytes::Bytes;
use check::oracle::Compared;
use http::{Method, Response, StatusCode};
use rt::http::{Client, ClientOptions};
use rt::time::{self, Instant};
use serde_json::Value;
use std::iter;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Who is asked, and how much.
#[derive(Clone, Debug)]
pub struct Options {
    /// API addresses, used in turn.
    pub endpoints: Vec<String>,
    /// Bearer token; empty for none.
    pub token: String,
    /// The same seed draws the same requests, as long as the answers are the same.
    pub seed: u64,
    /// Begins the names of everything that is made. Nobody else may use it.
    pub name: String,
    /// How many requests are drawn.
    pub requests: u64,
    /// Requests with a larger body are left out.
    pub largest_body: usize,
    /// How long an answer is tried for.
    pub patience: Duration,
    /// Mean pause between two requests.
    pub pause: Duration,
    /// Ends the session early.
    pub stop: Arc<AtomicBool>,
    /// Tells the time of [`Call`]s, in nanoseconds. Without it none are kept.
    pub now_ns: Option<fn() -> u64>,
}

/// A request, as a line in a history.
#[derive(Clone, Debug)]
pub struct Call {
    /// The request.
    pub question: String,
    /// Its answer's status; `None` for no answer.
    pub status: Option<u16>,
    /// It may change something.
    pub is_write: bool,
    /// It may have changed something, and nobody knows.
    pub is_unknown: bool,
    /// When it was sent first, and when its answer had come or was given up.
    pub between_ns: (u64, u64),
}

/// What came of a session.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// Everything that was answered wrongly. After sixteen the session ends.
    pub wrong: Vec<Compared>,
    /// Answers that were judged.
    pub judged: u64,
    /// Requests that got no answer in time.
    pub unanswered: u64,
    /// Nobody answered any more in the end: what was still to be asked was not.
    pub is_given_up: bool,
    /// What was not compared.
    pub coverage: Coverage,
    /// The same without requests that were refused: a refusal does not show what a parameter does.
    pub carried_out: Coverage,
    /// What [`Outcome::coverage`] misses of the operations that the model knows.
    pub left_out: Vec<String>,
    /// Every request, if [`Options::now_ns`] tells the time.
    pub calls: Vec<Call>,
}

/// Wrong answers after which a session ends: more of them say the same.
const ENOUGH: usize = 16;
/// Requests without an answer, one after the other, after which a session ends: nobody is there.
const SILENT: u64 = 3;
/// Requests in the life of a model. All of its states are kept meanwhile, for stale reads.
const LIFE: u64 = 200;
/// Pause between two tries.
const PAUSE: Duration = Duration::from_millis(50);

/// What came of a request.
enum Reached {
    Answer(Answer),
    /// Nobody did it, and nobody will.
    NotDone,
    /// It may have been done, or may yet be.
    Unknown,
}

/// A model, and what it was before.
struct Life<M> {
    model: M,
    /// A stale read may see any of these.
    earlier: Vec<M>,
    requests: u64,
    /// A write that was done, with its answer: under the same key it has to get the same one again.
    done: Option<(Request, Answer)>,
}

struct Session<'a, M> {
    options: &'a Options,
    http: Client,
    draw: Draw,
    life: Life<M>,
    /// How many models there were, the present one among them.
    lives: u64,
    /// How often anything was sent.
    tries: u64,
    /// How many keys there were.
    keys: u64,
    /// How many requests had no answer since the last one that had.
    silent: u64,
    outcome: Outcome,
}

/// Asks for everything in `document` that the model `M` knows.
pub async fn run<M: Model>(document: &Document, options: &Options) -> Outcome {
    let known = document.operations.iter().filter(|operation| M::knows(operation));
    let weighed = known.flat_map(|operation| iter::repeat_n(operation, M::weight(operation) as usize));
    let operations: Vec<Arc<Operation>> = weighed.cloned().collect();
    let mut session = Session::<M>::new(document, options);
    for _ in 0..options.requests {
        let Some(operation) = session.draw.pick(&operations).cloned() else { break };
        let is_over = session.outcome.wrong.len() >= ENOUGH || session.silent >= SILENT;
        if is_over || options.stop.load(Ordering::Relaxed) {
            break;
        }
        if !options.pause.is_zero() {
            time::sleep(options.pause / 2 + options.pause.mul_f64(session.draw.below(1000) as f64 / 1e3))
                .await;
        }
        session.step(&operation).await;
    }
    let left_out = session.outcome.coverage.missing_of(&operations);
    Outcome { is_given_up: session.silent >= SILENT, left_out, ..session.outcome }
}

impl<'a, M: Model> Session<'a, M> {
    fn new(document: &Document, options: &'a Options) -> Self {
        let http = Client::new(ClientOptions::default());
        let (draw, life) = (Draw::new(options.seed), Life::new(&format!("{}-1-", options.name)));
        let coverage = Coverage::new(document);
        let outcome = Outcome { carried_out: coverage.clone(), coverage, ..Outcome::default() };
        Session { options, http, draw, life, lives: 1, tries: 0, keys: 0, silent: 0, outcome }
    }

    /// Whose turn it is.
    fn endpoint(&self) -> Option<&'a String> {
        let endpoints = &self.options.endpoints;
        endpoints.get(self.tries as usize % endpoints.len().max(1))
    }

    /// The model forgets everything, and nobody else's names are among its new ones.
    fn begin_anew(&mut self) {
        self.lives += 1;
        self.life = Life::new(&format!("{}-{}-", self.options.name, self.lives));
    }

    async fn step(&mut self, operation: &Arc<Operation>) {
        if self.life.requests == LIFE {
            self.begin_anew();
        }
        self.life.requests += 1;
        if let Some((request, first)) = self.life.done.take().filter(|_| self.draw.chance(0.2)) {
            self.ask_again(&request, &first).await;
            return;
        }
        self.keys += 1;
        let key = format!("{}-key-{}", self.options.name, self.keys);
        let mut request = Request::draw(operation, &self.life.model, &mut self.draw, &key);
        if request.body.as_ref().is_some_and(|body| body.bytes.len() > self.options.largest_body) {
            return;
        }
        if self.draw.chance(0.08) {
            request.make_wrong(&mut self.draw);
        }
        let answer = match self.reach(&request).await {
            Reached::Answer(answer) => answer,
            Reached::NotDone => return,
            Reached::Unknown => return self.begin_anew(),
        };
        request.asked = self.endpoint().cloned().unwrap_or_default();
        let judged = documented(operation, &answer).and_then(|()| self.life.judge(&request, &answer));
        self.outcome.judged += 1;
        match judged {
            Ok(()) => {
                if request.wrong.is_none() && self.life.model.can_tell(&request, &answer) {
                    self.outcome.coverage.note(&request);
                    if answer.status < 400 {
                        self.outcome.carried_out.note(&request);
                    }
                }
                let is_done = (200..300).contains(&answer.status) && request.values.contains_key(KEY);
                let stays = is_done && self.life.model.is_done_once(&request);
                self.life.done = stays.then_some((request, answer));
            }
            Err(expected) => self.found(&request, &answer, expected),
        }
    }

    /// Sends a request that was done once more, under its key.
    async fn ask_again(&mut self, request: &Request, first: &Answer) {
        let Reached::Answer(answer) = self.reach(request).await else { return };
        self.outcome.judged += 1;
        if (answer.status, &answer.body) != (first.status, &first.body) {
            let expected = format!("the first response for this key: {}", told(first));
            self.found(request, &answer, expected);
        }
    }

    fn found(&mut self, request: &Request, answer: &Answer, expected: String) {
        self.outcome.wrong.push(Compared { question: request.to_string(), answer: told(answer), expected });
        // Nobody knows what the system holds now.
        self.begin_anew();
    }

    /// Asks until there is an answer that stays, and notes the call.
    async fn reach(&mut self, request: &Request) -> Reached {
        let options = self.options;
        let now_ns = || options.now_ns.map(|now_ns| now_ns());
        let began_ns = now_ns();
        let reached = self.ask(request).await;
        let status = if let Reached::Answer(answer) = &reached { Some(answer.status) } else { None };
        self.silent = if status.is_some() { 0 } else { self.silent + 1 };
        self.outcome.unanswered += u64::from(status.is_none());
        if let Some(between_ns) = began_ns.zip(now_ns()) {
            self.outcome.calls.push(Call {
                question: request.to_string(),
                status,
                is_write: request.operation.method != Method::GET,
                is_unknown: matches!(reached, Reached::Unknown),
                between_ns,
            });
        }
        reached
    }

    async fn ask(&mut self, request: &Request) -> Reached {
        let deadline = Instant::now() + self.options.patience;
        let is_safe = request.operation.method == Method::GET || request.values.contains_key(KEY);
        let (began_ms, mut maybe_done) = (time::wall_ms(), false);
        loop {
            // Whoever is cut off does not answer at all: time for another endpoint has to be left.
            let left = deadline.saturating_duration_since(Instant::now()).min(self.options.patience / 2);
            match self.send(request, left).await {
                None => return Reached::NotDone,
                Some(Ok(answer)) if !passes(answer.status()) => {
                    let (head, body) = answer.into_parts();
                    let between_ms = (began_ms, time::wall_ms());
                    let status = head.status.as_u16();
                    return Reached::Answer(Answer { status, headers: head.headers, body, between_ms });
                }
                Some(Ok(answer)) => maybe_done |= is_unknown(answer.body()),
                Some(Err(may_have_arrived)) => maybe_done |= may_have_arrived,
            }
            let is_over = Instant::now() >= deadline || self.options.stop.load(Ordering::Relaxed);
            if is_over || maybe_done && !is_safe {
                let changes = request.operation.method != Method::GET;
                return if maybe_done && changes { Reached::Unknown } else { Reached::NotDone };
            }
            time::sleep(PAUSE).await;
        }
    }
}

impl<M: Model> Session<'_, M> {
    /// Sends a request once. An error says whether it may have arrived; `None` if HTTP cannot write it.
    async fn send(&mut self, request: &Request, patience: Duration) -> Option<Result<Response<Bytes>, bool>> {
        let http = request.to_http(&self.options.token).ok()?;
        self.tries += 1;
        let endpoint = self.endpoint()?;
        let answer = self.http.send(endpoint, http, patience).await;
        Some(answer.map_err(|error| error.may_have_arrived()))
    }
}

impl<M: Model> Life<M> {
    fn new(prefix: &str) -> Self {
        Life { model: M::new(prefix), earlier: Vec::new(), requests: 0, done: None }
    }

    fn judge(&mut self, request: &Request, answer: &Answer) -> Result<(), String> {
        if let Some(wrong) = &request.wrong {
            // What a node is built without is refused before anybody looks at the request.
            let is_refused = (400..500).contains(&answer.status) || answer.status == 501;
            return if is_refused { Ok(()) } else { Err(format!("a refusal: {wrong}")) };
        }
        if !request.is_stale() {
            if request.operation.method != Method::GET {
                self.earlier.push(self.model.clone());
            }
            return self.model.judge(request, answer);
        }
        let now = self.model.clone().judge(request, answer);
        let mut earlier = self.earlier.iter().rev();
        if now.is_err() && earlier.any(|model| model.clone().judge(request, answer).is_ok()) {
            return Ok(());
        }
        now
    }
}

/// True for an answer that says only that it is a bad moment.
fn passes(status: StatusCode) -> bool {
    matches!(status.as_u16(), 408 | 429 | 502 | 503 | 504 | 507)
}

/// True if the problem in `body` says that the request may have taken effect.
fn is_unknown(body: &[u8]) -> bool {
    serde_json::from_slice::<Value>(body).map_or(true, |problem| problem["outcome"] == "unknown")
}

/// Longest text of an answer in a message.
const LONGEST: usize = 600;

fn told(answer: &Answer) -> String {
    match std::str::from_utf8(&answer.body) {
        Ok(text) => format!("{} {}", answer.status, text.chars().take(LONGEST).collect::<String>()),
        Err(_) => format!("{} with {} bytes of {}", answer.status, answer.body.len(), answer.media()),
    }
}

/// Whether the document has an answer like this one.
fn documented(operation: &Operation, answer: &Answer) -> Result<(), String> {
    let Some(media) = operation.answer(answer.status) else {
        let statuses: Vec<String> = operation.answers.keys().cloned().collect();
        return Err(format!("one of the documented statuses {}", statuses.join(", ")));
    };
    if media.is_empty() {
        return Ok(());
    }
    let Some(schema) = media.get(answer.media()) else {
        return Err(format!("a body of the type {}", media.keys().cloned().collect::<Vec<_>>().join(" or ")));
    };
    let is_json = answer.media() == JSON || answer.media().ends_with("+json");
    if is_json && !schema.allows(&answer.json()) {
        return Err(format!("a body as documented: {}", schema.text));
    }
    Ok(())
}
