//! `node restore`: from a back-up to the first member of a new cluster.
//!
//! The file's rows go into an empty folder, as groups of which one node is the only member, under a new cluster id: what
//! is left of the old cluster and the new one do not talk, whatever secret they share. The node is started as always,
//! and others join it. Idempotency keys are rows too: a write that was sent before the back-up and is sent again gets its
//! first answer, as long as keys are remembered.
//!
//! The store gets its name when it is whole: who is interrupted begins anew. Everything here blocks.

use crate::recover::meta_view;
use platform::META_GROUP;
use platform::backup::{Begin, FileCheck, FormatError, Group, Parser};
use platform::meta::{Placement, View, restored_table};
use replica::machine::RowChange;
use replica::store::{Changes, GroupChanges, Restoring, from_backup};
use replica::{GroupId, NodeId, StoreError};
use rt::disk::{self, File};
use std::io;
use std::path::Path;

/// Bytes of the file read at a time.
const READ_BYTES: usize = 1 << 20;
/// Bytes of rows written at a time.
const WRITE_BYTES: usize = 4 << 20;
/// Page cache of the store.
const CACHE_BYTES: usize = 32 << 20;

/// What is in a back-up that is whole.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Content {
    /// Where it comes from.
    pub begin: Begin,
    /// Each group with the index that its rows stand at.
    pub groups: Vec<Group>,
    /// Size of the file.
    pub size_bytes: u64,
}

/// Why a back-up was not restored. The folder holds no node's data then.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// The file cannot be read.
    #[error("cannot read it: {0}")]
    File(#[from] io::Error),
    /// It is no back-up, or not a whole one.
    #[error(transparent)]
    Format(#[from] FormatError),
    /// Its rows are a newer version's.
    #[error(
        "the cluster spoke format {found}, and this version speaks formats up to {known}: use the newer version"
    )]
    Newer {
        /// What the cluster spoke.
        found: u32,
        /// What this version does.
        known: u32,
    },
    /// Group 0 says other things than the file.
    #[error("its group 0 does not know the partitions that are in it")]
    Partitions,
    /// The new store cannot be written.
    #[error("data directory: {0}")]
    Store(#[from] StoreError),
    /// There is a node's data already.
    #[error("the data directory holds a node's data: choose an empty one")]
    NotEmpty,
}

/// Reads a back-up to its end.
struct Reader {
    file: File,
    size_bytes: u64,
    at: u64,
    parser: Parser,
    check: FileCheck,
}

impl Reader {
    fn open(path: &Path) -> Result<Self, RestoreError> {
        let file = disk::open_to_read(path)?;
        let size_bytes = file.size_bytes()?;
        Ok(Reader { file, size_bytes, at: 0, parser: Parser::of_file(), check: FileCheck::default() })
    }

    /// The next rows and the group that they are of; `None` when the whole file was read and nothing is wrong.
    fn next_rows(&mut self) -> Result<Option<(Group, Vec<RowChange>)>, RestoreError> {
        loop {
            while let Some(piece) = self.parser.next_piece()? {
                let rows = self.check.take(&piece)?;
                let found = self.check.begin().map_or(0, |begin| begin.format);
                if found > replica::format::FORMAT {
                    return Err(RestoreError::Newer { found, known: replica::format::FORMAT });
                }
                if let Some(group) = self.check.group().filter(|_| !rows.is_empty()) {
                    return Ok(Some((
                        group,
                        rows.into_iter().map(|(key, value)| (key, Some(value))).collect(),
                    )));
                }
            }
            let left = self.size_bytes - self.at;
            if left == 0 {
                self.check.end(&self.parser)?;
                return Ok(None);
            }
            let mut bytes = vec![0; usize::try_from(left).unwrap_or(usize::MAX).min(READ_BYTES)];
            self.file.read_at(self.at, &mut bytes)?;
            self.at += bytes.len() as u64;
            self.parser.push(&bytes);
        }
    }

    /// What was read, once that is everything.
    fn content(self) -> Result<Content, RestoreError> {
        self.check.end(&self.parser)?;
        let groups = self.check.groups().to_vec();
        // It has ended, so it has begun.
        let begin = self.check.begin().cloned().ok_or(FormatError::NoBackup)?;
        Ok(Content { begin, groups, size_bytes: self.size_bytes })
    }
}

/// Looks whether a back-up is whole; `progress` hears how many of its bytes were read, and how many there are.
///
/// # Errors
/// [`RestoreError`].
pub fn check(file: &Path, progress: &mut dyn FnMut(u64, u64)) -> Result<Content, RestoreError> {
    let mut reader = Reader::open(file)?;
    while reader.next_rows()?.is_some() {
        progress(reader.at, reader.size_bytes);
    }
    reader.content()
}

/// Makes of a back-up the data of `node`, the only member of a new cluster. There must be no store in the folder
/// `data`. Gives the new cluster's id too.
///
/// # Errors
/// [`RestoreError`].
pub fn restore(
    file: &Path,
    data: &Path,
    node: NodeId,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(Content, u64), RestoreError> {
    if replica::Store::is_in(data)? {
        return Err(RestoreError::NotEmpty);
    }
    // Before anything is made: mostly it is the wrong file.
    let mut reader = Reader::open(file)?;
    let first = reader.next_rows()?;
    let restoring = Restoring::begin(data, 1, CACHE_BYTES)?;
    match fill(&restoring, reader, first, node, progress) {
        Ok(done) => {
            restoring.finish()?;
            Ok(done)
        }
        Err(error) => {
            // What went wrong first is what counts.
            let _ = restoring.give_up();
            Err(error)
        }
    }
}

fn fill(
    restoring: &Restoring,
    mut reader: Reader,
    first: Option<(Group, Vec<RowChange>)>,
    node: NodeId,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(Content, u64), RestoreError> {
    let store = restoring.store();
    let commit = |groups| store.commit(&Changes { groups, staged: Vec::new() });
    let (mut waiting, mut bytes) = (Vec::<GroupChanges>::new(), 0);
    let mut next = first;
    while let Some((group, rows)) = next {
        bytes += size_of_rows(&rows);
        waiting.push(GroupChanges { rows: rows.into(), ..from_backup(group.group, group.at, node, 0) });
        if bytes >= WRITE_BYTES {
            commit(std::mem::take(&mut waiting))?;
            bytes = 0;
        }
        progress(reader.at, reader.size_bytes);
        next = reader.next_rows()?;
    }
    commit(waiting)?;
    let content = reader.content()?;

    let known = meta_view(store)?.ok_or(RestoreError::Partitions)?;
    let cluster = rt::random::u64().max(1);
    let (version, rows) = restored_table(&known, node, cluster).ok_or(RestoreError::Partitions)?;
    if !has_all(&known, &content.groups) {
        return Err(RestoreError::Partitions);
    }
    let mut records: Vec<GroupChanges> =
        content.groups.iter().map(|group| from_backup(group.group, group.at, node, version)).collect();
    if let Some(meta) = records.iter_mut().find(|change| change.record.spec.group == META_GROUP) {
        meta.rows = rows.into();
    }
    commit(records)?;
    store.needs(content.begin.format.max(replica::format::TRUST))?;
    store.keep_identity(cluster)?;
    store.adopt(node)?;
    Ok((content, cluster))
}

fn size_of_rows(rows: &[RowChange]) -> usize {
    rows.iter().map(|(key, value)| key.len() + value.as_ref().map_or(0, Vec::len)).sum()
}

/// True if the groups are group 0 and exactly the partitions that it knows.
fn has_all(known: &View, groups: &[Group]) -> bool {
    let partitions = known.placement().into_iter().flat_map(|Placement { partitions, .. }| partitions);
    let mut wanted: Vec<GroupId> = partitions.map(|spec| spec.group).chain([META_GROUP]).collect();
    let mut found: Vec<GroupId> = groups.iter().map(|group| group.group).collect();
    wanted.sort_unstable();
    found.sort_unstable();
    wanted == found
}
