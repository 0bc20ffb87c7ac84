//! A scenario for a caller that has users and a pace of its own, such as the workload of a system file. It says which
//! request or flow is sent when. Leaves out weights, limits, `[[verify]]` and `[[teardown]]`.

use super::session::{AROUND, Commons};
use super::{Logins, Scenario, Session};
use crate::LoadError;
use crate::browsing::{Jar, Router, USER_AGENT, Witness};
use crate::connection::{Address, Client, Connections, Failure, Network};
use crate::measurement::Outcome;
use futures::FutureExt;
use futures::future::BoxFuture;
use http::{HeaderMap, HeaderValue, header};
use parking_lot::Mutex;
use seedstorm_load_inputs::import::{MissingLinks, Recheck};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

/// The pauses of a flow are shortened to this in all, since its caller waits for it to show that a service works.
const THINK_MAX: Duration = Duration::from_secs(2);

/// A scenario file that was found good. Its *parts* are the requests that stand alone, and then the flows.
#[derive(Clone)]
pub struct Script(pub(super) Arc<Scenario>);

/// One run of a [`Script`]: what its users share.
pub struct ScriptRun {
    pub(super) scenario: Arc<Scenario>,
    pub(super) commons: Arc<Commons>,
    pub(super) token: String,
    pub(super) seed: u64,
    pub(super) arrivals: AtomicU64,
    /// The requests that have succeeded for any user.
    pub(super) worked: Mutex<BTreeSet<usize>>,
    /// How many requests of the setup are done, and their cookies.
    pub(super) setup: Mutex<(usize, Jar)>,
}

/// A user's connections to one server.
pub struct Visitor {
    pub(super) run: Arc<ScriptRun>,
    pub(super) session: Session,
    pub(super) connections: Connections,
    pub(super) network: Arc<dyn Network>,
    /// See [`Visitor::open_sockets_with`].
    pub(super) openings: Vec<usize>,
    /// By their numbers, the values with which servers have greeted the sockets that it has opened anew.
    pub(super) greetings: BTreeMap<usize, String>,
}

/// The request with which a part has failed.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Setback {
    /// What reports call it.
    pub request: String,
    /// How it has failed.
    pub failure: Failure,
    /// What the class does not say. It quotes no body and no header.
    pub reason: Option<String>,
    /// No request of the part came before it.
    pub is_first: bool,
    /// Its `status`, `contains` or `json` says what a good reply is.
    pub is_checked: bool,
    /// Its `fail` names the status of this reply.
    pub is_foreseen: bool,
    /// It has succeeded earlier in this run, though its flow may not have.
    pub has_worked: bool,
}

impl Script {
    #[doc(hidden)]
    pub const THINK_MAX: Duration = THINK_MAX;

    /// Reads a file, whose `${env:NAME}` are those of `variables`. Every request gets `headers`.
    ///
    /// A HAR file, curl commands, a Postman collection or an OpenAPI document becomes one flow. A recording supplies
    /// its own secrets, unless `variables` has others.
    ///
    /// # Errors
    /// If it cannot be read or is invalid.
    pub fn read(
        path: &Path,
        variables: &BTreeMap<String, String>,
        headers: &HeaderMap,
    ) -> Result<Self, LoadError> {
        Self::read_for(path, (&[], &MissingLinks::new()), variables, headers)
    }

    /// As [`Script::read`], for a system to which these ports of this host lead, the first to its target. A recording
    /// also gets the links that a replay has shown.
    #[doc(hidden)]
    pub fn read_for(
        path: &Path,
        known: (&[u16], &MissingLinks),
        variables: &BTreeMap<String, String>,
        headers: &HeaderMap,
    ) -> Result<Self, LoadError> {
        Ok(Self::new(Scenario::read_any(path, known, variables)?, headers))
    }

    /// As [`Script::read`], for a recording or a document that is in no file. Errors call it `name`.
    #[doc(hidden)]
    pub fn of_text(
        name: &str,
        text: &str,
        variables: &BTreeMap<String, String>,
        headers: &HeaderMap,
    ) -> Result<Self, LoadError> {
        Ok(Self::new(Scenario::import(name, text, (None, &[], &MissingLinks::new()), variables)?, headers))
    }

    /// One flow from chunks of HTTP/1.1 in the order in which they were written, each with the id of its connection and
    /// whether the client wrote it. Pure.
    #[doc(hidden)]
    pub fn of_traffic(traffic: &[(u64, bool, Vec<u8>)], headers: &HeaderMap) -> Result<Self, LoadError> {
        // These would make one user of all that were recorded.
        let mut headers = headers.clone();
        headers.remove(header::AUTHORIZATION);
        headers.remove(header::COOKIE);
        Ok(Self::new(Scenario::of_traffic(traffic)?, &headers))
    }

    fn new(mut scenario: Scenario, headers: &HeaderMap) -> Self {
        let defaults = HeaderMap::from_iter([(header::USER_AGENT, HeaderValue::from_static(USER_AGENT))]);
        scenario.set_headers(headers, &defaults);
        Self(Arc::new(scenario))
    }

    /// The passwords and tokens of what was imported, and those that were given in their place.
    #[doc(hidden)]
    pub fn secrets(&self) -> Vec<String> {
        self.0.provenance.secrets.iter().cloned().collect()
    }

    /// A sentence for each class of things that were not imported.
    #[doc(hidden)]
    pub fn omissions(&self) -> Vec<String> {
        self.0.provenance.omissions.clone()
    }

    /// What a replay can tell about what was imported.
    #[doc(hidden)]
    pub fn recheck(&self) -> &Recheck {
        &self.0.provenance.recheck
    }

    /// The Unix time of a recording's first request.
    #[doc(hidden)]
    pub fn recorded_at_ms(&self) -> Option<u64> {
        self.0.provenance.recorded_at_ms
    }

    /// Where a recording's requests went, such as `http://localhost:8080`.
    #[doc(hidden)]
    pub fn recorded_origin(&self) -> Option<&str> {
        self.0.provenance.origin.as_deref()
    }

    /// The variables that a recording supplies, with its own values.
    #[doc(hidden)]
    pub fn recorded_variables(&self) -> &BTreeMap<String, String> {
        &self.0.provenance.values
    }

    /// Whether it was made from an OpenAPI document, so that steps may fail through nobody's mistake.
    #[doc(hidden)]
    pub fn is_generated(&self) -> bool {
        self.0.provenance.is_generated
    }

    /// The data files and bodies that it names.
    pub fn files(&self) -> &[PathBuf] {
        &self.0.files
    }

    /// The variables that it uses and was not given.
    pub fn unset_variables(&self) -> Vec<&str> {
        self.0.unset_variables()
    }

    /// Whether it sends `${token}`.
    pub fn uses_token(&self) -> bool {
        self.0.uses_token()
    }

    /// Whether anything is sent before its parts.
    pub fn has_setup(&self) -> bool {
        !self.0.setup.is_empty()
    }

    /// The names of its parts.
    pub fn parts(&self) -> Vec<String> {
        let requests = self.0.load[..self.0.requests_alone()].iter().map(|call| call.name.clone());
        let flows = (1..).zip(&self.0.flows).map(|(number, flow)| match &flow.name {
            Some(name) => name.replace(char::is_control, " "),
            None => format!("flow {number}"),
        });
        requests.chain(flows).collect()
    }

    /// Nothing is sent yet. The seed is also `${run}`.
    pub fn begin(&self, token: &str, seed: u64) -> Arc<ScriptRun> {
        Arc::new(ScriptRun {
            worked: Mutex::default(),
            scenario: self.0.clone(),
            commons: Arc::new(Commons::new(&self.0)),
            token: token.to_owned(),
            seed,
            arrivals: AtomicU64::new(0),
            setup: Mutex::default(),
        })
    }
}

impl Visitor {
    /// Its requests go to `address`, which is one of `client`'s; and that is [on](Client::on) `network`.
    pub fn new(
        run: Arc<ScriptRun>,
        (client, network): (Client, Arc<dyn Network>),
        address: Address,
        timeout: Duration,
    ) -> Self {
        let router = Router::new(Arc::new(client), vec![address]);
        let session = Session::new(run.scenario.clone(), router, &run.seed.to_string(), &run.token, run.seed);
        let session = session.sharing(run.commons.clone());
        let (openings, greetings) = Default::default();
        Self { run, session, connections: Connections::new(timeout), network, openings, greetings }
    }

    /// Requests for these ports of this host go to the `host:port` beside each.
    #[doc(hidden)]
    #[must_use]
    pub fn with_ports(mut self, ports: Vec<(u16, String)>) -> Self {
        self.session.router.ports = ports;
        self
    }

    /// Sends the setup. Another call, of any visitor, goes on with the request that has failed.
    ///
    /// # Errors
    /// Why that has failed, in words.
    pub async fn set_up(&mut self) -> Result<(), String> {
        let (done, mut jar) = self.run.setup.lock().clone();
        let mut number = 0;
        for call in &self.run.scenario.setup {
            for counter in 0..call.count {
                number += 1;
                if number > done {
                    self.network.sleep(THINK_MAX.min(*call.think.start())).await;
                    let place = (counter, AROUND + number as u64);
                    self.session.send_around(call, place, &mut self.connections, &mut jar).await?;
                    *self.run.setup.lock() = (number, jar.clone());
                }
            }
        }
        self.run.commons.jar.get_or_init(|| jar);
        Ok(())
    }

    /// Sends one part. A request comes after those that extract the values which it lacks.
    ///
    /// # Errors
    /// The first request that has failed, which ends it.
    pub async fn send(&mut self, part: usize, logins: &mut Logins) -> Result<(), Setback> {
        let Self { run, session, connections, network, .. } = self;
        let scenario = &*run.scenario;
        let mut log = Log {
            scenario,
            worked: &run.worked,
            network: network.clone(),
            haste: 1.0,
            answers: 0,
            setback: None,
        };
        let visit = || {
            let arrival = run.arrivals.fetch_add(1, Relaxed);
            session.visit(arrival, arrival)
        };
        if let Some(flow) = part.checked_sub(scenario.requests_alone()) {
            let flow = &scenario.flows[flow];
            log.haste = flow.pauses(&scenario.load).div_duration_f64(THINK_MAX).max(1.0);
            flow.serve((&*session, visit()), (&mut log, 0), connections, logins).await;
        } else {
            let mut sent = Vec::new();
            while log.setback.is_none() && !sent.contains(&part) {
                let number = session.first_to_send(part, &sent);
                if !sent.is_empty() {
                    network.sleep(THINK_MAX.min(*scenario.load[number].think.start())).await;
                }
                session.serve_request((number, visit()), (&mut log, 0), connections).await;
                sent.push(number);
            }
        }
        log.setback.map_or(Ok(()), Err)
    }
}

/// What has become of a part's requests.
struct Log<'a> {
    scenario: &'a Scenario,
    worked: &'a Mutex<BTreeSet<usize>>,
    network: Arc<dyn Network>,
    /// By how much pauses are shortened.
    haste: f64,
    answers: usize,
    setback: Option<Setback>,
}

impl Witness for Log<'_> {
    fn send(&mut self, _: usize) -> Instant {
        Instant::now()
    }

    fn answered(&mut self, kind: usize, outcome: &Outcome<'_>) {
        let mut worked = self.worked.lock();
        worked.extend(outcome.result.is_ok().then_some(kind));
        self.setback = outcome.result.err().map(|failure| Setback {
            request: self.scenario.load[kind].name.clone(),
            failure,
            reason: outcome.reason.map(str::to_owned),
            is_first: self.answers == 0,
            has_worked: worked.contains(&kind),
            is_checked: self.scenario.load[kind].expected.has_checks(),
            is_foreseen: self.scenario.load[kind].expected.foresees(failure),
        });
        self.answers += 1;
    }

    fn think(&self, time: Duration) -> BoxFuture<'_, bool> {
        self.network.sleep(time.div_f64(self.haste)).map(|()| true).boxed()
    }

    fn cut_short(&mut self) {}
}
