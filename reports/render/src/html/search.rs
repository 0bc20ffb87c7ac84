//! The search of a campaign: what each technique has had and found, and what is left to try.

use super::parts::table;
use crate::causes::causes;
use crate::format::{count, duration, list};
use crate::model::SimulationReport;
use crate::record::SearchRecord;
use crate::totals::Campaign;
use maud::{Html, html};
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn panel(simulation: &SimulationReport, campaign: &Campaign) -> Html {
    let (search, mut found) = (simulation.record().search, BTreeMap::<_, BTreeSet<u64>>::new());
    for (number, cause) in (1..).zip(causes(simulation)).filter(|(_, cause)| cause.signature().is_some()) {
        for origin in cause.others.iter().chain([&cause.shown]).filter_map(|seed| seed.record().origin) {
            found.entry(origin.technique).or_default().insert(number);
        }
    }
    let rows = html! {
        @for total in &search.techniques {
            tr {
                th scope="row" title=(total.about) { code { (total.name) } }
                td.number { (count(total.runs)) }
                td.number { (count(total.runs_as_companion)) }
                td.number { @if total.seconds > 0.0 { (duration(total.seconds)) } }
                td { @if let Some(numbers) = found.get(&total.name) {
                    (list(&Vec::from_iter(numbers.iter().map(|it| format!("cause {it}"))), 6))
                } }
            }
        }
    };
    html! {
        @if !search.techniques.is_empty() {
            div.panel id="techniques" {
                h3 { "Techniques" }
                p.remark {
                    "Each seed has one technique, and often another as its companion. CPU time is how long its \
                     seeds have occupied a worker, which has one core. On a busy host, that includes waiting for it."
                }
                (table(&["Technique", "#Runs", "#As a companion", "#CPU time", "Its seeds found"], &rows))
            }
            (untried(&search, campaign))
        }
    }
}

fn untried(search: &SearchRecord, campaign: &Campaign) -> Html {
    let was_injected = |kind: &str| campaign.faults.iter().any(|it| it.kind == kind && it.fired > 0);
    let kinds = Vec::from_iter(search.kinds.iter().map(String::as_str).filter(|kind| !was_injected(kind)));
    let (lists, sites) =
        ([("Techniques", search.untried()), ("Kinds of faults", kinds)], &search.untried_sites);
    html! {
        @if !sites.is_empty() || lists.iter().any(|(_, names)| !names.is_empty()) {
            div.panel id="untried" {
                h3 { "Not tried yet" }
                p.remark { "The verdict says nothing about these. A longer campaign goes on to them." }
                @for (title, names) in lists.iter().filter(|(_, names)| !names.is_empty()) {
                    p { strong { (title) ": " } (list(names, usize::MAX)) "." }
                }
                @if !sites.is_empty() {
                    details {
                        summary { "Call sites, such as these " (count(sites.len() as u64)) }
                        @for site in sites { div { code { (site) } } }
                    }
                }
            }
        }
    }
}
