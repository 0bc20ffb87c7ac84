//! Failures, a card for each cause: the evidence, the story, the timeline, the commands that replay it, and, collapsed, the other
//! seeds that fail the same way.

use super::parts::{Tone, command, prose, seed_badge};
use super::timeline::{self, Embedded, Exists};
use super::{damage, storm, story, window};
use crate::causes::{Cause, causes};
use crate::format::{capital, instant, list, plural};
use crate::known::{KEEP, PASTE};
use crate::model::{SeedResult, SeedVerdict, SimulationReport, ViolationReport};
use crate::record::{Damage, Obstacle};
use maud::{Html, html};
use std::collections::BTreeSet;

/// Causes that are spelled out.
const MOST_CARDS: usize = 50;
/// Other seeds of a cause that are.
const MOST_OTHERS: usize = 50;

/// Seeds that have a place here, which can be linked to.
pub(super) fn linked(simulation: &SimulationReport) -> Vec<u64> {
    let causes = causes(simulation);
    causes.iter().take(MOST_CARDS).flat_map(|cause| cause.seeds().into_iter().take(1 + MOST_OTHERS)).collect()
}

/// The failure whose timeline is shown in its card. That of a trial says less than its statements do.
pub(super) fn embedded<'a>(simulation: &'a SimulationReport, exists: Exists<'_>) -> Option<Embedded<'a>> {
    let is_of_a_trial = |it: &Embedded<'_>| causes(simulation)[it.cause].shown.damage().is_some();
    Embedded::find(simulation, MOST_CARDS, exists).filter(|it| !is_of_a_trial(it))
}

pub(super) fn panel(
    simulation: &SimulationReport,
    embedded: Option<Embedded<'_>>,
    exists: Exists<'_>,
) -> Html {
    let causes = causes(simulation);
    if causes.is_empty() {
        return html! {};
    }
    let rest: Vec<u64> = causes.iter().skip(MOST_CARDS).flat_map(Cause::seeds).collect();
    html! {
        div id="violations" {
            h3 { "Failures" }
            div.cards {
                @for (index, cause) in causes.iter().take(MOST_CARDS).enumerate() {
                    @match cause.shown.damage() {
                        Some(own) => (card_of_a_trial((index + 1, cause, &own), simulation, exists)),
                        None => (card(cause, simulation, embedded.filter(|embedded| embedded.cause == index), exists)),
                    }
                }
            }
            @if !rest.is_empty() {
                p { "More failures are in " code { "report.json" } ": seeds " (list(&rest, 200)) "." }
            }
        }
    }
}

fn card(
    cause: &Cause<'_>,
    simulation: &SimulationReport,
    embedded: Option<Embedded<'_>>,
    exists: Exists<'_>,
) -> Html {
    let seed = cause.shown;
    let timeline = timeline::path(seed, exists);
    // One bug may violate an invariant a hundred times.
    let mut judges = BTreeSet::new();
    let (firsts, others): (Vec<&ViolationReport>, Vec<&ViolationReport>) =
        seed.violations.iter().partition(|violation| judges.insert(violation.judge.as_str()));
    let tone = if seed.verdict == SeedVerdict::HarnessFault { Tone::Warn } else { Tone::Bad };
    html! {
        article class={ "panel card " (tone.class()) } id={ "seed-" (seed.seed) } {
            h4 {
                "Seed " (seed.seed) " " (seed_badge(seed))
                @if let Some(path) = timeline { a.open href=(path) { "Open timeline" } }
            }
            @for violation in &firsts { (evidence(violation)) }
            @for curve in seed.record().violations().filter_map(|it| it.clues.curve.as_deref()) {
                (storm::charts(curve))
            }
            @if !others.is_empty() {
                details {
                    summary { (plural(others.len() as u64, "more finding")) }
                    @for violation in &others { (evidence(violation)) }
                }
            }
            @if let Some(reason) = &seed.harness_fault {
                p.evidence { (reason) }
                @if seed.obstacle() == Some(Obstacle::Stuck) {
                    p.remark { "The run did not end, so nothing was checked. Look at the tasks named above." }} @else if seed.is_undecided() {
                    p.remark { "The run shows neither that the system is correct nor that it is not." }

                } @else if seed.verdict == SeedVerdict::HarnessFault {
                    p.remark { "Seedstorm itself failed. This says nothing about the system under test." }
                }
            }
            @if seed.violations.is_empty() && seed.harness_fault.is_none() { p { "No reason was given." } }
            @if let Some(told) = cause.story() {
                p.label { "What happened" @if seed.smallest.is_some() { " in the minimized run" } }
                (story::story(&told, told.page.as_deref().and_then(|page| timeline::beside(page, exists))))
            }
            @for text in cause.circumstances() { p.remark { (prose(&text)) } }
            @if let Some(embedded) = embedded { (embedded.frame()) }
            (timeline::faults(seed))
            @if let Some(case) = &seed.smallest {
                (command(&capital(&case.text()), &case.replay))
                (command("Explain the failure", &case.explain))
            }
            (command("Replay", &seed.replay))
            @if let Some(line) = cause.keep_command(simulation) { (command(KEEP, &line)) }
            @if let Some(entry) = cause.entry() { (command(PASTE, &entry)) }
            @if !seed.artifacts.is_empty() {
                p.label { "Saved files" }
                ul.files { @for path in &seed.artifacts { li { (artifact(path, exists)) } } }
            }
            @if !seed.event_hash.is_empty() {
                p.remark { (plural(seed.events, "event")) ", hash " code { (seed.event_hash) } }
            }
            @if let Some(text) = cause.others_text(5) { (alike(&text, &cause.others, exists)) }
        }
    }
}

fn card_of_a_trial(
    (number, cause, own): (usize, &Cause<'_>, &Damage),
    simulation: &SimulationReport,
    exists: Exists<'_>,
) -> Html {
    let seed = cause.shown;
    html! {
        article.panel.card.bad id={ "seed-" (seed.seed) } {
            p.remark {
                "Cause " (number) @if own.is_minor() { ", minor" }
                @if let Some(first) = seed.violations.first() { " · " (first.judge) } " · step " code { (own.step) }
            }
            h4.headline { (prose(&own.headline)) }
            (damage::body(own))
            @for text in cause.circumstances() { p.remark { (prose(&text)) } }
            (command("Replay", seed.smallest.as_ref().map_or(&seed.replay, |it| &it.replay)))
            @if let Some(line) = cause.keep_command(simulation) { (command(KEEP, &line)) }
            @if let Some(entry) = cause.entry() { (command(PASTE, &entry)) }
            details {
                summary { "Requests, timeline and saved files" }
                @if let Some(told) = cause.story() { (story::story(&told, None)) }
                @if let Some(case) = &seed.smallest { (command("Explain the failure", &case.explain)) }
                ul.files { @for path in &seed.artifacts { li { (artifact(path, exists)) } } }
            }
            @if let Some(text) = cause.others_text(5) { (alike(&text, &cause.others, exists)) }
        }
    }
}

fn alike(text: &str, seeds: &[&SeedResult], exists: Exists<'_>) -> Html {
    html! {
        details {
            summary { (text) }
            ul.files {
                @for seed in seeds.iter().take(MOST_OTHERS) {
                    li id={ "seed-" (seed.seed) } {
                        code { (seed.replay) }
                        @if let Some(path) = timeline::path(seed, exists) { " " a href=(path) { "timeline" } }
                    }
                }
            }
        }
    }
}

/// A file's path; a link if it is a page beside this one.
fn artifact(path: &str, exists: Exists<'_>) -> Html {
    let page = timeline::beside(path, exists).filter(|path| path.ends_with(".html"));
    html! { @if let Some(page) = page { a href=(page) { code { (path) } } } @else { code { (path) } } }
}

fn evidence(violation: &ViolationReport) -> Html {
    html! {
        p.judge {
            strong { (violation.judge) }
            @if let Some(at) = violation.at_seconds { " at " (instant(at)) }
        }
        p.evidence.aligned[violation.evidence.contains('\n')] { (violation.evidence) }
        (window::drawing(&violation.window))
    }
}
