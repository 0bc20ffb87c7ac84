//! The file tree of a machine: its simulated disk, laid over a root that is never written to.
//!
//! | module | what it holds |
//! |---|---|
//! | `node` | what lies in the read-only layer |
//! | `on_host` | the one place that reads the host's files |
//! | `questions` | all that a set-up has asked of the host |
//! | `image` | container images |
//! | `base` | the read-only layer: a root, shared paths and given files |
//! | `table`, `mounts` | which file system is where; volumes |
//! | `tree` | both layers as one: from a path to a file |
//! | `changes`, `copy_up`, `copies` | changes, which all go to the disk; what is copied there first, also while open |
//! | `sight` | whether what a program has seen has changed |
//! | `watches` | who hears of changes |
//! | `locks` | locks on what is not on the disk, and deadlocks |

mod base;
mod changes;
mod copies;
mod copy_up;
mod image;
mod locks;
mod mounts;
mod node;
mod on_host;
mod questions;
mod sight;
mod table;
mod tree;
pub(crate) mod watches;

pub(crate) use base::{Base, NEWEST_FILE_S, Root};
pub(crate) use changes::is_generated;
pub(crate) use copies::LaterCopy;
pub(crate) use image::Image;
pub(crate) use locks::LockRequest;
pub(crate) use mounts::Mounts;
pub(crate) use node::{Content, Device, Generated, Node};
pub(crate) use on_host::resolve;
pub(crate) use questions::{Answers, Question};
pub use seedstorm_rootfs::ImageError;
pub(crate) use sight::hash_of;
pub(crate) use tree::{Found, Tree, path_of};
