//! The results of the runner's commands, as `--json` has them.

use crate::answer::{Answer, Cause, KeptCase, Source, Warning};
use reports::causes::causes;
use reports::model::{Report, SeedResult, SeedVerdict};
use reports::record::{self, CaseOutcome, RunRecord, Signature};
use reports::story::Story;
use reports::verdict::Verdict;
use reports::{bundle, terminal};
use seedstorm_runner::cli::{Minimized, Replayed};
use serde::Deserialize;
use serde_json::Value;
use std::path::Path;

/// What `report.json` says of all runs together.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Remarks {
    notes: Vec<String>,
    warnings: Vec<Seen>,
}

#[derive(Deserialize)]
struct Seen {
    signature: Signature,
    text: String,
    replay: Option<String>,
}

pub(super) fn of_campaign(exit_code: u8, report: &Report, out: &Path) -> anyhow::Result<Answer> {
    let (verdict, simulation) = (Verdict::of(report), report.simulation.clone().unwrap_or_default());
    let cause = |all: reports::causes::Cause<'_>| {
        let own = of_run(all.shown, all.story());
        let title = all.signature().map_or(own.title, |it| it.to_string());
        Cause { title, seeds: all.seeds(), known_entry: all.entry(), ..own }
    };
    let record = simulation.record();
    let telling = record.cases.iter().filter(|it| it.outcome <= CaseOutcome::Unproven);
    let of_cases = telling.filter_map(|case| {
        let run = case.result.as_ref().filter(|it| it.verdict != SeedVerdict::Held)?;
        Some(Cause { case: Some(case.file.clone()), ..of_run(run, run.story()) })
    });
    let causes = Vec::from_iter(of_cases.chain(causes(&simulation).into_iter().map(cause)));
    let mut written: Value = serde_json::from_slice(&reports::json::to_bytes(report)?)?;
    let Remarks { notes, warnings } = serde_json::from_value(written["simulation"].take())?;
    let warning = |Seen { signature, text, replay }| Warning { checker: signature.checker, text, replay };
    Ok(Answer {
        exit_code,
        verdict: Some(verdict.overall().label()),
        summary: verdict.simulation.sentence,
        kept_cases: record.cases.iter().map(kept_case).collect(),
        files: [bundle::PAGE, bundle::DATA].map(|name| out.join(name).display().to_string()).into(),
        next: causes.first().map(|it| it.replay.clone()),
        causes,
        notes,
        warnings: warnings.into_iter().map(warning).collect(),
        ..Answer::default()
    })
}

pub(super) fn of_replay(replayed: Replayed, case: Option<&Path>) -> Answer {
    let Replayed { exit_code, verdict, deciding, kept, is_recorded_run, differences } = replayed;
    let cause = (deciding.verdict != SeedVerdict::Held).then(|| Cause {
        case: case.map(|it| it.display().to_string()),
        ..of_run(&deciding, deciding.story())
    });
    let mut answer = remarks(deciding.record());
    answer.notes.extend(differences.iter().map(|it| format!("it differs from the recorded run: {it}")));
    Answer {
        exit_code,
        verdict: Some(verdict.label()),
        summary: match &kept {
            Some(kept) => kept.text(),
            None if deciding.is_set_aside() => "all of its findings are known".to_owned(),
            None => format!("seed {} {}", deciding.seed, verdict.label()),
        },
        causes: Vec::from_iter(cause),
        kept_cases: kept.iter().map(kept_case).collect(),
        is_recorded_run,
        ..answer
    }
}

pub(super) fn of_shrinking(Minimized { file, result, mut sentences }: Minimized) -> Answer {
    let file = file.display().to_string();
    let cause =
        Cause { case: Some(file.clone()), replay: result.replay.clone(), ..of_run(&result, result.story()) };
    Answer {
        summary: sentences.remove(0),
        notes: sentences,
        next: Some(result.replay),
        causes: vec![cause],
        files: vec![file],
        ..Answer::default()
    }
}

/// The warnings and omissions of one run.
pub(super) fn remarks(record: RunRecord) -> Answer {
    let warning =
        |it: record::Warning| Warning { checker: it.signature.checker, text: it.text, replay: None };
    Answer {
        warnings: record.warnings.into_iter().map(warning).collect(),
        notes: record.omissions.into_iter().collect(),
        ..Answer::default()
    }
}

fn of_run(run: &SeedResult, story: Option<Story>) -> Cause {
    let (record, first) = (run.record(), run.violations.first());
    let evidence = first.map(|it| it.evidence.clone()).or(run.harness_fault.clone()).unwrap_or_default();
    let story = story.map(|it| terminal::story(&it, false)).unwrap_or_default();
    let title = record.violations().next().map(|it| it.signature.to_string());
    let damage = run.damage();
    let source = |record::Source { role, frames }: &record::Source| {
        let record::Frame { file, line, function, .. } = frames.first()?.clone();
        Some(Source { role: role.clone(), file, line, function })
    };
    Cause {
        sources: damage.iter().flat_map(|it| &it.sources).filter_map(source).collect(),
        headline: damage.as_ref().map(|it| it.headline.clone()),
        fix: damage.map(|it| it.fix),
        checker: first.map(|it| it.judge.clone()),
        title: title.unwrap_or_else(|| evidence.lines().next().unwrap_or_default().to_owned()),
        evidence,
        story: story.lines().map(|line| line.trim().to_owned()).filter(|line| !line.is_empty()).collect(),
        seeds: vec![run.seed],
        case: run.artifacts.iter().find(|it| it.ends_with(".toml")).cloned(),
        replay: run.smallest.as_ref().map_or(&run.replay, |it| &it.replay).clone(),
        known_entry: None,
    }
}

fn kept_case(case: &record::KeptCase) -> KeptCase {
    let outcome = serde_json::json!(case.outcome).as_str().unwrap_or_default().to_owned();
    KeptCase { file: case.file.clone(), outcome, reason: case.reason.clone() }
}
