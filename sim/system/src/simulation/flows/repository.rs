//! Whose code a frame is, and where the repository has its file.

#![allow(clippy::disallowed_methods, reason = "the sources are files of the host, and none of the run")]

use crate::launcher::Places;
use crate::system::{Machine, System};
use reports::record::Frame;
use seedstorm_story::dumps::Call;
use seedstorm_template::secrets::{MASK, cut, find};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// What stands before the name of a package in a path.
const INSTALLED: [&str; 3] = ["-packages/", "node_modules/", "/vendor/"];
/// Django is both a framework and, with its admin, an application.
const NEVER_OWN: &str = "django/db/";
const SHORTEST_NAME: usize = 4;
/// Where build tools have the packages of the JVM.
const SOURCE_ROOTS: [&str; 4] = ["", "src", "src/main/java", "src/main/kotlin"];
const MOST_DIRECTORIES: usize = 200;
const LONGEST_LINE: usize = 160;

/// The sources as one machine has them.
pub(super) struct Repository<'a> {
    system: &'a System,
    places: &'a Places,
    machine: &'a Machine,
    /// The top of the git checkout, or else the directory of the file.
    root: &'a Path,
}

fn line_of(text: &[u8], line: u32) -> Option<String> {
    let line = text.split(|it| *it == b'\n').nth((line as usize).checked_sub(1)?)?;
    Some(String::from_utf8_lossy(line).trim().to_owned())
}

/// Whether a file that is only like the program's by its path has the function above the line.
fn has_its_function(text: &[u8], Call { line, function, .. }: &Call) -> bool {
    let words = function.split(|it: char| !it.is_alphanumeric() && it != '_');
    // Closures are called `func1` or `lambda$pay$0`.
    let mut names =
        words.filter(|it| it.starts_with(char::is_alphabetic) && !it.starts_with("func") && *it != "lambda");
    let text = String::from_utf8_lossy(text);
    names.next_back().is_some_and(|name| text.lines().take(*line as usize).any(|it| it.contains(name)))
}

impl<'a> Repository<'a> {
    pub(super) fn of(system: &'a System, places: &'a Places, machine: usize) -> Self {
        let root =
            system.directory.ancestors().find(|it| it.join(".git").exists()).unwrap_or(&system.directory);
        Repository { system, places, machine: &system.machines[machine], root }
    }

    /// An application may be installed as a package. Then that is called like the system.
    fn is_the_application(&self, inner: &str) -> bool {
        let letters = |text: &str| text.to_lowercase().replace(['_', '-', '@'], "");
        let package = letters(inner.split('/').next().unwrap_or_default());
        let names = [&self.system.name, &self.system.application].map(|it| letters(it));
        !inner.starts_with(NEVER_OWN)
            && names.iter().any(|it| it.len() >= SHORTEST_NAME && package.starts_with(it))
    }

    fn on_host(&self, path: &Path) -> Option<PathBuf> {
        let Machine { mounts, copies, process, .. } = self.machine;
        let given = mounts.iter().chain(copies).filter_map(|(place, source)| {
            Some((place, source.iter().chain(path.strip_prefix(place).ok()?).collect()))
        });
        let given = given.max_by_key(|it| it.0).map(|it| it.1).or_else(|| self.places.on_host(path));
        let own = given.or_else(|| process.image.is_none().then(|| process.directory.join(path)))?;
        own.canonicalize().ok().filter(|it| it.is_file())
    }

    /// The one file that ends most like a path, and `fits`. A build has copied it into an image, or compiled it.
    fn search(&self, path: &Path, fits: impl Fn(&[u8]) -> bool) -> Option<PathBuf> {
        let below = |it: &Path| {
            fs::read_dir(it).into_iter().flatten().flatten().map(|it| it.path()).take(MOST_DIRECTORIES)
        };
        let tops = [self.root, &self.system.directory];
        let tops = BTreeSet::from_iter(tops.iter().flat_map(|it| below(it).chain([it.to_path_buf()])));
        let parts =
            Vec::from_iter(path.iter().filter(|it| !["/", ".."].map(std::ffi::OsStr::new).contains(it)));
        let matches = |first: usize| {
            let end = PathBuf::from_iter(&parts[first..]);
            let all = tops.iter().flat_map(|top| SOURCE_ROOTS.map(|it| top.join(it).join(&end)));
            BTreeSet::from_iter(
                all.filter(|it| fs::read(it).is_ok_and(|text| fits(&text)))
                    .filter_map(|it| it.canonicalize().ok()),
            )
        };
        let mut found = (0..parts.len()).map(matches).find(|it| !it.is_empty())?;
        found.pop_first().filter(|_| found.is_empty())
    }

    /// The path of a Python file from the top of its package, if pip has put that into a directory of any name.
    fn in_a_distribution(&self, file: &str) -> Option<String> {
        let path = self.on_host(Path::new(file)).filter(|_| file.ends_with(".py"))?;
        let has_metadata = |directory: &&Path| {
            let mut entries = fs::read_dir(directory).into_iter().flatten().flatten();
            entries.any(|it| it.path().extension().is_some_and(|it| it == "dist-info"))
        };
        let top = path.ancestors().skip(2).find(has_metadata).filter(|it| !self.root.starts_with(it))?;
        Some(path.strip_prefix(top).ok()?.to_str()?.to_owned())
    }

    /// With whether it is installed. `None` for a frame of a library.
    pub(super) fn frame(&self, mut call: Call) -> Option<(Frame, bool)> {
        let named = INSTALLED.iter().find_map(|it| Some(call.file.rsplit_once(it)?.1.to_owned()));
        let inner = named.filter(|_| call.is_installed).or_else(|| self.in_a_distribution(&call.file));
        let inner = inner.as_deref();
        call.is_installed |= inner.is_some();
        (!call.is_installed || inner.is_some_and(|it| self.is_the_application(it))).then_some(())?;
        // The JVM names only the file, and its package is the directory. Only the repository tells whose that is.
        let is_of_a_class =
            !call.file.contains('/') && [".java", ".kt", ".scala"].iter().any(|it| call.file.ends_with(it));
        let package = call.function.rsplitn(3, '.').nth(2).filter(|_| is_of_a_class).unwrap_or_default();
        let path = Path::new(&package.replace('.', "/")).join(&call.file);
        let (on_host, image) =
            (self.on_host(&path), self.machine.process.container.as_ref().map(|it| &it.image));
        let text = on_host.as_ref().and_then(|it| fs::read(it).ok()).or_else(|| image?.read(&path));
        // The machine's path for a program of the host means nothing to the user.
        let elsewhere =
            on_host.as_ref().filter(|_| image.is_none()).map(|it| it.to_string_lossy().into_owned());
        let own =
            on_host.filter(|it| it.starts_with(self.root) && !call.is_installed).or_else(|| match &text {
                Some(text) => self
                    .search(&path, |other| other == text)
                    .filter(|it| !INSTALLED.iter().any(|part| it.to_string_lossy().contains(part))),
                None => self.search(&path, |other| has_its_function(other, &call)),
            });
        let text = text.or_else(|| fs::read(own.as_ref()?).ok()).and_then(|it| line_of(&it, call.line));
        let text = text.map(|it| find::replace(&it, find::in_text(&it), MASK));
        let file = own.as_deref().and_then(|it| it.strip_prefix(self.root).ok()?.to_str());
        // Code without a file was made at run time, mostly by a library. Go has told by its module whose a frame is.
        (file.is_some() || !is_of_a_class && (text.is_some() || call.file.ends_with(".go"))).then_some(())?;
        let frame = Frame {
            is_in_the_repository: file.is_some(),
            file: file
                .or(inner)
                .or(elsewhere.as_deref())
                .unwrap_or(&call.file)
                .replace(char::is_control, " "),
            line: call.line,
            function: call
                .function
                .split(" [as ")
                .next()
                .unwrap_or_default()
                .trim_start_matches("Object.")
                .rsplit('/')
                .next()
                .unwrap_or_default()
                .replace("<anonymous>", "")
                .replace(char::is_control, " "),
            text: cut(&text.unwrap_or_default().replace(char::is_control, " "), LONGEST_LINE),
        };
        Some((frame, call.is_installed))
    }
}
