//! Disks that are prepared once. The set-up runs in a world of its own with a fixed seed, so a run is the same whether
//! it had to wait for that, found it done in this process, or found it in the cache.
//!
//! | module | what it holds |
//! |---|---|
//! | `recipe` | the commands of a set-up, and how they run |
//! | `preparation` | the same for the machines and jobs of a system together |
//! | `key` | the name of its disk in the cache |
//! | `entry` | a head and some disks as a file, unless they hold a secret |
//! | `cache` | a bounded directory of such entries |
//! | `claim` | who makes an entry while others wait |

mod cache;
mod claim;
mod entry;
mod key;
mod preparation;
mod recipe;

use super::{Command, SpawnError};
use crate::fs::Answers;
use cache::Cache;
use entry::Entry;
use kernel::World;
use kernel::machine::MachineId;
use parking_lot::Mutex;
pub use preparation::Preparation;
pub use recipe::Prepared;
use recipe::Recipe;
use seedstorm_template::secrets::Secrets;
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
            let prepared = apart(|| find_or_make(&recipe, || recipe.run()))?;
            all.push((recipe, prepared));
        }
        all[index].1.take_up().iter().for_each(|disk| world.restore_disk(machine, disk));
        Ok(())
    }
}

/// On a thread of its own, nothing that the cache does can draw from the run's randomness. And the watchdog, which
/// halts the run's thread for good at the wall limit, leaves no claim behind that is never given up.
fn apart(find_or_make: impl FnOnce() -> Result<Prepared, SpawnError> + Send) -> Result<Prepared, SpawnError> {
    thread::scope(|scope| {
        let thread = thread::Builder::new().name("set-up".into()).spawn_scoped(scope, find_or_make);
        let thread =
            thread.map_err(|error| SpawnError::Setup(format!("there is no thread for it: {error}")))?;
        thread.join().unwrap_or_else(|panic| panic::resume_unwind(panic))
    })
}

impl Prepared {
    fn head(&self) -> Option<Vec<u8>> {
        postcard::to_stdvec(&(&self.answers, &self.host_files, &self.notes)).ok()
    }
}

impl Recipe {
    fn secrets(&self) -> Secrets {
        let mut secrets = Secrets::default();
        self.steps.iter().flat_map(|step| &step.secrets).for_each(|secret| secrets.insert(secret));
        secrets
    }

    /// `None` if the host would answer the set-up otherwise today.
    fn found(&self, Entry { head, disks }: Entry) -> Option<Prepared> {
        let (answers, host_files, notes) = postcard::from_bytes::<(Answers, _, _)>(&head).ok()?;
        answers.still_hold(&self.unlisted()).then_some(Prepared {
            disks,
            notes,
            host_files,
            answers,
            is_refused: false,
        })
    }
}

fn find_or_make(
    recipe: &Recipe,
    make: impl FnOnce() -> Result<Prepared, SpawnError>,
) -> Result<Prepared, SpawnError> {
    let Some((key, cache)) = key::of(recipe).and_then(|key| Some((key, Cache::open()?))) else {
        return make();
    };
    let find = || recipe.found(Entry::load(&cache, key)?);
    if let Some(found) = find() {
        return Ok(found);
    }
    let claim = cache.claim(key);
    // Another process may have made it meanwhile.
    if let Some(found) = find() {
        return Ok(found);
    }
    let mut made = make()?;
    // A host that has changed during the set-up may have shown it a mixture.
    if made.answers.still_hold(&recipe.unlisted())
        && let Some(head) = made.head()
    {
        made.disks = Entry { head, disks: made.disks }.save(&cache, key, &recipe.secrets());
    }
    made.is_refused = cache.has_refused(key);
    drop(claim);
    Ok(made)
}
