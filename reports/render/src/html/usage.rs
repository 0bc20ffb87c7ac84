//! Why a load has its limit: the bottleneck, the machines over the rates, and where the time of each request goes.

use super::chart::legend::{Mark, legend};
use super::chart::plot::{Axis, Frame, axes, columns, svg};
use super::chart::scale::Scale;
use super::chart::{line, num};
use super::over_time::colour;
use super::parts::{figure, prose, table};
use crate::bottleneck::shown;
use crate::by_request::{StepView, steps};
use crate::format::{count, micros_f64, rate};
use crate::model::{LoadReport, StepBreakdown};
use crate::record::usage::{MachineUsage, TimeSpent, Usage};
use crate::totals::highest_carried;
use maud::{Html, html};

const FRAME: Frame = Frame { height: 260.0, ..Frame::HALF };
const MIB: f64 = 1_048_576.0;

pub(super) fn bottleneck(load: &LoadReport, breakdowns: &[StepBreakdown]) -> Html {
    let Some((_, found)) = shown(load, breakdowns) else { return html! {} };
    html! {
        div.panel id="bottleneck" {
            h3 { "Bottleneck" }
            p.lead { strong { (prose(&found.summary)) } }
            ul.notes { @for sentence in &found.evidence { li { div { (prose(sentence)) } } } }
        }
    }
}

pub(super) fn left_out(breakdowns: &[StepBreakdown]) -> Html {
    let sentences = crate::bottleneck::left_out(breakdowns);
    html! {
        @if !sentences.is_empty() {
            div.panel {
                h3 { "What was not sent" }
                ul.notes { @for sentence in &sentences { li { div { (prose(sentence)) } } } }
            }
        }
    }
}

/// The steps in which any machine was observed.
fn observed<'a>(load: &'a LoadReport, breakdowns: &'a [StepBreakdown]) -> Vec<(StepView<'a>, &'a Usage)> {
    let all = steps(load, breakdowns).into_iter().zip(breakdowns);
    all.filter_map(|(view, it)| Some((view, it.usage.as_ref().filter(|it| !it.machines.is_empty())?)))
        .collect()
}

pub(super) fn panels(load: &LoadReport, breakdowns: &[StepBreakdown]) -> Html {
    let all = observed(load, breakdowns);
    let knee = highest_carried(load).and_then(|step| all.iter().find(|it| std::ptr::eq(it.0.step, step)));
    let beyond =
        shown(load, breakdowns).and_then(|(view, _)| all.iter().find(|it| it.0.number == view.number));
    let mut chosen = Vec::from_iter(knee.into_iter().chain(beyond));
    chosen.extend(all.last().filter(|_| chosen.is_empty()));
    html! {
        div.pair.charts {
            (chart(load, &all, ("CPU of each machine", "% of one core"), |it| 100.0 * it.cores))
            (chart(load, &all, ("Memory of each machine", "MiB"), |it| it.memory_bytes as f64 / MIB))
            (chart(load, &all, ("Connections of each machine", "TCP connections"), |it| it.connections))
        }
        @for (view, usage) in chosen { (of_step(&view.title(load), usage)) }
    }
}

/// Steps at one rate are averaged.
fn chart(
    load: &LoadReport,
    all: &[(StepView<'_>, &Usage)],
    (title, unit): (&str, &str),
    value: fn(&MachineUsage) -> f64,
) -> Html {
    let mut rates = Vec::from_iter(all.iter().map(|it| it.0.step.target_rps).filter(|it| *it > 0.0));
    rates.sort_by(f64::total_cmp);
    rates.dedup();
    let values = || all.iter().flat_map(|it| &it.1.machines).map(value);
    if rates.len() < 2 || values().all(|it| it == 0.0) {
        return html! {};
    }
    let names = Vec::from_iter(all[0].1.machines.iter().map(|it| it.name.as_str()));
    let mean = |name: &str, rps: f64| {
        let machines = all.iter().filter(|it| it.0.step.target_rps == rps).flat_map(|it| &it.1.machines);
        let own = Vec::from_iter(machines.filter(|it| it.name == name).map(value));
        own.iter().sum::<f64>() / own.len() as f64
    };
    let (x, y) = (
        Scale::log_over(rates.iter().copied(), FRAME.across()),
        Scale::linear_to(values().chain([5.0]), FRAME.upward()),
    );
    let hint = |rps: &f64| {
        let lines = names.iter().map(|name| format!("\n{name} {}", rate(mean(name, *rps))));
        Some((x.at(*rps)?, format!("{}/s{}", rate(*rps), String::from_iter(lines))))
    };
    let knee = highest_carried(load).and_then(|step| x.at(step.target_rps));
    let drawing = html! {
        (axes(FRAME,
            &Axis { scale: x, ticks: super::knee::ticks(&rates, &x), text: rate, name: "offered requests per second (log)" },
            &Axis { scale: y, ticks: y.ticks(5), text: rate, name: unit }))
        @for (place, name) in names.iter().enumerate() {
            path class={ "line " (colour(place)) } d=(line(rates.iter().map(|it| x.at(*it).zip(y.at(mean(name, *it)))))) {}
        }
        @if let Some(at) = knee {
            g.knee { line x1=(num(at)) x2=(num(at)) y1=(num(FRAME.top)) y2=(num(FRAME.upward().0)) {} }
        }
        (columns(FRAME, &Vec::from_iter(rates.iter().filter_map(hint))))
    };
    let key =
        Vec::from_iter(names.iter().enumerate().map(|(place, name)| (Mark::Line(colour(place)), *name)));
    let caption =
        knee.map_or("No rate was sustained.", |_| "The vertical line is the highest sustained rate.");
    figure(title, caption, legend(&key), svg(FRAME, title, drawing))
}

fn seconds(value: f64) -> String {
    micros_f64(value * 1e6)
}

fn of_step(at: &str, usage: &Usage) -> Html {
    let machines = html! {
        @for it in &usage.machines {
            tr {
                th.text scope="row" { (it.name) }
                td.number { (format!("{:.0} %", 100.0 * it.cores)) }
                td.number { (count((it.memory_bytes as f64 / MIB) as u64)) }
                @for value in [it.connections, it.unread, it.active_threads as f64] { td.number { (format!("{value:.0}")) } }
                td.number { (format!("{:.1}", it.disk_threads)) }
            }
        }
    };
    let calls = html! {
        @for hop in &usage.hops {
            @for it in &hop.statements {
                tr {
                    td { (hop.from) " → " (hop.to) }
                    td.text { code { (it.shape) } }
                    td.number { (rate(it.per_second)) }
                    td.number { (seconds(it.mean_seconds)) }
                    td.number { (format!("{:.2}", it.in_flight())) }
                }
            }
        }
    };
    html! {
        div.panel.requests {
            h3 { "Machines at " (at) }
            p.remark { (format!("Observing them took {:.1} % of this host's CPU time.", 100.0 * usage.observer_cores / usage.cores)) }
            (table(&["Machine", "#CPU", "#MiB", "#connections", "#unread requests", "#active threads", "#waiting for the disk"], &machines))
            (time_spent(usage))
            @if !usage.hops.is_empty() {
                details {
                    summary { (format!("Statements and calls, observed for {:.0} % of the time", 100.0 * usage.heard_share)) }
                    (table(&["Between", "Statement or call", "#a second", "#mean", "#under way"], &calls))
                }
            }
        }
    }
}

fn time_spent(usage: &Usage) -> Html {
    let is_called =
        |name: &&String| usage.requests.iter().flat_map(|it| &it.machines).any(|it| it.0 == **name);
    let called =
        Vec::from_iter(usage.machines.iter().map(|it| &it.name).enumerate().filter(|it| is_called(&it.1)));
    let Some(front) = usage.machines.iter().position(|it| it.is_front).filter(|_| !called.is_empty()) else {
        return html! {};
    };
    let parts = |it: &TimeSpent| {
        let of = |name: &String| it.machines.iter().find(|it| it.0 == *name).map_or(0.0, |it| it.1);
        Vec::from_iter(
            [(front, it.rest_seconds)]
                .into_iter()
                .chain(called.iter().map(|(place, name)| (*place, of(name)))),
        )
    };
    let longest = usage.requests.iter().map(|it| parts(it).iter().map(|it| it.1).sum()).fold(1e-9, f64::max);
    let names = [front]
        .into_iter()
        .chain(called.iter().map(|it| it.0))
        .map(|it| (Mark::Box(colour(it)), usage.machines[it].name.as_str()));
    let key = Vec::from_iter(names);
    let titles = Vec::from_iter(key.iter().map(|it| format!("#in {}", it.1)));
    let titles = Vec::from_iter(["Request"].into_iter().chain(titles.iter().map(String::as_str)).chain([""]));
    let rows = html! {
        @for request in &usage.requests {
            @let parts = parts(request);
            tr {
                th.text scope="row" { (request.request) }
                @for (_, time) in &parts { td.number { (seconds(*time)) } }
                td {
                    svg.swatch width="200" height="10" viewBox="0 0 200 10" aria-hidden="true" {
                        @for (number, (place, time)) in parts.iter().enumerate() {
                            @let before: f64 = parts[..number].iter().map(|it| it.1).sum();
                            rect class={ "box " (colour(*place)) } x=(num(200.0 * before / longest)) width=(num(200.0 * time / longest)) height="10" {}
                        }
                    }
                }
            }
        }
    };
    html! {
        p.label { "Where the time of each request goes. Time in a queue before " code { (key[0].1) } " counts as time in it." }
        (legend(&key))
        (table(&titles, &rows))
    }
}
