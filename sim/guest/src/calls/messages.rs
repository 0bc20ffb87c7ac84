//! Sending and receiving with addresses and flags.

use super::addresses::encode;
use super::io::{Buffer, room};
use super::sockets::socket_of;
use crate::abi::{Record, Result, Stop, Unit, fail_if};
use crate::files::{Description, Message, Netlink, READABLE, Socket};
use crate::tasks::Thread;
use kernel::net::Address;
use libc::*;
use std::mem::offset_of;
use std::net::IpAddr;

calls! { |thread|
    sendto(fd: Fd, buffer: Input, len: Size, flags: Flags, to: Address, to_len: Size) =>
        thread.send(fd, &thread.gather(&[[buffer, len]])?, flags, [to, to_len], &[]).await;
    sendmsg(fd: Fd, header: Pointer, flags: Flags) => thread.send_message(fd, header, flags).await;
    sendmmsg(fd: Fd, headers: Pointer, count: Int, flags: Flags) =>
        thread.each_message(headers, count, 0, async |header| thread.send_message(fd, header, flags).await).await;
    recvfrom(fd: Fd, buffer: Output, len: Size, flags: Flags, from: Pointer, from_len: Pointer) => {
        let description = thread.process.file(fd)?;
        let message = thread.receive(&description, &[[buffer, len]], flags, [from, from_len]).await?;
        Ok(reported_len(&message, flags))
    };
    recvmsg(fd: Fd, header: Pointer, flags: Flags) => thread.receive_message(fd, header, flags).await;
    recvmmsg(fd: Fd, headers: Pointer, count: Int, flags: Flags, timeout: Timespec) => {
        let later = if flags & MSG_WAITFORONE == 0 { flags } else { flags | MSG_DONTWAIT };
        let receive =
            async |header| thread.receive_message(fd, header, if header == headers { flags } else { later }).await;
        thread.each_message(headers, count, timeout, receive).await
    };
}

/// Linux's `optmem_max`.
const MOST_CONTROL_BYTES: u64 = 20_480;

fn reported_len(message: &Message, flags: i32) -> usize {
    if flags & MSG_TRUNC == 0 { message.bytes.len() } else { message.full_len }
}

impl Thread {
    async fn send(
        &self,
        fd: i32,
        bytes: &[u8],
        flags: i32,
        [to, len]: Buffer,
        control: &[u8],
    ) -> Result<usize> {
        let description = self.process.file(fd)?;
        if description.downcast::<Netlink>().is_some() {
            return description.file.write(bytes);
        }
        let socket = socket_of(&description)?;
        let is_tcp = socket.is_stream() && !socket.is_unix();
        fail_if(flags & MSG_OOB != 0 && !is_tcp || flags & MSG_FASTOPEN != 0 && is_tcp, EOPNOTSUPP)?;
        // Urgent data, and a datagram that is put together from several calls.
        if flags & MSG_OOB != 0 || flags & MSG_MORE != 0 && !is_tcp && !socket.is_unix() {
            return Err(Stop::Unmodelled);
        }
        let (envelope, mut enclosures) = self.read_control(socket, control)?;
        let has_address = to != 0 && len as u32 != 0 && !is_tcp && !socket.has_records;
        let to = has_address.then(|| self.read_destination(socket, to, len)).transpose()?;
        self.check_fragments(socket, bytes.len(), to.as_ref())?;
        self.work_for(socket, to.as_ref(), bytes).await;
        let send = |bytes: &[u8]| {
            socket.send(bytes, to.as_ref(), envelope, &enclosures).inspect(|_| enclosures.rights.clear())
        };
        // Only a stream raises `SIGPIPE`.
        self.write_all(
            &description,
            bytes,
            if socket.is_stream() { flags } else { flags | MSG_NOSIGNAL },
            send,
        )
        .await
    }

    /// A datagram that must not be split has to fit into a packet of `eth0`.
    fn check_fragments(&self, socket: &Socket, len: usize, to: Option<&Address>) -> Result<()> {
        const MOST_BYTES_V4: usize = 1472;
        const MOST_BYTES_V6: usize = 1452;
        if len <= MOST_BYTES_V6 || socket.is_unix() || socket.is_stream() {
            return Ok(());
        }
        let ip = to.cloned().or(socket.inner.peer_address().ok()).map(|to| to.ip().ip().to_canonical());
        let discovers =
            |level, name| matches!(socket.number(level, name), Some(IP_PMTUDISC_DO | IP_PMTUDISC_PROBE));
        let is_too_long = match ip.filter(|ip| !ip.is_loopback() && *ip != self.system.address) {
            Some(IpAddr::V4(_)) => len > MOST_BYTES_V4 && discovers(SOL_IP, IP_MTU_DISCOVER),
            Some(IpAddr::V6(_)) => {
                discovers(SOL_IPV6, IPV6_MTU_DISCOVER) || socket.has(SOL_IPV6, IPV6_DONTFRAG)
            }
            None => false,
        };
        fail_if(is_too_long, EMSGSIZE)
    }

    /// The first six words of a `msghdr`.
    fn message_header(&self, header: u64) -> Result<[u64; 6]> {
        let words @ [name, name_len, _, count, ..] = self.memory().get::<[u64; 6]>(header)?;
        fail_if(name != 0 && (name_len as i32) < 0, EINVAL)?;
        fail_if(count > UIO_MAXIOV as u64, EMSGSIZE).map(|()| words)
    }

    async fn send_message(&self, fd: i32, header: u64, flags: i32) -> Result<usize> {
        let [to, to_len, buffers, count, control, control_len] = self.message_header(header)?;
        fail_if(control_len > MOST_CONTROL_BYTES, ENOBUFS)?;
        let control = self.memory().read(control, control_len)?;
        self.send(fd, &self.gather_from(buffers, count)?, flags, [to, to_len], &control).await
    }

    async fn receive(
        &self,
        description: &Description,
        buffers: &[Buffer],
        flags: i32,
        [from, from_len]: [u64; 2],
    ) -> Result<Message> {
        let (message, sender) = match description.downcast::<Netlink>() {
            Some(netlink) => {
                let answer = self
                    .when_ready(description, READABLE, flags, || netlink.next_answer(flags & MSG_PEEK != 0));
                let mut message = Message::from(answer.await?);
                message.bytes.truncate(room(buffers) as usize);
                (message, Netlink::address(0))
            }
            None => {
                let (socket, message) =
                    (socket_of(description)?, self.take_message(description, room(buffers), flags).await?);
                // To TCP the flag means: throw the bytes away.
                if flags & MSG_TRUNC != 0 && socket.is_stream() && !socket.is_unix() {
                    return Ok(message);
                }
                let sender =
                    if message.from == Address::Unnamed { Record::default() } else { encode(&message.from) };
                (message, sender)
            }
        };
        self.scatter(buffers, &message.bytes)?;
        self.put_address(from, from_len, sender).map(|()| message)
    }

    async fn take_message(&self, description: &Description, len: u64, flags: i32) -> Result<Message> {
        let socket = socket_of(description)?;
        match (socket.is_unix(), socket.is_stream()) {
            (true, _) => fail_if(flags & MSG_OOB != 0, EOPNOTSUPP)?,
            // No error is ever queued, and no urgent data sent.
            (false, is_tcp) => {
                fail_if(flags & MSG_ERRQUEUE != 0, EAGAIN)?;
                fail_if(flags & MSG_OOB != 0 && is_tcp, EINVAL)?;
            }
        }
        if flags & (MSG_WAITALL | MSG_PEEK) == MSG_WAITALL | MSG_PEEK
            && socket.is_stream()
            && !socket.is_unix()
        {
            let is_short = || socket.inner.available_bytes().is_ok_and(|bytes| (bytes as u64) < len);
            let all_there = || fail_if(is_short() && description.ready(EPOLLRDHUP) == 0, EAGAIN);
            // Whatever ends the wait early, the call gives what there is.
            if let Err(stop) = self.when_ready(description, READABLE, flags, all_there).await
                && description.ready(READABLE) == 0
            {
                return Err(stop);
            }
        }
        let next = |len| {
            self.when_ready(description, READABLE, flags, move || socket.receive(len, flags & MSG_PEEK != 0))
        };
        let (mut message, wants_all) =
            (next(len).await?, flags & (MSG_WAITALL | MSG_PEEK) == MSG_WAITALL && socket.is_stream());
        while wants_all
            && message.enclosures.rights.is_empty()
            && (1..len).contains(&(message.full_len as u64))
        {
            let Ok(more @ Message { full_len: 1.., .. }) = next(len - message.full_len as u64).await else {
                break;
            };
            message.bytes.extend(more.bytes);
            (message.full_len, message.enclosures.rights) = (message.bytes.len(), more.enclosures.rights);
        }
        Ok(message)
    }

    async fn receive_message(&self, fd: i32, header: u64, flags: i32) -> Result<usize> {
        let description = self.process.file(fd)?;
        let [from, _, buffers, count, place, room] = self.message_header(header)?;
        let from = [from, header + offset_of!(msghdr, msg_namelen) as u64];
        let message = self.receive(&description, &self.buffers(buffers, count)?, flags, from).await?;
        let room = if place == 0 { 0 } else { room as usize };
        let control = self.fill_control(description.downcast::<Socket>(), &message, room, flags);
        self.memory().write(place, &control.bytes)?;
        let cut = [(message.bytes.len() < message.full_len, MSG_TRUNC), (control.is_cut, MSG_CTRUNC)];
        let cut: i32 = cut.iter().filter(|(is_cut, _)| *is_cut).map(|(_, flag)| flag).sum();
        let tail = Record::of(control.bytes.len()).and(cut | flags & MSG_CMSG_CLOEXEC);
        self.memory().put_record(header + offset_of!(msghdr, msg_controllen) as u64, tail)?;
        Ok(reported_len(&message, flags))
    }

    /// An error after the first message only ends the series. As on Linux, so does the timeout, which is looked at
    /// only between two messages.
    async fn each_message(
        &self,
        headers: u64,
        count: i32,
        timeout: u64,
        pass: impl AsyncFn(u64) -> Result<usize>,
    ) -> Result {
        let count = u64::from(count.cast_unsigned().min(UIO_MAXIOV.cast_unsigned()));
        let deadline = self.timeout(timeout, Unit::Nanos)?;
        for index in 0..count {
            let header = headers.wrapping_add(index * size_of::<mmsghdr>() as u64);
            match pass(header).await {
                Err(Stop::Errno(_) | Stop::Interrupted { .. }) if index > 0 => return Ok(index),
                len => self
                    .memory()
                    .put(header.wrapping_add(offset_of!(mmsghdr, msg_len) as u64), len? as u32)?,
            }
            if let Some(left_ns) = deadline.map(|deadline| self.system.clock.left_ns(deadline)) {
                self.memory().put(timeout, Unit::Nanos.encode(left_ns))?;
                if left_ns == 0 {
                    return Ok(index + 1);
                }
            }
        }
        Ok(count)
    }
}
