//! Faults by call site. A family's survey lists the sites, and some of its other seeds each take the next few of them.

use super::SystemScenario;
use super::blows::{AT_FIRST_START, Blow, Harm};
use super::mix::{Turn, in_turn};
use super::pasts::Beginning;
use super::survey::{Site, Survey};
use crate::kinds::Technique;
use reports::marks::Age;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::Plan;
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Kind, Past, When};
use seedstorm::scenario::Choice;

/// Between two faults of a seed, beyond the time that the system takes to serve again.
pub(super) const STEP_MS: u64 = 400;
/// For so long before a power loss, disks may take nothing. Whatever is acknowledged meanwhile is then lost for certain.
pub(super) const STALL_MS: u64 = 100;
/// The load goes on for so long after the last fault is due.
pub(super) const TAIL_MS: u64 = 700;
/// So many stops hit one first start.
pub(super) const MOST_AT_FIRST_START: usize = 8;

/// Which sites a seed aims at.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Aim {
    /// Those of a system that serves.
    Serving(Harm),
    /// Those that only the way back from a fault reaches. The seed has that fault first.
    Recovery(Harm),
    /// Those before a machine is first ready, and then a few of those that serve.
    FirstStart,
}

/// From which end a seed goes through a list of sites.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Direction {
    Forwards,
    Backwards,
}

/// What the faults of one seed are drawn from.
pub(super) struct Draw<'a> {
    pub(super) scenario: &'a SystemScenario,
    pub(super) sites: &'a [Site],
    pub(super) step_ms: u64,
    /// How many seeds with this aim have come before.
    pub(super) turn: u64,
    pub(super) direction: Direction,
    pub(super) rng: Rng,
}

impl SystemScenario {
    /// The plan of a survey. `plan` has no faults yet.
    pub(super) fn survey(&self, mut plan: Plan, choice: Choice) -> Plan {
        let mut rng = Rng::named(plan.seed, Purpose::Plan, "survey");
        if let Some(fault) = self.survey_fault(&plan, &mut rng) {
            plan.faults.extend(self.stalls_before(&fault).chain([fault.clone()]).map(Into::into));
        }
        let end_ms = plan.faults.last().map_or(0, |fault| fault.at_ms + fault.for_ms);
        plan.duration_ms = plan.duration_ms.min(end_ms + TAIL_MS);
        plan.faults.iter_mut().for_each(|fault| fault.at_ms = fault.at_ms.min(plan.duration_ms));
        self.beginning_with(plan, Beginning::Shared(Age::GrownUp), choice)
    }

    /// Stalled disks for the machines of a power loss, which last until just after it.
    fn stalls_before<'a>(&self, fault: &'a Step) -> impl Iterator<Item = Step> + 'a {
        let stalls = fault.kind() == Kind::PowerLoss && self.may_draw(Technique::Sites, Kind::StalledDisk);
        let stall = |node: &str| {
            let action = Action::StalledDisk { node: node.to_owned() };
            Step::new(fault.at_ms - STALL_MS, STALL_MS + 1, action)
        };
        fault.action.machines().into_iter().filter(move |_| stalls).map(stall)
    }

    /// The plan of a seed whose turn it is among `aims`. One that has no sites passes its seed on to the next. If the seed
    /// before has come the same way, it has taken that aim's next sites, so this one takes some from the far end.
    pub(super) fn in_turn_at_sites(
        &self,
        calm: &Plan,
        (aims, turn): (&[Aim], u64),
        survey: &Survey,
        choice: Choice,
    ) -> Option<Plan> {
        let at = |turn| {
            let aim = in_turn(aims, turn)?;
            Some((aim.0, self.aimed_at_sites(calm.clone(), aim, survey, choice)?))
        };
        let (aim, plan) = (0..aims.len() as u64).find_map(|later| at(turn.saturating_add(later)))?;
        let aims_too = |seed| matches!(self.system.turn(seed), Some(Turn::Of(it, _)) if it.technique == Technique::Sites);
        let has_one_before = (calm.seed - calm.seed % Past::FAMILY..calm.seed).any(aims_too);
        if has_one_before && at(turn.saturating_sub(1)).is_none() {
            return self.drawn_at_sites(calm.clone(), (aim, turn, Direction::Backwards), survey, choice);
        }
        Some(plan)
    }

    /// The plan of a seed that aims at sites. `None` if there are none for it.
    pub(super) fn aimed_at_sites(
        &self,
        plan: Plan,
        (aim, turn): (Aim, u64),
        survey: &Survey,
        choice: Choice,
    ) -> Option<Plan> {
        self.drawn_at_sites(plan, (aim, turn, Direction::Forwards), survey, choice)
    }

    fn drawn_at_sites(
        &self,
        plan: Plan,
        (aim, turn, direction): (Aim, u64, Direction),
        survey: &Survey,
        choice: Choice,
    ) -> Option<Plan> {
        let (sites, step_ms) = (&survey.sites[..], STEP_MS + survey.return_ms);
        let rng = Rng::named(plan.seed, Purpose::Plan, "sites");
        let mut draw = Draw { scenario: self, sites, step_ms, turn, direction, rng };
        let (faults, needed_ms, beginning) = match aim {
            Aim::Serving(harm) => draw.serving(harm)?,
            Aim::Recovery(harm) => {
                let survey = Plan { seed: plan.seed - plan.seed % Past::FAMILY, ..plan.clone() };
                let first =
                    self.survey_fault(&survey, &mut Rng::named(survey.seed, Purpose::Plan, "survey"))?;
                draw.recovery(harm, first)?
            }
            Aim::FirstStart => {
                let first_start = draw.first_start();
                draw.with_sequel(first_start, plan.seed)?
            }
        };
        let mut plan = Plan { duration_ms: plan.duration_ms.min(needed_ms), ..plan }.with_steps(faults);
        // A file may give faults less time than these would take.
        plan.faults.iter_mut().for_each(|fault| fault.at_ms = fault.at_ms * plan.duration_ms / needed_ms);
        plan.faults.sort_by_key(|fault| fault.at_ms);
        Some(self.beginning_with(plan, beginning, choice))
    }
}

/// The faults of a seed, how long its load has to last, and what comes before.
pub(super) type Drawn = (Vec<Step>, u64, Beginning);

/// Two faults at one call would be one, so a second one for a site waits for its next visit.
fn add(faults: &mut Vec<Step>, fault: Step, when: When) {
    let earlier = faults
        .iter()
        .filter_map(|it| it.when.as_ref())
        .filter(|other| other.cue == when.cue && other.on == when.on);
    let nth = earlier.count() as u64 + 1;
    faults.push(fault.aimed(when.nth(nth)));
}

impl<'a> Draw<'a> {
    /// The seed's share of the sites that `rank` gives a place, the lowest first, each with its blow. Seeds take turns
    /// among the lists and go round each. Within a list the blows take turns, so that a seed has some of each.
    pub(super) fn take(
        &self,
        lists: &[&[Blow]],
        most: usize,
        rank: impl Fn(&Site) -> Option<usize>,
    ) -> Vec<(&'a Site, Blow)> {
        let mut ranked = Vec::from_iter(self.sites.iter().filter_map(|site| Some((rank(site)?, site))));
        ranked.sort_by_cached_key(|(rank, site)| (*rank, site.call.to_string(), &site.group));
        let targets = |blows: &&[Blow]| {
            let mut all = Vec::new();
            for blow in blows.iter().filter(|blow| self.scenario.may_draw(Technique::Sites, blow.2)) {
                all.extend(
                    ranked
                        .iter()
                        .filter(|(_, site)| blow.fits(site))
                        .map(|(_, site)| (*site, *blow))
                        .enumerate(),
                );
            }
            all.sort_by_key(|(place, _)| *place);
            if self.direction == Direction::Backwards {
                all.reverse();
            }
            Some(Vec::from_iter(all.into_iter().map(|(_, target)| target))).filter(|all| !all.is_empty())
        };
        let lists = Vec::from_iter(lists.iter().filter_map(targets));
        let Some(round) = self.turn.checked_div(lists.len() as u64) else { return Vec::new() };
        let list = &lists[(self.turn % lists.len() as u64) as usize];
        let first = (round % list.len() as u64) as usize * most % list.len();
        list.iter().cycle().skip(first).take(most).copied().collect()
    }

    /// The faults for rare sites wait all the time. Those for busy ones come one after the other.
    fn serving(&mut self, harm: Harm) -> Option<Drawn> {
        let (most_rare, most_busy) = if harm == Harm::Pause { (1, 2) } else { (4, 6) };
        let is_rare = |site: &Site| site.visits > 0 && !site.is_busy();
        let rare = self.take(harm.blows(), most_rare, |site| is_rare(site).then_some(site.visits));
        let busy =
            self.take(harm.blows(), most_busy, |site| site.is_busy().then_some(usize::MAX - site.visits));
        let span_ms = self.sites.iter().map(|site| site.last_ms).max()?;
        let is_young = rare.iter().any(|(site, _)| site.dwindles());
        let (mut faults, mut next_ms, mut needed_ms) = (Vec::new(), 0, 0);
        for (site, blow) in &rare {
            let (fault, when) = blow.at(site, &mut self.rng)?;
            needed_ms = needed_ms.max(if is_young { site.last_ms } else { span_ms / site.visits as u64 });
            add(&mut faults, fault, when);
        }
        for (site, blow) in &busy {
            let (fault, when) = blow.at(site, &mut self.rng)?;
            let at_ms = next_ms + self.rng.below(STEP_MS / 2);
            next_ms += if harm == Harm::Pause { fault.for_ms } else { self.step_ms };
            needed_ms = needed_ms.max(at_ms + STEP_MS);
            faults.push(Step { at_ms, ..fault }.aimed(when.nth(self.rng.between(1, 3))));
        }
        let age = if is_young { Age::FirstStart } else { Age::GrownUp };
        (!faults.is_empty()).then_some((faults, needed_ms + TAIL_MS, Beginning::Shared(age)))
    }

    /// All wait from the first fault on. Each stop is followed by another recovery, in which the next site comes.
    fn recovery(&mut self, harm: Harm, first: Step) -> Option<Drawn> {
        let is_operation = first.kind() == Kind::Operation;
        let most = match harm {
            // A second stop would hit the very try that is to show what the first has left.
            Harm::Interruption => 1,
            _ if harm == Harm::Pause || is_operation => 2,
            _ => 7,
        };
        let rank = |site: &Site| site.after_fault_ms.filter(|_| site.visits == 0).map(|ms| ms as usize);
        let taken = self.take(harm.blows(), most, rank);
        let latest_ms = taken.iter().filter_map(|(site, _)| site.after_fault_ms).max()?;
        let mut faults = vec![self.first_of_a_pair(&first, &taken).unwrap_or(first.clone())];
        for (site, blow) in &taken {
            let (fault, when) = blow.at(site, &mut self.rng)?;
            add(&mut faults, Step { at_ms: first.at_ms, ..fault }, when);
        }
        let mut needed_ms = first.at_ms + latest_ms + self.step_ms.min(2 * STEP_MS) * faults.len() as u64;
        // A stop ends a command. The next one comes to the other site, and meets what was left behind.
        for _ in taken.iter().filter(|_| self.is_one_command(&first)) {
            faults.push(Step { at_ms: needed_ms + self.step_ms, ..first.clone() });
            needed_ms += self.step_ms + latest_ms + TAIL_MS;
        }
        Some((faults, needed_ms, Beginning::Shared(Age::GrownUp)))
    }

    fn is_one_command(&self, fault: &Step) -> bool {
        let Some(name) = fault.action.operation() else { return false };
        self.scenario.system.operations.iter().any(|it| it.name == name && !it.has_steps)
    }

    /// In every other seed, a stop of the survey waits for a site too, so that recovery has something to repair.
    fn first_of_a_pair(&mut self, first: &Step, taken: &[(&Site, Blow)]) -> Option<Step> {
        let is_busy = |site: &&Site| site.is_busy() && site.is_on_disk() && site.group == taken[0].0.group;
        let site = *self.rng.pick(&Vec::from_iter(self.sites.iter().filter(is_busy)))?;
        let blows = Vec::from_iter(Harm::Stop.blows()[0].iter().filter(|blow| blow.fits(site)));
        let (_, when) = self.rng.pick(&blows)?.at(site, &mut self.rng)?;
        let stops_it = first.action.machines().contains(&when.on.as_deref()?);
        (stops_it && self.rng.chance(0.5)).then(|| first.clone().aimed(when))
    }

    /// In the order in which they come, so that the start after one stop reaches the next.
    fn first_start(&mut self) -> Option<Drawn> {
        let mut faults = Vec::new();
        for (site, blow) in self.take(&AT_FIRST_START, MOST_AT_FIRST_START, |site| site.at_first_start) {
            let (fault, when) = blow.at(site, &mut self.rng)?;
            add(&mut faults, fault, when.in_the_whole_run());
        }
        (!faults.is_empty()).then_some((faults, TAIL_MS, Beginning::OwnBoot))
    }
}
