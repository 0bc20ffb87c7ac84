//! Whether the user can repair the damage: by sending the request again, or by starting over.

use super::repair::is_in_dates;
use super::{Alarm, Asked, Damage, Flaw, Judge, Seen, allowed, is_shown};
use crate::observation::Observation;
use crate::scene::{Depth, Fault, Order, Request, Scene, SceneKind, Variation};
use crate::spec::Role;
use crate::state::{Change, Source, split_number};
use seedstorm_protocols::pattern::has_digit;
use seedstorm_protocols::trace::Event;
use std::collections::BTreeSet;

/// A user may ask for a code, trade it for a ticket, and confirm that.
const MOST_REPEATED_COMMANDS: usize = 3;

impl Judge<'_> {
    /// For a scene that is like the `nearest` reference run. What a broken request has left in a store that cannot be read
    /// may be in the way of its retry, and only that retry shows it.
    pub(super) fn retry_what_looks_undone(
        &mut self,
        scene: &Scene,
        nearest: &Damage,
    ) -> Asked<Option<Alarm>> {
        let (rehearsal, seen) = (self.rehearsal(), self.see(scene)?);
        let may_write = |event: &Event| {
            rehearsal.is_foreground(event)
                && !event.is_external
                && (event.statement.commits || event.statement.is_opaque || event.file().is_some())
        };
        let has_begun = seen.caught.is_some_and(|fault| seen.events[..=fault].iter().any(may_write));
        let is_interrupted = matches!(scene.kind, SceneKind::Interruption(_)) && scene.requests.len() == 1;
        if self.is_all_stored()
            || scene.depth != Depth::Shown
            || !is_interrupted
            || !has_begun
            || !nearest.order.is_empty()
        {
            return Ok(None);
        }
        let alarm =
            self.try_a_retry(scene, &[0], &allowed(scene, &[0]), [nearest.clone(), nearest.clone()])?;
        Ok(alarm.filter(|alarm| alarm.flaw.fails() || alarm.flaw == Flaw::RepairedInTime))
    }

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
        let again = Vec::from_iter(in_doubt.iter().map(|it| scene.requests[*it].clone()));
        let orders = self.orders_with_a_retry(scene, &again, first, &shown);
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
        let is_kept_out = self.is_kept_out(&again, &after)?
            || is_unseen && !left.changes.is_empty() && self.is_refused_after_any_restart(scene, &after)?;
        if !left.changes.is_empty() && !is_kept_out && self.can_start_over(&retried, after, &orders)? {
            return if is_unseen {
                alarm(Flaw::OnlyStored, stored)
            } else {
                alarm(Flaw::RepairedByRetry, shown)
            };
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
        if self.lists_a_failed_call(scene, &after, &left)? {
            return alarm(Flaw::BestEffort, left);
        }
        let confirmed = self.confirm(Alarm { scene: retried, flaw: Flaw::Lasting, damage: left }, &orders)?;
        // If the damage of a race has turned out to be noise by now, nothing has called for the retry.
        let was_sound = scene.is_a_race()
            && self.nearest(self.see(scene)?, (first, Depth::Shown), &is_shown)?.changes.is_empty();
        Ok(confirmed.filter(|_| !was_sound))
    }

    /// Those that a scene may be like when these requests have been sent `again`.
    fn orders_with_a_retry(
        &self,
        scene: &Scene,
        again: &[Request],
        first: &[Order],
        shown: &Damage,
    ) -> Vec<Order> {
        // What a retry binds to its socket outlasts the reconnection.
        let follows_a_reconnection = self.setting.loses_sockets;
        let retries =
            Vec::from_iter(again.iter().map(|request| Request { follows_a_reconnection, ..request.clone() }));
        let mut orders = allowed(scene, &[]);
        // A request that was in doubt may have been done before its retry, and so may any call of a batch.
        if !shown.changes.iter().any(|it| it.source() == Source::Promise) {
            let is_of_calls = |order: &&Order| order.iter().any(|it| !scene.requests.contains(it));
            let done = Vec::from_iter(orders.iter().chain(first.iter().filter(is_of_calls)).cloned());
            orders.extend(done.into_iter().map(|order| [order, retries.clone()].concat()));
        }
        orders.extend(follows_a_reconnection.then_some(retries));
        orders
    }

    /// Whether all that is `left` after a retry is a further row for the attempt whose call has failed.
    fn lists_a_failed_call(&self, scene: &Scene, after: &Observation, left: &Damage) -> Asked<bool> {
        let is_one_more = |change: &Change| change.wanted.is_none() && change.source() != Source::Promise;
        Ok(self.has_lost_only_a_call(scene, &*self.see(scene)?)
            && after.retries.iter().all(|answer| answer.is_success)
            && left.changes.iter().all(is_one_more))
    }

    /// It tells the report if so, since that need not be free.
    fn can_start_over(&mut self, retried: &Scene, after: Seen<'_>, orders: &[Order]) -> Asked<bool> {
        let Some(command) = self.way_to_start_over(retried, after, orders)? else { return Ok(false) };
        let [own, command] = [self.setting.step, command].map(|step| self.rehearsal().name(step));
        self.memory.omissions.insert(format!(
            "`{own}` works again only if its user starts over at `{command}`, and is unchecked in what that costs"
        ));
        Ok(true)
    }

    /// The earlier command from which a user whose retry was refused reaches the state of one of the `orders`, as by asking
    /// for another code.
    fn way_to_start_over(
        &mut self,
        retried: &Scene,
        after: Seen<'_>,
        orders: &[Order],
    ) -> Asked<Option<usize>> {
        let mut retries = retried.retries.iter().zip(&after.retries);
        let Some((index, _)) = retries.find(|(_, answer)| !answer.is_success) else { return Ok(None) };
        let (rehearsal, request) = (self.rehearsal(), &retried.requests[*index]);
        let commands = rehearsal.commands_before(request.step);
        // A read that only hands over the new values, as a mailbox does, is bound to differ.
        let mut sources = BTreeSet::from_iter(
            commands
                .iter()
                .chain([&request.step])
                .flat_map(|step| rehearsal.forms_of(*step))
                .map(|read| rehearsal.name(read)),
        );
        if !sources.is_empty() && !commands.is_empty() {
            let done = self.reference(std::slice::from_ref(request), Depth::Shown)?;
            let effect = self.difference(done, self.reference(&[], Depth::Shown)?, Depth::Shown)?;
            for read in effect.iter().filter_map(|change| rehearsal.read_of(change)) {
                sources.remove(rehearsal.name(read));
            }
        }
        let counts = |change: &Change| {
            is_shown(change)
                && rehearsal.read_of(change).is_none_or(|read| !sources.contains(rehearsal.name(read)))
        };
        for (starts_over, command) in (1..=MOST_REPEATED_COMMANDS).zip(commands) {
            let (scene, seen) = self.with_listed_ids(&Scene { starts_over, ..retried.clone() })?;
            let has_worked = |run: Seen<'_>| run.retries.iter().all(|answer| answer.is_success);
            if has_worked(seen) {
                // A form that only follows a command, as one with a token does, need not owe it anything.
                let reloads_first = Scene { reloads_first: true, ..scene.clone() };
                if !rehearsal
                    .givers_of(request.step)
                    .any(|giver| giver >= command && !rehearsal.profiles[giver].is_safe)
                    && has_worked(self.see(&reloads_first)?)
                {
                    return Ok(None);
                }
                let rest = self.damage(seen, (orders, Depth::Shown), &counts)?;
                return Ok(rest.changes.is_empty().then_some(command));
            } else if seen.could_not_start_over && self.memory.role != Role::Scout {
                // The next code may be due only after a while.
                let later = self.see(&scene.at(Depth::Aged).varied(Variation::NoRestart))?;
                if has_worked(later) {
                    let is_left = |change: &Change| counts(change) && !is_in_dates(change);
                    let rest = self.nearest(later, (orders, Depth::Aged), &is_left)?;
                    return Ok(rest.changes.is_empty().then_some(command));
                }
            }
        }
        Ok(None)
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

    /// Whether the retry after a kill needs what an earlier step has left in memory, which the kill is not to blame for.
    fn is_refused_after_any_restart(&self, scene: &Scene, after: &Observation) -> Asked<bool> {
        if scene.fault() != Some(Fault::Kill) || after.retries.iter().all(|answer| answer.is_success) {
            return Ok(false);
        }
        let restarted = Scene::reference(&scene.requests, Depth::Shown).varied(Variation::RestartedBefore(1));
        let control = self.see(&Scene { retries: vec![0], ..restarted })?;
        Ok(!control.answers.iter().chain(&control.retries).any(|answer| answer.is_success))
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
}
