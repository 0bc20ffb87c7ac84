//! `GET /rollups`: tumbling windows, and sliding ones.

use super::asked::{Asked, length_ms};
use super::clock::About;
use super::points::{Point, Series, listed};
use super::sums::{aggregate, is_near, suits};
use super::{INVALID_QUERY, MetricStream};
use crate::model::Answer;
use crate::request::Request;
use serde_json::Value;
use std::collections::BTreeMap;

/// Windows and slides are multiples of this length.
const PANE_MS: u64 = 10_000;
/// Windows in an answer at most.
const MOST: usize = 11_000;
/// What is answered of numbers, and of sets.
const AGGREGATES: [&str; 5] = ["sum", "min", "max", "avg", "unique"];

/// What windows are asked for.
struct Windows {
    window_ms: u64,
    slide_ms: u64,
    /// They begin at this time or later,
    from: About,
    /// and before this one.
    to: About,
}

impl Windows {
    /// `None` if the request has to be refused.
    fn of(request: &Request, asked: &Asked) -> Option<Self> {
        let length = |part: &str| request.text(part).map(|text| length_ms(&text));
        let window_ms = length("window").unwrap_or(Some(60_000))?;
        let slide_ms = length("slide").unwrap_or(Some(window_ms))?;
        let is_right =
            [window_ms, slide_ms].iter().all(|ms| ms.is_multiple_of(PANE_MS)) && slide_ms <= window_ms;
        let (from, to) = asked.span();
        is_right.then_some(Windows { window_ms, slide_ms, from, to })
    }

    /// True for the start of one that has to be in the answer if it has points.
    fn is_certain(&self, start: u64) -> bool {
        (self.from.most..self.to.least).contains(&start)
    }

    /// The points of every window that may be in the answer, by its start.
    fn fill<'a>(&self, points: &[&'a Point]) -> BTreeMap<u64, Vec<&'a Point>> {
        let mut windows: BTreeMap<u64, Vec<&'a Point>> = BTreeMap::new();
        for &point in points {
            let at_ms = point.at_ms().unwrap_or(0);
            let latest = Some(at_ms - at_ms % self.slide_ms);
            let starts = std::iter::successors(latest, |start| start.checked_sub(self.slide_ms));
            let starts = starts.take_while(|start| start + self.window_ms > at_ms);
            for start in starts.filter(|start| (self.from.least..self.to.most).contains(start)) {
                windows.entry(start).or_default().push(point);
            }
        }
        windows
    }

    /// Compares the windows of a series.
    fn compare(
        &self,
        kind: &str,
        expected: &BTreeMap<u64, Vec<&Point>>,
        found: &[Value],
    ) -> Result<(), String> {
        let start_of = |window: &Value| window["start"].as_u64();
        let by_start: BTreeMap<u64, &Value> =
            found.iter().filter_map(|window| Some((start_of(window)?, window))).collect();
        for (start, points) in expected {
            let is_right = match by_start.get(start) {
                Some(window) => self.is_right(window, kind, *start, points),
                None => !self.is_certain(*start),
            };
            if !is_right {
                return Err(format!("a window at {start} of {points:?}"));
            }
        }
        let is_known = |start: &u64| expected.contains_key(start);
        let is_right = by_start.keys().all(is_known) && by_start.values().copied().eq(found);
        if is_right { Ok(()) } else { Err(format!("windows at {:?}, in this order", expected.keys())) }
    }

    /// Whether a window says what its points amount to.
    fn is_right(&self, window: &Value, kind: &str, start: u64, points: &[&Point]) -> bool {
        let length = About::exactly(self.window_ms);
        let is_right = |agg: &str| {
            if suits(agg, kind) {
                is_near(&window[agg], aggregate(agg, points, length))
            } else {
                window[agg].is_null()
            }
        };
        window["end"] == start + self.window_ms
            && window["count"] == points.len()
            && AGGREGATES.into_iter().all(is_right)
    }
}

impl MetricStream {
    /// `GET /rollups`.
    pub(super) fn rollups(&mut self, request: &Request, answer: &Answer) -> Result<(), String> {
        let asked = Asked::of(request, answer);
        let windows = asked.as_ref().and_then(|asked| Windows::of(request, asked));
        let (Some(asked), Some(windows)) = (asked, windows) else {
            return answer.refuses(&[INVALID_QUERY]);
        };
        if asked.may_be_refused() && answer.status == 400 {
            return answer.refuses(&[INVALID_QUERY]);
        }
        if !self.knows_points(request) {
            return Ok(());
        }
        let points = self.points_of(&asked.name);
        let selected: Vec<&Point> = points.iter().filter(|point| asked.selects(point)).collect();
        let groups = asked.groups(&selected).into_iter();
        let expected: BTreeMap<Series, BTreeMap<u64, Vec<&Point>>> =
            groups.map(|(series, points)| (series, windows.fill(&points))).collect();
        let starts = || expected.values().flat_map(BTreeMap::keys);
        let certain = starts().filter(|start| windows.is_certain(**start)).count();
        if certain > MOST || starts().count() > MOST && answer.status == 422 {
            return answer.refuses(&[(422, "too-many-steps")]);
        }
        let answered = answer.json();
        let is_asked = answered["window_ms"] == windows.window_ms && answered["slide_ms"] == windows.slide_ms;
        let is_known = |series: &Series| expected.contains_key(series);
        let found = listed(&answered, "windows").filter(|found| is_asked && found.keys().all(is_known));
        let found = found.ok_or_else(|| format!("windows of {:?}", expected.keys()))?;
        for (series, expected) in &expected {
            let found = found.get(series).copied().unwrap_or_default();
            let compared = windows.compare(&series.0, expected, found);
            compared.map_err(|expected| format!("of {series:?} {expected}"))?;
            self.compare_closed(&asked, found, request.is_stale())?;
        }
        Ok(())
    }

    /// Whether those windows are closed whose end the log has passed. A replica that lags may not know it yet.
    fn compare_closed(&mut self, asked: &Asked, found: &[Value], may_lag: bool) -> Result<(), String> {
        let passed_ms = self.passed_ms.entry(asked.name.clone()).or_default();
        for window in found {
            let (end_ms, is_closed) = (window["end"].as_u64().unwrap_or(0), window["closed"] == true);
            if is_closed && end_ms > asked.now.most {
                return Err(format!("a window that is open until {end_ms}"));
            }
            if !is_closed && !may_lag && end_ms <= *passed_ms {
                return Err(format!("a window that closed at {end_ms}: the log was at {passed_ms}"));
            }
            if is_closed {
                *passed_ms = end_ms.max(*passed_ms);
            }
        }
        Ok(())
    }
}
