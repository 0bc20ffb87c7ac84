//! The volumes, configs and secrets of a service as `mounts` and `files`.

use super::compose::{Mount, Source, normalized};
use super::part::Part;
use super::stack::Stack;
use super::text::escaped;
use crate::file::read_small;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// In a mounted directory, files with these endings are searched for the secrets that have stand-ins.
const SETTINGS: &str = ".sql .conf .cnf .cfg .ini .json .yaml .yml .toml .xml .acl .properties .env .txt";
const MOST_SEARCHED: usize = 100;
const LONGEST_COPY: usize = 64 << 10;

#[derive(Default)]
pub(super) struct Disk {
    pub(super) mounts: BTreeMap<String, String>,
    pub(super) files: BTreeMap<String, String>,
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

    pub(super) fn disk(&mut self, part: &Part) -> Disk {
        let mut disk = Disk::default();
        for Mount { target, source } in &part.service.mounts {
            let remark = match source {
                Source::Content(text) => {
                    disk.files.insert(escaped(target), escaped(text));
                    continue;
                }
                Source::Volume(_) => continue,
                Source::Memory => "is on its disk and not in memory, so it outlives a restart".to_owned(),
                Source::Engine(what) => format!("is left out: it is {what}"),
                Source::Host(path) => match self.obstacle(part, target, path) {
                    Some(reason) => format!("is not mounted: {reason}"),
                    None => {
                        self.mount(part, target, path, &mut disk);
                        continue;
                    }
                },
            };
            self.remark(target, part, &remark);
        }
        // An engine creates the place of a mount.
        let mut lacking = part.facts.lacks.iter().map(|directory| escaped(directory)).collect::<Vec<_>>();
        lacking.retain(|it| {
            !disk.mounts.keys().chain(disk.files.keys()).any(|other| Path::new(other).starts_with(it))
        });
        lacking.retain(|it| Path::new(it).extension().is_none() && !it.starts_with("/etc/"));
        disk.files.extend(lacking.into_iter().map(|directory| (directory + "/.keep", String::new())));
        disk
    }

    fn obstacle(&self, part: &Part, target: &str, path: &Path) -> Option<String> {
        let (shown, target) = (path.display(), Path::new(target));
        let is_own = path.is_relative() || self.is_within_the_project(path);
        let keeps_the_images = |inner: &Mount| {
            matches!(inner.source, Source::Volume(_)) && Path::new(&inner.target).starts_with(target)
        };
        if !is_own {
            Some(format!(
                "{shown} is of this host and not of the project. Add it to `mounts` if it is needed"
            ))
        } else if target.parent().is_none()
            || ["/dev", "/proc", "/sys"].iter().any(|top| target.starts_with(top))
        {
            Some("nothing can be mounted there".to_owned())
        } else if !path.is_file() && !path.is_dir() {
            Some(format!("there is no file or directory {shown}"))
        } else if path.is_dir() && part.server.is_some_and(|server| target.starts_with(server.data)) {
            Some(format!("it starts empty, without the data in {shown}"))
        } else if part.service.build.is_some() && part.service.mounts.iter().any(keeps_the_images) {
            Some("a volume within it shows files of the image, so all of it is the image's".to_owned())
        } else {
            None
        }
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
    fn mount(&mut self, part: &Part, target: &str, path: &Path, disk: &mut Disk) {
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
                disk.files.insert(escaped(&place), escaped(&self.stand_ins.in_file(&text)));
                let file = normalized(&file);
                self.remark(
                    &place,
                    part,
                    &format!("is a copy of {}, with stand-ins for its secrets", file.display()),
                );
            }
        }
        if !disk.files.contains_key(&escaped(target)) {
            disk.mounts.insert(escaped(target), escaped(&self.relative(path)));
        }
    }
}
