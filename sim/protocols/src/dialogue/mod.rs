//! One connection, read while it is in use: what each write of its client has the server do, and what the server pushes.
//!
//! Nothing is kept but the beginning of one message in each direction.

#[cfg(test)]
mod tests;

use crate::Protocol;
use crate::decoder::{Decoder, Said};
use crate::statement::{Login, Pushed, Session, Statement};
use crate::stream::{Cursor, Stop, Stream};
use crate::table::recognise;
use crate::text::previews::as_text;

/// Every protocol shows what it is within so many bytes, or within its first line.
const OPENING_BYTES: u64 = 24;
/// A direction with a longer message is not read any further.
const LONGEST_MESSAGE: u64 = 64 << 20;
/// A longer reply is read again only when it has doubled, which keeps the time linear.
const LONG_REPLY: u64 = 16 << 10;

/// One direction.
#[derive(Default)]
struct Side {
    stream: Stream,
    /// Where the next message begins.
    at: u64,
    /// How much of that message was there when it was last found short.
    tried: u64,
    is_opaque: bool,
}

/// Reads one connection from its first byte.
#[derive(Default)]
pub struct Dialogue {
    decoder: Option<(Protocol, Box<dyn Decoder>)>,
    /// The client's comes first.
    sides: [Side; 2],
    writes: usize,
    session: Session,
    awaits_a_reply: bool,
}

impl Dialogue {
    /// One write of the client. `None` if it has nothing executed. A message that takes several writes counts once, no
    /// later than with its last.
    pub fn sent(&mut self, bytes: &[u8]) -> Option<Statement> {
        if bytes.is_empty() {
            return None;
        }
        let follows_a_reply = !std::mem::replace(&mut self.awaits_a_reply, true);
        self.decode(1);
        self.feed(0, bytes);
        self.session.take().or_else(|| (self.sides[0].is_opaque && follows_a_reply).then(Statement::opaque))
    }

    /// What the server has sent, in pieces of any size.
    pub fn received(&mut self, bytes: &[u8]) -> Vec<Pushed> {
        self.awaits_a_reply &= bytes.is_empty();
        self.feed(1, bytes);
        std::mem::take(&mut self.session.pushed)
    }

    /// Who has logged in, once the server is known to be a store. Under TLS only the protocol is known.
    pub fn login(&self) -> Option<&Login> {
        self.session.login.as_ref()
    }

    /// Whether the client has begun a transaction, and not ended it.
    pub fn is_in_a_transaction(&self) -> bool {
        self.session.is_open
    }

    /// The statements and the rows since the last call.
    pub(crate) fn take_counts(&mut self) -> [u64; 2] {
        [&mut self.session.statements, &mut self.session.rows].map(std::mem::take)
    }

    pub(crate) fn protocol(&self) -> Option<Protocol> {
        self.decoder.as_ref().map(|(protocol, _)| *protocol)
    }

    pub(crate) fn awaits_a_reply(&self) -> bool {
        self.awaits_a_reply
    }

    fn feed(&mut self, turn: usize, bytes: &[u8]) {
        let side = &mut self.sides[turn];
        if side.is_opaque {
            return;
        }
        self.writes += 1;
        side.stream.push((self.writes, 0), bytes.len() as u64, bytes);
        let (length, unread) = (side.stream.length(), side.stream.length().saturating_sub(side.at));
        let is_worth_a_try = turn == 0 || side.tried < LONG_REPLY || unread >= 2 * side.tried;
        if self.decoder.is_none() {
            let (protocol, decoder) = recognise(self.sides.each_ref().map(Side::cursor));
            let is_told = length >= OPENING_BYTES
                || self.sides[turn].is_a_line()
                || self.sides[1 - turn].stream.length() > 0;
            if protocol.row().has_statements {
                self.decoder = Some((protocol, decoder));
            } else if is_told {
                self.sides = [(); 2].map(|()| Side::opaque());
            }
        }
        if is_worth_a_try {
            self.decode(turn);
        }
    }

    fn decode(&mut self, turn: usize) {
        let (Some((protocol, decoder)), side) = (&mut self.decoder, &mut self.sides[turn]) else { return };
        while side.at < side.stream.length() {
            let mut said = Said::new(turn == 0, *protocol, Some(std::mem::take(&mut self.session)));
            let mut cursor = side.cursor();
            let result = decoder.read(&mut cursor, &mut said);
            self.session = said.session.unwrap_or_default();
            match result {
                Ok(()) => side.at = cursor.at,
                Err(Stop::Short) if side.stream.length() - side.at < LONGEST_MESSAGE => {
                    side.at = cursor.settled.unwrap_or(side.at);
                    break;
                }
                Err(_) => return *side = Side::opaque(),
            }
        }
        side.tried = side.stream.length().saturating_sub(side.at);
        side.stream.forget_before(side.at);
    }
}

impl Side {
    fn opaque() -> Self {
        Side { is_opaque: true, ..Side::default() }
    }

    fn is_a_line(&self) -> bool {
        let bytes = self.cursor().rest();
        matches!(bytes, [_, .., b'\n']) && as_text(bytes).is_some()
    }

    fn cursor(&self) -> Cursor<'_> {
        Cursor { stream: &self.stream, at: self.at, others_turn: usize::MAX, settled: Some(self.at) }
    }
}
