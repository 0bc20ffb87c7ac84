//! A few clients beside the load, whose history goes to the judges of the simulation.
//!
//! They work in rounds, on a thread of their own. Each round has fresh series, and is judged and dropped at its end,
//! so memory does not grow with the run. What happens to a series after its round is not seen.
//!
//! | file | holds |
//! |---|---|
//! | `api` | the calls of a history as requests to RaftMetrics |

mod api;

use crate::faults::{Nemesis, PARTITIONS};
use crate::{LoadError, LoadOptions};
use api::Api;
use check::history::{Call, Operation, Outcome};
use check::{FinalState, Violation, judge_history};
use parking_lot::Mutex;
use reports::model::{Judged, ViolationReport};
use reqwest::Url;
use seedstorm_load::Started;
use seedstorm_load::connection::{Address, Wire};
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use tokio::time::sleep;

const CLIENTS: u32 = 3;
/// Writes of a client in a round. All of them fit one page of values.
const TURNS: u32 = 300;
/// Between two turns, and between two attempts.
const PAUSE: Duration = Duration::from_millis(400);
/// Attempts at a write.
const ATTEMPTS: u32 = 3;
/// Clocks that are moved this far may age a key by its ten minutes: a retry would then rightly be a new write.
const KEYS_SAFE: Duration = Duration::from_secs(300);
/// How long the last reading is tried after the load.
const PATIENCE: Duration = Duration::from_secs(15);

/// What the judges found, and why a round could not be judged, if so.
pub(crate) type Sampled = (Judged, Option<String>);

/// The clients at work. They stop when this is dropped.
pub(crate) struct Sampler {
    clients: Arc<Clients>,
    thread: Option<JoinHandle<Sampled>>,
}

impl Sampler {
    /// Starts the clients.
    pub(crate) fn start(
        options: &LoadOptions,
        run: &Started,
        nemesis: Option<&Nemesis>,
    ) -> Result<Self, LoadError> {
        // Under faults every node is asked: the one that was cut off is the one that would be stale.
        let urls = nemesis.map_or_else(|| options.targets.clone(), Nemesis::api_urls);
        // The engine has checked them. Paths are appended, so each ends in a slash.
        let base = |url: &String| format!("{}/", url.trim().trim_end_matches('/')).parse().ok();
        let urls: Vec<Url> = urls.iter().filter_map(base).collect();
        let wire = Wire { http2: options.http2, insecure: options.insecure, tls: false };
        let keys_may_expire = nemesis.is_some_and(|nemesis| nemesis.clock_shift() >= KEYS_SAFE);
        let clients = Arc::new(Clients {
            addresses: Address::all(&urls, wire)?,
            token: options.token.clone(),
            attempts: if keys_may_expire { 1 } else { ATTEMPTS },
            run: run.id.clone(),
            begin: run.begin,
            stopped: OnceLock::new(),
            history: Mutex::default(),
        });
        let failed = |source| LoadError::Start { what: "the sampling clients", source };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(failed)?;
        let shared = clients.clone();
        // The prefix counts its processor time as the generator's.
        let thread = std::thread::Builder::new().name("load-sampler".to_owned());
        let thread = thread.spawn(move || runtime.block_on(shared.rounds())).map_err(failed)?;
        Ok(Self { clients, thread: Some(thread) })
    }

    /// Ends the last round and judges it. Call it when all faults are healed.
    pub(crate) fn finish(mut self) -> Sampled {
        self.clients.stopped.get_or_init(Instant::now);
        let Some(thread) = self.thread.take() else { return Sampled::default() };
        thread.join().unwrap_or_else(|_| (Judged::default(), Some("a sampling client panicked".to_owned())))
    }
}

impl Drop for Sampler {
    fn drop(&mut self) {
        self.clients.stopped.get_or_init(Instant::now);
    }
}

/// What the clients share.
struct Clients {
    addresses: Vec<Address>,
    token: String,
    attempts: u32,
    run: String,
    /// Times in the history count from here, as those of the faults do.
    begin: Instant,
    stopped: OnceLock<Instant>,
    /// Of the current round.
    history: Mutex<Vec<Operation>>,
}

impl Clients {
    fn is_stopped(&self) -> bool {
        self.stopped.get().is_some()
    }

    fn api(&self, client: u32) -> Api<'_> {
        Api::new(&self.addresses, &self.token, client as usize)
    }

    async fn rounds(self: Arc<Self>) -> Sampled {
        let mut judged = Judged::default();
        if !self.wait_for_cluster().await {
            return (judged, None);
        }
        for round in 0..u64::MAX {
            let series = self.series(round);
            let mut clients = JoinSet::new();
            for client in 0..CLIENTS {
                clients.spawn(self.clone().work(client, series.clone()));
            }
            clients.join_all().await;
            let history = std::mem::take(&mut *self.history.lock());
            // Without an acknowledged write the laws would hold for lack of material.
            if history.iter().any(|one| is_answered(one) && matches!(one.call, Call::Append { .. })) {
                match self.final_state(&series).await {
                    Ok(state) => judged.add(judge(&history, &state)),
                    Err(reason) => return (judged, Some(reason)),
                }
            }
            if self.is_stopped() {
                break;
            }
        }
        (judged, None)
    }

    /// Waits for the load to begin. False if the target is another service, or never answers.
    async fn wait_for_cluster(&self) -> bool {
        let (mut api, unused) = (self.api(0), format!("load_{}_probe", self.run));
        loop {
            if Instant::now() >= self.begin
                && let Some(is_ours) = api.is_our_cluster(&unused).await
            {
                return is_ours;
            }
            if self.is_stopped() {
                return false;
            }
            sleep(PAUSE).await;
        }
    }

    /// Fresh names, one in each partition of the built-in cluster.
    fn series(&self, round: u64) -> Vec<String> {
        let names = (0..64).map(|number| format!("load_{}_sample_{round}_{number}", self.run));
        let by_group: BTreeMap<u64, String> =
            names.map(|name| (server::group_of(&name, PARTITIONS), name)).collect();
        by_group.into_values().collect()
    }

    /// One client's round: write a unique value, and read the series at once from the next node.
    async fn work(self: Arc<Self>, client: u32, names: Vec<String>) {
        let mut api = self.api(client);
        for turn in 0..TURNS {
            let series = names[turn as usize % names.len()].clone();
            let number = turn * CLIENTS + client;
            // Not a sum of few powers of two, so that sloppy sums show.
            let (value, key) = (f64::from(number) + 0.1, Some(format!("{series}-{number}")));
            let write = Call::Append { series: series.clone(), value, key };
            for attempt in 0..self.attempts {
                let is_acknowledged = self.record(client, &mut api, write.clone()).await;
                // Some are sent again though acknowledged, as by a queue that delivers at least once.
                let is_redelivered = attempt == 0 && number.is_multiple_of(5);
                if !is_redelivered && (is_acknowledged || self.is_stopped()) {
                    break;
                }
                if !is_acknowledged {
                    sleep(PAUSE).await;
                }
            }
            let read = match number % 2 {
                0 => Call::ReadValues { series, linearizable: true },
                _ => Call::ReadAggregate { series, linearizable: true },
            };
            self.record(client, &mut api, read).await;
            sleep(PAUSE).await;
            if self.is_stopped() {
                return;
            }
        }
    }

    /// Makes a call and enters it into the history. True if it was answered.
    async fn record(&self, client: u32, api: &mut Api<'_>, call: Call) -> bool {
        let now_ns = || self.begin.elapsed().as_nanos() as u64;
        let begin_ns = now_ns();
        let answer = api.call(&call).await;
        let (end_ns, is_ok) = (Some(now_ns()), answer.is_ok());
        // No failure counts as a sure refusal: a proxy may have made it up.
        let outcome = answer.map_or_else(Outcome::Unknown, Outcome::Ok);
        let mut history = self.history.lock();
        let id = history.len() as u64;
        history.push(Operation { client, id, begin_ns, end_ns, call, outcome });
        is_ok
    }

    /// What the series hold. While the load goes on it waits for as long as it takes: a fault may be under way.
    async fn final_state(&self, names: &[String]) -> Result<FinalState, String> {
        let (mut api, mut state) = (self.api(0), FinalState::default());
        for name in names {
            let stored = loop {
                match api.stored(name).await {
                    Ok(stored) => break stored,
                    Err(reason) if self.stopped.get().is_some_and(|at| at.elapsed() > PATIENCE) => {
                        return Err(format!("{name}: {reason}"));
                    }
                    Err(_) => sleep(PAUSE).await,
                }
            };
            state.series.insert(name.clone(), stored);
        }
        Ok(state)
    }
}

fn is_answered(operation: &Operation) -> bool {
    matches!(operation.outcome, Outcome::Ok(_))
}

fn judge(history: &[Operation], state: &FinalState) -> Judged {
    let report = |found: Violation| ViolationReport {
        judge: found.judge.to_string(),
        at_seconds: found.at_ns.map(|ns| ns as f64 / 1e9),
        evidence: found.evidence,
        ..ViolationReport::default()
    };
    Judged {
        operations: history.iter().filter(|operation| is_answered(operation)).count() as u64,
        judges: check::client::JUDGES.iter().map(ToString::to_string).collect(),
        violations: judge_history(history, state).into_iter().map(report).collect(),
    }
}

#[cfg(test)]
mod tests;
