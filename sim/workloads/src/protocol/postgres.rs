//! PostgreSQL's simple queries. A reply is the list of rows, or else the number of rows that were changed.

use super::statements::Statements;
use super::{Failure, Message, Reply, Settings, Wire};
use check::reply::Reading;
use fallible_iterator::FallibleIterator;
use postgres_protocol::message::backend::Message as Backend;
use seedstorm_protocols::Protocol;
use seedstorm_protocols::stores::postgres::{Client, field, row};
use serde_json::Value;
use std::io;

/// The type of a function that returns nothing.
const VOID: u32 = 2278;

pub(crate) struct Postgres {
    client: Client,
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
    pub(super) async fn open(wire: Wire, settings: &Settings) -> Result<Self, Failure> {
        let client = Client::open(wire, &settings.login(Protocol::Postgres)).await?;
        Ok(Postgres { client, is_in_transaction: false, has_committed: false })
    }

    pub(super) async fn ask(&mut self, message: &Message<'_>) -> Result<Reply, Failure> {
        let sql = &message.words[0];
        self.client.send(sql).await?;
        let (mut statements, mut failure) = (Statements::default(), None);
        loop {
            match self.client.receive().await? {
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
                    let [code, text, severity] = b"CMV".map(|kind| field(body.fields(), kind));
                    let usual = statements.reading(&code, sql, self.is_in_transaction);
                    match message.error(usual, &code, format!("{code} {text}")) {
                        open @ Failure::Unknown(_) => return Err(open),
                        // The server hangs up after it.
                        known if severity == "FATAL" => return Err(Failure::refused(known)),
                        known => failure = Some(known),
                    }
                }
                // A new connection would cost the server a process.
                Backend::ReadyForQuery(body) if body.status() == b'E' => self.client.send("ROLLBACK").await?,
                Backend::ReadyForQuery(body) => {
                    self.is_in_transaction = body.status() == b'T';
                    self.has_committed = statements.has_committed;
                    return failure.map_or(Ok(statements.into_reply()), Err);
                }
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
            if let Backend::NotificationResponse(body) = self.client.receive().await? {
                heard.push(body.message()?.into());
            }
        }
    }
}
