//! The figures of each request: open for the step that explains the verdict, folded for the others.

use super::parts::{Tone, badge, table};
use crate::by_request::{EVENT_TITLES, REQUEST_TITLES, StepView, decisive, found_text, request_cells, steps};
use crate::format::micros;
use crate::model::{LoadReport, StepBreakdown};
use crate::totals::is_valid;
use maud::{Html, html};

/// A single request has the figures of its step.
pub(super) fn has_panel(breakdowns: &[StepBreakdown]) -> bool {
    breakdowns.iter().any(|breakdown| breakdown.requests.len() > 1)
}

pub(super) fn panel(load: &LoadReport, breakdowns: &[StepBreakdown]) -> Html {
    let Some(shown) = decisive(load, breakdowns).filter(|_| has_panel(breakdowns)) else { return html! {} };
    let title = |view: &StepView<'_>| {
        format!("{}{}", view.title(load), if is_valid(view.step) { "" } else { ", INVALID" })
    };
    html! {
        div.panel.requests id="requests" {
            h3 { "Requests at " (title(&shown)) }
            p.remark { "Latency includes timeouts and other slow failures." }
            (of_step(&shown))
            @for view in steps(load, breakdowns).iter().filter(|view| view.number != shown.number) {
                details { summary { "At " (title(view)) } (of_step(view)) }
            }
        }
    }
}

/// Of server-sent events, if there are any.
pub(super) fn events(load: &LoadReport, breakdowns: &[StepBreakdown]) -> Html {
    let Some(view) = decisive(load, breakdowns).filter(|it| !it.events().is_empty()) else { return html! {} };
    let figures = EVENT_TITLES.map(|title| format!("#{title}"));
    let titles = Vec::from_iter(["Request"].into_iter().chain(figures.iter().map(String::as_str)));
    let rows = html! {
        @for (name, cells) in view.events() {
            tr { th.text scope="row" { (name) } @for cell in cells { td.number { (cell) } } }
        }
    };
    html! {
        div.panel.requests id="events" {
            h3 { "Server-sent events at " (view.title(load)) }
            p.remark { "The time from sending a request to its first event, and the gaps between its events." }
            (table(&titles, &rows))
        }
    }
}

/// The slowest requests of all steps.
pub(super) fn traces(load: &LoadReport, breakdowns: &[StepBreakdown]) -> Html {
    let Some(shown) = decisive(load, breakdowns).filter(|it| !it.slowest().is_empty()) else {
        return html! {};
    };
    let of = |view: &StepView<'_>| {
        let rows = html! {
            @for it in view.slowest() {
                tr { th.text scope="row" { (it.request) } td.number { (micros(it.latency_us)) } td { code { (it.trace_id) } } }
            }
        };
        table(&["Request", "#latency", "Trace id"], &rows)
    };
    html! {
        div.panel.requests id="traces" {
            h3 { "The slowest requests at " (shown.title(load)) }
            p.remark { "Look up a trace id in your tracing tool." }
            (of(&shown))
            @for view in steps(load, breakdowns).iter().filter(|view| view.number != shown.number) {
                details { summary { "At " (view.title(load)) } (of(view)) }
            }
        }
    }
}

fn of_step(view: &StepView<'_>) -> Html {
    let has_limits = is_valid(view.step) && view.limits().iter().any(|limit| limit.request.is_some());
    let figures = REQUEST_TITLES.map(|title| format!("#{title}"));
    let titles = ["Request"].into_iter().chain(figures.iter().map(String::as_str));
    let titles: Vec<&str> = titles.chain(has_limits.then_some("Limits")).collect();
    let rows = html! {
        @for request in view.requests() {
            tr.warn[has_limits && view.is_over_limit(request)] {
                th.text scope="row" { (request.name) }
                @if request.sent == 0 {
                    td.remark colspan=(REQUEST_TITLES.len()) { "never sent" }
                } @else {
                    @for figure in request_cells(request) { td.number { (figure) } }
                }
                @if has_limits {
                    td {
                        @for limit in view.limits_of(request) {
                            @let own = limit.text.rsplit(':').next().unwrap_or_default();
                            @let tone = if limit.held { Tone::Good } else { Tone::Bad };
                            div { (badge(tone, &format!("{own}: {}", found_text(limit)))) }
                        }
                    }
                }
            }
        }
    };
    table(&titles, &rows)
}
