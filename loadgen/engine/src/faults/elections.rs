//! The time from each fault to a new leader, from who was seen to lead when. Pure.

use reports::model::{Leadership, LoadFault, NewLeader};

/// Who still leads this long after the end of a fault was not deposed by it.
const OUTLASTED_SECONDS: f64 = 1.0;

/// Says of each fault what became of the groups that its nodes led; of several, the worst.
pub fn time_elections(faults: &mut [LoadFault], leaderships: &[Leadership]) {
    let begins: Vec<f64> = faults.iter().map(|fault| fault.from_seconds).collect();
    for fault in faults {
        let later = begins.iter().copied().filter(|from| *from > fault.to_seconds);
        fault.new_leader = new_leader(fault, later.fold(f64::INFINITY, f64::min), leaderships);
    }
}

/// What happens from `until` on belongs to the next fault.
fn new_leader(fault: &LoadFault, until: f64, all: &[Leadership]) -> Option<NewLeader> {
    let outcome = |old: &Leadership| {
        let next = all.iter().find(|next| next.group == old.group && next.term > old.term);
        match next.map(|next| next.from_seconds).filter(|at| *at < until) {
            // It led no longer.
            Some(at) if at <= fault.from_seconds => None,
            Some(at) if old.to_seconds < fault.to_seconds + OUTLASTED_SECONDS => {
                Some(NewLeader::AfterUs(((at - fault.from_seconds) * 1e6) as u64))
            }
            _ if old.to_seconds >= fault.to_seconds => Some(NewLeader::Unchanged),
            _ => Some(NewLeader::NotSeen),
        }
    };
    let hit =
        all.iter().filter(|old| old.from_seconds <= fault.from_seconds && fault.nodes.contains(&old.node));
    hit.filter_map(outcome).max()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Of a fault of node `a` from second 10 to 12, with another one at second 20.
    fn found(terms: &[(&str, u64, f64, f64)]) -> Option<NewLeader> {
        let mut all = Vec::new();
        for (term, &(node, group, from_seconds, to_seconds)) in (1..).zip(terms) {
            all.push(Leadership { node: node.to_owned(), group, term, from_seconds, to_seconds });
        }
        let mut faults = [10.0_f64, 20.0].map(|from_seconds| LoadFault {
            nodes: vec!["a".to_owned()],
            from_seconds,
            to_seconds: from_seconds + 2.0,
            ..LoadFault::default()
        });
        time_elections(&mut faults, &all);
        faults[0].new_leader
    }

    #[test]
    fn the_slowest_group_counts() {
        let terms = [("a", 1, 0.0, 10.0), ("a", 2, 0.0, 10.0), ("b", 1, 10.5, 30.0), ("c", 2, 11.5, 30.0)];
        assert_eq!(found(&terms), Some(NewLeader::AfterUs(1_500_000)));
        assert_eq!(found(&terms[..3]), Some(NewLeader::NotSeen));
    }

    #[test]
    fn other_elections_do_not_count() {
        assert_eq!(found(&[("a", 1, 0.0, 5.0), ("b", 1, 6.0, 10.0), ("c", 1, 11.0, 30.0)]), None);
        assert_eq!(found(&[("a", 1, 0.0, 17.0), ("b", 1, 18.0, 30.0)]), Some(NewLeader::Unchanged));
        assert_eq!(found(&[("a", 1, 0.0, 10.0), ("b", 1, 21.0, 30.0)]), Some(NewLeader::NotSeen));
    }
}
