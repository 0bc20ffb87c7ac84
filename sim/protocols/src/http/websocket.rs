//! The frames of a WebSocket (RFC 6455).

use crate::decoder::Said;
use crate::stream::{Cursor, Stop, big_endian};
use crate::text::line::ROOM;

pub(super) fn frame(cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
    said.name("WebSocket");
    let head = cursor.exactly(2)?;
    let length = match head[1] & 0x7f {
        126 => big_endian(cursor.exactly(2)?),
        127 => big_endian(cursor.exactly(8)?),
        length => length.into(),
    };
    let mask = if head[1] & 0x80 == 0 { &[0][..] } else { cursor.exactly(4)? };
    let masked = cursor.take(length).iter().take(ROOM + 1).zip(mask.iter().cycle());
    let payload = Vec::from_iter(masked.map(|(byte, mask)| byte ^ mask));
    match (head[0] & 0x4f, payload.split_at_checked(2)) {
        (0..=2, _) => said.text.say(" "),
        (8, Some((code, reason))) => {
            said.text.say(&format!(" close {} ", big_endian(code)));
            said.text.quote(reason);
            return Ok(());
        }
        (8, None) => said.text.say(" close "),
        (9, _) => said.text.say(" ping "),
        (10, _) => said.text.say(" pong "),
        (0x41 | 0x42, _) => said.text.say(" compressed "),
        _ => return Err(Stop::Nonsense),
    }
    said.text.quote(&payload);
    Ok(())
}
