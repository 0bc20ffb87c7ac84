//! The errors of all steps, by request and class, and why they happened. When they did is in `gauges`.

use super::parts::table;
use super::requests;
use crate::by_request::{cause_text, steps};
use crate::format::{count, percent};
use crate::model::{LoadReport, StepBreakdown};
use maud::{Html, html};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Requests of one name that failed alike.
struct Row<'a> {
    cause: String,
    count: u64,
    reason: Option<&'a str>,
}

pub(super) fn panel(load: &LoadReport, breakdowns: &[StepBreakdown]) -> Html {
    let steps = steps(load, breakdowns);
    let mut sums: BTreeMap<(Option<&str>, &str), Row<'_>> = BTreeMap::new();
    for failed in steps.iter().flat_map(|view| view.failures()) {
        let key = (failed.request.map(|request| request.name.as_str()), failed.error.class.as_str());
        let cause = cause_text(&failed.error.cause, &failed.error.stage);
        let row = sums.entry(key).or_insert(Row { cause, count: 0, reason: None });
        (row.count, row.reason) = (row.count + failed.error.count, row.reason.or(failed.reason));
    }
    if sums.is_empty() {
        return html! {};
    }
    let mut totals = BTreeMap::from([(None, load.steps.iter().map(|step| step.offered).sum::<u64>())]);
    for request in steps.iter().flat_map(|view| view.requests()) {
        *totals.entry(Some(request.name.as_str())).or_default() += request.sent;
    }
    let mut rows: Vec<_> = sums.into_iter().collect();
    rows.sort_by_key(|(_, row)| Reverse(row.count));
    let (has_names, has_reasons) =
        (requests::has_panel(breakdowns), rows.iter().any(|row| row.1.reason.is_some()));
    let titles = has_names.then_some("Request").into_iter().chain(["Error", "Cause", "#Count", "#Share"]);
    let titles: Vec<&str> = titles.chain(has_reasons.then_some("First reason")).collect();
    html! {
        div.panel id="errors" {
            h3 { "Errors" }
            p.remark { "Counted over the measured part of every step." }
            (table(&titles, &html! {
                @for ((request, class), row) in &rows {
                    tr {
                        @if has_names { th.text scope="row" { (request.unwrap_or("any")) } }
                        td.whole { (class) }
                        td { (row.cause) }
                        td.number { (count(row.count)) }
                        td.number { (percent(row.count, totals[request])) }
                        @if has_reasons { td.text.reason { (row.reason.unwrap_or_default()) } }
                    }
                }
            }))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_class_is_summed_over_the_steps() {
        let mut load = crate::sample::report().load.unwrap();
        load.steps[5].errors[0].count = 7;
        load.steps.push(load.steps[5].clone());
        let row = r#"status 503</td><td>overloaded</td><td class="number">14<"#;
        assert!(panel(&load, &[]).into_string().contains(row));
    }
}
