//! The summary's section on a load: its steps, requests, limits, errors and faults.

use super::text::{cell, code, prose};
use crate::by_request::{EVENT_TITLES, REQUEST_TITLES, StepView, decisive, found_text, request_cells, steps};
use crate::format::{count, percent, rate};
use crate::model::{LoadReport, StepBreakdown, Validity};
use crate::terminal::DUE;
use crate::totals::{
    error_classes, fault_figures, fault_name, goodput, is_closed_loop, is_valid, percentiles,
};
use crate::verdict::{consistency_held, writes};

/// Rows of a table. GitHub shows no summary of more than a mebibyte.
const MOST_ROWS: usize = 50;

pub(super) fn section(load: &LoadReport, breakdowns: &[StepBreakdown]) -> String {
    let mut out = format!("\n## Load: {}\n\n", cell(&load.target));
    out += if is_closed_loop(load.target_rps) {
        "| load | ok/s | errors | p50 | p99 | p99.9 | result |\n|---:|---:|---|---:|---:|---:|---|\n"
    } else {
        "| target/s | sent on time | ok/s | errors | intended p50 | p99 | p99.9 | service p99 | result |\n\
         |---:|---:|---:|---|---:|---:|---:|---:|---|\n"
    };
    out.extend(steps(load, breakdowns).iter().map(|view| step_row(view, is_closed_loop(load.target_rps))));
    out += &format!("\n{DUE}\n");
    out.extend(crate::bottleneck::left_out(breakdowns).iter().map(|it| format!("\n{}\n", prose(it))));
    if let Some((_, found)) = crate::bottleneck::shown(load, breakdowns) {
        out += &format!("\n**Bottleneck:** {}\n\n", prose(&found.summary));
        out.extend(found.evidence.iter().map(|it| format!("- {}\n", prose(it))));
    }
    if let Some(view) = decisive(load, breakdowns) {
        out += &by_request(&view, &view.title(load));
    }
    out += &faults(load);
    if let Some(reason) = &load.unchecked {
        out += &format!("\nConsistency **unknown**: {}.\n", cell(reason));
    }
    if let Some(found) = &load.consistency {
        let word = if consistency_held(found) { "PASS" } else { "**FAIL**" };
        out += &format!(
            "\nConsistency {word}: {} acknowledged, {} stored, {} unknown.\n",
            count(found.acknowledged),
            count(found.stored),
            count(found.unknown)
        );
    }
    out
}

fn step_row(view: &StepView<'_>, is_closed_loop: bool) -> String {
    let step = view.step;
    let result = match &step.validity {
        Validity::Invalid(reason) => format!("INVALID: {reason}"),
        Validity::Valid if step.is_sustained_late() => {
            "sustained, but the load generator was late".to_owned()
        }
        Validity::Valid if step.carried => "sustained".to_owned(),
        Validity::Valid => format!("missed: {}", step.missed.as_deref().unwrap_or("no reason given")),
    };
    let ([p50, p99, p999], [_, service, _]) = (percentiles(&step.intended), percentiles(&step.service));
    let figures =
        format!("{} | {} | {p50} | {p99} | {p999}", rate(goodput(step)), cell(&error_classes(step)));
    let (pace, result) = (view.pace_cell(), cell(&result));
    if is_closed_loop {
        return format!("| {pace} | {figures} | {result} |\n");
    }
    format!("| {pace} | {} | {figures} | {service} | {result} |\n", percent(step.sent_on_time, step.offered))
}

fn by_request(view: &StepView<'_>, at: &str) -> String {
    let mut out = String::new();
    if let Some([sent, received]) = view.byte_rates() {
        out += &format!("\nTransfer at {at}: {sent} sent, {received} received.\n");
    }
    if view.requests().len() > 1 {
        let rows = view.worst_requests(MOST_ROWS).into_iter();
        let rows =
            rows.map(|request| format!("{} | {}", code(&request.name), request_cells(request).join(" | ")));
        out += &table(&format!("request at {at}"), &REQUEST_TITLES, rows, view.requests().len());
    }
    let events = view.events();
    let rows = events.iter().map(|(name, cells)| format!("{} | {}", code(name), cells.join(" | ")));
    out += &table(&format!("server-sent events at {at}"), &EVENT_TITLES, rows, events.len());
    let mut limits = if is_valid(view.step) { view.limits() } else { Vec::new() };
    limits.sort_by_key(|limit| limit.held);
    let rows = limits.iter().map(|limit| {
        let word = if limit.held { "PASS" } else { "**breached**" };
        format!("{} | {} | {word}", code(&limit.text), found_text(limit))
    });
    out += &table(&format!("limit at {at}"), &["measured", "result"], rows, limits.len());
    // Otherwise the step's row has said it all.
    let failures = view.failures();
    if view.requests().len() > 1 || failures.iter().any(|failed| failed.reason.is_some()) {
        let rows = failures.iter().map(|failed| code(&view.failure_text(failed)));
        out += &table(&format!("errors at {at}"), &[], rows, failures.len());
    }
    out
}

fn faults(load: &LoadReport) -> String {
    if load.faults.is_empty() {
        return String::new();
    }
    let titles = ["began", "lasted", "outage", "next success", "p99", "failed", "recovered"];
    let rows = load.faults.iter();
    let rows = rows.map(|fault| {
        format!("{} | {}", cell(&fault_name(fault)), fault_figures(fault, &load.faults).join(" | "))
    });
    table("fault", &titles, rows, load.faults.len()) + &format!("\n{}\n", cell(&writes(load).sentence))
}

/// A table of `all` rows, or of the first of them; nothing if there are none. `figures` are aligned right.
fn table(corner: &str, figures: &[&str], rows: impl Iterator<Item = String>, all: usize) -> String {
    if all == 0 {
        return String::new();
    }
    let titles = [&[corner][..], figures].concat().join(" | ");
    let mut out = format!("\n| {titles} |\n|---|{}\n", "---:|".repeat(figures.len()));
    out.extend(rows.take(MOST_ROWS).map(|row| format!("| {row} |\n")));
    if all > MOST_ROWS {
        out += &format!("\nThe HTML report has {} more.\n", count((all - MOST_ROWS) as u64));
    }
    out
}
