//! Where an image is looked for: in Docker and Podman, then in its registry. The cache keeps each by its digest, and in
//! `HASH.tag` the digest that a registry last gave for a tag.

use crate::registry::Registry;
use crate::{Cause, Digest, FetchError, Image, Reference, engine};
use seedstorm_console::eprintln;
use seedstorm_rootfs::Cache;
use std::io::Write;
use std::path::PathBuf;
use std::{env, fs};

/// When a registry is asked.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Policy {
    /// Also whether a tag in the cache has moved.
    Newer,
    Missing,
    Never,
}

impl Policy {
    fn chosen() -> Result<Self, Cause> {
        match env::var_os("SEEDSTORM_PULL").unwrap_or_default().to_str() {
            Some("" | "newer") => Ok(Policy::Newer),
            Some("missing") => Ok(Policy::Missing),
            Some("never") => Ok(Policy::Never),
            _ => Err(Cause::Policy),
        }
    }
}

/// The image that a name stands for now: that of Docker or Podman, or else that of its registry. If the registry does
/// not answer, it is the one that was last pulled. Progress goes to standard error.
///
/// # Errors
/// If it is nowhere. The cache is then as it was.
pub fn fetch(reference: &Reference) -> Result<Image, FetchError> {
    let fetched = Policy::chosen().and_then(|policy| get(reference, policy));
    fetched.map_err(|cause| FetchError { reference: Box::new(reference.clone()), cause })
}

/// The image that a name stood for when it had this [digest](Image::digest).
///
/// # Errors
/// As [`fetch`].
pub fn fetch_pinned(reference: &Reference, digest: &Digest) -> Result<Image, FetchError> {
    fetch(&reference.pinned(digest))
}

/// As [`fetch`], but no registry is asked.
pub fn find(reference: &Reference) -> Option<Image> {
    get(reference, Policy::Never).ok()
}

/// Whether Docker, Podman or the cache has it. Nothing is pulled or copied.
pub fn is_at_hand(reference: &Reference) -> bool {
    let is_cached =
        |cache: Cache| known_digest(&cache, reference).is_some_and(|it| cache.path(it.hex()).exists());
    Cache::open().is_ok_and(is_cached) || engine::look_up(reference).is_some()
}

fn tag_file(cache: &Cache, reference: &Reference) -> PathBuf {
    let name = format!("{}/{}:{}", reference.registry(), reference.repository(), reference.version());
    cache.directory().join(format!("{}.tag", Digest::of(name.as_bytes()).hex()))
}

fn known_digest(cache: &Cache, reference: &Reference) -> Option<Digest> {
    reference.digest().cloned().or_else(|| fs::read_to_string(tag_file(cache, reference)).ok()?.parse().ok())
}

fn cached(cache: &Cache, reference: &Reference) -> Option<Image> {
    let digest = known_digest(cache, reference)?;
    Image::cached(cache, &digest, cache.get(digest.hex())?).ok()
}

fn get(reference: &Reference, policy: Policy) -> Result<Image, Cause> {
    let cache = Cache::open().map_err(Cause::Cache)?;
    if let Some(image) = reference.digest().and_then(|_| cached(&cache, reference)) {
        return Ok(image);
    } else if let Some(stored) = engine::look_up(reference) {
        return stored.image(&cache, reference);
    }
    match (cached(&cache, reference), policy) {
        (Some(image), Policy::Missing | Policy::Never) => Ok(image),
        (None, Policy::Never) => Err(Cause::NotPulled),
        // A thread of one runtime must not wait for another.
        (known, _) if tokio::runtime::Handle::try_current().is_ok() => std::thread::scope(|scope| {
            let pulling = scope.spawn(|| pull(&cache, reference, known));
            pulling.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        }),
        (known, _) => pull(&cache, reference, known),
    }
}

/// Unless the tag still stands for the `known` image. One that has moved is never answered with the old image.
fn pull(cache: &Cache, reference: &Reference, known: Option<Image>) -> Result<Image, Cause> {
    let mut registry = Registry::new(reference)?;
    if let Some(known) = known {
        match registry.current_digest() {
            Ok(digest) if known.digest() == Some(&digest) => return Ok(known),
            Ok(_) => {}
            Err(cause) => {
                eprintln!("note: {reference} is taken from the cache, since {cause}");
                return Ok(known);
            }
        }
    }
    let (digest, root) = registry.pull(cache)?;
    if reference.digest().is_none() {
        let mut file = tempfile::NamedTempFile::new_in(cache.directory()).map_err(Cause::Cache)?;
        write!(file, "{digest}").map_err(Cause::Cache)?;
        file.persist(tag_file(cache, reference)).map_err(|failed| Cause::Cache(failed.error))?;
    }
    Image::cached(cache, &digest, root)
}
