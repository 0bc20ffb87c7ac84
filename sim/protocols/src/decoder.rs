//! What the decoder of a protocol is, and what it makes of a message.

use crate::Protocol;
use crate::statement::Session;
use crate::stream::{Cursor, Stop};
use crate::text::line::{Line, ROOM};
use std::ops::Range;

/// A message as its decoder has read it, secrets included.
pub struct Said {
    /// Its place among the messages of its connection.
    pub place: usize,
    /// Whether the client sends it.
    pub is_client: bool,
    /// What the connection speaks.
    pub protocol: Protocol,
    /// The number of the write of its first byte.
    pub fact: usize,
    /// What was sent of it.
    pub range: Range<u64>,
    /// Whether its end was never sent.
    pub is_cut_off: bool,
    /// Whether all earlier messages of its stream are known, so that it can be counted.
    pub(crate) is_in_step: bool,
    /// The `place` of the request that it answers.
    pub answers: Option<usize>,
    /// Whether its protocol has it answered.
    pub is_request: bool,
    /// Whether it reports an error.
    pub is_error: bool,
    /// Its kind alone, with nothing of the user's data.
    pub kind: String,
    pub(crate) text: Line,
    pub(crate) detail: Vec<Line>,
    /// On a connection in use, this learns what the message does, and the text stays empty.
    pub(crate) session: Option<Session>,
}

impl Said {
    pub(crate) fn new(is_client: bool, protocol: Protocol, session: Option<Session>) -> Self {
        let mut text = Line::with_room(ROOM);
        text.is_cut = session.is_some();
        Said {
            place: 0,
            is_client,
            protocol,
            fact: 0,
            range: 0..0,
            is_cut_off: false,
            is_in_step: true,
            answers: None,
            is_request: false,
            is_error: false,
            kind: String::new(),
            text,
            detail: Vec::new(),
            session,
        }
    }

    /// Gives it a kind, with which its text begins.
    pub(crate) fn name(&mut self, kind: &str) {
        kind.clone_into(&mut self.kind);
        self.text.say(kind);
    }
}

/// What knows a protocol, and the state of one connection in it.
pub(crate) trait Decoder: Send {
    /// Reads one message, of at least one byte. What it has put into `said` is shown also if it stops short.
    ///
    /// If it stops short on a connection in use, it is called again when more has come, at the place where it last
    /// called [`Cursor::settle`]. So nothing behind that place may have changed its state.
    fn read(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop>;
}
