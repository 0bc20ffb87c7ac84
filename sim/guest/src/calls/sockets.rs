//! Opening, binding and connecting sockets.

use super::addresses::encode;
use crate::abi::{OrErrno, Result, Stop, fail, fail_if};
use crate::files::{Description, Identity, Interface, Netlink, READABLE, Socket, Subject, WRITABLE};
use crate::tap::GLANCE_NS;
use crate::tasks::{Restart, Thread};
use kernel::net::{Address, Descriptor, Family, Kind};
use libc::*;
use std::net::Shutdown;
use std::os::unix::ffi::OsStrExt;
use std::rc::Rc;

calls! { |thread|
    socket(family: Int, kind: Flags, protocol: Int) => thread.open_socket(family, kind, protocol);
    socketpair(family: Int, kind: Flags, protocol: Int, ends: Pointer) =>
        thread.open_socket_pair(family, kind, protocol, ends);
    bind(fd: Fd, address: Address, len: Size) => thread.bind(&*thread.process.file(fd)?, address, len);
    listen(fd: Fd, backlog: Int) => thread.with_socket(fd, |socket| {
        socket.inner.listen(backlog.cast_unsigned().min(4096))?;
        socket.set_peer_identity(thread.identity());
        Ok(())
    });
    accept(fd: Fd, address: Pointer, len: Pointer) => thread.accept(fd, address, len, 0).await;
    accept4(fd: Fd, address: Pointer, len: Pointer, flags: Flags) => thread.accept(fd, address, len, flags).await;
    connect(fd: Fd, address: Address, len: Size) => thread.connect(fd, address, len).await;
    shutdown(fd: Fd, how: Int) => thread.with_socket(fd, |socket| {
        let sides = [Shutdown::Read, Shutdown::Write, Shutdown::Both];
        Ok(socket.inner.shutdown(*sides.get(how as usize).or_errno(EINVAL)?)?)
    });
    getsockname(fd: Fd, address: Pointer, len: Pointer) => match thread.process.file(fd)?.downcast::<Netlink>() {
        Some(netlink) => thread.put_address(address, len, Netlink::address(netlink.port.get())),
        None => thread.with_socket(fd, |it| thread.put_address(address, len, encode(&it.inner.local_address()))),
    };
    getpeername(fd: Fd, address: Pointer, len: Pointer) =>
        thread.with_socket(fd, |socket| thread.put_address(address, len, encode(&socket.inner.peer_address()?)));
}

/// The part of a socket's type that is no flag.
const KIND: i32 = 0xf;

fn open_flags(kind: i32) -> i32 {
    O_RDWR | kind & (SOCK_NONBLOCK | SOCK_CLOEXEC)
}

fn check_flags(flags: i32) -> Result<()> {
    fail_if(flags & !(SOCK_NONBLOCK | SOCK_CLOEXEC) != 0, EINVAL)
}

/// What `socket` and `socketpair` check first, in Linux's order.
fn check_type(family: i32, kind: i32) -> Result<()> {
    /// `AF_MAX` and `SOCK_MAX`.
    const FAMILIES: i32 = 46;
    const KINDS: i32 = 11;
    check_flags(kind & !KIND)?;
    fail_if(!(0..FAMILIES).contains(&family), EAFNOSUPPORT)?;
    fail_if(kind & KIND >= KINDS, EINVAL)
}

fn protocol_of(family: i32, kind: i32, protocol: i32) -> Result<(Family, Kind)> {
    let family = match family {
        AF_INET => Family::Ipv4,
        AF_INET6 => Family::Ipv6,
        AF_UNIX => Family::Unix,
        AF_PACKET => return fail(EPERM),
        _ => return fail(EAFNOSUPPORT),
    };
    let kind = match (family == Family::Unix, kind & KIND, protocol) {
        (true, SOCK_STREAM | SOCK_SEQPACKET, 0 | PF_UNIX) | (false, SOCK_STREAM, 0 | IPPROTO_TCP) => {
            Kind::Stream
        }
        (true, SOCK_DGRAM | SOCK_RAW, 0 | PF_UNIX) | (false, SOCK_DGRAM, 0 | IPPROTO_UDP) => Kind::Datagram,
        (false, ..) if !(0..=IPPROTO_MPTCP).contains(&protocol) => return fail(EINVAL),
        (false, SOCK_RAW, 1..) => return fail(EPERM),
        // Nobody is in `net.ipv4.ping_group_range`.
        (false, SOCK_DGRAM, IPPROTO_ICMP | IPPROTO_ICMPV6) => return fail(EACCES),
        (_, SOCK_STREAM | SOCK_DGRAM | SOCK_RAW, _) | (true, SOCK_SEQPACKET, _) => {
            return fail(EPROTONOSUPPORT);
        }
        _ => return fail(ESOCKTNOSUPPORT),
    };
    Ok((family, kind))
}

pub(super) fn socket_of(description: &Description) -> Result<&Socket> {
    description.downcast().or_errno(ENOTSOCK)
}

impl Thread {
    pub(super) fn with_socket<T>(&self, fd: i32, act: impl FnOnce(&Socket) -> Result<T>) -> Result<T> {
        act(socket_of(&*self.process.file(fd)?)?)
    }

    /// As the peer of one of its sockets knows it.
    fn identity(&self) -> Identity {
        let [uid, gid] = self.process.owner();
        [self.process.pid.cast_unsigned(), uid, gid]
    }

    fn adopt(&self, inner: Descriptor, has_records: bool) -> Socket {
        let system = Rc::downgrade(&self.system);
        // A message names the real user and group of its sender, not the effective ones.
        let caller = move || {
            let system = system.upgrade()?;
            let process = system.thread(system.running.get()).ok()?.process.clone();
            let own = &process.state().credentials;
            Some([process.pid.cast_unsigned(), own.uids[0], own.gids[0]])
        };
        Socket::new(
            inner,
            has_records,
            &self.system.in_transit,
            (self.system.machine, self.process.owner()[0]),
            caller,
        )
    }

    fn open_socket(&self, family: i32, kind: i32, protocol: i32) -> Result<i32> {
        check_type(family, kind)?;
        if family == AF_NETLINK {
            return self.open_netlink(kind, protocol);
        }
        let (family, carries) = protocol_of(family, kind, protocol)?;
        let inner = self.system.world.socket(family, carries)?;
        self.process.open(self.adopt(inner, kind & KIND == SOCK_SEQPACKET), open_flags(kind))
    }

    fn open_netlink(&self, kind: i32, protocol: i32) -> Result<i32> {
        fail_if(![SOCK_RAW, SOCK_DGRAM].contains(&(kind & KIND)), ESOCKTNOSUPPORT)?;
        let system = Rc::downgrade(&self.system);
        let sockets =
            move || system.upgrade().map(|it| it.in_transit.list(&it.world, it.machine)).unwrap_or_default();
        let subject = match protocol {
            NETLINK_ROUTE => Subject::Interfaces(Interface::all(self.system.address)),
            NETLINK_SOCK_DIAG => Subject::Sockets(Box::new(sockets)),
            _ => return fail(EPROTONOSUPPORT),
        };
        self.process.open(Netlink::new(self.process.pid.cast_unsigned(), subject), open_flags(kind))
    }

    fn open_socket_pair(&self, family: i32, kind: i32, protocol: i32, ends: u64) -> Result<()> {
        check_type(family, kind)?;
        let (family, carries) = protocol_of(family, kind, protocol)?;
        fail_if(family != Family::Unix, EOPNOTSUPP)?;
        let pair = <[_; 2]>::from(self.system.world.socket_pair(carries)?);
        let pair = pair.map(|end| self.adopt(end, kind & KIND == SOCK_SEQPACKET));
        pair.iter().for_each(|end| end.set_peer_identity(self.identity()));
        self.open_pair(ends, pair.map(|end| (end, open_flags(kind))))
    }

    /// The port in a `sockaddr_nl`.
    fn read_netlink_port(&self, address: u64, len: u64) -> Result<u32> {
        fail_if((len as u32 as usize) < size_of::<sockaddr_nl>(), EINVAL)?;
        let [family, port]: [u32; 2] = self.memory().get(address)?;
        fail_if(i32::from(family as u16) != AF_NETLINK, EINVAL).map(|()| port)
    }

    fn bind(&self, description: &Description, address: u64, len: u64) -> Result<()> {
        if let Some(netlink) = description.downcast::<Netlink>() {
            let port = self.read_netlink_port(address, len)?;
            netlink.port.update(|own| if port == 0 { own } else { port });
            return Ok(());
        }
        let socket = socket_of(description)?;
        let given = match self.read_address_for(socket, address, len)? {
            Address::Path(given) if socket.is_unix() => given,
            other => {
                socket.inner.bind(&other)?;
                socket.is_sought.set(!socket.is_unix() && other.ip().port() != 0);
                return Ok(());
            }
        };
        let found = self.find(AT_FDCWD, given.as_os_str().as_bytes(), false)?;
        fail_if(found.exists(), EADDRINUSE)?;
        let ([uid, gid], umask) = (self.process.owner(), self.process.state().umask);
        // The kernel creates the file as root.
        self.tree().create(&found, |_, at| {
            socket.inner.bind(&Address::Path(found.path.clone()))?;
            let (disk, _) = self.system.world.disk_at(&found.path)?;
            disk.chown_at(at, Some(uid), Some(gid)).and_then(|()| disk.chmod_at(at, 0o777 & !umask))
        })?;
        socket.inner.spell_path(given);
        Ok(())
    }

    async fn accept(&self, fd: i32, address: u64, len: u64, flags: i32) -> Result<i32> {
        let description = self.process.file(fd)?;
        let listener = check_flags(flags).and(socket_of(&description))?;
        self.process.free_descriptor(0)?;
        let attempt = || {
            let waits =
                self.leaves_connections_to_another(fd, &description) && description.ready(READABLE) != 0;
            Ok(if waits { None } else { Some(listener.inner.accept()?) })
        };
        let (inner, peer) = loop {
            match self.when_ready(&description, READABLE, 0, attempt).await? {
                Some(connection) => break connection,
                None => self.system.clock.sleep(GLANCE_NS).await,
            }
        };
        self.note_a_connection(fd, &description);
        let socket = self.adopt(inner, listener.has_records);
        socket.inherit(listener);
        socket.is_sought.set(!socket.is_unix());
        self.put_address(address, len, encode(&peer))?;
        self.process.open(socket, open_flags(flags))
    }

    async fn connect(&self, fd: i32, address: u64, len: u64) -> Result<()> {
        const BACKLOG_CHECK_NS: u64 = 1_000_000;
        let description = self.process.file(fd)?;
        if description.downcast::<Netlink>().is_some() {
            return fail_if(self.read_netlink_port(address, len)? != 0, EPERM);
        }
        let socket = socket_of(&description)?;
        let address = self.read_destination(socket, address, len)?;
        let deadline = self.socket_deadline(&description, WRITABLE);
        if socket.is_stream() {
            self.count_call(&address);
        }
        loop {
            match socket.connect(&address, self.identity()) {
                outcome if !description.blocks() => return outcome,
                // The backlog of a Unix socket is full.
                Err(Stop::Errno(EAGAIN)) if deadline.is_none_or(|at| self.system.clock.left_ns(at) > 0) => {
                    self.sleep(Some(self.system.clock.after(BACKLOG_CHECK_NS)), Restart::IfAsked).await?
                }
                // As on Linux, the next call tells how the handshake has ended.
                Err(Stop::Errno(EINPROGRESS | EALREADY)) => {
                    let ended = self.when_ready(&description, WRITABLE, 0, || {
                        fail_if(description.ready(WRITABLE) == 0, EAGAIN)
                    });
                    ended
                        .await
                        .map_err(|stop| if stop.is(EAGAIN) { Stop::Errno(EINPROGRESS) } else { stop })?;
                }
                outcome => return outcome,
            }
        }
    }
}
