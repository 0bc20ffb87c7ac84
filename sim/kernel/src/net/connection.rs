//! A connection: two ends and an ordered pipe each way.

use crate::injection::Injection;
use crate::machine::MachineId;
use crate::wake::wake_at;
use bytes::Bytes;
use madsim::time::TimeHandle;
use parking_lot::{Mutex, MutexGuard};
use std::collections::VecDeque;
use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::task::{Wake, Waker};
use std::time::{Duration, Instant};

/// One end of a connection.
pub(super) struct End {
    pub(super) machine: MachineId,
    pub(super) address: Address,
}

/// What one end is called.
#[derive(Clone)]
pub(super) enum Address {
    Ip(SocketAddr),
    /// A Unix socket's: the path that it was bound to, empty if it was not.
    Path(PathBuf),
}

impl Address {
    /// The unspecified one of a Unix socket.
    pub(super) fn ip(&self) -> SocketAddr {
        match self {
            Address::Ip(address) => *address,
            Address::Path(_) => SocketAddr::new(Ipv4Addr::UNSPECIFIED.into(), 0),
        }
    }

    /// The empty one of a TCP socket.
    pub(super) fn path(&self) -> &Path {
        match self {
            Address::Ip(_) => Path::new(""),
            Address::Path(path) => path,
        }
    }
}

/// Two ends and a pipe each way. Pipe `i` is written by end `i` and read by the other.
pub(super) struct Connection {
    pub(super) id: u64,
    pub(super) ends: [End; 2],
    pub(super) pipes: [Pipe; 2],
}

impl Connection {
    pub(super) fn link(&self, writer: usize) -> (MachineId, MachineId) {
        (self.ends[writer].machine, self.ends[1 - writer].machine)
    }

    /// True between two Unix sockets.
    pub(super) fn is_unix(&self) -> bool {
        matches!(self.ends[0].address, Address::Path(_))
    }
}

pub(super) struct Pipe {
    pub(super) state: Mutex<PipeState>,
    /// Wakes the reader when the next segment arrives.
    pub(super) arrival: Arc<WakeSlot>,
    /// Wakes the writer when there is room again, or the connection has failed.
    pub(super) room: Arc<WakeSlot>,
}

#[derive(Default)]
pub(super) struct PipeState {
    pub(super) segments: VecDeque<Segment>,
    /// Sent and not arrived: lost in a cut or at a dark machine, to be sent again, or waiting in a clog.
    pub(super) held: VecDeque<Held>,
    pub(super) unread_bytes: usize,
    pub(super) last_arrival: Option<Instant>,
    /// The writer is gone or has shut down its side.
    pub(super) writer_closed: bool,
    /// The reader is gone; bytes sent to it are answered with a reset.
    pub(super) reader_closed: bool,
    /// The reader's machine lost power with the connection open: it answers only when it is back.
    pub(super) reader_mute: bool,
    /// A middle box has forgotten the connection: nothing of it gets through any more.
    pub(super) forgotten: Option<Injection>,
    /// The writer learns of a reset at this time.
    pub(super) reset_at: Option<Instant>,
    /// A reset for the writer was lost: what it sent is sent again, and answered when the way is free.
    pub(super) reset_owed: bool,
    /// When the writer's kernel gives up: since some time nothing that it sent was acknowledged.
    pub(super) gives_up_at: Option<Instant>,
}

pub(super) struct Segment {
    pub(super) arrives: Instant,
    /// When the try begins that gets through: until then it is in its sender's memory.
    pub(super) leaves: Instant,
    /// When it was sent, if it was lost since and is under way for the second time or more.
    pub(super) retried: Option<Instant>,
    pub(super) content: Content,
}

pub(super) struct Held {
    pub(super) content: Content,
    /// It lies in the network, not in its sender's memory.
    pub(super) clogged: bool,
}

pub(super) enum Content {
    Data(Bytes),
    End,
    Reset,
}

impl Content {
    /// Its size on the wire.
    pub(super) fn size_bytes(&self) -> usize {
        match self {
            Content::Data(bytes) => HEADERS_BYTES + bytes.len(),
            Content::End | Content::Reset => HEADERS_BYTES,
        }
    }
}

/// Headers of a packet: Ethernet, IP and TCP without options.
pub(super) const HEADERS_BYTES: usize = 54;

/// Wakes the task that waits now, whichever that is.
#[derive(Default)]
pub(super) struct WakeSlot(Mutex<Option<Waker>>);

impl WakeSlot {
    pub(super) fn wait(&self, waker: &Waker) {
        let mut waiting = self.0.lock();
        if !waiting.as_ref().is_some_and(|known| known.will_wake(waker)) {
            let before = waiting.replace(waker.clone());
            // The last waker of something may drop more with it.
            drop(waiting);
            drop(before);
        }
    }

    fn ring(&self) {
        let waiting = self.0.lock().take();
        if let Some(waker) = waiting {
            waker.wake();
        }
    }
}

impl Wake for WakeSlot {
    fn wake(self: Arc<Self>) {
        self.ring();
    }
}

impl PipeState {
    /// True if the writer's kernel has given the connection up.
    pub(super) fn given_up(&self, now: Instant) -> bool {
        self.gives_up_at.is_some_and(|at| at <= now)
    }

    /// Why the writer's end is broken, if it is.
    pub(super) fn failure(&self, now: Instant) -> Option<ErrorKind> {
        let reset = self.reset_at.filter(|at| *at <= now);
        let given_up = self.gives_up_at.filter(|at| *at <= now);
        match (reset, given_up) {
            (None, None) => None,
            (Some(reset), Some(given_up)) if given_up < reset => Some(ErrorKind::TimedOut),
            (Some(_), _) => Some(ErrorKind::ConnectionReset),
            (None, Some(_)) => Some(ErrorKind::TimedOut),
        }
    }

    /// Takes back what is to be sent from `now` on, and what comes behind it: it is held. Gives when all that was to
    /// arrive. Resets go on.
    pub(super) fn take_back(&mut self, now: Instant) -> Vec<Instant> {
        let is_reset = |segment: &Segment| matches!(segment.content, Content::Reset);
        let waits = |segment: &Segment| segment.leaves > now && !is_reset(segment);
        let Some(first) = self.segments.iter().position(waits) else { return Vec::new() };
        let (resets, back): (Vec<Segment>, Vec<Segment>) = self.segments.drain(first..).partition(is_reset);
        self.segments.extend(resets);
        self.last_arrival = self.segments.back().map(|segment| segment.arrives);
        let planned = back.iter().map(|segment| segment.arrives).collect();
        for Segment { content, .. } in back.into_iter().rev() {
            self.held.push_front(Held { content, clogged: false });
        }
        planned
    }

    /// True if something was sent that has not arrived yet.
    pub(super) fn is_under_way(&self, now: Instant) -> bool {
        self.segments.back().is_some_and(|segment| segment.arrives > now)
    }
}

impl Pipe {
    pub(super) fn new() -> Self {
        Pipe { state: Mutex::new(PipeState::default()), arrival: Arc::default(), room: Arc::default() }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, PipeState> {
        self.state.lock()
    }

    /// Puts `content` on the wire `waited` from now, to arrive `after` from now but never before what was sent
    /// earlier. Gives when.
    pub(super) fn send(
        &self,
        clock: &TimeHandle,
        content: Content,
        after: Duration,
        waited: Duration,
        retried: bool,
    ) -> Instant {
        let now = clock.now_instant();
        let arrives = {
            let mut state = self.lock();
            let arrives = state.last_arrival.map_or(now + after, |last| last.max(now + after));
            state.last_arrival = Some(arrives);
            let (leaves, retried) = (now + waited, retried.then_some(now));
            state.segments.push_back(Segment { arrives, leaves, retried, content });
            arrives
        };
        wake_at(clock, arrives, self.arrival.clone().into());
        arrives
    }

    pub(super) fn wake_writer(&self) {
        self.room.ring();
    }
}
