//! The order of recorded headers, and those that a replay does not send as they were.

use std::cmp::Reverse;
use std::collections::BTreeSet;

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

/// The `names` that a replay may send, each once. HTTP/2 has neither a spelling of its own nor a place for `host`.
pub(super) fn spelled<'a>(names: impl Iterator<Item = &'a str> + Clone) -> Vec<String> {
    if !names.clone().any(|name| name.eq_ignore_ascii_case("host")) {
        return Vec::new();
    }
    let mut known = BTreeSet::new();
    let is_sent = |name: &&str| {
        let small = name.to_ascii_lowercase();
        name.parse::<http::HeaderName>().is_ok() && !is_of_a_connection(&small) && known.insert(small)
    };
    names.filter(is_sent).map(str::to_owned).collect()
}

/// As few orders of headers as have those of all requests.
pub(super) struct Orders<'a>(Vec<&'a [String]>);

impl<'a> Orders<'a> {
    pub(super) fn of(requests: impl Iterator<Item = &'a [String]>) -> Self {
        let (mut longest_first, mut orders) = (Vec::from_iter(requests), Orders(Vec::new()));
        longest_first.sort_by_key(|names| Reverse(names.len()));
        for names in longest_first {
            if !names.is_empty() && orders.place_of(names).is_none() {
                orders.0.push(names);
            }
        }
        orders
    }

    /// That of the first which has these `names` in their order, perhaps with others in between.
    pub(super) fn place_of(&self, names: &[String]) -> Option<usize> {
        self.0.iter().position(|order| {
            let mut rest = order.iter();
            names.iter().all(|name| rest.any(|other| other == name))
        })
    }

    pub(super) fn lines(&self) -> Vec<String> {
        self.0.iter().map(|names| names.join(" ")).collect()
    }
}
