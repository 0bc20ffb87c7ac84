//! Who was seen to lead, and when. Pure.

use reports::model::Leadership;
use std::collections::BTreeSet;
use std::time::Instant;

/// One after the other.
#[derive(Default)]
pub(super) struct Leaders(Vec<Term>);

struct Term {
    machine: usize,
    from: Instant,
    to: Option<Instant>,
}

impl Leaders {
    /// The last one, even if it is down.
    pub(super) fn latest(&self) -> Option<usize> {
        self.0.last().map(|term| term.machine)
    }

    pub(super) fn elect(&mut self, machine: usize, now: Instant) {
        self.latest().into_iter().for_each(|old| self.depose(old, now));
        self.0.push(Term { machine, from: now, to: None });
    }

    pub(super) fn depose(&mut self, machine: usize, now: Instant) {
        if let Some(term) = self.0.last_mut().filter(|term| term.machine == machine) {
            term.to.get_or_insert(now);
        }
    }

    /// The answers to a round of questions, and to the one `before`. Of two that claim to lead, the newer one does.
    pub(super) fn hear(&mut self, claims: &BTreeSet<usize>, before: &BTreeSet<usize>, now: Instant) {
        let newest = claims.difference(before).next().or(claims.first().filter(|_| claims.len() == 1));
        match (newest, self.0.last_mut()) {
            (Some(machine), Some(term)) if term.machine == *machine => term.to = None,
            (Some(machine), _) => self.elect(*machine, now),
            (None, Some(term)) if !claims.contains(&term.machine) => drop(term.to.get_or_insert(now)),
            (None, _) => {}
        }
    }

    /// For the report of a load that ran from `begin` to `end`.
    pub(super) fn during(
        &self,
        begin: Instant,
        end: Instant,
        name: impl Fn(usize) -> String,
    ) -> Vec<Leadership> {
        let seconds = |at: Instant| at.min(end).saturating_duration_since(begin).as_secs_f64();
        let terms = (1..).zip(&self.0).filter(|(_, it)| it.from < end && it.to.is_none_or(|to| to > begin));
        let convert = |(term, it): (u64, &Term)| Leadership {
            node: name(it.machine),
            group: 1,
            term,
            from_seconds: seconds(it.from),
            to_seconds: seconds(it.to.unwrap_or(end)),
        };
        terms.map(convert).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn a_leader_that_was_cut_off_does_not_lead_by_saying_so() {
        let (begin, mut leaders, mut before) = (Instant::now(), Leaders::default(), BTreeSet::new());
        let at = |second| begin + Duration::from_secs(second);
        for (second, claims) in (0..).zip([&[0][..], &[], &[0], &[0, 1], &[0, 1], &[1], &[]]) {
            let claims = BTreeSet::from_iter(claims.iter().copied());
            leaders.hear(&claims, &before, at(second));
            before = claims;
        }
        let terms = leaders.during(begin, at(9), |machine| machine.to_string());
        let terms: Vec<_> = terms.iter().map(|it| (&*it.node, it.from_seconds, it.to_seconds)).collect();
        assert_eq!(terms, [("0", 0.0, 3.0), ("1", 3.0, 6.0)]);
    }
}
