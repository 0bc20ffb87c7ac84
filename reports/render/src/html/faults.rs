//! The faults of the whole campaign: how often each kind was injected, and how often it mattered.

use super::parts::{Tone, sign, table};
use crate::extremes::Extremes;
use crate::format::{capital, count, duration, list, percent};
use crate::totals::{Campaign, FaultTotal, StateTotal};
use maud::{Markup, html};

pub(super) fn panel(campaign: &Campaign, worst: &Extremes) -> Markup {
    let toothless = campaign.toothless();
    let missing = &campaign.missing;
    html! {
        div.panel {
            h3 { "Faults over all seeds" }
            p.remark { "Armed: planned. Fired: begun. Bit: a node could observe it." }
            @if !missing.is_empty() {
                p.notice.warn {
                    (sign(Tone::Warn)) span {
                        (capital(&missing.text(20)))
                        (if !missing.is_fine() { ": the campaign is vacuous there." } else { " (too few seeds to be judged on it)." })
                    }
                }
            }
            @if missing.is_empty() && !toothless.is_empty() {
                p.notice.warn {
                    (sign(Tone::Warn)) span {
                        strong { (list(&toothless, 12)) } " fired but never bit: this campaign shows nothing about "
                        (if toothless.len() == 1 { "this kind" } else { "these kinds" }) "."
                    }
                }
            }
            @if campaign.faults.is_empty() {
                p { "No fault was injected: this campaign shows only how the cluster behaves in fair weather." }
            } @else {
                (table(
                    &["Kind", "#Seeds", "#Armed", "#Fired", "#Bit", "Share that bit", "#Longest time without a write"],
                    &html! { @for fault in &campaign.faults { (row(fault, worst.by_fault.get(&fault.kind))) } },
                ))
            }
        }
        @if !campaign.states.is_empty() { (states(&campaign.states)) }
    }
}

/// The states that the code names, and in how many seeds each was reached.
fn states(states: &[StateTotal]) -> Markup {
    html! {
        div.panel {
            h3 { "States that the code names" }
            p.remark { "A campaign must meet each of them at least once." }
            (table(&["State", "#Seeds", "#Times"], &html! {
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

fn row(fault: &FaultTotal, outage: Option<&(u64, f64)>) -> Markup {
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
                    span { (if fault.fired == 0 { "never fired".to_owned() } else { percent(fault.bit, fault.fired) }) }
                }
            }
            td.number {
                @if let Some((seed, seconds)) = outage { (duration(*seconds)) " (seed " (seed) ")" }
            }
        }
    }
}
