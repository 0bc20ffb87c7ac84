//! Gaps in a campaign's evidence: what every campaign must show, and none of its seeds did.
//!
//! A gap is a sentence. In `report.json` it is an expected state that no seed reaches, marked by a prefix, so the
//! report's keys are the same with and without gaps.

use crate::marks::is_mark;
use crate::model::{Expected, SeedResult};

use crate::record::Obstacle;

const PREFIX: &str = "no evidence: ";

impl SeedResult {
    /// It has no result because it showed nothing, and not because the harness failed.
    pub fn is_undecided(&self) -> bool {
        self.obstacle() == Some(Obstacle::Inconclusive)
    }
}

impl Expected {
    /// Notes that the seeds of this report, all together, did not show something. That makes a whole campaign
    /// inconclusive; merged shards have the gaps that all of them have.
    pub fn add_gap(&mut self, sentence: &str) {
        self.states.push(format!("{PREFIX}{sentence}"));
    }

    /// The sentences of [`Expected::add_gap`].
    pub fn gaps(&self) -> impl Iterator<Item = &str> {
        self.states.iter().filter_map(|state| state.strip_prefix(PREFIX))
    }

    /// The states that are coverage points.
    pub(crate) fn points(&self) -> impl Iterator<Item = &String> + Clone {
        self.states.iter().filter(|state| !state.starts_with(PREFIX) && !is_mark(state))
    }

    /// Combines it with that of another shard of the campaign.
    pub(crate) fn merged(mut self, other: &Expected) -> Expected {
        self.states.retain(|state| !state.starts_with(PREFIX) || other.states.contains(state));
        let is_new = |state: &&String| !state.starts_with(PREFIX) && !self.states.contains(state);
        let declared: Vec<String> = other.states.iter().filter(is_new).cloned().collect();
        self.states.extend(declared);
        self.places.extend(other.places.clone());
        self
    }
}
