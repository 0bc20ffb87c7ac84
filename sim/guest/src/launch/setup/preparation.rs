//! The disks of several machines, which a whole system has prepared together.

use super::recipe::{Prepared, Recipe};
use super::{Command, SpawnError, apart};
use crate::fs::Answers;
use kernel::World;
use kernel::disk::Snapshot;
use parking_lot::Mutex;
use std::net::Ipv4Addr;
use std::sync::Arc;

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
    ) -> Result<Arc<Prepared>, SpawnError> {
        // For those that the cache does not keep. It has a lock of its own, since set-ups run within `make`.
        static LAST: Mutex<Option<(Recipe, Arc<Prepared>)>> = Mutex::new(None);
        let mut last = LAST.lock();
        if let Some((_, known)) = last.as_ref().filter(|(recipe, _)| *recipe == self.0) {
            return Ok(known.clone());
        }
        let prepared = Arc::new(kernel::outside(|| apart(&self.0, make))?);
        Ok(last.insert((self.0.clone(), prepared)).1.clone())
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
