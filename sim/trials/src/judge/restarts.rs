//! Values that a restart changes, although all restarted runs agree on them. Such a value comes from the application's
//! memory. It is data if it rests on what the user has put there, such as a basket, or on its own old value. Otherwise it
//! is noise, such as the number of a request or of a thread.

use super::references::MaskSource;
use super::{Asked, Damage, Judge, Seen, is_shown, overlaps};
use crate::scene::{Depth, Order, Request, Scene, Variation};
use crate::state::{Change, Location};
use std::collections::BTreeSet;
use std::slice;

/// The values that the changes bring into a column.
fn new_values(changes: &[Change], (location, column): (&Location, &String)) -> BTreeSet<String> {
    let is_in_it = |change: &&Change| {
        change.location == *location && (change.is_a_row() || change.columns().contains(column))
    };
    changes.iter().filter(is_in_it).filter_map(|change| change.got.as_ref()?.get(column).cloned()).collect()
}

/// A reference run after a restart, before which the user does again what they have done so far.
fn after_another_visit(order: &[Request], salt: u64) -> Scene {
    let usual = Scene::reference(order, Depth::Shown);
    Scene { reloads_first: true, repeats_the_visit: true, ..usual.varied(Variation::RestartedBefore(salt)) }
}

impl Judge<'_> {
    /// What is left of the `damage` of a scene without a restart, if a `restarted` run differs from the usual one in it.
    pub(super) fn without_noise_from_memory(
        &mut self,
        [seen, restarted]: [Seen<'_>; 2],
        orders: &[Order],
        mut damage: Damage,
        (comparisons, are_small): (u64, bool),
    ) -> Asked<Damage> {
        let order = damage.order.clone();
        let usual = self.reference(&order, Depth::Shown)?;
        // A value may be drawn only if the basket is filled.
        for salt in 1..=comparisons {
            let changed = self.difference(restarted, usual, Depth::Shown)?;
            if !damage.changes.iter().any(|own| changed.iter().any(|other| overlaps(own, other))) {
                return Ok(damage);
            }
            let one = self.see(&after_another_visit(&order, salt))?;
            self.learn_the_draws([one, self.see(&after_another_visit(&order, salt + 1))?], are_small)?;
            damage = self.nearest(seen, (orders, Depth::Shown), &is_shown)?;
        }
        if damage.changes.is_empty() {
            return Ok(damage);
        }
        let unrestored = self.difference(self.see(&after_another_visit(&order, 1))?, usual, Depth::Shown)?;
        for change in &unrestored {
            for column in change.columns() {
                if self.ignores_its_old_value(&order, (&change.location, column))? {
                    self.learn(Depth::Shown, MaskSource::Drawn(change.location.clone(), column.clone()));
                }
            }
        }
        self.nearest(seen, (orders, Depth::Shown), &is_shown)
    }

    /// Whether a request writes to a column, and a second one after a restart does not build on that.
    fn ignores_its_old_value(&self, order: &[Request], column: (&Location, &String)) -> Asked<bool> {
        let written = |order: &[Request], earlier: &[Request]| {
            let (run, earlier) = (after_another_visit(order, 1), after_another_visit(earlier, 1));
            Ok(new_values(&self.difference(self.see(&run)?, self.see(&earlier)?, Depth::Shown)?, column))
        };
        let restarted = |request: &Request| Request { follows_a_restart: true, ..request.clone() };
        for request in order {
            let once = slice::from_ref(request);
            let first = written(once, &[])?;
            if !first.is_empty() {
                let both =
                    [request.clone(), restarted(&self.fresh(request)?.unwrap_or_else(|| request.clone()))];
                // The ids of threads go on over a restart, so a further one changes them without any request.
                return Ok(written(&both, once)?.is_subset(&first)
                    || written(&[restarted(request)], &[])?.is_disjoint(&first));
            }
        }
        Ok(false)
    }
}
