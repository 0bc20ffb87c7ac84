//! Archives of an image: those of OCI, and what `docker save` and `podman save` write.

use crate::flat::absolute;
use crate::layers::{MOST_FILES, MOST_HEADER_BYTES, Rationed};
use crate::{ImageError, Layers};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};
use std::path::PathBuf;

/// The processor whose images are taken.
pub const ARCHITECTURE: &str = "amd64";
const MOST_JSON_BYTES: u64 = 4 << 20;
/// How deep indexes may point to further indexes.
const MOST_INDEXES: usize = 4;

/// An OCI index or manifest.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Oci {
    manifests: Option<Vec<Descriptor>>,
    config: Option<Descriptor>,
    layers: Vec<Descriptor>,
}

#[derive(Deserialize)]
struct Descriptor {
    digest: String,
    platform: Option<Platform>,
}

#[derive(Deserialize)]
struct Platform {
    architecture: String,
}

/// The members of an archive that make up an image, as Docker lists them.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Manifest {
    config: String,
    layers: Vec<String>,
}

/// A tar archive that holds an image.
pub struct Archive {
    file: File,
    /// Where each begins, and its length.
    members: BTreeMap<PathBuf, (u64, u64)>,
}

impl<R: Seek> Seek for Rationed<'_, R> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.inner.seek(position)
    }
}

fn members_of(mut file: &File) -> io::Result<BTreeMap<PathBuf, (u64, u64)>> {
    let (mut members, mut links, allowed) = (BTreeMap::new(), Vec::new(), Cell::new(MOST_HEADER_BYTES));
    file.rewind()?;
    let mut archive = tar::Archive::new(Rationed { inner: file, allowed: &allowed });
    for member in archive.entries_with_seek()?.take(MOST_FILES) {
        let member = member?;
        let path = absolute(&member.path()?);
        // Docker stores a repeated layer as a link.
        links.extend(
            member.link_name()?.map(|target| (path.clone(), absolute(&path.with_file_name(&*target)))),
        );
        members.insert(path, (member.raw_file_position(), member.size()));
        allowed.set(MOST_HEADER_BYTES);
    }
    for (path, target) in links {
        members.extend(members.get(&target).map(|place| (path, *place)));
    }
    Ok(members)
}

impl Archive {
    /// Reads the list of its members.
    ///
    /// # Errors
    /// If it is no tar archive.
    pub fn open(file: File) -> Result<Self, ImageError> {
        Ok(Archive { members: members_of(&file).map_err(|_| ImageError::NoImage)?, file })
    }

    /// Gives `layers` the configuration and the layers of its image.
    ///
    /// # Errors
    /// [`ImageError`].
    pub fn merge(&self, layers: &mut Layers) -> Result<(), ImageError> {
        let manifest = self.manifest()?;
        layers.configure(&manifest.config, self.document(&manifest.config)?)?;
        manifest.layers.iter().try_for_each(|name| layers.add(self.member(name)?))
    }

    fn member(&self, name: &str) -> Result<impl BufRead, ImageError> {
        let (start, len) =
            self.members.get(&absolute(name.as_ref())).ok_or_else(|| ImageError::Lacks(name.into()))?;
        (&self.file).seek(SeekFrom::Start(*start))?;
        Ok(BufReader::with_capacity(1 << 16, (&self.file).take(*len)))
    }

    fn document(&self, name: &str) -> Result<Vec<u8>, ImageError> {
        let mut bytes = Vec::new();
        self.member(name)?.take(MOST_JSON_BYTES).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    fn json<T: DeserializeOwned>(&self, name: &str) -> Result<T, ImageError> {
        serde_json::from_slice(&self.document(name)?)
            .map_err(|error| ImageError::Malformed(name.into(), error))
    }

    fn manifest(&self) -> Result<Manifest, ImageError> {
        let mut document =
            if self.member("index.json").is_ok() { self.json("index.json")? } else { Oci::default() };
        // Some versions of Docker leave an image without a tag out of the index.
        if document.manifests.as_ref().is_none_or(Vec::is_empty) {
            self.member("manifest.json").map_err(|_| ImageError::NoImage)?;
            return self
                .json::<Vec<Manifest>>("manifest.json")?
                .into_iter()
                .next()
                .ok_or(ImageError::NoImage);
        }
        let member = |descriptor: &Descriptor| format!("blobs/{}", descriptor.digest.replace(':', "/"));
        let fits = |it: &&Descriptor| it.platform.as_ref().is_none_or(|it| it.architecture == ARCHITECTURE);
        for _ in 0..MOST_INDEXES {
            let chosen = document.manifests.iter().flatten().find(fits).ok_or(ImageError::OtherPlatform)?;
            document = self.json(&member(chosen))?;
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
