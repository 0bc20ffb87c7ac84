//! The top of the page: what was tested, the verdicts, the bottleneck, and the build that they come from.

use super::parts::{Tone, answer, sign};
use crate::format::duration;
use crate::model::{BuildInfo, Report, StepBreakdown};
use crate::totals::failing;
use crate::verdict::{Half, HalfVerdict, Verdict, correctness};
use maud::{Html, html};

pub(super) fn panel(
    report: &Report,
    verdict: &Verdict,
    has_timeline: bool,
    breakdowns: &[StepBreakdown],
) -> Html {
    let has_requests = super::requests::has_panel(breakdowns);
    let kind = match (&report.simulation, &report.load) {
        (Some(_), None) => "Seedstorm simulation report",
        (None, Some(_)) => "Seedstorm load test report",
        (Some(_), Some(_)) => "Seedstorm simulation and load test report",
        (None, None) => "Seedstorm report",
    };
    html! {
        header {
            div.title {
                @match report.subject() {
                    Some(subject) => { h1 { (subject) } p { (kind) } }
                    None => { h1 { (kind) } }
                }
            }
            @if report.interrupted {
                p.banner role="status" {
                    (sign(Tone::Warn)) strong { "INTERRUPTED" }
                    " The run was stopped early. The results cover only what ran."
                }
            }
            div.verdicts {
                (correct(report, verdict))
                @if report.load.is_some() { (half("How much load does it sustain?", "load test", &verdict.load)) }
            }
            @if let Some(load) = &report.load { (super::usage::bottleneck(load, breakdowns)) }
            (facts(report, verdict))
            @for remark in remarks(&report.build, report.load.is_some()) { p.remark { (remark) } }
            nav aria-label="Sections" {
                @if let Some(simulation) = &report.simulation {
                    @if !simulation.record().grid.is_empty() { a href="#covered" { "What was covered" } }
                    a href="#simulation" { "Simulation" }
                    @if !failing(simulation).is_empty() { a href="#violations" { "Failures" } }
                    @if has_timeline { a href="#timeline" { "Timeline" } }
                }
                @if let Some(load) = &report.load {
                    a href="#load" { "Load" }
                    @if !load.faults.is_empty() { a href="#faults" { "Faults" } }
                    @if has_requests && !load.steps.is_empty() { a href="#requests" { "Requests" } }
                    @if !load.steps.is_empty() { a href="#steps" { "Steps" } }
                }
                a href="#glossary" { "Glossary" }
            }
        }
    }
}

/// The simulation's answer; without a simulation that of the load's judges, if any looked.
fn correct(report: &Report, verdict: &Verdict) -> Html {
    let question = "Does it stay correct?";
    let (None, Some(load)) = (&report.simulation, &report.load) else {
        return half(question, "simulation", &verdict.simulation);
    };
    let Some(Half { verdict, sentence }) = correctness(load) else { return html! {} };
    answer(question, "Verdict of the checkers under load", Tone::of(verdict), verdict.label(), &sentence)
}

fn half(question: &str, name: &str, half: &Half) -> Html {
    let label = format!("Verdict of the {name}");
    answer(question, &label, Tone::of(half.verdict), half.verdict.label(), &half.sentence)
}

fn facts(report: &Report, verdict: &Verdict) -> Html {
    let run = [
        ("Started", report.started_at.clone()),
        ("Duration", duration(report.elapsed_seconds)),
        ("Exit code", verdict.exit_code().to_string()),
    ];
    build_and(&report.build, &run)
}

/// Where figures come from, and what else is to be known beside it.
pub(super) fn build_and(build: &BuildInfo, more: &[(&str, String)]) -> Html {
    let facts = [
        ("Commit", build.commit_text()),
        ("System file", build.system_file_hash().unwrap_or_default().to_owned()),
        ("Build", build.profile.clone()),
        ("Features", build.features.join(", ")),
        ("Machine", build.machine_text()),
    ];
    let facts = facts.iter().chain(more).filter(|fact| !fact.1.is_empty());
    html! {
        dl.facts { @for (name, value) in facts { div { dt { (name) } dd { (value) } } } }
    }
}

/// What a reader should know before trusting the results.
fn remarks(build: &BuildInfo, load: bool) -> Vec<&'static str> {
    let mut remarks = Vec::new();
    if load && build.profile == "debug" {
        remarks.push("Load results from a debug build say little about a release build.");
    }
    if build.dirty {
        remarks.push("The working tree had uncommitted changes, so this run may not be reproducible.");
    }
    remarks
}

/// A verdict in the head line of a section.
pub(super) fn section_title(title: &str, verdict: HalfVerdict) -> Html {
    html! { h2 { (title) " " (super::parts::badge(Tone::of(verdict), verdict.label())) } }
}
