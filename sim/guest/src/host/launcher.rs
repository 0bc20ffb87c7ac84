//! The stub's executable, and the directory in which other processes find the harness's descriptors.

use super::Blob;
use crate::abi::{Fault, Result, Stop};
use parking_lot::Mutex;
use rustix::process::{Resource, Rlimit};
use std::fs::{self, File};
use std::os::fd::{AsRawFd, RawFd};
use std::path::PathBuf;
use std::sync::OnceLock;

pub(super) struct Launcher {
    stub: File,
    /// With the number of the process that it belongs to, since a fork has another.
    descriptors: Mutex<(i32, PathBuf)>,
}

fn unsupported(lack: &'static str) -> Stop {
    Stop::Fault(Fault::Unsupported(lack))
}

fn own_descriptors() -> Result<(i32, PathBuf)> {
    let directory = fs::canonicalize("/proc/self/fd").map_err(|_| unsupported("/proc is not mounted"))?;
    Ok((rustix::process::getpid().as_raw_pid(), directory))
}

impl Launcher {
    pub(super) fn get() -> Result<&'static Launcher> {
        const HWCAP2_FSGSBASE: u64 = 2;
        static LAUNCHER: OnceLock<Launcher> = OnceLock::new();
        if let Some(launcher) = LAUNCHER.get() {
            return Ok(launcher);
        }
        // SAFETY: it only reads the auxiliary vector.
        if unsafe { libc::getauxval(libc::AT_HWCAP2) } & HWCAP2_FSGSBASE == 0 {
            return Err(unsupported("the FSGSBASE instructions are off; they need Linux 5.9"));
        }
        let descriptors = own_descriptors()?;
        // Each file that a guest maps, or reads from the host, takes a descriptor. Without this, fewer fit.
        let most = rustix::process::getrlimit(Resource::Nofile).maximum;
        let _ = rustix::process::setrlimit(Resource::Nofile, Rlimit { current: most, maximum: most });
        let written = Blob::of(include_bytes!(concat!(env!("OUT_DIR"), "/stub")))?;
        let stub = File::open(descriptors.1.join(written.file.as_raw_fd().to_string()));
        let stub = stub.map_err(Stop::host("open /proc/self/fd"))?;
        Ok(LAUNCHER.get_or_init(|| Launcher { stub, descriptors: descriptors.into() }))
    }

    pub(super) fn stub(&self) -> Result<String> {
        self.path_of(self.stub.as_raw_fd())
    }

    pub(super) fn path_of(&self, descriptor: RawFd) -> Result<String> {
        let mut known = self.descriptors.lock();
        if known.0 != rustix::process::getpid().as_raw_pid() {
            *known = own_descriptors()?;
        }
        Ok(format!("{}/{descriptor}", known.1.display()))
    }
}
