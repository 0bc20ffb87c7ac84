//! `loadgen scenario`: what a scenario would send, or the draft of one.
//!
//! | file | holds |
//! |---|---|
//! | `openapi` | a scenario drafted from an OpenAPI document |

use crate::{ScenarioSource, read_text};
use anyhow::{Context, bail};
use reqwest::Url;
use seedstorm_console::print;
use seedstorm_load::connection::{Address, Connections, Wire, reach};
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use yaml_rust2::{Yaml, YamlLoader};

mod openapi;

pub(crate) const EXAMPLES: &str = "Examples:
  loadgen scenario shop.toml                 each of its requests once, as it would be sent
  loadgen scenario --openapi http://127.0.0.1:3000/openapi.json > shop.toml
                                             a draft from the service's OpenAPI document

Exit codes: 0; 2 if the scenario or the document is invalid.";

/// How long the document may take.
const PATIENCE: Duration = Duration::from_secs(30);

/// What the command line says.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct ScenarioArguments {
    /// The scenario to check; nothing is sent
    #[arg(value_name = "FILE", required_unless_present = "openapi")]
    file: Option<PathBuf>,

    /// Draft a scenario from an OpenAPI 3 document: a URL or a file, JSON or YAML
    #[arg(long, value_name = "URL", conflicts_with = "file")]
    openapi: Option<String>,

    /// Accept any TLS certificate
    #[arg(long, requires = "openapi")]
    insecure: bool,
}

/// Prints the requests of a scenario, or a new scenario.
pub(crate) fn show(arguments: &ScenarioArguments) -> anyhow::Result<u8> {
    if let Some(address) = &arguments.openapi {
        let text = if address.starts_with("http://") || address.starts_with("https://") {
            fetch(&Url::parse(address)?, arguments.insecure)?
        } else {
            read_text(address).with_context(|| format!("cannot read {address}"))?
        };
        let draft = document(&text).and_then(|document| openapi::draft(&document));
        print!("{}", draft.map_err(anyhow::Error::msg).with_context(|| address.clone())?);
    }
    if let Some(file) = &arguments.file {
        print!("{}", requests(file)?);
    }
    Ok(0)
}

fn requests(file: &Path) -> anyhow::Result<String> {
    Ok(ScenarioSource::from(file.to_owned()).preview()?)
}

fn fetch(url: &Url, insecure: bool) -> anyhow::Result<String> {
    let Address { target, host, .. } = Address::new(0, url, Wire { insecure, ..Wire::default() })?;
    let query = url.query().map(|query| format!("?{query}")).unwrap_or_default();
    let request = format!(
        "GET {}{query} HTTP/1.1\r\nhost: {host}\r\naccept: application/json, */*\r\n\r\n",
        url.path()
    );
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let answer = runtime.block_on(async {
        reach(&target).await.map_err(anyhow::Error::msg)?;
        let answer = Connections::new(PATIENCE).ask(&target, request.as_bytes(), Instant::now()).await;
        answer.map_err(|failure| anyhow::anyhow!("{failure}"))
    });
    let answer = answer.with_context(|| format!("cannot read {url}"))?;
    if answer.status != 200 {
        bail!("{url} returned status {}", answer.status);
    }
    String::from_utf8(answer.body).with_context(|| format!("{url} is not UTF-8 text"))
}

/// Reads JSON or YAML.
fn document(text: &str) -> Result<Value, String> {
    if let Ok(value) = serde_json::from_str(text) {
        return Ok(value);
    }
    let documents =
        YamlLoader::load_from_str(text).map_err(|error| format!("neither JSON nor YAML: {error}"))?;
    Ok(documents.first().map(value).unwrap_or_default())
}

fn value(yaml: &Yaml) -> Value {
    match yaml {
        Yaml::Real(text) => text.parse::<f64>().map_or_else(|_| text.as_str().into(), Value::from),
        Yaml::Integer(number) => (*number).into(),
        Yaml::String(text) => text.as_str().into(),
        Yaml::Boolean(is) => (*is).into(),
        Yaml::Array(items) => items.iter().map(value).collect(),
        // A status is a number there, and a name in JSON.
        Yaml::Hash(fields) => {
            let name = |key: &Yaml| key.as_str().map_or_else(|| value(key).to_string(), str::to_owned);
            Value::Object(fields.iter().map(|(key, field)| (name(key), value(field))).collect())
        }
        Yaml::Alias(_) | Yaml::Null | Yaml::BadValue => Value::Null,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_document_may_be_in_yaml() {
        let text =
            "openapi: 3.0.3\npaths:\n  /a:\n    get:\n      responses: {200: {x: [1, 0.5, true, null]}}\n";
        let responses = json!({"200": {"x": [1, 0.5, true, null]}});
        let expected = json!({"openapi": "3.0.3", "paths": {"/a": {"get": {"responses": responses}}}});
        assert_eq!(document(text), Ok(expected.clone()));
        assert_eq!(document(&expected.to_string()), Ok(expected));
        assert!(document("a: [").is_err_and(|reason| reason.starts_with("neither JSON nor YAML")));
    }

    #[test]
    fn each_request_is_shown_as_it_is_sent() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let file = folder.path().join("shop.toml");
        let text = "[[setup]]\npath = \"/a\"\nbody = '{\"n\": ${counter}}'\nextract.id = \"/id\"\n\
                    [[request]]\npath = \"/b/${id}\"\n";
        std::fs::write(&file, text).expect("written");
        let expected = "POST /a HTTP/1.1\nhost: localhost\ncontent-type: application/json\ncontent-length: 8\n\n\
                        {\"n\": 0}\n\nGET /b/EXTRACTED HTTP/1.1\nhost: localhost\n\n";
        assert_eq!(requests(&file).expect("a good scenario"), expected);
    }
}
