//! What a service finds at a path: volumes, bind mounts, configs and secrets.

use super::node::{Node, Value};
use crate::FileError;
use seedstorm_workloads::spec::unknown;
use std::path::PathBuf;

pub(crate) struct Mount {
    pub(crate) target: String,
    pub(crate) source: Source,
}

pub(crate) enum Source {
    /// A file or a directory of this host.
    Host(PathBuf),
    /// With its name, if it has one.
    Volume(Option<String>),
    Memory,
    Content(String),
    /// Only an engine has it. This says what it is.
    Engine(&'static str),
}

pub(super) fn mounts(service: &Node, model: &Node) -> Result<Vec<Mount>, FileError> {
    let mut mounts = Vec::new();
    for (target, volume) in service.fields_of("volumes")? {
        let source = match (volume.needs("type")?.text()?, volume.text_of("source")?) {
            ("bind", _) => Source::Host(volume.needs("source")?.path()?),
            ("volume", None) => Source::Volume(None),
            ("volume", Some(name)) => named_volume(name, declared(model, "volumes", name, volume)?)?,
            ("tmpfs", _) => Source::Memory,
            _ => Source::Engine("a mount of this type"),
        };
        mounts.push(Mount { target: target.to_owned(), source });
    }
    for item in service.items_of("tmpfs")? {
        let target = item.text()?.split(':').next().unwrap_or_default().to_owned();
        mounts.push(Mount { target, source: Source::Memory });
    }
    for section in ["configs", "secrets"] {
        for (target, name) in service.fields_of(section)? {
            let declared = declared(model, section, name.text()?, name)?;
            let source = match (declared.get("file"), declared.get("content"), declared.get("x-lacking")) {
                (Some(file), ..) => Source::Host(file.path()?),
                (_, Some(content), _) => Source::Content(content.text()?.to_owned()),
                (.., Some(cause)) => return Err(declared.error(cause.text()?)),
                _ => Source::Engine("an external config or secret"),
            };
            mounts.push(Mount { target: target.to_owned(), source });
        }
    }
    Ok(mounts)
}

fn declared<'a>(model: &'a Node, section: &str, name: &str, user: &Node) -> Result<&'a Node, FileError> {
    if let Some(Value::Map(all)) = model.get(section).map(|node| &node.value)
        && let Some(node) = all.get(name)
    {
        return Ok(node);
    }
    let all = model.fields_of(section)?;
    Err(match all.is_empty() {
        true => user.error(format!("`{name}` is not among the `{section}` at the top of the file")),
        false => user.error(unknown(section.trim_end_matches('s'), name, all.iter().map(|it| it.0))),
    })
}

fn named_volume(name: &str, declared: &Node) -> Result<Source, FileError> {
    let option = |key| declared.at(&["driver_opts", key]).and_then(|it| it.text().ok()).unwrap_or_default();
    Ok(match declared.at(&["driver_opts", "device"]) {
        Some(device) if option("o").contains("bind") => Source::Host(device.path()?),
        _ if option("type") == "tmpfs" => Source::Memory,
        _ => Source::Volume(Some(name.to_owned())),
    })
}
