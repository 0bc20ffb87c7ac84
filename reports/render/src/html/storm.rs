//! A system that has not recovered under load: requests, queues and calls over time.

use super::chart::legend::{Mark, legend};
use super::chart::plot::{Axis, axes, columns, svg};
use super::chart::scale::Scale;
use super::chart::{line, num};
use super::over_time::{FRAME, time_axis};
use super::parts::{command, figure};
use crate::format::rate;
use crate::record::{Curve, Second};
use maud::{Html, html};

/// Its class, its label, and its value in a second.
type Series<'a> = (&'static str, &'a str, fn(&Second) -> f64);

fn chart(curve: &Curve, [title, remark, unit]: [&str; 3], all: &[Series<'_>]) -> Html {
    let x = Scale::linear(0.0, curve.seconds.len() as f64, FRAME.across());
    let y = Scale::linear_to(all.iter().flat_map(|(.., of)| curve.seconds.iter().map(of)), FRAME.upward());
    let seconds =
        || curve.seconds.iter().enumerate().filter_map(|(at, it)| Some((x.at(at as f64 + 0.5)?, it)));
    let hint =
        |second| Vec::from_iter(all.iter().map(|(_, label, of)| format!("{label}: {}", rate(of(second)))));
    let hints = Vec::from_iter(seconds().map(|(at, second)| (at, hint(second).join("\n"))));
    let ([from, to], (floor, ceiling)) = (curve.faults_ms.map(|ms| x.at(ms as f64 / 1e3)), FRAME.upward());
    let drawing = html! {
        @if let Some((from, to)) = from.zip(to) {
            rect.fault-band x=(num(from)) y=(num(ceiling)) width=(num(to - from)) height=(num(floor - ceiling)) {}
            text.fault-label x=(num(from + 3.0)) y=(num(ceiling + 11.0)) { "fault" }
        }
        (axes(FRAME, &time_axis(&x), &Axis { scale: y, ticks: y.ticks(6), text: rate, name: unit }))
        @for (class, _, of) in all {
            path class={ "line " (class) } d=(line(seconds().map(|(at, it)| Some((at, y.at(of(it))?))))) {}
        }
        (columns(FRAME, &hints))
    };
    let key = legend(&Vec::from_iter(all.iter().map(|(class, label, _)| (Mark::Line(class), *label))));
    figure(title, remark, key, svg(FRAME, title, drawing))
}

pub(super) fn charts(curve: &Curve) -> Html {
    let which = curve.request.as_ref().map_or("All requests.".to_owned(), |name| format!("Only {name}."));
    let load: [Series<'_>; 2] =
        [("c-sent", "offered", |it| it.offered as f64), ("c-ok", "served", |it| it.served as f64)];
    let waiting = curve.hop.as_ref().map(|[_, to]| format!("calls that {to} has not answered"));
    let mut queues: Vec<Series<'_>> = vec![("c-sent", "open requests", |it| it.open as f64)];
    if let Some(label) = &waiting {
        queues.push(("c-failed", label, |it| it.unanswered as f64));
    }
    html! {
        div.pair.charts {
            (chart(curve, ["Load and successes", &which, "requests per second"], &load))
            (chart(curve, ["Queues", "A queue that does not fall keeps the system down.", "waiting"], &queues))
            @if let Some([from, to]) = &curve.hop {
                @let label = format!("from {from} to {to}");
                @let calls: Series<'_> = ("c-failed", &label, |it| it.calls as f64 / it.offered.max(1) as f64);
                (chart(curve, ["Calls for each request", "The hop that amplifies the load most.", "calls"], &[calls]))
            }
        }
        @if let Some(line) = &curve.command { (command("Try it on real processes", line)) }
    }
}
