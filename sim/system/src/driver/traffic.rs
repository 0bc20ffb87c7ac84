//! What becomes of an open load over time, and whether a system carries it as it did before. Pure.

use super::Found;
use seedstorm_workloads::Sent;
use std::collections::BTreeMap;
use std::ops::Range;

pub(crate) const OVERLOAD: &str = "overload";
const SLOT_NS: u64 = 250_000_000;
/// Fewer requests of one kind say nothing about it.
const FEWEST: u64 = 5;

#[derive(Default)]
pub(crate) struct Traffic {
    /// By their numbers on the axis of the history.
    slots: BTreeMap<u64, Slot>,
}

#[derive(Default)]
struct Slot {
    offered: u64,
    /// How many were open at each of those arrivals, summed up.
    open: u64,
    /// By request, those that have ended in it.
    ended: BTreeMap<String, Share>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Share {
    pub(crate) served: u64,
    pub(crate) of: u64,
}

/// The traffic of some seconds.
#[derive(Clone, Default)]
pub(crate) struct Period {
    /// Of all that were offered.
    pub(crate) all: Share,
    /// Of those that have ended.
    pub(crate) by_request: BTreeMap<String, Share>,
    /// How many were open, on average.
    pub(crate) open: u64,
}

/// A load is no longer carried: as a whole, or one of its requests.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Shortfall {
    pub(crate) request: Option<String>,
    pub(crate) before: Share,
    pub(crate) now: Share,
}

impl Share {
    pub(crate) fn percent(self) -> u64 {
        (self.served * 100).checked_div(self.of).unwrap_or(100).min(100)
    }
}

impl Traffic {
    pub(crate) fn offer(&mut self, at_ns: u64, open: usize) {
        let slot = self.slots.entry(at_ns / SLOT_NS).or_default();
        (slot.offered, slot.open) = (slot.offered + 1, slot.open + open as u64);
    }

    pub(crate) fn end(&mut self, at_ns: u64, Sent { request, is_served }: Sent) {
        let share = self.slots.entry(at_ns / SLOT_NS).or_default().ended.entry(request).or_default();
        *share = Share { served: share.served + u64::from(is_served), of: share.of + 1 };
    }

    #[cfg(feature = "real")]
    pub(crate) fn last_offer_ns(&self) -> u64 {
        self.slots.iter().rfind(|(_, slot)| slot.offered > 0).map_or(0, |(number, _)| number * SLOT_NS)
    }

    /// From the first to the last second that had half as many arrivals again as the last ones.
    #[cfg(feature = "real")]
    pub(crate) fn surge(&self) -> Option<(u64, u64)> {
        let second = |from_ns: u64| self.during(from_ns..from_ns + 4 * SLOT_NS).all.of;
        let usual = second(self.last_offer_ns().checked_sub(4 * SLOT_NS)?);
        let mut high = self.slots.keys().map(|it| it * SLOT_NS).filter(|ns| second(*ns) * 2 > usual * 3 + 4);
        let from_ns = high.next()?;
        Some((from_ns, high.next_back().unwrap_or(from_ns) + SLOT_NS))
    }

    /// Kinds of requests.
    #[cfg(feature = "sim")]
    pub(crate) fn has_several(&self) -> bool {
        self.slots.values().any(|slot| slot.ended.len() > 1)
    }

    pub(crate) fn during(&self, time_ns: Range<u64>) -> Period {
        let (mut period, from) = (Period::default(), time_ns.start / SLOT_NS);
        for (_, slot) in self.slots.range(from..from.max(time_ns.end / SLOT_NS)) {
            (period.all.of, period.open) = (period.all.of + slot.offered, period.open + slot.open);
            for (request, Share { served, of }) in &slot.ended {
                let sum = period.by_request.entry(request.clone()).or_default();
                *sum = Share { served: sum.served + served, of: sum.of + of };
                period.all.served += served;
            }
        }
        Period { open: period.open / period.all.of.max(1), ..period }
    }
}

impl Period {
    /// Some requests may never work, but nothing piles up.
    pub(crate) fn is_carried(&self) -> bool {
        let ended: u64 = self.by_request.values().map(|it| it.of).sum();
        self.all.of >= FEWEST && ended * 10 >= self.all.of * 9 && self.all.percent() >= 50
    }

    /// Against a period that was carried.
    pub(crate) fn shortfall(&self, before: &Period) -> Option<Shortfall> {
        let is_short = |before: Share, now: Share| now.percent() * 5 < before.percent() * 4;
        let working = before.by_request.iter().filter(|(_, it)| it.of >= FEWEST && it.percent() >= 90);
        let mut short = working.filter_map(|(request, before)| {
            let now =
                self.by_request.get(request).filter(|now| now.of >= FEWEST && is_short(*before, **now))?;
            Some(Shortfall { request: Some(request.clone()), before: *before, now: *now })
        });
        let whole = Shortfall { request: None, before: before.all, now: self.all };
        match (short.next(), short.next()) {
            (Some(one), None) => Some(one),
            // Where several requests fail together, none of them is the cause.
            (one, _) if is_short(before.all, self.all) || one.is_some() => Some(whole),
            _ => None,
        }
    }

    /// A system that sheds its load, as with a circuit breaker, answers at once and has none.
    pub(crate) fn has_a_backlog(&self, before: &Period) -> bool {
        self.open >= 2 * before.open + 3
    }
}

impl Shortfall {
    /// `rate` was offered throughout, and the faults have ended `after_s` ago.
    pub(crate) fn finding(&self, at_ns: u64, rate: u64, after_s: u64, why: &str) -> Found {
        let what = self.request.as_ref().map_or("the requests".into(), |name| format!("`{name}`"));
        let text = format!(
            "under {rate} requests a second, {} % of {what} were served before the faults, and {} % are {after_s} s \
             after their end; {why}",
            self.before.percent(),
            self.now.percent()
        );
        let mut found = Found::new(OVERLOAD, at_ns, text);
        found.signature.request.clone_from(&self.request);
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Ten of each request are offered, of which so many end, and so many are served.
    fn period(requests: &[(&str, u64, u64)], open: usize) -> Period {
        let mut traffic = Traffic::default();
        for (number, (request, ended, served)) in requests.iter().flat_map(|it| (0..10).zip([*it; 10])) {
            traffic.offer(number * SLOT_NS, open);
            if number < ended {
                traffic.end(number * SLOT_NS, Sent { request: request.into(), is_served: number < served });
            }
        }
        traffic.during(0..10 * SLOT_NS)
    }

    #[test]
    fn a_load_is_carried_if_nothing_piles_up_although_a_request_never_works() {
        assert!(period(&[("a", 10, 10), ("b", 10, 0)], 1).is_carried());
        assert!(!period(&[("a", 7, 7)], 1).is_carried());
        assert!(!period(&[("a", 10, 2)], 1).is_carried());
        assert!(!Period::default().is_carried());
    }

    #[test]
    fn a_shortfall_names_its_request_only_if_that_is_alone() {
        let before = period(&[("a", 10, 10), ("b", 10, 10), ("c", 10, 0)], 1);
        let request = |now: &[_]| period(now, 1).shortfall(&before).map(|it| it.request);
        assert_eq!(request(&[("a", 10, 10), ("b", 10, 9), ("c", 10, 0)]), None);
        assert_eq!(request(&[("a", 10, 10), ("b", 10, 3), ("c", 10, 0)]), Some(Some("b".into())));
        assert_eq!(request(&[("a", 10, 3), ("b", 10, 3), ("c", 10, 0)]), Some(None));
        assert_eq!(request(&[("a", 0, 0), ("b", 0, 0), ("c", 0, 0)]), Some(None));
    }

    #[test]
    fn quick_refusals_are_no_backlog() {
        let before = period(&[("a", 10, 10)], 2);
        assert!(!period(&[("a", 10, 0)], 2).has_a_backlog(&before));
        assert!(period(&[("a", 10, 0)], 70).has_a_backlog(&before));
    }
}
