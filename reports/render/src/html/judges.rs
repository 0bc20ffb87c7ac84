//! Each checker's verdict with its evidence, for one run or for several side by side.

use super::parts::{Tone, badge, table};
use crate::format::count;
use crate::model::Judged;
use maud::{Html, html};
use std::collections::BTreeSet;

/// A column for each run, under its title.
pub(super) fn panel(runs: &[(&str, &Judged)]) -> Html {
    let titles: Vec<&str> = ["Checker"].into_iter().chain(runs.iter().map(|run| run.0)).collect();
    let judges: BTreeSet<&str> = runs.iter().flat_map(|run| run.1.names()).collect();
    let rows = html! {
        @for judge in &judges {
            tr {
                th scope="row" { (judge) }
                @for run in runs { td { (verdict(run.1, judge)) } }
            }
        }
        tr {
            th scope="row" { "completed operations" }
            @for run in runs { td { (count(run.1.operations)) } }
        }
    };
    html! {
        div.panel {
            h3 { "Checkers" }
            @if judges.is_empty() { p { "No history was checked." } } @else { (table(&titles, &rows)) }
            @for run in runs {
                @for found in &run.1.violations {
                    p.judge { (run.0) ": " strong { (found.judge) } }
                    p.evidence { (found.evidence) }
                }
            }
        }
    }
}

fn verdict(judged: &Judged, judge: &str) -> Html {
    if !judged.found_by(judge).is_empty() {
        badge(Tone::Bad, "FAIL")
    } else if judged.names().contains(judge) {
        badge(Tone::Good, "PASS")
    } else {
        badge(Tone::Quiet, "no verdict")
    }
}
