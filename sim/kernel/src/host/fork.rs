//! Copies of this process, each in a process group of its own with the guests that it runs.
#![allow(unsafe_code, reason = "rustix has neither `fork` nor the number of a child that has ended")]

use parking_lot::Mutex;
use rustix::process::{self, Pid, Signal, WaitOptions};
use std::io::{self, Read};
use std::os::fd::AsRawFd;
use std::os::unix::net::UnixStream;
use std::time::Duration;

/// The copies that this process has made, and has not waited for.
static COPIES: Mutex<Vec<Pid>> = Mutex::new(Vec::new());

/// Which of two processes this is, after a fork.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// The one that has asked.
    Original,
    /// The new one. It has only the thread that has asked, and is killed when that ends in the original.
    Copy,
}

/// Forks this process. Its other threads must be waiting, and hold no lock that the copy needs.
///
/// # Errors
/// If the system has no room for another process.
pub fn copy_process() -> io::Result<Side> {
    Ok(copy()?.map_or(Side::Copy, |_| Side::Original))
}

/// The two sides of a fork whose original waits.
pub enum Detour {
    /// The copy has ended, and has told this.
    Back(Vec<u8>),
    /// Where the copy tells its result, before it calls [`end_copy`]. What it prints goes nowhere.
    Copy(UnixStream),
}

#[allow(clippy::disallowed_methods, reason = "it runs outside the simulation")]
pub(crate) fn detour(limit: Duration) -> io::Result<Detour> {
    let ((mut own, theirs), nowhere) = (UnixStream::pair()?, std::fs::File::create("/dev/null")?);
    own.set_read_timeout(Some(limit))?;
    let Some(copy) = copy()? else {
        for stream in [libc::STDOUT_FILENO, libc::STDERR_FILENO] {
            // SAFETY: both descriptors are open, and stay so.
            unsafe { libc::dup2(nowhere.as_raw_fd(), stream) };
        }
        return Ok(Detour::Copy(theirs));
    };
    drop(theirs);
    let mut told = Vec::new();
    let read = own.read_to_end(&mut told);
    let _ = process::kill_process_group(copy, Signal::KILL);
    // The copies of this process's guests are its children too.
    while rustix::io::retry_on_intr(|| process::waitpgid(copy, WaitOptions::empty())).is_ok() {}
    COPIES.lock().retain(|other| *other != copy);
    read.map(|_| Detour::Back(told))
}

/// `None` in the copy.
fn copy() -> io::Result<Option<Pid>> {
    let (parent, mut copies) = (process::getpid(), COPIES.lock());
    // SAFETY: the copy uses nothing that another thread holds, as the caller has promised. glibc renews its own locks.
    let forked = unsafe { libc::fork() };
    if forked < 0 {
        return Err(io::Error::last_os_error());
    }
    if let Some(child) = Pid::from_raw(forked) {
        // Both do this, so that the group exists whoever goes on first.
        let _ = process::setpgid(Some(child), Some(child));
        copies.push(child);
        return Ok(Some(child));
    }
    copies.clear();
    let is_tied = process::setpgid(None, None).is_ok()
        && process::set_parent_process_death_signal(Some(Signal::KILL)).is_ok()
        && process::getppid() == Some(parent);
    if !is_tied {
        // SAFETY: nothing of this process runs afterwards.
        unsafe { libc::_exit(1) };
    }
    Ok(None)
}

/// Ends a copy, with its guests and with the copies that it has made.
pub fn end_copy() -> ! {
    loop {
        let _ = process::kill_process_group(process::getpid(), Signal::KILL);
    }
}

/// Makes this process the parent of all its descendants that lose theirs, so that it can wait for them.
pub fn adopt_orphans() {
    // Without it they go to `init`, and their processor time counts for nobody.
    let _ = process::set_child_subreaper(Some(process::getpid()));
}

/// Waits for the children that have ended. Guests of a copy are children of its original, and exit with 0 when they are
/// dismissed. Any other end is that of a whole world: its group is killed while the child still holds its number.
pub fn reap() {
    loop {
        // SAFETY: a zeroed `siginfo_t` is valid, and `waitid` fills in the fields that are read.
        let (child, was_dismissed) = unsafe {
            let mut info: libc::siginfo_t = std::mem::zeroed();
            libc::waitid(libc::P_ALL, 0, &raw mut info, libc::WEXITED | libc::WNOHANG | libc::WNOWAIT);
            (info.si_pid(), info.si_code == libc::CLD_EXITED && info.si_status() == 0)
        };
        let Some(child) = Pid::from_raw(child) else { return };
        let mut copies = COPIES.lock();
        let group = process::getpgid(Some(child)).ok().filter(|_| !was_dismissed);
        if let Some(group) = group {
            let _ = process::kill_process_group(group, Signal::KILL);
        }
        let _ = process::waitpid(Some(child), WaitOptions::NOHANG);
        copies.retain(|copy| *copy != child);
    }
}

/// Kills all copies and waits for them, and for all that descend from them. No other can be made afterwards.
pub fn end_all_copies() {
    let copies = COPIES.lock();
    for copy in copies.iter() {
        let _ = process::kill_process_group(*copy, Signal::KILL);
    }
    while !copies.is_empty() && rustix::io::retry_on_intr(|| process::wait(WaitOptions::empty())).is_ok() {}
    std::mem::forget(copies);
}
