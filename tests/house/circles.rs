//! No import circles between files of different folders.
//!
//! Reads `use` lines and paths that begin with `crate::` or `super::`, and follows what a module hands on (`pub use`).
//! Leaves out what macros write, and tests.

use super::source::{Source, rust_files};
use super::{EVERYTHING, assert_none};
use std::collections::{BTreeMap, BTreeSet};

type Module = Vec<String>;

/// The modules of a crate, and what they import of each other.
struct Crate<'a> {
    files: BTreeMap<Module, &'a Source>,
    /// What a module hands on: by module and name, where it comes from.
    handed_on: BTreeMap<(Module, String), Module>,
}

/// A file as a module: `src/a/mod.rs` is `a`, and the crate's root is nothing.
fn module(path: &str) -> Option<(String, Module)> {
    let (folder, file) = path.split_once("/src/")?;
    let mut parts: Module = file.strip_suffix(".rs")?.split('/').map(str::to_owned).collect();
    parts.pop_if(|last| matches!(last.as_str(), "mod" | "lib" | "main"));
    Some((folder.to_owned(), parts))
}

/// Source without comments and without tests.
fn code(source: &Source) -> String {
    let product = source.text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let lines = product.lines().filter(|line| !line.trim_start().starts_with("//"));
    lines.collect::<Vec<_>>().join("\n")
}

/// `a::{b, c::{d, e}}` as single paths.
fn flattened(tree: &str) -> Vec<String> {
    let Some(open) = tree.find('{') else { return vec![tree.to_owned()] };
    let (before, inside) = (&tree[..open], &tree[open + 1..tree.rfind('}').unwrap_or(tree.len())]);
    let (mut depth, mut parts) = (0, vec![String::new()]);
    for letter in inside.chars() {
        depth += i32::from(letter == '{') - i32::from(letter == '}');
        match letter {
            ',' if depth == 0 => parts.push(String::new()),
            _ => parts.last_mut().unwrap().push(letter),
        }
    }
    let parts = parts.iter().filter(|part| !part.is_empty());
    parts.flat_map(|part| flattened(part)).map(|part| format!("{before}{part}")).collect()
}

/// The trees after `use`, or after `pub use`.
fn trees(code: &str, handed_on: bool) -> Vec<String> {
    let mut found = Vec::new();
    let mut lines = code.lines();
    while let Some(line) = lines.next() {
        let Some((before, tree)) = line.trim_start().split_once("use ") else { continue };
        let is_use = before.is_empty() || before.starts_with("pub") && before.ends_with(' ');
        if !is_use || before.is_empty() == handed_on {
            continue;
        }
        let mut tree = tree.to_owned();
        while !tree.contains(';') {
            let Some(line) = lines.next() else { break };
            tree.push_str(line);
        }
        let tree = tree.replace(" as ", "@");
        found.push(tree.split(';').next().unwrap_or_default().split_whitespace().collect());
    }
    found
}

/// The same as lists of names, each with the name that it has here.
fn uses(code: &str, handed_on: bool) -> Vec<(Module, String)> {
    let named = |path: String| {
        let (path, alias) = path.split_once('@').unwrap_or((&path, ""));
        let path: Module = path.split("::").map(str::to_owned).collect();
        let name = if alias.is_empty() { path.last().cloned().unwrap_or_default() } else { alias.into() };
        (path, name)
    };
    trees(code, handed_on).iter().flat_map(|tree| flattened(tree)).map(named).collect()
}

/// Paths that stand in the middle of code.
fn inline(code: &str) -> Vec<Module> {
    let is_name = |letter: char| letter.is_alphanumeric() || letter == '_' || letter == ':';
    let words = code.split(|letter| !is_name(letter));
    let words = words.filter(|word| word.starts_with("crate::") || word.starts_with("super::"));
    words.map(|word| word.trim_end_matches(':').split("::").map(str::to_owned).collect()).collect()
}

impl<'a> Crate<'a> {
    fn new(files: BTreeMap<Module, &'a Source>) -> Self {
        let mut all = Crate { files, handed_on: BTreeMap::new() };
        for (module, source) in all.files.clone() {
            for (path, name) in uses(&code(source), true) {
                if let Some(path) = all.absolute(&module, &path) {
                    all.handed_on.insert((module.clone(), name), path);
                }
            }
        }
        all
    }

    /// A path from the crate's root; `None` if it leads into another crate.
    fn absolute(&self, here: &Module, path: &[String]) -> Option<Module> {
        let (mut base, mut rest) = (here.clone(), path);
        match path.first()?.as_str() {
            "crate" => (base, rest) = (Vec::new(), &path[1..]),
            "super" | "self" => {
                while let Some(("super" | "self", _)) = rest.first().map(|part| (part.as_str(), ())) {
                    if rest[0] == "super" {
                        base.pop();
                    }
                    rest = &rest[1..];
                }
            }
            first => {
                let child = [&here[..], &[first.to_owned()]].concat();
                self.files.contains_key(&child).then_some(())?;
            }
        }
        Some([&base[..], rest].concat())
    }

    /// The file that a path leads to in the end.
    fn target(&self, path: &Module, depth: usize) -> Option<&'a Source> {
        let place = (0..=path.len()).rev().find(|length| self.files.contains_key(&path[..*length]))?;
        let module = path[..place].to_vec();
        if let Some(name) = path.get(place).filter(|_| depth < 5)
            && let Some(origin) = self.handed_on.get(&(module.clone(), name.clone()))
        {
            return self.target(&[&origin[..], &path[place + 1..]].concat(), depth + 1);
        }
        self.files.get(&module).copied()
    }

    /// By file, the files that it imports.
    fn imports(&self) -> BTreeMap<&'a str, BTreeSet<&'a str>> {
        let of = |(module, source): (&Module, &&'a Source)| {
            let code = code(source);
            let paths = uses(&code, false).into_iter().map(|(path, _)| path).chain(inline(&code));
            let found = paths.filter_map(|path| self.target(&self.absolute(module, &path)?, 0));
            let found = found.map(|found| found.path.as_str()).filter(|found| *found != source.path);
            (source.path.as_str(), found.collect())
        };
        self.files.iter().map(of).collect()
    }
}

fn folder(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(folder, _)| folder)
}

/// All that can be reached from a file.
fn reached<'a>(from: &'a str, imports: &BTreeMap<&'a str, BTreeSet<&'a str>>) -> BTreeSet<&'a str> {
    let (mut found, mut open) = (BTreeSet::new(), vec![from]);
    while let Some(file) = open.pop() {
        let next = imports.get(file).into_iter().flatten();
        open.extend(next.filter(|file| found.insert(**file)));
    }
    found
}

fn circles(sources: &[Source]) -> Vec<String> {
    let mut crates: BTreeMap<String, BTreeMap<Module, &Source>> = BTreeMap::new();
    for source in sources.iter().filter(|source| !source.is_test()) {
        if let Some((folder, module)) = module(&source.path) {
            crates.entry(folder).or_default().insert(module, source);
        }
    }
    let mut found = Vec::new();
    for files in crates.into_values() {
        let imports = Crate::new(files).imports();
        let reached: BTreeMap<_, _> = imports.keys().map(|file| (*file, reached(file, &imports))).collect();
        for (file, imported) in &imports {
            let back = imported.iter().filter(|other| reached[*other].contains(file));
            let back = back.filter(|other| folder(file) != folder(other));
            found.extend(back.map(|other| format!("{file} and {other} import each other, directly or not")));
        }
    }
    found
}

#[test]
fn no_circles_between_folders() {
    let sources = rust_files(&EVERYTHING);
    assert_none("files of different folders do not import each other in a circle:", circles(&sources));
}

#[test]
fn circles_are_seen() {
    let file = |path: &str, text: &str| Source { path: path.into(), text: text.into() };
    let lib = "mod a;\nmod b;\npub use a::Inner;\n";
    let through = [
        file("x/src/lib.rs", lib),
        file("x/src/a/mod.rs", "//! crate::b::Two\nmod inner;\npub use inner::Inner;\n"),
        file("x/src/a/inner.rs", "use crate::b::{One, deep::{Three, Two}};\n"),
        file("x/src/b/mod.rs", "use crate::Inner;\n"),
    ];
    let found = circles(&through);
    assert_eq!(found.len(), 2, "{found:?}");
    assert!(found[0].starts_with("x/src/a/inner.rs and x/src/b/mod.rs"), "{found:?}");
    let one_way = [
        file("x/src/lib.rs", lib),
        file("x/src/a/mod.rs", "use super::b::Two;\n"),
        file("x/src/b/mod.rs", ""),
    ];
    assert_eq!(circles(&one_way), Vec::<String>::new());
}
