//! One more client, beside those of any system: large records that are overwritten and deleted.
//!
//! It is the only one that writes its documents, and repeats each write under its key until it is answered. So it
//! knows what every read must give.

use super::facts::Notes;
use crate::recovery::aftermath::{PAUSE, REPLACEMENT};
use crate::scenario::Records;
use crate::scenario::workload::ClientContext;
use client::{ApiRequest, CallError, Client};
use parking_lot::Mutex;
use rt::time::{self, Instant};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

const PATIENCE: Duration = Duration::from_secs(3);
const CHECKER: &str = "documents";

/// The client, and what it has stored. Clones share that.
#[derive(Clone)]
pub(crate) struct Documents {
    knobs: Records,
    /// The text of each document by its id; `None` once it is deleted.
    stored: Arc<Mutex<BTreeMap<String, Option<String>>>>,
    notes: Notes,
}

impl Documents {
    pub(crate) fn new(knobs: Records, notes: Notes) -> Option<Self> {
        knobs.record_bytes.map(|_| Documents { knobs, stored: Arc::default(), notes })
    }

    pub(crate) async fn run(self, mut context: ClientContext) {
        context.pause = Duration::from_millis(200);
        let (api, mut ids) = (context.start(PATIENCE), BTreeMap::<u64, String>::new());
        for number in 0.. {
            if !context.wait_turn().await {
                return;
            }
            let place = context.rng.below(self.knobs.records);
            let length = context.rng.between(1, self.knobs.record_bytes.unwrap_or(1)) as usize;
            let text: String = format!("{number} ").chars().cycle().take(length).collect();
            let deletes = context.rng.below(100) < self.knobs.delete_percent;
            let known = ids.remove(&place);
            let (service, body, text) = match &known {
                None => ("AddDocument", json!({ "text": text }), Some(text)),
                Some(id) if deletes => ("DeleteDocument", json!({ "_id": id }), None),
                Some(id) => ("UpdateDocument", json!({ "_id": id, "text": text }), Some(text)),
            };
            let answer = match write(&api, &context, service, &body, &format!("document-{number}")).await {
                Ok(answer) => answer,
                Err(error) => {
                    known.iter().for_each(|id| drop(self.stored.lock().remove(id)));
                    return self.notes.add(CHECKER, format!("{service}, write {number}: {error}"));
                }
            };
            let id = known.unwrap_or_else(|| answer.trim_matches('"').to_owned());
            ids.extend(text.is_some().then(|| (place, id.clone())));
            self.stored.lock().insert(id, text);
            let all: Vec<String> = self.stored.lock().keys().cloned().collect();
            if let Some(id) = context.rng.pick(&all).cloned().filter(|_| context.rng.chance(0.5)) {
                self.compare(&api, &id).await;
            }
        }
    }

    /// Reads every document that there ever was.
    pub(crate) async fn collect(self, context: ClientContext) {
        let (api, deadline) = (context.client(PATIENCE), Instant::now() + REPLACEMENT);
        let ids: Vec<String> = self.stored.lock().keys().cloned().collect();
        for id in ids {
            while !self.compare(&api, &id).await {
                if Instant::now() >= deadline {
                    return self.notes.add(CHECKER, format!("document {id} cannot be read in the end"));
                }
                time::sleep(PAUSE).await;
            }
        }
    }

    /// False if there was no answer.
    async fn compare(&self, api: &Client, id: &str) -> bool {
        let request = ApiRequest::post("/distri/ReadDocument/users", id.to_owned().into(), None);
        let found = match api.send(&request, PATIENCE).await {
            Ok(answer) => {
                let document: Value = serde_json::from_slice(answer.body()).unwrap_or_default();
                Some(document["text"].as_str().unwrap_or_default().to_owned())
            }
            Err(CallError::Rejected { status: 404, .. }) => None,
            Err(_) => return false,
        };
        let written = self.stored.lock().get(id).cloned().flatten();
        if found != written {
            let words = |text: Option<String>| {
                text.map_or("deleted".into(), |text| format!("{} bytes that begin `{text:.12}`", text.len()))
            };
            self.notes.add(
                CHECKER,
                format!("document {id} is {}, and was written as {}", words(found), words(written)),
            );
        }
        true
    }
}

/// Gives the answer. An error is a refusal of a sound request, or no answer long after the faults.
async fn write(
    api: &Client,
    context: &ClientContext,
    service: &str,
    body: &Value,
    key: &str,
) -> Result<String, CallError> {
    let path = format!("/distri/{service}/users");
    let (request, mut stopped) = (ApiRequest::post(&path, body.to_string().into(), Some(key)), None);
    loop {
        let error = match api.send(&request, PATIENCE).await {
            Ok(answer) => return Ok(String::from_utf8_lossy(answer.body()).into_owned()),
            Err(error) => error,
        };
        stopped = stopped.or_else(|| context.stop.load(Ordering::Relaxed).then(Instant::now));
        let is_final = matches!(error, CallError::Rejected { status: 400 | 404 | 409 | 422, .. });
        if is_final || stopped.is_some_and(|stopped| stopped.elapsed() > REPLACEMENT) {
            return Err(error);
        }
        time::sleep(PAUSE).await;
    }
}
