//! Two racing requests may both be accepted although one after the other the second is refused. If the stores differ
//! too, then neither the rows nor the replies are those of a serial order, and no read has to show that.

use super::{Alarm, Asked, Flaw, Judge, Seen, allowed, is_stored, overlaps};
use crate::observation::Observation;
use crate::rehearsal::Touch;
use crate::scene::{Depth, Request, Scene, Variation};
use crate::spec::Role;
use crate::state::{Change, Table};

impl Judge<'_> {
    /// Whether both have succeeded, although each serial order refuses one. To delete something twice harms nobody.
    pub(crate) fn are_both_accepted(&self, scene: &Scene, seen: &Observation) -> Asked<bool> {
        let rehearsal = self.rehearsal();
        let only_deletes = |request: &Request| {
            let profile = &rehearsal.profiles[request.step];
            profile.method == "DELETE"
                || rehearsal.data_changes(profile).all(|(_, touch)| *touch == Touch::Removed)
        };
        if scene.requests.iter().any(only_deletes) || !seen.answers.iter().all(|it| it.is_success) {
            return Ok(false);
        }
        for order in allowed(scene, &[]) {
            if self.reference(&order, scene.depth)?.answers.iter().all(|it| it.is_success) {
                return Ok(false);
            }
        }
        Ok(self.in_doubt(scene, seen)?.is_empty())
    }

    /// Makes a failure of the hidden damage of a race, if both requests were accepted and have taken effect.
    pub(crate) fn with_its_acceptances(&self, alarm: Alarm) -> Asked<Alarm> {
        let first = alarm.scene.at(self.memory.depth);
        if alarm.flaw != Flaw::OnlyStored
            || !self.are_both_accepted(&first, &*self.see(&first)?)?
            || !self.have_both_an_effect(&alarm)?
            || self.memory.role == Role::Verdict && !self.lasts_in_the_stores(&alarm)?
        {
            return Ok(alarm);
        }
        Ok(Alarm { flaw: Flaw::AcceptedTwice, ..alarm })
    }

    /// A second line in a log is not enough. Each request has made something that its user reads by its id, or all that
    /// one of them changes is changed once too often.
    fn have_both_an_effect(&self, Alarm { scene, damage, .. }: &Alarm) -> Asked<bool> {
        let (seen, usual) = (self.see(scene)?, self.reference(&damage.order, Depth::Shown)?);
        let is_sent_more_often = |read| {
            let count = |run: Seen<'_>| run.state.size(&Table::read(self.rehearsal().name(read)));
            count(usual) > 0 && count(seen) > count(usual)
        };
        if self.rehearsal().reads().any(is_sent_more_often) {
            return Ok(true);
        }
        let is_damaged = |change: &Change| {
            let mut own = damage.changes.iter().filter(|own| own.location == change.location);
            own.any(|own| own.is_a_row() == change.is_a_row() && own.columns().is_superset(&change.columns()))
        };
        for request in &scene.requests {
            let mut effect = self.effect_of(None, request)?;
            effect.retain(|change| !self.setting.is_incidental(&change.location));
            if !effect.is_empty() && effect.iter().all(is_damaged) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether the damage repeats with other randomness, and is still there after a restart and a day.
    fn lasts_in_the_stores(&self, Alarm { scene, damage, .. }: &Alarm) -> Asked<bool> {
        let counts =
            |change: &Change| is_stored(change) && damage.changes.iter().any(|own| overlaps(own, change));
        let orders = allowed(scene, &[]);
        let is_damaged = |run: &Scene, depth| -> Asked<bool> {
            Ok(!self.nearest(self.see(run)?, (&orders, depth), &counts)?.changes.is_empty())
        };
        // Without an injection point, another seed has the requests meet in another way.
        if scene.point.is_some() && !is_damaged(&scene.varied(Variation::OtherRandomness), Depth::Shown)? {
            return Ok(false);
        }
        let since = self.difference(self.see(&scene.at(Depth::Aged))?, self.see(scene)?, Depth::Aged)?;
        Ok(!since.iter().any(counts) || is_damaged(&scene.at(Depth::Aged), Depth::Aged)?)
    }
}
