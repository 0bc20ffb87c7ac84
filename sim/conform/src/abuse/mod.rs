//! What a client may do to a service that no document allows, and whether the service stands it.
//!
//! One attack after the other, each bounded in connections and time, while a probe asks for something small over a new
//! connection each time. An attack is stood if what should come of it came, and the probe was served in time. Leaves
//! out what needs more than one machine, and everything below TCP.
//!
//! | module | what it holds |
//! |---|---|
//! | `wire` | bytes on a connection |
//! | `slow` | who sends or reads slowly, or not at all |
//! | `crowd` | many connections, and many requests on one |
//! | `broken` | HTTP, and bodies, that make no sense |
//! | `frames` | the peer port, and Distri's byte protocol |
//! | `probe` | who is served meanwhile |

mod broken;
mod crowd;
mod frames;
mod probe;
mod slow;
mod wire;

pub use probe::Probe;
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Whom to attack, and how much.
#[derive(Clone, Debug)]
pub struct Options {
    /// `http://host:port`, or `host:port`.
    pub target: String,
    /// `host:port` of the same node's peer port, which is attacked too.
    pub peer: Option<String>,
    /// `host:port` of its byte protocol of Distri, which is attacked too.
    pub distri: Option<String>,
    /// The target may be another machine.
    pub anywhere: bool,
    /// Bearer token; empty for none.
    pub token: String,
    /// A path that is answered with success, and quickly: the probe asks for it.
    pub path: String,
    /// Connections that the flood opens.
    pub connections: usize,
    /// How long the service may take to end a connection that gets nowhere.
    pub patience: Duration,
    /// The probe's 99th percentile may be as long as this.
    pub p99: Duration,
    /// Draws the same random bytes again.
    pub seed: u64,
}

impl Options {
    /// What suits a node with the limits that it has by itself.
    pub fn new(target: &str) -> Self {
        Options {
            target: target.into(),
            peer: None,
            distri: None,
            anywhere: false,
            token: String::new(),
            path: "/readyz".into(),
            connections: 3000,
            patience: Duration::from_secs(45),
            p99: Duration::from_millis(100),
            seed: 0,
        }
    }

    /// Each address that is attacked, with its attacks.
    fn ports(&self) -> Vec<(&str, &'static [Attack])> {
        let mut ports = vec![(self.target.as_str(), &ATTACKS[..])];
        ports.extend(self.peer.as_deref().map(|peer| (peer, &frames::PEER[..])));
        ports.extend(self.distri.as_deref().map(|distri| (distri, &frames::DISTRI[..])));
        ports
    }

    /// How many attacks are made.
    pub fn attacks(&self) -> usize {
        self.ports().iter().map(|(_, attacks)| attacks.len()).sum()
    }
}

/// Why nothing was attacked.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// It is no address, or TLS is spoken there.
    #[error("{0:?} is not an API address; expected http://host:port")]
    Address(String),
    /// It cannot be found.
    #[error("cannot resolve {target}: {source}")]
    Unknown {
        /// As it was given.
        target: String,
        /// What the resolver says.
        source: io::Error,
    },
    /// It is another machine.
    #[error("{0} is not this machine, and may belong to someone else")]
    Elsewhere(String),
    /// A port beside the API takes no connection.
    #[error("nothing is listening at {0}")]
    Closed(String),
    /// The probe gets no answer before anything has begun.
    #[error("{target} does not answer GET {path} with success: is it running?")]
    Silent {
        /// As it was given.
        target: String,
        /// What was asked for.
        path: String,
    },
}

/// What came of an attack.
#[derive(Clone, Debug)]
pub struct Finding {
    /// The attack.
    pub attack: &'static Attack,
    /// What was seen.
    pub seen: String,
    /// It is what was expected.
    pub is_expected: bool,
    /// How the probe was served.
    pub probe: Probe,
    /// It was served as it should be.
    pub is_served: bool,
}

impl Finding {
    /// True if the service stood it.
    pub fn is_stood(&self) -> bool {
        self.is_expected && self.is_served
    }
}

/// What was seen, and whether that is as it should be.
type Seen = (String, bool);
type Act = fn(Arc<Options>) -> Pin<Box<dyn Future<Output = Seen> + Send>>;

/// Something that a client does.
#[derive(Debug)]
pub struct Attack {
    /// Its name, for tables.
    pub name: &'static str,
    /// What is done.
    pub done: &'static str,
    /// What should come of it.
    pub expected: &'static str,
    act: Act,
}

/// The attacks on the API, in the order in which they are made.
pub static ATTACKS: [Attack; 12] = [
    Attack {
        name: "broken-http",
        done: "malformed HTTP: bad lengths, header names and versions, megabyte-sized headers",
        expected: "each is refused with 4xx, or its connection is closed",
        act: |options| Box::pin(broken::http(options)),
    },
    Attack {
        name: "lying-lengths",
        done: "bodies that do not match their declared length",
        expected: "each is refused with 4xx, or its connection is closed",
        act: |options| Box::pin(broken::lengths(options)),
    },
    Attack {
        name: "wrong-types",
        done: "JSON with wrong types, nested a thousand levels deep, or in other encodings",
        expected: "each is refused with 4xx",
        act: |options| Box::pin(broken::types(options)),
    },
    Attack {
        name: "random-bytes",
        done: "300 connections with random bytes, or with requests that contain some",
        expected: "no 5xx, and every connection closes when its sender does",
        act: |options| Box::pin(broken::bytes(options)),
    },
    Attack {
        name: "pipelining",
        done: "500 requests at once on one connection",
        expected: "each is answered",
        act: |options| Box::pin(crowd::pipeline(options)),
    },
    Attack {
        name: "half-closed",
        done: "a request, then a half-close",
        expected: "it is answered",
        act: |options| Box::pin(crowd::half_close(options)),
    },
    Attack {
        name: "late-body",
        done: "a request to a path that does not exist, whose body never arrives",
        expected: "the response announces that the connection will close, and it does",
        act: |options| Box::pin(slow::late_body(options)),
    },
    Attack {
        name: "silence",
        done: "50 connections that send nothing",
        expected: "the service closes them",
        act: |options| Box::pin(slow::silence(options)),
    },
    Attack {
        name: "slow-head",
        done: "headers that trickle in and never end",
        expected: "the service closes the connection despite the activity",
        act: |options| Box::pin(slow::endless_head(options)),
    },
    Attack {
        name: "slow-body",
        done: "a body that stops in the middle",
        expected: "the service closes the connection, with 4xx or silently",
        act: |options| Box::pin(slow::body(options)),
    },
    Attack {
        name: "slow-reader",
        done: "endless requests whose responses are never read",
        expected: "the service closes the connection",
        act: |options| Box::pin(slow::reader(options)),
    },
    Attack {
        name: "flood",
        done: "as many idle connections as --connections sets",
        expected: "later clients are still served",
        act: |options| Box::pin(crowd::flood(options)),
    },
];

/// Makes all attacks, and tells of each when it is over. Ends early if the service answers nobody any more.
///
/// # Errors
/// [`Error`], before anything was attacked.
pub async fn run(mut options: Options, mut tell: impl FnMut(&Finding)) -> Result<Vec<Finding>, Error> {
    let given = options.target.clone();
    options.target = address(&given, options.anywhere).await?;
    let options = Arc::new(options);
    if probe::ask(&options).await.is_none() {
        return Err(Error::Silent { target: given, path: options.path.clone() });
    }
    let mut findings = Vec::new();
    for (attack, aimed) in aim(&options).await? {
        let over = Arc::new(AtomicBool::new(false));
        let asking = rt::task::spawn(probe::go_on(options.clone(), over.clone()));
        let (seen, is_expected) = (attack.act)(aimed).await;
        over.store(true, Ordering::Relaxed);
        let probe = asking.await.unwrap_or_default();
        let is_served = probe.asked > 0 && probe.unserved == 0 && probe.p99 <= options.p99;
        let finding = Finding { attack, seen, is_expected, probe, is_served };
        tell(&finding);
        findings.push(finding);
        if probe.unserved == probe.asked && probe::ask(&options).await.is_none() {
            break;
        }
    }
    Ok(findings)
}

/// All attacks, each with options whose target is its port.
async fn aim(options: &Options) -> Result<Vec<(&'static Attack, Arc<Options>)>, Error> {
    let mut all = Vec::new();
    for (given, attacks) in options.ports() {
        let target = address(given, options.anywhere).await?;
        let aimed = Arc::new(Options { target, ..options.clone() });
        // The probe has been at the API.
        if given != options.target && wire::connect(&aimed).await.is_err() {
            return Err(Error::Closed(given.into()));
        }
        all.extend(attacks.iter().map(|attack| (attack, aimed.clone())));
    }
    Ok(all)
}

/// The one address that all attacks go to: a name could mean another one the next time.
async fn address(target: &str, anywhere: bool) -> Result<String, Error> {
    let text = target.strip_prefix("http://").unwrap_or(target).trim_end_matches('/');
    let port = text.rsplit_once(':').and_then(|(_, port)| port.parse::<u16>().ok());
    if port.is_none() || text.contains('/') {
        return Err(Error::Address(target.into()));
    }
    let unknown = |source| Error::Unknown { target: target.into(), source };
    let mut found = rt::net::lookup_host(text).await.map_err(unknown)?;
    let address = found.next().ok_or_else(|| unknown(io::ErrorKind::NotFound.into()))?;
    if !anywhere && !address.ip().to_canonical().is_loopback() {
        return Err(Error::Elsewhere(target.into()));
    }
    Ok(address.to_string())
}
