//! The answer of a node that runs DuckDB.

use crate::cluster::Cluster;
use crate::column_store::settings::Settings;
use crate::column_store::store::Store;
use crate::http::account::Account;
use crate::http::body;
use crate::http::error::ApiError;
use crate::http::list::List;
use axum::body::Body;
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use columns::EngineError;
use columns::sql::{Cell, Column, Cut, Limits, Table};
use http::{HeaderMap, StatusCode, header};
use rt::time::{self, Elapsed};
use serde::{Deserialize, Serialize, Serializer};
use serde_json::Value;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Longest query in bytes.
const MAX_QUERY_BYTES: usize = 16 << 10;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Question {
    query: String,
}

#[derive(Serialize)]
struct Answer {
    columns: Vec<Value>,
    /// Where they go.
    rows: [(); 0],
    truncated: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    truncated_by: Option<&'static str>,
    is_partial: bool,
}

/// A row as JSON.
struct Row(Vec<Cell>);

impl Serialize for Row {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(cell))
    }
}

impl Row {
    /// What it takes, as it is or as JSON, in which a character may become six.
    fn bytes(&self) -> usize {
        let escaped = |byte: u8| if byte < b' ' || byte == b'"' || byte == b'\\' { 6_usize } else { 1 };
        let texts = self.0.iter().map(|cell| match cell {
            Cell::Text(text) => text.bytes().map(escaped).sum::<usize>(),
            _ => 0,
        });
        self.0.len() * size_of::<Cell>() + texts.sum::<usize>()
    }
}

fn cell(cell: &Cell) -> Value {
    match cell {
        Cell::Null => Value::Null,
        Cell::Bool(value) => (*value).into(),
        Cell::Int(number) => (*number).into(),
        Cell::UInt(number) => (*number).into(),
        Cell::Double(number) => (*number).into(),
        Cell::Text(text) => text.as_str().into(),
    }
}

fn to_json(table: Table, is_partial: bool, account: &Account) -> Result<Body, ApiError> {
    let column = |Column { name, kind }| serde_json::json!({ "name": name, "type": kind });
    let mut list = List::<Row>::within(&Answer {
        columns: table.columns.into_iter().map(column).collect(),
        rows: [],
        truncated: table.cut.is_some(),
        truncated_by: table.cut.map(|cut| match cut {
            Cut::Rows => "rows",
            Cut::Bytes => "bytes",
        }),
        is_partial,
    })?;
    list.extend(table.rows.into_iter().map(Row).collect())?;
    list.into_body(account, Row::bytes)
}

/// The query: the body as it is, or a field of a JSON object.
fn question(headers: &HeaderMap, bytes: &[u8]) -> Result<String, ApiError> {
    let value = headers.get(header::CONTENT_TYPE).map(|value| value.to_str().unwrap_or("unreadable"));
    let essence = value.unwrap_or_default().split(';').next().unwrap_or_default().trim();
    let essence = essence.to_ascii_lowercase();
    let query = match essence.as_str() {
        "application/json" => body::parse::<Question>(&HeaderMap::new(), bytes)?.query,
        "" | "text/plain" | "application/sql" | "application/x-www-form-urlencoded" => {
            let text = std::str::from_utf8(bytes);
            text.map_err(|_| ApiError::invalid("invalid-query", "the query is not UTF-8"))?.to_owned()
        }
        _ => {
            let detail = format!("content type {essence:?} is not understood here; send text/plain or JSON");
            let title = "Content type not understood";
            return Err(ApiError::app(StatusCode::UNSUPPORTED_MEDIA_TYPE, "content-type", title, detail));
        }
    };
    if query.len() > MAX_QUERY_BYTES {
        let detail = format!("the query has {} bytes; allowed are {MAX_QUERY_BYTES}", query.len());
        return Err(ApiError::invalid("invalid-query", detail));
    }
    Ok(query)
}

fn problem(error: EngineError) -> ApiError {
    use StatusCode as S;
    let (status, code, title) = match &error {
        EngineError::Refused(_) => (S::BAD_REQUEST, "sql-refused", "Query wrong or not allowed"),
        EngineError::Limit(_) => (S::UNPROCESSABLE_ENTITY, "sql-timeout", "Query takes too long"),
        EngineError::Memory(_) => (S::UNPROCESSABLE_ENTITY, "sql-memory", "Query takes too much memory"),
        EngineError::Store(_) | EngineError::Gap { .. } => {
            (S::SERVICE_UNAVAILABLE, "engine", "DuckDB is not there")
        }
    };
    ApiError::app(status, code, title, error.to_string())
}

/// Stops a query when it is dropped, as it is with a request whose client has gone.
struct Stopper(Arc<AtomicBool>);

impl Drop for Stopper {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Brings DuckDB up to date, and asks it.
pub async fn answer(cluster: &Cluster, store: &Store, request: Request) -> Result<Response, ApiError> {
    let account = request.extensions().get::<Account>().cloned().ok_or(ApiError::Internal)?;
    let (headers, bytes) = body::take(cluster, request).await?;
    let text = question(&headers, &bytes)?;
    let settings = Settings::of(cluster);
    let limits = Limits { rows: settings.sql_rows, timeout_ms: settings.sql_timeout_ms };
    // One after the other: a long query holds up the others, and for no longer than it may take itself.
    let patience = limits.backstop() + settings.deadline();
    let turn = match time::timeout(patience, store.turn.clone().lock_owned()).await {
        Ok(turn) => turn,
        Err(Elapsed) => {
            let detail = "other queries are under way; try again in a moment";
            return Err(ApiError::app(StatusCode::SERVICE_UNAVAILABLE, "busy", "Overloaded", detail));
        }
    };
    let is_partial = !store.catch_up_all(cluster, settings.deadline()).await;
    let stop = Arc::new(AtomicBool::new(false));
    let _stopper = Stopper(stop.clone());
    let asked = store.call(move |remote| {
        // Until DuckDB has stopped, the next query could not catch up.
        let _turn = turn;
        remote.ask_until(&text, limits, &stop)
    });
    let table = asked.await.map_err(problem)?;
    let json = to_json(table, is_partial, &account)?;
    Ok(([(header::CONTENT_TYPE, "application/json")], json).into_response())
}
