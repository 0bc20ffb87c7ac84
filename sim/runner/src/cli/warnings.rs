//! `--deny-warnings`, for the commands that give a verdict.

use clap::Args;
use reports::model::Report;

#[derive(Args, Clone, Copy)]
pub(super) struct Warnings {
    /// Fails if there is a warning.
    #[arg(long)]
    pub(super) deny_warnings: bool,
}

impl Warnings {
    pub(super) fn add_to(self, report: &mut Report) {
        report
            .simulation
            .iter_mut()
            .for_each(|it| it.amend(|record| record.denies_warnings = self.deny_warnings));
    }
}
