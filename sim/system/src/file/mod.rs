//! Reading a system file.

mod error;
mod secrets;
#[cfg(test)]
mod tests;
mod variables;

use crate::container::{Images, Pins};
use crate::resolve;
use crate::spec::FileSpec;
use crate::system::{HostVariable, System};
use crate::visit;
pub use error::FileError;
use error::Source;
use seedstorm_workloads::spec::Mistake;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::Path;
use toml::de::{DeTable, Deserializer};
use variables::Variables;

/// What commands look for if no file is named.
pub const FILE_NAME: &str = "seedstorm.toml";

const MOST_BYTES: u64 = 1 << 20;

/// A text file of up to 1 MiB, with plain line breaks: a script in it must not get a carriage return.
pub(crate) fn read_small(path: &Path) -> Result<String, FileError> {
    let refuse = |cause: &dyn std::fmt::Display| FileError::of(path, cause);
    let found = path.metadata().map_err(|error| refuse(&error))?;
    if !found.is_file() || found.len() > MOST_BYTES {
        return Err(refuse(&"expected a regular file of 1 MiB at most"));
    }
    Ok(seedstorm_console::read_text(path)
        .map_err(|error| refuse(&error))?
        .replace("\r\n", "\n")
        .replace('\r', "\n"))
}

/// Those in the file beside the visit of the system file at `path`, which has this `text`.
fn kept_secrets(path: &Path, text: &str) -> BTreeMap<String, String> {
    let file =
        visit::scenario(text).map(|name| path.with_file_name("").join(name).with_extension(visit::SECRETS));
    visit::parse_secrets(&file.and_then(|file| read_small(&file).ok()).unwrap_or_default())
}

impl System {
    /// Reads and validates a file. If it is valid, the images that it names are fetched.
    ///
    /// # Errors
    /// The first mistake in it, with its line.
    pub fn read(path: &Path) -> Result<Self, FileError> {
        Self::read_with(path, &BTreeMap::new())
    }

    /// The same with values for `${env:NAME}`, which win over the environment of this process. `None` says that a
    /// variable is unset, so that its default applies.
    ///
    /// # Errors
    /// As [`System::read`].
    pub fn read_with(path: &Path, recorded: &BTreeMap<String, Option<String>>) -> Result<Self, FileError> {
        Self::read_pinned(path, recorded, Pins::new())
    }

    /// The same with the images that a case or a campaign has recorded. A mistake is found before any is pulled.
    pub(crate) fn read_pinned(
        path: &Path,
        recorded: &BTreeMap<String, Option<String>>,
        pins: Pins,
    ) -> Result<Self, FileError> {
        Self::parse_and_fetch(path, &read_small(path)?, recorded, &Images::new(pins))
    }

    /// As [`System::read`], without the steps of its flow, which may be missing or broken.
    #[doc(hidden)]
    pub fn read_without_its_visit(path: &Path) -> Result<Self, FileError> {
        Self::read_before_a_visit(path, &read_small(path)?, BTreeMap::new())
    }

    /// The same for a `text` that stands for the file's, with further `values` for its variables.
    pub(crate) fn read_before_a_visit(
        path: &Path,
        text: &str,
        mut values: BTreeMap<String, Option<String>>,
    ) -> Result<Self, FileError> {
        let kept = kept_secrets(path, text).into_iter().filter(|(name, _)| std::env::var_os(name).is_none());
        values.extend(kept.map(|(name, value)| (name, Some(value))));
        Self::parse_and_fetch(path, &visit::without_a_visit(text), &values, &Images::new(Pins::new()))
    }

    fn parse_and_fetch(
        path: &Path,
        text: &str,
        recorded: &BTreeMap<String, Option<String>>,
        images: &Images,
    ) -> Result<Self, FileError> {
        let system = Self::parse_with(path, text, recorded, images)?;
        if images.begin_to_fetch() { Self::parse_with(path, text, recorded, images) } else { Ok(system) }
    }

    /// Every `${env:NAME}` that the file has read, in the order of their names.
    pub fn variables(&self) -> &[HostVariable] {
        &self.variables
    }

    /// Validates a text that stands, or would stand, at `path`. It fetches no image, so a system that names one
    /// runs only if it comes from [`System::read`].
    ///
    /// # Errors
    /// As [`System::read`].
    pub fn parse(path: &Path, text: &str) -> Result<Self, FileError> {
        Self::parse_with(path, text, &BTreeMap::new(), &Images::default())
    }

    fn parse_with(
        path: &Path,
        text: &str,
        recorded: &BTreeMap<String, Option<String>>,
        images: &Images,
    ) -> Result<Self, FileError> {
        let source = Source { path, text };
        let mut variables = Variables::new(recorded.clone(), kept_secrets(path, text));
        let spec = shape(source, &mut variables)?;
        let Some(base) = &spec.extends else { return finish(source, &spec, variables, images) };

        let base_path = path.with_file_name(base.strip_prefix("${dir}/").unwrap_or(base));
        let text = read_small(&base_path).map_err(|error| source.mistake(Mistake::at("extends", error)))?;
        let base = Source { path: &base_path, text: &text };
        let base_spec = shape(base, &mut variables)?;
        if base_spec.extends.is_some() {
            return Err(
                source.mistake(Mistake::at("extends", "that file extends another one; name the first"))
            );
        }
        if let Some(name) = spec.variables.keys().find(|name| !base_spec.variables.contains_key(*name)) {
            let cause = seedstorm_workloads::spec::unknown("variable", name, base_spec.variables.keys());
            return Err(source.mistake(Mistake::at(name, cause).within("variables")));
        }
        let mut system = finish(base, &base_spec, variables, images)?;
        system.add_known(&spec.known).map_err(|mistake| source.mistake(mistake))?;
        system.files.extend(path.canonicalize());
        Ok(system)
    }
}

fn shape(source: Source<'_>, variables: &mut Variables) -> Result<FileSpec, FileError> {
    let mut table = DeTable::parse(source.text).map_err(|error| source.malformed(&error))?;
    let mut keys = table.get_ref().keys().map(|key| &**key.get_ref());
    if table.get_ref().contains_key("extends")
        && let Some(key) = keys.find(|key| !["extends", "variables", "known"].contains(key))
    {
        return Err(source.mistake(Mistake::at(
            key,
            "a file that `extends` another can only set [variables] and [[known]]",
        )));
    }
    variables.apply(table.get_mut()).map_err(|mistake| source.mistake(mistake))?;
    FileSpec::deserialize(Deserializer::from(table)).map_err(|error| source.syntax(&error))
}

fn finish(
    source: Source<'_>,
    spec: &FileSpec,
    Variables { secrets, read, outputs, .. }: Variables,
    images: &Images,
) -> Result<System, FileError> {
    let directory =
        source.path.with_file_name(".").canonicalize().map_err(|error| FileError::of(source.path, &error))?;
    let system = resolve::system(spec, &directory, secrets.clone(), outputs, images);
    let system = system.map_err(|it| source.mistake(Mistake { cause: secrets.hide(&it.cause), ..it }))?;
    let variable = |(name, value): (String, Option<String>)| {
        let is_secret = value.as_ref().is_some_and(|value| system.secrets.is_revealed_by(value));
        HostVariable { name, value, is_secret }
    };
    let variables = read.into_iter().map(variable).collect();
    let of_workloads = system.loads.iter().flat_map(|load| load.workload.files()).map(|path| &**path);
    let files = of_workloads.chain([source.path]).flat_map(Path::canonicalize).collect();
    Ok(System { files, variables, pins: images.pins(), ..system })
}
