//! What an app is: one value of [`App`] in its folder, named once in a [`Catalogue`](crate::Catalogue).

use super::Cluster;
use crate::Parts;
use axum::Router;
use prometheus_client::registry::Registry;
use replica::StateMachine;
use std::pin::Pin;

/// Which groups hold an app's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Home {
    /// Group 0: few objects that refer to each other.
    Meta,
    /// Every partition: what is spread by a key.
    Partitions,
}

/// Sizes that are part of the format: every replica has the same ones, for ever. A simulation has smaller
/// ones, so that what takes many points happens in a short run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sizes {
    /// Points in a block of MetricStream.
    pub block_points: usize,
    /// Rows in a chunk of Distributed Analytics.
    pub chunk_rows: usize,
}

impl Default for Sizes {
    fn default() -> Self {
        Sizes { block_points: 8192, chunk_rows: columns::columnar::CHUNK }
    }
}

/// A future that borrows.
pub type Borrowing<'a> = Pin<Box<dyn Future<Output = ()> + Send + 'a>>;

/// Adds measurements to a registry.
pub type Measure = for<'a> fn(&'a Cluster, &'a mut Registry) -> Borrowing<'a>;

/// Work beside the requests.
pub type Service = fn(Cluster) -> Borrowing<'static>;

/// An address that an app cannot listen on.
#[derive(Debug)]
pub struct BindError {
    /// `host:port`, as the app's settings say it.
    pub address: String,
    /// What the system says.
    pub source: std::io::Error,
}

/// Opens what an app listens on beside the API.
pub type Bind = for<'a> fn(&'a Cluster) -> Pin<Box<dyn Future<Output = Result<(), BindError>> + Send + 'a>>;

/// The table of settings as it holds, with what the configuration file leaves out; or what is wrong with it.
pub type CheckSettings = fn(&Cluster) -> Result<serde_json::Value, String>;

/// One of the systems that a cluster serves: its state machine, its routes, and what else it does.
pub struct App {
    /// Its name: of its folder, of its profile, and of its table in the configuration file.
    pub name: &'static str,
    /// Its number in logs and stores, for ever: 1 to 127, or 0 for the founder of its home, whose bytes
    /// carry no number.
    pub number: u8,
    /// Where its state lives.
    pub home: Home,
    /// Its empty state machine.
    pub machine: fn(&Sizes) -> Box<dyn StateMachine>,
    /// What its state may take in memory in one group, if that is bounded in bytes; shown in a scrape.
    pub budget_bytes: Option<usize>,
    /// Its routes. Every listener has them, whatever its profile.
    pub routes: fn() -> Router<Cluster>,
    /// Adds its measurements to a scrape.
    pub measure: Option<Measure>,
    /// Opens what it listens on beside the API, before the node counts as started.
    pub bind: Option<Bind>,
    /// What it does beside answering, for as long as the node runs. It is dropped with the node.
    pub service: Option<Service>,
    /// Adds what it is started with by default, such as its table in the column store.
    pub parts: Option<fn(Parts) -> Parts>,
    /// Refuses a table of the configuration file that makes no sense, and completes one that does.
    pub check_settings: Option<CheckSettings>,
    /// Its part of `/openapi.json`, an OpenAPI 3.1 document as JSON text (`http::openapi` has one short form
    /// more). What other apps describe too is described once: the first in the catalogue wins.
    pub openapi: Option<&'static str>,
}

/// A number in front of bytes: founders' bytes never begin with one that large.
const NUMBERED: u8 = 0x80;

/// The bytes of app `number`, marked as its own.
pub fn mark(number: u8, bytes: Vec<u8>) -> Vec<u8> {
    if number == 0 {
        return bytes;
    }
    let mut marked = Vec::with_capacity(bytes.len() + 1);
    marked.push(NUMBERED | number);
    marked.extend(bytes);
    marked
}

/// Whose bytes they are, and the bytes without the mark.
pub fn marked(bytes: &[u8]) -> (u8, &[u8]) {
    match bytes.split_first() {
        Some((first, rest)) if *first > NUMBERED => (first & !NUMBERED, rest),
        _ => (0, bytes),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_come_off_again() {
        assert_eq!(marked(&mark(3, vec![1, 2])), (3, &[1, 2][..]));
        assert_eq!(marked(&mark(0, vec![1, 2])), (0, &[1, 2][..]));
        assert_eq!(marked(&[]), (0, &[][..]));
        assert_eq!(marked(&[0x80, 1]), (0, &[0x80, 1][..]), "0 is no number of a guest");
    }
}
