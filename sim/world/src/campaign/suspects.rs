//! Sweep first, confirm afterwards. A trial that suspects damage passes for now, and its result is held back. One aim of
//! each cause is then confirmed, the worst first. Nothing unconfirmed fails a campaign, and the report names all of it.

use super::agenda::News;
use super::dealer::Dealer;
use super::divergences::Divergences;
use super::order::Answer;
use super::seeds::Fate;
use super::status::Confirming;
use super::{Campaign, Task, attempt, failure_files};
use crate::Plan;
use crate::evidence::Evidence;
use crate::plan::TrialKind;
use crate::plan::model::Action;
use crate::plan::shortcuts::{KEPT_DISKS, REUSE_STARTS};
use crate::scenario::Suspicion;
use reports::model::SeedVerdict;
use reports::record::{Grid, NoResult, Obstacle, Outcome};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant, SystemTime};

/// Until one has been timed, a confirmation is taken to cost so many times as much as its scout.
const TIMES_ITS_SCOUT: u32 = 4;
/// To send the reads for a divergence is taken to cost this part of the first seed, which boots and rehearses.
const READS_IN_A_BOOT: u32 = 4;
/// The first confirmation boots again, and restarts the application.
const BOOTS_IN_A_CONFIRMATION: u32 = 2;
/// Confirmations may reserve this part of a campaign's time.
const RESERVED_PART: u32 = 2;
/// Once the verdict stands, a confirmation may take this part of the time that is left, or so many times as long as the
/// longest before it.
const PART_OF_A_LATER_CONFIRMATION: u32 = 2;
const TIMES_THE_LONGEST: u32 = 2;
/// Thorough trials come again and again. Noise passes for damage now and then, so it must not have a try in each of them.
const MOST_REFUTATIONS: u8 = 2;
const REFUTED: &str =
    "Some trials count as passed, since they differed only where two earlier runs of them had found noise.";
const GAP: &str = "a trial has seen damage that no run has confirmed or refuted";

/// A thorough trial by its step, its kind and its rival.
type Thorough = (String, TrialKind, Option<String>);

/// A seed whose scout has suspected something.
pub(super) struct Suspect {
    pub(super) plan: Plan,
    pub(super) answer: Answer,
    job: usize,
    took: Duration,
}

#[derive(Default)]
pub(super) struct Suspects {
    /// By their seeds.
    pub(super) waiting: BTreeMap<u64, Suspect>,
    pub(super) divergences: Divergences,
    /// The causes and the sentences that were announced, and for each that was confirmed the seed that has done so.
    announced: (BTreeSet<u64>, BTreeSet<String>),
    confirmed: BTreeMap<u64, u64>,
    /// The causes whose confirmation has outlasted its allowance. They stay unconfirmed.
    too_dear: BTreeSet<u64>,
    /// By [`Suspicion::stack`], the cause that has first been seen with it.
    by_stack: BTreeMap<u64, u64>,
    /// How often a thorough trial has suspected a column that its confirmation has then masked, and whether wholly.
    noise: BTreeMap<(Thorough, (String, bool)), u8>,
    /// By its seed, what the run that stands for it has not confirmed or refuted.
    open: BTreeMap<u64, Vec<Suspicion>>,
    /// By its seed, that of each confirmed failure.
    pub(super) harm: BTreeMap<u64, u8>,
    /// The sweep is under way, so they may wait for others until the time gets short.
    pub(super) can_wait: bool,
    is_due: bool,
    longest: Option<Duration>,
}

impl Suspects {
    /// Takes in a confirmation that has passed. Only its masks say anything about other seeds: damage that did not
    /// last or repeat in this one may do so in the next.
    fn learn_the_noise(&mut self, plan: &Plan, scout: &Evidence, confirmation: &Evidence) {
        let Some(trial) = thorough_trial(plan) else { return };
        let suspected = BTreeSet::from_iter(scout.suspicions.iter().flat_map(|it| &it.noise).map(|it| &it.0));
        for (column, is_whole) in confirmation.noise.iter().flatten().filter(|it| suspected.contains(&it.0)) {
            for reach in BTreeSet::from([false, *is_whole]) {
                let count = self.noise.entry((trial.clone(), (column.clone(), reach))).or_default();
                *count = count.saturating_add(1);
            }
        }
    }

    /// Drops the suspicions that are only in columns which the same trial has masked often enough.
    fn drop_the_noise(&mut self) {
        for Suspect { plan, answer, .. } in self.waiting.values_mut() {
            let Some(trial) = thorough_trial(plan) else { continue };
            let count = |column: &(String, bool)| self.noise.get(&(trial.clone(), column.clone())).copied();
            let is_noise =
                |it: &mut Suspicion| it.noise.iter().map(count).min().flatten() >= Some(MOST_REFUTATIONS);
            if answer.evidence.suspicions.extract_if(.., is_noise).count() > 0 {
                answer.evidence.notes.insert(REFUTED.to_owned());
            }
        }
    }

    /// Gives all suspicions with one stack the cause of the first.
    fn unite_the_causes(&mut self) {
        for Suspect { answer, .. } in self.waiting.values_mut() {
            for suspicion in &mut answer.evidence.suspicions {
                if let Some(stack) = suspicion.stack {
                    suspicion.cause = *self.by_stack.entry(stack).or_insert(suspicion.cause);
                }
            }
        }
    }

    fn is_to_confirm(&self, suspicion: &Suspicion) -> bool {
        let Suspicion { cause, is_only_stored, .. } = suspicion;
        !is_only_stored && !self.confirmed.contains_key(cause) && !self.too_dear.contains(cause)
    }

    /// How much of the time that is `left` the next confirmation may take. One may need many times as long as the others,
    /// and must not keep the campaign from them. But until a cause is confirmed, nothing matters more.
    fn allowance(&self, left: Duration) -> Duration {
        match self.longest.filter(|_| !self.confirmed.is_empty()) {
            Some(longest) => (left / PART_OF_A_LATER_CONFIRMATION).max(longest * TIMES_THE_LONGEST).min(left),
            None => left,
        }
    }

    pub(super) fn has_any_to_confirm(&self) -> bool {
        !self.choose().is_empty()
    }

    /// For each cause that is not confirmed, the first seed that has it, the worst first. A seed stands for one cause.
    fn choose(&self) -> Vec<(u64, Suspicion)> {
        let all = self
            .waiting
            .iter()
            .flat_map(|(seed, it)| it.answer.evidence.suspicions.iter().map(move |it| (*seed, it)));
        let mut all = Vec::from_iter(all.filter(|(_, it)| self.is_to_confirm(it)));
        all.sort_by_key(|(seed, it)| (Reverse(it.harm), *seed));
        let mut chosen = Vec::<(u64, Suspicion)>::new();
        for (seed, suspicion) in all {
            if chosen.iter().all(|it| it.0 != seed && it.1.cause != suspicion.cause) {
                chosen.push((seed, suspicion.clone()));
            }
        }
        chosen
    }

    /// A trial has not passed if it has seen damage, even where its own seed was not run again.
    pub(super) fn settle(&self, grid: &mut Grid) {
        for (seed, suspicion) in
            self.open.iter().flat_map(|(seed, all)| all.iter().map(move |it| (*seed, it)))
        {
            match self.confirmed.get(&suspicion.cause) {
                Some(first) => {
                    grid.settle(seed, Outcome::Failed, &format!("the same damage as seed {first}"))
                }
                None => grid.settle(seed, Outcome::Unconfirmed, &suspicion.words),
            }
        }
    }
}

fn aim_of(plan: &Plan) -> Option<String> {
    match plan.steps().pop()?.action {
        Action::FlowTrial { at, .. } => at,
        _ => None,
    }
}

pub(super) fn set_aim(plan: &mut Plan, aim: &str) {
    plan.change_steps(|step| {
        if let Action::FlowTrial { at, .. } = &mut step.action {
            *at = Some(aim.to_owned());
        }
    });
}

fn thorough_trial(plan: &Plan) -> Option<Thorough> {
    match plan.steps().pop()?.action {
        Action::FlowTrial { step, how, other, thorough: true, .. } => Some((step, how, other)),
        _ => None,
    }
}

/// Unlike a gap, a seed without a result outlasts a merge of shards.
fn leave_open(answer: &mut Answer) {
    let no_result = NoResult { kind: Obstacle::Inconclusive, reason: GAP.to_owned() };
    answer.result.amend(|record| record.no_result = Some(no_result));
}

fn sentence(seed: u64, Suspicion { checker, words, .. }: &Suspicion) -> String {
    format!("seed {seed} may have violated {checker}{}{words}", if words.is_empty() { "" } else { ": " })
}

impl Campaign<'_> {
    /// Holds back the result of a scout that has suspected something.
    pub(super) fn unless_suspect(&self, (job, took): (usize, Duration), plan: Plan, answer: Answer) -> Fate {
        let (seed, suspicions) = (plan.seed, &answer.evidence.suspicions);
        self.count_a_trial(seed, &answer.evidence.grid);
        self.note_a_trial(seed, answer.result.verdict == SeedVerdict::Held && suspicions.is_empty(), &answer);
        if suspicions.is_empty() {
            return Fate::Ran((plan, answer).into());
        }
        self.announce(seed, suspicions);
        self.suspects.lock().waiting.insert(seed, Suspect { plan, answer, job, took });
        Fate::Skipped
    }

    /// Tells the user of each new cause. Most divergences are harmless, so those have to wait for their reads.
    pub(super) fn announce(&self, seed: u64, suspicions: &[Suspicion]) {
        let (causes, sentences) = &mut self.suspects.lock().announced;
        for suspicion in suspicions.iter().filter(|suspicion| !suspicion.is_only_stored) {
            let words = sentence(seed, suspicion);
            if causes.insert(suspicion.cause) && sentences.insert(words.clone()) {
                (self.listener)(News::Unconfirmed(&words));
            }
        }
    }

    /// Whether seeds have to make way. Without a limit of time they never do unasked, so that the same seeds are confirmed
    /// with any number of jobs. With one, they do once every job can have something to judge: a trial that has seen damage
    /// proves nothing until then, so more of those are worth less.
    pub(super) fn is_time_to_confirm(&self) -> bool {
        let (mut suspects, lasts) = (self.suspects.lock(), self.options.lasts);
        let (chosen, divergences) = (suspects.choose(), suspects.one_divergence_of_each_damage().len());
        // A cause that is only noise takes a run for each of its seeds.
        let is_open =
            |it: &&Suspect| it.answer.evidence.suspicions.iter().any(|it| suspects.is_to_confirm(it));
        let costs = suspects
            .waiting
            .values()
            .filter(is_open)
            .map(|it| suspects.longest.unwrap_or(it.took * TIMES_ITS_SCOUT));
        let (pending, all_jobs) = (chosen.len() + divergences, self.options.jobs.min(self.crew.fitting()));
        let jobs = all_jobs.clamp(1, pending.max(1)) as u32;
        let boot = self.boot();
        let needed = boot * BOOTS_IN_A_CONFIRMATION
            + (costs.sum::<Duration>() + boot / READS_IN_A_BOOT * divergences as u32) / jobs;
        let is_short = |lasts| !suspects.can_wait || self.crew.left() < needed.min(lasts / RESERVED_PART);
        let cannot_wait = lasts.is_some_and(|lasts| pending >= all_jobs || is_short(lasts));
        suspects.is_due |= pending > 0 && (self.wishes.confirms_at_once || cannot_wait);
        suspects.is_due
    }

    /// Confirms or refutes each cause, and hands over the results that were held back.
    pub(super) fn confirm(&self, take: &mut impl FnMut(Fate)) {
        let goes_on = || !self.options.cancel.load(Ordering::Relaxed);
        let has_time = || goes_on() && !self.crew.left().is_zero();
        while has_time() {
            self.look_into_divergences();
            self.suspects.lock().drop_the_noise();
            self.suspects.lock().unite_the_causes();
            let mut chosen = self.suspects.lock().choose();
            if self.wishes.confirms_at_once {
                chosen.truncate(1);
            }
            if chosen.is_empty() {
                break;
            }
            let work = |job, number| {
                let (seed, suspicion) = &chosen[number as usize];
                self.confirm_one(job, *seed, suspicion)
            };
            let dealer = Dealer::new(0..chosen.len() as u64, self.options.jobs, |number| number);
            dealer.deal_among(|| self.crew.fitting(), has_time, work, &mut *take);
        }
        self.suspects.lock().is_due = false;
        let waiting = std::mem::take(&mut self.suspects.lock().waiting);
        for (seed, Suspect { plan, mut answer, job, .. }) in waiting {
            let mut suspects = self.suspects.lock();
            let is_cut_short = suspects.divergences.give_up(seed, &mut answer);
            let own = answer.evidence.suspicions.clone();
            let is_open = own.iter().any(|it| !suspects.confirmed.contains_key(&it.cause));
            let has_passed = own.is_empty() && !is_cut_short && answer.result.verdict == SeedVerdict::Held;
            suspects.open.insert(seed, own);
            drop(suspects);
            if is_open && goes_on() && !self.has_failed.load(Ordering::Relaxed) {
                leave_open(&mut answer);
            }
            self.note_a_trial(seed, has_passed, &answer);
            self.note(&plan, job, &answer);
            take(Fate::Ran((plan, answer).into()));
        }
    }

    fn confirm_one(&self, job: usize, seed: u64, suspicion: &Suspicion) -> Option<Fate> {
        let mut plan = {
            let Suspect { plan, answer, .. } = &self.suspects.lock().waiting[&seed];
            plan.without(if answer.shortcuts.disks { &[REUSE_STARTS] } else { &[REUSE_STARTS, KEPT_DISKS] })
        };
        set_aim(&mut plan, &suspicion.at);
        let (began, _shown) =
            (Instant::now(), Confirming::new(format!("seed {seed} runs again, to confirm what it has seen")));
        let task = Task::of_seed(self.options, plan.clone(), false);
        let allowance = self.options.lasts.map(|_| self.suspects.lock().allowance(self.crew.left()));
        let deadline = SystemTime::now().checked_add(allowance.unwrap_or(self.crew.left()));
        let answer = attempt::confirm(self.options, &mut self.crew.take(job), &task, deadline);
        let mut suspects = self.suspects.lock();
        let Some(mut answer) = answer else {
            suspects.too_dear.insert(suspicion.cause);
            return Some(Fate::Skipped);
        };
        let scout = suspects.waiting.remove(&seed)?.answer;
        suspects.longest = suspects.longest.max(Some(began.elapsed()));
        let (origin, mut others) = (scout.result.record().origin, scout.evidence.suspicions.clone());
        // This run has judged those too, unless it has failed first.
        others.retain(|other| !other.is_only_stored);
        origin
            .iter()
            .for_each(|it| self.search.lock().total(&it.technique).seconds += began.elapsed().as_secs_f64());
        failure_files::attribute(&mut answer.result, origin);
        // A run that passes refutes nothing unless it has judged all its aims.
        if answer.result.verdict == SeedVerdict::Violated {
            let failed_at = answer.plan.as_ref().and_then(aim_of).unwrap_or_else(|| suspicion.at.clone());
            let found = others.iter().find(|it| it.at == failed_at);
            suspects.confirmed.extend(found.map(|it| (it.cause, seed)));
            suspects.harm.insert(seed, found.unwrap_or(suspicion).harm);
            // A failure that no scout has seen is still to be seen twice.
            answer.is_replayed = found.is_some();
            let said = found.map(|it| sentence(seed, it));
            others.retain(|it| it.at != suspicion.at && Some(sentence(seed, it)) != said);
            suspects.open.insert(seed, others);
            self.has_failed.store(true, Ordering::Relaxed);
        } else if answer.result.verdict == SeedVerdict::Held && answer.evidence.noise.is_none() {
            suspects.open.insert(seed, others);
            leave_open(&mut answer);
        } else if answer.result.verdict == SeedVerdict::Held && !answer.result.is_set_aside() {
            suspects.learn_the_noise(&plan, &scout.evidence, &answer.evidence);
            let who = thorough_trial(&plan).map_or(format!("seed {seed}"), |_| "some thorough trials".into());
            answer.evidence.notes.insert(format!(
                "What {who} had shown as unconfirmed is no failure: it was noise, or did not repeat or last."
            ));
        }
        // The scout has counted them.
        answer.evidence.grid.cells.iter_mut().for_each(|it| it.aims[0] = 0);
        drop(suspects);
        self.note_a_trial(seed, answer.result.verdict == SeedVerdict::Held, &answer);
        answer.evidence.add(scout.evidence);
        self.note(&plan, job, &answer);
        Some(Fate::Ran((answer.in_its_place.take().unwrap_or(plan), answer).into()))
    }

    /// Says what was suspected, and neither confirmed nor refuted.
    pub(super) fn name_the_unconfirmed(&self) {
        let (suspects, mut evidence) = (self.suspects.lock(), self.loose_evidence.lock());
        evidence.notes.extend(suspects.divergences.notes());
        let (mut alike, mut named) = (BTreeMap::<u64, BTreeSet<u64>>::new(), BTreeSet::new());
        for (seed, suspicion) in
            suspects.open.iter().flat_map(|(seed, all)| all.iter().map(move |it| (*seed, it)))
        {
            match suspects.confirmed.get(&suspicion.cause) {
                Some(first) if *first == seed => {}
                Some(first) => _ = alike.entry(*first).or_default().insert(seed),
                None if named.insert(suspicion.cause) => {
                    let replay = self.options.scenario.replay_line(seed, &self.options.build);
                    let advice = match suspects.harm.contains_key(&seed) {
                        true => "That seed also fails for another cause, so fix that one first.".to_owned(),
                        false => format!("To find out, run: {replay}"),
                    };
                    let said = sentence(seed, suspicion);
                    evidence.notes.insert(format!("Unconfirmed: {}. {advice}", said.trim_end_matches('.')));
                    evidence.requirements.insert(GAP.to_owned(), false);
                }
                None => {}
            }
        }
        for (first, seeds) in alike {
            let noun = if seeds.len() == 1 { "seed" } else { "seeds" };
            let seeds = Vec::from_iter(seeds.iter().map(u64::to_string)).join(", ");
            evidence.notes.insert(format!(
                "Trials that showed the same damage as seed {first}, and were not confirmed again: {noun} {seeds}."
            ));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_campaign_that_has_failed_gives_up_a_dear_confirmation() {
        let seconds = Duration::from_secs;
        let mut suspects = Suspects { longest: Some(seconds(50)), ..Suspects::default() };
        assert_eq!(suspects.allowance(seconds(400)), seconds(400));
        suspects.confirmed.insert(1, 4);
        assert_eq!([400, 120, 70].map(|left| suspects.allowance(seconds(left))), [200, 100, 70].map(seconds));
        suspects.too_dear.insert(2);
        let is_open = |cause| suspects.is_to_confirm(&Suspicion { cause, ..Suspicion::default() });
        assert_eq!([1, 2, 3].map(is_open), [false, false, true]);
    }

    #[test]
    fn suspicions_with_one_stack_get_one_confirmation_whatever_their_signatures() {
        let mut suspects = Suspects::default();
        for (seed, stack) in (0..).zip([Some(7), Some(8), Some(7), None, None]) {
            let mut answer = Answer::default();
            answer.evidence.suspicions.push(Suspicion { cause: seed, stack, ..Suspicion::default() });
            let plan = Plan {
                scenario: "flow".into(),
                seed,
                duration_ms: 1,
                world: Default::default(),
                knobs: Default::default(),
                faults: Vec::new(),
            };
            suspects.waiting.insert(seed, Suspect { plan, answer, job: 0, took: Duration::ZERO });
        }
        suspects.unite_the_causes();
        assert_eq!(Vec::from_iter(suspects.choose().iter().map(|(seed, _)| *seed)), [0, 1, 3, 4]);
    }
}
