//! Any bytes in words: text as it is, and of the rest what can be printed.

use super::line::Line;
use super::masks::Masks;
use crate::stream::first;

/// Shorter runs of printable bytes are mostly chance.
const SHORTEST_RUN: usize = 4;
/// So many bytes without any text are given as numbers.
const MOST_IN_HEX: usize = 16;
/// The most that a letter takes in UTF-8.
const LETTER_BYTES: usize = 4;

/// One line of at most `most` letters, and never more than some thousand: text as it is, anything else as its size and
/// its printable runs. It has no control characters, and `***` for each secret that its name or shape gives away.
pub fn preview(bytes: &[u8], most: usize) -> String {
    let mut line = Line::with_room(most.saturating_mul(LETTER_BYTES));
    line.quote(bytes);
    let shown = Masks::default().show(&line);
    if shown.chars().count() <= most {
        return shown;
    }
    shown.chars().take(most.saturating_sub(1)).chain((most > 0).then_some('…')).collect()
}

/// The bytes as text, if they are. The last letter may be cut off.
pub(crate) fn as_text(bytes: &[u8]) -> Option<&str> {
    let text = match str::from_utf8(bytes) {
        Ok(text) => text,
        Err(error) if error.error_len().is_none() && error.valid_up_to() > 0 => {
            str::from_utf8(&bytes[..error.valid_up_to()]).ok()?
        }
        Err(_) => return None,
    };
    text.bytes().all(|byte| byte >= b' ' || b"\t\r\n\x1b".contains(&byte)).then_some(text)
}

/// The bytes in words, with their secrets. What is left out would have come after more than `room` bytes.
pub(crate) fn in_words(bytes: &[u8], room: usize) -> String {
    if let Some(text) = as_text(first(bytes, (room + LETTER_BYTES) as u64)) {
        return text.to_owned();
    }
    let size = format!("({})", size(bytes.len() as u64));
    let (mut words, mut before) = (size.clone(), 0);
    for piece in bytes.split_inclusive(|byte| !is_printable(byte)) {
        let (last, but_last) = piece.split_last().unwrap_or((&0, &[]));
        let run = if is_printable(last) { piece } else { but_last };
        // Binary formats put a short string behind its length.
        let counted = run.get(..usize::from(before)).filter(|it| it.iter().all(u8::is_ascii_alphanumeric));
        let run = if run.len() >= SHORTEST_RUN { run } else { counted.unwrap_or_default() };
        if !run.is_empty() {
            words.push(' ');
            words.push_str(&String::from_utf8_lossy(first(run, room as u64)));
        }
        if words.len() > room {
            break;
        }
        before = *last;
    }
    match words == size {
        true if bytes.iter().all(|byte| *byte == 0) => format!("{size} zeros"),
        true if bytes.len() <= MOST_IN_HEX => format!("{size} 0x{}", hex(bytes)),
        _ => words,
    }
}

pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

pub(crate) fn size(count: u64) -> String {
    if count == 1 { "1 byte".to_owned() } else { format!("{count} bytes") }
}

fn is_printable(byte: &u8) -> bool {
    (b' '..=b'~').contains(byte)
}

/// In one line, and without what a terminal or a page would act on.
pub(crate) fn plain(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let lines = text.split(['\n', '\r', '\t', '\u{2028}', '\u{2029}']).map(str::trim);
    for line in lines.filter(|line| !line.is_empty()) {
        plain.extend((!plain.is_empty()).then_some(' '));
        plain.extend(line.chars().map(|letter| match letter {
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{fffe}' | '\u{ffff}' => '\u{fffd}',
            _ if letter.is_control() => '\u{fffd}',
            _ => letter,
        }));
    }
    plain
}
