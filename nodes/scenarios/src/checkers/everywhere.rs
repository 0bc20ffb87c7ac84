//! Every healthy node serves every partition, also while one machine is away or disks are full.
//!
//! The clients of a system ask whoever answers, so they do not notice one node or one partition that has stopped
//! serving.

use super::facts::Facts;
use super::leaders::{BOUND_NS, Time, healthy_times, while_disks_were_full};
use crate::recovery::aftermath::{Aftermath, PAUSE, tell};
use client::{CallError, Client, ClientOptions};
use parking_lot::Mutex;
use rt::time::{self, Instant};
use seedstorm::observe::Observed;
use seedstorm::{Finding, Plan};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

const PATIENCE: Duration = Duration::from_secs(1);
/// Failures that make an outage: the simulation loses single answers on purpose.
const TRIES: usize = 3;

/// Something that a node is asked again and again.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Question {
    machine: String,
    /// A series in the partition.
    series: String,
    is_write: bool,
}

/// When a question was asked, and whether it was answered.
type Try = (u64, bool);

/// What the nodes answered. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Answers(Arc<Mutex<Heard>>);

#[derive(Default)]
struct Heard {
    tries: BTreeMap<Question, Vec<Try>>,
    /// When a node said that it waits for room on its disk, and which.
    waits: Vec<(u64, String)>,
}

/// True if a fault lasts longer than an outage may, with few others beside it.
pub(crate) fn is_wanted(plan: &Plan) -> bool {
    plan.faults.len() <= 3 && plan.faults.iter().any(|fault| fault.for_ms * 1_000_000 > BOUND_NS)
}

impl Question {
    /// Writes to each partition at each node, and reads of it.
    pub(crate) fn all(from: &Aftermath) -> Vec<Question> {
        let places =
            from.endpoints.keys().flat_map(|node| from.probes.iter().map(move |series| (node, series)));
        let both = |(machine, series): (&String, &String)| {
            [true, false].map(|is_write| Question {
                machine: machine.clone(),
                series: series.clone(),
                is_write,
            })
        };
        places.flat_map(both).collect()
    }

    fn client(&self, from: &Aftermath) -> Client {
        let endpoints = Vec::from_iter(from.endpoints.get(&self.machine).cloned());
        Client::new(ClientOptions { endpoints, token: from.token.clone(), deadline: PATIENCE })
    }

    async fn is_answered(&self, client: &Client) -> bool {
        if self.is_write {
            // A rate limit is no outage.
            matches!(
                client.record(&self.series, 1.0, None).await,
                Ok(_) | Err(CallError::Rejected { status: 429, .. })
            )
        } else {
            client.aggregate(&self.series, false).await.is_ok()
        }
    }

    /// A node that has used up its reserve serves nothing until it has room. It has to say so.
    async fn waits_for_room(&self, from: &Aftermath, http: &rt::http::Client) -> bool {
        let asking = tell(http, &from.endpoints[&self.machine], "/readyz", &from.token);
        matches!(time::timeout(PATIENCE, asking).await, Ok(Some((false, words))) if words.contains("waits for room"))
    }

    fn words(&self) -> String {
        let what = if self.is_write { "write to" } else { "read of" };
        format!("{} served no {what} {}", self.machine, self.series)
    }
}

impl Answers {
    /// Asks about once a second until `stop` is set.
    pub(crate) async fn ask(self, question: Question, from: Aftermath, stop: Arc<AtomicBool>) {
        let (client, http) =
            (question.client(&from), rt::http::Client::new(rt::http::ClientOptions::default()));
        while !stop.load(Ordering::Relaxed) {
            let (asked_ns, next) = (from.world.now_ns(), Instant::now() + PATIENCE);
            let is_answered = question.is_answered(&client).await;
            self.0.lock().tries.entry(question.clone()).or_default().push((asked_ns, is_answered));
            if !is_answered && question.waits_for_room(&from, &http).await {
                self.0.lock().waits.push((asked_ns, question.machine.clone()));
            }
            time::sleep_until(next).await;
        }
    }
}

/// The first question that a recovered cluster does not answer in time.
pub(crate) async fn unanswered(from: &Aftermath) -> Option<String> {
    let deadline = Instant::now() + from.recovery;
    for question in Question::all(from) {
        let client = question.client(from);
        while !question.is_answered(&client).await {
            if Instant::now() >= deadline {
                return Some(format!("{} after everything was healed", question.words()));
            }
            time::sleep(PAUSE).await;
        }
    }
    None
}

/// Checks every time in which the cluster promises to serve.
pub(crate) fn judge(observed: &Observed<Facts>) -> Option<Finding> {
    let facts = &observed.output;
    let (heard, bound_ns) = (facts.everywhere.0.lock(), BOUND_NS * u64::from(facts.pace));
    let healthy = healthy_times(observed, |_| true).into_iter().map(|time| (time, true));
    // Writes need a majority with room.
    let full = while_disks_were_full(observed)
        .into_iter()
        .filter_map(|(time, disks)| Some((without_the_waiting(time, &heard.waits)?, disks == 1)));
    healthy.chain(full).find_map(|(time, takes_writes)| {
        let is_promised =
            |it: &Question| Some(&it.machine) != time.away.as_ref() && (takes_writes || !it.is_write);
        heard.tries.iter().filter(|(question, _)| is_promised(question)).find_map(|(question, answers)| {
            let (from_ns, to_ns) = outage(answers, &time, bound_ns)?;
            let seconds = (to_ns - from_ns) as f64 / 1e9;
            let evidence = format!("{} for {seconds:.1} s, while a quorum was well", question.words());
            Some(Finding::of("availability", Some(to_ns), evidence))
        })
    })
}

/// A node that waited for room counts as away. With two of them, nothing is promised.
fn without_the_waiting(time: Time, waits: &[(u64, String)]) -> Option<Time> {
    let within = waits.iter().filter(|(at_ns, _)| (time.from_ns..time.to_ns).contains(at_ns));
    let waiting: BTreeSet<&String> = within.map(|(_, machine)| machine).collect();
    (waiting.len() < 2).then(|| Time { away: waiting.first().copied().cloned(), ..time })
}

/// A row of failures within `time` that goes on for [`TRIES`] questions after the bound.
fn outage(answers: &[(u64, bool)], time: &Time, bound_ns: u64) -> Option<(u64, u64)> {
    let within: Vec<_> =
        answers.iter().filter(|(at_ns, _)| (time.from_ns..time.to_ns).contains(at_ns)).collect();
    within.split(|(_, is_answered)| *is_answered).find_map(|failures| {
        let (from_ns, _) = failures.first()?;
        let (to_ns, _) = failures.iter().filter(|(at_ns, _)| at_ns - from_ns >= bound_ns).nth(TRIES - 1)?;
        Some((*from_ns, *to_ns))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_is_a_row_of_failures_that_outlasts_the_bound() {
        let time = Time { from_ns: 10, to_ns: 30, away: None, fresh: false };
        let found = |failing: std::ops::Range<u64>| {
            let answers: Vec<(u64, bool)> = (0..50).map(|at_ns| (at_ns, !failing.contains(&at_ns))).collect();
            outage(&answers, &time, 7)
        };
        assert_eq!(found(12..22), Some((12, 21)));
        assert_eq!([found(12..21), found(0..19), found(21..50)], [None; 3]);
    }

    #[test]
    fn only_a_node_that_says_that_it_waits_for_room_is_excused() {
        let away = |waits: &[(u64, &str)]| {
            let waits = Vec::from_iter(waits.iter().map(|(at_ns, machine)| (*at_ns, (*machine).to_owned())));
            let time = Time { from_ns: 10, to_ns: 30, away: None, fresh: false };
            without_the_waiting(time, &waits).map(|time| time.away)
        };
        assert_eq!(away(&[(9, "a"), (30, "b")]), Some(None));
        assert_eq!(away(&[(12, "a"), (13, "a"), (31, "b")]), Some(Some("a".to_owned())));
        assert_eq!(away(&[(12, "a"), (20, "b")]), None);
    }
}
