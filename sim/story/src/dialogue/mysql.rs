//! The text and the prepared statements of MySQL and MariaDB.

use super::frames::{Reader, Stop, part, take_string, text};
use super::sql::{Prepared, Script};
use super::statement::{Control, Dialect, Login, Session};
use std::collections::VecDeque;

const WITH_DATABASE: usize = 1 << 3;
const COMPRESSION: usize = 1 << 5 | 1 << 26;
const TLS: usize = 1 << 11;
const QUERY_ATTRIBUTES: usize = 1 << 27;
const AUTOCOMMIT: u8 = 2;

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

#[derive(Default)]
pub(super) struct Mysql {
    /// Those of the server, and after the login those of both ends.
    capabilities: Option<usize>,
    autocommits_at_first: bool,
    preparing: VecDeque<Script>,
    statements: Prepared,
}

impl Reader for Mysql {
    fn request(&mut self, bytes: &[u8], session: &mut Session) -> Result<usize, Stop> {
        let capabilities = self.capabilities.ok_or(Stop::Opaque)?;
        if session.login.is_some() && capabilities & (TLS | COMPRESSION) != 0 {
            return Err(Stop::Opaque);
        }
        let length = little_endian(part(bytes, 0, 3)?);
        let body = part(bytes, 4, length)?;
        let Some(login) = &mut session.login else {
            let shared = capabilities & little_endian(body.get(..4).ok_or(Stop::Opaque)?);
            (self.capabilities, session.login) = (Some(shared), Some(login(body, shared)));
            return Ok(4 + length);
        };
        match body {
            // Only the first packet of an exchange is a command.
            _ if bytes[3] != 0 => {}
            [INIT_DB, name @ ..] => login.database = text(name),
            [QUERY, rest @ ..] => {
                let sql =
                    if capabilities & QUERY_ATTRIBUTES == 0 { Some(rest) } else { behind_attributes(rest) };
                sql.map_or_else(Script::unknown, |sql| Script::new(sql, Dialect::Mysql)).execute(session);
            }
            [PREPARE, ..] if self.preparing.len() == MOST_UNANSWERED => return Err(Stop::Opaque),
            [PREPARE, sql @ ..] => {
                self.statements.keep(&LATEST, Script::new(sql, Dialect::Mysql));
                self.preparing.push_back(self.statements.get(&LATEST));
            }
            [EXECUTE | BULK_EXECUTE, _, _, _, _, ..] => self.statements.get(&body[1..5]).execute(session),
            [CLOSE, id @ ..] => drop(self.statements.take(id)),
            [RESET | CHANGE_USER, ..] => {
                session.control(Control::ROLLBACK);
                session.control(Control::Autocommit(self.autocommits_at_first));
            }
            _ => {}
        }
        Ok(4 + length)
    }

    fn reply(&mut self, bytes: &[u8], session: &mut Session) -> Result<usize, Stop> {
        let head = part(bytes, 0, 4)?;
        let length = little_endian(&head[..3]);
        if self.capabilities.is_none() {
            if head[2..] != [0, 0] || part(bytes, 4, 1)? != [10] {
                return Err(Stop::Opaque);
            }
            let mut greeting = part(bytes, 4, length)?;
            take_string(&mut greeting);
            let flags = greeting.get(13..20).ok_or(Stop::Opaque)?;
            self.capabilities = Some(little_endian(&flags[..2]) | little_endian(&flags[5..]) << 16);
            self.autocommits_at_first = flags[3] & AUTOCOMMIT != 0;
            session.control(Control::Autocommit(self.autocommits_at_first));
        } else if head[3] == 1 && !self.preparing.is_empty() {
            match part(bytes, 4, length)? {
                [0, rest @ ..] if matches!(length, 12 | 13) => {
                    self.statements.keep(&rest[..4], self.preparing.pop_front().unwrap_or_default());
                }
                [0xff, ..] => drop(self.preparing.pop_front()),
                _ => {}
            }
        }
        Ok(4 + length)
    }
}

/// A request for TLS is a login that ends before the user's name.
fn login(body: &[u8], capabilities: usize) -> Login {
    let rest = &mut body.get(32..).unwrap_or_default();
    let user = text(take_string(rest));
    let has_database = skip_string(rest).is_some() && capabilities & WITH_DATABASE != 0;
    Login {
        user,
        database: text(take_string(rest)).filter(|_| has_database),
        ..Login::anonymous(Dialect::Mysql)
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
        0xfc => little_endian(bytes.split_off(..2)?),
        length => length.into(),
    };
    bytes.split_off(..length).map(drop)
}

fn little_endian(bytes: &[u8]) -> usize {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte))
}
