//! Readable copies of the state, as they lie on the machines' disks in the end: each node's newest one has everything.

use crate::recovery::aftermath::{PAUSE, RECOVERY};
use rt::disk;
use rt::sim::World;
use rt::time::{self, Instant};
use serde_json::Value;
use std::io;
use std::path::Path;
use std::sync::Arc;

/// Waits until the newest copy on each machine has so many objects. Gives those on which it never has.
pub(super) async fn behind(world: Arc<World>, machines: Vec<String>, objects: usize) -> Vec<String> {
    // Of nothing no copies are made.
    let machines = if objects == 0 { Vec::new() } else { machines };
    let deadline = Instant::now() + RECOVERY;
    loop {
        let mut behind = Vec::new();
        for name in &machines {
            let Some(machine) = world.machine_named(name) else { continue };
            let found = world.spawn_on(machine, rt::task::blocking(objects_in_newest)).await;
            // One that cannot be read has nothing.
            if !matches!(found, Ok(Ok(held)) if held >= objects) {
                behind.push(name.clone());
            }
        }
        if behind.is_empty() || Instant::now() >= deadline {
            return behind;
        }
        time::sleep(PAUSE * 5).await;
    }
}

fn objects_in_newest() -> io::Result<usize> {
    let files = disk::list(Path::new("/data/snapshots"))?;
    // Their names end with a number of so many digits.
    let newest = files.iter().filter(|file| file.extension().is_some_and(|end| end == "json")).max();
    let bytes = disk::read(newest.ok_or(io::ErrorKind::NotFound)?)?;
    let copy: Value = serde_json::from_slice(&bytes).map_err(io::Error::other)?;
    let lists = ["printers", "filaments", "print_jobs"].into_iter().filter_map(|list| copy[list].as_array());
    Ok(lists.map(Vec::len).sum())
}
