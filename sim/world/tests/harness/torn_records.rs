//! A service that takes a small write for atomic, although it straddles a sector border; and one that needs a sync which
//! ext4 does for it.

use rt::disk::{self, File};
use rt::task::blocking;
use rt::time::sleep;
use seedstorm::{DiskModel, Stage};
use std::io::{self, Error};
use std::path::Path;
use std::time::Duration;

/// Five copies of a number, which must agree.
const RECORD: usize = 40;
/// Right behind a header of 500 bytes.
const ACROSS_A_BORDER: u64 = 500;
const WITHIN_A_SECTOR: u64 = 512;

fn load(at: u64) -> io::Result<(File, u64)> {
    let file = disk::open(Path::new("/state"))?;
    file.set_len(1024)?;
    file.sync()?;
    disk::sync_dir(Path::new("/"))?;
    let mut record = [0; RECORD];
    file.read_at(at, &mut record)?;
    let copies: Vec<u64> = record.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
    match copies.iter().all(|copy| *copy == copies[0]) {
        true => Ok((file, copies[0])),
        false => Err(Error::other(format!("a torn record: {copies:?}"))),
    }
}

/// Counts for ever, in place.
async fn counter(at: u64) -> io::Result<()> {
    let (file, first) = blocking(move || load(at)).await?;
    for count in first + 1.. {
        let file = file.clone();
        blocking(move || {
            file.write_at(at, &count.to_le_bytes().repeat(RECORD / 8)).and_then(|()| file.sync())
        })
        .await?;
        sleep(Duration::from_millis(50)).await;
    }
    Ok(())
}

/// A counter that ends with an error fails the run.
async fn counts(stage: Stage, at: u64) {
    stage.machine("counter", move || counter(at));
    let stage = stage.with_faults("power_loss, power_loss_at_write".parse().unwrap());
    stage.inject_faults(Duration::from_secs(10)).await;
    sleep(Duration::from_secs(1)).await;
}

#[test]
fn a_record_across_a_sector_border_is_found_torn() {
    let sweep = seedstorm::sweep(0..100, |stage| counts(stage, ACROSS_A_BORDER));
    assert!(!sweep.held() && sweep.to_string().contains("a torn record"), "{sweep}");
}

#[test]
fn a_record_within_a_sector_never_is() {
    let sweep = seedstorm::sweep(0..100, |stage| counts(stage, WITHIN_A_SECTOR));
    assert!(sweep.held(), "{sweep}");
}

/// Syncs a new file and not its directory.
async fn keeps_its_file(stage: Stage, choose: fn(&Stage)) -> Result<(), &'static str> {
    let machine = stage.machine("store", std::future::pending::<io::Result<()>>);
    choose(&stage);
    let create = async { blocking(|| disk::open(Path::new("/file"))?.sync()).await };
    stage.world().spawn_on(machine, create).await.unwrap().unwrap();
    stage.power_loss("store");
    if stage.world().disk_files(machine, |_| true).is_empty() { Err("the file is gone") } else { Ok(()) }
}

#[test]
fn a_stage_chooses_the_model_of_all_machines_or_of_one() {
    let holds =
        |choose: fn(&Stage)| seedstorm::sweep(0..20, move |stage| keeps_its_file(stage, choose)).held();
    assert!(holds(|_| ()));
    assert!(!holds(|stage| stage.set_disk_model(DiskModel::Posix)));
    assert!(!holds(|stage| stage.set_disk_model_of("store", DiskModel::Posix)));
    assert!(holds(|stage| {
        stage.machine("other", std::future::pending::<io::Result<()>>);
        stage.set_disk_model_of("other", DiskModel::Posix);
    }));
}
