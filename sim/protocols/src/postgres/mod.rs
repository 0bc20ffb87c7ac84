//! The protocol of PostgreSQL. A request is what a client sends before it waits, and its reply is all that answers it.
//!
//! `postgres-protocol` reads only what a server sends, and only whole messages.
//!
//! | module | what it reads |
//! |---|---|
//! | `requests`, `replies` | what the client sends, and what the server sends |
//! | `values` | values in binary form |
//! | `client`, `dump` | all that a server holds |

#[cfg(feature = "stores")]
pub mod client;
#[cfg(feature = "stores")]
mod dump;
mod replies;
mod requests;
mod values;

use crate::decoder::{Decoder, Said};
use crate::row::{Row, StoreKind};
use crate::sql::Script;
use crate::stream::{Cursor, Stop, big_endian};
use std::collections::{BTreeMap, VecDeque};

/// What a first message has in the place of a version.
const CANCEL: u64 = 80_877_102;
const TLS: u64 = 80_877_103;
const GSS: u64 = 80_877_104;
/// The server takes no longer message.
const LONGEST: u64 = 1 << 30;

pub(crate) const ROW: Row = Row {
    recognises: |opening| is_start(opening.asked),
    decoder: |_| Box::<Postgres>::default(),
    has_statements: true,
    store: Some(StoreKind {
        name: "PostgreSQL",
        durability_settings: "`fsync` and `synchronous_commit`",
        is_by_database: true,
        has_keys: false,
        #[cfg(feature = "stores")]
        connect: dump::connect,
    }),
};

fn is_start(bytes: &[u8]) -> bool {
    let Some((length, version)) = bytes.get(..8).map(|head| head.split_at(4)) else { return false };
    let version = big_endian(version);
    (8..10_000).contains(&big_endian(length)) && (version >> 8 == 0x300 || (CANCEL..=GSS).contains(&version))
}

/// A prepared statement, with what the server has said about it.
#[derive(Default)]
struct Statement {
    sql: Vec<u8>,
    script: Script,
    /// The types of its parameters, four bytes each.
    types: Vec<u8>,
    columns: Vec<Column>,
}

struct Column {
    name: Vec<u8>,
    kind: u64,
}

/// A message of a request that the server completes with one of its own.
#[derive(Clone, Default)]
struct Step {
    /// The one that it describes or runs.
    statement: Option<usize>,
    /// Those of the rows, two bytes each.
    formats: Vec<u8>,
}

/// A request that waits for its reply.
#[derive(Default)]
struct Asked {
    place: usize,
    steps: VecDeque<Step>,
    /// Whether it ends with a `Flush`, so that no `ReadyForQuery` follows its last step.
    is_flushed: bool,
    /// Whether it asks for encryption, which one byte answers.
    is_for_encryption: bool,
}

#[derive(Default)]
struct Postgres {
    has_started: bool,
    is_encrypted: bool,
    /// Whether the server has asked for the password itself, and not for a proof, which differs each time.
    wants_password: bool,
    /// Whether both ends stream, as for replication.
    is_streaming: bool,
    statements: BTreeMap<usize, Statement>,
    parsed: usize,
    /// Keys of `statements`.
    names: BTreeMap<Vec<u8>, usize>,
    portals: BTreeMap<Vec<u8>, Step>,
    /// What each portal has yet to run.
    scripts: BTreeMap<Vec<u8>, Script>,
    /// The request whose last message has not come yet.
    unfinished: Option<Asked>,
    waiting: VecDeque<Asked>,
}

impl Decoder for Postgres {
    fn read(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        if self.is_encrypted {
            Err(Stop::Switch)
        } else if self.is_streaming && cursor.rest().starts_with(b"d") {
            replication(next(cursor)?.1, said);
            Ok(())
        } else if said.is_client {
            self.request(cursor, said)
        } else {
            self.reply(cursor, said)
        }
    }
}

/// The tag and the content of one message, which the caller has to take into account.
fn next<'a>(cursor: &mut Cursor<'a>) -> Result<(u8, Fields<'a>), Stop> {
    let head = cursor.exactly(5)?;
    let length = big_endian(&head[1..]);
    if !head[0].is_ascii_alphanumeric() || !(4..LONGEST).contains(&length) {
        return Err(Stop::Nonsense);
    }
    let content = cursor.content(length - 4)?;
    cursor.settle();
    Ok((head[0], Fields(content)))
}

/// The content of a message, from which fields are taken. Those behind its end are empty.
#[derive(Clone, Copy)]
struct Fields<'a>(&'a [u8]);

impl<'a> Fields<'a> {
    fn bytes(&mut self, count: u64) -> &'a [u8] {
        let taken = crate::stream::first(self.0, count);
        self.0 = &self.0[taken.len()..];
        taken
    }

    fn number(&mut self, bytes: u64) -> u64 {
        big_endian(self.bytes(bytes))
    }

    fn string(&mut self) -> &'a [u8] {
        crate::stream::take_string(&mut self.0)
    }

    /// A count, and so many numbers of this size.
    fn list(&mut self, size: u64) -> &'a [u8] {
        let count = self.number(2);
        self.bytes(count * size)
    }

    /// A count, and so many values behind their lengths. `None` is NULL.
    fn values(&mut self) -> Vec<Option<&'a [u8]>> {
        (0..self.number(2)).map_while(|_| (!self.0.is_empty()).then(|| self.value())).collect()
    }

    fn value(&mut self) -> Option<&'a [u8]> {
        let length = self.number(4);
        (length != u64::from(u32::MAX)).then(|| self.bytes(length))
    }
}

/// Whether the value at this place is in binary form. One format stands for all.
fn is_binary(formats: &[u8], place: usize) -> bool {
    formats.get(if formats.len() == 2 { 1 } else { 2 * place + 1 }) == Some(&1)
}

/// What a primary and a standby tell each other.
fn replication(mut fields: Fields<'_>, said: &mut Said) {
    let tag = fields.bytes(1);
    let mut position = || format!("{:X}/{:X}", fields.number(4), fields.number(4));
    match tag {
        b"w" => {
            said.name("WAL");
            said.text.say(&format!(" from {} ", position()));
            fields.bytes(16);
            said.text.quote(fields.0);
        }
        b"k" => {
            said.name("keep-alive");
            said.text.say(&format!(", WAL ends at {}", position()));
        }
        b"r" => {
            said.name("standby");
            said.text.say(&format!(
                " has written {}, flushed {}, applied {}",
                position(),
                position(),
                position()
            ));
        }
        _ => said.name("feedback"),
    }
}
