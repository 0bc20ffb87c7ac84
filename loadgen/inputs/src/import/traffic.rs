//! The requests that a browser or a test suite was seen to send, read like the entries of a HAR file.

use super::draft::Purpose;
use super::recording::REQUESTS_MAX;
use super::{Draft, ImportError, MissingLinks, Selection, har};
use serde_json::Value;

/// What was overheard on the connections to an application.
pub struct Traffic {
    /// The answered requests, as entries of a HAR file.
    pub entries: Vec<Value>,
    /// How many requests have no entry.
    pub incomplete: usize,
    /// How many more have none, since the bodies have passed [`Traffic::BYTES_MAX`].
    pub beyond_the_limit: usize,
    /// How many connections carried another protocol.
    pub foreign: usize,
    /// The ports of this host at which a browser has reached the system, the first that of the target. Without any, the
    /// times of the entries only give their order.
    pub ports: Vec<u16>,
}

impl Traffic {
    /// Of all bodies together, once they are decompressed.
    pub const BYTES_MAX: usize = 256 << 20;
}

pub(super) fn draft(
    Traffic { entries, incomplete, beyond_the_limit, foreign, ports }: Traffic,
    links: &MissingLinks,
    known: &[String],
) -> Result<Draft, ImportError> {
    let mut recording = har::recording(&entries, &Selection::default(), Purpose::Replay)?;
    (recording.shows_cookies, recording.secrets.known) = (true, known.to_vec());
    recording.exchanges.iter_mut().filter(|_| ports.is_empty()).for_each(|it| it.span_ms = None);
    let classes = [
        ("connections with something other than plain HTTP/1.1".to_owned(), foreign),
        ("requests that were incomplete, too long or unanswered".to_owned(), incomplete),
        (format!("requests after the first {} MiB of bodies", Traffic::BYTES_MAX >> 20), beyond_the_limit),
        (
            format!("requests after the first {REQUESTS_MAX}"),
            recording.exchanges.len().saturating_sub(REQUESTS_MAX),
        ),
    ];
    recording
        .left_out
        .extend(classes.iter().filter(|it| it.1 > 0).map(|(what, count)| format!("{what} ({count})")));
    recording.exchanges.truncate(REQUESTS_MAX);
    recording.draft(
        if ports.is_empty() { "a test suite" } else { "a visit" },
        &Selection::of_a_replay(&ports, links),
    )
}
