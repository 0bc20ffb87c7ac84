//! A race is often served by two worker processes, and its reference runs always by one. What each keeps in its own memory, such
//! as a count of its requests, then differs without any overlap.

use super::references::Filter;
use super::{Alarm, Asked, Judge, is_stored, overlaps};
use crate::scene::{Depth, Request};
use crate::state::Change;
use std::slice;

impl Judge<'_> {
    /// Whether none of the damage is left against a serial order on the workers of its race. That does not count if they
    /// accept a request which the usual reference run refuses: one of them has then not known of the first.
    pub(super) fn is_due_to_its_workers(&self, Alarm { scene, damage, .. }: &Alarm) -> Asked<bool> {
        let seen = self.see(scene)?;
        let ([first, second], false) = (&scene.requests[..], seen.workers.iter().any(Vec::is_empty)) else {
            return Ok(false);
        };
        let outcomes = |order: &[Request]| -> Asked<Vec<bool>> {
            Ok(self.reference(order, Depth::Shown)?.answers.iter().map(|answer| answer.is_success).collect())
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
                && outcomes(&routed)? == outcomes(&usual)?
            {
                let is_wrongly_stored = |change: &Change| stored.iter().any(|own| overlaps(own, change));
                return Ok(stored.is_empty() || !self.is_a_stale_copy([&usual, &routed], &is_wrongly_stored)?);
            }
        }
        Ok(false)
    }

    /// Whether the workers have stored other values only because each keeps a copy of what is stored. A restart between the
    /// requests then changes nothing, unlike with a count in memory. And each request alone stores the same on its own
    /// worker, unlike with the name of that.
    fn is_a_stale_copy(&self, [usual, routed]: [&[Request; 2]; 2], counts: Filter<'_>) -> Asked<bool> {
        let stores_the_same = |order: &[Request], usual: &[Request]| -> Asked<bool> {
            let seen = self.reference(order, Depth::Shown)?;
            Ok(seen.answers.iter().all(|answer| answer.is_success)
                && self.nearest(seen, (&[usual.to_vec()], Depth::Shown), counts)?.changes.is_empty())
        };
        let restarted = [usual[0].clone(), Request { follows_a_restart: true, ..usual[1].clone() }];
        Ok(stores_the_same(&routed[..1], &usual[..1])?
            && stores_the_same(&routed[1..], &usual[1..])?
            && stores_the_same(&restarted, usual)?)
    }
}
