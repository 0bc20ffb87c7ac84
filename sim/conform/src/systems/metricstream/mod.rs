//! MetricStream: batches of tagged metrics, and what their points amount to.
//!
//! A point that brings no time gets one from the cluster. The first answer that lists it tells the time, and all later
//! answers are held to it. Until then nobody knows which steps and windows it lies in, and these are not compared. Nor
//! are points that a cluster forgets within a day.
//!
//! | module | what it holds |
//! |---|---|
//! | `suggest` | requests that mean something |
//! | `points` | points as they were written, and as answers list them |
//! | `asked` | what an address asks for |
//! | `clock` | the cluster's time, as far as it is known |
//! | `batch` | `POST /metrics` |
//! | `query`, `page`, `sums` | `GET /query`: points as they came, or aggregates |
//! | `windows` | `GET /rollups` |

mod asked;
mod batch;
mod clock;
mod page;
mod points;
mod query;
mod suggest;
mod sums;
#[cfg(test)]
mod tests;
mod windows;

use crate::ACCEPT;
use crate::document::Operation;
use crate::draw::Draw;
use crate::model::{Answer, Model, Refusal};
use crate::request::{JSON, Request};
use asked::Asked;
use clock::Clock;
use points::{Point, Series, series_of};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// How it is refused what an address asks for.
const INVALID_QUERY: Refusal = (400, "invalid-query");
/// A list of series is whole if it is shorter, and the first: so many are listed of each partition.
const LISTED: usize = 1000;

/// A series with its metric's name.
type Named = (String, Series);

/// What one client has written, and what it has learnt from answers.
#[derive(Clone)]
pub struct MetricStream {
    prefix: String,
    /// By the metric's name, in the order of their arrival.
    points: BTreeMap<String, Vec<Point>>,
    /// By a metric's name and the `next_after` of a page: the places that the next page may begin at.
    pages: BTreeMap<(String, u64), RangeInclusive<usize>>,
    /// Keys of batches, and when these were sent.
    keys: BTreeMap<String, u64>,
    /// The least that the statistics can say, in the order of [`COUNTS`].
    counts: [u64; 4],
    clock: Clock,
    /// A time that the log of a metric's partition has passed, by the metric's name.
    passed_ms: BTreeMap<String, u64>,
    /// Aggregates that were asked for.
    aggregates: BTreeSet<String>,
}

const COUNTS: [&str; 4] =
    ["metrics_received", "batches_processed", "validation_errors", "rate_limited_requests"];

impl Model for MetricStream {
    fn new(prefix: &str) -> Self {
        MetricStream {
            prefix: prefix.into(),
            points: BTreeMap::new(),
            pages: BTreeMap::new(),
            keys: BTreeMap::new(),
            counts: [0; 4],
            clock: Clock::default(),
            passed_ms: BTreeMap::new(),
            aggregates: BTreeSet::new(),
        }
    }

    fn knows(operation: &Operation) -> bool {
        operation.system == "metricstream"
    }

    fn suggest(&self, request: &Request, part: &str, draw: &mut Draw) -> Option<Value> {
        self.suggest_part(request, part, draw)
    }

    fn can_tell(&self, request: &Request, _: &Answer) -> bool {
        let is_about_points = ["/query", "/rollups"].contains(&request.operation.path.as_str());
        !is_about_points || self.knows_points(request)
    }

    fn judge(&mut self, request: &Request, answer: &Answer) -> Result<(), String> {
        match (request.operation.method.as_str(), request.operation.path.as_str()) {
            ("POST", "/metrics") => self.batch(request, answer),
            ("GET", "/metrics") => self.metrics(request, answer),
            ("GET", "/stats") => self.stats(answer),
            ("GET", "/series") => self.series(request, answer),
            ("GET", "/query") => self.query(request, answer),
            ("GET", "/rollups") => self.rollups(request, answer),
            _ => Err("a model that knows this operation".into()),
        }
    }
}

impl MetricStream {
    /// A model of a cluster that keeps points for longer than anybody asks for them.
    pub fn that_forgets_nothing(prefix: &str) -> Self {
        let model = <Self as Model>::new(prefix);
        model.clock.kept_ms.learn(u64::MAX);
        model
    }

    /// True if it is known which points a request is about. Where the cluster gave them their times, only a page
    /// without bounds tells these.
    fn knows_points(&self, request: &Request) -> bool {
        let has_bounds = ["agg", "step", "from", "to"].iter().any(|part| request.values.contains_key(*part));
        let tells_times = request.is("GET", "/query") && !has_bounds;
        !self.clock.may_forget() && (tells_times || !self.waits(&request.text("name").unwrap_or_default()))
    }

    /// Points with this name that came so far.
    fn points_of(&self, name: &str) -> Vec<Point> {
        self.points.get(name).cloned().unwrap_or_default()
    }

    fn metrics(&mut self, request: &Request, answer: &Answer) -> Result<(), String> {
        if let Some(accept) = request.text(ACCEPT).filter(|accept| answer.media() != accept) {
            return Err(format!("a body of the type {accept}"));
        }
        if answer.media() == JSON {
            return self.stats(answer);
        }
        let text = answer.text();
        let is_right = answer.status == 200 && text.contains("# TYPE ") && text.ends_with("# EOF\n");
        if is_right { Ok(()) } else { Err("200 with the whole Prometheus text".into()) }
    }

    /// Others write, too: no more is known than what cannot be missing.
    fn stats(&mut self, answer: &Answer) -> Result<(), String> {
        let answered = answer.json();
        let found = COUNTS.map(|name| answered[name].as_u64().unwrap_or(0));
        if answer.status != 200 || found.iter().zip(&self.counts).any(|(found, least)| found < least) {
            return Err(format!("200 with {COUNTS:?} of at least {:?}", self.counts));
        }
        self.counts = found;
        Ok(())
    }

    fn series(&self, request: &Request, answer: &Answer) -> Result<(), String> {
        let Some(asked) = Asked::of(request, answer) else { return answer.refuses(&[INVALID_QUERY]) };
        let name = request.text("name");
        let mut expected: BTreeMap<Named, u64> = BTreeMap::new();
        let is_meant = |other: &String| name.as_ref().is_none_or(|name| name == other);
        for (name, points) in self.points.iter().filter(|(name, _)| is_meant(name)) {
            for point in points.iter().filter(|point| asked.selects(point)) {
                *expected.entry((name.clone(), point.series.clone())).or_default() += 1;
            }
        }
        let answered = answer.json();
        let all = answered["series"].as_array().map(Vec::as_slice).unwrap_or_default();
        let own = all.iter().filter_map(|series| {
            let name = series["name"].as_str().filter(|name| name.starts_with(&self.prefix))?;
            Some(((name.to_owned(), series_of(series)), series["count"].as_u64()?))
        });
        let own: Vec<(Named, u64)> = own.collect();
        let found: BTreeMap<Named, u64> = own.iter().cloned().collect();
        let is_right = if self.clock.may_forget() || (name.is_none() && request.is_stale()) {
            // A series expires with its count. Or each partition tells what it knew at another time.
            found.iter().all(|(series, count)| expected.get(series).is_some_and(|all| count <= all))
        } else if name.is_none() && all.len() >= LISTED
            || request.text("after").is_some_and(|after| after != "0")
        {
            found.iter().all(|(series, count)| expected.get(series) == Some(count))
        } else {
            found == expected
        };
        let is_right = is_right && answer.status == 200 && found.len() == own.len();
        if is_right { Ok(()) } else { Err(format!("200 with the series {expected:?}")) }
    }
}
