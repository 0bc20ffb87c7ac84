//! A thread that gets the frames of faulty links, and drops them or sends them on later.

use super::frame::{ends, forward};
use nix::poll::{PollFd, PollFlags, ppoll};
use nix::sys::socket::sockopt::RcvBuf;
use nix::sys::socket::{self, AddressFamily, MsgFlags, SockFlag, SockProtocol, SockType};
use parking_lot::Mutex;
use seedstorm_plan::Shape;
use seedstorm_template::Random;
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::Ipv4Addr;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

/// Beyond this, a link drops frames, as a router does.
const MOST_WAITING_BYTES: usize = 32 << 20;
const LARGEST_FRAME: usize = 1 << 17;
/// How soon it notices that a clog has ended, or the run.
const GLANCE: Duration = Duration::from_millis(10);

/// One direction between two hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::real) struct Link {
    pub(in crate::real) from: Ipv4Addr,
    pub(in crate::real) to: Ipv4Addr,
}

/// What a link does to frames. It keeps their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::real) enum Trouble {
    Loss {
        percent: u64,
    },
    Delay {
        shape: Shape,
        typical: Duration,
        worst: Duration,
    },
    /// Holds them all.
    Clog,
}

impl Trouble {
    pub(in crate::real) const CUT: Self = Trouble::Loss { percent: 100 };

    /// `None` if the frame is lost. The shapes are those of the simulation.
    fn delay(self, random: &mut Random) -> Option<Duration> {
        let share = random.share();
        let between = |low: Duration, high: Duration| low + high.saturating_sub(low).mul_f64(share);
        Some(match self {
            Trouble::Loss { percent } if random.below(100) < percent => return None,
            Trouble::Loss { .. } | Trouble::Clog => Duration::ZERO,
            Trouble::Delay { shape, typical, worst } => match shape {
                Shape::Fixed => typical,
                Shape::Uniform => between(typical, worst),
                Shape::Exponential => worst.min(typical / 4 + typical.mul_f64(-(1.0 - share).ln())),
                Shape::TwoMode if random.below(20) == 0 => between(worst / 2, worst),
                Shape::TwoMode => between(typical / 2, typical),
            },
        })
    }
}

#[derive(Default)]
struct Lane {
    troubles: Vec<Trouble>,
    /// With the time at which each is due.
    waiting: VecDeque<(Instant, Vec<u8>)>,
    waiting_bytes: usize,
}

impl Lane {
    fn admit(&mut self, frame: &[u8], now: Instant, random: &mut Random) {
        let delay: Option<Duration> = self.troubles.iter().map(|trouble| trouble.delay(random)).sum();
        if let Some(delay) = delay.filter(|_| self.waiting_bytes < MOST_WAITING_BYTES) {
            self.waiting_bytes += frame.len();
            self.waiting.push_back((now + delay, frame.to_vec()));
        }
    }

    fn next_due(&self) -> Option<Instant> {
        self.waiting.front().map(|(due, _)| *due).filter(|_| !self.troubles.contains(&Trouble::Clog))
    }

    fn take_due(&mut self, now: Instant) -> Option<Vec<u8>> {
        self.next_due().filter(|due| *due <= now)?;
        let (_, frame) = self.waiting.pop_front()?;
        self.waiting_bytes -= frame.len();
        Some(frame)
    }
}

type Lanes = Mutex<BTreeMap<Link, Lane>>;

/// The thread ends soon after this is dropped.
pub(super) struct Detour(Arc<Lanes>);

impl Detour {
    /// On `eth0` of this thread's namespace.
    pub(super) fn start(seed: u64) -> io::Result<Self> {
        let socket = socket::socket(
            AddressFamily::Packet,
            SockType::Raw,
            SockFlag::SOCK_CLOEXEC,
            SockProtocol::EthAll,
        )?;
        let mut devices = nix::ifaddrs::getifaddrs()?.filter(|device| device.interface_name == "eth0");
        let device = devices.find_map(|device| device.address?.as_link_addr().copied());
        socket::bind(socket.as_raw_fd(), &device.ok_or(io::ErrorKind::NotFound)?)?;
        socket::setsockopt(&socket, RcvBuf, &MOST_WAITING_BYTES)?;
        let lanes = Arc::default();
        let shared = Arc::downgrade(&lanes);
        std::thread::Builder::new().name("detour".into()).spawn(move || relay(&socket, &shared, seed))?;
        Ok(Detour(lanes))
    }

    /// True if the link is then without trouble.
    pub(super) fn change(&self, link: Link, edit: impl Fn(&mut Vec<Trouble>)) -> bool {
        let mut lanes = self.0.lock();
        let troubles = &mut lanes.entry(link).or_default().troubles;
        edit(troubles);
        troubles.is_empty()
    }
}

/// A call that fails here loses a frame, which a network may do.
fn relay(socket: &OwnedFd, lanes: &Weak<Lanes>, seed: u64) {
    let (mut buffer, mut random) = (vec![0; LARGEST_FRAME], Random::new(seed, u64::MAX));
    while let Some(lanes) = lanes.upgrade() {
        let next = lanes.lock().values().filter_map(Lane::next_due).min();
        let pause = next.map_or(GLANCE, |due| GLANCE.min(due.saturating_duration_since(Instant::now())));
        let _ = ppoll(&mut [PollFd::new(socket.as_fd(), PollFlags::POLLIN)], Some(pause.into()), None);
        let length = socket::recv(socket.as_raw_fd(), &mut buffer, MsgFlags::MSG_DONTWAIT).unwrap_or(0);
        let (mut lanes, now, frame) = (lanes.lock(), Instant::now(), &buffer[..length]);
        if let Some(lane) = ends(frame).and_then(|(from, to)| lanes.get_mut(&Link { from, to })) {
            lane.admit(frame, now, &mut random);
        }
        for (link, lane) in lanes.iter_mut() {
            while let Some(mut frame) = lane.take_due(now) {
                forward(&mut frame, link.to);
                let _ = socket::send(socket.as_raw_fd(), &frame, MsgFlags::empty());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn troubles_add_up_and_keep_the_order() {
        let (now, second, random) = (Instant::now(), Duration::from_secs(1), &mut Random::new(1, 1));
        let slow = Trouble::Delay { shape: Shape::Fixed, typical: second, worst: second };
        let mut lane = Lane::default();
        for (frame, troubles) in
            [(1, vec![slow, slow]), (2, vec![slow, Trouble::CUT]), (3, vec![Trouble::Clog])]
        {
            lane.troubles = troubles;
            lane.admit(&[frame], now, random);
        }
        assert_eq!(lane.take_due(now + 9 * second), None, "it is clogged");
        lane.troubles.clear();
        assert_eq!(lane.take_due(now + second), None);
        assert_eq!([(); 3].map(|()| lane.take_due(now + 2 * second)), [Some(vec![1]), Some(vec![3]), None]);
    }
}
