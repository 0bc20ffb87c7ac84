//! What to run, and on what kind of machine.

use crate::isolation::Isolation;
use crate::tasks::Hardware;
use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// A program with its arguments, in the manner of `std::process::Command`.
///
/// It inherits nothing from the harness: its environment is `PATH`, `HOME` and `LANG`, it runs as user 1000 in `/data`,
/// and its standard input is empty. It sees the host's files, and whatever it changes goes to the machine's simulated
/// disk.
#[derive(Clone, PartialEq, Eq)]
#[must_use]
pub struct Command {
    pub(super) program: PathBuf,
    pub(super) arguments: Vec<OsString>,
    pub(super) environment: BTreeMap<OsString, OsString>,
    pub(super) directory: PathBuf,
    pub(super) owner: [u32; 2],
    pub(super) input: Option<Arc<[u8]>>,
    pub(super) inherits_streams: bool,
    pub(super) stop_signal: i32,
    pub(super) is_quiet: bool,
    pub(super) is_spared: bool,
    pub(super) installed_s: BTreeMap<PathBuf, u64>,
    pub(super) secrets: Vec<String>,
    pub(super) files: BTreeMap<PathBuf, Arc<[u8]>>,
    /// A path of the host, and where it appears if not at the same place.
    pub(super) shares: Vec<(PathBuf, Option<PathBuf>)>,
    /// The places of those shares that hide what an image has there.
    pub(super) mounts: Vec<PathBuf>,
    pub(super) unlisted: Vec<PathBuf>,
    pub(super) root: Option<PathBuf>,
    pub(super) container: Option<Container>,
    pub(super) isolation: Isolation,
    pub(super) is_main: bool,
    pub(super) is_afresh: bool,
    pub(super) setup: Vec<Command>,
    pub(super) hardware: Hardware,
}

/// See [`Command::container`].
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Container {
    pub(super) groups: Vec<u32>,
    pub(super) volumes: Vec<PathBuf>,
}

/// Without arguments and environment, which may hold secrets.
impl std::fmt::Debug for Command {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Command").field("program", &self.program).finish_non_exhaustive()
    }
}

/// The program.
impl Command {
    /// A name without a slash is looked for in the `PATH` that [`Command::env`] sets, or else in the harness's. A
    /// relative path starts from the harness's working directory.
    pub fn new(program: impl AsRef<Path>) -> Self {
        let compute_limit = Duration::from_secs(20);
        Command {
            program: program.as_ref().into(),
            arguments: Vec::new(),
            environment: BTreeMap::new(),
            directory: "/data".into(),
            owner: [1000; 2],
            input: None,
            inherits_streams: false,
            stop_signal: libc::SIGTERM,
            is_quiet: false,
            is_spared: false,
            installed_s: BTreeMap::new(),
            secrets: Vec::new(),
            files: BTreeMap::new(),
            shares: Vec::new(),
            mounts: Vec::new(),
            unlisted: Vec::new(),
            root: None,
            container: None,
            isolation: Isolation::default(),
            is_main: false,
            is_afresh: false,
            setup: Vec::new(),
            hardware: Hardware {
                cores: 2,
                memory_bytes: 4 << 30,
                most_tasks: 1024,
                open_files: [16_384, 65_536],
                compute_limit,
                patches_code: true,
            },
        }
    }

    /// Adds an argument.
    pub fn arg(self, argument: impl AsRef<OsStr>) -> Self {
        self.args([argument])
    }

    /// Adds arguments.
    pub fn args(mut self, arguments: impl IntoIterator<Item: AsRef<OsStr>>) -> Self {
        self.arguments.extend(arguments.into_iter().map(|argument| argument.as_ref().into()));
        self
    }

    /// Sets a variable of its environment.
    pub fn env(mut self, name: impl AsRef<OsStr>, value: impl AsRef<OsStr>) -> Self {
        self.environment.insert(name.as_ref().into(), value.as_ref().into());
        self
    }

    /// Its working directory on the machine.
    pub fn current_dir(self, directory: impl AsRef<Path>) -> Self {
        Command { directory: directory.as_ref().into(), ..self }
    }

    /// Its user and group. 0 is root, of the simulated machine only.
    pub fn user(self, uid: u32, gid: u32) -> Self {
        Command { owner: [uid, gid], ..self }
    }

    /// What it reads from standard input.
    pub fn stdin(self, bytes: impl AsRef<[u8]>) -> Self {
        Command { input: Some(bytes.as_ref().into()), ..self }
    }

    /// Connects its three standard streams to the harness's own, in place of the log.
    pub fn inherit_streams(self) -> Self {
        Command { inherits_streams: true, ..self }
    }

    /// The signal that asks it to end, in place of `SIGTERM`: PostgreSQL takes that to mean "when all clients have
    /// left".
    pub fn stop_signal(self, signal: i32) -> Self {
        Command { stop_signal: signal, ..self }
    }

    /// Keeps what it prints out of the log, as suits a probe that runs again and again.
    pub fn quiet(self) -> Self {
        Command { is_quiet: true, ..self }
    }

    /// It only looks at its machine. No fault aims at it or at its children, and those of the disk, of name lookups and
    /// of single threads pass them by. They still share the machine's life, clock and links.
    #[doc(hidden)]
    pub fn spared(self) -> Self {
        Command { is_spared: true, ..self }
    }

    /// It is what its machine is there for. A container begins and ends with it.
    #[doc(hidden)]
    pub fn main(self) -> Self {
        Command { is_main: true, ..self }
    }

    /// Its [start](crate::starts) is neither kept nor reused.
    #[doc(hidden)]
    pub fn afresh(self) -> Self {
        Command { is_afresh: true, ..self }
    }

    /// The machine has got its files at and below this path at this time, in seconds since 1970.
    #[doc(hidden)]
    pub fn installed_at(mut self, on_machine: impl AsRef<Path>, wall_s: u64) -> Self {
        self.installed_s.insert(on_machine.as_ref().into(), wall_s);
        self
    }

    /// A text that the log shows as `***` wherever the program prints it. A short word or a number is left
    /// inside a longer one.
    pub fn secret(mut self, text: impl Into<String>) -> Self {
        self.secrets.extend(Some(text.into()).filter(|text| !text.is_empty()));
        self
    }

    /// Puts a file on the machine, such as a configuration. A relative path starts from `/data`. The file is private to
    /// its owner, and executable if it begins with `#!`.
    pub fn file(mut self, path: impl AsRef<Path>, contents: impl AsRef<[u8]>) -> Self {
        self.files.insert(Path::new("/data").join(path), contents.as_ref().into());
        self
    }

    /// Shows a file or directory of the host that a machine does not see by itself, such as one in `/tmp`, at the same
    /// path. Changes to it stay on the machine.
    pub fn share(mut self, path: impl AsRef<Path>) -> Self {
        self.shares.push((path.as_ref().into(), None));
        self
    }

    /// The same at another path of the machine.
    pub fn share_as(mut self, path: impl AsRef<Path>, on_machine: impl AsRef<Path>) -> Self {
        self.shares.push((path.as_ref().into(), Some(Path::new("/data").join(on_machine))));
        self
    }

    /// As [`Command::share_as`], and hides what an image has at that path, as a bind mount does.
    pub fn mount(mut self, path: impl AsRef<Path>, on_machine: impl AsRef<Path>) -> Self {
        self.mounts.push(Path::new("/data").join(&on_machine));
        self.share_as(path, on_machine)
    }

    /// Leaves what the host has at this canonical path of the machine out of the lists of directories, so that it
    /// changes a run only if a program asks for it by name.
    pub fn unlisted(mut self, on_machine: impl AsRef<Path>) -> Self {
        self.unlisted.push(on_machine.as_ref().into());
        self
    }
}

/// The machine. The first program that starts on it decides, until it is restarted.
impl Command {
    /// A directory or an image archive (OCI, or from `docker save`) in place of the host's files.
    pub fn root(self, path: impl AsRef<Path>) -> Self {
        Command { root: Some(path.as_ref().into()), ..self }
    }

    /// Treats the image of [`Command::root`] as a container engine does. Its files keep their owners and modes, where
    /// they would all belong to the program's user. The working directory and the `volumes` exist even if the image
    /// lacks them, and the user is in these further `groups`.
    pub fn container(self, groups: &[u32], volumes: &[PathBuf]) -> Self {
        Command { container: Some(Container { groups: groups.into(), volumes: volumes.into() }), ..self }
    }

    /// Its first process, its names and its mounts.
    #[doc(hidden)]
    pub fn isolated(self, isolation: Isolation) -> Self {
        Command { isolation, ..self }
    }

    /// Adds a command that prepares an empty disk, such as `initdb`. It runs without faults and without other machines,
    /// and each seed starts from a copy of the disk that it has left. That disk is kept in the user's cache for as long
    /// as nothing changes that the command depends on; `SEEDSTORM_CACHE` names another directory, or is `off`.
    pub fn setup(mut self, command: impl Into<Command>) -> Self {
        self.setup.push(command.into());
        self
    }

    /// How many processors programs are told of, from 1 to 64. The default is 2.
    pub fn cores(mut self, cores: u32) -> Self {
        self.hardware.cores = cores.clamp(1, 64);
        self
    }

    /// Its memory; 4096 MiB by default. If its processes fill more, the run ends as a harness fault.
    pub fn memory_mib(mut self, mib: u32) -> Self {
        self.hardware.memory_bytes = u64::from(mib) << 20;
        self
    }

    /// How many processes and threads it can have; 1024 by default. Beyond that, `fork` fails with `EAGAIN`.
    pub fn max_processes(mut self, count: usize) -> Self {
        self.hardware.most_tasks = count.max(1);
        self
    }

    /// How many descriptors a process can have, up to 1,048,576. By default it starts with 16,384, and may raise that
    /// to 65,536.
    pub fn max_open_files(mut self, count: u32) -> Self {
        self.hardware.open_files = [count.clamp(3, 1 << 20).into(); 2];
        self
    }

    /// How much real CPU time a thread may use between two system calls; 20 s by default.
    pub fn compute_limit(mut self, limit: Duration) -> Self {
        self.hardware.compute_limit = limit;
        self
    }

    /// Leaves `cpuid` and `rdrand` in programs' code as they are, for a program that checksums its own code in memory.
    /// It then sees the host's processor, and repeats only if it does not use `rdrand`.
    pub fn host_processor(mut self) -> Self {
        self.hardware.patches_code = false;
        self
    }
}

/// Takes its program, its arguments, the variables that it sets, and its working directory.
impl From<&std::process::Command> for Command {
    fn from(command: &std::process::Command) -> Self {
        let set = command.get_envs().filter_map(|(name, value)| Some((name, value?)));
        let own = Command::new(command.get_program()).args(command.get_args());
        let own = set.fold(own, |own, (name, value)| own.env(name, value));
        command.get_current_dir().into_iter().fold(own, Command::current_dir)
    }
}

impl From<&mut std::process::Command> for Command {
    fn from(command: &mut std::process::Command) -> Self {
        Command::from(&*command)
    }
}

impl From<std::process::Command> for Command {
    fn from(command: std::process::Command) -> Self {
        Command::from(&command)
    }
}
