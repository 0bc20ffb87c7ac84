//! The volumes, configs and secrets of a service as `volumes`, `tmpfs`, `mounts` and `files`.

use super::compose::{Mount, Named, Source, normalized};
use super::part::Part;
use super::stack::Stack;
use super::text::escaped;
use crate::file::read_small;
use crate::resolve::volumes::place;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// In a mounted directory, files with these endings are searched for the secrets that have stand-ins.
const SETTINGS: &str = ".sql .conf .cnf .cfg .ini .json .yaml .yml .toml .xml .acl .properties .env .txt";
const MOST_SEARCHED: usize = 100;
const LONGEST_COPY: usize = 64 << 10;

#[derive(Default)]
pub(super) struct Disk {
    pub(super) mounts: BTreeMap<String, String>,
    pub(super) files: BTreeMap<String, String>,
    pub(super) volumes: Vec<String>,
    pub(super) tmpfs: Vec<String>,
}

impl Disk {
    /// `source` may be empty.
    fn add_volume(&mut self, source: &str, mount: &Mount, option: Option<&str>) {
        let options = Vec::from_iter(mount.is_read_only.then_some("ro").into_iter().chain(option)).join(",");
        let parts = [source, &mount.target, &options].into_iter().filter(|part| !part.is_empty());
        self.volumes.push(escaped(&Vec::from_iter(parts).join(":")));
    }
}

/// A name for a volume. Different texts of any letters get different ones, but for a `-` that stands for a slash.
pub(super) fn volume_name(text: &str) -> String {
    let plain = |letter: char| match letter {
        '/' => "-".to_owned(),
        _ if letter.is_ascii_alphanumeric() || "-_.".contains(letter) => letter.into(),
        _ => format!("_{:x}", u32::from(letter)),
    };
    String::from_iter(text.trim_start_matches('.').chars().map(plain))
}

/// Gives each service the mounts of those in its `volumes_from`, which come before it.
pub(super) fn inherit_volumes(parts: &mut [Part]) {
    for index in 0..parts.len() {
        for (name, is_read_only) in parts[index].service.container.volumes_from.clone() {
            let Some(giver) = parts[..index].iter_mut().find(|it| it.service.name == name) else {
                parts[index].service.left_out.push("volumes_from".to_owned());
                continue;
            };
            let anonymous = |target: &String| Mount {
                target: target.clone(),
                source: Source::Volume(None),
                is_read_only: false,
            };
            let mounts = &mut giver.service.mounts;
            let declared =
                giver.facts.volumes.iter().filter(|target| !mounts.iter().any(|it| it.target == **target));
            mounts.extend(Vec::from_iter(declared.map(anonymous)));
            for Mount { target, source, .. } in mounts.iter_mut() {
                if let Source::Volume(named @ None) = source {
                    *named =
                        Some(Named { name: volume_name(&format!("{name}{target}")), ..Named::default() });
                }
            }
            let given = mounts.iter().filter(|it| matches!(it.source, Source::Volume(_) | Source::Host(_)));
            let given = Vec::from_iter(
                given.map(|it| Mount { is_read_only: it.is_read_only || is_read_only, ..it.clone() }),
            );
            // Its own come first, and win.
            parts[index].service.mounts.extend(given);
        }
    }
}

/// Whether more than one container has a mount of this kind.
fn is_common(all: &[Part], is_meant: impl Fn(&Part, &Mount) -> bool) -> bool {
    let users = all.iter().filter(|part| part.service.mounts.iter().any(|mount| is_meant(part, mount)));
    users.map(|part| part.service.replicas).sum::<u32>() > 1
}

fn looks_like_a_file(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending != "d")
}

fn absolute(path: &Path) -> PathBuf {
    normalized(&std::path::absolute(normalized(path)).unwrap_or_default())
}

impl Stack {
    /// As the draft names a path of this host.
    pub(super) fn relative(&self, path: &Path) -> String {
        let (path, home) = (absolute(path), absolute(&self.home));
        let mut ways =
            home.ancestors().enumerate().filter_map(|(up, top)| Some((up, path.strip_prefix(top).ok()?)));
        let (up, down) = ways.next().unwrap_or((0, &path));
        normalized(&Path::new(&"../".repeat(up)).join(down)).display().to_string()
    }

    pub(super) fn disk(&mut self, part: &Part, all: &[Part]) -> Disk {
        let (mut disk, mut places) = (Disk::default(), BTreeSet::new());
        // On this host, a database keeps its data in `${data}`.
        let has_volumes = part.image.is_some() || part.store().is_none();
        for mount @ Mount { target, source, .. } in &part.service.mounts {
            let remark = match (source, place("", target)) {
                (Source::Content(text), _) => {
                    disk.files.insert(escaped(target), escaped(text));
                    continue;
                }
                (Source::Engine(what), _) => Some(format!("is left out: it is {what}")),
                (Source::Memory(_), _) if target == "/dev/shm" => None,
                (_, Err(_)) => Some("is not mounted: nothing can be mounted there".to_owned()),
                (_, Ok(place)) if !places.insert(place.clone()) => None,
                (Source::Host(path), _) => self.bind(part, (mount, path), all, &mut disk),
                _ if target.contains(':') => Some("is not mounted: its path has a colon".to_owned()),
                _ if !has_volumes => None,
                (Source::Memory(options), _) => tmpfs(mount, options, &mut disk),
                (Source::Volume(Some(named)), _) => named_volume(mount, named, all, &mut disk),
                (Source::Volume(None), _) => {
                    disk.add_volume("", mount, None);
                    None
                }
            };
            remark.into_iter().for_each(|remark| self.remark(target, part, &remark));
        }
        disk
    }

    /// Gives what is not as in Compose.
    fn bind(
        &mut self,
        part: &Part,
        (mount, path): (&Mount, &Path),
        all: &[Part],
        disk: &mut Disk,
    ) -> Option<String> {
        let (shown, target, relative) = (path.display(), Path::new(&mount.target), self.relative(path));
        let is_plain = part.image.is_some() && !mount.target.contains(':') && !relative.contains(':');
        if !path.is_relative() && !self.is_within_the_project(path) {
            if is_plain
                && !mount.is_read_only
                && (path.is_dir() || !path.exists() && !looks_like_a_file(path))
            {
                disk.add_volume(&self.empty_directory(path, all), mount, Some("open"));
                return Some(format!("starts empty: {shown} is of this host and not of the project"));
            }
            return Some(format!(
                "is not mounted: {shown} is of this host and not of the project. Add it to `mounts` if it is needed"
            ));
        } else if part.server.is_some_and(|server| target.starts_with(server.data)) && !path.is_file() {
            if is_plain {
                disk.add_volume("", mount, None);
            }
            return path
                .exists()
                .then(|| format!("is not mounted: it starts empty, without the data in {shown}"));
        } else if !path.is_file() && !path.is_dir() {
            // An engine makes an empty directory, also where a file was meant.
            let own = absolute(path);
            let is_it = |_: &Part, it: &Mount| matches!(&it.source, Source::Host(it) if absolute(it) == own);
            let is_a_setting = target.starts_with("/etc") && !is_common(all, is_it);
            if looks_like_a_file(target) || is_a_setting || path.exists() || !is_plain {
                return Some(format!("is not mounted: there is no file or directory {shown}"));
            }
            disk.add_volume(&self.empty_directory(path, all), mount, Some("open"));
            let is_root = part
                .service
                .user
                .as_deref()
                .is_none_or(|it| matches!(it.split(':').next(), Some("0" | "root")));
            return (!is_root && !mount.is_read_only)
                .then(|| format!("is writable, although an engine would make {shown} for root alone"));
        }
        self.copy_secrets(part, &mount.target, path, disk);
        let overlaps = |other: &Part, it: &Mount| {
            let Source::Host(theirs) = &it.source else { return false };
            let (path, theirs) = (absolute(path), absolute(theirs));
            let are_nested =
                theirs.starts_with(&path) && theirs.is_dir() || path.starts_with(&theirs) && path.is_dir();
            theirs == path || are_nested && part.store().is_none() && other.store().is_none()
        };
        let can_share = part.image.is_some() || part.store().is_none();
        let is_special = can_share && (mount.is_read_only || is_common(all, overlaps));
        match disk.files.contains_key(&escaped(&mount.target)) {
            true => {}
            false if is_special && !mount.target.contains(':') && !relative.contains(':') => {
                let source = if relative == "." || relative.starts_with("..") {
                    relative
                } else {
                    format!("./{relative}")
                };
                disk.add_volume(&source, mount, None);
            }
            false => drop(disk.mounts.insert(escaped(&mount.target), escaped(&relative))),
        }
        None
    }

    /// The volume that stands for a directory which is not used. Those within one another are parts of one.
    fn empty_directory(&self, path: &Path, all: &[Part]) -> String {
        let path = absolute(path);
        let mounts = all.iter().flat_map(|it| &it.service.mounts);
        let others =
            mounts.filter_map(|it| if let Source::Host(it) = &it.source { Some(absolute(it)) } else { None });
        let top =
            others.filter(|it| path.starts_with(it) && !it.exists()).min().unwrap_or_else(|| path.clone());
        let named =
            if self.is_within_the_project(&top) { self.relative(&top) } else { top.display().to_string() };
        let name = PathBuf::from(volume_name(&format!("host-{}", named.replace('-', "--"))));
        PathBuf::from_iter(name.iter().chain(path.strip_prefix(&top).into_iter().flatten()))
            .display()
            .to_string()
    }

    /// Or within the repository around it.
    fn is_within_the_project(&self, path: &Path) -> bool {
        let (path, home) = (absolute(path), absolute(&self.home));
        let top = home.ancestors().find(|directory| directory.join(".git").exists());
        path.starts_with(top.unwrap_or(&home))
    }

    /// Libraries for `.env` leave alone what the environment has.
    fn disagrees(&self, part: &Part, place: &str, text: &str) -> bool {
        let is_overruled = |at: usize| {
            let line = text[..at].rsplit('\n').next().unwrap_or_default().trim_start_matches("export ");
            let name = line.split('=').next().unwrap_or_default().trim();
            place.ends_with("/.env") && (name.starts_with('#') || part.service.env.contains_key(name))
        };
        self.stand_ins.known_in(text).iter().any(|secret| !is_overruled(secret.start))
    }

    /// A file with a secret that has a stand-in elsewhere must have that too, so the draft holds a copy of it.
    fn copy_secrets(&mut self, part: &Part, target: &str, path: &Path, disk: &mut Disk) {
        let mut candidates = vec![(target.to_owned(), path.to_owned())];
        let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
        let mut names = Vec::from_iter(entries.filter_map(|entry| entry.file_name().into_string().ok()));
        names
            .retain(|name| target.contains("initdb.d") || SETTINGS.split(' ').any(|end| name.ends_with(end)));
        names
            .retain(|name| !["compose", "seedstorm", "example", "sample"].iter().any(|it| name.contains(it)));
        names.sort();
        candidates.extend(
            names.iter().take(MOST_SEARCHED).map(|name| (format!("{target}/{name}"), path.join(name))),
        );
        for (place, file) in candidates {
            let text =
                read_small(&file).ok().filter(|text| text.len() <= LONGEST_COPY && !text.contains('\0'));
            if let Some(text) = text.filter(|text| self.disagrees(part, &place, text)) {
                disk.files.insert(escaped(&place), escaped(&self.stand_ins.in_file(&place, &text)));
                let file = normalized(&file);
                let note = format!(
                    "{place} of {} is a copy of {}, with stand-ins for its secrets",
                    part.name,
                    file.display()
                );
                self.notes.push(note);
            }
        }
    }
}

/// Gives what is not as in Compose.
fn tmpfs(mount: &Mount, options: &[String], disk: &mut Disk) -> Option<String> {
    let is_kept = |option: &&String| match option.split_once('=') {
        Some(("mode", mode)) => u32::from_str_radix(mode, 8).is_ok_and(|mode| mode <= 0o7777),
        Some(("uid" | "gid", id)) => id.parse::<u32>().is_ok_and(|id| id < u32::MAX),
        _ => ["exec", "ro"].contains(&option.as_str()),
    };
    let mut kept = Vec::from_iter(options.iter().filter(is_kept).map(String::as_str));
    kept.extend(mount.is_read_only.then_some("ro"));
    disk.tmpfs.push(escaped(format!("{}:{}", mount.target, kept.join(",")).trim_end_matches(':')));
    options
        .iter()
        .any(|option| option.starts_with("size="))
        .then(|| "is never full: its size is left out".to_owned())
}

/// The same.
fn named_volume(mount: &Mount, named: &Named, all: &[Part], disk: &mut Disk) -> Option<String> {
    let is_it =
        |_: &Part, other: &Mount| matches!(&other.source, Source::Volume(Some(it)) if it.name == named.name);
    if let Some(options) = named.in_memory.as_ref().filter(|_| !is_common(all, is_it)) {
        return tmpfs(mount, &[options, &["exec".to_owned()][..]].concat(), disk);
    }
    let subpath = named
        .subpath
        .as_ref()
        .map(|path| normalized(Path::new(path.trim_start_matches('/'))).display().to_string());
    if subpath.as_ref().is_some_and(|path| path.contains(':') || path.starts_with("..")) {
        return Some("is not mounted: its `subpath` has a colon, or leads out of the volume".to_owned());
    }
    let source = Vec::from_iter([volume_name(&named.name)].into_iter().chain(subpath)).join("/");
    let option = named.in_memory.as_ref().map(|_| "open").or(named.stays_empty.then_some("nocopy"));
    disk.add_volume(&source, mount, option);
    match named {
        Named { is_external: true, .. } => {
            Some("starts as a new volume, without what the external one holds".to_owned())
        }
        Named { in_memory: Some(_), .. } => {
            Some("is on a disk and not in memory, so it outlives a power loss".to_owned())
        }
        _ => None,
    }
}
