//! The detection score as tables in Markdown.

use super::{MutantReport, MutantScore};
use crate::format::{NONE, count, plural, rate};
use crate::markdown::text::cell;

impl MutantReport {
    /// The table in GitHub's Markdown, what was not found first.
    pub fn to_markdown(&self) -> String {
        let mut out = format!("# Detection score\n\n{}.\n", self.sentence());
        let shrinking = self.shrinking().map(|(_, sentence)| sentence);
        for sentence in [self.split(), shrinking.clone(), self.explaining()].into_iter().flatten() {
            out += &format!("{sentence}.\n");
        }
        if let Some(control) = &self.control {
            let alarm =
                control.found_by.as_deref().map(|checker| format!("a false alarm ({})", cell(checker)));
            let (seeds, found) =
                (plural(control.seeds, "seed"), alarm.as_deref().unwrap_or("no false alarm"));
            out += &format!("Without any bug, {seeds} raised {found}.\n");
        }
        let build = &self.build;
        let dirty = if build.dirty { " (dirty)" } else { "" };
        out += &format!("Commit {}{dirty}, {} build.\n", cell(&build.commit), cell(&build.profile));
        let (strategies, comparisons) = (self.strategies(), self.comparisons());
        if !comparisons.is_empty() {
            out += "\n## Strategies\n\n";
            out += &comparisons.iter().map(|line| format!("- {}\n", cell(line))).collect::<String>();
        }
        let (found, missed): (Vec<_>, Vec<_>) = self.mutants.iter().partition(|mutant| mutant.is_found());
        if !missed.is_empty() {
            out += "\n## Not found\n\n| bug | seen | scenario and faults | expected checker |";
            out += " seeds tried | what is missing |\n|---|---|---|---|---:|---|\n";
            out += &missed.iter().map(|mutant| missed_row(mutant)).collect::<String>();
        }
        out += "\n## Found\n\n| bug | seen | scenario and faults | found by |";
        for strategy in &strategies {
            let of = if strategies.len() > 1 { format!("{strategy}: ") } else { String::new() };
            out += &format!(" {of}seeds (median, range) | {of}CPU seconds |");
            out += &format!(" {of}campaigns that found it |");
        }
        out += &format!("\n|---|---|---|---|{}\n", "---:|---:|---:|".repeat(strategies.len()));
        out.extend(found.iter().map(|mutant| found_row(mutant, &strategies) + "\n"));
        if shrinking.is_some() {
            out += "\n## Minimized cases\n\n| bug | faults left | lines left | deciding fault | point of no return | signals |\n";
            out += "|---|---:|---:|---|---:|---:|\n";
            out.extend(found.into_iter().filter_map(case_row));
        }
        out
    }
}

fn case_row(mutant: &MutantScore) -> Option<String> {
    let (size, cause) = (mutant.shrunk()?, mutant.explained());
    let too_late = match cause.and_then(|cause| cause.too_late_seconds) {
        Some(0.0) => "from the start".to_owned(),
        Some(seconds) => format!("{seconds:.2} s"),
        None => NONE.to_owned(),
    };
    Some(format!(
        "| {} | {} of {} | {} | {} | {too_late} | {} |\n",
        cell(&mutant.name),
        size.faults,
        size.faults_before,
        size.lines,
        cell(cause.and_then(|cause| cause.decided_by.as_deref()).unwrap_or(NONE)),
        cause.map_or(NONE.to_owned(), |cause| count(cause.signs)),
    ))
}

fn with_remarks(judges: String, mutant: &MutantScore) -> String {
    cell(&[vec![judges], mutant.remarks()].concat().join("; "))
}

fn missed_row(mutant: &MutantScore) -> String {
    let seeds = mutant.campaigns.iter().map(|campaign| campaign.seeds).sum();
    format!(
        "| **{}**: {} | {} | {} | {} | {} | {} |\n",
        cell(&mutant.name),
        cell(&mutant.bug),
        cell(&mutant.seen),
        cell(mutant.hunted_with().unwrap_or(NONE)),
        with_remarks(mutant.judge.clone(), mutant),
        count(seeds),
        cell(mutant.missing.as_deref().unwrap_or("unknown")),
    )
}

fn found_row(mutant: &MutantScore, strategies: &[&str]) -> String {
    let shown = |spread: Option<[f64; 3]>| {
        spread.map_or_else(
            || NONE.to_owned(),
            |[median, least, most]| format!("{} ({} to {})", rate(median), rate(least), rate(most)),
        )
    };
    let figures = strategies.iter().map(|strategy| {
        let (seeds, seconds) = (shown(mutant.seeds(strategy)), shown(mutant.core_seconds(strategy)));
        let (finds, begun) = mutant.finds(strategy);
        format!(" {seeds} | {seconds} | {finds} of {begun} |")
    });
    format!(
        "| **{}**: {} | {} | {} | {} |{}",
        cell(&mutant.name),
        cell(&mutant.bug),
        cell(&mutant.seen),
        cell(mutant.hunted_with().unwrap_or(NONE)),
        with_remarks(mutant.found_by().join(", "), mutant),
        figures.collect::<String>(),
    )
}
