//! A step of a load beside its [`StepBreakdown`]: what every format says of its requests, limits and errors.
//!
//! A report without breakdowns gives the same, as far as its steps hold it.

use crate::format::{NONE, byte_rate, count, micros, micros_f64, percent, plural, rate};
use crate::model::{
    ErrorCount, LimitResult, LoadReport, LoadStep, RequestFigures, SloFigure, SloLimit, StepBreakdown,
};
use crate::record::usage::SlowTrace;
use crate::repeats::lowest_failing;
use crate::totals::{highest_carried, is_closed_loop};
use crate::verdict::reaches;
use std::cmp::Reverse;

/// The titles of [`request_cells`].
pub(crate) const REQUEST_TITLES: [&str; 7] = ["sent", "errors", "error %", "p50", "p90", "p99", "max"];

/// The titles of [`StepView::events`].
pub(crate) const EVENT_TITLES: [&str; 6] =
    ["events", "first p50", "first p99", "gap p50", "gap p99", "gap max"];

/// A step with all that is known of it.
#[derive(Clone, Copy)]
pub(crate) struct StepView<'a> {
    /// Counted from 1.
    pub number: usize,
    pub step: &'a LoadStep,
    slo: &'a [SloLimit],
    breakdown: Option<&'a StepBreakdown>,
}

/// Requests that failed alike.
pub(crate) struct Failed<'a> {
    /// `None` if they were not counted by request, as those that were never sent.
    pub request: Option<&'a RequestFigures>,
    pub error: &'a ErrorCount,
    /// Why the first of them failed.
    pub reason: Option<&'a str>,
}

/// Every step, in order.
pub(crate) fn steps<'a>(load: &'a LoadReport, breakdowns: &'a [StepBreakdown]) -> Vec<StepView<'a>> {
    let view = |(place, step): (usize, &'a LoadStep)| StepView {
        number: place + 1,
        step,
        slo: &load.slo,
        breakdown: breakdowns.get(place),
    };
    load.steps.iter().enumerate().map(view).collect()
}

/// The step that explains the verdict: the highest sustained if that meets the target, or else the first to fail.
pub(crate) fn decisive<'a>(load: &'a LoadReport, breakdowns: &'a [StepBreakdown]) -> Option<StepView<'a>> {
    let best = highest_carried(load);
    let missed = || lowest_failing(&load.steps, best, |step| step.carried);
    let step = best.filter(|step| reaches(step, load)).or_else(missed).or(load.steps.last())?;
    steps(load, breakdowns).into_iter().find(|view| std::ptr::eq(view.step, step))
}

impl<'a> StepView<'a> {
    /// `200/s`, or `8 users`.
    pub(crate) fn pace(&self) -> String {
        match self.breakdown.and_then(|breakdown| breakdown.concurrency) {
            Some(users) => plural(users, "user"),
            None => pace(self.step),
        }
    }

    /// `200`, for a column of rates; or as [`StepView::pace`].
    pub(crate) fn pace_cell(&self) -> String {
        self.pace().trim_end_matches("/s").to_owned()
    }

    /// `200/s`, or `200/s (step 3)` if another step ran at that rate.
    pub(crate) fn title(&self, load: &LoadReport) -> String {
        let alike = load.steps.iter().filter(|other| other.target_rps == self.step.target_rps).count();
        if alike > 1 { format!("{} (step {})", self.pace(), self.number) } else { self.pace() }
    }

    /// Bytes a second, sent and received, if they were counted.
    pub(crate) fn byte_rates(&self) -> Option<[String; 2]> {
        let transfer = self.breakdown?.transfer?;
        Some([transfer.sent_bytes_per_second, transfer.received_bytes_per_second].map(byte_rate))
    }

    pub(crate) fn requests(&self) -> &'a [RequestFigures] {
        self.breakdown.map_or(&[], |breakdown| &breakdown.requests)
    }

    pub(crate) fn slowest(&self) -> &'a [SlowTrace] {
        self.breakdown.map_or(&[], |breakdown| &breakdown.slowest)
    }

    /// The requests that have got server-sent events, each with its figures.
    pub(crate) fn events(&self) -> Vec<(&'a str, [String; 6])> {
        let of = |request: &'a RequestFigures| {
            let (first, gap) = (request.first_event.as_ref()?, request.event_gap.clone().unwrap_or_default());
            let [p50, p99, max] = [gap.p50_us, gap.p99_us, gap.max_us]
                .map(|us| if gap.count == 0 { NONE.to_owned() } else { micros(us) });
            Some((
                request.name.as_str(),
                [count(first.count + gap.count), micros(first.p50_us), micros(first.p99_us), p50, p99, max],
            ))
        };
        self.requests().iter().filter_map(of).collect()
    }

    /// At most `most` requests, in the workload's order. Those that breached a limit, failed or were slow stay.
    pub(crate) fn worst_requests(&self, most: usize) -> Vec<&'a RequestFigures> {
        let mut all: Vec<(usize, &RequestFigures)> = self.requests().iter().enumerate().collect();
        all.sort_by_cached_key(|(_, request)| {
            Reverse((self.is_over_limit(request), failed(request), request.intended.p99_us))
        });
        all.truncate(most);
        all.sort_by_key(|(place, _)| *place);
        all.into_iter().map(|(_, request)| request).collect()
    }

    /// The limits of this request alone.
    pub(crate) fn limits_of(&self, request: &'a RequestFigures) -> impl Iterator<Item = &'a LimitResult> {
        let all = self.breakdown.into_iter().flat_map(|breakdown| &breakdown.limits);
        all.filter(|limit| limit.request.as_deref() == Some(request.name.as_str()))
    }

    pub(crate) fn is_over_limit(&self, request: &'a RequestFigures) -> bool {
        self.limits_of(request).any(|limit| !limit.held)
    }

    /// Every limit, with what was measured.
    pub(crate) fn limits(&self) -> Vec<LimitResult> {
        if let Some(breakdown) = self.breakdown.filter(|breakdown| !breakdown.limits.is_empty()) {
            return breakdown.limits.clone();
        }
        let LoadStep { offered, ok, intended, .. } = self.step;
        let result = |limit: &SloLimit| {
            let is_share = limit.figure == SloFigure::Errors;
            let is_measured = if is_share { *offered > 0 } else { *ok > 0 };
            let found = is_measured.then(|| limit.figure.of(*offered, *ok, intended));
            let held = found.is_some_and(|found| found < limit.below);
            LimitResult { text: limit.text.clone(), request: None, is_share, below: limit.below, found, held }
        };
        self.slo.iter().map(result).collect()
    }

    /// Its errors, the most frequent first.
    pub(crate) fn failures(&self) -> Vec<Failed<'a>> {
        let mut all = Vec::new();
        for request in self.requests() {
            for error in &request.errors {
                let reason = request.reasons.get(&error.class).map(String::as_str);
                all.push(Failed { request: Some(request), error, reason });
            }
        }
        for error in &self.step.errors {
            if !all.iter().any(|failed| failed.error.class == error.class) {
                all.push(Failed { request: None, error, reason: None });
            }
        }
        all.retain(|failed| failed.error.count > 0);
        all.sort_by_key(|failed| Reverse(failed.error.count));
        all
    }

    /// `12 × checkout: status 500 (out of stock)`. A step's only request is not named.
    pub(crate) fn failure_text(&self, failed: &Failed<'_>) -> String {
        let request = failed.request.filter(|_| self.requests().len() > 1);
        let request = request.map(|request| format!("{}: ", request.name)).unwrap_or_default();
        let reason = failed.reason.map(|reason| format!(" ({reason})")).unwrap_or_default();
        format!("{} × {request}{}{reason}", count(failed.error.count), failed.error.class)
    }

    /// [`StepView::failure_text`] of each error of one request.
    pub(crate) fn failures_of(&self, request: &RequestFigures) -> Vec<String> {
        let text = |error: &ErrorCount| {
            let reason = request.reasons.get(&error.class).map(String::as_str);
            self.failure_text(&Failed { request: None, error, reason })
        };
        request.errors.iter().map(text).collect()
    }
}

/// `200/s`, or `closed loop`.
pub(crate) fn pace(step: &LoadStep) -> String {
    if is_closed_loop(step.target_rps) {
        "closed loop".to_owned()
    } else {
        format!("{}/s", rate(step.target_rps))
    }
}

/// What the overall figures count: `requests`, or `arrivals` if one of them can start a flow of several.
pub(crate) fn counted(load: &LoadReport, breakdowns: &[StepBreakdown]) -> &'static str {
    let offered: u64 = load.steps.iter().map(|step| step.offered).sum();
    let sent: u64 = breakdowns.iter().flat_map(|step| &step.requests).map(|request| request.sent).sum();
    if sent > offered { "arrivals" } else { "requests" }
}

/// How many of a request were sent and did not succeed.
pub(crate) fn failed(request: &RequestFigures) -> u64 {
    request.sent.saturating_sub(request.ok)
}

/// The figures below [`REQUEST_TITLES`].
pub(crate) fn request_cells(request: &RequestFigures) -> [String; 7] {
    let all = &request.intended;
    let [p50, p90, p99, max] = [all.p50_us, all.p90_us, all.p99_us, all.max_us]
        .map(|us| if all.count == 0 { NONE.to_owned() } else { micros(us) });
    [count(request.sent), count(failed(request)), percent(failed(request), request.sent), p50, p90, p99, max]
}

/// What a limit was held against, with its unit.
pub(crate) fn found_text(limit: &LimitResult) -> String {
    match limit.found {
        None => "not measured".to_owned(),
        Some(share) if limit.is_share => format!("{:.3} %", share * 100.0),
        Some(us) => micros_f64(us),
    }
}

/// An error's cause for a reader. `ambiguous` is about whether a write took effect, not about what went wrong.
pub(crate) fn cause_text(cause: &str, stage: &str) -> String {
    let text = match (cause, stage) {
        ("ambiguous", "answer") => "server error",
        ("ambiguous", "exchange") => "no response",
        ("ambiguous", _) => "server error or no response",
        ("generator", _) => "never sent",
        ("shed", _) => "overloaded",
        ("wrong answer", _) => "unexpected response",
        (other, _) => other,
    };
    text.to_owned()
}

#[cfg(test)]
mod tests;
