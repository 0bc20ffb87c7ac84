//! How a failing seed is looked into; see [`seedstorm::campaign`] and [`seedstorm_runner::debug`].

/// Does a seed have one history?
pub mod determinism {
    use crate::released::selected;
    use crate::sweep::SweepOptions;
    use scenarios::scenario::Scenario;
    pub use seedstorm::campaign::determinism::fingerprint;
    pub use seedstorm::determinism::Checked;
    use std::path::Path;

    /// Runs every seed twice.
    pub fn check(options: &SweepOptions, done: impl Fn() + Sync) -> Checked {
        seedstorm::campaign::determinism::check(&selected(options), done)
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
