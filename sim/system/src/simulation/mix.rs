//! Which technique a seed is given to. Seeds take turns, so that even a short campaign has had each of them.

use super::SystemScenario;
use super::blows::Harm;
use super::pasts::Beginning;
use super::sites::Aim;
use super::survey::Survey;
use super::techniques::Setting;
use crate::kinds::{Share, Technique};
use crate::system::{Faults, System};
use reports::marks::Age;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::plan::model::{Property, Step};
use seedstorm::plan::{Kind, Past};
use seedstorm::scenario::Choice;
use seedstorm::{Plan, Strategy};

/// How often a technique draws before it is taken to have nothing for this system.
const TRIES: usize = 20;

/// The seeds of a plain file's family after its survey, each by the first letter of its technique, and `w` for the swarm.
/// What finds most for its cost comes first. A single machine has only its clients' calls, and somebody else's service
/// has nothing but calls.
const LONE: &str = "sswsstpsscwstdspwswtswsw";
const SEVERAL: &str = "scwsstpsscwstdspwcwtswsw";
const WITH_EXTERNAL: &str = "cscstpscsswstdspwcwtscsw";
/// Seeds that aim at sites have none of the file's triggers.
const WITH_TRIGGERS: &str = "wwswcwtwswpwswdwcwswtwsw";

/// Faults other than those of the swarm begin within this time, unless the file has its own: they aim, so more of it
/// would mostly be calm.
const BRIEF_MS: u64 = 6000;

/// What the seeds of [`Technique::Sites`] aim at, one after the other.
const AIMS: [Aim; 20] = {
    use {Aim::*, Harm::*};
    [
        Serving(Stop),
        Recovery(Stop),
        Serving(Error),
        Serving(Stop),
        Serving(Pause),
        FirstStart,
        Recovery(Stop),
        Serving(Stop),
        FirstStart,
        Serving(Pause),
        Serving(Stop),
        Recovery(Stop),
        Serving(Error),
        FirstStart,
        Serving(Pause),
        Serving(Stop),
        Recovery(Error),
        FirstStart,
        Serving(Stop),
        Recovery(Pause),
    ]
};

/// What a seed is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Turn {
    Survey,
    /// With the number of seeds that the technique has had before.
    Of(Share, u64),
}

/// The item with this number in a list that repeats, and how often it has come before.
pub(super) fn in_turn<T: Copy + PartialEq>(list: &[T], number: u64) -> Option<(T, u64)> {
    let (rounds, place) = (number.checked_div(list.len() as u64)?, (number % list.len() as u64) as usize);
    let count = |part: &[T]| part.iter().filter(|other| **other == list[place]).count() as u64;
    Some((list[place], rounds * count(list) + count(&list[..place])))
}

impl Faults {
    pub(super) fn has(&self, technique: Technique) -> bool {
        self.shares.iter().any(|share| share.technique == technique)
    }

    /// Faults during the first start leave no room for the past that sites need.
    pub(super) fn has_surveys(&self) -> bool {
        self.has(Technique::Sites) && !self.at_start
    }
}

impl System {
    /// `None` for a file without faults.
    pub(super) fn turn(&self, seed: u64) -> Option<Turn> {
        let Faults { shares, groups, is_plain, .. } = &self.faults;
        if self.faults.has_surveys() && seed.is_multiple_of(Past::FAMILY) {
            return Some(Turn::Survey);
        }
        let surveys = if self.faults.has_surveys() { seed / Past::FAMILY + 1 } else { 0 };
        let letters = match &self.machines[..] {
            _ if !self.faults.triggers.is_empty() => WITH_TRIGGERS,
            [_] => LONE,
            all if all.iter().any(|machine| machine.is_external) => WITH_EXTERNAL,
            _ => SEVERAL,
        };
        let letter = |share: &Share| {
            if share.technique == Technique::Swarm { "w" } else { &share.technique.name()[..1] }
        };
        let of = |wanted: char| shares.iter().find(|share| letter(share).starts_with(wanted)).copied();
        // Each entry of `kinds` weighs the same.
        let weighed =
            |share: &Share| vec![*share; if share.technique == Technique::Swarm { groups.len() } else { 1 }];
        // Every third seed is for an upgrade or an operation, if the file has any.
        let mut maintenance = shares.iter().copied().filter(|share| share.technique.is_maintenance()).cycle();
        let pair = |letters: &[u8]| {
            Vec::from_iter(
                maintenance.next().into_iter().chain(letters.iter().filter_map(|it| of((*it).into()))),
            )
        };
        let shares = match is_plain {
            true => Vec::from_iter(letters.as_bytes().chunks(2).flat_map(pair)),
            false => Vec::from_iter(shares.iter().flat_map(weighed)),
        };
        in_turn(&shares, seed - surveys).map(|(share, turn)| Turn::Of(share, turn))
    }
}

impl SystemScenario {
    /// Whether the file lets a technique draw a kind.
    pub(super) fn may_draw(&self, technique: Technique, kind: Kind) -> bool {
        let Faults { shares, without, .. } = &self.system.faults;
        let is_left_out = without.contains(&kind.name());
        !is_left_out
            && shares.iter().any(|it| it.technique == technique && it.only.is_none_or(|only| only == kind))
    }

    /// The plan of a seed as the file asks for it.
    pub(super) fn mixed(&self, calm: Plan, choice: Choice, survey: &Survey) -> Plan {
        let (faults, mut rng) = (&self.system.faults, Rng::named(calm.seed, Purpose::Plan, "system"));
        let turn = self.system.turn(calm.seed);
        if turn == Some(Turn::Survey) {
            return self.survey(calm, choice);
        }
        if let Some(Turn::Of(Share { technique: Technique::Sites, .. }, turn)) = turn
            && let Some(plan) = self.in_turn_at_sites(&calm, (&AIMS, turn), survey, choice)
        {
            return plan;
        }
        if let Some(Turn::Of(share, turn)) = turn
            && let Some(plan) = self.maintenance_at_sites(&calm, (share.technique, turn), survey, choice)
        {
            return plan;
        }
        if let Some(Turn::Of(share, turn)) = turn
            && let Some(faults) = self.timed_pairs((share.technique, turn), &calm, choice)
        {
            return self.beginning_with(calm.with_steps(faults), Beginning::Shared(Age::GrownUp), choice);
        }
        let mut plan = calm;
        for (index, (trigger, _)) in faults.triggers.iter().enumerate() {
            plan.knobs.insert(Plan::trigger_knob(index), rng.between(1, trigger.among.unwrap_or(5)));
        }
        // The others stand in for a technique that has nothing for this system, the swarm first.
        let own = if let Some(Turn::Of(share, turn)) = turn { Some((share, turn)) } else { None };
        let shares = own.into_iter().chain(faults.shares.iter().map(|share| (*share, plan.seed)));
        for (share, turn) in shares {
            let takes_long = share.technique == Technique::Swarm || share.technique.is_maintenance();
            let is_brief = !takes_long && !faults.has_duration && faults.triggers.is_empty();
            let duration_ms = if is_brief { BRIEF_MS } else { plan.duration_ms };
            let tried = Plan { duration_ms, ..plan.clone() };
            let mut faults = self.faults_of((share, turn), &tried, &mut rng, choice.strategy);
            if !faults.is_empty() {
                if own == Some((share, turn))
                    && self.is_also_preempted((share.technique, turn), &tried, choice)
                {
                    self.preempt_beside(&mut faults, &tried, &mut rng);
                }
                return self.with_past(tried.with_steps(faults), choice);
            }
        }
        self.with_past(plan, choice)
    }

    /// Whether the file and the command leave it to the campaign what the swarm's seeds are for.
    fn has_a_free_hand(&self, choice: Choice) -> bool {
        let faults = &self.system.faults;
        let is_plain = faults.is_plain && faults.triggers.is_empty() && !faults.at_start;
        is_plain && faults.has(Technique::Swarm) && choice.strategy != Strategy::Random
    }

    /// The faults of the few seeds in which one thing has to follow closely on another, which chance seldom does.
    fn timed_pairs(
        &self,
        (technique, turn): (Technique, u64),
        plan: &Plan,
        choice: Choice,
    ) -> Option<Vec<Step>> {
        match technique {
            _ if !self.has_a_free_hand(choice) => None,
            Technique::Operations => self.operation_beside_a_cut(turn, plan),
            Technique::Calls => self.late_commits(turn, plan),
            _ => self.succession(technique, turn, plan),
        }
    }

    /// Each stall tries one place, so preemption goes on finding races when a single machine has met each kind of the
    /// swarm. From the second family on it joins the seeds with few kinds. They keep their faults, and a program that
    /// shares no memory is left alone.
    fn is_also_preempted(&self, (technique, turn): (Technique, u64), plan: &Plan, choice: Choice) -> bool {
        let has_few_kinds = technique == Technique::Swarm && !turn.is_multiple_of(3);
        has_few_kinds
            && self.system.machines.len() == 1
            && plan.seed >= Past::FAMILY
            && self.has_a_free_hand(choice)
    }

    /// From the first of the faults on, so that the run is no longer than it was.
    fn preempt_beside(&self, faults: &mut Vec<Step>, plan: &Plan, rng: &mut Rng) {
        let at_ms = faults.iter().map(|fault| fault.at_ms).min().unwrap_or(0);
        let rest = Plan { duration_ms: plan.duration_ms.saturating_sub(at_ms).max(1), ..plan.clone() };
        let share = Share { technique: Technique::Preemption, only: None };
        let stalls = self.faults_of((share, 0), &rest, rng, Strategy::Swarm);
        faults.splice(..0, stalls.into_iter().map(|fault| Step { at_ms, ..fault }));
    }

    /// Some seeds of an upgrade or an operation aim: at the sites that their family's survey has met inside one, or they
    /// operate while a thread stands still.
    fn maintenance_at_sites(
        &self,
        calm: &Plan,
        (technique, turn): (Technique, u64),
        survey: &Survey,
        choice: Choice,
    ) -> Option<Plan> {
        let mut rng = Rng::named(calm.seed, Purpose::Plan, technique.name());
        let round = match technique {
            Technique::Operations if self.may_draw(technique, Kind::Operation) => {
                turn / self.system.operations.len() as u64
            }
            // Every third seed, once each shape of an upgrade has been drawn.
            Technique::Upgrades if turn > 4 => turn - 1,
            _ => return None,
        };
        let surveyed = self.surveyed_maintenance(calm.seed, 0, &mut rng).map(|it| Technique::of(it.kind()));
        let at = |harm| self.aimed_at_sites(calm.clone(), (Aim::Recovery(harm), round / 3), survey, choice);
        // The seeds of `sites` have the other stops inside an operation.
        let interrupted = || (technique == Technique::Operations).then(|| at(Harm::Interruption)).flatten();
        let into_it = || interrupted().or_else(|| at(Harm::Stop));
        let aimed = (round % 3 == 1 && surveyed == Some(technique)).then(into_it).flatten();
        if aimed.is_some() || round % 3 == 0 || technique == Technique::Upgrades {
            return aimed;
        }
        let mut plan =
            self.aimed_at_sites(calm.clone(), (Aim::Serving(Harm::Pause), round), survey, choice)?;
        self.operate_during_pauses(turn, &mut plan, &mut rng);
        Some(plan)
    }

    fn faults_of(
        &self,
        (share, turn): (Share, u64),
        plan: &Plan,
        rng: &mut Rng,
        strategy: Strategy,
    ) -> Vec<Step> {
        if share.technique == Technique::Swarm {
            return self.swarm(turn, plan, rng, strategy);
        }
        let setting = Setting { system: &self.system, input: self.input(plan, Vec::new()), turn };
        let mut rng = Rng::named(plan.seed, Purpose::Plan, share.technique.name());
        if share.technique.is_maintenance() {
            let mut faults = match share.technique {
                Technique::Upgrades => self.upgrades(turn, plan, &mut rng),
                _ => self.operations(turn, plan, &mut rng),
            };
            let is_own = |kind: Kind| kind.has(Property::Operated);
            faults.retain(|it| !is_own(it.kind()) || self.may_draw(Technique::of(it.kind()), it.kind()));
            faults.sort_by_key(|fault| fault.at_ms);
            return faults;
        }
        let is_wanted = |fault: &Step| {
            share.only.is_none_or(|kind| fault.kind() == kind) && self.may_draw(share.technique, fault.kind())
        };
        let draw = |_| Vec::from_iter(share.technique.draw(&mut rng, &setting).into_iter().filter(is_wanted));
        let mut faults = (0..TRIES).map(draw).find(|faults| !faults.is_empty()).unwrap_or_default();
        faults.sort_by_key(|fault| fault.at_ms);
        faults
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_item_of_a_list_that_repeats_counts_its_own_turns() {
        let turns = Vec::from_iter((0..7).filter_map(|number| in_turn(&['a', 'b', 'a'], number)));
        assert_eq!(turns, [('a', 0), ('b', 0), ('a', 1), ('a', 2), ('b', 1), ('a', 3), ('a', 4)]);
        assert_eq!(in_turn::<char>(&[], 3), None);
    }
}
