//! The grid of a report before any trial has run: each step with each kind of trial, and why some are not possible.

use super::{Search, Survey};
use crate::system::System;
use reports::record::{Cell, Grid, Outcome};
use seedstorm::plan::TrialKind;
use seedstorm_trials::{Column, columns, planned_trials, title};

impl System {
    pub(crate) fn checks_more_than_flows(&self) -> bool {
        self.loads.len() > self.flows().count() || !self.invariants.is_empty() || self.tests.is_some()
    }

    /// What the grid calls a step of the workload with this index.
    pub(crate) fn row(&self, load: usize, step: &str) -> String {
        if self.flows().count() > 1 { format!("{}: {step}", self.loads[load].name) } else { step.to_owned() }
    }

    pub(crate) fn cell(&self, (load, step): (usize, &str), kind: TrialKind, rival: Option<&String>) -> Cell {
        Cell {
            step: self.row(load, step),
            kind: title(kind).to_owned(),
            rival: rival.cloned(),
            ..Cell::default()
        }
    }
}

impl Search {
    pub(crate) fn grid(&self, survey: &Survey) -> Grid {
        let system = &self.target.system;
        let mut grid = Grid {
            application: system.application.clone(),
            steps: survey.subjects.iter().map(|it| system.row(it.load, &it.name)).collect(),
            kinds: columns().iter().map(|it| title(it.kind).to_owned()).collect(),
            max_statement_growth: system.flows().filter_map(|it| it.spec.max_statement_growth).min(),
            ..Grid::default()
        };
        self.cells(survey).into_iter().for_each(|cell| grid.add(cell));
        for (subject, Column { kind, technique, lack }) in
            survey.subjects.iter().flat_map(|it| columns().into_iter().map(move |own| (it, own)))
        {
            let cell = system.cell((subject.load, &subject.name), kind, None);
            if grid.cells.iter().all(|it| (&it.step, &it.kind) != (&cell.step, &cell.kind)) {
                let is_wished = planned_trials(technique, subject).iter().any(|it| it.kind == kind);
                let why = if is_wished { "`[faults]` leaves it out" } else { lack };
                grid.cells.push(Cell { outcome: Outcome::NotPossible, why: why.to_owned(), ..cell });
            }
        }
        grid
    }
}
