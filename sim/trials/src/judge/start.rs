//! Replicas that start at once must leave the data that they leave in turn. But which of them has made a row, and with
//! which id, is up to chance.

use super::{Alarm, Asked, Flaw, Judge, is_shown, is_stored};
use crate::scene::{Depth, Scene};
use crate::state::Change;

impl Judge<'_> {
    pub(crate) fn judge_a_joint_start(&mut self, scene: &Scene) -> Asked<Option<Alarm>> {
        let (scene, orders) = (scene.at(Depth::Shown), [scene.requests.clone()]);
        let (seen, allowed) = (self.see(&scene)?, (&orders[..], Depth::Shown));
        // An insert that is refused or rolled back may use up an id.
        let start = seen.events.iter().filter(|it| it.at_ns < seen.ready_ns);
        let writes =
            start.filter(|it| !it.statement.writes.is_empty() && self.rehearsal().is_foreground(it)).count();
        let is_no_id =
            |[got, wanted]: [&str; 2]| match [got, wanted].map(|it| it.trim_matches('"').parse::<f64>()) {
                [Ok(got), Ok(wanted)] => !(0.0..=writes as f64).contains(&(got - wanted)),
                _ => false,
            };
        let counts =
            |it: &Change| it.is_a_row() || it.is_in_values() && !it.is_only_in(|values| !is_no_id(values));
        let damage = self.damage(seen, allowed, &|it| is_shown(it) && counts(it))?;
        if !damage.changes.is_empty() {
            let flaw = Flaw::NotOnce("meets other data than if one had started after the other");
            return self.confirm(Alarm { scene, flaw, damage }, &orders);
        }
        for change in self.nearest(seen, allowed, &is_shown)?.changes {
            let (name, columns) = (
                self.rehearsal().name(self.setting.step),
                Vec::from_iter(change.columns().into_iter().cloned()),
            );
            self.memory.omissions.insert(format!(
                "`{name}` is unchecked in {} {}, which may depend on the replica that starts first",
                change.location,
                columns.join(", ")
            ));
        }
        let damage = self.damage(seen, allowed, &|it| is_stored(it) && counts(it))?;
        Ok((!damage.changes.is_empty()).then_some(Alarm { scene, flaw: Flaw::OnlyStored, damage }))
    }
}
