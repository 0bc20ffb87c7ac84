//! A recording, a collection or an API's description as a scenario of one flow, which is never written to a file.

use super::{Scenario, overheard};
use crate::LoadError;
use seedstorm_load_inputs::import::{MissingLinks, Replay, is_importable, read_input};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::Path;

type Variables = BTreeMap<String, String>;

fn invalid(name: &str, reason: impl Display) -> LoadError {
    LoadError::Scenario(format!("{name}: {reason}"))
}

impl Scenario {
    /// Reads a scenario file, or anything that can be imported.
    pub(super) fn read_any(
        path: &Path,
        (ports, links): (&[u16], &MissingLinks),
        variables: &Variables,
    ) -> Result<Self, LoadError> {
        let name = path.display().to_string();
        let is_named =
            |endings: &[&str]| path.extension().is_some_and(|own| endings.iter().any(|it| own == *it));
        match read_input(path) {
            Ok(text) if is_importable(&text) || is_named(&["har", "json"]) => {
                Self::import(&name, &text, (path.parent(), ports, links), variables)
            }
            Err(error) if !is_named(&["toml"]) => {
                Err(LoadError::Scenario(format!("cannot read {name}: {error:#}")))
            }
            _ => Self::read_with(path, &|name| variables.get(name).cloned()),
        }
    }

    /// Without a `folder`, no file is read.
    pub(super) fn import(
        name: &str,
        text: &str,
        (folder, ports, links): (Option<&Path>, &[u16], &MissingLinks),
        variables: &Variables,
    ) -> Result<Self, LoadError> {
        let replay =
            Replay::of_text(text, (folder, ports, links), variables).map_err(|error| invalid(name, error))?;
        Self::of_replay(name, replay, folder, variables)
    }

    pub(super) fn of_traffic(traffic: &[(u64, bool, Vec<u8>)]) -> Result<Self, LoadError> {
        let name = "the recorded traffic";
        let replay = Replay::of_traffic(overheard::traffic(traffic, None), &MissingLinks::new())
            .map_err(|error| invalid(name, error))?;
        Self::of_replay(name, replay, None, &Variables::new())
    }

    fn of_replay(
        name: &str,
        replay: Replay,
        folder: Option<&Path>,
        variables: &Variables,
    ) -> Result<Self, LoadError> {
        let value = |name: &str| variables.get(name).or(replay.provenance.values.get(name)).cloned();
        let scenario = Self::parse_with(&replay.text, folder.unwrap_or(Path::new("")), &value)
            .map_err(|fault| invalid(name, fault.in_step(&replay.text)))?;
        Ok(Self { provenance: replay.provenance, ..scenario })
    }
}
