//! Netlink sockets, through which programs ask the kernel about the network. Nothing can be changed through them, and
//! so no group ever has news.
//!
//! | module | what it holds |
//! |---|---|
//! | `route` | a machine's interfaces, addresses and routes, for `getifaddrs` and `ip` |
//! | `diagnosis`, `filter` | its sockets, for `ss`; the programs that select among them |

mod diagnosis;
mod filter;
mod route;

pub(crate) use diagnosis::has_row;
pub(crate) use route::Interface;

use super::socket::Options;
use super::{File, Listed, READABLE, WRITABLE, when};
use crate::abi::{OrErrno, Record, Result, Status, Stop, field};
use crate::waiters::Waiters;
use libc::*;
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::path::PathBuf;
use std::task::Waker;

const HEADER_BYTES: usize = 16;

/// What a socket tells of.
pub(crate) enum Subject {
    Interfaces(Vec<Interface>),
    Sockets(Box<dyn Fn() -> Vec<Listed>>),
}

struct Request<'a> {
    kind: u16,
    /// It asks for all rows, not for one.
    is_dump: bool,
    body: &'a [u8],
}

impl Request<'_> {
    /// The value of an attribute among those that follow the first `fixed_bytes` of its body.
    fn attribute(&self, fixed_bytes: usize, wanted: u16) -> Option<&[u8]> {
        let mut rest = self.body.get(fixed_bytes..)?;
        loop {
            let [len, kind]: [u16; 2] = field(rest, 0)?;
            let value = rest.get(4..len.into())?;
            if kind == wanted {
                return Some(value);
            }
            rest = rest.get(usize::from(len).next_multiple_of(4)..)?;
        }
    }
}

fn with_attributes(head: Record, attributes: &[(u16, &[u8])]) -> Record {
    attributes
        .iter()
        .fold(head, |row, (kind, value)| row.and([4 + value.len() as u16, *kind]).bytes(value).aligned(4))
}

pub(crate) struct Netlink {
    pub(crate) port: Cell<u32>,
    pub(crate) options: Options,
    subject: Subject,
    answers: RefCell<VecDeque<Vec<u8>>>,
    readers: Waiters,
}

impl Netlink {
    pub(crate) fn new(port: u32, subject: Subject) -> Self {
        let (options, answers, readers) = Default::default();
        Netlink { port: Cell::new(port), options, subject, answers, readers }
    }

    /// A `sockaddr_nl`. The kernel has port 0.
    pub(crate) fn address(port: u32) -> Record {
        Record::of([AF_NETLINK as u32, port, 0])
    }

    pub(crate) fn protocol(&self) -> i32 {
        if matches!(self.subject, Subject::Sockets(_)) { NETLINK_SOCK_DIAG } else { NETLINK_ROUTE }
    }

    pub(crate) fn next_answer(&self, peeks: bool) -> Result<Vec<u8>> {
        let mut answers = self.answers.borrow_mut();
        if peeks { answers.front().cloned() } else { answers.pop_front() }.or_errno(EAGAIN)
    }

    fn answer(&self, message: &[u8], [kind, flags]: [u16; 2], sequence: u32) {
        let has = |flag: i32| i32::from(flags) & flag != 0;
        let request = Request { kind, is_dump: has(NLM_F_DUMP), body: &message[HEADER_BYTES..] };
        let say = |kind: i32, flags: i32, Record(body)| {
            let head = Record::of((HEADER_BYTES + body.len()) as u32).and([kind as u16, flags as u16]);
            self.answers.borrow_mut().push_back(head.and([sequence, self.port.get()]).bytes(&body).0);
        };
        let is_asked = has(NLM_F_REQUEST) && i32::from(kind) >= NLMSG_MIN_TYPE;
        let (row_kind, rows) = match &self.subject {
            _ if !is_asked => (kind, Ok(Vec::new())),
            // Each `RTM_NEW…` is two below its `RTM_GET…`.
            Subject::Interfaces(all) => (kind - 2, route::rows(all, &request)),
            Subject::Sockets(list) => (kind, diagnosis::rows(&list(), &request)),
        };
        match rows {
            Ok(rows) if is_asked && request.is_dump => {
                rows.into_iter().for_each(|row| say(row_kind.into(), NLM_F_MULTI, row));
                say(NLMSG_DONE, NLM_F_MULTI, Record::of(0));
            }
            Ok(rows) => {
                rows.into_iter().for_each(|row| say(row_kind.into(), 0, row));
                if has(NLM_F_ACK) {
                    say(NLMSG_ERROR, 0, Record::of(0).bytes(&message[..HEADER_BYTES]));
                }
            }
            Err(stop) => {
                let errno = if let Stop::Errno(errno) = stop { errno } else { EINVAL };
                say(NLMSG_ERROR, 0, Record::of(-errno).bytes(message).aligned(4));
            }
        }
    }
}

impl File for Netlink {
    fn name(&self) -> PathBuf {
        "socket:[0]".into()
    }

    fn status(&self) -> Result<Status> {
        Ok(Status::anonymous(S_IFSOCK))
    }

    fn read(&self, len: u64) -> Result<Vec<u8>> {
        Ok(self.next_answer(false)?.into_iter().take(len as usize).collect())
    }

    /// As on Linux, what is no whole message is passed over in silence.
    fn write(&self, bytes: &[u8]) -> Result<usize> {
        let mut rest = bytes;
        while let Some([len, kind_and_flags, sequence, _]) = field::<[u32; 4]>(rest, 0)
            && let Some(message) = rest.get(..len as usize).filter(|it| it.len() >= HEADER_BYTES)
        {
            self.answer(message, bytemuck::cast(kind_and_flags), sequence);
            rest = rest.get(message.len().next_multiple_of(4)..).unwrap_or_default();
        }
        self.readers.wake();
        Ok(bytes.len())
    }

    fn events(&self) -> Option<i32> {
        Some(WRITABLE | when(!self.answers.borrow().is_empty(), READABLE))
    }

    fn watch(&self, _: i32, waker: &Waker) {
        self.readers.add(waker);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::rng::{Purpose, Rng};

    #[test]
    fn any_request_is_answered_in_whole_messages_that_bear_its_number() {
        let mut rng = Rng::new(1, Purpose::Node);
        for sequence in 0..20_000u32 {
            let subject = match sequence % 2 {
                0 => Subject::Interfaces(Interface::all([10, 0, 0, 1].into())),
                _ => Subject::Sockets(Box::new(Vec::new)),
            };
            let body: Vec<u8> =
                (0..rng.below(90)).map(|_| [0, 0, 0, 1, 2, 6, 8][rng.below(7) as usize]).collect();
            let flags = NLM_F_REQUEST | [NLM_F_ACK, NLM_F_DUMP][rng.below(2) as usize];
            let head = Record::of(16 + body.len() as u32).and([rng.between(16, 40) as u16, flags as u16]);
            let socket = Netlink::new(7, subject);
            socket.write(&head.and([sequence, 0]).bytes(&body).0).unwrap();
            let answers = socket.answers.take();
            for answer in &answers {
                let [len, _, number, port]: [u32; 4] = field(answer, 0).unwrap();
                assert_eq!((len as usize, number, port), (answer.len(), sequence, 7));
            }
            let last = field::<u16>(answers.back().unwrap(), 4).unwrap();
            assert!([NLMSG_DONE, NLMSG_ERROR].contains(&last.into()), "{body:?}");
        }
    }
}
