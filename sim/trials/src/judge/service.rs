//! What the trials of service share: which requests they try, and whether a breakdown is one.
//!
//! Only steps that write are on trial, but a read takes connections and threads too. So the reads that follow a step are
//! tried with it.

use super::{Alarm, Asked, Flaw, Judge};
use crate::kinds::Aimed;
use crate::observation::Answer;
use crate::player::RECOVERY;
use crate::scene::{Depth, Fault, Request, Scene, Variation};
use crate::spec::TrialSpec;

/// More than the usual pools hold: ten connections in HikariCP and node-postgres, and fifteen in SQLAlchemy.
const COPIES: usize = 24;
/// More than PostgreSQL accepts.
pub(crate) const MANY_COPIES: usize = 120;

pub(crate) fn seconds(ns: u64) -> String {
    format!("{} s", (ns + 500_000_000) / 1_000_000_000)
}

impl Answer {
    /// Whether the application has had its say.
    pub(crate) fn is_served(&self) -> bool {
        self.is_success || self.status.is_some_and(|it| it < 500)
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

    /// One scene without an aim for the step, and one for each read that is tried with it.
    pub(crate) fn strains(&self, spec: &TrialSpec, fault: Fault) -> Asked<Vec<Aimed>> {
        let (rehearsal, own) = (self.rehearsal(), self.setting.own());
        let fresh = self.fresh(&own)?.unwrap_or(own.clone());
        let aimed = |(step, is_novel): (usize, bool)| {
            let scene = Scene {
                requests: vec![if step == own.step { fresh.clone() } else { Request::from(step) }],
                lead: (own.step..step).map(Request::from).collect(),
                bystanders: rehearsal.bystanders(step, |_| true),
                copies: if spec.is_thorough { MANY_COPIES } else { COPIES },
                fault: Some(fault),
                ..Scene::default()
            };
            Aimed { at: rehearsal.name(step).to_owned(), scene, is_likely: is_novel }
        };
        Ok(rehearsal.tried_with(own.step).into_iter().map(aimed).collect())
    }

    /// Requests that are not served after a scene, although they are without its fault or after a restart. What a restart
    /// does not repair is in the data, and other trials find that. `occasion` is what has happened.
    pub(crate) fn breakdown(
        &self,
        scene: &Scene,
        occasion: String,
        fix: &'static str,
    ) -> Asked<Option<Alarm>> {
        let unserved = |scene: &Scene| Ok(&self.see(scene)?.get().service.unserved);
        if unserved(scene)?.is_empty() {
            return Ok(None);
        }
        let (rehearsal, spared) = (self.rehearsal(), scene.spared());
        let (scene, occasion, fix) = match unserved(&spared)?.is_empty() {
            true => (scene, occasion, fix),
            // A write may fail only for coming twice.
            false if unserved(&spared)?.iter().all(|it| rehearsal.writes(it.0)) => return Ok(None),
            false => {
                let occasion = format!("`{}` was sent again and again", self.name_of(scene));
                (
                    &spared,
                    occasion,
                    "give back connections and locks on every path, also if the request is refused.",
                )
            }
        };
        let repaired = unserved(&scene.varied(Variation::Restart))?;
        let Some((step, answer)) =
            unserved(scene)?.iter().find(|own| repaired.iter().all(|it| it.0 != own.0))
        else {
            return Ok(None);
        };
        let effect = format!("{occasion}, `{}` gets {}", rehearsal.name(*step), answer.gist());
        Ok(Some(match unserved(&scene.at(Depth::Aged))?.iter().any(|it| it.0 == *step) {
            true => {
                let headline = format!("After {effect} until the application is restarted.");
                let what = format!("service after {}", rehearsal.action_name(scene.requests[0].step));
                Alarm::new(scene, Flaw::Broken { what, headline, fix })
            }
            false => {
                let sentence = format!("after {effect} for more than {} s", RECOVERY.as_secs());
                Alarm::degraded(scene, "slow-recovery", self.name_of(scene), sentence)
            }
        }))
    }
}
