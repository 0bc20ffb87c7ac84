//! Where the service saturates: latency and success rate against the offered rate.
//!
//! Two drawings over one axis, because a second y axis would make the crossing of two lines look like a
//! fact. The knee is stated by rule (the highest rate that is valid and sustained), not found by eye.

use super::chart::legend::{Mark, legend};
use super::chart::plot::{Axis, Frame, axes, columns, svg};
use super::chart::scale::Scale;
use super::chart::{line, num};
use super::over_time::micros_tick;
use super::parts::{figure, table};
use crate::format::{percent, rate};
use crate::model::{LoadReport, LoadStep, StepBreakdown};
use crate::totals::{highest_carried, is_valid, percentiles};
use maud::{Html, html};

/// Latency above.
const UPPER: Frame = Frame { bottom: 138.0, ..Frame::HALF };
/// Good answers below.
const LOWER: Frame = Frame { top: 212.0, ..Frame::HALF };

pub(super) fn panel(load: &LoadReport, breakdowns: &[StepBreakdown]) -> Html {
    let mut steps: Vec<&LoadStep> = load.steps.iter().filter(|step| step.target_rps > 0.0).collect();
    // One rate has no knee.
    if steps.iter().all(|step| step.target_rps == steps[0].target_rps) {
        return html! {};
    }
    steps.sort_by(|left, right| left.target_rps.total_cmp(&right.target_rps));
    let x = Scale::log_over(steps.iter().map(|step| step.target_rps), UPPER.across());
    let drawing = html! {
        (intervals(load, &x))
        (upper(&steps, &x))
        (lower(&steps, &x))
        @if let Some(at) = highest_carried(load).and_then(|step| x.at(step.target_rps)) {
            g.knee {
                line x1=(num(at)) x2=(num(at)) y1=(num(UPPER.top)) y2=(num(LOWER.upward().0)) {}
                text x=(num(at - 5.0)) y=(num(UPPER.top + 11.0)) text-anchor="end" { "highest sustained" }
            }
        }
        (columns(Frame { top: UPPER.top, ..LOWER }, &hints(&steps, &x)))
    };
    let key = legend(&[
        (Mark::Line("c-p999"), "intended p99.9"),
        (Mark::Line("c-p99"), "p99"),
        (Mark::Line("c-p50"), "p50"),
        (Mark::Line("c-good"), "successful"),
    ]);
    let has_invalid = steps.iter().any(|step| !is_valid(step));
    let remark = if has_invalid { "A hollow point is an INVALID step, which the lines skip." } else { "" };
    let title = "Latency and success rate against the offered rate";
    let drawn = html! {
        (svg(UPPER, title, drawing))
        @if !load.knees.is_empty() { (rules(load)) }
        @if let Some(note) = breakdowns.iter().find_map(|breakdown| breakdown.unrecovered.as_ref()) { p { (note) } }
    };
    figure("Knee", remark, key, drawn)
}

fn rules(load: &LoadReport) -> Html {
    let rows = html! {
        @for knee in &load.knees {
            tr { th scope="row" { (knee.rule.name()) } td { (knee.text()) } }
        }
    };
    table(&["Rule", "Knee; intervals are shaded above"], &rows)
}

/// A band for each knee that is bounded on both sides.
fn intervals(load: &LoadReport, x: &Scale) -> Html {
    let bands = load.knees.iter().filter_map(|knee| Some((x.at(knee.low_rps?)?, x.at(knee.high_rps?)?)));
    html! {
        @for (from, to) in bands {
            rect class="knee-interval" x=(num(from)) y=(num(UPPER.top)) width=(num((to - from).max(1.0)))
                height=(num(LOWER.upward().0 - UPPER.top)) {}
        }
    }
}

fn upper(steps: &[&LoadStep], x: &Scale) -> Html {
    let all =
        steps.iter().flat_map(|step| [step.intended.p50_us, step.intended.p99_us, step.intended.p999_us]);
    let y = Scale::log_over(all.map(|value| value as f64), UPPER.upward());
    html! {
        (axes(UPPER,
            &Axis { scale: *x, ticks: Vec::new(), text: rate, name: "" },
            &Axis { scale: y, ticks: y.ticks(5), text: micros_tick, name: "latency (log)" }))
        (series(steps, "c-p50", |step| place(x, &y, step, step.intended.p50_us as f64)))
        (series(steps, "c-p99", |step| place(x, &y, step, step.intended.p99_us as f64)))
        (series(steps, "c-p999", |step| place(x, &y, step, step.intended.p999_us as f64)))
    }
}

fn lower(steps: &[&LoadStep], x: &Scale) -> Html {
    let shares = || steps.iter().map(|step| good_share(step)).filter(|share| share.is_finite());
    // From a round share below the least one, so that one lost percent can be seen.
    let least = shares().fold(100.0, f64::min);
    let low = if least >= 90.0 {
        90.0
    } else if least >= 50.0 {
        50.0
    } else {
        0.0
    };
    let y = Scale::linear(low, 100.0, LOWER.upward());
    html! {
        (axes(LOWER,
            &Axis { scale: *x, ticks: ticks(&Vec::from_iter(steps.iter().map(|step| step.target_rps)), x), text: rate, name: "offered requests per second (log)" },
            &Axis { scale: y, ticks: y.ticks(2), text: |tick| format!("{tick} %"), name: "ok" }))
        (series(steps, "c-good", |step| place(x, &y, step, good_share(step))))
    }
}

fn place(x: &Scale, y: &Scale, step: &LoadStep, value: f64) -> Option<(f64, f64)> {
    Some((x.at(step.target_rps)?, y.at(value)?))
}

/// A line through the valid steps and a mark at every step.
fn series(steps: &[&LoadStep], class: &str, place: impl Fn(&LoadStep) -> Option<(f64, f64)>) -> Html {
    let valid = steps.iter().filter(|step| is_valid(step));
    html! {
        path class={ "line " (class) } d=(line(valid.map(|step| place(step)).filter(Option::is_some))) {}
        @for step in steps {
            @if let Some((x, y)) = place(step) {
                circle class={ "mark " (class) @if !is_valid(step) { " hollow" } } cx=(num(x)) cy=(num(y)) r="3.4" {}
            }
        }
    }
}

/// Rates of the steps as ticks, as far as their labels have room: near the knee steps lie close together.
pub(super) fn ticks(rates: &[f64], x: &Scale) -> Vec<f64> {
    const APART: f64 = 50.0;
    // From the end: the highest rate is the one that matters.
    let mut rates: Vec<f64> = rates.iter().rev().copied().collect();
    rates.dedup_by(|next, kept| x.at(*kept).zip(x.at(*next)).is_none_or(|(kept, next)| kept - next < APART));
    rates
}

/// Good answers in percent of what was offered.
fn good_share(step: &LoadStep) -> f64 {
    step.ok as f64 / step.offered as f64 * 100.0
}

fn hints(steps: &[&LoadStep], x: &Scale) -> Vec<(f64, String)> {
    let hint = |step: &&LoadStep| {
        let at = x.at(step.target_rps)?;
        let state = match (is_valid(step), step.carried) {
            (false, _) => "INVALID",
            (true, true) => "sustained",
            (true, false) => "missed",
        };
        let [p50, p99, p999] = percentiles(&step.intended);
        let text = format!(
            "{}/s, {state}\nintended p99.9 {p999}\nintended p99 {p99}\nintended p50 {p50}\nsuccessful {}",
            rate(step.target_rps),
            percent(step.ok, step.offered)
        );
        Some((at, text))
    };
    steps.iter().filter_map(hint).collect()
}
