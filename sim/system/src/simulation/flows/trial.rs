//! A `flow_trial` in a run: its findings go into the run's record.

use super::lab::SimulatedLab;
use crate::driver::{Driver, Found, Halt};
use reports::record::{Frame, Outcome};
use seedstorm::plan::TrialKind;
use seedstorm::plan::shortcuts::AIMS;
use seedstorm::scenario::Suspicion;
use seedstorm_trials::{
    Divergence, Ending, Finding, Lab, Prelude, Setting, Trial, TrialSpec, Users, checker, columns,
    fingerprint, is_of_service, may_find_nothing, unmasked,
};
use seedstorm_workloads::flows::Walk;
use std::ops::ControlFlow;
use std::path::Path;

/// A directory that gets all observations of each trial, for the tests of the judge.
const RECORDINGS: &str = "SEEDSTORM_RECORD_TRIALS";

/// Why a trial has had nothing to try.
fn lack(spec: &TrialSpec) -> &'static str {
    match columns()
        .into_iter()
        .find(|it| it.kind == spec.kind && (may_find_nothing(it.kind) || is_of_service(it.kind)))
    {
        _ if spec.kind == TrialKind::SecondUser => "the step is refused for a second user",
        _ if spec.other.is_some() => "the other step does not work so early",
        column => column.map_or("the step has no injection point", |it| it.lack),
    }
}

impl SimulatedLab<'_> {
    fn found(&self, finding: Finding) -> Found {
        let mut found = Found::new(finding.checker, finding.at_ns, finding.text());
        let Finding { sentence, damage, request, error, story, .. } = finding;
        // An entry of an earlier release may quote the sentence.
        self.context.notes().synonyms.extend(damage.iter().map(|it| [it.label(), sentence.clone()]));
        found.place =
            damage.iter().flat_map(|it| &it.sources).flat_map(|it| &it.frames).find_map(Frame::place);
        (found.signature.request, found.signature.error) = (request, error);
        (found.clues.lines, found.clues.damage) = (story, damage.map(Box::new));
        found.about(&self.context.system, self.load)
    }

    /// Only the run that confirms a finding knows all of it, so only that asks whether `[[known]]` sets it aside.
    fn suspect(&self, finding: Finding) {
        let (at, kinds, damage) =
            (finding.at.clone(), finding.harm, finding.damage.clone().unwrap_or_default());
        let (noise, signature) = (finding.noise.clone(), self.found(finding).signature);
        let cause = match (damage.is_minor(), &signature.request) {
            (true, _) => fingerprint(&(&signature.checker, &damage.what)),
            (false, Some(_)) => fingerprint(&(&signature, kinds)),
            (false, None) => fingerprint(&(&signature, kinds, &damage.sources)),
        };
        let stack = (!damage.sources.is_empty())
            .then(|| fingerprint(&(&signature.checker, &damage.what, &damage.sources)));
        let (checker, words, harm) = (signature.checker, self.hide(&damage.headline), damage.rank);
        self.context.shared.tally.lock().suspicions.push(Suspicion {
            at,
            cause,
            stack,
            harm,
            checker,
            noise,
            words,
            is_only_stored: false,
        });
    }

    fn note_a_divergence(&self, (at, divergence): &(String, Divergence), spec: &TrialSpec) {
        self.context.shared.tally.lock().suspicions.push(Suspicion {
            at: at.clone(),
            cause: fingerprint(&(self.load.index, divergence.damage)),
            checker: checker(spec.kind).to_owned(),
            words: unmasked(&self.hide(&divergence.words)),
            is_only_stored: true,
            ..Suspicion::default()
        });
    }

    /// For the grid of the report.
    fn settle(&self, outcome: Outcome, why: &str) {
        let mut tally = self.context.shared.tally.lock();
        tally.trial.iter_mut().for_each(|it| (it.outcome, it.why) = (outcome, why.to_owned()));
    }

    fn settle_without_overlap(&self) {
        self.settle(Outcome::NotPossible, "the application accepts no other request while the step is held");
        self.context.shared.tally.lock().trial.iter_mut().for_each(|cell| cell.lacks_overlap = true);
    }

    /// Gives the clause for the grid.
    fn leave_unchecked(&self, setting: &Setting, why: &str) -> String {
        let (context, name) = (self.context, setting.rehearsal.name(setting.step));
        context.shared.tally.lock().trial.iter_mut().for_each(|it| it.is_unjudged = true);
        context.omit(match setting.starts_anew {
            true => format!("no two instances were started at once: {why}"),
            false => format!("`{name}` is unchecked: {why}"),
        });
        format!("the step is unchecked, since {why}")
    }

    /// What a trial has covered. If it has ended as unchecked, its last injection point was not judged.
    fn count(&self, trial: &Trial<'_, Self>, spec: &TrialSpec, is_unchecked: bool) {
        let context = self.context;
        let (masks, omissions) = trial.limits();
        context.notes().count(checker(spec.kind), trial.tried() as u64, 0);
        let judged = trial.tried().saturating_sub(usize::from(is_unchecked));
        // A race may have been held from another state already.
        let earlier = context.shared.tally.lock().trial.as_ref().map_or([0, 0], |it| it.aims);
        let [judged, points] = [earlier[0] + judged as u64, earlier[1] + trial.points() as u64];
        context.shared.tally.lock().trial.iter_mut().for_each(|it| it.aims = [judged, points]);
        context.shared.tally.lock().noise = (judged > 0 && judged == points).then(|| trial.noise());
        context.shared.tally.lock().masks.extend(masks);
        trial.events().for_each(|it| *context.shared.tally.lock().points.entry(it).or_default() += 1);
        omissions.into_iter().for_each(|clause| context.omit(clause));
    }

    fn keep_a_recording(&self, trial: &Trial<'_, Self>, step: usize, spec: &TrialSpec) -> Result<(), Halt> {
        let Some(directory) = std::env::var_os(RECORDINGS) else { return Ok(()) };
        let rival = spec.other.map(|it| format!("-{it}")).unwrap_or_default();
        let (file, text) = (format!("{step}-{:?}{rival}.json", spec.kind), self.hide(&trial.recording()));
        #[allow(clippy::disallowed_methods, reason = "it is a file of the host, and none of the run")]
        rt::sim::outside(|| std::fs::write(Path::new(&directory).join(file), text)).map_err(|error| {
            Halt::Inconclusive(format!("{RECORDINGS} names no directory that can be written to: {error}"))
        })
    }

    /// Only the first trials of a step share their reference runs.
    fn mark_the_setting(&self, setting: &Setting, before: &[usize]) {
        let plan = self.context.stage.plan();
        let schedulers = setting.waits_for_jobs.then_some(&setting.paused_schedulers);
        let manner = (schedulers, setting.starts_anew, setting.loses_sockets);
        match plan.has(&AIMS) {
            true => self.mark_the_moment(&(
                before,
                setting.step,
                manner,
                plan.past().map(|it| it.branch_ms),
                &setting.before,
            )),
            false => self.moment.set(None),
        }
    }

    /// The user has `walk` after the steps `before`. False if there was nothing to try.
    pub(super) async fn hold_a_trial(
        &self,
        mut setting: Setting,
        spec: &TrialSpec,
        (walk, before): (Walk, &[usize]),
    ) -> Result<bool, Halt> {
        let mark = |it: &Setting| self.mark_the_setting(it, before);
        let mut users = Users::from(walk.clone());
        let mut early = setting.set_the_stage((self, spec), &mut users, mark).await;
        loop {
            match self.hold_from((&setting, users.clone()), spec, (&walk, before), early.take()).await? {
                ControlFlow::Break(was_tried) => return Ok(was_tried),
                ControlFlow::Continue(prelude) => setting.advance((self, &mut users), prelude, mark).await,
            }
        }
    }

    /// Holds it from one state, unless it has ended `early`. It breaks off with whether there was anything to try.
    async fn hold_from(
        &self,
        (setting, users): (&Setting, Users),
        spec: &TrialSpec,
        (walk, before): (&Walk, &[usize]),
        early: Option<Ending>,
    ) -> Result<ControlFlow<bool, Prelude>, Halt> {
        let (driver, mut trial) = (Driver::new(self.context), Trial::new(self, setting, spec, users));
        let weigh = |finding: Finding| match finding.fails {
            true if spec.is_scouting() => (self.suspect(finding), false).1,
            true => driver.unless_known(driver.violation(self.found(finding))).is_err(),
            false => (driver.warn(self.found(finding)), false).1,
        };
        let ending = match early {
            Some(ending) => Ok(ending),
            None => trial.hold(before, weigh).await,
        };
        self.count(&trial, spec, matches!(ending, Ok(Ending::Unchecked(_))));
        trial.divergences().iter().for_each(|found| self.note_a_divergence(found, spec));
        self.keep_a_recording(&trial, setting.step, spec)?;
        self.settle(
            if matches!(ending, Err(Halt::Inconclusive(_))) { Outcome::NotReached } else { Outcome::Passed },
            "",
        );
        let ending = match ending? {
            passed @ Ending::Passed(_) => match trial.second_start().await {
                Ok(Some(prelude)) => return Ok(ControlFlow::Continue(prelude)),
                Ok(None) => passed,
                Err(ending) => ending,
            },
            ending => ending,
        };
        self.conclude((&trial, setting, spec), ending, walk).await.map(ControlFlow::Break)
    }

    /// False if there was nothing to try.
    async fn conclude(
        &self,
        (trial, setting, spec): (&Trial<'_, Self>, &Setting, &TrialSpec),
        ending: Ending,
        walk: &Walk,
    ) -> Result<bool, Halt> {
        let (context, name) = (self.context, setting.rehearsal.name(setting.step));
        let why: String = match ending {
            Ending::Passed(1..) => return Ok(true),
            Ending::NoOverlap => {
                self.settle_without_overlap();
                return Ok(true);
            }
            Ending::Passed(0) => lack(spec).into(),
            Ending::Unchecked(why) => self.leave_unchecked(setting, &why),
            Ending::NoFork(why) => {
                return Err((self.settle(Outcome::NotReached, &why), Halt::Inconclusive(why)).1);
            }
            Ending::Failed(at, finding, recipe) => {
                let found = self.found(*finding);
                context.shared.tally.lock().failed_at = Some(at);
                self.offer_a_reproducer(recipe, walk, &found.evidence);
                return Err(Driver::new(context).violation(found));
            }
            Ending::Trouble(scene, at) => {
                let other = spec.other.map(|it| setting.rehearsal.name(it));
                let what = at.map_or("a reference run".into(), |at| {
                    format!("{} ({})", spec.kind.words(other), unmasked(&at))
                });
                context.notes().occasion = Some(format!("That was in a trial of `{name}`, with {what}."));
                let troubles = context.notes().troubles();
                trial.play(&scene).await?;
                let why = "a copy of the run has not come to its end, perhaps for lack of memory or time";
                return if context.notes().troubles() == troubles {
                    self.settle(Outcome::NotReached, why);
                    Err(Halt::Inconclusive(why.into()))
                } else {
                    Ok(true)
                };
            }
        };
        self.settle(Outcome::NotPossible, &why);
        Ok(false)
    }
}
