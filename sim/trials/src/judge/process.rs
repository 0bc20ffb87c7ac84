//! Values that come from the memory of a process, in a scene without a restart. That a restart changes such a value makes
//! it no noise, since it may rest on what the user has put there, such as a basket. It is noise if reads advance it, as they
//! do the number of a request, or if two restarted runs disagree on it once the user has filled that memory again.

use super::references::MaskSource;
use super::{Asked, Damage, Judge, Seen, is_shown, overlaps};
use crate::scene::{Depth, Order, Scene, Variation};
use crate::state::Change;

fn is_touched(damage: &Damage, changes: &[Change]) -> bool {
    damage.changes.iter().any(|own| changes.iter().any(|other| overlaps(own, other)))
}

impl Judge<'_> {
    /// The `damage` without the values that count requests. Both runs read first, so that their caches are alike.
    pub(super) fn without_counts_of_requests(
        &mut self,
        seen: Seen<'_>,
        orders: &[Order],
        damage: Damage,
    ) -> Asked<Damage> {
        let usual = Scene::reference(&damage.order, Depth::Shown);
        let once = self.see(&usual.varied(Variation::AfterReads(1)))?;
        let twice = self.see(&usual.varied(Variation::AfterReads(2)))?;
        let mut counts = self.difference(once, twice, Depth::Shown)?;
        counts.retain(Change::is_in_values);
        if !is_touched(&damage, &counts) {
            return Ok(damage);
        }
        self.learn(Depth::Shown, MaskSource::Equal([once.0, twice.0]));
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
        let usual = Scene::reference(&damage.order, Depth::Shown);
        let refilled = Scene { reloads_first: true, repeats_the_visit: true, ..usual.clone() };
        for salt in 1..=comparisons {
            if !is_touched(&damage, &self.difference(restarted, self.see(&usual)?, Depth::Shown)?) {
                break;
            }
            let run = |salt| self.see(&refilled.varied(Variation::RestartedBefore(salt)));
            self.learn_the_draws([run(salt)?, run(salt + 1)?], are_small)?;
            damage = self.nearest(seen, (orders, Depth::Shown), &is_shown)?;
        }
        Ok(damage)
    }
}
