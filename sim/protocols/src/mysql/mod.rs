//! The text and the prepared statements of MySQL and MariaDB. A reply is all that the server sends in a row.
//!
//! `client` and `dump` read all that a server holds.

#[cfg(feature = "stores")]
mod client;
#[cfg(feature = "stores")]
mod dump;

use crate::Protocol;
use crate::decoder::{Decoder, Said};
use crate::row::{Row, StoreKind};
use crate::sql::{Dialect, Script, text as sql};
use crate::statement::{Control, Login};
use crate::stream::{Cursor, Stop, first, little_endian, take_string, text};
use crate::text::line::ROOM;
use seedstorm_template::secrets::MASK;
use std::collections::{BTreeMap, VecDeque};

const WITH_DATABASE: u64 = 1 << 3;
const COMPRESSION: u64 = 1 << 5 | 1 << 26;
const TLS: u64 = 1 << 11;
const QUERY_ATTRIBUTES: u64 = 1 << 27;
const AUTOCOMMIT: u8 = 2;
const LOCK_DEADLOCK: u64 = 1213;

const QUIT: u8 = 0x01;
const INIT_DB: u8 = 0x02;
const QUERY: u8 = 0x03;
const CHANGE_USER: u8 = 0x11;
const PREPARE: u8 = 0x16;
const EXECUTE: u8 = 0x17;
const CLOSE: u8 = 0x19;
const RESET: u8 = 0x1f;
const BULK_EXECUTE: u8 = 0xfa;
/// MariaDB's id for the statement that was prepared last, whose own id is yet to come.
const LATEST: [u8; 4] = [0xff; 4];
const MOST_UNANSWERED: usize = 256;

pub(crate) const ROW: Row = Row {
    // The greeting is a short first packet, in version 10 of the protocol.
    recognises: |opening| matches!(opening.answered, [_, _, 0, 0, 10, b'0'..=b'9', ..]),
    decoder: |_| Box::<Mysql>::default(),
    has_statements: true,
    store: Some(StoreKind {
        name: "MySQL",
        durability_settings: "`innodb_flush_log_at_trx_commit`",
        is_by_database: false,
        has_keys: false,
        #[cfg(feature = "stores")]
        connect: dump::connect,
    }),
};

/// A story needs the text of a statement, and a connection in use only what it does.
#[derive(Clone, Default)]
struct Prepared {
    sql: Vec<u8>,
    script: Script,
}

#[derive(Default)]
struct Mysql {
    /// Those of the server, and after the login those of both ends.
    capabilities: Option<u64>,
    has_logged_in: bool,
    autocommits_at_first: bool,
    preparing: VecDeque<Prepared>,
    statements: BTreeMap<Vec<u8>, Prepared>,
    /// The place of the request that the next reply answers.
    waiting: Option<usize>,
}

impl Decoder for Mysql {
    fn read(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        if self.has_logged_in && self.capabilities.is_some_and(|it| it & (TLS | COMPRESSION) != 0) {
            return Err(Stop::Switch);
        } else if said.is_client {
            let (sequence, body) = packet(cursor)?;
            said.is_request = sequence != 0 || !matches!(body, [QUIT | CLOSE, ..]);
            self.waiting = said.is_request.then_some(said.place);
            return self.request(said, sequence, body);
        }
        said.answers = self.waiting.take();
        loop {
            let (sequence, body) = packet(cursor)?;
            self.reply(said, sequence, body)?;
            if !cursor.goes_on() {
                return Ok(());
            }
        }
    }
}

impl Mysql {
    fn request(&mut self, said: &mut Said, sequence: u8, body: &[u8]) -> Result<(), Stop> {
        let capabilities = self.capabilities.ok_or(Stop::Nonsense)?;
        match body {
            _ if !self.has_logged_in => {
                let shared = capabilities & little_endian(first(body, 4));
                (self.capabilities, self.has_logged_in) = (Some(shared), true);
                let login = login(body, shared);
                said.name("login");
                said.text.quote(format!(" {}", login.user.as_deref().unwrap_or_default()).as_bytes());
                said.session.iter_mut().for_each(|session| session.login = Some(login.clone()));
            }
            // Only the first packet of an exchange is a command. The others may hold a password.
            _ if sequence != 0 => {
                said.name("data");
                said.text.say(&format!(" {MASK}"));
            }
            [QUERY, rest @ ..] => {
                let sql =
                    if capabilities & QUERY_ATTRIBUTES == 0 { Some(rest) } else { behind_attributes(rest) };
                execute(said, sql.map(|sql| Prepared::new(sql, said)).as_ref(), &[]);
            }
            [PREPARE, ..] if self.preparing.len() == MOST_UNANSWERED => return Err(Stop::Nonsense),
            [PREPARE, sql @ ..] => {
                self.preparing.push_back(Prepared::new(sql, said));
                self.statements.extend(self.preparing.back().map(|it| (LATEST.to_vec(), it.clone())));
                said.name("PREPARE");
                said.text.say(" ");
                sql::say(&mut said.text, (sql, Dialect::Mysql), &[]);
            }
            [EXECUTE | BULK_EXECUTE, _, _, _, _, values @ ..] => {
                execute(said, self.statements.get(&body[1..5]), values)
            }
            [CLOSE, id @ ..] => {
                self.statements.remove(id);
                said.name("close");
            }
            [RESET | CHANGE_USER, ..] => {
                said.name("reset");
                if let Some(session) = &mut said.session {
                    session.control(Control::ROLLBACK);
                    session.control(Control::Autocommit(self.autocommits_at_first));
                }
            }
            [INIT_DB, name @ ..] => {
                said.name("USE");
                said.text.quote(&[b" ", name].concat());
                if let Some(login) = said.session.as_mut().and_then(|it| it.login.as_mut()) {
                    login.database = text(name);
                }
            }
            [QUIT] => said.name("quit"),
            _ => said.name("command"),
        }
        Ok(())
    }

    fn reply(&mut self, said: &mut Said, sequence: u8, mut body: &[u8]) -> Result<(), Stop> {
        let answers_a_prepare = sequence == 1 && !self.preparing.is_empty();
        match body {
            _ if self.capabilities.is_none() => {
                said.name("greeting");
                take_string(&mut body);
                let flags = body.get(13..20).ok_or(Stop::Nonsense)?;
                self.capabilities = Some(little_endian(&flags[..2]) | little_endian(&flags[5..]) << 16);
                self.autocommits_at_first = flags[3] & AUTOCOMMIT != 0;
                said.session
                    .iter_mut()
                    .for_each(|it| _ = it.control(Control::Autocommit(self.autocommits_at_first)));
            }
            [0xff, _, _, b'#', _, _, _, _, _, words @ ..] | [0xff, _, _, words @ ..] => {
                let code = little_endian(&body[1..3]);
                self.preparing.drain(..usize::from(answers_a_prepare));
                said.text.separate("; ");
                said.name("ERROR");
                said.text.say(&format!(" {code}: "));
                said.text.quote(words);
                said.is_error = true;
                said.session.iter_mut().for_each(|session| session.refuse(words, code == LOCK_DEADLOCK));
            }
            [0, rest @ ..] if answers_a_prepare && matches!(body.len(), 12 | 13) => {
                self.statements.insert(rest[..4].to_vec(), self.preparing.pop_front().unwrap_or_default());
                said.name("prepared");
            }
            [0, ..] if said.kind.is_empty() => said.name("OK"),
            _ if said.kind.is_empty() => said.name("result"),
            // The description of a column, and the end of a list.
            [3, b'd', b'e', b'f', ..] | [0xfe, ..] => {}
            _ => {
                said.text.say(" ");
                said.text.quote(body);
            }
        }
        Ok(())
    }
}

impl Prepared {
    fn new(sql: &[u8], said: &Said) -> Self {
        match said.session {
            Some(_) => Prepared { sql: Vec::new(), script: Script::new(sql, Dialect::Mysql) },
            None => Prepared { sql: first(sql, ROOM as u64 + 1).to_vec(), script: Script::default() },
        }
    }
}

/// A statement that is not known may do anything.
fn execute(said: &mut Said, statement: Option<&Prepared>, values: &[u8]) {
    match (&mut said.session, statement) {
        (Some(session), _) => statement.map_or_else(Script::unknown, |it| it.script.clone()).execute(session),
        (None, Some(Prepared { sql, .. })) => {
            said.kind = sql::keyword(sql);
            sql::say(&mut said.text, (sql, Dialect::Mysql), &[]);
        }
        (None, None) => said.name("EXECUTE"),
    }
    if !values.is_empty() {
        said.text.say(" with ");
        said.text.quote(values);
    }
}

/// The number and the content of one packet, which the caller has to take into account.
fn packet<'a>(cursor: &mut Cursor<'a>) -> Result<(u8, &'a [u8]), Stop> {
    let head = cursor.exactly(4)?;
    let body = cursor.content(little_endian(&head[..3]))?;
    cursor.settle();
    Ok((head[3], body))
}

/// A request for TLS is a login that ends before the user's name.
fn login(body: &[u8], capabilities: u64) -> Login {
    let rest = &mut body.get(32..).unwrap_or_default();
    let user = text(take_string(rest));
    let has_database = skip_string(rest).is_some() && capabilities & WITH_DATABASE != 0;
    Login {
        user,
        database: text(take_string(rest)).filter(|_| has_database),
        ..Login::anonymous(Protocol::Mysql)
    }
}

/// `None` unless all attributes are strings, as those of tracing are.
fn behind_attributes(bytes: &[u8]) -> Option<&[u8]> {
    let count = usize::from(*bytes.first()?);
    let mut rest = bytes.get(2 + count.div_ceil(8) + count.min(1)..)?;
    for _ in 0..count {
        rest.split_off(..2).filter(|kind| matches!(kind[0], 0x0f | 0xf9..=0xfe))?;
        skip_string(&mut rest)?;
    }
    (0..count).try_for_each(|_| skip_string(&mut rest))?;
    Some(rest)
}

fn skip_string(bytes: &mut &[u8]) -> Option<()> {
    let length = match *bytes.split_off_first()? {
        0xfc => little_endian(bytes.split_off(..2)?) as usize,
        length => length.into(),
    };
    bytes.split_off(..length).map(drop)
}
