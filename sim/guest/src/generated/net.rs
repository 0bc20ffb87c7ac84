//! `/proc/PID/net`: a machine's sockets, interfaces and routes. No packet is counted.

use crate::files::{Interface, Listed, has_row};
use crate::fs::Node;
use crate::tasks::System;
use kernel::net::{Address, Family, Kind, SocketState};
use std::net::{IpAddr, SocketAddr};

type Entry = (&'static str, fn(&System) -> String);

const ENTRIES: &[Entry] = &[
    ("arp", |_| "IP address       HW type     Flags       HW address            Mask     Device\n".into()),
    ("dev", devices),
    ("netlink", |_| {
        "sk               Eth Pid        Groups   Rmem     Wmem     Dump  Locks    Drops    Inode\n".into()
    }),
    ("packet", |_| "sk               RefCnt Type Proto  Iface R Rmem   User   Inode\n".into()),
    ("raw", |_| INET_HEAD.into()),
    ("raw6", |_| INET_HEAD.into()),
    ("route", routes),
    ("tcp", |system| inet(system, Family::Ipv4, Kind::Stream)),
    ("tcp6", |system| inet(system, Family::Ipv6, Kind::Stream)),
    ("udp", |system| inet(system, Family::Ipv4, Kind::Datagram)),
    ("udp6", |system| inet(system, Family::Ipv6, Kind::Datagram)),
    ("unix", unix),
];

const INET_HEAD: &str =
    "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n";

pub(super) fn names() -> Vec<String> {
    ENTRIES.iter().map(|(name, _)| (*name).to_owned()).collect()
}

pub(super) fn generate(system: &System, name: &str) -> Option<Node> {
    ENTRIES.iter().find(|(known, _)| *known == name).map(|(_, make)| Node::text(make(system)))
}

fn sockets(system: &System, family: Family) -> impl Iterator<Item = Listed> {
    let all = system.in_transit.list(&system.world, system.machine);
    all.into_iter().filter(move |it| it.socket.family == family && has_row(&it.socket))
}

/// Each word of the address as it lies in memory.
fn hex(ip: IpAddr) -> String {
    let octets = match ip {
        IpAddr::V4(ip) => ip.octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    octets.as_chunks().0.iter().map(|word| format!("{:08X}", u32::from_ne_bytes(*word))).collect()
}

fn inet(system: &System, family: Family, kind: Kind) -> String {
    let row = |(index, listed): (usize, Listed)| {
        let [local, peer] =
            listed.ends().map(|end: SocketAddr| format!("{}:{:04X}", hex(end.ip()), end.port()));
        let Listed { socket, uid, .. } = listed;
        let unsent = if socket.state == SocketState::Listening { 0 } else { socket.send_queue };
        let rest =
            if kind == Kind::Stream { "1 0000000000000000 100 0 0 10 0" } else { "2 0000000000000000 0" };
        format!(
            "{index:4}: {local} {peer} {:02X} {unsent:08X}:{:08X} 00:00000000 00000000 {uid:5}        0 {} {rest}\n",
            socket.state as u8, socket.receive_queue, socket.number
        )
    };
    let rows: String =
        sockets(system, family).filter(|it| it.socket.kind == kind).enumerate().map(row).collect();
    format!("{INET_HEAD}{rows}")
}

fn unix(system: &System) -> String {
    const ACCEPTS: u32 = 1 << 16;
    let row = |Listed { socket, kind, .. }| {
        let flags = if socket.state == SocketState::Listening { ACCEPTS } else { 0 };
        let state = if socket.state == SocketState::Established { 3 } else { 1 };
        let name = match &socket.local {
            Address::Path(path) => format!(" {}", path.display()),
            Address::Abstract(name) => format!(" @{}", String::from_utf8_lossy(name).replace('\0', "@")),
            _ => String::new(),
        };
        format!(
            "0000000000000000: 00000002 00000000 {flags:08X} {kind:04X} {state:02X} {:5}{name}\n",
            socket.number
        )
    };
    let rows: String = sockets(system, Family::Unix).map(row).collect();
    format!("Num       RefCount Protocol Flags    Type St Inode Path\n{rows}")
}

fn devices(system: &System) -> String {
    let row = |interface: &Interface| format!("{:>6}:{}\n", interface.name, "       0".repeat(16));
    format!(
        "Inter-|   Receive                                                |  Transmit\n \
         face |bytes    packets errs drop fifo frame compressed multicast|\
         bytes    packets errs drop fifo colls carrier compressed\n{}",
        Interface::all(system.address).iter().map(row).collect::<String>()
    )
}

/// Every address is on the link of `eth0`.
fn routes(system: &System) -> String {
    let row = |it: &Interface| format!("{}\t00000000\t00000000\t0001\t0\t0\t0\t00000000\t0\t0\t0\n", it.name);
    let rows: String =
        Interface::all(system.address).iter().filter(|it| !it.address.is_loopback()).map(row).collect();
    format!("Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n{rows}")
}
