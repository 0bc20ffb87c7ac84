//! What is different from an earlier run, a line of Markdown each: judges that speak, marks that are met, faults that
//! bite. What may be chance is told from what is not.
//!
//! By the rule of three: what shows in one of `n` seeds is seen in `3 n` seeds with 95 % probability.

use crate::extremes::Extremes;
use crate::format::{count, duration, list, plural};
use crate::markdown::text::cell;
use crate::model::{Report, SeedVerdict, SimulationReport};
use crate::totals::{Campaign, StateTotal};
use std::collections::{BTreeMap, BTreeSet};

/// Writes that are away for so much longer than before are no chance,
const LONGER_TIMES: f64 = 2.0;
/// and short times vary more.
const LONGER_SECONDS: f64 = 5.0;

/// Names in a list.
const MOST_NAMES: usize = 8;

/// True if both runs drew the same kind of plans.
pub(crate) fn is_comparable(now: &Report, before: &Report) -> bool {
    let kind = |report: &Report| {
        let simulation = report.simulation.as_ref()?;
        Some((simulation.scenario.clone(), simulation.profile.clone()))
    };
    kind(now) == kind(before)
}

/// Seeds that held and say something about all others. Those of a guided campaign were not drawn independently.
pub(crate) fn clean_seeds(simulation: &SimulationReport) -> u64 {
    if simulation.profile.ends_with("guided") { 0 } else { Campaign::of(simulation).held }
}

/// Lines about all that changed; none if nothing did.
pub(crate) fn changes(now: &Report, before: &Report) -> Vec<String> {
    let (Some(now), Some(before)) = (&now.simulation, &before.simulation) else { return Vec::new() };
    let mut lines = judges(now, before);
    if let (Some(now), Some(before)) = (&now.score, &before.score) {
        lines.extend(now.changes(before).iter().map(|change| format!("- known bugs {}\n", cell(change))));
    }
    lines.extend(outages(&Extremes::of(now), &Extremes::of(before)));
    let (now, before) = (Sums::of(now), Sums::of(before));
    lines.extend(marks(&now, &before));
    lines.extend(faults(&now, &before));
    lines
}

struct Sums<'a> {
    simulation: &'a SimulationReport,
    campaign: Campaign,
}

impl<'a> Sums<'a> {
    fn of(simulation: &'a SimulationReport) -> Self {
        Sums { simulation, campaign: Campaign::of(simulation) }
    }

    fn is_expected(&self, mark: &str) -> bool {
        self.simulation.expected.states.iter().any(|name| name == mark)
    }

    /// A mark that was met, with its number of seeds.
    fn met(&self, mark: &str) -> Option<&StateTotal> {
        self.campaign.states.iter().find(|state| state.name == mark && state.reached > 0)
    }

    fn bitten(&self) -> BTreeSet<&str> {
        let bitten = self.campaign.faults.iter().filter(|fault| fault.bit > 0);
        bitten.map(|fault| fault.kind.as_str()).collect()
    }
}

/// By judge, the seeds in which it spoke.
fn spoken(simulation: &SimulationReport) -> BTreeMap<&str, Vec<u64>> {
    let mut spoken: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
    for seed in &simulation.seeds {
        let mut judges: BTreeSet<&str> = seed.violations.iter().map(|found| found.judge.as_str()).collect();
        if seed.verdict == SeedVerdict::HarnessFault {
            judges.insert("harness fault");
        }
        for judge in judges {
            spoken.entry(judge).or_default().push(seed.seed);
        }
    }
    spoken
}

fn judges(now: &SimulationReport, before: &SimulationReport) -> Vec<String> {
    let (spoken_now, spoken_before) = (spoken(now), spoken(before));
    let judges: BTreeSet<&str> = spoken_now.keys().chain(spoken_before.keys()).copied().collect();
    let none = Vec::new();
    let line = |judge: &str| {
        let seeds = spoken_now.get(judge).unwrap_or(&none);
        let (found, found_before) =
            (seeds.len() as u64, spoken_before.get(judge).map_or(0, |seeds| seeds.len() as u64));
        let here = format!("{} of {}", count(found), plural(now.ran(), "seed"));
        let there = format!("{} of {}", count(found_before), count(before.ran()));
        let judge = cell(judge);
        if found_before == 0 {
            return format!(
                "- **new: {judge}** in {here} ({}), in none of {} before\n",
                list(seeds, 5),
                count(before.ran())
            );
        }
        if found > 0 {
            return format!("- still failing: {judge} in {here}, in {there} before\n");
        }
        if let known @ 1.. = Campaign::of(now).known {
            let known = plural(known, "seed");
            return format!(
                "- fixed or set aside: {judge}, in {there} before; known findings are in {known}\n"
            );
        }
        let needed = before.ran().saturating_mul(3).div_ceil(found_before);
        if clean_seeds(now) >= needed {
            format!("- fixed, with 95 % confidence: {judge}, in {there} before and in {here}\n")
        } else {
            let needed = count(needed);
            format!(
                "- possibly fixed: {judge}, in {there} before and in {here}; {needed} passing seeds would confirm it\n"
            )
        }
    };
    judges.into_iter().map(line).collect()
}

/// Kinds of faults under which clients now wait far longer for a write. Faults overlap, and an outage counts for each
/// of them: one as long as the earlier run had under any kind may fall to another kind by chance.
fn outages(now: &Extremes, before: &Extremes) -> Vec<String> {
    let longest = before.by_fault.values().map(|(_, seconds)| *seconds).fold(0.0, f64::max);
    let (mut lines, mut by_chance) = (Vec::new(), Vec::new());
    for (fault, (seed, seconds)) in &now.by_fault {
        let Some((_, usual)) = before.by_fault.get(fault) else { continue };
        if *seconds <= usual * LONGER_TIMES || seconds - usual <= LONGER_SECONDS {
            continue;
        }
        if *seconds <= longest {
            by_chance.push(fault);
            continue;
        }
        let (fault, here, there) = (cell(fault), duration(*seconds), duration(*usual));
        lines.push(format!(
            "- **longer write outage** during {fault}: {here} (seed {seed}), {there} before\n"
        ));
    }
    lines.truncate(MOST_NAMES);
    if !by_chance.is_empty() {
        let (kinds, longest) = (cell(&list(&by_chance, MOST_NAMES)), duration(longest));
        lines.push(format!(
            "- longer outages during {kinds}, which may be chance: none exceeds the previous maximum of {longest}\n"
        ));
    }
    lines
}

fn marks(now: &Sums<'_>, before: &Sums<'_>) -> Vec<String> {
    let mut lines = Vec::new();
    let met =
        now.campaign.states.iter().filter(|state| state.reached > 0 && before.met(&state.name).is_none());
    for state in met.take(MOST_NAMES) {
        lines.push(format!("- coverage point newly reached: {}\n", cell(&state.name)));
    }
    // A mark that has left the code is not lost.
    let expected = now.simulation.expected.points().filter(|mark| now.met(mark).is_none());
    let lost: Vec<&StateTotal> = expected.clone().filter_map(|mark| before.met(mark)).collect();
    let (ran, ran_before) = (now.simulation.ran(), before.simulation.ran());
    let (lost, rare): (Vec<&StateTotal>, Vec<&StateTotal>) =
        lost.into_iter().partition(|state| state.seeds.saturating_mul(ran) >= ran_before.saturating_mul(3));
    for state in lost.into_iter().take(MOST_NAMES) {
        let often = format!("{} of {}", count(state.seeds), plural(ran_before, "seed"));
        lines.push(format!("- **coverage point lost**: {} (reached in {often} before)\n", cell(&state.name)));
    }
    if !rare.is_empty() {
        let number = plural(rare.len() as u64, "rare coverage point");
        lines.push(format!("- {number} not reached this time, which may be chance\n"));
    }
    for mark in expected.filter(|mark| !before.is_expected(mark)).take(MOST_NAMES) {
        lines.push(format!("- new coverage point, not reached yet: {}\n", cell(mark)));
    }
    lines
}

fn faults(now: &Sums<'_>, before: &Sums<'_>) -> Vec<String> {
    let (bitten, bitten_before) = (now.bitten(), before.bitten());
    let (ran, ran_before) = (now.simulation.ran(), before.simulation.ran());
    let was_common = |kind: &&str| {
        let mut faults = before.campaign.faults.iter();
        faults
            .any(|fault| fault.kind == *kind && fault.bit.saturating_mul(ran) >= ran_before.saturating_mul(3))
    };
    let (lost, rare) = bitten_before.difference(&bitten).copied().partition(was_common);
    let differences: [(&str, Vec<&str>); 3] = [
        ("now take effect, and did not before", bitten.difference(&bitten_before).copied().collect()),
        ("**no longer take effect**", lost),
        ("rarely take effect, and did not this time", rare),
    ];
    let lines = differences.into_iter().map(|(what, kinds)| {
        (!kinds.is_empty()).then(|| format!("- faults that {what}: {}\n", cell(&list(&kinds, MOST_NAMES))))
    });
    lines.flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample::pull_request::{bad, before, good, vacuous};

    fn text(now: &Report, before: &Report) -> String {
        changes(now, before).concat()
    }

    #[test]
    fn nothing_changed_is_nothing_said() {
        assert_eq!(text(&good(), &before()), "");
        assert_eq!(text(&Report::default(), &before()), "");
    }

    #[test]
    fn a_bug_is_gone_only_after_enough_clean_seeds() {
        assert!(
            text(&bad(), &before())
                .contains("- **new: durability** in 2 of 600 seeds (18, 342), in none of 600")
        );
        assert!(
            text(&bad(), &bad())
                .contains("- still failing: durability in 2 of 600 seeds, in 2 of 600 before")
        );
        // 2 of 600: three times 300 seeds.
        let gone = text(&good(), &bad());
        assert!(
            gone.contains("- fixed, with 95 % confidence: durability, in 2 of 600 before and in 0 of 1,000"),
            "{gone}"
        );
        let few = text(&before(), &bad());
        assert!(
            few.contains("- possibly fixed: durability")
                && few.contains("900 passing seeds would confirm it"),
            "{few}"
        );
    }

    #[test]
    fn a_fault_that_costs_more_than_before_is_named() {
        let mut slow = good();
        let seed = &mut slow.simulation.as_mut().unwrap().seeds[0];
        let number = seed.seed;
        seed.outage_seconds.insert("crash".to_owned(), 20.0);
        let said = text(&slow, &before());
        let line = format!("- **longer write outage** during crash: 20.0 s (seed {number})");
        assert!(said.contains(&line), "{said}");
    }

    #[test]
    fn an_outage_as_long_as_one_before_may_be_chance() {
        let with = |mut report: Report, pause_seconds: f64| {
            let outages = &mut report.simulation.as_mut().unwrap().seeds[0].outage_seconds;
            outages.extend([("crash".to_owned(), 11.5), ("pause".to_owned(), pause_seconds)]);
            report
        };
        let said = text(&with(good(), 7.7), &with(before(), 2.4));
        assert!(said.contains("during pause, which may be chance") && !said.contains("**"), "{said}");
        assert!(text(&with(good(), 12.0), &with(before(), 2.4)).contains("outage** during pause"));
    }

    #[test]
    fn a_fault_that_bit_once_may_miss_by_chance() {
        let biting_in = |seeds: usize| {
            let mut report = before();
            let rest = report.simulation.as_mut().unwrap().seeds.iter_mut().skip(seeds);
            rest.flat_map(|seed| &mut seed.faults)
                .filter(|it| it.kind == "bit_rot")
                .for_each(|it| it.bit = 0);
            report
        };
        let said = text(&biting_in(0), &biting_in(1));
        assert_eq!(said, "- faults that rarely take effect, and did not this time: bit\\_rot\n");
    }

    #[test]
    fn a_lost_mark_is_told_from_chance() {
        let lost = text(&bad(), &before());
        assert!(
            lost.contains(
                "- **coverage point lost**: driver: a snapshot was installed over a log with entries (reached in 200 of 600"
            ),
            "{lost}"
        );
        assert!(text(&before(), &bad()).contains("- coverage point newly reached: driver: a snapshot"));
        let mut small = bad();
        let simulation = small.simulation.as_mut().unwrap();
        simulation.seeds.truncate(10);
        simulation.seeds.iter_mut().for_each(|seed| seed.reached.clear());
        let rare = text(&small, &before());
        // One of three seeds had met the lost one, one of six and one of four the others.
        assert!(
            rare.contains("point lost**: driver: a snapshot")
                && rare.contains("- 2 rare coverage points not reached"),
            "{rare}"
        );
    }

    #[test]
    fn new_marks_and_toothless_faults_are_named() {
        let said = text(&vacuous(), &before());
        assert!(
            said.contains("- new coverage point, not reached yet: driver: a log was compacted"),
            "{said}"
        );
        assert!(said.contains("- faults that **no longer take effect**: bit\\_rot"), "{said}");
    }
}
