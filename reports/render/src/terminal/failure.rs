//! One cause of failures on the screen: its violations, its story, and the commands that show it again.

use super::paint::{Colour, Paint, plain};
use super::{WIDTH, wrap};
use crate::causes::Cause;
use crate::format::{clip, instant};
use crate::known::{KEEP, PASTE};
use crate::listed::{Listed, listed};
use crate::model::{SeedResult, SeedVerdict, SimulationReport, ViolationReport};
use crate::story::{Story, Tone};
use crate::story_text::{heads, one_line};

/// Violations of a run that are spelled out.
const MOST_VIOLATIONS: usize = 8;
/// Lines of evidence for one of them.
const MOST_EVIDENCE: usize = 3;
/// Lines of the diagnosis of a run that did not end.
const MOST_DIAGNOSIS: usize = 80;
/// Rows for a line of a story, or for a note.
const MOST_ROWS: usize = 5;
/// Columns that the text of a story keeps, however long the names are.
const NARROWEST_TEXT: usize = 40;

/// A story for a screen: indented, in columns, wrapped at 100 columns, with a line break at its end. With `colour`,
/// faults are yellow and violations red.
pub fn story(story: &Story, colour: bool) -> String {
    story_lines(story, Paint { on: colour }).into_iter().map(|line| line + "\n").collect()
}

pub(super) fn story_lines(story: &Story, paint: Paint) -> Vec<String> {
    let mut lines = Vec::new();
    for (head, line) in heads(&story.lines).into_iter().zip(&story.lines) {
        let taken = head.chars().count();
        let room = (WIDTH - 4).saturating_sub(taken).max(NARROWEST_TEXT);
        let text = one_line(&line.text);
        let rows = if text.chars().count() <= room { vec![text] } else { wrap(&text, room, MOST_ROWS) };
        for (index, row) in rows.into_iter().enumerate() {
            let row = format!("{:taken$}{row}", if index == 0 { head.as_str() } else { "" });
            let row = match line.tone {
                Tone::Plain => row,
                Tone::Fault => paint.colour(Colour::Yellow, &row),
                Tone::Violation => paint.colour(Colour::Red, &row),
            };
            lines.push(format!("    {row}"));
        }
    }
    if !lines.is_empty() && !story.notes.is_empty() {
        lines.push(String::new());
    }
    let notes = story.notes.iter().flat_map(|note| wrap(note, WIDTH - 4, MOST_ROWS));
    lines.extend(notes.map(|row| format!("    {row}")));
    lines
}

/// A seed, its story, the commands that show it again, and how many fail alike.
pub(super) fn one_cause(cause: &Cause<'_>, simulation: &SimulationReport, paint: Paint) -> Vec<String> {
    let mut lines = failing_seed(cause.shown, paint);
    if let Some(case) = &cause.shown.smallest {
        lines.push(clip(&format!("    {}", plain(&case.text())), WIDTH));
    }
    // Below the line on the minimized run, whose times it has.
    if let Some(story) = cause.story() {
        lines.insert(0, String::new());
        lines.push(String::new());
        lines.extend(story_lines(&story, paint));
        lines.push(String::new());
        lines.extend(story.page.map(|page| format!("    all its events: {}", plain(&page))));
    }
    lines.extend(commands(cause, simulation, paint));
    lines
}

/// Those that replay a cause, keep it, and set it aside.
pub(super) fn commands(cause: &Cause<'_>, simulation: &SimulationReport, paint: Paint) -> Vec<String> {
    let mut lines = Vec::from_iter(cause.circumstances().iter().map(|text| format!("    {}", plain(text))));
    let commands = cause.shown.smallest.iter().map(|case| &case.replay).chain([&cause.shown.replay]);
    let commands = commands.filter(|command| !command.is_empty());
    lines.extend(commands.map(|command| format!("    {}", paint.bold(command))));
    lines.extend(cause.others_text(8).map(|text| clip(&format!("    {text}"), WIDTH)));
    for line in cause.shown.record().violations().filter_map(|it| it.clues.curve.as_ref()?.command.as_ref()) {
        lines.push(format!("    {}", paint.dim("To try it on real processes:")));
        lines.push(format!("      {}", plain(line)));
    }
    if let Some(command) = cause.keep_command(simulation) {
        lines.push(format!("    {}", paint.dim(&format!("{KEEP}:"))));
        lines.push(format!("      {}", plain(&command)));
    }
    if let Some(entry) = cause.entry() {
        lines.push(format!("    {}", paint.dim(&format!("{PASTE}:"))));
        lines.extend(entry.lines().map(|line| format!("      {}", plain(line)).trim_end().to_owned()));
    }
    lines
}

fn failing_seed(seed: &SeedResult, paint: Paint) -> Vec<String> {
    let (colour, what, evidence) = match seed.violations.first() {
        Some(first) if seed.verdict == SeedVerdict::Violated => {
            (Colour::Red, format!("failed: {}", dated(first)), first.evidence.as_str())
        }
        _ => {
            let (colour, word) = match seed.verdict {
                SeedVerdict::HarnessFault if seed.is_undecided() => (Colour::Yellow, "is inconclusive"),
                SeedVerdict::HarnessFault if !seed.law.is_empty() => (Colour::Yellow, "did not end"),
                SeedVerdict::HarnessFault => (Colour::Yellow, "harness fault"),
                _ => (Colour::Red, "failed"),
            };
            (colour, word.to_owned(), seed.harness_fault.as_deref().unwrap_or("no reason given"))
        }
    };
    let title = clip(&format!("seed {} {what}", seed.seed), WIDTH - 2);
    let mut lines = vec![format!("  {}", paint.colour(colour, &title))];
    // A diagnosis has a line for each task or frame, and the one that matters may be any of them.
    let has_log = evidence.contains("\n  | ") || evidence.contains("\n  #0 ");
    let is_diagnosis = has_log || seed.verdict == SeedVerdict::HarnessFault && evidence.contains('\n');
    let text = match is_diagnosis {
        true => evidence.lines().take(MOST_DIAGNOSIS).map(plain).collect(),
        false => wrap(evidence, WIDTH - 4, MOST_EVIDENCE),
    };
    lines.extend(text.into_iter().map(|line| format!("    {line}")));
    if seed.verdict == SeedVerdict::Violated {
        lines.extend(further_violations(&seed.violations, paint));
    }
    lines
}

fn further_violations(violations: &[ViolationReport], paint: Paint) -> Vec<String> {
    let Listed { shown, rest } = listed(violations, MOST_VIOLATIONS);
    let mut lines = Vec::new();
    for found in shown.into_iter().skip(1) {
        let title = clip(&format!("also violated: {}", dated(found)), WIDTH - 4);
        lines.push(format!("    {}", paint.colour(Colour::Red, &title)));
        lines.extend(
            wrap(&found.evidence, WIDTH - 6, MOST_EVIDENCE).iter().map(|line| format!("      {line}")),
        );
    }
    let rest = rest.iter().flat_map(|rest| wrap(rest, WIDTH - 4, MOST_EVIDENCE));
    lines.extend(rest.map(|line| format!("    {line}")));
    lines
}

/// `durability at 31.407 s`.
fn dated(found: &ViolationReport) -> String {
    let at = found.at_seconds.map(|at| format!(" at {}", instant(at))).unwrap_or_default();
    format!("{}{at}", found.judge)
}
