//! `rt` has what tokio has, under the same names and with the same signatures, or `docs/rt.md` says why not.
//!
//! Reads the source of the tokio that the lock file names. Leaves out traits, apart from `From` for
//! `io::Error`, and what tokio has only on other systems or behind `tokio_unstable`.

use super::assert_none;
use super::source::root;
use quote::quote;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use syn::{Attribute, File, FnArg, ImplItem, Item, ReturnType, Signature, Type, Visibility};

/// Modules that both have, with the places of tokio's.
const MODULES: [(&str, &[&str]); 6] = [
    ("net", &["net"]),
    ("time", &["time"]),
    ("task", &["task", "runtime/task/join.rs", "runtime/task/abort.rs", "runtime/task/error.rs"]),
    ("fs", &["fs"]),
    ("signal", &["signal"]),
    ("sync/watch", &["sync/watch.rs"]),
];

/// By `module::function` or `module::Type::method`: the signature without the names of its arguments.
type Api = BTreeMap<String, String>;

fn tokio() -> PathBuf {
    let cargo = std::env::var("CARGO").unwrap_or_else(|_| "cargo".into());
    // Not offline: it reads packages that no build needs, which a new machine has not fetched.
    let arguments = ["metadata", "--locked", "--format-version", "1"];
    let output = Command::new(cargo).args(arguments).current_dir(root()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let metadata: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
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
    let texts = attributes.iter().filter(|attribute| !attribute.path().is_ident("cfg_attr"));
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
        let text = quote!(#ty).to_string();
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
    let (_, path, _) = block.trait_.as_ref()?;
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

/// What `docs/rt.md` says that `rt` does not have: names, of which the last part may be `*`.
fn left_out() -> Vec<String> {
    let page = fs::read_to_string(root().join("docs/rt.md")).unwrap();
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
    let mut complaints = Vec::new();
    for (name, signature) in theirs.iter().filter(|(_, signature)| *signature != NAMED) {
        let owner = name.rsplit_once("::").map_or("", |(owner, _)| owner);
        if ours.get(owner).is_some_and(|text| text == HANDED_ON) && !ours.contains_key(name) {
            continue;
        }
        let excused = left_out.iter().any(|pattern| matches(pattern, name));
        match ours.get(name) {
            None if !excused => complaints.push(format!("{name} is missing: {signature}")),
            Some(_) if excused => complaints.push(format!("{name} is there, and said to be left out")),
            Some(own) if own != signature => complaints.push(format!("{name}: {own}; tokio: {signature}")),
            _ => {}
        }
    }
    let stale = left_out.iter().filter(|pattern| !theirs.keys().any(|name| matches(pattern, name)));
    complaints.extend(stale.map(|pattern| format!("tokio has no {pattern}")));
    assert_none("rt differs from tokio (docs/rt.md says what is left out, and why):", complaints);
}
