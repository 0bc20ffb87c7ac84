//! The part of the mailbox that saves hand-overs and copies, laid out as in `stub/desk.h`.
//!
//! Before a thread runs, the harness promises the results of some calls, which the stub then answers by itself and
//! writes into a journal. At any other call, the stub leaves excerpts: copies of the memory that the call points to.
//! Nothing here outlives a thread's turn.

use std::cell::Cell;

const MOST_WAITERS: usize = 64;
const MOST_EXCERPTS: usize = 8;
const EXCERPT_BYTES: usize = 0x2000;

/// The calls that the stub can answer, in the order of its `enum local`.
pub(crate) const LOCAL_CALLS: [libc::c_long; 8] = {
    use libc::*;
    [
        SYS_gettid,
        SYS_getpid,
        SYS_futex,
        SYS_epoll_wait,
        SYS_epoll_pwait,
        SYS_read,
        SYS_recvfrom,
        SYS_timerfd_settime,
    ]
};
/// What the journal holds.
pub(crate) const MOST_LOCAL_CALLS: u32 = 32;

/// What holds until the thread that is about to run traps.
#[repr(C)]
pub(crate) struct Promises {
    /// How many of each of [`LOCAL_CALLS`] the stub may answer.
    pub(crate) left: [u32; LOCAL_CALLS.len()],
    /// The same for all together.
    pub(crate) most: u32,
    pub(crate) tid: i32,
    pub(crate) pid: i32,
    /// An epoll without events.
    pub(crate) idle: i32,
    /// A descriptor whose read fails with `EAGAIN`.
    pub(crate) drained: i32,
    /// A timerfd.
    pub(crate) timer: i32,
    waiter_count: usize,
    waiters: [u64; MOST_WAITERS],
}

impl Promises {
    /// Lists the futex word of each waiting thread. False if they do not fit.
    pub(crate) fn list_waiters(&mut self, mut words: impl Iterator<Item = u64>) -> bool {
        self.waiter_count =
            self.waiters.iter_mut().zip(&mut words).map(|(place, word)| *place = word).count();
        words.next().is_none()
    }
}

/// A call that the stub has answered.
#[derive(Clone, Copy)]
#[repr(C)]
pub(crate) struct LocalCall {
    pub(crate) number: u64,
    /// The address after its instruction.
    pub(crate) source: u64,
    pub(crate) arguments: [u64; 6],
    pub(crate) result: i64,
    /// The `itimerspec` of a timer.
    pub(crate) setting: [[u64; 2]; 2],
}

#[repr(C)]
pub(super) struct Desk {
    pub(super) promises: Promises,
    pub(super) journal: [LocalCall; MOST_LOCAL_CALLS as usize],
    excerpt_count: usize,
    /// Addresses with their lengths.
    excerpts: [[u64; 2]; MOST_EXCERPTS],
    bytes: [u8; EXCERPT_BYTES],
}

thread_local! {
    /// The process whose excerpts still equal its memory.
    static FRESH: Cell<Option<(libc::pid_t, *const Desk)>> = const { Cell::new(None) };
}

impl Desk {
    /// Lets [`read_excerpt`] find its excerpts. The owner of the mapping calls [`forget_excerpts`] before that ends.
    pub(super) fn offer_excerpts(&self, pid: libc::pid_t) {
        FRESH.set(Some((pid, self)));
    }

    fn excerpt(&self, address: u64, len: usize) -> Option<&[u8]> {
        let mut rest = &self.bytes[..];
        for [start, whole_len] in self.excerpts.iter().take(self.excerpt_count) {
            let whole;
            (whole, rest) = rest.split_at_checked(*whole_len as usize)?;
            if let Some(part) =
                whole.get(address.wrapping_sub(*start) as usize..).and_then(|it| it.get(..len))
            {
                return Some(part);
            }
        }
        None
    }
}

/// False if no excerpt has all of these bytes.
pub(super) fn read_excerpt(pid: libc::pid_t, address: u64, bytes: &mut [u8]) -> bool {
    let Some((_, desk)) = FRESH.get().filter(|(owner, _)| *owner == pid) else { return false };
    // SAFETY: the desk is forgotten before it is unmapped, and before the stub gets the turn.
    let desk = unsafe { &*desk };
    desk.excerpt(address, bytes.len()).map(|found| bytes.copy_from_slice(found)).is_some()
}

/// For whenever a guest's memory may change: something else runs, or the harness writes to it.
pub(crate) fn forget_excerpts() {
    FRESH.set(None);
}
