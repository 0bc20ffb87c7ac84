//! A client of PostgreSQL that sends simple queries.

use crate::Login;
use crate::stores::wire::{ClientError, Wire};
use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, ScramSha256};
use postgres_protocol::message::backend::{DataRowBody, ErrorFields, Message as Backend};
use postgres_protocol::message::frontend;
use std::io;

type Row = Vec<Option<String>>;

/// A connection that has logged in.
pub struct Client {
    wire: Wire,
}

impl Client {
    /// Logs in.
    pub async fn open(wire: Wire, login: &Login) -> Result<Self, ClientError> {
        let mut client = Client { wire };
        let [user, database] =
            [&login.user, &login.database].map(|name| name.as_deref().unwrap_or("postgres"));
        let password = login.password.as_deref().unwrap_or_default().as_bytes();
        let (mut scram, mut out) = (None, BytesMut::new());
        frontend::startup_message([("user", user), ("database", database)], &mut out)?;
        loop {
            client.wire.send(&out.split()).await?;
            match (client.receive().await?, &mut scram) {
                (Backend::AuthenticationCleartextPassword, _) => {
                    frontend::password_message(password, &mut out)?
                }
                (Backend::AuthenticationMd5Password(body), _) => {
                    frontend::password_message(
                        md5_hash(user.as_bytes(), password, body.salt()).as_bytes(),
                        &mut out,
                    )?;
                }
                (Backend::AuthenticationSasl(_), scram) => {
                    let scram = scram.insert(ScramSha256::new(password, ChannelBinding::unsupported()));
                    frontend::sasl_initial_response(SCRAM_SHA_256, scram.message(), &mut out)?;
                }
                (Backend::AuthenticationSaslContinue(body), Some(scram)) => {
                    scram.update(body.data())?;
                    frontend::sasl_response(scram.message(), &mut out)?;
                }
                (Backend::AuthenticationSaslFinal(body), Some(scram)) => scram.finish(body.data())?,
                (Backend::ErrorResponse(body), _) => {
                    return Err(ClientError::refused(field(body.fields(), b'M')));
                }
                (Backend::ReadyForQuery(_), _) => return Ok(client),
                _ => {}
            }
        }
    }

    /// The next message.
    pub async fn receive(&mut self) -> Result<Backend, ClientError> {
        // The parser reserves what a length announces, and another protocol's text announces a gigabyte.
        let parse = |received: &mut BytesMut| match received.get(1) {
            Some(4..) => Err(io::Error::other("a message is larger than 64 MiB")),
            _ => Backend::parse(received),
        };
        self.wire.receive(parse).await
    }

    /// Sends a simple query.
    pub async fn send(&mut self, sql: &str) -> Result<(), ClientError> {
        let mut out = BytesMut::new();
        frontend::query(sql, &mut out).map_err(ClientError::refused)?;
        self.wire.send(&out).await
    }

    /// The rows of each statement that is a query. After a failure the connection must not be used again.
    pub(crate) async fn results(&mut self, sql: &str) -> Result<Vec<Vec<Row>>, ClientError> {
        self.send(sql).await?;
        let mut results = Vec::<Vec<Row>>::new();
        loop {
            match (self.receive().await?, results.last_mut()) {
                (Backend::RowDescription(_), _) => results.push(Vec::new()),
                (Backend::DataRow(body), Some(rows)) => rows.push(row(&body)?),
                (Backend::ErrorResponse(body), _) => {
                    let [text, severity] = b"MV".map(|kind| field(body.fields(), kind));
                    return Err(if severity == "ERROR" {
                        ClientError::refused(text)
                    } else {
                        ClientError::unknown(text)
                    });
                }
                (Backend::ReadyForQuery(_), _) => return Ok(results),
                _ => {}
            }
        }
    }
}

/// The values of a row, as text.
#[inline]
pub fn row(body: &DataRowBody) -> io::Result<Row> {
    let column = |range: Option<std::ops::Range<usize>>| {
        Ok(range.map(|range| String::from_utf8_lossy(&body.buffer()[range]).into_owned()))
    };
    body.ranges().map(column).collect()
}

/// One field of an error or a notice.
pub fn field(mut fields: ErrorFields<'_>, kind: u8) -> String {
    let found = fields.find(|field| Ok(field.type_() == kind)).ok().flatten();
    found.map(|field| String::from_utf8_lossy(field.value_bytes()).into_owned()).unwrap_or_default()
}
