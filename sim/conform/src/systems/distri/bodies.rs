//! What is asked of collections: mostly for what there is, and sometimes for what makes no sense.

use super::collections::{Collections, Document, FIXED, MAX_DOCUMENT_BYTES, MAX_NAME_BYTES, MAX_PAGE};
use super::selector::RANGES;
use crate::draw::Draw;
use serde_json::{Map, Value, json};

/// A UUID that no document has, with about as many before it as after it.
const ABSENT: &str = "7fffffff-0000-4000-8000-000000000000";
const FIELDS: [&str; 3] = ["n", "title", "größe"];

/// A collection's name, which is known in this share of all cases.
pub fn name(collections: &Collections, known: f64, prefix: &str, draw: &mut Draw) -> String {
    let names = collections.names();
    if let Some(name) = draw.pick(&names).filter(|_| draw.chance(known)) {
        return (*name).clone();
    }
    let longest = "x".repeat(MAX_NAME_BYTES.saturating_sub(prefix.len()));
    let too_long = format!("{longest}x");
    let ends = ["a", "b", "Z_.9", "a", "b", &longest, &too_long, "ü"];
    format!("{prefix}{}", draw.pick(&ends).copied().unwrap_or_default())
}

/// A name for `CreateCollection` or `DeleteCollection`.
pub fn name_or_fixed(collections: &Collections, known: f64, prefix: &str, draw: &mut Draw) -> String {
    match draw.pick(&FIXED).filter(|_| draw.chance(0.1)) {
        Some(fixed) => (*fixed).to_owned(),
        None => name(collections, known, prefix, draw),
    }
}

/// A body for a service on a collection that holds `documents`; `null` for none.
pub fn body(service: &str, documents: &[&Document], draw: &mut Draw) -> Value {
    let known = draw.pick(documents).filter(|_| draw.chance(0.9)).copied().cloned();
    let id = known.as_ref().map_or(json!(ABSENT), |known| known["_id"].clone());
    // One document in eight is named as clients of the original do.
    let is_original = id.as_str().is_some_and(|id| id.ends_with(['e', 'f']));
    let id_name = if is_original && service != "AddDocument" { "UUID" } else { "_id" };
    match service {
        "AddDocument" | "UpdateDocument" => {
            let has_id = draw.chance(if service == "AddDocument" { 0.03 } else { 0.95 });
            let mut new = document(draw);
            if has_id {
                new.insert(id_name.into(), id);
            }
            Value::Object(new)
        }
        "ReadDocument" if draw.chance(0.3) => id,
        // Were it all by ranges, little would stay.
        "DeleteDocument" if draw.chance(0.5) => json!({id_name: id}),
        "ReadDocument" | "DeleteDocument" => {
            let mut selector = selector(known, draw);
            if let Some(fields) = selector.as_object_mut().filter(|_| is_original) {
                fields.insert("UUID".into(), id);
            }
            selector
        }
        "ReadCollection" => page(&id, draw),
        _ => Value::Null,
    }
}

fn document(draw: &mut Draw) -> Document {
    if draw.chance(0.03) {
        // `{"n":""}` has eight bytes.
        let length = MAX_DOCUMENT_BYTES - 8 + draw.below(2) as usize;
        return Map::from_iter([("n".to_owned(), json!("x".repeat(length)))]);
    }
    let mut fields = Map::new();
    for name in FIELDS {
        if draw.chance(0.5) {
            fields.insert(name.into(), value(draw));
        }
    }
    fields
}

/// What documents hold, and what ranges end at.
fn value(draw: &mut Draw) -> Value {
    let neighbour = (1_i64 << 53) + draw.below(2) as i64;
    let values = [
        json!(0),
        json!(1),
        json!(2),
        json!(1.0),
        json!(1.5),
        json!(-7),
        json!(neighbour),
        json!("a"),
        json!("b"),
        json!("größe"),
        json!(null),
        json!(true),
        json!([1, "a"]),
        json!({"a": 1}),
    ];
    draw.pick(&values).cloned().unwrap_or_default()
}

fn selector(known: Option<Document>, draw: &mut Draw) -> Value {
    let rare = [
        json!([]),
        json!({}),
        json!({"$all": true}),
        json!({"_id": "x"}),
        json!({"n": {"$near": 1}}),
        json!({"n": {"$gt": null}}),
    ];
    if let Some(rare) = draw.pick(&rare).filter(|_| draw.chance(0.06)) {
        return rare.clone();
    }
    let mut fields = known.unwrap_or_else(|| document(draw));
    fields.remove("_id");
    fields.remove("UUID");
    if draw.chance(0.4) {
        // One attribute less still means it.
        let spare = FIELDS.into_iter().find(|name| fields.len() > 1 && fields.contains_key(*name));
        if let Some(spare) = spare.filter(|_| draw.chance(0.5)) {
            fields.remove(spare);
        }
        return Value::Object(fields);
    }
    let held: Vec<&str> = FIELDS.into_iter().filter(|name| fields.contains_key(*name)).collect();
    let ranged = draw.pick(if held.is_empty() { &FIELDS } else { &held }).copied().unwrap_or_default();
    let own = fields.get(ranged).cloned();
    // The other fields have to be equal: with many of them nothing would be found.
    fields = fields.into_iter().filter(|_| draw.chance(0.2)).collect();
    let mut range = Map::new();
    for _ in 0..=draw.below(2) {
        let name = draw.pick(&RANGES).copied().unwrap_or_default();
        // Whether a range has its bound in it shows only where a document lies on it.
        let on_it = own.clone().filter(|_| draw.chance(0.6));
        let bound = on_it.unwrap_or_else(|| value(draw));
        let is_bound = bound.is_number() || bound.is_string();
        range.insert(name.into(), if is_bound { bound } else { json!(1) });
    }
    fields.insert(ranged.into(), Value::Object(range));
    Value::Object(fields)
}

fn page(id: &Value, draw: &mut Draw) -> Value {
    let ends = [0, 1, MAX_PAGE, MAX_PAGE + 1];
    let end = draw.pick(&ends).copied().filter(|_| draw.chance(0.15));
    let limit = end.unwrap_or_else(|| 1 + draw.below(5));
    match draw.below(4) {
        0 => Value::Null,
        1 => json!({"limit": limit}),
        2 => json!({"after": id}),
        _ => json!({"limit": limit, "after": id}),
    }
}
