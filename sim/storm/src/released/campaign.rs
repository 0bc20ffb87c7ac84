//! Many seeds; see [`seedstorm::campaign`].

use reports::model::SeedResult;
use scenarios::catalogue::scenarios;
use seedstorm::campaign::serve_tasks;
pub use seedstorm::campaign::{Task, Workers};
use seedstorm::scenario::Selection;
use std::io::{self, BufRead, Write};

/// Any scenario runs any task: a plan names its own.
pub(super) fn any() -> Selection {
    scenarios()[0].into()
}

/// Makes this process a worker until its input ends.
pub fn serve(input: impl BufRead + Send + 'static, output: impl Write) -> io::Result<()> {
    serve_tasks(&any(), input, output)
}

/// What a worker makes of a task.
pub fn answer(task: Task) -> SeedResult {
    task.answer(&any())
}

/// A number of seeds, or as many as fit into a time.
pub mod sweep {
    use super::{Task, any};
    use crate::released::selected;
    use reports::model::{SeedResult, SimulationReport};
    use scenarios::scenario::Scenario;
    use seedstorm::campaign;
    use std::collections::BTreeMap;
    use std::time::Duration;

    /// Which seeds, and how.
    pub type SweepOptions = campaign::SweepOptions<Scenario>;

    /// Runs all seeds, and calls `done` after each.
    pub fn sweep(options: &SweepOptions, done: impl FnMut(&SeedResult)) -> SimulationReport {
        campaign::sweep(&selected(options), done)
    }

    /// Runs these tasks, and returns their results by index.
    pub fn run_all(options: &SweepOptions, tasks: &[Task]) -> BTreeMap<usize, SeedResult> {
        campaign::run_all(&selected(options), tasks)
    }

    /// Runs one task in this process.
    pub fn run_task(task: Task, wall_limit: Option<Duration>) -> SeedResult {
        task.run(&any(), wall_limit)
    }
}

/// What campaigns leave to the next one; see [`seedstorm_runner::memory`].
pub mod state {
    use super::sweep::SweepOptions;
    use crate::released::selected;
    use reports::model::Report;
    use scenarios::scenario::Scenario;
    use seedstorm_runner::memory;
    pub use seedstorm_runner::memory::Replayed;
    use std::path::{Path, PathBuf};

    /// What is known from all campaigns with the same faults.
    pub struct CampaignState(memory::CampaignState);

    impl CampaignState {
        /// What is in `directory`, which need not exist yet.
        pub fn open(directory: &Path, scenario: &Scenario) -> anyhow::Result<Self> {
            memory::CampaignState::open(directory, &(*scenario).into()).map(CampaignState)
        }

        /// The first seed that no campaign has run.
        pub fn next_seed(&self) -> u64 {
            self.0.next_seed()
        }

        /// Where the page is.
        pub fn page(&self) -> PathBuf {
            self.0.page()
        }

        /// Runs every known case again.
        pub fn replay(&mut self, options: &SweepOptions) -> anyhow::Result<Vec<Replayed>> {
            self.0.replay(&selected(options))
        }

        /// Keeps what a campaign has found.
        pub fn add(&mut self, report: &Report, scenario: &Scenario) -> anyhow::Result<()> {
            self.0.add(report, &(*scenario).into())
        }

        /// Looks for the commits that made cases fail.
        pub fn bisect(&mut self, options: &SweepOptions, told: impl Fn(&str)) -> anyhow::Result<()> {
            self.0.bisect(&selected(options), told)
        }
    }
}
