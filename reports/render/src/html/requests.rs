//! The figures of each request: open for the step that explains the verdict, folded for the others.

use super::parts::{Tone, badge, table};
use crate::by_request::{REQUEST_TITLES, StepView, decisive, found_text, request_cells, steps};
use crate::model::{LoadReport, StepBreakdown};
use crate::totals::is_valid;
use maud::{Markup, html};

/// A single request has the figures of its step.
pub(super) fn has_panel(breakdowns: &[StepBreakdown]) -> bool {
    breakdowns.iter().any(|breakdown| breakdown.requests.len() > 1)
}

pub(super) fn panel(load: &LoadReport, breakdowns: &[StepBreakdown]) -> Markup {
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

fn of_step(view: &StepView<'_>) -> Markup {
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
