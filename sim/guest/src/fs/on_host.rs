//! The one place where guests reach the host's files, which are only ever read.

use super::node::{Content, Node};
use super::questions::Question;
use crate::abi::{Fault, Result, Stop};
use crate::host::{Blob, Identity};
use crate::inputs::{names, note_found, note_read};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::{Arc, Weak};

thread_local! {
    static IS_LISTING: Cell<bool> = const { Cell::new(false) };
    static SEEN: RefCell<BTreeMap<OsString, Option<Node>>> = const { RefCell::new(BTreeMap::new()) };
    static GLANCED: RefCell<BTreeMap<OsString, Rc<BTreeSet<OsString>>>> = const { RefCell::new(BTreeMap::new()) };
    /// So that fifty machines share one descriptor for their C library.
    static OPEN: RefCell<BTreeMap<OsString, Weak<File>>> = const { RefCell::new(BTreeMap::new()) };
}

/// What is at a path now. Sockets, pipes and devices of the host do not exist for guests.
pub(super) fn inspect(path: &Path) -> Option<Node> {
    match fs::symlink_metadata(path).ok()? {
        found if found.is_dir() => Some(Node::Directory),
        found if found.is_symlink() => fs::read_link(path).ok().map(Node::Link),
        found => found.is_file().then(|| Node::File {
            content: Content::Host { path: path.into(), len: found.len() },
            mode: found.mode(),
            modified_s: modified_s(&found),
        }),
    }
}

/// A list shows of each file only its kind. So an edit of the system file does not undo the work of a script beside it.
pub(super) fn for_a_list<T>(look: impl FnOnce() -> T) -> T {
    let before = IS_LISTING.replace(true);
    let found = look();
    IS_LISTING.set(before);
    found
}

/// The same as it was at the first look.
pub(super) fn look_up(path: &Path) -> Option<Node> {
    Question::note(
        || if IS_LISTING.get() { Question::Kind(path.into()) } else { Question::Entry(path.into()) },
    );
    let look = || inspect(path).inspect(|_| note_found(path));
    SEEN.with_borrow_mut(|seen| seen.entry(path.into()).or_insert_with(look).clone())
}

/// The same for what a machine has at another path. That is likely a copy, as in a checkout, and must not show the
/// umask of whoever has made it.
pub(super) fn look_up_copy(path: &Path) -> Option<Node> {
    let mut node = look_up(path)?;
    if let Node::File { mode, .. } = &mut node {
        *mode &= !0o022;
    }
    Some(node)
}

fn modified_s(file: &fs::Metadata) -> u64 {
    file.mtime().try_into().unwrap_or(0)
}

/// The canonical form of a path that a command names.
pub(crate) fn resolve(path: &Path) -> io::Result<PathBuf> {
    Question::note(|| Question::Resolved(path.into()));
    path.canonicalize()
}

pub(super) fn list(directory: &Path, on_machine: &Path) -> BTreeSet<OsString> {
    Question::note(|| Question::Names { on_host: directory.into(), on_machine: Some(on_machine.into()) });
    names(directory).inspect(|_| note_read(directory)).unwrap_or_default()
}

/// The names in a directory that no guest has asked for, as they were at the first look.
pub(super) fn glance(directory: &Path) -> Rc<BTreeSet<OsString>> {
    let read = || {
        Question::note(|| Question::Names { on_host: directory.into(), on_machine: None });
        Rc::new(names(directory).unwrap_or_default())
    };
    GLANCED.with_borrow_mut(|glanced| glanced.entry(directory.into()).or_insert_with(read).clone())
}

pub(super) fn open(path: &Path) -> Result<Blob> {
    note_read(path);
    Question::note(|| Question::Bytes(path.into()));
    let known = OPEN.with_borrow(|open| open.get(path.as_os_str())?.upgrade());
    let file =
        known.map_or_else(|| File::open(path).map(Arc::new), Ok).map_err(|error| match error.kind() {
            io::ErrorKind::PermissionDenied => Stop::Errno(libc::EACCES),
            kind => Stop::host("open a file")(io::Error::new(kind, format!("{}: {error}", path.display()))),
        })?;
    OPEN.with_borrow_mut(|open| open.insert(path.into(), Arc::downgrade(&file)));
    let metadata = file.metadata().map_err(Stop::host("inspect a file"))?;
    if let Some(Node::File { content, modified_s: seen_s, .. }) = look_up(path)
        && (content.len(), seen_s) != (metadata.len(), modified_s(&metadata))
    {
        return Err(Stop::Fault(Fault::HostFileChanged(path.into())));
    }
    Ok(Blob { file, offset: 0, len: metadata.len(), identity: Some(Identity::of(&metadata, 0)) })
}
