//! The protocol of Redis in its versions 2 and 3, with subscriptions and the stream that a replica gets.
//!
//! `redis-protocol` reads only whole frames, to any depth; here a frame may be cut off, have gaps, or be garbage.
//! `commands` says what each command does, and `client` and `dump` read all that a server holds.

#[cfg(feature = "stores")]
pub mod client;
mod commands;
#[cfg(feature = "stores")]
mod dump;

use crate::decoder::{Decoder, Said};
use crate::pattern::key_pattern;
use crate::row::{Opening, Row, StoreKind};
use crate::statement::Pushed;
use crate::stream::{Cursor, Stop, decimal, first};
use crate::text::line::Line;
use crate::text::previews::as_text;
use seedstorm_template::secrets::is_secret;
use std::collections::VecDeque;

const DEEPEST: usize = 32;
const LONGEST_NAME: usize = 32;
/// Commands in which, or in whose replies, a value follows its name.
const WITH_FIELDS: [&str; 6] = ["CONFIG", "HSET", "HMSET", "HSETNX", "HGETALL", "XADD"];

pub(crate) const ROW: Row = Row {
    recognises: is_its,
    decoder: |_| Box::<Resp>::default(),
    has_statements: true,
    store: Some(StoreKind {
        name: "Redis",
        durability_settings: "`appendonly` and `appendfsync`",
        is_by_database: false,
        has_keys: true,
        #[cfg(feature = "stores")]
        connect: dump::connect,
    }),
};

/// An inline command is any line of words, so it takes an answer to tell.
fn is_its(opening: &Opening<'_>) -> bool {
    let is_answer = |line: &[u8]| match line {
        [b'+' | b'-', first, ..] => first.is_ascii_uppercase(),
        [b':' | b'$' | b'*' | b'%', number @ ..] => decimal(number).is_some() || number == b"-1",
        _ => false,
    };
    let Some(question) = opening.question.filter(|_| !crate::nats::is_its(opening)) else { return false };
    let command = question.split(|byte| *byte == b' ').next().unwrap_or_default();
    match question {
        [b'*', count @ ..] => decimal(count).is_some(),
        _ if as_text(question).is_none() || !command.iter().all(u8::is_ascii_alphabetic) => false,
        _ => opening.answer.map_or(command == b"PING" || command.eq_ignore_ascii_case(b"AUTH"), is_answer),
    }
}

/// A command that waits for its reply.
struct Asked {
    place: usize,
    name: String,
    arguments: usize,
    /// The queue from which it takes a message, if there is one.
    queue: Option<String>,
}

/// What the server sends next.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Stage {
    #[default]
    Replies,
    Snapshot,
    /// The commands that a replica repeats.
    Commands,
}

#[derive(Default)]
struct Resp {
    waiting: VecDeque<Asked>,
    /// A command for several channels is confirmed for each: its place, and how many confirmations are to come.
    confirming: (usize, usize),
    /// In version 2, where only this tells a published message from a reply.
    is_subscribed: bool,
    /// For how many commands `CLIENT REPLY` has turned replies off.
    unanswered: u64,
    stage: Stage,
}

impl Decoder for Resp {
    fn read(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        if cursor.rest().starts_with(b"\n") || cursor.rest().starts_with(b"\r\n") {
            said.name("keep-alive");
            return cursor.line().map(drop);
        }
        match self.stage {
            _ if said.is_client => self.request(cursor, said),
            Stage::Replies => self.reply(cursor, said),
            // A trial has no use for what a replica gets.
            _ if cursor.is_live() => {
                cursor.take(cursor.left_of_write());
                Ok(())
            }
            Stage::Snapshot => {
                self.stage = Stage::Commands;
                snapshot(cursor, said)
            }
            Stage::Commands => command(cursor, said, &mut Vec::new()),
        }
    }
}

impl Resp {
    fn request(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        let mut words = Vec::new();
        let result = command(cursor, said, &mut words);
        if cursor.must_wait(&result) {
            return result;
        }
        let session = said.session.as_mut().zip(words.split_first()).filter(|_| result.is_ok());
        let queue = session.and_then(|(session, (_, rest))| commands::execute(&said.kind, rest, session));
        let is = |place: usize, word: &str| words.get(place).is_some_and(|it| is_word(it, word));
        if said.kind == "CLIENT" && is(1, "REPLY") {
            self.unanswered = if is(2, "OFF") { u64::MAX } else { 2 * u64::from(is(2, "SKIP")) };
        }
        let is_report = self.stage != Stage::Replies || said.kind == "REPLCONF" && is(1, "ACK");
        said.is_request = self.unanswered == 0 && !is_report && !words.is_empty();
        self.unanswered = self.unanswered.saturating_sub(1);
        if said.is_request && result != Err(Stop::Nonsense) {
            let (name, arguments) = (said.kind.clone(), words.len() - 1);
            self.waiting.push_back(Asked { place: said.place, name, arguments, queue });
        }
        result
    }

    fn reply(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        let (bytes, asked) = (cursor.rest(), self.waiting.front().map_or("", |asked| &asked.name));
        if asked == "SYNC" && bytes.starts_with(b"$") {
            (said.answers, self.stage) = (self.waiting.pop_front().map(|it| it.place), Stage::Commands);
            return self.read_after_sync(cursor, said);
        }
        let (start, is_push) = (cursor.at, bytes.starts_with(b">"));
        let [topic, channel] = topic(*cursor).unwrap_or_default();
        let is_confirmation = topic.ends_with(b"subscribe") && is_word(topic, asked);
        let is_aside = topic.ends_with(b"subscribe") || topic.ends_with(b"message");
        let result = value(cursor, &mut said.text, WITH_FIELDS.contains(&asked), 0);
        if result == Err(Stop::Nonsense) || cursor.must_wait(&result) {
            return result;
        }
        let (whole, mut source) = (first(bytes, cursor.at - start), None);
        said.is_error = matches!(bytes, [b'-' | b'!', ..]);
        let code = said.text.text.split(' ').next().filter(|it| it.bytes().all(|it| it.is_ascii_uppercase()));
        said.kind = if said.is_error { code.unwrap_or("ERR") } else { "reply" }.to_owned();
        if self.confirming.1 > 0 && topic.ends_with(b"subscribe") {
            said.answers = Some(self.confirming.0);
            self.confirming.1 -= 1;
        } else if !is_confirmation && (is_push || is_aside && self.is_subscribed) {
            said.kind = "push".to_owned();
            source = topic.ends_with(b"message").then(|| key_pattern(channel));
        } else if let Some(asked) = self.waiting.pop_front() {
            said.answers = Some(asked.place);
            source = asked.queue.filter(|_| !said.is_error && !is_empty(whole));
            let more = if is_confirmation { asked.arguments.saturating_sub(1) } else { 0 };
            self.confirming = (asked.place, more);
            self.is_subscribed |= is_confirmation && !is_push;
            match bytes {
                _ if asked.name != "PSYNC" => {}
                _ if bytes.starts_with(b"+FULLRESYNC") => self.stage = Stage::Snapshot,
                _ if bytes.starts_with(b"+CONTINUE") => self.stage = Stage::Commands,
                _ => {}
            }
        }
        // The last number says how many subscriptions are left.
        self.is_subscribed &= !(topic.ends_with(b"unsubscribe") && whole.trim_ascii_end().ends_with(b":0"));
        if let Some(session) = &mut said.session {
            session.pushed.extend(source.map(Pushed::Delivery));
            if said.is_error {
                session.refuse(&whole[1..], false);
            }
        }
        result
    }

    fn read_after_sync(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        if cursor.is_live() { self.read(cursor, said) } else { snapshot(cursor, said) }
    }
}

/// Whether a reply is nil or ends with an empty list, as that of a stream without entries does.
fn is_empty(reply: &[u8]) -> bool {
    [&b"_"[..], b"$-1", b"*-1", b"+QUEUED"].iter().any(|it| reply.starts_with(it))
        || reply.ends_with(b"*0\r\n")
}

fn is_word(bytes: &[u8], word: &str) -> bool {
    bytes.eq_ignore_ascii_case(word.as_bytes())
}

/// The strings with which an array or a push begins. The second may be empty.
fn topic(mut cursor: Cursor<'_>) -> Option<[&[u8]; 2]> {
    let is_list = matches!(cursor.line().ok()?, [b'*' | b'>', b'1'..=b'9', ..]);
    is_list.then(|| Some([bulk(&mut cursor).ok()?, bulk(&mut cursor).unwrap_or_default()]))?
}

fn bulk<'a>(cursor: &mut Cursor<'a>) -> Result<&'a [u8], Stop> {
    let length = cursor.line()?.strip_prefix(b"$").and_then(decimal).ok_or(Stop::Nonsense)?;
    content(cursor, length)
}

fn content<'a>(cursor: &mut Cursor<'a>, length: u64) -> Result<&'a [u8], Stop> {
    // With the line end, so that a message on a connection in use is whole when it counts.
    let bytes = cursor.content(length.saturating_add(2))?;
    let (bytes, end) = bytes.split_at(first(bytes, length).len());
    if b"\r\n".starts_with(end) { Ok(bytes) } else { Err(Stop::Nonsense) }
}

/// Reads a command into `words`, and says as much of it as there is.
fn command<'a>(cursor: &mut Cursor<'a>, said: &mut Said, words: &mut Vec<&'a [u8]>) -> Result<(), Stop> {
    let rest = cursor.rest();
    let (line, mut result) = match cursor.line() {
        Err(Stop::Short) if !rest.starts_with(b"*") => (rest, Err(Stop::Short)),
        line => (line?, Ok(())),
    };
    if let Some(count) = line.strip_prefix(b"*") {
        let count = decimal(count).ok_or(Stop::Nonsense)?;
        result = (0..count).try_for_each(|_| bulk(cursor).map(|word| words.push(word)));
    } else if line.is_empty() || said.is_in_step && said.is_client && as_text(line).is_some() {
        words.extend(line.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty()));
    } else {
        return Err(Stop::Nonsense);
    }
    let is_name = |name: &&&[u8]| name.len() <= LONGEST_NAME && name.iter().all(u8::is_ascii_graphic);
    let name = words.first().filter(is_name).map(|name| String::from_utf8_lossy(name).to_ascii_uppercase());
    said.kind = name.unwrap_or_else(|| "command".to_owned());
    for (place, word) in words.iter().enumerate() {
        if said.text.is_cut {
            break;
        }
        said.text.separate(" ");
        if let Some(sign) = secret_from(&said.kind, words, place) {
            said.text.quote(&word[..sign]);
            said.text.secret(&word[sign..]);
        } else {
            let has_name = place > 2 && WITH_FIELDS.contains(&said.kind.as_str());
            string(&mut said.text, if has_name { words[place - 1] } else { b"" }, word);
        }
    }
    result
}

/// Where a secret begins in this word of a command.
fn secret_from(name: &str, words: &[&[u8]], place: usize) -> Option<usize> {
    let follows = |by: usize, word: &str| place > by && is_word(words[place - by], word);
    let is_set = || place > 2 && is_secret(&String::from_utf8_lossy(first(words[place - 1], 64)));
    let is_whole = match name {
        // A password with blanks is several words of an inline command.
        "AUTH" => place > 1 || place == 1 && (words.len() == 2 || matches!(words[1], [b'"' | b'\'', ..])),
        "HELLO" => follows(2, "AUTH"),
        "MIGRATE" => follows(1, "AUTH") || follows(2, "AUTH2"),
        "CONFIG" | "SENTINEL" => is_set() && !is_word(words[1], "GET"),
        "ACL" if place > 2 && matches!(words[place], [b'>' | b'<' | b'#' | b'!', ..]) => return Some(1),
        _ => false,
    };
    is_whole.then_some(0)
}

/// In quotes if one could not tell otherwise where it begins and ends.
fn string(line: &mut Line, name: &[u8], bytes: &[u8]) {
    let is_bare = !bytes.is_empty() && !bytes.iter().any(u8::is_ascii_whitespace);
    let quote = if is_bare || matches!(bytes, [b'{' | b'[', ..]) { "" } else { "\"" };
    line.say(quote);
    line.value_of(name, bytes);
    line.say(quote);
}

fn value(cursor: &mut Cursor<'_>, line: &mut Line, has_fields: bool, depth: usize) -> Result<(), Stop> {
    let (kind, rest) = cursor.line()?.split_first().filter(|_| depth < DEEPEST).ok_or(Stop::Nonsense)?;
    let count = || decimal(rest).ok_or(Stop::Nonsense);
    match kind {
        b'_' => line.say("nil"),
        b'$' | b'*' if rest == b"-1" => line.say("nil"),
        b'#' => line.say(if rest == b"t" { "true" } else { "false" }),
        b'+' | b'-' | b':' | b',' | b'(' => line.quote(rest),
        b'$' => string(line, b"", content(cursor, count()?)?),
        b'!' => line.quote(content(cursor, count()?)?),
        // It begins with its format, as in `txt:`.
        b'=' => string(line, b"", content(cursor, count()?)?.get(4..).unwrap_or_default()),
        b'*' | b'~' | b'>' => items(cursor, line, (count()?, false), has_fields, depth)?,
        b'%' => items(cursor, line, (count()?.saturating_mul(2), true), true, depth)?,
        // Attributes, which are about the value that follows.
        b'|' => {
            items(cursor, &mut Line::with_room(0), (count()?.saturating_mul(2), true), false, depth)?;
            value(cursor, line, has_fields, depth + 1)?;
        }
        _ => return Err(Stop::Nonsense),
    }
    Ok(())
}

fn items(
    cursor: &mut Cursor<'_>,
    line: &mut Line,
    (count, is_map): (u64, bool),
    has_fields: bool,
    depth: usize,
) -> Result<(), Stop> {
    line.say(if is_map { "{" } else { "[" });
    let mut name: &[u8] = b"";
    for place in 0..count {
        let is_value = place % 2 == 1;
        if place > 0 {
            line.say(if is_map && is_value { ": " } else { ", " });
        }
        if has_fields && matches!(cursor.rest(), [b'$', b'0'..=b'9', ..]) {
            let bytes = bulk(cursor)?;
            string(line, if is_value { name } else { b"" }, bytes);
            name = bytes;
        } else {
            name = b"";
            value(cursor, line, has_fields, depth + 1)?;
        }
    }
    line.say(if is_map { "}" } else { "]" });
    Ok(())
}

/// All data, for a replica: behind its length, or between two marks.
fn snapshot(cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
    said.name("snapshot");
    let head = cursor.line()?.strip_prefix(b"$").ok_or(Stop::Nonsense)?;
    let Some(mark) = head.strip_prefix(b"EOF:").filter(|mark| mark.len() == 40) else {
        let length = decimal(head).ok_or(Stop::Nonsense)?;
        said.text.say(" ");
        said.text.quote(cursor.take(length));
        return Ok(());
    };
    let rest = cursor.rest();
    let length = rest.windows(mark.len()).position(|window| window == mark);
    let data = cursor.take(length.unwrap_or(rest.len()) as u64);
    said.text.say(" ");
    said.text.quote(data);
    length.ok_or(Stop::Short)?;
    cursor.exactly(mark.len() as u64).map(drop)
}
