//! A seed's timeline as the report page shows it: a link to its own page, that page in a frame, and a table of its
//! faults, which needs no other file. The timeline itself is [`super::recording`].

use super::parts::table;
use crate::causes::{Cause, causes};
use crate::format::{NONE, count, instant, plural};
use crate::model::{SeedResult, SimulationReport};
use maud::{Html, html};

/// Rows in a table of faults.
const MOST_FAULTS: usize = 40;
/// Machines that fit a frame of the usual height, beside their clients.
const FEW_MACHINES: usize = 3;

/// Whether a path, relative to the page, is a file.
pub(super) type Exists<'a> = &'a dyn Fn(&str) -> bool;

/// Path of a saved file, if it is in `failures` beside the page and not on another machine.
pub(super) fn beside<'a>(saved: &'a str, exists: Exists<'_>) -> Option<&'a str> {
    Some(&saved[saved.rfind("failures/")?..]).filter(|&path| exists(path))
}

/// Path of the seed's timeline, if that is beside the page. The one with its story is preferred.
pub(super) fn path<'a>(seed: &'a SeedResult, exists: Exists<'_>) -> Option<&'a str> {
    let told = seed.story().and_then(|story| story.page);
    let told = seed.artifacts.iter().filter(|path| Some(*path) == told.as_ref());
    let own = seed.artifacts.iter().filter(|path| path.ends_with("/timeline.html"));
    told.chain(own).find_map(|saved| beside(saved, exists))
}

/// The failure whose timeline the page shows in a frame.
#[derive(Clone, Copy)]
pub(super) struct Embedded<'a> {
    /// Index of its cause.
    pub cause: usize,
    seed: &'a SeedResult,
    path: &'a str,
}

impl<'a> Embedded<'a> {
    /// The first failure with a timeline among the first `most` causes.
    pub(super) fn find(simulation: &'a SimulationReport, most: usize, exists: Exists<'_>) -> Option<Self> {
        let first = |(cause, Cause { shown, others }): (usize, Cause<'a>)| {
            let mut seeds = std::iter::once(shown).chain(others);
            seeds.find_map(|seed| Some(Self { cause, seed, path: path(seed, exists)? }))
        };
        causes(simulation).into_iter().take(most).enumerate().find_map(first)
    }

    /// The frame. Its name tells the timeline's script to leave out what the report already says.
    pub(super) fn frame(self) -> Html {
        let title = format!("Timeline of seed {}", self.seed.seed);
        let is_tall = self.seed.timeline.as_ref().is_some_and(|timeline| timeline.nodes.len() > FEW_MACHINES);
        html! {
            p.label id="timeline" { (title) }
            iframe.timeline.tall[is_tall] name="embedded" src=(self.path) title=(title) {}
        }
    }
}

/// The faults of a seed in the order in which they began; nothing if it kept none.
pub(super) fn faults(seed: &SeedResult) -> Html {
    let mut faults: Vec<_> = seed.timeline.iter().flat_map(|timeline| &timeline.faults).collect();
    if faults.is_empty() {
        return html! {};
    }
    faults.sort_by(|left, right| left.from_seconds.total_cmp(&right.from_seconds));
    let rows = html! {
        @for fault in faults.iter().take(MOST_FAULTS) {
            tr {
                th scope="row" { code { (fault.kind) } }
                td { @if fault.nodes.is_empty() { (NONE) } @else { (fault.nodes.join(", ")) } }
                td.number { (instant(fault.from_seconds)) }
                td.number { (instant(fault.to_seconds)) }
            }
        }
    };
    html! {
        details.faults {
            summary { (plural(faults.len() as u64, "fault")) " in seed " (seed.seed) }
            (table(&["Fault", "Machines", "#From", "#To"], &rows))
            @if faults.len() > MOST_FAULTS {
                p.remark { (count((faults.len() - MOST_FAULTS) as u64)) " more in " code { "report.json" } "." }
            }
        }
    }
}
