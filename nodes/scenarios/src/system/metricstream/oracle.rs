//! Documented questions to a quiet cluster: aggregates, steps and windows, tags and time spans, all types of metrics; a
//! key that was used for another batch; and what was refused because of the rate limit.
//!
//! The metrics are written here, under names of their own, so that the model of `conform` knows every right answer. Who
//! gets none, or does not know whether a write took effect, compares nothing.

use super::{Http, MetricStreamKnobs, points_of};
use crate::models::Asker as ModelAsker;
use crate::recovery::aftermath::PAUSE;
use crate::scenario::Knobs;
use bytes::Bytes;
use check::oracle::Compared;
use client::metricstream::{Batch, BatchAnswer, Metric, QueryAnswer, Stats, Value};
use client::{ApiRequest, CallError};
use conform::systems::metricstream::MetricStream;
use platform::partition::group_of;
use replica::format::CLOCKS;
use rt::time::{self, Instant};
use serde::de::DeserializeOwned;
use serde_json::json;
use std::time::Duration;

/// How long all questions may take together, and how long it may take until refused requests are counted, which is done
/// once a second.
const PATIENCE: Duration = Duration::from_secs(20);

/// Gauges lie within this time, and begin so long before the log's time: all of their windows are closed.
const SPAN_MS: u64 = 30_000;
const AGO_MS: u64 = 2 * SPAN_MS;
/// They begin with a whole step of this length.
const ALIGNED_MS: u64 = 10_000;

/// Gauges in a batch: a few, or enough for a block of their own with many in each pane of time.
const FEW: u64 = 24;
const MANY: u64 = 240;
const MOST: u64 = 1000;

/// The name of all metrics that are asked for: they lie in one partition, and so in one log.
const NAME: &str = "oracle";
/// Points on a page, where they are asked for as they came.
const PAGE: u64 = 100;
/// The log's time may go on by so much meanwhile. It runs faster where wrong clocks are put right.
const WHILE_MS: u64 = 600_000;

/// The key of two different batches.
const KEY: &str = "oracle";

/// How a run is asked.
#[derive(Clone, Copy, Debug)]
pub(super) struct Oracle {
    partitions: u32,
    /// Gauges in each of two batches.
    gauges: u64,
}

impl Oracle {
    /// `None` where the right answers are not known for certain: where points are soon forgotten, logs began with one
    /// machine's time, or what is read is a restored back-up.
    pub(super) fn of(knobs: &Knobs, own: &MetricStreamKnobs) -> Option<Self> {
        let is_sure =
            own.retention_s.is_none() && knobs.first_format() >= CLOCKS && knobs.cluster.restored == 0;
        // Blocks as large as usual are never full here.
        let gauges = own.block_points.map_or(FEW, |points| points.clamp(MANY, MOST));
        is_sure.then(|| Oracle { partitions: knobs.partitions(), gauges })
    }

    /// Asks, and gives the answers beside the right ones.
    pub(super) async fn ask(self, http: Http) -> Option<Vec<Compared>> {
        let asker = Asker { http, until: Instant::now() + PATIENCE };
        let mut compared = asker.ask_for_metrics(self.gauges).await.unwrap_or_default();
        rt::sometimes!(!compared.is_empty(), "metricstream: documented answers were compared");
        compared.extend(asker.use_a_key_twice(self.partitions).await);
        compared.extend(asker.ask_for_refusals().await);
        Some(compared)
    }
}

fn metric(part: &str, kind: &str, timestamp: Option<u64>, value: Value) -> Metric {
    let tags = [("part".to_owned(), part.to_owned())].into();
    Metric { name: NAME.into(), value, kind: Some(kind.into()), tags, timestamp }
}

/// The time of the gauge at that place among `count`.
fn time_of(begin_ms: u64, place: u64, count: u64) -> u64 {
    begin_ms + place * SPAN_MS / count
}

/// Four series of gauges. They do not come in the order of their times, of which no two are the same.
fn gauges(begin_ms: u64, count: u64) -> Vec<Metric> {
    let gauge = |number: u64| {
        // A prime beyond any count: every place comes once.
        let place = number * 7919 % count;
        let value = Value::Number((place * 31 % 101) as f64);
        let mut gauge = metric("gauges", "gauge", Some(time_of(begin_ms, place, count)), value);
        let is_even = |number: u64| number.is_multiple_of(2);
        let tags = [
            ("box", if is_even(place) { "a" } else { "b" }),
            ("zone", if is_even(place / 2) { "x" } else { "y" }),
        ];
        gauge.tags.extend(tags.map(|(name, value)| (name.to_owned(), value.to_owned())));
        gauge
    };
    (0..count).map(gauge).collect()
}

/// One metric of each type with the same tags, and a set whose members change.
fn others(begin_ms: u64) -> Vec<Metric> {
    let kinds = (1u32..).zip(["counter", "gauge", "histogram", "summary"]);
    let kinds = kinds.map(|(number, kind)| {
        metric("kinds", kind, Some(begin_ms + u64::from(number)), Value::Number(f64::from(number)))
    });
    let members = [(1, "red"), (2, "green"), (3, "blue"), (11, "blue"), (12, "white")];
    let members = members.map(|(second, member)| {
        metric("sets", "set", Some(begin_ms + second * 1000), Value::Text(member.into()))
    });
    kinds.chain(members).collect()
}

/// What is asked for, as operations with their parameters. Every list of series with one of these tags has some
/// without the others.
fn questions(begin_ms: u64, count: u64) -> Vec<(&'static str, serde_json::Value)> {
    let part = |part: &str| json!({ "part": part });
    let (gauges, one) = (part("gauges"), json!({ "part": "gauges", "box": "a", "zone": "x" }));
    // Begins and ends with a gauge, and cuts through steps.
    let (from, to) = (time_of(begin_ms, count / 7, count), time_of(begin_ms, count * 4 / 5, count));
    let questions = [
        ("GET /query", json!({ "tag.NAME": one, "limit": PAGE, "from": from, "to": to })),
        ("GET /query", json!({ "tag.NAME": part("kinds"), "limit": PAGE })),
        ("GET /query", json!({ "tag.NAME": part("sets"), "limit": PAGE })),
        ("GET /query", json!({ "tag.NAME": gauges, "agg": "last" })),
        ("GET /query", json!({ "tag.NAME": gauges, "agg": "first", "by": "zone" })),
        ("GET /query", json!({ "tag.NAME": one, "agg": "sum" })),
        ("GET /query", json!({ "tag.NAME": part("kinds"), "agg": "sum" })),
        ("GET /query", json!({ "tag.NAME": part("sets"), "agg": "unique" })),
        ("GET /query", json!({ "tag.NAME": gauges, "agg": "max", "from": from, "to": to })),
        (
            "GET /query",
            json!({ "tag.NAME": gauges, "agg": "count", "step": "10s", "by": "", "from": from, "to": to }),
        ),
        (
            "GET /query",
            json!({ "tag.NAME": gauges, "agg": "min", "step": "5s", "by": "box", "from": from, "to": to }),
        ),
        ("GET /query", json!({ "tag.NAME": gauges, "agg": "avg", "step": "20s" })),
        ("GET /query", json!({ "tag.NAME": one, "agg": "rate", "step": "10s" })),
        ("GET /rollups", json!({ "tag.NAME": gauges, "window": "30s", "slide": "10s" })),
        ("GET /rollups", json!({ "tag.NAME": gauges, "window": "20s", "slide": "20s", "by": "box" })),
        ("GET /rollups", json!({ "tag.NAME": part("sets"), "window": "20s", "slide": "10s" })),
        // Is not over yet.
        ("GET /rollups", json!({ "tag.NAME": part("clock"), "window": "86400s", "slide": "86400s" })),
        ("GET /series", json!({ "tag.NAME": gauges })),
        ("GET /series", json!({ "tag.NAME": part("kinds") })),
    ];
    questions.into_iter().map(|(operation, values)| (operation, named(values))).collect()
}

/// With the name of all metrics here.
fn named(mut values: serde_json::Value) -> serde_json::Value {
    values["name"] = json!(NAME);
    values
}

struct Asker {
    http: Http,
    /// When it stops asking.
    until: Instant,
}

impl Asker {
    async fn get<T: DeserializeOwned>(&self, path: &str) -> Option<T> {
        while Instant::now() < self.until {
            match self.http.get(path).await {
                Ok(answer) => return Some(answer),
                Err(_) => time::sleep(PAUSE).await,
            }
        }
        None
    }

    /// Posts a batch until it is answered, or refused for what it is, which gives the status. `None` if nobody knows
    /// what became of it.
    async fn post(&self, metrics: &[Metric], key: Option<&str>) -> Option<Result<BatchAnswer, u16>> {
        // Numbers and texts: there is nothing that JSON does not know.
        let body = serde_json::to_vec(&Batch { metrics: metrics.to_vec() }).unwrap_or_default();
        let request = ApiRequest::post("/metrics", Bytes::from(body), key);
        while Instant::now() < self.until {
            match self.http.post_once(&request).await {
                Ok(answer) => return Some(Ok(answer)),
                Err(CallError::Rejected { status, .. }) if (400..500).contains(&status) && status != 429 => {
                    return Some(Err(status));
                }
                Err(CallError::Unknown(_)) if key.is_none() => return None,
                Err(_) => time::sleep(PAUSE).await,
            }
        }
        None
    }

    /// Writes a metric that does not tell its time, and gives the one it got: the log's.
    async fn log_ms(&self) -> Option<u64> {
        self.post(&[metric("begin", "gauge", None, Value::Number(1.0))], None).await?.ok()?;
        let stamped: QueryAnswer = self.get(&format!("/query?name={NAME}&tag.part=begin")).await?;
        stamped.series.iter().flat_map(|series| &series.points).map(|(at_ms, _)| *at_ms).max()
    }

    async fn ask_for_metrics(&self, each: u64) -> Option<Vec<Compared>> {
        let log_ms = self.log_ms().await?;
        let begin_ms = (log_ms - log_ms % ALIGNED_MS).checked_sub(AGO_MS)?;
        let model = MetricStream::that_forgets_nothing(NAME);
        let mut asker = ModelAsker::new(self.http.api.clone(), model, self.until, log_ms);
        // Where something is missing, what was compared until then counts.
        let _ = ask_a_model(&mut asker, begin_ms, 2 * each).await;
        (self.log_ms().await? < log_ms + WHILE_MS).then(|| asker.compared())
    }

    /// Another batch under a key that was used is refused before any of it is stored. Both batches are the same to the
    /// key's own partition; what is new in the second one is for another partition.
    async fn use_a_key_twice(&self, partitions: u32) -> Option<Compared> {
        let (of_key, others): (Vec<String>, Vec<String>) = (0..100)
            .map(|number| format!("{NAME}-{number}"))
            .partition(|name| group_of(name, partitions) == group_of(KEY, partitions));
        let named = |name: &String| Metric {
            name: name.clone(),
            ..metric("keys", "gauge", None, Value::Number(1.0))
        };
        let (same, other) = (of_key.first()?, others.first()?);
        let batch = [named(same), named(other)];
        self.post(&batch[..1], Some(KEY)).await?.ok()?;
        let answer = self.post(&batch, Some(KEY)).await?;
        // The key may have been forgotten, where clocks jumped: then `same` was stored anew.
        if answer.is_ok() && points_of(&self.http, same, 0).await.ok()?.len() != 1 {
            return None;
        }
        let accepted = answer.map_or(0, |answer| answer.accepted);
        Some(Compared {
            question: format!("POST /metrics of {same} and {other}, under the key of a batch of {same},"),
            answer: format!("with {accepted} accepted"),
            expected: "with 0 accepted".into(),
        })
    }

    /// Who was refused because of the limit is counted, if the node lives on.
    async fn ask_for_refusals(&self) -> Option<Compared> {
        let refused = self.http.admissions.refused_by_the_living();
        if refused == 0 {
            return None;
        }
        let until = Instant::now() + PATIENCE;
        loop {
            let is_over = Instant::now() >= until;
            match self.http.get::<Stats>("/stats").await {
                Ok(Stats { rate_limited_requests: counted, .. }) if counted >= refused || is_over => {
                    return Some(Compared {
                        question: "GET /stats for rate_limited_requests".into(),
                        answer: counted.to_string(),
                        expected: counted.max(refused).to_string(),
                    });
                }
                Err(_) if is_over => return None,
                _ => time::sleep(PAUSE).await,
            }
        }
    }
}

/// Writes metrics and asks for them. `None` if it is not certain what is stored.
async fn ask_a_model(asker: &mut ModelAsker<MetricStream>, begin_ms: u64, count: u64) -> Option<()> {
    let (gauges, mut first) = (gauges(begin_ms, count), others(begin_ms));
    let (some, second) = gauges.split_at(gauges.len() / 2);
    first.extend_from_slice(some);
    let clock = [metric("clock", "gauge", None, Value::Number(1.0))];
    // The first gauges fill whatever block is open, so that the others have their own.
    for metrics in [&clock[..], &first[..], second] {
        asker.ask("POST /metrics", json!({}), json!({ "metrics": metrics })).await?;
    }
    // The first answer that lists it tells the time that the log gave it.
    let values = named(json!({ "tag.NAME": { "part": "clock" } }));
    asker.ask("GET /query", values, serde_json::Value::Null).await?;
    for (operation, mut values) in questions(begin_ms, count) {
        while let Some(page) = asker.ask(operation, values.clone(), serde_json::Value::Null).await
            && !page["next_after"].is_null()
        {
            values["after"] = page["next_after"].clone();
        }
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::models::request;
    use conform::model::{Answer, Model};
    use std::collections::BTreeSet;

    #[test]
    fn no_two_gauges_have_the_same_time() {
        for count in [2 * FEW, 2 * MANY, 666, 2 * MOST] {
            let times: BTreeSet<_> = gauges(0, count).iter().map(|gauge| gauge.timestamp).collect();
            assert_eq!(times.len() as u64, count);
            assert!(times.last().is_some_and(|last| *last < Some(SPAN_MS)));
        }
    }

    #[test]
    fn every_question_is_about_something() {
        let answer = |body: serde_json::Value| Answer {
            status: 200,
            headers: http::HeaderMap::new(),
            body: body.to_string().into(),
            between_ms: (AGO_MS, AGO_MS),
        };
        let clock = vec![metric("clock", "gauge", Some(5), Value::Number(1.0))];
        let metrics = [clock, others(0), gauges(0, 2 * FEW)].concat();
        let stored = json!({ "success": true, "accepted": metrics.len(), "rejected": 0, "errors": [] });
        let batch = request("POST /metrics", json!({}), json!({ "metrics": metrics })).unwrap();
        let mut model = MetricStream::that_forgets_nothing(NAME);
        assert_eq!(model.judge(&batch, &answer(stored)), Ok(()));
        for (operation, values) in questions(0, 2 * FEW) {
            let ms = |part: &str| {
                let seconds = values[part].as_str().map(|text| text.trim_end_matches('s').parse::<u64>());
                seconds.map(|seconds| 1000 * seconds.unwrap())
            };
            let (step_ms, window_ms, slide_ms) = (ms("step"), ms("window"), ms("slide"));
            let nothing = json!({ "agg": values["agg"], "step_ms": step_ms, "window_ms": window_ms,
                "slide_ms": slide_ms, "series": [] });
            let asked = request(operation, values.clone(), serde_json::Value::Null).unwrap();
            assert!(model.judge(&asked, &answer(nothing)).is_err(), "{operation} {values}");
        }
    }
}
