//! Requests that a machine used to send, and has given up. A worker that takes no more work is not blocked, answers no
//! request wrongly and may print nothing, so this is all that shows where a system has failed to recover.

use crate::run::{Id, Run};
use crate::wire::Protocol;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// So many requests make a habit: later ones in the twin, or without a twin those before the first fault.
const FEWEST: (usize, usize) = (3, 5);

/// The last request of its shape, and how many there were.
#[derive(Clone, Copy)]
pub(crate) struct Lapse {
    pub(crate) last: Id,
    pub(crate) times: usize,
}

impl Run<'_> {
    /// The middle of the time that the system has had to recover, if it has failed to.
    pub(crate) fn half_time_ns(&self) -> Option<u64> {
        let violation = self.facts.violations.first().filter(|it| it.checker == "recovery")?;
        let seen_ns = violation.at_ns.unwrap_or(self.facts.end_ns);
        let healed_ns = self.facts.faults.iter().map(|fault| fault.to_ns).max()?;
        (healed_ns < seen_ns).then(|| healed_ns.midpoint(seen_ns))
    }

    /// Those between the system's machines, by their shapes, which replicas share.
    fn requests_by_shape(&self) -> BTreeMap<String, Vec<Id>> {
        let is_request = |id: &Id| {
            self.message(*id)
                .is_some_and(|it| it.is_request || it.protocol == Protocol::Other && it.from.is_client)
        };
        let mut shapes = BTreeMap::<String, Vec<Id>>::new();
        for id in self.all().filter(is_request).filter(|id| !self.involves_client(*id)) {
            shapes.entry(self.shape(id)).or_default().push(id);
        }
        shapes
    }
}

/// The most frequent request comes first.
pub(crate) fn lapses(run: &Run<'_>, twin: Option<&Run<'_>>) -> Vec<Lapse> {
    // Where bytes were left out, a request may have lost its shape.
    let Some(half_time_ns) = run.half_time_ns().filter(|_| !run.facts.is_cut) else { return Vec::new() };
    let twin = twin.map(|twin| (twin, twin.requests_by_shape()));
    let began_ns = run.facts.faults.first().map_or(0, |fault| fault.from_ns);
    let lapse = |(shape, all): (String, Vec<Id>)| {
        let last = all.last().copied().filter(|last| run.at(*last) < half_time_ns)?;
        let is_habit = match &twin {
            Some((twin, shapes)) => {
                shapes.get(&shape)?.iter().filter(|id| twin.at(**id) > run.at(last)).count() >= FEWEST.0
            }
            None => {
                let calm = Vec::from_iter(all.iter().map(|id| run.at(*id)).filter(|at_ns| *at_ns < began_ns));
                let gap_ns = calm.windows(2).map(|pair| pair[1] - pair[0]).max()?;
                // What a program asks only while it starts was over before the faults.
                calm.len() >= FEWEST.1 && calm.last()? + 2 * gap_ns >= began_ns
            }
        };
        is_habit.then_some(Lapse { last, times: all.len() })
    };
    let mut lapses = Vec::from_iter(run.requests_by_shape().into_iter().filter_map(lapse));
    lapses.sort_by_key(|lapse| (Reverse(lapse.times), lapse.last));
    lapses
}
