//! Tumbling and sliding windows over HTTP, put together from the panes that a partition keeps.

use super::accumulator::Accumulator;
use super::command::Kind;
use super::query::{MAX_ANSWER_BYTES, MAX_CELLS, Select, Sum};
use super::rollup::{self, PANE_MS};
use super::search::{Asked, CELL_NS, EITHER, count, gather, respond, too_many, wrong};
use axum::extract::{RawQuery, State};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use client::metricstream as wire;
use http::StatusCode;
use platform::cluster::Cluster;
use platform::http::account::Account;
use platform::http::admission::admit;
use platform::http::error::ApiError;
use replica::ReadError;
use rt::time::Instant;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

/// How often one request may merge a pane into a window.
const MAX_MERGES: u64 = 4_000_000;
/// Members of a set that count as one more merge.
const MEMBERS_A_MERGE: u64 = 8;

/// `GET /rollups`: tumbling windows, or sliding ones.
pub(super) async fn rollups(
    State(cluster): State<Cluster>,
    Extension(account): Extension<Account>,
    RawQuery(raw): RawQuery,
) -> Result<Response, ApiError> {
    let asked = Asked::new(
        &cluster,
        raw.as_deref(),
        &["name", "from", "to", "window", "slide", "by", "consistency"],
    )?;
    let name = asked.name()?;
    let (window_ms, slide_ms) = (asked.window_ms, asked.slide_ms.unwrap_or(asked.window_ms));
    if !window_ms.is_multiple_of(PANE_MS) || !slide_ms.is_multiple_of(PANE_MS) || slide_ms > window_ms {
        let text = format!(
            "`window` and `slide` are multiples of {PANE_MS} ms, and no slide is longer than its window"
        );
        return Err(wrong(text));
    }
    let pane_ms = common(window_ms, slide_ms);
    // Whole windows: the first that begins at `from` or later, the last that begins before `to`.
    let from_ms = asked.select.from_ms.div_ceil(slide_ms).saturating_mul(slide_ms);
    let last_ms = asked.select.to_ms.saturating_sub(1) / slide_ms * slide_ms;
    let to_ms = last_ms.saturating_add(window_ms);
    let mut answer = wire::RollupAnswer { name, window_ms, slide_ms, series: Vec::new() };
    if from_ms >= to_ms || from_ms > last_ms {
        return Ok(Json(answer).into_response());
    }
    let deadline = cluster.deadline();
    let _ticket = admit(&cluster).await?;
    let select = Select { from_ms, to_ms, ..asked.select.clone() };
    let sum = Sum { select, step_ms: pane_ms, need: EITHER, by: asked.by.clone(), rolled_up: true, from: 0 };
    let (cells, applied, watermark_ms) = gather(&cluster, &asked, sum, deadline).await?;
    let request = Arc::new(());
    let asker = Arc::downgrade(&request);
    let windows = Windows { window_ms, slide_ms, from_ms, last_ms, watermark_ms, deadline, asker };
    let merges = cells
        .values()
        .flatten()
        .map(|(at_ms, pane)| windows.merges(*at_ms, pane.members()))
        .fold(0, u64::saturating_add);
    if merges > MAX_MERGES {
        return Err(too_much_work());
    }
    // Each merge may make a window: few panes can be much work.
    let count = count(&cells).max(MAX_CELLS.min(merges as usize));
    let work = move || {
        let mut left = MAX_CELLS;
        for ((kind, tags), panes) in cells {
            let series = windows.of(kind, tags, &panes, left)?;
            left -= series.windows.len();
            answer.series.push(series);
        }
        Ok(answer)
    };
    respond(account, applied, count, work).await
}

fn too_much_work() -> ApiError {
    let text = format!("the windows take more than {MAX_MERGES} merges; choose a longer slide, or less time");
    ApiError::app(StatusCode::UNPROCESSABLE_ENTITY, "too-many-steps", "Too many steps", text)
}

/// What windows are asked for.
struct Windows {
    window_ms: u64,
    slide_ms: u64,
    /// Start of the first one, and of the last.
    from_ms: u64,
    last_ms: u64,
    watermark_ms: u64,
    /// Nobody waits for longer.
    deadline: Instant,
    /// Gone when the request is cancelled.
    asker: Weak<()>,
}

impl Windows {
    /// The work of a pane with so many members, in all windows that it is part of.
    fn merges(&self, at_ms: u64, members: u64) -> u64 {
        let newest = (at_ms - at_ms % self.slide_ms).min(self.last_ms);
        let oldest = at_ms.saturating_sub(self.window_ms - 1).max(self.from_ms);
        let windows = newest.checked_sub(oldest).map_or(0, |span| span / self.slide_ms + 1);
        windows.saturating_mul(1 + members / MEMBERS_A_MERGE)
    }

    /// Those of a series, put together from its panes; no more than `most`.
    fn of(
        &self,
        kind: Kind,
        tags: Vec<(String, String)>,
        panes: &BTreeMap<u64, Accumulator>,
        most: usize,
    ) -> Result<wire::RollupSeries, ApiError> {
        let Windows { window_ms, slide_ms, from_ms, last_ms, watermark_ms, deadline, .. } = *self;
        let need = rollup::need(kind == Kind::Set);
        let mut windows: BTreeMap<u64, Accumulator> = BTreeMap::new();
        let mut bytes = 0;
        for (at_ms, pane) in panes {
            // All windows that this pane is part of, and that were asked for: from the newest back.
            let newest = (at_ms - at_ms % slide_ms).min(last_ms);
            let starts = std::iter::successors(Some(newest), |start| start.checked_sub(slide_ms));
            for start in starts.take_while(|start| *start >= from_ms && *start + window_ms > *at_ms) {
                rt::task::work(CELL_NS);
                let sum = windows.entry(start).or_insert_with(|| Accumulator::new(need));
                let before = sum.bytes();
                sum.merge(pane);
                bytes += sum.bytes().saturating_sub(before);
                if windows.len() > most || bytes > MAX_ANSWER_BYTES {
                    return Err(too_many());
                }
            }
            if Instant::now() >= deadline || self.asker.strong_count() == 0 {
                return Err(ApiError::Read(ReadError::Unavailable));
            }
        }
        let windows =
            windows.iter().map(|(start, sum)| window(kind, *start, *start + window_ms, sum, watermark_ms));
        let (kind, tags) = (kind.name().into(), tags.into_iter().collect());
        Ok(wire::RollupSeries { kind, tags, windows: windows.collect() })
    }
}

/// The longest length that both are multiples of.
fn common(mut a: u64, mut b: u64) -> u64 {
    while b > 0 {
        (a, b) = (b, a % b);
    }
    a
}

fn window(kind: Kind, start: u64, end: u64, sum: &Accumulator, watermark_ms: u64) -> wire::Window {
    let number = |value: f64| Some(value).filter(|value| kind != Kind::Set && value.is_finite());
    wire::Window {
        start,
        end,
        count: sum.count,
        sum: number(sum.sum()),
        min: number(sum.min),
        max: number(sum.max),
        avg: number(sum.sum() / sum.count as f64),
        unique: (kind == Kind::Set).then(|| sum.members()),
        closed: watermark_ms >= end,
    }
}
