//! What was covered of a flow: a row for each step, and a column for each kind of trial. And what each step costs.

use super::parts::{Tone, badge, prose};
use super::violations::linked;
use crate::coverage::quoted;
use crate::format::{capital, count};
use crate::model::SimulationReport;
use crate::record::{Cell, Cost, Grid, Outcome, StepCost};
use maud::{Html, html};
use std::collections::{BTreeMap, BTreeSet};

/// With more kinds of trials than this, a cell has room only for its sign.
const MOST_WORDED_COLUMNS: usize = 6;

pub(super) fn section(simulation: &SimulationReport) -> Html {
    let (grid, linked) = (simulation.record().grid, linked(simulation));
    let columns = grid.columns();
    // Each reason has a number, by which its cells point to it.
    let mut reasons = BTreeMap::<&str, BTreeSet<&String>>::new();
    for cell in
        grid.cells.iter().filter(|it| it.outcome <= Outcome::NotPossible && columns.contains(&&it.kind))
    {
        reasons.entry(&cell.why).or_default().insert(&cell.kind);
    }
    reasons.remove("");
    let number = |why: &str| reasons.keys().position(|it| *it == why).map(|it| it + 1);
    html! {
        @if !grid.is_empty() {
            section id="covered" {
                h2 { "What was covered" }
                p.lead { (capital(&grid.short().0)) ". The verdict says nothing about what was not reached or not possible." }
                div.panel {
                    @if !columns.is_empty() {
                        div.scroll { table.covered.signs[columns.len() > MOST_WORDED_COLUMNS] {
                            thead { tr { th scope="col" { "Step" } @for kind in &columns { th scope="col" { span { (capital(kind)) } } } } }
                            tbody { @for step in &grid.steps { tr {
                                th.text scope="row" { (step) }
                                @for kind in &columns {
                                    td data-label=(capital(kind)) { (cell(&Vec::from_iter(grid.of_kind(kind).filter(|it| it.step == *step)), &number, &linked)) }
                                }
                            } } }
                        } }
                        @if columns.len() > MOST_WORDED_COLUMNS { (legend()) }
                    }
                    ol.reasons { @for (why, kinds) in &reasons {
                        li { (capital(&quoted(kinds.iter().copied(), 9).replace('`', ""))) ": " (prose(why)) "." }
                    } }
                    @for sentence in grid.left_out_sentences(usize::MAX) { p.remark { (prose(&sentence)) } }
                    (impossible(&grid))
                }
            }
            (costs(&grid))
        }
    }
}

fn legend() -> Html {
    html! {
        p.remark.sign-legend {
            (badge(Tone::Good, "all passed")) (badge(Tone::Bad, "failed")) (badge(Tone::Warn, "not reached, or unconfirmed"))
            (badge(Tone::Quiet, "anything else")) "Point at a sign for its details."
        }
    }
}

fn costs(grid: &Grid) -> Html {
    html! {
        @if grid.costs.iter().any(|it| it.cost != Cost::default()) {
            section id="costs" {
                h2 { "What each step costs" }
                p.lead { "The application's calls to its servers until it replies, without faults. Rows are those that PostgreSQL returns. SQLite's statements are not counted." }
                div.panel { div.scroll { table {
                    thead { tr { th scope="col" { "Step" } @for name in Cost::NAMES { th.number scope="col" { (capital(name)) } } } }
                    tbody { @for StepCost { step, cost } in &grid.costs { tr {
                        th.text scope="row" { (step) }
                        @for value in cost.counts() { td.number { (count(value)) } }
                    } } }
                } } }
            }
        }
    }
}

fn impossible(grid: &Grid) -> Html {
    let all = grid.impossible();
    html! {
        @if !all.is_empty() {
            p.label { "Not possible for any step" }
            ul.reasons { @for (kind, why) in all { li { (capital(kind)) ": " (prose(why)) "." } } }
        }
    }
}

/// Whether a trial has passed at some of its injection points, and has not tried the others.
fn is_partial(cell: &Cell) -> bool {
    cell.outcome == Outcome::Passed && cell.aims[0] < cell.aims[1]
}

/// The trials of one step and kind. The worst outcome stands for all, and a race has one for each rival.
fn cell(cells: &[&Cell], number: &dyn Fn(&str) -> Option<usize>, linked: &[u64]) -> Html {
    let possible = Vec::from_iter(
        cells.iter().filter(|it| it.outcome != Outcome::NotPossible || it.lacks_overlap || it.is_unjudged),
    );
    // One rival that has passed must not hide another of which less is known.
    let rank = |cell: &&&Cell| match cell.outcome {
        Outcome::NotReached if !cell.has_passed_in_the_baseline => (Outcome::Passed, 3),
        Outcome::NotReached | Outcome::Deferred | Outcome::NotPossible => (Outcome::Passed, 2),
        Outcome::Passed if is_partial(cell) => (Outcome::Passed, 1),
        // The state does not say at how many of its injection points it has passed.
        Outcome::PassedEarlier => (Outcome::Passed, 1),
        outcome => (outcome, 0),
    };
    let worst = possible.iter().copied().max_by_key(rank).or(cells.first());
    let Some(worst) = worst else { return html! {} };
    let line = |it: &&Cell| {
        let rival = it.rival.as_ref().map(|it| format!("with {it}: ")).unwrap_or_default();
        let aims =
            if it.aims[1] > 0 { format!(", {} of {} points", it.aims[0], it.aims[1]) } else { String::new() };
        format!("{rival}{}{aims}{}{}", it.words(), if it.why.is_empty() { "" } else { ": " }, it.why)
    };
    let hint = Vec::from_iter(cells.iter().map(line)).join("\n");
    let tone = match worst.outcome {
        Outcome::Failed => Tone::Bad,
        Outcome::NotReached if worst.has_passed_in_the_baseline => Tone::Quiet,
        Outcome::Passed if is_partial(worst) => Tone::Quiet,
        Outcome::Unconfirmed | Outcome::NotReached => Tone::Warn,
        Outcome::Passed => Tone::Good,
        Outcome::PassedEarlier | Outcome::SetAside | Outcome::Deferred | Outcome::NotPossible => Tone::Quiet,
    };
    let mark = badge(tone, if is_partial(worst) { "passed in part" } else { worst.words() });
    let seed = worst.seeds.iter().find(|it| linked.contains(it));
    html! {
        div title=(hint) {
            @match seed {
                Some(seed) => a href={ "#seed-" (seed) } { (mark) },
                None => (mark),
            }
            @if let Some(number) = number(&worst.why) { sup { (number) } }
            @if possible.len() > 1 { div.remark { (Grid::tally(possible.iter().copied().copied())) } }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cell_is_green_only_if_all_of_it_has_passed() {
        let passed = Cell { outcome: Outcome::Passed, aims: [3, 3], ..Cell::default() };
        let beside_it = |other: Cell| cell(&[&passed, &other], &|_| None, &[]).into_string();
        assert!(beside_it(passed.clone()).contains("badge good"));
        for (other, words) in [
            (Cell::default(), "1 passed, 1 not reached"),
            (
                Cell { has_passed_in_the_baseline: true, ..Cell::default() },
                "1 passed, 1 passed in the baseline",
            ),
            (Cell { outcome: Outcome::Deferred, ..Cell::default() }, "deferred"),
            (Cell { outcome: Outcome::NotPossible, lacks_overlap: true, ..Cell::default() }, "not possible"),
            (Cell { outcome: Outcome::PassedEarlier, ..Cell::default() }, "passed earlier"),
            (Cell { aims: [1, 3], ..passed.clone() }, "passed in part"),
        ] {
            let markup = beside_it(other);
            assert!(markup.contains(words) && !markup.contains("good"), "{markup}");
        }
    }
}
