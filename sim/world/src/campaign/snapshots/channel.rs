//! The socket between a worker and one of its forks. Lines of JSON go over it, and sockets for further forks.

use super::super::order::{Answer, Order};
use crate::script::{Position, Stop};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer, SendAncillaryMessage,
    SendFlags, recvmsg, sendmsg,
};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, BufRead, BufReader, IoSlice, IoSliceMut, Write};
use std::mem::MaybeUninit;
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::time::Duration;

/// What a fork is to do.
#[derive(Serialize, Deserialize)]
pub(super) struct Job {
    pub(super) order: Order,
    pub(super) stops: Vec<Stop>,
}

/// What a fork tells its worker.
#[derive(Serialize, Deserialize)]
pub(super) enum News {
    /// It has guests of its own, and waits for its job.
    Ready {
        pid: i32,
    },
    /// It is a snapshot from now on.
    StandsStill {
        position: Position,
        bytes: u64,
    },
    /// Why it has made no snapshot and runs on, or why a snapshot could not make it.
    CannotFork(String),
    Done(Box<Answer>),
}

pub(super) struct Channel(BufReader<UnixStream>);

impl Channel {
    pub(super) fn pair() -> io::Result<(Channel, Channel)> {
        UnixStream::pair().map(|(one, other)| (Channel(BufReader::new(one)), Channel(BufReader::new(other))))
    }

    pub(super) fn send(&mut self, message: &impl Serialize) -> io::Result<()> {
        let mut line = serde_json::to_vec(message)?;
        line.push(b'\n');
        self.0.get_mut().write_all(&line)
    }

    /// Fails at the end of the other side, too.
    pub(super) fn receive<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        let mut line = Vec::new();
        self.0.read_until(b'\n', &mut line)?;
        Ok(serde_json::from_slice(&line)?)
    }

    /// Whether something has come within this time, or the other side has ended.
    pub(super) fn has_news_within(&self, time: Duration) -> bool {
        let (mut asked, time) =
            ([PollFd::new(self.0.get_ref(), PollFlags::IN)], Timespec::try_from(time).ok());
        !self.0.buffer().is_empty() || poll(&mut asked, time.as_ref()).is_ok_and(|ready| ready > 0)
    }

    pub(super) fn send_channel(&self, other: &Channel) -> io::Result<()> {
        let (mut room, sent) =
            ([MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))], [other.0.get_ref().as_fd()]);
        let mut control = SendAncillaryBuffer::new(&mut room);
        control.push(SendAncillaryMessage::ScmRights(&sent));
        sendmsg(self.0.get_ref(), &[IoSlice::new(b"+")], &mut control, SendFlags::NOSIGNAL)?;
        Ok(())
    }

    /// `None` at the end of the other side.
    pub(super) fn receive_channel(&self) -> Option<Channel> {
        let mut room = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
        let mut control = RecvAncillaryBuffer::new(&mut room);
        recvmsg(self.0.get_ref(), &mut [IoSliceMut::new(&mut [0])], &mut control, RecvFlags::CMSG_CLOEXEC)
            .ok()?;
        let RecvAncillaryMessage::ScmRights(mut received) = control.drain().next()? else { return None };
        received.next().map(|socket| Channel(BufReader::new(socket.into())))
    }
}
