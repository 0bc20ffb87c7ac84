//! What surveys have learned, for the seeds whose plans are drawn from that; see [`crate::Scenario::survey_for`].
//!
//! A survey is a seed like any other, and mostly one that has just run. Where it has not, as in a shard, it is run for its
//! findings alone. So no seed's plan depends on which others a campaign has.

use super::attempt::place_to_a_verdict;
use super::order::Answer;
use super::{SweepOptions, Task, WorkerSlot};
use crate::Plan;
use crate::evidence::Evidence;
use crate::scenario::Selection;
use parking_lot::Mutex;
use reports::record::Origin;
use std::collections::BTreeMap;
use std::time::SystemTime;

/// Jobs are at different families, but never far apart.
const KEPT: usize = 256;

const FRUITLESS: &str = "A survey did not come far enough to list the call sites, so the seeds that aim at them \
    had faults at random times in their place. If it ran out of time, raise --seed-wall-limit.";

/// A plan that a campaign is to run.
#[derive(Clone)]
pub(super) struct Drawn {
    pub(super) plan: Plan,
    pub(super) origin: Option<Origin>,
    /// What the campaign has to know of its survey.
    pub(super) of_the_survey: Evidence,
}

#[derive(Default)]
pub(super) struct Surveys(Mutex<BTreeMap<u64, String>>);

impl Surveys {
    /// Keeps the findings of a seed's own run, if it has any.
    pub(super) fn note(&self, seed: u64, answer: &mut Answer) {
        answer.evidence.survey.take().into_iter().for_each(|findings| self.keep(seed, findings));
    }

    pub(super) fn findings(&self, seed: u64) -> Option<String> {
        self.0.lock().get(&seed).cloned()
    }

    fn keep(&self, seed: u64, findings: String) {
        let mut known = self.0.lock();
        if known.len() >= KEPT {
            known.pop_first();
        }
        known.insert(seed, findings);
    }

    /// `None` if it was cancelled, or its survey has not ended by the `deadline`.
    pub(super) fn draw(
        &self,
        options: &SweepOptions,
        worker: &mut Option<WorkerSlot>,
        seed: u64,
        deadline: Option<SystemTime>,
    ) -> Option<Drawn> {
        let Selection { scenario, choice, .. } = &options.scenario;
        let Some(survey) = scenario.survey_for(seed, *choice) else {
            let (plan, origin) = options.scenario.draw(seed, None);
            return Some(Drawn { plan, origin, of_the_survey: Evidence::default() });
        };
        let (known, mut told) = (self.0.lock().get(&survey).cloned(), Evidence::default());
        let findings = match known {
            Some(findings) => findings,
            None => {
                let task = Task::bare(options, options.scenario.plan(survey));
                let found = match place_to_a_verdict(options, worker, task, deadline) {
                    Ok(answer) if answer.is_overdue => return None,
                    Ok(answer) => {
                        // Any other survey is among the seeds of the campaign, and reports these itself.
                        let omissions = answer
                            .result
                            .record()
                            .omissions
                            .into_iter()
                            .filter(|_| survey < options.first_seed);
                        told.notes.extend(omissions.map(|clause| format!("In seed {survey}, {clause}.")));
                        answer.evidence
                    }
                    Err(reason) => reason.map(|_| Evidence::default())?,
                };
                (told.sites, told.grid) = (found.sites, found.grid);
                let findings = found.survey.unwrap_or_default();
                self.keep(survey, findings.clone());
                findings
            }
        };
        told.notes.extend(findings.is_empty().then(|| FRUITLESS.to_owned()));
        let (plan, origin) = options.scenario.draw(seed, Some(&findings));
        Some(Drawn { plan, origin, of_the_survey: told })
    }
}
