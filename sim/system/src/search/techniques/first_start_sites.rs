//! Stops before a machine is first ready, in the order of their call sites, so that the start after one reaches the next.

use super::{Beginning, Company, Draft, Draw, Pass, waiting};
use seedstorm::plan::When;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let sites = draw.sites(|site| site.at_first_start.filter(|_| site.is_on_disk()));
    let mut draft = waiting(
        &draw
            .batch(&[Pass::OtherStops, Pass::Likeliest, Pass::Likeliest], &[(sites, draw.affordable(16))])?
            .aims,
    );

    draft.steps.iter_mut().for_each(|step| step.when = step.when.take().map(When::in_the_whole_run));
    Some(Draft { beginning: Some(Beginning::OwnBoot), company: Company::Afterwards, ..draft })
}
