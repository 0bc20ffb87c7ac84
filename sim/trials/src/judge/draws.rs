//! Values that racing requests may have drawn. Each request then gets another value than in a serial order, which is no
//! damage. Only restarts show that, and they are dear, so the totals of lost updates are recognised without them.

use super::chance::have_the_same_statuses;
use super::process::after_another_visit;
use super::references::MaskSource;
use super::{Asked, Damage, Judge, Seen, is_shown, is_stored, is_within, overlaps};
use crate::scene::{Depth, Order, Request, Scene, Variation};
use crate::state::{Change, REPEATED, Row, is_empty_value};
use seedstorm_protocols::pattern::{MASK, has_digit};
use seedstorm_protocols::trace::{Act, Event};

/// A number with fewer digits has few values to choose from.
const CODE_DIGITS: usize = 4;
/// A value that is drawn once in ten times comes again after so many restarts once in a thousand.
const RESTARTS_OF_A_SCENE: u64 = 3;
/// Sums of decimal fractions are not exact.
const ROUNDING: f64 = 1e-6;

fn is_small(value: &str) -> bool {
    value.len() < CODE_DIGITS && has_digit(value)
}

pub(super) fn is_in_small_numbers(change: &Change) -> bool {
    change.is_only_in(|values| values[0] == REPEATED || values.into_iter().all(is_small))
}

fn is_close(one: f64, other: f64) -> bool {
    (one - other).abs() < ROUNDING
}

/// The shapes of the write locks of SQLite, and of the statements on the tables that a run writes to. A lock that is tried many
/// times counts once. Unless the run `has_a_point`, its requests meet and repeat their statements in another way each time, so
/// then neither order nor number counts.
fn work_of(run: Seen<'_>, has_a_point: bool) -> Vec<&str> {
    let events = &run.get().events;
    let is_written = |table| events.iter().any(|event| event.statement.writes.contains(table));
    let work = events.iter().filter(|event| {
        event.act == Act::Lock && !event.is_a_file_read()
            || event.statement.writes.iter().chain(&event.statement.reads).any(is_written)
    });
    let mut shapes = Vec::from_iter(work.map(Event::shape));
    if !has_a_point {
        shapes.sort_unstable();
    }
    shapes.dedup();
    shapes
}

impl Judge<'_> {
    /// The stored damage of a race, without the values on which two restarts disagree. This is for a warning, so it
    /// teaches no mask.
    pub(super) fn without_drawn_values(&self, damage: &Damage) -> Asked<Vec<Change>> {
        let (masks, mut changes) = (self.masks(Depth::Stored)?, damage.changes.clone());
        let may_be_drawn = |it: &Change| {
            it.is_only_in(|values| values.iter().all(|it| *it == "0" || !is_empty_value(it)))
                && !masks.is_typed(it)
        };
        if !changes.iter().all(may_be_drawn) || self.are_sums(damage)? {
            return Ok(changes);
        }
        let usual = Scene::reference(&damage.order, Depth::Shown);
        let restarted = |salt| self.see(&usual.varied(Variation::RestartedBefore(salt)));
        let drawn = self.difference(restarted(1)?, restarted(2)?, Depth::Shown)?;
        changes.retain(|change| !is_within(change, &drawn));
        // The warning names one column of a row, which must not be a drawn one.
        for change in &mut changes {
            let beside = drawn.iter().filter(|other| other.location == change.location);
            for column in beside.flat_map(Change::columns) {
                change.got.iter_mut().chain(&mut change.wanted).for_each(|row| _ = row.remove(column));
            }
        }
        Ok(changes)
    }

    /// Masks what two runs disagree on, of which at least one follows a restart.
    pub(super) fn learn_the_draws(&mut self, runs: [Seen<'_>; 2], are_small: bool) -> Asked<()> {
        if have_the_same_statuses(runs) {
            if are_small {
                self.learn_the_drawn_columns(runs)?;
            }
            self.learn(Depth::Shown, MaskSource::Equal(runs.map(|run| run.0)));
        }
        Ok(())
    }

    /// Masks the columns of small numbers in which two restarted runs differ. It masks them wholly, since such a number
    /// may be drawn as zero, or as what it was before.
    fn learn_the_drawn_columns(&mut self, [one, other]: [Seen<'_>; 2]) -> Asked<()> {
        for drawn in self.difference(one, other, Depth::Shown)? {
            let is_small = |column: &&String| {
                [&drawn.got, &drawn.wanted]
                    .into_iter()
                    .flatten()
                    .all(|row| row.get(*column).is_some_and(|it| is_small(it)))
            };
            for column in drawn.columns().into_iter().filter(is_small) {
                self.learn(Depth::Shown, MaskSource::Drawn(drawn.location.clone(), column.clone()));
            }
        }
        Ok(())
    }

    /// A reference run may have drawn a word that its column already had, and which is therefore not masked. This masks a
    /// drawn column wholly if a `restarted` run has a new value in the place of that word, as the scene that was `seen` has.
    pub(super) fn without_old_draws(
        &mut self,
        seen: Seen<'_>,
        restarted: Option<Seen<'_>>,
        orders: &[Order],
        damage: Damage,
    ) -> Asked<Damage> {
        let is_new_for_old = |[got, old]: [&str; 2]| got == MASK && !is_empty_value(old);
        let may_help = damage.changes.iter().any(|change| change.is_partly_in(is_new_for_old));
        let Some(restarted) = restarted.filter(|_| may_help) else {
            return Ok(damage);
        };
        let (masks, usual) = (self.masks(Depth::Shown)?, self.reference(&damage.order, Depth::Shown)?);
        // A restart may have lost what a request needs in order to restore the old value.
        if !have_the_same_statuses([usual, restarted]) || self.lacks_its_effect([usual, restarted])? {
            return Ok(damage);
        }
        let changes = self.difference(restarted, usual, Depth::Shown)?;
        for change in changes.into_iter().filter(|change| change.is_only_in(is_new_for_old)) {
            for column in
                change.columns().into_iter().filter(|column| masks.is_noise(&change.location, column))
            {
                self.learn(Depth::Shown, MaskSource::Drawn(change.location.clone(), column.clone()));
            }
        }
        self.nearest(seen, (orders, Depth::Shown), &is_shown)
    }

    /// Whether the `damage` is only in values that a serial order masks, and is gone if the scene follows a restart. A
    /// request may draw a blank so rarely that no reference run has it, and each fork of the scene draws it again.
    pub(super) fn is_a_rare_draw(&self, scene: &Scene, damage: &Damage, orders: &[Order]) -> Asked<bool> {
        let seen = self.see(scene)?;
        let may_be_drawn =
            |change: &Change| change.is_only_in(|[got, wanted]| wanted.contains(MASK) && !got.contains(MASK));
        // Requests that are not held meet in another way each time. If they store all, other scenes hold them.
        let has_a_point = scene.point.is_some();
        let is_repeatable = has_a_point || self.is_all_stored();
        if seen.has_a_start || !is_repeatable || !damage.changes.iter().all(may_be_drawn) {
            return Ok(false);
        }
        let is_the_same = |change: &Change| damage.changes.iter().any(|own| overlaps(own, change));
        for salt in 1..=RESTARTS_OF_A_SCENE {
            let again = self.see(&Scene { spares_the_stores: true, ..after_another_visit(scene, salt) })?;
            // A restart may have emptied a cache, lost what the requests need, or moved the injection point.
            if have_the_same_statuses([seen, again])
                && work_of(seen, has_a_point) == work_of(again, has_a_point)
                && self.nearest(again, (orders, Depth::Shown), &is_the_same)?.changes.is_empty()
                && !self.returns_after_the_whole_visit(scene, damage, salt)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether the `damage` comes back after a restart if the user repeats their writes too. Those may warm a cache.
    fn returns_after_the_whole_visit(&self, scene: &Scene, damage: &Damage, salt: u64) -> Asked<bool> {
        let rehearsal = self.rehearsal();
        if !rehearsal.repeatable_before(self.setting.step).into_iter().any(|step| rehearsal.writes(step)) {
            return Ok(false);
        }
        let again = self.see(&after_another_visit(scene, salt))?;
        self.has_the_same_damage(again, self.reference(&damage.order, Depth::Shown)?, damage)
    }

    /// Whether the small numbers that the reads show are totals, or can only count rows, since no stored value differs.
    pub(super) fn is_counted(&self, seen: Seen<'_>, damage: &Damage) -> Asked<bool> {
        let stored =
            self.nearest(seen, (std::slice::from_ref(&damage.order), Depth::Shown), &is_stored)?.changes;
        Ok(!stored.is_empty() && stored.iter().all(Change::is_a_row) || self.are_sums(damage)?)
    }

    /// Whether all of the damage is in totals, to which each request of a race adds its own amount.
    pub(super) fn are_sums(&self, Damage { order, changes, .. }: &Damage) -> Asked<bool> {
        for change in changes {
            for column in change.columns() {
                if !self.is_a_sum(order, change, column)? {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    fn is_a_sum(&self, order: &[Request], change: &Change, column: &String) -> Asked<bool> {
        let [first, second] = order else { return Ok(false) };
        let idle = self.reference(&[], Depth::Shown)?;
        let effect = |order: &[Request]| {
            let all = self.difference(self.reference(order, Depth::Shown)?, idle, Depth::Shown)?;
            Ok(all.into_iter().filter(|it| it.location == change.location))
        };
        let number = |row: &Option<Row>| row.as_ref()?.get(column)?.trim_matches('"').parse::<f64>().ok();
        // The two requests may cancel each other out.
        let row =
            effect(order)?.find(|it| it.got == change.wanted).map_or(change.wanted.clone(), |it| it.wanted);
        let (Some(before), Some(got), Some(wanted)) =
            (number(&row), number(&change.got), number(&change.wanted))
        else {
            return Ok(false);
        };
        let added = |order: &[Request]| -> Asked<f64> {
            Ok(effect(order)?
                .find(|it| it.wanted == row)
                .and_then(|it| number(&it.got))
                .map_or(0.0, |it| it - before))
        };
        let terms = [added(&order[..1])?, added(&order[1..])?];
        let sum = terms[0] + terms[1];
        if terms.iter().any(|it| is_close(*it, 0.0)) {
            Ok(false)
        } else if is_close(got, before + sum) {
            // One after the other, the second is refused.
            Ok(is_close(wanted, before + terms[0]))
        } else if is_close(wanted, before + sum) {
            // A die gets this far once in eighteen times. A third request adds as much again, unless it is refused.
            let third = added(&[first.clone(), second.clone(), first.clone()])? - sum;
            Ok(is_close(third, terms[0]) || is_close(third, 0.0))
        } else {
            Ok(false)
        }
    }
}
