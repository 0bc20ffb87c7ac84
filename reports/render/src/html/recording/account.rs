//! The page of a run that has an account. All but its timeline and its list of events reads without a script.

use super::super::parts::{command, prose, seed_badge};
use super::super::{story, window};
use super::{entries, stacks};
use crate::format::{clip, count, instant, plural};
use crate::model::{SeedResult, SeedVerdict, ViolationReport};
use crate::story::{Account, Line, Twin};
use maud::{Html, html};

/// Links lead to this page.
const HERE: Option<&str> = Some("");
/// Letters of the heading, and of the text below it. The list of violations has all of them.
const HEADING: usize = 200;
const LEAD: usize = 400;
/// Violations, or log lines of the failing run, that are not folded.
const MOST_OPEN: usize = 8;

/// The title of the page, and all that is on it.
pub(super) fn content(seed: &SeedResult, account: &Account, timeline: &Html) -> (String, Html) {
    let (heading, lead) = heading(seed);
    let sections = [
        ("story", "Story", !account.story.is_empty()),
        ("timeline", "Timeline", true),
        ("twin", "Passing twin", account.twin.is_some()),
        ("stacks", "Stacks", !account.stacks.is_empty()),
        ("violations", "Violations", !seed.violations.is_empty() || seed.harness_fault.is_some()),
        ("events", "Events and logs", !account.entries.is_empty()),
    ];
    let has = |id: &str| sections.iter().any(|(other, _, is_there)| *other == id && *is_there);
    let content = html! {
        header {
            p.about {
                (seed_badge(seed)) span { "Seed " (seed.seed) }
                @if let Some(first) = seed.violations.first() { span { (dated(first)) } }
                @if seed.violations.len() > 1 {
                    a href="#violations" { (plural(seed.violations.len() as u64, "violation")) }
                }
            }
            h1 { (prose(&heading)) }
            @if !lead.is_empty() { p.lead { (prose(&lead)) } }
            nav { @for (id, name, _) in sections.iter().filter(|(id, ..)| has(id)) { a href={ "#" (id) } { (name) } } }
        }
        main {
            @if has("story") {
                section.panel id="story" { h2 { "What happened" } (story::story(&account.story, HERE)) }
            }
            section.panel id="timeline" { h2 { "Timeline" } div.tools id="parts" {} (timeline) }
            @if let Some(twin) = &account.twin { (twin_section(twin)) }
            @if has("stacks") { (stacks::section(&account.stacks)) }
            @if has("violations") { (violations(seed)) }
            @if !seed.replay.is_empty() {
                section.panel id="replay" { (command("Replay this run", &seed.replay)) }
            }
            @if has("events") { (events(account)) }
        }
        script id="account" type="application/json" { (Html::from_already_escaped(entries::to_json(account))) }
    };
    (format!("Seed {}: {}", seed.seed, clip(&heading.replace('`', ""), 80)), content)
}

/// The first sentence of what was found, and the rest of its line.
fn heading(seed: &SeedResult) -> (String, String) {
    let found =
        seed.violations.first().map(|first| first.evidence.as_str()).or(seed.harness_fault.as_deref());
    let Some(line) = found.and_then(|text| text.lines().map(str::trim).find(|line| !line.is_empty())) else {
        let word = if seed.verdict == SeedVerdict::Held { "passed" } else { "failed" };
        return (format!("The run has {word}"), String::new());
    };
    let (first, rest) = line.split_once(". ").unwrap_or((line, ""));
    (clip(first.trim_end_matches('.'), HEADING), clip(rest, LEAD))
}

fn dated(found: &ViolationReport) -> Html {
    html! { strong { (found.judge) } @if let Some(at) = found.at_seconds { " at " (instant(at)) } }
}

fn twin_section(twin: &Twin) -> Html {
    let side = |tone: &str, title: &str, lines: &[Line], page| {
        html! {
            div class={ "side " (tone) } {
                h3 { (title) }
                (story::lines(lines, page))
                @if lines.is_empty() { p.remark { "No event is listed for it." } }
            }
        }
    };
    let (open, folded) = twin.only_failing.split_at(twin.only_failing.len().min(MOST_OPEN));
    html! {
        section.panel id="twin" {
            h2 { (twin.title()) }
            p.lead { (twin.parting()) }
            div.sides {
                (side("bad", "The failing run", &twin.failing, HERE))
                // The events of the passing run are not on this page.
                (side("good", "The passing run", &twin.passing, None))
            }
            @if !open.is_empty() {
                div.logs {
                    h3 { "Log lines that only the failing run has" }
                    (story::lines(open, HERE))
                    @if !folded.is_empty() {
                        details { summary { (plural(folded.len() as u64, "more line")) } (story::lines(folded, HERE)) }
                    }
                }
            }
        }
    }
}

fn violations(seed: &SeedResult) -> Html {
    let one = |found: &ViolationReport| {
        html! { div.found { p { (dated(found)) } (evidence(&found.evidence)) (window::drawing(&found.window)) } }
    };
    // A checker that repeats itself does not push another one out of sight.
    let listed = crate::listed::listed(&seed.violations, MOST_OPEN).shown;
    let is_open = |found: &&ViolationReport| listed.iter().any(|other| std::ptr::eq(*other, *found));
    let (open, folded): (Vec<_>, Vec<_>) = seed.violations.iter().partition(is_open);
    html! {
        section.panel id="violations" {
            h2 { @if open.is_empty() { "Why the run has no verdict" } @else { (plural(seed.violations.len() as u64, "violation")) } }
            @for found in open { (one(found)) }
            @if !folded.is_empty() {
                details {
                    summary { (plural(folded.len() as u64, "more violation")) }
                    @for found in folded { (one(found)) }
                }
            }
            @if let Some(fault) = &seed.harness_fault { div.found { (evidence(fault)) } }
        }
    }
}

/// What follows its first line is a log or a stack, as a rule.
fn evidence(text: &str) -> Html {
    let (first, rest) = text.split_once('\n').unwrap_or((text, ""));
    html! { p.what { (first) } @if !rest.trim().is_empty() { pre { (rest) } } }
}

/// What the script fills.
fn events(account: &Account) -> Html {
    html! {
        section.panel id="events" {
            h2 { "Events and logs of all machines" }
            @if account.left_out > 0 {
                p.remark {
                    "This page lists " (count(account.entries.len() as u64)) " of "
                    (count((account.entries.len() as u64).saturating_add(account.left_out)))
                    " events: those nearest to the story."
                }
            }
            div.tools {
                input id="seek" type="search" placeholder="Search (/)" aria-label="List only events that contain this text";
                select id="of-machine" aria-label="Machine" { option value="-1" { "All machines" } }
                @if account.entries.iter().any(|entry| entry.is_related) {
                    label { input id="related" type="checkbox"; "Only what the story follows" }
                }
                output id="listed" {}
            }
            div.tools.filters id="of-kind" role="group" aria-label="Kinds of events" {}
            div id="rows" tabindex="0" role="region" aria-label="Events" {}
            noscript { p.notice { "The list needs JavaScript, which is disabled in this browser." } }
        }
    }
}
