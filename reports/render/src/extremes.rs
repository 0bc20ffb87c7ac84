//! What was worst in a campaign: the longest outages and the slowest seeds. Kept of folded seeds too, so that no part
//! of a long campaign hides them.

pub use crate::model::{Extremes, Outage};
use crate::model::{SeedResult, SimulationReport};

/// Slowest seeds that are kept.
const MOST_SLOW: usize = 3;

impl Outage {
    /// How long it was.
    pub fn seconds(&self) -> f64 {
        self.to_seconds - self.from_seconds
    }
}

impl Extremes {
    /// The worst of all seeds of a campaign.
    pub(crate) fn of(simulation: &SimulationReport) -> Self {
        let mut worst = simulation.folded.as_ref().map(|folded| folded.extremes.clone()).unwrap_or_default();
        simulation.seeds.iter().for_each(|seed| worst.add(seed));
        worst
    }

    pub(crate) fn add(&mut self, result: &SeedResult) {
        self.add_slow(result.seed, result.wall_seconds);
        for (kind, outage) in &result.outages {
            self.add_outage(kind, result.seed, outage);
        }
        for (fault, seconds) in &result.outage_seconds {
            self.add_fault(fault, result.seed, *seconds);
        }
    }

    pub(crate) fn merge(&mut self, other: &Extremes) {
        for (seed, seconds) in &other.slowest {
            self.add_slow(*seed, *seconds);
        }
        for (kind, (seed, outage)) in &other.outages {
            self.add_outage(kind, *seed, outage);
        }
        for (fault, (seed, seconds)) in &other.by_fault {
            self.add_fault(fault, *seed, *seconds);
        }
    }

    fn add_slow(&mut self, seed: u64, seconds: f64) {
        self.slowest.push((seed, seconds));
        self.slowest.sort_by(|one, other| other.1.total_cmp(&one.1).then(one.0.cmp(&other.0)));
        self.slowest.truncate(MOST_SLOW);
    }

    fn add_outage(&mut self, kind: &str, seed: u64, outage: &Outage) {
        let known = self.outages.get(kind).map(|(seed, longest)| (*seed, longest.seconds()));
        if is_worse(known, seed, outage.seconds()) {
            self.outages.insert(kind.to_owned(), (seed, outage.clone()));
        }
    }

    fn add_fault(&mut self, fault: &str, seed: u64, seconds: f64) {
        if is_worse(self.by_fault.get(fault).copied(), seed, seconds) {
            self.by_fault.insert(fault.to_owned(), (seed, seconds));
        }
    }
}

/// Of two that are equally long the lower seed stays, in whatever order they come.
fn is_worse(known: Option<(u64, f64)>, seed: u64, seconds: f64) -> bool {
    known.is_none_or(|(other, longest)| seconds.total_cmp(&longest).then(other.cmp(&seed)).is_gt())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seed(seed: u64, wall_seconds: f64, outage: f64) -> SeedResult {
        let outage = Outage { from_seconds: 1.0, to_seconds: 1.0 + outage, faults: vec!["crash".into()] };
        SeedResult {
            seed,
            wall_seconds,
            outage_seconds: [("crash".to_owned(), outage.seconds())].into(),
            outages: [("writes".to_owned(), outage)].into(),
            ..SeedResult::default()
        }
    }

    #[test]
    fn the_order_of_seeds_does_not_matter() {
        let seeds =
            [seed(1, 2.0, 4.0), seed(2, 5.0, 8.0), seed(3, 5.0, 8.0), seed(4, 1.0, 0.5), seed(5, 3.0, 1.0)];
        let worst = |order: &[usize]| {
            let mut worst = Extremes::default();
            order.iter().for_each(|place| worst.add(&seeds[*place]));
            worst
        };
        let expected = worst(&[0, 1, 2, 3, 4]);
        assert_eq!(expected.slowest, [(2, 5.0), (3, 5.0), (5, 3.0)]);
        assert_eq!(expected.outages["writes"].0, 2);
        assert_eq!(expected.by_fault, [("crash".to_owned(), (2, 8.0))].into());
        assert_eq!(worst(&[4, 3, 2, 1, 0]), expected);
        let mut merged = worst(&[2, 3]);
        merged.merge(&worst(&[4, 1, 0]));
        assert_eq!(merged, expected);
    }
}
