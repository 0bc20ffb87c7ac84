//! JSON with all the digits of its numbers. The parser's own feature for that would change every crate of a user's build.

use serde_json::{Number, Value};
use std::borrow::Cow;

/// It begins a string that stands for a number with more digits than [`Number`] keeps.
const LONG_NUMBER: char = '\0';
/// The beginning of such a string in JSON.
const QUOTED_LONG_NUMBER: &str = "\"\\u0000";
/// A decimal number with no more digits always survives as an `f64`.
const SAFE_DIGITS: usize = 15;

/// A number with too many digits becomes a string, which [`to_string`] makes a number again.
pub fn parse(json: &str) -> Option<Value> {
    serde_json::from_str(&with_long_numbers_quoted(json)).ok()
}

/// Whether a string of [`parse`] stands for a number.
pub fn is_a_long_number(text: &str) -> bool {
    text.strip_prefix(LONG_NUMBER).is_some_and(loses_digits)
}

/// A value of [`parse`] as JSON.
pub fn to_string(value: &Value) -> String {
    let json = value.to_string();
    if !json.contains(QUOTED_LONG_NUMBER) {
        return json;
    }
    let mut pieces = json.split(QUOTED_LONG_NUMBER);
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        match piece.split_once('"') {
            // Neither a key nor a part of a longer string.
            Some((number, rest))
                if loses_digits(number) && !rest.starts_with(':') && !plain.ends_with('\\') =>
            {
                plain.extend([number, rest]);
            }
            _ => plain.extend([QUOTED_LONG_NUMBER, piece]),
        }
    }
    plain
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
                let is_a_key = json[index..].trim_start().starts_with(':');
                if loses_digits(&json[start..index]) && !is_a_key {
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

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

        #[test]
        fn numbers_that_differ_in_any_digit_stay_different(whole in "-?[1-9][0-9]{0,30}", fraction in "[0-9]{0,30}") {
            let [one, other] = [1, 2].map(|last| {
                to_string(&parse(&format!(r#"{{"\"9": [{whole}.{fraction}{last}]}}"#)).unwrap())
            });
            prop_assert_ne!(&one, &other);
            prop_assert!(serde_json::from_str::<Value>(&one).unwrap()["\"9"][0].is_number());
        }

        #[test]
        fn only_json_is_parsed_and_what_is_written_is_json(
            text in r#"([\[\]{}:",\\é.e-]|\\u0000|0|123456789012345678901){0,12}"#,
        ) {
            let parsed = parse(&text);
            prop_assert_eq!(parsed.is_some(), serde_json::from_str::<Value>(&text).is_ok());
            prop_assert!(parsed.is_none_or(|value| parse(&to_string(&value)) == Some(value)));
        }
    }
}
