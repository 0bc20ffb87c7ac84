//! What the flags of `seedstorm init` say about a Compose project.

use std::collections::BTreeMap;
use std::path::PathBuf;

/// How a Compose project is read. By default it sees no variable of this process, and pulls nothing.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct Options {
    /// Each overrides those before it. If there are none, they are looked for as Compose does.
    pub files: Vec<PathBuf>,
    /// The profiles whose services run too.
    pub profiles: Vec<String>,
    /// What is read in the place of `.env`.
    pub env_files: Vec<PathBuf>,
    /// It begins the names of the images that Compose builds.
    pub project_name: Option<String>,
    /// The variables of the shell.
    pub shell: BTreeMap<String, String>,
    /// What is done about images.
    pub images: Images,
}

/// An image says which ports it has and how its health is checked, and may hold an OpenAPI document.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Images {
    /// The draft names them, and none is looked at.
    #[default]
    Unseen,
    /// Those that this host has are looked at.
    Local,
    /// The others are pulled, unless they are well known.
    Pulled,
    /// The draft runs this host's programs in their place.
    Replaced,
}

impl Options {
    /// With the variables of this process.
    pub fn of_this_process() -> Self {
        let all = std::env::vars_os();
        let shell = all.filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        Options { shell: shell.collect(), ..Options::default() }
    }
}
