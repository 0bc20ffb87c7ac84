//! A total of random amounts varies from run to run, so it is masked. It must still be the sum of those amounts.

use super::Masks;
use crate::state::shapes::steady;
use crate::state::{Change, Location, Row, State};
use std::collections::BTreeMap;

/// Sums of decimal fractions are not exact.
const ROUNDING: f64 = 1e-6;
/// After a single term, the latest one looks like their total.
const FEWEST_TERMS: usize = 2;

type Column = (Location, String);

/// The numbers of one column.
#[derive(Clone, Copy, Default)]
pub(super) struct Sum {
    count: usize,
    value: f64,
}

pub(super) type Sums = BTreeMap<Column, Sum>;

/// A column that grows or falls by the numbers in the new rows of another.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Total {
    column: Column,
    terms: Column,
    falls: bool,
}

/// A page may have a currency or a unit beside it.
fn only_number(value: &str) -> Option<f64> {
    let words = value.split(|letter: char| !letter.is_ascii_digit() && !"-.".contains(letter));
    let mut numbers = words.filter(|word| word.contains(|letter: char| letter.is_ascii_digit()));
    numbers.next().filter(|_| numbers.next().is_none())?.parse().ok()
}

/// Times move together too, so only values that are `plain` are added.
fn sums(state: &State, is_plain: &dyn Fn(&str) -> bool) -> Sums {
    let mut all = Sums::new();
    for (location, row) in state.tables().flat_map(|table| state.flat(table)) {
        for (column, value) in row {
            if let Some(number) = only_number(&value).filter(|_| is_plain(&value)) {
                let sum = all.entry((location.clone(), column)).or_default();
                *sum = Sum { count: sum.count + 1, value: sum.value + number };
            }
        }
    }
    all
}

/// From the state before some requests, and two runs of those.
fn find(before: &Sums, runs @ [one, other]: [&Sums; 2]) -> Vec<Total> {
    let varies = |(column, sum): &(&Column, &Sum)| {
        other
            .get(column)
            .is_some_and(|its| its.count == sum.count && (its.value - sum.value).abs() > ROUNDING)
    };
    let varying = Vec::from_iter(one.iter().filter(varies));
    let old_count = |column| before.get(column).map_or(0, |sum: &Sum| sum.count);
    let mut found = Vec::new();
    for (column, _) in varying.iter().filter(|(column, sum)| sum.count < old_count(*column) + FEWEST_TERMS) {
        for (terms, _) in varying.iter().filter(|(terms, sum)| sum.count >= old_count(*terms) + FEWEST_TERMS)
        {
            let total = |falls| Total { column: (*column).clone(), terms: (*terms).clone(), falls };
            found.extend([false, true].map(total).into_iter().filter(|total| total.mismatch(runs).is_none()));
        }
    }
    found
}

impl Total {
    /// The total that was `got`, and what it should be. `None` if it differs from the `wanted` one just as its terms do.
    fn mismatch(&self, [got, wanted]: [&Sums; 2]) -> Option<[f64; 2]> {
        let values = |column| {
            let (own, usual) = (got.get(column)?, wanted.get(column)?);
            (own.count == usual.count).then_some([own.value, usual.value])
        };
        let ([total, usual_total], [terms, usual_terms]) = (values(&self.column)?, values(&self.terms)?);
        let expected = usual_total + if self.falls { usual_terms - terms } else { terms - usual_terms };
        ((total - expected).abs() > ROUNDING)
            .then_some([total, (expected / ROUNDING).round() / ROUNDING.recip()])
    }
}

impl Masks {
    /// From two reference runs whose noise has been masked.
    pub(super) fn learn_totals(&mut self, states: [&State; 2]) {
        // A job that is retried may count its wait as a part of a total.
        if !self.columns.is_empty() && !self.are_times_free {
            let sums = states.map(|state| self.sums(state));
            for total in find(&self.old_sums, sums.each_ref()) {
                self.totals.entry(total).or_insert(true);
            }
        }
        self.check_the_totals(states);
    }

    pub(super) fn sums(&self, state: &State) -> Sums {
        sums(state, &|value| steady(value, self.now_s, "") == value)
    }

    /// A column is no total if two reference runs disagree on that.
    pub(crate) fn check_the_totals(&mut self, states: [&State; 2]) {
        if !self.totals.is_empty() {
            let sums = states.map(|state| self.sums(state));
            self.totals
                .iter_mut()
                .for_each(|(total, holds)| *holds &= total.mismatch(sums.each_ref()).is_none());
        }
    }

    /// One for each masked total that is the sum of none of its terms.
    pub(super) fn wrong_totals(&self, states: [&State; 2]) -> Vec<Change> {
        let mut by_column = BTreeMap::<_, Vec<_>>::new();
        for (total, _) in self.totals.iter().filter(|(_, holds)| **holds) {
            let (location, column) = &total.column;
            let is_masked = self.columns.get(location).is_some_and(|masks| masks.contains_key(column));
            if is_masked && !self.is_ignored(location, column) {
                by_column.entry(&total.column).or_default().push(total);
            }
        }
        if by_column.is_empty() {
            return Vec::new();
        }
        let sums = states.map(|state| self.sums(state));
        let change = |((location, column), totals): (&(Location, String), Vec<&Total>)| {
            let mismatches: Option<Vec<_>> =
                totals.iter().map(|total| total.mismatch(sums.each_ref())).collect();
            let [got, wanted] =
                mismatches?[0].map(|number| Row::from([(column.clone(), number.to_string())]));
            Some(Change::new(location, Some(got), Some(wanted)))
        };
        by_column.into_iter().filter_map(change).collect()
    }
}
