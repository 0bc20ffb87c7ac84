//! What an app's table in the column store is.

use super::store::Store;
use crate::Parts;
use crate::cluster::Cluster;
use replica::GroupId;
use replica::frame::Consistency;
use std::pin::Pin;

/// Yes or no, or why that cannot be told.
pub type Told<'a> = Pin<Box<dyn Future<Output = Result<bool, String>> + Send + 'a>>;

/// Asks about a partition's part.
pub type IsOurs = for<'a> fn(&'a Store, &'a Cluster, GroupId) -> Told<'a>;

/// Brings a partition's part.
pub type Bring = for<'a> fn(&'a Store, &'a Cluster, GroupId, Consistency) -> Told<'a>;

/// How far a part is tidied, by a measure of the table's own, or why it could not be.
pub type Tidied<'a> = Pin<Box<dyn Future<Output = Result<u64, String>> + Send + 'a>>;

/// Tidies a partition's part, given what it returned last; 0 at first.
pub type Tidy = for<'a> fn(&'a Store, &'a Cluster, GroupId, u64) -> Tidied<'a>;

/// All tables of a node, among the parts that it is started with.
#[derive(Clone, Default)]
pub struct Tables(pub Vec<&'static Table>);

/// Data of one app, as they come from partitions that number them. Both questions are asked for one
/// partition at a time, and never twice at once for the same one.
pub struct Table {
    /// Its name.
    pub name: &'static str,
    /// True if what is held of a partition is this cluster's, or nothing. Asked once, before anything is
    /// brought: the folder may have been another cluster's.
    pub is_ours: IsOurs,
    /// Brings all of a partition that is missing. False if more is held than the cluster has.
    pub bring: Bring,
    /// Removes what no query has to wait for. Called in the background only, after rows were brought; a query
    /// may bring more meanwhile.
    pub tidy: Option<Tidy>,
}

impl Table {
    /// `parts` with this table added to their [`Tables`].
    #[must_use]
    pub fn add_to(&'static self, parts: Parts) -> Parts {
        let mut tables = parts.get::<Tables>().cloned().unwrap_or_default();
        tables.0.push(self);
        parts.with(tables)
    }
}
