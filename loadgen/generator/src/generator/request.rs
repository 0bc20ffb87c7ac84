//! The request behind a ticket, and what counts as its success.
//!
//! Requests are built once, to the last byte: at 10,000/s each microsecond a request costs is one percent of
//! a CPU. Metric names carry a prefix of the run, so that runs against one target do not mix.

use crate::LoadError;
use crate::connection::{Address, Answer, Connections, Failure, Target};
use crate::measurement::values;
use crate::options::Plan;
use check::reply::Reading;
use std::time::{Duration, Instant};

/// Every request of the run, as the bytes that go over the wire.
pub(crate) struct Requests {
    names: Vec<String>,
    addresses: Vec<Address>,
    /// By target, value and series.
    writes: Vec<Box<[u8]>>,
    reads: Vec<Box<[u8]>>,
    /// The token and the body of a write to a series that is not read back.
    trial: (String, String),
}

impl Requests {
    /// Builds the requests of a plan.
    pub(crate) fn new(plan: &Plan, series: usize, run: &str) -> Result<Self, LoadError> {
        let names: Vec<_> = (0..series).map(|series| format!("load_{run}_{series}")).collect();
        let addresses = plan.addresses()?;
        let (values, mut writes) = (values(names.len()), Vec::new());
        for address in &addresses {
            for (name, value) in values.iter().flat_map(|value| names.iter().map(move |name| (name, value))) {
                let body = serde_json::json!({ "metric_name": name, "value": value });
                writes.push(bytes("POST", address, "metrics", plan.options.token(), &body.to_string()));
            }
        }
        let read = |name| {
            bytes("GET", &addresses[0], &format!("metrics/{name}/aggregate"), plan.options.token(), "")
        };
        let reads = names.iter().map(read).collect();
        let trial = serde_json::json!({ "metric_name": format!("load_{run}_trial"), "value": values[0] });
        Ok(Self {
            names,
            addresses,
            writes,
            reads,
            trial: (plan.options.token().to_owned(), trial.to_string()),
        })
    }

    /// Finds a target that does not have this API, before it is sent a stream of writes with the token. Gives its
    /// number and its answer to one write. Who does not answer may be a cluster that is down, which is a result.
    pub(crate) async fn find_stranger(&self, timeout: Duration) -> Option<(usize, u16)> {
        let (mut connections, (token, body)) = (Connections::new(timeout), &self.trial);
        for (number, address) in self.addresses.iter().enumerate() {
            // Our own nodes are known by how they refuse a read, so they need not be written to.
            let read = bytes("GET", address, "metrics/load/aggregate", "", "");
            match connections.ask(&address.target, &read, Instant::now()).await {
                Ok(answer) if !is_our_refusal(&answer) => {}
                _ => continue,
            }
            let write = bytes("POST", address, "metrics", token, body);
            let Ok(answer) = connections.ask(&address.target, &write, Instant::now()).await else { continue };
            let says_how_it_went =
                json(&answer)["success"].is_boolean() && !matches!(answer.status, 404 | 405);
            if !says_how_it_went && !is_our_refusal(&answer) && !matches!(answer.status, 502..=504) {
                return Some((number, answer.status));
            }
        }
        None
    }

    /// Names of the series.
    pub(crate) fn names(&self) -> &[String] {
        &self.names
    }

    /// The series that ticket `seq` writes to.
    pub(crate) fn series(&self, seq: u64) -> usize {
        (seq % self.names.len() as u64) as usize
    }

    /// The request of ticket `seq`, and where it goes.
    pub(crate) fn request(&self, seq: u64) -> (&Target, &[u8]) {
        let series = self.names.len();
        let bodies = series * values(series).len();
        let body = (seq % bodies as u64) as usize;
        // The round is added so that a series does not always meet the same target.
        let round = seq / series as u64;
        let target = ((seq + round) % self.addresses.len() as u64) as usize;
        (&self.addresses[target].target, &self.writes[target * bodies + body])
    }

    /// The request that asks for what a series holds, and where it goes.
    pub(crate) fn read(&self, series: usize) -> (&Target, &[u8]) {
        (&self.addresses[0].target, &self.reads[series])
    }
}

/// A request to a path below an address. The token was checked for what no header may hold.
fn bytes(method: &str, address: &Address, path: &str, token: &str, body: &str) -> Box<[u8]> {
    let Address { base, host, .. } = address;
    let length = body.len();
    let authorization =
        if token.is_empty() { String::new() } else { format!("authorization: Bearer {token}\r\n") };
    let head = format!(
        "{method} {base}{path} HTTP/1.1\r\nhost: {host}\r\n{authorization}\
         content-type: application/json\r\ncontent-length: {length}\r\n\r\n"
    );
    (head + body).into_bytes().into()
}

fn json(answer: &Answer) -> serde_json::Value {
    serde_json::from_slice(&answer.body).unwrap_or_default()
}

fn is_our_refusal(answer: &Answer) -> bool {
    let problem = json(answer);
    problem["code"] == "unauthorized" && problem["success"] == false
}

/// What became of a write. RaftMetrics promises that it answers 429 before it does anything.
pub(crate) fn reading(result: Result<(), Failure>) -> Reading {
    match result {
        Ok(()) => Reading::Acknowledged,
        Err(Failure::Status(429)) => Reading::Refused,
        Err(failure) => failure.reading(),
    }
}

/// Checks the response to a write.
pub(crate) fn check(answer: &Answer) -> Result<(), Failure> {
    #[derive(serde::Deserialize)]
    struct Outcome {
        success: bool,
    }
    if answer.status != 200 {
        return Err(Failure::of_status(answer));
    }
    match serde_json::from_slice(&answer.body) {
        Ok(Outcome { success: true }) => Ok(()),
        _ => Err(Failure::Body),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::Options;
    use crate::connection::Wire;

    fn requests(targets: usize, series: usize) -> Requests {
        let targets = (0..targets).map(|target| format!("http://node-{target}:8080")).collect();
        let token = Some("secret".to_owned());
        let plan = Options { targets, token, ..Options::default() }.plan().expect("good options");
        Requests::new(&plan, series, "7f").expect("good options")
    }

    #[test]
    fn a_request_is_one_metric_with_the_token() {
        let requests = requests(1, 64);
        let (target, request) = requests.request(17);
        assert_eq!((target.host.as_str(), target.port), ("node-0", 8080));
        let expected = "POST /metrics HTTP/1.1\r\nhost: node-0:8080\r\n\
                        authorization: Bearer secret\r\ncontent-type: application/json\r\n\
                        content-length: 41\r\n\r\n{\"metric_name\":\"load_7f_17\",\"value\":12.5}";
        assert_eq!(String::from_utf8_lossy(request), expected);
    }

    #[test]
    fn an_address_says_where_to_connect_and_what_to_ask_for() {
        let table = [
            ("http://node/gateway/", ("node", 80), "GET /gateway/metrics/x HTTP/1.1\r\nhost: node\r\n"),
            ("http://[::1]:81/", ("::1", 81), "GET /metrics/x HTTP/1.1\r\nhost: [::1]:81\r\n"),
        ];
        for (text, (host, port), begin) in table {
            let url = reqwest::Url::parse(text).expect("a good address");
            let address = Address::new(3, &url, Wire::default()).expect("a host");
            let target = Target { number: 3, host: host.to_owned(), port, ..Target::default() };
            assert_eq!(address.target, target);
            assert!(bytes("GET", &address, "metrics/x", "t", "").starts_with(begin.as_bytes()), "{text}");
        }
    }

    #[test]
    fn a_series_gets_many_values_unless_there_are_many_series() {
        for (series, expected) in [(64, 31), (1_001, 5)] {
            let requests = requests(1, series);
            let writes: BTreeSet<&[u8]> =
                (0..100_u64).map(|round| requests.request(round * series as u64).1).collect();
            assert_eq!(writes.len(), expected);
        }
    }

    #[test]
    fn every_series_meets_every_target() {
        let requests = requests(4, 8);
        let mut met = BTreeSet::new();
        for seq in 0..64 {
            met.insert((requests.series(seq), requests.request(seq).0.number));
        }
        assert_eq!(met.len(), 32);
    }

    #[test]
    fn only_a_definite_refusal_is_without_effect() {
        for failure in [Failure::Connect, Failure::Status(401), Failure::Status(429), Failure::Shed] {
            assert!(reading(Err(failure)).is_without_effect(), "{failure}");
        }
        for failure in [Failure::Timeout, Failure::Transport, Failure::Status(503), Failure::Body] {
            assert_eq!(reading(Err(failure)), Reading::Unknown, "{failure}");
        }
    }
}
