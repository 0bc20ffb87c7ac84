//! Finds the recordings beside a Compose file, and the service to which one was sent.

use super::known::Role;
use super::part::Part;
use crate::file::read_small;
use std::path::{Path, PathBuf};

const LOOPBACK: [&str; 4] = ["localhost", "127.0.0.1", "0.0.0.0", "[::1]"];

/// The first is preferred: a scenario file is often a recording that somebody has improved.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Format {
    Scenario,
    Har,
    Postman,
    Curl,
    /// A script or a text with curl commands, which may be there for anything else.
    Shell,
}

impl Format {
    fn of(path: &Path) -> Option<Self> {
        let name = path.file_name()?.to_str()?.to_ascii_lowercase();
        let has = |test: fn(&str) -> bool| read_small(path).is_ok_and(|text| text.lines().any(test));
        match name.rsplit_once('.').filter(|_| path.is_file() && !name.starts_with('.'))?.1 {
            "toml" if has(|line| line.trim_start().starts_with("[[flow]]")) => Some(Self::Scenario),
            "har" => Some(Self::Har),
            "json" if name.contains("postman_collection") || name == "postman.json" => Some(Self::Postman),
            "json" if has(|line| line.contains("postman.com/json/collection")) => Some(Self::Postman),
            "curl" => Some(Self::Curl),
            "sh" | "txt" if has(|line| line.starts_with("curl ")) && name.contains("curl") => {
                Some(Self::Curl)
            }
            "sh" | "txt" if has(|line| line.starts_with("curl ")) => Some(Self::Shell),
            _ => None,
        }
    }
}

/// In the order of preference.
pub(super) fn within(directory: &Path) -> Vec<(Format, PathBuf)> {
    let paths = directory.join(".").read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
    let mut found = Vec::from_iter(paths.filter_map(|path| Some((Format::of(&path)?, path))));
    found.sort();
    found
}

/// Where a workload sends its requests.
#[derive(Clone, Copy)]
pub(super) struct Target<'a> {
    pub(super) part: &'a Part,
    pub(super) port: u16,
    pub(super) is_encrypted: bool,
}

impl<'a> Target<'a> {
    pub(super) fn usual(part: &'a Part) -> Option<Self> {
        Some(Self { part, port: part.http()?.0, is_encrypted: false })
    }

    /// The service that has the name of an origin, or that publishes its port on this host.
    pub(super) fn of_origin(origin: &str, parts: &'a [Part]) -> Option<Self> {
        let origin: http::Uri = origin.parse().ok()?;
        let (host, is_encrypted) = (origin.host()?, origin.scheme_str() == Some("https"));
        let port = origin.port_u16().unwrap_or(if is_encrypted { 443 } else { 80 });
        let is_local = LOOPBACK.contains(&host) || host.ends_with(".localhost");
        parts.iter().filter(|part| !part.is_job && !part.routes_by_labels()).find_map(|part| {
            let service = &part.service;
            let is_named = service.name == host || service.aliases.contains(host);
            let published = service.by_host_port.get(&port).copied().filter(|_| is_local || is_named);
            Some(Self { part, port: published.or(is_named.then_some(port))?, is_encrypted })
        })
    }
}

impl Part {
    /// Such a proxy asks the engine for its routes, so it has none in a simulation.
    fn routes_by_labels(&self) -> bool {
        self.role == Some(Role::Proxy)
            && self.service.mounts.iter().any(|it| it.target.ends_with("docker.sock"))
    }
}
