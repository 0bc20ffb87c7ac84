//! Whether a difference is only noise. A value is noise if equal runs disagree on it, and a difference that does not
//! repeat with other randomness is no damage.
//!
//! Forks share the random generators in a program's memory, so a reference run with another seed does not show all noise.
//! These experiments do, and they are dear, so they are made only before a trial fails.

use super::draws::is_in_small_numbers;
use super::references::MaskSource;
use super::repair::is_in_dates;
use super::{Alarm, Asked, Damage, Flaw, Judge, NEVER_FINISHED, Seen, is_shown, is_stored, overlaps};
use crate::rehearsal::Rehearsal;
use crate::scene::{Depth, Order, Scene, Variation};
use crate::spec::Role;
use crate::state::{Change, Table};
use seedstorm_protocols::pattern::has_digit;
use seedstorm_protocols::trace::Act;
use std::collections::BTreeSet;

/// A program that draws one of two words agrees with itself over so many restarts once in 128 times.
const MOST_RESTARTS: u64 = 7;
/// So many more seeds may repeat a close race.
const MOST_SEEDS: u64 = 4;

/// Whether two values differ only in a number, as `$40.00` and `$1,080.00` do.
fn are_numbers(values: [&str; 2]) -> bool {
    let [one, other] = values.map(|it| it.replace(|it: char| it.is_ascii_digit() || ".,-".contains(it), ""));
    values.iter().all(|it| it.parse::<f64>().is_ok())
        || one == other && !one.contains(char::is_alphabetic) && values.into_iter().all(has_digit)
}

pub(super) fn have_the_same_statuses([one, other]: [Seen<'_>; 2]) -> bool {
    one.answers.iter().map(|answer| answer.status).eq(other.answers.iter().map(|answer| answer.status))
}

/// With how many restarted runs the `damage` is compared. Large numbers that are drawn hardly ever agree.
fn comparisons_for(seen: Seen<'_>, damage: &Damage, are_small: bool) -> u64 {
    let are_large = !are_small && damage.changes.iter().all(|it| it.is_only_in(are_numbers));
    if are_large { 1 + u64::from(seen.has_a_start) } else { MOST_RESTARTS }
}

/// The `usual` scene, held at the injection point of a `scene` and slow throughout. How long a step has taken may be
/// stored or shown, so there are none unless the `damage` has a number.
fn slowed_down(scene: &Scene, usual: &Scene, damage: &Damage) -> Vec<Scene> {
    let has_numbers =
        damage.changes.iter().any(|it| it.is_only_in(|values| values.into_iter().any(has_digit)));
    let points = scene.point.clone().map(Some).into_iter().chain([None]).filter(|_| has_numbers);
    points.map(|point| Scene { point, ..usual.varied(Variation::Slow) }).collect()
}

impl Rehearsal {
    /// The read whose reply a change is in.
    pub(crate) fn read_of(&self, change: &Change) -> Option<usize> {
        let Table::Read { step, .. } = &change.location.table else { return None };
        self.reads().filter(|read| self.name(*read) == step).last()
    }
}

impl Judge<'_> {
    /// The damage that is left of an alarm when all noise is masked.
    pub(super) fn without_chance(&mut self, alarm: &Alarm, orders: &[Order]) -> Asked<Damage> {
        let (scene, seen) = (&alarm.scene, self.see(&alarm.scene)?);
        let mut damage = self.without_noise_of_reads(seen, orders, &alarm.damage)?;
        // If nothing has happened since the fault, nothing was timed or drawn.
        let has_gone_on = alarm.flaw != Flaw::NotOnce(NEVER_FINISHED);
        let keeps_its_memory = scene.is_a_race() || !seen.has_a_start;
        if has_gone_on && keeps_its_memory && damage.changes.iter().any(Change::is_in_values) {
            damage = self.without_counts_of_requests(seen, orders, damage)?;
        }
        let mut suspects = self.suspects_of(seen, &damage)?;
        let usual = Scene::reference(&damage.order, Depth::Shown);
        let slow = if has_gone_on { slowed_down(scene, &usual, &suspects) } else { Vec::new() };
        let are_small = scene.is_a_race() && suspects.changes.iter().all(is_in_small_numbers);
        let may_be_drawn = has_gone_on && !self.is_beyond_chance(seen, &suspects)?;
        let most = if may_be_drawn { comparisons_for(seen, &suspects, are_small) } else { 0 };
        let restarted = (1..=MOST_RESTARTS + 1).map(|salt| usual.varied(Variation::RestartedBefore(salt)));
        // A word that is drawn may decide which other rows there are.
        let has_a_word =
            suspects.changes.iter().any(|it| it.is_only_in(|values| !values.into_iter().any(has_digit)));
        let has_a_basket = !self.rehearsal().unstored_commands_before(self.setting.step).is_empty();
        let (mut comparisons, mut last_restarted) = (most, None);
        for varied in slow.into_iter().chain(restarted) {
            let is_slow = varied.variation == Variation::Slow;
            if suspects.changes.is_empty()
                || !is_slow && comparisons == 0
                || !suspects.changes.iter().all(Change::is_in_values) && !has_a_word
                || are_small && !is_slow && self.is_counted(seen, &suspects)?
            {
                break;
            }
            let (mut one, mut other) = (self.see(&usual)?, self.see(&varied)?);
            let starts_over = !is_slow
                && self.may_need_a_token()
                && (keeps_its_memory || self.lacks_its_effect([one, other])?);
            if starts_over {
                other = self.see(&Scene { reloads_first: true, ..varied })?;
            }
            if is_slow && self.may_be_overtaken(seen) && self.has_the_same_damage(other, one, &damage)? {
                continue;
            }
            let earlier = if is_slow { None } else { last_restarted.replace(other) };
            // A restart also takes away what was only in memory, so then only another restarted run is its equal.
            // A basket is emptied there, and filled twice in a cookie.
            let is_a_loss = |it: &Change| is_shown(it) && !it.is_in_values();
            let is_unlike = keeps_its_memory || starts_over && has_a_basket;
            if !is_slow && (is_unlike || self.lacks_its_effect([one, other])?)
                || self.difference(one, other, Depth::Shown)?.iter().any(is_a_loss)
            {
                let Some(earlier) = earlier else { continue };
                one = earlier;
            }
            comparisons -= u64::from(!is_slow);
            if !is_slow {
                self.learn_the_draws([one, other], are_small)?;
            } else if have_the_same_statuses([one, other]) {
                self.learn(Depth::Shown, MaskSource::Timing([one.0, other.0]));
            }
            damage = self.nearest(seen, (orders, Depth::Shown), &is_shown)?;
            suspects = self.suspects_of(seen, &damage)?;
        }
        if let Some(restarted) = last_restarted.filter(|_| keeps_its_memory) {
            damage = self.without_draws_for_a_basket([seen, restarted], orders, damage, (most, are_small))?;
        }
        damage = self.without_old_draws(seen, last_restarted, orders, damage)?;
        damage = self.unless_due_to_other_ids(seen, damage)?;
        self.if_it_repeats(scene, damage, orders)
    }

    fn unless_due_to_other_ids(&mut self, seen: Seen<'_>, damage: Damage) -> Asked<Damage> {
        if damage.changes.is_empty() || self.is_due_to_the_cookies(seen, &damage)? {
            return Ok(Damage { changes: Vec::new(), ..damage });
        } else if !(self.is_due_to_skipped_ids(seen, &damage)? || self.is_in_another_entry(seen, &damage)?) {
            return Ok(damage);
        }
        Ok(self
            .unchecked_in("a read that shows a skipped id, or whose link has led to another entry", damage))
    }

    /// The `damage`, unless it is gone at another time or with other randomness.
    fn if_it_repeats(&mut self, scene: &Scene, mut damage: Damage, orders: &[Order]) -> Asked<Damage> {
        if self.is_due_to_its_lateness(self.see(scene)?, &damage)? {
            damage.changes.clear();
        }
        if !damage.changes.is_empty()
            && self.memory.role != Role::Rerun
            && (!self.repeats(scene, &mut damage, orders)? || self.is_a_rare_draw(scene, &damage, orders)?)
        {
            damage = self.unchecked_in("a difference that did not repeat with other randomness", damage);
            // Another injection point may do the same damage without any luck.
            self.memory.judged.clear();
        }
        Ok(damage)
    }

    /// Whether a job or a callback may come first if the request is slowed down.
    fn may_be_overtaken(&self, seen: Seen<'_>) -> bool {
        self.setting.waits_for_jobs
            && (self.rehearsal().has_hit_the_request(&seen)
                || seen.events.iter().any(|it| it.act == Act::Callback))
    }

    /// Whether the step may depend on what an earlier one has left in memory: a session, or the token of a form.
    fn may_need_a_token(&self) -> bool {
        let (rehearsal, step) = (self.rehearsal(), self.setting.step);
        !rehearsal.forms_of(step).is_empty()
            || !self.setting.login().is_empty()
            || !rehearsal.unstored_commands_before(step).is_empty()
    }

    /// Whether the step stores less after a restart than it usually does, whatever its reply says.
    pub(super) fn lacks_its_effect(&self, [usual, restarted]: [Seen<'_>; 2]) -> Asked<bool> {
        let idle = self.reference(&[], Depth::Shown)?;
        let effect = |run| {
            let stored = self.difference(run, idle, Depth::Shown)?.into_iter().filter(is_stored);
            Ok(BTreeSet::from_iter(stored.map(|change| change.location)))
        };
        Ok(!effect(usual)?.is_subset(&effect(restarted)?))
    }

    /// Drops the changes of the `damage`, and tells the report `what` was left out.
    pub(super) fn unchecked_in(&mut self, what: &str, damage: Damage) -> Damage {
        let name = self.rehearsal().name(self.setting.step);
        self.memory.omissions.insert(format!("`{name}` is unchecked in {what}"));
        Damage { changes: Vec::new(), ..damage }
    }

    /// Whether only times differ, and a reference run has the same if it begins when the last request was answered. An
    /// application may round them, and a quarter of an hour or a day may have ended in between.
    fn is_due_to_its_lateness(&self, seen: Seen<'_>, damage: &Damage) -> Asked<bool> {
        let deadlines = &self.masks(Depth::Shown)?.deadlines;
        let is_in_times = |change: &Change| {
            let is_a_deadline =
                |column: &String| deadlines.contains(&(change.location.clone(), column.clone()));
            is_in_dates(change) || change.is_in_values() && change.columns().into_iter().all(is_a_deadline)
        };
        if damage.changes.is_empty() || self.setting.is_long() || !damage.changes.iter().all(is_in_times) {
            return Ok(false);
        }
        let lateness = seen.duration();
        let late =
            self.see(&Scene::reference(&damage.order, Depth::Shown).varied(Variation::After(lateness)))?;
        Ok(!self.difference(seen, late, Depth::Shown)?.iter().any(is_shown))
    }

    /// A job that ends hours later may show another day, in any format and language. That is what a run on the next day
    /// shows differently, if it stores the same values. But a number may be a total of the day, so that counts as long as
    /// the stores of the scene that was `seen` differ too.
    pub(super) fn learn_the_calendar(&mut self, seen: Seen<'_>, order: &Order) -> Asked<()> {
        let usual = &Scene::reference(order, Depth::Shown);
        let (today, later) = (self.see(usual)?, self.see(&usual.varied(Variation::ADayLater))?);
        let changes = self.difference(later, today, Depth::Shown)?;
        let has_a_number = |it: &Change| {
            it.is_in_values() && !it.is_only_in(|values| values.iter().any(|it| it.parse::<f64>().is_err()))
        };
        let may_be_a_total = changes.iter().any(|it| is_shown(it) && has_a_number(it))
            && self.difference(seen, today, Depth::Shown)?.iter().any(is_stored);
        if later.answers[0].is_like(&today.answers[0])
            && !may_be_a_total
            && !changes.iter().any(|it| is_stored(it) && it.is_in_values())
        {
            self.learn(Depth::Shown, MaskSource::Timing([today.0, later.0]));
        }
        Ok(())
    }

    /// Whether a `slow` run has one of the damaged values. A delay that lets a job or a callback overtake its request does
    /// the same damage however long it is, while a duration is another each time.
    pub(super) fn has_the_same_damage(
        &self,
        slow: Seen<'_>,
        usual: Seen<'_>,
        damage: &Damage,
    ) -> Asked<bool> {
        let is_damaged = |it: &Change, own: &Change| {
            let value = |change: &'_ Change, column: &String| {
                change.got.as_ref().and_then(|row| row.get(column).cloned())
            };
            it.location == own.location
                && it
                    .columns()
                    .intersection(&own.columns())
                    .any(|column| value(it, column) == value(own, column))
        };
        Ok(self
            .difference(slow, usual, Depth::Shown)?
            .iter()
            .any(|it| damage.changes.iter().any(|own| is_damaged(it, own))))
    }

    /// For a warning, which is worth the dear experiments only if a race has changed nothing but values.
    pub(super) fn unless_noise(&mut self, alarm: Alarm, orders: &[Order]) -> Asked<Option<Alarm>> {
        if self.is_due_to_the_cookies(self.see(&alarm.scene)?, &alarm.damage)? {
            return Ok(None);
        }
        let damage = match alarm.scene.is_a_race() && alarm.damage.changes.iter().all(Change::is_in_values) {
            true => self.without_chance(&alarm, orders)?,
            false => self.nearest(self.see(&alarm.scene)?, (orders, Depth::Shown), &is_shown)?,
        };
        Ok((!damage.changes.is_empty()).then_some(Alarm { damage, ..alarm }))
    }

    /// Repeats the reads that show the `damage`, and masks what they disagree on by themselves.
    pub(super) fn without_noise_of_reads(
        &mut self,
        seen: Seen<'_>,
        orders: &[Order],
        damage: &Damage,
    ) -> Asked<Damage> {
        let mut rereads = Vec::from_iter(damage.changes.iter().filter_map(|it| self.rehearsal().read_of(it)));
        rereads.sort_unstable();
        rereads.dedup();
        if !rereads.is_empty() {
            let again = self.see(&Scene { rereads, ..Scene::reference(&damage.order, Depth::Shown) })?;
            self.learn(Depth::Shown, MaskSource::Rereading(again.0));
        }
        self.nearest(seen, (orders, Depth::Shown), &is_shown)
    }

    /// It takes the waiting times out of the `damage`. Without an injection point, another seed has the requests meet
    /// in another way, so that it says nothing if the damage is gone.
    fn repeats(&mut self, scene: &Scene, damage: &mut Damage, orders: &[Order]) -> Asked<bool> {
        let seen = self.see(scene)?;
        if scene.point.is_none() {
            let is_in_numbers = |it: &Change| it.is_only_in(|values| values.into_iter().all(has_digit));
            let may_be_waits = scene.is_a_race() && damage.changes.iter().all(is_in_numbers);
            let variations = [Variation::Slow].into_iter().chain((1..=MOST_SEEDS).map(Variation::Reseeded));
            for variation in variations.filter(|_| may_be_waits) {
                let (_, again) = self.with_listed_ids(&scene.varied(variation))?;
                let left = self.nearest(again, (orders, Depth::Shown), &is_shown)?;
                // The requests have met in another way, which gives a total that loses updates another value too.
                let masks = self.masks(Depth::Shown)?;
                let usual = self.reference(&left.order, Depth::Shown)?;
                let added = self.difference(usual, self.reference(&[], Depth::Shown)?, Depth::Shown)?;
                let is_in_a_new_row =
                    |it: &Change| added.iter().any(|own| own.wanted.is_none() && own.got == it.wanted);
                if left.changes.iter().all(|it| masks.is_above_all_others(it, !is_in_a_new_row(it)))
                    && self.without_waits([seen, again], (damage, &left), orders)?
                {
                    break;
                }
            }
            return Ok(true);
        }
        let (_, mut again) = self.with_listed_ids(&scene.varied(Variation::OtherRandomness))?;
        let mut left = self.damage(again, (orders, Depth::Shown), &is_shown)?;
        // A rival that has waited for a lock runs at the same time as the step, and the seed decides who is first.
        let was_close = scene.is_a_race() && seen.answers[1].at_ns > seen.released_ns;
        for salt in (1..=MOST_SEEDS).filter(|_| was_close) {
            if left.changes.is_empty() {
                (_, again) = self.with_listed_ids(&scene.varied(Variation::Reseeded(salt)))?;
                left = self.damage(again, (orders, Depth::Shown), &is_shown)?;
            }
        }
        if self.without_waits([seen, again], (damage, &left), orders)? {
            return Ok(true);
        }
        let is_the_same = |it: &Change| damage.changes.iter().any(|own| overlaps(own, it));
        let own = self.nearest(again, (std::slice::from_ref(&damage.order), Depth::Shown), &is_the_same)?;
        Ok(again.caught.is_none() || !left.changes.is_empty() && !own.changes.is_empty())
    }

    /// Whether the reads of a run are those of its successful requests and retries, one after the other.
    fn shows_only_its_successes(&self, run: Seen<'_>) -> Asked<bool> {
        let scene = self.scene_of(run);
        let retries = scene.retries.iter().map(|index| &scene.requests[*index]).zip(&run.retries);
        let sent = scene.requests.iter().zip(&run.answers).chain(retries);
        let order =
            sent.filter(|(_, answer)| answer.is_success).map(|(request, _)| request.clone()).collect();
        Ok(self.nearest(run, (&[order], Depth::Shown), &is_shown)?.changes.is_empty())
    }

    /// A third number, which neither the first run of a scene nor a reference has, may be how long a request has waited.
    /// True if the second run differs only in such numbers, which are then masked.
    fn without_waits(
        &mut self,
        [seen, again]: [Seen<'_>; 2],
        (damage, left): (&mut Damage, &Damage),
        orders: &[Order],
    ) -> Asked<bool> {
        // If another request has failed this time, that alone may explain the other number.
        if !have_the_same_statuses([seen, again]) && self.shows_only_its_successes(again)? {
            return Ok(false);
        }
        let is_a_third = |it: &Change| {
            it.is_only_in(|values| values.into_iter().all(has_digit))
                && [&*damage, left].iter().all(|side| {
                    side.changes
                        .iter()
                        .any(|own| own.location == it.location && own.columns().is_superset(&it.columns()))
                })
        };
        let shown_since = |judge: &Self| -> Asked<Vec<Change>> {
            Ok(judge.difference(again, seen, Depth::Shown)?.into_iter().filter(is_shown).collect())
        };
        let mut since = shown_since(self)?;
        if since.iter().any(is_a_third) && self.scene_of(seen).is_a_race() {
            // A request that is alone does not wait, so what varies then is drawn. Each order may have overwritten it.
            for request in &self.scene_of(seen).requests {
                self.vary(std::slice::from_ref(request), Depth::Shown, Variation::OtherRandomness)?;
            }
            since = shown_since(self)?;
        }
        if since.iter().any(is_a_third) && !since.iter().all(is_a_third) {
            // The rest may be noise of a read, on which all runs so far have agreed by chance.
            self.without_noise_of_reads(again, orders, &Damage { changes: since, ..damage.clone() })?;
            since = shown_since(self)?;
        }
        let are_waits = !since.is_empty() && since.iter().all(is_a_third);
        if are_waits {
            self.learn(Depth::Shown, MaskSource::Timing([seen.0, again.0]));
            *damage = self.nearest(seen, (orders, Depth::Shown), &is_shown)?;
        }
        Ok(are_waits)
    }
}
