//! When all machines of a run but one at most were well, and who led then, for the leader checker.

use super::facts::Facts;
use check::sort::SharedSort;
use check::{LeadersFacts, Violation, judge_leaders};
use rt::sim::sites::Kind;
use seedstorm::nemesis::{FaultSpan, Reach};
use seedstorm::observe::Observed;

/// Longest time without a leader: one who hears nobody gives up within two election timeouts of a second, and it may
/// take two elections of as much to find another.
pub(super) const BOUND_NS: u64 = 7_000_000_000;
/// For this long after a fault a cluster is not yet what it was: replicas catch up, and leaderships go home.
const SETTLE_NS: u64 = 6_000_000_000;
/// A new cluster is ready before the leaderships that others won have gone home.
const HOMING_NS: u64 = 3_000_000_000;
/// Coverage points of leaders that went though they could lead: clients asked for it, another disk had more room, or
/// the code did so on purpose.
const MOVED: [&str; 5] = [
    "raft3d: leadership was moved on request",
    "driver: leadership was handed over to a member whose disk has room",
    "driver: leadership is handed over at an odd moment",
    "driver: a leader steps down as it sends a snapshot",
    "change: a leader gives up half-way",
];

/// A time in which at most one machine was not well.
pub(super) struct Time {
    pub(super) from_ns: u64,
    pub(super) to_ns: u64,
    /// The one that took no part.
    pub(super) away: Option<String>,
    /// No other one had been in trouble before, and no leadership was on its way home.
    pub(super) fresh: bool,
}

/// Checks every such time of a run.
pub(crate) fn judge(observed: &Observed<Facts>) -> Vec<Violation> {
    let facts = &observed.output;
    if facts.machines.len() < 3 {
        return Vec::new();
    }
    let reached = observed.reached(&[Kind::Buggify, Kind::Reachable]);
    // Where regions want a group elsewhere, its leadership moves with it.
    let moved = facts.may_move || MOVED.iter().any(|mark| reached.contains_key(*mark));
    // Wall clocks do not decide who leads.
    let times = healthy_times(observed, |span| !span.machines.is_empty() && !span.kind.starts_with("clock_"));
    times.iter().flat_map(|time| judge_leaders(&leaders(facts, time, moved))).collect()
}

/// The times in which a quorum was well, if those faults are trouble that `matters` picks.
pub(super) fn healthy_times(observed: &Observed<Facts>, matters: fn(&FaultSpan) -> bool) -> Vec<Time> {
    let Observed { output: facts, faults, .. } = observed;
    if !facts.course.booted {
        return Vec::new();
    }
    let settle_ns = SETTLE_NS * u64::from(facts.pace);
    let chores = chores(facts);
    let troubles: Vec<&FaultSpan> = faults.spans.iter().filter(|span| matters(span)).chain(&chores).collect();
    let mut times = while_all_were_well(&troubles, settle_ns, facts);
    // Of two machines both are needed.
    if facts.machines.len() >= 3 {
        times.extend(while_one_was_away(&troubles, settle_ns));
    }
    times
}

/// Leaders and replicas move from the operator's first restart or change of members on.
fn chores(facts: &Facts) -> Option<FaultSpan> {
    let at_ms = facts.chores.changes_from_ms().into_iter().chain(facts.chores.upgrade_at_ms).min()?;
    let from_ns = facts.course.load_from_ns + at_ms * 1_000_000;
    Some(FaultSpan { kind: "chores", machines: Vec::new(), reach: Reach::Lasting, from_ns, to_ns: from_ns })
}

/// The times in which nothing was wrong but that disks were full, and how many.
pub(super) fn while_disks_were_full(observed: &Observed<Facts>) -> Vec<(Time, usize)> {
    let Observed { output: facts, faults, .. } = observed;
    let (chores, settle_ns) = (chores(facts), SETTLE_NS * u64::from(facts.pace));
    let is_alone = |full: &&FaultSpan| {
        let mut others = faults.spans.iter().chain(&chores).filter(|other| other != full);
        others.all(|other| other.from_ns >= full.to_ns || until(other, settle_ns) <= full.from_ns)
    };
    let full = faults.spans.iter().filter(|span| matches!(span.kind, "disk_full" | "disks_full"));
    let time = |span: &FaultSpan| Time { from_ns: span.from_ns, to_ns: span.to_ns, away: None, fresh: false };
    full.filter(is_alone).map(|span| (time(span), span.machines.len())).collect()
}

fn leaders(facts: &Facts, time: &Time, moved: bool) -> LeadersFacts {
    let ns = |seconds: f64| (seconds * 1e9) as u64;
    let homing = time.from_ns..facts.course.load_from_ns + HOMING_NS * u64::from(facts.pace);
    let first_terms = facts.observations.leaderships.iter().filter(|it| it.term == 1);
    let gone_home = first_terms.filter(|it| homing.contains(&ns(it.to_seconds))).count();
    let mut found = LeadersFacts {
        from_ns: time.from_ns,
        to_ns: time.to_ns,
        matter: time.away.as_ref().map_or("nothing was wrong".into(), |away| format!("{away} was away")),
        bound_ns: BOUND_NS * u64::from(facts.pace),
        ends_at_most: (time.fresh && !moved).then_some(gone_home.max(1)),
        ..LeadersFacts::default()
    };
    for leadership in &facts.observations.leaderships {
        let led = found.led_ns.entry(leadership.group).or_default();
        if time.away.as_ref() != Some(&leadership.node) {
            led.push((ns(leadership.from_seconds), ns(leadership.to_seconds)));
        }
    }
    found.led_ns.values_mut().for_each(|led| led.shared_sort());
    found
}

/// When a trouble is over, and what it has left behind.
fn until(trouble: &FaultSpan, settle_ns: u64) -> u64 {
    if trouble.reach == Reach::Lasting { u64::MAX } else { trouble.to_ns.saturating_add(settle_ns) }
}

fn while_one_was_away(troubles: &[&FaultSpan], settle_ns: u64) -> Vec<Time> {
    let mut times = Vec::new();
    for one in troubles {
        let Reach::Away(away) = &one.reach else { continue };
        let before: Vec<&FaultSpan> =
            troubles.iter().copied().filter(|other| other.from_ns < one.to_ns).collect();
        let is_its_own = |other: &&FaultSpan| match &other.reach {
            Reach::Away(name) | Reach::One(name) => name == away,
            Reach::Far | Reach::Lasting => false,
        };
        if before.iter().all(|other| until(other, settle_ns) <= one.from_ns || is_its_own(other)) {
            // Others give leaderships back to one that was away a moment ago.
            let is_just_back =
                |other: &&FaultSpan| other.to_ns <= one.from_ns && until(other, settle_ns) > one.from_ns;
            let fresh = before.iter().all(|other| is_its_own(other) && !is_just_back(other));
            times.push(Time { from_ns: one.from_ns, to_ns: one.to_ns, away: Some(away.clone()), fresh });
        }
    }
    times
}

fn while_all_were_well(troubles: &[&FaultSpan], settle_ns: u64, facts: &Facts) -> Vec<Time> {
    let mut troubled: Vec<(u64, u64)> =
        troubles.iter().map(|trouble| (trouble.from_ns, until(trouble, settle_ns))).collect();
    troubled.shared_sort();
    let (mut times, mut since) = (Vec::new(), facts.course.load_from_ns);
    for (from_ns, to_ns) in troubled.into_iter().chain([(facts.course.load_to_ns, u64::MAX)]) {
        if since < from_ns {
            let fresh = since == facts.course.load_from_ns;
            times.push(Time { from_ns: since, to_ns: from_ns, away: None, fresh });
        }
        since = since.max(to_ns);
    }
    times
}

#[cfg(test)]
mod tests {
    use super::*;

    fn span(from_s: u64, to_s: u64, reach: Reach) -> FaultSpan {
        let machines = vec!["worker-1".to_owned()];
        FaultSpan {
            kind: "pause",
            machines,
            reach,
            from_ns: from_s * 1_000_000_000,
            to_ns: to_s * 1_000_000_000,
        }
    }

    /// From when to when somebody was away, and nobody else in trouble.
    fn away(troubles: &[FaultSpan]) -> Vec<(u64, bool)> {
        let troubles: Vec<&FaultSpan> = troubles.iter().collect();
        let times = while_one_was_away(&troubles, SETTLE_NS);
        times.iter().map(|time| (time.from_ns / 1_000_000_000, time.fresh)).collect()
    }

    #[test]
    fn marks_of_leaders_that_were_moved_are_in_the_code() {
        let known: Vec<&str> = rt::sim::sites().iter().map(|site| site.name()).collect();
        let unknown: Vec<&str> = MOVED.into_iter().filter(|mark| !known.contains(mark)).collect();
        assert!(unknown.is_empty(), "{unknown:?}");
    }

    #[test]
    fn nobody_else_may_be_in_trouble_nor_have_been_a_moment_ago() {
        let (one, other) = (|| "worker-1".to_owned(), || "worker-2".to_owned());
        let it = || span(20, 30, Reach::Away(one()));
        assert_eq!(away(&[it()]), [(20, true)]);
        assert_eq!(away(&[span(5, 25, Reach::One(one())), it()]), [(20, true)]);
        assert_eq!(away(&[span(5, 15, Reach::One(one())), it()]), [(20, false)]);
        assert_eq!(away(&[span(5, 13, Reach::Far), it()]), [(20, false)]);
        assert_eq!(away(&[it(), span(31, 40, Reach::Far)]), [(20, true)]);
        for trouble in [
            span(5, 15, Reach::Far),
            span(5, 6, Reach::Lasting),
            span(25, 26, Reach::One(other())),
            span(15, 16, Reach::One(other())),
        ] {
            assert!(away(&[trouble.clone(), it()]).is_empty(), "{trouble:?}");
        }
    }
}
