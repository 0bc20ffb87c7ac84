//! A total of random amounts varies from run to run, so it is masked. It must still be the sum of those amounts.

use super::{Location, State};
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
    pub(super) column: Column,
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
pub(super) fn sums(state: &State, is_plain: &dyn Fn(&str) -> bool) -> Sums {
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
pub(super) fn find(before: &Sums, runs @ [one, other]: [&Sums; 2]) -> Vec<Total> {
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
    /// The total of the first state and what its terms add up to, if the second state shows that these should be equal.
    pub(super) fn mismatch(&self, [got, wanted]: [&Sums; 2]) -> Option<[f64; 2]> {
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
