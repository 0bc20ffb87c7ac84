//! The step that explains the verdict, by request: figures, limits, and why requests failed.

use super::paint::{Colour, Paint, plain};
use super::{WIDTH, wrap};
use crate::by_request::{EVENT_TITLES, REQUEST_TITLES, StepView, found_text, request_cells};
use crate::format::{clip, micros, plural};
use crate::model::{LimitResult, LoadReport};
use crate::totals::is_valid;

/// Requests, and limits, that are shown; of more, the worst.
const MOST_ROWS: usize = 12;
const MOST_ERRORS: usize = 5;
/// Columns of a request's name.
const NAME: usize = 33;

pub(super) fn lines(load: &LoadReport, view: &StepView<'_>, paint: Paint) -> Vec<String> {
    let at = if load.steps.len() > 1 { format!(" at {}", view.title(load)) } else { String::new() };
    let mut lines = Vec::new();
    // A single request has the figures of its step.
    if view.requests().len() > 1 {
        lines.extend([String::new(), paint.dim(&row(&format!("request{at}"), REQUEST_TITLES))]);
        for request in view.worst_requests(MOST_ROWS) {
            let line = row(&plain(&request.name), request_cells(request).each_ref().map(String::as_str));
            lines.push(if view.is_over_limit(request) { paint.colour(Colour::Red, &line) } else { line });
        }
        lines.extend(more(view.requests().len(), MOST_ROWS, "request"));
    }
    if let events @ [_, ..] = &view.events()[..] {
        let row = |name: &str, cells: [&str; 6]| {
            let cells = String::from_iter(cells.map(|it| format!("{it:>10}")));
            clip(&format!("  {:<NAME$}{cells}", clip(name, NAME)), WIDTH)
        };
        lines.extend([String::new(), paint.dim(&row(&format!("server-sent events{at}"), EVENT_TITLES))]);
        lines.extend(
            events.iter().take(MOST_ROWS).map(|it| row(&plain(it.0), it.1.each_ref().map(String::as_str))),
        );
        lines.extend(more(events.len(), MOST_ROWS, "request"));
    }
    if let Some(it) = view.slowest().first() {
        lines.push(format!(
            "  the slowest request{at} took {}, in trace {}",
            micros(it.latency_us),
            plain(&it.trace_id)
        ));
    }
    let mut limits = view.limits();
    if !limits.is_empty() && is_valid(view.step) {
        limits.sort_by_key(|limit| limit.held);
        lines.extend([String::new(), paint.dim(&format!("  limits{at}"))]);
        lines.extend(limits.iter().take(MOST_ROWS).map(|limit| limit_line(limit, paint)));
        lines.extend(more(limits.len(), MOST_ROWS, "limit"));
    }
    let failures = view.failures();
    if !failures.is_empty() {
        lines.extend([String::new(), paint.dim(&format!("  errors{at}"))]);
        for failed in failures.iter().take(MOST_ERRORS) {
            let text = wrap(&view.failure_text(failed), WIDTH - 4, 3);
            let indents = ["  ", "    ", "    "];
            lines.extend(indents.iter().zip(text).map(|(indent, line)| format!("{indent}{line}")));
        }
        lines.extend(more(failures.len(), MOST_ERRORS, "error"));
    }
    lines
}

fn row(name: &str, cells: [&str; 7]) -> String {
    let [sent, errors, share, p50, p90, p99, max] = cells;
    let name = clip(name, NAME);
    clip(&format!("  {name:<NAME$}{sent:>11}{errors:>9}{share:>9}{p50:>9}{p90:>9}{p99:>9}{max:>9}"), WIDTH)
}

fn limit_line(limit: &LimitResult, paint: Paint) -> String {
    let (colour, word) = if limit.held { (Colour::Green, "PASS    ") } else { (Colour::Red, "breached") };
    let text = clip(&plain(&limit.text), WIDTH - 28);
    format!("  {}{:>14}  {text}", paint.colour(colour, word), found_text(limit))
}

fn more(all: usize, shown: usize, noun: &str) -> Option<String> {
    let rest = all.checked_sub(shown).filter(|rest| *rest > 0)?;
    Some(format!("  {} in --page and --json", plural(rest as u64, &format!("more {noun}"))))
}
