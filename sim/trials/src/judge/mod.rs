//! Whether a scene has done damage. The judge is a pure function of observations: it gives a verdict, or names the scene
//! that it has to see first.
//!
//! Each question is dearer than the one before, and is asked only if that left a doubt: do the stores differ, do the
//! reads, does a retry repair it, does it repeat with other randomness, and does it outlast a restart and a day?
//!
//! | module | what it holds |
//! |---|---|
//! | `alarm`, `leniency` | what may be wrong, and the rules by which some of that only warns |
//! | `references` | observations, and how a state differs from those of reference runs |
//! | `ids` | the columns that count rows, the ids that are used again, and the values that point to them |
//! | `lookalikes` | the values that look like times or tokens, and are data |
//! | `divergence` | the sweep's one question: whether the stores differ |
//! | `focus` | the few reads that show a damage, so that its experiments need not send the others |
//! | `hidden` | other ways to read, for damage that the usual one does not show |
//! | `replies`, `listings` | whether a request was acknowledged, and the ids that reads take from lists |
//! | `cookies` | reads that differ only because they have the cookies of the other racing request |
//! | `acceptances` | two racing requests that both succeed, where only one should |
//! | `fresh`, `batches` | a second request with values of its own, and a request that is several |
//! | `retry`, `repair`, `chance` | whether a retry or time repairs the damage, and whether it is only noise |
//! | `process` | whether a value that rests on the application's memory is data or noise |
//! | `workers` | whether the worker processes that have served a race do the same without one |
//! | `jobs` | whether an acknowledged step is done once, whatever has happened to its jobs |
//! | `start` | whether replicas that start at once leave what they do in turn |
//! | `leftovers` | what is a cache, and which stored differences are worth no warning |
//! | `service` | whether the application has stopped serving |
//! | `grounds` | the stored rows behind the damage, which spare `repair` and `chance` their restarts |

mod acceptances;
mod alarm;
mod batches;
mod chance;
mod cookies;
mod course;
mod divergence;
mod draws;
mod focus;
mod fresh;
mod grounds;
mod hidden;
mod ids;
mod jobs;
mod leftovers;
mod leniency;
mod listings;
mod lookalikes;
mod process;
mod references;
mod repair;
mod replies;
mod retry;
mod service;
mod start;
mod workers;

pub(crate) use alarm::{Alarm, Flaw};
pub use divergence::Divergence;
pub(crate) use jobs::NEVER_FINISHED;
pub use leniency::{LENIENCIES, Leniency};
pub(crate) use references::{Damage, Observations, Seen};
pub(crate) use service::{MANY_COPIES, seconds};

use crate::observation::Observation;
use crate::rehearsal::Rehearsal;
use crate::scene::{Depth, Fault, Order, Request, Scene, SceneKind, Variation};
use crate::setting::Setting;
use crate::spec::Role;
use crate::state::{Change, Location, Source};
use references::MaskSource;
use std::collections::BTreeSet;

/// Why there is no verdict yet.
pub(crate) enum Stop {
    Needs(Box<Scene>),
    /// A clause that says why the step cannot be checked.
    Unchecked(String),
}

pub(crate) type Asked<T> = Result<T, Stop>;

/// In which scenes the schedulers run that a trial of the sweep pauses. Each tick may start a large program.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Schedulers {
    #[default]
    Paused,
    /// They change nothing that a reference run shows.
    AfterFaults,
    Everywhere,
}

/// What the judge carries from one scene of a trial to the next.
#[derive(Clone, Default)]
pub(crate) struct Memory {
    /// Where it begins to look.
    pub(crate) depth: Depth,
    /// What the trial's requests have in them.
    pub(crate) sent: String,
    /// A second request that is known to work, as in a race. It has fresh values if it needs those to take effect.
    pub(crate) rival: Option<Request>,
    /// For scenes without reads, and with.
    mask_sources: [Vec<MaskSource>; 2],
    /// The requests of the last race.
    racers: BTreeSet<Request>,
    /// Many injection points end in the same way.
    judged: BTreeSet<(Vec<Order>, Vec<Change>)>,
    /// Differences that no read has shown.
    hidden: BTreeSet<Mark>,
    /// How sure it has to be of the next scene.
    pub(crate) role: Role,
    /// What the last scene has left in the stores, if it was judged at [`Depth::Bare`].
    pub(crate) divergence: Option<Divergence>,
    /// The trial belongs to the sweep, and the stores tell all that its steps do.
    pub(crate) goes_by_the_stores: bool,
    /// See [`Scene::only_reads`].
    only_reads: Vec<usize>,
    /// See [`crate::state::Masks::are_replies_ordered`].
    are_replies_ordered: bool,
    /// See [`Scene::reads_late`].
    reads_late: bool,
    schedulers: Schedulers,
    /// How many the trial has.
    pub(crate) points: usize,
    /// Clauses about what was not checked.
    pub(crate) omissions: BTreeSet<String>,
}

pub(crate) struct Judge<'a> {
    pub(crate) setting: &'a Setting,
    observations: &'a Observations,
    pub(crate) memory: Memory,
}

fn is_shown(change: &Change) -> bool {
    change.source().is_shown()
}

fn is_stored(change: &Change) -> bool {
    change.source() == Source::Store
}

fn overlaps(one: &Change, other: &Change) -> bool {
    let [own, others] = [one, other].map(Change::columns);
    one.location == other.location && (own.is_empty() || others.is_empty() || !own.is_disjoint(&others))
}

/// Whether the `others` have every column of the `change`.
fn is_within(change: &Change, others: &[Change]) -> bool {
    let beside = others.iter().filter(|it| it.location == change.location);
    change.columns().is_subset(&beside.flat_map(Change::columns).collect())
}

/// The orderly restart that takes from memory what the fault of a scene does.
fn restart_in(scene: &Scene) -> Option<Variation> {
    match scene.kind {
        SceneKind::Interruption(Fault::Kill) | SceneKind::Deploy(_) => Some(Variation::Restart),
        SceneKind::PowerLoss(_) => Some(Variation::FullRestart),
        _ => None,
    }
}

/// Every order of the requests that has all but those which are `in_doubt`, the likeliest first.
pub(crate) fn allowed(scene: &Scene, in_doubt: &[usize]) -> Vec<Order> {
    let all: &[&[usize]] =
        if scene.requests.len() == 2 { &[&[1, 0], &[0, 1], &[1], &[0], &[]] } else { &[&[0], &[]] };
    let has_the_rest =
        |order: &&&[usize]| (0..scene.requests.len()).all(|it| order.contains(&it) || in_doubt.contains(&it));
    let orders = all.iter().filter(has_the_rest);
    let mut orders = Vec::from_iter(
        orders.map(|order| Vec::from_iter(order.iter().map(|it| scene.requests[*it].clone()))),
    );
    orders.dedup();
    orders
}

/// A difference without its values: from which order, where, in which columns, and whether the row is there.
type Mark = (Order, Location, Vec<String>, bool);

impl Damage {
    fn marks(&self) -> BTreeSet<Mark> {
        let mark = |change: &Change| {
            let columns = change.columns().into_iter().cloned().collect();
            (self.order.clone(), change.location.clone(), columns, change.got.is_some())
        };
        self.changes.iter().map(mark).collect()
    }
}

impl<'a> Judge<'a> {
    pub(crate) fn new(setting: &'a Setting, observations: &'a Observations, memory: Memory) -> Self {
        Judge { setting, observations, memory }
    }

    /// One who knows the same, and may then look in another way.
    fn colleague(&self) -> Self {
        Judge::new(self.setting, self.observations, self.memory.clone())
    }

    pub(crate) fn rehearsal(&self) -> &'a Rehearsal {
        &self.setting.rehearsal
    }

    /// Whether the stores show all that the step leaves behind.
    fn is_all_stored(&self) -> bool {
        self.setting.are_stores_readable && self.rehearsal().is_all_stored(self.setting.step)
    }

    /// The state must be that of a serial order of the requests, with or without those that were not acknowledged.
    pub(crate) fn judge(&mut self, scene: &Scene) -> Asked<Option<Alarm>> {
        if scene.requests == [self.setting.own()] {
            self.find_a_rival_that_extends()?;
        }
        if scene.is_a_race() {
            self.forget_the_draws_of_other_races(scene);
        }
        if self.memory.depth == Depth::Bare {
            return self.compare_the_stores(scene).map(|()| None);
        }
        if scene.is_a_power_loss() {
            self.forget_the_lost_sessions();
        }
        let (depth, first) = (self.memory.depth, scene.at(self.memory.depth));
        let (first, seen) = self.with_listed_ids(&first)?;
        let has_timed_out = seen.answers.iter().any(|it| it.has_timed_out);
        let failed = Vec::from_iter((0..seen.answers.len()).filter(|it| !seen.answers[*it].is_success));
        if !has_timed_out {
            let nearest = self.nearest(seen, (&allowed(scene, &failed), depth), &|_| true)?;
            if nearest.changes.is_empty() {
                return self.retry_what_looks_undone(&first, &nearest);
            }
        }
        let in_doubt = self.in_doubt(scene, &seen)?;
        let mut orders = allowed(scene, &in_doubt);
        let damage = self.damage(seen, (&orders, depth), &|_| true)?;
        if damage.changes.is_empty() && !has_timed_out {
            return self.retry_what_looks_undone(&first, &damage);
        } else if self.rests_on_an_unlink(&seen)
            && damage.changes.iter().all(|it| it.source() != Source::Files)
        {
            return Ok(Some(Alarm { scene: first, flaw: Flaw::UnsyncedCommit, damage }));
        }
        let marks = damage.marks();
        let is_hidden = !marks.is_empty() && marks.is_subset(&self.memory.hidden) && !damage.order.is_empty();
        let ending = (orders.clone(), damage.changes.clone());
        if is_hidden || !self.memory.judged.insert(ending.clone()) {
            // Masks make all new contents of an unreadable file look the same, and only some are in the way of a retry.
            let shown = self.nearest(seen, (&orders, depth), &is_shown)?;
            return if shown.changes.is_empty() {
                self.retry_what_looks_undone(&first, &shown)
            } else {
                Ok(None)
            };
        } else if self.memory.role == Role::Scout
            && scene.is_a_race()
            && self.is_in_a_log_that_is_read(&damage)
        {
            // Most races of such an application end so. They are one cause, and its confirmation sends the reads.
            return Ok(Some(Alarm { scene: first, flaw: Flaw::Lasting, damage }));
        }
        // Each order that the reads are compared with costs a run, and most damage is hidden from them.
        orders.sort_by_key(|order| *order != damage.order);
        let alarm = self.ask_the_reads(&scene.at(Depth::Shown), &in_doubt, &orders, &damage)?;
        if alarm.as_ref().is_none_or(|alarm| !alarm.flaw.fails()) {
            self.note_if_it_has_healed(&first, &damage)?;
        }
        let Some(alarm) = alarm else { return Ok(None) };
        if alarm.flaw == Flaw::OnlyStored {
            // Damage that did not repeat is no longer among the judged. The reads have shown it, so it is not hidden.
            self.memory.hidden.extend(marks.into_iter().filter(|_| self.memory.judged.contains(&ending)));
            return self.unless_it_is_harmless(alarm, &orders);
        }
        Ok(Some(alarm))
    }

    /// For damage that is only stored: leftovers, late work and drawn values are worth no warning.
    fn unless_it_is_harmless(&mut self, mut alarm: Alarm, orders: &[Order]) -> Asked<Option<Alarm>> {
        alarm.damage.changes = self.without_leftovers(&alarm)?;
        if self.is_only_late(&alarm, orders, &is_stored)? {
            return Ok(None);
        } else if alarm.scene.is_a_race() && !alarm.damage.changes.is_empty() {
            alarm.damage.changes = self.without_drawn_values(&alarm.damage)?;
        }
        Ok(Some(alarm).filter(|it| !it.damage.changes.is_empty()))
    }

    /// Whether the reads after a scene are those of its requests without any fault.
    pub(crate) fn has_the_usual_state(&mut self, scene: &Scene) -> Asked<bool> {
        let (seen, orders) = (self.see(&scene.at(Depth::Shown))?, [scene.requests.clone()]);
        Ok(self.damage(seen, (&orders, Depth::Shown), &is_shown)?.changes.is_empty())
    }

    /// For a scene without a fault, whose reads must be those of one of the `orders`.
    pub(crate) fn judge_against(&mut self, scene: &Scene, orders: &[Order]) -> Asked<Option<Alarm>> {
        let scene = scene.at(Depth::Shown);
        let damage = self.damage(self.see(&scene)?, (orders, Depth::Shown), &is_shown)?;
        if damage.changes.is_empty() {
            return Ok(None);
        }
        self.confirm(Alarm { scene, flaw: Flaw::PastTheCheck, damage }, orders)
    }

    /// Whether a power loss has undone the removal of SQLite's journal. That is how SQLite commits unless it is told
    /// otherwise, so it says nothing about the application.
    fn rests_on_an_unlink(&self, seen: &Observation) -> bool {
        use seedstorm_protocols::trace::Act;
        seen.hot_journals.iter().any(|database| {
            let mut own = seen
                .events
                .iter()
                .rev()
                .filter(|it| it.act != Act::Lock && self.rehearsal().sqlite_of(it) == Some(database));
            own.next().is_some_and(|it| it.act == Act::Change && self.rehearsal().is_in_a_journal(it))
                && own.find(|it| it.file() == Some(database)).is_some_and(|it| it.act == Act::Sync)
        })
    }

    /// What has stopped working, unless it has in a reference run too.
    pub(crate) fn stuck(&self, scene: &Scene, seen: &Observation) -> Asked<Option<Flaw>> {
        let hanging =
            seen.unserved.iter().find(|(_, answer)| answer.has_timed_out || answer.status.is_none());
        let clause = match (&seen.crash_loop, hanging) {
            (Some(machine), _) if scene.is_a_reference() => format!("{machine} ends again and again"),
            (_, Some((step, _))) => format!("`{}` is no longer answered", self.rehearsal().name(*step)),
            _ => return Ok(None),
        };
        let usual = self.reference(&[self.setting.own()], Depth::Shown)?;
        Ok((usual.crash_loop.is_none() && usual.unserved.iter().all(|it| it.1.status.is_some()))
            .then_some(Flaw::Stuck(clause)))
    }

    fn ask_the_reads(
        &mut self,
        scene: &Scene,
        in_doubt: &[usize],
        orders: &[Order],
        first: &Damage,
    ) -> Asked<Option<Alarm>> {
        let (scene, seen) = self.with_listed_ids(scene)?;
        if let Some(flaw) = self.stuck(&scene, &seen)? {
            return Ok(Some(Alarm::new(&scene, flaw)));
        }
        let question = |judge: &mut Self| {
            judge.allow_for_lost_sessions(&scene, first)?;
            judge.weigh_the_reads(&scene, in_doubt, orders, first)
        };
        self.allow_for_lost_sessions(&scene, first)?;
        if let Some(failure) = self.failure_in_few_reads(seen, orders, question)? {
            return Ok(Some(failure));
        }
        let alarm = question(self)?;
        if alarm.as_ref().is_some_and(|alarm| alarm.flaw == Flaw::OnlyStored) {
            for mut judge in self.second_opinions(&scene, first)? {
                if let Some(shown) = question(&mut judge)?.filter(|alarm| alarm.flaw != Flaw::OnlyStored) {
                    return Ok(Some(Alarm { scene: judge.in_focus(&shown.scene), ..shown }));
                }
            }
        }
        Ok(alarm)
    }

    fn weigh_the_reads(
        &mut self,
        scene: &Scene,
        in_doubt: &[usize],
        orders: &[Order],
        first: &Damage,
    ) -> Asked<Option<Alarm>> {
        let (scene, seen) = self.with_listed_ids(scene)?;
        let alarm = |flaw, damage| Ok(Some(Alarm { scene: scene.clone(), flaw, damage }));
        let mut shown = self.damage(seen, (orders, Depth::Shown), &is_shown)?;
        if let Some(restart) = restart_in(&scene).filter(|_| !shown.changes.is_empty()) {
            let lost = self.lost_in_any_restart(&scene, restart)?;
            shown = self.nearest(seen, (orders, Depth::Shown), &is_shown)?;
            if let Some(effect) = lost.filter(|_| shown.changes.is_empty()) {
                if seen.is_logged_out_unlike(&*self.reference(&scene.requests, Depth::Shown)?) {
                    let why = "after a restart its reads are logged out, and no step logs in again";
                    return Err(Stop::Unchecked(why.into()));
                }
                return alarm(Flaw::Volatile, effect);
            }
        }
        let mut orders = orders.to_vec();
        if !shown.changes.is_empty() {
            let (more, has_all) = self.orders_of_calls(&scene, in_doubt)?;
            orders.extend(more);
            shown = self.damage(seen, (&orders, Depth::Shown), &is_shown)?;
            if !has_all && !shown.changes.is_empty() {
                return Err(Stop::Unchecked("its batch has too many calls to try all their orders".into()));
            }
        }
        if scene.is_a_race() && self.has_only_other_ids(seen, first, &shown)? {
            return Ok(None);
        }
        // Only now are the masks complete.
        let is_undone = self.nearest(seen, (&[Vec::new()], Depth::Shown), &is_shown)?.changes.is_empty();
        // A state between two orders differs from each in another table. The reads say which order is nearest.
        let differences = Vec::from_iter(first.from_each.iter().flat_map(|(_, changes)| changes));
        let was_stored = |it: &Change| is_stored(it) && differences.iter().any(|own| overlaps(own, it));
        let is_unseen = shown.changes.is_empty();
        let nearest = std::slice::from_ref(&shown.order);
        // Only work that goes on after a reply can have brought the stores into line with another order since then.
        let candidates = if is_unseen && !self.works_late(&scene) { nearest } else { &orders };
        let mut stored = self.nearest(seen, (candidates, Depth::Shown), &was_stored)?;
        if is_unseen && !stored.changes.is_empty() {
            stored = self.nearest(seen, (nearest, Depth::Shown), &was_stored)?;
        }
        // What looks undone may still be in the way of a retry.
        let may_block = scene.requests.len() == 1 && !in_doubt.is_empty() && is_undone;
        if is_unseen && !may_block {
            return alarm(Flaw::OnlyStored, stored);
        }
        let confirmed = if !in_doubt.is_empty() {
            self.try_a_retry(&scene, in_doubt, &orders, [shown, stored])?
        } else if self.has_lost_only_a_call(&scene, &seen) && shown.changes.iter().all(Change::is_in_values) {
            return alarm(Flaw::BestEffort, shown);
        } else {
            let flaw = if is_undone { Flaw::Lost } else { Flaw::Lasting };
            self.confirm(Alarm { scene: scene.clone(), flaw, damage: shown }, &orders)?
        };
        if confirmed.is_some() || !scene.is_a_race() {
            return Ok(confirmed);
        }
        // What the reads show has turned out to be noise, as that of a cache may. The stored rows are still wrong.
        let stored = self.nearest(seen, (&orders, Depth::Shown), &was_stored)?;
        if stored.changes.is_empty() { Ok(None) } else { alarm(Flaw::OnlyStored, stored) }
    }

    fn works_late(&self, scene: &Scene) -> bool {
        let rehearsal = self.rehearsal();
        scene
            .requests
            .iter()
            .any(|request| rehearsal.works_late(request.step) || rehearsal.has_jobs(request.step))
    }

    /// Masks what an orderly restart changes. If that is all that the step shows, it gives that.
    fn lost_in_any_restart(&mut self, scene: &Scene, restart: Variation) -> Asked<Option<Damage>> {
        let (done, nothing) =
            (self.reference(&scene.requests, Depth::Shown)?, (&[Vec::new()][..], Depth::Shown));
        if done.is_logged_out_unlike(&*self.reference(&[], Depth::Shown)?) {
            return Err(Stop::Unchecked("it logs the user out, and no step logs in again".into()));
        }
        let mut effect = self.nearest(done, nothing, &is_shown)?;
        if !self.rehearsal().writes(self.setting.step) {
            effect = self.without_noise_of_reads(done, nothing.0, &effect)?;
        }
        self.vary(&scene.requests, Depth::Shown, restart)?;
        let is_masked = self.nearest(done, nothing, &is_shown)?.changes.is_empty();
        Ok(Some(effect).filter(|it| is_masked && !it.changes.is_empty()))
    }
}
