//! Runs that do not end: how their diagnosis is worded, and when a sweep gives up on them.
//!
//! Such a run has no result, so it is a [`Verdict::Fault`](crate::Verdict::Fault). An [`Obstacle`] tells it from other
//! faults.

use guest::inspect::Usage;
use parking_lot::Mutex;
use reports::record::Obstacle;
use rt::sim::SimulationError;
use rt::sim::stuck::Diagnosis;
use std::time::Duration;

/// A sweep goes on until this many seeds have not ended, or they have cost this much.
const MOST_SEEDS: u32 = 3;
const MOST_WALL: Duration = Duration::from_secs(30);

/// Why a run gave no result: a summary on the first line, then the whole diagnosis.
pub(crate) fn reason(
    error: &SimulationError,
    diagnosis: &Diagnosis,
    wall_limit: Duration,
    usage: Vec<Usage>,
) -> String {
    let reason = format!("{diagnosis}\n({error})");
    if *error != SimulationError::Hung(wall_limit) {
        return Obstacle::Stuck.frozen(&reason);
    }
    let (summary, details) = reason.split_once('\n').unwrap_or((&reason, ""));
    let details = without_own_tasks(details);
    Obstacle::OutOfTime
        .frozen(&format!("{summary}\n{}{details}", where_the_time_went(usage).unwrap_or_default()))
}

/// A slow run is not stuck, so where the harness's own tasks wait says nothing to its user.
fn without_own_tasks(diagnosis: &str) -> String {
    const OWN: [&str; 6] = [
        "sim/rt/src/",
        "sim/world/src/",
        "sim/system/src/",
        "sim/guest/src/",
        "sim/workloads/src/",
        "seedstorm-",
    ];
    let is_own = |line: &str| {
        let mut places = line.split(" spawned at ").skip(1).filter_map(|rest| rest.split(' ').next());
        places.next().is_some_and(|place| OWN.iter().any(|folder| place.contains(folder)))
    };
    let lines = Vec::from_iter(diagnosis.lines().filter(|line| !is_own(line)));
    let is_indented = |index: usize| lines.get(index).is_some_and(|line| line.starts_with(' '));
    let heads_nothing =
        |index: usize| lines[index].ends_with(':') && !is_indented(index) && !is_indented(index + 1);
    Vec::from_iter((0..lines.len()).filter(|index| !heads_nothing(*index)).map(|index| lines[index]))
        .join("\n")
}

/// Two lines on the stock programs of a slow run, if it has any.
fn where_the_time_went(mut usage: Vec<Usage>) -> Option<String> {
    /// Its own code has taken most of a machine's time if a call stands for more than this.
    const COMPUTES: Duration = Duration::from_micros(100);
    usage.sort_by_key(|machine| std::cmp::Reverse(machine.cpu));
    let (busiest, all) = (usage.first()?, usage.iter().map(|machine| machine.cpu).sum::<Duration>());
    let share = |it: &Usage| format!("{} ({:.0} %)", it.machine, 100.0 * it.cpu.div_duration_f64(all));
    let shares = Vec::from_iter(usage.iter().take(3).map(share)).join(", ");
    let what = match busiest.cpu.as_secs_f64() > COMPUTES.as_secs_f64() * busiest.calls as f64 {
        true => {
            "mostly computes: make that cheaper for the test, such as its password hashing or its compiler"
                .to_owned()
        }
        false => {
            format!("has made {} system calls: let it poll less often, or with fewer threads", busiest.calls)
        }
    };
    Some(format!(
        "The CPU went to {shares}. {} {what}.\nOr lower the workload's `rate` or `clients`, shorten `duration` in \
         [faults], or pass a longer `--seed-wall-limit`.\n",
        busiest.machine
    ))
}

/// The summary of a run that was stuck, which every replay repeats. One that ran out of wall time has none.
pub(crate) fn summary(reason: &str) -> Option<&str> {
    let (Obstacle::Stuck, diagnosis) = Obstacle::of_frozen(reason) else { return None };
    diagnosis.lines().next()
}

/// True if it was still running at its limit of wall time.
pub(crate) fn is_out_of_time(reason: &str) -> bool {
    Obstacle::of_frozen(reason).0 == Obstacle::OutOfTime
}

/// True if more wall time might have given it a result.
pub(crate) fn has_met_its_wall_limit(reason: &str) -> bool {
    matches!(Obstacle::of_frozen(reason).0, Obstacle::OutOfTime | Obstacle::Killed)
}

/// True for the reason of a run that did not end, either way.
pub(crate) fn did_not_end(reason: &str) -> bool {
    matches!(Obstacle::of_frozen(reason).0, Obstacle::Stuck | Obstacle::OutOfTime)
}

/// Decides when a sweep stops early. A rare stuck seed does not end a long campaign: only once such seeds have taken
/// more wall time than all others are the remaining ones not worth waiting for.
#[derive(Default)]
pub(crate) struct Patience {
    /// The first seed that does not end is the last.
    is_none: bool,
    /// If the first seeds all end without a result and before their faults, they are the last.
    needs_a_start: bool,
    spent: Mutex<Spent>,
}

#[derive(Default)]
struct Spent {
    seeds: u32,
    has_started: bool,
    stuck_seeds: u32,
    stuck: Duration,
    others: Duration,
    is_over: bool,
}

impl Patience {
    /// For a test, which has failed with its first stuck seed.
    pub(crate) fn none() -> Self {
        Patience { is_none: true, ..Patience::default() }
    }

    /// For a system file. A wrong flag or port in it spoils every seed alike.
    pub(crate) fn once_started() -> Self {
        Patience { needs_a_start: true, ..Patience::default() }
    }

    /// Notes a seed, with the reason if it gave no result.
    pub(crate) fn note(&self, reason: Option<&str>, took: Duration) {
        let spent = &mut *self.spent.lock();
        (spent.seeds, spent.has_started) =
            (spent.seeds.saturating_add(1), spent.has_started || reason.is_none());
        spent.is_over |= self.needs_a_start && !spent.has_started && spent.seeds >= MOST_SEEDS;
        if !reason.is_some_and(did_not_end) {
            spent.others += took;
            return;
        }
        (spent.stuck_seeds, spent.stuck) = (spent.stuck_seeds + 1, spent.stuck + took);
        let is_much = spent.stuck_seeds >= MOST_SEEDS || spent.stuck >= MOST_WALL;
        spent.is_over |= self.is_none || is_much && spent.stuck > spent.others;
    }

    /// A seed has shown that the system file is wrong.
    pub(crate) fn note_mistake(&self) {
        let spent = &mut *self.spent.lock();
        spent.is_over |= !spent.has_started;
    }

    /// A seed has got as far as its faults.
    pub(crate) fn note_start(&self) {
        self.spent.lock().has_started = true;
    }

    pub(crate) fn is_over(&self) -> bool {
        self.spent.lock().is_over
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rare_stuck_seed_does_not_end_a_campaign() {
        let (patience, second) = (Patience::default(), Duration::from_secs(1));
        patience.note(None, 20 * second);
        patience.note(Some("the worker process died"), second);
        for _ in 0..5 {
            patience.note(Some("stuck: a task spins"), 4 * second);
        }
        assert!(!patience.is_over());
        patience.note(Some("stuck: a task spins"), 4 * second);
        assert!(patience.is_over());
    }
}
