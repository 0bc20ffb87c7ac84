//! What the seeds that stop a first start go on with, once the system serves. Their own faults are over by then, so
//! they have the time for two classes that the mixed faults of other seeds would drown.

use super::blows::{AFTER_A_REQUEST, AT_FIRST_START, SURVIVED_ERRORS};
use super::pasts::Beginning;
use super::sites::{Draw, Drawn, MOST_AT_FIRST_START, STEP_MS, TAIL_MS};
use super::survey::Site;
use crate::kinds::Technique;
use reports::marks::Age;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::plan::model::{Action, Step};

const MOST_REQUESTS: usize = 10;
const MOST_ERRORS: usize = 2;
/// From an error to its stop: the program has tried again by then, and has not yet come round to the same work.
const SURVIVED_MS: (u64, u64) = (1000, 3000);

/// Faults, and how long the load has to last for them.
type Sequel = (Vec<Step>, u64);

impl Draw<'_> {
    /// Adds to the faults of a first start, or stands in for them. Where both classes apply, callers get two seeds in
    /// three.
    pub(super) fn with_sequel(&self, first_start: Option<Drawn>, seed: u64) -> Option<Drawn> {
        let at = |turn| Draw { turn, rng: Rng::named(seed, Purpose::Plan, "sequel"), ..*self };
        let (round, is_third) = (self.turn / 3, self.turn % 3 == 2);
        let sequel = match (at(self.turn).dying_callers(), at(self.turn).survived_errors()) {
            (Some(_), Some(_)) if is_third => at(round).survived_errors(),
            (Some(_), Some(_)) => at(self.turn - round).dying_callers(),
            (callers, errors) => callers.or(errors),
        };
        let Some((later, needed_ms)) = sequel else { return first_start };
        let first_start = first_start.filter(|_| !self.spares_the_first_start());
        let (mut faults, _, beginning) =
            first_start.unwrap_or((Vec::new(), 0, Beginning::Shared(Age::GrownUp)));
        faults.extend(later);
        Some((faults, needed_ms, beginning))
    }

    /// Many programs do not survive a stop of their first start, and would never come to the sequel. So every other round
    /// goes without it, once each of its sites has had its turn.
    fn spares_the_first_start(&self) -> bool {
        let sites = self.sites.iter().filter(|site| site.at_first_start.is_some() && site.is_on_disk());
        let round = self.turn / AT_FIRST_START.len() as u64;
        round % 2 == 1 && round >= sites.count().div_ceil(MOST_AT_FIRST_START) as u64
    }

    /// A worker or an application dies after each of its requests in turn, while its database goes on.
    fn dying_callers(&mut self) -> Option<Sequel> {
        let sites = self.sites;
        let is_wanted = |site: &Site| site.visits > 0 && site.calls_a_service(sites);
        let rank = |site: &Site| is_wanted(site).then_some(usize::MAX - site.visits);
        let (mut faults, mut next_ms, mut needed_ms) = (Vec::new(), 0, 0);
        let most = MOST_REQUESTS.min(sites.iter().filter_map(rank).count());
        for (site, blow) in self.take(&[AFTER_A_REQUEST], most, rank) {
            let (fault, when) = blow.at(site, &mut self.rng)?;
            // One for a rare request waits all the time.
            let at_ms = if site.is_busy() { next_ms + self.rng.below(STEP_MS / 2) } else { 0 };
            next_ms += if site.is_busy() { self.step_ms } else { 0 };
            needed_ms = needed_ms.max(next_ms).max(site.wait_ms());
            faults.push(Step { at_ms, ..fault }.aimed(when));
        }
        (!faults.is_empty()).then_some((faults, needed_ms + TAIL_MS))
    }

    /// One error at a time, and then a stop. What an error path has broken on the disk shows only at the next start, and
    /// later work may cover it up.
    fn survived_errors(&mut self) -> Option<Sequel> {
        // Work in the background comes first, since that is what programs try again. What a system does only when it is
        // new may not come a second time.
        let place = |site: &Site| if site.late_visits == 0 { usize::MAX } else { site.visits };
        let rank = |site: &Site| (site.visits > 0 && !site.is_stray).then(|| place(site));
        let (mut faults, mut next_ms) = (Vec::new(), 0);
        for (site, blow) in self.take(&[SURVIVED_ERRORS], MOST_ERRORS, rank) {
            let (fault, when) = blow.at(site, &mut self.rng)?;
            let action = self.any_stop(when.on.clone()?)?;
            let at_ms = next_ms + site.wait_ms() + self.rng.between(SURVIVED_MS.0, SURVIVED_MS.1);
            faults.push(Step { at_ms: next_ms, ..fault }.aimed(when));
            faults.push(Step::new(at_ms, self.rng.between(20, 300), action));
            next_ms = at_ms + self.step_ms;
        }
        (!faults.is_empty()).then_some((faults, next_ms + TAIL_MS))
    }

    /// Mostly a crash: an orderly stop may save what was only in memory, and a power loss has losses of its own.
    fn any_stop(&mut self, node: String) -> Option<Action> {
        let nodes = || vec![node.clone()];
        let mut stops = vec![
            Action::Crash { nodes: nodes() },
            Action::Crash { nodes: nodes() },
            Action::Terminate { nodes: nodes() },
            Action::PowerLoss { nodes: nodes() },
        ];
        stops.retain(|stop| self.scenario.may_draw(Technique::Sites, stop.kind()));
        self.rng.pick(&stops).cloned()
    }
}
