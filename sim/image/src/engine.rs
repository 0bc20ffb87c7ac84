//! The images that Docker or Podman has. They are asked through their commands, which know where their stores are.

use crate::{Cause, Digest, Image, Reference, progress};
use seedstorm_rootfs::{ARCHITECTURE, Archive, Cache};
use serde::Deserialize;
use std::io::{self, Read, Seek};
use std::process::{Command, Stdio};

const ENGINES: [&str; 2] = ["docker", "podman"];

/// What `image inspect` prints.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Inspected {
    id: String,
    repo_digests: Option<Vec<String>>,
    architecture: String,
    size: Option<u64>,
}

/// An image in the store of an engine.
pub(crate) struct Stored {
    engine: &'static str,
    id: Digest,
    /// That of its registry if it has come from there, so that another host can pull it. Else its id.
    pub(crate) digest: Digest,
    bytes: u64,
}

fn image_command(engine: &str, verb: &str, name: &str) -> Command {
    let mut command = Command::new(engine);
    command.args(["image", verb, name]).stdin(Stdio::null());
    command
}

/// `None` also if the engine is not installed, does not run, or has the image for another processor.
fn inspect(engine: &'static str, name: &str, reference: &Reference) -> Option<Stored> {
    let output = image_command(engine, "inspect", name).output().ok().filter(|it| it.status.success())?;
    let found = serde_json::from_slice::<Vec<Inspected>>(&output.stdout).ok()?.into_iter().next();
    let found = found.filter(|it| it.architecture == ARCHITECTURE)?;
    // Podman leaves the algorithm out.
    let id: Digest = format!("sha256:{}", found.id.trim_start_matches("sha256:")).parse().ok()?;
    let known = found.repo_digests.iter().flatten().filter_map(|text| text.parse::<Reference>().ok());
    let own =
        known.filter(|it| (it.registry(), it.repository()) == (reference.registry(), reference.repository()));
    let digest = reference.digest().cloned().or_else(|| own.filter_map(|it| it.digest().cloned()).min());
    Some(Stored { engine, digest: digest.unwrap_or_else(|| id.clone()), id, bytes: found.size.unwrap_or(0) })
}

/// A digest may be that of a registry, or the id of an image that was built here.
pub(crate) fn look_up(reference: &Reference) -> Option<Stored> {
    let names = match reference.digest() {
        Some(digest) => vec![reference.pinned(digest).to_string(), digest.to_string()],
        None => vec![reference.to_string()],
    };
    ENGINES.into_iter().find_map(|engine| names.iter().find_map(|name| inspect(engine, name, reference)))
}

impl Stored {
    /// From the cache, where it is put first if need be.
    pub(crate) fn image(&self, cache: &Cache, reference: &Reference) -> Result<Image, Cause> {
        let root = cache.get_or_merge(self.digest.hex(), |layers| -> Result<(), Cause> {
            Ok(self.save(cache, reference)?.merge(layers)?)
        })?;
        Image::cached(cache, &self.digest, root)
    }

    /// By its id, since the tag may move meanwhile. The files have no names, so nothing is left of them.
    fn save(&self, cache: &Cache, reference: &Reference) -> Result<Archive, Cause> {
        let scratch = || tempfile::tempfile_in(cache.directory()).map_err(Cause::Cache);
        let (mut archive, mut complaints) = (scratch()?, scratch()?);
        let bar = progress::announce(&format!("reading {reference} from {}", self.engine), self.bytes);
        let mut command = image_command(self.engine, "save", &self.id.to_string());
        let mut child = command.stdout(Stdio::piped()).stderr(complaints.try_clone()?).spawn()?;
        let copied = child.stdout.take().map(|pipe| io::copy(&mut bar.wrap_read(pipe), &mut archive));
        let status = child.wait()?;
        copied.transpose().map_err(Cause::Cache)?;
        if !status.success() {
            let mut text = Vec::new();
            complaints.rewind()?;
            complaints.take(500).read_to_end(&mut text)?;
            let text = String::from_utf8_lossy(&text).trim().replace(char::is_control, " ");
            return Err(Cause::Engine(self.engine, if text.is_empty() { status.to_string() } else { text }));
        }
        Ok(Archive::open(archive)?)
    }
}
