//! The read-only layer of a machine: a root, paths that the host shares, and files that a scenario gives.

use super::image::Image;
use super::node::{Content, Generated, Node};
use super::on_host;
use super::questions::Question;
use super::table::{Below, Row, Table};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Every machine has these directories. What the host has in them is the state of its own services, which changes all
/// the time and would get into a guest's way, so they start empty.
const STATE: [&str; 7] = ["/data", "/run", "/tmp", "/var/cache", "/var/lib", "/var/log", "/var/tmp"];
/// Nothing is in these but what is generated.
const KERNELS: [&str; 3] = ["/dev", "/proc", "/sys"];
/// Settings of the host that a machine does without.
const HOST_SETTINGS: [&str; 2] = ["/etc/gai.conf", "/etc/ld.so.preload"];
const UTC: &str = "/usr/share/zoneinfo/Etc/UTC";

/// No file of this layer is newer, in seconds since 1970. That is a day before the earliest date of a world.
pub(crate) const NEWEST_FILE_S: u64 = (52 * 365 - 1) * 86_400;

/// UTC as RFC 8536 has it: no transitions, one type of local time, and its name; in both versions of the format.
fn utc() -> Vec<u8> {
    let counts = [0, 0, 0, 0, 1, 4].map(u32::to_be_bytes);
    let block = [&b"TZif2"[..], &[0; 15], counts.as_flattened(), &[0; 6], b"UTC\0"].concat();
    [&block[..], &block, b"\nUTC0\n"].concat()
}

pub(crate) enum Root {
    Host,
    Directory(PathBuf),
    Image(Arc<Image>),
}

pub(crate) struct Base {
    pub(crate) root: Root,
    /// From paths on the machine to canonical ones on the host.
    pub(crate) shares: BTreeMap<PathBuf, PathBuf>,
    /// Those of their places that hide what an image has there.
    pub(crate) mounts: BTreeSet<PathBuf>,
    pub(crate) files: BTreeMap<PathBuf, Node>,
    /// Paths on the machine that add no name to the list of any directory.
    pub(crate) unlisted: BTreeSet<PathBuf>,
    /// The files of an image have their own owners and modes, as in a container.
    pub(crate) keeps_owners: bool,
    /// Those owners and modes also decide who may read.
    pub(crate) guards_reads: bool,
    /// Directories that exist whatever the root holds.
    pub(crate) volumes: BTreeSet<PathBuf>,
    /// When the files at and below these paths replaced those of another version.
    pub(crate) installed_s: BTreeMap<PathBuf, u64>,
    pub(crate) table: Table,
}

pub(super) fn is_kernels(path: &Path) -> bool {
    is_in(path, &KERNELS)
}

/// For canonical paths, which can be compared as bytes.
pub(super) fn is_below(path: &Path, top: &Path) -> bool {
    let [path, top] = [path, top].map(|it| it.as_os_str().as_encoded_bytes());
    top == b"/" || matches!(path.strip_prefix(top), Some([] | [b'/', ..]))
}

fn is_in(path: &Path, directories: &[&str]) -> bool {
    directories.iter().any(|top| is_below(path, Path::new(top)))
}

impl Base {
    /// An image keeps its own time zone. In place of the host's there is UTC.
    pub(crate) fn new(root: Root) -> Self {
        let zone = [("/etc/localtime".into(), Node::Link(UTC.into())), (UTC.into(), Node::text(utc()))];
        let files = if matches!(root, Root::Host) { zone.into() } else { BTreeMap::new() };
        let (shares, mounts, unlisted, volumes, installed_s) = Default::default();
        Base {
            root,
            shares,
            mounts,
            files,
            unlisted,
            keeps_owners: false,
            guards_reads: false,
            volumes,
            installed_s,
            table: Table::new(),
        }
    }

    /// Shares a program or a directory of programs if the host has it where guests do not look, such as in `/tmp`. One
    /// in a `bin` directory brings its whole installation.
    pub(crate) fn reveal(&mut self, path: &Path) {
        let is_hidden = |path: &&Path| path.parent().is_some_and(|parent| is_in(parent, &STATE));
        let (Root::Host, Ok(real)) = (&self.root, on_host::resolve(path)) else { return };
        for path in [path, &real] {
            let bin = path.ancestors().take(2).find(|it| it.ends_with("bin") || it.ends_with("sbin"));
            let shared = bin.and_then(Path::parent).into_iter().chain([path]).find(is_hidden);
            self.shares.extend(shared.map(|it| (it.components().collect(), it.components().collect())));
        }
    }

    fn on_host(&self, path: &Path) -> Option<PathBuf> {
        let below = |top: &Path, host: &Path| Some(host.iter().chain(path.strip_prefix(top).ok()?).collect());
        let volume = self.table.volume_of(path);
        let mut shares = (self.shares.iter().rev())
            .filter(|(top, _)| is_below(path, top) && volume.is_none_or(|it| is_below(top, &it.place)));
        let real = shares.find_map(|(top, host)| below(top, host)).or_else(|| match &self.root {
            _ if volume.is_some_and(|it| !matches!(it.below, Below::Root)) => None,
            Root::Host => {
                Some(path.to_owned()).filter(|path| !is_in(path, &STATE) && !is_in(path, &HOST_SETTINGS))
            }
            Root::Directory(directory) => below(Path::new("/"), directory),
            Root::Image(_) => None,
        });
        real.filter(|_| !is_kernels(path))
    }

    /// The image that shows at a path, and the path in it.
    fn image<'p>(&self, path: &'p Path) -> Option<(&Image, Cow<'p, Path>)> {
        let volume = self.table.volume_of(path);
        let hides =
            |place: &PathBuf| is_below(path, place) && volume.is_none_or(|it| is_below(place, &it.place));
        match (volume.map(|it| (&it.below, &it.place)), &self.root) {
            _ if is_kernels(path) || self.mounts.iter().any(hides) => None,
            (Some((Below::Image(image, top), place)), _) => {
                Some((image, Cow::Owned(top.iter().chain(path.strip_prefix(place).ok()?).collect())))
            }
            (None | Some((Below::Root, _)), Root::Image(image)) => Some((image, Cow::Borrowed(path))),
            _ => None,
        }
    }

    /// For a file of an image that has several names there: the first, and their number.
    pub(super) fn links(&self, path: &Path) -> Option<(PathBuf, u32)> {
        // Across the border of a volume they are copies.
        let (image, path) = self.image(path).filter(|_| self.table.volume_of(path).is_none())?;
        image.files.links(&path).map(|(first, count)| (first.into(), count))
    }

    pub(super) fn mode_in_image(&self, path: &Path) -> Option<u32> {
        self.image(path).and_then(|(image, path)| Some(image.files.get(&path)?.mode))
    }

    /// The owner and the mode of what a container has from its image, or from its engine. All else belongs to the
    /// machine's user.
    pub(super) fn ownership(&self, path: &Path) -> Option<([u32; 2], u32)> {
        self.keeps_owners.then_some(())?;
        let is_given = || {
            self.files.contains_key(path)
                || self.on_host(path).is_some_and(|it| on_host::look_up(&it).is_some())
        };
        let of_image =
            self.image(path).and_then(|(image, path)| image.files.get(&path).map(|it| (it.owner, it.mode)));
        let is_usual = || path.parent().is_none() || STATE.map(Path::new).contains(&path);
        let is_made = |it: &Row| match it.place == path {
            true => !matches!(it.below, Below::Given),
            false => is_below(&it.place, path) && !is_usual() && self.table.volume_of(path).is_none(),
        };
        let of_engine = || self.table.volumes().iter().any(is_made).then_some(([0; 2], 0o755));
        of_image.or_else(of_engine).filter(|_| !is_given())
    }

    /// Paths that exist whatever the root holds, and so have parents.
    fn fixed(&self) -> impl Iterator<Item = &Path> {
        let places = self.table.volumes().iter().map(|row| &row.place);
        let given = self.shares.keys().chain(self.files.keys()).chain(&self.volumes).chain(places);
        let usual = STATE.iter().map(Path::new).filter(|path| self.table.volume_of(path).is_none());
        given.map(PathBuf::as_path).chain(usual)
    }

    /// `path` is canonical, and its parent is a directory of this layer.
    pub(super) fn look_up(&self, path: &Path, generated: &dyn Generated) -> Option<Node> {
        (self.files.get(path).cloned())
            .or_else(|| generated.generate(path))
            .or_else(|| match self.on_host(path)? {
                real if real == path => on_host::look_up(&real),
                real => on_host::look_up_copy(&real),
            })
            .or_else(|| self.image(path).and_then(|(image, path)| image.get(&path)))
            .or_else(|| self.fixed().any(|fixed| is_below(fixed, path)).then_some(Node::Directory))
            .map(|node| self.redated(path, self.backdated(path, node)))
    }

    /// A cache on the disk, such as Python's bytecode, tells by a file's time and size that it is stale.
    fn redated(&self, path: &Path, mut node: Node) -> Node {
        if let Node::File { modified_s, content, .. } = &mut node
            && let Some((top, at_s)) = self.installed_s.iter().rfind(|(top, _)| path.starts_with(top))
            // Generated files have times of their own, and an image's bytecode fits that image.
            && (top == path || !matches!(content, Content::Bytes(_)) && !self.is_compiled_python(path))
        {
            *modified_s = *at_s;
        }
        node
    }

    /// Nothing may seem to be from the future, nor show when it was checked out.
    fn backdated(&self, path: &Path, mut node: Node) -> Node {
        if let Node::File { modified_s, .. } = &mut node
            && *modified_s > NEWEST_FILE_S
            && !self.is_compiled_python(path)
        {
            *modified_s = NEWEST_FILE_S;
        }
        node
    }

    /// Python's bytecode holds the time of its source. With any other, every start would compile the whole library.
    fn is_compiled_python(&self, path: &Path) -> bool {
        let Some(name) = path.file_name().and_then(|name| name.as_encoded_bytes().strip_suffix(b".py"))
        else {
            return false;
        };
        let cache = path.with_file_name("__pycache__");
        let is_its = |compiled: &OsStr| {
            compiled.as_encoded_bytes().strip_prefix(name).is_some_and(|rest| rest.starts_with(b"."))
        };
        // Debian has this one in `/etc`, and its bytecode beside a link in the library.
        name == b"sitecustomize" && path.starts_with("/etc")
            || self.on_host(&cache).is_some_and(|real| on_host::glance(&real).iter().any(|name| is_its(name)))
            || self.image(&cache).is_some_and(|(image, cache)| image.files.list(&cache).any(is_its))
    }

    /// May name more than [`Base::look_up`] finds.
    pub(super) fn list(&self, directory: &Path, generated: &dyn Generated) -> BTreeSet<OsString> {
        let mut names =
            self.on_host(directory).map(|real| on_host::list(&real, directory)).unwrap_or_default();
        names.retain(|name| !self.unlisted.contains(&directory.join(name)));
        if let Some((image, directory)) = self.image(directory) {
            names.extend(image.files.list(&directory).map(OsString::from));
        }
        let fixed = self.fixed().filter(|fixed| fixed.starts_with(directory)).filter(|fixed| {
            Question::note(|| Question::IsUnlisted(fixed.into()));
            !self.unlisted.contains(*fixed)
        });
        names.extend(
            fixed.filter_map(|fixed| Some(fixed.strip_prefix(directory).ok()?.iter().next()?.into())),
        );
        names.extend(generated.names_in(directory));
        names
    }
}
