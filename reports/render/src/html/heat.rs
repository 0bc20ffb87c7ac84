//! The heat map of intended latencies: it shows a second mode and single stragglers, which percentiles hide.

use super::chart::legend::{Mark, legend};
use super::chart::num;
use super::chart::plot::{Axis, axes, svg};
use super::chart::scale::Scale;
use super::over_time::{FRAME, faults, micros_tick, time_axis, time_scale};
use super::parts::figure;
use crate::model::{LoadDetail, LoadReport};
use maud::{Html, html};

const TITLE: &str = "Latency heat map";
/// From which share of its column a cell has a shade, its class, and its key.
const SHADES: [(f64, &str, &str); 4] = [
    (0.0, "heat-1", "below 1 %"),
    (0.01, "heat-2", "1 to 10 %"),
    (0.1, "heat-3", "10 to 40 %"),
    (0.4, "heat-4", "40 % or more"),
];

pub(super) fn panel(load: &LoadReport) -> Html {
    let ranges = || load.detail.slices.iter().flat_map(|slice| slice.latencies.keys().copied());
    if ranges().next().is_none() {
        return html! {};
    }
    let (x, y) = (time_scale(load), Scale::log_over(ranges().flat_map(bounds_us), FRAME.upward()));
    let latency = Axis { scale: y, ticks: y.ticks(6), text: micros_tick, name: "intended latency (log)" };
    let drawing = html! {
        (faults(load, &x))
        (axes(FRAME, &time_axis(&x), &latency))
        @for ((_, class, _), data) in SHADES.iter().zip(cells(&load.detail, &x, &y)) {
            path class={ "box " (class) } d=(data) {}
        }
    };
    let remark = format!("Share of the requests in each {} s column.", load.detail.slice_seconds());
    let key = legend(&SHADES.map(|(_, class, text)| (Mark::Box(class), text)));
    figure(TITLE, &remark, key, svg(FRAME, TITLE, drawing))
}

fn bounds_us(range: u8) -> [f64; 2] {
    let low = f64::from(range).exp2();
    [low, 2.0 * low]
}

/// Path data for each shade.
fn cells(detail: &LoadDetail, x: &Scale, y: &Scale) -> [String; 4] {
    let mut paths: [String; 4] = Default::default();
    let width = detail.slice_seconds() as f64;
    for (place, slice) in detail.slices.iter().enumerate() {
        let [left, right] = [place, place + 1].map(|edge| num(x.at(edge as f64 * width).unwrap_or_default()));
        let all: f64 = slice.latencies.values().map(|count| *count as f64).sum();
        for (range, count) in &slice.latencies {
            let [low, high] = bounds_us(*range).map(|us| num(y.at(us).unwrap_or_default()));
            let shade = SHADES.iter().rposition(|shade| *count as f64 >= shade.0 * all).unwrap_or(0);
            paths[shade] += &format!("M{left} {low}H{right}V{high}H{left}Z");
        }
    }
    paths
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_single_straggler_has_its_cell() {
        let mut detail = LoadDetail::default();
        detail.at(3).count(5, 9_999);
        detail.at(3).count(40, 1);
        let same = Scale::linear(0.0, 100.0, (0.0, 100.0));
        assert_eq!(cells(&detail, &same, &same), ["M3 32H4V64H3Z", "", "", "M3 4H4V8H3Z"]);
    }
}
