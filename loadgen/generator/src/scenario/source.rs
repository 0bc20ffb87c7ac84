//! Where a scenario comes from, and its weight among others. Nothing is read before a run is checked.

use super::{Scenario, Session};
use crate::LoadError;
use crate::browsing::Router;
use crate::connection::{Client, ClientOptions, Wire};
use std::fmt;
use std::num::NonZeroU32;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::Arc;

/// What messages call a scenario without a file.
const BUILT: &str = "built in code";

/// A scenario of a load: from a path, from `FILE=WEIGHT`, or from a [`ScenarioBuilder`](super::ScenarioBuilder).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioSource {
    origin: Origin,
    /// Its share of the arrivals, relative to the other scenarios; 1 by default.
    pub weight: NonZeroU32,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Origin {
    File(PathBuf),
    Text(String),
}

impl ScenarioSource {
    pub(super) fn of_text(text: String) -> Self {
        Self { origin: Origin::Text(text), weight: NonZeroU32::MIN }
    }

    /// Each of its requests once, as it would be sent to `localhost`. Sends nothing, and shows names in place of
    /// values that may be secret.
    ///
    /// # Errors
    /// If the scenario cannot be read or is invalid.
    pub fn preview(&self) -> Result<String, LoadError> {
        let client = Client::new(Wire::default(), &ClientOptions::default())?;
        let url = "http://localhost/".parse().expect("a valid URL");
        let address = client.address(&url)?;
        let router = Router::new(Arc::new(client), vec![address]);
        Ok(Session::new(Arc::new(self.read()?), router, "RUN", "TOKEN", 1).preview())
    }

    /// Its file, unless it was built in code.
    pub fn path(&self) -> Option<&Path> {
        match &self.origin {
            Origin::File(path) => Some(path),
            Origin::Text(_) => None,
        }
    }

    /// Reads and checks it.
    pub(crate) fn read(&self) -> Result<Scenario, LoadError> {
        match &self.origin {
            Origin::File(path) => Scenario::read(path),
            Origin::Text(text) => Scenario::parse(text, Path::new(""))
                .map_err(|fault| LoadError::Scenario(format!("{}\n{text}", fault.in_file(BUILT, text)))),
        }
    }
}

impl From<PathBuf> for ScenarioSource {
    fn from(path: PathBuf) -> Self {
        Self { origin: Origin::File(path), weight: NonZeroU32::MIN }
    }
}

impl FromStr for ScenarioSource {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        // What is no number belongs to the name of the file.
        let weighted = text.rsplit_once('=').filter(|(_, weight)| weight.parse::<f64>().is_ok());
        let (path, weight) = weighted.unwrap_or((text, "1"));
        let wrong = "a weight must be a positive integer, for example shop.toml=3";
        let weight = weight.parse::<NonZeroU32>().map_err(|_| wrong.to_owned())?;
        Ok(Self { origin: Origin::File(path.into()), weight })
    }
}

impl fmt::Display for ScenarioSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.origin {
            Origin::File(path) => write!(f, "{}", path.display())?,
            Origin::Text(_) => f.write_str(BUILT)?,
        }
        if self.weight == NonZeroU32::MIN { Ok(()) } else { write!(f, "={}", self.weight) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_weight_follows_the_name_of_the_file() {
        for (text, weight) in [("a.toml", 1), ("a.toml=3", 3), ("a=b.toml", 1)] {
            let source: ScenarioSource = text.parse().expect(text);
            assert_eq!((source.to_string().as_str(), source.weight.get()), (text, weight));
        }
        assert!(["a=0", "a=0.5", "a=-1"].iter().all(|text| text.parse::<ScenarioSource>().is_err()));
    }
}
