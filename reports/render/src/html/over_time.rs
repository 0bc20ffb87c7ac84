//! The load run second by second: rates, and latencies on both clocks.

use super::chart::legend::{Mark, legend};
use super::chart::plot::{Axis, Frame, axes, columns, svg};
use super::chart::scale::Scale;
use super::chart::{area, line, num, thin};
use super::parts::figure;
use crate::format::{NONE, count, instant, micros, micros_f64, rate};
use crate::model::{Gauge, LoadReport, LoadSecond};
use crate::terminal::DUE;
use maud::{Html, html};
use std::collections::BTreeSet;

/// Points that are drawn.
const MOST: usize = 600;
pub(super) const FRAME: Frame = Frame::HALF;
/// A fault that is over at once is drawn this wide.
const LEAST: f64 = 2.5;

/// Offered, sent, answered, failed.
pub(super) fn rates(load: &LoadReport) -> Html {
    let (seconds, width) = thin::seconds(&load.seconds, MOST);
    let most = seconds.iter().flat_map(|second| [second.offered, second.sent, second.ok, second.failed]);
    let y = Scale::linear_to(most.map(|value| value as f64), FRAME.upward());
    let x = time_scale(load);
    let place = |of: fn(&LoadSecond) -> u64| -> Vec<Option<(f64, f64)>> {
        seconds.iter().map(|second| Some((x.at(second.at_seconds)?, y.at(of(second) as f64)?))).collect()
    };
    let offered: Vec<(f64, f64)> = place(|second| second.offered).into_iter().flatten().collect();
    let hints = hints(&seconds, &x, |second| {
        format!(
            "offered {}/s\nsent {}/s\nok {}/s\nfailed {}/s",
            count(second.offered),
            count(second.sent),
            count(second.ok),
            count(second.failed)
        )
    });
    let drawing = html! {
        (faults(load, &x))
        path.offered d=(area(&offered, FRAME.upward().0)) {}
        (axes(FRAME, &time_axis(&x), &Axis { scale: y, ticks: y.ticks(6), text: rate, name: "requests per second" }))
        path.line.dashed.c-sent d=(line(place(|second| second.sent))) {}
        path.line.c-ok d=(line(place(|second| second.ok))) {}
        path.line.c-failed d=(line(place(|second| second.failed))) {}
        (columns(FRAME, &hints))
    };
    let key = legend(&[
        (Mark::Box("offered"), "offered"),
        (Mark::Dashed("c-sent"), "sent"),
        (Mark::Line("c-ok"), "ok"),
        (Mark::Line("c-failed"), "failed"),
    ]);
    let remark = format!(
        "Grey is the offered rate. Where ok stays below it, requests fail or pile up.{}",
        thinned(width, "mean (for failures, the worst)")
    );
    let title = "Rates over time: offered, sent, successful and failed requests per second";
    figure("Rates over time", &remark, key, svg(FRAME, title, drawing))
}

/// Median and 99th percentile from the due time and from sending.
pub(super) fn latencies(load: &LoadReport) -> Html {
    let (seconds, width) = thin::seconds(&load.seconds, MOST);
    let all = seconds.iter().flat_map(|second| {
        [second.intended_p50_us, second.intended_p99_us, second.service_p50_us, second.service_p99_us]
    });
    let y = Scale::log_over(all.map(|value| value as f64), FRAME.upward());
    let x = time_scale(load);
    let path = |of: fn(&LoadSecond) -> u64| {
        line(seconds.iter().map(|second| Some((x.at(second.at_seconds)?, y.at(of(second) as f64)?))))
    };
    let hints = hints(&seconds, &x, |second| {
        let latency = |us| if second.ok == 0 { NONE.to_owned() } else { micros(us) };
        format!(
            "intended p99 {}\nintended p50 {}\nservice p99 {}\nservice p50 {}",
            latency(second.intended_p99_us),
            latency(second.intended_p50_us),
            latency(second.service_p99_us),
            latency(second.service_p50_us)
        )
    });
    let drawing = html! {
        (faults(load, &x))
        (axes(FRAME, &time_axis(&x), &Axis { scale: y, ticks: y.ticks(6), text: micros_tick, name: "latency (log)" }))
        path.line.dashed.c-service d=(path(|second| second.service_p50_us)) {}
        path.line.dashed.c-intended d=(path(|second| second.intended_p50_us)) {}
        path.line.c-service d=(path(|second| second.service_p99_us)) {}
        path.line.c-intended d=(path(|second| second.intended_p99_us)) {}
        (columns(FRAME, &hints))
    };
    let key = legend(&[
        (Mark::Line("c-intended"), "intended p99"),
        (Mark::Line("c-service"), "service p99"),
        (Mark::Dashed("c-intended"), "intended p50"),
        (Mark::Dashed("c-service"), "service p50"),
    ]);
    let remark = format!(
        "{DUE} Where intended latency exceeds service latency, requests waited to be sent.{}",
        thinned(width, "worst")
    );
    let title = "Latency over time: intended and service, median and 99th percentile";
    figure("Latency over time", &remark, key, svg(FRAME, title, drawing))
}

/// What went wrong on purpose, shaded over the whole height.
pub(super) fn faults(load: &LoadReport, x: &Scale) -> Html {
    let (floor, ceiling) = FRAME.upward();
    html! {
        @for fault in &load.faults {
            @if let Some((from, to)) = x.at(fault.from_seconds).zip(x.at(fault.to_seconds)) {
                rect.fault-band x=(num(from)) y=(num(ceiling)) width=(num((to - from).max(LEAST)))
                    height=(num(floor - ceiling)) {}
                text.fault-label x=(num(from + 3.0)) y=(num(ceiling + 11.0)) { (fault.kind) }
            }
        }
    }
}

/// Class of the colour of a node or another series, by its place among them.
pub(super) fn colour(place: usize) -> &'static str {
    ["group-1", "group-2", "group-3", "group-4", "group-5", "group-6", "c-sent"][place % 7]
}

/// The nodes that were observed, in the order of their colours.
pub(super) fn nodes(load: &LoadReport) -> Vec<&str> {
    let synced = load.detail.slices.iter().filter_map(|slice| slice.gauges.get(&Gauge::FsyncUs));
    let leaders = load.detail.leaderships.iter().map(|led| &led.node);
    let names: BTreeSet<&String> = synced.flat_map(|readings| readings.keys()).chain(leaders).collect();
    names.into_iter().map(String::as_str).collect()
}

/// The same for every chart over time: up to the end of the last second.
pub(super) fn time_scale(load: &LoadReport) -> Scale {
    let places = || load.seconds.iter().map(|second| second.at_seconds).filter(|at| at.is_finite());
    Scale::linear(places().fold(0.0, f64::min), places().fold(0.0, f64::max) + 1.0, FRAME.across())
}

pub(super) fn time_axis(x: &Scale) -> Axis<'static> {
    Axis { scale: *x, ticks: x.ticks(6), text: rate, name: "seconds since the load began" }
}

fn hints(seconds: &[LoadSecond], x: &Scale, text: impl Fn(&LoadSecond) -> String) -> Vec<(f64, String)> {
    let place = |second: &LoadSecond| {
        let at = x.at(second.at_seconds)?;
        Some((at, format!("at {}\n{}", instant(second.at_seconds), text(second))))
    };
    seconds.iter().filter_map(place).collect()
}

pub(super) fn thinned(width: usize, how: &str) -> String {
    if width == 1 { String::new() } else { format!(" Each point is the {how} of {width} seconds.") }
}

/// A round latency, without needless digits.
pub(super) fn micros_tick(value: f64) -> String {
    if value >= 1e6 {
        format!("{} s", value / 1e6)
    } else if value >= 1e3 {
        format!("{} ms", value / 1e3)
    } else {
        micros_f64(value)
    }
}
