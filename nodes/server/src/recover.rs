//! `node recover`: the only way on after a quorum was lost for good.
//!
//! A cluster whose members are damaged or gone beyond a majority serves nothing, and nothing in it will change that:
//! whoever went on by itself could forget what was acknowledged without a word. An operator may decide what is to be
//! given up. Of the data folders that are whole the operator picks one, best the one whose logs reach furthest; it
//! becomes the only member of every group, and the others join it as new members.
//!
//! What it holds that was never acknowledged may appear, as an unanswered write may at any time; what only the others
//! held is gone. A partition of which nothing is here begins empty, if the operator names it. Works on a folder that
//! no process uses, in one transaction. Leaves out how the others come back: their folders are to be emptied, or were
//! set aside by themselves, and they are started as always.

use platform::META_GROUP;
use platform::meta::{Query, View, sole_member_table, view};
use replica::dedup::ROW_PREFIX;
use replica::machine::RowChange;
use replica::store::{Changes, FoundGroup, GroupChanges, empty_group, last_index, sole_member};
use replica::{GroupId, GroupSpec, NodeId, Store, StoreError};
use std::path::Path;

/// What would become, or has become, of the groups of a folder.
#[derive(Clone, Debug)]
pub struct Recovery {
    /// Whose folder it is.
    pub node: NodeId,
    /// Groups that go on here, and the last index of the log of each.
    pub kept: Vec<(GroupId, u64)>,
    /// Partitions of which nothing is here: they begin empty.
    pub lost: Vec<GroupId>,
    groups: Vec<FoundGroup>,
    specs: Vec<GroupSpec>,
    rows: Vec<RowChange>,
}

/// Why nothing can be recovered from a folder.
#[allow(missing_docs, reason = "the names say it")]
#[derive(Debug, thiserror::Error)]
pub enum RecoverError {
    /// It cannot be read.
    #[error("cannot read {folder}: {source}")]
    Store { folder: String, source: StoreError },
    /// It belongs to nobody.
    #[error("{0} holds no member's data: choose the directory of an intact member")]
    Nobody(String),
    /// It knows neither members nor partitions.
    #[error(
        "{0} has no replica of group 0, which knows members and partitions: choose the directory of a member with one"
    )]
    NoMeta(String),
    /// Its replica of group 0 never learnt where partitions live.
    #[error("the replica of group 0 in {0} has not learnt the placement: choose another member's directory")]
    NoPlacement(String),
}

impl Recovery {
    /// Looks at the folder `data`; nothing is changed.
    ///
    /// # Errors
    /// [`RecoverError`].
    pub fn of(data: &Path, store: &Store) -> Result<Self, RecoverError> {
        let folder = data.display().to_string();
        let failed = |source| RecoverError::Store { folder: folder.clone(), source };
        let node = store.node().map_err(failed)?.ok_or_else(|| RecoverError::Nobody(folder.clone()))?;
        let mut groups = store.groups().map_err(failed)?;
        // A replica that was created and got nothing yet holds nothing of its group.
        groups.retain(|found| !found.record.removed && last_index(found) > 0);
        if !groups.iter().any(|found| found.record.spec.group == META_GROUP) {
            return Err(RecoverError::NoMeta(folder));
        }
        let known = meta_view(store).map_err(failed)?;
        let placement = known.as_ref().and_then(View::placement);
        let specs = placement.ok_or_else(|| RecoverError::NoPlacement(folder.clone()))?.partitions.clone();
        let has = |group| groups.iter().any(|found: &FoundGroup| found.record.spec.group == group);
        let lost = specs.iter().map(|spec| spec.group).filter(|group| !has(*group)).collect();
        let kept = groups.iter().map(|found| (found.record.spec.group, last_index(found))).collect();
        let rows = known.as_ref().map(|view| sole_member_table(view, node)).unwrap_or_default();
        Ok(Recovery { node, kept, lost, groups, specs, rows })
    }

    /// Makes the folder's node the only member of every group.
    ///
    /// # Errors
    /// [`StoreError`]: nothing was changed.
    pub fn carry_out(self, store: &Store) -> Result<(), StoreError> {
        let mut changes: Vec<GroupChanges> =
            self.groups.into_iter().map(|found| sole_member(found, self.node)).collect();
        for spec in self.specs.into_iter().filter(|spec| self.lost.contains(&spec.group)) {
            changes.push(empty_group(spec, self.node));
        }
        // Without a table the members are those of the configuration.
        let meta = changes.iter_mut().find(|change| change.record.spec.group == META_GROUP);
        if let Some(meta) = meta {
            meta.rows = self.rows.into();
        }
        store.commit(&Changes { groups: changes, staged: Vec::new() })
    }
}

/// What a store's replica of group 0 knows.
pub(crate) fn meta_view(store: &Store) -> Result<Option<View>, StoreError> {
    let rows = store.view()?.of(META_GROUP);
    let mut machine = platform::host::machine(&apps::CATALOGUE, META_GROUP, &platform::Sizes::default());
    let mut own = rows.all()?.into_iter().filter(|(key, _)| key.first() != Some(&ROW_PREFIX));
    let unreadable = |reason| StoreError::Unreadable { group: META_GROUP, reason };
    machine.restore(&mut own).map_err(unreadable)?;
    Ok(view(&machine.query(&Query::View.encode(), &rows)))
}
