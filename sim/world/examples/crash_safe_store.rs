//! A B-tree from crates.io, redb, on a simulated disk: is what it says is committed still there after the power went?
//!
//! redb asks for six operations on a file, which are those of `rt::disk`. In a simulation the power goes at any disk
//! operation (`power_loss_at_write`), unsynced writes are lost or torn, and the process starts again on what is left.
//! The bug: a backend that says "synced" and does nothing.
//!
//!     cargo run --release -p seedstorm --features sim --example crash_safe_store

use redb::{Database, ReadableTable, StorageBackend, TableDefinition};
use rt::disk::{self, File};
use rt::task::blocking;
use rt::time::{Instant, sleep};
use seedstorm::{Stage, Verdict};
use std::io;
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

const NUMBERS: TableDefinition<'_, u64, u64> = TableDefinition::new("numbers");

/// What a sync does.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Sync {
    Done,
    Forgotten,
}

#[derive(Debug)]
struct Backend(File, Sync);

impl StorageBackend for Backend {
    fn len(&self) -> io::Result<u64> {
        self.0.size_bytes()
    }
    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.0.read_at(offset, out)
    }
    fn set_len(&self, len: u64) -> io::Result<()> {
        self.0.set_len(len)
    }
    fn sync_data(&self) -> io::Result<()> {
        if self.1 == Sync::Done { self.0.sync() } else { Ok(()) }
    }
    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.0.write_at(offset, data)
    }
}

fn open(sync: Sync) -> Result<Database, redb::Error> {
    disk::create_durable_dir(Path::new("/data"))?;
    let file = disk::open(Path::new("/data/numbers.redb"))?;
    disk::sync_dir(Path::new("/data"))?;
    Ok(Database::builder().set_cache_size(1 << 20).create_with_backend(Backend(file, sync))?)
}

fn commit(database: &Database, number: u64) -> Result<(), redb::Error> {
    let transaction = database.begin_write()?;
    transaction.open_table(NUMBERS)?.insert(number, number * number)?;
    Ok(transaction.commit()?)
}

/// How many numbers there are, from 1 on without a gap.
fn count(database: &Database) -> Result<u64, redb::Error> {
    let transaction = database.begin_write()?;
    let table = transaction.open_table(NUMBERS)?;
    Ok((1..).take_while(|number| table.get(*number).is_ok_and(|found| found.is_some())).count() as u64)
}

/// Commits one number after the other, and tells `acknowledged` of each.
async fn writer(
    acknowledged: Arc<AtomicU64>,
    lost: Arc<Mutex<Vec<String>>>,
    sync: Sync,
) -> Result<(), String> {
    let opened = blocking(move || open(sync).and_then(|database| Ok((count(&database)?, database)))).await;
    let (found, database) = match opened {
        Ok(opened) => opened,
        Err(error) => {
            lost.lock().unwrap().push(format!("it does not open again: {error}"));
            return std::future::pending().await;
        }
    };
    let promised = acknowledged.load(Ordering::Relaxed);
    if found < promised {
        lost.lock().unwrap().push(format!("{promised} commits were acknowledged, and {found} are there"));
    }
    let database = Arc::new(database);
    for number in found + 1.. {
        let database = database.clone();
        blocking(move || commit(&database, number)).await.map_err(|error| error.to_string())?;
        acknowledged.store(number, Ordering::Relaxed);
        sleep(Duration::from_millis(10)).await;
    }
    Ok(())
}

async fn scenario(stage: Stage, sync: Sync) -> Verdict {
    let (acknowledged, lost) = (Arc::<AtomicU64>::default(), Arc::<Mutex<Vec<String>>>::default());
    let told = lost.clone();
    stage.machine("store", move || writer(acknowledged.clone(), told.clone(), sync));
    let stage = stage.with_faults("power_loss, power_loss_at_write, crash".parse().expect("kinds of faults"));
    stage.inject_faults(Duration::from_secs(10)).await;
    sleep(Duration::from_secs(1)).await;
    let lost = lost.lock().unwrap().first().cloned();
    lost.map_or(Ok(()), Err).into()
}

fn main() -> ExitCode {
    ExitCode::from(u8::from(!only_the_bug_is_caught(200)))
}

/// Runs the sound version, and the one with the bug until a seed finds it.
fn only_the_bug_is_caught(seeds: u64) -> bool {
    let sound = seedstorm::sweep(0..seeds, |stage| scenario(stage, Sync::Done));
    println!("as it should be: {sound}\n");
    let began = Instant::now();
    let found = seedstorm::hunt(0..2000, |stage| scenario(stage, Sync::Forgotten));
    println!(
        "with the bug, after {} seeds and {:.2} s: {found}",
        found.runs.len(),
        began.elapsed().as_secs_f64()
    );
    sound.held() && !found.held()
}

/// `.ci/nightly` runs the program itself, with all of its seeds.
#[test]
fn the_bug_is_caught_and_nothing_else() {
    assert!(only_the_bug_is_caught(10));
}
