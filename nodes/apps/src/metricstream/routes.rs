//! MetricStream's part of `/metrics`: batches in, statistics out.

use super::APP;
use super::command::{Counts, MAX_HELD_BYTES, MAX_SERIES};
use super::front::Front;
use super::ingest::{Sorted, sort};
use super::query::Query;
use super::queue;
use super::send::{PartEnd, Refused, send};
use super::settings::Settings;
use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use client::metricstream::{BatchAnswer, Stats};
use client::{APPLIED_INDEX, Problem};
use futures::future::join_all;
use http::{HeaderMap, StatusCode};
use platform::cluster::Cluster;
use platform::http::error::ApiError;
use platform::http::idempotency::key_of;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::registry::Registry;
use replica::frame::Consistency;
use replica::{GroupId, WriteError};

/// `POST /metrics` with a batch.
///
/// # Errors
/// [`ApiError`]; with `"outcome":"unknown"` if a part of the batch may be stored.
pub async fn batch(
    cluster: &Cluster,
    headers: &HeaderMap,
    body: &[u8],
) -> Result<Json<BatchAnswer>, ApiError> {
    let key = key_of(headers)?;
    let partitions = cluster.spread()?;
    let mut sorted = sort(body, partitions)?;
    if sorted.groups().next().is_none() {
        Front::of(cluster).count_invalid(sorted.rejected);
        return Err(nothing_accepted(&sorted));
    }
    let ends = send(cluster, &sorted, key, partitions).await;
    answer(&mut sorted, ends)
}

fn is_unknown(error: &ApiError) -> bool {
    *error == ApiError::Write(WriteError::Unknown)
}

/// Notes what a group refused, and why.
fn reject(sorted: &mut Sorted<'_>, group: GroupId, refused: &Refused) {
    for point in &refused.series {
        let (most, mib) = (MAX_SERIES, MAX_HELD_BYTES >> 20);
        let text = format!(
            "its partition holds {most} series, {mib} MiB of them, or all that its nodes have memory for, and takes no \
             new ones"
        );
        if let Some(metric) = sorted.metric(group, *point) {
            sorted.reject(metric, text);
        }
    }
    let (from_ms, to_ms) = refused.allowed.unwrap_or_default();
    for point in &refused.times {
        let at_ms = sorted.time(group, *point).unwrap_or(0);
        let what = if at_ms > to_ms { "lies too far in the future" } else { "is older than what is kept" };
        let text = format!(
            "`timestamp` {at_ms} {what}; allowed are {from_ms} to {to_ms}, milliseconds since the Unix epoch"
        );
        if let Some(metric) = sorted.metric(group, *point) {
            sorted.reject(metric, text);
        }
    }
}

fn nothing_accepted(sorted: &Sorted<'_>) -> ApiError {
    let detail = format!("none of the {} metrics can be stored", sorted.count);
    let error = ApiError::app(StatusCode::UNPROCESSABLE_ENTITY, "invalid-batch", "Invalid batch", detail);
    with_counts(error, sorted, 0)
}

/// What all parts together come to.
fn answer(sorted: &mut Sorted<'_>, ends: Vec<PartEnd>) -> Result<Json<BatchAnswer>, ApiError> {
    let (mut accepted, mut unknown, mut missing) = (0, 0, 0);
    let mut first_error = None;
    for (group, end) in ends {
        let count = sorted.count_of(group);
        match end {
            Ok(refused) => {
                accepted += count - refused.count().min(count);
                reject(sorted, group, &refused);
            }
            Err(error) => {
                if is_unknown(&error) {
                    unknown += count;
                } else {
                    missing += count;
                }
                // The one that says that nobody knows says the most.
                if first_error.is_none() || is_unknown(&error) {
                    first_error = Some(error);
                }
            }
        }
    }
    sorted.errors.sort_by_key(|error| error.index);
    let Some(error) = first_error else {
        if accepted == 0 {
            return Err(nothing_accepted(sorted));
        }
        let errors = std::mem::take(&mut sorted.errors);
        return Ok(Json(BatchAnswer {
            success: true,
            accepted,
            rejected: sorted.rejected,
            errors,
            metrics_processed: accepted,
        }));
    };
    if accepted == 0 && !is_unknown(&error) {
        return Err(with_counts(error, sorted, 0));
    }
    let detail = format!(
        "{accepted} metrics are stored, of {unknown} nobody knows, {missing} are not stored ({error}); \
         send the same batch again with the same `Idempotency-Key`, if it had one: then nothing is counted twice"
    );
    let status = StatusCode::GATEWAY_TIMEOUT.as_u16();
    let problem = Problem::new(status, "outcome-unknown", "Outcome unknown", detail).with_unknown_outcome();
    let error = with_counts(ApiError::App(Box::new(problem)), sorted, accepted);
    Err(error.with("unknown", unknown).with("not_stored", missing))
}

fn with_counts(error: ApiError, sorted: &Sorted<'_>, accepted: u64) -> ApiError {
    if let ApiError::TooManyRequests { .. } = error {
        return error;
    }
    let errors = serde_json::to_value(&sorted.errors).unwrap_or_default();
    error.with("accepted", accepted).with("rejected", sorted.rejected).with("errors", errors)
}

/// The counts of all partitions together, and the highest log index that they have seen.
async fn gather(cluster: &Cluster, consistency: Consistency) -> Result<(Counts, u64), ApiError> {
    let asked = cluster
        .partitions()
        .into_iter()
        .map(|group| async move { cluster.query::<Counts>(&APP, group, &Query::Counts, consistency).await });
    let (mut all, mut applied) = (Counts::default(), 0);
    let answers = join_all(asked).await;
    if answers.is_empty() {
        return Err(ApiError::NotReady);
    }
    for answer in answers {
        let (counts, index) = answer?;
        all.add(&counts);
        applied = applied.max(index);
    }
    Ok((all, applied))
}

fn stats_of(counts: &Counts) -> Stats {
    Stats {
        metrics_received: counts.received,
        batches_processed: counts.batches,
        validation_errors: counts.invalid,
        rate_limited_requests: counts.limited,
    }
}

/// `GET /stats`.
///
/// # Errors
/// [`ApiError`] if a partition has no answer: a part of the counts would look like all of them.
pub async fn stats(State(cluster): State<Cluster>) -> Result<Response, ApiError> {
    Front::of(&cluster).flush(&cluster).await?;
    let (counts, applied) = gather(&cluster, Consistency::Linearizable).await?;
    Ok(([(APPLIED_INDEX, applied.to_string())], Json(stats_of(&counts))).into_response())
}

/// Adds the counts to a scrape; left out while a partition has no answer.
pub async fn measure(cluster: &Cluster, registry: &mut Registry) {
    // Settings that make no sense have kept the node from starting.
    if let Ok(Settings { queue_in, queue_out, .. }) = Settings::of(cluster) {
        queue::measure(cluster, (queue_in.as_ref(), queue_out.as_ref()), registry);
    }
    let Ok((counts, _)) = gather(cluster, Consistency::Stale).await else { return };
    let stats = stats_of(&counts);
    let all = [
        ("metricstream_metrics_received", "Metrics accepted by the cluster", stats.metrics_received),
        ("metricstream_batches_processed", "Batches accepted by the cluster", stats.batches_processed),
        ("metricstream_validation_errors", "Metrics and bodies rejected", stats.validation_errors),
        ("metricstream_rate_limited_requests", "Requests answered with 429", stats.rate_limited_requests),
    ];
    for (name, help, value) in all {
        registry.register(name, help, ConstCounter::new(value));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mistakes_are_in_the_order_of_the_metrics_whoever_finds_them() {
        let body = br#"{"metrics":[{"name":"a","value":1,"timestamp":5},{"name":"","value":1}]}"#;
        let mut sorted = sort(body, 1).unwrap();
        let refused = Refused { times: vec![0], allowed: Some((10, 20)), ..Refused::default() };
        let problem = answer(&mut sorted, vec![(1, Ok(refused))]).unwrap_err().to_problem();
        let errors = problem.extra["errors"].as_array().unwrap();
        assert!(errors.iter().map(|error| &error["index"]).eq([0, 1]), "{errors:?}");
    }
}
