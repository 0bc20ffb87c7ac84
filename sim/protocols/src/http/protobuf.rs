//! A message of Protocol Buffers without its schema: the numbers of its fields, and their values.

use crate::text::line::Line;
use crate::text::previews::{as_text, hex};

const DEEPEST: usize = 8;

enum Value<'a> {
    Number(u64),
    Fixed(&'a [u8]),
    Bytes(&'a [u8]),
}

pub(super) fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let length = bytes.iter().take(10).position(|byte| *byte < 0x80)? + 1;
    Some(bytes.split_off(..length)?.iter().rev().fold(0, |number, byte| number << 7 | u64::from(byte & 0x7f)))
}

fn field<'a>(bytes: &mut &'a [u8]) -> Option<(u64, Value<'a>)> {
    let tag = varint(bytes).filter(|tag| (8..1 << 16).contains(tag))?;
    let value = match tag & 7 {
        0 => Value::Number(varint(bytes)?),
        1 => Value::Fixed(bytes.split_off(..8)?),
        2 => {
            let length = usize::try_from(varint(bytes)?).ok()?;
            Value::Bytes(bytes.split_off(..length)?)
        }
        5 => Value::Fixed(bytes.split_off(..4)?),
        _ => return None,
    };
    Some((tag >> 3, value))
}

/// `{1: "key", 2: {3: 7}}`, or a preview of what is no message.
pub(super) fn say(line: &mut Line, mut bytes: &[u8], depth: usize) {
    let mut rest = bytes;
    while !rest.is_empty() {
        if field(&mut rest).is_none() || depth > DEEPEST {
            return line.quote(bytes);
        }
    }
    line.say("{");
    while let Some((number, value)) = field(&mut bytes).filter(|_| !line.is_cut) {
        line.say(&format!("{number}: "));
        match value {
            // Only the schema says whether it has a sign. A small negative number is likelier than such an id.
            Value::Number(number) if number > u64::MAX << 32 => line.say(&number.cast_signed().to_string()),
            Value::Number(number) => line.say(&number.to_string()),
            Value::Fixed(bytes) => {
                line.say(&format!("0x{}", hex(&Vec::from_iter(bytes.iter().rev().copied()))))
            }
            // A message whose first field is a string begins with the byte of a line's end.
            Value::Bytes(text) if as_text(text).is_some() && !text.starts_with(b"\n") => {
                line.say("\"");
                line.quote(text);
                line.say("\"");
            }
            Value::Bytes(inner) => say(line, inner, depth + 1),
        }
        line.say(if bytes.is_empty() { "" } else { ", " });
    }
    line.say("}");
}
