//! The `requests` of a workload from an OpenAPI document. They are those that the load engine drafts.

use super::stand_ins::STAND_IN;
use crate::file::read_small;
use seedstorm_template::lexer::{self, Piece};
use seedstorm_workloads::Workload;
use seedstorm_workloads::spec::WorkloadSpec;
use std::path::{Component, Path, PathBuf};
use toml::{Table, Value};

const NAMES: [&str; 5] = ["openapi.yaml", "openapi.yml", "openapi.json", "swagger.yaml", "swagger.json"];
const DIRECTORIES: [&str; 7] = ["", "api", "doc", "docs", "openapi", "spec", "static"];
const MOST_REQUESTS: usize = 50;
/// A correct service may serve no more after such a request.
const ENDINGS: [&str; 9] =
    ["shutdown", "restart", "stop", "kill", "exit", "quit", "crash", "drain", "maintenance"];

/// An OpenAPI document that has been found.
#[derive(Clone)]
pub(super) struct Document {
    /// Where, for people.
    pub(super) place: String,
    pub(super) requests: Result<Requests, String>,
}

#[derive(Clone, Default)]
pub(super) struct Requests {
    /// Steps with all their keys.
    pub(super) steps: Vec<Table>,
    /// Each with its reason.
    pub(super) left_out: Vec<String>,
    pub(super) needs_credentials: bool,
}

/// Where a document may be, below a directory.
pub(super) fn usual_places(top: &Path) -> impl Iterator<Item = PathBuf> {
    DIRECTORIES.iter().flat_map(move |directory| NAMES.map(|name| top.join(directory).join(name)))
}

impl Document {
    pub(super) fn below(top: &Path) -> Option<Self> {
        let path = super::compose::normalized(&usual_places(top).find(|path| path.is_file())?);
        let read = |path: &Path| read_small(path).map_err(|error| error.cause);
        Some(Document::read(path.display().to_string(), &path, &read))
    }

    /// It may refer to files beside and below it.
    pub(super) fn read(place: String, path: &Path, read: &dyn Fn(&Path) -> Result<String, String>) -> Self {
        let mut neighbour =
            |name: &str| match Path::new(name).components().all(|it| matches!(it, Component::Normal(_))) {
                true if [".yaml", ".yml", ".json"].iter().any(|end| name.ends_with(end)) => {
                    read(&path.with_file_name(name))
                }
                _ => Err("only JSON and YAML files beside and below the document are read".to_owned()),
            };
        Document { place, requests: read(path).and_then(|text| requests(&text, &mut neighbour)) }
    }
}

#[cfg(not(feature = "real"))]
fn requests(_: &str, _: &mut dyn FnMut(&str) -> Result<String, String>) -> Result<Requests, String> {
    Err("reading it takes the feature `real`".to_owned())
}

#[cfg(feature = "real")]
fn requests(text: &str, read: &mut dyn FnMut(&str) -> Result<String, String>) -> Result<Requests, String> {
    let draft = seedstorm_load::import::from_openapi(text, read).map_err(|error| error.to_string())?;
    let scenario: Table =
        draft.to_toml("").parse().map_err(|error: toml::de::Error| error.message().to_owned())?;
    let mut requests = Requests { left_out: draft.left_out().to_vec(), ..Requests::default() };
    for request in scenario.get("request").and_then(Value::as_array).into_iter().flatten() {
        if let Err(reason) = requests.add(request, scenario.get("headers"), draft.base()) {
            let name = request.get("name").and_then(Value::as_str).unwrap_or_default();
            requests.left_out.push(format!("{name}: {reason}"));
        }
    }
    Ok(requests)
}

impl Requests {
    /// The error is why it is left out.
    fn add(&mut self, request: &Value, shared: Option<&Value>, base: &str) -> Result<(), String> {
        let text = |key| request.get(key).and_then(Value::as_str);
        let path = format!("{base}{}", text("path").unwrap_or_default());
        if self.steps.len() == MOST_REQUESTS {
            return Err(format!("a draft has {MOST_REQUESTS} requests at most"));
        } else if path.split(['/', '?']).any(|word| ENDINGS.contains(&word)) {
            return Err("it may end the service".to_owned());
        } else if ["form", "multipart", "body_file"].iter().any(|key| request.get(key).is_some()) {
            return Err("its body is a form or a file".to_owned());
        }
        let all = shared.into_iter().chain(request.get("headers")).filter_map(Value::as_table).flatten();
        let (credentials, headers): (Table, Table) = all
            .map(|(name, value)| (name.clone(), value.clone()))
            .partition(|(_, value)| value.as_str().is_some_and(|value| value.contains("${env:")));
        self.needs_credentials |= !credentials.is_empty() || request.get("basic_auth").is_some();
        let mut step = Table::from_iter([("path".to_owned(), without_variables(&path).into())]);
        step.extend(text("body").map(|body| ("body".to_owned(), without_variables(body).into())));
        step.extend((!headers.is_empty()).then(|| ("headers".to_owned(), headers.into())));
        for key in ["method", "status", "extract"] {
            step.extend(request.get(key).map(|value| (key.to_owned(), value.clone())));
        }
        // It may need an id that a request which is left out would have got.
        let steps = [&self.steps[..], &[step]].concat();
        let mut workload = toml::toml! { kind = "availability" protocol = "http" port = 80 };
        workload.insert("requests".to_owned(), steps.clone().into());
        let spec: WorkloadSpec =
            workload.try_into().map_err(|error: toml::de::Error| error.message().to_owned())?;
        Workload::new(&spec).map_err(|mistake| mistake.cause)?;
        self.steps = steps;
        Ok(())
    }
}

/// The load engine takes passwords and keys from the shell. A draft must run without them.
fn without_variables(text: &str) -> String {
    let piece = |piece: Piece<'_>| match piece {
        Piece::Placeholder(word) if lexer::variable(word).is_some() => STAND_IN.to_owned(),
        Piece::Placeholder(word) => format!("${{{word}}}"),
        Piece::Text(text) | Piece::Unclosed(text) | Piece::Escape { typed: text, .. } => text.to_owned(),
    };
    lexer::request_pieces(text, |_| true).map(piece).collect()
}
