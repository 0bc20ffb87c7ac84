//! The bytes of connections, read as the messages of their protocol. The decoders are in `sim/protocols`.

#[cfg(test)]
mod tests;

pub(crate) use seedstorm_protocols::talk::Part;
pub use seedstorm_protocols::{Masks, Protocol, preview};

use crate::facts::{End, Facts, What};
use seedstorm_protocols::talk::{self, Said, Stream};
use std::collections::BTreeMap;

/// A request, a reply, or whatever else one side says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// The end that sends it.
    pub from: End,
    /// What the connection speaks.
    pub protocol: Protocol,
    /// The place in [`Facts::facts`] of the write of its first byte.
    pub fact: usize,
    /// When its last byte had arrived at the other machine, if it ever did.
    pub arrives_ns: Option<u64>,
    /// When the other program had read its last byte, if it ever did.
    pub read_ns: Option<u64>,
    /// The place among all messages of the request that it answers. Each part of a stream of events answers the same.
    pub answers: Option<usize>,
    /// Whether its protocol has it answered.
    pub is_request: bool,
    /// Whether it reports an error: a status from 400 on, `-ERR`, an `ErrorResponse`.
    pub is_error: bool,
    /// Its size on the wire.
    pub length: u64,
    /// Its kind alone, with nothing of the user's data: `POST`, `200`, `SADD`, `UPDATE`, `PUB`.
    pub kind: String,
    /// In one line, up to some thousand letters: `POST /orders {"id":7}`, `SADD s 13`, `UPDATE t SET v = 7`.
    pub text: String,
    /// What else it has: the headers of HTTP, one a line.
    pub detail: String,
}

/// All messages of a run, in the order of their first bytes. They have no control characters, and no secrets.
pub fn messages(facts: &Facts) -> Vec<Message> {
    messages_and_masks(facts).0
}

/// The same, and what hides their secrets in other texts of the run, such as its lines of output.
pub fn messages_and_masks(facts: &Facts) -> (Vec<Message>, Masks) {
    let (messages, _, masks) = decode(facts);
    (messages, masks)
}

/// The same, with the parts in which each message was read.
pub(crate) fn decode(facts: &Facts) -> (Vec<Message>, Vec<Vec<Part>>, Masks) {
    let streams = streams(facts);
    let mut all = Vec::new();
    for (connection, streams) in &streams {
        let first = all.len();
        all.extend(talk::read(streams).into_iter().map(|said| (*connection, first, said)));
    }
    // Those of one write keep their order.
    all.sort_by_key(|(_, _, said)| said.fact);
    let (mut masks, mut places) = (Masks::default(), vec![0; all.len()]);
    for (place, (_, first, said)) in all.iter().enumerate() {
        places[first + said.place] = place;
        said.reveal_to(&mut masks);
    }
    let parts = all
        .iter()
        .map(|(connection, _, said)| {
            streams[connection][usize::from(!said.is_client)].read.parts(&said.range)
        })
        .collect();
    let finish = |(connection, first, said): (usize, usize, Said)| {
        let stream = &streams[&connection][usize::from(!said.is_client)];
        let end = (!said.is_cut_off).then_some(said.range.end);
        let [text, detail] = said.words(stream, &mut masks);
        Message {
            from: End { connection, is_client: said.is_client },
            protocol: said.protocol,
            fact: said.fact,
            arrives_ns: end.and_then(|end| stream.arrived.reached_ns(end)),
            read_ns: end.and_then(|end| stream.read.reached_ns(end)),
            answers: said.answers.map(|place| places[first + place]),
            is_request: said.is_request,
            is_error: said.is_error,
            length: said.range.end - said.range.start,
            text,
            detail,
            kind: said.kind,
        }
    };
    (all.into_iter().map(finish).collect(), parts, masks)
}

/// By connection: what the client has sent, and what the server has.
fn streams(facts: &Facts) -> BTreeMap<usize, [Stream; 2]> {
    let mut streams = BTreeMap::<usize, [Stream; 2]>::new();
    for (place, fact) in facts.facts.iter().enumerate() {
        let (What::Sends { end, .. } | What::Arrives { end, .. } | What::Reads { end, .. }) = &fact.what
        else {
            continue;
        };
        let [asked, answered] = streams.entry(end.connection).or_default();
        let (own, others) = if end.is_client { (asked, answered) } else { (answered, asked) };
        match &fact.what {
            What::Sends { bytes, .. } => own.push((place, fact.at_ns), bytes.length, &bytes.kept),
            What::Arrives { total, .. } => others.arrived.note(*total, place, fact.at_ns),
            What::Reads { total, .. } => others.read.note(*total, place, fact.at_ns),
            _ => {}
        }
    }
    streams
}
