//! Clients that ask for everything that the system documents, and hold each answer against its model (`conform`); and
//! chosen questions to a quiet cluster.

use crate::recovery::aftermath::PAUSE;
use crate::scenario::workload::{Boxed, ClientContext, OperationSpan, OutcomeKind, Workload};
use bytes::Bytes;
use check::oracle::{Compared, judge_answers};
use check::sort::SharedSort;
use check::{RuinFacts, Violation, judge_ruin};
use client::{ApiRequest, CallError, Client};
use conform::KEY;
use conform::document::{BadDocument, Document};
use conform::model::{Answer, Model};
use conform::request::{Body, JSON, Request};
use conform::session::{Call, Options, Outcome};
use conform::systems::System;
use http::Method;
use parking_lot::Mutex;
use rt::time::{self, Instant};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

/// What all systems document. It has to be read before a simulation begins: what is made in one belongs to its seed.
static DOCUMENT: LazyLock<Result<Document, BadDocument>> = LazyLock::new(|| {
    let text = platform::http::openapi::together(&apps::CATALOGUE).unwrap_or_default();
    Document::new(&text)
});

/// What all systems document.
///
/// # Errors
/// [`BadDocument`] if OpenAPI does not have it so, which tests would have told.
pub fn document() -> Result<&'static Document, &'static BadDocument> {
    DOCUMENT.as_ref()
}

/// How long an answer is tried for, beyond most faults.
const PATIENCE: Duration = Duration::from_secs(10);
/// A larger body takes a slow link, and the simulation, too long.
const LARGEST: usize = 100_000;
/// Requests of a client, if nothing stops it before.
const MOST: u64 = 100_000;
/// Requests when everything is healed again.
const AFTERWARDS: u64 = 100;

/// Clients of any system that has a model.
pub struct Models {
    system: &'static str,
    /// By client.
    outcomes: Arc<Mutex<Vec<(u32, Outcome)>>>,
}

impl Models {
    /// Clients of that system. The second one of several asks for what every node answers.
    pub fn new(system: &'static str) -> Self {
        Models { system, outcomes: Arc::default() }
    }

    fn session(
        &self,
        system: &'static str,
        name: String,
        requests: u64,
        mut context: ClientContext,
    ) -> Boxed<()> {
        let (outcomes, client) = (self.outcomes.clone(), context.number);
        let options = Options {
            endpoints: context.endpoints,
            token: context.token,
            seed: context.rng.bits(),
            name,
            requests,
            largest_body: LARGEST,
            patience: PATIENCE,
            pause: context.pause,
            stop: context.stop,
            now_ns: Some(|| rt::sim::current().map_or(0, |world| world.now_ns())),
        };
        Box::pin(async move {
            let (Some(model), Ok(document)) = (System::named(system), document()) else { return };
            let outcome = model.run(document, &options).await;
            outcomes.lock().push((client, outcome));
        })
    }

    fn calls<T>(&self, of: impl Fn(u32, &Call) -> T) -> Vec<T> {
        let outcomes = self.outcomes.lock();
        let mut calls = Vec::new();
        for (client, outcome) in outcomes.iter() {
            calls.extend(outcome.calls.iter().map(|call| (*client, call)));
        }
        calls.shared_sort_by_key(|(_, call)| call.between_ns);
        calls.into_iter().map(|(client, call)| of(client, call)).collect()
    }
}

impl Workload for Models {
    fn client(&self, context: ClientContext) -> Boxed<()> {
        let system = if context.number == 2 { "node" } else { self.system };
        self.session(system, format!("model-{}", context.number), MOST, context)
    }

    fn collect(&self, context: ClientContext) -> Boxed<bool> {
        // Whoever reads in the end was told to stop before.
        let context = ClientContext { pause: Duration::ZERO, stop: Arc::default(), ..context };
        let asking = self.session(self.system, "afterwards".into(), AFTERWARDS, context);
        let outcomes = self.outcomes.clone();
        Box::pin(async move {
            asking.await;
            outcomes.lock().last().is_some_and(|(_, outcome)| outcome.judged > 0)
        })
    }

    fn judge(&self, _: &BTreeSet<String>) -> Vec<Violation> {
        self.outcomes.lock().iter().flat_map(|(_, outcome)| judge_answers(&outcome.wrong)).collect()
    }

    fn judge_ruined(&self, facts: &RuinFacts, _: &BTreeSet<String>) -> Vec<Violation> {
        // What is missing then looks like a wrong answer.
        judge_ruin(&[], facts)
    }

    fn operations(&self) -> Vec<OperationSpan> {
        spans(&self.calls(|_, call| call.clone()))
    }

    fn history(&self) -> Vec<String> {
        let line = |client: u32, call: &Call| {
            let Call { question, status, between_ns: (begin_ns, end_ns), .. } = call;
            json!({
                "client": client, "begin_ns": begin_ns, "end_ns": end_ns, "request": question, "status": status
            })
            .to_string()
        };
        self.calls(line)
    }
}

/// Calls, in the order in which they began, as operations: for the write checker among others.
///
/// A model draws many writes that are to be refused, and may draw nothing else for a while: a right refusal is as good as
/// a success then. But any node can refuse without a quorum. So while another client is held up it is inconclusive, or
/// it would hide an outage.
fn spans(calls: &[Call]) -> Vec<OperationSpan> {
    let mut spans = Vec::with_capacity(calls.len());
    let mut held_until_ns = 0;
    for together in calls.chunk_by(|one, next| one.between_ns.0 == next.between_ns.0) {
        spans.extend(together.iter().map(|call| span(call, held_until_ns)));
        // Some reads wait because they are told to.
        let held_up = together.iter().filter(|call| call.is_write || call.status.is_none());
        held_until_ns = held_up.map(|call| call.between_ns.1).fold(held_until_ns, u64::max);
    }
    spans
}

/// One call, where those that began before it are held up until `held_until_ns`.
fn span(call: &Call, held_until_ns: u64) -> OperationSpan {
    let (begin_ns, end_ns) = call.between_ns;
    let outcome = match call.status {
        Some(_) => OutcomeKind::Ok,
        None if call.is_unknown => OutcomeKind::Unknown,
        None => OutcomeKind::Rejected,
    };
    let is_refused = call.status.is_some_and(|status| status >= 400);
    let inconclusive = call.is_write && is_refused && held_until_ns > end_ns;
    OperationSpan {
        begin_ns,
        end_ns: call.status.map(|_| end_ns),
        outcome,
        write: call.is_write,
        inconclusive,
    }
}

/// Longest wait for one answer to a chosen question.
const ANSWER: Duration = Duration::from_secs(3);
/// Longest text of a wrong answer.
const LONGEST: usize = 600;

/// Asks chosen questions, and holds each answer against a model.
pub(crate) struct Asker<M> {
    api: Client,
    model: M,
    /// When it stops asking.
    until: Instant,
    /// The cluster's time, in milliseconds since the Unix epoch.
    now_ms: u64,
    compared: Vec<Compared>,
}

impl<M: Model> Asker<M> {
    pub(crate) fn new(api: Client, model: M, until: Instant, now_ms: u64) -> Self {
        Asker { api, model, until, now_ms, compared: Vec::new() }
    }

    /// The answer to a [`request`]. `None` if it is wrong, or there is none: what depends on it cannot be compared.
    pub(crate) async fn ask(&mut self, operation: &str, values: Value, body: Value) -> Option<Value> {
        let request = request(operation, values, body)?;
        let answer = self.answer(&request).await?;
        let expected = self.model.judge(&request, &answer).err();
        // Of a right answer nothing is told: that is the same on both sides.
        let told = expected.iter().flat_map(|_| answer.text().chars().take(LONGEST).collect::<Vec<char>>());
        self.compared.push(Compared {
            question: request.to_string(),
            answer: told.collect(),
            expected: expected.clone().unwrap_or_default(),
        });
        expected.is_none().then(|| answer.json())
    }

    async fn answer(&self, request: &Request) -> Option<Answer> {
        let (path, key, method) = (request.uri(), request.text(KEY), request.operation.method.clone());
        let is_write = method != Method::GET;
        let is_safe = !is_write || key.is_some();
        let body = request.body.as_ref().map(|body| body.bytes.clone()).unwrap_or_default();
        let asked = ApiRequest { method, body, key: key.as_deref(), ..ApiRequest::get(&path) };
        loop {
            match self.api.send(&asked, ANSWER).await {
                Ok(answer) => {
                    let (head, body) = answer.into_parts();
                    let between_ms = (self.now_ms, self.now_ms);
                    return Some(Answer {
                        status: head.status.as_u16(),
                        headers: head.headers,
                        body,
                        between_ms,
                    });
                }
                Err(CallError::Unknown(_)) if !is_safe => return None,
                Err(CallError::Rejected { status: 400..=407 | 409..=428, .. }) if is_write => return None,
                Err(_) if Instant::now() >= self.until => return None,
                Err(_) => time::sleep(PAUSE).await,
            }
        }
    }

    /// Every question with its answer, where that is wrong, beside the right one.
    pub(crate) fn compared(self) -> Vec<Compared> {
        self.compared
    }
}

/// A request such as `GET /query` with these parameters, and a body in JSON unless that is `null`.
pub(crate) fn request(operation: &str, values: Value, body: Value) -> Option<Request> {
    let mut operations = document().ok()?.operations.iter();
    let mut request = Request::new(operations.find(|known| known.name() == operation)?);
    request.values.extend(values.as_object()?.clone());
    if !body.is_null() {
        let bytes = Bytes::from(body.to_string());
        request.body = Some(Body { media: JSON.into(), value: body, bytes });
    }
    Some(request)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusals_do_not_hide_a_write_that_waits() {
        let write = |status, between_ns| {
            let question = String::new();
            Call { question, status: Some(status), is_write: true, is_unknown: false, between_ns }
        };
        let calls = [write(400, (1, 2)), write(200, (10, 90)), write(400, (40, 41)), write(201, (50, 51))];
        let spans = spans(&calls);
        let served = spans.iter().filter(|span| span.ends_an_outage());
        assert_eq!(served.map(|span| span.begin_ns).collect::<Vec<_>>(), [1, 10, 50]);
        assert!(spans.iter().all(|span| span.outcome == OutcomeKind::Ok), "each of them was answered");
    }
}
