//! Collections and their documents.

use super::answers::{is_full, says, says_json};
use super::selector::{Selector, is_id};
use crate::model::{Answer, Refusal};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::ops::Bound;

/// A document with its `_id` and `UUID`.
pub type Document = Map<String, Value>;
/// By UUID.
type Documents = BTreeMap<String, Document>;

/// Longest name.
pub const MAX_NAME_BYTES: usize = 64;
/// Longest document, without its `_id`.
pub const MAX_DOCUMENT_BYTES: usize = 32 << 10;
/// Longest body. Two bounds of a range, each as long as a document may be, do not fit.
const MAX_BODY_BYTES: usize = 64 << 10;
/// Documents of a page where the request does not say.
const PAGE: u64 = 100;
/// Documents of a page at most.
pub const MAX_PAGE: u64 = 1_000;
/// Collections that are there from the start, and stay.
pub const FIXED: [&str; 3] = ["catalog", "permissions", "users"];

const BAD_NAME: Refusal = (400, "invalid-name");
const BAD_VALUE: Refusal = (400, "invalid-value");
const TOO_LARGE: Refusal = (413, "body-too-large");
const NO_COLLECTION: Refusal = (404, "unknown-collection");
const NO_DOCUMENT: Refusal = (404, "unknown-document");

/// The collections that this client has made.
#[derive(Clone, Default)]
pub struct Collections(BTreeMap<String, Documents>);

/// What is asked of a collection.
enum Question {
    Add(Document),
    Update(Document),
    Read(String),
    Find(Selector),
    Delete(Selector),
    Page { after: Option<String>, limit: u64 },
}

impl Question {
    fn new(service: &str, body: &[u8]) -> Result<Self, Refusal> {
        if body.len() > MAX_BODY_BYTES {
            return Err(TOO_LARGE);
        }
        let value: Value = serde_json::from_slice(body).unwrap_or_default();
        let question = match service {
            "AddDocument" => document(&value).filter(|new| !new.contains_key("_id")).map(Question::Add),
            "UpdateDocument" => {
                let has_id = |new: &Document| new.get("_id").and_then(Value::as_str).is_some_and(is_id);
                document(&with_id(value)).filter(has_id).map(Question::Update)
            }
            "ReadDocument" => match std::str::from_utf8(body) {
                Ok(id) if is_id(id) => Some(Question::Read(id.into())),
                _ => Selector::new(&value).map(Question::Find),
            },
            "DeleteDocument" => Selector::new(&value).map(Question::Delete),
            "ReadCollection" if body.is_empty() => Some(Question::Page { after: None, limit: PAGE }),
            "ReadCollection" => page(&value),
            _ => return Err((404, "unknown-service")),
        };
        question.ok_or(BAD_VALUE)
    }
}

/// An update without `_id` has it as `UUID`.
fn with_id(mut value: Value) -> Value {
    if let Some(id) = value.get("UUID").cloned()
        && let Some(fields) = value.as_object_mut()
    {
        fields.entry("_id").or_insert(id);
    }
    value
}

/// `None` if it is no object, or too long.
fn document(value: &Value) -> Option<Document> {
    let whole = value.as_object()?;
    let mut stored = whole.clone();
    if stored.remove("_id").is_some_and(|id| whole.get("UUID") == Some(&id)) {
        stored.remove("UUID");
    }
    (Value::Object(stored).to_string().len() <= MAX_DOCUMENT_BYTES).then(|| whole.clone())
}

fn page(value: &Value) -> Option<Question> {
    let fields = value.as_object()?;
    let limit = fields.get("limit").map_or(Some(PAGE), Value::as_u64)?;
    let after = match fields.get("after") {
        Some(id) => Some(id.as_str().filter(|id| is_id(id))?.to_owned()),
        None => None,
    };
    (1..=MAX_PAGE).contains(&limit).then_some(Question::Page { after, limit })
}

fn is_name(name: &str) -> bool {
    let is_right = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte);
    (1..=MAX_NAME_BYTES).contains(&name.len()) && name.bytes().all(is_right)
}

impl Collections {
    /// Their names.
    pub fn names(&self) -> Vec<&String> {
        self.0.keys().collect()
    }

    /// What is in one of them.
    pub fn documents(&self, name: &str) -> Vec<&Document> {
        self.0.get(name).into_iter().flat_map(BTreeMap::values).collect()
    }

    /// `CreateCollection`.
    pub fn create(&mut self, name: &[u8], answer: &Answer) -> Result<(), String> {
        let name = String::from_utf8_lossy(name).into_owned();
        if !is_name(&name) {
            return answer.refuses(&[BAD_NAME]);
        }
        if FIXED.contains(&name.as_str()) || self.0.contains_key(&name) {
            return answer.refuses(&[(409, "known")]);
        }
        if is_full(answer) {
            return Ok(());
        }
        self.0.insert(name, Documents::new());
        says(answer, b"created")
    }

    /// `DeleteCollection`.
    pub fn delete(&mut self, name: &[u8], answer: &Answer) -> Result<(), String> {
        let name = String::from_utf8_lossy(name).into_owned();
        if !is_name(&name) {
            return answer.refuses(&[BAD_NAME]);
        }
        if FIXED.contains(&name.as_str()) {
            return answer.refuses(&[(409, "fixed-collection")]);
        }
        match self.0.remove(&name) {
            Some(_) => says(answer, b"deleted"),
            None => answer.refuses(&[NO_COLLECTION]),
        }
    }

    /// A service on the collection `name`.
    pub fn judge(&mut self, service: &str, name: &str, body: &[u8], answer: &Answer) -> Result<(), String> {
        let (question, documents) = match (Question::new(service, body), self.0.get_mut(name)) {
            (Ok(question), Some(documents)) => (question, documents),
            // Which of several reasons is told first is nowhere said.
            (question, documents) => {
                let missing = if is_name(name) { NO_COLLECTION } else { BAD_NAME };
                let missing = documents.is_none().then_some(missing);
                let reasons: Vec<Refusal> = question.err().into_iter().chain(missing).collect();
                return answer.refuses(&reasons);
            }
        };
        match question {
            Question::Add(new) => add(documents, new, answer),
            Question::Update(new) => update(documents, new, answer),
            Question::Read(id) => match documents.get(&id) {
                Some(document) => says_json(answer, &json!(document)),
                None => answer.refuses(&[NO_DOCUMENT]),
            },
            Question::Find(selector) => {
                let selector = selector.among(|id| documents.contains_key(id));
                let found: Vec<&Document> =
                    documents.values().filter(|document| selector.means(document)).collect();
                says_json(answer, &json!(found))
            }
            Question::Delete(selector) => {
                let selector = selector.among(is_id);
                if selector.is_mixed() {
                    return answer.refuses(&[BAD_VALUE]);
                }
                let before = documents.len();
                documents.retain(|_, document| !selector.means(document));
                says_json(answer, &json!({"deleted": before - documents.len()}))
            }
            Question::Page { after, limit } => {
                let from = after.map_or(Bound::Unbounded, Bound::Excluded);
                let rest = documents.range::<String, _>((from, Bound::Unbounded));
                let rest: Vec<&Document> = rest.map(|(_, document)| document).collect();
                let page = &rest[..rest.len().min(limit as usize)];
                let next = page.last().filter(|_| page.len() < rest.len()).map(|last| &last["_id"]);
                says_json(answer, &json!({"documents": page, "next": next}))
            }
        }
    }

    /// `Stats`: what the node counts is its own affair, but it knows how many documents there are.
    pub fn count(&self, prefix: &str, answer: &Answer) -> Result<(), String> {
        let text = answer.text();
        let counts = counts(&text).filter(|_| answer.status == 200).ok_or("200 with numbers by name")?;
        let found: BTreeMap<&str, usize> =
            counts.into_iter().filter(|(name, _)| name.starts_with(prefix)).collect();
        let own = self.0.iter().map(|(name, documents)| (name.as_str(), documents.len()));
        let own: BTreeMap<&str, usize> = own.collect();
        if found == own { Ok(()) } else { Err(format!("these numbers of documents: {own:?}")) }
    }
}

fn add(documents: &mut Documents, mut new: Document, answer: &Answer) -> Result<(), String> {
    let id = answer.text();
    if is_full(answer) {
        return Ok(());
    }
    let is_new = is_id(&id) && id.as_bytes()[14] == b'4' && !documents.contains_key(&id);
    if answer.status != 200 || !is_new {
        return Err("200 with a new UUID of version 4".into());
    }
    new.entry("UUID").or_insert_with(|| json!(id));
    new.insert("_id".into(), json!(id));
    documents.insert(id, new);
    Ok(())
}

fn update(documents: &mut Documents, mut new: Document, answer: &Answer) -> Result<(), String> {
    let id = new["_id"].as_str().unwrap_or_default().to_owned();
    let Some(document) = documents.get_mut(&id) else { return answer.refuses(&[NO_DOCUMENT]) };
    if is_full(answer) {
        return Ok(());
    }
    new.entry("UUID").or_insert_with(|| json!(id));
    *document = new;
    says(answer, id.as_bytes())
}

/// The numbers of documents by collection; `None` if `text` has not the form of `Stats`.
fn counts(text: &str) -> Option<BTreeMap<&str, usize>> {
    let mut lines = text.strip_prefix("Server Stats:\n")?.lines();
    for label in ["Requests Recieved: ", "Accepted Requests: ", "Completed Tasks: ", "Server Fails: "] {
        lines.next()?.strip_prefix(label)?.parse::<u64>().ok()?;
    }
    for label in ["Total Task Time: ", "Avg Completion Time: "] {
        lines.next()?.strip_prefix(label)?.strip_suffix('s')?.parse::<f64>().ok()?;
    }
    let entries = lines.next()?.strip_prefix("DB Data: ")?.split(", ");
    let counts = entries.map(|entry| {
        let (name, count) = entry.rsplit_once(": ")?;
        Some((name, count.strip_suffix(" entries")?.parse::<usize>().ok()?))
    });
    counts.collect()
}
