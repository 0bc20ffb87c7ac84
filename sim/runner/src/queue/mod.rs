//! Campaigns on any number of machines, which come and go: one hands out ranges of seeds over NATS JetStream, the
//! others take them and give back reports.
//!
//! | module | what it holds |
//! |---|---|
//! | `order` | what all workers of a campaign have to agree on |
//! | `inputs` | the files, variables and programs that those of a system file have to share |
//! | `returned` | what comes back for a range |
//! | `address`, `trust`, `client` | passwords, tokens, TLS and requests |
//! | `jetstream`, `placement` | failures that pass; the copies and the size of a stream |
//! | `stream` | ranges and reports in NATS |
//! | `hand_out` | the machine that has the campaign |
//! | `work` | the machines that work for it |
//!
//! A range is a shard as [`reports::shards`] knows it, so that the merged report is that of one sweep. It stays in the
//! queue until its report is there: whoever is not heard any more loses it to somebody else. The server takes one
//! report for each range, so that none is counted twice.

use std::fmt;
use std::time::Duration;

mod address;
mod client;
mod hand_out;
mod inputs;
mod jetstream;
mod order;
mod placement;
mod returned;
mod stream;
mod trust;
mod work;

pub use hand_out::hand_out;
pub use work::work;

/// A queue, and how it is used.
#[derive(Clone)]
pub struct Queued {
    /// Address of the NATS server, with `user:password@` or `token@` if it asks for one. Those are never shown.
    /// The servers of a cluster are separated by commas.
    pub url: String,
    /// Seeds that a worker takes at a time.
    pub range: u64,
    /// What a worker has taken goes to another one if it was not heard for this long.
    pub lost_after: Duration,
}

impl fmt::Debug for Queued {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Queued")
            .field("url", &without_credentials(&self.url).0)
            .field("range", &self.range)
            .field("lost_after", &self.lost_after)
            .finish()
    }
}

/// A URL without its credentials, and those. If each of its servers has credentials, they are those of the first.
fn without_credentials(url: &str) -> (String, Option<&str>) {
    let begins_server =
        |place: &usize| ["nats://", "tls://"].iter().any(|it| url[place + 1..].starts_with(it));
    let (mut servers, mut start) = (Vec::new(), 0);
    for end in url.match_indices(',').map(|(place, _)| place).filter(begins_server).chain([url.len()]) {
        servers.push(one_without_credentials(&url[start..end]));
        start = end + 1;
    }
    if servers.iter().any(|(_, credentials)| credentials.is_none()) {
        return one_without_credentials(url);
    }
    (Vec::from_iter(servers.iter().map(|(shown, _)| shown.as_str())).join(","), servers[0].1)
}

/// Credentials end at the last `@`, so that no part of a password that was not percent-encoded is taken for the host
/// and shown.
fn one_without_credentials(url: &str) -> (String, Option<&str>) {
    let Some((before, host)) = url.rsplit_once('@') else { return (url.to_owned(), None) };
    let (scheme, credentials) = before.split_once("://").unwrap_or(("nats", before));
    (format!("{scheme}://{host}"), Some(credentials))
}
