//! The tables of load steps, and of faults under load.

use super::paint::{Colour, Paint, plain};
use super::{DUE, WIDTH, requests};
use crate::by_request::{StepView, counted, decisive, steps};
use crate::format::{clip, count, duration, micros, percent, plural, rate};
use crate::model::{LoadConsistency, LoadFault, LoadReport, StepBreakdown, Validity};
use crate::totals::{errors, fault_figures, fault_name, goodput, is_closed_loop, new_leader, percentiles};
use crate::verdict::{Half, HalfVerdict, consistency_held, writes};

/// Steps that are shown; of more, the highest rates.
const MOST_STEPS: usize = 10;
const FAULT_TITLES: [&str; 7] = ["at", "lasted", "outage", "next ok", "p99", "failed", "recovered"];
/// Faults that are shown; of more, the first.
const MOST_FAULTS: usize = 10;
/// Lines of a checker's evidence, which may quote a program's last output.
const MOST_EVIDENCE: usize = 24;
/// Columns of the figures before the result.
const FIGURES: usize = 75;

pub(super) fn lines(load: &LoadReport, breakdowns: &[StepBreakdown], paint: Paint) -> Vec<String> {
    let title = format!("{}, {}", load.target, duration(load.elapsed_seconds));
    let mut lines =
        vec![String::new(), format!("{}  {}", paint.bold("Load"), clip(&plain(&title), WIDTH - 6))];
    let is_closed = is_closed_loop(load.target_rps);
    if is_closed && !load.steps.is_empty() {
        let offered = counted(load, breakdowns);
        lines.push(paint.dim(&row(["load", offered, "ok/s", "errors", "p50", "p99", "p99.9", "max"])));
    } else if !load.steps.is_empty() {
        lines.push(paint.dim(&format!("  {DUE}")));
        lines.push(paint.dim(&format!("{:>33}{:>27}{:>15}", "", "intended latency", "service")));
        lines.push(paint.dim(&row(["target/s", "on time", "ok/s", "errors", "p50", "p99", "p99.9", "p99"])));
    }
    let left_out = load.steps.len().saturating_sub(MOST_STEPS);
    for view in steps(load, breakdowns).iter().skip(left_out) {
        lines.push(step_line(view, is_closed, paint));
    }
    if left_out > 0 {
        lines.push(format!("  {left_out} earlier steps are not shown; the page and the JSON have them"));
    }
    for knee in &load.knees {
        lines.push(clip(&format!("  knee by {:<16}{}", knee.rule.name(), knee.text()), WIDTH));
    }
    if let Some(note) = breakdowns.iter().find_map(|breakdown| breakdown.unrecovered.as_ref()) {
        lines.extend(super::wrap(note, WIDTH - 2, usize::MAX).into_iter().map(|line| format!("  {line}")));
    }
    lines.extend(decisive(load, breakdowns).and_then(|view| transfer_line(load, &view)));
    lines.extend(bottleneck_lines(load, breakdowns, paint));
    let by_request = decisive(load, breakdowns)
        .filter(|_| !breakdowns.is_empty())
        .map(|view| requests::lines(load, &view, paint))
        .unwrap_or_default();
    let is_apart = !by_request.is_empty();
    lines.extend(by_request);
    let rest = faults_and_checks(load, paint);
    if is_apart && !rest.is_empty() {
        lines.push(String::new());
    }
    [lines, rest].concat()
}

fn bottleneck_lines(load: &LoadReport, breakdowns: &[StepBreakdown], paint: Paint) -> Vec<String> {
    let Some((_, found)) = crate::bottleneck::shown(load, breakdowns) else { return Vec::new() };
    let summary = super::wrap(&format!("bottleneck: {}", found.summary), WIDTH - 2, 4);
    let evidence = found.evidence.iter().flat_map(|it| super::wrap(it, WIDTH - 4, 4));
    let summary = summary.iter().map(|it| format!("  {}", paint.bold(it)));
    [String::new()].into_iter().chain(summary).chain(evidence.map(|it| format!("    {it}"))).collect()
}

fn transfer_line(load: &LoadReport, view: &StepView<'_>) -> Option<String> {
    let [sent, received] = view.byte_rates()?;
    let at = if load.steps.len() > 1 { format!(" at {}", view.title(load)) } else { String::new() };
    Some(clip(&format!("  transfer{at}: {sent} sent, {received} received"), WIDTH))
}

fn faults_and_checks(load: &LoadReport, paint: Paint) -> Vec<String> {
    let mut lines = Vec::new();
    if !load.faults.is_empty() {
        lines.push(paint.dim(&fault_row("fault", FAULT_TITLES)));
        for fault in load.faults.iter().take(MOST_FAULTS) {
            lines.push(fault_line("", fault, &load.faults));
            lines.extend(new_leader(fault).map(|time| format!("    time to a new leader: {time}")));
        }
    }
    if load.faults.len() > MOST_FAULTS {
        lines.push(format!("  {} later faults are in the HTML report", load.faults.len() - MOST_FAULTS));
    }
    // The lines below say it where writes were counted, or something is wrong.
    let Half { verdict, sentence } = writes(load);
    if !load.faults.is_empty()
        && load.consistency.is_none()
        && matches!(verdict, HalfVerdict::Held | HalfVerdict::NotRun)
    {
        lines.push(format!("  {sentence}"));
    }
    if let Some(comparison) = &load.comparison {
        let compared = comparison.lines();
        lines.extend(compared.iter().take(MOST_STEPS + 1).map(|line| plain(line)));
    }
    lines.extend(load.consistency.as_ref().map(|found| consistency_line(found, paint)));
    lines.extend(judge_lines(load, paint));
    lines.extend(load.unchecked.as_ref().map(|reason| {
        let reason = clip(&plain(reason), WIDTH - 24);
        format!("  writes: {} {reason}", paint.colour(Colour::Yellow, "NOT VERIFIED:"))
    }));
    lines
}

fn row(cells: [&str; 8]) -> String {
    let [target, on_time, ok, errors, p50, p99, p999, service] = cells;
    format!("{target:>9}{on_time:>10}{ok:>9}{errors:>9}{p50:>10}{p99:>9}{p999:>9}{service:>10}")
}

fn step_line(view: &StepView<'_>, is_closed_loop: bool, paint: Paint) -> String {
    let step = view.step;
    let ([p50, p99, p999], [_, service, _]) = (percentiles(&step.intended), percentiles(&step.service));
    let cells = [
        view.pace_cell(),
        if is_closed_loop { count(step.offered) } else { percent(step.sent_on_time, step.offered) },
        rate(goodput(step)),
        count(errors(step)),
        p50,
        p99,
        p999,
        if is_closed_loop && step.intended.count > 0 { micros(step.intended.max_us) } else { service },
    ];
    let figures = row(cells.each_ref().map(String::as_str));
    let (colour, result) = match &step.validity {
        Validity::Invalid(reason) if reason.starts_with("interrupted") => (Colour::Yellow, "interrupted"),
        Validity::Invalid(_) => (Colour::Yellow, "INVALID (generator)"),
        Validity::Valid if step.is_sustained_late() => (Colour::Yellow, "sustained, sent late"),
        Validity::Valid if step.carried => (Colour::Green, "sustained"),
        Validity::Valid => (Colour::Red, "missed"),
    };
    // Absurdly large figures push the result to the right; the line still ends where it should.
    let room = WIDTH.saturating_sub(figures.chars().count().max(FIGURES) + 2);
    format!("{}  {}", clip(&figures, WIDTH - 2), paint.colour(colour, &clip(result, room)))
}

fn fault_row(what: &str, cells: [&str; 7]) -> String {
    let [at, lasted, silence, next, p99, failed, carried] = cells;
    let row = format!(
        "  {:<34}{at:>9}{lasted:>9}{silence:>9}{next:>9}{p99:>9}{failed:>8}{carried:>10}",
        clip(what, 33)
    );
    clip(&row, WIDTH)
}

/// What the same faults cost in a simulation and in real processes: a line each, one below the other.
pub fn faults_beside(simulated: &[LoadFault], real: &[LoadFault]) -> String {
    let pairs = simulated.iter().zip(real);
    let lines = pairs.flat_map(|(one, other)| {
        [fault_line("simulated ", one, simulated), fault_line("real      ", other, real)]
    });
    [fault_row("fault", FAULT_TITLES)].into_iter().chain(lines).map(|line| line + "\n").collect()
}

fn fault_line(world: &str, fault: &LoadFault, all: &[LoadFault]) -> String {
    let figures = fault_figures(fault, all);
    fault_row(&plain(&format!("{world}{}", fault_name(fault))), figures.each_ref().map(String::as_str))
}

/// That the judges agree, or the first evidence of each that does not.
fn judge_lines(load: &LoadReport, paint: Paint) -> Vec<String> {
    let (judged, mut lines) = (&load.judged, Vec::new());
    for judge in judged.names() {
        if let Some(evidence) = judged.found_by(judge).first() {
            lines.push(format!("  {}: {}", plain(judge), paint.colour(Colour::Red, "FAIL")));
            let wrapped = evidence.lines().flat_map(|line| super::wrap(line, WIDTH - 4, 4));
            lines.extend(wrapped.take(MOST_EVIDENCE).map(|line| format!("    {line}")));
        }
    }
    if let Some(text) = judged.set_aside_text() {
        lines.extend(super::wrap(&text, WIDTH - 2, 6).iter().map(|line| format!("  {line}")));
    } else if lines.is_empty() && !judged.names().is_empty() && !judged.has_checked_data() {
        lines.push("  history: the system has kept serving; no data was checked".to_owned());
    } else if lines.is_empty() && !judged.names().is_empty() {
        let held = paint.colour(Colour::Green, "PASS:");
        let (checkers, operations) =
            (plural(judged.names().len() as u64, "checker"), count(judged.operations));
        lines.push(format!("  history: {held} {operations} recorded operations, {checkers}"));
    }
    lines
}

fn consistency_line(found: &LoadConsistency, paint: Paint) -> String {
    let figures = format!(
        "{} acknowledged, {} stored, {} unknown",
        count(found.acknowledged),
        count(found.stored),
        count(found.unknown)
    );
    if consistency_held(found) {
        format!("  writes: {} {figures}", paint.colour(Colour::Green, "all acknowledged writes are stored:"))
    } else {
        format!("  writes: {} {figures}", paint.colour(Colour::Red, "FAIL:"))
    }
}
