//! One connection, read while it is in use: what each write of its client has a store do.
//!
//! [`wire`](crate::wire) looks back at whole recorded streams. Here nothing is kept but the start of one message.
//!
//! | module | what it holds |
//! |---|---|
//! | `statement` | what is found out, and the state of a transaction |
//! | `frames` | writes, cut into messages |
//! | `postgres`, `mysql`, `redis`, `http` | the protocols |
//! | `tokens`, `sql`, `outline` | the words of SQL, what they do, and their shape |
//! | `pattern` | keys and paths without their ids |

mod frames;
mod http;
mod mysql;
mod outline;
mod pattern;
mod postgres;
mod redis;
mod sql;
mod statement;
#[cfg(test)]
mod tests;
mod tokens;

pub use pattern::key_pattern;
pub use statement::{Dialect, Login, Statement};

use crate::wire::is_postgres_start;
use frames::{Frames, Reader, Stop};
use statement::Session;

/// Reads one connection from its first byte.
#[derive(Default)]
pub struct Dialogue {
    reader: Option<Box<dyn Reader>>,
    requests: Frames,
    replies: Frames,
    session: Session,
    is_opaque: bool,
    awaits_a_reply: bool,
}

impl Dialogue {
    /// One write of the client. `None` if it has nothing executed. A message that takes several writes counts once, no
    /// later than with its last.
    pub fn sent(&mut self, bytes: &[u8]) -> Option<Statement> {
        if bytes.is_empty() {
            return None;
        }
        let follows_a_reply = !std::mem::replace(&mut self.awaits_a_reply, true);
        self.is_opaque = self.is_opaque
            || !self.requests.feed(bytes, |bytes| {
                let reader = match &mut self.reader {
                    Some(reader) => reader,
                    unknown => unknown.insert(recognise(bytes)?),
                };
                reader.request(bytes, &mut self.session)
            });
        self.session.take().or_else(|| (self.is_opaque && follows_a_reply).then(Statement::opaque))
    }

    /// What the server has sent, in pieces of any size.
    pub fn received(&mut self, bytes: &[u8]) {
        self.awaits_a_reply &= bytes.is_empty();
        self.is_opaque = self.is_opaque
            || !self.replies.feed(bytes, |bytes| {
                // Of the protocols here, only in MySQL's does the server speak first.
                self.reader
                    .get_or_insert_with(|| Box::<mysql::Mysql>::default())
                    .reply(bytes, &mut self.session)
            });
    }

    /// Who has logged in, once the server is known to be a store. Under TLS only the dialect is known.
    pub fn login(&self) -> Option<Login> {
        self.session.login.clone()
    }
}

fn recognise(bytes: &[u8]) -> Result<Box<dyn Reader>, Stop> {
    match bytes {
        [b'*', ..] => Ok(Box::<redis::Redis>::default()),
        [b'A'..=b'Z', ..] => Ok(Box::<http::Http>::default()),
        [0, ..] if bytes.len() < 8 => Err(Stop::Short),
        _ if is_postgres_start(bytes) => Ok(Box::<postgres::Postgres>::default()),
        _ => Err(Stop::Opaque),
    }
}
