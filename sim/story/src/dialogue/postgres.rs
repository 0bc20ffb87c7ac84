//! PostgreSQL's simple and extended queries.

use super::frames::{Reader, Stop, part, take_string, text};
use super::sql::{Prepared, Script};
use super::statement::{Dialect, Login, Session};
use crate::wire::{big_endian, is_postgres_start};

const ASKS_FOR_CLEAR_PASSWORD: &[u8] = b"R\0\0\0\x08\0\0\0\x03";

#[derive(Default)]
pub(super) struct Postgres {
    has_started: bool,
    /// `None` until the server has answered the startup message.
    is_password_clear: Option<bool>,
    statements: Prepared,
    portals: Prepared,
}

impl Reader for Postgres {
    fn request(&mut self, bytes: &[u8], session: &mut Session) -> Result<usize, Stop> {
        if !self.has_started {
            return self.start(bytes, session);
        }
        let length = (big_endian(part(bytes, 1, 4)?) as usize).checked_sub(4).ok_or(Stop::Opaque)?;
        let body = &mut part(bytes, 5, length)?;
        match bytes[0] {
            b'Q' => Script::new(take_string(body), Dialect::Postgres).execute(session),
            b'P' => {
                self.statements.keep(take_string(body), Script::new(take_string(body), Dialect::Postgres))
            }
            b'B' => self.portals.keep(take_string(body), self.statements.get(take_string(body))),
            // A portal that is executed again only hands out more rows.
            b'E' => self.portals.take(take_string(body)).unwrap_or_default().execute(session),
            b'C' => {
                if let [b'S', name @ ..] = take_string(body) {
                    self.statements.take(name);
                }
            }
            b'p' if self.is_password_clear == Some(true) => {
                if let Some(login) = &mut session.login {
                    login.password = text(take_string(body));
                }
            }
            _ => {}
        }
        Ok(5 + length)
    }

    fn reply(&mut self, bytes: &[u8], session: &mut Session) -> Result<usize, Stop> {
        if !self.has_started && matches!(bytes[0], b'S' | b'G') {
            session.login = Some(Login::anonymous(Dialect::Postgres));
            return Err(Stop::Opaque);
        } else if self.has_started && self.is_password_clear.is_none() {
            self.is_password_clear =
                Some(part(bytes, 0, ASKS_FOR_CLEAR_PASSWORD.len())? == ASKS_FOR_CLEAR_PASSWORD);
        }
        Ok(bytes.len())
    }
}

impl Postgres {
    /// The startup message, or a request for encryption before it.
    fn start(&mut self, bytes: &[u8], session: &mut Session) -> Result<usize, Stop> {
        if !is_postgres_start(part(bytes, 0, 8)?) {
            return Err(Stop::Opaque);
        }
        let length = big_endian(&bytes[..4]) as usize;
        let mut pairs = part(bytes, 8, length - 8)?;
        self.has_started = bytes[4..6] == [0, 3];
        let (mut login, mut is_replica) = (Login::anonymous(Dialect::Postgres), false);
        while !pairs.is_empty() {
            match (take_string(&mut pairs), take_string(&mut pairs)) {
                (b"user", name) => login.user = text(name),
                (b"database", name) => login.database = text(name),
                (b"replication", b"true" | b"on" | b"yes" | b"1") => is_replica = true,
                _ => {}
            }
        }
        login.database = login.database.or_else(|| login.user.clone());
        // A standby logs in to no database.
        session.login = (self.has_started && !is_replica).then_some(login);
        Ok(length)
    }
}
