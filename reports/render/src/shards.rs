//! Campaigns on several machines: which seeds are whose, and one report out of all.
//!
//! A merged report says what one sweep over all seeds would have said. What does not belong together is refused, and a
//! shard that nothing came from keeps the whole from being called held.

pub use crate::model::Shard;
use crate::model::{BuildInfo, MemoryUse, Report, SCHEMA_VERSION, SeedResult, SimulationReport};
use crate::record::{Signature, Warning};
use std::collections::{BTreeMap, BTreeSet};
use thiserror::Error;

impl Shard {
    /// How many of the campaign's first `all` seeds are in this shard.
    pub fn share(&self, all: u64) -> u64 {
        all / self.of + u64::from(all % self.of >= self.number)
    }

    /// How far the shard's seed with this index lies behind the campaign's first seed.
    pub fn offset(&self, index: u64) -> u64 {
        index.wrapping_mul(self.of).wrapping_add(self.number - 1)
    }

    fn holds(&self, offset: u64) -> bool {
        offset % self.of == self.number - 1
    }
}

/// Passing seeds that a report keeps one by one. More are only summed up, so that a million seeds fit into memory.
pub const KEPT_SEEDS: usize = 5_000;

/// Why reports cannot be merged, in words. Reports are named as the caller names them.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{0}")]
pub struct MergeError(String);

/// A shard's report, and what it is called.
struct Part {
    name: String,
    report: Report,
    simulation: SimulationReport,
    shard: Shard,
}

/// One report out of those of a campaign's shards, each with its name for messages. `kept` held seeds stay whole, as in
/// [`SimulationReport::add`].
///
/// # Errors
/// [`MergeError`] if they are from different campaigns, or overlap.
pub fn merge(reports: Vec<(String, Report)>, kept: usize) -> Result<Report, MergeError> {
    let parts: Result<Vec<Part>, MergeError> = reports.into_iter().map(part).collect();
    let mut parts = parts?;
    parts.sort_by_key(|part| part.shard.number);
    let first = parts.first().ok_or_else(|| MergeError("there is nothing to merge".to_owned()))?;
    parts.iter().try_for_each(|part| same_campaign(first, part))?;
    if let Some(pair) = parts.windows(2).find(|pair| pair[0].shard == pair[1].shard) {
        let (one, other, number) = (&pair[0].name, &pair[1].name, pair[0].shard.number);
        return Err(MergeError(format!("{one} and {other} overlap: both are shard {number}")));
    }
    no_seed_twice(&parts)?;
    Ok(merged(parts, kept))
}

/// Shards that have seen a visit do different things divide its trials differently.
fn no_seed_twice(parts: &[Part]) -> Result<(), MergeError> {
    let mut owners = BTreeMap::new();
    for Part { name, simulation, .. } in parts {
        for SeedResult { seed, .. } in &simulation.seeds {
            if let Some(other) = owners.insert(seed, name) {
                return Err(MergeError(format!(
                    "{other} and {name} overlap: both have run seed {seed}. Give all shards the same version of \
                     Seedstorm, and the same programs and variables"
                )));
            }
        }
    }
    Ok(())
}

fn part((name, mut report): (String, Report)) -> Result<Part, MergeError> {
    let simulation = report.simulation.take();
    let shard = simulation.as_ref().and_then(|simulation| simulation.shard);
    let shard = shard.filter(|shard| (1..=shard.of).contains(&shard.number));
    let (Some(simulation), Some(shard)) = (simulation, shard) else {
        let reason = "is not the report of a shard: only reports written with `--shard` can be merged";
        return Err(MergeError(format!("{name} {reason}")));
    };
    if report.build.commit == "unknown" {
        // Nobody can tell whether the shards ran the same program.
        let reason =
            "does not record its commit: set SEEDSTORM_COMMIT when the program runs outside its git checkout";
        return Err(MergeError(format!("{name} {reason}")));
    }
    // Trials are divided by their steps, which only a run knows.
    let has_trials = !simulation.record().grid.is_empty();
    let is_stray = |seed: &u64| !has_trials && !shard.holds(seed.wrapping_sub(simulation.first_seed));
    if let Some(seed) = simulation.seeds.iter().map(|result| result.seed).find(is_stray) {
        return Err(MergeError(format!("{name} contains seed {seed}, which belongs to another shard")));
    }
    Ok(Part { name, report, simulation, shard })
}

fn same_campaign(one: &Part, other: &Part) -> Result<(), MergeError> {
    // Reports of earlier releases do not say.
    let file = |part: &Part| Some(("the hash of the system file", part.simulation.record().system_file?));
    // Each runs only its share of them.
    let cases = |part: &Part| {
        let record = part.simulation.record();
        let given = if record.cases_directory.is_some() { "given" } else { "not given" };
        record.system_file.map(|_| ("--cases", given.to_owned()))
    };
    let different = identity(one)
        .into_iter()
        .zip(identity(other))
        .chain(file(one).zip(file(other)))
        .chain(cases(one).zip(cases(other)))
        .find(|(here, there)| here != there);
    let Some(((what, here), (_, there))) = different else { return Ok(()) };
    let (one, other) = (&one.name, &other.name);
    let difference = format!("{what} is {here} in the first and {there} in the second");
    Err(MergeError(format!("{one} and {other} are from different campaigns: {difference}")))
}

/// What all shards of a campaign have in common.
fn identity(part: &Part) -> [(&'static str, String); 9] {
    let Part { report, simulation, shard, .. } = part;
    let BuildInfo { commit, dirty, profile, features, .. } = &report.build;
    let seeds = shard.seeds.map_or_else(|| "limited by time".to_owned(), |seeds| seeds.to_string());
    [
        ("the commit", commit.clone()),
        ("the working tree", if *dirty { "dirty" } else { "clean" }.to_owned()),
        ("the build", profile.clone()),
        ("the list of features", format!("{features:?}")),
        ("the scenario", simulation.scenario.clone()),
        ("the set of faults", simulation.profile.clone()),
        ("the first seed", simulation.first_seed.to_string()),
        ("the number of seeds", seeds),
        ("the number of shards", shard.of.to_string()),
    ]
}

/// `parts` are of one campaign, in order, and one at least. They ran side by side: the longest time counts.
fn merged(parts: Vec<Part>, kept: usize) -> Report {
    let first = &parts[0];
    let platforms: BTreeSet<&str> = parts.iter().map(|part| part.report.build.platform.as_str()).collect();
    let build = BuildInfo {
        cpus: parts.iter().map(|part| part.report.build.cpus).sum(),
        platform: platforms.into_iter().collect::<Vec<_>>().join(", "),
        ..first.report.build.clone()
    };
    let requested = parts.iter().map(|part| part.simulation.seeds_requested).sum();
    let expected: Vec<_> = parts.iter().map(|part| (part.shard.number, &part.simulation.expected)).collect();
    let mut simulation = SimulationReport {
        scenario: first.simulation.scenario.clone(),
        first_seed: first.simulation.first_seed,
        seeds_requested: first.shard.seeds.unwrap_or(requested),
        elapsed_seconds: longest(parts.iter().map(|part| part.simulation.elapsed_seconds)),
        jobs: parts.iter().map(|part| part.simulation.jobs).sum(),
        profile: first.simulation.profile.clone(),
        expected: parts
            .iter()
            .fold(first.simulation.expected.clone(), |all, part| all.merged(&part.simulation.expected))
            .with_notes_of(&expected),
        memory: memory(&parts),
        missing_shards: missing(&parts),
        ..SimulationReport::default()
    };
    merge_records(&mut simulation, &parts);
    let mut report = Report {
        schema_version: SCHEMA_VERSION,
        build,
        started_at: parts.iter().map(|part| part.report.started_at.clone()).min().unwrap_or_default(),
        elapsed_seconds: longest(parts.iter().map(|part| part.report.elapsed_seconds)),
        interrupted: parts.iter().any(|part| part.report.interrupted),
        simulation: None,
        load: None,
    };
    let mut results: Vec<SeedResult> = Vec::new();
    for part in parts {
        results.extend(part.simulation.seeds);
        if let Some(folded) = &part.simulation.folded {
            simulation.folded.get_or_insert_default().merge(folded);
        }
    }
    results.sort_by_key(|result| result.seed);
    results.into_iter().for_each(|result| simulation.add(result, kept));
    report.simulation = Some(simulation);
    report
}

fn merge_records(simulation: &mut SimulationReport, parts: &[Part]) {
    let differing = simulation.expected.take_differing_inputs();
    let text = format!(
        "The shards did not all run the same: they differ in {}. Each seed counts only for what its own shard had.",
        crate::format::list(&differing, 5)
    );
    simulation.amend(|record| {
        // It has come with the first shard's expectations, and must not count twice.
        (record.search, record.grid) = Default::default();
        parts.iter().for_each(|part| record.merge(part.simulation.record()));
        record.warnings.extend(
            (!differing.is_empty()).then(|| Warning { signature: Signature::of("shards-differ"), text }),
        );
    });
}

/// Shards that have no report here, one of a run that was ended early, or one without any seed.
fn missing(parts: &[Part]) -> Vec<u64> {
    let is_whole = |part: &&Part| {
        let ran = part.simulation.ran();
        !part.report.interrupted && ran > 0 && ran >= part.simulation.seeds_requested
    };
    let whole: BTreeSet<u64> = parts.iter().filter(is_whole).map(|part| part.shard.number).collect();
    let all = 1..=parts.first().map_or(0, |part| part.shard.of);
    all.filter(|number| !whole.contains(number)).collect()
}

fn longest(seconds: impl Iterator<Item = f64>) -> f64 {
    seconds.fold(0.0, f64::max)
}

fn memory(parts: &[Part]) -> Option<MemoryUse> {
    let used = parts.iter().filter_map(|part| part.simulation.memory);
    used.reduce(|one, other| MemoryUse {
        own_peak_bytes: one.own_peak_bytes.max(other.own_peak_bytes),
        own_last_bytes: one.own_last_bytes.max(other.own_last_bytes),
        worker_peak_bytes: one.worker_peak_bytes.max(other.worker_peak_bytes),
        worker_last_bytes: one.worker_last_bytes.max(other.worker_last_bytes),
        worker_deaths: one.worker_deaths + other.worker_deaths,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{Expected, FaultCount, SeedVerdict};
    use crate::verdict::{HalfVerdict, Verdict};
    use crate::{json, markdown};

    const FIRST: u64 = 100;
    const KEPT: usize = 7;

    /// What a seed does, whoever runs it.
    fn result(seed: u64) -> SeedResult {
        let fault = FaultCount { kind: "crash".into(), armed: 2, fired: 2, bit: seed % 2 };
        SeedResult {
            seed,
            verdict: if seed == FIRST + 31 { SeedVerdict::Violated } else { SeedVerdict::Held },
            simulated_seconds: 2.0,
            wall_seconds: (seed * 7 % 13) as f64,
            events: seed,
            faults: vec![fault],
            reached: [("a log was cut".to_owned(), seed % 3)].into(),
            ..SeedResult::default()
        }
    }

    /// The report of a sweep over 40 seeds, or of a part of it.
    fn sweep(shard: Option<(u64, u64)>) -> Report {
        let shard = shard.map(|(number, of)| Shard { number, of, seeds: Some(40) });
        let mut simulation = SimulationReport {
            first_seed: FIRST,
            seeds_requested: shard.map_or(40, |shard| shard.share(40)),
            expected: Expected { faults: vec!["crash".into()], ..Expected::default() },
            shard,
            ..SimulationReport::default()
        };
        for index in 0..simulation.seeds_requested {
            let offset = shard.map_or(index, |shard| shard.offset(index));
            simulation.add(result(FIRST + offset), KEPT);
        }
        let mut report = Report { schema_version: SCHEMA_VERSION, ..Report::default() };
        report.build.commit = "4f0c2d9".into();
        report.simulation = Some(simulation);
        report
    }

    fn named(shards: &[(u64, u64)]) -> Vec<(String, Report)> {
        shards.iter().map(|(number, of)| (format!("{number}.json"), sweep(Some((*number, *of))))).collect()
    }

    #[test]
    fn every_seed_is_in_one_shard_and_shards_are_equally_large() {
        for (all, of) in [(1, 3), (10, 3), (100, 7), (8, 8), (5, 1)] {
            let shards: Vec<Shard> = (1..=of).map(|number| Shard { number, of, seeds: Some(all) }).collect();
            let seeds_of =
                |shard: &Shard| (0..shard.share(all)).map(|index| shard.offset(index)).collect::<Vec<_>>();
            let mut seeds: Vec<u64> = shards.iter().flat_map(seeds_of).collect();
            seeds.sort_unstable();
            assert_eq!(seeds, (0..all).collect::<Vec<_>>(), "{of} shards");
            let sizes = || shards.iter().map(|shard| shard.share(all));
            assert!(sizes().max().unwrap() - sizes().min().unwrap() <= 1);
        }
    }

    #[test]
    fn a_merged_report_is_that_of_one_sweep() {
        let whole = sweep(None);
        assert!(whole.simulation.as_ref().unwrap().folded.is_some(), "some seeds are only summed up");
        for shards in [&[(1, 1)][..], &[(2, 3), (1, 3), (3, 3)], &[(4, 4), (3, 4), (2, 4), (1, 4)]] {
            let merged = merge(named(shards), KEPT).unwrap();
            assert_eq!(merged, whole, "{shards:?}");
            assert_eq!(markdown::summary(&merged, None), markdown::summary(&whole, None));
        }
    }

    #[test]
    fn a_missing_shard_is_named_and_nothing_is_held() {
        // The violated seed is one of the last shard's.
        let mut merged = merge(named(&[(1, 4), (3, 4)]), KEPT).unwrap();
        let verdict = Verdict::of(&merged);
        assert_eq!((verdict.simulation.verdict, verdict.exit_code()), (HalfVerdict::HarnessFault, 2));
        let expected = "20 of 40 seeds ran; all 20 seeds passed; no complete report from shards 2, 4.";
        assert_eq!(verdict.simulation.sentence, expected);
        merged.interrupted = true;
        assert_eq!(Verdict::of(&merged).exit_code(), 2);

        let mut reports = named(&[(1, 2), (2, 2)]);
        reports[0].1.interrupted = true;
        let merged = merge(reports, KEPT).unwrap();
        assert_eq!(merged.simulation.unwrap().missing_shards, [1], "it may have ended before its last seed");
    }

    #[test]
    fn a_shard_whose_time_was_over_before_its_first_seed_shows_nothing() {
        let mut reports = named(&[(1, 2), (2, 2)]);
        for (number, (_, report)) in (1..).zip(&mut reports) {
            let simulation = report.simulation.as_mut().unwrap();
            simulation.shard = Some(Shard { number, of: 2, seeds: None });
        }
        let empty = reports[0].1.simulation.as_mut().unwrap();
        (empty.seeds_requested, empty.seeds, empty.folded) = (0, Vec::new(), None);
        let merged = merge(reports, KEPT).unwrap();
        assert_eq!(merged.simulation.unwrap().missing_shards, [1]);
    }

    #[test]
    fn what_is_not_of_one_campaign_is_refused() {
        type Change = fn(&mut Report);
        let changes: [(Change, &str); 6] = [
            (
                |report| report.build.commit = "b7e1a90".into(),
                "the commit is 4f0c2d9 in the first and b7e1a90",
            ),
            (|report| report.build.dirty = true, "the working tree is clean"),
            (|report| report.build.commit = "unknown".into(), "2.json does not record its commit"),
            (|report| report.simulation.as_mut().unwrap().scenario = "calm".into(), "the scenario"),
            (|report| report.simulation.as_mut().unwrap().seeds[0].seed += 1, "2.json contains seed 102"),
            (
                |report| report.simulation.as_mut().unwrap().shard = None,
                "2.json is not the report of a shard",
            ),
        ];
        for (change, reason) in changes {
            let mut reports = named(&[(1, 2), (2, 2)]);
            change(&mut reports[1].1);
            let said = merge(reports, KEPT).unwrap_err().to_string();
            assert!(said.contains(reason), "{said}");
        }
        let said = |shards: &[(u64, u64)]| merge(named(shards), KEPT).unwrap_err().to_string();
        assert_eq!(said(&[(1, 2), (1, 2)]), "1.json and 1.json overlap: both are shard 1");
        assert!(said(&[(1, 2), (2, 3)]).contains("the number of shards is 2 in the first and 3"));
        assert_eq!(said(&[]), "there is nothing to merge");
    }

    #[test]
    fn shards_with_trials_may_trade_seeds_but_not_share_one() {
        let with_first_seeds = |firsts: [u64; 2]| {
            let mut reports = named(&[(1, 2), (2, 2)]);
            for ((_, report), first) in reports.iter_mut().zip(firsts) {
                let simulation = report.simulation.as_mut().unwrap();
                simulation.amend(|record| record.grid.kinds = vec!["race".into()]);
                simulation.seeds[0].seed = first;
            }
            merge(reports, KEPT)
        };
        assert!(with_first_seeds([FIRST + 1, FIRST]).is_ok());
        let said = with_first_seeds([FIRST, FIRST]).unwrap_err().to_string();
        assert!(said.contains("both have run seed 100"), "{said}");
    }

    #[test]
    fn a_shard_goes_through_its_file() {
        let shard = sweep(Some((2, 3)));
        assert_eq!(json::from_bytes(&json::to_bytes(&shard).unwrap()).unwrap(), shard);
    }
}
