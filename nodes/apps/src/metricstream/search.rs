//! Queries over HTTP: points, aggregates in steps, and what series there are. Windows are in
//! `windows`.
//!
//! Options are read by hand, because a tag's name is part of its option's: `tag.host=server1`.

use super::APP;
use super::accumulator::{Accumulator, Aggregate, Need};
use super::answers::Answer;
use super::command::{Kind, MAX_NAME_BYTES, MAX_TAGS};
use super::query::{
    Listed, MAX_ANSWER_BYTES, MAX_CELLS, MAX_LISTED, MAX_POINTS, Points, Query, Select, Sum, Sums, Value,
};
use crate::raftmetrics::routes::with_caveat;
use axum::extract::{RawQuery, State};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Extension, Router};
use client::APPLIED_INDEX;
use client::metricstream as wire;
use http::{StatusCode, header};
use platform::cluster::Cluster;
use platform::http::account::Account;
use platform::http::admission::admit;
use platform::http::error::ApiError;
use platform::http::list::List;
use replica::frame::Consistency;
use rt::time::Instant;
use std::collections::{BTreeMap, BTreeSet};

type Group = (Kind, Vec<(String, String)>);
pub(super) type Cells = BTreeMap<Group, BTreeMap<u64, Accumulator>>;

/// `GET /query`, `GET /rollups` and `GET /series`.
pub fn routes() -> Router<Cluster> {
    Router::new()
        .route("/query", get(query))
        .route("/rollups", get(super::windows::rollups))
        .route("/series", get(series))
}

/// What an address asks for.
pub(super) struct Asked {
    pub(super) select: Select,
    consistency: Consistency,
    step_ms: Option<u64>,
    aggregate: Option<(&'static str, Aggregate)>,
    pub(super) by: Option<Vec<String>>,
    limit: u64,
    after: u64,
    pub(super) window_ms: u64,
    pub(super) slide_ms: Option<u64>,
}

pub(super) fn wrong(text: impl Into<String>) -> ApiError {
    ApiError::invalid("invalid-query", text)
}

/// The longest length of time that can be asked for: a hundred years.
const MAX_DURATION_MS: u64 = 36_525 * 86_400_000;

/// `1500`, `10s`, `5m`, `2h`, `1d`: milliseconds without a unit.
fn duration(name: &str, text: &str) -> Result<u64, ApiError> {
    let units = [("ms", 1), ("s", 1000), ("m", 60_000), ("h", 3_600_000), ("d", 86_400_000)];
    let number = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let unit = &text[number.len()..];
    let factor =
        if unit.is_empty() { Some(1) } else { units.iter().find(|(n, _)| *n == unit).map(|(_, f)| *f) };
    let found =
        number.parse::<u64>().ok().zip(factor).and_then(|(number, factor)| number.checked_mul(factor));
    found.filter(|found| (1..=MAX_DURATION_MS).contains(found)).ok_or_else(|| {
        let allowed = "a length of time up to 36525d, such as 1500, 10s, 5m, 2h or 1d";
        wrong(format!("`{name}` is {allowed}, not {text:?}"))
    })
}

/// Milliseconds since the Unix epoch, or `now` by the cluster's time, or a time before that: `-15m`.
fn moment(name: &str, text: &str, cluster: &Cluster) -> Result<u64, ApiError> {
    if text == "now" {
        return cluster.time_ms();
    }
    if let Some(before) = text.strip_prefix('-') {
        let before_ms = duration(name, before)?;
        return Ok(cluster.time_ms()?.saturating_sub(before_ms));
    }
    let text_of =
        || wrong(format!("`{name}` is milliseconds since the Unix epoch, now, or -15m; not {text:?}"));
    text.parse().map_err(|_| text_of())
}

/// The options of an address, decoded.
fn options(raw: Option<&str>) -> Result<Vec<(String, String)>, ApiError> {
    let raw = raw.unwrap_or_default();
    let uri = http::Uri::try_from(format!("/?{raw}")).map_err(|error| wrong(error.to_string()))?;
    let decoded: axum::extract::Query<Vec<(String, String)>> =
        axum::extract::Query::try_from_uri(&uri).map_err(|error| wrong(error.body_text()))?;
    Ok(decoded.0)
}

impl Asked {
    pub(super) fn new(cluster: &Cluster, raw: Option<&str>, allowed: &[&str]) -> Result<Self, ApiError> {
        let mut asked = Asked {
            select: Select { to_ms: u64::MAX, ..Select::default() },
            consistency: Consistency::Linearizable,
            step_ms: None,
            aggregate: None,
            by: None,
            limit: MAX_POINTS,
            after: 0,
            window_ms: 60_000,
            slide_ms: None,
        };
        let mut seen = BTreeSet::new();
        for (name, value) in options(raw)? {
            if seen.contains(&name) {
                return Err(wrong(format!("`{name}` comes twice")));
            }
            let known = allowed.contains(&name.as_str()) || name.starts_with("tag.");
            if !known {
                return Err(wrong(format!("there is no `{name}`; allowed are {allowed:?} and tag.NAME")));
            }
            asked.take(&name, value, cluster)?;
            seen.insert(name);
        }
        if asked.select.from_ms >= asked.select.to_ms {
            return Err(wrong("`from` must lie before `to`"));
        }
        Ok(asked)
    }

    fn take(&mut self, name: &str, value: String, cluster: &Cluster) -> Result<(), ApiError> {
        if let Some(tag) = name.strip_prefix("tag.") {
            if self.select.tags.len() >= MAX_TAGS {
                return Err(wrong(format!("more than {MAX_TAGS} tags")));
            }
            self.select.tags.push((tag.to_owned(), value));
            return Ok(());
        }
        match name {
            "name" if (1..=MAX_NAME_BYTES).contains(&value.len()) => self.select.name = Some(value),
            "name" => return Err(wrong(format!("`name` has 1 to {MAX_NAME_BYTES} bytes"))),
            "from" => self.select.from_ms = moment(name, &value, cluster)?,
            "to" => self.select.to_ms = moment(name, &value, cluster)?,
            "step" => self.step_ms = Some(duration(name, &value)?),
            "window" => self.window_ms = duration(name, &value)?,
            "slide" => self.slide_ms = Some(duration(name, &value)?),
            "by" => {
                self.by = Some(value.split(',').filter(|tag| !tag.is_empty()).map(str::to_owned).collect());
            }
            "agg" => {
                let found = Aggregate::ALL.into_iter().find(|(known, _)| *known == value);
                let all = Aggregate::ALL.map(|(known, _)| known).join(", ");
                self.aggregate = Some(found.ok_or_else(|| wrong(format!("`agg` is one of {all}")))?);
            }
            "limit" => {
                let limit = value.parse().ok().filter(|limit| (1..=MAX_POINTS).contains(limit));
                self.limit = limit.ok_or_else(|| wrong(format!("`limit` lies in 1..={MAX_POINTS}")))?;
            }
            "after" => self.after = value.parse().map_err(|_| wrong("`after` is a number"))?,
            "consistency" => {
                self.consistency = match value.as_str() {
                    "linearizable" => Consistency::Linearizable,
                    "stale" => Consistency::Stale,
                    _ => return Err(wrong("`consistency` is linearizable or stale")),
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// True for a rate over a span that has a beginning and no end.
    fn lasts_until_now(&self) -> bool {
        let is_rate = matches!(self.aggregate, Some((_, Aggregate::Rate)));
        is_rate && self.step_ms.is_none() && self.select.from_ms > 0 && self.select.to_ms == u64::MAX
    }

    pub(super) fn name(&self) -> Result<String, ApiError> {
        self.select.name.clone().ok_or_else(|| wrong("`name` is missing"))
    }
}

pub(super) fn too_many() -> ApiError {
    let text = format!(
        "the answer would hold more than {MAX_CELLS} steps, or too many bytes; choose longer ones, or less time"
    );
    ApiError::app(StatusCode::UNPROCESSABLE_ENTITY, "too-many-steps", "Too many steps", text)
}

fn with_index(applied: u64, body: impl IntoResponse) -> Response {
    ([(APPLIED_INDEX, applied.to_string())], body).into_response()
}

/// More cells than that are put together in the background, and what one costs, in nanoseconds, beside what it
/// holds.
const MANY_CELLS: usize = 64;
pub(super) const CELL_NS: u64 = 500;

/// Works something out: here if it is little, else where nothing else waits for it.
async fn beside<T: Send + 'static>(much: bool, work: impl FnOnce() -> T + Send + 'static) -> T {
    if much { rt::task::background(work).await } else { work() }
}

/// An answer, which may be long. It is found whole, and only its text is streamed.
pub(super) async fn respond<T: Answer>(
    account: Account,
    applied: u64,
    cells: usize,
    answer: impl FnOnce() -> Result<T, ApiError> + Send + 'static,
) -> Result<Response, ApiError> {
    let work = move || {
        rt::task::work(CELL_NS * cells as u64);
        let mut answer = answer()?;
        let series = std::mem::take(answer.series());
        let mut list = List::<T::Series>::within(&answer)?;
        list.extend(series)?;
        list.into_body(&account, T::bytes_of)
    };
    let body = beside(cells > MANY_CELLS, work).await?;
    Ok(with_index(applied, ([(header::CONTENT_TYPE, "application/json")], body)))
}

/// Puts a page to what came before it.
fn merge(mut cells: Cells, page: Sums, need: Need) -> Result<Cells, ApiError> {
    for (number, at_ms, stored) in page.cells {
        let key = page.groups.get(number as usize).ok_or(ApiError::Internal)?;
        let part = Accumulator::from_stored(stored).ok_or(ApiError::Internal)?;
        rt::task::work(CELL_NS + part.bytes() as u64);
        if !cells.contains_key(key) {
            cells.insert(key.clone(), BTreeMap::new());
        }
        let steps = cells.get_mut(key).ok_or(ApiError::Internal)?;
        steps.entry(at_ms).or_insert_with(|| Accumulator::new(need)).merge(&part);
    }
    let bytes: usize = cells.values().flat_map(BTreeMap::values).map(Accumulator::bytes).sum();
    if count(&cells) > MAX_CELLS || bytes > MAX_ANSWER_BYTES { Err(too_many()) } else { Ok(cells) }
}

pub(super) fn count(cells: &Cells) -> usize {
    cells.values().map(BTreeMap::len).sum()
}

/// Sums of a partition, page by page, until `deadline`. The last page's log index and watermark come with them.
pub(super) async fn gather(
    cluster: &Cluster,
    asked: &Asked,
    mut sum: Sum,
    deadline: Instant,
) -> Result<(Cells, u64, u64), ApiError> {
    let group = cluster.group_of(&asked.name()?)?;
    let mut cells = Cells::new();
    loop {
        let query = Query::Sums(sum.clone());
        let (page, applied): (Option<Sums>, u64) =
            cluster.query_until(&APP, group, &query, asked.consistency, deadline).await?;
        let page = page.ok_or_else(too_many)?;
        let (next, watermark_ms, need) = (page.next, page.watermark_ms, sum.need);
        cells = beside(page.cells.len() > MANY_CELLS, move || merge(cells, page, need)).await?;
        match next {
            Some(next) => sum.from = next,
            None => return Ok((cells, applied, watermark_ms)),
        }
    }
}

/// `GET /query`.
async fn query(
    State(cluster): State<Cluster>,
    Extension(account): Extension<Account>,
    RawQuery(raw): RawQuery,
) -> Result<Response, ApiError> {
    let allowed = ["name", "from", "to", "step", "agg", "by", "limit", "after", "consistency"];
    let asked = Asked::new(&cluster, raw.as_deref(), &allowed)?;
    let name = asked.name()?;
    let raw = asked.step_ms.is_none() && asked.aggregate.is_none();
    if raw && asked.by.is_some() {
        return Err(wrong("`by` puts sums together: it goes with `agg` or `step`"));
    }
    let deadline = cluster.deadline();
    let _ticket = admit(&cluster).await?;
    if raw {
        return points(&cluster, account, &asked, name, deadline).await;
    }
    let sum = Sum {
        select: asked.select.clone(),
        step_ms: asked.step_ms.unwrap_or(0),
        need: asked.aggregate.map_or(EITHER, |(_, aggregate)| aggregate.need()),
        by: asked.by.clone(),
        rolled_up: false,
        from: 0,
    };
    let (cells, applied, _) = gather(&cluster, &asked, sum, deadline).await?;
    let now_ms = if asked.lasts_until_now() { cluster.time_ms()? } else { 0 };
    let is_inexact = asked.aggregate.is_some_and(|(_, aggregate)| {
        cells.values().flat_map(BTreeMap::values).any(|sum| aggregate.may_overstate(sum))
    });
    let answer = move |cells: Cells| {
        let mut found = Vec::new();
        let (aggregate_name, aggregate) = asked.aggregate.unwrap_or_else(|| usual(&cells));
        for ((kind, tags), steps) in cells {
            if !aggregate.suits(kind) {
                let text = format!("`agg={aggregate_name}` makes no sense of a {}", kind.name());
                return Err(wrong(text));
            }
            let length = asked.step_ms.unwrap_or_else(|| length_of(&asked.select, &steps, now_ms));
            let value = |sum: &Accumulator| Some(aggregate.of(sum, length)).filter(|value| value.is_finite());
            let points = steps.iter().map(|(at, sum)| (*at, value(sum).map(wire::Value::Number)));
            let tags = tags.into_iter().collect();
            found.push(wire::QuerySeries { kind: kind.name().into(), tags, points: points.collect() });
        }
        let (agg, step_ms) = (Some(aggregate_name.into()), asked.step_ms);
        Ok(wire::QueryAnswer { name, agg, step_ms, series: found, next_after: None })
    };
    Ok(with_caveat(respond(account, applied, count(&cells), move || answer(cells)).await?, is_inexact))
}

/// What the usual aggregates need.
pub(super) const EITHER: Need = Need { sum: true, quantiles: false, members: true };

/// What is answered if no aggregate was asked for: a mean, and of sets the number of members.
fn usual(cells: &Cells) -> (&'static str, Aggregate) {
    match !cells.is_empty() && cells.keys().all(|(kind, _)| *kind == Kind::Set) {
        true => ("unique", Aggregate::Unique),
        false => ("avg", Aggregate::Avg),
    }
}

/// The length of a single step, from `from` to `to`. Without `from` it begins with the first point; without `to`
/// it ends now, or with the last point if `from` is missing too.
fn length_of(select: &Select, steps: &BTreeMap<u64, Accumulator>, now_ms: u64) -> u64 {
    let last = || steps.values().map(|sum| sum.last.1).max().unwrap_or(0);
    let first = || steps.values().map(|sum| sum.first.1).min().unwrap_or(0);
    let (begin, end) = match (select.from_ms, select.to_ms) {
        (0, u64::MAX) => (first(), last()),
        (0, to_ms) => (first(), to_ms),
        (from_ms, u64::MAX) => (from_ms, now_ms.max(last())),
        (from_ms, to_ms) => (from_ms, to_ms),
    };
    end.saturating_sub(begin).max(1)
}

/// Points as they came.
async fn points(
    cluster: &Cluster,
    account: Account,
    asked: &Asked,
    name: String,
    deadline: Instant,
) -> Result<Response, ApiError> {
    let group = cluster.group_of(&name)?;
    let (mut from, mut left) = (asked.after, asked.limit);
    let mut found: BTreeMap<u32, wire::QuerySeries> = BTreeMap::new();
    let (applied, next) = loop {
        let query = Query::Points { select: asked.select.clone(), from, limit: left };
        let (page, applied): (Points, u64) =
            cluster.query_until(&APP, group, &query, asked.consistency, deadline).await?;
        for (number, definition) in page.series {
            found.entry(number).or_insert_with(|| wire::QuerySeries {
                kind: definition.kind.name().into(),
                tags: definition.tags.into_iter().collect(),
                points: Vec::new(),
            });
        }
        left = left.saturating_sub(page.points.len() as u64);
        for (_, series, at_ms, value) in page.points {
            let value = match value {
                Value::Number(number) => wire::Value::Number(number),
                Value::Member(member) => wire::Value::Text(member),
            };
            let series = found.get_mut(&series).ok_or(ApiError::Internal)?;
            series.points.push((at_ms, Some(value)));
        }
        match page.next {
            Some(next) if left > 0 => from = next,
            next => break (applied, next),
        }
    };
    let answer = move || {
        let mut series: Vec<_> = found.into_values().collect();
        series.iter_mut().for_each(|series| series.points.sort_by_key(|point| point.0));
        series.sort_by(|a, b| (&a.kind, &a.tags).cmp(&(&b.kind, &b.tags)));
        Ok(wire::QueryAnswer { name, agg: None, step_ms: None, series, next_after: next })
    };
    let count = usize::try_from(asked.limit - left).unwrap_or(usize::MAX);
    respond(account, applied, count, answer).await
}

/// `GET /series`.
async fn series(
    State(cluster): State<Cluster>,
    Extension(account): Extension<Account>,
    RawQuery(raw): RawQuery,
) -> Result<Response, ApiError> {
    let asked = Asked::new(&cluster, raw.as_deref(), &["name", "after", "consistency"])?;
    let _ticket = admit(&cluster).await?;
    let groups = match &asked.select.name {
        Some(name) => vec![cluster.group_of(name)?],
        None => cluster.partitions(),
    };
    if groups.is_empty() {
        return Err(ApiError::NotReady);
    }
    let from = u32::try_from(asked.after).unwrap_or(u32::MAX);
    let (mut all, mut highest, mut next): (Vec<Listed>, u64, Option<u32>) = Default::default();
    for group in groups {
        // One more than a page holds is where the next page begins.
        let query = Query::Series { select: asked.select.clone(), from, limit: MAX_LISTED as u64 + 1 };
        let (listed, applied): (Vec<Listed>, u64) =
            cluster.query(&APP, group, &query, asked.consistency).await?;
        highest = highest.max(applied);
        if let Some(beyond) = listed.get(MAX_LISTED) {
            next = Some(next.unwrap_or(u32::MAX).min(beyond.number));
        }
        all.extend(listed);
        next = cut(&mut all, next, MAX_ANSWER_BYTES);
    }
    let entry = |Listed { definition, count, .. }: Listed| wire::SeriesEntry {
        name: definition.name,
        kind: definition.kind.name().into(),
        tags: definition.tags.into_iter().collect(),
        count,
    };
    let count = all.len();
    let answer = move || {
        let mut found: Vec<wire::SeriesEntry> = all.into_iter().map(entry).collect();
        found.sort_by(|a, b| (&a.name, &a.kind, &a.tags).cmp(&(&b.name, &b.kind, &b.tags)));
        Ok(wire::SeriesAnswer { series: found, next_after: next })
    };
    respond(account, highest, count, answer).await
}

/// Ends a page of series before the number `next`, or earlier if names and tags take more than `most_bytes`.
/// Gives where the next page begins, which is the same number in every partition.
fn cut(all: &mut Vec<Listed>, next: Option<u32>, most_bytes: usize) -> Option<u32> {
    all.sort_by_key(|listed| listed.number);
    let (first, mut bytes) = (all.first().map(|listed| listed.number), 0);
    let beyond = all.iter().find(|Listed { number, definition, .. }| {
        let tags = definition.tags.iter().map(|(key, value)| key.len() + value.len());
        bytes += definition.name.len() + tags.sum::<usize>();
        bytes > most_bytes && Some(*number) != first
    });
    let next = beyond.map(|listed| listed.number).into_iter().chain(next).min();
    all.retain(|listed| next.is_none_or(|next| listed.number < next));
    next
}

#[cfg(test)]
mod tests {
    use super::super::command::Definition;
    use super::*;

    #[test]
    fn a_page_of_series_ends_at_its_bytes_and_says_so() {
        let page = |next: Option<u32>, most_bytes: usize| {
            let definition = Definition { kind: Kind::Gauge, name: "x".repeat(10), tags: Vec::new() };
            let listed = |number| Listed { number, definition: definition.clone(), count: 1 };
            // Of two partitions.
            let mut all = Vec::from([0, 1, 2, 0, 1].map(listed));
            let next = cut(&mut all, next, most_bytes);
            (all.len(), next)
        };
        assert_eq!(page(None, 50), (5, None));
        assert_eq!(page(None, 49), (4, Some(2)));
        assert_eq!(page(Some(1), 49), (2, Some(1)));
        assert_eq!(page(None, 1), (2, Some(1)), "every page gets further");
    }
}
