//! What the differential test cannot ask of a real disk: space, errors of names, clocks, the death of a process.

use crate::stage::{SECOND, idle, run, simulate, work};
use libc::{EFBIG, EIO, ENOSPC, O_CREAT, O_RDWR};
use rt::disk;
use rt::sim::Options;
use rt::sim::clock::ClockFault;
use rt::sim::disk::{At, Disk, DiskFault, LockKind, LockOwner, OpenFile};
use std::collections::BTreeSet;
use std::io::Result;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

const SECTOR: u64 = 512;

fn kernel() -> Disk {
    rt::sim::current().unwrap().disk().unwrap()
}

fn create(path: &str) -> Result<OpenFile> {
    kernel().open_at(At::root(path), O_RDWR | O_CREAT, 0o644)
}

fn free() -> Result<u64> {
    Ok(disk::space(Path::new("/"))?.free_bytes)
}

fn errno<T>(result: Result<T>) -> Option<i32> {
    result.err()?.raw_os_error()
}

/// A removed file of eight sectors that is still open.
fn orphan() -> Result<OpenFile> {
    let file = create("/file")?;
    file.write_at(0, &[1; 8 * SECTOR as usize])?;
    disk::remove(Path::new("/file")).map(|()| file)
}

#[test]
fn space_is_free_with_the_last_name_and_the_last_close() {
    simulate(|world| async move {
        let machine = idle(&world, 1);
        world.injure_disk(machine, DiskFault::Full { free_bytes: 10 * SECTOR });
        work(&world, machine, || {
            let file = orphan()?;
            let duplicate = file.clone();
            drop(file);
            assert_eq!(free()?, 2 * SECTOR);
            drop(duplicate);
            assert_eq!(free()?, 10 * SECTOR);
            create("/one")?.write_at(0, b"x")?;
            kernel().link_at(At::root("/one"), At::root("/two"))?;
            disk::remove(Path::new("/one"))?;
            assert_eq!(free()?, 9 * SECTOR);
            create("/empty")?;
            disk::rename(Path::new("/empty"), Path::new("/two"))?;
            assert_eq!(free()?, 10 * SECTOR);
            Ok(())
        })
        .await;
    });
}

#[test]
fn the_death_of_a_process_closes_its_files() {
    simulate(|world| async move {
        let machine = idle(&world, 1);
        world.injure_disk(machine, DiskFault::Full { free_bytes: 10 * SECTOR });
        let held = work(&world, machine, orphan).await;
        world.crash(machine);
        world.start(machine);
        assert_eq!(work(&world, machine, free).await, 10 * SECTOR);
        drop(held);
        assert_eq!(work(&world, machine, free).await, 10 * SECTOR, "it is not freed twice");
    });
}

#[test]
fn a_process_that_is_killed_alone_frees_its_space_and_its_locks() {
    fn locked() -> Result<OpenFile> {
        let file = create("/lock")?;
        file.lock_range(LockOwner::Description, Some(LockKind::Exclusive), 0..1).map(|()| file)
    }
    simulate(|world| async move {
        let machine = idle(&world, 1);
        world.injure_disk(machine, DiskFault::Full { free_bytes: 10 * SECTOR });
        let (process, _) = world.spawn_process(machine, async {
            let _held = (orphan().unwrap(), locked().unwrap());
            std::future::pending::<()>().await;
        });
        let look = || Ok((free()?, errno(locked())));
        rt::time::sleep(SECOND).await;
        assert_eq!(work(&world, machine, look).await, (2 * SECTOR, Some(libc::EAGAIN)));
        world.kill_process(process);
        rt::time::sleep(SECOND).await;
        assert_eq!(work(&world, machine, look).await, (10 * SECTOR, None));
    });
}

/// Operations on a disk with `/file` and `/directory`; the first five make a new name.
const CHANGES: [fn() -> Result<()>; 10] = [
    || create("/new").map(drop),
    || kernel().mkdir_at(At::root("/new"), 0o755),
    || kernel().symlink_at(Path::new("file"), At::root("/new")),
    || kernel().link_at(At::root("/file"), At::root("/new")),
    || disk::rename(Path::new("/file"), Path::new("/new")),
    || disk::remove(Path::new("/file")),
    || kernel().rmdir_at(At::root("/directory")),
    || kernel().chmod_at(At::root("/file"), 0o600),
    || kernel().truncate_at(At::root("/file"), 10_000),
    || create("/file")?.allocate(libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE, 0, 1),
];

#[test]
fn every_change_can_fail_and_a_new_name_needs_room() {
    for (number, change) in CHANGES.into_iter().enumerate() {
        let full = (DiskFault::Full { free_bytes: 0 }, (number < 5).then_some(ENOSPC));
        for (fault, expected) in [(DiskFault::WriteError { after: 1 }, Some(EIO)), full] {
            run(0, Options::default(), move |world| async move {
                let machine = idle(&world, 1);
                work(&world, machine, || create("/file").and(disk::create_dir_all(Path::new("/directory"))))
                    .await;
                let look =
                    || Ok((kernel().open_at(At::root("/"), 0, 0)?.entries()?, create("/file")?.stat()?));
                let before = work(&world, machine, look).await;
                let injection = world.injure_disk(machine, fault);
                assert_eq!(work(&world, machine, move || Ok(errno(change()))).await, expected, "{number}");
                assert_eq!(world.mend(injection), u64::from(expected.is_some()));
                if expected.is_some() {
                    assert_eq!(work(&world, machine, look).await, before, "{number} had an effect");
                    work(&world, machine, change).await;
                }
            });
        }
    }
}

#[test]
fn directories_and_links_can_fail_to_be_read() {
    simulate(|world| async move {
        let machine = idle(&world, 1);
        work(&world, machine, || kernel().symlink_at(Path::new("target"), At::root("/link"))).await;
        let reads: [fn() -> Option<i32>; 2] =
            [|| errno(disk::list(Path::new("/"))), || errno(kernel().read_link_at(At::root("/link")))];
        for read in reads {
            world.injure_disk(machine, DiskFault::ReadError { after: 1 });
            assert_eq!(work(&world, machine, move || Ok([read(), read()])).await, [Some(EIO), None]);
        }
    });
}

#[test]
fn allocated_space_can_be_written_on_a_full_disk() {
    simulate(|world| async move {
        let machine = idle(&world, 1);
        world.injure_disk(machine, DiskFault::Full { free_bytes: 4 * SECTOR });
        let file = work(&world, machine, || {
            let file = create("/file")?;
            file.allocate(0, 0, 2 * SECTOR)?;
            assert_eq!(errno(file.allocate(libc::FALLOC_FL_KEEP_SIZE, 0, 5 * SECTOR)), Some(ENOSPC));
            assert_eq!((file.size_bytes()?, free()?), (2 * SECTOR, 0));
            assert_eq!(file.write(&[1; 5 * SECTOR as usize])?, 4 * SECTOR as usize);
            assert_eq!(errno(file.write(b"x")), Some(ENOSPC));
            assert_eq!(errno(file.set_len(1 << 37)), Some(EFBIG));
            Ok(file)
        })
        .await;
        world.injure_disk(machine, DiskFault::SyncError { after: 1 });
        work(&world, machine, move || {
            assert_eq!(errno(file.sync()), Some(ENOSPC));
            file.allocate(libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE, 1, 2 * SECTOR)?;
            assert_eq!(free()?, SECTOR);
            Ok(())
        })
        .await;
    });
}

#[test]
fn times_come_from_the_wall_clock_of_the_machine() {
    simulate(|world| async move {
        let machine = idle(&world, 1);
        let created = work(&world, machine, || create("/file")?.stat()).await.created;
        rt::time::sleep(SECOND).await;
        world.disturb_clock(machine, ClockFault::Offset { ms: -3_600_000 });
        let (stat, now) = work(&world, machine, || {
            let file = create("/file")?;
            file.write(b"x")?;
            Ok((file.stat()?, UNIX_EPOCH + Duration::from_millis(rt::time::wall_ms())))
        })
        .await;
        assert_eq!((stat.created, stat.modified, stat.changed), (created, now, now));
        assert!(now + 3000 * SECOND < created);
    });
}

#[test]
fn the_seed_decides_the_order_of_a_listing() {
    let order = |seed| {
        run(seed, Options::default(), |world| async move {
            work(&world, idle(&world, 1), || {
                ["a", "b", "c"].into_iter().try_for_each(|name| create(name).map(drop))?;
                let entries = kernel().open_at(At::root("/"), 0, 0)?.entries()?;
                Ok(entries.into_iter().map(|entry| entry.name).collect::<Vec<_>>())
            })
            .await
        })
    };
    assert_eq!(order(1), order(1));
    assert_eq!((0..60).map(order).collect::<BTreeSet<_>>().len(), 6);
}

#[test]
fn a_copied_disk_has_the_links_and_modes_of_the_original() {
    simulate(|world| async move {
        let (one, other) = (idle(&world, 1), idle(&world, 2));
        work(&world, one, || {
            kernel().mkdir_at(At::root("/private"), 0o700)?;
            create("/private/file")?.write(b"shared")?;
            kernel().link_at(At::root("/private/file"), At::root("/hard"))?;
            kernel().symlink_at(Path::new("private/../hard"), At::root("/soft"))
        })
        .await;
        world.crash(other);
        world.copy_disk(one, other);
        world.power_loss(other);
        world.start(other);
        work(&world, other, || {
            assert_eq!(disk::read(Path::new("/soft"))?, b"shared");
            assert_eq!(kernel().stat_at(At::root("/hard"))?.links, 2);
            assert_eq!(kernel().stat_at(At::root("/private"))?.permissions, 0o700);
            Ok(())
        })
        .await;
    });
}
