//! A flow up to its trial: the rehearsal, and the way to the step.

use super::rehearsal::{PAUSE, Rehearsal, Role};
use super::staging::Setting;
use super::stores::Stores;
use super::trial::Charge;
use super::user::User;
use crate::driver::{Driver, Halt, Host};
use crate::search::{LULL_CALLS, ON_TRIAL, STEP_MS, trial_name};
use crate::simulation::context::Context;
use crate::simulation::operator::Order;
use crate::simulation::wiretap;
use crate::system::Load;
use futures::{FutureExt, StreamExt};
use rt::time::{Instant, sleep, sleep_until};
use seedstorm::plan::model::Action;
use seedstorm_workloads::Workload;
use seedstorm_workloads::flows::Walk;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::sync::Arc;
use std::time::Duration;

const NO_TRIAL: &str = "no step of the flow was put on trial: run more seeds";

fn as_a_clause(sentence: &str) -> String {
    let mut letters = sentence.trim_end_matches('.').chars();
    letters.next().into_iter().flat_map(char::to_lowercase).chain(letters).collect()
}

impl Context {
    pub(super) async fn detour<T: Serialize + DeserializeOwned>(
        &self,
        play: impl Future<Output = T>,
    ) -> Result<Option<T>, String> {
        self.stage
            .detour(play)
            .await
            .map_err(|error| format!("flows need copies of the run, which cannot be made here: {error}"))
    }

    /// The workload with its steps, for clients that send them again and again.
    pub(in crate::simulation) async fn prepare_a_flow(
        &self,
        load: &Load,
        workload: Arc<Workload>,
    ) -> Result<Arc<Workload>, Halt> {
        let (user, rehearsal) = self.rehearse(load, workload).await?;

        if self.listener.is_some() {
            user.sum_up(&rehearsal).await;
        }
        if self.system.flows().last().is_some_and(|last| last.index == load.index) {
            wiretap::remove(self.stage.world());
        }
        Ok(user.workload)
    }

    async fn rehearse<'a>(
        &'a self,
        load: &'a Load,
        workload: Arc<Workload>,
    ) -> Result<(User<'a>, Rehearsal), Halt> {
        let mistake = |text: String| {
            let driver = Driver::new(self);
            driver.suspect(driver.unanswered("the flow", self.system.about(load, &text)))
        };
        self.client_machine(load, 1);
        let workload = self.with_steps(load, workload).await.map_err(mistake)?;
        for script in workload.script().into_iter() {
            self.notes().outputs.add_secrets(&self.system, &script.secrets());
            let secrets = self.notes().outputs.secrets(&self.system).clone();
            self.hide(&secrets);
            script.omissions().into_iter().for_each(|clause| self.omit(secrets.hide(&as_a_clause(&clause))));
        }
        let Some(run) = self.new_run(load, workload.clone()) else {
            unreachable!("flows have built-in clients")
        };
        run.follow(self.notes().roster.members.clone());
        let user = User { context: self, load, workload, run };
        if user.steps().is_empty() {
            return Ok((user, Rehearsal::default()));
        }
        let aside = async || Some(user.rehearse(|_, _| ()).await).filter(|_| self.notes().troubles() == 0);
        let rehearsed = if self.listener.is_some() {
            None
        } else {
            self.detour(aside()).await.map_err(mistake)?.flatten()
        };
        // Where a program has ended or a step has failed, the run itself has to show that, with its logs.
        let rehearsal = match rehearsed.filter(|it| user.review(it).is_ok()) {
            Some(rehearsal) => rehearsal,
            None => {
                let rehearsal = user.rehearse(|step, reply| self.show_reply(&user.name(step), reply)).await;
                user.review(&rehearsal).map_err(mistake)?;
                rehearsal
            }
        };
        let subjects = user.subjects(&rehearsal);
        // A plan of `--faults` has neither knob, and its campaign has no trials.
        let is_searched = [ON_TRIAL, LULL_CALLS].iter().any(|knob| self.knobs.contains_key(knob.name));
        if is_searched && !subjects.is_empty() && self.system.faults.has_trials() {
            self.require(NO_TRIAL, false);
        }
        self.shared.tally.lock().subjects.extend(subjects);
        Ok((user, rehearsal))
    }

    /// The rest of a run that is for a trial.
    pub(in crate::simulation) async fn walk_to_the_trial(
        &self,
        load: &Load,
        workload: Arc<Workload>,
    ) -> Result<(), Halt> {
        let (user, rehearsal) = self.rehearse(load, workload).await?;
        let (stores, _) = user.open_stores(&rehearsal.stores).await;
        let Some(mut orders) = self.shared.orders.lock().take() else { return Ok(()) };
        let walk = async {
            let mut order = None;
            let ended = user
                .walk(&rehearsal, &stores, || {
                    order = order.take().or_else(|| orders.next().now_or_never().flatten());
                    order.as_ref().map(|it: &Order| it.action.clone())
                })
                .await;
            let was_tried = !matches!(ended, Ok(false));
            self.require(NO_TRIAL, was_tried);
            drop((order.map(|order| order.answer.send(was_tried)), orders));
            ended
        };
        let (driver, mut ended) = (Driver::new(self), Ok(false));
        rt::select! {
            injected = driver.inject_faults() => injected?,
            () = async { ended = walk.await; std::future::pending().await } => {}
        }
        ended.map(drop)
    }
}

impl User<'_> {
    /// Each step that may be tried has its time in the plan, so that the runs of all trials share their beginnings.
    /// `order` gives the trial once that time has come. False if there was nothing to try.
    async fn walk(
        &self,
        rehearsal: &Rehearsal,
        stores: &Stores,
        mut order: impl FnMut() -> Option<Action>,
    ) -> Result<bool, Halt> {
        let (began, tried, mut walk) = (Instant::now(), self.tried(rehearsal), Walk::default());
        let mut before = Vec::new();
        for number in 0..self.steps().len() {
            if let Some(place) = tried.iter().position(|it| *it == number).filter(|_| order().is_none()) {
                sleep_until(began + Duration::from_millis(place as u64 * STEP_MS + 50)).await;
            }
            let name = self.name(number);
            match order() {
                Some(Action::FlowTrial { step, how, other, at, thorough, .. }) if step == name => {
                    let rival = (0..self.steps().len()).find(|it| Some(self.name(*it)) == other);
                    if rival.is_none() && other.is_some() {
                        break;
                    }
                    self.context.shared.tally.lock().trial =
                        Some(trial_name(&step, how, other.as_deref())).filter(|_| !thorough);
                    for step in rival.and_then(|it| self.way_to(rehearsal, it, number)).unwrap_or_default() {
                        self.send(step, &mut walk).await;
                        before.push(step);
                    }
                    sleep(2 * PAUSE).await;
                    self.context.stage.world().write_back_disks();
                    let setting = Setting { user: self, rehearsal, stores, step: number, walk, before };
                    return Box::pin(setting.hold_a_trial(&Charge {
                        how,
                        other: rival,
                        at,
                        is_thorough: thorough,
                    }))
                    .await;
                }
                Some(Action::FlowTrial { after: Some(after), .. })
                    if rehearsal.parts[number].role == Role::Write && !after.contains(&name) => {}
                _ => {
                    self.go_on(number, &mut walk).await;
                    before.push(number);
                    self.pause_after(number).await;
                }
            }
        }
        Ok(false)
    }
}
