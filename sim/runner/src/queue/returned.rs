//! What a worker gives back for a range, and how its failures get their case files where the report is written.

use super::stream::zipped;
use anyhow::ensure;
use reports::model::{Report, SeedResult};
use seedstorm::Plan;
use seedstorm::campaign::SweepOptions;
use seedstorm::campaign::failure_files::{CASE, among, keep_plan};
use seedstorm::campaign::record::Record;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// A range's report, and who made it.
#[derive(Serialize, Deserialize)]
pub(super) struct Returned {
    pub worker: String,
    pub report: Report,
    /// The text of each case file, by its seed.
    pub cases: BTreeMap<u64, String>,
}

impl Returned {
    pub(super) fn of(worker: String, report: Report) -> Self {
        let seeds = report.simulation.iter().flat_map(|simulation| &simulation.seeds);
        let case =
            |seed: &SeedResult| Some((seed.seed, fs::read_to_string(among(&seed.artifacts, CASE)?).ok()?));
        Returned { worker, cases: seeds.filter_map(case).collect(), report }
    }
}

/// The body of a message of `most` bytes. Where it would be longer, timelines are left out, for a replay shows them,
/// too, and seeds that passed are only summed up.
pub(super) fn packed(mut returned: Returned, most: usize) -> anyhow::Result<Vec<u8>> {
    let mut body = zipped(&returned)?;
    if body.len() > most {
        if let Some(simulation) = &mut returned.report.simulation {
            for seed in std::mem::take(&mut simulation.seeds) {
                simulation.add(SeedResult { timeline: None, ..seed }, 0);
            }
        }
        body = zipped(&returned)?;
    }
    ensure!(
        body.len() <= most,
        "a report of {} bytes is too long for the server: make --range smaller, or its max_payload larger",
        body.len()
    );
    Ok(body)
}

/// Writes a worker's `case` below `directory`, and makes `seed` name that in place of the worker's files.
pub(super) fn adopt(
    seed: &mut SeedResult,
    case: &str,
    directory: &Path,
    options: &SweepOptions,
) -> anyhow::Result<()> {
    let program = &options.scenario.program;
    // Its first lines name the system file and the command of this machine.
    let file = keep_plan(directory, &Plan::from_toml(case)?, seed, program, &options.build)?;
    let path = Path::new(&file);
    Record::in_case(case)?.write_into(path)?;
    crate::stale::remove_derived(path.parent().unwrap_or(directory));
    if program.system_file.is_some() {
        seed.replay = program.replay_case_line(path, &options.build);
    }
    if let Some(mut story) = seed.story() {
        story.page = None;
        seed.set_story(&story);
    }
    seed.artifacts = vec![file];
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::stream::unzipped;
    use super::*;
    use reports::model::{SeedVerdict, SimulationReport};

    #[test]
    fn a_long_report_is_summed_up_and_keeps_what_failed() {
        let mut simulation = SimulationReport::default();
        for seed in 0..2000_u64 {
            let verdict = if seed == 7 { SeedVerdict::Violated } else { SeedVerdict::Held };
            let event_hash = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_string();
            simulation.add(SeedResult { seed, verdict, event_hash, ..SeedResult::default() }, usize::MAX);
        }
        let report = Report { simulation: Some(simulation), ..Report::default() };
        let long = || Returned { worker: "one".into(), report: report.clone(), cases: BTreeMap::new() };
        let body = packed(long(), 4000).unwrap();
        let returned: Returned = unzipped(&body).unwrap();
        let simulation = returned.report.simulation.unwrap();
        assert_eq!((simulation.ran(), simulation.seeds.len(), simulation.seeds[0].seed), (2000, 1, 7));
        assert!(packed(long(), 10).is_err());
    }
}
