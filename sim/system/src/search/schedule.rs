//! Whose turn a seed is. The turns of each technique are spread evenly, so even a short campaign has had most of them.

use super::hand::in_turn;
use super::target::Target;
use super::{FEWEST_COMPANION_CARDS, Occasion, SURVEY, Search, Survey};
use crate::System;
use crate::techniques::{Class, Joins, Technique};
use reports::record::SearchRecord;
use seedstorm::draw::DrawInput;
use seedstorm::plan::Kind;
use std::sync::Arc;

/// The technique that is drawn from the surveys of operations and upgrades.
const OF_MAINTENANCE: &str = "operation_sites";
/// The turns of one entry of `kinds` in a round.
const TURNS_OF_AN_ENTRY: u64 = 30;
/// So many turns show which kinds a technique has for a system.
const SAMPLE: u64 = 20;

#[derive(Clone, Copy)]
pub(crate) struct Turn {
    pub(super) technique: &'static Technique,
    /// How many seeds it has had before.
    pub(super) number: u64,
    /// The seed whose findings it is drawn from.
    pub(crate) survey: Option<u64>,
}

impl Search {
    pub(crate) fn new(system: Arc<System>, input: DrawInput) -> Self {
        let mut search =
            Search { target: Target::new(system, input), schedule: Vec::new(), companions: vec![None] };
        let mut turns = Vec::new();
        for (row, (technique, weight)) in (0..).zip(Technique::ALL.iter().zip(search.weights())) {
            // The golden ratio keeps the turns of equal weights apart.
            turns.extend(
                (0..weight).map(|turn| ((turn * 1000 + row * 382 % 1000) * 1000 / weight, technique)),
            );
        }
        turns.sort_by_key(|(place, _)| *place);
        search.schedule = turns.into_iter().map(|(_, technique)| technique).collect();
        let joining = search.techniques().filter(|it| it.joins != Joins::Never).map(Some);
        let mut deck = Vec::from_iter([None].into_iter().chain(joining));
        // The cards that are left go to the first companions of the table, and most of them to the very first.
        let spare = [1, 2, 1, 0].map(|place| deck.get(place).copied().flatten());
        deck.extend(spare.into_iter().cycle().take(FEWEST_COMPANION_CARDS.saturating_sub(deck.len())));
        search.companions = deck;
        search
    }

    /// For each row of the table.
    fn weights(&self) -> Vec<u64> {
        let (faults, mut all) = (&self.target.system.faults, vec![0; Technique::ALL.len()]);
        for entry in &faults.mix.entries {
            let is_used = |it: &Technique| entry.techniques.contains(&it) && self.applies(it);
            let weight =
                |it: &Technique| it.weights[usize::from(!self.target.is_lone())] * u64::from(is_used(it));
            let own = Vec::from_iter(Technique::ALL.iter().map(weight));
            let sum = own.iter().sum::<u64>().max(1);
            for (row, weight) in own.into_iter().enumerate().filter(|(_, weight)| *weight > 0) {
                all[row] += match Technique::ALL[row].name {
                    _ if !faults.is_plain => (weight * TURNS_OF_AN_ENTRY + sum / 2) / sum,
                    // Seeds that aim at call sites have none of the file's triggers.
                    Technique::MIXTURE if !faults.triggers.is_empty() => sum,
                    _ => weight,
                };
            }
        }
        all
    }

    fn applies(&self, technique: &Technique) -> bool {
        match technique.class {
            Class::Flows => self.target.system.faults.has_trials(),
            Class::Sites => self.target.surveys() > u64::from(technique.name == OF_MAINTENANCE),
            // Some of them need the call sites of a survey.
            Class::Operations if self.target.surveys() > 0 => !self.target.operations().is_empty(),
            _ => !self.kinds_at(technique, 0).is_empty(),
        }
    }

    /// The entries of `kinds` whose techniques all have nothing to do in this system.
    pub(super) fn idle_entries(&self) -> impl Iterator<Item = String> {
        let entries =
            self.target.system.faults.mix.entries.iter().filter(|_| !self.target.system.faults.is_plain);
        let idle = entries.filter(|entry| !entry.techniques.iter().any(|it| self.schedule.contains(it)));
        idle.filter(|entry| !entry.techniques.is_empty())
            .map(|entry| Vec::from_iter(entry.techniques.iter().map(|it| it.name)).join(", "))
    }

    /// Whether the file asks for faults, and gets none.
    pub(crate) fn is_idle(&self) -> bool {
        self.schedule.is_empty() && self.idle_entries().next().is_some()
    }

    fn kinds_at(&self, technique: &Technique, turn: u64) -> Vec<Kind> {
        let occasion = Occasion { seed: 0, survey: &Survey::default(), strategy: Default::default() };
        let draft = self.draft(occasion, technique, turn, None);
        draft.iter().flat_map(|(draft, _)| &draft.steps).map(|step| step.kind()).collect()
    }

    /// Those that have any turns.
    pub(super) fn techniques(&self) -> impl Iterator<Item = &'static Technique> {
        Technique::ALL.iter().filter(|it| self.schedule.contains(it))
    }

    pub(crate) fn lets_hours_pass(&self) -> bool {
        self.techniques().any(|it| it.name == "calendar")
    }

    /// `None` for a survey, and in a file without faults.
    pub(crate) fn turn(&self, seed: u64) -> Option<Turn> {
        let (surveys, family, place) =
            (self.target.surveys(), seed / self.target.family(), seed % self.target.family());
        let (technique, number) =
            in_turn(&self.schedule, family * (self.target.family() - surveys) + place.checked_sub(surveys)?)?;
        let (number, survey) = match surveys.checked_sub(1) {
            Some(others) if technique.name == OF_MAINTENANCE => (number / others, Some(number % others)),
            of_a_stop => (number, of_a_stop),
        };
        Some(Turn { technique, number, survey: survey.map(|place| family * self.target.family() + place) })
    }

    /// The techniques that share a survey's call sites also share their turns, until each has made its first pass.
    pub(super) fn breadth_first(
        &self,
        occasion: Occasion<'_>,
        Turn { technique, number, .. }: Turn,
    ) -> (&'static Technique, u64) {
        let shares = |it: &&Technique| it.class == Class::Sites && it.name != OF_MAINTENANCE;
        if !shares(&technique) {
            return (technique, number);
        }
        let mut first = Vec::new();
        for it in self.techniques().filter(shares) {
            first.extend(
                (0..self.draft(occasion, it, 0, None).map_or(0, |(draft, _)| draft.breadth))
                    .map(|turn| (it, turn)),
            );
        }
        // The user's own programs come first in each.
        first.sort_by_key(|(_, turn)| *turn);
        let turns = self.schedule.iter().copied().filter(shares).cycle();
        let given = Vec::from_iter(turns.zip(&first).filter(|(it, _)| *it == technique).map(|(_, to)| *to));
        let own = first.iter().filter(|(it, _)| *it == technique).count() as u64;
        given
            .get(number as usize)
            .copied()
            .unwrap_or_else(|| (technique, own + (number - given.len() as u64)))
    }

    /// Until each call site has had a short trial, every second seed is one, and the other techniques have the rest.
    /// `None` for a system without such trials.
    pub(super) fn short_trials_first(&self, occasion: Occasion<'_>) -> Option<(&'static Technique, u64)> {
        let trials_of = |it: &'static Technique| {
            let first = self.draft(occasion, it, 0, None).filter(|(draft, _)| draft.settled_ms.is_some());
            (0..first.map_or(0, |(draft, _)| draft.breadth)).map(move |turn| (it, turn))
        };
        let mut trials =
            Vec::from_iter(self.techniques().filter(|it| it.class == Class::Sites).flat_map(trials_of));
        trials.sort_by_key(|(_, turn)| *turn);
        let had = |technique: &Technique| trials.iter().filter(|(it, _)| *it == technique).count();
        let number = (occasion.seed - occasion.seed / self.target.family()).checked_sub(1)? as usize;
        // The turns of the schedule that go by meanwhile, up to the last one of another technique.
        let usual = || self.schedule.iter().copied().cycle().enumerate();
        let others = usual().take(self.schedule.len() * trials.len()).filter(|(_, it)| had(it) == 0);
        let others = Vec::from_iter(others.map(|(place, _)| place).take(trials.len()));
        let (last, later) = (*others.last()?, number.checked_sub(2 * others.len()));
        let place = match later {
            None if number.is_multiple_of(2) => return Some(trials[number / 2]),
            None => others[number / 2],
            Some(later) => last + 1 + later,
        };
        let (technique, turn) = in_turn(&self.schedule, place as u64)?;
        let unused = usual().take(last).filter(|(_, it)| *it == technique && had(it) > 0).count();
        Some((technique, turn - unused as u64 + had(technique) as u64))
    }

    pub(crate) fn repertoire(&self) -> SearchRecord {
        let mut record = SearchRecord::default();
        if self.target.surveys() > 0 {
            record.total(SURVEY).about =
                "One stop or operation shows the call sites and the timeouts.".into();
        }
        for technique in self.techniques() {
            record.total(technique.name).about = technique.about.into();
            let turns = (0..SAMPLE).filter(|_| technique.class != Class::Sites);
            record
                .kinds
                .extend(turns.flat_map(|turn| self.kinds_at(technique, turn)).map(|it| it.name().into()));
        }
        record
    }
}
