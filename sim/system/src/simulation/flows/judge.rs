//! Whether a scene has done damage. Each question is dearer than the one before, and is asked only if that left a doubt:
//! do the stores differ, do the reads, does a retry repair it, and do a restart and a day?

use super::references::{Damage, Order, References, Stop, reference};
use super::scene::{Depth, Scene, Sight, Variation};
use crate::states::{Change, Source};
use seedstorm::plan::TrialKind;
use std::collections::BTreeSet;

/// What is wrong with a scene.
pub(super) struct Alarm {
    pub(super) scene: Scene,
    pub(super) flaw: Flaw,
    pub(super) damage: Damage,
}

#[derive(Clone, PartialEq, Eq)]
pub(super) enum Flaw {
    /// The reads show it, and nothing repairs it.
    Lasting,
    /// The same, where nothing at all is left of an acknowledged step.
    Lost,
    /// The next step is refused.
    NotYetThere,
    /// A clause about what no longer works.
    Stuck(String),
    // The others are warnings.
    OnlyStored,
    RepairedByRetry,
    RepairedInTime,
    /// An orderly restart loses it too.
    Volatile,
    /// One after the other, the second would have been refused.
    BothAccepted,
    /// The words of the reply.
    ServerError(String),
}

impl Flaw {
    pub(super) fn fails(&self) -> bool {
        matches!(self, Flaw::Lasting | Flaw::Lost | Flaw::NotYetThere | Flaw::Stuck(_))
    }
}

pub(super) struct Judge<'a> {
    pub(super) references: References<'a>,
    /// Where it begins to look.
    pub(super) depth: Depth,
    /// Many aims end in the same way.
    judged: BTreeSet<(Vec<Order>, Vec<Change>)>,
    /// An earlier run has seen that the damage of the next scene lasts.
    pub(super) is_confirmed: bool,
}

fn is_shown(change: &Change) -> bool {
    change.place.0.is_shown()
}

fn is_stored(change: &Change) -> bool {
    change.place.0 == Source::Store
}

/// Every order of the requests that has all but those which are `in_doubt`, the likeliest first.
fn allowed(scene: &Scene, in_doubt: &[usize]) -> Vec<Order> {
    let all: &[&[usize]] =
        if scene.requests.len() == 2 { &[&[1, 0], &[0, 1], &[1], &[0], &[]] } else { &[&[0], &[]] };
    let has_the_rest =
        |order: &&&[usize]| (0..scene.requests.len()).all(|it| order.contains(&it) || in_doubt.contains(&it));
    let mut orders = Vec::from_iter(
        all.iter()
            .filter(has_the_rest)
            .map(|order| Vec::from_iter(order.iter().map(|it| scene.requests[*it].clone()))),
    );
    orders.dedup();
    orders
}

impl<'a> Judge<'a> {
    pub(super) fn new(references: References<'a>, depth: Depth) -> Self {
        Judge { references, depth, judged: BTreeSet::new(), is_confirmed: false }
    }

    /// The places of the requests that were not acknowledged. A page may report an error with a 200, or on the page that
    /// it redirects to.
    async fn in_doubt(&mut self, scene: &Scene, sight: &Sight) -> Result<Vec<usize>, Stop> {
        let mut places = Vec::new();
        for (place, (request, answer)) in scene.requests.iter().zip(&sight.answers).enumerate() {
            let usual =
                &self.references.see(&reference(std::slice::from_ref(request), self.depth)).await?.answers[0];

            places.extend(
                (!answer.is_success || answer.is_unconfirmed || !answer.outline.is_subset(&usual.outline))
                    .then_some(place),
            );
        }
        Ok(places)
    }

    pub(super) async fn judge(&mut self, scene: &Scene) -> Result<Option<Alarm>, Stop> {
        let first = Scene { depth: self.depth, ..scene.clone() };
        let sight = self.references.see(&first).await?;
        let in_doubt = self.in_doubt(scene, &sight).await?;
        let orders = allowed(scene, &in_doubt);
        let damage = self.references.damage(&sight.state, (&orders, self.depth), &|_| true).await?;
        if damage.changes.is_empty() && !sight.answers.iter().any(|it| it.has_timed_out) {
            let is_odd = in_doubt.is_empty() && self.is_one_refused(&orders).await?;
            return Ok(is_odd.then_some(Alarm { scene: first, flaw: Flaw::BothAccepted, damage }));
        } else if !self.judged.insert((orders.clone(), damage.changes)) {
            return Ok(None);
        }
        self.ask_the_reads(Scene { depth: Depth::Shown, ..first }, in_doubt, orders).await
    }

    /// Whether each serial order of two requests refuses one. To delete something twice harms nobody.
    async fn is_one_refused(&mut self, orders: &[Order]) -> Result<bool, Stop> {
        let steps = self.references.setting.user.steps();
        for order in orders {
            let is_harmless = order.len() < 2 || order.iter().any(|it| steps[it.step].method == "DELETE");
            if is_harmless
                || self
                    .references
                    .see(&reference(order, self.depth))
                    .await?
                    .answers
                    .iter()
                    .all(|it| it.is_success)
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// What has stopped working, unless it has in a reference run too.
    pub(super) async fn stuck(&mut self, scene: &Scene, sight: &Sight) -> Result<Option<Flaw>, Stop> {
        let hanging =
            sight.unserved.iter().find(|(_, answer)| answer.has_timed_out || answer.status.is_none());
        let user = self.references.setting.user;
        let clause = match (&sight.crash_loop, hanging) {
            (Some(machine), _) if scene.how == Some(TrialKind::EdgeValues) => {
                format!("{machine} ends again and again")
            }
            (_, Some((step, _))) => format!("`{}` is no longer answered", user.name(*step)),
            _ => return Ok(None),
        };
        let usual =
            self.references.see(&reference(&[self.references.setting.step.into()], Depth::Shown)).await?;
        Ok((usual.crash_loop.is_none() && usual.unserved.iter().all(|it| it.1.status.is_some()))
            .then_some(Flaw::Stuck(clause)))
    }

    async fn ask_the_reads(
        &mut self,
        scene: Scene,
        in_doubt: Vec<usize>,
        orders: Vec<Order>,
    ) -> Result<Option<Alarm>, Stop> {
        let sight = self.references.see(&scene).await?;
        let alarm = |flaw, damage| Ok(Some(Alarm { scene: scene.clone(), flaw, damage }));
        if let Some(flaw) = self.stuck(&scene, &sight).await? {
            return alarm(flaw, Damage::default());
        }
        let mut shown = self.references.damage(&sight.state, (&orders, Depth::Shown), &is_shown).await?;
        let idle = self.references.nearest(&sight.state, (&[Vec::new()], Depth::Shown), &is_shown).await?;
        let restart = match scene.how {
            Some(TrialKind::Crash) => Some(Variation::Restart),
            Some(TrialKind::PowerLoss) => Some(Variation::FullRestart),
            _ => None,
        };
        if let Some(restart) = restart.filter(|_| !shown.changes.is_empty()) {
            let done = self.references.see(&reference(&scene.requests, Depth::Shown)).await?;
            let effect =
                self.references.nearest(&done.state, (&[Vec::new()], Depth::Shown), &is_shown).await?;
            self.references.vary(&scene.requests, Depth::Shown, restart).await?;
            shown = self.references.nearest(&sight.state, (&orders, Depth::Shown), &is_shown).await?;
            let left = self.references.nearest(&done.state, (&[Vec::new()], Depth::Shown), &is_shown).await?;
            if shown.changes.is_empty() && left.changes.is_empty() && !effect.changes.is_empty() {
                return alarm(Flaw::Volatile, effect);
            }
        }
        let stored = self.references.damage(&sight.state, (&orders, Depth::Shown), &is_stored).await?;
        let is_unseen = shown.changes.is_empty();
        // What looks undone may still be in the way of a retry.
        let may_block = scene.requests.len() == 1 && shown.order.is_empty();
        if is_unseen && stored.changes.is_empty() {
            return Ok(None);
        } else if is_unseen && !may_block {
            return alarm(Flaw::OnlyStored, stored);
        } else if in_doubt.is_empty() {
            let flaw = if idle.changes.is_empty() { Flaw::Lost } else { Flaw::Lasting };
            return self.unless_time_repairs(Alarm { scene, flaw, damage: shown }, &orders).await.map(Some);
        }
        let retried = Scene { retries: in_doubt, ..scene.clone() };
        let (after, mut orders) = (self.references.see(&retried).await?, allowed(&scene, &[]));
        let again = Vec::from_iter(retried.retries.iter().map(|it| scene.requests[*it].clone()));
        let has_promises = shown.changes.iter().any(|it| it.place.0 == Source::Promise);
        orders.extend(
            orders.clone().into_iter().filter(|_| !has_promises).map(|order| [order, again.clone()].concat()),
        );
        let is_blocked = after.retries.iter().all(|it| matches!(it.status, Some(400 | 409 | 422 | 500..)));
        if is_unseen && !is_blocked {
            return alarm(Flaw::OnlyStored, stored);
        }
        let left = self.references.damage(&after.state, (&orders, Depth::Shown), &is_shown).await?;
        if left.changes.is_empty() || after.retries.iter().any(|it| it.is_logged_out) {
            return if is_unseen {
                alarm(Flaw::OnlyStored, stored)
            } else {
                alarm(Flaw::RepairedByRetry, shown)
            };
        }
        self.unless_time_repairs(Alarm { scene: retried, flaw: Flaw::Lasting, damage: left }, &orders)
            .await
            .map(Some)
    }

    /// Adds the stored rows that differ, too.
    async fn unless_time_repairs(&mut self, mut alarm: Alarm, orders: &[Order]) -> Result<Alarm, Stop> {
        let sight = self.references.see(&alarm.scene).await?;
        let nearest = std::slice::from_ref(&alarm.damage.order);
        let stored = self.references.nearest(&sight.state, (nearest, Depth::Shown), &is_stored).await?;
        alarm.damage.changes.extend(stored.changes);
        let lasts = self.is_confirmed || self.lasts(&alarm, &sight, orders).await?;
        Ok(if lasts { alarm } else { Alarm { flaw: Flaw::RepairedInTime, ..alarm } })
    }

    async fn lasts(
        &mut self,
        Alarm { scene, damage, .. }: &Alarm,
        sight: &Sight,
        orders: &[Order],
    ) -> Result<bool, Stop> {
        let (references, changes) = (&mut self.references, &damage.changes);
        let overlaps = |one: &Change, other: &Change| {
            let [own, others] = [one, other].map(Change::columns);
            one.place == other.place && (own.is_empty() || others.is_empty() || !own.is_disjoint(&others))
        };
        let is_damaged = |it: &Change| changes.iter().any(|own| overlaps(own, it));
        let counts = |it: &Change| is_shown(it) && is_damaged(it);
        let aged = references.see(&Scene { depth: Depth::Aged, ..scene.clone() }).await?;
        let since = references.masks(Depth::Aged).await?.difference(&aged.state, &sight.state);
        if !since.iter().any(counts) {
            return Ok(true);
        }
        let is_still_stored =
            changes.iter().any(is_stored) && !since.iter().any(|it| is_stored(it) && is_damaged(it));
        if aged.is_logged_out && !sight.is_logged_out {
            return Ok(is_still_stored);
        }
        let mut orders = orders.to_vec();
        orders.sort_by_key(|order| *order != damage.order);
        if !references.nearest(&aged.state, (&orders, Depth::Aged), &counts).await?.changes.is_empty() {
            return Ok(true);
        }
        // To forget everything is no repair.
        let has_no_store = references.setting.rehearsal.stores.is_empty() && !damage.order.is_empty();
        Ok(has_no_store
            && references
                .nearest(&aged.state, (&[Vec::new()], Depth::Aged), &is_shown)
                .await?
                .changes
                .is_empty())
    }
}
