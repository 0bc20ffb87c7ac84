//! The campaign: its totals, then the panels on failures, seeds and faults.

use super::header::section_title;
use super::parts::{Tone, command, prose, sign, tile};
use super::timeline::{Embedded, Exists};
use super::{faults, grid, record, search, seeds, violations};
use crate::digest::{Brief, Digest};
use crate::extremes::Extremes;
use crate::format::{capital, count, duration, list, percent, plural, rate};
use crate::model::SimulationReport;
use crate::totals::Campaign;
use crate::verdict::Half;
use maud::{Html, html};

pub(super) fn section(
    simulation: &SimulationReport,
    half: &Half,
    embedded: Option<Embedded<'_>>,
    exists: Exists<'_>,
) -> Html {
    let (campaign, has_trials) = (Campaign::of(simulation), !simulation.record().grid.is_empty());
    let failures = violations::panel(simulation, embedded, exists);
    let details = html! {
        p.lead {
            "Scenario " strong { (simulation.scenario) }
            @if !simulation.profile.is_empty() { " with fault profile " strong { (simulation.profile) } }
            ": " (plural(simulation.ran(), "seed")) " starting at " (simulation.first_seed) ", run by "
            (plural(simulation.jobs as u64, "worker")) " in " (duration(simulation.elapsed_seconds)) "."
            @if simulation.ran() < simulation.seeds_requested {
                " " (count(simulation.seeds_requested)) " seeds were requested."
            }
            @if let Some(ages) = simulation.ages_text() { " " (capital(&ages)) "." }
        }
        (figures(simulation, &campaign))
        @if !has_trials { (remarks(simulation)) (failures) }
        (seeds::panel(simulation, &campaign))
        (search::panel(simulation, &campaign))
        (record::checks_panel(simulation))
        (faults::panel(&campaign, &Extremes::of(simulation)))
    };
    html! {
        // The report of a flow is about the application, so the counts of the campaign come last, and folded.
        @if has_trials { (failures) (grid::section(simulation)) (remarks(simulation)) }
        section id="simulation" {
            (section_title("Simulation", half.verdict))
            @if has_trials { details { summary { "Seeds, techniques and faults" } (details) } } @else { (details) }
        }
    }
}

fn remarks(simulation: &SimulationReport) -> Html {
    let (remarks, digest) = (simulation.remarks(), simulation.digest());
    let tone = |is_warning| sign(if is_warning { Tone::Warn } else { Tone::Quiet });
    let notes =
        html! { @for remark in &remarks { li { (tone(remark.is_warning)) span { (prose(&remark.text)) } } } };
    let Some(Digest { briefs, rest }) = digest.filter(|it| !it.briefs.is_empty() || it.rest.is_some()) else {
        return html! { @if !remarks.is_empty() { div.panel id="notes" { h3 { "Notes" } ul.notes { (notes) } } } };
    };
    html! {
        div.panel id="notes" {
            h3 { "Warnings and notes" }
            ul.notes {
                @for Brief { text, next, is_warning } in &briefs {
                    li { (tone(*is_warning)) div {
                        (prose(&capital(text)))
                        @if let Some((next, replay)) = next { div.remark { (prose(next)) ". " code.whole-line { (replay) } } }
                    } }
                }
            }
            @if let Some(rest) = rest {
                details.rest {
                    summary { "All of them, with " (rest) }
                    ul.notes {
                        @for seen in simulation.warnings() {
                            li { (tone(true)) div { (prose(&seen.text())) (command("Replay", seen.seed.map_or("", |it| &it.replay))) } }
                        }
                        (notes)
                    }
                }
            }
        }
    }
}

fn figures(simulation: &SimulationReport, campaign: &Campaign) -> Html {
    let ran = simulation.ran();
    let tone = |number: usize, tone: Tone| if number == 0 { Tone::Quiet } else { tone };
    let held = campaign.held;
    let operations = &campaign.operations;
    let all = campaign.all_operations();
    let speed = Some(campaign.speed(simulation)).filter(|speed| speed.is_finite());
    let speed = speed.map(|speed| format!("{}x real time", rate(speed))).unwrap_or_default();
    let (injected, effective) =
        (campaign.fault_sum(|fault| fault.fired), campaign.fault_sum(|fault| fault.bit));
    html! {
        div.tiles {
            (tile("Seeds passed", &count(held), &format!("of {}", count(ran)), tone(held as usize, Tone::Good)))
            (tile("Failed", &count(campaign.violated.len() as u64), &named(&campaign.violated),
                tone(campaign.violated.len(), Tone::Bad)))
            @if campaign.known > 0 {
                (tile("Set aside", &count(campaign.known), &format!("{} cut short", count(campaign.cut_short)),
                    Tone::Quiet))
            }
            @if !campaign.harness_faults.is_empty() {
                (tile("Without result", &count(campaign.harness_faults.len() as u64),
                    &named(&campaign.harness_faults), Tone::Warn))
            }
            @if campaign.simulated_seconds > 0.0 {
                (tile("Simulated time", &duration(campaign.simulated_seconds), &speed, Tone::Quiet))
            }
            @if injected > 0 {
                (tile("Faults injected", &count(injected), &format!("{} took effect", count(effective)), Tone::Quiet))
            }
            @if all > 0 {
                (tile("Operations ok", &count(operations.ok), &percent(operations.ok, all), Tone::Quiet))
                (tile("Rejected", &count(operations.rejected), &percent(operations.rejected, all), Tone::Quiet))
                (tile("Unknown", &count(operations.unknown), &percent(operations.unknown, all), Tone::Quiet))
            }
            @for (name, total) in [("Events", campaign.events), ("Elections", campaign.elections)] {
                @if total > 0 { (tile(name, &count(total), &format!("{} per seed", per(total, ran)), Tone::Quiet)) }
            }
        }
    }
}

/// `seeds 18, 61`, or nothing.
fn named(seeds: &[u64]) -> String {
    match seeds {
        [] => String::new(),
        [seed] => format!("seed {seed}"),
        _ => format!("seeds {}", list(seeds, 3)),
    }
}

fn per(total: u64, ran: u64) -> String {
    rate((total as f64 / ran as f64 * 10.0).round() / 10.0)
}
