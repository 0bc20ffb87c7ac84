//! Distributed Analytics: numbers under partition keys, and their average.
//!
//! Averages of own keys are exact. Where others' rows count too, only the form of an answer is judged, and that nobody
//! has rows where none can be.

mod rows;
mod sql;
#[cfg(test)]
mod tests;
mod wire;

use crate::ACCEPT;
use crate::document::Operation;
use crate::draw::Draw;
use crate::model::{Answer, Model};
use crate::request::{JSON, Request};
use bytes::Bytes;
use data_encoding::BASE64URL_NOPAD;
use rows::{Rows, Span};
use serde_json::{Value, json};
use wire::{Form, Message};

/// Longest partition key in bytes.
const LONGEST: usize = 256;

/// Own rows.
#[derive(Clone)]
pub struct Analytics {
    prefix: String,
    rows: Rows,
}

impl Model for Analytics {
    fn new(prefix: &str) -> Self {
        Analytics { prefix: prefix.into(), rows: Rows::default() }
    }

    fn knows(operation: &Operation) -> bool {
        operation.system == "analytics"
    }

    fn suggest(&self, request: &Request, part: &str, draw: &mut Draw) -> Option<Value> {
        match (request.operation.path.as_str(), part) {
            ("/insert", "body") => Some(self.insert(draw)),
            ("/analytics", "q") => {
                let query = form_of(request).encode(&wire::QUERY, &self.query(draw));
                Some(json!(BASE64URL_NOPAD.encode(&query)))
            }
            ("/analytics", "body") => {
                // Beside `q` there is a content type, and nothing in the body. Both at once are refused.
                let is_empty = request.values.contains_key("q") && draw.chance(0.9);
                Some(if is_empty { json!("") } else { self.query(draw) })
            }
            ("/sql", "body") => {
                let query = sql::draw(&self.prefix, draw);
                let is_json = request.body.as_ref().is_some_and(|body| body.media == JSON);
                Some(if is_json { json!({ "query": query }) } else { json!(query) })
            }
            _ => None,
        }
    }

    fn encode(&self, request: &Request, media: &str, value: &Value) -> Bytes {
        let message = if request.operation.path == "/insert" { &wire::INSERT } else { &wire::QUERY };
        match value {
            Value::String(text) if text.is_empty() || media != JSON => Bytes::from(text.clone()),
            value => Bytes::from(Form::of(media).encode(message, value)),
        }
    }

    fn can_tell(&self, _: &Request, answer: &Answer) -> bool {
        !is_unable(answer)
    }

    fn judge(&mut self, request: &Request, answer: &Answer) -> Result<(), String> {
        match request.operation.path.as_str() {
            "/insert" => self.inserted(request, answer),
            "/analytics" => self.averaged(request, answer),
            _ => self.selected(request.said(), answer),
        }
    }
}

impl Analytics {
    fn insert(&self, draw: &mut Draw) -> Value {
        let tenths = draw.tenths();
        let value = match draw.below(40) {
            0 => return json!("no message"),
            // Not finite, where the form has a number for it.
            1 => Value::Null,
            2 => json!(f64::MAX),
            3..=6 => json!(tenths * 1e15),
            _ => json!(tenths),
        };
        let key = match draw.below(40) {
            0 => String::new(),
            1 => "x".repeat(LONGEST + 1),
            2 => format!("{:x<LONGEST$}", self.prefix),
            _ => format!("{}{}", self.prefix, draw.word()),
        };
        json!({ "partition_key": key, "value": value })
    }

    fn query(&self, draw: &mut Draw) -> Value {
        let prefix = match draw.below(12) {
            0 => Value::Null,
            1 => json!(""),
            2 | 3 => json!(self.prefix),
            4..=7 => json!(self.rows.best_known()),
            _ => json!(format!("{}{}", self.prefix, draw.word())),
        };
        let mut time = || {
            let under = prefix.as_str().unwrap_or_default();
            if draw.chance(0.5) { Value::Null } else { json!(self.rows.time(under, draw)) }
        };
        let (from, to) = (time(), time());
        let mut query = json!({ "key_prefix": prefix, "from_ms": from, "to_ms": to });
        // `null` says the same as nothing.
        if let Some(fields) = query.as_object_mut().filter(|_| draw.chance(0.8)) {
            fields.retain(|_, field| !field.is_null());
        }
        query
    }

    fn inserted(&mut self, request: &Request, answer: &Answer) -> Result<(), String> {
        let said = request.said();
        if !said.is_object() {
            return refused(request, answer, 400, &[not_understood(form_of(request))]);
        }
        let (key, value) = (said["partition_key"].as_str().unwrap_or_default(), said["value"].as_f64());
        let is_key = (1..=LONGEST).contains(&key.len());
        let Some(value) = value.filter(|_| is_key) else {
            let wrong = [("invalid-key-length", !is_key), ("invalid-value", value.is_none())];
            let codes: Vec<&str> = wrong.iter().filter(|(_, is)| *is).map(|(code, _)| *code).collect();
            return refused(request, answer, 400, &codes);
        };
        // Others may have filled the partition.
        if answer.status == 422 && !self.rows.has(key) {
            return refused(request, answer, 422, &["too-many-keys"]);
        }
        let expected = json!({ "success": true, "message": "Data inserted successfully" });
        if told(request, answer, &wire::INSERTED).as_ref() != Some(&expected) {
            return Err(format!("200 with {expected}, as {}", wanted(request).media()));
        }
        self.rows.push(key, value, answer.between_ms);
        Ok(())
    }

    fn averaged(&mut self, request: &Request, answer: &Answer) -> Result<(), String> {
        let span = match asked(request) {
            Ok(query) => Span::of(&query),
            Err(code) => return refused(request, answer, 400, &[code]),
        };
        if span.from > span.to {
            return refused(request, answer, 400, &["invalid-range"]);
        }
        let found = told(request, answer, &wire::AVERAGE).unwrap_or_default();
        let Some(average) = found["average"].as_f64() else {
            return Err(format!("200 with a finite average, as {}", wanted(request).media()));
        };
        if found["responding_nodes"].as_u64() > found["total_nodes"].as_u64() {
            return Err("no more answering nodes than there are".into());
        }
        if span.prefix.starts_with(&self.prefix) {
            return self.rows.judge(&span, average, found["is_partial"] == true);
        }
        if average != 0.0 && span.is_empty(answer.between_ms.1) {
            return Err("the average 0: no node has rows from that time".into());
        }
        Ok(())
    }

    fn selected(&mut self, said: &Value, answer: &Answer) -> Result<(), String> {
        if is_unable(answer) {
            return Ok(());
        }
        let query = said["query"].as_str().or(said.as_str()).unwrap_or_default();
        match sql::judge(query, &mut self.rows, &answer.json()) {
            Some(judged) if answer.status == 200 => judged,
            Some(_) => Err("200 with rows".into()),
            None => answer.refuses(&[(400, "sql-refused"), (400, "invalid-query")]),
        }
    }
}

/// Not every node runs DuckDB, and its limits may be lower than a small query needs.
fn is_unable(answer: &Answer) -> bool {
    answer.refuses(&[(501, "no-duckdb"), (422, "sql-timeout"), (422, "sql-memory")]).is_ok()
}

/// The form of the content type; without one it is bincode.
fn form_of(request: &Request) -> Form {
    request.body.as_ref().map_or(Form::Bincode, |body| Form::of(&body.media))
}

/// The form of the answer.
fn wanted(request: &Request) -> Form {
    request.text(ACCEPT).map_or_else(|| form_of(request), |media| Form::of(&media))
}

/// The code that refuses what is no message in this form.
fn not_understood(form: Form) -> &'static str {
    match form {
        Form::Bincode => "invalid-bincode",
        Form::Protobuf => "invalid-protobuf",
        Form::Json => "invalid-value",
    }
}

/// The query in the body or in `q`, or the code that refuses it.
fn asked(request: &Request) -> Result<Value, &'static str> {
    let body = request.body.as_ref().map(|body| body.bytes.to_vec()).unwrap_or_default();
    let query = match request.text("q") {
        Some(_) if !body.is_empty() => return Err("invalid-query"),
        Some(text) => BASE64URL_NOPAD.decode(text.as_bytes()).map_err(|_| "invalid-query")?,
        None if body.is_empty() => return Ok(Value::Null),
        None => body,
    };
    let form = form_of(request);
    form.decode(&wire::QUERY, &query).ok_or(not_understood(form))
}

/// The message of a good answer, if it has the form that is wanted.
fn told(request: &Request, answer: &Answer, message: &Message) -> Option<Value> {
    let form = wanted(request);
    let is_good = answer.status == 200 && answer.media() == form.media();
    is_good.then(|| form.decode(message, &answer.body)).flatten()
}

/// Whether a request was refused with one of these codes.
fn refused(request: &Request, answer: &Answer, status: u16, codes: &[&str]) -> Result<(), String> {
    let is_insert = request.operation.path == "/insert";
    let form = request.text(ACCEPT).map(|media| Form::of(&media));
    let is_right = match form.filter(|form| is_insert && *form != Form::Json) {
        // Who names a binary form gets refusals in it, which have no code.
        Some(form) => {
            let found = form.decode(&wire::INSERTED, &answer.body).unwrap_or_default();
            answer.media() == form.media() && found["success"] == false && found["message"] != ""
        }
        None => {
            let has_message = !is_insert || answer.json()["message"].is_string();
            has_message && codes.contains(&answer.code().as_str())
        }
    };
    if answer.status == status && is_right {
        return Ok(());
    }
    Err(format!("{status} with the code {}", codes.join(" or ")))
}
