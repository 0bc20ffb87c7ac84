//! The detection score: what is not found and why, then what is found, by whom and how soon.

use super::document::document;
use super::header::build_and;
use super::parts::{Tone, answer, badge};
use crate::format::{NONE, capital, count, plural, rate};
use crate::mutants::{MutantCampaign, MutantReport, MutantScore, ShrunkCase};
use maud::{Html, html};

/// The page as one HTML file.
pub fn page(report: &MutantReport) -> String {
    let (mut found, missed): (Vec<_>, Vec<_>) = report.mutants.iter().partition(|mutant| mutant.is_found());
    let strategies = report.strategies();
    // What takes longest is the most interesting.
    found.sort_by(|one, other| slowness(other, &strategies).total_cmp(&slowness(one, &strategies)));
    let comparisons = report.comparisons();
    let content = html! {
        (head(report, found.len(), missed.len()))
        main {
            section id="missed" {
                h2 { "Not found" }
                @if missed.is_empty() { p { "Every known bug was found." } }
                div.cards { @for mutant in &missed { (card(mutant)) } }
            }
            @if !comparisons.is_empty() {
                section id="strategies" {
                    h2 { "Strategies" }
                    div.panel { @for line in &comparisons { p { (line) } } }
                }
            }
            section id="found" {
                h2 { "Found" }
                @if found.is_empty() { p { "None." } } @else { (table(&found, &strategies)) }
            }
        }
    };
    document("Seedstorm: detection score", &content)
}

fn head(report: &MutantReport, found: usize, missed: usize) -> Html {
    let tone = if missed == 0 { Tone::Good } else { Tone::Warn };
    let word = format!("{found} of {}", found + missed);
    html! {
        header {
            div.title {
                h1 { "Seedstorm" }
                p { "Known bugs are reintroduced one at a time. Does the simulation find them?" }
            }
            div.verdicts {
                (answer("How many are found?", "Bugs found", tone, &word, &format!("{}.", report.sentence())))
                (control(report.control.as_ref()))
                @if let Some((median, sentence)) = report.shrinking() {
                    @let word = format!("{} of {} faults", median.faults, median.faults_before);
                    (answer("How far do failures shrink?", "Minimized cases", Tone::Quiet, &word, &format!("{sentence}.")))
                }
            }
            @for sentence in report.split().into_iter().chain(report.explaining()) { p.remark { (sentence) "." } }
            (build_and(&report.build, &[]))
            nav aria-label="Sections" {
                a href="#missed" { "Not found" }
                a href="#found" { "Found" }
            }
        }
    }
}

/// What was found where no bug had been put in.
fn control(control: Option<&MutantCampaign>) -> Html {
    let ask = |tone, word, sentence: &str| {
        answer("Are there false alarms without a bug?", "Control without a bug", tone, word, sentence)
    };
    let Some(control) = control else {
        return ask(Tone::Quiet, "NOT RUN", "The unmodified program was not run.");
    };
    let seeds = plural(control.seeds, "seed");
    match &control.found_by {
        None => ask(Tone::Good, "NONE", &format!("{seeds} passed, as expected.")),
        Some(judge) => {
            ask(Tone::Bad, "FALSE ALARM", &format!("{judge}, after {seeds}: {}", control.evidence))
        }
    }
}

fn card(mutant: &MutantScore) -> Html {
    let tried = mutant.campaigns.iter().map(|campaign| campaign.seeds).sum();
    html! {
        article.panel.card.warn id={ "bug-" (mutant.name) } {
            h4 { (mutant.name) " " (badge(Tone::Warn, "not found")) }
            p { (mutant.bug) }
            p.label { "What is missing" }
            p { (mutant.missing.as_deref().unwrap_or("Unknown.")) }
            p.remark {
                (plural(tried, "seed")) " of " code { (mutant.scenario) } " tried · expected checker: " (mutant.judge)
                " · seen: " (mutant.seen)
                @for remark in mutant.remarks() { " · " (remark) }
            }
        }
    }
}

/// Median seeds of the first strategy that finds it.
fn slowness(mutant: &MutantScore, strategies: &[&str]) -> f64 {
    strategies.iter().find_map(|strategy| mutant.seeds(strategy)).map_or(0.0, |[median, ..]| median)
}

fn table(found: &[&MutantScore], strategies: &[&str]) -> Html {
    let seeds =
        found.iter().flat_map(|mutant| strategies.iter().filter_map(move |strategy| mutant.seeds(strategy)));
    let is_shrunk = found.iter().any(|mutant| mutant.shrunk().is_some());
    let most = seeds.map(|[median, ..]| median).fold(1.0, f64::max);
    html! {
        div.panel {
            p.remark {
                "Seeds and CPU seconds until a bug is first found: the median and range over its campaigns. The "
                "campaigns share one time budget, so a hard bug has fewer; the table shows how many of those started "
                "found it. The bars are logarithmic."
            }
            table.score.sortable {
                thead {
                    tr {
                        th scope="col" { "Bug" }
                        th scope="col" { "Found by" }
                        @for strategy in strategies {
                            th scope="col" { (titled(strategy, "seeds")) }
                            th scope="col" { (titled(strategy, "seconds")) }
                            th scope="col" { (titled(strategy, "campaigns")) }
                        }
                        @if is_shrunk {
                            th scope="col" { "Faults left" }
                            th scope="col" { "Lines left" }
                        }
                    }
                }
                tbody { @for mutant in found { (row(mutant, strategies, most, is_shrunk)) } }
            }
        }
    }
}

/// A column's title: with its strategy, if it has a name.
fn titled(strategy: &str, what: &str) -> String {
    if strategy.is_empty() { capital(what) } else { format!("{strategy}: {what}") }
}

fn row(mutant: &MutantScore, strategies: &[&str], most: f64, is_shrunk: bool) -> Html {
    let judges = mutant.found_by();
    let evidence = mutant.campaigns.iter().map(|campaign| &campaign.evidence).find(|text| !text.is_empty());
    html! {
        tr {
            th scope="row" data-value=(mutant.name) {
                strong { (mutant.name) }
                p { (mutant.bug) }
                p.remark { "seen: " (mutant.seen) }
                @if let Some(scenario) = mutant.hunted_with() {
                    p.remark { "run with " code { (scenario) } }
                }
                @if let Some(evidence) = evidence {
                    details.remark { summary { "Evidence" } (evidence) }
                }
            }
            td data-label="Found by" {
                (judges.join(", "))
                @for remark in mutant.remarks() { p.remark { (remark) } }
            }
            @for strategy in strategies {
                (figure(mutant.seeds(strategy), &titled(strategy, "seeds"), Some(most)))
                (figure(mutant.core_seconds(strategy), &titled(strategy, "seconds"), None))
                (campaigns(mutant.finds(strategy), &titled(strategy, "campaigns")))
            }
            @if is_shrunk { (left(mutant.shrunk())) }
        }
    }
}

/// How many campaigns found it, of those that were begun.
fn campaigns((finds, begun): (u64, u64), label: &str) -> Html {
    html! { td data-label=(label) data-value=(finds) { (finds) " " span.remark { "of " (begun) } } }
}

/// What is left of the first failing case.
fn left(case: Option<ShrunkCase>) -> Html {
    let Some(ShrunkCase { faults_before, faults, lines }) = case else {
        return html! {
            td data-label="Faults left" data-value="Infinity" { (NONE) }
            td data-label="Lines left" data-value="Infinity" { (NONE) }
        };
    };
    html! {
        td data-label="Faults left" data-value=(faults) { (faults) " " span.remark { "of " (faults_before) } }
        td data-label="Lines left" data-value=(lines) { (lines) }
    }
}

/// Median and range; a bar as well, where the longest one is known.
fn figure(spread: Option<[f64; 3]>, label: &str, most: Option<f64>) -> Html {
    let Some([median, least, highest]) = spread else {
        // It sorts behind all others.
        return html! { td data-label=(label) data-value="Infinity" { (NONE) } };
    };
    html! {
        td data-label=(label) data-value=(median) {
            div.share {
                @if let Some(most) = most {
                    span.bar aria-hidden="true" { span style={ "width:" (width(median, most)) "%" } {} }
                }
                span {
                    (rate(median))
                    @if least < highest { " " span.remark { "(" (rate(least)) " to " (rate(highest)) ")" } }
                }
            }
        }
    }
}

/// Percent of the longest bar.
fn width(value: f64, most: f64) -> String {
    let share = (1.0 + value.max(0.0)).ln() / (1.0 + most.max(1.0)).ln();
    count((share.clamp(0.0, 1.0) * 100.0).round() as u64)
}
