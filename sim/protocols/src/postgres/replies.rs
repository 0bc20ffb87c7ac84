//! What a server of PostgreSQL sends.

use super::{Asked, Column, Fields, Postgres, Step, is_binary, next, values};
use crate::Protocol;
use crate::decoder::Said;
use crate::pattern::key_pattern;
use crate::sql::text as sql;
use crate::statement::{Login, Pushed};
use crate::stream::{Cursor, Stop};
use crate::text::line::Line;

const DEADLOCK_DETECTED: &[u8] = b"40P01";

/// A reply as far as it has been read.
#[derive(Default)]
struct Reply {
    asked: Option<Asked>,
    /// Those of a simple query, which has no prepared statement.
    columns: Vec<Column>,
    /// They are sent before their command's tag, and shown behind it.
    rows: Line,
}

impl Postgres {
    pub(super) fn reply(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        let mut reply = Reply { asked: self.waiting.pop_front(), ..Reply::default() };
        said.answers = reply.asked.as_ref().map(|asked| asked.place);
        if reply.asked.as_ref().is_some_and(|it| it.is_for_encryption) && !cursor.rest().starts_with(b"E") {
            self.is_encrypted = cursor.exactly(1)? != b"N";
            if let Some(session) = said.session.as_mut().filter(|_| self.is_encrypted) {
                session.login = Some(Login::anonymous(Protocol::Postgres));
            }
            said.name(if self.is_encrypted { "encryption" } else { "no encryption" });
            return Ok(());
        }
        let result = self.messages_of(cursor, said, &mut reply);
        if let Some(asked) = reply.asked.take().filter(|_| cursor.must_wait(&result)) {
            self.waiting.push_front(asked);
        }
        if !reply.rows.text.is_empty() {
            begin(said, "rows");
            said.text.say("rows");
            said.text.append(&reply.rows);
        }
        if said.kind.is_empty() && result.is_ok() {
            said.name("ready");
        }
        result
    }

    fn messages_of(
        &mut self,
        cursor: &mut Cursor<'_>,
        said: &mut Said,
        reply: &mut Reply,
    ) -> Result<(), Stop> {
        loop {
            let (tag, fields) = next(cursor)?;
            let step =
                reply.asked.as_ref().and_then(|asked| asked.steps.front().cloned()).unwrap_or_default();
            let is_last = self.message(said, reply, &step, tag, fields)?;
            let Some(asked) = &mut reply.asked else { return Ok(()) };
            if b"123nTCIs".contains(&tag) {
                asked.steps.pop_front();
            }
            if is_last || asked.is_flushed && (asked.steps.is_empty() || tag == b'E') {
                return Ok(());
            }
        }
    }

    /// Says one message, and whether the client is next.
    fn message(
        &mut self,
        said: &mut Said,
        reply: &mut Reply,
        step: &Step,
        tag: u8,
        mut fields: Fields<'_>,
    ) -> Result<bool, Stop> {
        let statement = step.statement.and_then(|place| self.statements.get_mut(&place));
        match tag {
            b'R' => return Ok(self.authentication(said, fields)),
            b'E' | b'N' => return Ok(problem(said, tag == b'E', fields)),
            b't' | b'T' | b'D' | b'd' | b'C' if said.session.is_some() => {
                said.session.iter_mut().for_each(|it| it.rows += u64::from(tag == b'D'));
            }
            b't' => statement.into_iter().for_each(|statement| statement.types = fields.list(4).to_vec()),
            b'T' => *statement.map_or(&mut reply.columns, |it| &mut it.columns) = columns(fields),
            b'D' => row(&mut reply.rows, statement.map_or(&reply.columns, |it| &it.columns), step, fields),
            b'd' => {
                reply.rows.say(" ");
                reply.rows.quote(fields.0);
            }
            b'C' => {
                let tag = fields.string();
                begin(said, &sql::keyword(tag));
                said.text.quote(tag);
                said.text.append(&std::mem::take(&mut reply.rows));
            }
            b'A' => {
                begin(said, "NOTIFY");
                fields.bytes(4);
                let channel = fields.string();
                said.text.quote(&[b"NOTIFY ", channel, b" ", fields.string()].concat());
                if let Some(session) = &mut said.session {
                    session.pushed.push(Pushed::Delivery(key_pattern(channel)));
                }
            }
            b'G' | b'W' => {
                begin(said, "COPY");
                said.text.say("ready to copy");
                self.is_streaming = tag == b'W';
                return Ok(true);
            }
            b'Z' => {
                let mut state = Line::default();
                state.say(match fields.0 {
                    b"T" => "in a transaction",
                    b"E" => "in a transaction that has failed",
                    _ => return Ok(true),
                });
                said.detail.push(state);
                return Ok(true);
            }
            _ if b"123nIsSKHcVv".contains(&tag) => {}
            _ => return Err(Stop::Nonsense),
        }
        Ok(false)
    }

    /// Salts and proofs are left out.
    fn authentication(&mut self, said: &mut Said, mut fields: Fields<'_>) -> bool {
        let code = fields.number(4);
        self.wants_password = code == 3;
        let text = match code {
            0 => "authenticated",
            3 | 5 => "asks for a password",
            12 => return false,
            _ => "asks for a proof of the password",
        };
        begin(said, "authentication");
        said.text.say(text);
        code != 0
    }
}

fn begin(said: &mut Said, kind: &str) {
    said.text.separate("; ");
    if !said.is_error {
        kind.clone_into(&mut said.kind);
    }
}

fn columns(mut fields: Fields<'_>) -> Vec<Column> {
    let count = fields.number(2);
    let column = |_| {
        let (name, mut about) = ((!fields.0.is_empty()).then(|| fields.string())?, Fields(fields.bytes(18)));
        about.bytes(6);
        Some(Column { name: name.to_vec(), kind: about.number(4) })
    };
    (0..count).map_while(column).collect()
}

/// ` (id, v): (1, a), (2, b)`, and with one column ` (v): a, b`.
fn row(rows: &mut Line, columns: &[Column], step: &Step, mut fields: Fields<'_>) {
    if rows.is_cut {
        return;
    } else if rows.text.is_empty() {
        for (place, column) in columns.iter().enumerate() {
            rows.say(if place == 0 { " (" } else { ", " });
            rows.quote(&column.name);
            if rows.is_cut {
                return;
            }
        }
        rows.say(if columns.is_empty() { ": " } else { "): " });
    } else {
        rows.say(", ");
    }
    let cells = fields.values();
    rows.say(if cells.len() == 1 { "" } else { "(" });
    for (place, cell) in cells.iter().enumerate() {
        rows.say(if place == 0 { "" } else { ", " });
        let (name, kind) = columns.get(place).map_or((&[][..], 0), |column| (&column.name, column.kind));
        match cell.map(|cell| values::in_words(cell, is_binary(&step.formats, place).then_some(kind))) {
            Some(text) if text.is_empty() => rows.say("''"),
            Some(text) => rows.value_of(name, text.as_bytes()),
            None => rows.say("NULL"),
        }
    }
    rows.say(if cells.len() == 1 { "" } else { ")" });
}

/// Says an error or a notice, and whether it ends the session.
fn problem(said: &mut Said, is_error: bool, mut fields: Fields<'_>) -> bool {
    let (mut severity, mut code, mut message, mut detail) = (&[][..], &[][..], &[][..], &[][..]);
    while let [tag, value @ ..] = fields.string() {
        match tag {
            // The second one is never translated.
            b'S' | b'V' => severity = value,
            b'C' => code = value,
            b'M' => message = value,
            b'D' => detail = value,
            _ => {}
        }
    }
    if let Some(session) = said.session.as_mut().filter(|_| is_error) {
        session.refuse(message, code == DEADLOCK_DETECTED);
    }
    let severity = sql::keyword(severity);
    begin(said, &severity);
    said.is_error |= is_error;
    said.text.say(&format!("{severity} "));
    said.text.quote(code);
    said.text.say(": ");
    said.text.quote(message);
    if !detail.is_empty() {
        said.text.say(". ");
        said.text.quote(detail);
    }
    ["FATAL", "PANIC"].contains(&severity.as_str())
}
