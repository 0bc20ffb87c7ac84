//! The messages by which the ends of a WebSocket show that they are still there. Their rhythm tells them, and no word does.

use super::har::text;
use super::recording::is_token;
use super::websocket::{data, is_sent, time_ms};
use seedstorm_template::secrets::find;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Stands for the part of a heartbeat that varies.
const ANY: char = '…';
/// A program replies within this time, and a heartbeat that needs a reply comes no more often.
pub(super) const REACTION_MS: i64 = 500;
const SHORTEST_PERIOD_MS: i64 = 50;

/// Those of one socket.
#[derive(Default)]
pub(super) struct Heartbeats {
    /// Each message of the server, with the client's reply or an empty text.
    pub(super) replies: BTreeMap<String, String>,
    /// Of all those among the socket's messages.
    pub(super) places: BTreeSet<usize>,
}

/// The same for messages that differ only in their numbers. A message that is only a number is one of its protocol.
fn shape(message: &Value) -> (bool, Vec<&str>) {
    let parts = Vec::from_iter(
        data(message).split(|letter: char| letter.is_ascii_digit()).filter(|part| !part.is_empty()),
    );
    (is_sent(message), if parts.is_empty() { vec![data(message)] } else { parts })
}

/// What the `texts` have in common, with a mark from their first to their last number that varies. It also gives what each
/// has there.
fn pattern<'a>(texts: &[&'a str]) -> (String, Vec<&'a str>) {
    let first = texts[0];
    if texts.iter().all(|text| *text == first) {
        return (first.to_owned(), Vec::new());
    }
    let is_a_border =
        |at: &usize| !first[..*at].ends_with(char::is_numeric) || !first[*at..].starts_with(char::is_numeric);
    let mut borders = (0..=first.len()).filter(|at| first.is_char_boundary(*at)).filter(is_a_border);
    let is_shared = |at: &usize| {
        !first[..*at].ends_with(char::is_numeric) && texts.iter().all(|text| text.starts_with(&first[..*at]))
    };
    let start = borders.clone().rfind(is_shared).unwrap_or(0);
    let ends_all = |at: &usize| {
        *at > start
            && !first[*at..].starts_with(char::is_numeric)
            && texts.iter().all(|text| text[start..].ends_with(&first[*at..]))
    };
    let end = &first[borders.find(ends_all).unwrap_or(first.len())..];
    let parts = texts.iter().map(|text| &text[start..text.len() - end.len()]).collect();
    (format!("{}{ANY}{end}", &first[..start]), parts)
}

impl Heartbeats {
    /// `entry` is that of the socket which has carried these `messages`.
    pub(super) fn find(entry: &Value, messages: &[Value]) -> Self {
        let (mut found, mut groups) = (Heartbeats::default(), BTreeMap::<_, Vec<usize>>::new());
        messages
            .iter()
            .enumerate()
            .for_each(|(place, message)| groups.entry(shape(message)).or_default().push(place));
        // Version 4 of Engine.IO has these, even if a visit is too short to show them.
        if text(&entry["request"]["url"]).split(['?', '&']).any(|pair| pair == "EIO=4") {
            found.replies.insert("2".to_owned(), "3".to_owned());
            found.places.extend(
                [(false, vec!["2"]), (true, vec!["3"])]
                    .iter()
                    .filter_map(|shape| groups.remove(shape))
                    .flatten(),
            );
        }
        for (_, places) in groups.iter().filter(|((is_sent, _), places)| !is_sent && places.len() > 1) {
            let texts = |places: &[usize]| Vec::from_iter(places.iter().map(|place| data(&messages[*place])));
            let (message, parts) = pattern(&texts(places));
            let next =
                Vec::from_iter(places.iter().map(|place| place + 1).filter(|place| *place < messages.len()));
            let is_prompt =
                |place: &usize| time_ms(&messages[*place]) - time_ms(&messages[place - 1]) < REACTION_MS;
            let is_answered = next.len() > 1
                && is_sent(&messages[next[0]])
                && groups.get(&shape(&messages[next[0]])) == Some(&next)
                && next.iter().all(is_prompt);
            if is_answered {
                let (reply, repeated) = pattern(&texts(&next));
                if parts.starts_with(&repeated)
                    && is_plain(&message)
                    && is_plain(&reply)
                    && comes_unasked(messages, places, &next)
                {
                    found.places.extend(places.iter().chain(&next));
                    found.replies.insert(message, reply);
                }
            } else if is_plain(&message)
                && is_steady(messages, places)
                && comes_unasked(messages, places, &[])
            {
                found.places.extend(places);
                found.replies.insert(message, String::new());
            }
        }
        found
    }
}

/// A message with a secret or a token stays a step, where that is hidden or linked.
fn is_plain(text: &str) -> bool {
    find::in_text(text).is_empty() && !text.split(|letter: char| !letter.is_alphanumeric()).any(is_token)
}

/// Whether most of these messages follow no message of the client, or only one of their own `replies` and a silence.
fn comes_unasked(messages: &[Value], places: &[usize], replies: &[usize]) -> bool {
    let is_unasked = |place: &&usize| {
        place.checked_sub(1).is_some_and(|before| {
            let follows_a_silence = time_ms(&messages[**place]) - time_ms(&messages[before]) >= REACTION_MS;
            match is_sent(&messages[before]) {
                true => replies.contains(&before) && follows_a_silence,
                false => replies.is_empty() || follows_a_silence,
            }
        })
    };
    2 * places.iter().filter(is_unasked).count() >= places.len()
}

/// Whether three or more come at nearly equal intervals, unlike the parts of one answer.
fn is_steady(messages: &[Value], places: &[usize]) -> bool {
    let gaps = Vec::from_iter(
        places.windows(2).map(|pair| time_ms(&messages[pair[1]]) - time_ms(&messages[pair[0]])),
    );
    let (first, last) = (places[0], places[places.len() - 1]);
    let is_one_answer =
        first > 0 && is_sent(&messages[first - 1]) && !messages[first..last].iter().any(is_sent);
    gaps.len() > 1
        && !is_one_answer
        && gaps[0] >= SHORTEST_PERIOD_MS
        && gaps.iter().all(|gap| (gap - gaps[0]).abs() < REACTION_MS.min(gaps[0] / 2))
}
