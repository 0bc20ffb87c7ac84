//! Load on the programs of a system file, and a simulated case beside it.

use super::{Load, outlast};
use crate::system::{read_system, simulate, system_file};
use anyhow::{Context, anyhow};
use seedstorm_load::{Slo, notation};
use seedstorm_plan::Plan;
use seedstorm_system::real::{RealLoad, enter_namespaces};
use std::path::{Path, PathBuf};
use std::time::Duration;

const EXAMPLES: &str = "for example `at 5s crash db-1 for 2s`, `at 5s terminate db-1,db-2`, `at 5s pause @leader`, \
    `at 5s isolate @leader`, `at 5s cut_symmetric db-1 db-2,db-3`, `at 5s slow_link db-1 @clients by 50ms`, \
    `at 5s slow_disk db-1 by 50ms`, `at 5s disk_full db-1`, `at 5s clock_jump db-1 by -1h`, `at 5s upgrade db-1` or \
    `at 5s operation compact db-1`";

pub(super) fn run(Load { load, fault, plan, save, deny_warnings, .. }: &Load) -> anyhow::Result<u8> {
    let file = system_file(load.target().map(PathBuf::from).as_ref(), plan.as_ref())?;
    let (system, case) = (read_system(&file, plan.as_deref())?, plan.as_deref().map(read_case).transpose()?);
    let parse =
        |text: &String| notation::parse(text).map_err(|error| anyhow!("--fault: {error}; {EXAMPLES}"));
    let mut real = match &case {
        Some(case) => RealLoad::of_case(system, case)?,
        None => RealLoad::new(system, fault.iter().map(parse).collect::<Result<_, _>>()?)?,
    };
    // Listening for Ctrl-C takes a thread.
    enter_namespaces()?;
    let mut options = load.pacing()?;
    // The system's own workload is not known to the engine yet, and so neither are the names in its limits.
    let mut timing = options.clone();
    timing.slo = Slo::default();
    timing.check()?;
    if let Some(case) = &case {
        // A shrunk case strikes at once, which would be during the warm-up.
        real.postpone_faults(Duration::try_from_secs_f64(options.settle_seconds)?);
        options.step_seconds = options.step_seconds.max(case.duration_ms as f64 / 1e3);
    }
    real.end_of_faults().map_or(Ok(()), |end| outlast(&mut options, end))?;
    real.pace(&mut options, load.has_rate())?;
    save.iter().for_each(|directory| real.save_in(directory.clone()));

    let mut reporting = load.reporting().with_source(Some(&file));
    if let Some((path, case)) = plan.as_ref().zip(case) {
        let title = format!("{}, simulated and real", path.display());
        reporting = reporting.beside(simulate([&file, path], case, title, real.checkers())?);
    }
    reporting.run(&options.cancel, &[], |progress| {
        let mut results = real.run(&options, progress)?;
        if *deny_warnings {
            results.load.judged.deny_warnings();
        }
        Ok(results)
    })
}

fn read_case(path: &Path) -> anyhow::Result<Plan> {
    let text =
        seedstorm_console::read_text(path).with_context(|| format!("cannot read {}", path.display()))?;
    Plan::from_toml(&text).map_err(|error| anyhow!(error.in_file(&path.display().to_string(), &text)))
}
