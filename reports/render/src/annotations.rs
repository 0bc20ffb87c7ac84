//! Workflow commands that GitHub shows beside the code: `::error file=…,line=…::…`, a line each.
//!
//! GitHub shows ten errors and ten warnings of a step, so that what says the same of one place or cause comes once.

use crate::findings::{Located, located};
use crate::format::plural;
use crate::model::{Report, SimulationReport};
use crate::verdict::{HalfVerdict, Verdict};

/// Errors, and warnings, that are shown of a step.
const MOST: usize = 10;

/// The commands; nothing if everything held, and nothing for a shard: the merged report says it once.
pub fn lines(report: &Report) -> String {
    if report.simulation.as_ref().is_some_and(|simulation| simulation.shard.is_some()) {
        return String::new();
    }
    let found = report.simulation.as_ref().map(located).unwrap_or_default();
    let mut groups: Vec<(&(Option<usize>, Located<'_>), usize)> = Vec::new();
    for entry @ (cause, finding) in &found {
        // Each seed of a cause has a case file of its own, or none.
        let same = groups.iter().position(|((own, first), _)| {
            let is_one_cause = own.is_some() && own == cause;
            let is_one_place = first.place == finding.place && (first.place.is_some() || cause.is_none());
            first.rule == finding.rule && (is_one_cause || is_one_place)
        });
        match same {
            Some(group) => groups[group].1 += 1,
            None => groups.push((entry, 0)),
        }
    }
    let (errors, warnings): (Vec<_>, Vec<_>) =
        groups.into_iter().map(|((_, first), more)| (first, more)).partition(|(first, _)| !first.is_warning);
    let shown = errors.into_iter().take(MOST).chain(warnings.into_iter().take(MOST));
    let verdict = Verdict::of(report);
    let halves = [("simulation", &verdict.simulation), ("load", &verdict.load)];
    // A broken law is shown where it was found.
    let is_quiet = |verdict: HalfVerdict| {
        matches!(verdict, HalfVerdict::Held | HalfVerdict::NotRun | HalfVerdict::Violated)
    };
    let halves = halves.into_iter().filter(|(_, half)| !is_quiet(half.verdict)).map(|(name, half)| {
        let title = property(&format!("{name}: {}", half.verdict.label()));
        format!("::warning title={title}::{}\n", data(&half.sentence))
    });
    let idle =
        report.simulation.iter().flat_map(SimulationReport::remarks).filter(|remark| remark.is_warning);
    let idle = idle.take(MOST).map(|remark| format!("::warning title=known::{}\n", data(&remark.text)));
    halves.chain(shown.map(|(first, more)| line(first, more))).chain(idle).collect()
}

fn line(finding: &Located<'_>, more: usize) -> String {
    let level = if finding.is_warning { "warning" } else { "error" };
    let place = finding.place.as_ref();
    let place = place.map(|place| format!("file={},line={},", property(&place.file), place.line));
    let mut text = finding.text.clone();
    if more > 0 {
        text += &format!("\n{} like this one.", plural(more as u64, "more finding"));
    }
    if let Some(seed) = finding.seed {
        text += &format!("\n{}", seed.replay);
    }
    let (place, title) = (place.unwrap_or_default(), property(&finding.rule));
    format!("::{level} {place}title={title}::{}\n", data(&text))
}

/// What a command may say: line breaks would end it.
fn data(text: &str) -> String {
    text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

fn property(text: &str) -> String {
    data(text).replace(':', "%3A").replace(',', "%2C")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_finding_stands_at_its_line_and_once() {
        let mut report = crate::sample::report();
        report.load = None;
        let seeds = &mut report.simulation.as_mut().unwrap().seeds;
        seeds[17].violations[0].evidence = "100 %\n::error::mine".to_owned();
        let again = seeds[17].violations[0].clone();
        seeds[60].violations = vec![again.clone(), again];
        let text = lines(&report);
        let durability: Vec<&str> = text.lines().filter(|line| line.contains("title=durability::")).collect();
        let expected = "::error file=sim/check/src/client/durability.rs,line=1,title=durability::\
                        100 %25%0A::error::mine%0A2 more findings like this one.\
                        %0Acargo storm replay --scenario cluster --seed 18";
        assert_eq!(durability, [expected]);
        assert!(text.lines().all(|line| line.starts_with("::error file=")), "{text}");
    }

    #[test]
    fn a_campaign_that_shows_nothing_says_so_at_the_mark() {
        let report = crate::sample::pull_request::vacuous();
        let text = lines(&report);
        assert!(
            text.starts_with("::warning title=simulation%3A INCONCLUSIVE::All 2,400 seeds passed"),
            "{text}"
        );
        assert!(
            text.contains("::warning file=nodes/replica/src/driver/ready.rs,line=209,title=never-reached::"),
            "{text}"
        );
        assert_eq!(lines(&crate::sample::pull_request::good()), "");
    }
}
