//! One difference between two states.

use super::{Location, Row, Source, Table};
use crate::rehearsal::bare;
use std::collections::BTreeSet;

const EMPTY: [&str; 4] = ["null", "\"\"", "0", "false"];

pub(crate) fn is_empty_value(value: &str) -> bool {
    EMPTY.contains(&value)
}

/// A row that only one state has, or that differs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Change {
    pub(crate) location: Location,
    pub(crate) got: Option<Row>,
    pub(crate) wanted: Option<Row>,
    /// It differs only in that a failed request has used up a number. Users see that, but it is no damage.
    pub(crate) is_a_gap: bool,
}

impl Change {
    pub(super) fn new(location: &Location, got: Option<Row>, wanted: Option<Row>) -> Self {
        Change { location: location.clone(), got, wanted, is_a_gap: false }
    }

    /// Whether both states have the row with the same columns, and `holds` for the two values of each that differs.
    pub(crate) fn is_only_in(&self, holds: impl Fn([&str; 2]) -> bool) -> bool {
        let Some((got, wanted)) = self.got.as_ref().zip(self.wanted.as_ref()) else { return false };
        differing(got, wanted)
            .all(|it| got.get(it).zip(wanted.get(it)).is_some_and(|(one, other)| holds([one, other])))
    }

    /// Whether `holds` for the two values of any column that differs. The others may be harmless for another reason.
    pub(crate) fn is_partly_in(&self, holds: impl Fn([&str; 2]) -> bool) -> bool {
        self.is_in_values() && !self.is_only_in(|values| !holds(values))
    }

    /// Whether both states have the row, with the same columns.
    pub(crate) fn is_in_values(&self) -> bool {
        self.is_only_in(|_| true)
    }

    pub(crate) fn source(&self) -> Source {
        self.location.source()
    }

    /// That of a stored row, as statements name it.
    pub(crate) fn table(&self) -> Option<&str> {
        if let Table::Stored { name, .. } = &self.location.table { Some(bare(name)) } else { None }
    }

    /// Whether only one of the states has the row.
    pub(crate) fn is_a_row(&self) -> bool {
        self.got.is_some() != self.wanted.is_some()
    }

    /// Whether it is a row too many that is like the one which a step `usually` adds, but without its amount. Such a row
    /// marks the step as cancelled.
    pub(crate) fn is_a_tombstone_of(&self, usually: &Change) -> bool {
        let rows = self.got.as_ref().zip(usually.got.as_ref()).filter(|_| self.location == usually.location);
        let Some((own, usual)) = rows.filter(|_| self.wanted.is_none() && usually.wanted.is_none()) else {
            return false;
        };
        let is_emptied = |column: &String| own.get(column).is_some_and(|it| is_empty_value(it));
        let was_an_amount =
            |column: &String| usual.get(column).is_some_and(|it| it.parse::<f64>().is_ok_and(|it| it != 0.0));
        differing(own, usual).all(is_emptied) && differing(own, usual).any(was_an_amount)
    }

    /// Those that differ, if both states have the row.
    pub(crate) fn columns(&self) -> BTreeSet<&String> {
        self.got.iter().zip(&self.wanted).flat_map(|(got, wanted)| differing(got, wanted)).collect()
    }
}

pub(super) fn differing<'r>(one: &'r Row, other: &'r Row) -> impl Iterator<Item = &'r String> {
    one.keys().chain(other.keys()).filter(|column| one.get(*column) != other.get(*column))
}
