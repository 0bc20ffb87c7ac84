//! The descriptors of a gRPC service's methods and messages, from whichever files there are.
//!
//! `source` compiles `.proto` files, and `imports` adds the imports that a server leaves out.

mod imports;
mod source;

pub use source::compile;

use prost::Message;
use prost_reflect::DescriptorPool;
use prost_reflect::prost_types::{FileDescriptorProto, FileDescriptorSet};
use std::collections::{BTreeMap, BTreeSet};

/// Files by their names.
pub type Files = BTreeMap<String, FileDescriptorProto>;

/// Reads what `protoc -o` wrote. The error continues a sentence that begins with the file's name.
pub fn protoset(bytes: &[u8]) -> Result<DescriptorPool, String> {
    let advice = "make one with `protoc --include_imports -o FILE service.proto`";
    let set = FileDescriptorSet::decode(bytes).map_err(|_| format!("is not a descriptor set; {advice}"))?;
    match pool(set.file.into_iter().map(|file| (file.name().to_owned(), file)).collect()) {
        (_, Some(error)) => Err(format!("is not a complete descriptor set ({error}); {advice}")),
        (pool, None) if pool.services().len() == 0 => Err(format!("describes no service; {advice}")),
        (pool, None) => Ok(pool),
    }
}

/// Reads one file, as a server's reflection sends it.
pub fn file(bytes: &[u8]) -> Result<FileDescriptorProto, prost::DecodeError> {
    FileDescriptorProto::decode(bytes)
}

/// The imports that are not among the `files`.
pub fn missing(files: &Files) -> BTreeSet<String> {
    let imports = files.values().flat_map(|file| &file.dependency);
    imports.filter(|name| !files.contains_key(*name)).cloned().collect()
}

/// All `files` that make sense, and what is wrong with the first that does not.
pub fn pool(files: Files) -> (DescriptorPool, Option<String>) {
    let (mut pool, mut error) = as_declared(files.clone());
    if error.is_some() {
        let mended = as_declared(imports::declare(files));
        if mended.1.is_none() || mended.0.services().len() > pool.services().len() {
            (pool, error) = mended;
        }
    }
    (with_well_known_types(pool), error)
}

/// Adds the types that an `Any` may hold without an import.
fn with_well_known_types(mut pool: DescriptorPool) -> DescriptorPool {
    for name in ["duration", "empty", "field_mask", "struct", "timestamp", "wrappers"] {
        if let Some(file) =
            DescriptorPool::global().get_file_by_name(&format!("google/protobuf/{name}.proto"))
        {
            // It is refused if another file has these types.
            let _added = pool.add_file_descriptor_proto(file.file_descriptor_proto().clone());
        }
    }
    pool
}

/// A missing import is one of Google's well-known files, or is taken to be empty: servers often lack those that
/// only define options.
fn as_declared(mut files: Files) -> (DescriptorPool, Option<String>) {
    let well_known = DescriptorPool::global();
    let mut absent = missing(&files);
    while let Some(name) = absent.pop_first() {
        let file = well_known.get_file_by_name(&name).map(|file| file.file_descriptor_proto().clone());
        let file =
            file.unwrap_or_else(|| FileDescriptorProto { name: Some(name.clone()), ..Default::default() });
        absent.extend(file.dependency.iter().filter(|name| !files.contains_key(*name)).cloned());
        files.insert(name, file);
    }
    let (mut pool, mut first_error) = (DescriptorPool::new(), None);
    while !files.is_empty() {
        let is_ready =
            |file: &&FileDescriptorProto| file.dependency.iter().all(|name| !files.contains_key(name));
        let ready: Vec<_> = files.values().filter(is_ready).map(|file| file.name().to_owned()).collect();
        if ready.is_empty() {
            return (pool, Some("its files import each other".to_owned()));
        }
        for file in ready.iter().filter_map(|name| files.remove(name)) {
            if let Err(error) = pool.add_file_descriptor_proto(file) {
                first_error.get_or_insert(error.to_string());
            }
        }
    }
    (pool, first_error)
}
