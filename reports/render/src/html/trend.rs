//! The page of campaigns over time: seeds, failures, speed and score by commit, and what became of every case.

use super::chart::legend::{Mark, legend};
use super::chart::plot::{Axis, Frame, axes, columns, svg};
use super::chart::scale::Scale;
use super::chart::{line, num};
use super::document::document;
use super::parts::{Tone, badge, figure, table, tile};
use crate::format::{count, duration, plural, rate};
use crate::trend::{CaseState, CommitTotal, KnownCase, Trend};
use maud::{Html, html};

/// The page as one HTML file.
pub fn page(trend: &Trend) -> String {
    let totals = trend.by_commit();
    let points = |value: fn(&CommitTotal) -> f64| -> Vec<(String, f64)> {
        let text = |total: &CommitTotal| format!("{}\n{}", total.commit, plural(total.seeds, "seed"));
        totals.iter().map(|total| (text(total), value(total))).collect()
    };
    let content = html! {
        header {
            div.title {
                h1 { "Seedstorm" }
                p { "What campaigns have found, commit by commit" }
            }
        }
        main {
            (tiles(trend))
            @if totals.is_empty() {
                p { "No campaign has run yet." }
            } @else {
                div.pair {
                    (chart(&points(CommitTotal::failed_in_1000), "Failures", "failed seeds per 1,000", "c-failed"))
                    (chart(&points(CommitTotal::seeds_per_second), "Speed", "seeds per second", "c-ok"))
                }
                @if totals.iter().any(|total| total.score.is_some()) {
                    div.pair {
                        (chart(&points(bugs_found), "Detection score", "known bugs found", "c-ok"))
                        (scores(&totals))
                    }
                }
                (commits(&totals))
            }
            @if !trend.cases.is_empty() { (cases(&trend.cases)) }
        }
    };
    document("Seedstorm: campaigns over time", &content)
}

fn tiles(trend: &Trend) -> Html {
    let seeds: u64 = trend.campaigns.iter().map(|campaign| campaign.seeds).sum();
    let cases = |state| trend.cases.iter().filter(|case| case.state == state).count() as u64;
    let fail = cases(CaseState::Fails);
    let scenario = if trend.scenario.is_empty() { "default scenario" } else { &trend.scenario };
    let campaigns = plural(trend.campaigns.len() as u64, "campaign");
    html! {
        div.tiles {
            (tile("Seeds", &count(seeds), &format!("{campaigns}, {scenario}"), Tone::Quiet))
            (tile("Failing cases", &count(fail), "", if fail == 0 { Tone::Good } else { Tone::Bad }))
            (tile("Fixed cases", &count(cases(CaseState::Fixed)), "", Tone::Quiet))
        }
    }
}

/// A figure over time, with a text for each point, the oldest on the left. What is no number is a gap.
pub(super) fn chart(points: &[(String, f64)], title: &str, unit: &str, class: &'static str) -> Html {
    let frame = Frame::HALF;
    let x = Scale::linear(1.0, points.len() as f64, frame.across());
    let y = Scale::linear_to(points.iter().map(|point| point.1), frame.upward());
    let numbered = || (1..).map(f64::from).zip(points);
    let places: Vec<Option<(f64, f64)>> =
        numbered().map(|(number, point)| Some((x.at(number)?, y.at(point.1)?))).collect();
    let hint = |(number, (text, value)): (f64, &(String, f64))| {
        Some((x.at(number)?, format!("{text}\n{} {unit}", rate(*value))))
    };
    let hints: Vec<(f64, String)> = numbered().filter_map(hint).collect();
    let ticks = numbered().map(|(number, _)| number).step_by(points.len().div_ceil(7).max(1)).collect();
    let drawing = html! {
        (axes(frame,
            &Axis { scale: x, ticks, text: rate, name: "No. in the table below" },
            &Axis { scale: y, ticks: y.ticks(5), text: rate, name: unit }))
        path class={ "line " (class) } d=(line(places.iter().copied())) {}
        @for (x, y) in places.iter().flatten() {
            circle class={ "mark " (class) } cx=(num(*x)) cy=(num(*y)) r="3.4" {}
        }
        (columns(frame, &hints))
    };
    figure(
        title,
        "",
        legend(&[(Mark::Line(class), unit)]),
        svg(frame, &format!("{title}: {unit}, over time"), drawing),
    )
}

fn bugs_found(total: &CommitTotal) -> f64 {
    total.score.as_ref().map_or(f64::NAN, |score| score.found() as f64)
}

/// The first score, and each that differs from the one before it.
fn scores(totals: &[CommitTotal]) -> Html {
    let mut scores: Vec<_> = totals.iter().filter_map(|total| total.score.as_ref()).collect();
    scores.dedup_by(|later, earlier| later.bugs == earlier.bugs);
    html! {
        div.panel {
            h3 { "Score changes" }
            (table(&["Known bugs found", "What changed"], &html! {
                @for (place, score) in scores.iter().enumerate().rev() {
                    tr {
                        th scope="row" { (score.text()) }
                        td { @if place > 0 { (score.changes(scores[place - 1]).join("; ")) } }
                    }
                }
            }))
        }
    }
}

fn commits(totals: &[CommitTotal]) -> Html {
    let titles =
        ["#No.", "Commit", "First campaign", "#Seeds", "#Failed", "#Harness faults", "#Duration", "#Seeds/s"];
    html! {
        div.panel {
            h3 { "Commits" }
            (table(&titles, &html! {
                @for (number, total) in (1..).zip(totals).collect::<Vec<(u64, _)>>().into_iter().rev() {
                    tr.warn[total.violated + total.harness_faults > 0] {
                        td.number { (count(number)) }
                        th scope="row" { code { (total.commit) } }
                        td { (total.started_at) }
                        td.number { (count(total.seeds)) }
                        td.number { (count(total.violated)) }
                        td.number { (count(total.harness_faults)) }
                        td.number { (duration(total.seconds)) }
                        td.number { (rate(total.seeds_per_second())) }
                    }
                }
            }))
        }
    }
}

fn cases(cases: &[KnownCase]) -> Html {
    html! {
        div.panel {
            h3 { "Cases" }
            p.remark { "Every campaign replays these first. Their files are in the cases directory beside this page." }
            (table(&["State", "Since", "File", "Failure", "Bisection"], &html! {
                @for case in cases.iter().rev() {
                    tr {
                        td { (state(case.state)) }
                        td { code { (case.since) } }
                        th scope="row" { code { (case.file) } }
                        td { (case.reason) }
                        td { @if let Some(found) = &case.bisection { (found.text()) } }
                    }
                }
            }))
        }
    }
}

fn state(state: CaseState) -> Html {
    match state {
        CaseState::Fails => badge(Tone::Bad, "fails"),
        CaseState::Fixed => badge(Tone::Good, "fixed"),
        CaseState::Outdated => badge(Tone::Quiet, "can no longer be run"),
    }
}
