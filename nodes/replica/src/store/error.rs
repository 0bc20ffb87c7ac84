//! Why the store cannot go on.

use super::blocks::Damage;
use super::head::Newer;
use crate::GroupId;
use std::io::{self, ErrorKind};

/// Why the store cannot go on. What is on the disk after an error is unknown: the node must stop.
#[allow(missing_docs, reason = "the names say it")]
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The disk said no: an error once, or no space. The node may be started again.
    #[error("disk: {0}")]
    Io(io::Error),
    /// redb said no.
    #[error("store: {0}")]
    Redb(Box<redb::Error>),
    /// The file belongs to another node or cluster, or has another format.
    #[error("{what} of the data directory is {found}, this node's is {expected}")]
    Foreign {
        /// `format`, `cluster` or `node`.
        what: &'static str,
        /// In the file.
        found: u64,
        /// In the options.
        expected: u64,
    },
    /// The data is intact, but this program cannot read it: a newer version wrote it, or there is a bug.
    /// It is not damage, and nothing may be thrown away because of it.
    #[error(
        "group {group} holds what this version cannot read: {reason}. Nothing was changed; start the version that \
         wrote it"
    )]
    Unreadable {
        group: GroupId,
        /// Which row and why.
        reason: String,
    },
    /// A newer program's file. It was not touched.
    #[error(
        "the data directory was written in format {found}, and this node speaks formats up to {known}. Nothing was \
         changed; start the newer version again"
    )]
    Newer {
        /// What the file needs.
        found: u32,
        /// The newest that this node speaks.
        known: u32,
    },
    /// The file is not what was written: something in it has rotted, or is gone.
    #[error("damaged data: {reason}")]
    DamagedFile {
        /// What, and why.
        reason: String,
    },
    /// Another process uses the data directory.
    #[error("the data directory is in use by another process")]
    InUse,
}

impl StoreError {
    /// True if data is lost. The node must not vote, and must be rebuilt from its peers; anything else may
    /// be over when it is started again.
    pub fn is_damage(&self) -> bool {
        matches!(self, StoreError::DamagedFile { .. })
    }

    /// True if the disk has no room. What was to be written was not; what was written before is there when the
    /// store is opened again.
    pub fn is_full(&self) -> bool {
        let full = [ErrorKind::StorageFull, ErrorKind::QuotaExceeded];
        matches!(self, StoreError::Io(error) if full.contains(&error.kind()))
    }
}

impl From<io::Error> for StoreError {
    fn from(error: io::Error) -> Self {
        if let Some(newer) = error.get_ref().and_then(|inner| inner.downcast_ref::<Newer>()) {
            return StoreError::Newer { found: newer.found, known: newer.known };
        }
        let told = error.get_ref().is_some_and(|inner| inner.is::<Damage>());
        // Not ours: redb's, of a header that makes no sense, or a file that ends too soon.
        if told || matches!(error.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof) {
            return StoreError::DamagedFile { reason: error.to_string() };
        }
        StoreError::Io(error)
    }
}

impl From<redb::Error> for StoreError {
    fn from(error: redb::Error) -> Self {
        match error {
            redb::Error::Io(error) => error.into(),
            redb::Error::Corrupted(reason) => StoreError::DamagedFile { reason },
            error => StoreError::Redb(Box::new(error)),
        }
    }
}

/// redb has an error type per operation; here they all mean that the node must stop.
macro_rules! from_redb {
    ($($error:ident),*) => {$(
        impl From<redb::$error> for StoreError {
            fn from(error: redb::$error) -> Self {
                redb::Error::from(error).into()
            }
        }
    )*};
}
from_redb!(CommitError, DatabaseError, StorageError, TableError, TransactionError);
