//! The step table: every figure of every step, and why a step is invalid or was missed.

use super::parts::{Tone, badge};
use crate::format::{NONE, count, cpus, duration, percent, rate};
use crate::model::{LoadReport, LoadStep, Validity};
use crate::totals::{error_classes, errors, goodput, is_valid, percentiles};
use maud::{Markup, html};

/// Columns of the table.
const COLUMNS: usize = 19;

pub(super) fn panel(load: &LoadReport) -> Markup {
    html! {
        div.panel id="steps" {
            h3 { "Steps" }
            p.remark { "Each step holds one rate" (held_for(load)) "; of a schedule it is the mean. On time: sent within 10 ms of the due time." }
            p.remark { "TTFB: from sending a request to the first byte of its answer." }
            @if load.steps.is_empty() {
                p { "No step was measured." }
            } @else {
                div.scroll {
                    table.steps {
                        (head())
                        tbody { @for step in &load.steps { (row(step)) } }
                    }
                }
            }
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

fn head() -> Markup {
    let groups = [
        ("Rate", 2),
        ("Sent", 1),
        ("Answers", 3),
        ("Intended", 3),
        ("Service", 4),
        ("Generator", 2),
        ("CPUs", 2),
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
        "cluster",
    ];
    html! {
        thead {
            tr.groups {
                @for (group, width) in groups { th scope="colgroup" colspan=(width) { (group) } }
                th scope="colgroup" colspan="2" { "Judgement" }
            }
            tr {
                @for name in names { th.number scope="col" { (name) } }
                th scope="col" { "generator" }
                th scope="col" { "cluster" }
            }
        }
    }
}

fn row(step: &LoadStep) -> Markup {
    let remarks = remarks(step);
    html! {
        tr.has-remark[!remarks.is_empty()] {
            th.number scope="row" { (rate(step.target_rps)) }
            @for value in figures(step) { td.number { (value) } }
            td { (generator(step)) }
            td { (cluster(step)) }
        }
        @if !remarks.is_empty() {
            tr.remark {
                td colspan=(COLUMNS) {
                    // Held to the width of the window, however wide the table is.
                    div.remarks { @for remark in remarks { div { (remark) } } }
                }
            }
        }
    }
}

fn figures(step: &LoadStep) -> [String; 16] {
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
        step.cluster_cpus.map_or_else(|| NONE.to_owned(), cpus),
    ]
}

fn generator(step: &LoadStep) -> Markup {
    if is_valid(step) { badge(Tone::Good, "VALID") } else { badge(Tone::Warn, "INVALID") }
}

fn cluster(step: &LoadStep) -> Markup {
    match (is_valid(step), step.carried) {
        (false, _) => badge(Tone::Quiet, "no verdict"),
        (true, true) => badge(Tone::Good, "carried"),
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
