//! The trials of flows. Each technique has a list of first ones, and those come before nearly all other seeds.

use super::draft::{Company, Draft};
use super::draw::Draw;
use super::target::Target;
use super::{Occasion, Search, Survey};
use crate::system::Faults;
use crate::techniques::{Class, Technique};
use seedstorm::Plan;
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Kind, Knob, Past, TrialKind, WorldKnobs};
pub(crate) use seedstorm_trials::Subject;
use seedstorm_trials::wishes;

/// The time that a step which may be tried has in a plan.
pub(crate) const STEP_MS: u64 = 2500;
pub(crate) const ON_TRIAL: Knob = Knob {
    name: "on_trial",
    low: 1,
    high: 10,
    about: "The number of the workload whose flow waits for a `flow_trial`",
};
/// So many seeds share a survey in a file with flows. A trial costs a small part of one.
const FAMILY: u64 = 10 * Past::FAMILY;
/// A flow with so many steps that may write has a whole family of first trials, about so many for each.
const LONG_FLOW: u64 = 12;
const TRIALS_OF_A_STEP: u64 = 7;
/// Among the first trials, one seed in so many is of another technique. That restarts the system again and again, so
/// one more trial comes first for so many system calls of a start.
const ONE_IN: u64 = 25;
const CALLS_OF_A_START: u64 = 100;
/// Times the median cost of a step.
const DEAR: u64 = 8;
/// Runs leave a snapshot at so many steps of a flow at most.
const MOST_SNAPSHOTS: u64 = 32;

pub(crate) fn trial_name(step: &str, how: TrialKind, other: Option<&str>) -> String {
    format!("{step}: {}", how.words(other))
}

impl Faults {
    pub(crate) fn has_trials(&self) -> bool {
        self.mix.allows(Class::Flows, Kind::FlowTrial)
    }

    /// A file whose `kinds` name any faults has to name the stops that it survives.
    fn allows_trial(&self, how: TrialKind) -> bool {
        let is_survived =
            |kind: Kind| kind.stop().is_none() || self.mix.groups.is_empty() || self.mix.survives(kind);
        how.like().is_none_or(|kind| !self.mix.without.contains(&kind) && is_survived(kind))
    }
}

impl Draw<'_> {
    /// The trials of a technique in so many rounds are its first ones. After those come thorough ones, of all rounds.
    pub(super) fn trial(&mut self, technique: &str, first_rounds: usize) -> Option<Draft> {
        let subjects = &self.survey.subjects;
        let mut all = Vec::from_iter(
            subjects
                .iter()
                .enumerate()
                .flat_map(|(place, it)| wishes(technique, it).into_iter().map(move |wish| (wish, place))),
        );
        all.retain(|((_, how, _), _)| self.target.system.faults.allows_trial(*how));
        // A step that is far dearer than most is the last of its round, and one that can wait comes a round later.
        let mut costs = Vec::from_iter(subjects.iter().map(|it| it.cost));
        costs.sort_unstable();
        let is_dear = |place: usize| subjects[place].cost > DEAR * costs[costs.len() / 2];
        all.sort_by_key(|((round, ..), place)| {
            let delay = usize::from(is_dear(*place)) + 3 * usize::from(subjects[*place].can_wait);
            (*round >= first_rounds, 2 * round + delay)
        });
        self.breadth = all.partition_point(|((round, ..), _)| *round < first_rounds) as u64;
        let ((_, how, other), place) =
            all[self.turn.checked_sub(self.breadth).unwrap_or(self.turn).checked_rem(all.len() as u64)?
                as usize];
        let Subject { load, name, after, .. } = subjects[place].clone();
        let trial = Action::FlowTrial {
            step: name,
            how,
            other: other.cloned(),
            at: None,
            thorough: self.turn >= self.breadth,
            after: Some(after),
        };
        let at_ms = subjects[..place].iter().filter(|it| it.load == load).count() as u64 * STEP_MS;
        Some(Draft {
            company: Company::None,
            on_trial: Some(load),
            ..Draft::of([Step::new(at_ms, 1, trial)])
        })
    }
}

impl Target {
    pub(super) fn family(&self) -> u64 {
        let usual = if self.system.faults.has_trials() { FAMILY } else { Past::FAMILY };
        self.long_flow().map_or(usual, |writes| writes * TRIALS_OF_A_STEP)
    }

    /// Its steps that may write, if a plain file has nothing but such a flow. The first survey is then only its rehearsal,
    /// and shares the boot of the trials.
    pub(super) fn long_flow(&self) -> Option<u64> {
        let (faults, [load]) = (&self.system.faults, &self.system.loads[..]) else { return None };
        let writes = load.workload.flow().iter().filter(|step| !step.is_safe()).count() as u64;
        (writes >= LONG_FLOW && faults.is_plain && faults.has_trials() && self.surveys() == 1)
            .then_some(writes.min(FAMILY / TRIALS_OF_A_STEP))
    }

    pub(super) fn plan_of_a_trial(
        &self,
        mut calm: Plan,
        (load, draft): (usize, Draft),
        survey: &Survey,
    ) -> Plan {
        let stride_ms = (survey.subjects.len() as u64).div_ceil(MOST_SNAPSHOTS).max(1) * STEP_MS;
        calm.knobs.insert(ON_TRIAL.name.into(), load as u64 + 1);
        let past =
            Past::young(calm.seed - calm.seed % FAMILY).longer_by(draft.span_ms - draft.span_ms % stride_ms);
        let world = WorldKnobs { buggify: false, ..WorldKnobs::default() };
        Plan { duration_ms: draft.span_ms + 1, world, ..calm.after(past) }.with_steps(draft.steps)
    }
}

impl Search {
    /// The turns of all first trials, each technique as often as it weighs.
    fn first_turns(&self, occasion: Occasion<'_>) -> Vec<(&'static Technique, u64)> {
        let turns = |it: &'static Technique| {
            (0..self.draft(occasion, it, 0, None).map_or(0, |(draft, _)| draft.breadth))
                .map(move |turn| (it, turn))
        };
        let mut all = Vec::from_iter(self.techniques().filter(|it| it.class == Class::Flows).flat_map(turns));
        all.sort_by_key(|(it, turn)| turn * 1000 / it.weights[0]);
        // An application also gets its first storms, leaks and deploys before the usual faults.
        let of_services = self.techniques().filter(|it| it.class == Class::Services && !all.is_empty());
        let mut later = Vec::from_iter(of_services.flat_map(turns));
        later.sort_by_key(|(_, turn)| *turn);
        all.extend(later);
        all
    }

    /// The technique of a seed that is no survey, and how many turns that has had.
    pub(super) fn trials_first(&self, occasion: Occasion<'_>) -> Option<(&'static Technique, u64)> {
        let (first, surveys, seed) = (self.first_turns(occasion), self.target.surveys(), occasion.seed);
        // A file that names its `kinds` gives each of them its share from the start.
        let first = if self.target.system.faults.is_plain { first } else { Vec::new() };
        let has_room = first.is_empty() && surveys == 1 && self.target.system.faults.is_plain;
        if let Some(turn) = has_room.then(|| self.short_trials_first(occasion)).flatten() {
            return Some(turn);
        }
        let number = seed.saturating_sub(surveys);
        let one_in = ONE_IN + occasion.survey.start_calls / CALLS_OF_A_START;
        let trials = (number - number / one_in).min(first.len() as u64);
        if let Some(turn) = first.get(trials as usize).filter(|_| number % one_in != one_in - 1) {
            return Some(*turn);
        }
        // With several surveys, a seed has to keep the technique that its own is for.
        let place = if surveys == 1 { seed - trials } else { seed };
        // One storm can cost as much as all first trials, and has its own turn after them.
        let may_wait = surveys == 1 && trials < first.len() as u64;
        let mut turns = (place..).take(self.schedule.len()).map_while(|it| self.turn(it));
        let turn = turns.find(|it| !may_wait || it.technique.class != Class::Services)?;
        let had = first.iter().filter(|(it, _)| *it == turn.technique).count() as u64;
        Some(if had > 0 { (turn.technique, had + turn.number) } else { self.breadth_first(occasion, turn) })
    }

    pub(crate) fn first_trials(&self, survey: &Survey) -> Vec<String> {
        let occasion = Occasion { seed: 0, survey, strategy: Default::default() };
        let drafts = self
            .first_turns(occasion)
            .into_iter()
            .filter_map(|(it, turn)| self.draft(occasion, it, turn, None));
        let name = |step: Step| match step.action {
            Action::FlowTrial { step, how, other, .. } => Some(trial_name(&step, how, other.as_deref())),
            _ => None,
        };
        drafts.flat_map(|(draft, _)| draft.steps).filter_map(name).collect()
    }
}
