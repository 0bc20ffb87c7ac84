//! Pulling, as the OCI distribution specification has it. Nothing is read before it has the digest that names it.
//!
//! It is built on `reqwest`, `http-auth` and `docker_credential`, and not on `oci-client`. That makes its own HTTP client,
//! whose resolver starts threads, and it turns on the feature `log` of `tracing` for every simulation that is built with it.
//!
//! | module | what it holds |
//! |---|---|
//! | `session` | requests to one repository, and tokens for them |
//! | `transport` | HTTP, and where it may be plain |
//! | `credentials` | what `docker login` and `podman login` have stored |

mod credentials;
mod session;
mod transport;

use crate::digest::Hasher;
use crate::{Cause, Digest, Reference, progress};
use indicatif::ProgressBar;
use reqwest::Method;
use seedstorm_rootfs::{ARCHITECTURE, Cache, ImageError, Layers, MOST_BYTES, MOST_LAYERS, RootFs};
use serde::Deserialize;
use session::Session;
use std::io::{BufReader, Seek, Write};

/// How deep indexes may point to further indexes.
const MOST_INDEXES: usize = 4;

/// An index, or the manifest of an image.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Manifest {
    manifests: Vec<Descriptor>,
    config: Option<Descriptor>,
    layers: Vec<Descriptor>,
}

#[derive(Deserialize)]
struct Descriptor {
    digest: Digest,
    size: u64,
    platform: Option<Platform>,
}

#[derive(Deserialize)]
struct Platform {
    architecture: String,
    os: String,
    #[serde(default)]
    variant: String,
}

/// The registry of one image.
pub(crate) struct Registry<'a> {
    reference: &'a Reference,
    session: Session<'a>,
}

/// Of several for this processor, the one that asks least of it.
fn choose(index: &Manifest) -> Option<&Descriptor> {
    let fits = |it: &Platform| it.architecture == ARCHITECTURE && it.os == "linux";
    let fitting = index.manifests.iter().filter(|it| it.platform.as_ref().is_none_or(fits));
    fitting.min_by_key(|it| (it.platform.is_none(), it.platform.as_ref().map(|platform| &platform.variant)))
}

impl<'a> Registry<'a> {
    pub(crate) fn new(reference: &'a Reference) -> Result<Self, Cause> {
        Ok(Registry { reference, session: Session::new(reference)? })
    }

    /// What the tag stands for. Docker Hub does not count this question as a pull.
    pub(crate) fn current_digest(&mut self) -> Result<Digest, Cause> {
        let version = self.reference.version();
        let answer = self.session.request(&Method::HEAD, &format!("manifests/{version}"))?;
        let told =
            answer.headers().get("docker-content-digest").and_then(|it| it.to_str().ok()?.parse().ok());
        told.map_or_else(|| Ok(self.manifest(&version, None)?.0), Ok)
    }

    /// Into the cache, unless it is there.
    pub(crate) fn pull(&mut self, cache: &Cache) -> Result<(Digest, RootFs), Cause> {
        let reference = self.reference;
        let (digest, top) = self.manifest(&reference.version(), reference.digest())?;
        let root = cache.get_or_merge(digest.hex(), |layers| self.merge(top, cache, layers))?;
        Ok((digest, root))
    }

    fn manifest(&mut self, version: &str, expected: Option<&Digest>) -> Result<(Digest, Manifest), Cause> {
        let bytes = self.document(&format!("manifests/{version}"), expected)?;
        let manifest = serde_json::from_slice(&bytes);
        Ok((Digest::of(&bytes), manifest.map_err(|_| Cause::Protocol("has sent a malformed manifest"))?))
    }

    fn document(&mut self, path: &str, expected: Option<&Digest>) -> Result<Vec<u8>, Cause> {
        let answer = self.session.request(&Method::GET, path)?;
        let bytes = self.session.transport.document(answer)?;
        match expected.filter(|expected| **expected != Digest::of(&bytes)) {
            Some(expected) => Err(Cause::Corrupt(expected.clone())),
            None => Ok(bytes),
        }
    }

    fn merge(&mut self, mut manifest: Manifest, cache: &Cache, layers: &mut Layers) -> Result<(), Cause> {
        for _ in 0..MOST_INDEXES {
            if !manifest.manifests.is_empty() {
                let chosen = choose(&manifest).ok_or(ImageError::OtherPlatform)?.digest.clone();
                manifest = self.manifest(&chosen.to_string(), Some(&chosen))?.1;
            }
        }
        let config = &manifest.config.as_ref().ok_or(Cause::Protocol("has no image under this name"))?.digest;
        let bytes = manifest.layers.iter().fold(0, |sum: u64, layer| sum.saturating_add(layer.size));
        if bytes > MOST_BYTES || manifest.layers.len() > MOST_LAYERS {
            return Err(ImageError::TooLarge.into());
        }
        layers.configure("its configuration", self.document(&format!("blobs/{config}"), Some(config))?)?;
        let bar = progress::announce(&format!("pulling {}", self.reference), bytes);
        for layer in &manifest.layers {
            // It has no name, so nothing is left of it however this process ends.
            let mut file = tempfile::tempfile_in(cache.directory()).map_err(Cause::Cache)?;
            self.download(layer, &mut file, &bar)?;
            file.rewind()?;
            layers.add(BufReader::with_capacity(1 << 16, file))?;
        }
        Ok(())
    }

    fn download(&mut self, blob: &Descriptor, file: &mut impl Write, bar: &ProgressBar) -> Result<(), Cause> {
        let corrupt = || Cause::Corrupt(blob.digest.clone());
        let answer = self.session.request(&Method::GET, &format!("blobs/{}", blob.digest))?;
        let (mut hasher, mut left) = (Hasher::new(), blob.size);
        self.session.transport.receive(answer, |piece| {
            left = left.checked_sub(piece.len() as u64).ok_or_else(corrupt)?;
            hasher.update(piece);
            bar.inc(piece.len() as u64);
            file.write_all(piece).map_err(Cause::Cache)
        })?;
        if left == 0 && hasher.finish() == blob.digest { Ok(()) } else { Err(corrupt()) }
    }
}
