//! What serves an app. Apps are handed in as a [`Catalogue`], and none is imported. Their names appear only
//! in the listeners' profiles ([`profile`]), in the column store's settings, in [`Sizes`] and in one
//! `buggify!` site.
//!
//! | module | what it holds |
//! |---|---|
//! | [`app`] | what an app is |
//! | [`catalogue`] | the apps of a node |
//! | [`host`] | the state machine of a group: those of its apps side by side |
//! | [`cluster`] | the cluster as routes see it |
//! | [`parts`] | values that apps are started with |
//! | [`meta`] | who belongs to the cluster, and which partition lives where (group 0) |
//! | [`partition`] | from a name to its partition |
//! | [`http`] | what all routes share: errors, auth, negotiation, metrics |
//! | [`memory`] | memory for messages under way |
//! | [`profile`] | whose habits a listener follows |
//! | [`column_store`] | DuckDB beside the replicas: tables of the apps, asked with SQL |
//! | [`backup`] | all groups' rows, for a file |

pub mod backup;
pub mod cluster;
pub mod column_store;
pub mod host;
pub mod http;
pub mod memory;
pub mod meta;
pub mod partition;
pub mod parts;
pub mod profile;

pub use cluster::app::{App, Home, Sizes};
pub use cluster::catalogue::Catalogue;
pub use cluster::{app, catalogue};
pub use parts::Parts;
pub use profile::{Auth, ListenerProfile};
use replica::GroupId;

/// The group that holds members and placement.
pub const META_GROUP: GroupId = 0;
