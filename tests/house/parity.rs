//! `rt` has what tokio has, under the same names and with the same signatures, or `docs/porting.md` says why not.
//!
//! Reads the source of the tokio that the lock file names, once for its functions and once for the paths that its
//! modules export. Leaves out implementations of traits, apart from `From` for `io::Error`, and what
//! tokio has only on other systems or behind `tokio_unstable`.

use super::assert_none;
use super::builds::metadata;
use super::source::root;
use quote::quote;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use syn::{Attribute, File, FnArg, ImplItem, Item, ReturnType, Signature, Type, UseTree, Visibility};

/// Modules that both have, with the places of tokio's.
const MODULES: [(&str, &[&str]); 6] = [
    ("net", &["net"]),
    ("time", &["time"]),
    (
        "task",
        &[
            "task",
            "runtime/task/join.rs",
            "runtime/task/abort.rs",
            "runtime/task/error.rs",
            "runtime/task/id.rs",
        ],
    ),
    ("fs", &["fs"]),
    ("signal", &["signal"]),
    ("sync/watch", &["sync/watch.rs"]),
];

/// Modules whose paths `docs/porting.md` rewrites from `tokio::` to `rt::`.
const REWRITTEN: [&str; 7] = ["fs", "io", "net", "signal", "sync", "task", "time"];

/// By `module::function` or `module::Type::method`: the signature without the names of its arguments.
type Api = BTreeMap<String, String>;

fn tokio() -> PathBuf {
    let metadata = metadata("");
    let mut packages = metadata["packages"].as_array().unwrap().iter();
    let found = packages.find(|package| package["name"] == "tokio").unwrap();
    Path::new(found["manifest_path"].as_str().unwrap()).with_file_name("src")
}

/// In place of a signature, for what is tokio's own,
const HANDED_ON: &str = "handed on";
/// and for a name that a module has from another one of the same crate.
const NAMED: &str = "named";

/// What no usual build has.
const UNUSUAL: [&str; 8] =
    ["test", "windows", "unstable", "hidden", "deprecated", "loom", "uring", "taskdump"];

fn is_usual(visibility: &Visibility, attributes: &[Attribute]) -> bool {
    // These two never decide whether an item exists, whatever words they hold.
    let is_inert = |path: &syn::Path| path.is_ident("cfg_attr") || path.is_ident("allow");
    let texts = attributes.iter().filter(|attribute| !is_inert(attribute.path()));
    let texts = texts.filter(|attribute| {
        !attribute.path().is_ident("doc") || quote!(#attribute).to_string().contains("hidden")
    });
    let mut texts =
        texts.map(|attribute| quote!(#attribute).to_string()).filter(|text| !text.contains("not ("));
    let is_inner = texts.any(|text| text.len() < 200 && UNUSUAL.iter().any(|word| text.contains(word)));
    matches!(visibility, Visibility::Public(_)) && !is_inner
}

/// tokio wraps much in macros such as `cfg_net!`.
fn is_usual_macro(path: &syn::Path) -> bool {
    let name = path.segments.last().map(|segment| segment.ident.to_string()).unwrap_or_default();
    name.starts_with("cfg_") && !name.contains("not_") && !UNUSUAL.iter().any(|word| name.contains(word))
}

/// A signature as both sides write it: paths without their modules, arguments without their names.
fn shown(signature: &Signature, owner: &str) -> String {
    let text = |ty: &Type| {
        let mut text = quote!(#ty).to_string();
        // tokio has halves of the same name for each kind of stream; `rt` has one pair, generic over `S`.
        if owner.ends_with("Half") {
            text = text.replace(" < S >", "").replace("TcpStream", "S").replace("UnixStream", "S");
        }
        let words: Vec<&str> = text.split_whitespace().collect();
        let is_module = |place: usize| words.get(place + 1) == Some(&"::");
        let kept = words.iter().enumerate().filter(|(place, word)| **word != "::" && !is_module(*place));
        let kept = kept.map(|(_, word)| if *word == "Self" { owner } else { word });
        kept.filter(|word| !word.starts_with('\'') && *word != ",").collect::<Vec<_>>().join(" ")
    };
    let arguments = signature.inputs.iter().map(|argument| match argument {
        FnArg::Receiver(_) => "self".to_owned(),
        FnArg::Typed(typed) => text(&typed.ty),
    });
    let output = match &signature.output {
        ReturnType::Default => String::new(),
        ReturnType::Type(_, ty) => text(ty),
    };
    let kind = if signature.asyncness.is_some() { "async " } else { "" };
    format!("{kind}({}) -> {output}", arguments.collect::<Vec<_>>().join(", "))
}

fn collect(module: &str, items: Vec<Item>, api: &mut Api) {
    for item in items {
        match item {
            Item::Fn(function) if is_usual(&function.vis, &function.attrs) => {
                api.insert(format!("{module}::{}", function.sig.ident), shown(&function.sig, ""));
            }
            Item::Impl(block) if block.trait_.is_none() => collect_methods(module, block, api),
            Item::Impl(block) => {
                let name = io_error_from(&block).map(|error| format!("{module}::{error} as io::Error"));
                api.extend(name.map(|name| (name, "From".to_owned())));
            }
            Item::Macro(wrapped) if is_usual_macro(&wrapped.mac.path) => {
                let items = syn::parse2::<File>(wrapped.mac.tokens).map(|file| file.items);
                collect(module, items.unwrap_or_default(), api);
            }
            Item::Use(handed_on) if is_usual(&handed_on.vis, &handed_on.attrs) => {
                let names = quote!(#handed_on).to_string();
                let origin = if names.contains("tokio ::") { HANDED_ON } else { NAMED };
                let names = names.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
                for name in names {
                    api.entry(format!("{module}::{name}")).or_insert_with(|| origin.to_owned());
                }
            }
            Item::Mod(inner) if is_usual(&inner.vis, &inner.attrs) => {
                collect(module, inner.content.map(|(_, items)| items).unwrap_or_default(), api);
            }
            _ => {}
        }
    }
}

/// The error that this block turns into one of input and output, so that `?` works.
fn io_error_from(block: &syn::ItemImpl) -> Option<String> {
    let (path, _) = block.trait_.as_ref()?;
    let own = &block.self_ty;
    let is_io = quote!(#own).to_string().ends_with("io :: Error");
    let text = quote!(#path).to_string();
    text.strip_prefix("From < ").filter(|_| is_io)?.strip_suffix(" >").map(str::to_owned)
}

fn collect_methods(module: &str, block: syn::ItemImpl, api: &mut Api) {
    let Type::Path(path) = &*block.self_ty else { return };
    let owner = path.path.segments.last().unwrap().ident.clone();
    for item in block.items {
        match item {
            ImplItem::Fn(method) if is_usual(&method.vis, &method.attrs) => {
                let signature = shown(&method.sig, &owner.to_string());
                api.insert(format!("{module}::{owner}::{}", method.sig.ident), signature);
            }
            ImplItem::Macro(wrapped) if is_usual_macro(&wrapped.mac.path) => {
                let methods = wrapped.mac.tokens;
                let file = syn::parse2::<File>(quote!(impl #owner { #methods }));
                collect(module, file.map(|file| file.items).unwrap_or_default(), api);
            }
            _ => {}
        }
    }
}

fn read(module: &str, place: &Path, api: &mut Api) {
    if place.is_dir() {
        let entries = fs::read_dir(place).unwrap().map(|entry| entry.unwrap().path());
        let inner = |path: &PathBuf| {
            let name = path.file_stem().unwrap().to_string_lossy().into_owned();
            !UNUSUAL.iter().any(|word| name.contains(word)) && name != "mocks"
        };
        entries.filter(inner).for_each(|path| read(module, &path, api));
    } else if let Ok(text) = fs::read_to_string(place) {
        collect(module, syn::parse_file(&text).unwrap().items, api);
    }
}

/// Public paths such as `net::tcp::OwnedReadHalf`, each with whether it is a re-export from tokio.
type Exports = BTreeMap<String, bool>;

/// The paths below [`REWRITTEN`] in a crate's `source`, in a build with or without the feature `sim`.
fn exports(source: &Path, sim: bool) -> Exports {
    let mut found = Exports::new();
    for module in REWRITTEN {
        export(module, items_of(&source.join(module)), &source.join(module), sim, &mut found);
    }
    found
}

fn items_of(module: &Path) -> Vec<Item> {
    let text = fs::read_to_string(module.with_extension("rs"))
        .or_else(|_| fs::read_to_string(module.join("mod.rs")));
    text.map(|text| syn::parse_file(&text).unwrap().items).unwrap_or_default()
}

fn export(module: &str, items: Vec<Item>, directory: &Path, sim: bool, found: &mut Exports) {
    let other_build = if sim { "cfg (not (feature = \"sim\"))" } else { "cfg (feature = \"sim\")" };
    let is_built = |visibility: &Visibility, attributes: &[Attribute]| {
        is_usual(visibility, attributes)
            && !attributes.iter().any(|it| quote!(#it).to_string().contains(other_build))
    };
    for item in items {
        let name = match item {
            Item::Const(it) if is_built(&it.vis, &it.attrs) => it.ident,
            Item::Enum(it) if is_built(&it.vis, &it.attrs) => it.ident,
            Item::Fn(it) if is_built(&it.vis, &it.attrs) => it.sig.ident,
            Item::Struct(it) if is_built(&it.vis, &it.attrs) => it.ident,
            Item::Trait(it) if is_built(&it.vis, &it.attrs) => it.ident,
            Item::Type(it) if is_built(&it.vis, &it.attrs) => it.ident,
            Item::Mod(it) if is_built(&it.vis, &it.attrs) && it.ident != "windows" => {
                let directory = directory.join(it.ident.to_string());
                let items = it.content.map_or_else(|| items_of(&directory), |(_, items)| items);
                export(&format!("{module}::{}", it.ident), items, &directory, sim, found);
                it.ident
            }
            Item::Use(it) if is_built(&it.vis, &it.attrs) => {
                let is_tokios = matches!(&it.tree, UseTree::Path(path) if path.ident == "tokio");
                found.extend(leaves(&it.tree).iter().map(|name| (format!("{module}::{name}"), is_tokios)));
                continue;
            }
            Item::Macro(it) if exports_on_linux(&it.mac.path) => {
                let items = syn::parse2::<File>(it.mac.tokens).map(|file| file.items);
                export(module, items.unwrap_or_default(), directory, sim, found);
                continue;
            }
            _ => continue,
        };
        found.insert(format!("{module}::{name}"), false);
    }
}

fn exports_on_linux(wrapper: &syn::Path) -> bool {
    let is_one_of = |names: [&str; 2]| names.iter().any(|name| wrapper.is_ident(name));
    is_one_of(["feature", "cfg_not_wasip1"])
        || is_usual_macro(wrapper) && !is_one_of(["cfg_aio", "cfg_trace"])
}

fn leaves(tree: &UseTree) -> Vec<String> {
    match tree {
        UseTree::Path(path) => leaves(&path.tree),
        UseTree::Name(name) => vec![name.ident.to_string()],
        UseTree::Rename(renamed) => vec![renamed.rename.to_string()],
        UseTree::Group(group) => group.items.iter().flat_map(leaves).collect(),
        UseTree::Glob(_) => Vec::new(),
    }
}

/// True if `path`, or a module above it, is re-exported from tokio.
fn is_handed_on(path: &str, ours: &Exports) -> bool {
    ours.iter().any(|(own, is_tokios)| *is_tokios && matches(own, path))
}

/// A path, and its forms without inner modules, in which functions are named: `net::unix::UCred`, `net::UCred`.
fn spellings(path: &str) -> Vec<String> {
    let parts: Vec<&str> = path.split("::").collect();
    (1..parts.len()).map(|from| format!("{}::{}", parts[0], parts[from..].join("::"))).collect()
}

/// What `docs/porting.md` says that `rt` does not have: names, of which the last part may be `*`.
fn left_out() -> Vec<String> {
    let page = fs::read_to_string(root().join("docs/porting.md")).unwrap();
    let table = page.split("| left out | why |").nth(1).expect("a table of what is left out");
    let rows = table.lines().skip(2).take_while(|line| line.starts_with('|'));
    let names = rows.flat_map(|row| row.split('|').nth(1).unwrap().split('`').skip(1).step_by(2));
    names.map(str::to_owned).collect()
}

fn matches(pattern: &str, name: &str) -> bool {
    match pattern.strip_suffix('*') {
        Some(begin) => name.starts_with(begin),
        None => name == pattern || name.starts_with(&format!("{pattern}::")),
    }
}

#[test]
fn rt_exports_the_paths_that_tokio_exports() {
    let (theirs, left_out) = (exports(&tokio(), false), left_out());
    for path in ["time::Duration", "net::tcp::OwnedReadHalf", "task::futures::TaskLocalFuture", "fs::symlink"]
    {
        assert!(theirs.contains_key(path), "{path} was not seen in tokio");
    }
    let is_excused =
        |path: &str| spellings(path).iter().any(|name| left_out.iter().any(|it| matches(it, name)));
    let mut complaints = Vec::new();
    for (sim, build) in [(true, "with"), (false, "without")] {
        let ours = exports(&root().join("sim/rt/src"), sim);
        let missing = theirs.keys().filter(|path| !ours.contains_key(*path) && !is_handed_on(path, &ours));
        let missing = missing.filter(|path| !is_excused(path));
        complaints.extend(missing.map(|path| format!("{path} is missing {build} the feature `sim`")));
    }
    assert_none("rt lacks paths of tokio (docs/porting.md says what is left out, and why):", complaints);
}

#[test]
fn rt_has_what_tokio_has() {
    let (mut theirs, mut ours) = (Api::new(), Api::new());
    let source = tokio();
    for (module, places) in MODULES {
        let name = module.rsplit('/').next().unwrap();
        places.iter().for_each(|place| read(name, &source.join(place), &mut theirs));
        let here = root().join("sim/rt/src").join(module);
        read(name, &here, &mut ours);
        read(name, &here.with_extension("rs"), &mut ours);
    }
    assert!(theirs.len() > 200, "tokio has only {} functions", theirs.len());
    let left_out = left_out();
    let (their_paths, our_paths) = (exports(&source, false), exports(&root().join("sim/rt/src"), true));
    let handed_on = their_paths.keys().filter(|path| is_handed_on(path, &our_paths));
    let handed_on: Vec<String> = handed_on.filter_map(|path| spellings(path).pop()).collect();
    let (mut complaints, mut excuses) = (Vec::new(), 0);
    for (name, signature) in theirs.iter().filter(|(_, signature)| *signature != NAMED) {
        let owner = name.rsplit_once("::").map_or("", |(owner, _)| owner);
        if ours.get(owner).is_some_and(|text| text == HANDED_ON) && !ours.contains_key(name) {
            continue;
        }
        let excused = left_out.iter().any(|pattern| matches(pattern, name));
        excuses += usize::from(excused);
        let is_tokios =
            ours.get(name).is_none_or(|own| own == HANDED_ON) && handed_on.iter().any(|it| matches(it, name));
        match ours.get(name) {
            _ if is_tokios && !excused => {}
            None if !excused => complaints.push(format!("{name} is missing: {signature}")),
            Some(_) if excused => complaints.push(format!("{name} is there, and said to be left out")),
            // `JoinError` is an enum without room for an id, so the functions that give ids wrap it.
            Some(own) if own.replace("JoinErrorWithId", "JoinError") != *signature => {
                complaints.push(format!("{name}: {own}; tokio: {signature}"));
            }
            _ => {}
        }
    }
    println!("{} entries leave out {excuses} of tokio's functions", left_out.len());
    let names: Vec<String> =
        their_paths.keys().flat_map(|path| spellings(path)).chain(theirs.into_keys()).collect();
    let stale = left_out.iter().filter(|pattern| !names.iter().any(|name| matches(pattern, name)));
    complaints.extend(stale.map(|pattern| format!("tokio has no {pattern}")));
    assert_none("rt differs from tokio (docs/porting.md says what is left out, and why):", complaints);
}
