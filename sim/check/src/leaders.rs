//! Leaders: while all machines but one at most are well, each group is led by one of those that are.
//!
//! Law, for such a time: no group is without a leader among the machines that are well for longer than
//! [`LeadersFacts::bound_ns`], whoever claims to lead elsewhere; and those who lead there go on, but for
//! [`LeadersFacts::ends_at_most`]. Source: Raft paper, section 9.3 (time without a leader); the leader of etcd#13527
//! that cannot write and stays, and the servers of section 4.2.3 of Ongaro's thesis that are cut off and depose
//! those who lead.
//!
//! Does not check that a leader answers anybody, see [`crate::availability`].

use crate::violation::{Findings, Judge, Violation, time};
use std::collections::BTreeMap;

/// Who led while all machines but one at most were well.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LeadersFacts {
    /// Since when that was so.
    pub from_ns: u64,
    /// Until when.
    pub to_ns: u64,
    /// What was the matter, for the evidence: `worker-2 was away`.
    pub matter: String,
    /// Longest time without a leader.
    pub bound_ns: u64,
    /// Leaderships of machines that were well which may end; `None` for any number.
    pub ends_at_most: Option<usize>,
    /// By group: when machines that were well led, from and to, in order.
    pub led_ns: BTreeMap<u64, Vec<(u64, u64)>>,
}

/// One violation for each time without a leader that is too long, and one if too many leaderships ended.
pub fn judge_leaders(facts: &LeadersFacts) -> Vec<Violation> {
    let mut findings = Findings::new(Judge::Availability);
    let LeadersFacts { from_ns, to_ns, matter, bound_ns, .. } = facts;
    for (group, led) in &facts.led_ns {
        let mut since = *from_ns;
        for (from, to) in led.iter().copied().chain([(*to_ns, *to_ns)]) {
            let from = from.min(*to_ns);
            if from.saturating_sub(since) > *bound_ns {
                findings.add(Some(since), || {
                    let (since, from, bound) = (time(since), time(from), bound_ns / 1_000_000);
                    format!(
                        "no healthy node led group {group} from {since} to {from}, when {matter}; \
                         the bound is {bound} ms"
                    )
                });
            }
            since = since.max(to);
        }
    }
    let ended = facts.led_ns.values().flatten().filter(|(_, to)| (*from_ns..*to_ns).contains(to)).count();
    if facts.ends_at_most.is_some_and(|most| ended > most) {
        findings.add(Some(*from_ns), || {
            let (from, to) = (time(*from_ns), time(*to_ns));
            format!("{ended} healthy leaders lost leadership between {from} and {to}, when {matter}")
        });
    }
    findings.into_vec()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(led: &[(u64, u64)]) -> Vec<String> {
        let facts = LeadersFacts {
            from_ns: 100,
            to_ns: 200,
            matter: "worker-2 was away".into(),
            bound_ns: 40,
            ends_at_most: Some(1),
            led_ns: [(1, led.to_vec())].into(),
        };
        judge_leaders(&facts).into_iter().map(|violation| violation.evidence).collect()
    }

    #[test]
    fn a_group_without_a_leader_for_too_long_is_a_violation() {
        for led in [&[][..], &[(20, 110)], &[(141, 300)], &[(20, 110), (151, 300)], &[(20, 159)]] {
            assert_eq!(found(led).len(), 1, "{led:?}: {:?}", found(led));
        }
        let evidence = &found(&[(141, 300)])[0];
        assert!(evidence.starts_with("no healthy node led group 1 from t=100 ns"), "{evidence}");
        assert!(evidence.contains("when worker-2 was away"), "{evidence}");
    }

    #[test]
    fn leaders_who_are_deposed_without_need_are_a_violation_and_a_single_one_is_not() {
        assert_eq!(found(&[(20, 110), (120, 130), (140, 300)]).len(), 1);
        assert_eq!(found(&[(20, 90), (95, 130), (140, 300)]).len(), 0);
    }

    #[test]
    fn an_election_within_the_bound_is_legal() {
        assert!(found(&[(140, 300)]).is_empty() && found(&[(0, 1000)]).is_empty());
    }
}
