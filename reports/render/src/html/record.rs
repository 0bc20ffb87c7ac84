//! What the records of a campaign say: its causes, kept cases and warnings, what was checked, and which processes ended.

use super::parts::{Tone, command, prose, sign, table};
use super::violations::linked;
use crate::format::{capital, count, duration, plural};
use crate::model::SimulationReport;
use crate::overview::overview;
use crate::record::Rate;
use maud::{Html, html};
use std::collections::BTreeMap;

pub(super) fn overview_panel(simulation: &SimulationReport) -> Html {
    let (items, linked) = (overview(simulation), linked(simulation));
    html! {
        @if !items.is_empty() {
            div.panel id="findings" {
                h3 { "Findings" }
                ul.notes {
                    @for item in &items {
                        li {
                            (sign(item.verdict.map_or(Tone::Warn, Tone::of)))
                            div {
                                @match item.seed.filter(|seed| linked.contains(seed)) {
                                    Some(seed) => a href={ "#seed-" (seed) } { (prose(&capital(&item.text))) },
                                    None => (capital(&item.text)),
                                }
                                @if let Some(evidence) = &item.evidence { p.evidence { (evidence) } }
                                @if let Some(replay) = &item.replay { (command("Replay", replay)) }
                            }
                        }
                    }
                }
            }
        }
    }
}

pub(super) fn checks_panel(simulation: &SimulationReport) -> Html {
    let (mut checks, mut ends) = (BTreeMap::<_, (u64, u64, f64)>::new(), BTreeMap::new());
    let mut rates = BTreeMap::<_, Vec<u64>>::new();
    for (seed, record) in simulation.seeds.iter().map(|seed| (seed.seed, seed.record())) {
        for check in record.checks {
            let sum = checks.entry(check.checker).or_default();
            *sum = (sum.0 + 1, sum.1 + check.observations, sum.2 + check.covered_ns as f64 / 1e9);
        }
        for Rate { workload, offered, delivered } in record.rates {
            rates.entry((workload, offered)).or_default().push(delivered);
        }
        for end in record.ends {
            ends.entry((end.machine, end.program, end.ending)).or_insert((0, seed)).0 += end.count;
        }
    }
    let check_rows = html! {
        @for (checker, (runs, observations, seconds)) in &checks {
            tr {
                th scope="row" { (checker) }
                td.number { (count(*runs)) }
                td.number { (count(*observations)) }
                td.number { @if *seconds > 0.0 { (duration(*seconds)) } }
            }
        }
    };
    let end_rows = html! {
        @for ((machine, program, ending), (times, seed)) in &ends {
            tr {
                td { (machine) } td { (program) } td { (ending) }
                td.number { (count(*times)) } td.number { (seed) }
            }
        }
    };
    html! {
        @if !checks.is_empty() {
            div.panel id="checks" {
                h3 { "What was checked" }
                @if let Some(folded) = &simulation.folded {
                    p.remark { "Without " (plural(folded.seeds, "passing seed")) " that are only summed up." }
                }
                (table(&["Checker", "#Runs", "#Observations", "#Simulated time"], &check_rows))
            }
        }
        (rates_panel(&rates))
        @if !ends.is_empty() {
            div.panel id="ends" {
                h3 { "Processes that did not end with success" }
                (table(&["Machine", "Program", "End", "#Times", "#First seed"], &end_rows))
            }
        }
    }
}

/// By workload and offered rate, what each run has delivered.
fn rates_panel(rates: &BTreeMap<(String, u64), Vec<u64>>) -> Html {
    let rows = html! {
        @for ((workload, offered), delivered) in rates {
            tr {
                th scope="row" { (workload) }
                td.number { (count(delivered.len() as u64)) }
                td.number { (count(*offered)) }
                td.number { (count(delivered.iter().sum::<u64>() / delivered.len() as u64)) }
            }
        }
    };
    html! {
        @if !rates.is_empty() {
            div.panel id="rates" {
                h3 { "Operations a second, before the faults" }
                p.remark { "A simulation says nothing about capacity or latency." }
                (table(&["Workload", "#Runs", "#Offered", "#Delivered"], &rows))
            }
        }
    }
}
