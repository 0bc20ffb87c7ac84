//! Socket options. One that is not known is refused as by a kernel that is too old for it.

use super::sockets::socket_of;
use crate::abi::{OrErrno, Record, Result, Unit, fail, fail_if, field};
use crate::files::{Description, Netlink, READABLE, Socket};
use crate::tasks::Thread;
use crate::time::Deadline;
use kernel::net::{Family, Kind, Settings, SocketState};
use libc::*;
use std::net::IpAddr;
use std::time::Duration;

calls! { |thread|
    setsockopt(fd: Fd, level: Int, name: Int, value: Input, len: Size) => {
        let description = thread.process.file(fd)?;
        let read = || thread.memory().read(value, u64::try_from(len as i32).ok().or_errno(EINVAL)?.min(256));
        match description.downcast() {
            Some(netlink) => set_of_netlink(netlink, (level, name), read()?),
            None => set(socket_of(&description)?, (level, name), read()?),
        }
    };
    getsockopt(fd: Fd, level: Int, name: Int, value: Pointer, len: Pointer) => {
        let description = thread.process.file(fd)?;
        let Record(mut bytes) = match description.downcast() {
            Some(netlink) => get_of_netlink(netlink, (level, name))?,
            None => get(socket_of(&description)?, (level, name))?,
        };
        bytes.truncate(usize::try_from(thread.memory().get::<i32>(len)?).ok().or_errno(EINVAL)?);
        thread.memory().write(value, &bytes).and(thread.memory().put(len, bytes.len() as u32))
    };
}

/// A level and a name.
type Key = (i32, i32);

/// How to read and to write an option that is a number among the kernel's settings.
type Setting = (fn(&Settings) -> u32, fn(&mut Settings, u32));

/// -1 asks for the default.
fn or_default(value: u32, default: u32) -> u32 {
    if value == u32::MAX { default } else { value }
}

fn setting(key: Key) -> Option<Setting> {
    macro_rules! field {
        (flag $name:ident) => {
            (|it| it.$name.into(), |it, value| it.$name = value != 0)
        };
        (number $name:ident) => {
            (|it| it.$name as _, |it, value| it.$name = value as _)
        };
        (seconds $name:ident) => {
            (|it| it.$name.as_secs() as u32, |it, value| it.$name = Duration::from_secs(value.into()))
        };
    }
    Some(match key {
        (SOL_SOCKET, SO_REUSEADDR) => field!(flag reuse_address),
        (SOL_SOCKET, SO_REUSEPORT) => field!(flag reuse_port),
        (SOL_SOCKET, SO_KEEPALIVE) => field!(flag keep_alive),
        (SOL_SOCKET, SO_BROADCAST) => field!(flag broadcast),
        (SOL_SOCKET, SO_SNDBUF) => {
            (|it| it.send_buffer_bytes() as u32, |it, len| it.set_send_buffer_bytes(len as usize))
        }
        (SOL_SOCKET, SO_RCVBUF) => {
            (|it| it.receive_buffer_bytes() as u32, |it, len| it.set_receive_buffer_bytes(len as usize))
        }
        (SOL_TCP, TCP_NODELAY) => field!(flag no_delay),
        (SOL_TCP, TCP_QUICKACK) => field!(flag quick_ack),
        (SOL_TCP, TCP_KEEPIDLE) => field!(seconds keep_alive_idle),
        (SOL_TCP, TCP_KEEPINTVL) => field!(seconds keep_alive_interval),
        (SOL_TCP, TCP_KEEPCNT) => field!(number keep_alive_probes),
        (SOL_TCP, TCP_SYNCNT) => field!(number connect_retries),
        (SOL_TCP, TCP_USER_TIMEOUT) => (
            |it| it.user_timeout.unwrap_or_default().as_millis() as u32,
            |it, ms| it.user_timeout = (ms != 0).then(|| Duration::from_millis(ms.into())),
        ),
        (SOL_IP, IP_TTL) | (SOL_IPV6, IPV6_UNICAST_HOPS) => {
            (|it| it.ttl, |it, hops| it.ttl = or_default(hops, 64))
        }
        (SOL_IP, IP_TOS) => field!(number type_of_service),
        (SOL_IP, IP_MULTICAST_TTL) => {
            (|it| it.multicast_ttl_v4, |it, hops| it.multicast_ttl_v4 = or_default(hops, 1))
        }
        (SOL_IP, IP_MULTICAST_LOOP) => field!(flag multicast_loop_v4),
        (SOL_IPV6, IPV6_MULTICAST_LOOP) => field!(flag multicast_loop_v6),
        (SOL_IPV6, IPV6_V6ONLY) => field!(flag v6_only),
        (SOL_IPV6, IPV6_TCLASS) => {
            (|it| it.traffic_class.into(), |it, class| it.traffic_class = or_default(class, 0) as u8)
        }
        _ => return None,
    })
}

/// The first value of an option that is kept with the socket. The timeouts and the requests for control messages take
/// effect from there. The others only tune, or concern what never happens on the simulated network.
fn remembered(key: Key) -> Option<Record> {
    Some(match key {
        (SOL_SOCKET, SO_RCVTIMEO | SO_SNDTIMEO) => Record::of([0u64; 2]),
        (SOL_TCP, TCP_MAXSEG) => Record::of(1448),
        (SOL_TCP, TCP_CONGESTION) => Record::default().text(b"cubic", 16),
        (SOL_IP, IP_MTU_DISCOVER) | (SOL_IPV6, IPV6_MTU_DISCOVER | IPV6_MULTICAST_HOPS) => Record::of(1),
        (SOL_SOCKET, SO_PRIORITY | SO_OOBINLINE | SO_DONTROUTE | SO_DEBUG | SO_INCOMING_CPU)
        | (SOL_TCP, TCP_CORK | TCP_DEFER_ACCEPT | TCP_FASTOPEN | TCP_NOTSENT_LOWAT | TCP_LINGER2)
        | (SOL_IP, IP_RECVERR | IP_MULTICAST_IF | IP_BIND_ADDRESS_NO_PORT)
        | (SOL_IP, IP_PKTINFO | IP_RECVTOS | IP_RECVTTL)
        | (SOL_IPV6, IPV6_RECVERR | IPV6_MULTICAST_IF | IPV6_DONTFRAG)
        | (SOL_IPV6, IPV6_RECVPKTINFO | IPV6_RECVTCLASS | IPV6_RECVHOPLIMIT) => Record::of(0),
        _ => return None,
    })
}

/// The value of an option of which no other value is simulated.
fn fixed(key: Key) -> Option<Record> {
    Some(match key {
        (SOL_SOCKET, SO_RCVLOWAT | SO_SNDLOWAT) | (SOL_IP, IP_MULTICAST_ALL) => Record::of(1),
        (SOL_IP, IP_FREEBIND) => Record::of(0),
        (SOL_IP, IP_OPTIONS) => Record::default(),
        _ => return None,
    })
}

fn has_level(socket: &Socket, level: i32) -> bool {
    match level {
        SOL_IP => !socket.is_unix(),
        SOL_IPV6 => socket.inner.family() == Family::Ipv6,
        SOL_TCP => !socket.is_unix() && socket.is_stream(),
        SOL_UDP => !socket.is_unix() && !socket.is_stream(),
        _ => level == SOL_SOCKET,
    }
}

/// Only the options of IPv4 take a single byte too.
fn number_in(key: Key, value: &[u8]) -> Result<u32> {
    field(value, 0)
        .or(value.first().filter(|_| key.0 == SOL_IP).map(|byte| u32::from(*byte)))
        .or_errno(EINVAL)
}

/// The value of a remembered option, as it is read back.
fn checked(key: Key, value: &[u8]) -> Result<Record> {
    Ok(match key {
        (SOL_SOCKET, SO_RCVTIMEO | SO_SNDTIMEO) => {
            let time @ [_, micros]: [u64; 2] = field(value, 0).or_errno(EINVAL)?;
            fail_if(micros >= 1_000_000, EDOM).map(|()| Record::of(time))?
        }
        (SOL_TCP, TCP_CONGESTION) => match value.split(|byte| *byte == 0).next().unwrap_or_default() {
            name @ (b"cubic" | b"reno") => Record::default().text(name, 16),
            _ => return fail(ENOENT),
        },
        _ => Record::of(number_in(key, value)?),
    })
}

fn set(socket: &Socket, key: Key, value: Vec<u8>) -> Result<()> {
    let inner = &socket.inner;
    fail_if(!has_level(socket, key.0), if socket.is_unix() { EOPNOTSUPP } else { ENOPROTOOPT })?;
    match (key, setting(key)) {
        (_, Some((_, write))) => {
            let number = number_in(key, &value)?;
            fail_if(key == (SOL_IPV6, IPV6_TCLASS) && or_default(number, 0) > 255, EINVAL)?;
            inner.configure(|settings| write(settings, number))?;
        }
        ((SOL_SOCKET, SO_PASSCRED), _) => socket.want_credentials(number_in(key, &value)? != 0),
        ((SOL_SOCKET, SO_LINGER), _) => {
            let [is_on, seconds]: [u32; 2] = field(&value, 0).or_errno(EINVAL)?;
            inner.configure(|settings| {
                settings.linger = (is_on != 0).then(|| Duration::from_secs(seconds.into()))
            })?;
        }
        ((SOL_IP, name @ (IP_ADD_MEMBERSHIP | IP_DROP_MEMBERSHIP)), _) => {
            inner.set_membership(
                IpAddr::from(field::<[u8; 4]>(&value, 0).or_errno(EINVAL)?),
                name == IP_ADD_MEMBERSHIP,
            )?;
        }
        ((SOL_IPV6, name @ (IPV6_ADD_MEMBERSHIP | IPV6_DROP_MEMBERSHIP)), _) => {
            inner.set_membership(
                IpAddr::from(field::<[u8; 16]>(&value, 0).or_errno(EINVAL)?),
                name == IPV6_ADD_MEMBERSHIP,
            )?;
        }
        _ if remembered(key).is_some() => {
            drop(socket.options.borrow_mut().insert(key, checked(key, &value)?.0))
        }
        _ => fail_if(fixed(key).is_none_or(|Record(only)| only != value), ENOPROTOOPT)?,
    }
    Ok(())
}

fn get(socket: &Socket, key: Key) -> Result<Record> {
    let (inner, settings) = (&socket.inner, socket.inner.settings());
    let (is_unix, is_datagram) = (inner.family() == Family::Unix, inner.kind() == Kind::Datagram);
    let state = || inner.listed().map_or(SocketState::Closed, |listed| listed.state);
    fail_if(
        !has_level(socket, key.0),
        if inner.family() == Family::Ipv6 { ENOPROTOOPT } else { EOPNOTSUPP },
    )?;
    Ok(match key {
        (SOL_SOCKET, SO_ERROR) => {
            Record::of(inner.take_error()?.and_then(|error| error.raw_os_error()).unwrap_or(0))
        }
        (SOL_SOCKET, SO_TYPE) => Record::of(socket.kind()),
        (SOL_SOCKET, SO_DOMAIN) if is_unix => Record::of(AF_UNIX),
        (SOL_SOCKET, SO_DOMAIN) => {
            Record::of(if inner.family() == Family::Ipv4 { AF_INET } else { AF_INET6 })
        }
        (SOL_SOCKET, SO_PROTOCOL) if is_unix => Record::of(0),
        (SOL_SOCKET, SO_PROTOCOL) => Record::of(if is_datagram { IPPROTO_UDP } else { IPPROTO_TCP }),
        (SOL_SOCKET, SO_ACCEPTCONN) => Record::of(i32::from(state() == SocketState::Listening)),
        (SOL_SOCKET, SO_PEERCRED) => Record::of(socket.peer_identity()),
        (SOL_SOCKET, SO_PASSCRED) => Record::of(i32::from(socket.wants_credentials())),
        (SOL_SOCKET, SO_LINGER) => {
            Record::of(settings.linger.map_or([0, 0], |time| [1, time.as_secs() as u32]))
        }
        // The state, and no statistics.
        (SOL_TCP, TCP_INFO) => Record::of(state() as u8).up_to(232),
        _ => (setting(key).map(|(read, _)| Record::of(read(&settings))))
            .or_else(|| socket.options.borrow().get(&key).cloned().map(Record))
            .or_else(|| remembered(key))
            .or_else(|| fixed(key))
            .or_errno(ENOPROTOOPT)?,
    })
}

/// None of these changes what a netlink socket answers: its buffers never fill, and its groups have no news.
fn set_of_netlink(netlink: &Netlink, key: Key, value: Vec<u8>) -> Result<()> {
    let is_known = matches!(
        key,
        (SOL_SOCKET, SO_SNDBUF | SO_RCVBUF | SO_REUSEADDR | SO_SNDTIMEO | SO_RCVTIMEO)
            | (
                SOL_NETLINK,
                NETLINK_ADD_MEMBERSHIP | NETLINK_DROP_MEMBERSHIP | NETLINK_NO_ENOBUFS | NETLINK_EXT_ACK
            )
    );
    fail_if(!is_known, ENOPROTOOPT)?;
    netlink.options.borrow_mut().insert(key, checked(key, &value)?.0);
    Ok(())
}

fn get_of_netlink(netlink: &Netlink, key: Key) -> Result<Record> {
    let first = match key {
        (SOL_SOCKET, SO_TYPE) => Some(SOCK_RAW),
        (SOL_SOCKET, SO_DOMAIN) => Some(AF_NETLINK),
        (SOL_SOCKET, SO_PROTOCOL) => Some(netlink.protocol()),
        (SOL_SOCKET, SO_ERROR | SO_ACCEPTCONN) => Some(0),
        (SOL_SOCKET, SO_SNDBUF | SO_RCVBUF) => Some(212_992),
        _ => None,
    };
    netlink.options.borrow().get(&key).cloned().map(Record).or(first.map(Record::of)).or_errno(ENOPROTOOPT)
}

impl Thread {
    /// By `SO_RCVTIMEO` or `SO_SNDTIMEO`, for a wait that begins now.
    pub(super) fn socket_deadline(&self, description: &Description, events: i32) -> Option<Deadline> {
        let of_netlink = || description.downcast::<Netlink>().map(|netlink| &netlink.options);
        let options = description.downcast::<Socket>().map(|socket| &socket.options).or_else(of_netlink)?;
        let key = (SOL_SOCKET, if events == READABLE { SO_RCVTIMEO } else { SO_SNDTIMEO });
        let span_ns = Unit::Micros.decode(field(options.borrow().get(&key)?, 0)?).ok()?;
        (span_ns > 0).then(|| self.system.clock.after(span_ns))
    }
}
