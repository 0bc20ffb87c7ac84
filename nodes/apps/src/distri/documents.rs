//! The services on documents.

use super::command::{self, Command, MAX_DOCUMENT_BYTES, Refused, Reply};
use super::query::{Document, Found, Query};
use super::selector::Selector;
use super::services::{ask, name_of, no_document, parse, refusal, unknown_service, write};
use client::distri::hex;
use http::StatusCode;
use platform::cluster::Cluster;
use platform::http::error::ApiError;
use platform::http::json::Object;
use replica::WriteError;
use replica::format::BUDGETS;
use serde_json::{Map, Value, json};

/// Documents that a read or a page gives at most.
const MAX_PAGE: u64 = 1_000;
/// Documents on a page, if nobody says how many.
const DEFAULT_PAGE: u64 = 100;

/// JSON that is read at most: the longest document with every letter escaped has less. A frame may be much longer, and
/// what it becomes a hundred times as long.
const MAX_JSON_BYTES: usize = 8 * MAX_DOCUMENT_BYTES;

/// What `ReadCollection` is asked for.
struct Page {
    after: Option<String>,
    limit: u64,
    /// Documents that have these attributes; all, if there are none.
    having: Map<String, Value>,
}

impl Page {
    fn parse(data: &[u8]) -> Result<Self, ApiError> {
        let mut having = if data.is_empty() { Map::new() } else { object(data)? };
        let mut take = |name: &str| having.remove(name).filter(|value| !value.is_null());
        let limit = take("limit").map_or(Some(DEFAULT_PAGE), |limit| limit.as_u64());
        let after = take("after").map(|id| id.as_str().filter(|id| command::is_id(id)).map(str::to_owned));
        match (limit.filter(|limit| (1..=MAX_PAGE).contains(limit)), after) {
            (Some(limit), None) => Ok(Page { after: None, limit, having }),
            (Some(limit), Some(Some(after))) => Ok(Page { after: Some(after), limit, having }),
            _ => Err(invalid(format!("`limit` is 1 to {MAX_PAGE}, `after` a UUID in lower case"))),
        }
    }
}

/// A UUID of version 4. With an idempotency key it follows from that, so that a retry is the same command.
fn draw_id(key: Option<&str>) -> String {
    let mut bytes = [0; 16];
    match key {
        Some(key) => bytes = xxhash_rust::xxh3::xxh3_128(key.as_bytes()).to_be_bytes(),
        None => rt::random::fill(&mut bytes),
    }
    bytes[6] = bytes[6] & 0x0f | 0x40;
    bytes[8] = bytes[8] & 0x3f | 0x80;
    let mut id = hex::encode(&bytes);
    [8, 13, 18, 23].into_iter().for_each(|place| id.insert(place, '-'));
    id
}

/// A document's JSON, as it is stored.
fn body_of(mut fields: Map<String, Value>) -> Result<String, ApiError> {
    // A document that was read and is written back has its id under both names.
    if fields.remove("_id").is_some_and(|id| fields.get("UUID") == Some(&id)) {
        fields.remove("UUID");
    }
    let body = Value::Object(fields).to_string();
    let text = format!("a document has at most {MAX_DOCUMENT_BYTES} bytes");
    if body.len() > MAX_DOCUMENT_BYTES { Err(ApiError::invalid("invalid-value", text)) } else { Ok(body) }
}

fn shown((id, body): Document) -> Value {
    let mut fields: Map<String, Value> = serde_json::from_str(&body).unwrap_or_default();
    // Where clients of the original look for the id. An attribute of that name stays as it is.
    fields.entry("UUID").or_insert_with(|| id.as_str().into());
    fields.insert("_id".into(), id.into());
    Value::Object(fields)
}

fn bytes(value: &Value) -> Vec<u8> {
    value.to_string().into_bytes()
}

/// The object that the data must be.
fn object(data: &[u8]) -> Result<Map<String, Value>, ApiError> {
    if data.len() > MAX_JSON_BYTES {
        return Err(ApiError::TooLarge { limit_bytes: MAX_JSON_BYTES });
    }
    parse(data).map(|Object(fields)| fields)
}

fn invalid(text: String) -> ApiError {
    ApiError::invalid("invalid-value", text)
}

/// The field `name`, if it has the form of an id.
fn id_in(fields: &Map<String, Value>, name: &str) -> Option<String> {
    fields.get(name)?.as_str().filter(|id| command::is_id(id)).map(str::to_owned)
}

/// Clients of the original say `UUID` where it is `_id` here. The document whose id these fields give under
/// that name; where there is none, `UUID` is an attribute like any other.
async fn named(
    cluster: &Cluster,
    collection: &str,
    fields: &Map<String, Value>,
) -> Result<Option<Document>, ApiError> {
    let Some(id) = id_in(fields, "UUID") else { return Ok(None) };
    let found: Found = ask(cluster, &Query::Document { collection: collection.into(), id }).await?;
    Ok(found.documents.into_iter().next())
}

/// What a selector finds, if its `UUID` is the id of a document: that one, if it has the other attributes.
async fn selected_by_uuid(
    cluster: &Cluster,
    collection: &str,
    fields: &Map<String, Value>,
) -> Result<Option<Vec<Value>>, ApiError> {
    let Some((id, body)) = named(cluster, collection, fields).await? else { return Ok(None) };
    let selector = Selector::parse(selector_of(fields.clone())?.as_bytes()).map_err(invalid)?;
    let mut attributes: Map<String, Value> = serde_json::from_str(&body).unwrap_or_default();
    attributes.insert("UUID".into(), id.as_str().into());
    let is_meant = selector.matches(&id, &attributes.into());
    Ok(Some(if is_meant { vec![shown((id, body))] } else { Vec::new() }))
}

/// A selector as the log has it.
fn selector_of(fields: Map<String, Value>) -> Result<String, ApiError> {
    let text = Value::Object(fields).to_string();
    match Selector::parse(text.as_bytes()).map_err(invalid)? {
        selector if selector.is_empty() => {
            let text =
                "`{}` names no attribute, and so means no document: `{\"$all\":true}` means all of them";
            Err(invalid(text.into()))
        }
        _ => Ok(text),
    }
}

/// Carries out a service on `collection`.
///
/// # Errors
/// [`ApiError`].
pub(super) async fn documents(
    cluster: &Cluster,
    name: &str,
    collection: String,
    key: Option<String>,
    data: &[u8],
) -> Result<Vec<u8>, ApiError> {
    let collection = name_of(collection.as_bytes())?;
    match name {
        "AddDocument" => {
            let fields = object(data)?;
            if fields.contains_key("_id") {
                return Err(invalid("`_id` is given by the cluster".into()));
            }
            let id = draw_id(key.as_deref());
            let command = Command::Add { collection, id: id.clone(), body: body_of(fields)? };
            write(cluster, key, command).await.map(|_| id.into_bytes())
        }
        "UpdateDocument" => {
            let mut fields = object(data)?;
            let id = id_in(&fields, if fields.contains_key("_id") { "_id" } else { "UUID" });
            let id =
                id.ok_or_else(|| invalid("`_id`, or else `UUID`, must be the document's UUID".into()))?;
            fields.insert("_id".into(), id.as_str().into());
            let command = Command::Update { collection, id: id.clone(), body: body_of(fields)? };
            write(cluster, key, command).await.map(|_| id.into_bytes())
        }
        "DeleteDocument" => {
            delete(cluster, collection, key, data).await.map(|count| bytes(&json!({ "deleted": count })))
        }
        "ReadDocument" => read(cluster, collection, data).await,
        "ReadCollection" => {
            let Page { after, limit, having } = Page::parse(data)?;
            if let Some(mut documents) = selected_by_uuid(cluster, &collection, &having).await? {
                documents.retain(|document| document["_id"].as_str() > after.as_deref());
                return Ok(bytes(&json!({ "documents": documents, "next": null })));
            }
            let query = if having.is_empty() {
                Query::Page { collection, after, limit }
            } else {
                // Nodes of an older version do not know the question.
                cluster.check_format(BUDGETS).await?;
                Query::MatchingPage { collection, after, selector: selector_of(having)?, limit }
            };
            let found = found(cluster, query).await?;
            let next = found.documents.last().filter(|_| found.more).map(|(id, _)| id.clone());
            let documents: Vec<Value> = found.documents.into_iter().map(shown).collect();
            Ok(bytes(&json!({ "documents": documents, "next": next })))
        }
        _ => Err(unknown_service(name)),
    }
}

/// The selector of a delete. Here a `UUID` in the form of an id always is one: if it meant the attribute once its
/// document is gone, a delete that is repeated would take the copies of that document.
fn selector_to_delete(fields: Map<String, Value>) -> Result<String, ApiError> {
    match id_in(&fields, "UUID") {
        None => selector_of(fields),
        Some(id) if fields.len() == 1 => Ok(json!({ "_id": id }).to_string()),
        Some(_) => Err(invalid("`UUID` is a document's id here, and stands alone in a delete".into())),
    }
}

/// Deletes what the data select; gives how many documents that were.
async fn delete(
    cluster: &Cluster,
    collection: String,
    key: Option<String>,
    data: &[u8],
) -> Result<u64, ApiError> {
    let selector = selector_to_delete(object(data)?)?;
    let given = String::from_utf8_lossy(data).into_owned();
    let older = Command::Delete { collection: collection.clone(), selector: given };
    let reply = if Selector::parse(data).is_ok_and(|selector| selector.is_as_before()) {
        write(cluster, key, older).await?
    } else {
        // Nodes of an older version would delete less.
        cluster.check_format(BUDGETS).await?;
        match write(cluster, key.clone(), Command::DeleteMatching { collection, selector }).await {
            // A retry of what an older version took in: the log has it under the older command.
            Err(ApiError::Write(WriteError::KeyReused)) => write(cluster, key, older).await?,
            reply => reply?,
        }
    };
    match reply {
        Reply::Deleted(count) => Ok(count),
        _ => Err(ApiError::Internal),
    }
}

async fn found(cluster: &Cluster, query: Query) -> Result<Found, ApiError> {
    let found: Found = ask(cluster, &query).await?;
    if found.collection { Ok(found) } else { Err(refusal(&Refused::NoCollection)) }
}

/// A UUID gives its document; a selector gives a list.
async fn read(cluster: &Cluster, collection: String, data: &[u8]) -> Result<Vec<u8>, ApiError> {
    let id = std::str::from_utf8(data).ok().map(str::trim).filter(|id| command::is_id(id));
    if let Some(id) = id {
        let found = found(cluster, Query::Document { collection, id: id.into() }).await?;
        return found.documents.into_iter().next().map(|one| bytes(&shown(one))).ok_or_else(no_document);
    }
    let fields = object(data)?;
    if let Some(documents) = selected_by_uuid(cluster, &collection, &fields).await? {
        return Ok(bytes(&Value::Array(documents)));
    }
    let selector = selector_of(fields)?;
    let found = found(cluster, Query::Matching { collection, selector, limit: MAX_PAGE }).await?;
    if found.more {
        // A list has no place to say that it is cut.
        let text = format!(
            "more than {MAX_PAGE} documents, or 1 MiB of them, match: ReadCollection takes the same attributes, and gives \
             pages"
        );
        let status = StatusCode::UNPROCESSABLE_ENTITY;
        return Err(ApiError::app(status, "too-many-documents", "Too many documents", text));
    }
    Ok(bytes(&Value::Array(found.documents.into_iter().map(shown).collect())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_frames_are_refused_before_they_take_memory() {
        let lists = |count: usize| format!(r#"{{"a":[{}0]}}"#, "[],".repeat(count)).into_bytes();
        assert!(object(&lists(1_000)).is_ok());
        assert_eq!(object(&lists(1 << 20)), Err(ApiError::TooLarge { limit_bytes: MAX_JSON_BYTES }));
    }
}
