//! One simulated run, from its plan to what a campaign reports of it.

use super::context::{Context, Shared, Tally, Watched};
use super::hangs::Hang;
use super::rate::RATE;
use super::{CLIENT_COUNT, SystemScenario, history};
use crate::driver::{Control, Leeway, Notes};
use crate::search::{Subject, Survey};
use parking_lot::Mutex;
use reports::marks::known_entry;
use reports::model::SeedResult;
use reports::record::{Cell, Excuse, Finding, Grid, NoResult, Obstacle, RunRecord, Signature};
use seedstorm::Plan;
use seedstorm::plan::model::Action;
use seedstorm::plan::shortcuts::{KEEP_STARTS, KEPT_DISKS, NEW_RANDOMNESS};
use seedstorm::plan::{Kind, Past};
use seedstorm::scenario::results::{age_of, laws};
use seedstorm::scenario::{Coverage, Keep, Outcome, Trial};
use std::time::Duration;

/// What a run leaves for its controls.
pub(super) struct Aftermath {
    pub(super) notes: Notes,
    leeway: Leeway,
    pub(super) watched: Option<Watched>,
    /// For the estimate of a dry run.
    pub(super) subjects: Vec<Subject>,
    pub(super) rehearsed: (Duration, usize),
}

/// A run that was halted may have kept the lock.
fn salvage<T: Default>(kept: &Mutex<T>) -> T {
    kept.try_lock().map(|mut kept| std::mem::take(&mut *kept)).unwrap_or_default()
}

/// The driver's record, with what only the stage knows: the faults, its own findings, and a run that did not end.
fn completed(mut record: RunRecord, of_stage: RunRecord) -> RunRecord {
    let key = |it: &Finding| (it.violation.judge.clone(), it.violation.evidence.clone());
    let (own, excused): (Vec<_>, Vec<_>) = record.findings.into_iter().partition(|it| it.excuse.is_none());
    let signed = of_stage
        .findings
        .into_iter()
        .map(|it| own.iter().find(|own| key(own) == key(&it)).cloned().unwrap_or(it));
    record.findings = signed.chain(excused).collect();
    if record.findings.first().map(key) != own.first().map(key) {
        record.offers.clear();
    }
    record.omissions.extend(of_stage.omissions);
    RunRecord { faults: of_stage.faults, no_result: of_stage.no_result, ..record }
}

impl SystemScenario {
    /// If the driver suspects the file, the same seed runs without its faults too. That finding counts only if this works.
    pub(super) fn run_with_control(&self, trial: Trial) -> Outcome {
        let (wall_limit, is_wanted) = (trial.keep().wall_limit, trial.control());
        let (mut outcome, Aftermath { notes, leeway, watched, .. }) = self.simulate(trial);
        let Notes { suspects, served_until_ns, healed_ns, .. } = notes;
        // A run that fails anyway does not show by its verdict what an earlier control has said.
        let has_others = outcome.result.violations.len() > suspects.len();
        if let Some((_, control)) = suspects.first().filter(|_| is_wanted() || has_others)
            && let Some(no_result) = self.run_control(control, &outcome.plan, wall_limit)
        {
            outcome.result.amend(|record| {
                let is_suspect =
                    |it: &Signature| suspects.iter().any(|(own, its)| own == it && its == control);
                for finding in record.findings.iter_mut().filter(|it| is_suspect(&it.signature)) {
                    finding.excuse.get_or_insert(Excuse::FailsWithoutFaults);
                }
                record.offers.retain(|offer| !is_suspect(&offer.signature));
                let is_sound = record.violations().next().is_none();
                record.no_result = is_sound.then_some(no_result);
            });
        }
        if outcome.plan.is_a_trial() {
            // Its control is the restart and the day after the damage, which it has run by itself or skipped.
            is_wanted();
            outcome.result.law = laws(&outcome.result).into_iter().next().unwrap_or_default();
            return outcome;
        }
        if let Some(watched) = &watched {
            self.confirm_a_storm(&mut outcome, watched, Keep { wall_limit, ..Keep::default() }, &is_wanted);
        }
        self.excuse_what_has_expired(
            &mut outcome,
            [leeway.outage, Duration::from_nanos(served_until_ns.unwrap_or(healed_ns))],
            Keep { wall_limit, ..Keep::default() },
            is_wanted,
        );
        outcome.result.law = laws(&outcome.result).into_iter().next().unwrap_or_default();
        outcome
    }

    /// Why it does not work, if it does not.
    fn run_control(&self, control: &Control, plan: &Plan, wall_limit: Option<Duration>) -> Option<NoResult> {
        let mut calm = Plan { faults: Vec::new(), ..plan.clone() };
        calm.knobs.retain(|knob, _| {
            let of_its_boot =
                Past::KNOBS.into_iter().chain([KEEP_STARTS.name, KEPT_DISKS.name, NEW_RANDOMNESS.name]);
            knob.starts_with(CLIENT_COUNT)
                || knob.starts_with(RATE)
                || of_its_boot.into_iter().any(|it| it == knob)
        });
        calm.knobs.extend(self.system.date_of_its_recording());
        let (scenario, mut broken) =
            (SystemScenario { control: Some(control.clone()), ..self.clone() }, None);
        let run = |trial| {
            let (outcome, aftermath) = scenario.simulate(trial);
            broken = aftermath.notes.broken_invariant;
            Ok(outcome)
        };
        let outcome = Trial::new(calm, Keep { wall_limit, ..Keep::default() }).in_attempts(run).ok()?;
        match control {
            Control::Invariant(_) => broken.map(|reason| NoResult { kind: Obstacle::Inconclusive, reason }),
            Control::Plain | Control::Suite(_) => outcome.result.record().no_result,
        }
    }

    pub(super) fn simulate(&self, trial: Trial) -> (Outcome, Aftermath) {
        let (knobs, coverage, keep) = (trial.plan().knobs.clone(), trial.coverage(), trial.keep());
        let kept = trial.shared::<Shared>();
        let (scenario, shared) = (self.clone(), kept.clone());
        let plan = keep.events.then(|| trial.plan().clone());
        let play = async move |stage| {
            let context = Context::new(stage, scenario.clone(), knobs, shared);
            context.look_if_given_up();
            context.play(&scenario).await
        };
        let mut outcome = trial.of_stock_programs().following_its_plan().on_stage(play);

        let (mut notes, mut tally) = (salvage(&kept.notes), salvage(&kept.tally));
        if let Some(plan) = plan {
            let last = Some(std::mem::take(&mut notes.last_stacks)).filter(|stacks| !stacks.is_empty());
            let hangs =
                !plan.is_a_trial() || outcome.result.violations.iter().all(|it| it.judge != "lost-write");
            let branch =
                || Some(self.stacks_at(Hang::of(&outcome.result, &notes).filter(|_| hangs)?, plan, keep));
            outcome.add_stacks(last.or_else(branch).unwrap_or_default());
        }
        if let Some(load) = self.system.loads.get(notes.most_telling_load()).filter(|_| keep.events) {
            let history = tally.histories.get(load.index).map_or(&[][..], Vec::as_slice);
            outcome.history = notes.saved_history(load, history);
            let whose = || format!("the saved history is that of the workload {}", load.name);
            outcome.remarks.extend((self.system.loads.len() > 1).then(whose));
        }
        if !outcome.plan.faults.is_empty() || self.search.is_idle() {
            let gap = "no fault took effect in any seed: run more seeds, or choose other `kinds`";
            tally.requirements.insert(gap.into(), outcome.result.faults.iter().any(|fault| fault.bit > 0));
        }
        for (load, rate) in tally.rates.iter().map(|(index, rate)| (&self.system.loads[*index], *rate)) {
            outcome.plan.knobs.insert(load.knob(RATE), rate.into());
            let remark = format!("the clients were slowed down to {rate} operations a second");
            outcome.remarks.push(self.system.about(load, &remark));
            coverage.note(
                "The system is heavy, so its clients were slowed down. Each case has its `rate`; to choose one, set it in \
                 [workload].",
            );
        }
        let record = completed(std::mem::take(&mut notes.record), outcome.result.record());
        self.note_trials(&mut tally, &mut outcome.plan, &coverage);
        tally.shortcuts.iter().for_each(|note| coverage.note(note));
        let (watched, subjects, rehearsed) =
            (tally.watched.take(), std::mem::take(&mut tally.subjects), tally.rehearsed);
        tally.add_to(&mut outcome.result, &coverage);
        age_of(&outcome.plan).into_iter().for_each(|age| outcome.result.set_age(age));
        for entry in &self.system.known {
            coverage.point(&mut outcome.result, known_entry(&entry.name, &entry.reason), 0);
        }
        outcome.remarks.extend(self.system.remarks(&record));
        outcome.result.set_record(record);
        // With nothing else going wrong, the mistake is probably the file's.
        if outcome.plan.faults.iter().all(|fault| fault.kind.kind() == Kind::Operation) {
            notes
                .roster
                .failures
                .iter()
                .for_each(|failure| coverage.note(&format!("Without any fault, {failure}")));
        }
        outcome.remarks.extend(std::mem::take(&mut notes.remarks));
        let leeway = salvage(&kept.leeway);
        if !outcome.result.violations.is_empty() {
            self.advice(&outcome.plan, &notes, leeway).for_each(|it| coverage.note(it));
        }
        (outcome, Aftermath { notes, leeway, watched, subjects, rehearsed })
    }

    /// A trial's case names the aim at which it has failed, and a survey announces the trials to come.
    fn note_trials(&self, tally: &mut Tally, plan: &mut Plan, coverage: &Coverage) {
        // The grid counts the first trials. A thorough one only adds that the step fails.
        if tally.is_thorough {
            tally.trial = tally.trial.take().filter(|_| tally.failed_at.is_some());
            tally.trial.iter_mut().for_each(|it| it.aims = [0, 0]);
        }
        if let Some(failed_at) = tally.failed_at.take() {
            plan.change_steps(|step| {
                if let Action::FlowTrial { at, .. } = &mut step.action {
                    *at = Some(failed_at.clone());
                }
            });
        }
        if let Some(left_out) = tally.left_out.take().filter(|_| self.search.target.is_survey(plan.seed)) {
            let survey = Survey { subjects: tally.subjects.clone(), ..Survey::default() };
            let (left_out, untried_writes) = (left_out.into_iter().collect(), tally.untried_writes);
            coverage.grid(Grid {
                left_out,
                untried_writes,
                costs: std::mem::take(&mut tally.costs),
                ..self.search.grid(&survey)
            });
        }
        let own = tally.trial.take().map(|it| Cell { seeds: [plan.seed].into(), ..it });
        coverage.grid(Grid { cells: Vec::from_iter(own), ..Grid::default() });
    }

    /// For a run that has failed under what its system may never have promised to bear.
    fn advice(&self, plan: &Plan, notes: &Notes, leeway: Leeway) -> impl Iterator<Item = &'static str> {
        let overlap =
            "Operations overlapped in a run that failed. If yours never do, give them `overlap = false`.";
        let long = "A run that failed had a long fault, or clocks that went far back. `longest` in [faults] limits both.";
        let is_long = !leeway.outage.is_zero() || leeway.clock_lag > self.system.faults.recovery;
        let moved = "A machine got a new address in a run that failed. If yours never do, set `without = [\"new_address\"]` \
                     in [faults].";
        let has_moved = plan.faults.iter().any(|fault| fault.kind.kind() == Kind::NewAddress);
        [(notes.roster.have_overlapped, overlap), (is_long, long), (has_moved, moved)]
            .into_iter()
            .filter_map(|(applies, advice)| applies.then_some(advice))
    }
}

impl Tally {
    fn add_to(self, result: &mut SeedResult, coverage: &Coverage) {
        // Those so far are in the harness's own clients.
        result.reached.clear();
        self.points.into_iter().for_each(|(name, reached)| coverage.point(result, name, reached));
        self.requirements.into_iter().for_each(|(gap, is_met)| coverage.require(gap, is_met));
        self.suspicions.into_iter().for_each(|it| coverage.suspect(it));
        self.masks.into_iter().for_each(|name| coverage.mask(name));
        self.noise.into_iter().for_each(|noise| coverage.judged_all(noise));
        if self.has_a_mistake {
            coverage.mistake();
        }
        let (hit, surveyed) = self.sites;
        hit.into_iter().for_each(|site| coverage.site(site, true));
        if let Some(survey) = surveyed {
            survey
                .sites
                .iter()
                .filter(|site| !site.is_stray)
                .for_each(|site| coverage.site(site.key(), false));
            coverage.survey(serde_json::json!(survey).to_string());
        }

        result.timeline.iter_mut().for_each(|timeline| history::mark_writes(timeline, &self.histories));
    }
}
