//! Whether damage lasts after a restart and a day.

use super::references::Filter;
use super::{Alarm, Asked, Flaw, Judge, NEVER_FINISHED, Seen, is_shown, is_stored, overlaps};
use crate::observation::Observation;
use crate::player::is_promised;
use crate::scene::{Depth, Fault, Order, Scene, Variation};
use crate::spec::Role;
use crate::state::{Change, has_date};
use seedstorm_protocols::pattern::MASK;
use seedstorm_protocols::trace::Event;

/// What was repaired on the next day has that date.
pub(super) fn is_in_dates(change: &Change) -> bool {
    change.is_only_in(|values| values.into_iter().all(|it| has_date(it) || it == MASK))
}

impl Judge<'_> {
    /// Whether the fault has hit nothing but a call to an external machine that is no promise.
    pub(super) fn has_lost_only_a_call(&self, scene: &Scene, seen: &Observation) -> bool {
        let call = seen.caught.map(|place| Event { is_lost: false, ..seen.events[place].clone() });
        matches!(scene.fault(), Some(Fault::Outage | Fault::LostReply))
            && call.is_some_and(|it| {
                it.is_external && !is_promised(&it, &self.setting.promises, &self.setting.machines)
            })
    }

    /// The alarm with the stored rows that differ, unless it is noise. It only warns if time repairs it.
    pub(super) fn confirm(&mut self, alarm: Alarm, orders: &[Order]) -> Asked<Option<Alarm>> {
        // A day wakes the schedulers again and again, and the confirmation would have to pay for that once more.
        let waits = self.memory.role != Role::Scout || self.setting.paused_schedulers.is_empty();
        if waits && self.is_only_late(&alarm, orders, &is_shown)? {
            return Ok(None);
        } else if waits && self.is_given_up_later(&alarm, orders)? {
            return Ok(Some(Alarm { flaw: Flaw::FailedJob, ..alarm }));
        }
        // Any read may tell of a job that has failed, so the judge of a job comes here with all of them.
        let question = |judge: &mut Self| {
            let damage = judge.nearest(judge.see(&alarm.scene)?, (orders, Depth::Shown), &is_shown)?;
            judge.unless_chance_or_time(Alarm { damage, ..alarm.clone() }, orders)
        };
        if self.memory.role != Role::Scout
            && let Some(failure) = self.failure_in_few_reads(self.see(&alarm.scene)?, orders, question)?
        {
            return Ok(Some(failure));
        }
        self.unless_chance_or_time(alarm, orders)
    }

    fn unless_chance_or_time(&mut self, mut alarm: Alarm, orders: &[Order]) -> Asked<Option<Alarm>> {
        let seen = self.see(&alarm.scene)?;
        if self.memory.role != Role::Scout {
            alarm.damage = self.without_chance(&alarm, orders)?;
        }
        if alarm.damage.changes.is_empty() {
            return Ok(None);
        } else if self.memory.role != Role::Scout && self.is_due_to_its_workers(&alarm)? {
            return Ok(Some(Alarm { flaw: Flaw::OfItsWorkers, ..alarm }));
        }
        let stored =
            self.nearest(seen, (std::slice::from_ref(&alarm.damage.order), Depth::Shown), &is_stored)?;
        alarm.damage.changes.extend(stored.changes);
        let usual = self.reference(&alarm.damage.order, Depth::Shown)?;
        alarm.damage.short_files = seen.state.files_shorter_than(&usual.state);
        let broken = seen
            .unserved
            .iter()
            .find(|(step, it)| it.status != Some(429) && usual.unserved.iter().all(|it| it.0 != *step));
        let is_taken_to_last = match self.memory.role {
            Role::Scout => true,
            Role::Verdict => false,
            Role::Rerun => broken.is_none(),
        };
        if is_taken_to_last || self.lasts(&alarm, seen, orders)? {
            return Ok(Some(alarm));
        }
        // The system has had its time to recover from the fault.
        let stuck = broken.filter(|_| !alarm.scene.is_a_race()).map(|(step, answer)| {
            Flaw::Stuck(format!(
                "`{}` was not served until a restart: {}",
                self.rehearsal().name(*step),
                answer.words
            ))
        });
        Ok(Some(Alarm { flaw: stuck.unwrap_or(Flaw::RepairedInTime), ..alarm }))
    }

    /// The scene of an alarm a day later, if its damage may be a job that still waits for the end of a lease.
    pub(super) fn after_all_leases(&self, Alarm { scene, flaw, damage }: &Alarm) -> Asked<Option<Seen<'_>>> {
        let may_wait = match self.setting.waits_for_jobs {
            true => *flaw == Flaw::NotOnce(NEVER_FINISHED),
            false => !scene.is_a_race() && self.rehearsal().has_jobs(self.setting.step),
        };
        if !may_wait || damage.changes.is_empty() {
            return Ok(None);
        }
        let (seen, later) =
            (self.see(scene)?, self.see(&scene.at(Depth::Aged).varied(Variation::NoRestart))?);
        Ok(Some(later).filter(|it| !it.is_logged_out_unlike(&seen)))
    }

    /// Whether the damage is a job that is done by then.
    pub(super) fn is_only_late(&self, alarm: &Alarm, orders: &[Order], matters: Filter<'_>) -> Asked<bool> {
        let (Some(later), Alarm { scene, damage, .. }) = (self.after_all_leases(alarm)?, alarm) else {
            return Ok(false);
        };
        let counts = |it: &Change| matters(it) && damage.changes.iter().any(|own| overlaps(own, it));
        let since = self.difference(later, self.see(scene)?, Depth::Aged)?;
        let has_changed = |it: &Change| since.iter().any(|own| overlaps(own, it));
        let is_left = |it: &Change| counts(it) && !(is_in_dates(it) && has_changed(it));
        Ok(self.nearest(later, (orders, Depth::Shown), &is_left)?.changes.is_empty())
    }

    fn lasts(&self, Alarm { scene, damage, .. }: &Alarm, seen: Seen<'_>, orders: &[Order]) -> Asked<bool> {
        let is_damaged = |it: &Change| damage.changes.iter().any(|own| overlaps(own, it));
        let counts = |it: &Change| is_shown(it) && is_damaged(it);
        if self.is_beyond_a_restart(scene, damage)? {
            let later = self.see(&scene.at(Depth::Aged).varied(Variation::NoRestart))?;
            if !self.difference(later, seen, Depth::Aged)?.iter().any(counts) {
                return Ok(true);
            }
        }
        let aged = self.see(&scene.at(Depth::Aged))?;
        let since = self.difference(aged, seen, Depth::Aged)?;
        if !since.iter().any(counts) {
            return Ok(true);
        }
        let is_still_stored =
            damage.changes.iter().any(is_stored) && !since.iter().any(|it| is_stored(it) && is_damaged(it));
        if aged.is_logged_out_unlike(&seen) {
            return Ok(is_still_stored);
        }
        let mut orders = orders.to_vec();
        orders.sort_by_key(|order| *order != damage.order);
        let is_left = |it: &Change| counts(it) && !is_in_dates(it);
        if !self.nearest(aged, (&orders, Depth::Aged), &is_left)?.changes.is_empty() {
            return Ok(true);
        }
        // To forget the whole step is no repair, and neither is to show it no more.
        let is_unrepaired = is_still_stored || !self.rehearsal().has_stores();
        let is_there =
            |it: &Change| is_shown(it) && damage.changes.iter().any(|own| own.location == it.location);
        let (nothing, done) = ([Vec::new()], self.reference(&damage.order, Depth::Shown)?);
        Ok(is_unrepaired
            && !self.nearest(done, (&nothing, Depth::Shown), &is_there)?.changes.is_empty()
            && self.nearest(aged, (&nothing, Depth::Aged), &is_there)?.changes.is_empty())
    }
}
