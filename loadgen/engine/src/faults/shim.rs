//! Faults of disks and clocks: `shim.c` is compiled and preloaded into each node, and steered through a file that the
//! node maps. The file outlives the process, so a fault does not end with a restart. Needs Linux, glibc and `cc`.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

/// What the shim can do, in the order of `shim.c`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Row {
    /// It is hit by each process that loads the library.
    Loaded,
    /// The wall clock is off by its value, in milliseconds.
    Clock,
    /// Writes and syncs take its value longer, and up to its spread more, in milliseconds.
    Slow,
    /// Writes and syncs wait.
    Stall,
    /// Its value is the free bytes.
    Full,
    /// Its value counts down to the write that fails.
    Write,
    /// The same for a sync.
    Sync,
}

/// The four numbers of a row.
#[derive(Clone, Copy)]
enum Field {
    On,
    Value,
    Spread,
    Hits,
}

/// The compiled library, and the control file of each node.
#[derive(Debug)]
pub struct Shim {
    folder: TempDir,
    /// In the order of the nodes.
    pub controls: Vec<Control>,
}

impl Shim {
    /// Compiles it for so many nodes that write their data with `pwrite64`, as those on `rt::disk` do.
    ///
    /// # Errors
    /// If there is no C compiler.
    pub fn build(nodes: usize) -> io::Result<Self> {
        Self::compile(nodes, &std::env::temp_dir(), &[])
    }

    /// The same in a new directory of `parent`, for any call that writes to a file or reads the wall clock.
    ///
    /// # Errors
    /// As [`Shim::build`].
    pub fn for_any_program(nodes: usize, parent: &Path) -> io::Result<Self> {
        Self::compile(nodes, parent, &["-DANY_PROGRAM"])
    }

    fn compile(nodes: usize, parent: &Path, flags: &[&str]) -> io::Result<Self> {
        let folder = tempfile::Builder::new().prefix("loadgen-shim-").tempdir_in(parent)?;
        std::fs::write(folder.path().join("shim.c"), include_str!("shim.c"))?;
        let needs =
            |why: String| io::Error::other(format!("disk and clock faults need Linux and `cc`: {why}"));
        let arguments = ["-shared", "-fPIC", "-O1", "-o", "shim.so", "shim.c", "-ldl"];
        let compiled = Command::new("cc").args(flags).args(arguments).current_dir(folder.path()).output();
        let compiled = compiled.map_err(|error| needs(error.to_string()))?;
        if !compiled.status.success() {
            return Err(needs(String::from_utf8_lossy(&compiled.stderr).into_owned()));
        }
        let controls = (0..nodes).map(|place| Control::new(&folder.path().join(place.to_string())));
        let controls = controls.collect::<io::Result<_>>()?;
        Ok(Self { folder, controls })
    }

    /// Nodes must be able to write to it.
    pub fn directory(&self) -> &Path {
        self.folder.path()
    }

    /// The environment of the node at `place`.
    pub fn environment(&self, place: usize) -> [(&'static str, PathBuf); 2] {
        let folder = self.folder.path();
        [("LD_PRELOAD", folder.join("shim.so")), ("SEEDSTORM_SHIM", folder.join(place.to_string()))]
    }

    /// Ends every fault of a disk.
    pub fn heal(&self) -> io::Result<()> {
        let rows = [Row::Slow, Row::Stall, Row::Full, Row::Write, Row::Sync];
        self.controls.iter().try_for_each(|control| rows.iter().try_for_each(|row| control.disarm(*row)))
    }
}

/// Steers the shim of one node.
#[derive(Debug)]
pub struct Control(File);

impl Control {
    fn new(path: &Path) -> io::Result<Self> {
        std::fs::write(path, [0_u8; 4096])?;
        File::options().read(true).write(true).open(path).map(Self)
    }

    /// Begins a fault of the disk.
    pub fn arm(&self, row: Row, value: u64, spread: u64) -> io::Result<()> {
        if self.get(row, Field::On)? != 0 {
            return Err(io::Error::other("it overlaps another fault of its kind on the same node"));
        }
        // `On` comes last: the node reads meanwhile.
        for (field, number) in
            [(Field::Value, value), (Field::Spread, spread), (Field::Hits, 0), (Field::On, 1)]
        {
            self.set(row, field, i64::try_from(number).map_err(io::Error::other)?)?;
        }
        Ok(())
    }

    /// Ends it.
    pub fn disarm(&self, row: Row) -> io::Result<()> {
        self.set(row, Field::On, 0)
    }

    /// Moves the wall clock. Shifts add up.
    pub fn shift_clock(&self, ms: i64) -> io::Result<()> {
        self.set(Row::Clock, Field::Value, self.get(Row::Clock, Field::Value)?.saturating_add(ms))
    }

    /// True if a call of the node has run into it.
    pub fn was_hit(&self, row: Row) -> io::Result<bool> {
        Ok(self.get(row, Field::Hits)? > 0)
    }

    fn get(&self, row: Row, field: Field) -> io::Result<i64> {
        let mut bytes = [0; 8];
        self.0.read_exact_at(&mut bytes, offset(row, field))?;
        Ok(i64::from_ne_bytes(bytes))
    }

    fn set(&self, row: Row, field: Field, number: i64) -> io::Result<()> {
        self.0.write_all_at(&number.to_ne_bytes(), offset(row, field))
    }
}

fn offset(row: Row, field: Field) -> u64 {
    8 * (4 * row as u64 + field as u64)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_process_meets_what_is_armed_and_nothing_else() {
        let shim = Shim::build(1).expect("a C compiler");
        let control = &shim.controls[0];
        let run = |program: &str, argument: &str| {
            let mut command = Command::new(program);
            command.arg(argument).envs(shim.environment(0)).current_dir(shim.folder.path());
            command.output().expect("coreutils")
        };
        control.arm(Row::Sync, 2, 0).unwrap();
        assert!(control.arm(Row::Sync, 1, 0).is_err(), "it is armed already");
        assert_eq!([(); 3].map(|()| run("sync", "shim.c").status.success()), [true, false, true]);
        assert!(control.was_hit(Row::Sync).unwrap() && !control.was_hit(Row::Write).unwrap());
        let now = || String::from_utf8(run("date", "+%s").stdout).unwrap().trim().parse::<i64>().unwrap();
        let before = now();
        control.shift_clock(-86_400_000).unwrap();
        assert!((80_000..=86_400).contains(&(before - now())));
    }
}
