//! One run as a campaign hands it out, and where it runs: on a thread, or in a worker process. A worker reads a [`Task`]
//! and writes a [`SeedResult`], a line of JSON each.

use super::executable::still_running;
use super::order::{Answer, Order};
use super::record::Surroundings;
use super::{Limits, SweepOptions, WorkerSlot};
use crate::Plan;
use crate::explain::Continued;
use crate::mutants::MUTANT;
use crate::scenario::{NO_PAYLOADS, Program, Selection, Target};
use reports::model::{BuildInfo, SeedResult};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

/// Set for a test that runs as a worker.
pub(crate) const WORKER: &str = "SEEDSTORM_WORKER";

/// The campaign watches the time, so a worker that is told no limit waits for as long as it lives.
pub(super) const FOR_EVER: Duration = Duration::from_secs(86_400);

/// One plan to run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Task {
    /// What to run.
    pub plan: Plan,
    /// The command that runs it again.
    pub replay: String,
    /// Keep the timeline, even if the run passes.
    pub timeline: bool,
    /// For an explanation; see [`crate::scenario::Keep::continued`].
    pub continued: Option<Continued>,
    /// The directory in which a failing run leaves its files; `None`: it leaves none.
    pub artifacts: Option<PathBuf>,
    /// The build, for those files.
    pub build: BuildInfo,
}

/// Where seeds run.
#[derive(Clone, Debug, Default)]
pub enum Workers {
    /// On threads of this process. A seed that hangs keeps its thread.
    #[default]
    Threads,
    /// In processes of a program that has the same scenarios.
    Processes {
        /// Its path.
        program: PathBuf,
        /// What a seed may use.
        limits: Limits,
        /// The known bug that they run with; see [`crate::mutants`].
        mutant: Option<String>,
    },
}

impl Workers {
    /// Processes of this program; threads if it cannot tell where it is.
    pub fn here(limits: Limits) -> Self {
        match std::env::current_exe() {
            Ok(program) => Workers::Processes { program, limits, mutant: None },
            Err(_) => Workers::Threads,
        }
    }
}

impl SweepOptions {
    pub(super) fn seed_wall_limit(&self) -> Duration {
        match &self.workers {
            Workers::Processes { limits, .. } => limits.wall,
            Workers::Threads => Limits::default().wall,
        }
    }
}

impl Task {
    /// A plan that its seed draws.
    pub fn of_seed(options: &SweepOptions, plan: Plan, timeline: bool) -> Self {
        let replay = options.scenario.replay_line(plan.seed, &options.build);
        Task { replay, timeline, artifacts: options.artifacts.clone(), ..Task::bare(options, plan) }
    }

    /// A plan whose result is all that is wanted.
    pub fn bare(options: &SweepOptions, plan: Plan) -> Self {
        let build = options.build.clone();
        Task { plan, replay: String::new(), timeline: false, continued: None, artifacts: None, build }
    }

    /// Runs it in this process. If it has a directory, everything that the run leaves is saved there.
    pub fn run(self, scenario: &Selection, wall_limit: Option<Duration>) -> SeedResult {
        self.carry_out(scenario, wall_limit).result
    }

    /// The same, with what the run has exercised.
    pub(crate) fn carry_out(self, scenario: &Selection, wall_limit: Option<Duration>) -> Answer {
        Order { wall_limit, ..Order::of(self) }.carry_out(scenario)
    }

    /// What a worker makes of it.
    pub fn answer(self, scenario: &Selection) -> SeedResult {
        self.run(scenario, Some(FOR_EVER))
    }
}

/// Where the tasks of one job run; `None`: on its own thread.
pub(crate) fn slot(options: &SweepOptions) -> Option<WorkerSlot> {
    slot_with(options, &[])
}

/// The same with further variables for its workers.
pub(super) fn slot_with(options: &SweepOptions, variables: &'static [(&str, &str)]) -> Option<WorkerSlot> {
    let Workers::Processes { program, limits, mutant } = options.workers.clone() else { return None };
    let Program { target, system_file, surroundings, payloads, .. } = options.scenario.program.clone();
    let start = move || {
        let mut command = Command::new(still_running(&program));
        match target {
            Target::Test(name) => command
                .args(["--exact", name, "--include-ignored", "--nocapture", "--test-threads=1"])
                .env(WORKER, "1"),
            Target::Bin(_) | Target::Example(_) => command.arg("worker"),
        };
        if let Some(file) = &system_file {
            command.arg("--file").arg(file);
        }
        command.envs(surroundings.as_ref().map(Surroundings::for_worker));
        command.envs(mutant.as_ref().map(|name| (MUTANT, name)));
        command.envs((!payloads).then_some((NO_PAYLOADS, "1")));
        command.envs(variables.iter().copied());
        command
    };
    let slot = WorkerSlot::new(start, limits, options.cancel.clone());
    Some(if options.scenario.scenario.branches() { slot.fitted_to_the_host() } else { slot })
}
