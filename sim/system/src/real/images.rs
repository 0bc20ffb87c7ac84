//! Images as the roots of real machines: directories in the cache.

use super::error::RealError;
use super::host::Layout;
use crate::container::program_in;
use crate::system::{Machine, Process, System};
use seedstorm_console::eprintln;
use seedstorm_image::{Cause, Image};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

/// Entry scripts become another user with these.
const USER_CHANGERS: [&str; 3] = ["gosu", "su-exec", "setpriv"];

/// By the `image` of a process, unless that is a directory.
pub(super) struct Unpacked(BTreeMap<PathBuf, (Arc<Image>, PathBuf)>);

fn changes_its_user(Machine { process, .. }: &Machine) -> bool {
    let as_root = process.container.as_ref().filter(|it| it.has_entry_script && process.owner()[0] == 0);
    let script = as_root.map(|it| program_in(&it.image, &process.words[0])).unwrap_or_default();
    USER_CHANGERS.iter().any(|name| String::from_utf8_lossy(&script).contains(name))
}

impl Unpacked {
    pub(super) fn of(system: &System) -> Result<Self, RealError> {
        let machines = || system.machines.iter().chain(&system.jobs);
        for name in BTreeSet::from_iter(machines().filter(|it| changes_its_user(it)).map(|it| &it.group)) {
            eprintln!(
                "note: the entry script of {name} may change its user, and a real machine has only one. If it fails, \
                 give the machine that user as its `user`"
            );
        }
        let (clients, mut all) = (system.loads.iter().flat_map(|load| &load.client), BTreeMap::new());
        for process in machines().map(|machine| &machine.process).chain(clients) {
            let Some(path) = process.image.as_ref().filter(|it| !it.is_dir() && !all.contains_key(*it))
            else {
                continue;
            };
            let unpack = || -> Result<_, Cause> {
                let image = match &process.container {
                    Some(container) => container.image.clone(),
                    None => Arc::new(Image::of_archive(path)?),
                };
                Ok((image.clone(), image.unpacked()?))
            };
            let unpacked =
                unpack().map_err(|it| RealError::Image { path: path.clone(), cause: it.to_string() })?;
            all.insert(path.clone(), unpacked);
        }
        Ok(Unpacked(all))
    }

    fn get(&self, process: &Process) -> Option<&(Arc<Image>, PathBuf)> {
        self.0.get(process.image.as_ref()?)
    }

    pub(super) fn image(&self, process: &Process) -> Option<Arc<Image>> {
        self.get(process).map(|(image, _)| image.clone())
    }

    /// The variables that the image of a process sets.
    pub(super) fn environment(&self, process: &Process) -> impl Iterator<Item = (&String, &String)> {
        self.get(process).into_iter().flat_map(|(image, _)| &image.config().environment)
    }

    /// With the directory in place of the image, and paths where the links of the image lead.
    pub(super) fn beneath(&self, process: &Process, layout: Layout) -> Layout {
        let Some((image, directory)) = self.get(process) else { return layout };
        let place = |path: PathBuf| match path.parent().zip(path.file_name()) {
            Some((parent, name)) => image.resolve(parent).join(name),
            None => path,
        };
        let volumes = process.container.iter().flat_map(|_| &image.config().volumes);
        Layout {
            image: Some(directory.clone()),
            shows_state: true,
            directory: image.resolve(&layout.directory),
            volumes: volumes.map(|path| image.resolve(path)).collect(),
            files: layout.files.into_iter().map(|(path, text)| (place(path), text)).collect(),
            copies: layout.copies.into_iter().map(|(path, source)| (place(path), source)).collect(),
            ..layout
        }
    }
}
