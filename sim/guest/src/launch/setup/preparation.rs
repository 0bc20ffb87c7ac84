//! The disks of several machines, which a whole system has prepared together.

use super::recipe::{Prepared, Recipe};
use super::{Command, SpawnError, apart};
use crate::fs::Answers;
use kernel::World;
use kernel::disk::Snapshot;
use std::net::Ipv4Addr;

/// All inputs of such disks that are known before they are made.
#[derive(Clone)]
#[doc(hidden)]
pub struct Preparation(Recipe);

impl Preparation {
    /// The programs that will run, and in `rest` all else that can change what they do.
    pub fn new(commands: Vec<Command>, rest: String) -> Self {
        let machine = (rest, Ipv4Addr::UNSPECIFIED.into());
        let with_its_setup = |it: Command| Recipe::of(&it, machine.clone()).steps.into_iter().chain([it]);
        let steps = commands.into_iter().flat_map(with_its_setup).collect();
        Preparation(Recipe { machine, steps })
    }

    /// The disks, from the cache or else from `make`, which runs a simulation of its own.
    ///
    /// # Errors
    /// Those of `make`.
    pub fn find_or_make(
        &self,
        make: impl FnOnce() -> Result<Prepared, SpawnError> + Send,
    ) -> Result<Prepared, SpawnError> {
        kernel::outside(|| apart(&self.0, make))
    }

    /// First thing in that simulation. It must have no faults.
    pub fn begin(&self, world: &World) {
        kernel::outside(super::cache::scratch).into_iter().for_each(|store| world.spill_disks_to(store));
        Answers::record(self.0.unlisted());
    }

    /// At its end. `notes` say whose the disks are.
    pub fn end(notes: Vec<u8>, disks: Vec<Snapshot>) -> Prepared {
        Prepared::of_this_simulation(notes, disks)
    }
}
