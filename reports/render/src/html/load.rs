//! The load run: its verdict, key results and criteria, then the charts and tables.

use super::header::section_title;
use super::parts::{Tone, badge, due, table, tile};
use super::{consistency, gauges, heat, knee, over_time, percentiles, steps, terms, under_load};
use crate::format::{count, duration, percent, plural, rate};
use crate::model::{Gauge, LoadReport, LoadStep, Report};
use crate::totals::{self, errors, highest_carried, is_valid};
use crate::verdict::{Half, consistency_held, reaches};
use maud::{Markup, html};

pub(super) fn section(load: &LoadReport, half: &Half, report: &Report) -> Markup {
    html! {
        section id="load" {
            (section_title("Load", half.verdict))
            p.lead {
                strong { (load.target) } ": " (plural(load.steps.len() as u64, "step")) " in "
                (duration(load.elapsed_seconds))
                @if !report.build.profile.is_empty() { ", " (report.build.profile) " build" }
                "."
            }
            (figures(load))
            div.pair {
                (rules(load))
                (consistency::panel(load))
            }
            @if !load.slo.is_empty() { (super::slo::panel(load)) }
            div.pair.charts {
                (charts_over_time(load))
                (percentiles::panel(load))
                (knee::panel(load))
            }
            @if !load.faults.is_empty() { (under_load::panel(load)) }
            @if !load.judged.names().is_empty() { (super::judges::panel(&[("Under load", &load.judged)])) }
            (steps::panel(load))
            (super::errors::panel(load))
        }
    }
}

/// All on the same time axis.
fn charts_over_time(load: &LoadReport) -> Markup {
    html! {
        div id="over-time" {
            @if !load.seconds.is_empty() { (over_time::rates(load)) }
            @if load.seconds.iter().any(|second| second.ok > 0) { (over_time::latencies(load)) }
            (gauges::panel(load, Gauge::Requests))
            (heat::panel(load))
            (gauges::panel(load, Gauge::Errors))
            (terms::panel(load))
            @for gauge in [Gauge::CpuPercent, Gauge::PacerLagUs, Gauge::CommitUs, Gauge::FsyncUs] {
                (gauges::panel(load, gauge))
            }
        }
    }
}

fn figures(load: &LoadReport) -> Markup {
    let best = highest_carried(load);
    // If no rate was sustained, the lowest one shows by how much it was missed.
    let lowest = || load.steps.iter().min_by(|left, right| left.target_rps.total_cmp(&right.target_rps));
    let Some(step) = best.or_else(lowest) else { return html! {} };
    let tone = if best.is_some_and(|step| reaches(step, load)) { Tone::Good } else { Tone::Bad };
    let sustained = best.map_or_else(|| "none".to_owned(), |step| format!("{}/s", rate(step.target_rps)));
    let at = format!("at {}/s{}", rate(step.target_rps), if is_valid(step) { "" } else { ", INVALID" });
    let ([p50, p99, _], [_, service, _]) =
        (totals::percentiles(&step.intended), totals::percentiles(&step.service));
    let offered: u64 = load.steps.iter().map(|step| step.offered).sum();
    let ok: u64 = load.steps.iter().map(|step| step.ok).sum();
    html! {
        div.tiles {
            (tile("Highest sustained rate", &sustained, &format!("target {}/s", rate(load.target_rps)), tone))
            @if step.intended.count > 0 {
                (tile("Intended p50", &p50, &at, Tone::Quiet))
                (tile("Intended p99", &p99, &at, Tone::Quiet))
                (tile("Service p99", &service, &at, Tone::Quiet))
            }
            (tile("Errors", &percent(errors(step), step.offered), &at, Tone::Quiet))
            (tile("Total requests", &count(offered), &format!("{} ok", percent(ok, offered)), Tone::Quiet))
        }
        div.note { (due()) }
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

fn rules(load: &LoadReport) -> Markup {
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
    let held = best.is_some_and(|step| reaches(step, load));
    Rule {
        name: "The target rate is sustained in every valid repeat",
        asked: format!("{}/s", rate(load.target_rps)),
        seen: best.map_or_else(|| "none".to_owned(), |step| format!("{}/s", rate(step.target_rps))),
        tone: if held { Tone::Good } else { Tone::Bad },
        word: if held { "PASS" } else { "missed" },
    }
}

fn lower_rule(load: &LoadReport) -> Option<Rule> {
    let below = |step: &&LoadStep| is_valid(step) && !reaches(step, load);
    let all = load.steps.iter().filter(below).count() as u64;
    let sustained = load.steps.iter().filter(below).filter(|step| step.carried).count() as u64;
    advisory("Every valid step below the target is sustained", all, sustained)
}

fn schedule_rule(load: &LoadReport) -> Option<Rule> {
    let valid = load.steps.iter().filter(|step| is_valid(step)).count() as u64;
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
        || crate::format::NONE.to_owned(),
        |found| {
            let most = found.acknowledged.saturating_add(found.unknown);
            format!("{} to {}", count(found.acknowledged), count(most))
        },
    );
    Some(Rule { name: "Every acknowledged write is stored", asked, seen, tone, word })
}
