//! A caller's goose scenarios under our pacer: each arrival runs one transaction, and its requests land in our report.
//!
//! The transactions send with goose's own client. They run on users that goose does not know of, whose metrics come
//! to us on a channel of our own.

use crate::connection::Failure;
use crate::measurement::{Arrival, Driver, User};
use crate::options::Plan;
use crate::{GooseScenarios, LoadError};
use futures::future::BoxFuture;
use goose::config::GooseConfiguration;
use goose::goose::{GooseUser, Scenario, Transaction, TransactionError, TransactionName};
use goose::metrics::{GooseMetric, GooseRequestMetric};
use reqwest::Url;
use seedstorm_template::Random;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Goose holds a user's latest request back until there is another. This is the method of one that is never sent.
const FLUSH: &str = "SEEDSTORM-FLUSH";
/// A transaction may send any number of requests. The end of a step waits for so many timeouts.
const TIMEOUTS_AWAITED: u32 = 4;

/// Makes users that run the scenarios.
pub(super) struct GooseDriver(Arc<Shared>);

struct Shared {
    scripts: Vec<Script>,
    hosts: Vec<Url>,
    configuration: GooseConfiguration,
    timeout: Duration,
    seed: u64,
}

/// A scenario's transactions, in the order in which goose would run them.
struct Script {
    name: Arc<str>,
    weight: u64,
    on_start: Vec<Transaction>,
    repeated: Vec<Transaction>,
    on_stop: Vec<Transaction>,
}

impl fmt::Debug for GooseDriver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("GooseDriver").finish_non_exhaustive()
    }
}

impl GooseDriver {
    pub(super) fn new(GooseScenarios(scenarios): &GooseScenarios, plan: &Plan) -> Result<Self, LoadError> {
        let script = |scenario: &Scenario| Script {
            name: scenario.name.clone(),
            weight: scenario.weight as u64,
            on_start: in_order(scenario, |transaction| transaction.on_start),
            repeated: in_order(scenario, |transaction| !transaction.on_start && !transaction.on_stop),
            on_stop: in_order(scenario, |transaction| transaction.on_stop),
        };
        let scripts: Vec<Script> =
            scenarios.iter().map(script).filter(|script| !script.repeated.is_empty()).collect();
        if scripts.is_empty() {
            return Err(LoadError::Scenario("no goose scenario has a transaction that repeats".to_owned()));
        }
        let mut configuration = GooseConfiguration::default();
        configuration.timeout = Some(plan.request_timeout.as_secs_f64().to_string());
        configuration.accept_invalid_certs = plan.options.insecure;
        let shared = Shared {
            scripts,
            hosts: plan.targets.clone(),
            configuration,
            timeout: plan.request_timeout,
            seed: plan.options.seed,
        };
        shared.log_on(0, 0).map_err(LoadError::Goose)?;
        Ok(Self(Arc::new(shared)))
    }
}

/// By sequence, those without one last; within a sequence, round robin until each has had its weight.
fn in_order(scenario: &Scenario, wanted: impl Fn(&Transaction) -> bool) -> Vec<Transaction> {
    let weights = scenario.transactions.iter().map(|transaction| transaction.weight.max(1));
    let divisor = weights.reduce(goose::util::gcd).unwrap_or(1);
    let mut turns = Vec::new();
    for (place, transaction) in scenario.transactions.iter().enumerate().filter(|(_, one)| wanted(one)) {
        let sequence = transaction.sequence.wrapping_sub(1);
        turns.extend((0..transaction.weight / divisor).map(|round| (sequence, round, place)));
    }
    turns.sort_unstable();
    turns.into_iter().map(|(_, _, place)| scenario.transactions[place].clone()).collect()
}

impl Driver for GooseDriver {
    fn user(&self, number: usize) -> Box<dyn User> {
        Box::new(Roles {
            shared: self.0.clone(),
            number,
            roles: self.0.scripts.iter().map(|_| None).collect(),
        })
    }

    fn longest_arrival(&self, request_timeout: Duration) -> Duration {
        request_timeout * TIMEOUTS_AWAITED
    }
}

/// One of our users. Since the busiest few serve most arrivals, each takes every scenario, as a goose user of its own.
struct Roles {
    shared: Arc<Shared>,
    number: usize,
    roles: Vec<Option<Role>>,
}

struct Role {
    user: GooseUser,
    metrics: flume::Receiver<GooseMetric>,
    turn: usize,
}

impl Shared {
    fn log_on(&self, script: usize, number: usize) -> Result<Role, String> {
        let (name, host) = (&self.scripts[script].name, self.hosts[number % self.hosts.len()].clone());
        let mut user = GooseUser::new(script, name.clone(), host, &self.configuration, 0, None)
            .map_err(|error| error.to_string())?;
        let (sender, metrics) = flume::unbounded();
        (user.metrics_channel, user.weighted_users_index) = (Some(sender), number);
        Ok(Role { user, metrics, turn: 0 })
    }

    fn choose(&self, arrival: u64) -> usize {
        let mut point =
            Random::new(self.seed, arrival).below(self.scripts.iter().map(|script| script.weight).sum());
        let is_hit = |script: &Script| point.checked_sub(script.weight).map(|rest| point = rest).is_none();
        self.scripts.iter().position(is_hit).unwrap_or_default()
    }
}

impl User for Roles {
    fn serve<'a>(&'a mut self, arrival: &'a mut Arrival<'_>) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let (choice, number, began) = (self.shared.choose(arrival.number()), self.number, Instant::now());
            let (script, timeout) = (&self.shared.scripts[choice], self.shared.timeout);
            if self.roles[choice].is_none() {
                // A client reads the system's certificates, which would hold up every other user of this thread.
                let shared = self.shared.clone();
                let made = tokio::task::spawn_blocking(move || shared.log_on(choice, number)).await;
                let mut role = match made.unwrap_or_else(|panic| Err(panic.to_string())) {
                    Ok(role) => role,
                    Err(why) => {
                        return arrival.record(&script.name, began..began, Err(Failure::Invalid), Some(&why));
                    }
                };
                for transaction in &script.on_start {
                    role.run(transaction, (script, timeout), arrival).await;
                }
                self.roles[choice] = Some(role);
            }
            if let Some(role) = &mut self.roles[choice] {
                let transaction = &script.repeated[role.turn % script.repeated.len()];
                role.turn += 1;
                role.run(transaction, (script, timeout), arrival).await;
            }
        })
    }

    fn finish(&mut self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            for (role, script) in self.roles.iter_mut().zip(&self.shared.scripts) {
                let Some(role) = role else { continue };
                for transaction in &script.on_stop {
                    // The measurement is over.
                    let _result = (transaction.function)(&mut role.user).await;
                }
            }
        })
    }
}

impl Role {
    /// Runs a transaction, and records its requests. If it fails although they did not, or has none, it is one itself.
    async fn run(
        &mut self,
        transaction: &Transaction,
        (script, timeout): (&Script, Duration),
        arrival: &mut Arrival<'_>,
    ) {
        let began = Instant::now();
        let result = (transaction.function)(&mut self.user).await;
        let (ended, requests) = (Instant::now(), self.take_requests().await);
        for request in &requests {
            let took = Duration::from_millis(request.response_time)
                + Duration::from_micros(request.response_time_fraction_us.into());
            // Goose rounds the start down to a millisecond.
            let sent = began.max(self.user.started + Duration::from_millis(request.elapsed));
            let reason = request.update.then_some(request.error.as_str());
            arrival.record(
                &name(request, transaction),
                sent..sent + took,
                outcome(request, took >= timeout),
                reason,
            );
        }
        let own_name = Some(transaction.name.name_for_transaction()).filter(|name| !name.is_empty());
        let own_name = own_name.unwrap_or(&script.name);
        let time = if requests.is_empty() { began..ended } else { ended..ended };
        match result.as_ref().map_err(|error| &**error) {
            Err(_) if requests.iter().any(|request| !request.success) => {}
            Err(TransactionError::Custom(why)) => {
                arrival.record(own_name, time, Err(Failure::Unknown), Some(why))
            }
            // The words of other errors quote URLs.
            Err(_) => arrival.record(
                own_name,
                time,
                Err(Failure::Unknown),
                Some("the transaction returned an error"),
            ),
            Ok(()) if requests.is_empty() => arrival.record(own_name, time, Ok(()), None),
            Ok(()) => {}
        }
    }

    /// Those since the last call, with what `set_failure` and `set_success` have said of them.
    async fn take_requests(&mut self) -> Vec<GooseRequestMetric> {
        // It fails only if the channel is closed, whose other end is here.
        let _flushed =
            self.user.record_custom_request_duration(FLUSH, FLUSH, Duration::ZERO, true, None, None).await;
        let mut all: Vec<GooseRequestMetric> = Vec::new();
        for metric in self.metrics.try_iter() {
            match metric {
                GooseMetric::Request(request) if request.update => {
                    let is_same = |old: &&mut GooseRequestMetric| {
                        (old.elapsed, &old.name) == (request.elapsed, &request.name)
                    };
                    if let Some(old) = all.iter_mut().rfind(is_same) {
                        *old = *request;
                    }
                }
                GooseMetric::Request(request) if &*request.name != FLUSH => all.push(*request),
                _ => {}
            }
        }
        all
    }
}

/// As goose calls it: its own name, or else its transaction's, or else its path.
fn name(request: &GooseRequestMetric, transaction: &Transaction) -> String {
    let is_path = request.raw.url.ends_with(&*request.name) && request.name.contains('/');
    match &transaction.name {
        TransactionName::InheritNameByRequests(name) if is_path && !name.is_empty() => name.to_string(),
        _ if is_path => {
            format!("{} {}", request.raw.method_label(), crate::browsing::shown_path(&request.name))
        }
        _ => request.name.to_string(),
    }
}

fn outcome(request: &GooseRequestMetric, has_timed_out: bool) -> Result<(), Failure> {
    match request.status_code {
        _ if request.success => Ok(()),
        _ if request.update => Err(Failure::Unexpected),
        0 if has_timed_out => Err(Failure::Timeout),
        0 => Err(Failure::Unknown),
        status => Err(Failure::Status(status)),
    }
}
