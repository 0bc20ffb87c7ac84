//! When the server-sent events of an answer come, by the rules of the HTML standard's `text/event-stream`.

use std::num::NonZeroUsize;
use std::time::Instant;

const DATA: &[u8] = b"data:";
const BOM: &[u8] = b"\xef\xbb\xbf";

/// Those of one answer.
#[derive(Default)]
pub(super) struct Events {
    pub(super) times: Vec<Instant>,
    /// The answer ends with so many.
    pub(super) most: Option<NonZeroUsize>,
    /// How much of the body has been read, and where its last line begins.
    read: usize,
    line: usize,
    has_data: bool,
}

/// Whether it is the `content-type` of such an answer.
pub(super) fn are_announced_by(value: &[u8]) -> bool {
    value.get(..17).is_some_and(|it| it.eq_ignore_ascii_case(b"text/event-stream"))
}

/// Whether a whole `stream` has an event.
pub(super) fn has_any(stream: &[u8]) -> bool {
    Events { most: Some(NonZeroUsize::MIN), ..Events::default() }.read(stream)
}

impl Events {
    /// Whether a stream has begun, and nothing in it reads as an event.
    pub(super) fn are_unreadable(&self) -> bool {
        self.read > 0 && self.times.is_empty()
    }

    /// Reads what the body has gained. True if it has all the events that are wanted.
    pub(super) fn read(&mut self, body: &[u8]) -> bool {
        let (first, now) = (std::mem::replace(&mut self.read, body.len()), Instant::now());
        for end in memchr::memchr2_iter(b'\r', b'\n', &body[first..]).map(|it| first + it) {
            let start = std::mem::replace(&mut self.line, end + 1);
            let line = if start == 0 {
                body[..end].strip_prefix(BOM).unwrap_or(&body[..end])
            } else {
                &body[start..end]
            };
            let ends_a_crlf = body[..=end].ends_with(b"\r\n");
            // A comment keeps a connection alive, and is no event.
            if line.is_empty() && !ends_a_crlf && std::mem::take(&mut self.has_data) {
                self.times.push(now);
                if Some(self.times.len()) == self.most.map(NonZeroUsize::get) {
                    return true;
                }
            }
            self.has_data |= line.starts_with(DATA) || line == &DATA[..4];
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(85), ..Default::default() })]

        #[test]
        fn events_are_counted_however_the_body_is_cut(
            lines in prop::collection::vec(prop::sample::select(&["data: x", "data", "database", ": ping", "id: 1", "", ""]), 0..30),
            (end, bom) in (prop::sample::select(&["\n", "\r\n", "\r"]), prop::sample::select(&["", "\u{feff}"])),
            piece in 1..20_usize,
        ) {
            let body = format!("{bom}{}", String::from_iter(lines.iter().map(|it| format!("{it}{end}"))));
            let blocks = lines.split_inclusive(|it| it.is_empty()).filter(|it| it.last() == Some(&""));
            let expected = blocks.filter(|block| block.iter().any(|it| ["data: x", "data"].contains(it))).count();
            let mut events = Events::default();
            for length in (0..body.len()).step_by(piece).chain([body.len()]) {
                prop_assert!(!events.read(&body.as_bytes()[..length]));
            }
            prop_assert_eq!(events.times.len(), expected);
            let mut two = Events { most: NonZeroUsize::new(2), ..Events::default() };
            prop_assert_eq!((two.read(body.as_bytes()), two.times.len()), (expected >= 2, expected.min(2)));
        }
    }
}
