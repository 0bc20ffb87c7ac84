//! What a technique draws from, and the choices that all of them make in the same way.

use super::draft::{Beginning, Company, Draft};
use super::hand::{Hand, in_turn, magnitude};
use super::survey::Survey;
use super::target::{FULL_LOAD_MS, Target};
use crate::techniques::Class;
use reports::marks::Age;
use rt::sim::rng::Rng;
use seedstorm::Strategy;
use seedstorm::plan::model::{Deed, Property, Step};
use seedstorm::plan::{Cue, Kind, When};

/// The load goes on for so long after the last fault is due.
pub(super) const TAIL_MS: u64 = 500;
/// Most faults aim, so more time than this would mostly be calm.
const WINDOW_MS: u64 = 2500;

/// Simulated TCP gives up after a minute, and not after fifteen. A longer cut would leave connections half open that
/// Linux keeps.
pub(super) const LONGEST_CUT_MS: u64 = 50_000;

/// How long the main fault of a seed lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Length {
    Instant,
    Short,
    /// It outlasts elections and short leases.
    Long,
    /// It turns into a lull.
    Minutes,
    BelowATimeout,
    AboveATimeout,
}

pub(super) const LENGTHS: [Length; 7] = {
    use Length::*;
    [Short, Long, Instant, AboveATimeout, Minutes, BelowATimeout, Long]
};

pub(super) struct Draw<'a> {
    pub(super) target: &'a Target,
    pub(super) survey: &'a Survey,
    pub(super) strategy: Strategy,
    pub(super) class: Class,
    /// How many seeds the technique has had before.
    pub(super) turn: u64,
    pub(super) hand: Hand,
    pub(super) rng: Rng,
    pub(super) length: Length,
    pub(super) is_companion: bool,
    /// Its last fault may last for minutes.
    pub(super) may_lull: bool,
    /// The machine that a companion is to hit too.
    pub(super) place: Option<String>,
    /// What a technique of call sites leaves here: how many seeds its first pass takes.
    pub(super) breadth: u64,
}

impl Draw<'_> {
    pub(super) fn allows(&self, kind: Kind) -> bool {
        self.target.system.faults.mix.allows(self.class, kind)
    }

    /// Whether the file promises to survive a kind of the groups, or says nothing about those.
    pub(super) fn is_survived(&self, kind: Kind) -> bool {
        let mix = &self.target.system.faults.mix;
        !mix.without.contains(&kind) && (mix.groups.is_empty() || mix.survives(kind))
    }

    /// The machines to which no workload talks. Those that were seen to answer others come first, and the last of the file
    /// among them, which is more likely the user's own program than a stock database.
    pub(super) fn dependencies(&self) -> Vec<String> {
        let system = &self.target.system;
        let serves = |name: &String| {
            system.loads.iter().flat_map(|it| &it.targets).any(|it| system.machines[*it].name == *name)
        };
        let mut all = Vec::from_iter(self.target.own.iter().rev().filter(|name| !serves(name)).cloned());
        let replies = || self.survey.sites.iter().filter(|site| site.call.deed == Deed::Reply);
        all.sort_by_key(|name| !replies().any(|site| site.machines.contains(name)));
        all
    }

    /// Each of these has one turn in a round. With the number of that round.
    pub(super) fn in_rounds<T: Clone>(&self, all: &[T]) -> Option<(T, usize)> {
        let (place, round) = in_turn(&Vec::from_iter(0..all.len()), self.turn)?;
        Some((all[place].clone(), round as usize))
    }

    /// Faults that need a grown system, and no others beside them.
    pub(super) fn undisturbed(&self, steps: impl IntoIterator<Item = Step>) -> Option<Draft> {
        let (faults, beginning) = (&self.target.system.faults, Some(Beginning::Shared(Age::GrownUp)));
        (!faults.at_start).then(|| Draft { beginning, company: Company::None, ..Draft::of(steps) })
    }

    /// The next of those that the file allows.
    pub(super) fn kind(&mut self, kinds: &[Kind]) -> Option<Kind> {
        let allowed = Vec::from_iter(kinds.iter().copied().filter(|kind| self.allows(*kind)));
        self.hand.deal(&allowed)
    }

    /// The next of these. Half of the time that is the leader, if the file can tell it.
    pub(super) fn machine(&mut self, names: &[String]) -> Option<String> {
        let leader = self.target.input.selectors.first();
        let deck = Vec::from_iter(names.iter().flat_map(|name| leader.into_iter().chain([name])));
        self.place.clone().filter(|place| deck.contains(&place)).or(self.hand.deal(&deck).cloned())
    }

    /// By the clock, which nearly always is between two requests; or in the middle of what the system is busy with.
    pub(super) fn moment(&mut self) -> Option<When> {
        let deck = [None, Some((Deed::Reply, Cue::Message)), Some((Deed::Write, Cue::Change("*".into())))];
        let (deed, cue) = self.hand.deal(&deck)??;
        let comes = self.survey.sites.iter().any(|site| site.call.deed == deed && site.is_busy());
        comes.then(|| When::new(cue).nth(self.magnitude(1, 4)))
    }

    pub(super) fn magnitude(&mut self, low: u64, high: u64) -> u64 {
        magnitude(&mut self.rng, low, high)
    }

    /// A magnitude in the lower half of its scale, or in the upper one, by turns.
    pub(super) fn size(&mut self, low: u64, high: u64) -> u64 {
        let middle = (low * high).isqrt();
        let (low, high) = self.hand.deal(&[(middle, high), (low, middle)]).unwrap_or((low, high));
        self.magnitude(low, high)
    }

    /// For the last fault of a seed. Only that may last for minutes, since nobody knows when a lull ends.
    pub(super) fn length_ms(&mut self, kind: Kind) -> u64 {
        let (faults, lull_ms) = (&self.target.system.faults, self.target.lull_ms());
        // A test command that does not end in its time is a finding.
        let may_lull = self.may_lull && !faults.at_start && self.target.system.tests.is_none();
        let most_ms = longest_ms(kind).filter(|ms| may_lull && *ms > lull_ms).unwrap_or(FULL_LOAD_MS);
        let most_ms = most_ms.min(faults.longest.as_millis() as u64);
        // The long ones are dear, and often only the naps of a runtime.
        let may_be_long = self.rng.chance(0.5);
        let is_worth_it = |ms: &u64| *ms < most_ms && (*ms < FULL_LOAD_MS || *ms > lull_ms && may_be_long);
        let timeouts = Vec::from_iter(self.survey.timeouts_ms.iter().copied().filter(is_worth_it));
        let ms = match (self.length, self.rng.pick(&timeouts).copied()) {
            (Length::Minutes, _) if most_ms > lull_ms => {
                // These come seldom, and the longer one mostly shows what the shorter one would.
                self.magnitude(lull_ms, most_ms).max(self.magnitude(lull_ms, most_ms))
            }
            (Length::Long, _) => self.magnitude(2000, FULL_LOAD_MS),
            (Length::BelowATimeout, Some(ms)) => ms - self.magnitude(2, ms / 5),
            (Length::AboveATimeout, Some(ms)) => ms + self.magnitude(ms / 50, ms / 2),
            (Length::Instant, _) => self.magnitude(1, 200),
            _ => self.magnitude(200, 2000),
        };
        ms.min(most_ms)
    }

    /// The time in which faults begin, if they can fill any.
    pub(super) fn window_ms(&self) -> u64 {
        let faults = &self.target.system.faults;
        let is_given = faults.has_duration || !faults.triggers.is_empty() || faults.at_start;
        self.target.input.duration_ms.min(if is_given && !self.is_companion { u64::MAX } else { WINDOW_MS })
    }

    /// Soon, and in any phase of what a system does several times a second.
    pub(super) fn early_ms(&mut self) -> u64 {
        if self.is_companion { 0 } else { self.rng.below(self.window_ms() / 5) }
    }

    /// From the end of a stop until the system has worked again for a moment.
    pub(super) fn settling_ms(&mut self) -> u64 {
        self.survey.return_ms + self.magnitude(100, 1000)
    }
}

/// For a state of the world, which the nemesis can keep up at no cost and end at any time.
fn longest_ms(kind: Kind) -> Option<u64> {
    use {Kind::*, Property::*};
    match kind {
        _ if kind.has(Silences) || kind.is_like(CutSymmetric) => Some(LONGEST_CUT_MS),
        // No packet lives longer.
        HeldRequest => Some(120_000),
        SlowLink | LossyLink | ThinLink | BlockedConnects | SlowCpu | LostReply | ErrorReply
        | FailedLookup => Some(u64::MAX),
        _ => [Clean, SlowsDisk, FillsDisk].into_iter().any(|it| kind.has(it)).then_some(u64::MAX),
    }
}
