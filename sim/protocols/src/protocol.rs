//! The names of the protocols. `table` has the row of each.

use serde::{Deserialize, Serialize};

/// What a connection speaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Protocol {
    /// HTTP/1.
    Http,
    /// HTTP/2 without TLS, and gRPC.
    Http2,
    /// That of Redis.
    Resp,
    /// That of PostgreSQL.
    Postgres,
    /// That of NATS.
    Nats,
    /// Any other: each write is a message.
    Other,
    /// That of MySQL and MariaDB.
    Mysql,
    /// That of MongoDB.
    Mongodb,
    /// AMQP 0-9-1, that of RabbitMQ.
    Amqp,
    /// That of mail.
    Smtp,
}
