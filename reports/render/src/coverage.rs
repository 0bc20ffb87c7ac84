//! What all forms say of a [`Grid`]: how much of a flow was tried, and what was not.

use crate::format::{count, list, plural};
use crate::record::{Cell, Grid, Outcome};
use std::collections::{BTreeMap, BTreeSet};

/// Steps that a sentence names.
const MOST_NAMED: usize = 4;

pub(crate) fn quoted<'a>(names: impl IntoIterator<Item = &'a String>, most: usize) -> String {
    list(&Vec::from_iter(names.into_iter().map(|it| format!("`{it}`"))), most)
}

impl Grid {
    /// How many steps have had a trial.
    pub(crate) fn tried_steps(&self) -> usize {
        BTreeSet::from_iter(self.trials().filter(|it| it.outcome.was_tried()).map(|it| &it.step)).len()
    }

    /// How many trials of the sweep have not run.
    pub(crate) fn rest_of_the_sweep(&self) -> usize {
        self.trials().filter(|it| it.is_of_the_sweep && !it.outcome.was_tried()).count()
    }

    /// How many races were not possible because the application takes one request at a time.
    pub(crate) fn races_without_overlap(&self) -> u64 {
        self.cells.iter().filter(|cell| cell.lacks_overlap && !cell.outcome.was_tried()).count() as u64
    }

    /// A clause for the verdict, if there are such races.
    pub(crate) fn advice_on_overlap(&self) -> Option<String> {
        let races = Some(self.races_without_overlap()).filter(|count| *count > 0)?;
        Some(format!(
            "requests could not overlap in {}, so check that the application has as many workers or threads as in \
             production",
            plural(races, "race")
        ))
    }

    /// For the verdict: `133 of 155 trials ran, on 14 of 14 steps, which is the whole sweep`.
    pub(crate) fn clause(&self) -> String {
        let ([run, all], steps) = (self.progress(), self.steps.len() as u64 + self.untried_writes);
        let (rest, swept) = (self.rest_of_the_sweep(), self.trials().filter(|it| it.is_of_the_sweep).count());
        let trials = match (run == all, all) {
            _ if rest > 0 => format!("{} of the sweep's {swept} trials", swept - rest),
            (true, 1) => "the one trial".to_owned(),
            (true, _) => format!("all {} trials", count(all as u64)),
            (false, _) => format!("{run} of {all} trials"),
        };
        let steps = match self.tried_steps() as u64 {
            1 if steps == 1 => "the one step that writes".to_owned(),
            2 if steps == 2 => "both steps that write".to_owned(),
            tried if tried == steps => format!("all {steps} steps that write"),
            tried => format!("{tried} of {steps} steps that write"),
        };
        let sweep = if rest == 0 && run < all { ", which is the whole sweep" } else { "" };
        let unjudged = match self.cells.iter().filter(|it| it.is_unjudged && !it.outcome.was_tried()).count()
        {
            0 => String::new(),
            count => format!(", and {count} more could not be judged"),
        };
        format!("{trials} ran, on {steps}{sweep}{unjudged}")
    }

    pub(crate) fn of_kind<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = &'a Cell> + Clone {
        self.cells.iter().filter(move |it| it.kind == kind)
    }

    /// The kinds that some step can have.
    pub(crate) fn columns(&self) -> Vec<&String> {
        self.kinds.iter().filter(|kind| self.trials().any(|it| it.kind == **kind)).collect()
    }

    /// `3 failed, 11 passed`.
    pub(crate) fn tally<'a>(cells: impl Iterator<Item = &'a Cell>) -> String {
        let mut counts = BTreeMap::<_, u64>::new();
        cells.for_each(|it| *counts.entry((it.outcome, it.words())).or_default() += 1);
        Vec::from_iter(counts.iter().rev().map(|((_, words), count)| format!("{count} {words}"))).join(", ")
    }

    /// The other kinds, each with the reason that most steps have.
    pub(crate) fn impossible(&self) -> Vec<(&String, &str)> {
        let columns = self.columns();
        let why = |kind: &str| {
            let mut counts = BTreeMap::<_, usize>::new();
            self.cells
                .iter()
                .filter(|it| it.kind == kind)
                .for_each(|it| *counts.entry(&*it.why).or_default() += 1);
            counts.into_iter().max_by_key(|it| it.1).map(|it| it.0)
        };
        self.kinds.iter().filter(|it| !columns.contains(it)).filter_map(|it| Some((it, why(it)?))).collect()
    }

    /// A sentence for each reason for which steps are not on trial.
    pub(crate) fn left_out_sentences(&self, most: usize) -> Vec<String> {
        let mut by_reason = BTreeMap::<_, Vec<_>>::new();
        self.left_out.iter().for_each(|(step, why)| by_reason.entry(why).or_default().push(step));
        by_reason
            .into_iter()
            .map(|(why, steps)| format!("Not on trial ({why}): {}.", quoted(steps, most)))
            .collect()
    }

    /// Its short form: a title, and then each kind with what came of its trials.
    pub(crate) fn short(&self) -> (String, Vec<(String, String)>) {
        let ([run, all], [tried, aims]) = (self.progress(), self.aims());
        let title = format!(
            "{} of {}, {run} of {}, {tried} of their {}",
            self.tried_steps(),
            plural(self.steps.len() as u64, "step"),
            plural(all as u64, "trial"),
            plural(aims, "injection point")
        );
        let line = |kind: &String| {
            let failed = BTreeSet::from_iter(
                self.of_kind(kind).filter(|it| it.outcome == Outcome::Failed).map(|it| &it.step),
            );
            let failed =
                (!failed.is_empty()).then(|| format!("; it fails in {}", quoted(failed, MOST_NAMED)));
            (kind.clone(), Grid::tally(self.of_kind(kind)) + &failed.unwrap_or_default())
        };
        let mut lines = Vec::from_iter(self.columns().into_iter().map(line));
        let impossible = Vec::from_iter(self.impossible().into_iter().map(|it| it.0));
        lines.extend(
            (!impossible.is_empty()).then(|| ("not possible".to_owned(), list(&impossible, usize::MAX))),
        );
        let left_out = quoted(self.left_out.keys(), MOST_NAMED);
        lines.extend((!left_out.is_empty()).then(|| ("not on trial".to_owned(), left_out)));
        if let rest @ 1.. = self.rest_of_the_sweep() {
            let text = format!(
                "{} of the sweep, which may still fail. Run for longer, or go on with --baseline. In CI, add \
                 --require-sweep",
                plural(rest as u64, "trial")
            );
            lines.push(("still to run".to_owned(), text));
        }
        (title, lines)
    }
}
