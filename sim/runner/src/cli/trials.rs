//! `--require-sweep` and `--all-notes`, for the commands that run the trials of flows.

use clap::Args;
use reports::model::Report;

#[derive(Args, Clone, Copy)]
pub(super) struct Trials<const FILE: bool> {
    /// Gives no verdict unless every trial of a flow's sweep has run. For CI.
    #[arg(long, hide = !FILE)]
    require_sweep: bool,
    /// Shows all warnings and notes of a flow, and not only the first ten lines.
    #[arg(long, hide = !FILE)]
    all_notes: bool,
}

impl<const FILE: bool> Trials<FILE> {
    pub(super) fn add_to(self, report: &mut Report) {
        if let Some(simulation) = &mut report.simulation {
            simulation.amend(|it| {
                (it.requires_the_sweep, it.shows_all_notes) = (self.require_sweep, self.all_notes)
            });
        }
    }
}
