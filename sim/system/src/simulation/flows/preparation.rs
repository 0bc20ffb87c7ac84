//! A flow up to its trial: the rehearsal, and the way to the step.

use super::lab::SimulatedLab;
use crate::driver::patience::until;
use crate::driver::{Driver, Halt, Host};
use crate::search::{CHOICES_OF_AIMS, LULL_CALLS, ON_TRIAL, STEP_MS};
use crate::simulation::context::Context;
use crate::simulation::dry_run::{advice, wall_time};
use crate::simulation::operator::Order;
use crate::simulation::wiretap;
use crate::system::Load;
use crate::visit::ONLY_ONCE;
use futures::{FutureExt, StreamExt};
use reports::record::StepCost;
use rt::time::{Instant, sleep, sleep_until};
use seedstorm::plan::TrialKind;
use seedstorm::plan::model::Action;
use seedstorm::plan::shortcuts::AIMS;
use seedstorm_template::secrets::Secrets;
use seedstorm_trials::{
    Lab, Mistake, PAUSE, Points, Rehearsal, Remarks, Role, Setting, Source, TrialSpec, go_on, pause_after,
};
use seedstorm_workloads::Workload;
use seedstorm_workloads::flows::Walk;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::cell::Cell;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

const REFUSED: &str =
    "a step that sends a stand-in is refused, so the system probably has this account already";
const SENDS_A_PASSWORD: &str = "         It sends a password, which the workload's `env` may replace. Check the value there, or log in \
    again with `seedstorm record --force`.";
/// After a visit that takes longer, the experiments take long enough to look like a hang.
const SLOW_VISIT: Duration = Duration::from_secs(15);
const EXPERIMENTS: &str = "\nAll steps have been sent. Now looking for the login, the caches and the schedules, which may take some minutes.";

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
        let began = self.listener.map(|_| wall_time());
        let (lab, rehearsal) = self.rehearse(load, workload).await?;
        if let Some(began) = began {
            let (took, steps) = self.shared.tally.lock().rehearsed;
            self.shared.tally.lock().rehearsed = (took + (wall_time() - began), steps + lab.steps().len());
            lab.sum_up(&rehearsal);
        }
        if self.system.flows().last().is_some_and(|last| last.index == load.index) {
            wiretap::remove(self.stage.world());
        }
        Ok(lab.workload)
    }

    pub(super) fn lab<'a>(&'a self, load: &'a Load, workload: Arc<Workload>) -> SimulatedLab<'a> {
        let Some(run) = self.new_run(load, workload.clone()) else {
            unreachable!("flows have built-in clients")
        };
        run.follow(self.notes().roster.members.clone());
        let machines = self.system.machines.iter().map(|it| it.name.clone()).collect();
        let (stores, moment, sockets) = Default::default();
        SimulatedLab { context: self, load, workload, run, machines, stores, moment, sockets }
    }

    async fn rehearse<'a>(
        &'a self,
        load: &'a Load,
        workload: Arc<Workload>,
    ) -> Result<(SimulatedLab<'a>, Rehearsal), Halt> {
        let mistake = |text: String| {
            let driver = Driver::new(self);
            driver.suspect(driver.unanswered("the flow", self.system.about(load, &text)))
        };
        self.client_machine(load, 1);
        let workload = self.with_steps(load, workload).await.map_err(mistake)?;
        let workload = self.with_all_links(load, workload).await.map_err(mistake)?;
        for script in workload.script().into_iter() {
            self.notes().outputs.add_secrets(&self.system, &script.secrets());
            let secrets = self.notes().outputs.secrets(&self.system).clone();
            self.hide(&secrets);
            script.omissions().into_iter().for_each(|clause| self.omit(secrets.hide(&as_a_clause(&clause))));
        }
        let lab = self.lab(load, workload);
        // A plan of `--faults` has neither knob, and its campaign has no trials.
        let is_searched = [ON_TRIAL, LULL_CALLS].iter().any(|knob| self.knobs.contains_key(knob.name));
        let leave_out = |steps: Vec<(String, String)>| {
            let mut tally = self.shared.tally.lock();
            let named = steps.into_iter().map(|(step, why)| (self.system.row(load.index, &step), why));
            (is_searched && self.system.faults.has_trials())
                .then(|| tally.left_out.get_or_insert_default().extend(named))
        };
        // Without a flow there is no grid, and the verdict is about service alone.
        if lab.steps().is_empty() {
            return Ok((lab, Rehearsal::default()));
        }
        if let Some(name) =
            load.spec.callbacks.iter().find(|name| lab.steps().iter().all(|it| it.name != **name))
        {
            return Err(mistake(format!(
                "`callbacks` names {name:?}, which is no step. `seedstorm test --dry-run` shows their names"
            )));
        }
        let is_aside = self.listener.is_none() && self.notes().troubles() == 0;
        lab.mark_the_moment(&());
        let rehearsed =
            if is_aside { seedstorm_trials::rehearse_aside(&lab).await.map_err(mistake)? } else { None };
        // Where a program has ended or a step has failed, the run itself has to show that, with its logs.
        let rehearsal = match rehearsed.filter(|it| lab.review(it).is_ok()) {
            Some(rehearsal) => rehearsal,
            None => lab.rehearse_openly().await.ok_or_else(|| mistake(REFUSED.into()))?,
        };
        let (Remarks { warnings, omissions }, driver) =
            (lab.review(&rehearsal).map_err(mistake)?, Driver::new(self));
        for (checker, text) in warnings {
            driver.warn(driver.found(checker, text).about(&self.system, load));
        }
        let ignored = load.spec.ignore.iter().map(|name| format!("the workload ignores {name}"));
        omissions.into_iter().chain(ignored).for_each(|clause| self.omit(clause));
        leave_out(rehearsal.left_out());
        self.shared.tally.lock().untried_writes += rehearsal.untried_writes();
        let named = |it: StepCost| StepCost { step: self.system.row(load.index, &it.step), ..it };
        self.shared.tally.lock().costs.extend(rehearsal.costs().into_iter().map(named));
        self.shared.tally.lock().subjects.extend(rehearsal.subjects(load.index));
        Ok((lab, rehearsal))
    }

    /// The rest of a run that is for a trial.
    pub(in crate::simulation) async fn walk_to_the_trial(
        &self,
        load: &Load,
        workload: Arc<Workload>,
    ) -> Result<(), Halt> {
        let (lab, rehearsal) = self.rehearse(load, workload).await?;
        let setting = Setting {
            are_stores_readable: lab.open(&rehearsal.stores).await,
            rehearsal,
            machines: lab.machines.clone(),
            has_several_targets: load.targets.len() > 1,
            promises: load.spec.promises.clone(),
            ignore: load.spec.ignore.clone(),
            ..Setting::default()
        };
        lab.stores.borrow().omissions.iter().for_each(|clause| self.omit(clause.clone()));
        let Some(mut orders) = self.shared.orders.lock().take() else { return Ok(()) };
        let walk = async {
            let mut order = None;
            let ended = lab
                .walk(setting, || {
                    order = order.take().or_else(|| orders.next().now_or_never().flatten());
                    order.as_ref().map(|it: &Order| it.action.clone())
                })
                .await;
            let was_tried = !matches!(ended, Ok(false));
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

impl SimulatedLab<'_> {
    /// In the run itself. `None` if it has ended early, as [`ONLY_ONCE`] asks.
    async fn rehearse_openly(&self) -> Option<Rehearsal> {
        let (mut stand_ins, is_refused) = (Secrets::default(), Cell::new(false));
        let may_end =
            std::env::var(ONLY_ONCE).map(|all| all.lines().for_each(|it| stand_ins.insert(it))).is_ok();
        // A dry run counts the trials, so it must not credit a step with all that a store has held before.
        let is_a_dry_run = self.context.listener.is_some() && !may_end;
        let known = if is_a_dry_run { seedstorm_trials::find_stores(self).await } else { Default::default() };
        let began = self.context.listener.map(|_| wall_time());
        let rehearsal = seedstorm_trials::rehearse(self, known, |number, reply| {
            let step = &self.steps()[number];
            self.context.show_reply(&step.name, reply);
            super::links::keep((number, &self.hide(&step.name)), reply);
            let failed = reply.filter(|it| it.failure.is_some()).map_or("", |it| &it.sent[1]);
            if may_end {
                is_refused.update(|it| it || !stand_ins.places(failed).is_empty());
            } else if failed.to_ascii_lowercase().contains("passw") && !is_refused.replace(true) {
                self.context.show(SENDS_A_PASSWORD);
            }
            if number + 1 == self.steps().len() && began.is_some_and(|it| wall_time() - it > SLOW_VISIT) {
                self.context.show(EXPERIMENTS);
            }
        });
        // A fork is watched in this way too, so a dry run has the history of a campaign's rehearsal.
        rt::select! {
            () = until(|| may_end && is_refused.get()) => None,
            rehearsal = rehearsal => Some(rehearsal),
        }
    }

    /// An error is a mistake in the file.
    fn review(&self, rehearsal: &Rehearsal) -> Result<Remarks, String> {
        let source =
            match self.load.client.is_some() || self.workload.script().is_some_and(|it| it.is_generated()) {
                true => Source::Generated,
                false if self.is_recorded() => Source::Recorded,
                false => Source::Written,
            };
        rehearsal.review(source, &self.load.spec.promises, &self.machines).map_err(|mistake| match mistake {
            Mistake::FailingStep { name, words, status } => format!(
                "the step `{name}` fails: {words}\n{}\n{}The simulated date is {:.10}.",
                advice(status),
                if self.context.listener.is_none() { "`seedstorm test --dry-run` shows each reply. " } else { "" },
                humantime::format_rfc3339(UNIX_EPOCH + Duration::from_millis(self.date_ms())).to_string()
            ),
            Mistake::UnmadePromise(promise, calls) => format!(
                "the flow makes no call that the promise {promise:?} names. Its calls to `external` machines, without TLS, \
                 are {calls:?}"
            ),
        })
    }

    fn sum_up(&self, rehearsal: &Rehearsal) {
        let (stores, [writes, reads], count) = (self.stores.borrow(), rehearsal.counts(), self.steps().len());
        stores.omissions.iter().for_each(|clause| self.context.omit(clause.clone()));
        let names = if stores.names.is_empty() {
            "no store that Seedstorm can read".to_owned()
        } else {
            stores.names.join(", ")
        };
        self.context.show(&format!(
            "\nOf {count} steps, {writes} change data and {reads} show it. The data is in {names}."
        ));
        for step in rehearsal.unshown() {
            self.context.show(&format!(
                "No later read shows what `{step}` writes, so its damage may only be warned of."
            ));
        }
    }

    fn spec_of(
        &self,
        kind: TrialKind,
        other: Option<usize>,
        at: Option<String>,
        is_thorough: bool,
    ) -> TrialSpec {
        let stage = &self.context.stage;
        let role = match (stage.scouts(), stage.skips_control()) {
            (true, _) => Role::Scout,
            (false, true) => Role::Rerun,
            (false, false) => Role::Verdict,
        };
        let points = match stage.plan().knobs.get(AIMS.name) {
            _ if is_thorough => Points::Thorough,
            Some(value) => CHOICES_OF_AIMS[*value as usize - 1],
            None => Points::All,
        };
        let spares_replies =
            kind != TrialKind::LostReply && !self.context.system.faults.allows_trial(TrialKind::LostReply);
        TrialSpec { kind, other, at, points, role, spares_replies }
    }

    /// Each step that may be tried has its time in the plan, so that the runs of all trials share their beginnings.
    /// The first has its time after that of the login.
    /// `order` gives the trial once that time has come. False if there was nothing to try.
    async fn walk(&self, setting: Setting, mut order: impl FnMut() -> Option<Action>) -> Result<bool, Halt> {
        let (began, rehearsal, mut walk) = (Instant::now(), &setting.rehearsal, Walk::default());
        let (tried, mut before) = (rehearsal.tried(), Vec::new());
        for number in 0..self.steps().len() {
            if let Some(place) = tried.iter().position(|it| *it == number).filter(|_| order().is_none()) {
                sleep_until(began + Duration::from_millis((place as u64 + 1) * STEP_MS + 50)).await;
            }
            let name = rehearsal.name(number);
            match order() {
                Some(Action::FlowTrial { step, how, other, at, thorough, .. }) if step == name => {
                    let rival =
                        (0..self.steps().len()).find(|it| Some(rehearsal.name(*it)) == other.as_deref());
                    if rival.is_none() && other.is_some() {
                        break;
                    }
                    self.context.shared.tally.lock().trial =
                        Some(self.context.system.cell((self.load.index, &step), how, other.as_ref()));
                    self.context.shared.tally.lock().is_thorough = thorough;
                    for step in rival.and_then(|it| rehearsal.way_to(it, number)).unwrap_or_default() {
                        self.send(&step.into(), &mut walk).await;
                        before.push(step);
                    }
                    sleep(2 * PAUSE).await;
                    self.context.stage.world().write_back_disks();
                    let spec = self.spec_of(how, rival, at, thorough);
                    let setting = Setting { step: number, now_ms: self.date_ms(), ..setting };
                    return Box::pin(self.hold_a_trial(setting, &spec, (walk, &before))).await;
                }
                Some(Action::FlowTrial { after: Some(after), .. })
                    if rehearsal.is_optional(number) && !after.iter().any(|it| it == name) => {}
                _ => {
                    go_on(self, number, &mut walk).await;
                    before.push(number);
                    pause_after(self.steps(), number).await;
                }
            }
        }
        Ok(false)
    }
}
