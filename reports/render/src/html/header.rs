//! The top of the page: what was asked, both answers, and where they come from.

use super::parts::{Tone, answer, due, sign};
use crate::format::{duration, plural};
use crate::model::{BuildInfo, Report};
use crate::verdict::{Half, HalfVerdict, Verdict, correctness};
use maud::{Markup, html};

pub(super) fn panel(report: &Report, verdict: &Verdict) -> Markup {
    html! {
        header {
            @if report.load.is_some() { (due()) }
            div.title {
                h1 { "Seedstorm" }
                p { "Does the cluster stay correct when everything goes wrong, and how much load does it carry?" }
            }
            @if report.interrupted {
                p.banner role="status" {
                    (sign(Tone::Warn)) strong { "INTERRUPTED" }
                    " The run was stopped before its end. Both halves are judged on what ran."
                }
            }
            div.verdicts {
                (correct(report, verdict))
                (half("How much load does it carry?", "load", &verdict.load))
            }
            (facts(report, verdict))
            @for remark in remarks(&report.build, report.load.is_some()) { p.remark { (remark) } }
            nav aria-label="Parts of the page" {
                @if report.simulation.is_some() {
                    a href="#simulation" { "Simulation" }
                    a href="#violations" { "Violations" }
                    a href="#timeline" { "Timeline" }
                }
                @if report.load.is_some() {
                    a href="#load" { "Load" }
                    a href="#steps" { "Steps" }
                }
                a href="#glossary" { "Glossary" }
            }
        }
    }
}

/// The simulation's answer; without a simulation that of the load's judges, if any looked.
fn correct(report: &Report, verdict: &Verdict) -> Markup {
    let question = "Does it stay correct?";
    let (None, Some(load)) = (&report.simulation, &report.load) else {
        return half(question, "simulation", &verdict.simulation);
    };
    let Some(Half { verdict, sentence }) = correctness(load) else { return html! {} };
    answer(question, "Verdict of the load's judges", Tone::of(verdict), verdict.label(), &sentence)
}

fn half(question: &str, name: &str, half: &Half) -> Markup {
    let label = format!("Verdict of the {name} half");
    answer(question, &label, Tone::of(half.verdict), half.verdict.label(), &half.sentence)
}

fn facts(report: &Report, verdict: &Verdict) -> Markup {
    let run = [
        ("Started", report.started_at.clone()),
        ("Took", duration(report.elapsed_seconds)),
        ("Exit code", verdict.exit_code().to_string()),
    ];
    build_and(&report.build, &run)
}

/// Where figures come from, and what else is to be known beside it.
pub(super) fn build_and(build: &BuildInfo, more: &[(&str, String)]) -> Markup {
    let commit = if build.dirty { format!("{} with changes", build.commit) } else { build.commit.clone() };
    let features = if build.features.is_empty() { "none".to_owned() } else { build.features.join(", ") };
    let facts = [
        ("Commit", commit),
        ("Build", build.profile.clone()),
        ("Features", features),
        ("Machine", machine(build)),
    ];
    let facts = facts.iter().chain(more).filter(|fact| !fact.1.is_empty());
    html! {
        dl.facts { @for (name, value) in facts { div { dt { (name) } dd { (value) } } } }
    }
}

fn machine(build: &BuildInfo) -> String {
    let cpus = plural(build.cpus as u64, "processor");
    if build.platform.is_empty() { cpus } else { format!("{}, {cpus}", build.platform) }
}

/// What a reader should know before trusting the figures.
fn remarks(build: &BuildInfo, load: bool) -> Vec<&'static str> {
    let mut remarks = Vec::new();
    if load && build.profile == "debug" {
        remarks.push("Load figures of a debug build say little about a release build.");
    }
    if build.dirty {
        remarks.push("The work tree had changes that are in no commit: this run may not be repeatable.");
    }
    remarks
}

/// A verdict in the head line of a section.
pub(super) fn section_title(title: &str, verdict: HalfVerdict) -> Markup {
    html! { h2 { (title) " " (super::parts::badge(Tone::of(verdict), verdict.label())) } }
}
