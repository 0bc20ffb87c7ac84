//! Requests that a machine used to send, and has given up. A worker that takes no more work is not blocked, answers no
//! request wrongly and may print nothing, so this is all that shows where a system has failed to recover.

use crate::run::{Id, Run};
use crate::wire::Protocol;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// So many requests make a habit: before the first fault, and in the twin after the run's last one.
const FEWEST: (usize, usize) = (5, 3);
/// Kinds of requests that come with all sorts of work, and so do not say which has stopped.
const FRAMING: [&str; 6] = ["MULTI", "EXEC", "BEGIN", "COMMIT", "ROLLBACK", "PING"];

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

/// One for each machine, the most frequent request first.
pub(crate) fn lapses(run: &Run<'_>, twin: Option<&Run<'_>>) -> Vec<Lapse> {
    // Where bytes were left out, a request may have lost its shape.
    let Some(half_time_ns) = run.half_time_ns().filter(|_| !run.facts.is_cut) else { return Vec::new() };
    let twin = twin.map(|twin| (twin, twin.requests_by_shape()));
    let in_twin = |shape: &str, after_ns: u64| {
        let (twin, shapes) = twin.as_ref()?;
        Some(shapes.get(shape).into_iter().flatten().filter(|id| twin.at(**id) > after_ns).count())
    };
    let began_ns = run.facts.faults.first().map_or(0, |fault| fault.from_ns);
    let (mut of_the_run, mut of_the_twin) = (Vec::new(), Vec::new());
    for (shape, all) in run.requests_by_shape() {
        let Some(last) = all.last().copied().filter(|last| run.at(*last) < half_time_ns) else { continue };
        let calm = Vec::from_iter(all.iter().map(|id| run.at(*id)).filter(|at_ns| *at_ns < began_ns));
        let gap_ns = calm.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(0);
        // What a program asks only while it starts was over before the faults.
        let went_on = calm.last().is_some_and(|at_ns| at_ns + 2 * gap_ns >= began_ns);
        if calm.len() >= FEWEST.0 && went_on && in_twin(&shape, began_ns) != Some(0) {
            of_the_run.push(Lapse { last, times: all.len() });
        } else if in_twin(&shape, run.at(last)) >= Some(FEWEST.1) {
            of_the_twin.push(Lapse { last, times: all.len() });
        }
    }
    // The twin has other faults, and may only have connected more often. It counts where the faults begin early.
    let (mut lapses, mut machines) =
        (if of_the_run.is_empty() { of_the_twin } else { of_the_run }, BTreeSet::new());
    let is_framing = |id: Id| {
        run.message(id).is_some_and(|it| FRAMING.iter().any(|kind| kind.eq_ignore_ascii_case(&it.kind)))
    };
    lapses.sort_by_key(|lapse| (is_framing(lapse.last), Reverse(lapse.times), lapse.last));
    lapses.retain(|lapse| machines.insert(run.events[lapse.last].machine));
    lapses
}
