//! A program that maps a large file sees all of it, and only what it touches takes memory.

#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#![allow(clippy::disallowed_methods, reason = "it looks at its own descriptors")]

use guest::{Command, FrozenGuests};
use kernel::fork::Detour;
use kernel::{Options, Simulation};
use std::io::Write;
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

const PROGRAM: &str = r#"
import ctypes, mmap, os, signal, time
M = 1 << 20
file = os.open("/tmp/file", os.O_RDWR | os.O_CREAT)
for number in range(1, 41): os.write(file, bytes([number]) * M)
os.pwrite(file, b"far", 5 << 30)
both, view = mmap.mmap(file, 0), mmap.mmap(file, 0, prot=mmap.PROT_READ)
assert (both[0], view[39 * M], view[40 * M], view[5 << 30:]) == (1, 40, 0, b"far")
assert view[2 * M - 1:2 * M + 1] == b"\2\3"
both[5 * M] = 99
os.pwrite(file, b"w", 6 * M)
assert (view[5 * M], os.pread(file, 2, 5 * M), view[6 * M:6 * M + 2]) == (99, b"c\6", b"w\7")

# System calls on blocks that were never touched.
out, into = os.pipe()
os.write(into, memoryview(view)[10 * M - 2:10 * M + 2])
os.readv(out, [memoryview(both)[12 * M:12 * M + 4]])
assert os.pread(file, 5, 12 * M) == b"\12\12\13\13\15"
both.madvise(mmap.MADV_REMOVE, 14 * M, 4096)
assert (view[14 * M], view[14 * M + 4096]) == (0, 15)

def in_a_child(act):
    child = os.fork()
    if not child: act(), os._exit(0)
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
assert in_a_child(lambda: both.__setitem__(16 * M, 98)) == 0 and view[16 * M] == 98
start = ctypes.addressof(ctypes.c_char.from_buffer(both))
protect = lambda rights: ctypes.CDLL(None).mprotect(ctypes.c_void_p(start), ctypes.c_size_t(40 * M), rights)
assert protect(mmap.PROT_READ) == 0 and both[17 * M] == 18
assert in_a_child(lambda: ctypes.memset(start + 18 * M, 0, 1)) == -signal.SIGSEGV
assert protect(mmap.PROT_READ | mmap.PROT_WRITE) == 0 and both[19 * M] == 20
both.flush()

time.sleep(100)
assert (both[5 * M], both[19 * M], both[21 * M]) == (99, 20, 22)
both[19 * M] = both[23 * M] = 97
both.resize((5 << 30) + M)
assert (both[19 * M], both[25 * M], both[-1], view[23 * M]) == (97, 26, 0, 97)
# So many scattered blocks that all are closed again.
assert not any(view[at] for at in range(40 * M, (5 << 30) - M, 128 << 10)[:9000])
print("done")
"#;

/// Of the files of simulated disks that are mapped.
fn mapped_bytes() -> u64 {
    let all = std::fs::read_dir("/proc/self/fd").unwrap().flatten().map(|it| it.path());
    let is_mapped =
        |path: &_| std::fs::read_link(path).is_ok_and(|it| it.to_string_lossy().contains("seedstorm-file"));
    all.filter(is_mapped).map(|path| path.metadata().unwrap().blocks() * 512).max().unwrap()
}

#[test]
fn a_large_mapping_gets_its_blocks_when_they_are_touched_also_in_a_branch() {
    let options = Options { wall_limit: Duration::from_secs(3600), ..Options::default() };
    let run = Simulation::run(0, options, |world| async move {
        let machine = world.add_machine("one", [10, 0, 0, 1].into(), std::future::pending::<()>);
        let python = Command::new("/usr/bin/python3").args(["-c", PROGRAM]);
        let running = world.spawn_on(machine, python.output());
        world.spawn_on(machine, Command::new("sleep").arg("50").output()).await.unwrap().unwrap();
        let (side, bytes) = kernel::outside(|| {
            let guests = FrozenGuests::new().unwrap();
            let side = world.freeze().unwrap().detour().unwrap();
            if matches!(side, Detour::Copy(_)) {
                guests.copy_into_fork().unwrap();
            }
            (side, mapped_bytes())
        });
        let output = running.await.unwrap().unwrap();
        let said = [output.stdout, output.stderr].concat();
        match side {
            Detour::Back(told) => ([told, said].map(|it| String::from_utf8(it).unwrap()), bytes),
            Detour::Copy(mut original) => kernel::outside(|| {
                let _ = original.write_all(&said);
                kernel::fork::end_copy()
            }),
        }
    });
    let (said, bytes) = run.unwrap();
    assert_eq!(said, ["done\n"; 2]);
    // A host may give it huge pages.
    assert!(bytes <= 26 << 20, "{bytes}");
}
