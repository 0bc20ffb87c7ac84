//! The network between hosts, which has no way out: a bridge in a namespace of its own, and a cable to each.
//!
//! A healthy link is the kernel's alone. For a faulty one, the sender is told that its peer has the hardware address of
//! the `detour`, a thread that drops or delays frames. Unlike netem or nftables, that needs no further kernel module.
//!
//! | module | what it holds |
//! |---|---|
//! | `netlink` | requests to the kernel |
//! | `detour` | what becomes of the frames of a faulty link |
//! | `listener`, `calls` | what machines ask each other under load, and how long that takes |
//! | `frame` | addresses and checksums: pure |

mod calls;
mod detour;
mod frame;
mod listener;
mod netlink;

pub(super) use calls::Ends;
pub(super) use detour::{Link, Trouble};
pub(super) use listener::{Listener, now_ns};

use detour::Detour;
use frame::{DETOUR, mac_of};
use netlink::{LOOPBACK, Netlink};
use nix::sched::{CloneFlags, setns, unshare};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::net::Ipv4Addr;

/// Indices of devices, above those that a new namespace has by itself. The ports of hosts follow.
const BRIDGE: i32 = 100;
const DETOUR_PORT: i32 = 101;

pub(super) struct Network {
    /// Keeps the namespace of the bridge alive.
    hub: Netlink,
    namespace: File,
    /// With the index of each one's device. Locked for as long as links are changed.
    hosts: Mutex<BTreeMap<Ipv4Addr, (Netlink, i32)>>,
    detour: Detour,
}

/// Runs `job` in a network namespace, or in a new one. Sockets stay in the one where they were opened.
fn inside<T: Send>(namespace: Option<&File>, job: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
    let enter =
        || namespace.map_or_else(|| unshare(CloneFlags::CLONE_NEWNET), |it| setns(it, CloneFlags::empty()));
    std::thread::scope(|scope| {
        let thread = scope.spawn(|| enter().map_err(io::Error::from).and_then(|()| job()));
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

impl Network {
    /// `seed` decides which frames are lost, and their delays.
    pub(super) fn new(seed: u64) -> io::Result<Self> {
        let (hub, namespace) =
            inside(None, || Ok((Netlink::open()?, File::open("/proc/thread-self/ns/net")?)))?;
        hub.add_bridge(BRIDGE)?;
        let detour = inside(None, || {
            let namespace = File::open("/proc/thread-self/ns/net")?;
            hub.add_cable(BRIDGE, DETOUR_PORT, &namespace, DETOUR)?;
            Netlink::open()?.bring_up(DETOUR_PORT)?;
            Detour::start(seed)
        })?;
        Ok(Network { hub, namespace, hosts: Mutex::default(), detour })
    }

    /// To all but the clients.
    pub(super) fn listen(&self, clients: Ipv4Addr) -> io::Result<Listener> {
        Listener::start(&self.namespace, clients)
    }

    pub(super) fn connect(&self, namespace: &File, address: Ipv4Addr) -> io::Result<()> {
        let mut hosts = self.hosts.lock();
        let (own, port) = (inside(Some(namespace), Netlink::open)?, DETOUR_PORT + 1 + hosts.len() as i32);
        self.hub.add_cable(BRIDGE, port, namespace, mac_of(address))?;
        own.add_address(port, address)?;
        [LOOPBACK, port].into_iter().try_for_each(|index| own.bring_up(index))?;
        hosts.insert(address, (own, port));
        Ok(())
    }

    /// Troubles on one link add up.
    pub(super) fn disturb(&self, links: &[Link], trouble: Trouble) -> io::Result<()> {
        self.change(links, |troubles| troubles.push(trouble))
    }

    /// Undoes one call of [`Network::disturb`].
    pub(super) fn mend(&self, links: &[Link], trouble: Trouble) -> io::Result<()> {
        self.change(links, |troubles| {
            troubles.iter().position(|it| *it == trouble).map(|index| troubles.remove(index));
        })
    }

    fn change(&self, links: &[Link], edit: impl Fn(&mut Vec<Trouble>)) -> io::Result<()> {
        let hosts = self.hosts.lock();
        for link in links {
            let is_healthy = self.detour.change(*link, &edit);
            let (sender, port) = hosts.get(&link.from).ok_or(io::ErrorKind::AddrNotAvailable)?;
            sender.set_neighbour(*port, link.to, if is_healthy { mac_of(link.to) } else { DETOUR })?;
        }
        Ok(())
    }
}
