//! The few requests of rtnetlink(7) that make the network, so that neither `ip` nor a second runtime is needed.

use nix::libc;
use nix::sys::socket::{AddressFamily, MsgFlags, SockFlag, SockProtocol, SockType, recv, send, socket};
use std::fs::File;
use std::io;
use std::net::Ipv4Addr;
use std::os::fd::{AsRawFd, OwnedFd};

pub(super) type Mac = [u8; 6];

pub(super) const LOOPBACK: i32 = 1;
/// Any segment that TCP hands to a device fits in one frame, and so can be sent again as it is.
const MTU: u32 = 65_535;
const PREFIX_BITS: u8 = 16;
const HEADER_BYTES: usize = 16;
const VETH_INFO_PEER: u16 = 1;

/// Configures the network namespace in which it was opened, from any thread.
pub(super) struct Netlink(OwnedFd);

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let mut bytes = [&(4 + value.len() as u16).to_ne_bytes(), &kind.to_ne_bytes(), value].concat();
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}

/// `struct ifinfomsg`.
fn link(index: i32, is_up: bool) -> Vec<u8> {
    let flags = if is_up { libc::IFF_UP } else { 0 };
    [0, index, flags, flags].map(i32::to_ne_bytes).concat()
}

fn named(index: i32, is_up: bool, name: &str) -> Vec<u8> {
    let name = attribute(libc::IFLA_IFNAME, format!("{name}\0").as_bytes());
    [link(index, is_up), name, attribute(libc::IFLA_MTU, &MTU.to_ne_bytes())].concat()
}

impl Netlink {
    pub(super) fn open() -> io::Result<Self> {
        let route = SockProtocol::NetlinkRoute;
        Ok(Netlink(socket(AddressFamily::Netlink, SockType::Raw, SockFlag::SOCK_CLOEXEC, route)?))
    }

    pub(super) fn add_bridge(&self, index: i32) -> io::Result<()> {
        let kind = attribute(libc::IFLA_LINKINFO, &attribute(libc::IFLA_INFO_KIND, b"bridge"));
        self.request(libc::RTM_NEWLINK, libc::NLM_F_CREATE, &[named(index, true, "bridge"), kind])
    }

    /// A cable from a new `port` of the bridge to `eth0` of another namespace, which gets the same index.
    pub(super) fn add_cable(&self, bridge: i32, port: i32, namespace: &File, mac: Mac) -> io::Result<()> {
        let place = attribute(libc::IFLA_NET_NS_FD, &namespace.as_raw_fd().to_ne_bytes());
        let peer = [named(port, false, "eth0"), attribute(libc::IFLA_ADDRESS, &mac), place].concat();
        let data = attribute(libc::IFLA_INFO_DATA, &attribute(VETH_INFO_PEER, &peer));
        let kind = attribute(libc::IFLA_LINKINFO, &[attribute(libc::IFLA_INFO_KIND, b"veth"), data].concat());
        let master = attribute(libc::IFLA_MASTER, &bridge.to_ne_bytes());
        self.request(
            libc::RTM_NEWLINK,
            libc::NLM_F_CREATE,
            &[named(port, true, &format!("port{port}")), master, kind],
        )
    }

    pub(super) fn bring_up(&self, index: i32) -> io::Result<()> {
        self.request(libc::RTM_NEWLINK, 0, &[link(index, true)])
    }

    pub(super) fn add_address(&self, index: i32, address: Ipv4Addr) -> io::Result<()> {
        // `struct ifaddrmsg`.
        let head = [[libc::AF_INET as u8, PREFIX_BITS, 0, 0], index.to_ne_bytes()].concat();
        self.request(
            libc::RTM_NEWADDR,
            libc::NLM_F_CREATE,
            &[head, attribute(libc::IFA_LOCAL, &address.octets())],
        )
    }

    /// From now on, frames for `address` go to `mac`, whatever ARP says.
    pub(super) fn set_neighbour(&self, index: i32, address: Ipv4Addr, mac: Mac) -> io::Result<()> {
        // `struct ndmsg`.
        let family = [libc::AF_INET as u8, 0, 0, 0];
        let head = [&family[..], &index.to_ne_bytes(), &libc::NUD_PERMANENT.to_ne_bytes(), &[0, 0]].concat();
        let parts = [head, attribute(libc::NDA_DST, &address.octets()), attribute(libc::NDA_LLADDR, &mac)];
        self.request(libc::RTM_NEWNEIGH, libc::NLM_F_CREATE | libc::NLM_F_REPLACE, &parts)
    }

    fn request(&self, kind: u16, flags: i32, parts: &[Vec<u8>]) -> io::Result<()> {
        let (body, flags) = (parts.concat(), (flags | libc::NLM_F_REQUEST | libc::NLM_F_ACK) as u16);
        let length = (HEADER_BYTES + body.len()) as u32;
        let message = [&length.to_ne_bytes()[..], &kind.to_ne_bytes(), &flags.to_ne_bytes(), &[0; 8], &body];
        send(self.0.as_raw_fd(), &message.concat(), MsgFlags::empty())?;
        // The answer has the error number after its header. The rest repeats the request.
        let mut answer = [0; HEADER_BYTES + 4];
        recv(self.0.as_raw_fd(), &mut answer, MsgFlags::empty())?;
        let [.., a, b, c, d] = answer;
        match i32::from_ne_bytes([a, b, c, d]) {
            0 => Ok(()),
            error => Err(io::Error::from_raw_os_error(-error)),
        }
    }
}
