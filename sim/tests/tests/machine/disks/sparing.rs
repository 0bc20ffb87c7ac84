//! A power loss that spares some files does to the others what it would have done anyway.

use crate::stage::{idle, run, work};
use rt::disk;
use rt::sim::Options;
use rt::sim::disk::{DiskModel, Spared, Sparing};
use std::collections::BTreeSet;
use std::io::Result;
use std::path::Path;

const PATHS: [&str; 6] = ["/log", "/state", "/state.new", "/removed", "/new/one", "/new/two"];
type Contents = [Option<Vec<u8>>; PATHS.len()];

fn change() -> Result<Contents> {
    let own = rt::sim::current().unwrap().disk()?;
    for path in &PATHS[..4] {
        disk::open(Path::new(path))?.write_at(0, path.as_bytes())?;
    }
    own.sync_all()?;
    own.create_dir_all(Path::new("/new"))?;
    for (byte, path) in (1..).zip(PATHS) {
        disk::open(Path::new(path))?.write_at(3, &[byte; 2000])?;
    }
    disk::rename(Path::new("/state.new"), Path::new("/state"))?;
    disk::remove(Path::new("/removed"))?;
    Ok(look())
}

fn look() -> Contents {
    PATHS.map(|path| disk::read(Path::new(path)).ok())
}

/// Before the power loss, and after it.
fn contents(model: DiskModel, seed: u64, files: Option<Spared>) -> (Contents, Contents) {
    run(seed, Options::default(), move |world| async move {
        world.set_disk_model(model);
        let machine = idle(&world, 1);
        let before = work(&world, machine, change).await;
        world.set_sparing(files.map(|files| Sparing { at_ns: world.now_ns(), files }));
        world.power_loss(machine);
        world.start(machine);
        (before, work(&world, machine, || Ok(look())).await)
    })
}

#[test]
fn spared_files_are_whole_and_the_others_fare_as_before() {
    let mut ever_damaged = BTreeSet::new();
    for (seed, model) in (0..20).zip([DiskModel::Ext4Ordered, DiskModel::Posix].into_iter().cycle()) {
        let (whole, damaged) = contents(model, seed, None);
        for (place, path) in PATHS.into_iter().enumerate().filter(|(it, _)| whole[*it] != damaged[*it]) {
            ever_damaged.insert(path);
            let file = BTreeSet::from([("machine-1".to_owned(), path.to_owned())]);
            let (mut only, mut all_but) = (damaged.clone(), whole.clone());
            std::mem::swap(&mut only[place], &mut all_but[place]);
            assert_eq!(contents(model, seed, Some(Spared::Only(file.clone()))).1, only, "{seed} {path}");
            assert_eq!(contents(model, seed, Some(Spared::AllBut(file))).1, all_but, "{seed} {path}");
        }
    }
    assert_eq!(ever_damaged, PATHS.into());
}
