//! What lies in the read-only layer.

use super::on_host;
use super::tree::Found;
use crate::abi::{PAGE, Result, SECOND_NS, Status};
use crate::host::Blob;
use crate::inspect::OUTPUT_DIRECTORY;
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[derive(Clone)]
pub(crate) enum Node {
    Directory,
    File {
        content: Content,
        mode: u32,
        modified_s: u64,
    },
    Link(PathBuf),
    Device(Device),
    /// A link in `/proc/PID/fd` to something without a path.
    Descriptor {
        pid: i32,
        fd: i32,
        text: PathBuf,
    },
}

#[derive(Clone)]
pub(crate) enum Content {
    Host { path: PathBuf, len: u64 },
    Blob(Blob),
    Bytes(Arc<[u8]>),
}

/// By their minor numbers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Device {
    Null = 3,
    Zero = 5,
    Full = 7,
    Random = 8,
    Urandom = 9,
    /// See [`crate::inspect::RECORDS`].
    Records = 11,
}

/// The files whose contents depend on the machine and on who asks: `/proc`, `/sys`, `/dev` and a few in `/etc`.
pub(crate) trait Generated {
    fn generate(&self, path: &Path) -> Option<Node>;
    fn names_in(&self, directory: &Path) -> Vec<OsString>;
    /// Of a directory whose links programs count.
    fn links(&self, directory: &Path) -> Option<u32>;
    /// Whoever asks has come to this place on the way along a path.
    fn pass(&self, place: &Found) -> Result<()>;
}

impl Content {
    pub(crate) fn len(&self) -> u64 {
        match self {
            Content::Host { len, .. } | Content::Blob(Blob { len, .. }) => *len,
            Content::Bytes(bytes) => bytes.len() as u64,
        }
    }

    /// The same bytes, which stay readable whatever happens to their path.
    pub(crate) fn opened(&self) -> Result<Content> {
        if let Content::Host { .. } = self { self.blob().map(Content::Blob) } else { Ok(self.clone()) }
    }

    pub(crate) fn blob(&self) -> Result<Blob> {
        match self {
            Content::Host { path, .. } => on_host::open(path),
            Content::Blob(blob) => Ok(blob.clone()),
            Content::Bytes(bytes) => Blob::of(bytes),
        }
    }

    pub(crate) fn read(&self, offset: u64, len: u64) -> Result<Vec<u8>> {
        let Content::Bytes(bytes) = self else { return self.blob()?.read(offset, len) };
        let rest = bytes.get(offset as usize..).unwrap_or_default();
        Ok(rest[..rest.len().min(len as usize)].to_vec())
    }
}

impl Node {
    pub(crate) fn text(text: impl AsRef<[u8]>) -> Self {
        Node::File { content: Content::Bytes(text.as_ref().into()), mode: 0o644, modified_s: 0 }
    }

    /// Shows nothing that differs between two hosts with the same files.
    pub(crate) fn status(&self, path: &Path, owner: [u32; 2], file_system: [u32; 2]) -> Status {
        let (mode, size, modified_s) = match self {
            Node::Directory if path.ends_with("tmp") || path == Path::new(OUTPUT_DIRECTORY) => {
                (libc::S_IFDIR | 0o1777, PAGE, 0)
            }
            Node::Directory => (libc::S_IFDIR | 0o755, PAGE, 0),
            Node::File { content, mode, modified_s } => {
                (libc::S_IFREG | mode & 0o777, content.len(), *modified_s)
            }
            Node::Link(text) | Node::Descriptor { text, .. } => {
                (libc::S_IFLNK | 0o777, text.as_os_str().len() as u64, 0)
            }
            Node::Device(_) => (libc::S_IFCHR | 0o666, 0, 0),
        };
        Status {
            file_system,
            // Above the disk's numbers, and within the 53 bits that JavaScript can tell apart.
            ino: xxhash_rust::xxh3::xxh3_64(path.as_os_str().as_bytes()) >> 12 | 1 << 52,
            mode,
            links: 1,
            owner,
            device: if let Node::Device(device) = self { [1, *device as u32] } else { [0, 0] },
            size,
            blocks: size.div_ceil(512),
            times_ns: [modified_s.saturating_mul(SECOND_NS); 4],
        }
    }
}
