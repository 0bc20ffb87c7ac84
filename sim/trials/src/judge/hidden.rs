//! Damage that the reads do not show at once, or only by the order of their entries.

use super::{Asked, Damage, Judge, is_shown};
use crate::scene::{Depth, Scene};
use crate::state::{Change, Source};

impl Judge<'_> {
    /// Judges who read in other ways, for a scene that has left the `stored` damage.
    pub(super) fn second_opinions(&self, scene: &Scene, stored: &Damage) -> Asked<Vec<Self>> {
        let is_in_data = |change: &&Change| !self.setting.is_incidental(&change.location);
        let mut data = stored.changes.iter().filter(is_in_data);
        let mut judges = Vec::new();
        // A query without `ORDER BY` may give its rows in any order, so that alone is no damage. It shows some if stored
        // values differ too, such as positions. Two requests that differ may rightly come in either order in each list.
        let are_alike = scene
            .requests
            .iter()
            .all(|request| request.step == self.setting.step && !request.is_fresh() && !request.is_second);
        if are_alike && data.clone().any(Change::is_in_values) {
            let mut judge = self.colleague();
            judge.memory.are_replies_ordered = true;
            judges.push(judge);
        }
        if data.any(|change| change.source() != Source::Promise) && self.may_read_from_a_cache(scene)? {
            let mut judge = self.colleague();
            judge.memory.reads_late = true;
            judges.push(judge);
        }
        Ok(judges)
    }

    /// The pages of a long flow are dear, so its sweep suspects that only if they show nothing of the step at all.
    fn may_read_from_a_cache(&self, scene: &Scene) -> Asked<bool> {
        if self.setting.is_long() || self.rehearsal().schedules.is_unknown {
            return Ok(false);
        } else if !self.memory.goes_by_the_stores {
            return Ok(true);
        }
        let done = self.reference(&scene.requests[..1], Depth::Shown)?;
        Ok(self.nearest(done, (&[Vec::new()], Depth::Shown), &is_shown)?.changes.is_empty())
    }
}
