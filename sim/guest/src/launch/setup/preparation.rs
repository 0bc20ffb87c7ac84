//! The disks of several machines, which a whole system has prepared together.

use super::entry::Entry;
use super::recipe::{Prepared, Recipe};
use super::{Command, SpawnError, apart, find_or_make, key};
use crate::fs::Answers;
use kernel::World;
use kernel::disk::Snapshot;
use parking_lot::Mutex;
use std::fs::File;
use std::io::BufWriter;
use std::net::Ipv4Addr;
use std::sync::{Arc, OnceLock};

/// A file without a name, which is gone with the last process that has it open.
static SHARED: OnceLock<Option<File>> = OnceLock::new();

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
        let prepared = Arc::new(kernel::outside(|| apart(|| self.of_an_earlier_fork_or(make)))?);
        Ok(last.insert((self.0.clone(), prepared)).1.clone())
    }

    /// From now on, the forks of this process leave each other the disks that the cache refuses. One runs at a time.
    pub fn share_with_forks() {
        SHARED.get_or_init(super::cache::nameless_file);
    }

    fn of_an_earlier_fork_or(
        &self,
        make: impl FnOnce() -> Result<Prepared, SpawnError>,
    ) -> Result<Prepared, SpawnError> {
        let shared = SHARED.get().and_then(Option::as_ref);
        let find =
            |file: &File| self.0.found(Entry::read_from(file.try_clone().ok()?, None, key::of(&self.0)?)?);
        let is_empty = |file: &&File| file.metadata().is_ok_and(|it| it.len() == 0);
        if let Some(found) = shared.filter(|it| !is_empty(it)).and_then(find) {
            return Ok(Prepared { is_refused: true, ..found });
        }
        let made = find_or_make(&self.0, make)?;
        // Snapshots may be reading an earlier entry, so that is never replaced.
        if let Some(file) =
            shared.filter(|it| made.is_refused && is_empty(it) && made.answers.still_hold(&self.0.unlisted()))
            && let Some((key, head)) = key::of(&self.0).zip(made.head())
        {
            // An entry that is cut short is not found, which costs only time.
            let _ = Entry { head, disks: made.disks.clone() }.write(key, &mut BufWriter::new(file));
        }
        Ok(made)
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
