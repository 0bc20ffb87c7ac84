//! The one table of protocols. A connection is recognised by its first bytes, since a port says nothing.

use crate::decoder::Decoder;
use crate::stream::Cursor;
use serde::{Deserialize, Serialize};

macro_rules! table {
    ($($(#[$doc:meta])+ $name:ident => $row:path,)+) => {
        /// What a connection speaks.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        #[non_exhaustive]
        pub enum Protocol { $($(#[$doc])+ $name,)+ }

        impl Protocol {
            const ALL: &[Protocol] = &[$(Protocol::$name),+];

            pub(crate) fn row(self) -> &'static Row {
                match self { $(Protocol::$name => &$row,)+ }
            }
        }
    };
}

table! {
    /// HTTP/1.
    Http => crate::http::ONE,
    /// HTTP/2 without TLS, and gRPC.
    Http2 => crate::http::TWO,
    /// That of Redis.
    Resp => crate::redis::ROW,
    /// That of PostgreSQL.
    Postgres => crate::postgres::ROW,
    /// That of NATS.
    Nats => crate::nats::ROW,
    /// Any other: each write is a message.
    Other => crate::other::ROW,
    /// That of MySQL and MariaDB.
    Mysql => crate::mysql::ROW,
    /// That of MongoDB.
    Mongodb => crate::mongodb::ROW,
}

/// All that is known of a protocol.
pub(crate) struct Row {
    pub(crate) recognises: fn(&Opening<'_>) -> bool,
    pub(crate) decoder: fn(&Opening<'_>) -> Box<dyn Decoder>,
    /// The decoder finds statements. In any other protocol, a trial counts round trips.
    pub(crate) has_statements: bool,
    pub(crate) store: Option<StoreKind>,
}

/// A kind of server whose data can be read.
pub struct StoreKind {
    /// As its makers spell it.
    pub name: &'static str,
    /// The settings by which it loses what it has committed.
    pub durability_settings: &'static str,
    /// A login sees only its own database.
    pub is_by_database: bool,
    /// It holds keys, which may be a cache.
    pub has_keys: bool,
    #[cfg(feature = "stores")]
    pub(crate) connect: crate::stores::Connect,
}

/// How a connection begins.
pub(crate) struct Opening<'a> {
    /// The first bytes of the client, and of the server.
    pub(crate) asked: &'a [u8],
    pub(crate) answered: &'a [u8],
    /// The client's first line, and the server's if that came later.
    pub(crate) question: Option<&'a [u8]>,
    pub(crate) answer: Option<&'a [u8]>,
}

impl Protocol {
    /// `None` unless its server is a store.
    #[doc(hidden)]
    pub fn store(self) -> Option<&'static StoreKind> {
        self.row().store.as_ref()
    }
}

pub(crate) fn recognise([mut client, mut server]: [Cursor<'_>; 2]) -> (Protocol, Box<dyn Decoder>) {
    let fact = |cursor: Cursor<'_>| cursor.stream.write_at(cursor.at).map_or(usize::MAX, |write| write.fact);
    let (asked, answered, has_client_begun) = (client.rest(), server.rest(), fact(client) < fact(server));
    let (question, answer) = (client.line().ok(), server.line().ok().filter(|_| has_client_begun));
    let opening = Opening { asked, answered, question, answer };
    let protocol = Protocol::ALL.iter().copied().find(|it| (it.row().recognises)(&opening));
    let protocol = protocol.unwrap_or(Protocol::Other);
    (protocol, (protocol.row().decoder)(&opening))
}
