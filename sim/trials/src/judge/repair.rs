//! Whether damage lasts: after a retry, and after a restart and a day.

use super::references::Filter;
use super::{
    Alarm, Asked, Damage, Flaw, Judge, NEVER_FINISHED, Seen, allowed, is_shown, is_stored, overlaps,
};
use crate::observation::{Answer, Observation};
use crate::player::is_promised;
use crate::scene::{Depth, Fault, Order, Request, Scene, Variation};
use crate::spec::Role;
use crate::state::{Change, Source, has_date, split_number};
use seedstorm_protocols::pattern::{MASK, has_digit};
use seedstorm_protocols::trace::Event;

/// What was repaired on the next day has that date.
fn is_in_dates(change: &Change) -> bool {
    change.is_only_in(|values| values.into_iter().all(|it| has_date(it) || it == MASK))
}

impl Judge<'_> {
    /// `shown` and `stored` are the damage before the retry, against the `first` orders.
    pub(super) fn try_a_retry(
        &mut self,
        scene: &Scene,
        in_doubt: &[usize],
        first: &[Order],
        [shown, stored]: [Damage; 2],
    ) -> Asked<Option<Alarm>> {
        let alarm = |flaw, damage| Ok(Some(Alarm { scene: scene.clone(), flaw, damage }));
        let is_unseen = shown.changes.is_empty();
        if is_unseen && stored.changes.is_empty() && self.memory.depth == Depth::Stored {
            return Ok(None);
        }
        let (mut retried, mut after) =
            self.with_listed_ids(&Scene { retries: in_doubt.to_vec(), ..scene.clone() })?;
        let (again, mut orders) =
            (Vec::from_iter(in_doubt.iter().map(|it| scene.requests[*it].clone())), allowed(scene, &[]));
        // A request that was in doubt may have been done before its retry, and so may any call of a batch.
        if !shown.changes.iter().any(|it| it.source() == Source::Promise) {
            let is_of_calls = |order: &&Order| order.iter().any(|it| !scene.requests.contains(it));
            let done = Vec::from_iter(orders.iter().chain(first.iter().filter(is_of_calls)).cloned());
            orders.extend(done.into_iter().map(|order| [order, again.clone()].concat()));
        }
        let mut left = self.damage(after, (&orders, Depth::Shown), &is_shown)?;
        for (request, answer) in again.iter().zip(&after.retries.clone()) {
            if !left.changes.is_empty()
                && !retried.insists
                && answer.is_success
                && !self.is_acknowledged(scene, request, answer)?
            {
                let (insisted, seen) = self.with_listed_ids(&Scene { insists: true, ..retried.clone() })?;
                // The first retry may have worked after all, and then a second one does harm of its own.
                let mut more = orders.clone();
                more.extend(orders.iter().map(|order| [order.clone(), again.clone()].concat()));
                if self.is_only_noise(&insisted, &more)? {
                    left.changes.clear();
                } else if self.difference(seen, after, Depth::Shown)?.iter().all(|it| !is_shown(it)) {
                    (retried, after) = (insisted, seen);
                }
            }
        }
        let is_kept_out = self.is_kept_out(&again, &after)?;
        let may_get_new_values = |(request, answer): (&Request, &Answer)| {
            !answer.is_success && !self.rehearsal().commands_before(request.step).is_empty()
        };
        if !left.changes.is_empty()
            && !is_kept_out
            && again.iter().zip(&after.retries).any(may_get_new_values)
        {
            let (_, anew) = self.with_listed_ids(&Scene { starts_over: true, ..retried.clone() })?;
            let rest = self.damage(anew, (&orders, Depth::Shown), &is_shown)?;
            if rest.changes.is_empty() {
                (after, left) = (anew, rest);
            }
        }
        if left.changes.is_empty() || is_kept_out {
            let gaps =
                self.all_differences(after, self.reference(&left.order, Depth::Shown)?, Depth::Shown)?;
            let gaps = Vec::from_iter(gaps.into_iter().filter(|it| it.is_a_gap && left.changes.is_empty()));
            return match () {
                () if !gaps.is_empty() => alarm(Flaw::Gap, Damage { changes: gaps, ..left }),
                () if is_unseen => alarm(Flaw::OnlyStored, stored),
                () => self.unless_noise(
                    Alarm { scene: scene.clone(), flaw: Flaw::RepairedByRetry, damage: shown },
                    first,
                ),
            };
        }
        if self.is_only_another_number(&left)? {
            return alarm(Flaw::Gap, left);
        }
        // The list has the attempt that has failed, too.
        let is_one_more = |it: &Change| it.wanted.is_none() && it.source() != Source::Promise;
        if self.has_lost_only_a_call(scene, &*self.see(scene)?)
            && after.retries.iter().all(|it| it.is_success)
            && left.changes.iter().all(is_one_more)
        {
            return alarm(Flaw::BestEffort, left);
        }
        self.confirm(Alarm { scene: retried, flaw: Flaw::Lasting, damage: left }, &orders)
    }

    /// Whether a scene has left the state of one of the orders, apart from noise. A retry after a restart takes another
    /// time, and draws other values, than its reference run.
    fn is_only_noise(&mut self, scene: &Scene, orders: &[Order]) -> Asked<bool> {
        let seen = self.see(scene)?;
        let rest = self.nearest(seen, (orders, Depth::Shown), &is_shown)?.changes;
        if rest.is_empty() || !rest.iter().all(Change::is_in_values) {
            return Ok(rest.is_empty());
        }
        let damage = self.damage(seen, (orders, Depth::Shown), &is_shown)?;
        let alarm = Alarm { scene: scene.clone(), flaw: Flaw::Lasting, damage };
        Ok(self.without_chance(&alarm, orders)?.changes.is_empty())
    }

    /// Whether the retries or the reads after them were refused for want of a login.
    fn is_kept_out(&self, again: &[Request], after: &Observation) -> Asked<bool> {
        let (rehearsal, idle) = (self.rehearsal(), self.reference(&[], Depth::Shown)?);
        let done = self.reference(again, Depth::Shown)?;
        // The login works before the step and after it. If it no longer does, that is the damage.
        let probe =
            rehearsal.credentials.as_ref().filter(|_| !rehearsal.login_before(self.setting.step).is_empty());
        if probe.is_some_and(|it| after.has_lost(rehearsal.name(it.probe), &done)) {
            return Ok(false);
        }
        // The user may never have got the credential that the step gives.
        let may_lack_a_login = !idle.turned_away.values().any(|it| *it)
            || again.iter().any(|it| rehearsal.profiles[it.step].sets_a_cookie);
        Ok(after.is_logged_out_unlike(&idle)
            || after.is_logged_out_unlike(&done) && may_lack_a_login
            || again.iter().zip(&after.retries).any(|(it, answer)| {
                self.rehearsal().is_turned_away(it.step, answer) && answer.status != Some(403)
            }))
    }

    /// Whether the retry has made the same new rows as a reference run, but with the next number or another code.
    fn is_only_another_number(&self, left: &Damage) -> Asked<bool> {
        let (usual, idle) = (self.reference(&left.order, Depth::Shown)?, self.reference(&[], Depth::Shown)?);
        let added = self.difference(usual, idle, Depth::Shown)?;
        let is_a_code =
            |value: &str| has_digit(value) && value.contains(char::is_alphabetic) && !value.contains(' ');
        let is_another = |values @ [got, wanted]: [&str; 2]| match split_number(got).zip(split_number(wanted))
        {
            // A 2 for a 1 is as likely a quantity that was counted twice.
            Some(((prefix, got), (usual, wanted))) if prefix == usual => {
                (wanted > 1 || !prefix.is_empty()) && wanted.checked_add(1) == Some(got)
            }
            _ => values.into_iter().all(is_a_code),
        };
        let is_in_a_new_row = |change: &Change| {
            let is_unread = self
                .rehearsal()
                .read_of(change)
                .is_some_and(|it| !idle.state.has_read(self.rehearsal().name(it)));
            is_unread
                || added.iter().any(|it| {
                    it.location == change.location && it.wanted.is_none() && it.got == change.wanted
                })
        };
        Ok(left.changes.iter().all(|it| is_in_a_new_row(it) && it.is_only_in(is_another)))
    }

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
        } else if waits && self.is_given_up_later(&alarm)? {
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
        let stores = &self.rehearsal().stores;
        let is_unrepaired = is_still_stored || stores.accounts.is_empty() && stores.sqlite.is_empty();
        let is_there =
            |it: &Change| is_shown(it) && damage.changes.iter().any(|own| own.location == it.location);
        let (nothing, done) = ([Vec::new()], self.reference(&damage.order, Depth::Shown)?);
        Ok(is_unrepaired
            && !self.nearest(done, (&nothing, Depth::Shown), &is_there)?.changes.is_empty()
            && self.nearest(aged, (&nothing, Depth::Aged), &is_there)?.changes.is_empty())
    }
}
