//! Values that come from the memory of a process, in a scene without a restart. That a restart changes such a value makes
//! it no noise, since it may rest on what the user has put there, such as a basket. It is noise if reads advance it, as they
//! do the number of a request, or if two restarted runs disagree on it once the user has filled that memory again.

use super::chance::have_the_same_statuses;
use super::references::MaskSource;
use super::{Asked, Damage, Judge, Seen, is_shown, is_within, overlaps};
use crate::scene::{Depth, Order, Request, Scene, Variation};
use crate::state::Change;

fn is_touched(damage: &Damage, changes: &[Change]) -> bool {
    damage.changes.iter().any(|change| changes.iter().any(|other| overlaps(change, other)))
}

fn differ_only_in_digits(values: [&str; 2]) -> bool {
    let [one, other] = values.map(|it| it.replace(|it: char| it.is_ascii_digit(), ""));
    one == other
}

/// A scene after a restart, before which the user does again what they have done so far.
pub(super) fn after_another_visit(scene: &Scene, salt: u64) -> Scene {
    Scene { reloads_first: true, repeats_the_visit: true, ..scene.varied(Variation::RestartedBefore(salt)) }
}

impl Judge<'_> {
    /// The `damage` without the values that count requests. Both runs read first, so that their caches are alike.
    pub(super) fn without_counts_of_requests(
        &mut self,
        seen: Seen<'_>,
        orders: &[Order],
        damage: Damage,
    ) -> Asked<Damage> {
        let read = damage.changes.iter().find_map(|change| self.rehearsal().read_of(change));
        let run = |order: &[Request], count| {
            self.see(&Scene::reference(order, Depth::Shown).varied(Variation::AfterReads { read, count }))
        };
        let runs = |order: &[Request]| Ok([run(order, 1)?, run(order, 2)?]);
        let touches_the_damage = |[once, twice]: [Seen<'_>; 2]| {
            let mut changes = self.difference(once, twice, Depth::Shown)?;
            changes.retain(Change::is_in_values);
            Ok(is_touched(&damage, &changes))
        };
        let counted = runs(&damage.order)?;
        // Reads may advance data too: a credit that each one costs, or a total of views that the step adds to. The number
        // of a request looks like such a total, but it is the same if a read takes the place of the first request.
        let instead_of_the_first = || Ok([counted[0], run(damage.order.get(1..).unwrap_or_default(), 2)?]);
        if !have_the_same_statuses(counted)
            || !touches_the_damage(counted)?
            || touches_the_damage(runs(&[])?)?
            || self.are_sums(&damage)? && touches_the_damage(instead_of_the_first()?)?
        {
            return Ok(damage);
        }
        self.learn(Depth::Shown, MaskSource::Equal(counted.map(|run| run.0)));
        self.nearest(seen, (orders, Depth::Shown), &is_shown)
    }

    /// The `damage` without the values that are drawn only for what a `restarted` run has lost, such as a basket.
    pub(super) fn without_draws_for_a_basket(
        &mut self,
        [seen, restarted]: [Seen<'_>; 2],
        orders: &[Order],
        mut damage: Damage,
        (comparisons, are_small): (u64, bool),
    ) -> Asked<Damage> {
        let order = damage.order.clone();
        let usual = self.reference(&order, Depth::Shown)?;
        for salt in 1..=comparisons {
            if !is_touched(&damage, &self.difference(restarted, usual, Depth::Shown)?) {
                return Ok(damage);
            }
            let run = |salt| self.see(&after_another_visit(&Scene::reference(&order, Depth::Shown), salt));
            self.learn_the_draws([run(salt)?, run(salt + 1)?], are_small)?;
            damage = self.nearest(seen, (orders, Depth::Shown), &is_shown)?;
        }
        if !are_small && self.may_be_counted_in_memory(&damage, &order, restarted)? {
            damage = self
                .unchecked_in("a number that a restart changes, and another visit does not restore", damage);
        }
        Ok(damage)
    }

    /// Whether all of the `damage` is in numbers that a restart changes for good. A count of writes does that, but so does
    /// an amount in a basket that the user cannot fill again.
    fn may_be_counted_in_memory(
        &self,
        damage: &Damage,
        order: &[Request],
        restarted: Seen<'_>,
    ) -> Asked<bool> {
        let usual = self.reference(order, Depth::Shown)?;
        if damage.changes.is_empty()
            || !damage.changes.iter().all(|change| change.is_only_in(differ_only_in_digits))
            || !self.rehearsal().unstored_commands_before(self.setting.step).is_empty()
            || !have_the_same_statuses([usual, restarted])
            || self.lacks_its_effect([usual, restarted])?
        {
            return Ok(false);
        }
        for run in [restarted, self.see(&after_another_visit(&Scene::reference(order, Depth::Shown), 1))?] {
            let mut changed = self.difference(run, usual, Depth::Shown)?;
            changed.retain(Change::is_in_values);
            if !damage.changes.iter().all(|change| is_within(change, &changed)) {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
