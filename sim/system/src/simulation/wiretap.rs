//! Hears what programs say to their stores and to each other, and lets one of those statements go wrong.

use crate::states::without_numbers;
use crate::system::System;
use parking_lot::Mutex;
use rt::sim::World;
use rt::sim::machine::MachineId;
use rt::sim::net::tap::{Fate, Tapped};
use seedstorm::guest;
use seedstorm::plan::TrialKind;
use seedstorm::plan::model::Deed;
use seedstorm_story::dialogue::{Dialogue, Login, Statement};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};

/// A program that tries again and again gets through after this.
const OUTAGE_NS: u64 = 3_000_000_000;

/// Parts of the names of idempotency keys.
const KEYS: [&str; 5] =
    ["idempoten", "paypal-request-id", "repeatability-request-id", "deduplication", "clienttoken"];

/// Whom a statement is for.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Peer {
    /// A machine and its port.
    Server(usize, u16),
    File(PathBuf),
}

/// A statement, a call, or a change of a file.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Heard {
    pub(super) at_ns: u64,
    pub(super) from: usize,
    pub(super) to: Peer,
    pub(super) connection: u64,
    pub(super) shape: String,
    pub(super) reads: Vec<String>,
    pub(super) writes: Vec<String>,
    pub(super) is_first_write: bool,
    pub(super) commits: bool,
    pub(super) is_opaque: bool,
    /// Of a call to an external machine. Calls with the same one have one effect.
    pub(super) idempotency_key: Option<String>,
    /// It has not arrived.
    pub(super) is_lost: bool,
}

impl Heard {
    pub(super) fn is_on_disk(&self) -> bool {
        matches!(self.to, Peer::File(_))
    }

    /// The database, if this changes a journal of SQLite's.
    pub(super) fn sqlite_file(&self) -> Option<&str> {
        let Peer::File(path) = &self.to else { return None };
        ["-wal", "-journal"].iter().find_map(|end| path.to_str()?.strip_suffix(end))
    }
}

/// The `nth` statement of a shape, counted from the beginning of a step.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Aim {
    pub(super) shape: String,
    pub(super) nth: usize,
}

#[derive(Default)]
pub(super) struct Wiretap {
    /// By connection.
    dialogues: BTreeMap<u64, Dialogue>,
    /// By machine and port, those who have sent a statement since [`Wiretap::listen`] was first called.
    pub(super) logins: BTreeSet<(usize, u16, Login)>,
    /// The machines that have been spoken to as stores. What they do to their own files is their business.
    pub(super) store_machines: BTreeSet<usize>,
    is_listening: bool,
    pub(super) log: Vec<Heard>,
    pub(super) trap: Option<(Aim, TrialKind)>,
    /// The place in the log of the statement that the trap has caught.
    pub(super) caught: Option<usize>,
    /// Keeps a thread from changing its file.
    hold: Option<Arc<()>>,
    outage: Option<(Peer, u64)>,
    loses_its_reply: Option<u64>,
}

/// On the programs of `system`, from now on.
pub(super) fn install(world: &World, system: &Arc<System>, wiretap: &Arc<Mutex<Wiretap>>) {
    let index = |world: &World, system: &System, id: MachineId| {
        let name = world.host(id).0;
        system.machines.iter().position(|it| it.name == name)
    };
    let (own, tap) = (system.clone(), wiretap.clone());
    world.set_tap(Some(Arc::new(move |world, write| {
        match write.machines.map(|id| index(world, &own, id)) {
            [Some(from), Some(to)] if !own.machines[from].is_external => {
                tap.lock().hear_write([from, to], own.machines[to].is_external, &write, world.now_ns())
            }
            _ => Fate::Pass,
        }
    })));
    let (own, tap) = (system.clone(), wiretap.clone());
    guest::tap::set(Some(Box::new(move |id, deed, path| {
        let place = rt::sim::with_current(|world| Some((index(world, &own, id)?, world.now_ns()))).flatten();
        let place = place.filter(|(from, _)| !own.machines[*from].is_external);
        place.and_then(|place| tap.lock().hear_change(place, deed, path)).unwrap_or_default()
    })));
}

pub(super) fn remove(world: &World) {
    world.set_tap(None);
    guest::tap::set(None);
}

/// Logs, compiled code and files without a name are no data.
pub(super) fn is_data(path: &Path) -> bool {
    let path = path.to_string_lossy();
    ![".log", "/log/", "/logs/", "__pycache__", "-shm", " (deleted)"].iter().any(|part| path.contains(part))
}

/// A `SELECT` of the application's own function may write anything.
fn with_its_function(statement: Statement) -> Statement {
    const BUILT_IN: [&str; 10] =
        ["pg_", "version", "set_config", "now(", "current_", "last", "val(", "database(", "_lock(", "count("];
    let shape = statement.shape.to_lowercase();
    let calls_one =
        shape.starts_with("select") && shape.contains('(') && !BUILT_IN.iter().any(|it| shape.contains(it));
    match calls_one && statement.reads.is_empty() && statement.writes.is_empty() {
        true => Statement { writes: vec!["?".into()], is_first_write: true, commits: true, ..statement },
        false => statement,
    }
}

/// A PUT or a DELETE needs none.
fn idempotency_key(request: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(request).to_lowercase();
    if text.starts_with("put ") || text.starts_with("delete ") {
        return text.lines().next().map(str::to_owned);
    }
    // Its value alone: the line may be a whole body, with a time that differs in each try.
    let value = |(at, _): (usize, &str)| {
        let rest = text[at..].trim_start_matches(|it: char| it.is_alphanumeric() || "-_\" ".contains(it));
        let rest = rest.strip_prefix([':', '=', '>'])?.trim_start_matches(' ');
        let word = match rest.strip_prefix('"') {
            Some(quoted) => quoted.split('"').next()?,
            None => rest.split(['\r', '\n', '&', ',', '}', '<']).next()?.trim(),
        };
        (!["", "null"].contains(&word) && !word.starts_with('{')).then(|| word.to_owned())
    };
    KEYS.iter().find_map(|key| text.match_indices(key).find_map(value))
}

impl Wiretap {
    /// Begins a new log, and gives the one so far.
    pub(super) fn listen(&mut self) -> Vec<Heard> {
        self.is_listening = true;
        std::mem::take(&mut self.log)
    }

    /// Ends an outage or a hold.
    pub(super) fn relent(&mut self, world: &World) {
        (self.outage, self.hold) = (None, None);
        if let Some((place, (_, TrialKind::Race))) = self.caught.zip(self.trap.as_ref()) {
            world.let_go(self.log[place].connection);
        }
    }

    fn hear_write(
        &mut self,
        [from, to]: [usize; 2],
        is_external: bool,
        write: &Tapped<'_>,
        at_ns: u64,
    ) -> Fate {
        let Tapped { connection, port, bytes, .. } = *write;
        let dialogue = self.dialogues.entry(connection).or_default();
        let Some(port) = port else {
            dialogue.received(bytes);
            return if self.loses_its_reply == Some(connection) { Fate::Break } else { Fate::Pass };
        };
        let (statement, server) = (dialogue.sent(bytes).map(with_its_function), Peer::Server(to, port));
        if self.outage.as_ref().is_some_and(|(away, until_ns)| *away == server && at_ns < *until_ns) {
            return Fate::Break;
        }
        let Some(Statement { shape, reads, writes, is_first_write, commits, is_opaque }) = statement else {
            // A body may come apart from its head.
            if let Some(call) =
                is_external.then(|| self.log.iter_mut().rfind(|it| it.connection == connection)).flatten()
            {
                call.idempotency_key = call.idempotency_key.take().or_else(|| idempotency_key(bytes));
            }
            return Fate::Pass;
        };
        let login = dialogue.login();
        self.store_machines.extend(login.as_ref().map(|_| to));
        let is_replication = from != to
            && login.is_some()
            && self.store_machines.contains(&from)
            && reads.is_empty()
            && writes.is_empty();
        if !self.is_listening || is_replication {
            return Fate::Pass;
        }
        self.logins.extend(login.filter(|_| !writes.is_empty()).map(|login| (to, port, login)));
        let is_mail = is_opaque && bytes.ends_with(b"\r\n.\r\n");
        let (shape, is_opaque) = if is_mail { ("a mail".to_owned(), false) } else { (shape, is_opaque) };
        let idempotency_key = is_external.then(|| idempotency_key(bytes)).flatten();
        let heard = Heard {
            at_ns,
            from,
            to: server.clone(),
            connection,
            shape,
            reads,
            writes,
            is_first_write,
            commits,
            is_opaque,
            idempotency_key,
            is_lost: false,
        };
        match self.note(heard) {
            None => Fate::Pass,
            Some(TrialKind::LostReply) => {
                self.loses_its_reply = Some(connection);
                Fate::Pass
            }
            Some(TrialKind::Outage) => {
                self.outage = Some((server, at_ns + OUTAGE_NS));
                Fate::Break
            }
            Some(_) => Fate::Hold,
        }
    }

    fn hear_change(&mut self, (from, at_ns): (usize, u64), deed: Deed, path: &Path) -> Option<Weak<()>> {
        (self.is_listening && !self.store_machines.contains(&from) && is_data(path)).then_some(())?;
        let shape =
            format!("{} {}", format!("{deed:?}").to_lowercase(), without_numbers(&path.to_string_lossy()));
        let is_first_write = self.log.last().is_none_or(|last| last.shape != shape);
        let (reads, writes, connection, commits, is_opaque, idempotency_key, is_lost) = Default::default();
        let to = Peer::File(path.to_owned());
        self.note(Heard {
            at_ns,
            from,
            to,
            connection,
            shape,
            reads,
            writes,
            is_first_write,
            commits,
            is_opaque,
            idempotency_key,
            is_lost,
        })?;
        Some(Arc::downgrade(self.hold.insert(Arc::default())))
    }

    /// Gives what is to happen, if the trap has waited for it.
    fn note(&mut self, heard: Heard) -> Option<TrialKind> {
        let nth = || 1 + self.log.iter().filter(|it| it.shape == heard.shape).count();
        let how =
            self.trap.as_ref().filter(|(aim, _)| aim.shape == heard.shape && aim.nth == nth()).map(|it| it.1);
        self.caught = self.caught.or(how.map(|_| self.log.len()));
        self.log.push(Heard { is_lost: matches!(how, Some(TrialKind::Outage | TrialKind::Crash)), ..heard });
        how
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_idempotency_key_is_its_value_alone() {
        for (request, key) in [
            ("POST /a HTTP/1.1\r\nIdempotency-Key: K-1\r\n\r\n", Some("k-1")),
            (r#"{"idempotency_key": "k-1", "sent_at": 17}"#, Some("k-1")),
            (r#"{"idempotency_key": "", "amount": 5}"#, None),
            (r#"{"idempotency_key": null}"#, None),
            ("a=1&ClientToken=k-1&at=17", Some("k-1")),
            ("PUT /a/1 HTTP/1.1\r\n", Some("put /a/1 http/1.1")),
            ("POST /idempotent HTTP/1.1\r\nhost: a\r\n", None),
        ] {
            assert_eq!(super::idempotency_key(request.as_bytes()).as_deref(), key, "{request}");
        }
    }
}
