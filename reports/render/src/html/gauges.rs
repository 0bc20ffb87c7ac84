//! What was read once a second, a chart for each gauge: where requests wait, why they fail, and who is busy.

use super::chart::legend::{Mark, legend};
use super::chart::line;
use super::chart::plot::{Axis, axes, columns, svg};
use super::chart::scale::Scale;
use super::over_time::{FRAME, colour, faults, micros_tick, nodes, thinned, time_axis, time_scale};
use super::parts::figure;
use crate::by_request::cause_text;
use crate::format::{instant, rate};
use crate::model::{Gauge, LoadReport, LoadSlice};
use maud::{Html, html};
use std::collections::BTreeSet;

/// Title and remark.
fn words(gauge: Gauge) -> (&'static str, &'static str) {
    match gauge {
        Gauge::Requests => (
            "In flight and queued",
            "A request is queued when it is due while every virtual user awaits a response.",
        ),
        Gauge::Errors => ("Errors over time", "Failures per second, by cause."),
        Gauge::CpuPercent => ("CPU", "100 % is one core. Everything in one process is measured together."),
        Gauge::PacerLagUs => {
            ("Pacer lag", "The longest the load generator overslept. The service does not cause this.")
        }
        Gauge::CommitUs => ("Commit latency", "From proposing an entry to its commit; mean per second."),
        Gauge::FsyncUs => ("Fsync latency", "Writing and syncing the log; mean per second."),
    }
}

pub(super) fn panel(load: &LoadReport, gauge: Gauge) -> Html {
    let (title, remark) = words(gauge);
    let (slices, width) = (&load.detail.slices, load.detail.slice_seconds());
    let readings = || slices.iter().filter_map(|slice| slice.gauges.get(&gauge)).flatten();
    let names: BTreeSet<&str> = readings().map(|(name, _)| name.as_str()).collect();
    if names.is_empty() {
        return html! {};
    }
    let series = coloured(names, nodes(load));
    let (x, y) = (time_scale(load), value_axis(gauge, readings().map(|(_, value)| *value as f64)));
    let timed = || slices.iter().enumerate().map(|(place, slice)| (place as f64 * width as f64, slice));
    let path = |name: &str| {
        line(timed().map(|(at, slice)| Some((x.at(at)?, y.scale.at(reading(slice, gauge, name)?)?))))
    };
    let hint = |(at, slice): (f64, &LoadSlice)| {
        let mut text = format!("at {}", instant(at));
        for (name, value) in slice.gauges.get(&gauge).into_iter().flatten() {
            text += &format!("\n{} {}", label(gauge, name), (y.text)(*value as f64));
        }
        Some((x.at(at)?, text))
    };
    let hints: Vec<(f64, String)> = timed().filter_map(hint).collect();
    let drawing = html! {
        (faults(load, &x))
        (axes(FRAME, &time_axis(&x), &y))
        @for (class, name) in &series { path class={ "line " (class) } d=(path(name)) {} }
        (columns(FRAME, &hints))
    };
    let labels: Vec<String> = series.iter().map(|(_, name)| label(gauge, name)).collect();
    let marks = series.iter().map(|&(class, _)| Mark::Line(class));
    let key: Vec<(Mark, &str)> = marks.zip(labels.iter().map(String::as_str)).collect();
    let remark = format!("{remark}{}", thinned(width as usize, "worst"));
    figure(title, &remark, legend(&key), svg(FRAME, title, drawing))
}

fn label(gauge: Gauge, name: &str) -> String {
    if gauge == Gauge::Errors { cause_text(name, "") } else { name.to_owned() }
}

/// A node has the same colour in every chart; other series get those that follow.
fn coloured<'a>(names: BTreeSet<&'a str>, mut order: Vec<&'a str>) -> Vec<(&'static str, &'a str)> {
    let others: Vec<&str> = names.iter().copied().filter(|name| !order.contains(name)).collect();
    order.extend(others);
    let all = order.into_iter().enumerate().map(|(place, name)| (colour(place), name));
    all.filter(|(_, name)| names.contains(name)).collect()
}

/// What was not measured is a gap in its line; errors that were not counted are none.
fn reading(slice: &LoadSlice, gauge: Gauge, name: &str) -> Option<f64> {
    let value = slice.gauges.get(&gauge).and_then(|readings| readings.get(name));
    value.map(|value| *value as f64).or((gauge == Gauge::Errors).then_some(0.0))
}

fn value_axis(gauge: Gauge, values: impl Iterator<Item = f64>) -> Axis<'static> {
    let axis = |scale: Scale, text: fn(f64) -> String, name: &'static str| Axis {
        scale,
        ticks: scale.ticks(6),
        text,
        name,
    };
    let upward = FRAME.upward();
    match gauge {
        // Up to five at least, so that no tick is a fraction of a request.
        Gauge::Requests | Gauge::Errors => {
            axis(Scale::linear_to(values.chain([5.0]), upward), rate, "requests")
        }
        Gauge::CpuPercent => axis(Scale::linear_to(values, upward), percent_tick, "of one core"),
        Gauge::PacerLagUs | Gauge::CommitUs | Gauge::FsyncUs => {
            axis(Scale::log_over(values, upward), micros_tick, "time (log)")
        }
    }
}

fn percent_tick(value: f64) -> String {
    format!("{} %", rate(value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_not_measured_is_not_zero() {
        let nothing = LoadSlice::default();
        assert_eq!(reading(&nothing, Gauge::CpuPercent, "control"), None);
        assert_eq!(reading(&nothing, Gauge::Errors, "shed"), Some(0.0));
        assert_eq!(panel(&LoadReport::default(), Gauge::Errors).into_string(), "");
    }

    #[test]
    fn a_node_keeps_its_colour() {
        let series = coloured(["generator", "worker"].into(), vec!["control", "worker"]);
        assert_eq!(series, [(colour(1), "worker"), (colour(2), "generator")]);
    }
}
