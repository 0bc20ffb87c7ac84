//! Parameters and cells in words, also from their binary forms.

use super::Fields;
use crate::stream::{big_endian, first};
use crate::text::line::ROOM;
use crate::text::previews::{self, as_text, hex};
use std::time::{Duration, UNIX_EPOCH};

/// From 1970 to 2000, from when PostgreSQL counts.
const EPOCH_MICROS: i64 = 946_684_800_000_000;
/// The year 10000, which has no form in RFC 3339.
const END_MICROS: u64 = 253_402_300_800_000_000;
/// The types of arrays of `bool`, `int2`, `int4`, `text`, `varchar`, `int8` and `uuid`.
const ARRAYS: [u64; 7] = [1000, 1005, 1007, 1009, 1015, 1016, 2951];

/// `binary` is the id of its type if the value is in binary form, and 0 if that is not known.
pub(super) fn in_words(value: &[u8], binary: Option<u64>) -> String {
    binary.and_then(|kind| decoded(value, kind)).unwrap_or_else(|| match as_text(first(value, ROOM as u64)) {
        None if value.len() <= 16 => format!("\\x{}", hex(value)),
        _ => previews::in_words(value, ROOM),
    })
}

/// Whether it needs no quotes in a statement.
pub(super) fn is_bare(text: &str) -> bool {
    let is_number = text.parse::<f64>().is_ok() && text.bytes().all(|byte| b"-.0123456789".contains(&byte));
    is_number || text == "true" || text == "false"
}

/// The numbers are those of `pg_type`.
fn decoded(value: &[u8], kind: u64) -> Option<String> {
    Some(match kind {
        16 => (value != [0]).to_string(),
        20 => i64::from_be_bytes(value.try_into().ok()?).to_string(),
        21 => i16::from_be_bytes(value.try_into().ok()?).to_string(),
        23 => i32::from_be_bytes(value.try_into().ok()?).to_string(),
        26 => u32::from_be_bytes(value.try_into().ok()?).to_string(),
        700 => f32::from_be_bytes(value.try_into().ok()?).to_string(),
        701 => f64::from_be_bytes(value.try_into().ok()?).to_string(),
        1114 | 1184 => {
            let micros = i64::from_be_bytes(value.try_into().ok()?).checked_add(EPOCH_MICROS)?;
            let micros = u64::try_from(micros).ok().filter(|micros| *micros < END_MICROS)?;
            humantime::format_rfc3339_micros(UNIX_EPOCH + Duration::from_micros(micros)).to_string()
        }
        1700 => numeric(Fields(value))?,
        2950 if value.len() == 16 => [0..4, 4..6, 6..8, 8..10, 10..16].map(|it| hex(&value[it])).join("-"),
        // `jsonb` is its text behind a version.
        3802 => previews::in_words(value.strip_prefix(&[1])?, ROOM),
        _ if ARRAYS.contains(&kind) => array(Fields(value))?,
        _ => return None,
    })
}

/// Its digits are to the base 10,000, and `weight` is the power of the first.
fn numeric(mut fields: Fields<'_>) -> Option<String> {
    let weight = i16::from_be_bytes(fields.bytes(4).get(2..)?.try_into().ok()?);
    let (sign, scale) = (fields.number(2), fields.number(2) as usize);
    if weight > 32 || scale > 128 || sign & !0x4000 != 0 {
        return None;
    }
    let digits = |power: i32| {
        let place = usize::try_from(i32::from(weight) - power).ok();
        format!("{:04}", place.and_then(|it| fields.0.get(2 * it..2 * it + 2)).map_or(0, big_endian))
    };
    let whole: String = (0..=i32::from(weight)).rev().map(digits).collect();
    let whole = Some(whole.trim_start_matches('0')).filter(|whole| !whole.is_empty()).unwrap_or("0");
    let fraction: String = (1..=scale.div_ceil(4) as i32).map(|power| digits(-power)).collect();
    let (sign, point) = (if sign == 0 { "" } else { "-" }, if scale == 0 { "" } else { "." });
    Some(format!("{sign}{whole}{point}{}", &fraction[..scale]))
}

/// One of at most one dimension.
fn array(mut fields: Fields<'_>) -> Option<String> {
    let (dimensions, _, kind) = (fields.number(4), fields.number(4), fields.number(4));
    if dimensions > 1 || ARRAYS.contains(&kind) {
        return None;
    }
    fields.bytes(8);
    let mut text = String::from("{");
    while !fields.0.is_empty() && text.len() <= ROOM {
        text += &fields.value().map_or_else(|| "NULL".to_owned(), |item| in_words(item, Some(kind)));
        text += if fields.0.is_empty() { "" } else { "," };
    }
    Some(text + "}")
}
