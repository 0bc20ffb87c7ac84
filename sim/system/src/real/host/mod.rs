//! A machine made of Linux namespaces: its own network, processes, host name and view of the files.
//!
//! | module | what it holds |
//! |---|---|
//! | `root`, `disk` | the files that its programs see, and changes to them |
//! | `helper` | what has to happen in a process of its own |
//! | `process` | a child that is killed when it is dropped |
//! | `scratch` | the directory of all disks |

mod disk;
mod helper;
mod process;
mod root;
mod scratch;

pub use helper::serve_as_helper;
pub(super) use process::{Exit, Running};
pub(super) use root::{Layout, installations};
pub(super) use scratch::Scratch;

use helper::Role;
use nix::sched::{CloneFlags, unshare};
use nix::sys::signal::Signal;
use parking_lot::Mutex;
use seedstorm_image::Image;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::sync::{Arc, mpsc};

/// `CAP_NET_ADMIN` and `CAP_SYS_ADMIN`.
const NEEDED_CAPABILITIES: u64 = 1 << 12 | 1 << 21;

type Job = Box<dyn FnOnce() + Send>;

/// Lets this process make namespaces. Linux refuses once it has a second thread.
pub(super) fn gain_capabilities() -> io::Result<()> {
    let status = fs::read_to_string("/proc/self/status")?;
    let held =
        status.lines().find_map(|line| u64::from_str_radix(line.strip_prefix("CapEff:")?.trim(), 16).ok());
    // In a user namespace, root would lose its access to other users' files, and the pacer its priority.
    if held.is_some_and(|held| held & NEEDED_CAPABILITIES == NEEDED_CAPABILITIES) {
        return Ok(());
    }
    helper::become_user([0; 2])
}

/// A program, and its surroundings on a host.
pub(super) struct Launch {
    pub(super) words: Vec<String>,
    pub(super) env: Vec<(String, OsString)>,
    pub(super) directory: PathBuf,
    pub(super) owner: [u32; 2],
    pub(super) is_input_open: bool,
}

/// All of its processes end when it is dropped, or when this process does, however that happens.
pub(super) struct Host {
    /// To a thread inside the namespaces, whose children are born there.
    jobs: mpsc::Sender<Job>,
    init: Mutex<Child>,
    root: PathBuf,
    /// Its network namespace.
    pub(super) network: File,
}

impl Host {
    /// Its disk is a directory of `scratch`.
    pub(super) fn boot(name: &str, scratch: &Path, layout: Layout) -> io::Result<Self> {
        let (jobs, queue) = mpsc::channel::<Job>();
        std::thread::Builder::new()
            .name(name.to_owned())
            .spawn(move || queue.into_iter().for_each(|job| job()))?;
        let (name, scratch) = (name.to_owned(), scratch.to_owned());
        let (root, network, init) = ask(&jobs, move || {
            let own = CloneFlags::CLONE_NEWNS | CloneFlags::CLONE_NEWUTS | CloneFlags::CLONE_NEWIPC;
            unshare(own | CloneFlags::CLONE_NEWNET | CloneFlags::CLONE_NEWPID)?;
            nix::unistd::sethostname(layout.hostname.as_ref().unwrap_or(&name))?;
            // As in the simulation, any port may be bound. Where /proc/sys is read-only, the high ones still can.
            let _ = fs::write("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0");
            let root = layout.build(&scratch, &name)?;
            let network = File::open("/proc/thread-self/ns/net")?;
            let init =
                Role::Init.command().arg(&root).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
            Ok((root, network, init))
        })?;
        let host = Host { jobs, init: Mutex::new(init), root, network };
        // It answers once /proc is mounted.
        host.signal_all(None).map(|_| host)
    }

    /// That of its first process, as this one sees it.
    pub(super) fn pid(&self) -> u32 {
        self.init.lock().id()
    }

    pub(super) fn spawn(&self, launch: &Launch, stdout: Stdio, stderr: Stdio) -> io::Result<Running> {
        let mut command = Role::Program.command();
        command
            .arg(&self.root)
            .arg(&launch.directory)
            .args(launch.owner.map(|id| id.to_string()))
            .args(&launch.words);
        command
            .envs(launch.env.iter().map(|(name, value)| (format!("{}{name}", helper::FOR_PROGRAM), value)));
        command.stdout(stdout).stderr(stderr);
        if launch.is_input_open {
            command.stdin(Stdio::piped());
        }
        ask(&self.jobs, move || command.spawn().map(Running::new))
    }

    /// Writes files by their paths on the machine. No program may run on it.
    pub(super) fn write(&self, files: Vec<(PathBuf, String)>) -> io::Result<()> {
        let root = self.root.clone();
        ask(&self.jobs, move || files.iter().try_for_each(|(path, text)| disk::write(&root, path, text)))
    }

    /// The same for removing those that are there.
    pub(super) fn remove(&self, paths: Vec<PathBuf>) -> io::Result<()> {
        let root = self.root.clone();
        ask(&self.jobs, move || paths.iter().try_for_each(|path| disk::remove(&root, path)))
    }

    /// Removes what programs have stored, but for the paths that were `given` to them and what their `image` has.
    /// No program may run on it.
    pub(super) fn wipe(&self, given: Vec<PathBuf>, image: Option<Arc<Image>>) -> io::Result<()> {
        let root = self.root.clone();
        ask(&self.jobs, move || disk::wipe(&root, &given, image.as_deref()))
    }

    /// Removes all that is at these places, but for the paths that were `given`. No program may run on it.
    pub(super) fn empty(&self, places: Vec<PathBuf>, given: Vec<PathBuf>) -> io::Result<()> {
        let root = self.root.clone();
        ask(&self.jobs, move || places.iter().try_for_each(|place| disk::empty(&root, place, &given, None)))
    }

    /// Signals every process on it. False if there is none, which is all that `None` asks.
    pub(super) fn signal_all(&self, signal: Option<Signal>) -> io::Result<bool> {
        let (init, mut found) = (&mut *self.init.lock(), [0]);
        let (orders, answers) =
            init.stdin.as_mut().zip(init.stdout.as_mut()).ok_or(io::ErrorKind::BrokenPipe)?;
        orders.write_all(&[signal.map_or(0, |signal| signal as u8)])?;
        answers.read_exact(&mut found)?;
        Ok(found != [0])
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        // Waiting closes its input first. Linux then kills the rest, and reports the exit when all are gone.
        let _ = self.init.get_mut().wait();
    }
}

fn ask<T: Send + 'static>(
    jobs: &mpsc::Sender<Job>,
    job: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let (sender, answer) = mpsc::channel();
    // If the thread is gone, so is the sender, which ends the wait.
    let _ = jobs.send(Box::new(move || drop(sender.send(job()))));
    answer.recv().map_err(io::Error::other)?
}
