//! The user's own files that a replay needs. A run depends on as much of each as its programs have seen, and no more than
//! that is given away: the content of a file that was read, the size of one that was looked up, and the name of one that
//! was listed.

use super::secrets::Secrets;
use seedstorm::campaign::MIB;
use seedstorm::campaign::record::{Inputs, Surroundings};
use seedstorm_system::SystemScenario;
use seedstorm_system::redaction::{Author, Redaction, is_known_for_credentials};
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// Keeps a directory from being empty, which a program would not find in a list.
const FILLER: &str = ".not-exported";

/// How much of a file a run depends on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Need {
    Name,
    Size,
    Content,
}

pub(super) struct Files {
    /// The directory of the host that has them all.
    top: PathBuf,
    /// The system's directory and its file. These and all other paths begin at `top`.
    system: [PathBuf; 2],
    needs: BTreeMap<PathBuf, Need>,
    /// What the receiver has to provide: those that do not fit, and links into the home directory.
    pub(super) left_out: Vec<PathBuf>,
}

fn home() -> Option<PathBuf> {
    PathBuf::from(env::var_os("HOME")?).canonicalize().ok().filter(|home| home.parent().is_some())
}

/// `text` with names in place of the user's directories.
pub(super) fn without_own_paths(text: String, out: &Path, system: &SystemScenario) -> String {
    let out = out.canonicalize().ok().map(|out| (out, "."));
    let own = [out, Some((system.directory().to_owned(), "${dir}")), home().map(|home| (home, "~"))];
    // `/app` or `/root` tells nothing of the user, and may as well be a path of an image or of a URL.
    let own = own.into_iter().flatten().filter(|(path, _)| path.iter().count() > 2);
    own.fold(text, |text, (path, name)| text.replace(&*path.to_string_lossy(), name))
}

/// Whether it belongs to the project of the system file, and not to an installed program or to the rest of a home.
fn is_own(path: &Path, directory: &Path, here: &Surroundings) -> bool {
    let around = here.places.iter().filter(|(_, top)| path.starts_with(top));
    let nearest = around.max_by_key(|(_, top)| top.iter().count());
    let is_project = |top: &Path| top == directory || !home().is_some_and(|home| home.starts_with(top));
    let is_above = directory.starts_with(path) && directory != path;
    !is_above && nearest.is_some_and(|(name, top)| name.starts_with("${dir}") && is_project(top))
}

impl Files {
    /// The smallest ones come first, up to `limit` bytes in all.
    pub(super) fn of(system: &SystemScenario, inputs: &Inputs, here: &Surroundings, limit: u64) -> Self {
        let directory = system.directory();
        let own = |path: &&PathBuf| is_own(path, directory, here);
        let entries = inputs.read.iter().filter(own).filter_map(|path| fs::read_dir(path).ok()).flatten();
        let listed = entries.flatten().map(|entry| entry.path()).filter(|it| !here.unlisted.contains(it));
        let mut all = BTreeMap::from_iter(listed.map(|path| (path, Need::Name)));
        all.extend(
            inputs.seen.iter().chain(system.given_paths()).filter(own).map(|it| (it.clone(), Need::Size)),
        );
        all.extend(inputs.read.iter().filter(own).map(|path| (path.clone(), Need::Content)));
        let real = |file: &PathBuf| file.canonicalize().unwrap_or_else(|_| file.clone());
        let system_files = Vec::from_iter(system.system_files().map(real));
        all.extend(system_files.iter().map(|file| (file.clone(), Need::Content)));

        let top = directory.ancestors().find(|top| all.keys().all(|path| path.starts_with(top)));
        let top = top.unwrap_or(directory).to_owned();
        let below = |path: &Path| path.strip_prefix(&top).unwrap_or(path).to_owned();
        let size = |(path, need): &(PathBuf, Need)| match path.symlink_metadata() {
            Ok(found) if found.is_file() && *need > Need::Name && !system_files.contains(path) => found.len(),
            _ => 0,
        };
        let mut all = Vec::from_iter(all);
        all.sort_by_cached_key(size);
        let (mut needs, mut left_out, mut bytes) = (BTreeMap::new(), Vec::new(), 0);
        for file in &all {
            bytes = size(file).saturating_add(bytes);
            let leads_home =
                fs::read_link(&file.0).is_ok_and(|to| home().is_some_and(|home| to.starts_with(home)));
            if bytes > limit || leads_home {
                left_out.push(below(&file.0));
            } else {
                needs.insert(below(&file.0), file.1);
            }
        }
        let system = [below(directory), system_files.last().map(|file| below(file)).unwrap_or_default()];
        Files { top, system, needs, left_out }
    }

    pub(super) fn system_directory(&self) -> &Path {
        &self.system[0]
    }

    pub(super) fn system_file(&self) -> &Path {
        &self.system[1]
    }

    /// How many files are copied with their content.
    pub(super) fn count(&self) -> usize {
        self.needs
            .iter()
            .filter(|(path, need)| **need == Need::Content && self.top.join(path).is_file())
            .count()
    }

    /// Shows it each of the user's files that the run has read, also by a link and whether or not it is copied.
    pub(super) fn teach(
        &self,
        redaction: &mut Redaction,
        inputs: &Inputs,
        system: &SystemScenario,
    ) -> io::Result<()> {
        let read = BTreeSet::from_iter(&inputs.read);
        // The secrets of a system file are known, and its requests have keys that are none.
        let known = Vec::from_iter(system.system_files().flat_map(|file| file.canonicalize()));
        for path in BTreeSet::from_iter(inputs.read.iter().chain(&inputs.seen)) {
            let is_own =
                |below: &&Path| self.needs.contains_key(*below) || self.left_out.iter().any(|it| it == below);
            let own = path.strip_prefix(&self.top).ok().filter(is_own);
            if let Some(name) = own.or(is_known_for_credentials(path).then_some(path))
                && let Ok(real) = path.canonicalize()
                && real.is_file()
                && (read.contains(path) || read.contains(&real))
                && !known.contains(&real)
            {
                // What is too large for an export is no file of settings.
                let is_copied = self.needs.contains_key(name);
                if is_copied || real.metadata()?.len() <= MIB {
                    redaction.learn(Author::User, name, &fs::read(real)?);
                }
            }
        }
        Ok(())
    }

    pub(super) fn copy_to(&self, files: &Path, secrets: &mut Secrets) -> io::Result<()> {
        fs::create_dir_all(files.join(self.system_directory()))?;
        let mut links = Vec::new();
        for (path, need) in &self.needs {
            let (from, to) = (self.top.join(path), files.join(path));
            let Ok(found) = from.symlink_metadata() else { continue };
            fs::create_dir_all(if found.is_dir() { &to } else { to.parent().unwrap_or(files) })?;
            if found.is_symlink() {
                links.push((fs::read_link(from)?, to));
            } else if found.is_dir() {
                let is_filled =
                    self.needs.range(path.clone()..).nth(1).is_some_and(|(it, _)| it.starts_with(path));
                if *need < Need::Content && !is_filled && fs::read_dir(from).is_ok_and(|it| it.count() > 0) {
                    fs::write(to.join(FILLER), "")?;
                }
            } else {
                if *need == Need::Content && found.is_file() {
                    fs::write(
                        &to,
                        secrets.file(Author::User, &Path::new("files").join(path), fs::read(from)?),
                    )?;
                } else {
                    fs::File::create(&to)?.set_len(if *need == Need::Size { found.len() } else { 0 })?;
                }
                fs::set_permissions(to, fs::Permissions::from_mode(found.permissions().mode() & 0o777))?;
            }
        }
        // Last, so that nothing is written through one.
        links.into_iter().filter(|(_, to)| !to.exists()).try_for_each(|(target, to)| symlink(target, to))
    }
}
