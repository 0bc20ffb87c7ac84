//! The trials of flows. Each technique has a list of first ones, and those come before nearly all other seeds. *The
//! sweep* has each of them once. In a long flow it has only the likeliest trials and injection points, and a second
//! pass then has them all.

use super::draft::{Company, Draft};
use super::draw::Draw;
use super::target::Target;
use super::{Occasion, Search, Survey};
use crate::system::Faults;
use crate::techniques::{Class, Technique};
use reports::record::Cell;
use seedstorm::Plan;
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::shortcuts::AIMS;
use seedstorm::plan::{Kind, Knob, Past, TrialKind, WorldKnobs};
use seedstorm::scenario::{Agenda, Item};
pub(crate) use seedstorm_trials::Subject;
use seedstorm_trials::{PlannedTrial, Points, fingerprint, is_of_service, may_find_nothing, planned_trials};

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
/// With so many steps that may write, the trials come before any survey with a fault.
const LONG_FLOW: u64 = 12;
/// So they do with so many steps of any kind, unless only a survey would check the file's invariants or its replicas.
const LONG_VISIT: usize = 24;
/// The first family has room for so many first trials of each step.
const TRIALS_OF_A_STEP: u64 = 28;
const MOST_STEPS: u64 = 200;
/// With fewer steps to try, all their injection points together take little longer than the boots of a campaign.
const MANY_STEPS: usize = 8;
/// The values of the knob [`AIMS`], from 1.
pub(crate) const CHOICES_OF_AIMS: [Points; 3] = [Points::Likeliest, Points::Others, Points::All];
/// Among the first trials after the sweep, one seed in so many is of another technique. That restarts the system again and again, so
/// one more trial comes first for so many system calls of a start.
const ONE_IN: u64 = 25;
const CALLS_OF_A_START: u64 = 100;
/// Times the median cost of a step.
const DEAR: u64 = 8;
/// Runs leave a snapshot at so many steps of a flow at most.
const MOST_SNAPSHOTS: u64 = 32;

impl Faults {
    pub(crate) fn has_trials(&self) -> bool {
        self.mix.allows(Class::Flows, Kind::FlowTrial)
    }

    /// A file whose `kinds` name any faults has to name the stops that it survives.
    pub(crate) fn allows_trial(&self, how: TrialKind) -> bool {
        let is_survived =
            |kind: Kind| kind.stop().is_none() || self.mix.groups.is_empty() || self.mix.survives(kind);
        how.like().is_none_or(|kind| !self.mix.without.contains(&kind) && is_survived(kind))
    }
}

/// A trial of a step.
#[derive(Clone, Copy)]
struct QueuedTrial<'a> {
    /// Among the subjects.
    place: usize,
    how: TrialKind,
    other: Option<&'a String>,
    /// `None` for a thorough trial.
    aims: Option<Points>,
    /// It comes after the sweep.
    is_deferred: bool,
}

impl Target {
    /// The first trials of a technique, and then its thorough ones, which are of all rounds.
    fn trials<'a>(&self, technique: &str, subjects: &'a [Subject]) -> [Vec<QueuedTrial<'a>>; 2] {
        let first_rounds = if technique == "races" { 3 } else { 2 };
        let of = |(place, it)| planned_trials(technique, it).into_iter().map(move |planned| (planned, place));
        let mut all = Vec::from_iter(subjects.iter().enumerate().flat_map(of));
        all.retain(|(planned, _)| self.system.faults.allows_trial(planned.kind));
        // A step that is far dearer than most is the last of its round, and one that can wait comes a round later.
        let mut costs = Vec::from_iter(subjects.iter().map(|it| it.cost));
        costs.sort_unstable();
        let is_dear = |place: usize| subjects[place].cost > DEAR * costs[costs.len() / 2];
        all.sort_by_key(|(PlannedTrial { round, .. }, place)| {
            let delay = usize::from(is_dear(*place)) + 3 * usize::from(subjects[*place].can_wait);
            (*round >= first_rounds, 2 * round + delay)
        });
        let first = all.partition_point(|(planned, _)| planned.round < first_rounds);
        let queued =
            |&(PlannedTrial { kind, rival, .. }, place): &(PlannedTrial<'a>, usize), aims, is_deferred| {
                QueuedTrial { place, how: kind, other: rival, aims, is_deferred }
            };
        let (first, mut wanted) = (&all[..first], Vec::new());
        if subjects.len() < MANY_STEPS {
            wanted.extend(first.iter().map(|it| queued(it, Some(Points::All), false)));
        } else {
            wanted.extend(
                first.iter().filter(|it| it.0.is_likely).map(|it| queued(it, Some(Points::Likeliest), false)),
            );
            let later = first.iter().filter(|it| it.0.kind != TrialKind::Lag);
            wanted.extend(later.map(|it| queued(it, Some(Points::All), true)));
        }
        [wanted, all.iter().map(|it| queued(it, None, false)).collect()]
    }
}

impl Draw<'_> {
    pub(super) fn trial(&mut self, technique: &str) -> Option<Draft> {
        let subjects = &self.survey.subjects;
        let [first, thorough] = self.target.trials(technique, subjects);
        self.breadth = first.len() as u64;
        let later = || thorough.get((self.turn - self.breadth).checked_rem(thorough.len() as u64)? as usize);
        let QueuedTrial { place, how, other, aims, .. } = *first.get(self.turn as usize).or_else(later)?;
        let Subject { load, name, after, .. } = subjects[place].clone();
        let (other, after) = (other.cloned(), Some(after));
        let trial = Action::FlowTrial { step: name, how, other, at: None, thorough: aims.is_none(), after };
        let at_ms = subjects[..=place].iter().filter(|it| it.load == load).count() as u64 * STEP_MS;
        Some(Draft {
            company: Company::None,
            on_trial: Some(load),
            aims,
            ..Draft::of([Step::new(at_ms, 1, trial)])
        })
    }
}

impl Target {
    pub(super) fn family(&self) -> u64 {
        let usual = if self.system.faults.has_trials() { FAMILY } else { Past::FAMILY };
        self.lone_flow().map_or(usual, |writes| usual.max(writes * TRIALS_OF_A_STEP))
    }

    /// Its steps that may write, if a plain file has nothing but such a flow. The first survey is then only its rehearsal,
    /// and shares the boot of the trials. A survey with a fault may cost a slow application all of its time.
    pub(super) fn lone_flow(&self) -> Option<u64> {
        let (faults, [load]) = (&self.system.faults, &self.system.loads[..]) else { return None };
        let writes = load.workload.flow().iter().filter(|step| !step.is_safe()).count() as u64;
        let is_all = load.targets.len() == 1 && !self.system.checks_more_than_flows();
        let fewest = if is_all && load.workload.flow().len() >= LONG_VISIT { 1 } else { LONG_FLOW };
        (writes >= fewest && faults.is_plain && faults.has_trials() && self.surveys() == 1)
            .then_some(writes.min(MOST_STEPS))
    }

    pub(super) fn plan_of_a_trial(
        &self,
        mut calm: Plan,
        (load, draft): (usize, Draft),
        survey: &Survey,
    ) -> Plan {
        let stride_ms = (survey.subjects.len() as u64).div_ceil(MOST_SNAPSHOTS).max(1) * STEP_MS;
        calm.knobs.insert(ON_TRIAL.name.into(), load as u64 + 1);
        let aims = (1..).zip(CHOICES_OF_AIMS).find(|it| Some(it.1) == draft.aims);
        calm.knobs.extend(aims.map(|(value, _)| (AIMS.name.into(), value)));
        let boot_seed = if aims.is_some() { 0 } else { calm.seed - calm.seed % FAMILY };
        let past = Past::young(boot_seed).longer_by(draft.span_ms - draft.span_ms % stride_ms);
        let world = WorldKnobs { buggify: false, ..WorldKnobs::default() };
        Plan { duration_ms: draft.span_ms + 1, world, ..calm.after(past) }.with_steps(draft.steps)
    }
}

impl Search {
    /// All first trials with their turns: the sweep, and then the other injection points. Each technique comes as often
    /// as it weighs. In a long flow, each request races with itself and is broken off before any has a rival or a
    /// prelude. Its sweep has few trials of service. Elsewhere those come last, since damage to data weighs more.
    fn first_trials<'a>(&self, survey: &'a Survey) -> Vec<(&'static Technique, u64, QueuedTrial<'a>)> {
        let mut all = Vec::new();
        for technique in self.techniques().filter(|it| it.class == Class::Flows) {
            let [first, _] = self.target.trials(technique.name, &survey.subjects);
            let swept = first.iter().filter(|it| !it.is_deferred).count() as u64;
            let first_job = first.iter().position(|it| it.how == TrialKind::JobCrash).map(|it| it as u64);
            all.extend((0_u64..).zip(first).map(|(turn, it)| {
                let waits = match it.how {
                    _ if it.aims != Some(Points::Likeliest) => 0,
                    // The jobs of one application mostly share their queue, and how they are acknowledged.
                    TrialKind::JobCrash if first_job == Some(turn) => 0,
                    _ => u8::from(it.other.is_some() || may_find_nothing(it.how) || is_of_service(it.how)),
                };
                let is_last = is_of_service(it.how) && it.aims != Some(Points::Likeliest);
                let place = turn.checked_sub(swept).unwrap_or(turn) * 1000 / technique.weights[0];
                ((turn >= swept, is_last, waits, place), (technique, turn, it))
            }));
        }
        all.sort_by_key(|(key, _)| *key);
        all.into_iter().map(|(_, trial)| trial).collect()
    }

    /// The turns of those and of the first storms, and how many of them are the sweep.
    fn first_turns(&self, occasion: Occasion<'_>) -> (Vec<(&'static Technique, u64)>, u64) {
        let turns = |it: &'static Technique| {
            (0..self.draft(occasion, it, 0, None).map_or(0, |(draft, _)| draft.breadth))
                .map(move |turn| (it, turn))
        };
        let trials = self.first_trials(occasion.survey);
        let swept = trials.iter().filter(|it| !it.2.is_deferred).count() as u64;
        let mut all = Vec::from_iter(trials.into_iter().map(|(technique, turn, _)| (technique, turn)));
        // An application also gets its first storms, leaks and deploys before the usual faults.
        let of_services = self.techniques().filter(|it| it.class == Class::Services && !all.is_empty());
        let mut later = Vec::from_iter(of_services.flat_map(turns));
        later.sort_by_key(|(_, turn)| *turn);
        all.extend(later);
        (all, swept)
    }

    /// How many first turns have gone by before a seed that is no survey, and whether it has the next.
    fn place_of(&self, seed: u64, swept: u64, survey: &Survey) -> (u64, bool) {
        let number = seed.saturating_sub(self.target.surveys() * (seed / self.target.family() + 1));
        let (one_in, later) = (ONE_IN + survey.start_calls / CALLS_OF_A_START, number.saturating_sub(swept));
        (number - later / one_in, later % one_in != one_in - 1)
    }

    /// The technique of a seed that is no survey, and how many turns that has had.
    pub(super) fn trials_first(&self, occasion: Occasion<'_>) -> Option<(&'static Technique, u64)> {
        let ((first, swept), surveys, seed) =
            (self.first_turns(occasion), self.target.surveys(), occasion.seed);
        // A file that names its `kinds` gives each of them its share from the start.
        let first = if self.target.system.faults.is_plain { first } else { Vec::new() };
        let has_room = first.is_empty() && surveys == 1 && self.target.system.faults.is_plain;
        if let Some(turn) = has_room.then(|| self.short_trials_first(occasion)).flatten() {
            return Some(turn);
        }
        let (trials, has_the_next) = self.place_of(seed, swept, occasion.survey);
        let trials = trials.min(first.len() as u64);
        if let Some(turn) = first.get(trials as usize).filter(|_| has_the_next) {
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

    /// The first trials, also those that come after the sweep.
    pub(super) fn cells(&self, survey: &Survey) -> Vec<Cell> {
        self.first_trials(survey).iter().map(|it| self.cell(&it.2, survey)).collect()
    }

    fn cell(&self, queued: &QueuedTrial<'_>, survey: &Survey) -> Cell {
        let own = &survey.subjects[queued.place];
        Cell {
            is_of_the_sweep: !queued.is_deferred,
            ..self.target.system.cell((own.load, &own.name), queued.how, queued.other)
        }
    }

    pub(crate) fn survey_of_its_agenda(&self) -> Option<u64> {
        let faults = &self.target.system.faults;
        self.target.surveys().checked_sub(1).filter(|_| faults.is_plain && faults.has_trials())
    }

    pub(crate) fn agenda(&self, survey: &Survey) -> Agenda {
        let (trials, system) = (self.first_trials(survey), &self.target.system);
        let swept = trials.iter().filter(|it| !it.2.is_deferred).count() as u64;
        let seeds =
            (0..).filter(|seed| !self.target.is_survey(*seed) && self.place_of(*seed, swept, survey).1);
        let item = |((.., it), seed): ((_, _, QueuedTrial<'_>), u64)| {
            let own = &survey.subjects[it.place];
            let rival =
                survey.subjects.iter().find(|other| other.load == own.load && Some(&other.name) == it.other);
            let traces = Vec::from_iter([own].into_iter().chain(rival).map(|it| it.trace));
            let aims =
                (1 + u64::from(it.other.is_some())) * if it.aims == Some(Points::Likeliest) { 1 } else { 3 };
            let fingerprint = fingerprint(&(&traces, it.how, it.other, it.aims));
            Item {
                seed,
                step: it.place,
                traces,
                fingerprint,
                is_of_the_sweep: !it.is_deferred,
                aims,
                cell: self.cell(&it, survey),
            }
        };
        let has_more = system.checks_more_than_flows() || self.target.surveys() > 1;
        Agenda { items: trials.into_iter().zip(seeds).map(item).collect(), has_more }
    }
}
