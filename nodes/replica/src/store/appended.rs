//! What raft says of itself in a round, on its way to the group's record.
//!
//! A round has no rows, and nothing of where they stand: only the transaction that writes rows says that. So a record of the
//! log is right whichever transactions came before it or come after it.

use super::{Appended, GROUPS, GroupChanges, GroupRecord, StoreError};
use redb::{ReadableTable, WriteTransaction};
use std::collections::BTreeMap;

impl Appended {
    /// What `record` says of raft, and no entries.
    pub fn of(record: &GroupRecord) -> Self {
        let GroupRecord { term, vote, commit, .. } = *record;
        Appended { group: record.spec.group, term, vote, commit, ..Appended::default() }
    }

    fn write_record(&self, transaction: &WriteTransaction) -> Result<(), StoreError> {
        let unreadable = |reason: String| StoreError::Unreadable { group: self.group, reason };
        let mut groups = transaction.open_table(GROUPS)?;
        let found = groups.get(self.group)?.map(|record| GroupRecord::decode(record.value()));
        let found = found.ok_or_else(|| unreadable("it has no record, and a log".into()))?;
        let mut record = found.map_err(unreadable)?;
        (record.term, record.vote, record.commit) = (self.term, self.vote, self.commit);
        groups.insert(self.group, record.encode().as_slice())?;
        Ok(())
    }
}

/// Writes what raft said of itself last in each group, before `changes` are written: the records in them are newer.
pub(super) fn write_hard_states<'a>(
    appended: impl Iterator<Item = &'a Appended>,
    changes: &[GroupChanges],
    transaction: &WriteTransaction,
) -> Result<(), StoreError> {
    let mut last = BTreeMap::new();
    last.extend(appended.map(|one| (one.group, one)));
    for changed in changes {
        last.remove(&changed.record.spec.group);
    }
    last.values().try_for_each(|one| one.write_record(transaction))
}
