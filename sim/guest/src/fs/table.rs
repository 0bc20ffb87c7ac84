//! The mount table of a machine.

use super::base::is_below;
use super::image::Image;
use crate::abi::Mount;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// What the read-only layer has within a mount.
pub(super) enum Below {
    /// The root's files, and what is given or shared at any path.
    Everything,
    /// The same, without what is shared from above its place.
    Root,
    /// Only what is given or shared within it.
    Nothing,
    /// The same, where no engine has made the directory.
    Given,
    /// That, and what an image has at a path.
    Image(Arc<Image>, PathBuf),
}

pub(crate) struct Row {
    pub(crate) place: PathBuf,
    pub(crate) mount: Mount,
    pub(super) below: Below,
    /// Where a shared volume has its place.
    pub(super) top: Option<PathBuf>,
    pub(super) has_several_users: bool,
}

/// Each row follows those that it is mounted on.
pub(crate) struct Table(pub(crate) Vec<Row>);

impl Table {
    pub(super) fn new() -> Self {
        let row = |(place, mount): (&str, Mount)| Row {
            place: place.into(),
            mount,
            below: Below::Everything,
            top: None,
            has_several_users: false,
        };
        Table(Mount::USUAL.map(row).into())
    }

    /// Canonical paths can be compared as bytes.
    pub(super) fn at(&self, path: &Path) -> Option<&Row> {
        self.0.iter().rfind(|row| row.place.as_os_str() == path.as_os_str())
    }

    pub(crate) fn mount_of(&self, path: &Path) -> Mount {
        self.0.iter().rfind(|row| is_below(path, &row.place)).map_or(self.0[0].mount, |row| row.mount)
    }

    pub(super) fn volumes(&self) -> &[Row] {
        &self.0[Mount::USUAL.len()..]
    }

    /// The innermost.
    pub(super) fn volume_of(&self, path: &Path) -> Option<&Row> {
        self.volumes().iter().rfind(|row| is_below(path, &row.place))
    }
}
