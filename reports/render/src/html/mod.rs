//! The page: one file that holds everything, to be opened from a disk or from the artifacts of a build.
//!
//! It loads nothing but the timeline of its first failure, if that file is beside it, and is complete without it. It
//! needs no script; the script adds only quicker hints and a button to copy a command. Light or dark, as the reader's
//! system asks. A panel appears only if the report has data for it.
//!
//! | module | panel |
//! |---|---|
//! | `header` | both verdicts, build, interruption |
//! | `simulation`, `seeds`, `faults`, `violations`, `window` | the campaign |
//! | `record` | the list of causes, kept cases and warnings; what was checked |
//! | `damage`, `grid` | what a trial of a flow has found, and which trials have run |
//! | `story` | the lines of a story, here and on the page of a run |
//! | `timeline` | a failing seed's timeline: link, frame, table of faults |
//! | `load`, `over_time`, `percentiles`, `knee`, `steps`, `consistency`, `under_load` | the load run |
//! | `heat`, `gauges`, `terms`, `errors` | what explains its latencies and failures |
//! | `judges` | each checker's verdict on a load run |
//! | `requests`, `slo` | the figures of each request, and the limits, step by step |
//! | `glossary` | what the words mean |
//! | [`trend`] | a page of its own: campaigns over time |
//! | [`loads`] | a page of its own: loads over time |
//! | [`recording`] | a page of its own for a single seed: every event |
//! | [`journey`] | a page of its own: the rate that each stage of an architecture sustains |
//! | [`side_by_side`] | a page of its own: one plan, simulated and in real processes |
//! | [`score`] | a page of its own: the detection score |
//! | `document` | what all pages have in common |
//! | `chart`, `parts` | what the panels are drawn with |

mod consistency;
mod cycle;
mod damage;
mod errors;
mod faults;
mod gauges;
mod glossary;
mod grid;
mod header;
mod heat;
pub mod history;
pub mod journey;
mod judges;
mod knee;
mod load;
pub mod loads;
mod over_time;
mod percentiles;
mod record;
pub mod recording;
mod requests;
pub mod score;
mod search;
mod seeds;
pub mod side_by_side;
mod simulation;
mod slo;
mod steps;
mod storm;
mod story;
mod terms;
mod timeline;
pub mod trend;
mod under_load;
mod usage;
mod violations;
mod window;

mod chart;
mod document;
mod parts;

use crate::model::{Report, StepBreakdown};
use crate::verdict::Verdict;
use document::{document, with_frames};
use maud::html;

/// The page as one HTML file that links to no other.
pub fn page(report: &Report) -> String {
    page_with_links(report, &|_| false)
}

/// The same with the figures of each request and limit.
pub fn page_by_request(report: &Report, breakdowns: &[StepBreakdown]) -> String {
    render(report, breakdowns, &|_| false)
}

/// As [`page`], with links to the timelines of failing seeds and the first of them in a frame. `exists` is called with
/// paths relative to the page.
pub fn page_with_links(report: &Report, exists: &dyn Fn(&str) -> bool) -> String {
    render(report, &[], exists)
}

fn render(report: &Report, breakdowns: &[StepBreakdown], exists: &dyn Fn(&str) -> bool) -> String {
    let verdict = Verdict::of(report);
    let subject = report.subject().map(|subject| format!("{subject} · ")).unwrap_or_default();
    let title = format!("{} · {subject}Seedstorm", verdict.overall().label());
    let embedded = report.simulation.as_ref().and_then(|simulation| violations::embedded(simulation, exists));
    let content = html! {
        (header::panel(report, &verdict, embedded.is_some(), breakdowns))
        main {
            @if let Some(simulation) = &report.simulation {
                (record::overview_panel(simulation))
                (simulation::section(simulation, &verdict.simulation, embedded, exists))
            }
            @if let Some(load) = &report.load {
                (load::section(load, breakdowns, &verdict.load, report))
            }
            (glossary::section(report))
        }
    };
    if embedded.is_some() { with_frames(&title, &content) } else { document(&title, &content) }
}

#[cfg(test)]
mod tests;
