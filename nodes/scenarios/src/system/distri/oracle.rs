//! Documented questions to a quiet cluster: which documents a selector means, what stands on which page, who is known
//! as a peer. What is right follows from `nodes/docs/systems/distri.md` and the quick start.
//!
//! The documents are written here, into collections of their own: so every right answer is known exactly. Who gets no
//! answer, or does not know whether a write took effect, compares nothing more.

use check::oracle::Compared;
use client::distri::Client;
use conform::systems::distri::selector::{RANGES, Selector};
use rt::sim::rng::Rng;
use rt::time::{self, Instant};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

/// How long all questions may take together.
const PATIENCE: Duration = Duration::from_secs(30);
/// From here on, neighbouring whole numbers may be the same as floats.
const LARGE: i64 = 1 << 53;

/// Documents on a page. The last page is not full: whether another one follows is then beyond doubt.
const PAGE: usize = 4;

/// Documents that are too large for one page of 1 MiB, each just below its own limit of 32 KiB.
const LARGE_DOCUMENTS: usize = 34;
const LARGE_BYTES: usize = 32_000;

/// A peer that tells so often, at this distance, that it lives is known for longer than the 15 s after which silent
/// ones are forgotten. Its last word comes before these are over.
const BEATS: usize = 4;
const BEAT: Duration = Duration::from_millis(4_600);
/// A peer that was silent for longer is not asked for: leaders' clocks differ, and each change of leaders may add some
/// seconds to its silence.
const SILENCE: Duration = Duration::from_secs(6);

/// What documents hold in their field `n`.
fn held() -> [Value; 9] {
    let [large, next, last] = [LARGE, LARGE + 1, LARGE + 2].map(Value::from);
    [json!(1), json!(1.5), json!(2), large, next, last, json!("a"), json!("b"), json!("c")]
}

fn selectors() -> Vec<Value> {
    let mut all = vec![json!({ "$all": true }), json!({ "n": { "$gt": 1.5, "$lte": LARGE } })];
    // Ranges end on documents, whose place is the one that can be wrong.
    for bound in [json!(2), json!(LARGE + 1), json!("b")] {
        all.push(json!({ "n": bound }));
        all.extend(RANGES.map(|range| json!({ "n": { range: bound } })));
    }
    all
}

/// The fields of the documents that a selector means.
fn meant(selector: &Value) -> Vec<Value> {
    let Some(selector) = Selector::new(selector) else { return Vec::new() };
    let is_meant = |field: &Value| selector.means(&Map::from_iter([("n".to_owned(), field.clone())]));
    held().into_iter().filter(is_meant).collect()
}

/// Asks, and gives what is to be compared. What takes its time is asked in some seeds only.
pub async fn ask(api: &Client, mut rng: Rng) -> Vec<Compared> {
    let mut compared = Vec::new();
    let asking = async {
        ask_for_documents(api, &mut compared).await?;
        match rng.below(8) {
            0 => ask_for_large_pages(api, &mut compared).await,
            1 => ask_for_peers(api, &mut compared).await,
            _ => Some(()),
        }
    };
    // Whatever ended it: the answers until then count.
    let _ = time::timeout(PATIENCE, asking).await;
    compared
}

async fn ask_for_documents(api: &Client, compared: &mut Vec<Compared>) -> Option<()> {
    let documents = held().map(|field| json!({ "n": field }));
    let written = write(api, "oracle", &documents).await?;
    let service = "ReadDocument<oracle>";
    for selector in selectors() {
        let (expected, selector) = (meant(&selector), selector.to_string());
        let found = fields(&answer(api, service, &selector).await?);
        compared.push(compare(format!("{service} {selector}"), sorted(found), sorted(expected)));
    }
    if let Some((id, field)) = written.first_key_value() {
        let found = answer(api, service, id).await?;
        let found = vec![found["_id"].clone(), found["n"].clone()];
        compared.push(compare(format!("{service} {id}"), found, vec![json!(id), field.clone()]));
    }
    let expected: Vec<Value> = written.into_values().collect();
    let expected = expected.chunks(PAGE).map(|page| json!(page)).collect();
    let found = pages(api, "oracle", PAGE).await?.into_iter().map(Value::Array).collect();
    compared.push(compare(format!("ReadCollection<oracle> by pages of {PAGE}"), found, expected));
    Some(())
}

/// A page ends at 1 MiB too. How many documents that are is not promised, but that `next` leads to all others.
async fn ask_for_large_pages(api: &Client, compared: &mut Vec<Compared>) -> Option<()> {
    let text = "x".repeat(LARGE_BYTES);
    let documents: Vec<Value> = (0..LARGE_DOCUMENTS).map(|n| json!({ "n": n, "text": text })).collect();
    let written = write(api, "oracle-large", &documents).await?;
    let found = pages(api, "oracle-large", 1000).await?.concat();
    let question = "ReadCollection<oracle-large>, and on to each `next`,".to_owned();
    compared.push(compare(question, found, written.into_values().collect()));
    Some(())
}

async fn ask_for_peers(api: &Client, compared: &mut Vec<Compared>) -> Option<()> {
    let (name, address) = ("oracle", "10.0.0.1:4000");
    let beat = json!({ "peer": name, "address": address }).to_string();
    let mut last = Instant::now();
    for _ in 0..BEATS {
        last = Instant::now();
        api.send_data(beat.clone().into(), "Heartbeat").await.ok()?;
        time::sleep(BEAT).await;
    }
    let peers = answer(api, "Peers", "").await?;
    if last.elapsed() > SILENCE {
        return None;
    }
    let known = peers.as_array().into_iter().flatten().filter(|peer| peer["peer"] == name);
    let found = known.map(|peer| peer["address"].clone()).collect();
    let question = format!("Peers, for the address of {name:?}, which says every {BEAT:?} that it lives,");
    compared.push(compare(question, found, vec![json!(address)]));
    Some(())
}

fn compare(question: String, found: Vec<Value>, expected: Vec<Value>) -> Compared {
    let text = |values| Value::Array(values).to_string();
    Compared { question, answer: text(found), expected: text(expected) }
}

/// Nobody promises an order for what a selector finds.
fn sorted(mut values: Vec<Value>) -> Vec<Value> {
    values.sort_by_cached_key(Value::to_string);
    values
}

/// The fields `n` of documents.
fn fields(documents: &Value) -> Vec<Value> {
    documents.as_array().into_iter().flatten().map(|document| document["n"].clone()).collect()
}

/// Writes documents into a new collection. Gives their fields `n` in the order of their UUIDs; `None` if it is not
/// certain that all of them are there, once.
async fn write(api: &Client, collection: &str, documents: &[Value]) -> Option<BTreeMap<String, Value>> {
    api.send_data(collection.into(), "CreateCollection").await.ok()?;
    let service = format!("AddDocument<{collection}>");
    let mut written = BTreeMap::new();
    for document in documents {
        let id = api.send_data(document.to_string().into(), &service).await.ok()?;
        written.insert(String::from_utf8(id).ok()?, document["n"].clone());
    }
    Some(written)
}

async fn answer(api: &Client, service: &str, data: &str) -> Option<Value> {
    let answer = api.send_data(data.into(), service).await.ok()?;
    serde_json::from_slice(&answer).ok()
}

/// The fields `n` of a collection's documents, page by page.
async fn pages(api: &Client, collection: &str, limit: usize) -> Option<Vec<Vec<Value>>> {
    let service = format!("ReadCollection<{collection}>");
    let (mut pages, mut page) = (Vec::new(), json!({ "limit": limit }));
    // No collection here has as many pages: a `next` that leads in a circle must come to an end.
    while pages.len() < LARGE_DOCUMENTS {
        let answer = answer(api, &service, &page.to_string()).await?;
        pages.push(fields(&answer["documents"]));
        let Some(next) = answer["next"].as_str() else { break };
        page = json!({ "limit": limit, "after": next });
    }
    Some(pages)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_selector_means_something() {
        for selector in selectors() {
            assert!(!meant(&selector).is_empty(), "{selector}");
        }
    }

    #[test]
    fn answers_are_compared_as_they_are_written() {
        let one =
            compare("?".into(), sorted(vec![json!("a"), json!(1.5)]), sorted(vec![json!(1.5), json!("a")]));
        assert_eq!(one.answer, one.expected);
        assert_eq!(compare("?".into(), vec![json!(1)], Vec::new()).answer, "[1]");
    }
}
