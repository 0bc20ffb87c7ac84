//! `summary.md`: what a pull request is told about its run.
//!
//! The verdict first, then the key figures beside those of an earlier run, what changed, what is missing, and how to
//! replay what failed. Short when all is well: everything else is on the page. Text from the run is put where Markdown
//! and HTML cannot act on it.

mod account;
mod flows;
mod load;
pub(crate) mod text;

use crate::causes::{Cause, causes};
use crate::changes::{changes, clean_seeds, is_comparable};
use crate::extremes::Extremes;
use crate::findings::MOST_LETTERS;
use crate::format::{capital, clip, count, duration, instant, list, plural, rate};
use crate::known::{KEEP, PASTE};
use crate::listed::{Listed, listed};
use crate::model::{Report, SimulationReport, StepBreakdown, ViolationReport};
use crate::overview::{Item, overview};
use crate::totals::{Campaign, highest_carried, is_closed_loop};
use crate::verdict::{HalfVerdict, Verdict};
pub use account::account;
use text::{cell, fenced, prose};

/// Causes of failures that are spelled out.
const MOST_SEEDS: usize = 20;
/// Of these, those that are not folded.
const MOST_OPEN: usize = 3;
/// Violations of a seed that are spelled out. GitHub shows no summary of more than a mebibyte.
const MOST_VIOLATIONS: usize = 10;
/// Kinds of faults and marks that are spelled out.
const MOST_NAMES: usize = 20;
/// Rows of the table of outages up to which it is not folded.
const MOST_UNFOLDED: usize = 5;

/// The summary, in GitHub's Markdown; `before` is the run to compare with.
pub fn summary(report: &Report, before: Option<&Report>) -> String {
    summary_by_request(report, &[], before)
}

/// The same with the figures of each request and limit.
pub fn summary_by_request(report: &Report, breakdowns: &[StepBreakdown], before: Option<&Report>) -> String {
    let mut out = verdicts(report, before);
    // Beside a simulation, a passing load test is one line; on its own, its steps are the result.
    let verdict = Verdict::of(report);
    let shows_steps = verdict.load.verdict != HalfVerdict::Held || report.simulation.is_none();
    if let Some(load) = report.load.as_ref().filter(|_| shows_steps) {
        out += &load::section(load, breakdowns);
    }
    out + &format!("\n{}, exit code {}.\n", capital(&cell(&report.build_line())), verdict.exit_code())
}

/// The verdicts, the key figures and the simulation's findings.
fn verdicts(report: &Report, before: Option<&Report>) -> String {
    let verdict = Verdict::of(report);
    let mut out = format!("# Seedstorm: {}\n\n", verdict.overall().label());
    if report.interrupted {
        out += "**The run was interrupted.** The results cover only what ran.\n\n";
    }
    let simulation = report.simulation.as_ref().map(|run| ("simulation", run.subject(), &verdict.simulation));
    // The heading of the load's section names its target.
    let load = report.load.as_ref().map(|_| ("load", String::new(), &verdict.load));
    for (name, scenario, half) in simulation.into_iter().chain(load) {
        let of = if scenario.is_empty() { String::new() } else { format!(" ({})", cell(&scenario)) };
        out += &format!("- {name}{of} **{}**: {}\n", half.verdict.label(), cell(&half.sentence));
    }
    out.extend(report.simulation.as_ref().map(overview_lines));
    let has_trials = report.simulation.as_ref().is_some_and(|it| !it.record().grid.is_empty());
    if let Some(simulation) = report.simulation.as_ref().filter(|_| has_trials) {
        out += &flows::covered(simulation);
    } else if let Some(simulation) = &report.simulation {
        out.extend((verdict.simulation.verdict == HalfVerdict::Held).then(|| proven(simulation)));
        let remarks = simulation.remarks().into_iter().map(|remark| remark.text);
        out.extend(
            simulation.ages_text().into_iter().chain(remarks).map(|text| format!("- {}\n", cell(&text))),
        );
    }
    let comparable = before.filter(|before| is_comparable(report, before));
    out.extend((!has_trials || report.load.is_some()).then(|| figures(report, comparable)));
    if before.is_some() && comparable.is_none() {
        out += "\nThe baseline ran a different scenario or different faults, so nothing is compared.\n";
    }
    out += &outages_by_fault(report, comparable);
    let changed = comparable.map(|before| changes(report, before)).unwrap_or_default();
    if !changed.is_empty() {
        out += &format!("\n## What changed\n\n{}", changed.concat());
    }
    if let Some(simulation) = &report.simulation {
        out += &not_shown(&Campaign::of(simulation));
        out += &failing_seeds(simulation);
    }
    out
}

fn overview_lines(simulation: &SimulationReport) -> String {
    let items = overview(simulation);
    let text = if simulation.record().grid.is_empty() { cell } else { prose };
    let line = |item: &Item| {
        let parts = [&item.text].into_iter().chain(&item.evidence).chain(&item.replay);
        format!("- {}\n", Vec::from_iter(parts.map(|part| text(&clip(part, MOST_LETTERS)))).join("\n  - "))
    };
    let rest = items.len().saturating_sub(MOST_NAMES);
    let rest = (rest > 0).then(|| format!("- and {rest} more, listed in the HTML report\n"));
    items.iter().take(MOST_NAMES).map(line).chain(rest).collect()
}

/// What seeds that all held say about bugs that nobody knows.
fn proven(simulation: &SimulationReport) -> String {
    match clean_seeds(simulation) / 3 {
        // Below some thirty seeds the rule is none.
        0..10 => String::new(),
        one_of => {
            let one_of = count(one_of);
            format!("- a bug that affects one seed in {one_of} would have been found, with 95 % confidence\n")
        }
    }
}

/// A figure's name, and what it is in one run.
type Figure = (&'static str, String);

/// The key figures, a column a run.
fn figures(report: &Report, before: Option<&Report>) -> String {
    let runs: Vec<&Report> = before.into_iter().chain([report]).collect();
    let columns: Vec<[Figure; 9]> = runs.iter().copied().map(column).collect();
    let corner = if report.build.known_commit().is_some() { "commit" } else { "" };
    let mut out = table_head(corner, report, before);
    for (row, (name, _)) in columns[0].iter().enumerate() {
        let cells: Vec<&str> = columns.iter().map(|column| column[row].1.as_str()).collect();
        if cells.iter().any(|text| !text.is_empty()) {
            out += &format!("| {name} | {} |\n", cells.join(" | "));
        }
    }
    out
}

/// The head of a table with a column for each run, named after its commit if that is known.
fn table_head(corner: &str, report: &Report, before: Option<&Report>) -> String {
    let runs = before.map(|before| (before, "baseline")).into_iter().chain([(report, "this run")]);
    let names: Vec<String> = runs.map(|(run, name)| cell(run.build.known_commit().unwrap_or(name))).collect();
    format!("\n| {corner} | {} |\n|---|{}\n", names.join(" | "), "---|".repeat(names.len()))
}

/// The figures of a run by name, always the same names; empty where there is nothing to say.
fn column(report: &Report) -> [Figure; 9] {
    let none = SimulationReport::default();
    let simulation = report.simulation.as_ref().unwrap_or(&none);
    let (campaign, worst) = (Campaign::of(simulation), Extremes::of(simulation));
    let share = |part: u64, whole: u64| match whole {
        0 => String::new(),
        _ => format!("{} of {}", count(part), count(whole)),
    };
    let bit = campaign.faults.iter().filter(|fault| fault.bit > 0).count() as u64;
    let met = campaign.states.iter().filter(|state| state.reached > 0).count() as u64;
    let outage = |kind: &str| {
        let Some((seed, outage)) = worst.outages.get(kind) else { return String::new() };
        let during = match outage.faults.as_slice() {
            [] => String::new(),
            faults => format!(", during {}", cell(&list(faults, 3))),
        };
        format!("{} (seed {seed}{during})", duration(outage.seconds()))
    };
    let timed = worst.slowest.iter().filter(|(_, seconds)| *seconds > 0.0);
    let slow = timed.map(|(seed, seconds)| format!("{} (seed {seed})", duration(*seconds)));
    let carried =
        report.load.as_ref().and_then(highest_carried).filter(|step| !is_closed_loop(step.target_rps));
    [
        ("verdict", Verdict::of(report).overall().label().to_owned()),
        ("known bugs found", simulation.score.as_ref().map(|score| cell(&score.text())).unwrap_or_default()),
        ("seeds passed", share(campaign.held, simulation.ran())),
        ("fault kinds that took effect", share(bit, campaign.faults.len() as u64)),
        ("coverage points reached", share(met, campaign.states.len() as u64)),
        ("longest read outage", outage("reads")),
        ("longest write outage", outage("writes")),
        ("slowest seeds", slow.collect::<Vec<_>>().join(", ")),
        (
            "highest sustained rate",
            carried.map(|step| format!("{}/s", rate(step.target_rps))).unwrap_or_default(),
        ),
    ]
}

/// The longest time without a write for each kind of fault, the longest first, a column a run.
fn outages_by_fault(report: &Report, before: Option<&Report>) -> String {
    let worst = |run: &Report| run.simulation.as_ref().map(Extremes::of).unwrap_or_default().by_fault;
    let (now, earlier) = (worst(report), before.map(worst));
    if now.is_empty() {
        return String::new();
    }
    let mut rows: Vec<(&String, &(u64, f64))> = now.iter().collect();
    rows.sort_by(|(_, one), (_, other)| other.1.total_cmp(&one.1));
    let mut table = table_head("longest write outage during", report, before);
    for (fault, longest) in rows {
        let outages = earlier.iter().map(|earlier| earlier.get(fault)).chain([Some(longest)]);
        let text = |(seed, seconds): &(u64, f64)| format!("{} (seed {seed})", duration(*seconds));
        let cells: Vec<String> = outages.map(|outage| outage.map(text).unwrap_or_default()).collect();
        table += &format!("| {} | {} |\n", cell(fault), cells.join(" | "));
    }
    if now.len() <= MOST_UNFOLDED {
        return table;
    }
    let title = format!("Longest outage for each of {} fault kinds", now.len());
    format!("\n<details>\n<summary>{title}</summary>\n{table}\n</details>\n")
}

/// Faults that never took effect and coverage points that were never reached: the campaign says nothing about them.
fn not_shown(campaign: &Campaign) -> String {
    let missing = &campaign.missing;
    if missing.is_fine() {
        return String::new();
    }
    let missing = missing.counted();
    let mut out = "\n## Not exercised by this campaign\n\n".to_owned();
    for gap in missing.gaps.iter().take(MOST_NAMES) {
        out += &format!("- {}\n", cell(gap));
    }
    for kind in missing.faults.iter().take(MOST_NAMES) {
        let fault = campaign.faults.iter().find(|fault| fault.kind == *kind);
        let fired = fault.map_or(0, |fault| fault.fired);
        out += &format!("- fault {}: injected {}, never took effect\n", cell(kind), plural(fired, "time"));
    }
    for state in missing.states.iter().take(MOST_NAMES) {
        out += &format!("- coverage point never reached: {}\n", cell(state));
    }
    let rest =
        missing.faults.len().saturating_sub(MOST_NAMES) + missing.states.len().saturating_sub(MOST_NAMES);
    if rest > 0 {
        out += &format!("- and {rest} more, listed in the HTML report\n");
    }
    out
}

fn failing_seeds(simulation: &SimulationReport) -> String {
    let mut out = String::new();
    let causes = causes(simulation);
    if !causes.is_empty() {
        out += "\n## Failures\n";
    }
    for (number, cause) in causes.iter().take(MOST_SEEDS).enumerate() {
        if number == MOST_OPEN {
            let more = plural((causes.len() - MOST_OPEN) as u64, "more failure");
            out += &format!("\n<details>\n<summary>{more}</summary>\n");
        }
        out += &failing_seed(cause, number + 1);
        let sentence =
            |text: &String| if cause.shown.damage().is_some() { prose(text) } else { text.clone() };
        out.extend(cause.circumstances().iter().map(|text| format!("\n{}\n", sentence(text))));
        out += &cause.others_text(100).map_or_else(String::new, |text| format!("\n{text}.\n"));
        out.extend(cause.keep_command(simulation).map(|it| format!("\n{KEEP}:\n\n{}", fenced("sh", &it))));
        out.extend(cause.entry().map(|entry| format!("\n{PASTE}:\n\n{}", fenced("toml", &entry))));
    }
    let rest: Vec<u64> = causes.iter().skip(MOST_SEEDS).flat_map(Cause::seeds).collect();
    if !rest.is_empty() {
        out += &format!("\nNot shown: seeds {}.\n", list(&rest, 100));
    }
    if causes.len() > MOST_OPEN {
        out += "\n</details>\n";
    }
    out
}

/// A line for each violation that is spelled out; the page has all of them.
fn violation_lines(violations: &[ViolationReport]) -> Vec<String> {
    let Listed { shown, rest } = listed(violations, MOST_VIOLATIONS);
    let line = |found: &ViolationReport| {
        let at = found.at_seconds.filter(|_| !found.evidence.starts_with("t="));
        let at = at.map(|at| format!(" at {}", instant(at))).unwrap_or_default();
        format!("{}{at}: {}", found.judge, clip(&found.evidence, MOST_LETTERS))
    };
    shown.into_iter().map(line).chain(rest).collect()
}

/// Where the files of a failure are: in one line if they share a folder.
fn saved(paths: &[String]) -> Vec<String> {
    if let [first, _, ..] = paths
        && let Some((folder, _)) = first.rsplit_once('/')
        && let Some(names) =
            paths.iter().map(|path| path.strip_prefix(folder)?.strip_prefix('/')).collect::<Option<Vec<_>>>()
    {
        return vec![format!("saved: {folder}/{{{}}}", names.join(","))];
    }
    paths.iter().map(|path| format!("saved: {path}")).collect()
}

fn failing_seed(cause: &Cause<'_>, number: usize) -> String {
    let seed = cause.shown;
    let mut text = violation_lines(&seed.violations);
    let fault = seed.harness_fault.iter().map(|reason| clip(reason, MOST_LETTERS));
    text.extend(
        fault.map(|reason| if seed.is_undecided() { reason } else { format!("harness fault: {reason}") }),
    );
    text.extend(seed.smallest.iter().map(|case| case.text()));
    text.extend(saved(&seed.artifacts));
    let smallest = seed.smallest.iter().flat_map(|case| [&case.explain, &case.replay]);
    let commands: Vec<&str> =
        smallest.chain([&seed.replay]).map(String::as_str).filter(|command| !command.is_empty()).collect();
    let mut out = match seed.damage() {
        Some(damage) => flows::damage(number, &damage),
        None => format!("\n**Seed {}**\n\n{}", seed.seed, fenced("text", &text.join("\n"))),
    };
    out.extend(cause.story().as_ref().map(account::story));
    if !commands.is_empty() {
        out += &format!("\n{}", fenced("sh", &commands.join("\n")));
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample::pull_request;

    #[test]
    fn says_what_matters() {
        let text = summary(&crate::sample::report(), None);
        assert!(text.starts_with("# Seedstorm: FAIL\n"));
        assert!(text.contains("cargo storm replay --scenario cluster --seed 18"));
        assert!(text.contains("INVALID: 97.30 %"));
        assert!(text.contains("exit code 1"));
    }

    #[test]
    fn text_of_the_run_cannot_act() {
        assert_eq!(cell("a|b\n<i>`x`"), "a\\|b &lt;i&gt;\\`x\\`");
        assert_eq!(fenced("text", "a ``` b"), "````text\na ``` b\n````\n");
    }

    #[test]
    fn an_empty_report_is_said_to_be_empty() {
        let text = summary(&Report::default(), None);
        assert!(text.starts_with("# Seedstorm: NO VERDICT\n"));
        assert!(text.contains("exit code 2"));
    }

    #[test]
    fn a_run_that_holds_is_told_on_a_screen() {
        let text = summary(&pull_request::good(), Some(&pull_request::before()));
        assert!(text.lines().count() <= 20, "{text}");
        // A run of another kind says nothing about this one.
        let mut other = pull_request::before();
        other.simulation.as_mut().unwrap().profile = "disk".to_owned();
        let text = summary(&pull_request::good(), Some(&other));
        assert!(text.contains("nothing is compared") && !text.contains("4f0c2d91aa"), "{text}");
    }

    #[test]
    fn each_kind_of_fault_has_its_longest_outage() {
        let (mut report, before) = (pull_request::good(), pull_request::before());
        let crash = "| crash | 4.4 s (seed 88) | 4.5 s (seed 88) |\n";
        let text = summary(&report, Some(&before));
        assert!(text.contains(crash) && !text.contains("<details>"), "{text}");
        let outages = &mut report.simulation.as_mut().unwrap().seeds[7].outage_seconds;
        outages.extend((5..10_u32).map(|seconds| (format!("kind_{seconds}"), f64::from(seconds))));
        let text = summary(&report, Some(&before));
        assert!(text.contains("each of 6 fault kinds</summary>\n\n| longest"), "{text}");
        assert!(text.contains(&format!("| kind\\_5 |  | 5.0 s (seed 7) |\n{crash}\n</details>")), "{text}");
        assert!(summary(&report, None).contains("| crash | 4.5 s (seed 88) |\n"));
    }

    #[test]
    fn endless_evidence_leaves_files_that_github_takes() {
        let mut report = crate::sample::report();
        for seed in &mut report.simulation.as_mut().unwrap().seeds {
            let evidence = "x".repeat(5_000);
            let violation = crate::model::ViolationReport { evidence, ..Default::default() };
            seed.violations = vec![violation; 30];
            // Each has a cause of its own.
            (seed.verdict, seed.law) = (crate::model::SeedVerdict::Violated, seed.seed.to_string());
        }
        assert!(summary(&report, None).len() < 1 << 20);
        assert!(crate::sarif::to_bytes(&report).unwrap().len() < 10 << 20);
    }

    #[test]
    fn what_one_judge_repeats_is_counted() {
        let found = |judge: &str, evidence: &str| ViolationReport {
            judge: judge.to_owned(),
            at_seconds: Some(2.0),
            evidence: evidence.to_owned(),
            ..Default::default()
        };
        let all =
            [found("monotonic", "t=2.000 s: lost"), found("durability", "gone"), found("durability", "gone")];
        let lines =
            ["monotonic: t=2.000 s: lost", "durability at 2.000 s: gone", "not shown: 1 more of durability"];
        assert_eq!(violation_lines(&all), lines);
        let files = ["out/seed-1/case.toml", "out/seed-1/events.log"].map(String::from);
        assert_eq!(saved(&files), ["saved: out/seed-1/{case.toml,events.log}"]);
        assert_eq!(saved(&files[..1]), ["saved: out/seed-1/case.toml"]);
    }

    #[test]
    fn many_failing_seeds_are_cut_and_named() {
        let mut report = crate::sample::report();
        let simulation = report.simulation.as_mut().unwrap();
        for seed in &mut simulation.seeds {
            seed.verdict = crate::model::SeedVerdict::Violated;
        }
        let text = summary(&report, None);
        assert_eq!(text.matches("**Seed ").count(), MOST_SEEDS);
        assert!(text.contains("Not shown: seeds 21, 22,"));
        let (open, _) = text.split_once("more failures</summary>").unwrap();
        assert_eq!(open.matches("**Seed ").count(), MOST_OPEN);
    }
}
