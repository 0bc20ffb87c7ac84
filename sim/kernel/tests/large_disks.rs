//! A disk whose files lie in a file of the host costs by what a run touches.

#![cfg(feature = "sim")]
#![allow(clippy::disallowed_methods, reason = "the store is a real file")]

use kernel::disk::{DiskFault, OpenFile, Snapshot, Store};
use kernel::machine::MachineId;
use kernel::{Options, Simulation, SimulationError, World};
use rustix::fs::{MemfdFlags, fstat, memfd_create};
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;

const BLOCK: u64 = 64 << 10;
const LARGE: u64 = 40 << 20;

fn host_file() -> File {
    memfd_create("store", MemfdFlags::CLOEXEC).unwrap().into()
}

fn add_machine(world: &World) -> MachineId {
    world.add_machine("one", [10, 0, 0, 1].into(), std::future::pending::<()>)
}

async fn open(world: &World, machine: MachineId) -> OpenFile {
    let open = async { kernel::current().unwrap().disk()?.open(Path::new("/file"), true) };
    world.spawn_on(machine, open).await.unwrap().unwrap()
}

fn byte_at(file: &OpenFile, offset: u64) -> u8 {
    let mut byte = [0];
    file.read_at(offset, &mut byte).unwrap();
    byte[0]
}

/// A disk with a file of `a`, which was never synced, and how much of it went to the host while it was written.
fn written() -> (Snapshot, u64) {
    let scratch = host_file();
    let store = Store::new(scratch.try_clone().unwrap(), None);
    let disk = Simulation::run(0, Options::default(), |world| async move {
        world.spill_disks_to(store);
        let machine = add_machine(&world);
        let file = open(&world, machine).await;
        (0..LARGE / 1000).for_each(|_| assert_eq!(file.write(&[b'a'; 1000]).unwrap(), 1000));
        file.write(&[b'a'; LARGE as usize % 1000]).unwrap();
        world.snapshot_disk(machine)
    });
    (disk.unwrap(), scratch.metadata().unwrap().len())
}

/// The same in a file of the host, from which a test can take what must not be read.
fn stored() -> (Snapshot, File) {
    let (file, mut end) = (host_file(), 0);
    let index = written().0.store(|bytes| {
        let at = end;
        end += bytes.len() as u64;
        file.write_all_at(bytes, at).map(|()| at)
    });
    (Snapshot::open(&index.unwrap(), &Store::new(file.try_clone().unwrap(), None)).unwrap(), file)
}

fn run_on(
    disk: Snapshot,
    life: impl AsyncFnOnce(Arc<World>, MachineId, OpenFile) + Send + 'static,
) -> Result<(), SimulationError> {
    Simulation::run(0, Options::default(), |world| async move {
        let machine = add_machine(&world);
        world.restore_disk(machine, &disk);
        let file = open(&world, machine).await;
        life(world, machine, file).await;
    })
}

#[test]
fn what_is_written_leaves_memory_and_stays_readable() {
    let (disk, spilled) = written();
    assert!((32 << 20..LARGE).contains(&spilled), "{spilled}");
    let whole = async |_, _, file: OpenFile| {
        let mut bytes = vec![0; LARGE as usize + 1];
        assert_eq!(file.pread(0, &mut bytes).unwrap() as u64, LARGE);
        assert!(bytes[..LARGE as usize].iter().all(|byte| *byte == b'a'));
    };
    run_on(disk, whole).unwrap();
}

#[test]
fn writes_syncs_power_losses_and_copies_read_no_other_block() {
    let (disk, host) = stored();
    host.set_len(BLOCK).unwrap();
    let life = async |world: Arc<World>, machine, file: OpenFile| {
        file.write_at(1, b"b").and_then(|()| file.sync_all()).unwrap();
        file.write_at(2, b"c").unwrap();
        world.power_loss(machine);
        world.restore_disk(machine, &world.snapshot_disk(machine));
        world.start(machine);
        let file = open(&world, machine).await;
        assert_eq!([0, 1].map(|at| byte_at(&file, at)), *b"ab");
        assert_eq!(file.stat().unwrap().blocks, LARGE / 512);
    };
    run_on(disk, life).unwrap();
}

#[test]
fn the_sectors_that_damage_may_hit_are_counted_without_reading_the_disk() {
    let (disk, host) = stored();
    host.set_len(BLOCK).unwrap();
    let life = async |world: Arc<World>, machine, file: OpenFile| {
        // All of the file is old now, and its first block is the newest.
        for at in [0, 512, 1024] {
            file.write_at(at, b"b").and_then(|()| file.sync()).unwrap();
        }
        world.injure_disk(machine, DiskFault::LatentSectorError { sectors: 0 });
        assert_eq!(byte_at(&file, 0), b'b');
    };
    run_on(disk, life).unwrap();
}

#[test]
fn a_run_that_reads_a_damaged_block_has_no_verdict() {
    let (disk, host) = stored();
    host.write_all_at(b"x", 3 * BLOCK + 9).unwrap();
    let read = |offset| run_on(disk.clone(), async move |_, _, file: OpenFile| _ = byte_at(&file, offset));
    read(2 * BLOCK).unwrap();
    assert!(matches!(read(3 * BLOCK), Err(SimulationError::Panicked(panic)) if panic.is_abandoned()));
    assert!(disk.store(|_| Ok(0)).is_err(), "the damage would get a checksum of its own");
}

#[test]
fn a_mapping_holds_and_compares_only_the_blocks_that_were_asked_for() {
    let (disk, host) = stored();
    host.set_len(3 * BLOCK).unwrap();
    let life = async |world: Arc<World>, machine, file: OpenFile| {
        let mapping = file.map_lazily(true).unwrap();
        mapping.fill(BLOCK..BLOCK + 1);
        kernel::outside(|| {
            rustix::io::pwrite(&mapping, b"b", BLOCK + 1).unwrap();
            // A host may give it one huge page.
            assert!(fstat(&mapping).unwrap().st_blocks * 512 <= 2 << 20);
        });
        file.write_at(2 * BLOCK, b"c").and_then(|()| file.sync()).unwrap();
        let seen =
            |file: &OpenFile| [0, BLOCK, BLOCK + 1, 2 * BLOCK, 2 * BLOCK + 1].map(|at| byte_at(file, at));
        assert_eq!(seen(&file), *b"aabca");
        world.power_loss(machine);
        world.start(machine);
        assert_eq!(seen(&open(&world, machine).await), *b"aabca");
    };
    run_on(disk, life).unwrap();
}
