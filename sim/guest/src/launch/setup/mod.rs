//! Disks that are prepared once. The set-up runs in a world of its own with a fixed seed, so a run is the same whether
//! it had to wait for that, found it done in this process, or found it in the cache.
//!
//! | module | what it holds |
//! |---|---|
//! | `recipe` | the commands of a set-up, and how they run |
//! | `key` | the name of its disk in the cache |
//! | `entry` | that disk as bytes, unless it holds a secret |
//! | `cache` | a bounded directory of such entries |
//! | `claim` | who makes an entry while others wait |

mod cache;
mod claim;
mod entry;
mod key;
mod recipe;

use super::{Command, SpawnError};
use crate::inputs;
use cache::Cache;
use kernel::World;
use kernel::machine::MachineId;
use parking_lot::Mutex;
use recipe::{Prepared, Recipe};
use std::{panic, thread};

impl Command {
    /// Fills the machine's disk if that is empty: at its first start, and after it was wiped.
    pub(super) fn prepare_disk(&self, world: &World, machine: MachineId) -> Result<(), SpawnError> {
        static PREPARED: Mutex<Vec<(Recipe, Prepared)>> = Mutex::new(Vec::new());
        if self.setup.is_empty() || !world.is_disk_empty(machine) {
            return Ok(());
        }
        let recipe = Recipe::of(self, world.host(machine));
        let mut all = PREPARED.lock();
        let index = all.iter().position(|(known, _)| *known == recipe).unwrap_or(all.len());
        if index == all.len() {
            let prepared = apart(&recipe)?;
            all.push((recipe, prepared));
        }
        let (_, Prepared { disk, host_files, .. }) = &all[index];
        host_files.iter().for_each(|path| inputs::note_read(path.as_ref()));
        world.restore_disk(machine, disk);
        Ok(())
    }
}

/// On a thread of its own, nothing that the cache does can draw from the run's randomness. And the watchdog, which
/// halts the run's thread for good at the wall limit, leaves no claim behind that is never given up.
fn apart(recipe: &Recipe) -> Result<Prepared, SpawnError> {
    thread::scope(|scope| {
        let thread =
            thread::Builder::new().name("set-up".into()).spawn_scoped(scope, || find_or_make(recipe));
        let thread =
            thread.map_err(|error| SpawnError::Setup(format!("there is no thread for it: {error}")))?;
        thread.join().unwrap_or_else(|panic| panic::resume_unwind(panic))
    })
}

fn find_or_make(recipe: &Recipe) -> Result<Prepared, SpawnError> {
    let Some((key, cache)) = key::of(recipe).and_then(|key| Some((key, Cache::open()?))) else {
        return recipe.run();
    };
    let find = || entry::decode(&cache.load(key)?, recipe);
    if let Some(found) = find() {
        return Ok(found);
    }
    let claim = cache.claim(key);
    // Another process may have made it meanwhile.
    if let Some(found) = find() {
        return Ok(found);
    }
    let made = recipe.run()?;
    // A host that has changed during the set-up may have shown it a mixture.
    if made.answers.still_hold(&recipe.unlisted()) {
        match entry::encode(&made, recipe, cache.longest_entry()) {
            Some(pieces) => cache.save(key, &pieces),
            None => cache.refuse(key),
        }
    }
    drop(claim);
    Ok(made)
}
