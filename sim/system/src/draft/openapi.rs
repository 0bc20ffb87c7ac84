//! Finds the OpenAPI document of a service, in its project or in its image.

use seedstorm_image::Image;
use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

const NAMES: [&str; 6] =
    ["openapi.yaml", "openapi.yml", "openapi.json", "swagger.yaml", "swagger.yml", "swagger.json"];
const DIRECTORIES: [&str; 7] = ["", "api", "doc", "docs", "openapi", "spec", "static"];
/// Beside the draft. A workload reads only files of the host.
const COPIES: &str = "seedstorm.openapi";

/// A document that was taken out of an image.
#[derive(Clone)]
pub(super) struct Copied {
    /// Relative to the draft.
    pub(super) path: PathBuf,
    /// It, and the files beside and below it that it refers to.
    pub(super) files: BTreeMap<PathBuf, String>,
}

fn usual_places(top: &Path) -> impl Iterator<Item = PathBuf> {
    DIRECTORIES.iter().flat_map(move |directory| NAMES.map(|name| top.join(directory).join(name)))
}

pub(super) fn below(top: &Path) -> Option<PathBuf> {
    usual_places(top).find(|path| path.is_file())
}

pub(super) fn in_image(image: &Image) -> Option<Copied> {
    let tops = [&*image.config().directory, Path::new("/app"), Path::new("/")];
    let found = tops.into_iter().flat_map(usual_places).find(|path| image.has(path))?;
    let mut files = BTreeMap::new();
    let mut copy = |name: &str| {
        let is_below = Path::new(name).components().all(|it| matches!(it, Component::Normal(_)));
        let is_allowed = is_below && [".yaml", ".yml", ".json"].iter().any(|end| name.ends_with(end));
        let bytes = is_allowed.then(|| image.read(found.with_file_name(name))).flatten()?;
        let text = String::from_utf8_lossy(&bytes).into_owned();
        files.insert(Path::new(COPIES).join(name), text.clone());
        Some(text)
    };
    let name = found.file_name()?.to_str()?;
    let text = copy(name)?;
    // This only follows the references. A mistake is reported when the copy is read.
    let _ = seedstorm_load::import::from_openapi(&text, &mut |name| copy(name).ok_or_else(String::new));
    Some(Copied { path: Path::new(COPIES).join(name), files })
}

impl Copied {
    /// A directory that has the files as the draft's will.
    pub(super) fn staged(&self) -> std::io::Result<tempfile::TempDir> {
        let directory = tempfile::tempdir()?;
        super::write_below(directory.path(), &self.files)?;
        Ok(directory)
    }
}
