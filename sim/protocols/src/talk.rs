//! Reads both streams of a connection message by message, in the order in which they were begun, so that a decoder
//! knows what each end could know. Deals with streams that end early, have gaps or stop making sense.

pub use crate::decoder::Said;
pub use crate::stream::{Part, Progress, Stream};

use crate::other::Other;
use crate::stream::{Cursor, Stop};
use crate::table::recognise;
use crate::text::previews::size;
use crate::{Masks, Protocol};

struct Side<'a> {
    cursor: Cursor<'a>,
    is_in_step: bool,
    /// Up to which offset there are only previews, and what makes them.
    previews: (u64, Other),
}

impl Side<'_> {
    fn next_fact(&self) -> usize {
        self.cursor.stream.write_at(self.cursor.at).map_or(usize::MAX, |write| write.fact)
    }
}

/// All that was said on a connection. The client's stream comes first.
pub fn read(streams: &[Stream; 2]) -> Vec<Said> {
    let mut sides = streams.each_ref().map(|stream| Side {
        cursor: Cursor { stream, at: 0, others_turn: 0, settled: None },
        is_in_step: true,
        previews: (0, Other::default()),
    });
    let (mut protocol, mut decoder) = recognise([sides[0].cursor, sides[1].cursor]);
    let mut all: Vec<Said> = Vec::new();
    loop {
        let facts = sides.each_ref().map(Side::next_fact);
        let turn = usize::from(facts[1] < facts[0]);
        if facts[turn] == usize::MAX {
            return all;
        }
        let side = &mut sides[turn];
        side.cursor.others_turn = facts[1 - turn];
        let start = side.cursor.at;
        let is_preview = start < side.previews.0;
        let current = if is_preview { &mut side.previews.1 } else { &mut *decoder };
        let mut said = Said {
            place: all.len(),
            fact: facts[turn],
            range: start..start,
            is_in_step: side.is_in_step,
            ..Said::new(turn == 0, if is_preview { Protocol::Other } else { protocol }, None)
        };
        match current.read(&mut side.cursor, &mut said) {
            Err(Stop::Switch) => (protocol, decoder) = recognise([sides[0].cursor, sides[1].cursor]),
            Err(Stop::Nonsense) => fall_back(side, start),
            result => {
                end(side, &mut said, result.is_ok());
                // What a decoder has taken for a request may have turned out to be nonsense.
                let is_counted = |request: &Said| request.is_request && request.is_in_step && said.is_in_step;
                said.answers = said.answers.filter(|request| all.get(*request).is_some_and(is_counted));
                all.push(said);
            }
        }
    }
}

/// Behind a gap, a later write may begin with a message again. Without one, the protocol was another.
fn fall_back(side: &mut Side<'_>, start: u64) {
    let last = side.cursor.stream.write_at(side.cursor.at.saturating_sub(1).max(start));
    let until = last.filter(|_| !side.is_in_step).map_or(u64::MAX, |write| write.end);
    side.cursor.at = start;
    side.previews = (until, Other::for_bytes(side.cursor.rest()));
}

fn end(side: &mut Side<'_>, said: &mut Said, is_whole: bool) {
    let (stream, start) = (side.cursor.stream, said.range.start);
    said.is_cut_off = side.cursor.at > stream.length() || !is_whole && side.cursor.at == stream.length();
    if !is_whole && !said.is_cut_off {
        side.cursor.at += side.cursor.left_of_write();
        side.is_in_step = false;
    }
    said.range.end = side.cursor.at.min(stream.length());
    if said.kind.is_empty() {
        said.kind = "bytes".to_owned();
    }
    if !is_whole && said.text.text.is_empty() {
        said.text.quote(crate::stream::first(stream.kept_from(start), said.range.end - start));
    }
    said.text.is_cut |= said.is_cut_off || stream.missing(&said.range) > 0;
}

impl Said {
    /// Has the masks take note of its secrets.
    pub fn reveal_to(&self, masks: &mut Masks) {
        self.detail.iter().chain([&self.text]).for_each(|line| masks.learn(line));
    }

    /// Its text, with what is missing of it in the `stream` of its sender, and its detail.
    pub fn words(&self, stream: &Stream, masks: &mut Masks) -> [String; 2] {
        let (length, missing) = (self.range.end - self.range.start, stream.missing(&self.range));
        let mut text = masks.number_and_show(&self.text);
        if missing == length {
            text = format!("({}, not recorded)", size(length));
        } else {
            text.extend((missing > 0).then(|| format!(" ({missing} of its {length} bytes not recorded)")));
            text.extend(self.is_cut_off.then(|| format!(" (cut off after {})", size(length))));
        }
        [text, Vec::from_iter(self.detail.iter().map(|line| masks.number_and_show(line))).join("\n")]
    }
}
