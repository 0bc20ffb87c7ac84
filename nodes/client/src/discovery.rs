//! Service discovery: who can be asked, as a node tells after it has asked all of them. The form is the one
//! that Prometheus reads (`http_sd_config`).

use rt::http::Client;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// Longest wait for one node's answer: it asks others meanwhile.
const PATIENCE: Duration = Duration::from_secs(2);

/// What labels of a target begin with.
pub const LABEL: &str = "__meta_seedstorm_";

/// Addresses with what is known of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TargetGroup {
    /// API addresses (`host:port`).
    pub targets: Vec<String>,
    /// What is known of them, by names that begin with [`LABEL`].
    pub labels: BTreeMap<String, String>,
}

/// Label with the scheme of targets that are not reached by plain HTTP; Prometheus knows it.
const SCHEME: &str = "__scheme__";

impl TargetGroup {
    /// The one target `api`: `host:port`, perhaps with `https://` before it.
    pub fn new(api: &str, mut labels: BTreeMap<String, String>) -> Self {
        let address = api.strip_prefix("https://");
        labels.extend(address.map(|_| (SCHEME.to_owned(), "https".to_owned())));
        TargetGroup { targets: vec![address.unwrap_or(api).to_owned()], labels }
    }

    /// The targets as [`rt::http::Client`] takes them.
    pub fn addresses(&self) -> impl Iterator<Item = String> {
        let encrypted = self.labels.get(SCHEME).is_some_and(|scheme| scheme == "https");
        let scheme = if encrypted { "https://" } else { "" };
        self.targets.iter().map(move |target| format!("{scheme}{target}"))
    }

    /// What is known under that name, without [`LABEL`].
    pub fn label(&self, name: &str) -> Option<&str> {
        self.labels.get(&format!("{LABEL}{name}")).map(String::as_str)
    }
}

/// The healthy API addresses of the cluster that one of `addresses` belongs to: of the first that answers.
/// `None` if none does.
pub async fn discover(http: &Client, addresses: &[String], token: &str) -> Option<Vec<String>> {
    for address in addresses {
        let request =
            http::Request::get("/discovery").header("authorization", format!("Bearer {token}").into_bytes());
        let Ok(request) = request.body(bytes::Bytes::new()) else { continue };
        let answer = http.send(address, request, PATIENCE).await.ok().filter(|a| a.status().is_success());
        let groups = answer.and_then(|answer| serde_json::from_slice::<Vec<TargetGroup>>(answer.body()).ok());
        if let Some(groups) = groups {
            return Some(groups.iter().flat_map(TargetGroup::addresses).collect());
        }
    }
    None
}
