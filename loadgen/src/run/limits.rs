//! What a run does about its limits, and says of them. Leaves out judging a step, which is `measurement::step`.

use crate::LoadOptions;
use reports::knee::knees;
use reports::model::LoadReport;

/// Adds to a report what follows from its steps and the options.
pub(super) fn conclude(mut load: LoadReport, options: &LoadOptions) -> LoadReport {
    if options.knee {
        load.knees = knees(&load);
    }
    load
}
