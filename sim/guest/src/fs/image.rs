//! Container images: OCI archives, and what `docker save` writes. The layers are merged in memory, once in a process,
//! and nothing is unpacked on the host.

use super::node::{Content, Node};
use super::questions::Question;
use crate::abi::page_ceil;
use crate::host::{Blob, Identity, memory_file};
use parking_lot::Mutex;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use tar::{Archive, EntryType};

const MOST_BYTES: u64 = 4 << 30;
const MOST_FILES: usize = 1_000_000;
const MOST_JSON_BYTES: u64 = 4 << 20;
/// How deep indexes may point to further indexes.
const MOST_INDEXES: usize = 4;

/// Why an archive cannot be a machine's root.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ImageError {
    /// It is missing, damaged, or no archive.
    #[error("{0}")]
    Unreadable(#[from] io::Error),
    /// It is a file of another kind.
    #[error("it is no uncompressed tar archive of an image; make one with `docker save` or `podman save`")]
    NoImage,
    /// A member that its manifest names is not there.
    #[error("the archive lacks {0:?}")]
    Lacks(String),
    /// Its index, manifest or configuration is malformed.
    #[error("{0:?} in the archive: {1}")]
    Malformed(String, serde_json::Error),
    /// It is built for other processors.
    #[error("it has no image for linux/amd64")]
    OtherPlatform,
    /// A layer is compressed with zstd.
    #[error("a layer is compressed with zstd; save the image with gzip layers")]
    Zstd,
    /// It is past the limits.
    #[error("it holds more than 4 GiB or a million files; unpack it, and use the directory")]
    TooLarge,
}

/// An OCI index or manifest.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Oci {
    manifests: Vec<Descriptor>,
    config: Option<Descriptor>,
    layers: Vec<Descriptor>,
}

#[derive(Deserialize)]
struct Descriptor {
    digest: String,
    platform: Option<Platform>,
}

/// Of a descriptor, or an image's whole configuration.
#[derive(Deserialize)]
struct Platform {
    architecture: String,
    config: Option<Defaults>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Defaults {
    env: Option<Vec<String>>,
}

/// The members of an archive that make up an image, as Docker lists them.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Manifest {
    config: String,
    layers: Vec<String>,
}

/// A name in an archive as an absolute path, which `..` cannot leave.
fn absolute(name: &Path) -> PathBuf {
    name.components().fold(PathBuf::from("/"), |mut path, part| {
        match part {
            Component::Normal(name) => path.push(name),
            Component::ParentDir => _ = path.pop(),
            _ => {}
        }
        path
    })
}

/// The outer archive: where each member begins, and its length.
struct Members(File, BTreeMap<PathBuf, (u64, u64)>);

impl Members {
    fn of(file: File) -> io::Result<Self> {
        let (mut members, mut links) = (BTreeMap::new(), Vec::new());
        for entry in Archive::new(&file).entries_with_seek()?.take(MOST_FILES) {
            let entry = entry?;
            let path = absolute(&entry.path()?);
            // Docker stores a repeated layer as a link.
            links.extend(
                entry.link_name()?.map(|target| (path.clone(), absolute(&path.with_file_name(&*target)))),
            );
            members.insert(path, (entry.raw_file_position(), entry.size()));
        }
        for (path, target) in links {
            members.extend(members.get(&target).map(|place| (path, *place)));
        }
        Ok(Members(file, members))
    }

    fn open(&self, name: &str) -> Result<impl BufRead, ImageError> {
        let (start, len) =
            self.1.get(&absolute(name.as_ref())).ok_or_else(|| ImageError::Lacks(name.into()))?;
        (&self.0).seek(SeekFrom::Start(*start))?;
        Ok(BufReader::with_capacity(1 << 16, (&self.0).take(*len)))
    }

    fn json<T: DeserializeOwned>(&self, name: &str) -> Result<T, ImageError> {
        let text = self.open(name)?.take(MOST_JSON_BYTES);
        serde_json::from_reader(text).map_err(|error| ImageError::Malformed(name.into(), error))
    }

    fn manifest(&self) -> Result<Manifest, ImageError> {
        if self.open("index.json").is_err() {
            self.open("manifest.json").map_err(|_| ImageError::NoImage)?;
            return self
                .json::<Vec<Manifest>>("manifest.json")?
                .into_iter()
                .next()
                .ok_or(ImageError::NoImage);
        }
        let member = |descriptor: &Descriptor| format!("blobs/{}", descriptor.digest.replace(':', "/"));
        let fits = |descriptor: &&Descriptor| {
            descriptor.platform.as_ref().is_none_or(|it| it.architecture == "amd64")
        };
        let mut document: Oci = self.json("index.json")?;
        for _ in 0..MOST_INDEXES {
            document =
                self.json(&member(document.manifests.iter().find(fits).ok_or(ImageError::OtherPlatform)?))?;
            if let Some(config) = &document.config {
                return Ok(Manifest {
                    config: member(config),
                    layers: document.layers.iter().map(member).collect(),
                });
            }
        }
        Err(ImageError::NoImage)
    }
}

pub(crate) struct Image {
    /// Each with the number of the layer that it comes from.
    nodes: BTreeMap<PathBuf, (usize, Node)>,
    /// The contents of all files, each at a page border so that it can be mapped.
    store: Arc<File>,
    stored_bytes: u64,
    /// `NAME=value`.
    pub(crate) environment: Vec<String>,
}

impl Image {
    pub(crate) fn open(path: &Path) -> Result<Arc<Image>, ImageError> {
        static OPENED: Mutex<BTreeMap<Identity, Arc<Image>>> = Mutex::new(BTreeMap::new());
        Question::note(|| Question::Bytes(path.into()));
        let (file, mut opened) = (File::open(path)?, OPENED.lock());
        let identity = Identity::of(&file.metadata()?, 0);
        if let Some(image) = opened.get(&identity) {
            return Ok(image.clone());
        }
        let image = Image::read(&Members::of(file).map_err(|_| ImageError::NoImage)?)?;
        Ok(opened.entry(identity).or_insert(Arc::new(image)).clone())
    }

    fn read(members: &Members) -> Result<Image, ImageError> {
        let manifest = members.manifest()?;
        let Platform { architecture, config } = members.json(&manifest.config)?;
        if architecture != "amd64" {
            return Err(ImageError::OtherPlatform);
        }
        let environment = config.and_then(|defaults| defaults.env).unwrap_or_default();
        let mut image =
            Image { nodes: BTreeMap::new(), store: Arc::new(memory_file()?), stored_bytes: 0, environment };
        for (layer, name) in manifest.layers.iter().enumerate() {
            let mut stored = members.open(name)?;
            let plain: Box<dyn Read> = match stored.fill_buf()? {
                [0x1f, 0x8b, ..] => Box::new(flate2::bufread::MultiGzDecoder::new(stored)),
                [0x28, 0xb5, 0x2f, 0xfd, ..] => return Err(ImageError::Zstd),
                _ => Box::new(stored),
            };
            Archive::new(plain.take(MOST_BYTES))
                .entries()?
                .try_for_each(|entry| image.apply(layer, entry?))?;
        }
        Ok(image)
    }

    fn apply(&mut self, layer: usize, mut entry: tar::Entry<'_, impl Read>) -> Result<(), ImageError> {
        if self.nodes.len() >= MOST_FILES || entry.size() > MOST_BYTES - self.stored_bytes {
            return Err(ImageError::TooLarge);
        }
        let (path, target) = (absolute(&entry.path()?), entry.link_name()?.unwrap_or_default().into_owned());
        let node = match (
            path.file_name().and_then(|name| name.to_str()?.strip_prefix(".wh.")),
            entry.header().entry_type(),
        ) {
            (Some(hidden), _) => {
                self.remove_older(
                    layer,
                    &path.with_file_name(if hidden == ".wh..opq" { "" } else { hidden }),
                );
                None
            }
            (None, EntryType::Directory) => Some(Node::Directory),
            (None, EntryType::Symlink) => Some(Node::Link(target)),
            (None, EntryType::Link) => self.get(&absolute(&target)),
            (None, EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse) => {
                let (mode, modified_s, len) = (entry.header().mode()?, entry.header().mtime()?, entry.size());
                Some(Node::File { content: Content::Blob(self.keep(&mut entry, len)?), mode, modified_s })
            }
            _ => None,
        };
        for parent in path.ancestors().skip(1) {
            self.nodes.entry(parent.into()).or_insert((layer, Node::Directory)).0 = layer;
        }
        if node.as_ref().is_some_and(|node| !matches!(node, Node::Directory)) {
            self.remove_older(layer, &path);
        }
        self.nodes.extend(node.map(|node| (path, (layer, node))));
        Ok(())
    }

    fn keep(&mut self, bytes: &mut impl Read, len: u64) -> io::Result<Blob> {
        let offset = (&*self.store).seek(SeekFrom::Start(self.stored_bytes))?;
        if io::copy(bytes, &mut &*self.store)? < len {
            return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "a layer is cut short"));
        }
        self.stored_bytes = page_ceil(offset + len);
        Ok(Blob {
            file: self.store.clone(),
            offset,
            len,
            identity: Some(Identity::of(&self.store.metadata()?, offset)),
        })
    }

    fn subtree<'a>(&'a self, top: &'a Path) -> impl Iterator<Item = (&'a PathBuf, &'a (usize, Node))> {
        self.nodes.range(top.to_owned()..).take_while(move |(path, _)| path.starts_with(top))
    }

    fn remove_older(&mut self, layer: usize, top: &Path) {
        let older = self.subtree(top).filter(|(_, (from, _))| *from < layer).map(|(path, _)| path.clone());
        for path in older.collect::<Vec<_>>() {
            self.nodes.remove(&path);
        }
    }

    pub(super) fn get(&self, path: &Path) -> Option<Node> {
        self.nodes.get(path).map(|(_, node)| node.clone())
    }

    pub(super) fn list(&self, directory: &Path) -> BTreeSet<OsString> {
        let children = self.subtree(directory).filter(|(path, _)| path.parent() == Some(directory));
        children.filter_map(|(path, _)| path.file_name().map(OsString::from)).collect()
    }
}
