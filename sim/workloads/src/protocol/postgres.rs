//! PostgreSQL's simple queries. A reply is the list of rows, or else the number of rows that were changed.

use super::statements::Statements;
use super::{Failure, Message, Reply, Settings, Wire};
use bytes::BytesMut;
use check::reply::Reading;
use fallible_iterator::FallibleIterator;
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, ScramSha256};
use postgres_protocol::message::backend::{DataRowBody, ErrorFields, Message as Backend};
use postgres_protocol::message::frontend;
use serde_json::Value;
use std::io;

/// The type of a function that returns nothing.
const VOID: u32 = 2278;

type Row = Vec<Option<String>>;

pub(crate) struct Postgres {
    wire: Wire,
    pub(super) is_in_transaction: bool,
    /// The last query has committed something, though it may have begun another transaction.
    pub(super) has_committed: bool,
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Failure::unknown(error)
    }
}

impl Postgres {
    pub(crate) async fn open(wire: Wire, settings: &Settings) -> Result<Self, Failure> {
        let mut postgres = Postgres { wire, is_in_transaction: false, has_committed: false };
        let [user, database] =
            [&settings.user, &settings.database].map(|name| name.as_deref().unwrap_or("postgres"));
        let password = settings.password.as_deref().unwrap_or_default().as_bytes();
        let (mut scram, mut out) = (None, BytesMut::new());
        frontend::startup_message([("user", user), ("database", database)], &mut out)?;
        loop {
            postgres.wire.send(&out.split()).await?;
            match (postgres.receive().await?, &mut scram) {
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
                    return Err(Failure::refused(field(body.fields(), b'M')));
                }
                (Backend::ReadyForQuery(_), _) => return Ok(postgres),
                _ => {}
            }
        }
    }

    async fn receive(&mut self) -> Result<Backend, Failure> {
        // The parser reserves what a length announces, and another protocol's text announces a gigabyte.
        let parse = |received: &mut BytesMut| match received.get(1) {
            Some(4..) => Err(io::Error::other("a message is larger than 64 MiB")),
            _ => Backend::parse(received),
        };
        self.wire.receive(parse).await
    }

    async fn send(&mut self, sql: &str) -> Result<(), Failure> {
        let mut out = BytesMut::new();
        frontend::query(sql, &mut out).map_err(Failure::refused)?;
        self.wire.send(&out).await
    }

    pub(super) async fn ask(&mut self, message: &Message<'_>) -> Result<Reply, Failure> {
        let sql = &message.words[0];
        self.send(sql).await?;
        let (mut statements, mut failure) = (Statements::default(), None);
        loop {
            match self.receive().await? {
                Backend::RowDescription(body) => {
                    let types: Vec<u32> = body.fields().map(|column| Ok(column.type_oid())).collect()?;
                    statements.begin_rows(!types.is_empty() && types.iter().all(|it| *it == VOID));
                }
                Backend::DataRow(body) => statements.add_row(row(&body)?.into()),
                Backend::CommandComplete(body) => statements.complete(body.tag()?),
                Backend::NoticeResponse(body) => {
                    let text = field(body.fields(), b'M');
                    if Reading::of_postgres_notice(&text) == Reading::Unknown {
                        return Err(Failure::unknown(text));
                    }
                }
                Backend::ErrorResponse(body) => {
                    let [code, text, severity] = [b'C', b'M', b'V'].map(|kind| field(body.fields(), kind));
                    let usual = statements.reading(&code, sql, self.is_in_transaction);
                    match message.error(usual, &code, format!("{code} {text}")) {
                        open @ Failure::Unknown(_) => return Err(open),
                        // The server hangs up after it.
                        known if severity == "FATAL" => return Err(Failure::refused(known)),
                        known => failure = Some(known),
                    }
                }
                // A new connection would cost the server a process.
                Backend::ReadyForQuery(body) if body.status() == b'E' => self.send("ROLLBACK").await?,
                Backend::ReadyForQuery(body) => {
                    self.is_in_transaction = body.status() == b'T';
                    self.has_committed = statements.has_committed;
                    return failure.map_or(Ok(statements.into_reply()), Err);
                }
                _ => {}
            }
        }
    }

    /// The rows of each statement that is a query. After a failure the connection must not be used again.
    pub(crate) async fn results(&mut self, sql: &str) -> Result<Vec<Vec<Row>>, Failure> {
        self.send(sql).await?;
        let mut results = Vec::<Vec<Row>>::new();
        loop {
            match (self.receive().await?, results.last_mut()) {
                (Backend::RowDescription(_), _) => results.push(Vec::new()),
                (Backend::DataRow(body), Some(rows)) => rows.push(row(&body)?),
                (Backend::ErrorResponse(body), _) => {
                    let [text, severity] = [b'M', b'V'].map(|kind| field(body.fields(), kind));
                    return Err(if severity == "ERROR" {
                        Failure::refused(text)
                    } else {
                        Failure::unknown(text)
                    });
                }
                (Backend::ReadyForQuery(_), _) => return Ok(results),
                _ => {}
            }
        }
    }

    pub(super) async fn listen(
        &mut self,
        message: &Message<'_>,
        heard: &mut Vec<Value>,
    ) -> Result<(), Failure> {
        self.ask(message).await?;
        loop {
            if let Backend::NotificationResponse(body) = self.receive().await? {
                heard.push(body.message()?.into());
            }
        }
    }
}

fn row(body: &DataRowBody) -> io::Result<Row> {
    let column = |range: Option<std::ops::Range<usize>>| {
        Ok(range.map(|range| String::from_utf8_lossy(&body.buffer()[range]).into_owned()))
    };
    body.ranges().map(column).collect()
}

fn field(mut fields: ErrorFields<'_>, kind: u8) -> String {
    let found = fields.find(|field| Ok(field.type_() == kind)).ok().flatten();
    found.map(|field| String::from_utf8_lossy(field.value_bytes()).into_owned()).unwrap_or_default()
}
