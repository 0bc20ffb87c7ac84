//! Whether a scene has done damage. Each question is dearer than the one before, and is asked only if that left a doubt:
//! do the stores differ, do the reads, does a retry repair it, and do a restart and a day?

use super::references::{Damage, Order, References, Stop, reference};
use super::rehearsal::SESSIONS;
use super::scene::{Depth, Scene, Sight, Variation};
use super::staging::Setting;
use crate::simulation::wiretap::{Heard, Peer};
use crate::states::{Change, Place, Source, has_date, is_serial};
use seedstorm::plan::TrialKind;
use std::collections::BTreeSet;
use std::path::Path;

/// What is wrong with a scene.
pub(super) struct Alarm {
    pub(super) scene: Scene,
    pub(super) flaw: Flaw,
    pub(super) damage: Damage,
}

impl Alarm {
    /// A session is saved beside the data, whenever a request ends. Its messages and counters are not worth a warning.
    pub(super) fn is_only_in_sessions(&self) -> bool {
        let is_of_sessions = |it: &Change| {
            let table = it.place.1.split_once(": ").and_then(|(_, rest)| rest.split(' ').next());
            table.is_some_and(|it| SESSIONS.contains(&it))
        };
        self.flaw == Flaw::OnlyStored && self.damage.changes.iter().all(is_of_sessions)
    }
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
    /// The name of a read that lacks rows while a replica lags.
    Stale(String),
    /// A request that has failed has used up a number or a code.
    Gap,
    RepairedInTime,
    /// A call that the file does not call a promise has failed, and the application shows that.
    BestEffort,
    /// A power loss has undone the last commit, as SQLite allows by default.
    UnsyncedCommit,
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
    /// Differences that no read has shown: from which order, where, in which columns, and whether the row is there.
    hidden: BTreeSet<(Order, Place, Vec<String>, bool)>,
    /// An earlier run has seen that the damage of the next scene lasts.
    pub(super) is_confirmed: bool,
    /// What a case calls the aim of that scene.
    pub(super) at: Option<String>,
}

fn is_shown(change: &Change) -> bool {
    change.place.0.is_shown()
}

fn is_stored(change: &Change) -> bool {
    change.place.0 == Source::Store
}

fn overlaps(one: &Change, other: &Change) -> bool {
    let [own, others] = [one, other].map(Change::columns);
    one.place == other.place && (own.is_empty() || others.is_empty() || !own.is_disjoint(&others))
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
        Judge {
            references,
            depth,
            judged: BTreeSet::new(),
            hidden: BTreeSet::new(),
            is_confirmed: false,
            at: None,
        }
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
        }
        if scene.how == Some(TrialKind::PowerLoss)
            && self.rests_on_an_unlink(&sight)
            && !damage.changes.is_empty()
        {
            return Ok(Some(Alarm { scene: first, flaw: Flaw::UnsyncedCommit, damage }));
        }
        let marks = |it: &Change| {
            (
                damage.order.clone(),
                it.place.clone(),
                it.columns().into_iter().cloned().collect(),
                it.got.is_some(),
            )
        };
        let marks = BTreeSet::from_iter(damage.changes.iter().map(marks));
        let is_hidden = !marks.is_empty() && marks.is_subset(&self.hidden) && !damage.order.is_empty();
        if is_hidden || !self.judged.insert((orders.clone(), damage.changes.clone())) {
            return Ok(None);
        }
        let alarm =
            self.ask_the_reads(Scene { depth: Depth::Shown, ..first }, in_doubt, orders, &damage).await?;
        if alarm.as_ref().is_some_and(|it| it.flaw == Flaw::OnlyStored) {
            self.hidden.extend(marks);
        }
        Ok(alarm)
    }

    /// Whether all that a step has left unsynced is the removal of SQLite's journal. That is how SQLite commits unless it
    /// is told otherwise, so it says nothing about the application.
    fn rests_on_an_unlink(&self, sight: &Sight) -> bool {
        let Setting { rehearsal, step, .. } = self.references.setting;
        let is_own = |it: &&Heard| !rehearsal.background.contains(&it.shape) || it.sqlite_file().is_some();
        let changes = Vec::from_iter(
            sight.log.iter().filter(is_own).filter(|it| it.is_on_disk() || !it.writes.is_empty()),
        );
        let last =
            changes.last().filter(|it| it.shape.starts_with("change ") && it.shape.ends_with("-journal"));
        let Some(database) = last.and_then(|it| it.sqlite_file()).map(Path::new) else { return false };
        let is_of_it = |it: &&Heard| {
            it.sqlite_file().is_some() || matches!(&it.to, Peer::File(path) if database.starts_with(path))
        };
        let last_of_it = changes.iter().rfind(|it| it.to == Peer::File(database.to_owned()));
        last_of_it.is_some_and(|it| it.shape.starts_with("sync "))
            && changes.iter().all(is_of_it)
            && !rehearsal.has_loose_ends(*step)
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
        first: &Damage,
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
                if sight.is_logged_out {
                    return Err(Stop::Unchecked(
                        "after a restart its reads are logged out, and no step logs in".into(),
                    ));
                }
                return alarm(Flaw::Volatile, effect);
            }
        }
        // A state between two orders differs from each in another table.
        let differences = Vec::from_iter(first.from_each.iter().flat_map(|(_, changes)| changes));
        let was_stored = |it: &Change| is_stored(it) && differences.iter().any(|own| overlaps(own, it));
        let stored = self.references.nearest(&sight.state, (&orders, Depth::Shown), &was_stored).await?;
        let is_unseen = shown.changes.is_empty();
        let is_best_effort = self.has_lost_only_a_call(&scene, &sight);
        // What looks undone may still be in the way of a retry.
        let may_block = scene.requests.len() == 1 && shown.order.is_empty();
        if is_unseen && stored.changes.is_empty() {
            return Ok(None);
        } else if is_unseen && !may_block {
            return alarm(Flaw::OnlyStored, stored);
        } else if in_doubt.is_empty()
            && is_best_effort
            && shown.changes.iter().all(|it| it.is_only_in(|_, _| true))
        {
            return alarm(Flaw::BestEffort, shown);
        } else if in_doubt.is_empty() {
            let flaw = if idle.changes.is_empty() { Flaw::Lost } else { Flaw::Lasting };
            return self.unless_time_repairs(Alarm { scene, flaw, damage: shown }, &orders).await;
        }
        self.try_a_retry(scene.clone(), in_doubt, [shown, stored], is_best_effort).await
    }

    /// `shown` and `stored` are the damage before it.
    async fn try_a_retry(
        &mut self,
        scene: Scene,
        in_doubt: Vec<usize>,
        [shown, stored]: [Damage; 2],
        is_best_effort: bool,
    ) -> Result<Option<Alarm>, Stop> {
        let alarm = |flaw, damage| Ok(Some(Alarm { scene: scene.clone(), flaw, damage }));
        let (retried, is_unseen) = (Scene { retries: in_doubt, ..scene.clone() }, shown.changes.is_empty());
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
        if left.changes.is_empty()
            || after.retries.iter().any(|it| it.is_logged_out && it.status != Some(403))
        {
            return if is_unseen {
                alarm(Flaw::OnlyStored, stored)
            } else {
                alarm(Flaw::RepairedByRetry, shown)
            };
        }
        if left.changes.iter().all(is_another_number) {
            return alarm(Flaw::Gap, left);
        }
        // The list has the attempt that has failed, too.
        if is_best_effort
            && after.retries.iter().all(|it| it.is_success)
            && left.changes.iter().all(|it| it.wanted.is_none() && it.place.0 != Source::Promise)
        {
            return alarm(Flaw::BestEffort, left);
        }
        self.unless_time_repairs(Alarm { scene: retried, flaw: Flaw::Lasting, damage: left }, &orders).await
    }

    /// Whether the fault has hit nothing but a call to an external machine that is no promise.
    fn has_lost_only_a_call(&self, scene: &Scene, sight: &Sight) -> bool {
        let user = self.references.setting.user;
        let call = sight.caught.map(|place| Heard { is_lost: false, ..sight.log[place].clone() });
        matches!(scene.how, Some(TrialKind::Outage | TrialKind::LostReply))
            && call.is_some_and(|call| user.is_external(&call) && !user.is_promised(&call))
    }

    /// Adds the stored rows that differ, too.
    async fn unless_time_repairs(
        &mut self,
        mut alarm: Alarm,
        orders: &[Order],
    ) -> Result<Option<Alarm>, Stop> {
        let sight = self.references.see(&alarm.scene).await?;
        self.references.rule_out_chance(&alarm.scene, &alarm.damage).await?;
        alarm.damage = self.references.nearest(&sight.state, (orders, Depth::Shown), &is_shown).await?;
        if alarm.damage.changes.is_empty() {
            return Ok(None);
        }
        let nearest = std::slice::from_ref(&alarm.damage.order);
        let stored = self.references.nearest(&sight.state, (nearest, Depth::Shown), &is_stored).await?;
        alarm.damage.changes.extend(stored.changes);
        let usual = self.references.see(&reference(&alarm.damage.order, Depth::Shown)).await?;
        let broken = sight
            .unserved
            .iter()
            .find(|(step, it)| it.status != Some(429) && usual.unserved.iter().all(|it| it.0 != *step));
        if self.is_confirmed && broken.is_none() || self.lasts(&alarm, &sight, orders).await? {
            return Ok(Some(alarm));
        }
        // It has had its time to recover from the fault.
        let stuck = broken.filter(|_| alarm.scene.how != Some(TrialKind::Race)).map(|(step, answer)| {
            Flaw::Stuck(format!(
                "`{}` was not served until a restart: {}",
                self.references.setting.user.name(*step),
                answer.words
            ))
        });
        Ok(Some(Alarm { flaw: stuck.unwrap_or(Flaw::RepairedInTime), ..alarm }))
    }

    async fn lasts(
        &mut self,
        Alarm { scene, damage, .. }: &Alarm,
        sight: &Sight,
        orders: &[Order],
    ) -> Result<bool, Stop> {
        let (references, changes) = (&mut self.references, &damage.changes);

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
        // What was repaired on the next day has that date.
        let is_left = |it: &Change| counts(it) && !it.is_only_in(|_, value| has_date(value));
        if !references.nearest(&aged.state, (&orders, Depth::Aged), &is_left).await?.changes.is_empty() {
            return Ok(true);
        }
        // To forget the whole step is no repair, and neither is to show it no more.
        let is_unrepaired = is_still_stored || references.setting.rehearsal.stores.is_empty();
        let is_there = |it: &Change| is_shown(it) && changes.iter().any(|own| own.place == it.place);
        let (nothing, done) = ([Vec::new()], references.see(&reference(&damage.order, Depth::Shown)).await?);
        Ok(is_unrepaired
            && !references
                .nearest(&done.state, (&nothing, Depth::Shown), &is_there)
                .await?
                .changes
                .is_empty()
            && references.nearest(&aged.state, (&nothing, Depth::Aged), &is_there).await?.changes.is_empty())
    }
}

fn is_another_number(change: &Change) -> bool {
    change.is_only_in(|column, value| {
        is_serial(column, value) && value.contains(|it| ('1'..='9').contains(&it)) && !value.contains(' ')
    })
}
