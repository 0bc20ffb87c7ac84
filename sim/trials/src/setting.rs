//! The moment before the first scene of a trial. Plain data.

use crate::lab::Asset;
use crate::rehearsal::Rehearsal;
use crate::scene::{Order, Request};
use crate::state::State;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// What is known before the first scene of a trial.
#[derive(Default, Serialize, Deserialize)]
pub struct Setting {
    /// What the visit does without faults.
    pub rehearsal: Rehearsal,
    /// The step that is on trial.
    pub step: usize,
    /// What the stores hold before it.
    pub before: State,
    /// The date of the simulation.
    pub now_ms: u64,
    /// The names of the machines.
    pub machines: Vec<String>,
    /// The workload has several machines.
    pub has_several_targets: bool,
    /// All of every store can be read.
    pub are_stores_readable: bool,
    /// The workload's key of this name.
    pub promises: Vec<String>,
    /// The workload's key of this name.
    pub ignore: Vec<String>,
    /// Every scene waits for hours, in which jobs are retried.
    #[serde(default)]
    pub waits_for_jobs: bool,
    /// Every scene begins with a first start, on empty disks.
    #[serde(default)]
    pub starts_anew: bool,
    /// The visit has WebSockets, and every scene closes them after its requests.
    #[serde(default)]
    pub loses_sockets: bool,
    /// Machines that only run by the clock, and stand still while a scene waits for its jobs, unless the scene says otherwise.
    #[serde(default)]
    pub paused_schedulers: BTreeSet<usize>,
    /// What has been done for the trial before that.
    #[serde(default)]
    pub prelude: Prelude,
}

/// The way to another starting state, for the reference runs too. It never edits a row.
#[derive(Default, Serialize, Deserialize)]
pub struct Prelude {
    pub(crate) requests: Order,
    /// Keys of a cache that are deleted, as if they had expired.
    pub(crate) lost: Vec<Asset>,
    /// What then stands for the step, and for its rival.
    pub(crate) pair: Option<[Request; 2]>,
    /// A sentence about it, for a finding.
    pub(crate) words: String,
}

impl Setting {
    /// The steps that give the user their session again. The step on trial is one if the prelude has logged in with it.
    pub(crate) fn login(&self) -> &[usize] {
        let has_led_up =
            self.prelude.requests.iter().any(|request| request.step == self.step && request.leads_up);
        self.rehearsal.login_before(self.step + usize::from(has_led_up))
    }

    /// Whether its scenes last so long that no times can be compared, and that the reads add little to their cost.
    pub(crate) fn is_long(&self) -> bool {
        self.waits_for_jobs || self.starts_anew
    }

    /// The request as one that overlaps with the step.
    pub(crate) fn as_a_rival(&self, request: Request) -> Request {
        let is_a_message = |step: usize| self.rehearsal.profiles[step].is_in_a_session;
        let is_rival = self.has_several_targets || is_a_message(self.step) && is_a_message(request.step);
        Request { is_rival, ..request }
    }

    /// The step as it is on trial.
    pub(crate) fn own(&self) -> Request {
        self.prelude.pair.as_ref().map_or(self.step.into(), |[own, _]| own.clone())
    }
}

impl Rehearsal {
    /// The requests with which the second user gets credentials.
    pub(crate) fn second_sign_in(&self) -> Order {
        self.second_user.iter().flat_map(|it| &it.steps).map(|it| self.of_the_second_user(*it)).collect()
    }

    pub(crate) fn of_the_second_user(&self, step: usize) -> Request {
        let replacements = self.second_user.iter().flat_map(|it| it.identity.clone()).collect();
        Request { replacements, is_second: true, ..step.into() }
    }
}
