//! What the trials of service share: which requests they try, and whether a breakdown is one.
//!
//! Only steps that write are on trial, but a read takes connections and threads too. So the reads that follow a step are
//! tried with it.

use super::{Alarm, Asked, Flaw, Judge};
use crate::kinds::PlannedScene;
use crate::lab::Asset;
use crate::observation::Answer;
use crate::player::RECOVERY;
use crate::rehearsal::{Touch, bare};
use crate::scene::{Depth, Request, Scene, SceneKind, Strain, Variation};
use crate::spec::TrialSpec;

/// More than the usual pools hold: ten connections in HikariCP and node-postgres, and fifteen in SQLAlchemy.
const COPIES: usize = 24;
/// More than PostgreSQL accepts.
pub(crate) const MANY_COPIES: usize = 120;

/// A request that is answered within this time has waited for nothing.
const AT_ONCE_NS: u64 = 200_000_000;

fn answer_to(all: &[(usize, Answer)], step: usize) -> Option<&Answer> {
    all.iter().find(|it| it.0 == step).map(|it| &it.1)
}

pub(crate) fn seconds(ns: u64) -> String {
    format!("{} s", (ns + 500_000_000) / 1_000_000_000)
}

impl TrialSpec {
    /// How often a scene of service sends its request.
    pub(crate) fn copies(&self) -> usize {
        if self.is_thorough() { MANY_COPIES } else { COPIES }
    }
}

impl Answer {
    /// Whether the application has had its say.
    pub(crate) fn is_served(&self) -> bool {
        self.is_success || self.status.is_some_and(|it| it < 500)
    }

    /// The same, unless it sheds the request. A pool that has leaked may do that for ever.
    pub(crate) fn is_taken_on(&self) -> bool {
        self.is_served() && self.status != Some(429)
    }

    pub(crate) fn took_ns(&self) -> u64 {
        self.at_ns - self.sent_ns
    }

    /// `502`, or `no answer`.
    pub(crate) fn gist(&self) -> String {
        self.status.map_or("no answer".to_owned(), |it| it.to_string())
    }
}

impl Alarm {
    pub(crate) fn degraded(scene: &Scene, checker: &'static str, subject: &str, sentence: String) -> Self {
        Alarm::new(scene, Flaw::Degraded { checker, subject: subject.to_owned(), sentence })
    }
}

impl<'a> Judge<'a> {
    pub(crate) fn name_of(&self, scene: &Scene) -> &'a str {
        self.rehearsal().name(scene.requests[0].step)
    }

    /// The step, with what it takes to send it many times: values of its own, or else a new form.
    pub(crate) fn repeatable(&self) -> Asked<Request> {
        let own = self.setting.own();
        let fresh = self.fresh(&own)?.unwrap_or(own.clone());
        // A repetition may be refused, or get the first answer without any work.
        let works_again = || {
            Ok(self.locations_changed(Some(&own), &fresh)?.is_superset(&self.locations_changed(None, &own)?))
        };
        let reloads = !self.rehearsal().forms_of(own.step).is_empty()
            && !works_again()?
            && !self.saves_again(&own, &fresh)?;
        Ok(Request { reloads: reloads || fresh.reloads, ..fresh })
    }

    /// An edit that is sent again changes nothing, but it has done its work if it updates the same table once more.
    fn saves_again(&self, first: &Request, second: &Request) -> Asked<bool> {
        let (rehearsal, seen) =
            (self.rehearsal(), self.reference(&[first.clone(), second.clone()], self.memory.depth)?);
        let updates = rehearsal.data_changes(&rehearsal.profiles[first.step]);
        let updated = Vec::from_iter(updates.filter_map(|change| match change {
            (Asset::Table(_, name), Touch::Updated(_)) => Some(bare(name)),
            _ => None,
        }));
        let [usual, again] = [0, 1].map(|index| &seen.answers[index]);
        let events = seen.events.iter().filter(|event| (again.sent_ns..again.at_ns).contains(&event.at_ns));
        let mut written = events.flat_map(|event| rehearsal.tables_written(event));
        Ok(again.is_like(usual) && written.any(|table| updated.contains(&bare(table))))
    }

    /// One scene without an injection point for the step, and one for each read that is tried with it.
    pub(crate) fn strains(&self, strain: &Strain) -> Asked<Vec<PlannedScene>> {
        let (rehearsal, own) = (self.rehearsal(), self.setting.own());
        let fresh = self.repeatable()?;
        let aimed = |(step, is_novel): (usize, bool)| {
            let request = if step == own.step { fresh.clone() } else { Request::from(step) };
            let scene = Scene::new(vec![request], SceneKind::Strain(strain.clone()), None);
            PlannedScene {
                at: rehearsal.name(step).to_owned(),
                scene,
                is_likely: is_novel || step == own.step,
            }
        };
        Ok(rehearsal.tried_with(own.step).into_iter().map(aimed).collect())
    }

    /// The name of the read that fares worst during the fault of a scene and well without it, and how it fares.
    pub(crate) fn stalled_bystander(&self, scene: &Scene, least_ns: u64) -> Asked<Option<(&'a str, String)>> {
        let is_stalled = |it: &Answer, least_ns| !it.is_served() || it.took_ns() >= least_ns;
        let mut all = Vec::from_iter(
            self.see(scene)?.get().service.bystanders.iter().filter(|it| is_stalled(&it.1, least_ns)),
        );
        if !all.is_empty() {
            let calm = &self.see(&scene.control())?.get().service.bystanders;
            all.retain(|(step, own)| {
                !calm.iter().any(|it| it.0 == *step && is_stalled(&it.1, own.took_ns().max(least_ns) / 2))
            });
        }
        Ok(all.into_iter().max_by_key(|it| it.1.took_ns()).map(|(step, answer)| {
            let effect = if answer.is_served() {
                format!("takes {}", seconds(answer.took_ns()))
            } else {
                format!("gets {}", answer.gist())
            };
            (self.rehearsal().name(*step), effect)
        }))
    }

    /// Requests that are not served after a scene, although they are without its fault or after a restart. What a restart
    /// does not repair is in the data, and other trials find that. `occasion` is what has happened.
    pub(crate) fn breakdown(
        &self,
        scene: &Scene,
        occasion: String,
        fix: &'static str,
    ) -> Asked<Option<Alarm>> {
        let afterwards = |scene: &Scene| Ok(&self.see(scene)?.get().service.afterwards[..]);
        let failed = Vec::from_iter(afterwards(scene)?.iter().filter(|it| !it.1.is_taken_on()));
        if failed.is_empty() {
            return Ok(None);
        }
        let (rehearsal, name) = (self.rehearsal(), self.name_of(scene));
        let (usual, restarted) =
            (afterwards(&scene.control())?, afterwards(&scene.varied(Variation::Restart))?);
        // A refusal after a restart may only mean that a session or a form is gone.
        let is_repaired = |step: usize| {
            let is_usual = |it: &Answer| {
                it.is_taken_on() && answer_to(usual, step).is_some_and(|usual| usual.status == it.status)
            };
            answer_to(restarted, step).is_some_and(|it| it.is_success || is_usual(it))
        };
        let Some((step, answer)) = failed.iter().find(|it| is_repaired(it.0)) else { return Ok(None) };
        let effect = format!("`{}` gets {}", rehearsal.name(*step), answer.gist());
        let warn = |checker, sentence| Ok(Some(Alarm::degraded(scene, checker, name, sentence)));
        let (seen, is_a_write) =
            (&self.see(scene)?.get().service, failed.iter().all(|it| rehearsal.writes(it.0)));
        if answer_to(usual, *step).is_some_and(|it| !it.is_taken_on()) {
            // A write may fail only for coming twice, and a read for a quota.
            let sentence = format!(
                "after {} `{name}` in turn, {effect} until the application is restarted",
                scene.copies()
            );
            return if is_a_write || answer.is_served() { Ok(None) } else { warn("stuck-request", sentence) };
        } else if answer_to(afterwards(&scene.at(Depth::Aged))?, *step).is_some_and(Answer::is_taken_on) {
            return warn(
                "slow-recovery",
                format!("after {occasion}, {effect} for more than {} s", RECOVERY.as_secs()),
            );
        }
        let sentence = format!("{occasion}, {effect} until the application is restarted");
        // An application may keep the first answer for a key, also if that is an error.
        let is_at_once = |it: &Answer| it.status == answer.status && it.took_ns() < AT_ONCE_NS;
        // A 429 may be a quota of failures for the day.
        if answer.is_served() || seen.hits == 1 && is_a_write && seen.copies.iter().skip(1).all(is_at_once) {
            return warn("stuck-request", format!("after {sentence}"));
        }
        let what = format!("service after {}", rehearsal.action_name(scene.requests[0].step));
        Ok(Some(Alarm::new(scene, Flaw::Broken { what, headline: format!("After {sentence}."), fix })))
    }
}
