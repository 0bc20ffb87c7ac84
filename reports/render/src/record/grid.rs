//! What a campaign has tried of a flow: each step with each kind of trial.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Empty for a campaign without trials.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Grid {
    /// What the report calls the application.
    pub application: String,
    /// The steps that are on trial, in the order of the flow.
    pub steps: Vec<String>,
    /// All kinds of trial.
    pub kinds: Vec<String>,
    /// By step and kind, there is one, or one for each rival.
    pub cells: Vec<Cell>,
    /// The steps that may write and are not on trial, each with a clause that says why.
    pub left_out: BTreeMap<String, String>,
    /// How many of those write, and are no login and no repetition of a step that is on trial.
    pub untried_writes: u64,
    /// Of each step that works.
    pub costs: Vec<super::StepCost>,
    /// The workload's key of this name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_statement_growth: Option<u64>,
}

/// One trial.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Cell {
    /// Its row.
    pub step: String,
    /// Its column.
    pub kind: String,
    /// The other step of a race.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rival: Option<String>,
    /// What came of it.
    pub outcome: Outcome,
    /// A clause that explains that, where it needs one.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub why: String,
    /// It was not possible although it has run, since its reference runs allow no verdict.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_unjudged: bool,
    /// It is a race whose requests the application has taken one at a time.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lacks_overlap: bool,
    /// It has passed in the baseline, which does not count as a run: the application may have changed since.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_passed_in_the_baseline: bool,
    /// How many of its aims were tried, and how many it has.
    pub aims: [u64; 2],
    /// If not, it is less likely to find anything, and comes after the sweep.
    pub is_of_the_sweep: bool,
    /// Those that have run it.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub seeds: BTreeSet<u64>,
}

/// What came of a trial. Of several runs, the latest in this order counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The campaign has not come to it.
    #[default]
    NotReached,
    /// The step lacks what it needs, or the file leaves it out.
    NotPossible,
    /// It has run, and has left the same stored damage as another trial, whose reads have shown no failure. Its own
    /// reads wait for the second pass.
    Deferred,
    /// It has passed in an earlier campaign with the same state, and its steps have not changed since.
    PassedEarlier,
    /// None of the aims that it has tried has failed.
    Passed,
    /// `[[known]]` entries cover what it finds.
    SetAside,
    /// It has seen damage that no run has confirmed or refuted.
    Unconfirmed,
    /// It has found a cause, or the same damage as a trial that has.
    Failed,
}

impl Outcome {
    /// As a report has it.
    pub fn words(self) -> &'static str {
        match self {
            Self::NotReached => "not reached",
            Self::NotPossible => "not possible",
            Self::Deferred => "deferred",
            Self::PassedEarlier => "passed earlier",
            Self::Passed => "passed",
            Self::SetAside => "set aside",
            Self::Unconfirmed => "unconfirmed",
            Self::Failed => "failed",
        }
    }

    /// Whether the trial has run.
    pub fn was_tried(self) -> bool {
        self > Self::NotPossible
    }
}

impl Cell {
    /// What came of it, as a report has it.
    pub fn words(&self) -> &'static str {
        match self.outcome {
            Outcome::NotReached if self.has_passed_in_the_baseline => "passed in the baseline",
            outcome => outcome.words(),
        }
    }

    /// Of several runs, the highest counts. A race without overlap is just above a pass, since a run that has held no
    /// request passes too.
    fn rank(&self) -> (Outcome, bool) {
        match self.outcome {
            Outcome::NotPossible if self.lacks_overlap => (Outcome::Passed, true),
            outcome => (outcome, false),
        }
    }
}

impl Grid {
    /// Whether the campaign has no trials.
    pub fn is_empty(&self) -> bool {
        self.kinds.is_empty()
    }

    /// Takes in what another run or shard knows.
    pub fn merge(&mut self, other: Grid) {
        if self.is_empty() && !other.is_empty() {
            // Its cells give the order, whichever run has ended first.
            let earlier = std::mem::replace(self, other);
            return self.merge(earlier);
        }
        other.cells.into_iter().for_each(|cell| self.add(cell));
    }

    /// Takes in what one run knows of a trial.
    pub fn add(&mut self, cell: Cell) {
        let is_it = |it: &&mut Cell| (&it.step, &it.kind, &it.rival) == (&cell.step, &cell.kind, &cell.rival);
        let Some(own) = self.cells.iter_mut().find(is_it) else { return self.cells.push(cell) };
        let all = own.aims[1].max(cell.aims[1]);
        own.aims = [(own.aims[0] + cell.aims[0]).min(all), all];
        own.is_of_the_sweep |= cell.is_of_the_sweep;
        own.is_unjudged |= cell.is_unjudged;
        own.has_passed_in_the_baseline |= cell.has_passed_in_the_baseline;
        let decides = cell.rank() > own.rank() || cell.rank() == own.rank() && own.why.is_empty();
        own.lacks_overlap |= cell.lacks_overlap;
        own.seeds.extend(cell.seeds);
        if decides {
            (own.outcome, own.why) = (cell.outcome, cell.why);
        }
    }

    /// What the campaign has made of the trial of a seed.
    pub fn settle(&mut self, seed: u64, outcome: Outcome, why: &str) {
        for cell in self.cells.iter_mut().filter(|it| it.seeds.contains(&seed) && it.outcome < outcome) {
            (cell.outcome, cell.why) = (outcome, why.to_owned());
        }
    }

    /// Those that are possible, as far as that is known.
    pub fn trials(&self) -> impl Iterator<Item = &Cell> + Clone {
        self.cells.iter().filter(|it| it.outcome != Outcome::NotPossible)
    }

    /// How many of them have run, and how many there are.
    pub fn progress(&self) -> [usize; 2] {
        [self.trials().filter(|it| it.outcome.was_tried()).count(), self.trials().count()]
    }

    /// The same for the aims of those that have run.
    pub fn aims(&self) -> [u64; 2] {
        [0, 1].map(|place| self.trials().map(|it| it.aims[place]).sum())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_race_without_overlap_gives_way_to_damage_and_to_no_pass_in_any_order() {
        let in_turn = Cell { outcome: Outcome::NotPossible, lacks_overlap: true, ..Cell::default() };
        for (outcome, expected) in [
            (Outcome::Passed, Outcome::NotPossible),
            (Outcome::PassedEarlier, Outcome::NotPossible),
            (Outcome::SetAside, Outcome::SetAside),
            (Outcome::Failed, Outcome::Failed),
        ] {
            let other = Cell { outcome, ..Cell::default() };
            for runs in [[&in_turn, &other], [&other, &in_turn]] {
                let mut grid = Grid::default();
                runs.into_iter().for_each(|run| grid.add(run.clone()));
                assert_eq!(grid.cells[0].outcome, expected);
            }
        }
    }
}
