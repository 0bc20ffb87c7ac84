//! The host's files in a record. A program may read thousands, so a directory with many of them gets one line.

use super::DifferenceKind::{Changed, Missing, New, Other};
use super::{Difference, Surroundings, digest, hex};
use crate::scenario::Inputs;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// Ends the name of a line that stands for all files below a directory that have no other line.
const BELOW: &str = "/**";
/// Begins the names of the user's own files, which are the likeliest to change.
const OWN: &str = "${dir}";

/// By [`Surroundings::name_of`], what each was like.
pub(super) type Files = BTreeMap<String, String>;

impl Inputs {
    /// Without those that follow from others: what was read, and the directories on the way.
    pub(super) fn only_seen(&self, here: &Surroundings) -> Vec<PathBuf> {
        let on_the_way = self.seen.iter().flat_map(|path| path.ancestors().skip(1));
        let known = self.read.iter().chain(here.places.iter().map(|(_, path)| path));
        let implied: BTreeSet<&Path> = known.flat_map(|path| path.ancestors()).chain(on_the_way).collect();
        self.seen.iter().filter(|path| !implied.contains(path.as_path())).cloned().collect()
    }
}

/// How closely a program has looked at a file.
#[derive(Clone, Copy)]
pub(super) enum Look {
    Read,
    Seen,
}

impl Look {
    fn most_lines(self) -> usize {
        match self {
            Look::Read => 30,
            Look::Seen => 10,
        }
    }

    /// What such a look finds; `None` if there is nothing.
    fn at(self, path: &Path, here: &Surroundings) -> Option<String> {
        match self {
            Look::Read => {
                let is_listed = |entry: &Path| !here.unlisted.contains(entry);
                guest::fingerprint_where(path, is_listed).ok().map(hex)
            }
            Look::Seen => Some(match fs::symlink_metadata(path).ok()? {
                found if found.is_dir() => "a directory".to_owned(),
                found if found.is_symlink() => "a link".to_owned(),
                found => format!("{} bytes", found.len()),
            }),
        }
    }

    fn each(self, paths: &[PathBuf], here: &Surroundings) -> Files {
        paths.iter().filter_map(|path| Some((here.name_of(path), self.at(path, here)?))).collect()
    }

    /// The lines for these paths, as they are now.
    pub(super) fn list(self, paths: &[PathBuf], here: &Surroundings) -> Files {
        let all = self.each(paths, here);
        let lines = choose_lines(&Vec::from_iter(all.keys().map(String::as_str)), self.most_lines());
        sum_up(&all, |line| lines.contains(line))
    }

    /// The files with a line of their own that are not as they were.
    pub(super) fn changes(self, recorded: &Files, here: &Surroundings) -> Vec<Difference> {
        let change = |(name, was): (&String, &String)| {
            let now = here.path_of(name).and_then(|path| self.at(&path, here));
            let (kind, word) = if now.is_some() { (Changed, "changed:") } else { (Missing, "missing:") };
            (now.as_ref() != Some(was)).then(|| kind.at(word, shown(name, here)))
        };
        recorded.iter().filter(|(name, _)| !name.ends_with(BELOW)).filter_map(change).collect()
    }

    /// Where the `paths` of another run are not the recorded ones: the directories in which as many files have another
    /// hash; and what may only follow from a run that has gone another way, which is other files.
    pub(super) fn others(
        self,
        recorded: &Files,
        paths: &[PathBuf],
        here: &Surroundings,
    ) -> [Vec<Difference>; 2] {
        let now = sum_up(&self.each(paths, here), |line| recorded.contains_key(line));
        let count = |state: &str| state.split_once(' ').map(|(_, count)| count.to_owned());
        let [mut changed, mut others] = [Vec::new(), Vec::new()];
        for (line, was) in recorded.iter().filter(|(line, was)| now.get(*line) != Some(was)) {
            let Some(directory) = line.strip_suffix(BELOW).map(|name| shown(name, here)) else { continue };
            match now.get(line).is_some_and(|now| count(now) == count(was)) {
                true => changed.push(Changed.at("changed: a file below", directory)),
                false => others.push(Other.at("other files below", directory)),
            }
        }
        let new = now.keys().filter(|name| !recorded.contains_key(*name));
        others.extend(new.map(|name| New.at("new:", shown(name, here))));
        [changed, others]
    }
}

fn shown(name: &str, here: &Surroundings) -> PathBuf {
    here.path_of(name).unwrap_or_else(|| name.into())
}

/// Each file goes to the nearest line that `exists`, or keeps one of its own.
fn sum_up(all: &Files, exists: impl Fn(&str) -> bool) -> Files {
    let mut members: BTreeMap<String, Vec<[&str; 2]>> = BTreeMap::new();
    for (name, state) in all {
        let above = name.rmatch_indices('/').map(|(end, _)| &name[..end]);
        let directories = [name.as_str()].into_iter().chain(above).map(|top| format!("{top}{BELOW}"));
        let line = [name.clone()].into_iter().chain(directories).find(|line| exists(line));
        members.entry(line.unwrap_or_else(|| name.clone())).or_default().push([name, state]);
    }
    let sum = |(line, members): (String, Vec<[&str; 2]>)| match line.ends_with(BELOW) {
        true => (line, format!("{} of {} files", digest(members.concat()), members.len())),
        false => (line, members[0][1].to_owned()),
    };
    members.into_iter().map(sum).collect()
}

/// Names that have the first `length` bytes in common.
struct Group<'a> {
    length: usize,
    names: Vec<&'a str>,
}

impl<'a> Group<'a> {
    /// By the next part of their paths.
    fn parts(&self) -> Vec<Group<'a>> {
        let mut parts: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for name in &self.names {
            let next = name.match_indices('/').map(|(end, _)| end).find(|end| *end > self.length);
            parts.entry(&name[..next.unwrap_or(name.len())]).or_default().push(name);
        }
        parts.into_iter().map(|(top, names)| Group { length: top.len(), names }).collect()
    }

    fn line(&self) -> String {
        match self.names[..] {
            [only] => only.to_owned(),
            _ => format!("{}{BELOW}", &self.names[0][..self.length]),
        }
    }
}

/// Directories are spelled out while there is room: the user's own first, then those that take the fewest lines.
fn choose_lines(names: &[&str], most: usize) -> BTreeSet<String> {
    let mut groups = Group { length: 0, names: names.to_vec() }.parts();
    loop {
        let open = groups.iter().enumerate().filter(|(_, group)| group.names.len() > 1);
        let costs =
            open.map(|(index, group)| (!group.names[0].starts_with(OWN), group.parts().len() - 1, index));
        let fitting = costs.filter(|(_, more, _)| *more == 0 || groups.len() + more <= most);
        let Some((.., index)) = fitting.min() else { break };
        let parts = groups.swap_remove(index).parts();
        groups.extend(parts);
    }
    let is_system_file =
        |name: &&&str| Path::new(name).parent() == Some(OWN.as_ref()) && name.ends_with(".toml");
    let system_files = names.iter().filter(is_system_file).take(2).map(|name| (*name).to_owned());
    groups.iter().map(Group::line).chain(system_files).collect()
}
