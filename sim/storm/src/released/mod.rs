//! The library of the first release, on top of the runner: each function supplies the cluster's program, and calls the
//! one of the same name. Their documentation, errors included, is there.

pub mod artifacts;
pub mod campaign;
pub mod diagnosis;
pub mod job;

use scenarios::scenario::Scenario;
use seedstorm::campaign::SweepOptions;

/// Options that name a scenario of the cluster, as the runner takes them.
fn selected(options: &SweepOptions<Scenario>) -> SweepOptions {
    options.clone().with_scenario(options.scenario.into())
}

/// What program this is, and the commands that run it; see [`seedstorm::scenario::Program`].
pub mod build_info {
    use reports::model::BuildInfo;
    use scenarios::program;
    use scenarios::scenario::Scenario;
    use seedstorm::scenario::Selection;
    use std::path::Path;

    /// The running program and its machine.
    pub fn current() -> BuildInfo {
        program().build_info()
    }

    /// The command that runs a seed again.
    pub fn replay_line(scenario: &Scenario, seed: u64, build: &BuildInfo) -> String {
        Selection::from(*scenario).replay_line(seed, build)
    }

    /// The command that runs a case file again.
    pub fn replay_case_line(case: &Path, build: &BuildInfo) -> String {
        program().replay_case_line(case, build)
    }

    /// The command that says why a case file fails.
    pub fn explain_line(case: &Path, build: &BuildInfo) -> String {
        program().explain_line(case, build)
    }

    /// The command that runs the first `seeds` runs of a guided campaign again.
    pub fn campaign_line(scenario: &Scenario, first_seed: u64, seeds: u64, build: &BuildInfo) -> String {
        Selection::from(*scenario).campaign_line(first_seed, seeds, build)
    }
}

/// Known bugs; see [`seedstorm_runner::mutants`].
pub mod mutants {
    use anyhow::Context;
    use reports::mutants::MutantReport;
    use scenarios::program;
    use scenarios::scenario::Scenario;
    use seedstorm::mutants::Mutant;
    use seedstorm_runner::mutants;
    pub use seedstorm_runner::mutants::MutantOptions;

    /// Hunts all of them, and calls `told` with what happens.
    pub fn hunt(options: &MutantOptions, told: impl FnMut(&str)) -> anyhow::Result<MutantReport> {
        mutants::hunt(&program(), options, told)
    }

    /// The scenario that a mutant names.
    pub fn scenario(mutant: &Mutant) -> anyhow::Result<Scenario> {
        let selection = mutants::scenario(&program(), mutant)?;
        let named = Scenario::named(selection.name()).context("the program has another catalogue")?;
        Ok(selection.choice.faults.map_or(named, |faults| named.with_faults(faults)))
    }

    /// The suite and the name of the test that is to find a mutant, if a test is.
    pub fn test_of(mutant: &Mutant) -> Option<(&str, &str)> {
        mutants::test_of(&program(), mutant)
    }
}

/// Campaigns on any number of machines; see [`seedstorm_runner::queue`].
pub mod queue {
    use super::campaign::sweep::SweepOptions;
    use super::selected;
    use reports::model::Report;
    use seedstorm_console::CancelToken;
    use seedstorm_runner::queue;
    pub use seedstorm_runner::queue::Queued;

    /// Has a campaign run by its workers, and returns its report.
    pub fn hand_out(queued: &Queued, options: &SweepOptions, cancel: &CancelToken) -> anyhow::Result<Report> {
        queue::hand_out(queued, &selected(options), cancel)
    }

    /// Works until the campaign in the queue ends.
    pub fn work(queued: &Queued, own: &SweepOptions, cancel: &CancelToken) -> anyhow::Result<()> {
        queue::work(queued, &selected(own), cancel)
    }
}
