//! The calls of a history as requests to RaftMetrics. Each goes to the next node; none is repeated here.

use check::SeriesFinal;
use check::history::{Answer, Call};
use seedstorm_load::connection::{self, Address, Connections};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// How long an answer may take.
const TIMEOUT: Duration = Duration::from_secs(3);

/// One client's connections.
pub(super) struct Api<'a> {
    addresses: &'a [Address],
    token: &'a str,
    next: usize,
    connections: Connections,
}

impl<'a> Api<'a> {
    /// Begins with the address at `next`. Needs a runtime around it.
    pub(super) fn new(addresses: &'a [Address], token: &'a str, next: usize) -> Self {
        Self { addresses, token, next, connections: Connections::new(TIMEOUT) }
    }

    /// Tells by the answer for a series that does not exist; `None` if it cannot be told yet. Other services that
    /// take the same writes promise neither idempotency keys nor linearizable reads.
    pub(super) async fn is_our_cluster(&mut self, unused: &str) -> Option<bool> {
        let answer = self.ask("GET", &format!("metrics/{unused}"), "", "").await.ok()?;
        (answer.status < 500 && answer.status != 429).then(|| is_absent(&answer))
    }

    /// The answer, or why there is none. Reads are linearizable.
    pub(super) async fn call(&mut self, call: &Call) -> Result<Answer, String> {
        match call {
            Call::Append { series, value, key } => {
                let body = json!({ "metric_name": series, "value": value }).to_string();
                let header =
                    key.as_ref().map(|key| format!("idempotency-key: {key}\r\n")).unwrap_or_default();
                let answer = self.ask("POST", "metrics", &header, &body).await?;
                if !field::<bool>(&answer, "success")? {
                    return Err("status 200 without success".to_owned());
                }
                Ok(Answer::Appended { message: field(&answer, "message")? })
            }
            Call::ReadValues { series, .. } => self.values(series).await.map(Answer::Values),
            Call::ReadAggregate { series, .. } => {
                self.aggregate(series).await.map(|(count, sum)| Answer::Aggregate { count, sum })
            }
        }
    }

    /// What a series holds. A write of unknown outcome may still arrive, so it must have stood still meanwhile.
    pub(super) async fn stored(&mut self, series: &str) -> Result<SeriesFinal, String> {
        let (before, _) = self.aggregate(series).await?;
        let values = self.values(series).await?;
        let (count, sum) = self.aggregate(series).await?;
        if count > before {
            return Err("it is still being written".to_owned());
        }
        Ok(SeriesFinal { values, count, sum })
    }

    async fn values(&mut self, series: &str) -> Result<Vec<f64>, String> {
        let answer = self.ask("GET", &format!("metrics/{series}"), "", "").await?;
        if is_absent(&answer) { Ok(Vec::new()) } else { field(&answer, "values") }
    }

    async fn aggregate(&mut self, series: &str) -> Result<(u64, f64), String> {
        let answer = self.ask("GET", &format!("metrics/{series}/aggregate"), "", "").await?;
        Ok(if is_absent(&answer) { (0, 0.0) } else { (field(&answer, "count")?, field(&answer, "sum")?) })
    }

    async fn ask(
        &mut self,
        method: &str,
        path: &str,
        headers: &str,
        body: &str,
    ) -> Result<connection::Answer, String> {
        let Address { target, base, host } = &self.addresses[self.next % self.addresses.len()];
        self.next += 1;
        let (token, length) = (self.token, body.len());
        let request = format!(
            "{method} {base}{path} HTTP/1.1\r\nhost: {host}\r\nauthorization: Bearer {token}\r\n{headers}\
             content-type: application/json\r\ncontent-length: {length}\r\n\r\n{body}"
        );
        let answer = self.connections.ask(target, request.as_bytes(), Instant::now()).await;
        answer.map_err(|failure| failure.to_string())
    }
}

/// Only the cluster's own word counts: a gateway without a backend may answer 404, too.
fn is_absent(answer: &connection::Answer) -> bool {
    answer.status == 404 && String::from_utf8_lossy(&answer.body).contains("unknown-metric")
}

/// A field of a successful answer.
fn field<T: DeserializeOwned>(answer: &connection::Answer, name: &str) -> Result<T, String> {
    if answer.status != 200 {
        return Err(format!("status {}", answer.status));
    }
    let body = serde_json::from_slice::<Value>(&answer.body);
    body.and_then(|body| serde_json::from_value(body[name].clone()))
        .map_err(|error| format!("no `{name}` in the response: {error}"))
}
