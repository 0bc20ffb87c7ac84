//! Who led under load: a lane for each raft group, a bar for each term. A seed's are in `recording`.

use super::chart::legend::{Mark, legend};
use super::chart::num;
use super::chart::plot::{Axis, axes, svg};
use super::chart::scale::Scale;
use super::over_time::{FRAME, colour, faults, nodes, time_axis, time_scale};
use super::parts::figure;
use crate::format::instant;
use crate::model::{Leadership, LoadReport};
use crate::slices::MOST_LEADERSHIPS;
use maud::{Html, html};
use std::collections::BTreeSet;

const TITLE: &str = "Leaders and terms";
/// Height of a bar.
const BAR: f64 = 24.0;
/// Width of a digit in it, on a phone.
const DIGIT: f64 = 11.0;

pub(super) fn panel(load: &LoadReport) -> Html {
    let all = &load.detail.leaderships;
    let groups: BTreeSet<u64> = all.iter().map(|led| led.group).collect();
    let Some(last) = groups.last() else { return html! {} };
    let (x, y) = (time_scale(load), Scale::linear(-0.5, *last as f64 + 0.8, FRAME.upward()));
    let ticks = groups.iter().map(|group| *group as f64).collect();
    let lanes = Axis { scale: y, ticks, text: |group| format!("g{group}"), name: "Raft group" };
    let nodes = nodes(load);
    let class = |name: &str| colour(nodes.iter().position(|node| *node == name).unwrap_or(0));
    let drawing = html! {
        (faults(load, &x))
        (axes(FRAME, &time_axis(&x), &lanes))
        @for led in all { (bar(led, class(&led.node), &x, &y).unwrap_or_default()) }
    };
    let key: Vec<(Mark, &str)> = nodes.iter().map(|&node| (Mark::Box(class(node)), node)).collect();
    let cut = if all.len() < MOST_LEADERSHIPS {
        ""
    } else {
        " Later terms were dropped to bound the report's size."
    };
    let remark =
        format!("One lane per group; the numbers are terms. A gap means that no leader was seen.{cut}");
    figure(TITLE, &remark, legend(&key), svg(FRAME, TITLE, drawing))
}

fn bar(led: &Leadership, class: &str, x: &Scale, y: &Scale) -> Option<Html> {
    let (from, middle) = (x.at(led.from_seconds)?, y.at(led.group as f64)?);
    let width = (x.at(led.to_seconds)? - from).max(1.5);
    let term = led.term.to_string();
    let fits = term.len() as f64 * DIGIT + 4.0 <= width;
    Some(html! {
        rect class={ "leader " (class) } x=(num(from)) y=(num(middle - BAR / 2.0)) width=(num(width))
            height=(num(BAR)) rx="2" {
            title {
                (led.node) " leads group " (led.group) " in term " (term) "\n"
                (instant(led.from_seconds)) " to " (instant(led.to_seconds))
            }
        }
        @if fits { text.leader-label x=(num(from + 3.0)) y=(num(middle + 5.0)) { (term) } }
    })
}
