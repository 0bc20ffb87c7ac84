//! The faults of a seed that is given to one technique. `mix` decides which seeds those are.

mod calls;
mod disk;
mod preemption;
pub(super) mod time;

use crate::System;
use crate::kinds::Technique;
use rt::sim::rng::Rng;
use seedstorm::Fault;
use seedstorm::draw::DrawInput;

/// What faults are drawn for.
pub(super) struct Setting<'a> {
    pub(super) system: &'a System,
    /// The machines that may be hit, the clients, and the time in which faults begin.
    pub(super) input: DrawInput,
    /// How many seeds the technique has had before. A heavy system gets only a few, so those must not be alike by chance.
    pub(super) turn: u64,
}

impl Technique {
    /// Gives none if the technique is of no use for this system, or would be unfair to it.
    pub(super) fn draw(self, rng: &mut Rng, setting: &Setting<'_>) -> Vec<Fault> {
        match self {
            Technique::Calls => calls::draw(rng, setting),
            Technique::Disk => disk::draw(rng, setting),
            Technique::Preemption => preemption::draw(rng, setting),
            Technique::Time => time::draw(rng, setting),
            Technique::Swarm | Technique::Sites | Technique::Upgrades | Technique::Operations => Vec::new(),
        }
    }
}
