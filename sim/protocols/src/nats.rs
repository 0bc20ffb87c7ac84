//! The protocol of NATS, between a client and a server and between servers.

use crate::decoder::{Decoder, Said};
use crate::http::{Headers, say_headers};
use crate::pattern::key_pattern;
use crate::row::{Opening, Row};
use crate::statement::{Command, Pushed};
use crate::stream::{Cursor, Stop, decimal};
use std::collections::{BTreeMap, VecDeque};

/// Operations that are one line.
const LINES: &str = "INFO CONNECT SUB UNSUB PING PONG +OK -ERR RS+ RS- LS+ LS- A+ A-";
/// And those that a payload follows.
const PAYLOADS: &str = "PUB HPUB MSG HMSG RMSG LMSG";

pub(crate) const ROW: Row =
    Row { recognises: is_its, decoder: |_| Box::<Nats>::default(), has_statements: true, store: None };

pub(crate) fn is_its(opening: &Opening<'_>) -> bool {
    opening.answered.starts_with(b"INFO {") || opening.asked.starts_with(b"CONNECT {")
}

/// The arrays have what the server has sent first, and what the client has sent second.
#[derive(Default)]
pub(crate) struct Nats {
    /// The places of requests, by the subjects of their replies.
    inboxes: [BTreeMap<Vec<u8>, usize>; 2],
    pings: [VecDeque<usize>; 2],
    /// Subjects by the ids of their subscriptions.
    subscriptions: BTreeMap<Vec<u8>, Vec<u8>>,
    /// Between the servers of a cluster, an account comes before each subject.
    is_route: bool,
}

impl Decoder for Nats {
    fn read(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        let rest = cursor.rest();
        let name = rest.iter().take(8).take_while(|byte| byte.is_ascii_graphic()).count();
        let operation = String::from_utf8_lossy(&rest[..name]).to_ascii_uppercase();
        let is_among = |list: &str| list.split(' ').any(|known| known == operation);
        if !is_among(LINES) && !is_among(PAYLOADS) && name < rest.len() {
            return Err(Stop::Nonsense);
        }
        let arguments = cursor.line()?[name..].trim_ascii();
        let words = Vec::from_iter(arguments.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty()));
        said.name(&operation);
        self.is_route |= operation.starts_with('R');
        if is_among(PAYLOADS) {
            return self.delivery(cursor, said, &words);
        }
        said.text.say(" ");
        said.text.quote(arguments);
        let own = usize::from(said.is_client);
        match (operation.as_str(), &words[..]) {
            ("PING", _) => {
                said.is_request = true;
                self.pings[own].push_back(said.place);
            }
            ("PONG", _) => said.answers = self.pings[1 - own].pop_front(),
            ("SUB", [subject, .., id]) => drop(self.subscriptions.insert(id.to_vec(), subject.to_vec())),
            ("-ERR", _) => said.is_error = true,
            _ => {}
        }
        Ok(())
    }
}

impl Nats {
    fn delivery(&mut self, cursor: &mut Cursor<'_>, said: &mut Said, words: &[&[u8]]) -> Result<(), Stop> {
        let size = |word: &[u8]| decimal(word).ok_or(Stop::Nonsense);
        let (words, head, total) = match words {
            [words @ .., head, total] if said.kind.starts_with('H') => (words, size(head)?, size(total)?),
            [words @ .., total] => (words, 0, size(total)?),
            [] => return Err(Stop::Nonsense),
        };
        let (subject, id, rest) = match words {
            [_, subject, rest @ ..] if self.is_route => (*subject, None, rest),
            [subject, id, rest @ ..] if ["MSG", "HMSG"].contains(&&*said.kind) => (*subject, Some(*id), rest),
            [subject, rest @ ..] => (*subject, None, rest),
            [] => return Err(Stop::Nonsense),
        };
        // Servers put a sign before the names of queue groups.
        let inbox = match rest {
            [] | [b"|", ..] => None,
            [b"+", inbox, ..] | [inbox, ..] => Some(*inbox),
        };
        let length = total.checked_sub(head).ok_or(Stop::Nonsense)?;
        let (head, payload) = (cursor.content(head)?, cursor.content(length)?);
        if !b"\r\n".starts_with(cursor.take(2)) {
            return Err(Stop::Nonsense);
        }
        if let Some(session) = said.session.as_mut().filter(|_| !self.is_route) {
            let pattern = key_pattern(subject);
            if said.is_client {
                let shape = format!("PUB {pattern}");
                session.execute(&Command { shape, writes: vec![pattern], ..Command::default() });
            } else if !subject.starts_with(b"_INBOX.") {
                session.pushed.push(Pushed::Delivery(pattern));
            }
            return Ok(());
        }
        let own = usize::from(said.is_client);
        // What a consumer has asked for comes to its inbox, under the subject that it was published with.
        let subscribed = id.and_then(|id| self.subscriptions.get(id));
        let asked = |subject: &[u8]| self.inboxes[1 - own].get(subject).copied();
        said.answers = asked(subject).or_else(|| asked(subscribed?));
        said.text.say(" ");
        said.text.quote(subject);
        say_content(said, head, payload);
        if let Some(inbox) = inbox {
            said.is_request = true;
            self.inboxes[own].insert(inbox.to_vec(), said.place);
            said.text.separate(" ");
            said.text.say("(reply to ");
            said.text.quote(inbox);
            said.text.say(")");
        }
        Ok(())
    }
}

fn say_content(said: &mut Said, head: &[u8], payload: &[u8]) {
    let mut lines = head.split(|byte| *byte == b'\n');
    let status =
        lines.next().and_then(|line| line.strip_prefix(b"NATS/1.0")).unwrap_or_default().trim_ascii();
    if !status.is_empty() {
        said.text.say(" ");
        said.text.quote(status);
    }
    let header = |line: &[u8]| {
        let line = String::from_utf8_lossy(line);
        line.split_once(':').map(|(name, value)| (name.to_owned(), value.trim().to_owned()))
    };
    let headers: Headers = lines.filter_map(header).collect();
    say_headers(said, &headers);
    // JetStream's answers begin with their error, or with their type and then their error.
    let has_error = crate::stream::first(payload, 96).windows(9).any(|window| window == br#""error":{"#);
    let is_refused = status.get(..3).and_then(decimal).is_some_and(|code| code >= 400);
    said.is_error = is_refused || has_error && said.answers.is_some();
    if !payload.is_empty() {
        said.text.say(" ");
        said.text.quote(payload);
    }
}
