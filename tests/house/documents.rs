//! Rules for documents: they name only what exists, stay short, and are all part of a book.

use super::assert_none;
use super::source::{links, named_paths, root};
use std::fs;
use std::path::{Path, PathBuf};

/// Columns of a line that no tool can break for its reader.
const MAX_COLUMNS: usize = 120;
/// Lines of the root's README, and of a room's.
const MAX_README: usize = 150;
const MAX_ROOM: usize = 250;

/// The harness's manual, and the reference cluster's.
const BOOKS: [&str; 2] = ["docs", "nodes/docs"];

/// A document: its path from the root, and its text.
type Document = (PathBuf, String);

fn documents() -> Vec<Document> {
    let mut paths: Vec<PathBuf> =
        ["README.md", "CONTRIBUTING.md", "nodes/README.md", "sim/README.md", "tests/golden/README.md"]
            .map(PathBuf::from)
            .to_vec();
    for book in BOOKS {
        collect(Path::new(book), &mut paths);
    }
    paths.sort();
    paths.into_iter().map(|path| (path.clone(), fs::read_to_string(root().join(path)).unwrap())).collect()
}

fn collect(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(root().join(folder)).unwrap() {
        let path = folder.join(entry.unwrap().file_name());
        if root().join(&path).is_dir() {
            collect(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "md") {
            found.push(path);
        }
    }
}

/// What a heading is linked by.
fn anchor(heading: &str) -> String {
    let kept = heading.trim().chars().filter(|letter| letter.is_alphanumeric() || " -_".contains(*letter));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

fn has_anchor(text: &str, wanted: &str) -> bool {
    text.lines()
        .filter(|line| line.starts_with('#'))
        .any(|line| anchor(line.trim_start_matches('#')) == wanted)
}

/// What is wrong with a link of a document.
fn broken(path: &Path, text: &str, link: &str) -> Option<String> {
    let (file, heading) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { root().join(path) } else { root().join(path).parent()?.join(file) };
    let found = if file.is_empty() { Some(text.to_owned()) } else { fs::read_to_string(&target).ok() };
    // A picture is not text, and only has to exist.
    let fits = target.is_dir()
        || (heading.is_empty() && target.is_file())
        || found.is_some_and(|text| has_anchor(&text, heading));
    (!fits).then(|| format!("{}: {link}", path.display()))
}

#[test]
fn documents_name_only_what_exists() {
    let mut complaints = Vec::new();
    for (path, text) in documents() {
        // A crate that a document makes has paths of its own: they are introduced as its files.
        let made = |named: &str| text.contains(&format!("`{named}`:\n"));
        let missing =
            named_paths(&text).into_iter().filter(|named| !root().join(named).exists() && !made(named));
        complaints.extend(missing.map(|named| format!("{}: `{named}`", path.display())));
        complaints.extend(links(&text).into_iter().filter_map(|link| broken(&path, &text, link)));
    }
    assert_none("documents name what does not exist:", complaints);
}

/// Rows of tables cannot be broken; in a README they have to be short.
#[test]
fn documents_are_short_enough_to_read() {
    let mut complaints = Vec::new();
    for (path, text) in documents() {
        let is_readme = path.ends_with("README.md");
        let room = if path == Path::new("README.md") { MAX_README } else { MAX_ROOM };
        let count = text.lines().count();
        if is_readme && count > room {
            complaints.push(format!("{}: {count} lines, {room} at most", path.display()));
        }
        let long = text
            .lines()
            .enumerate()
            .filter(|(_, line)| line.chars().count() > MAX_COLUMNS && (is_readme || !line.starts_with('|')));
        complaints
            .extend(long.map(|(place, _)| format!("{}:{}: too long a line", path.display(), place + 1)));
    }
    assert_none(&format!("documents are read in {MAX_COLUMNS} columns:"), complaints);
}

#[test]
fn every_page_is_part_of_the_book() {
    for book in BOOKS {
        let summary = fs::read_to_string(root().join(book).join("SUMMARY.md")).unwrap();
        let listed = links(&summary);
        let pages =
            documents().into_iter().filter_map(|(path, _)| Some(path.strip_prefix(book).ok()?.to_owned()));
        let missing = pages.filter(|page| page != Path::new("SUMMARY.md"));
        let missing = missing.filter(|page| !listed.iter().any(|link| Path::new(link) == page));
        let missing = missing.map(|page| page.display().to_string()).collect();
        assert_none(&format!("{book}/SUMMARY.md leaves out:"), missing);
    }
}
