//! The seed grid: one square per seed, in seed order.
//!
//! Colour and shape both tell the verdict. Seeds that failed lead to their violation below.

use super::chart::legend::{Mark, legend};
use super::parts::Tone;
use super::timeline;
use super::violations::linked;
use crate::format::count;
use crate::model::{SeedResult, SeedVerdict, SimulationReport};
use crate::totals::Campaign;
use maud::{Html, html};

/// Up to here every seed carries its hash and its replay command.
const MOST_DETAILED: usize = 2_000;

pub(super) fn panel(simulation: &SimulationReport, campaign: &Campaign) -> Html {
    let linked = linked(simulation);
    let detailed = simulation.seeds.len() <= MOST_DETAILED;
    let summary = format!(
        "{} seeds: {} passed, {} failed, {} harness faults",
        count(simulation.ran()),
        count(campaign.held),
        count(campaign.violated.len() as u64),
        count(campaign.harness_faults.len() as u64)
    );
    if simulation.seeds.is_empty() {
        return html! {};
    }
    let mut key = vec![(Mark::Box("good"), "passed"), (Mark::Box("bad"), "failed")];
    if campaign.known > 0 {
        key.push((Mark::Box("quiet"), "set aside as known"));
    }
    if !campaign.harness_faults.is_empty() {
        key.push((Mark::Box("warn"), "harness fault"));
    }
    // What a passing seed went through, to compare failures with.
    let passing = simulation
        .seeds
        .iter()
        .find(|seed| seed.verdict == SeedVerdict::Held && !seed.is_set_aside() && seed.timeline.is_some());
    html! {
        div.panel {
            h3 { "Seeds" }
            p.remark { "One square per seed, in order. Hover over one for its hash and replay command." }
            @if campaign.folded > 0 {
                p.remark {
                    (count(campaign.folded)) " more seeds passed" @if campaign.known > 0 { " or were set aside" }
                    "; they count in the totals but have no square."
                }
            }
            (legend(&key))
            div class={ "seeds " (size(simulation.seeds.len())) } role="group" aria-label=(summary) {
                @for seed in &simulation.seeds { (cell(seed, detailed, &linked)) }
            }
            @if let Some(seed) = passing { (timeline::faults(seed)) }
        }
    }
}

/// Many seeds get small marks.
fn size(seeds: usize) -> &'static str {
    match seeds {
        0..=500 => "large",
        501..=2_000 => "medium",
        _ => "small",
    }
}

fn cell(seed: &SeedResult, detailed: bool, linked: &[u64]) -> Html {
    let (tone, word) = match seed.verdict {
        SeedVerdict::Held if seed.is_set_aside() => (Tone::Quiet, "set aside as known"),
        SeedVerdict::Held => (Tone::Good, "passed"),
        SeedVerdict::Violated => (Tone::Bad, "failed"),
        SeedVerdict::HarnessFault => (Tone::Warn, "harness fault"),
    };
    let hint = if detailed || tone != Tone::Good {
        format!("seed {}: {word}\nhash {}\n{}", seed.seed, seed.event_hash, seed.replay)
    } else {
        format!("seed {}", seed.seed)
    };
    html! {
        // In a guided campaign others may have the seed of one that failed.
        @if seed.verdict != SeedVerdict::Held && linked.contains(&seed.seed) {
            a class=(tone.class()) href={ "#seed-" (seed.seed) } title=(hint) aria-label={ "seed " (seed.seed) ": " (word) } {}
        } @else {
            i class=(tone.class()) title=(hint) {}
        }
    }
}
