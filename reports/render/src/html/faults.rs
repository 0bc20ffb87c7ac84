//! The faults of the whole campaign: how often each kind was injected, and how often it mattered.

use super::parts::{Tone, sign, table};
use crate::extremes::Extremes;
use crate::format::{capital, count, duration, list, percent};
use crate::totals::{Campaign, FaultTotal, StateTotal};
use maud::{Html, html};

pub(super) fn panel(campaign: &Campaign, worst: &Extremes) -> Html {
    let toothless = campaign.toothless();
    let missing = &campaign.missing;
    let has_outages = !worst.by_fault.is_empty();
    let mut titles =
        vec!["Kind", "#Seeds", "#Planned", "#Injected", "#Took effect", "Share that took effect"];
    if has_outages {
        titles.push("#Longest write outage");
    }
    let rows = html! {
        @for fault in &campaign.faults { (row(fault, has_outages.then(|| worst.by_fault.get(&fault.kind)))) }
    };
    html! {
        @if !missing.is_empty() {
            @let meaning = if missing.is_fine() {
                "Too few seeds ran for this to affect the verdict."
            } else {
                "The campaign is inconclusive about these."
            };
            (notice(&format!("{}. {meaning}", capital(&missing.text(20)))))
        } @else if !toothless.is_empty() {
            (notice(&format!("Injected but never took effect, so untested: {}.", list(&toothless, 12))))
        }
        @if campaign.faults.is_empty() {
            p.lead { "No faults were injected, so these seeds show only how the system behaves when nothing goes wrong." }
        } @else {
            div.panel {
                h3 { "Faults across all seeds" }
                p.remark { "A fault took effect if a machine could observe it." }
                (table(&titles, &rows))
            }
        }
        @if !campaign.states.is_empty() { (states(&campaign.states)) }
    }
}

fn notice(text: &str) -> Html {
    html! { p.notice.warn { (sign(Tone::Warn)) span { (text) } } }
}

/// The coverage points, and in how many seeds each was reached.
fn states(states: &[StateTotal]) -> Html {
    html! {
        div.panel {
            h3 { "Coverage points" }
            p.remark { "A campaign must reach each of them at least once." }
            (table(&["Coverage point", "#Seeds", "#Hits"], &html! {
                @for state in states {
                    tr.warn[state.reached == 0] {
                        th scope="row" { (state.name) }
                        td.number { (count(state.seeds)) }
                        td.number { (count(state.reached)) }
                    }
                }
            }))
        }
    }
}

/// `outage` is `None` if the table has no such column.
fn row(fault: &FaultTotal, outage: Option<Option<&(u64, f64)>>) -> Html {
    let share = if fault.fired == 0 { 0.0 } else { (fault.bit as f64 / fault.fired as f64).clamp(0.0, 1.0) };
    html! {
        tr.warn[fault.toothless()] {
            th scope="row" { code { (fault.kind) } }
            td.number { (count(fault.seeds)) }
            td.number { (count(fault.armed)) }
            td.number { (count(fault.fired)) }
            td.number { (count(fault.bit)) }
            td {
                div.share {
                    span.bar aria-hidden="true" { span style={ "width:" (format!("{:.0}", share * 100.0)) "%" } {} }
                    span { (if fault.fired == 0 { "never injected".to_owned() } else { percent(fault.bit, fault.fired) }) }
                }
            }
            @if let Some(outage) = outage {
                td.number { @if let Some((seed, seconds)) = outage { (duration(*seconds)) " (seed " (seed) ")" } }
            }
        }
    }
}
