//! One binary on the host's kernel and in the simulation: every call must give the same result and error number.

use super::{built, output, sh};
use seedstorm::guest::Command;
use std::collections::BTreeSet;
use std::fs;

/// Runs an area of a guest that includes `show.h` on the host, and in a simulation with each of `seeds` seeds.
pub(super) fn is_as_on_linux(guest: &'static str, area: &str, seeds: u64) {
    let directory = tempfile::tempdir().unwrap();
    fs::create_dir_all(directory.path().join("given/sub")).unwrap();
    for name in ["given/a", "given/b", "given/sub/c"] {
        fs::write(directory.path().join(name), name).unwrap();
    }
    let mut real = std::process::Command::new(built(guest));
    real.arg(area).current_dir(&directory);
    // First, so that a change which reached the host would spoil the real run.
    let simulated: Vec<_> =
        (0..seeds).map(|seed| output(seed, Command::from(&real).share(&directory))).collect();
    let real = real.output().unwrap();
    let expected = String::from_utf8(real.stdout).unwrap();
    assert!(real.status.success() && expected.lines().count() > 5, "{}: {expected}", real.status);
    for (seed, simulated) in simulated.iter().enumerate() {
        let text = simulated.text();
        let differences: Vec<_> =
            expected.lines().zip(text.lines()).filter(|(one, other)| one != other).collect();
        assert!(
            text == expected.trim_end(),
            "seed {seed} {}; Linux, then ours: {differences:#?}",
            simulated.exit
        );
    }
}

/// MariaDB stops syncing its log if that seems to lie on the device of `/dev/shm`.
#[test]
fn each_file_system_is_a_device_of_its_own() {
    let script = "mkfifo fifo /dev/shm/fifo; touch file /dev/shm/file
        for path in file fifo /dev/shm/file /dev/shm/fifo; do stat -c %d $path - <>$path; done
        for path in /dev/shm /proc/uptime /sys /dev/null; do stat -c %d $path - <$path; done
        : | stat -c %d -";
    let text = output(1, sh(script)).text();
    let devices: Vec<_> = text.lines().collect();
    assert_eq!(
        devices.chunk_by(|a, b| a == b).map(<[_]>::len).collect::<Vec<_>>(),
        [4, 6, 2, 2, 2, 1],
        "{text}"
    );
    assert_eq!(BTreeSet::from_iter(devices).len(), 6, "{text}");
}

macro_rules! areas {
    ($($area:ident),+) => {
        $(#[test]
        fn $area() {
            is_as_on_linux("linux", stringify!($area), 12);
        })+
    };
}

areas!(files, polling, signals, processes, memory, threads, sockets);
