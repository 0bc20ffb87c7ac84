//! A race is often served by two worker processes, and its reference runs always by one. What each keeps in its own memory, such
//! as a count of its requests, then differs without any overlap.

use super::{Alarm, Asked, Damage, Judge, is_shown, is_stored, overlaps};
use crate::observation::Observation;
use crate::scene::{Depth, Request};
use crate::state::Change;
use std::slice;

fn outcomes(run: &Observation) -> Vec<bool> {
    run.answers.iter().map(|answer| answer.is_success).collect()
}

impl Judge<'_> {
    /// Whether none of the damage is left against a serial order on the workers of its race. That does not count if they
    /// accept a request which the usual reference run refuses: one of them has then not known of the first.
    pub(super) fn is_due_to_its_workers(&self, Alarm { scene, damage, .. }: &Alarm) -> Asked<bool> {
        let seen = self.see(scene)?;
        let ([first, second], false) = (&scene.requests[..], seen.workers.iter().any(Vec::is_empty)) else {
            return Ok(false);
        };
        // A worker's cache may hide from the reads that a serial order stores something else.
        let is_data = |change: &Change| is_stored(change) && !self.setting.is_incidental(&change.location);
        let stored = self.nearest(seen, (slice::from_ref(&damage.order), Depth::Shown), &is_data)?.changes;
        let is_damaged =
            |change: &Change| damage.changes.iter().chain(&stored).any(|own| overlaps(own, change));
        let requests = [first, second];
        // Requests that are sent together may have been accepted in either order.
        let sides: &[[usize; 2]] = if scene.point.is_some() { &[[0, 1]] } else { &[[0, 1], [1, 0]] };
        for (side, turns) in sides.iter().flat_map(|side| [[1, 0], [0, 1]].map(|turns| (side, turns))) {
            let usual = turns.map(|turn| requests[turn].clone());
            let routed = turns
                .map(|turn| Request { workers: seen.workers[side[turn]].clone(), ..requests[turn].clone() });
            if self.nearest(seen, (&[routed.to_vec()], Depth::Shown), &is_damaged)?.changes.is_empty()
                && outcomes(&*self.reference(&routed, Depth::Shown)?)
                    == outcomes(&*self.reference(&usual, Depth::Shown)?)
            {
                return Ok(!self.shows_a_stale_copy(damage, [&usual, &routed])?);
            }
        }
        Ok(false)
    }

    /// Whether any of the `damage` is there only because each worker keeps a copy of what is stored. A restart between the
    /// requests then changes nothing in its column, unlike with a count in memory. And each request alone has the same
    /// there on its own worker, unlike with the name of that.
    fn shows_a_stale_copy(&self, damage: &Damage, [usual, routed]: [&[Request; 2]; 2]) -> Asked<bool> {
        let restarted = [usual[0].clone(), Request { follows_a_restart: true, ..usual[1].clone() }];
        let mut of_a_process = Vec::new();
        for orders in [[&routed[..1], &usual[..1]], [&routed[1..], &usual[1..]], [&restarted, usual]] {
            let (one, other) =
                (self.reference(orders[0], Depth::Shown)?, self.reference(orders[1], Depth::Shown)?);
            if outcomes(&one) != outcomes(&other) {
                return Ok(false);
            }
            of_a_process.extend(self.difference(one, other, Depth::Shown)?);
        }
        let is_stale = |change: &Change| {
            let excuses = Vec::from_iter(of_a_process.iter().filter(|other| overlaps(other, change)));
            let is_excused =
                |column| excuses.iter().any(|other| other.is_a_row() || other.columns().contains(column));
            excuses.is_empty() || !change.columns().iter().all(is_excused)
        };
        Ok(damage.changes.iter().any(|change| is_shown(change) && is_stale(change)))
    }
}
