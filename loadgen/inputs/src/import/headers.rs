//! The recorded headers that a replay does not send as they were.

/// They belong to one connection, or to one hop of it (RFC 9110, 7.6.1).
const OF_A_CONNECTION: [&str; 12] = [
    "alt-used",
    "http2-settings",
    "keep-alive",
    "proxy-authorization",
    "proxy-connection",
    "sec-websocket-extensions",
    "sec-websocket-key",
    // `record` gives the offer of compression this name.
    "sec-websocket-suppressed",
    "sec-websocket-version",
    "te",
    "trailer",
    "upgrade",
];
/// Those that a replay can undo.
const CODINGS: [&str; 5] = ["br", "deflate", "gzip", "x-gzip", "zstd"];

pub(super) fn is_of_a_connection(name: &str) -> bool {
    name.starts_with(':') || OF_A_CONNECTION.contains(&name)
}

/// Whether a body in this `content-encoding` is recorded without it.
pub(super) fn is_undone(coding: &str) -> bool {
    coding.split(',').all(|layer| CODINGS.iter().any(|known| known.eq_ignore_ascii_case(layer.trim())))
}

/// What the draft says it has left out, if it leaves out a header of this name.
pub(super) fn omission(name: &str, is_a_read: bool) -> Option<&'static str> {
    match name {
        "if-none-match" | "if-modified-since" if is_a_read => {
            Some("the conditions by which a browser checks its cache, so that each read gets a whole reply")
        }
        "traceparent" | "tracestate" => Some("the ids of recorded traces"),
        _ => None,
    }
}
