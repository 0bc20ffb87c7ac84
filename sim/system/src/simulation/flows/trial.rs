//! A `flow_trial` in a run: its findings go into the run's record.

use super::lab::SimulatedLab;
use crate::driver::{Driver, Found, Halt};
use seedstorm::plan::TrialKind;
use seedstorm::plan::shortcuts::AIMS;
use seedstorm::scenario::Suspicion;
use seedstorm_trials::{
    Ending, Finding, Lab, Setting, Trial, TrialSpec, Users, checker, fingerprint, may_find_nothing,
};
use seedstorm_workloads::flows::Walk;
use std::path::Path;

/// A directory that gets all observations of each trial, for the tests of the judge.
const RECORDINGS: &str = "SEEDSTORM_RECORD_TRIALS";

impl SimulatedLab<'_> {
    fn found(&self, Finding { checker, at_ns, text, request, error, story, .. }: Finding) -> Found {
        let mut found = Found::new(checker, at_ns, text);
        (found.signature.request, found.signature.error, found.clues.lines) = (request, error, story);
        found.about(&self.context.system, self.load)
    }

    /// Only the run that confirms a finding knows all of it, so only that asks whether `[[known]]` sets it aside.
    fn suspect(&self, finding: Finding) {
        let (at, harm, log, found) =
            (finding.at.clone(), finding.harm, finding.log.clone(), self.found(finding));
        let checker = found.signature.checker.clone();
        let cause =
            log.map_or_else(|| fingerprint(&(&found.signature, harm)), |it| fingerprint(&(&checker, it)));
        let words = self.hide(found.evidence.lines().next().unwrap_or_default());
        self.context.shared.tally.lock().suspicions.push(Suspicion { at, cause, harm, checker, words });
    }

    /// What a trial has covered. If it has ended as unchecked, its last aim was not judged.
    fn count(&self, trial: &Trial<'_, Self>, spec: &TrialSpec, is_unchecked: bool) {
        let context = self.context;
        let (masks, omissions) = trial.limits();
        context.notes().count(checker(spec.kind), trial.tried() as u64, 0);
        let judged = trial.tried().saturating_sub(usize::from(is_unchecked));
        context.shared.tally.lock().aims = [judged as u64, trial.aims() as u64];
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
        let (plan, manner) = (self.context.stage.plan(), [setting.is_patient, setting.starts_anew]);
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
        let (context, driver) = (self.context, Driver::new(self.context));
        let mark = |it: &Setting| self.mark_the_setting(it, before);
        let mut users = Users::from(walk.clone());
        let early = setting.set_the_stage((self, spec), &mut users, mark).await;
        let (mut trial, name) =
            (Trial::new(self, &setting, spec, users), setting.rehearsal.name(setting.step));
        let weigh = |finding: Finding| match finding.fails {
            true if spec.is_scouting => (self.suspect(finding), false).1,
            true => driver.unless_known(driver.violation(self.found(finding))).is_err(),
            false => (driver.warn(self.found(finding)), false).1,
        };
        let ending = match early {
            Some(ending) => Ok(ending),
            None => trial.hold(before, weigh).await,
        };
        self.count(&trial, spec, matches!(ending, Ok(Ending::Unchecked(_))));
        self.keep_a_recording(&trial, setting.step, spec)?;
        let omission = match ending? {
            Ending::Passed(1..) => return Ok(true),
            Ending::Passed(0) if spec.kind == TrialKind::SecondUser => {
                format!("`{name}` was not tried with a second user, for whom it is refused")
            }
            Ending::Passed(0) if may_find_nothing(spec.kind) => return Ok(false),
            Ending::Passed(0) if spec.other.is_some() => {
                "a race was left out, because its later step does not work so early".into()
            }
            Ending::Passed(0) => format!("`{name}` has nothing to aim at for {}", spec.kind.words(None)),
            Ending::Unchecked(why) if setting.starts_anew => {
                format!("no two instances were started at once: {why}")
            }
            Ending::Unchecked(why) => format!("`{name}` is unchecked: {why}"),
            Ending::NoFork(why) => return Err(Halt::Inconclusive(why)),
            Ending::Failed(at, finding, recipe) => {
                let found = self.found(*finding);
                context.shared.tally.lock().failed_at = Some(at);
                self.offer_a_reproducer(recipe, &walk, &found.evidence);
                return Err(driver.violation(found));
            }
            Ending::Trouble(scene, at) => {
                let other = spec.other.map(|it| setting.rehearsal.name(it));
                let what =
                    at.map_or("a reference run".into(), |at| format!("{} ({at})", spec.kind.words(other)));
                context.notes().occasion = Some(format!("That was in a trial of `{name}`, with {what}."));
                let troubles = context.notes().troubles();
                trial.play(&scene).await?;
                let why = "a copy of the run has not come to its end, perhaps for lack of memory or time";
                return if context.notes().troubles() == troubles {
                    Err(Halt::Inconclusive(why.into()))
                } else {
                    Ok(true)
                };
            }
        };
        context.omit(omission);
        Ok(false)
    }
}
