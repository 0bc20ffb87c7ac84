//! How a failing seed is looked into; see [`seedstorm::campaign`] and [`seedstorm_runner::debug`].

/// Does a seed have one history?
pub mod determinism {
    use crate::sweep::{SweepOptions, sweep};
    use scenarios::run::{Keep, run};
    use scenarios::scenario::Scenario;
    use seedstorm::artifacts::event_lines;
    pub use seedstorm::campaign::determinism::fingerprint;
    use seedstorm::campaign::determinism::swept;
    pub use seedstorm::determinism::Checked;
    use seedstorm::determinism::{Rerun, check_in_fresh_processes};
    use std::path::Path;
    use std::process::Command;

    /// Runs every seed twice. The second run is `fingerprint --seed N` of this program, not a worker: a caller's binary
    /// may answer only that.
    pub fn check(options: &SweepOptions, done: impl Fn() + Sync) -> Checked {
        let mut first = Vec::new();
        sweep(options, |result| first.push((result.seed, swept(result).1.map(|_| fingerprint(result)))));
        check_in_fresh_processes(&first, options.jobs, &Again(options.scenario), done)
    }

    struct Again(Scenario);

    impl Again {
        fn ask(&self, seed: u64, events: Option<&Path>) -> anyhow::Result<String> {
            let mut command = Command::new(std::env::current_exe()?);
            command.args(["fingerprint", "--seed", &seed.to_string()]).args(self.0.arguments());
            let output =
                command.args(events.into_iter().flat_map(|file| ["--events".as_ref(), file])).output()?;
            anyhow::ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
            Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
        }
    }

    impl Rerun for Again {
        fn fingerprint_in_fresh_process(&self, seed: u64) -> Result<String, String> {
            self.ask(seed, None).map_err(|error| format!("{error:#}"))
        }

        fn events_in_fresh_process(&self, seed: u64) -> Result<Vec<String>, String> {
            let events = || {
                let file = tempfile::NamedTempFile::new()?;
                self.ask(seed, Some(file.path()))?;
                anyhow::Ok(std::fs::read_to_string(file)?.lines().map(str::to_owned).collect())
            };
            events().map_err(|error| format!("{error:#}"))
        }

        fn events_in_used_process(&self, seed: u64) -> Result<Vec<String>, String> {
            let outcomes = run(self.0.plan(seed), Keep { events: true, ..Keep::default() }, String::new());
            Ok(event_lines(&outcomes.map_err(|error| error.to_string())?.events).collect())
        }
    }

    /// Runs a seed, and prints what must be equal in all of its runs.
    pub fn print_fingerprint(scenario: Scenario, seed: u64, events: Option<&Path>) -> anyhow::Result<()> {
        seedstorm_runner::cli::print_fingerprint(&scenario.into(), seed, events)
    }
}

/// What is the smallest plan that fails as the seed did?
pub mod shrink {
    use crate::released::selected;
    use crate::sweep::SweepOptions;
    use reports::model::{SeedResult, SimulationReport};
    use seedstorm::Plan;
    use seedstorm::campaign::shrink;
    use seedstorm::shrink::Shrunk;
    use std::time::Duration;

    /// The smallest plan that fails as `plan` does.
    pub fn shrink(
        options: &SweepOptions,
        plan: &Plan,
        lasts: Duration,
        tried: impl Fn() + Sync,
    ) -> Option<(Shrunk, SeedResult)> {
        shrink::shrink(&selected(options), plan, lasts, tried)
    }

    /// Looks for the smallest case of each cause that a sweep has found.
    pub fn shrink_failures(
        options: &SweepOptions,
        report: &mut SimulationReport,
        lasts: Duration,
        tried: impl Fn() + Sync,
    ) {
        shrink::shrink_failures(&selected(options), report, lasts, tried);
    }
}

/// Which faults, and which moment, does the failure need?
pub mod explain {
    use crate::released::campaign::any;
    use crate::released::selected;
    use crate::sweep::SweepOptions;
    use reports::model::SeedResult;
    use seedstorm::campaign::explain;
    use seedstorm::explain::Explanation;
    use seedstorm::{Plan, PlanError};
    use std::time::Duration;

    /// Why `plan` fails.
    pub fn explain(
        options: &SweepOptions,
        plan: &Plan,
        lasts: Duration,
        ran: impl Fn() + Sync,
    ) -> Option<Explanation> {
        explain::explain(&selected(options), plan, lasts, ran)
    }

    /// The timeline of `plan`, with the moments that its explanation has found.
    pub fn timeline(
        plan: &Plan,
        explanation: &Explanation,
        replay: String,
    ) -> Result<(String, SeedResult), PlanError> {
        explain::timeline(&any(), plan, explanation, replay)
    }
}

/// What is the state of every machine at an event?
pub mod debug {
    use crate::released::campaign::any;
    use rt::sim::stops::Until;
    use scenarios::run::{Outcomes, run_trial};
    use seedstorm::{Plan, PlanError};
    use seedstorm_runner::debug::stopping;
    pub use seedstorm_runner::debug::until;

    /// Runs `plan` and stops at `until`.
    pub fn debug(plan: Plan, until: Until, gdb: bool, replay: String) -> Result<Outcomes, PlanError> {
        run_trial(stopping(&any(), plan, until, gdb).replayed_by(replay))
    }
}
