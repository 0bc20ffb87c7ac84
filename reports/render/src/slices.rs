//! Fills and joins a [`LoadDetail`], which takes no more room for a day than for some minutes.

use crate::model::{Gauge, Leadership, LoadDetail, LoadSlice};

/// With more, every two become one.
const MOST_SLICES: u64 = 256;
/// Later ones are left out.
pub(crate) const MOST_LEADERSHIPS: usize = 1_000;

impl LoadSlice {
    /// Takes a reading of a series.
    pub fn record(&mut self, gauge: Gauge, series: &str, value: u64) {
        let highest = self.reading(gauge, series);
        *highest = value.max(*highest);
    }

    /// Counts so many successes with this latency.
    pub fn count(&mut self, latency_us: u64, count: u64) {
        *self.latencies.entry(latency_us.max(1).ilog2() as u8).or_default() += count;
    }

    fn reading(&mut self, gauge: Gauge, series: &str) -> &mut u64 {
        self.gauges.entry(gauge).or_default().entry(series.to_owned()).or_default()
    }

    /// Of gauges that are not `summed`, the higher reading stays.
    fn absorb(&mut self, other: &Self, summed: &[Gauge]) {
        for (range, count) in &other.latencies {
            *self.latencies.entry(*range).or_default() += count;
        }
        for (gauge, readings) in &other.gauges {
            for (series, &value) in readings {
                let own = self.reading(*gauge, series);
                *own = if summed.contains(gauge) { value.saturating_add(*own) } else { value.max(*own) };
            }
        }
    }
}

impl LoadDetail {
    /// Length of a slice.
    pub fn slice_seconds(&self) -> u64 {
        2_u64.saturating_pow(self.doublings.into())
    }

    /// The slice that holds this second of the load.
    pub fn at(&mut self, second: u64) -> &mut LoadSlice {
        while second / self.slice_seconds() >= MOST_SLICES {
            self.widen_to(self.doublings + 1);
        }
        let place = (second / self.slice_seconds()) as usize;
        if self.slices.len() <= place {
            self.slices.resize_with(place + 1, LoadSlice::default);
        }
        &mut self.slices[place]
    }

    /// A node says that it leads. One that was deposed may not know it yet, and is not believed.
    pub fn saw_leader(&mut self, node: &str, group: u64, term: u64, at_seconds: f64) {
        let latest = self.leaderships.iter_mut().rfind(|known| known.group == group);
        if let Some(known) = latest.filter(|known| known.term >= term) {
            if known.term == term {
                known.to_seconds = at_seconds;
            }
        } else if self.leaderships.len() < MOST_LEADERSHIPS {
            let (node, from_seconds, to_seconds) = (node.to_owned(), at_seconds, at_seconds);
            self.leaderships.push(Leadership { node, group, term, from_seconds, to_seconds });
        }
    }

    /// Adds a run that began at this second.
    pub fn append(&mut self, later: Self, from_second: u64) {
        self.widen_to(later.doublings);
        for (place, slice) in (0_u64..).zip(&later.slices) {
            self.at(from_second + place * later.slice_seconds()).absorb(slice, &[]);
        }
        self.leaderships.extend(later.leaderships.into_iter().map(|led| Leadership {
            from_seconds: led.from_seconds + from_second as f64,
            to_seconds: led.to_seconds + from_second as f64,
            ..led
        }));
        self.leaderships.truncate(MOST_LEADERSHIPS);
    }

    /// With what another generator saw at the same time. Requests add up; of the rest the worst stays.
    #[must_use]
    pub fn beside(mut self, mut other: Self) -> Self {
        self.widen_to(other.doublings);
        other.widen_to(self.doublings);
        let length = self.slices.len().max(other.slices.len());
        self.slices.resize_with(length, LoadSlice::default);
        for (own, slice) in self.slices.iter_mut().zip(&other.slices) {
            own.absorb(slice, &[Gauge::Requests, Gauge::Errors]);
        }
        self
    }

    fn widen_to(&mut self, doublings: u8) {
        let joined = |pair: &[LoadSlice]| {
            let mut both = LoadSlice::default();
            pair.iter().for_each(|slice| both.absorb(slice, &[]));
            both
        };
        while self.doublings < doublings {
            self.slices = self.slices.chunks(2).map(joined).collect();
            self.doublings += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One success a second, and a spike in the last.
    fn run(seconds: u64) -> LoadDetail {
        let mut detail = LoadDetail::default();
        (0..seconds).for_each(|second| detail.at(second).count(1_500, 1));
        detail.at(seconds - 1).record(Gauge::Requests, "queued", 9);
        detail.at(seconds - 1).record(Gauge::PacerLagUs, "pacer", 9);
        detail
    }

    #[test]
    fn a_day_is_bounded_and_loses_neither_a_request_nor_a_spike() {
        let mut day = run(600);
        let mut later = run(85_800);
        later.saw_leader("a", 1, 1, 5.0);
        day.append(later, 600);
        assert_eq!((day.slices.len(), day.slice_seconds()), (169, 512));
        assert_eq!(day.slices.iter().map(|slice| slice.latencies[&10]).sum::<u64>(), 86_400);
        assert_eq!(day.at(599).gauges[&Gauge::Requests]["queued"], 9);
        assert_eq!(day.leaderships[0].from_seconds, 605.0);
    }

    #[test]
    fn requests_of_generators_add_up_and_their_lags_do_not() {
        let mut all = run(256).beside(run(257)).beside(run(256));
        let LoadSlice { latencies, gauges } = all.at(255).clone();
        assert_eq!(latencies[&10], 6);
        assert_eq!((gauges[&Gauge::Requests]["queued"], gauges[&Gauge::PacerLagUs]["pacer"]), (18, 9));
    }

    #[test]
    fn a_deposed_leader_is_not_believed() {
        let mut detail = LoadDetail::default();
        for (node, term, at) in [("a", 1, 0.0), ("a", 1, 1.0), ("b", 2, 2.0), ("a", 1, 3.0)] {
            detail.saw_leader(node, 1, term, at);
        }
        let spans: Vec<_> = detail.leaderships.iter().map(|led| (led.from_seconds, led.to_seconds)).collect();
        assert_eq!(spans, [(0.0, 1.0), (2.0, 2.0)]);
    }
}
