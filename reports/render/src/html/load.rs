//! The load run: its verdict, key results and criteria, then the charts and tables.

use super::header::section_title;
use super::parts::{Tone, badge, due, table, tile};
use super::{consistency, gauges, heat, knee, over_time, percentiles, requests, steps, terms, under_load};
use crate::by_request::{counted, decisive};
use crate::format::{count, duration, micros_f64, percent, plural, rate};
use crate::model::{Gauge, LoadReport, LoadStep, Report, StepBreakdown};
use crate::totals::{self, errors, goodput, highest_carried, is_closed_loop, is_valid};
use crate::verdict::{Half, consistency_held, reaches};
use maud::{Html, html};

pub(super) fn section(load: &LoadReport, breakdowns: &[StepBreakdown], half: &Half, report: &Report) -> Html {
    html! {
        section id="load" {
            (section_title("Load", half.verdict))
            p.lead {
                strong { (load.target) } ": " (plural(load.steps.len() as u64, "step")) " in "
                (duration(load.elapsed_seconds))
                @if !report.build.profile.is_empty() { ", " (report.build.profile) " build" }
                "."
            }
            (figures(load, breakdowns))
            (super::usage::left_out(breakdowns))
            @if !load.faults.is_empty() { (under_load::panel(load)) }
            (requests::panel(load, breakdowns))
            (requests::events(load, breakdowns))
            (requests::traces(load, breakdowns))
            (super::errors::panel(load, breakdowns))
            div.pair {
                (super::slo::panel(load, breakdowns))
                @if !is_closed_loop(load.target_rps) { (rules(load)) }
                (consistency::panel(load))
            }
            div.pair.charts {
                (charts_over_time(load))
                (percentiles::panel(load))
                (knee::panel(load, breakdowns))
            }
            (super::usage::panels(load, breakdowns))
            @if !load.judged.names().is_empty() { (super::judges::panel(&[("Under load", &load.judged)])) }
            (steps::panel(load, breakdowns))
        }
    }
}

/// All on the same time axis.
fn charts_over_time(load: &LoadReport) -> Html {
    html! {
        div id="over-time" {
            @if !load.seconds.is_empty() { (over_time::rates(load)) }
            @if load.seconds.iter().any(|second| second.ok > 0) { (over_time::latencies(load)) }
            (gauges::panel(load, Gauge::Requests))
            (heat::panel(load))
            (gauges::panel(load, Gauge::Errors))
            (terms::panel(load))
            @for gauge in [Gauge::CpuPercent, Gauge::PacerLagUs, Gauge::CommitUs, Gauge::FsyncUs] {
                @if gauge != Gauge::PacerLagUs || !is_closed_loop(load.target_rps) { (gauges::panel(load, gauge)) }
            }
        }
    }
}

fn figures(load: &LoadReport, breakdowns: &[StepBreakdown]) -> Html {
    let Some(view) = decisive(load, breakdowns) else { return html! {} };
    let (step, is_closed) = (view.step, is_closed_loop(load.target_rps));
    let best = highest_carried(load).filter(|_| !is_closed);
    let tone = match (is_valid(step), step.carried && reaches(step, load)) {
        (false, _) => Tone::Warn,
        (true, true) => Tone::Good,
        (true, false) => Tone::Bad,
    };
    let at = format!("at {}{}", view.pace(), if is_valid(step) { "" } else { ", INVALID" });
    let ([p50, p99, _], [_, service, _]) =
        (totals::percentiles(&step.intended), totals::percentiles(&step.service));
    let offered: u64 = load.steps.iter().map(|step| step.offered).sum();
    let ok: u64 = load.steps.iter().map(|step| step.ok).sum();
    let total = format!("Total {}", counted(load, breakdowns));
    let outage = load.faults.iter().map(|fault| fault.silence_seconds).reduce(f64::max);
    html! {
        div.tiles {
            @if let Some(best) = best {
                @let target = format!("target {}/s", rate(load.target_rps));
                (tile("Highest sustained rate", &format!("{}/s", rate(best.target_rps)), &target, tone))
            } @else if goodput(step).is_finite() {
                // A limit on latency may be breached while every request succeeds.
                @let tone = if tone == Tone::Bad && errors(step) == 0 { Tone::Quiet } else { tone };
                @let title = format!("Successful {}", counted(load, breakdowns));
                (tile(&title, &format!("{}/s", rate(goodput(step))), &at, tone))
            }
            @if step.intended.count > 0 {
                (tile(if is_closed { "Latency p50" } else { "Intended p50" }, &p50, &at, Tone::Quiet))
                (tile(if is_closed { "Latency p99" } else { "Intended p99" }, &p99, &at, Tone::Quiet))
            }
            @if step.service.count > 0 && !is_closed { (tile("Service p99", &service, &at, Tone::Quiet)) }
            @if step.offered > 0 {
                (tile("Errors", &percent(errors(step), step.offered), &at, Tone::Quiet))
                (tile(&total, &count(offered), &format!("{} ok", percent(ok, offered)), Tone::Quiet))
            }
            @if let Some([sent, received]) = view.byte_rates() {
                (tile("Data sent", &sent, &at, Tone::Quiet))
                (tile("Data received", &received, &at, Tone::Quiet))
            }
            @if let Some(seconds) = outage {
                @let of = format!("of {}", plural(load.faults.len() as u64, "fault"));
                (tile("Longest outage", &micros_f64(seconds * 1e6), &of, Tone::Quiet))
            }
        }
        @if !is_closed { div.note { (due()) } }
    }
}

/// One line of the table of criteria.
struct Rule {
    name: &'static str,
    asked: String,
    seen: String,
    tone: Tone,
    word: &'static str,
}

fn rules(load: &LoadReport) -> Html {
    html! {
        div.panel {
            h3 { "Criteria" }
            @if load.steps.iter().any(|step| !step.carried) {
                p.remark { "The table of steps names the limits that each step breached." }
            }
            (table(&["Criterion", "Required", "Observed", ""], &html! {
                @for rule in [Some(target_rule(load)), lower_rule(load), schedule_rule(load), storage_rule(load)].iter().flatten() {
                    tr {
                        th scope="row" { (rule.name) }
                        td { (rule.asked) }
                        td { (rule.seen) }
                        td { (badge(rule.tone, rule.word)) }
                    }
                }
            }))
        }
    }
}

fn target_rule(load: &LoadReport) -> Rule {
    let best = highest_carried(load);
    let (tone, word) = match (best.is_some_and(|step| reaches(step, load)), load.steps.iter().any(is_valid)) {
        (true, _) => (Tone::Good, "PASS"),
        (false, true) => (Tone::Bad, "missed"),
        (false, false) => (Tone::Quiet, "no verdict"),
    };
    Rule {
        name: "The target rate is sustained in every valid repeat",
        asked: format!("{}/s", rate(load.target_rps)),
        seen: best.map_or_else(|| "not sustained".to_owned(), |step| format!("{}/s", rate(step.target_rps))),
        tone,
        word,
    }
}

fn lower_rule(load: &LoadReport) -> Option<Rule> {
    let below = |step: &&LoadStep| is_valid(step) && !reaches(step, load);
    let all = load.steps.iter().filter(below).count() as u64;
    let sustained = load.steps.iter().filter(below).filter(|step| step.carried).count() as u64;
    advisory("Every valid step below the target is sustained", all, sustained)
}

fn schedule_rule(load: &LoadReport) -> Option<Rule> {
    let valid = load.steps.iter().filter(|step| is_valid(step) && !step.is_sustained_late()).count() as u64;
    advisory("The load generator kept to its schedule", load.steps.len() as u64, valid)
}

/// A criterion that `met` of `all` steps meet, and that does not decide the verdict; `None` without such steps.
fn advisory(name: &'static str, all: u64, met: u64) -> Option<Rule> {
    let (tone, word) = if met == all { (Tone::Good, "PASS") } else { (Tone::Warn, "note") };
    (all > 0).then(|| Rule { name, asked: plural(all, "step"), seen: plural(met, "step"), tone, word })
}

fn storage_rule(load: &LoadReport) -> Option<Rule> {
    let (seen, tone, word) = match &load.consistency {
        None if load.unchecked.is_some() => ("could not be read".to_owned(), Tone::Warn, "unknown"),
        None => return None,
        Some(found) if consistency_held(found) => (count(found.stored), Tone::Good, "PASS"),
        Some(found) => (count(found.stored), Tone::Bad, "FAIL"),
    };
    let asked = load.consistency.as_ref().map_or_else(
        || "all".to_owned(),
        |found| {
            let most = found.acknowledged.saturating_add(found.unknown);
            format!("{} to {}", count(found.acknowledged), count(most))
        },
    );
    Some(Rule { name: "Every acknowledged write is stored", asked, seen, tone, word })
}
