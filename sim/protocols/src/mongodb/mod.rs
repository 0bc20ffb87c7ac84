//! The protocol of MongoDB: commands and their replies, each a document. Compressed messages are not read.
//!
//! `bson` reads the documents, and `client` and `dump` read all that a server holds.

pub(crate) mod bson;
#[cfg(feature = "stores")]
mod client;
#[cfg(feature = "stores")]
mod dump;

use crate::Protocol;
use crate::decoder::{Decoder, Said};
use crate::row::{Row, StoreKind};
use crate::statement::{Command, Control, Login, Pushed, Session, UNKNOWN};
use crate::stream::{Cursor, Stop, first, little_endian, take_string};
use serde_json::{Map, Value};

const HEAD_BYTES: u64 = 16;
/// The server takes no longer message.
const LONGEST: u64 = 48_000_000;
const OP_REPLY: u64 = 1;
const OP_QUERY: u64 = 2004;
const OP_MSG: u64 = 2013;
const HAS_CHECKSUM: u64 = 1;
const MORE_TO_COME: u64 = 2;
const WRITE_CONFLICT: u64 = 112;

const READS: [&str; 5] = ["find", "aggregate", "count", "distinct", "getmore"];
const WRITES: [&str; 9] = [
    "insert",
    "update",
    "delete",
    "findandmodify",
    "bulkwrite",
    "create",
    "createindexes",
    "drop",
    "renamecollection",
];
/// The server's own databases.
const INTERNAL: [&str; 2] = ["config", "local"];
/// Fields of any command or reply, which say nothing about the application's data.
const ENVELOPE: [&str; 6] = ["$db", "$clusterTime", "$readPreference", "lsid", "operationTime", "ok"];

pub(crate) const ROW: Row = Row {
    recognises: |opening| {
        opening.asked.get(8..16).is_some_and(|it| [OP_QUERY << 32, OP_MSG << 32].contains(&little_endian(it)))
    },
    decoder: |_| Box::<Mongodb>::default(),
    has_statements: true,
    store: Some(StoreKind {
        name: "MongoDB",
        durability_settings: "the write concern, which needs `journal=true` or `w=majority`",
        is_by_database: false,
        has_keys: false,
        #[cfg(feature = "stores")]
        connect: dump::connect,
    }),
};

#[derive(Default)]
struct Mongodb {
    /// The place and the name of the last command, which a connection answers before it takes another.
    waiting: Option<(usize, String)>,
    /// The collection whose changes that command waits for.
    watched: Option<String>,
}

impl Decoder for Mongodb {
    fn read(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        let head = cursor.exactly(HEAD_BYTES)?;
        let (length, code) = (little_endian(&head[..4]), little_endian(&head[12..]));
        if !(HEAD_BYTES..LONGEST).contains(&length) || ![OP_REPLY, OP_QUERY, OP_MSG].contains(&code) {
            return Err(Stop::Nonsense);
        }
        let body = cursor.content(length - HEAD_BYTES)?;
        let fields = fields(code, body);
        let name = fields.first().map(|(name, _)| name.clone()).unwrap_or_default();
        let document = Value::from(Map::from_iter(fields));
        if said.is_client {
            said.is_request = code != OP_MSG || little_endian(first(body, 4)) & MORE_TO_COME == 0;
            self.request(said, &name, document);
        } else {
            self.reply(said, document);
        }
        Ok(())
    }
}

impl Mongodb {
    fn request(&mut self, said: &mut Said, name: &str, mut document: Value) {
        let verb = name.to_ascii_lowercase();
        let collection =
            document[name].as_str().or(document["collection"].as_str()).unwrap_or(UNKNOWN).to_owned();
        self.waiting = said.is_request.then(|| (said.place, verb.clone()));
        self.watched = (verb == "getmore" && !document["maxTimeMS"].is_null()).then(|| collection.clone());
        if let Some(session) = &mut said.session {
            log_in(session, &document);
            return execute(session, [name, &verb, &collection], &document);
        }
        let is_plain = (1..=32).contains(&name.len()) && name.bytes().all(|it| it.is_ascii_alphabetic());
        said.name(if is_plain { name } else { "command" });
        // The other commands have logins and passwords among them.
        if READS.contains(&&*verb) || WRITES.contains(&&*verb) {
            said.text.quote(format!(" {collection}").as_bytes());
            document.as_object_mut().map(|fields| fields.remove(name));
            say(said, document);
        }
    }

    fn reply(&mut self, said: &mut Said, document: Value) {
        let (place, verb) = self.waiting.take().unzip();
        let error = [&document, &document["writeErrors"][0]].into_iter().find(|it| it["errmsg"].is_string());
        (said.answers, said.is_error) = (place, error.is_some());
        said.name(if said.is_error { "error" } else { "ok" });
        if let Some(session) = &mut said.session {
            if let Some(error) = error {
                let words = error["errmsg"].as_str().unwrap_or_default();
                session.refuse(words.as_bytes(), error["code"] == WRITE_CONFLICT);
            }
            let has_news = !document["cursor"]["nextBatch"][0].is_null();
            session.pushed.extend(self.watched.take().filter(|_| has_news).map(Pushed::Delivery));
        } else if said.is_error || verb.is_some_and(|it| READS.contains(&&*it) || WRITES.contains(&&*it)) {
            say(said, document);
        }
    }
}

/// The fields of a message's document, and its lists of further documents.
fn fields(code: u64, body: &[u8]) -> Vec<(String, Value)> {
    let mut rest = body.get(if code == OP_REPLY { 20 } else { 4 }..).unwrap_or_default();
    if code == OP_QUERY {
        take_string(&mut rest);
        rest = rest.get(8..).unwrap_or_default();
    }
    if code != OP_MSG {
        return bson::take_fields(&mut rest, 0);
    }
    let checksum = if little_endian(first(body, 4)) & HAS_CHECKSUM == 0 { 0 } else { 4 };
    let (mut fields, mut lists) = (Vec::new(), Vec::new());
    while rest.len() > checksum {
        if rest.split_off_first() == Some(&0) {
            fields = bson::take_fields(&mut rest, 0);
            continue;
        }
        let section = first(rest, little_endian(first(rest, 4)));
        let mut items = section.get(4..).unwrap_or_default();
        let name = String::from_utf8_lossy(take_string(&mut items)).into_owned();
        let documents =
            std::iter::from_fn(|| (!items.is_empty()).then(|| bson::take_document(&mut items, 0)));
        lists.push((name, documents.collect()));
        rest = &rest[section.len()..];
    }
    [fields, lists].concat()
}

fn say(said: &mut Said, mut document: Value) {
    document
        .as_object_mut()
        .into_iter()
        .for_each(|it| it.retain(|name, _| !ENVELOPE.contains(&name.as_str())));
    said.text.say(" ");
    said.text.quote(document.to_string().as_bytes());
}

/// The first message of SCRAM names the user. A driver may send it with its greeting.
fn log_in(session: &mut Session, document: &Value) {
    let login = session.login.get_or_insert_with(|| Login::anonymous(Protocol::Mongodb));
    for (start, source) in [(document, "$db"), (&document["speculativeAuthenticate"], "db")] {
        let payload = start["payload"].as_str().filter(|_| !start["saslStart"].is_null());
        if let Some(user) = payload.and_then(|it| it.split(',').find_map(|part| part.strip_prefix("n="))) {
            login.user = Some(user.replace("=2C", ",").replace("=3D", "="));
            login.database = start[source].as_str().map(str::to_owned);
        }
    }
}

/// Each command says whether it is part of a transaction, which may go on over another connection.
fn execute(session: &mut Session, [name, verb, collection]: [&str; 3], document: &Value) {
    let mut command = Command { shape: format!("{name} {collection}"), ..Command::default() };
    let is_internal = document["$db"].as_str().is_some_and(|it| INTERNAL.contains(&it))
        || collection.starts_with("system.")
        || document["$db"] == "admin" && verb == "aggregate" && collection == UNKNOWN;
    match verb {
        "committransaction" => (command.shape, command.control) = (name.to_owned(), Some(Control::COMMIT)),
        "aborttransaction" => (command.shape, command.control) = (name.to_owned(), Some(Control::ROLLBACK)),
        _ if is_internal => return,
        _ if WRITES.contains(&verb) => command.writes.push(collection.to_owned()),
        _ if READS.contains(&verb) => command.reads.push(collection.to_owned()),
        _ => return,
    }
    // A pipeline may end with a stage that writes.
    command.calls_a_function = verb == "aggregate";
    let is_in_transaction = document["autocommit"] == false;
    if !is_in_transaction || document["startTransaction"] == true {
        session.control(Control::ROLLBACK);
    }
    if is_in_transaction {
        session.control(Control::Begin);
    }
    session.has_written |= command.control.is_some();
    session.execute(&command);
}
