//! RaftMetrics over HTTP.

use super::APP;
use super::command::{Command, MAX_HELD_BYTES, MAX_NAME_BYTES, MAX_SERIES, Reply};
use super::query::{Inexact, MAX_PAGE, Page, Query, Summary};
use axum::body::Body;
use axum::extract::{Path, Query as UrlQuery, State};
use axum::response::Response;
use axum::routing::get;
use axum::{Json, Router};
use client::APPLIED_INDEX;
use client::raftmetrics::{Aggregate, Record, Recorded, Values};
use http::{HeaderMap, HeaderName, HeaderValue, header};
use platform::cluster::Cluster;
use platform::http::error::ApiError;
use platform::http::idempotency::key_of;
use platform::http::timestamp::rfc3339;
use platform::http::{body, text};
use platform::profile::ListenerProfile;
use replica::frame::Consistency;
use serde::{Deserialize, Serialize};

/// What is read of a metric in the system's own profile, whose clients send more. The last ones mean something to
/// MetricStream: they are refused, and not dropped in silence.
const KNOWN: [&str; 5] = ["metric_name", "value", "tags", "type", "timestamp"];
/// What an aggregate takes as JSON, as a rule.
const ANSWER_BYTES: usize = 320;

static APPLIED: HeaderName = HeaderName::from_static(APPLIED_INDEX);

/// `GET /metrics/{name}` and its `/aggregate`. `POST /metrics` is shared: [`crate::metrics_path`].
pub fn routes() -> Router<Cluster> {
    Router::new().route("/metrics/{name}", get(values)).route("/metrics/{name}/aggregate", get(aggregate))
}

/// `POST /metrics` with one metric.
///
/// # Errors
/// [`ApiError`].
pub async fn record(cluster: &Cluster, headers: &HeaderMap, body: &[u8]) -> Result<Json<Recorded>, ApiError> {
    let parsed = if cluster.options().profile == ListenerProfile::RaftMetrics {
        body::parse_known(headers, body, &KNOWN)
    } else {
        body::parse(headers, body)
    };
    let Record { metric_name, value } = parsed?;
    text::check("invalid-name", "metric_name", &metric_name, MAX_NAME_BYTES)?;
    text::check_addressable("invalid-name", "metric_name", &metric_name)?;
    if !value.is_finite() {
        return Err(ApiError::invalid("invalid-value", "`value` must be a finite number"));
    }
    let group = cluster.group_of(&metric_name)?;
    // -0 and 0 are one number to users, and one pattern of bits to replicas.
    let value = if value == 0.0 { 0.0 } else { value };
    let command = Command::Record { name: metric_name, value };
    match cluster.command(&APP, group, key_of(headers)?, &command).await? {
        Reply::Recorded(_) => {
            let message = format!("Metric recorded on worker {}", cluster.home_worker(group));
            Ok(Json(Recorded { success: true, message }))
        }
        Reply::TooManySeries => {
            Err(ApiError::TooManySeries { series: MAX_SERIES, mib: MAX_HELD_BYTES >> 20 })
        }
        Reply::Invalid => Err(ApiError::Internal),
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ReadOptions {
    #[serde(default)]
    consistency: Consistency,
    after: Option<u64>,
    limit: Option<u64>,
    #[serde(default)]
    raw: bool,
}

type Options = Result<UrlQuery<ReadOptions>, axum::extract::rejection::QueryRejection>;
type Name = Result<Path<String>, axum::extract::rejection::PathRejection>;

fn options(options: Options) -> Result<ReadOptions, ApiError> {
    let UrlQuery(options) = options.map_err(|error| {
        let allowed = "allowed are consistency=linearizable|stale, after=N, limit=N, raw=true|false";
        ApiError::invalid("invalid-query", format!("{}; {allowed}", error.body_text()))
    })?;
    if options.limit.is_some_and(|limit| !(1..=MAX_PAGE).contains(&limit)) {
        return Err(ApiError::invalid("invalid-query", format!("`limit` must lie in 1..={MAX_PAGE}")));
    }
    Ok(options)
}

fn name(name: Name) -> Result<String, ApiError> {
    let Path(name) = name.map_err(|error| ApiError::invalid("invalid-name", error.body_text()))?;
    text::check("invalid-name", "metric_name", &name, MAX_NAME_BYTES)?;
    Ok(name)
}

/// `GET /metrics/{name}`.
async fn values(State(cluster): State<Cluster>, path: Name, query: Options) -> Result<Response, ApiError> {
    let (metric_name, options) = (name(path)?, options(query)?);
    let group = cluster.group_of(&metric_name)?;
    let (after, limit) = (options.after.unwrap_or(0), options.limit.unwrap_or(MAX_PAGE));
    let query = Query::Values { name: metric_name.clone(), after, limit };
    let (page, applied): (Option<Page>, u64) =
        cluster.query(&APP, group, &query, options.consistency).await?;
    let page = page.ok_or_else(|| ApiError::UnknownMetric(metric_name.clone()))?;
    let end = after + page.values.len() as u64;
    let values = Values {
        metric_name,
        next_after: (!page.values.is_empty() && end < page.count).then_some(end),
        values: page.values,
        timestamp: rfc3339(page.last_ms),
    };
    answer(&values, applied)
}

/// `GET /metrics/{name}/aggregate`.
async fn aggregate(State(cluster): State<Cluster>, path: Name, query: Options) -> Result<Response, ApiError> {
    let (metric_name, options) = (name(path)?, options(query)?);
    let group = cluster.group_of(&metric_name)?;
    let query = Query::Aggregate { name: metric_name.clone() };
    let ((summary, Inexact(is_inexact)), applied): ((Option<Summary>, Inexact), u64) =
        cluster.query(&APP, group, &query, options.consistency).await?;
    let summary = summary.ok_or_else(|| ApiError::UnknownMetric(metric_name.clone()))?;
    let mean = summary.sum / summary.count as f64;
    let mean = if options.raw { mean } else { round_to_cents(mean) };
    let [p50, p95, p99] = summary.quantiles;
    let aggregate = Aggregate {
        metric_name,
        count: summary.count,
        sum: Some(summary.sum).filter(|sum| sum.is_finite()),
        mean: Some(mean).filter(|mean| mean.is_finite()),
        min: summary.min,
        max: summary.max,
        p50,
        p95,
        p99,
        timestamp: rfc3339(summary.last_ms),
    };
    answer(&aggregate, applied).map(|response| with_caveat(response, is_inexact))
}

/// Says so if quantiles of an answer may be too high.
pub(crate) fn with_caveat(mut response: Response, is_inexact: bool) -> Response {
    if is_inexact {
        response.headers_mut().insert("x-quantiles", HeaderValue::from_static("upper-bounds"));
    }
    response
}

/// What was read at that index. With [`Json`] it would be copied as it grows, and the header's name parsed each time.
fn answer(read: &impl Serialize, applied: u64) -> Result<Response, ApiError> {
    let mut bytes: Vec<u8> = Vec::with_capacity(ANSWER_BYTES);
    serde_json::to_writer(&mut bytes, read).map_err(|_| ApiError::Internal)?;
    let mut response = Response::new(Body::from(bytes));
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response.headers_mut().insert(&APPLIED, HeaderValue::from(applied));
    Ok(response)
}

/// Two places, as RaftMetrics shows its mean; numbers too large to have places stay as they are.
fn round_to_cents(mean: f64) -> f64 {
    let scaled = mean * 100.0;
    if scaled.is_finite() { scaled.round() / 100.0 } else { mean }
}
