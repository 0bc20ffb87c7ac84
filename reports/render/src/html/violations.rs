//! What did not hold, an entry for each cause: what was seen, the commands that show it again, and, folded, the other
//! seeds that fail alike.

use super::parts::{Tone, badge, command};
use super::window;
use crate::causes::{Cause, causes};
use crate::format::{count, instant, list, plural};
use crate::model::{SeedResult, SeedVerdict, SimulationReport, ViolationReport};
use maud::{Markup, html};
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

pub(super) fn panel(simulation: &SimulationReport, exists: &dyn Fn(&str) -> bool) -> Markup {
    let causes = causes(simulation);
    let rest: Vec<u64> = causes.iter().skip(MOST_CARDS).flat_map(Cause::seeds).collect();
    html! {
        div id="violations" {
            h3 { "Seeds that did not hold" }
            @if causes.is_empty() { p { "None." } }
            div.cards {
                @for cause in causes.iter().take(MOST_CARDS) { (card(cause, exists)) }
            }
            @if !rest.is_empty() {
                p { "Not spelled out here, but in " code { "report.json" } ": seeds " (list(&rest, 200)) "." }
            }
        }
    }
}

fn card(cause: &Cause<'_>, exists: &dyn Fn(&str) -> bool) -> Markup {
    let seed = cause.shown;
    // One bug may break a law a hundred times.
    let mut judges = BTreeSet::new();
    let (firsts, others): (Vec<&ViolationReport>, Vec<&ViolationReport>) =
        seed.violations.iter().partition(|violation| judges.insert(violation.judge.as_str()));
    let (tone, word) = match seed.verdict {
        SeedVerdict::HarnessFault => (Tone::Warn, "HARNESS FAULT"),
        _ => (Tone::Bad, "VIOLATED"),
    };
    html! {
        article class={ "panel card " (tone.class()) } id={ "seed-" (seed.seed) } {
            h4 { "Seed " (seed.seed) " " (badge(tone, word)) }
            @for violation in &firsts { (evidence(violation)) }
            @if !others.is_empty() {
                details {
                    summary { (plural(others.len() as u64, "more finding")) }
                    @for violation in &others { (evidence(violation)) }
                }
            }
            @if let Some(reason) = &seed.harness_fault {
                p.evidence { (reason) }
                @if seed.verdict == SeedVerdict::HarnessFault {
                    p.remark { "The harness failed. This says nothing about the cluster." }
                }
            }
            @if seed.violations.is_empty() && seed.harness_fault.is_none() { p { "No reason was given." } }
            @if let Some(case) = &seed.smallest {
                p.label { "Smallest case: " (case.text()) }
                (command(&case.replay))
                p.label { "Why it fails" }
                (command(&case.explain))
            }
            p.label { "Replay" }
            (command(&seed.replay))
            @if !seed.artifacts.is_empty() {
                p.label { "Saved" }
                ul.files { @for path in &seed.artifacts { li { (artifact(path, exists)) } } }
            }
            p.remark {
                (count(seed.events)) " events, hash " code { (seed.event_hash) }
                @if seed.timeline.is_some() { " · " a href={ "#timeline-" (seed.seed) } { "timeline" } }
            }
            @if let Some(text) = cause.others_text(5) { (alike(&text, &cause.others)) }
        }
    }
}

fn alike(text: &str, seeds: &[&SeedResult]) -> Markup {
    html! {
        details {
            summary { (text) }
            ul.files {
                @for seed in seeds.iter().take(MOST_OTHERS) {
                    li id={ "seed-" (seed.seed) } { code { (seed.replay) } }
                }
            }
        }
    }
}

/// A file's path. The timeline is a link if it is in `failures` beside this page, and not on another machine.
fn artifact(path: &str, exists: &dyn Fn(&str) -> bool) -> Markup {
    let beside = path.rfind("failures/").filter(|_| path.ends_with("/timeline.html")).map(|at| &path[at..]);
    html! {
        @if let Some(beside) = beside.filter(|&beside| exists(beside)) { a href=(beside) { code { (path) } } }
        @else { code { (path) } }
    }
}

fn evidence(violation: &ViolationReport) -> Markup {
    html! {
        p.judge {
            strong { (violation.judge) }
            @if let Some(at) = violation.at_seconds { " at " (instant(at)) }
        }
        p.evidence { (violation.evidence) }
        (window::drawing(&violation.window))
    }
}
