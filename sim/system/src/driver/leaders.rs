//! Who was seen to lead, and when. Pure.

use reports::model::Leadership;
use std::collections::BTreeSet;

/// One after the other.
#[derive(Default)]
pub(crate) struct Leaders(Vec<Term>);

struct Term {
    machine: usize,
    from_ns: u64,
    to_ns: Option<u64>,
}

impl Leaders {
    /// The last one, even if it is down.
    pub(crate) fn latest(&self) -> Option<usize> {
        self.0.last().map(|term| term.machine)
    }

    pub(crate) fn elect(&mut self, machine: usize, now_ns: u64) {
        self.latest().into_iter().for_each(|old| self.depose(old, now_ns));
        self.0.push(Term { machine, from_ns: now_ns, to_ns: None });
    }

    pub(crate) fn depose(&mut self, machine: usize, now_ns: u64) {
        if let Some(term) = self.0.last_mut().filter(|term| term.machine == machine) {
            term.to_ns.get_or_insert(now_ns);
        }
    }

    /// The answers to a round of questions, and to the one `before`. Of two that claim to lead, the newer one does.
    /// Gives the leader if it is a new one.
    pub(super) fn hear(
        &mut self,
        claims: &BTreeSet<usize>,
        before: &BTreeSet<usize>,
        now_ns: u64,
    ) -> Option<usize> {
        let newest = claims.difference(before).next().or(claims.first().filter(|_| claims.len() == 1));
        match (newest, self.0.last_mut()) {
            (Some(machine), Some(term)) if term.machine == *machine => term.to_ns = None,
            (Some(machine), _) => {
                self.elect(*machine, now_ns);
                return Some(*machine);
            }
            (None, Some(term)) if !claims.contains(&term.machine) => drop(term.to_ns.get_or_insert(now_ns)),
            (None, _) => {}
        }
        None
    }

    /// For the report of a load that ran from `begin_ns` to `end_ns`.
    pub(crate) fn during(
        &self,
        begin_ns: u64,
        end_ns: u64,
        name: impl Fn(usize) -> String,
    ) -> Vec<Leadership> {
        let seconds = |at_ns: u64| at_ns.min(end_ns).saturating_sub(begin_ns) as f64 / 1e9;
        let overlaps = |it: &Term| it.from_ns < end_ns && it.to_ns.is_none_or(|to_ns| to_ns > begin_ns);
        let convert = |(term, it): (u64, &Term)| Leadership {
            node: name(it.machine),
            group: 1,
            term,
            from_seconds: seconds(it.from_ns),
            to_seconds: seconds(it.to_ns.unwrap_or(end_ns)),
        };
        (1..).zip(&self.0).filter(|(_, it)| overlaps(it)).map(convert).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_that_was_cut_off_does_not_lead_by_saying_so() {
        let (mut leaders, mut before) = (Leaders::default(), BTreeSet::new());
        let at = |second: u64| second * 1_000_000_000;
        for (second, claims) in (0..).zip([&[0][..], &[], &[0], &[0, 1], &[0, 1], &[1], &[]]) {
            let claims = BTreeSet::from_iter(claims.iter().copied());
            leaders.hear(&claims, &before, at(second));
            before = claims;
        }
        let terms = leaders.during(0, at(9), |machine| machine.to_string());
        let terms: Vec<_> = terms.iter().map(|it| (&*it.node, it.from_seconds, it.to_seconds)).collect();
        assert_eq!(terms, [("0", 0.0, 3.0), ("1", 3.0, 6.0)]);
    }
}
