//! The system call in which a thread waits, in words that name files, peers and holders.

use super::sockets::Peers;
use super::{Wait, WaitKind};
use crate::files::Epoll;
use crate::tasks::{Process, Thread};
use libc::*;
use std::cmp::Reverse;
use syscalls::Sysno;

/// Of a `poll` or a `select`: those that are looked at, and those that are named.
const MOST_DESCRIPTORS: u64 = 1024;
const MOST_NAMED: usize = 3;

pub(super) fn of(thread: &Thread, peers: &Peers) -> Wait {
    if thread.process.is_stopped.get() {
        return Wait::new(WaitKind::Reply, "SIGCONT: it is stopped");
    }
    let Some((call, since_ns)) = thread.call.get() else {
        let words = thread.rut.borrow().describe().unwrap_or_else(|| "it runs".to_owned());
        return Wait::new(WaitKind::Reply, format!("nothing: {words}"));
    };
    let arguments = thread.registers.borrow().arguments();
    let wait = in_call(thread, peers, call, arguments)
        .unwrap_or_else(|| Wait::new(WaitKind::Other, format!("the call {}", call.name())));
    // An event loop goes round while its request stays unanswered.
    let is_of_a_socket = wait.for_ns > 0;
    if is_of_a_socket {
        wait
    } else {
        Wait { for_ns: thread.system.world.now_ns().saturating_sub(since_ns), ..wait }
    }
}

fn in_call(thread: &Thread, peers: &Peers, call: Sysno, arguments: [u64; 6]) -> Option<Wait> {
    let [first, second, third, ..] = arguments;
    let file = || thread.process.file(first as i32).ok();
    let on_disk =
        |what: &str| Some(Wait::new(WaitKind::Reply, format!("{what} {}", file()?.file.name().display())));
    let wait_for = |events| peers.wait_for(&*file()?, events);
    match call {
        Sysno::read | Sysno::readv | Sysno::pread64 | Sysno::preadv | Sysno::recvfrom | Sysno::recvmsg => {
            let is_stored = file()?.file.events().is_none();
            if is_stored { on_disk("a read of") } else { wait_for(EPOLLIN) }
        }
        Sysno::write | Sysno::writev | Sysno::pwrite64 | Sysno::pwritev | Sysno::sendto | Sysno::sendmsg => {
            wait_for(EPOLLOUT).or_else(|| on_disk("a write to"))
        }
        Sysno::accept | Sysno::accept4 | Sysno::recvmmsg => wait_for(EPOLLIN),
        Sysno::connect | Sysno::sendfile | Sysno::sendmmsg => wait_for(EPOLLOUT),
        Sysno::fsync | Sysno::fdatasync | Sysno::sync_file_range => on_disk("a sync of"),
        Sysno::flock | Sysno::fcntl => file_lock(thread, first as i32),
        Sysno::futex => Some(futex(thread, first, second as i32, third as u32)),
        Sysno::nanosleep => sleep(thread, first),
        Sysno::clock_nanosleep if second == 0 => sleep(thread, third),
        Sysno::clock_nanosleep => Some(Wait::new(WaitKind::Idle, "the end of a sleep")),
        Sysno::wait4 | Sysno::waitid => {
            let children =
                Vec::from_iter(thread.process.children().iter().take(MOST_NAMED).map(|it| it.title()));
            Some(Wait::new(WaitKind::Idle, format!("the end of a child: {}", children.join(", "))))
        }
        Sysno::pause | Sysno::rt_sigsuspend | Sysno::rt_sigtimedwait => {
            Some(Wait::new(WaitKind::Idle, "a signal"))
        }
        Sysno::poll | Sysno::ppoll => {
            let list = thread.memory().read::<[i32; 2]>(first, second.min(MOST_DESCRIPTORS)).ok()?;
            Some(any_of(&thread.process, peers, list.into_iter().map(|[fd, events]| (fd, events & 0xffff))))
        }
        Sysno::select | Sysno::pselect6 => {
            let count = first.min(MOST_DESCRIPTORS);
            let members = |(set, events): (u64, i32)| {
                let bits = thread.memory().read::<u8>(set, count.div_ceil(8)).unwrap_or_default();
                let has = move |fd: &usize| bits.get(fd / 8).is_some_and(|byte| byte >> (fd % 8) & 1 == 1);
                (0..count as usize).filter(has).map(move |fd| (fd as i32, events))
            };
            Some(any_of(
                &thread.process,
                peers,
                [(second, EPOLLIN), (third, EPOLLOUT)].into_iter().flat_map(members),
            ))
        }
        Sysno::epoll_wait | Sysno::epoll_pwait | Sysno::epoll_pwait2 => {
            let watched = peers.in_epoll(file()?.downcast::<Epoll>()?);
            Some(most_telling(watched.into_iter().map(|(_, wait)| wait).collect()))
        }
        _ => None,
    }
}

fn sleep(thread: &Thread, span: u64) -> Option<Wait> {
    let [seconds, ns] = thread.memory().get::<[u64; 2]>(span).ok()?;
    let span = std::time::Duration::from_secs(seconds).saturating_add(std::time::Duration::from_nanos(ns));
    Some(Wait::new(WaitKind::Idle, format!("the end of a sleep of {span:?}")))
}

fn any_of(process: &Process, peers: &Peers, wanted: impl Iterator<Item = (i32, i32)>) -> Wait {
    most_telling(wanted.filter_map(|(fd, events)| peers.wait_for(&*process.file(fd).ok()?, events)).collect())
}

/// Names only those of the most telling kind.
fn most_telling(mut waits: Vec<Wait>) -> Wait {
    waits.sort_by_key(|wait| (wait.kind, Reverse(wait.for_ns)));
    let Some(first) = waits.first() else { return Wait::new(WaitKind::Idle, "an event or a timer") };
    let mut named = Vec::new();
    for wait in waits.iter().filter(|wait| wait.kind == first.kind) {
        if named.len() < MOST_NAMED && !named.contains(&&*wait.words) {
            named.push(&*wait.words);
        }
    }
    Wait { words: named.join(" or "), ..first.clone() }
}

/// The disk knows the holder of a record lock. Of other locks it knows only the opening.
fn file_lock(thread: &Thread, fd: i32) -> Option<Wait> {
    let (system, own) = (&thread.system, thread.process.file(fd).ok()?);
    let name = own.file.name();
    let holder = system.mounts.locks.blocker_of(thread.tid()).and_then(|pid| system.process(pid as i32).ok());
    let has_it_open = |process: &Process| {
        let all = Vec::from_iter(process.state().descriptors.iter().map(|(_, it)| it.description.clone()));
        all.iter().any(|other| other.id != own.id && other.file.name() == name)
    };
    let openers = || system.processes_where(has_it_open).into_iter().take(MOST_NAMED).map(|it| it.title());
    let whose = match holder {
        Some(holder) => format!("held by {}", holder.title()),
        None => format!("which is also open in {}", Vec::from_iter(openers()).join(", ")),
    };
    Some(Wait::new(WaitKind::Lock, format!("a lock on {} {whose}", name.display())))
}

fn futex(thread: &Thread, address: u64, operation: i32, expected: u32) -> Wait {
    /// What glibc's mutex is set to when somebody waits for it.
    const CONTENDED: u32 = 2;
    let title = |other: &Thread| format!("thread {} ({})", other.tid(), other.name());
    if let Some(joined) = thread.process.threads().iter().find(|other| other.clear_tid_at.get() == address) {
        return Wait::new(WaitKind::Other, format!("the end of {}", title(joined)));
    }
    // The start of a `pthread_mutex_t`.
    let [word, _, owner, users] = thread.memory().get::<[u32; 4]>(address).unwrap_or_default();
    let holder = match operation & FUTEX_CMD_MASK {
        FUTEX_LOCK_PI | FUTEX_LOCK_PI2 => Some(word & FUTEX_TID_MASK),
        _ => ((expected, word) == (CONTENDED, CONTENDED) && users > 0).then_some(owner),
    };
    match holder.and_then(|tid| thread.system.thread(tid.cast_signed()).ok()) {
        Some(holder) => Wait::new(WaitKind::Lock, format!("a mutex held by {}", title(&holder))),
        None => Wait::new(WaitKind::Futex, "a futex"),
    }
}
