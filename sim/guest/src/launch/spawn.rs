//! From a command to the first thread of a process.

use super::streams::Streams;
use super::{Child, Command, Output};
use crate::abi::{Fault, Mount, Stop};
use crate::calls::launch_pid;
use crate::exit::Exit;
use crate::fs::{Base, Content, Image, ImageError, Node, Question, Root, Tree, resolve};
use crate::isolation::{Contents, Volume};
use crate::memory::Space;
use crate::starts::{self, Mode};
use crate::tasks::start::Launch;
use crate::tasks::{Inherited, Process, System, Thread};
use kernel::acts::What;
use libc::AT_FDCWD;
use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::{env, io};

const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// Why a program did not start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SpawnError {
    /// The caller is no task of a simulated machine.
    #[error(
        "programs run on simulated machines: use `stage.program(…)`, or call this inside `stage.client(…)`"
    )]
    NoMachine,
    /// There is no such program.
    #[error("cannot find the program {0:?}: install it, or give its full path")]
    NotFound(PathBuf),
    /// The file is there, but `execve` has refused it.
    #[error("cannot execute {program:?}: {}", match error.raw_os_error() {
        Some(libc::ENOEXEC) => "it is neither an x86-64 Linux program nor a script that begins with #!".to_owned(),
        Some(libc::ENOENT) => "the interpreter or the dynamic loader that it names is missing".to_owned(),
        _ => error.to_string(),
    })]
    NotExecutable {
        /// Its path.
        program: PathBuf,
        /// What `execve` has answered.
        error: io::Error,
    },
    /// A shared path or the working directory cannot be used.
    #[error("cannot use {0:?}: {1}")]
    Path(PathBuf, io::Error),
    /// The machine's root cannot be used.
    #[error("cannot use {0:?} as a machine's root: {1}")]
    Root(PathBuf, ImageError),
    /// A command of [`Command::setup`] has failed: how, and its last lines.
    #[error("the set-up failed: {0}")]
    Setup(String),
    /// The machine has refused: its disk has failed, or it has too many processes.
    #[error("the machine cannot start a program: {0}")]
    Machine(io::Error),
    /// The harness cannot run it.
    #[error("the program {0}")]
    Harness(Fault),
}

/// `on_errno` puts an answer of the simulated kernel into words.
fn explain(on_errno: impl FnOnce(io::Error) -> SpawnError) -> impl FnOnce(Stop) -> SpawnError {
    |stop| match stop {
        Stop::Fault(fault) => SpawnError::Harness(fault),
        Stop::Errno(errno) if errno != libc::EIO => on_errno(io::Error::from_raw_os_error(errno)),
        _ => SpawnError::Machine(io::Error::from_raw_os_error(libc::EIO)),
    }
}

impl Command {
    /// Starts it on the machine of the current task. Its output goes to the log.
    ///
    /// # Errors
    /// [`SpawnError`].
    pub fn spawn(&self) -> Result<Child, SpawnError> {
        kernel::outside(|| self.launch(Streams::logged()))
    }

    /// As [`Command::spawn`], and calls `read` with each write to its standard output, before the program runs on. If
    /// that returns false, its process group is killed there.
    ///
    /// # Errors
    /// [`SpawnError`].
    pub fn spawn_reading(
        &self,
        read: impl FnMut(&[u8]) -> bool + Send + 'static,
    ) -> Result<Child, SpawnError> {
        let streams = Streams::logged();
        streams.printed().reader = Some(Box::new(read));
        kernel::outside(|| self.launch(streams))
    }

    /// Runs it to its end on the machine of the current task, and collects its output as well.
    ///
    /// # Errors
    /// [`SpawnError`].
    pub async fn output(self) -> Result<Output, SpawnError> {
        Ok(kernel::outside(|| self.launch(Streams::collected()))?.output().await)
    }

    fn launch(&self, streams: Streams) -> Result<Child, SpawnError> {
        let (system, refused) = (self.system()?, || explain(SpawnError::Machine));
        let key = if starts::mode() == Mode::Off { 0 } else { self.key_of_its_start() };
        let pid = self.choose_pid(&system, key).map_err(refused())?;
        let space = Space::new(system.next_id(), system.hardware.patches_code).map_err(refused())?;
        let mut inherited = Inherited::first(&system, pid, self.owner);
        inherited.credentials.groups.extend(self.container.iter().flat_map(|it| &it.groups));
        (inherited.is_quiet, inherited.is_spared) = (self.is_quiet, self.is_spared);
        inherited.launch = Launch { key, pid, is_afresh: self.is_afresh };
        let process = Process::new(&system, pid, None, inherited);
        let thread = Thread::new(&process, pid, Rc::new(space), Default::default());
        let loaded = streams.open(&thread, self).map_err(refused()).and_then(|()| self.load(&thread));
        loaded.inspect_err(|_| process.exit(Exit::Code(127)))?;
        self.note_start(&system, &streams);
        thread.start();
        Ok(Child::new(&process, streams, self))
    }

    /// A program knows its number, so a start can be reused only under the same one. Containers repeat theirs anyway.
    fn choose_pid(&self, system: &System, key: u64) -> Result<i32, Stop> {
        let usual = if self.is_main { system.begin_container() } else { system.next_pid() }?;
        let is_free = |pid: &i32| system.process(*pid).is_err() && system.thread(*pid).is_err();
        let Some(pid) = launch_pid(system.machine, key).filter(|pid| *pid != usual && is_free(pid)) else {
            return Ok(usual);
        };
        starts::note_reuse();
        if self.is_main {
            system.last_pid.set(pid);
        }
        Ok(pid)
    }

    fn note_start(&self, system: &System, streams: &Streams) {
        self.secrets.iter().for_each(|secret| crate::masking::note(secret));
        if self.is_quiet || !system.world.is_recording() {
            return;
        }
        let words =
            [self.program.as_os_str()].into_iter().chain(self.arguments.iter().map(OsString::as_os_str));
        let command = Vec::from_iter(words.map(OsStr::to_string_lossy)).join(" ");
        let is_for_output = streams.printed().collected.is_some() || streams.printed().reader.is_some();
        let what = || if is_for_output { What::Runs { command } } else { What::Starts { command } };
        system.world.note_act(system.machine, what);
    }

    /// That of the current machine, which is booted if this is its first program.
    fn system(&self) -> Result<Rc<System>, SpawnError> {
        let world = kernel::current().ok_or(SpawnError::NoMachine)?;
        let machine = world.current_machine().map_err(|_| SpawnError::NoMachine)?;
        if let Some(system) = System::find(machine, world.deaths(machine)) {
            return Ok(system);
        }
        crate::cpu::check_host().map_err(SpawnError::Harness)?;
        let root = self
            .root
            .as_deref()
            .map(|path| open_root(path).map_err(|error| SpawnError::Root(path.into(), error)));
        let mut base = Base {
            keeps_owners: self.container.is_some(),
            guards_reads: self.isolation.init.is_some(),
            ..Base::new(root.unwrap_or(Ok(Root::Host))?)
        };
        base.table.0[0].mount.is_read_only = self.isolation.is_read_only;
        self.prepare_disk(&world, machine)?;
        System::boot(world, (self.hardware, self.isolation.clone()), base, self.owner)
            .map_err(explain(SpawnError::Machine))
    }

    fn load(&self, thread: &Thread) -> Result<(), SpawnError> {
        self.add_files(thread)?;
        self.mount_volumes(thread)?;
        let entered = thread.change_directory(AT_FDCWD, self.directory.as_os_str().as_bytes());
        entered.map_err(explain(|error| SpawnError::Path(self.directory.clone(), error)))?;
        let mut environment = self.environment(&thread.system.mounts.base.borrow().root);
        let search = environment.entry("PATH".into()).or_default();
        let program = self.find_program(thread, search)?;
        // Its tools are likely to lie beside it, and some programs search `PATH` for themselves.
        let home = program.parent().filter(|home| !env::split_paths(search).any(|known| known == *home));
        let is_chosen = self.container.is_some() || self.environment.contains_key(OsStr::new("PATH"));
        if let Some(home) = home.filter(|_| !is_chosen) {
            *search = [home.as_os_str(), search].join(OsStr::new(":"));
        }
        let called = if self.is_bare_name() { &self.program } else { &program };
        let arguments =
            [called.as_os_str()].into_iter().chain(self.arguments.iter().map(OsString::as_os_str));
        let variables =
            environment.iter().map(|(name, value)| [name.as_bytes(), b"=", value.as_bytes()].concat());
        let path = program.as_os_str().as_bytes().to_vec();
        let executed =
            thread.execute(path, arguments.map(|it| it.as_bytes().to_vec()).collect(), variables.collect());
        executed.map_err(explain(|error| SpawnError::NotExecutable { program, error }))
    }

    fn add_files(&self, thread: &Thread) -> Result<(), SpawnError> {
        let canonical = |path: &Path| canonical(thread, path, false);
        let base = &thread.system.mounts.base;
        for (path, on_machine) in &self.shares {
            let real = resolve(path).map_err(|error| SpawnError::Path(path.clone(), error))?;
            let place = on_machine.as_deref().map_or_else(|| real.clone(), canonical);
            base.borrow_mut().shares.insert(place, real);
        }
        let mounts = Vec::from_iter(self.mounts.iter().map(|place| canonical(place)));
        base.borrow_mut().mounts.extend(mounts);
        let volumes = self.container.iter().flat_map(|it| it.volumes.iter().chain([&self.directory]));
        let volumes = Vec::from_iter(volumes.map(|place| canonical(place)));
        base.borrow_mut().volumes.extend(volumes);
        base.borrow_mut().unlisted.extend(self.unlisted.iter().cloned());
        let installed = Vec::from_iter(self.installed_s.iter().map(|(path, at)| (canonical(path), *at)));
        base.borrow_mut().installed_s.extend(installed);
        for (path, bytes) in &self.files {
            let (place, mode) = (canonical(path), if bytes.starts_with(b"#!") { 0o700 } else { 0o600 });
            base.borrow_mut()
                .files
                .insert(place, Node::File { content: Content::Bytes(bytes.clone()), mode, modified_s: 0 });
        }
        let searched =
            ["PATH", "LD_LIBRARY_PATH"].iter().filter_map(|name| self.environment.get(OsStr::new(name)));
        searched.flat_map(env::split_paths).for_each(|directory| base.borrow_mut().reveal(&directory));
        Ok(())
    }

    /// Once in each life of the machine.
    fn mount_volumes(&self, thread: &Thread) -> Result<(), SpawnError> {
        let System { world, isolation, mounts, .. } = &*thread.system;
        if mounts.base.borrow().table.0.len() > Mount::USUAL.len() {
            return Ok(());
        }
        // A file or a directory of the host takes the place of a link, and any other volume follows it.
        let placed = |it: &Volume| {
            let volume = Volume {
                place: canonical(thread, &it.place, it.contents != Contents::Mounted),
                ..it.clone()
            };
            (volume.place.clone(), volume)
        };
        for volume in BTreeMap::from_iter(isolation.volumes.iter().map(placed)).values() {
            let origin = match &volume.contents {
                Contents::Image { image, .. } => {
                    Some(Image::open(image).map_err(|error| SpawnError::Root(image.clone(), error))?)
                }
                _ => None,
            };
            let mounted = thread.tree().mount(world, volume, origin);
            mounted.map_err(explain(|error| SpawnError::Path(volume.place.clone(), error)))?;
        }
        Ok(())
    }

    fn environment(&self, root: &Root) -> BTreeMap<OsString, OsString> {
        let of_image = if let Root::Image(image) = root { image.files.environment() } else { &[] };
        let usual = [("PATH", PATH), ("HOME", "/data"), ("LANG", "C.UTF-8")].into_iter();
        let defaults = usual.chain(of_image.iter().filter_map(|variable| variable.split_once('=')));
        defaults.map(|(name, value)| (name.into(), value.into())).chain(self.environment.clone()).collect()
    }

    fn is_bare_name(&self) -> bool {
        !self.program.as_os_str().as_bytes().contains(&b'/')
    }

    fn find_program(&self, thread: &Thread, search: &OsStr) -> Result<PathBuf, SpawnError> {
        let base = &thread.system.mounts.base;
        let sees_host = matches!(base.borrow().root, Root::Host);
        let directories: Vec<PathBuf> = if self.is_bare_name() {
            let is_inherited = sees_host && !self.environment.contains_key(OsStr::new("PATH"));
            if is_inherited {
                Question::note(|| Question::SearchPath);
            }
            let own = env::var_os("PATH").filter(|_| is_inherited);
            own.iter().flat_map(env::split_paths).chain(env::split_paths(search)).collect()
        } else {
            let own = (sees_host && self.program.is_relative()).then(|| resolve(".".as_ref()).ok());
            own.flatten().into_iter().chain([self.directory.clone()]).collect()
        };
        let mut candidates =
            directories.iter().map(|directory| directory.join(&self.program).components().collect());
        let is_there = |path: &PathBuf| {
            base.borrow_mut().reveal(path);
            let status =
                thread.find(AT_FDCWD, path.as_os_str().as_bytes(), true).and_then(|found| found.status());
            status.is_ok_and(|it| !self.is_bare_name() || it.kind() == libc::S_IFREG && it.mode & 0o111 != 0)
        };
        candidates.find(is_there).ok_or_else(|| SpawnError::NotFound(self.program.clone()))
    }
}

/// The read-only layer is searched by canonical paths, and `/bin` or `/var/run` are often links. `follows` is about the
/// last component.
fn canonical(thread: &Thread, path: &Path, follows: bool) -> PathBuf {
    let tree = Tree { caller: Default::default(), ..thread.tree() };
    let resolved = |top: &Path| {
        Some(tree.find(top, true).ok()?.path.iter().chain(path.strip_prefix(top).ok()?).collect())
    };
    path.ancestors().skip(usize::from(!follows)).find_map(resolved).unwrap_or_else(|| path.to_owned())
}

/// Loads the image at `path` for all simulations of this process and of its forks, which would each load it otherwise.
/// If that fails, the first program that needs it says why.
pub fn load_image(path: &Path) {
    let _ = open_root(path);
}

fn open_root(path: &Path) -> Result<Root, ImageError> {
    let path = resolve(path)?;
    if path.is_dir() {
        return Ok(Root::Directory(path));
    } else if !path.is_file() {
        return Err(ImageError::NoImage);
    }
    Image::open(&path).map(Root::Image)
}
