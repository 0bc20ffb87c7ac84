//! A machine that numbers entries on its disk, and must never give a number twice.

use seedstorm::Stage;
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

#[derive(Clone, Copy, PartialEq)]
pub enum Writes {
    Synced,
    Unsynced,
}

/// The numbers that were acknowledged.
type Receipts = Arc<Mutex<Vec<u64>>>;

pub async fn scenario(stage: Stage, writes: Writes) -> Result<(), String> {
    let receipts = Receipts::default();
    let given = receipts.clone();
    stage.machine("ledger", move || serve(writes, given.clone()));
    stage.inject_faults(Duration::from_secs(5)).await;
    rt::time::sleep(Duration::from_secs(1)).await;
    let receipts = receipts.lock().unwrap_or_else(PoisonError::into_inner);
    match receipts.windows(2).find(|pair| pair[1] <= pair[0]) {
        Some(pair) => Err(format!("entry {} came after entry {}", pair[1], pair[0])),
        None => Ok(()),
    }
}

async fn serve(writes: Writes, receipts: Receipts) -> io::Result<()> {
    loop {
        let number = rt::task::blocking(move || append(writes)).await?;
        tracing::info!(number, "acknowledged");
        receipts.lock().unwrap_or_else(PoisonError::into_inner).push(number);
        rt::time::sleep(Duration::from_millis(200)).await;
    }
}

fn append(writes: Writes) -> io::Result<u64> {
    let directory = Path::new("/data");
    rt::disk::create_durable_dir(directory)?;
    let file = rt::disk::open(&directory.join("count"))?;
    rt::disk::sync_dir(directory)?;
    let mut bytes = [0; 8];
    if file.size_bytes()? == 8 {
        file.read_at(0, &mut bytes)?;
    }
    let number = u64::from_be_bytes(bytes) + 1;
    file.write_at(0, &number.to_be_bytes())?;
    if writes == Writes::Synced {
        file.sync()?;
    }
    Ok(number)
}
