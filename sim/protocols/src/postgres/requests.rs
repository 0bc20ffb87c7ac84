//! What a client of PostgreSQL sends.

use super::values::{self, is_bare};
use super::{Asked, CANCEL, Fields, GSS, Postgres, Statement, Step, TLS, is_binary, is_start, next};
use crate::Protocol;
use crate::decoder::Said;
use crate::sql::{Dialect, Script, text as sql};
use crate::statement::Login;
use crate::stream::{Cursor, Stop, big_endian, first, text};
use crate::text::line::ROOM;
use seedstorm_template::secrets::MASK;

impl Postgres {
    pub(super) fn request(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        let mut asked = self.unfinished.take().unwrap_or(Asked { place: said.place, ..Asked::default() });
        said.is_request = true;
        // A statement that is run at once is shown only then, with its parameters.
        let mut prepared = None;
        let result = match self.has_started || !said.is_in_step {
            true => self.messages(cursor, said, &mut asked, &mut prepared),
            false => self.start(cursor, said, &mut asked),
        };
        self.say_prepared(said, prepared);
        if cursor.must_wait(&result) {
            self.unfinished = Some(asked);
        } else if said.is_request && result != Err(Stop::Nonsense) {
            self.waiting.push_back(asked);
        }
        result
    }

    fn start(&mut self, cursor: &mut Cursor<'_>, said: &mut Said, asked: &mut Asked) -> Result<(), Stop> {
        let head = cursor.exactly(8)?;
        if !is_start(head) {
            return Err(Stop::Nonsense);
        }
        let mut fields = Fields(cursor.content(big_endian(&head[..4]) - 8)?);
        match big_endian(&head[4..]) {
            CANCEL => {
                said.name("cancel");
                said.text.say(&format!(" the statement of process {}", fields.number(4)));
                said.is_request = false;
            }
            code @ (TLS | GSS) => {
                said.name(if code == TLS { "SSLRequest" } else { "GSSENCRequest" });
                asked.is_for_encryption = true;
            }
            _ => {
                said.name("start-up");
                self.has_started = true;
                if let Some(session) = &mut said.session {
                    session.login = login(fields);
                }
                while let name @ [_, ..] = fields.string() {
                    said.text.say(" ");
                    said.text.quote(name);
                    said.text.say("=");
                    said.text.value_of(name, fields.string());
                }
            }
        }
        Ok(())
    }

    fn messages(
        &mut self,
        cursor: &mut Cursor<'_>,
        said: &mut Said,
        asked: &mut Asked,
        prepared: &mut Option<usize>,
    ) -> Result<(), Stop> {
        let is_sync_next = |cursor: &Cursor<'_>| cursor.goes_on() && cursor.rest().starts_with(b"S");
        loop {
            let (tag, mut fields) = next(cursor)?;
            let mut step = Step::default();
            match tag {
                b'P' => {
                    self.say_prepared(said, prepared.replace(self.parsed));
                    self.parse(fields, cursor.is_live());
                }
                b'B' => self.bind(said, fields, prepared),
                b'D' if fields.bytes(1) == b"S" => step.statement = self.names.get(fields.string()).copied(),
                b'D' | b'E' => {
                    let portal = fields.string();
                    step = self.portals.get(portal).cloned().unwrap_or_default();
                    // A portal that is executed again only hands out more rows.
                    if let (b'E', Some(session)) = (tag, &mut said.session) {
                        self.scripts.remove(portal).unwrap_or_default().execute(session);
                    }
                }
                b'C' if cursor.is_live() && fields.bytes(1) == b"S" => {
                    self.names.remove(fields.string()).inspect(|key| _ = self.statements.remove(key));
                }
                b'C' => {}
                b'd' => {
                    begin(said, "COPY");
                    said.text.quote(fields.0);
                    continue;
                }
                b'H' | b'c' | b'f' if is_sync_next(cursor) => continue,
                _ => {
                    self.say_prepared(said, prepared.take());
                    return self.last(said, asked, tag, fields);
                }
            }
            asked.steps.push_back(step);
        }
    }

    /// The message that ends a request.
    fn last(&self, said: &mut Said, asked: &mut Asked, tag: u8, mut fields: Fields<'_>) -> Result<(), Stop> {
        let name = match tag {
            b'Q' => {
                let sql = fields.string();
                if let Some(session) = &mut said.session {
                    Script::new(sql, Dialect::Postgres).execute(session);
                    return Ok(());
                }
                begin(said, &sql::keyword(sql));
                sql::say(&mut said.text, (sql, Dialect::Postgres), &[]);
                return Ok(());
            }
            b'p' => {
                said.name("password");
                said.text.say(" ");
                let password = self.wants_password.then(|| fields.string());
                said.text.secret(password.unwrap_or(MASK.as_bytes()));
                if let Some(login) = said.session.as_mut().and_then(|it| it.login.as_mut()) {
                    login.password = password.and_then(text);
                }
                return Ok(());
            }
            b'S' => "Sync",
            b'H' => "Flush",
            b'F' => "FunctionCall",
            b'c' => "CopyDone",
            b'f' => "CopyFail",
            b'X' => "Terminate",
            _ => return Err(Stop::Nonsense),
        };
        asked.is_flushed = tag == b'H';
        said.is_request = tag != b'X' && !(asked.is_flushed && asked.steps.is_empty());
        if said.kind.is_empty() {
            said.name(name);
        }
        Ok(())
    }

    /// A story needs the text of a statement, and a connection in use only what it does.
    fn parse(&mut self, mut fields: Fields<'_>, is_live: bool) {
        let replaced = self.names.insert(fields.string().to_vec(), self.parsed);
        let (sql, mut statement) = (fields.string(), Statement::default());
        if is_live {
            replaced.inspect(|key| _ = self.statements.remove(key));
            statement.script = Script::new(sql, Dialect::Postgres);
        } else {
            (statement.sql, statement.types) =
                (first(sql, ROOM as u64 + 1).to_vec(), fields.list(4).to_vec());
        }
        self.statements.insert(self.parsed, statement);
        self.parsed += 1;
    }

    fn bind(&mut self, said: &mut Said, mut fields: Fields<'_>, prepared: &mut Option<usize>) {
        let (portal, name) = (fields.string(), fields.string());
        let place = self.names.get(name).copied();
        self.say_prepared(said, prepared.take().filter(|prepared| Some(*prepared) != place));
        let statement = place.and_then(|place| self.statements.get(&place));
        if said.session.is_some() {
            self.scripts
                .insert(portal.to_vec(), statement.map_or_else(Script::unknown, |it| it.script.clone()));
            return;
        }
        let (formats, types) = (fields.list(2), statement.map_or(&[][..], |statement| &statement.types));
        let literal = |(place, value): (usize, Option<&[u8]>)| {
            let Some(value) = value else { return "NULL".to_owned() };
            let kind = types.get(4 * place..4 * place + 4).map_or(0, big_endian);
            let text = values::in_words(value, is_binary(formats, place).then_some(kind));
            if is_bare(&text) { text } else { format!("'{}'", text.replace('\'', "''")) }
        };
        let parameters = Vec::from_iter(fields.values().into_iter().enumerate().map(literal));
        self.portals.insert(portal.to_vec(), Step { statement: place, formats: fields.list(2).to_vec() });
        if let Some(statement) = statement {
            begin(said, &sql::keyword(&statement.sql));
            sql::say(&mut said.text, (&statement.sql, Dialect::Postgres), &parameters);
        } else {
            begin(said, "EXECUTE");
            let call = format!("EXECUTE {}({})", String::from_utf8_lossy(name), parameters.join(", "));
            said.text.quote(call.as_bytes());
        }
    }

    fn say_prepared(&self, said: &mut Said, place: Option<usize>) {
        if let Some(statement) = place.and_then(|place| self.statements.get(&place)) {
            begin(said, "PREPARE");
            said.text.say("PREPARE ");
            sql::say(&mut said.text, (&statement.sql, Dialect::Postgres), &[]);
        }
    }
}

/// Another statement of a request. The first one that does more than begin a transaction gives the kind.
fn begin(said: &mut Said, kind: &str) {
    said.text.separate("; ");
    if said.kind.is_empty() || said.kind == "BEGIN" {
        kind.clone_into(&mut said.kind);
    }
}

/// From the parameters of a start-up message. A standby logs in to no database.
fn login(mut fields: Fields<'_>) -> Option<Login> {
    let mut login = Login::anonymous(Protocol::Postgres);
    while let name @ [_, ..] = fields.string() {
        match (name, fields.string()) {
            (b"user", name) => login.user = text(name),
            (b"database", name) => login.database = text(name),
            (b"replication", b"true" | b"on" | b"yes" | b"1") => return None,
            _ => {}
        }
    }
    login.database = login.database.or_else(|| login.user.clone());
    Some(login)
}
