//! The imports that a file needs and does not declare. Node's reflection describes files that way. Pure.

use super::Files;
use prost_reflect::DescriptorPool;
use prost_reflect::prost_types::{DescriptorProto, FileDescriptorProto};
use std::collections::{BTreeMap, BTreeSet};

/// Lets each file import those that define the types which it names in full, Google's well-known files included.
pub(super) fn declare(mut files: Files) -> Files {
    let well_known = Vec::from_iter(DescriptorPool::global().file_descriptor_protos().cloned());
    let mut owners = BTreeMap::new();
    for file in well_known.iter().chain(files.values()) {
        let messages = file.message_type.iter().map(DescriptorProto::name);
        for name in messages.chain(file.enum_type.iter().map(|it| it.name())) {
            owners.insert(format!("{}.{name}", file.package()), file.name().to_owned());
        }
    }
    for file in files.values_mut() {
        // A nested type is in the file of the type around it.
        let owner = |name: &str| {
            let name = name.trim_start_matches('.');
            let mut ends = name.match_indices('.').map(|(end, _)| end).chain([name.len()]);
            ends.find_map(|end| owners.get(&name[..end]))
        };
        let needed: BTreeSet<&String> = type_names(file).into_iter().filter_map(owner).collect();
        for name in needed {
            if name != file.name() && !file.dependency.contains(name) {
                file.dependency.push(name.clone());
            }
        }
    }
    files
}

fn type_names(file: &FileDescriptorProto) -> Vec<&str> {
    let methods = file.service.iter().flat_map(|service| &service.method);
    let mut names = Vec::from_iter(methods.flat_map(|method| [method.input_type(), method.output_type()]));
    let mut messages = Vec::from_iter(&file.message_type);
    while let Some(message) = messages.pop() {
        names.extend(message.field.iter().map(|field| field.type_name()));
        messages.extend(&message.nested_type);
    }
    names
}
