//! Which message of a server is the answer to one of its client, and how a replay knows that again among others.

use super::draft::Sign;
use super::heartbeats::REACTION_MS;
use super::recording::is_token;
use super::websocket::{data, is_sent, time_ms};
use regex::Regex;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

/// Where protocols have the number that an answer shares with its request.
const IDS: [&str; 5] = ["/id", "/ref", "/requestId", "/request_id", "/invocationId"];
/// The answer with that number is looked for among so many messages.
const MOST_AHEAD: usize = 64;
/// What comes later than this after a part of an answer is news, unless the client has waited for it.
const LONGEST_GAP_MS: i64 = 1000;
/// Messages that follow each other more closely were sent together.
const BURST_MS: i64 = 5;

/// An event of Socket.IO that asks for an acknowledgement, with its namespace and its number.
static ASKS: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^42((?:/[^,]*,)?\d+\[)").expect("a valid pattern"));
/// The beginning of a message: up to the first key of an object with the word after that, or the first word of a list.
static HEAD: LazyLock<Regex> = LazyLock::new(|| {
    let word = r#""[A-Za-z_.:/-]{1,40}""#;
    Regex::new(&format!(
        r"^(?:(\s*\{{\s*{word})(\s*:\s*{word})?|\d*(?:/[^,]*,)?\[{word}|[A-Za-z_]{{1,40}}\b)"
    ))
    .expect("a valid pattern")
});

/// The messages of one socket, without its heartbeats.
pub(super) struct Dialogue<'a> {
    messages: &'a [&'a Value],
    /// The first keys whose words say what a message is, as those of `type` do. The client uses such a key too, or it tells
    /// the parts of one answer apart. Any other may hold data.
    tags: BTreeSet<&'a str>,
    /// The kinds that have come twice with no message of the client in between.
    news: BTreeSet<&'a str>,
}

impl<'a> Dialogue<'a> {
    pub(super) fn new(messages: &'a [&'a Value]) -> Self {
        let mut tags = BTreeSet::new();
        for turn in messages.split(|message| is_sent(message)) {
            tags.extend(keys_with_several_words(turn));
        }
        let sent = messages.iter().filter(|message| is_sent(message));
        let own = BTreeSet::from_iter(
            sent.filter_map(|message| Some(HEAD.captures(data(message))?.get(1)?.as_str())),
        );
        tags.extend(keys_with_several_words(messages).filter(|key| own.contains(key)));
        let mut dialogue = Dialogue { messages, tags, news: BTreeSet::new() };
        for turn in messages.split(|message| is_sent(message)) {
            let mut seen = BTreeSet::new();
            let repeated =
                turn.iter().filter_map(|message| dialogue.kind(message)).filter(|kind| !seen.insert(*kind));
            dialogue.news.extend(Vec::from_iter(repeated));
        }
        dialogue
    }

    /// The beginning that a message shares with others of its kind, and that has none of its data.
    fn kind(&self, message: &'a Value) -> Option<&'a str> {
        let head = HEAD.captures(data(message))?;
        let key = head.get(1).map(|key| key.as_str()).filter(|key| !self.tags.contains(key));
        key.or(Some(head.get(0)?.as_str())).filter(|kind| !kind.split('"').any(is_token))
    }

    /// For the message at this place. What comes after `until_ms` may be due to something else that the client has done.
    pub(super) fn answer(&self, place: usize, until_ms: i64) -> Option<(&'a Value, Option<Sign>)> {
        let (sent, later) = (data(self.messages[place]), &self.messages[place + 1..]);
        if let Some((own, sign)) = with_its_number(sent, later) {
            return Some((own, Some(sign)));
        }
        let replies = Vec::from_iter(later.iter().copied().take_while(|message| !is_sent(message)));
        // A message without a word in it is of the protocol, and may only have come late.
        let first = *replies.iter().min_by_key(|message| !data(message).contains(char::is_alphabetic))?;
        let (mut parts, mut latest_ms) = (Vec::new(), time_ms(first));
        for message in replies.iter().copied().filter(|message| time_ms(message) <= until_ms) {
            let is_awaited = until_ms - time_ms(message) < REACTION_MS;
            let is_in_time = is_awaited || time_ms(message) - latest_ms <= LONGEST_GAP_MS;
            if is_in_time && self.kind(message).is_some_and(|kind| !self.news.contains(kind)) {
                parts.push(message);
                latest_ms = time_ms(message);
            }
        }
        // Only the last part says that all is done, but a value can be taken from the answer alone.
        let last = parts.last().copied().unwrap_or(first);
        let is_used = |word: &str| {
            later.iter().any(|next| is_sent(next) && values(data(next)).any(|other| other == word))
        };
        let gives_a_value = |part: &&'a Value| {
            let is_new =
                |word: &&str| ![sent, data(last)].iter().any(|text| values(text).any(|other| other == *word));
            values(data(part)).filter(is_new).any(|word| is_token(word) || is_used(word))
        };
        if parts.is_empty() && !values(data(first)).any(is_used) && is_progress(first, &replies, until_ms) {
            return None;
        }
        let own = parts.iter().copied().rfind(gives_a_value).unwrap_or(last);
        // A plain word may be data, so it is asked for only where other messages have come before it.
        let is_telling = |kind: &&str| kind.contains('"') || !std::ptr::eq(own, replies[0]);
        Some((own, self.kind(own).filter(is_telling).map(|kind| Sign::Words(kind.into()))))
    }
}

/// Whether the `first` of the replies is followed by others that differ only in numbers. It says that the work has begun,
/// and nothing tells the one that ends it.
fn is_progress(first: &Value, replies: &[&Value], until_ms: i64) -> bool {
    let words = |message: &Value| data(message).replace(|letter: char| letter.is_ascii_digit(), "");
    let is_later = |message: &Value| (time_ms(first) + BURST_MS..=until_ms).contains(&time_ms(message));
    let alike = replies.iter().filter(|message| is_later(message) && words(message) == words(first));
    // A single one may be a broadcast.
    BTreeSet::from_iter(alike.map(|message| data(message))).len() > 1
}

fn keys_with_several_words<'a>(messages: &[&'a Value]) -> impl Iterator<Item = &'a str> + use<'a> {
    let mut words = BTreeMap::<_, BTreeSet<_>>::new();
    for head in messages.iter().filter_map(|message| HEAD.captures(data(message))) {
        if let Some((key, word)) = head.get(1).zip(head.get(2)) {
            words.entry(key.as_str()).or_default().insert(word.as_str().trim_start_matches([':', ' ']));
        }
    }
    words.into_iter().filter(|(_, words)| words.len() > 1).map(|(key, _)| key)
}

/// The words of a message that may be ids, after the number that a packet of Socket.IO begins with.
fn values(text: &str) -> impl Iterator<Item = &str> {
    let words = text
        .trim_start_matches(char::is_numeric)
        .split(|letter: char| !letter.is_alphanumeric() && !"-_".contains(letter));
    words.filter(|word| word.contains(char::is_numeric) || is_token(word))
}

/// The answer that repeats the number of a request, if that has one.
fn with_its_number<'a>(sent: &str, later: &[&'a Value]) -> Option<(&'a Value, Sign)> {
    let mut received = later.iter().copied().take(MOST_AHEAD).filter(|message| !is_sent(message));
    if let Some(asked) = ASKS.captures(sent) {
        let head = format!("43{}", &asked[1]);
        return Some((received.find(|message| data(message).starts_with(&head))?, Sign::Words(head.into())));
    }
    let json = |text: &str| serde_json::from_str::<Value>(text).unwrap_or_default();
    let request = json(sent);
    let (pointer, id) =
        IDS.into_iter().find_map(|at| Some((at, request.pointer(at).filter(|id| !id.is_null())?)))?;
    let own = received.find(|message| json(data(message)).pointer(pointer) == Some(id))?;
    Some((own, Sign::Id(pointer.to_owned(), id.to_string().into())))
}
