//! Control messages: the descriptors, credentials and IP headers that `sendmsg` and `recvmsg` pass beside the bytes.

use crate::abi::{OrErrno, Record, Result, fail, fail_if, field};
use crate::files::{Enclosures, Identity, Message, Socket};
use crate::tasks::Thread;
use kernel::net::{Envelope, Family};
use libc::*;
use std::net::IpAddr;

const HEADER_BYTES: usize = size_of::<cmsghdr>();
/// `SCM_MAX_FD`.
const MOST_RIGHTS: usize = 253;
/// Who seems to have sent what came without credentials.
const NOBODY: Identity = [0, 65_534, 65_534];

/// The control buffer of a `recvmsg`.
pub(super) struct Control {
    pub(super) bytes: Vec<u8>,
    room: usize,
    pub(super) is_cut: bool,
}

impl Control {
    /// What does not fit is cut off.
    fn put(&mut self, level: i32, kind: i32, Record(data): Record) {
        let left = self.room - self.bytes.len();
        let len = left.min(HEADER_BYTES + data.len());
        self.is_cut |= len < HEADER_BYTES + data.len();
        if len >= HEADER_BYTES {
            let message = Record::of(len).and([level, kind]).bytes(&data[..len - HEADER_BYTES]);
            self.bytes.extend(message.up_to(left.min(len.next_multiple_of(8))).0);
        }
    }

    /// What the socket has asked to know of a datagram.
    fn put_headers(&mut self, socket: &Socket, envelope: Envelope) {
        let Envelope { local: Some(local), hop_limit: Some(hop_limit), class: Some(class), .. } = envelope
        else {
            return;
        };
        let interface: u32 = if local.is_loopback() { 1 } else { 2 };
        let mut offer = |level, option, kind, data| {
            if socket.has(level, option) {
                self.put(level, kind, data);
            }
        };
        match local {
            IpAddr::V4(ip) => {
                offer(
                    SOL_IPV6,
                    IPV6_RECVPKTINFO,
                    IPV6_PKTINFO,
                    Record::of(ip.to_ipv6_mapped().octets()).and(interface),
                );
                offer(SOL_IP, IP_PKTINFO, IP_PKTINFO, Record::of(interface).and([ip.octets(); 2]));
                offer(SOL_IP, IP_RECVTTL, IP_TTL, Record::of(u32::from(hop_limit)));
                offer(SOL_IP, IP_RECVTOS, IP_TOS, Record::of(class));
            }
            IpAddr::V6(ip) => {
                offer(SOL_IPV6, IPV6_RECVPKTINFO, IPV6_PKTINFO, Record::of(ip.octets()).and(interface));
                offer(SOL_IPV6, IPV6_RECVHOPLIMIT, IPV6_HOPLIMIT, Record::of(u32::from(hop_limit)));
                offer(SOL_IPV6, IPV6_RECVTCLASS, IPV6_TCLASS, Record::of(u32::from(class)));
            }
        }
    }
}

/// Takes in what a program says of a datagram's IP header.
fn mark(envelope: &mut Envelope, key: [i32; 2], data: &[u8]) -> Result<()> {
    let number = || field::<i32>(data, 0).filter(|_| data.len() == 4).or_errno(EINVAL);
    let byte = || u8::try_from(number()?).ok().or_errno(EINVAL);
    match key {
        [SOL_IPV6, IPV6_HOPLIMIT | IPV6_TCLASS] if number()? == -1 => {}
        [SOL_IP, IP_TTL] if byte()? == 0 => return fail(EINVAL),
        [SOL_IP, IP_TTL] | [SOL_IPV6, IPV6_HOPLIMIT] => envelope.hop_limit = Some(byte()?),
        [SOL_IP, IP_TOS] if data.len() == 1 => envelope.class = Some(data[0]),
        [SOL_IP, IP_TOS] | [SOL_IPV6, IPV6_TCLASS] => envelope.class = Some(byte()?),
        [SOL_IP, IP_PKTINFO] if data.len() == size_of::<in_pktinfo>() => {
            envelope.local = field::<[u8; 4]>(data, 4).map(IpAddr::from);
        }
        [SOL_IPV6, IPV6_PKTINFO] if data.len() >= size_of::<in6_pktinfo>() => {
            envelope.local = field::<[u8; 16]>(data, 0).map(IpAddr::from);
        }
        _ => return fail(EINVAL),
    }
    Ok(())
}

impl Thread {
    /// Reads the control buffer of a `sendmsg`. As on Linux, a protocol passes over the levels of others.
    pub(super) fn read_control(&self, socket: &Socket, mut control: &[u8]) -> Result<(Envelope, Enclosures)> {
        let (mut envelope, mut enclosures) = (Envelope::default(), Enclosures::default());
        let is_udp = !socket.is_unix() && !socket.is_stream();
        while let Some((len, key)) = field::<usize>(control, 0).zip(field::<[i32; 2]>(control, 8)) {
            let data = control.get(HEADER_BYTES..len).or_errno(EINVAL)?;
            match key {
                [SOL_SOCKET, SCM_RIGHTS | SCM_CREDENTIALS] if !socket.is_unix() => {}
                [SOL_SOCKET, SCM_RIGHTS] => {
                    fail_if(enclosures.rights.len() + data.len() / 4 > MOST_RIGHTS, EINVAL)?;
                    for fd in data.as_chunks().0 {
                        enclosures.rights.push(self.process.file(i32::from_ne_bytes(*fd))?);
                    }
                }
                [SOL_SOCKET, SCM_CREDENTIALS] => enclosures.sender = Some(self.claimed_identity(data)?),
                [SOL_SOCKET, _] => return fail(EINVAL),
                [SOL_IPV6, _] if socket.inner.family() != Family::Ipv6 => {}
                [SOL_IP | SOL_IPV6 | SOL_UDP, _] if is_udp => mark(&mut envelope, key, data)?,
                _ => {}
            }
            control = control.get(len.next_multiple_of(8)..).unwrap_or_default();
        }
        Ok((envelope, enclosures))
    }

    /// Only root may pass for somebody else.
    fn claimed_identity(&self, data: &[u8]) -> Result<Identity> {
        let claimed @ [pid, uid, gid] =
            field::<Identity>(data, 0).filter(|_| data.len() == size_of::<ucred>()).or_errno(EINVAL)?;
        let own = self.process.state().credentials.clone();
        let is_true =
            pid.cast_signed() == self.process.pid && own.uids.contains(&uid) && own.gids.contains(&gid);
        fail_if(uid == u32::MAX || gid == u32::MAX, EINVAL)?;
        fail_if(!is_true && !self.is_root(), EPERM)?;
        self.system.process(pid.cast_signed()).map(|_| claimed)
    }

    /// Fills the control buffer of a `recvmsg`, and installs the descriptors that fit into it.
    pub(super) fn fill_control(
        &self,
        socket: Option<&Socket>,
        message: &Message,
        room: usize,
        flags: i32,
    ) -> Control {
        let mut control = Control { bytes: Vec::new(), room, is_cut: false };
        let (Some(socket), Enclosures { rights, sender }) = (socket, &message.enclosures) else {
            return control;
        };
        control.put_headers(socket, message.envelope);
        if socket.is_unix() && socket.wants_credentials() {
            control.put(SOL_SOCKET, SCM_CREDENTIALS, Record::of(sender.unwrap_or(NOBODY)));
        }
        let fitting = rights.iter().take((room - control.bytes.len()).saturating_sub(HEADER_BYTES) / 4);
        let fds: Vec<i32> = fitting
            .map_while(|file| self.process.install(file.clone(), 0, flags & MSG_CMSG_CLOEXEC != 0).ok())
            .collect();
        if !fds.is_empty() {
            control.put(SOL_SOCKET, SCM_RIGHTS, Record::default().bytes(bytemuck::cast_slice(&fds)));
        }
        control.is_cut |= fds.len() < rights.len();
        control
    }
}
