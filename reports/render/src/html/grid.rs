//! What was covered of a flow: a row for each step, and a column for each kind of trial. And what each step costs.

use super::parts::{Tone, badge, prose};
use super::violations::linked;
use crate::coverage::quoted;
use crate::format::{capital, count};
use crate::model::SimulationReport;
use crate::record::{Cell, Cost, Grid, Outcome, StepCost};
use maud::{Markup, html};
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn section(simulation: &SimulationReport) -> Markup {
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
                        div.scroll { table.covered {
                            thead { tr { th scope="col" { "Step" } @for kind in &columns { th scope="col" { (capital(kind)) } } } }
                            tbody { @for step in &grid.steps { tr {
                                th.text scope="row" { (step) }
                                @for kind in &columns {
                                    td { (cell(&Vec::from_iter(grid.of_kind(kind).filter(|it| it.step == *step)), &number, &linked)) }
                                }
                            } } }
                        } }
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

fn costs(grid: &Grid) -> Markup {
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

fn impossible(grid: &Grid) -> Markup {
    let all = grid.impossible();
    html! {
        @if !all.is_empty() {
            p.label { "Not possible for any step" }
            ul.reasons { @for (kind, why) in all { li { (capital(kind)) ": " (prose(why)) "." } } }
        }
    }
}

/// The trials of one step and kind. The worst outcome stands for all, and a race has one for each rival.
fn cell(cells: &[&Cell], number: &dyn Fn(&str) -> Option<usize>, linked: &[u64]) -> Markup {
    let possible = Vec::from_iter(cells.iter().filter(|it| it.outcome != Outcome::NotPossible));
    // One rival that has passed must not hide another that is deferred.
    let rank = |cell: &&&Cell| match cell.outcome {
        Outcome::Deferred => (Outcome::Passed, true),
        outcome => (outcome, false),
    };
    let worst = possible.iter().copied().max_by_key(rank).or(cells.first());
    let Some(worst) = worst else { return html! {} };
    let line = |it: &&Cell| {
        let rival = it.rival.as_ref().map(|it| format!("with {it}: ")).unwrap_or_default();
        let aims =
            if it.aims[1] > 0 { format!(", {} of {} points", it.aims[0], it.aims[1]) } else { String::new() };
        format!("{rival}{}{aims}{}{}", it.outcome.words(), if it.why.is_empty() { "" } else { ": " }, it.why)
    };
    let hint = Vec::from_iter(cells.iter().map(line)).join("\n");
    let tone = match worst.outcome {
        Outcome::Failed => Tone::Bad,
        Outcome::Unconfirmed | Outcome::NotReached => Tone::Warn,
        Outcome::Passed | Outcome::PassedEarlier => Tone::Good,
        Outcome::SetAside | Outcome::Deferred | Outcome::NotPossible => Tone::Quiet,
    };
    let mark = badge(tone, worst.outcome.words());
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
