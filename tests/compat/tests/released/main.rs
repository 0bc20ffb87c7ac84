//! What a program written against the release relies on: paths, types, flags, exit codes and files.

#![allow(clippy::disallowed_methods, reason = "it reads real files")]

mod campaigns;
mod files;
mod flags;
mod load;
mod paths;
mod scenarios;
mod specification;
mod tutorial;

/// A file that the release wrote or read.
fn file(name: &str) -> std::path::PathBuf {
    std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("files").join(name)
}
