//! The faults of a seed that is given to one technique. `mix` decides which seeds those are.

mod calls;
mod disk;
mod preemption;
pub(super) mod time;

use crate::System;
use crate::kinds::Technique;
use rt::sim::rng::Rng;
use seedstorm::draw::DrawInput;
use seedstorm::plan::model::Step;

/// What faults are drawn for.
pub(super) struct Setting<'a> {
    pub(super) system: &'a System,
    /// The machines that may be hit, the clients, and the time in which faults begin.
    pub(super) input: DrawInput,
    /// How many seeds the technique has had before. A heavy system gets only a few, so those must not be alike by chance.
    pub(super) turn: u64,
}

impl System {
    /// What its campaigns leave out although the file has not asked for that.
    pub(super) fn omissions(&self) -> Vec<String> {
        let switched_off = Technique::switched_off().filter(|_| self.faults.is_plain);
        self.faults
            .shares
            .iter()
            .flat_map(|share| share.technique.omissions(self))
            .chain(switched_off)
            .collect()
    }
}

impl Technique {
    fn omissions(self, system: &System) -> Vec<String> {
        match self {
            Technique::Calls => calls::omissions(system),
            Technique::Preemption => preemption::omissions(system),
            Technique::Time => time::omissions(system),
            Technique::Sites if system.faults.at_start => {
                vec!["no fault aimed at a call site, because of `at_start`".into()]
            }
            Technique::Operations => {
                let spared = system.operations.iter().filter(|it| system.runs_an_entry_script(it));
                let clause =
                    |name| format!("no fault aimed at the operation `{name}`, which runs an entry script");
                spared.map(|it| clause(&it.name)).collect()
            }
            Technique::Swarm | Technique::Sites | Technique::Disk | Technique::Upgrades => Vec::new(),
        }
    }

    /// Gives none if the technique is of no use for this system, or would be unfair to it.
    pub(super) fn draw(self, rng: &mut Rng, setting: &Setting<'_>) -> Vec<Step> {
        match self {
            Technique::Calls => calls::draw(rng, setting),
            Technique::Disk => disk::draw(rng, setting),
            Technique::Preemption => preemption::draw(rng, setting),
            Technique::Time => time::draw(rng, setting),
            Technique::Swarm | Technique::Sites | Technique::Upgrades | Technique::Operations => Vec::new(),
        }
    }
}
