//! The timeline of a single run: one file, in which one can look at every event.
//!
//! A lane a machine with its messages, disk, replicas, coverage points and operations, over the bands of faults. Unlike the page
//! of a report it is drawn by its script, on a canvas: a run has tens of thousands of events. With an account, the
//! page opens on the story, and the timeline is one of its sections.
//!
//! | file | what it does |
//! |---|---|
//! | `data` | writes the events, as many as a page holds |
//! | `events.js` | reads them; which are shown, and what they are in words |
//! | `lanes.js` | draws |
//! | `controls.js` | mouse, fingers, keys, filters |
//! | `account`, `stacks` | the sections of a page with an account |
//! | `entries` | writes the account's events |
//! | `list.js` | lists, searches and filters them |
//! | `story.js` | ties story, timeline and list together |

mod account;
mod data;
mod entries;
mod stacks;

use super::document::{COPY, drawn_by};
use super::parts::{command, seed_badge};
use super::window;
use crate::format::{clip, count, instant};
use crate::model::SeedResult;
use crate::recording::Recording;
use crate::story::{Account, Tone};
use data::{Chosen, Data, MOST, violation_ns};
use maud::{Html, html};

const STYLE: &str = include_str!("style.css");
/// One after the other they are one script.
const SCRIPTS: [&str; 3] = [include_str!("events.js"), include_str!("lanes.js"), include_str!("controls.js")];
/// What a page with an account has besides.
const ACCOUNT_STYLE: &str = include_str!("account.css");
const ACCOUNT_SCRIPTS: [&str; 2] = [include_str!("list.js"), include_str!("story.js")];

/// The button that only a violation with a time has.
const VIOLATION: &str = "v";
/// The button that only an explained run has.
const CAUSE: &str = "c";

/// Buttons: the key that does the same, what is written on them, what they do.
const BUTTONS: [(&str, &str, &str); 7] = [
    (VIOLATION, "Violation", "Go to the violation, then to the next one (v)"),
    (CAUSE, "Cause", "Go to the deciding fault, then to the point of no return (c)"),
    ("ArrowLeft", "‹", "Previous event (left arrow; with shift: on the same machine)"),
    ("ArrowRight", "›", "Next event (right arrow; with shift: on the same machine)"),
    ("+", "+", "Zoom in (+, wheel)"),
    ("-", "−", "Zoom out (-, wheel)"),
    ("0", "All", "Show the whole run (0)"),
];

/// The timeline of a seed as one HTML file.
pub fn page(seed: &SeedResult, recording: &Recording) -> String {
    told(seed, recording, &Account::default())
}

/// The same with the account of the run: the page opens on its story, and lists its events at the anchors
/// `#event-PLACE`. With an empty account, the timeline fills the window.
pub fn told(seed: &SeedResult, recording: &Recording, account: &Account) -> String {
    let (chosen, which) = choose(seed, recording, account);
    let data = Data::new(seed, recording, &chosen).to_json();
    let timeline = html! {
        @if chosen.is_part() {
            p.notice {
                "This " @if account.story.is_empty() { "page" } @else { "timeline" }
                " shows " (count(chosen.range.len() as u64)) " of " (count(chosen.all as u64)) " events: " (which)
                " All of them are in events.log."
            }
        }
        (controls(violation_ns(seed).is_some(), !recording.turning_points.is_empty()))
        canvas id="overview" aria-hidden="true" {}
        div id="stage" { canvas id="lanes" tabindex="0" aria-label="Events by machine and time" {} }
        p id="event" aria-live="polite" {}
        div id="hint" hidden {}
        noscript { p.notice { "The timeline needs JavaScript, which is disabled in this browser." } }
        script id="data" type="application/json" { (Html::from_already_escaped(data)) }
    };
    if *account == Account::default() {
        let scripts = [&SCRIPTS[..], &[COPY]].concat();
        let content = html! { (header(seed)) (timeline) };
        return drawn_by(&scripts, STYLE, &format!("Seed {}: timeline", seed.seed), &content);
    }
    let (title, content) = account::content(seed, account, &timeline);
    let scripts = [&SCRIPTS[..], &ACCOUNT_SCRIPTS, &[COPY]].concat();
    drawn_by(&scripts, &[STYLE, ACCOUNT_STYLE].concat(), &title, &content)
}

/// The events that the timeline draws, and which they are in words. A fault of the story counts for more than the
/// violation, which may be found long after it.
fn choose(seed: &SeedResult, recording: &Recording, account: &Account) -> (Chosen, &'static str) {
    let events = &recording.events;
    let usual = Chosen::of(events, violation_ns(seed), MOST);
    let lines = &account.story.lines;
    let fault = lines.iter().rfind(|line| line.tone == Tone::Fault).or(lines.first());
    let is_left_out = |at_ns: &u64| usual.range.start > 0 && *at_ns < events[usual.range.start].at_ns;
    match (fault.map(|line| line.at_ns).filter(is_left_out), violation_ns(seed)) {
        (Some(at_ns), _) => (Chosen::of(events, Some(at_ns), MOST), "those around the story's beginning."),
        (None, Some(_)) => (usual, "those before the violation, and some after it."),
        (None, None) => (usual, "the last ones, because the violation has no timestamp."),
    }
}

/// What failed, and how to replay it.
fn header(seed: &SeedResult) -> Html {
    html! {
        details.run {
            summary {
                "Seed " (seed.seed) " " (seed_badge(seed))
                @if let Some(first) = seed.violations.first() {
                    span.remark { (first.judge) ": " (clip(&first.evidence, 260)) }
                }
            }
            @for found in &seed.violations {
                p.evidence {
                    strong { (found.judge) }
                    @if let Some(at) = found.at_seconds { " at " (instant(at)) }
                    ": " (found.evidence)
                }
            }
            @if let Some(fault) = &seed.harness_fault { p.evidence { (fault) } }
            (command("Replay", &seed.replay))
        }
        @if let Some(found) = seed.violations.iter().find(|found| !found.window.is_empty()) {
            (window::drawing(&found.window))
        }
    }
}

fn controls(is_dated: bool, is_explained: bool) -> Html {
    let applies = |key: &str| match key {
        VIOLATION => is_dated,
        CAUSE => is_explained,
        _ => true,
    };
    html! {
        div.tools {
            @for (key, name, title) in BUTTONS.into_iter().filter(|(key, ..)| applies(key)) {
                button type="button" data-key=(key) title=(title) aria-label=(title) { (name) }
            }
            input id="search" type="search" placeholder="Filter the timeline" aria-label="Show only events that contain this text";
            output id="found" {}
        }
        div.tools.filters id="layers" role="group" aria-label="Event types" {}
        details.filters { summary { "Machines" } div.tools id="machines" role="group" aria-label="Machines" {} }
    }
}

#[cfg(test)]
mod tests;
