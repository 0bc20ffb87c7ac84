//! A probe asks every node for something small, while hostile clients are at work and nothing else is wrong.
//!
//! The clients of the workload do not notice when a node lets nobody in any more: they go on to the next one.

use super::latency::{Latency, UNSERVED};
use crate::recovery::aftermath::{PAUSE, tell};
use crate::scenario::TOKEN;
use check::{AvailabilityFacts, Violation, judge_availability};
use parking_lot::Mutex;
use rt::http::{Client, ClientOptions};
use rt::sim::World;
use rt::time;
use seedstorm::phases::Course;
use seedstorm::{FaultKind, Plan};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Longest time in which a node may leave all requests unanswered: three of them.
const BOUND: Duration = Duration::from_secs(4);
/// Leaves time within the bound for one request that gets no answer.
const LONGEST_PAUSE: Duration = Duration::from_millis(2_700);

/// By node: when it answered, in nanoseconds of simulated time.
pub(crate) type Answers = BTreeMap<String, Vec<u64>>;

/// True if a plan holds hostile clients, and no other fault that could keep a node from answering.
pub(crate) fn is_wanted(plan: &Plan) -> bool {
    let is_hostile = |kind: &FaultKind| matches!(kind, FaultKind::Hostile { .. });
    !plan.faults.is_empty() && plan.faults.iter().all(|fault| is_hostile(&fault.kind))
}

/// When a node is asked.
pub(crate) struct Schedule {
    /// When it is under attack, from the start of the load. A selector may mean any node.
    attacks: Vec<Range<Duration>>,
    /// Between two requests at other times: longer in long lives, which could not afford more of them.
    calm_pause: Duration,
}

impl Schedule {
    pub(crate) fn of(plan: &Plan, node: &str, pace: u32) -> Self {
        let is_meant = |name: &str| name == node || name.starts_with('@');
        let faults = plan.faults.iter().filter(|fault| fault.kind.machines().into_iter().any(is_meant));
        let ms = Duration::from_millis;
        let attacks = faults.map(|fault| ms(fault.at_ms)..ms(fault.at_ms + fault.for_ms)).collect();
        Schedule { attacks, calm_pause: (PAUSE * pace).min(LONGEST_PAUSE) }
    }

    fn is_attacked(&self, at: Duration) -> bool {
        self.attacks.iter().any(|attack| attack.contains(&at))
    }

    /// Short during an attack, and just before it.
    fn pause(&self, at: Duration) -> Duration {
        let is_near =
            self.attacks.iter().any(|attack| attack.start < at + self.calm_pause && at < attack.end);
        if is_near { PAUSE } else { self.calm_pause }
    }
}

/// What nodes have answered so far. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Probe {
    answers: Arc<Mutex<Answers>>,
    /// Of requests to nodes under attack.
    latencies: Arc<Mutex<Vec<Duration>>>,
}

impl Probe {
    /// Asks a node until `stop` is set, over a new connection each time: newcomers are who can be kept out.
    pub(crate) async fn ask(
        self,
        world: Arc<World>,
        node: String,
        endpoint: String,
        schedule: Schedule,
        stop: Arc<AtomicBool>,
    ) {
        self.answers.lock().entry(node.clone()).or_default();
        let began = rt::time::Instant::now();
        while !stop.load(Ordering::Relaxed) {
            let (client, asked) = (Client::new(ClientOptions::default()), began.elapsed());
            let is_served = tell(&client, &endpoint, "/livez", TOKEN).await.is_some_and(|(agrees, _)| agrees);
            drop(client);
            let now = began.elapsed();
            if is_served {
                self.answers.lock().entry(node.clone()).or_default().push(world.now_ns());
            }
            if schedule.is_attacked(asked) {
                self.latencies.lock().push(if is_served { now - asked } else { UNSERVED });
            }
            time::sleep(if is_served { schedule.pause(now) } else { PAUSE }).await;
        }
    }

    /// All answers.
    pub(crate) fn answers(&self) -> Answers {
        self.answers.lock().clone()
    }

    /// How long nodes under attack took, if any was asked.
    pub(crate) fn latency(&self, plan: &Plan) -> Option<Latency> {
        Latency::of(self.latencies.lock().clone(), &plan.world)
    }
}

/// Nodes that served nobody for too long.
pub(crate) fn judge(answers: &Answers, course: &Course) -> Vec<Violation> {
    let facts = answers.iter().map(|(node, answers)| AvailabilityFacts {
        from_ns: course.load_from_ns,
        to_ns: course.load_to_ns,
        bound_ns: u64::try_from(BOUND.as_nanos()).unwrap_or(u64::MAX),
        name: format!("requests to {node} beside hostile clients"),
        successes_ns: answers.iter().copied().filter(|at_ns| *at_ns <= course.load_to_ns).collect(),
    });
    facts.flat_map(|facts| judge_availability(&facts)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_lets_nobody_in_is_found_though_others_serve() {
        let second = 1_000_000_000;
        let course = Course { load_from_ns: 10 * second, load_to_ns: 20 * second, ..Course::default() };
        let all: Vec<u64> = (10..=21).map(|at| at * second).collect();
        let but_for = |from: u64, to: u64| -> Vec<u64> {
            all.iter().copied().filter(|at| !(from * second..to * second).contains(at)).collect()
        };
        let mut answers =
            Answers::from([("control".into(), all.clone()), ("worker-1".into(), but_for(12, 15))]);
        assert!(judge(&answers, &course).is_empty());
        answers.insert("worker-2".into(), but_for(12, 17));
        answers.insert("worker-3".into(), Vec::new());
        let found: Vec<String> = judge(&answers, &course).into_iter().map(|found| found.evidence).collect();
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(found[0].contains("worker-2") && found[1].contains("worker-3"), "{found:?}");
    }
}
