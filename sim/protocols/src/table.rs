//! The one table of protocols. A connection is recognised by its first bytes, since a port says nothing.

use crate::Protocol;
use crate::decoder::Decoder;
use crate::row::{Opening, Row, StoreKind};
use crate::stream::Cursor;

macro_rules! table {
    ($($name:ident => $row:path,)+) => {
        impl Protocol {
            const ALL: &[Protocol] = &[$(Protocol::$name),+];

            pub(crate) fn row(self) -> &'static Row {
                match self { $(Protocol::$name => &$row,)+ }
            }
        }
    };
}

table! {
    Http => crate::http::ONE,
    Http2 => crate::http::TWO,
    Resp => crate::redis::ROW,
    Postgres => crate::postgres::ROW,
    Nats => crate::nats::ROW,
    Other => crate::other::ROW,
    Mysql => crate::mysql::ROW,
    Mongodb => crate::mongodb::ROW,
    Amqp => crate::amqp::ROW,
    Smtp => crate::smtp::ROW,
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
