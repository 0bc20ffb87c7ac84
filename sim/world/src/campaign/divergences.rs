//! The sweep of a long flow compares only the stores. The reads are then sent for one scene of each damage, and what they
//! show stands for the others. If that is no failure, those are deferred, and get their reads in the second pass.

use super::attempt::answer_to;
use super::dealer::Dealer;
use super::order::{Answer, Order};
use super::status::Confirming;
use super::suspects::{Suspect, Suspects, set_aim};
use super::{Campaign, Task};
use crate::scenario::Suspicion;
use reports::model::SeedVerdict;
use reports::record::{Cell, Outcome};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::SystemTime;

const DEFERRED: &str = "Some injection points left the same data as another, where the reads showed no failure. They get \
    their own reads only after the sweep";
const SAME_DAMAGE: &str =
    "it left the same data as a trial whose reads showed no failure, so its own wait for the second pass";
const CUT_SHORT: &str = "Some trials left other data than their reference runs, and the campaign ended before their reads were sent";

/// What the reads have made of the divergences so far.
#[derive(Default)]
pub(super) struct Divergences {
    /// By the cause of a divergence: what the reads have shown, which may be nothing.
    shown: BTreeMap<u64, Vec<Suspicion>>,
    /// The seeds with a scene that has got no reads, since another's have shown nothing, or since no time was left.
    deferred: BTreeSet<u64>,
    cut_short: BTreeSet<u64>,
}

fn count_one_aim_less(answer: &mut Answer) {
    for cell in &mut answer.evidence.grid.cells {
        cell.aims[0] = cell.aims[0].saturating_sub(1);
    }
}

impl Divergences {
    /// Replaces those divergences of a seed for which another scene has stood.
    fn apply_to(&mut self, seed: u64, answer: &mut Answer) {
        for suspicion in std::mem::take(&mut answer.evidence.suspicions) {
            match self.shown.get(&suspicion.cause).filter(|_| suspicion.is_only_stored) {
                None => answer.evidence.suspicions.push(suspicion),
                Some(shown) if shown.is_empty() => {
                    self.deferred.insert(seed);
                    count_one_aim_less(answer);
                }
                Some(shown) => {
                    let here = |shown: &Suspicion| Suspicion { at: suspicion.at.clone(), ..shown.clone() };
                    answer.evidence.suspicions.extend(shown.iter().map(here));
                }
            }
        }
    }

    /// Takes in the run that has sent the `reads` for a `divergence` of the `scout`.
    fn learn(&mut self, scout: &mut Answer, divergence: &Suspicion, mut reads: Answer) {
        let suspicions = &mut scout.evidence.suspicions;
        suspicions.retain(|other| !other.is_only_stored || other.at != divergence.at);
        let is_unjudged = reads.evidence.grid.cells.iter().any(|cell| cell.is_unjudged);
        let is_judged = reads.evidence.grid.aims()[0] > 0;
        if reads.result.verdict != SeedVerdict::Held || !is_judged && !is_unjudged {
            // A program has ended, say. Its confirmation shows why.
            return suspicions.push(Suspicion { is_only_stored: false, ..divergence.clone() });
        } else if is_judged {
            let mut shown = std::mem::take(&mut reads.evidence.suspicions);
            // With a divergence of its own, the run says that it stands for no other.
            let stands_alone = shown.extract_if(.., |suspicion| suspicion.is_only_stored).count() > 0;
            suspicions.extend(shown.iter().cloned());
            self.shown.extend((!stands_alone).then_some((divergence.cause, shown)));
        } else {
            count_one_aim_less(scout);
        }
        let mut record = reads.result.record();
        scout.result.amend(|own| {
            record
                .warnings
                .retain(|warning| own.warnings.iter().all(|known| known.signature != warning.signature));
            own.warnings.extend(record.warnings);
            own.omissions.extend(record.omissions);
        });
        // The scout has counted the aim.
        reads.evidence.grid.cells.iter_mut().for_each(|cell| cell.aims[0] = 0);
        scout.evidence.add(reads.evidence);
    }

    /// Ends the trial of a seed. True if it still had divergences: it then counts as not reached.
    pub(super) fn give_up(&mut self, seed: u64, answer: &mut Answer) -> bool {
        self.apply_to(seed, answer);
        if answer.evidence.suspicions.extract_if(.., |suspicion| suspicion.is_only_stored).count() == 0 {
            let is_deferred =
                |cell: &&mut Cell| cell.outcome == Outcome::Passed && self.deferred.contains(&seed);
            for cell in answer.evidence.grid.cells.iter_mut().filter(is_deferred) {
                (cell.outcome, cell.why) = (Outcome::Deferred, SAME_DAMAGE.to_owned());
            }
            return false;
        }
        for cell in &mut answer.evidence.grid.cells {
            (cell.outcome, cell.aims[0]) = (Outcome::NotReached, 0);
        }
        self.cut_short.insert(seed)
    }

    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        [(DEFERRED, &self.deferred), (CUT_SHORT, &self.cut_short)].into_iter().filter_map(|(words, seeds)| {
            let seeds = seeds.iter().map(u64::to_string).reduce(|all, next| format!("{all}, {next}"))?;
            Some(format!("{words}. Their seeds: {seeds}."))
        })
    }
}

impl Suspects {
    /// Each with its seed, which is the lowest that has it.
    pub(super) fn one_divergence_of_each_damage(&mut self) -> Vec<(u64, Suspicion)> {
        let (mut causes, mut chosen) = (BTreeSet::new(), Vec::new());
        for (seed, Suspect { answer, .. }) in &mut self.waiting {
            self.divergences.apply_to(*seed, answer);
            let is_first = |found: &&Suspicion| found.is_only_stored && causes.insert(found.cause);
            chosen.extend(
                answer.evidence.suspicions.iter().filter(is_first).map(|found| (*seed, found.clone())),
            );
        }
        chosen
    }
}

impl Campaign<'_> {
    /// Each becomes a suspicion, a warning or nothing. A campaign that may end early confirms a suspicion before it looks
    /// any further.
    pub(super) fn look_into_divergences(&self) {
        let goes_on = || !self.options.cancel.load(Ordering::Relaxed) && !self.crew.left().is_zero();
        let may_end_early = self.options.lasts.is_some() || self.wishes.confirms_at_once;
        loop {
            let mut chosen = self.suspects.lock().one_divergence_of_each_damage();
            if may_end_early {
                chosen.truncate(if self.suspects.lock().has_any_to_confirm() {
                    0
                } else {
                    self.options.jobs.max(1)
                });
            }
            if chosen.is_empty() {
                return;
            }
            let mut answers = BTreeMap::new();
            let work =
                |job, number| Some((number as usize, self.send_the_reads(job, &chosen[number as usize])?));
            let take = |(index, reads): (usize, Answer)| {
                self.announce(chosen[index].0, &reads.evidence.suspicions);
                answers.insert(index, reads);
            };
            let dealer = Dealer::new(0..chosen.len() as u64, self.options.jobs, |number| number);
            dealer.deal_among(|| self.crew.fitting(), goes_on, work, take);
            if answers.is_empty() {
                return;
            }
            // In their order, so that nothing depends on the number of jobs.
            let suspects = &mut *self.suspects.lock();
            for (index, reads) in answers {
                let (seed, divergence) = &chosen[index];
                if let Some(Suspect { answer, .. }) = suspects.waiting.get_mut(seed) {
                    suspects.divergences.learn(answer, divergence, reads);
                }
            }
        }
    }

    /// `None` if the campaign has ended meanwhile.
    fn send_the_reads(&self, job: usize, (seed, divergence): &(u64, Suspicion)) -> Option<Answer> {
        let mut plan = self.suspects.lock().waiting[seed].plan.clone();
        set_aim(&mut plan, &divergence.at);
        let _shown = Confirming::new(format!("seed {seed} runs again, to send its reads"));
        let deadline = SystemTime::now().checked_add(self.crew.left());
        let order = Order { scouts: true, deadline, ..Order::of(Task::bare(self.options, plan)) };
        answer_to(self.options, &mut self.crew.take(job), order).filter(|answer| !answer.is_overdue)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn divergence(at: &str, cause: u64) -> Suspicion {
        Suspicion { at: at.into(), cause, is_only_stored: true, ..Suspicion::default() }
    }

    /// A trial that has passed with three aims.
    fn run(suspicions: Vec<Suspicion>) -> Answer {
        let mut answer = Answer::default();
        answer.evidence.grid.add(Cell { outcome: Outcome::Passed, aims: [3, 3], ..Cell::default() });
        (answer.result.verdict, answer.evidence.suspicions) = (SeedVerdict::Held, suspicions);
        answer
    }

    fn left(answer: &Answer) -> Vec<(&str, u64, bool)> {
        answer.evidence.suspicions.iter().map(|left| (&*left.at, left.cause, left.is_only_stored)).collect()
    }

    #[test]
    fn harmless_reads_defer_the_same_damage_and_no_other() {
        let (mut all, mut scout) = (Divergences::default(), run(vec![divergence("a", 1)]));
        all.learn(&mut scout, &divergence("a", 1), run(Vec::new()));
        assert_eq!((left(&scout), scout.evidence.grid.aims()), (Vec::new(), [3, 3]));

        let mut other = run(vec![divergence("b", 1), divergence("c", 2)]);
        all.apply_to(7, &mut other);
        assert_eq!((left(&other), other.evidence.grid.aims()), (vec![("c", 2, true)], [2, 3]));
        assert!(all.notes().all(|note| note.ends_with("after the sweep. Their seeds: 7.")));

        assert!(all.give_up(7, &mut other));
        assert_eq!((other.evidence.grid.progress(), all.notes().count()), ([0, 1], 2));
    }

    #[test]
    fn a_trial_without_reads_of_its_own_is_deferred_until_the_second_pass_has_passed_it() {
        let (mut all, mut scout) = (Divergences::default(), run(vec![divergence("a", 1)]));
        all.learn(&mut scout, &divergence("a", 1), run(Vec::new()));
        let mut other = run(vec![divergence("b", 1)]);
        assert!(!all.give_up(6, &mut scout) && !all.give_up(7, &mut other));
        let outcome = |answer: &Answer| answer.evidence.grid.cells[0].outcome;
        assert_eq!([outcome(&scout), outcome(&other)], [Outcome::Passed, Outcome::Deferred]);
        assert_eq!(other.evidence.grid.progress(), [1, 1]);

        other.evidence.add(run(Vec::new()).evidence);
        assert_eq!(outcome(&other), Outcome::Passed);
    }

    #[test]
    fn what_the_reads_suspect_is_suspected_wherever_the_damage_is_the_same() {
        let (mut all, mut scout) = (Divergences::default(), run(vec![divergence("a", 1)]));
        all.learn(
            &mut scout,
            &divergence("a", 1),
            run(vec![Suspicion { is_only_stored: false, ..divergence("a", 9) }]),
        );
        let mut other = run(vec![divergence("b", 1)]);
        assert!(!all.give_up(7, &mut other));
        assert_eq!([left(&scout), left(&other)], [[("a", 9, false)], [("b", 9, false)]]);
    }

    #[test]
    fn damage_that_had_healed_before_its_reads_stands_for_no_other() {
        let (mut all, mut scout) =
            (Divergences::default(), run(vec![divergence("a", 1), divergence("b", 1)]));
        all.learn(&mut scout, &divergence("a", 1), run(vec![divergence("a", 5)]));
        all.apply_to(7, &mut scout);
        assert_eq!(left(&scout), [("b", 1, true)]);
    }

    #[test]
    fn a_run_without_a_verdict_stands_for_no_other() {
        let (mut all, mut scout) =
            (Divergences::default(), run(vec![divergence("a", 1), divergence("b", 1)]));
        let mut broken = run(Vec::new());
        broken.result.verdict = SeedVerdict::HarnessFault;
        all.learn(&mut scout, &divergence("a", 1), broken);
        all.apply_to(7, &mut scout);
        assert_eq!(left(&scout), [("b", 1, true), ("a", 1, false)]);
    }
}
