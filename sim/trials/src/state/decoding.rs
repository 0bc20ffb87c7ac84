//! Bytes as text, and text as JSON, without losing anything in which two runs may differ.

use serde_json::{Number, Value};
use std::borrow::Cow;

/// It begins a string that stands for a number with more digits than [`Number`] keeps.
const LONG_NUMBER: char = '\0';
/// A decimal number with no more digits always survives as an `f64`.
const SAFE_DIGITS: usize = 15;

/// `None` for binary data. Without a byte order mark, text that is no UTF-8 is read as Latin-1. That may misspell it, but
/// keeps every difference and all markup.
pub(super) fn text_of(bytes: &[u8]) -> Option<Cow<'_, str>> {
    let utf_16 = |rest: &[u8], unit: fn([u8; 2]) -> u16| {
        let (pairs, []) = rest.as_chunks() else { return None };
        String::from_utf16(&Vec::from_iter(pairs.iter().copied().map(unit))).ok().map(Cow::from)
    };
    let is_binary = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
    match (str::from_utf8(bytes), bytes) {
        (Ok(text), _) => Some(text.trim_start_matches('\u{feff}').into()),
        (_, [0xff, 0xfe, rest @ ..]) => utf_16(rest, u16::from_le_bytes),
        (_, [0xfe, 0xff, rest @ ..]) => utf_16(rest, u16::from_be_bytes),
        _ if bytes.iter().any(is_binary) => None,
        _ => Some(String::from_iter(bytes.iter().copied().map(char::from)).into()),
    }
}

/// Write its values with [`spelling`].
pub(super) fn parse(json: &str) -> Option<Value> {
    serde_json::from_str(&with_long_numbers_quoted(json)).ok()
}

/// A value of [`parse`] as JSON.
pub(super) fn spelling(value: &Value) -> String {
    match value.as_str().and_then(|text| text.strip_prefix(LONG_NUMBER)) {
        Some(number) if !number.is_empty() && number.bytes().all(is_in_a_number) => number.to_owned(),
        _ => value.to_string(),
    }
}

fn is_in_a_number(byte: u8) -> bool {
    byte.is_ascii_digit() || b"+-.eE".contains(&byte)
}

fn significant_digits(number: &str) -> String {
    let mantissa = number.split(['e', 'E']).next().unwrap_or_default();
    mantissa.replace(['-', '.'], "").trim_matches('0').to_owned()
}

fn loses_digits(number: &str) -> bool {
    let has_other_digits = |kept: Number| significant_digits(&kept.to_string()) != significant_digits(number);
    number.len() > SAFE_DIGITS && number.parse().is_ok_and(has_other_digits)
}

fn with_long_numbers_quoted(json: &str) -> Cow<'_, str> {
    let (bytes, mut quoted) = (json.as_bytes(), String::new());
    let (mut index, mut copied, mut is_in_a_string) = (0, 0, false);
    while let Some(byte) = bytes.get(index) {
        let start = index;
        index += 1;
        match byte {
            b'\\' => index += 1,
            b'"' => is_in_a_string = !is_in_a_string,
            b'-' | b'0'..=b'9' if !is_in_a_string => {
                index += bytes[index..].iter().take_while(|byte| is_in_a_number(**byte)).count();
                if loses_digits(&json[start..index]) {
                    quoted += &json[copied..start];
                    quoted += &Value::from(format!("{LONG_NUMBER}{}", &json[start..index])).to_string();
                    copied = index;
                }
            }
            _ => {}
        }
    }
    if copied == 0 { json.into() } else { (quoted + &json[copied..]).into() }
}
