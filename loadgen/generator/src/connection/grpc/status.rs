//! The status of a gRPC call, as its trailers give it. Pure.

use http::HeaderMap;
use percent_encoding::percent_decode;

pub(crate) const OK: u8 = 0;
const UNKNOWN: u8 = 2;
pub(crate) const NOT_FOUND: u8 = 5;
pub(crate) const RESOURCE_EXHAUSTED: u8 = 8;
pub(crate) const FAILED_PRECONDITION: u8 = 9;
pub(crate) const UNIMPLEMENTED: u8 = 12;

/// The names of the statuses, by their codes.
const NAMES: [&str; 17] = [
    "OK",
    "CANCELLED",
    "UNKNOWN",
    "INVALID_ARGUMENT",
    "DEADLINE_EXCEEDED",
    "NOT_FOUND",
    "ALREADY_EXISTS",
    "PERMISSION_DENIED",
    "RESOURCE_EXHAUSTED",
    "FAILED_PRECONDITION",
    "ABORTED",
    "OUT_OF_RANGE",
    "UNIMPLEMENTED",
    "INTERNAL",
    "UNAVAILABLE",
    "DATA_LOSS",
    "UNAUTHENTICATED",
];

/// The code of the status with this name, in any case.
pub(crate) fn code(name: &str) -> Option<u8> {
    (0..).zip(NAMES).find(|(_, known)| known.eq_ignore_ascii_case(name)).map(|(code, _)| code)
}

pub(crate) fn name(code: u8) -> &'static str {
    NAMES.get(usize::from(code)).copied().unwrap_or("UNKNOWN")
}

/// The code in `grpc-status`, if there is such a trailer. A code that gRPC does not define reads as `UNKNOWN`.
pub(super) fn code_in(trailers: &HeaderMap) -> Option<u8> {
    let digits = trailers.get("grpc-status")?.to_str().unwrap_or_default();
    // `parse` also takes a sign and leading zeros. The protocol allows neither, and `+0` must not count as OK.
    let is_plain = digits == "0" || !digits.starts_with(['+', '0']);
    let code = digits.parse().ok().filter(|code| is_plain && usize::from(*code) < NAMES.len());
    Some(code.unwrap_or(UNKNOWN))
}

/// The text of `grpc-message`. The protocol asks a client to keep a message whose encoding is broken.
pub(super) fn message_in(trailers: &HeaderMap) -> String {
    match trailers.get("grpc-message").filter(|message| !message.is_empty()) {
        Some(message) => percent_decode(message.as_bytes()).decode_utf8_lossy().into_owned(),
        None => "the server gave no message".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use http::HeaderValue;
    use proptest::prelude::*;

    fn trailers(name: &'static str, value: &[u8]) -> HeaderMap {
        let mut trailers = HeaderMap::new();
        trailers.insert(name, HeaderValue::from_bytes(value).expect("a valid value"));
        trailers
    }

    #[test]
    fn the_named_codes_have_their_names() {
        let named = [OK, UNKNOWN, NOT_FOUND, RESOURCE_EXHAUSTED, FAILED_PRECONDITION, UNIMPLEMENTED];
        let expected = "OK UNKNOWN NOT_FOUND RESOURCE_EXHAUSTED FAILED_PRECONDITION UNIMPLEMENTED";
        assert_eq!(named.map(name).join(" "), expected);
        assert_eq!(code_in(&HeaderMap::new()), None);
    }

    #[test]
    fn a_message_is_decoded_as_far_as_it_can_be() {
        let read = |value: &[u8]| message_in(&trailers("grpc-message", value));
        assert_eq!(read(b"caf%C3%A9%20closed"), "café closed");
        assert_eq!(read(b"100% of %FF"), "100% of \u{fffd}");
        assert_eq!(read(b""), "the server gave no message");
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: proptest::test_runner::RngSeed::Fixed(1),
            ..ProptestConfig::default()
        })]

        #[test]
        fn a_code_reads_as_it_does_in_tonic(digits in "[01]?[0-9]|[-+0-9 a]{0,4}") {
            let ours = code_in(&trailers("grpc-status", digits.as_bytes()));
            prop_assert_eq!(ours, Some(tonic::Code::from_bytes(digits.as_bytes()) as u8));
        }
    }
}
