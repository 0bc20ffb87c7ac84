//! A thread that gets a copy of the frames between machines. It delays none of them.
//!
//! It has a budget of CPU time. When that is spent it closes its socket for a while, so that the kernel has nothing to
//! copy either.

use super::calls::{Ends, Hearing};
use super::frame::Segment;
use nix::libc::{
    BPF_ABS, BPF_B, BPF_JEQ, BPF_JMP, BPF_K, BPF_LD, BPF_LEN, BPF_RET, BPF_W, PACKET_OUTGOING, SKF_AD_OFF,
    SKF_AD_PKTTYPE,
};
use nix::sched::{CloneFlags, setns};
use nix::sys::socket::sockopt::ReceiveTimestampns;
use nix::sys::socket::{ControlMessageOwned, MsgFlags, recvmsg, setsockopt};
use nix::sys::time::TimeSpec;
use parking_lot::Mutex;
use reports::record::usage::{Hop, Usage};
use seedstorm_load::own_time;
use socket2::{Domain, SockFilter, Socket, Type};
use std::fs::File;
use std::io::{self, IoSliceMut};
use std::net::Ipv4Addr;
use std::os::fd::AsRawFd;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// The share of one core that it may use, and how much of that it may save up.
const BUDGET: f64 = 0.03;
const SAVINGS: Duration = Duration::from_millis(200);
/// Frames carry the times of their arrival, so they are fetched many at a time.
const NAP: Duration = Duration::from_millis(30);
/// For the thread, which has ended if it could not enter the namespace.
const LONGEST_WAIT: Duration = Duration::from_secs(2);
const LARGEST_FRAME: usize = 1 << 17;
/// Of Ethernet, IPv4, and TCP with its timestamps; and where the flags are among those.
const HEADER_BYTES: u32 = 66;
const FLAGS_AT: u32 = 47;
const ACK: u32 = 16;
const BUFFER_BYTES: usize = 8 << 20;

#[derive(Default)]
struct State {
    hearing: Hearing,
    /// Until the load begins it hears everything, since a protocol is known by the first bytes of a connection.
    is_thrifty: bool,
    /// Outside of the measured part of a step, it spends only what it could not save.
    is_in_a_step: bool,
    /// Since the figures were last taken: when that was, for how long it has listened, and what that has cost.
    since_ns: u64,
    heard_ns: u64,
    cost: Duration,
    /// Up to when it has heard.
    until_ns: u64,
}

/// The thread ends soon after this is dropped.
pub(in crate::real) struct Listener(Arc<Mutex<State>>);

/// On the clock that frames have.
pub(in crate::real) fn now_ns() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos() as u64
}

/// For all ports of the bridge. It takes each frame as it comes in, unless it is one of the clients' or a
/// bare acknowledgement.
fn open(clients: Ipv4Addr) -> io::Result<Socket> {
    let step = |code: u32, if_equal, value| SockFilter::new(code as u16, if_equal, 0, value);
    let (load, jump) = (BPF_LD | BPF_ABS, BPF_JMP | BPF_JEQ | BPF_K);
    let [source, destination] = [26, 30].map(|offset| step(load | BPF_W, 0, offset));
    let socket = Socket::new(
        Domain::PACKET,
        Type::RAW,
        Some(i32::from((nix::libc::ETH_P_ALL as u16).to_be()).into()),
    )?;
    socket.attach_filter(&[
        step(load | BPF_B, 0, (SKF_AD_OFF + SKF_AD_PKTTYPE).cast_unsigned()),
        step(jump, 9, PACKET_OUTGOING.into()),
        source,
        step(jump, 7, clients.to_bits()),
        destination,
        step(jump, 5, clients.to_bits()),
        step(BPF_LD | BPF_W | BPF_LEN, 0, 0),
        SockFilter::new(jump as u16, 0, 2, HEADER_BYTES),
        step(load | BPF_B, 0, FLAGS_AT),
        step(jump, 1, ACK),
        step(BPF_RET | BPF_K, 0, LARGEST_FRAME as u32),
        step(BPF_RET | BPF_K, 0, 0),
    ])?;
    socket.set_recv_buffer_size(BUFFER_BYTES)?;
    setsockopt(&socket, ReceiveTimestampns, &true)?;
    Ok(socket)
}

/// The length of the next frame, and its time.
fn receive(socket: &Socket, buffer: &mut [u8]) -> Option<(usize, u64)> {
    let (mut room, mut slices) = (nix::cmsg_space!(TimeSpec), [IoSliceMut::new(buffer)]);
    let message =
        recvmsg::<()>(socket.as_raw_fd(), &mut slices, Some(&mut room), MsgFlags::MSG_DONTWAIT).ok()?;
    let ControlMessageOwned::ScmTimestampns(time) = message.cmsgs().ok()?.next()? else { return None };
    Some((message.bytes, Duration::from(time).as_nanos() as u64))
}

fn listen(first: Socket, clients: Ipv4Addr, state: &Weak<Mutex<State>>) {
    let (mut socket, mut buffer) = (Some(first), vec![0; LARGEST_FRAME]);
    let (mut credit, mut used, mut last_ns) = (SAVINGS.as_secs_f64(), own_time(), now_ns());
    while let Some(state) = (std::thread::sleep(NAP), state.upgrade()).1 {
        let (mut state, at_ns) = (state.lock(), now_ns());
        // Frames may come faster than they are read.
        while let Some((length, at_ns)) = socket.as_ref().and_then(|it| receive(it, &mut buffer)) {
            Segment::of(&buffer[..length]).into_iter().for_each(|it| state.hearing.hear(at_ns, &it));
            if at_ns > last_ns + 3 * NAP.as_nanos() as u64 && (own_time() - used).as_secs_f64() > credit {
                break;
            }
        }
        let (cost, passed_ns) =
            (own_time() - used, at_ns.saturating_sub(std::mem::replace(&mut last_ns, at_ns)));
        (used, state.cost, state.until_ns) = (used + cost, state.cost + cost, at_ns);
        state.heard_ns += if socket.is_some() { passed_ns } else { 0 };
        let spent = if state.is_thrifty { cost.as_secs_f64() } else { 0.0 };
        credit = (credit + BUDGET * passed_ns as f64 / 1e9 - spent).min(SAVINGS.as_secs_f64());
        let [low, high] =
            (if state.is_in_a_step { [0.0, 0.4] } else { [0.9, 1.0] }).map(|it| it * SAVINGS.as_secs_f64());
        if socket.is_some() && credit < low {
            state.hearing.pause(at_ns);
            drop(state);
            socket = None;
        } else if socket.is_none() && credit >= high {
            state.hearing.resume(now_ns());
            socket = open(clients).ok();
        }
    }
}

impl Listener {
    /// In the namespace of the bridge.
    pub(super) fn start(hub: &File, clients: Ipv4Addr) -> io::Result<Self> {
        let (state, hub) = (Arc::<Mutex<State>>::default(), hub.try_clone()?);
        let (socket, shared) = (super::inside(Some(&hub), || open(clients))?, Arc::downgrade(&state));
        state.lock().hearing.log = Some(Vec::new());
        let work = move || setns(hub, CloneFlags::CLONE_NEWNET).map(|()| listen(socket, clients, &shared));
        std::thread::Builder::new().name("listener".into()).spawn(work)?;
        Ok(Listener(state))
    }

    /// Returns when it has heard all frames so far. The last of them wait in the socket until its nap is over.
    pub(in crate::real) async fn catch_up(&self) {
        let (asked_ns, began) = (now_ns(), Instant::now());
        while self.0.lock().until_ns < asked_ns && began.elapsed() < LONGEST_WAIT {
            tokio::time::sleep(NAP / 4).await;
        }
    }

    /// The calls so far, each with the time of its beginning. No later ones are kept.
    pub(in crate::real) fn take_the_log(&self) -> Vec<(u64, Ends, String)> {
        let mut state = self.0.lock();
        state.is_thrifty = true;
        state.hearing.log.take().unwrap_or_default()
    }

    pub(in crate::real) fn begin_a_step(&self) {
        self.take(&mut Usage::default());
        self.0.lock().is_in_a_step = true;
    }

    /// The hops since then. `usage` gets what that has cost.
    pub(in crate::real) fn take(&self, usage: &mut Usage) -> Vec<(Ends, Hop)> {
        let state = &mut *self.0.lock();
        state.is_in_a_step = false;
        let passed_ns =
            state.until_ns.saturating_sub(std::mem::replace(&mut state.since_ns, state.until_ns)).max(1)
                as f64;
        let (heard_ns, cores) = (
            std::mem::take(&mut state.heard_ns),
            std::mem::take(&mut state.cost).as_nanos() as f64 / passed_ns,
        );
        usage.heard_share = (heard_ns as f64 / passed_ns).min(1.0);
        usage.observer_cores += cores;
        usage.generator_cores = (usage.generator_cores - cores).max(0.0);
        state.hearing.take(state.until_ns, heard_ns)
    }
}
