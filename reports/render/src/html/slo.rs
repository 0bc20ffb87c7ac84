//! The table of limits: each limit at each step.

use super::parts::{Tone, badge, table};
use crate::by_request::{found_text, steps};
use crate::model::{LimitResult, LoadReport, StepBreakdown};
use crate::totals::is_valid;
use maud::{Html, html};

pub(super) fn panel(load: &LoadReport, breakdowns: &[StepBreakdown]) -> Html {
    let steps = steps(load, breakdowns);
    let results: Vec<Vec<LimitResult>> = steps.iter().map(|view| view.limits()).collect();
    let Some(limits) = results.first().filter(|limits| !limits.is_empty()) else { return html! {} };
    let paces: Vec<String> = steps.iter().map(|view| view.title(load)).collect();
    let titles: Vec<&str> = ["Limit"].into_iter().chain(paces.iter().map(String::as_str)).collect();
    let rows = html! {
        @for (place, limit) in limits.iter().enumerate() {
            tr {
                th.text scope="row" { (limit.text) }
                @for (view, results) in steps.iter().zip(&results) {
                    td.whole { @if let Some(result) = results.get(place) { (cell(result, is_valid(view.step))) } }
                }
            }
        }
    };
    html! {
        div.panel {
            h3 { "Limits" }
            p.remark { "Latency counts from when a request was due, and includes timeouts." }
            (table(&titles, &rows))
        }
    }
}

fn cell(limit: &LimitResult, is_valid: bool) -> Html {
    let (tone, word) = match (is_valid, limit.held) {
        (false, _) => (Tone::Warn, "INVALID"),
        (true, true) => (Tone::Good, "PASS"),
        (true, false) => (Tone::Bad, "breached"),
    };
    html! { (badge(tone, word)) " " (found_text(limit)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{LatencySummary, LoadStep, SloFigure, SloLimit, Validity};

    #[test]
    fn only_what_was_measured_below_its_limit_has_held() {
        let limit = SloLimit { text: "p99<5ms".to_owned(), figure: SloFigure::P99, below: 5_000.0 };
        let step = |ok, p99_us| {
            let intended = LatencySummary { p99_us, ..LatencySummary::default() };
            LoadStep { ok, intended, ..LoadStep::default() }
        };
        let late = LoadStep { validity: Validity::Invalid("late".to_owned()), ..step(9, 1) };
        let cases = [
            (step(9, 4_999), "PASS"),
            (step(9, 5_000), "breached"),
            (step(0, 0), "not measured"),
            (late, "INVALID"),
        ];
        for (step, word) in cases {
            let load = LoadReport { slo: vec![limit.clone()], steps: vec![step], ..LoadReport::default() };
            let text = panel(&load, &[]).into_string();
            assert!(text.contains(word) && text.contains("p99&lt;5ms"), "{word}: {text}");
        }
    }
}
