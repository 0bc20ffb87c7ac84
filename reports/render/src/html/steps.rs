//! The step table: every figure of every step, and why a step is invalid or was missed.

use super::parts::{Tone, badge, table};
use crate::by_request::{counted, steps};
use crate::format::{NONE, count, cpus, duration, percent, rate};
use crate::model::{LoadReport, LoadStep, StepBreakdown, Validity};
use crate::totals::{error_classes, errors, goodput, is_closed_loop, is_valid, percentiles};
use maud::{Html, html};

/// Columns that every table has.
const COLUMNS: usize = 18;

pub(super) fn panel(load: &LoadReport, breakdowns: &[StepBreakdown]) -> Html {
    if load.steps.is_empty() {
        return html! {};
    }
    if is_closed_loop(load.target_rps) {
        return closed_loop(load, breakdowns);
    }
    // Only a service in the generator's process has its CPU use measured.
    let has_cpus = load.steps.iter().any(|step| step.cluster_cpus.is_some());
    html! {
        div.panel id="steps" {
            h3 { "Steps" }
            p.remark {
                "Each step runs at one rate" (held_for(load)) "; for a schedule, its mean rate is shown. On time: sent "
                "within 10 ms of being due. TTFB: from sending a request to the first byte of its response."
            }
            div.scroll {
                table.steps {
                    (head(has_cpus))
                    tbody { @for step in &load.steps { (row(step, has_cpus)) } }
                }
            }
        }
    }
}

/// Without a schedule nothing is late or queued.
fn closed_loop(load: &LoadReport, breakdowns: &[StepBreakdown]) -> Html {
    let offered = format!("#{}", counted(load, breakdowns));
    let titles =
        ["Load", &offered, "#ok/s", "#errors", "#p50", "#p99", "#p99.9", "#generator CPUs", "Verdict"];
    let rows = html! {
        @for view in steps(load, breakdowns) {
            @let step = view.step;
            tr {
                th.whole scope="row" { (view.pace()) }
                @for value in [count(step.offered), rate(goodput(step)), count(errors(step))] { td.number { (value) } }
                @for value in percentiles(&step.intended) { td.number { (value) } }
                td.number { (cpus(step.client_cpus)) }
                td { (service(step)) }
            }
            @for remark in remarks(step) { tr.remark { td colspan=(titles.len()) { div.remarks { (remark) } } } }
        }
    };
    html! {
        div.panel id="steps" {
            h3 { "Steps" }
            p.remark { "Each step runs with a fixed number of users" (held_for(load)) "." }
            (table(&titles, &rows))
        }
    }
}

/// ` for 30 s`, if all steps are equally long.
fn held_for(load: &LoadReport) -> String {
    let mut lengths = load.steps.iter().map(|step| step.duration_seconds);
    match lengths.next() {
        Some(first) if lengths.all(|length| length == first) => format!(" for {}", duration(first)),
        _ => String::new(),
    }
}

fn head(has_cpus: bool) -> Html {
    let groups = [
        ("Rate", 2),
        ("Sent", 1),
        ("Responses", 3),
        ("Intended", 3),
        ("Service", 4),
        ("Generator", 2),
        ("CPUs", 1 + usize::from(has_cpus)),
    ];
    let names = [
        "target/s",
        "offered",
        "on time",
        "ok",
        "ok/s",
        "errors",
        "p50",
        "p99",
        "p99.9",
        "p50",
        "p99",
        "p99.9",
        "TTFB p99",
        "queue p99",
        "lag p99",
        "client",
    ];
    html! {
        thead {
            tr.groups {
                @for (group, width) in groups { th scope="colgroup" colspan=(width) { (group) } }
                th scope="colgroup" colspan="2" { "Verdict" }
            }
            tr {
                @for name in names { th.number scope="col" { (name) } }
                @if has_cpus { th.number scope="col" { "service" } }
                th scope="col" { "generator" }
                th scope="col" { "service" }
            }
        }
    }
}

fn row(step: &LoadStep, has_cpus: bool) -> Html {
    let remarks = remarks(step);
    html! {
        tr.has-remark[!remarks.is_empty()] {
            th.number scope="row" { (rate(step.target_rps)) }
            @for value in figures(step) { td.number { (value) } }
            @if has_cpus { td.number { (step.cluster_cpus.map_or_else(|| NONE.to_owned(), cpus)) } }
            td { (generator(step)) }
            td { (service(step)) }
        }
        @if !remarks.is_empty() {
            tr.remark {
                td colspan=(COLUMNS + usize::from(has_cpus)) {
                    // Held to the width of the window, however wide the table is.
                    div.remarks { @for remark in remarks { div { (remark) } } }
                }
            }
        }
    }
}

fn figures(step: &LoadStep) -> [String; 15] {
    let [intended, service, queue, lag] =
        [&step.intended, &step.service, &step.queue, &step.pacer_lag].map(percentiles);
    let ([p50, p99, p999], [service_p50, service_p99, service_p999]) = (intended, service);
    let ([_, queue, _], [_, lag, _]) = (queue, lag);
    let [_, first_byte, _] = percentiles(&step.first_byte);
    [
        count(step.offered),
        percent(step.sent_on_time, step.offered),
        count(step.ok),
        rate(goodput(step)),
        count(errors(step)),
        p50,
        p99,
        p999,
        service_p50,
        service_p99,
        service_p999,
        first_byte,
        queue,
        lag,
        cpus(step.client_cpus),
    ]
}

fn generator(step: &LoadStep) -> Html {
    match (is_valid(step), step.is_sustained_late()) {
        (false, _) => badge(Tone::Warn, "INVALID"),
        (true, true) => badge(Tone::Warn, "LATE"),
        (true, false) => badge(Tone::Good, "VALID"),
    }
}

fn service(step: &LoadStep) -> Html {
    match (is_valid(step), step.carried) {
        (false, _) => badge(Tone::Quiet, "no verdict"),
        (true, true) => badge(Tone::Good, "sustained"),
        (true, false) => badge(Tone::Bad, "missed"),
    }
}

/// Reasons and error classes, below the figures.
fn remarks(step: &LoadStep) -> Vec<String> {
    let mut remarks = Vec::new();
    if let Validity::Invalid(reason) = &step.validity {
        remarks.push(format!("INVALID: {reason}"));
    }
    if let (true, false) = (is_valid(step), step.carried) {
        remarks.push(format!("Missed: {}", step.missed.as_deref().unwrap_or("no reason given")));
    }
    if errors(step) > 0 {
        remarks.push(format!("Errors: {}", error_classes(step)));
    }
    remarks
}
