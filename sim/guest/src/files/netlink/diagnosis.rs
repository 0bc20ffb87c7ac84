//! `NETLINK_SOCK_DIAG`: a machine's sockets. Timers, memory and TCP's statistics are left out.

use super::{Request, filter, with_attributes};
use crate::abi::{OrErrno, Record, Result, fail, fail_if, field};
use crate::files::Listed;
use kernel::net::{Address, Family, Kind, ListedSocket, SocketState};
use libc::*;
use std::net::{IpAddr, SocketAddr};
use std::os::unix::ffi::OsStrExt;

const SOCK_DIAG_BY_FAMILY: u16 = 20;
/// The size of `inet_diag_req_v2`, and the attributes after it: a filter, and a protocol beyond 255.
const INET_REQUEST_BYTES: usize = 56;
const INET_DIAG_REQ_BYTECODE: u16 = 1;
const INET_DIAG_REQ_PROTOCOL: u16 = 3;

/// Linux lists every Unix socket, and of the others those that a packet can reach.
pub(crate) fn has_row(socket: &ListedSocket) -> bool {
    match (socket.family, socket.kind) {
        (Family::Unix, _) => true,
        (_, Kind::Datagram) => socket.local.ip().port() != 0,
        _ => socket.state != SocketState::Closed,
    }
}

pub(super) fn rows(all: &[Listed], request: &Request<'_>) -> Result<Vec<Record>> {
    fail_if(request.kind != SOCK_DIAG_BY_FAMILY, EOPNOTSUPP)?;
    let ([family, protocol], states): ([u8; 2], u32) =
        field(request.body, 0).zip(field(request.body, 4)).or_errno(EINVAL)?;
    let of = |family: Family| {
        all.iter().filter(move |Listed { socket, .. }| {
            let is_in_state = !request.is_dump || states >> socket.state as u32 & 1 == 1;
            socket.family == family && has_row(socket) && is_in_state
        })
    };
    let family = match family.into() {
        AF_UNIX => {
            let [number, shown]: [u32; 2] = field(request.body, 8).or_errno(EINVAL)?;
            let meant =
                of(Family::Unix).filter(|it| request.is_dump || it.socket.number == u64::from(number));
            let rows: Vec<_> = meant.map(|listed| unix_row(listed, shown)).collect();
            return fail_if(rows.is_empty() && !request.is_dump, ENOENT).map(|()| rows);
        }
        AF_INET => Family::Ipv4,
        AF_INET6 => Family::Ipv6,
        _ => return fail(ENOENT),
    };
    let wide_protocol =
        request.attribute(INET_REQUEST_BYTES, INET_DIAG_REQ_PROTOCOL).and_then(|it| field(it, 0));
    let kind = match wide_protocol.unwrap_or(protocol.into()) {
        IPPROTO_TCP => Kind::Stream,
        IPPROTO_UDP => Kind::Datagram,
        _ => return fail(ENOENT),
    };
    fail_if(request.body.len() < INET_REQUEST_BYTES, EINVAL)?;
    fail_if(!request.is_dump, EOPNOTSUPP)?;
    let ports = field::<[u16; 2]>(request.body, 8).unwrap_or_default().map(u16::from_be);
    let program = request.attribute(INET_REQUEST_BYTES, INET_DIAG_REQ_BYTECODE).unwrap_or_default();
    let mut rows = Vec::new();
    for listed in of(family).filter(|it| it.socket.kind == kind) {
        let ends = listed.ends();
        let has_ports = ports.iter().zip(ends).all(|(port, end)| [0, end.port()].contains(port));
        if has_ports && filter::selects(program, ends).or_errno(EINVAL)? {
            rows.push(inet_row(listed));
        }
    }
    Ok(rows)
}

impl Listed {
    /// Its own address and its peer's, which is all zeros if it has none.
    pub(crate) fn ends(&self) -> [SocketAddr; 2] {
        let local = self.socket.local.ip();
        let nobody = if local.is_ipv4() { IpAddr::from([0u8; 4]) } else { IpAddr::from([0u8; 16]) };
        [local, self.socket.peer.as_ref().map_or((nobody, 0).into(), Address::ip)]
    }
}

/// An `inet_diag_msg`.
fn inet_row(listed: &Listed) -> Record {
    let (Listed { socket, uid, .. }, ends) = (listed, listed.ends());
    let family = if socket.family == Family::Ipv4 { AF_INET } else { AF_INET6 };
    let head = Record::of([family as u8, socket.state as u8, 0, 0]).and(ends.map(|end| end.port().to_be()));
    let addressed = ends.iter().fold(head, |row, end| match end.ip() {
        IpAddr::V4(ip) => row.and(ip.octets()).and([0u32; 3]),
        IpAddr::V6(ip) => row.and(ip.octets()),
    });
    let figures = [0, socket.receive_queue as u32, socket.send_queue as u32, *uid, socket.number as u32];
    addressed.and(0u32).and(socket.number).and(figures)
}

/// A `unix_diag_msg`, with the attributes that the `UDIAG_SHOW_*` bits ask for.
fn unix_row(Listed { socket, uid, kind }: &Listed, shown: u32) -> Record {
    const NAME: (u32, u16) = (0x1, 0);
    const PEER: (u32, u16) = (0x4, 2);
    const QUEUES: (u32, u16) = (0x10, 4);
    const USER: (u32, u16) = (0x40, 7);
    let name = match &socket.local {
        Address::Path(path) => Some(Record::default().bytes(path.as_os_str().as_bytes()).and(0u8)),
        Address::Abstract(name) => Some(Record::of(0u8).bytes(name)),
        _ => None,
    };
    let known = [
        (NAME, name),
        (PEER, socket.unix_peer.map(|number| Record::of(number as u32))),
        (QUEUES, Some(Record::of([socket.receive_queue as u32, socket.send_queue as u32]))),
        (USER, Some(Record::of(*uid))),
    ];
    let wanted = known.iter().filter(|((bit, _), _)| shown & bit != 0);
    let attributes: Vec<_> =
        wanted.filter_map(|((_, kind), value)| Some((*kind, &value.as_ref()?.0[..]))).collect();
    let head = Record::of([AF_UNIX as u8, *kind as u8, socket.state as u8, 0]).and(socket.number as u32);
    with_attributes(head.and(socket.number), &attributes)
}
