//! Where a simulated machine has the directory of the system file, the programs and the `seedstorm` binary.
//!
//! Programs print their paths, hash them and walk them, so a run would depend on where the host has these. A machine
//! has them at fixed places instead. Each directory brings the ones above it along, under the name `_`, so that `..`
//! leads where it does on the host: `/simulation/_/_/_/_/system`.

use super::outputs;
use super::search::Search;
use super::text::{moved, words_of};
use crate::placeholders::DATA;
use crate::system::System;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Component, Path, PathBuf};
use std::{env, fs, iter};

const TOP: &str = "/simulation";
/// The directories above one that come with it, unless the file's own paths climb higher.
const LEVELS: usize = 4;
const MOST_LEVELS: usize = 32;
/// A machine has its own of these, and what the host has in them belongs to everybody.
const COMMON: [&str; 7] = [DATA, "/run", "/tmp", "/var/cache", "/var/lib", "/var/log", "/var/tmp"];

/// A path of the host that a machine has.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Share {
    pub(crate) on_host: PathBuf,
    pub(crate) place: PathBuf,
    /// Also if its root is an image.
    pub(crate) is_for_images: bool,
}

/// The host's files as the machines of a system have them.
#[derive(Default)]
pub(crate) struct Places {
    pub(crate) shares: BTreeSet<Share>,
    /// Paths on a machine that no directory lists.
    pub(crate) unlisted: BTreeSet<PathBuf>,
    /// The paths of the host among those.
    pub(crate) outputs: Vec<PathBuf>,
    pub(crate) env: Vec<(&'static str, OsString)>,
    /// For the record of a case, what each path of the host is called.
    pub(crate) names: Vec<(String, PathBuf)>,
    /// The `seedstorm` binary on the host, if the file names it.
    pub(crate) binary: Option<PathBuf>,
    /// The directory of the file, on the host and on a machine; `None` if it stays where it is.
    directory: Option<(PathBuf, PathBuf)>,
    /// The same for all that is replaced in texts.
    moves: Vec<(String, String)>,
}

fn is_common(path: &Path) -> bool {
    path.parent().is_none() || COMMON.map(Path::new).contains(&path)
}

fn is_hidden(path: &Path) -> bool {
    COMMON.iter().any(|top| path.starts_with(top)) && !is_common(path)
}

/// Without `.` and `..`.
fn tidied(path: &Path) -> PathBuf {
    path.components().fold(PathBuf::new(), |mut tidy, part| {
        if part == Component::ParentDir {
            _ = tidy.pop()
        } else {
            tidy.push(part)
        }
        tidy
    })
}

fn below(top: &Path, levels: usize, name: impl AsRef<Path>) -> PathBuf {
    top.join(PathBuf::from_iter(iter::repeat_n("_", levels))).join(name)
}

impl Places {
    pub(super) fn new(system: &System, search: &Search) -> Self {
        let mut places = Places::default();
        if let Ok(binary) = env::current_exe().and_then(fs::canonicalize) {
            places.add_binary(system, binary);
        }
        places.add_directory(system);
        let tests =
            system.tests.iter().filter(|tests| tests.image.is_none()).map(|tests| Path::new(&tests.words[0]));
        for tests in tests.filter(|tests| !tests.starts_with(&system.directory)) {
            let place = below(&Path::new(TOP).join("tests"), LEVELS, tests.file_name().unwrap_or_default());
            places.add_tree("${tests}", tests, &place);
            places.moves.push((tests.display().to_string(), place.display().to_string()));
        }
        let mut add_all = |directories: &[PathBuf], kind: &str| -> Vec<PathBuf> {
            (1..).zip(directories).map(|(number, it)| places.add_searched(it, kind, number)).collect()
        };
        let (programs, libraries) = (add_all(&search.programs, "bin"), add_all(&search.libraries, "lib"));
        places.env = Search { programs, libraries }.env();
        places.add_link_targets(system, search);
        places
    }

    /// Where a machine has this path of the host.
    pub(crate) fn path(&self, path: &Path) -> PathBuf {
        let moved = self
            .directory
            .as_ref()
            .and_then(|(from, to)| Some(to.iter().chain(path.strip_prefix(from).ok()?).collect()));
        moved.unwrap_or_else(|| path.into())
    }

    /// Where the host has this path of a machine, if that is one of the places.
    pub(crate) fn on_host(&self, path: &Path) -> Option<PathBuf> {
        let share = self
            .shares
            .iter()
            .filter(|it| path.starts_with(&it.place))
            .max_by_key(|it| it.place.iter().count())?;
        Some(share.on_host.join(path.strip_prefix(&share.place).ok()?))
    }

    /// A word, a value or the contents of a file, with the paths that a machine has.
    pub(crate) fn text(&self, text: &str) -> String {
        moved(text, &self.moves)
    }

    /// A message in which the paths of a machine are relative to the system file, since the user has no `/simulation`.
    pub(crate) fn relative(&self, text: &str) -> String {
        match &self.directory {
            Some((_, place)) => {
                text.replace(&format!("{}/", place.display()), "").replace(&*place.to_string_lossy(), ".")
            }
            None => text.to_owned(),
        }
    }

    /// Where a machine needs a file that the system gives it: as a path leads there, and as a text does.
    pub(crate) fn of_file(&self, path: &Path) -> impl Iterator<Item = PathBuf> + use<> {
        BTreeSet::from([self.path(path), self.text(&path.to_string_lossy()).into()]).into_iter()
    }

    fn share(&mut self, on_host: &Path, place: &Path, is_for_images: bool) {
        self.shares.insert(Share { on_host: on_host.into(), place: place.into(), is_for_images });
    }

    /// A path that is written into a script or a link must still lead there, also in `/tmp`.
    fn keep_reachable(&mut self, path: &Path) {
        if is_hidden(path) {
            self.share(path, path, false);
            self.unlisted.insert(path.into());
        }
    }

    fn add_tree(&mut self, name: &str, on_host: &Path, place: &Path) {
        self.share(on_host, place, false);
        self.names.push((name.to_owned(), on_host.into()));
        let above = on_host.ancestors().zip(place.ancestors()).enumerate().skip(1);
        let is_taken = |place: &Path| place.iter().any(|part| part == "_");
        for (level, (on_host, place)) in
            above.take_while(|(_, (on_host, place))| !is_common(on_host) && is_taken(place))
        {
            self.share(on_host, place, false);
            // What lies in `/usr` or `/opt` is better known by its own name.
            if on_host.iter().count() > 2 {
                self.names.push((format!("{name}{}", "/..".repeat(level)), on_host.into()));
            }
        }
    }

    fn add_binary(&mut self, system: &System, binary: PathBuf) {
        let place = Path::new(TOP).join("seedstorm");
        let text = binary.display().to_string();
        if mentions(system, "${seedstorm}") {
            self.share(&binary, &place, true);
            self.moves.push((text, place.display().to_string()));
            self.names.push(("${seedstorm}".to_owned(), binary.clone()));
            self.binary = Some(binary);
        }
    }

    fn add_directory(&mut self, system: &System) {
        let (directory, named) = (&system.directory, named_paths(system));
        let climbs =
            named.iter().map(|path| path.components().filter(|it| *it == Component::ParentDir).count());
        let levels = climbs.max().unwrap_or(0).clamp(LEVELS, MOST_LEVELS);
        // Below one of those, nothing tells a path of the file from one of the machine.
        let place =
            if is_common(directory) { directory.clone() } else { below(TOP.as_ref(), levels, "system") };
        if directory.parent().is_some() {
            self.add_tree("${dir}", directory, &place);
            self.share(directory, &place, true);
        }
        if place != *directory {
            self.keep_reachable(directory);
            // A text such as `/app` may as well be the path of a URL, or of an image.
            if directory.iter().count() > 2 || mentions(system, "${dir}") {
                self.moves.push((directory.display().to_string(), place.display().to_string()));
            } else {
                self.share(directory, directory, true);
            }
            self.directory = Some((directory.clone(), place.clone()));
        }
        self.outputs = outputs::among(directory);
        let outputs = Vec::from_iter(self.outputs.iter().map(|output| self.path(output)));
        self.unlisted.extend(outputs);
        for (place, source) in system
            .versions()
            .flat_map(|machine| &machine.mounts)
            .chain(system.loads.iter().flat_map(|load| &load.mounts))
        {
            self.unlisted
                .extend(self.outputs.iter().flat_map(|it| it.strip_prefix(source)).map(|it| place.join(it)));
        }
        named.iter().for_each(|path| self.add_named(directory, path));
    }

    /// Such as a script in `../common`, or in `/tmp`, which would be hidden.
    fn add_named(&mut self, directory: &Path, path: &Path) {
        let (on_host, place) = (tidied(path), tidied(&self.path(path)));
        if !path.starts_with(directory) || on_host == place {
            if on_host.is_file() && !on_host.starts_with(DATA) {
                self.keep_reachable(&on_host);
            }
            return;
        }
        let mut above = on_host.ancestors().zip(place.ancestors());
        let top = above.find(|(on_host, _)| on_host.parent().is_some_and(is_common));
        if let Some((on_host, place)) = top.filter(|(top, _)| !directory.starts_with(top) && top.exists()) {
            self.share(on_host, place, false);
            self.names.extend(
                place.strip_prefix(TOP).map(|rest| (format!("${{{}}}", rest.display()), on_host.into())),
            );
        }
    }

    /// Gives its place. What the host has in `/usr` is where every host has it.
    fn add_searched(&mut self, directory: &Path, kind: &str, number: usize) -> PathBuf {
        if directory.is_relative() || directory.starts_with("/usr") || self.path(directory) != directory {
            return self.path(directory);
        }
        // A package that was unpacked elsewhere may find its other files by the names of its directories.
        let packaged = PathBuf::from_iter(directory.iter().skip_while(|part| *part != "usr"));
        let name = if packaged.as_os_str().is_empty() { kind.into() } else { packaged };
        let place = below(&Path::new(TOP).join(format!("{kind}-{number}")), LEVELS, name);
        self.add_tree(&format!("${{{kind}-{number}}}"), directory, &place);
        place
    }

    fn add_link_targets(&mut self, system: &System, search: &Search) {
        let words =
            BTreeSet::from_iter(system.commands().into_iter().flatten().flat_map(|text| words_of(text)));
        let programs =
            search.programs.iter().flat_map(|directory| words.iter().map(|word| directory.join(word)));
        let named = programs.chain(named_paths(system)).filter(|path| path.is_symlink());
        let targets = Vec::from_iter(named.filter_map(|link| link.canonicalize().ok()));
        for path in targets.iter().chain(&search.programs).chain(&search.libraries) {
            // One in a `bin` directory brings its whole installation.
            let bin = path.ancestors().take(2).find(|it| it.ends_with("bin") || it.ends_with("sbin"));
            self.keep_reachable(bin.and_then(Path::parent).filter(|it| is_hidden(it)).unwrap_or(path));
        }
    }
}

fn mentions(system: &System, placeholder: &str) -> bool {
    system.files.iter().any(|file| fs::read_to_string(file).is_ok_and(|text| text.contains(placeholder)))
}

/// The working directories, and the words of commands that may be paths, as they are written.
fn named_paths(system: &System) -> BTreeSet<PathBuf> {
    let of_machines = system.machines.iter().chain(&system.jobs).map(|machine| &machine.process.directory);
    let directories = BTreeSet::from_iter(of_machines.chain([&system.directory]));
    let texts = BTreeSet::from_iter(system.commands().into_iter().flatten());
    // Within a script, `/tmp/x` is more likely the machine's than the host's.
    let within = texts.iter().flat_map(|text| words_of(text)).filter(|word| word.contains("../"));
    let words = Vec::from_iter(
        texts.iter().map(|text| text.as_str()).chain(within).filter(|word| word.contains('/')),
    );
    let paths = directories.iter().flat_map(|directory| words.iter().map(|word| directory.join(word)));
    paths.filter(|path| path.exists()).chain(directories.iter().map(|it| (*it).clone())).collect()
}
