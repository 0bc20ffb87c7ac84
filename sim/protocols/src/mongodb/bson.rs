//! BSON as JSON, and the few types that a command needs as BSON.
//!
//! The crate `bson` reads only whole documents. Here one may be cut off, or be garbage.

use crate::stream::{first, little_endian, take_string};
use data_encoding::HEXLOWER;
use serde_json::{Map, Value};

/// As deep as the server allows.
const DEEPEST: usize = 200;
const DECIMAL_BIAS: i64 = 6176;

/// The fields of a document in their order, as far as they can be read.
pub(super) fn take_fields(bytes: &mut &[u8], depth: usize) -> Vec<(String, Value)> {
    let whole = take(bytes, little_endian(first(bytes, 4)).max(4));
    let (mut rest, mut fields) = (whole.get(4..).unwrap_or_default(), Vec::new());
    while let Some(kind @ 1..) = rest.split_off_first().filter(|_| depth < DEEPEST) {
        let name = String::from_utf8_lossy(take_string(&mut rest)).into_owned();
        let Some(value) = take_value(*kind, &mut rest, depth) else { break };
        fields.push((name, value));
    }
    fields
}

pub(super) fn take_document(bytes: &mut &[u8], depth: usize) -> Value {
    Map::from_iter(take_fields(bytes, depth)).into()
}

fn take<'a>(bytes: &mut &'a [u8], count: u64) -> &'a [u8] {
    let taken = first(bytes, count);
    *bytes = &bytes[taken.len()..];
    taken
}

fn take_number(bytes: &mut &[u8], size: usize) -> Option<u64> {
    bytes.split_off(..size).map(little_endian)
}

/// A date is its milliseconds. Binary data is text if it can be, and else in hexadecimal.
fn take_value(kind: u8, bytes: &mut &[u8], depth: usize) -> Option<Value> {
    Some(match kind {
        0x01 => f64::from_bits(take_number(bytes, 8)?).into(),
        0x02 | 0x0d | 0x0e => {
            let length = take_number(bytes, 4)?;
            String::from_utf8_lossy(first(take(bytes, length), length.saturating_sub(1))).into()
        }
        0x03 => take_document(bytes, depth + 1),
        0x04 => take_fields(bytes, depth + 1).into_iter().map(|(_, item)| item).collect(),
        0x05 => {
            let length = take_number(bytes, 4)?;
            let data = take(bytes, length + 1).get(1..)?;
            str::from_utf8(data).map_or_else(|_| HEXLOWER.encode(data), str::to_owned).into()
        }
        0x06 | 0x0a | 0x7f | 0xff => Value::Null,
        0x07 => HEXLOWER.encode(bytes.split_off(..12)?).into(),
        0x08 => (take_number(bytes, 1)? != 0).into(),
        0x09 | 0x12 => take_number(bytes, 8)?.cast_signed().into(),
        0x0b => String::from_utf8_lossy(&[take_string(bytes), take_string(bytes)].join(&b'/')).into(),
        0x10 => (take_number(bytes, 4)? as i32).into(),
        // A timestamp has its seconds in the upper half.
        0x11 => (take_number(bytes, 8)? >> 32).into(),
        0x13 => decimal(u128::from_le_bytes(bytes.split_off(..16)?.try_into().ok()?)),
        _ => return None,
    })
}

/// A number of IEEE 754's decimal128 with a binary coefficient.
fn decimal(bits: u128) -> Value {
    let sign = if bits >> 127 == 1 { "-" } else { "" };
    let (coefficient, exponent) = (bits & ((1 << 113) - 1), ((bits >> 113) & 0x3fff) as i64 - DECIMAL_BIAS);
    format!("{sign}{coefficient}e{exponent}").parse::<f64>().map_or(Value::Null, Value::from)
}

/// A value of a command.
#[cfg(any(feature = "stores", test))]
pub(crate) enum Field<'a> {
    Text(&'a str),
    Number(i64),
    Flag(bool),
    Bytes(&'a [u8]),
}

/// The document with these fields.
#[cfg(any(feature = "stores", test))]
pub(crate) fn encode(fields: &[(&str, Field<'_>)]) -> Vec<u8> {
    let length = |count: usize| (count as u32).to_le_bytes();
    let mut body = Vec::new();
    for (name, field) in fields {
        let (kind, value) = match field {
            Field::Text(text) => (0x02, [&length(text.len() + 1), text.as_bytes(), &[0]].concat()),
            Field::Number(number) => (0x12, number.to_le_bytes().to_vec()),
            Field::Flag(flag) => (0x08, vec![u8::from(*flag)]),
            Field::Bytes(bytes) => (0x05, [&length(bytes.len())[..], &[0], bytes].concat()),
        };
        body.extend([&[kind], name.as_bytes(), &[0], &value].concat());
    }
    [&length(body.len() + 5), &body[..], &[0]].concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    #[test]
    fn nested_documents_ids_and_decimals_become_json() {
        let list = b"\x0c\0\0\0\x100\0\xfe\xff\xff\xff\0";
        let price = (u128::try_from(DECIMAL_BIAS - 2).unwrap() << 113 | 1250).to_le_bytes();
        let bytes =
            [&b"\xff\0\0\0\x04a\0"[..], list, b"\x07_id\0abcdefghijkl\x13p\0", &price, b"\x0an\0\0"].concat();
        let expected = json!({ "a": [-2], "_id": "6162636465666768696a6b6c", "p": 12.5, "n": null });
        assert_eq!(take_document(&mut &bytes[..], 0), expected);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(79), failure_persistence: None, ..Default::default() })]

        #[test]
        fn a_document_is_read_back_and_any_part_of_it_gives_its_first_fields(
            text in "\\PC{0,20}", number: i64, flag: bool, cut: prop::sample::Index,
        ) {
            let bytes = encode(&[("n", Field::Number(number)), ("f", Field::Flag(flag)), ("t", Field::Text(&text))]);
            let whole = take_fields(&mut &bytes[..], 0);
            prop_assert_eq!(Value::from_iter(whole.clone()), json!({ "n": number, "f": flag, "t": text }));
            let mut part = take_fields(&mut &bytes[..cut.index(bytes.len())], 0);
            part.truncate(2);
            prop_assert!(whole.starts_with(&part));
        }

        #[test]
        fn any_bytes_are_a_document(bytes in prop::collection::vec(0_u8..20, 0..200)) {
            prop_assert!(take_document(&mut &[&[0xff, 0, 0, 0], &bytes[..]].concat()[..], 0).is_object());
        }
    }
}
