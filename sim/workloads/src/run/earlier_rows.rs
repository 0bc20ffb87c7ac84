//! The rows that a set had before its clients came, such as a built-in category. Pure.
//!
//! They are learned from the first read, which precedes the faults. Whatever turns up later is still held against the
//! system.

use crate::reply::numbers;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(super) struct EarlierRows {
    has_learned: bool,
    pub(super) count: usize,
    /// Those that are no numbers.
    texts: BTreeSet<String>,
    /// Numbers that no client had chosen, and that none will.
    taken: BTreeSet<i64>,
    /// Numbers of the first read that clients had chosen too.
    first: BTreeSet<i64>,
    /// Whether earlier rows have numbers, so that those may be theirs.
    has_numbers: bool,
    acknowledged: BTreeSet<i64>,
}

impl EarlierRows {
    pub(super) fn has_taken(&self, value: i64) -> bool {
        self.taken.contains(&value)
    }

    pub(super) fn acknowledge(&mut self, value: i64) {
        if !self.has_learned || self.first.contains(&value) {
            self.acknowledged.insert(value);
        }
    }

    /// Whether an earlier row may have this number as well as a client's.
    pub(super) fn may_share(&self, value: i64) -> bool {
        self.has_numbers && self.first.contains(&value)
    }

    /// The numbers of the other rows. Clients have chosen those up to `last_value`. `None` if a row is no number.
    pub(super) fn others_in(&mut self, reply: &Value, last_value: i64) -> Option<Vec<i64>> {
        let (mut found, mut texts) = (Vec::new(), Vec::new());
        for row in rows(reply) {
            match numbers(row) {
                Some(all) => found.extend(all.iter().map(|it| (*it, row))),
                None => texts.push(row.as_str()?),
            }
        }
        // Nothing but texts is more likely the wrong reply.
        if !self.has_learned && (texts.is_empty() || !found.is_empty()) {
            let (chosen, others): (Vec<_>, Vec<_>) =
                found.iter().copied().partition(|it| (1..=last_value).contains(&it.0));
            self.first = chosen.iter().map(|it| it.0).collect();
            self.taken = others.iter().map(|it| it.0).collect();
            self.texts = texts.iter().map(|it| (*it).to_owned()).collect();
            (self.has_learned, self.has_numbers, self.count) =
                (true, !others.is_empty(), others.len() + texts.len());
        }
        if texts.iter().any(|text| !self.texts.contains(*text)) {
            return None;
        }
        let mut spellings = BTreeMap::new();
        let mut early = found.iter().filter(|it| self.first.contains(&it.0));
        self.has_numbers |=
            early.any(|(number, row)| spellings.insert(number, row).is_some_and(|it| it != row));
        // An add of a number that was there may be refused, or make a second row.
        let mut shown = BTreeSet::new();
        let counts = |it: &i64| !self.may_share(*it) || self.acknowledged.contains(it) && shown.insert(*it);
        Some(found.iter().map(|it| it.0).filter(|it| !self.has_taken(*it)).filter(counts).collect())
    }
}

fn rows(reply: &Value) -> Vec<&Value> {
    match reply {
        Value::Array(elements) => elements.iter().flat_map(rows).collect(),
        Value::Object(fields) if fields.len() == 1 => fields.values().flat_map(rows).collect(),
        row => vec![row],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_the_strangers_of_the_first_read_are_left_out() {
        let mut rows = EarlierRows::default();
        assert_eq!(rows.others_in(&json!(["It works"]), 1), None);
        assert_eq!(rows.others_in(&json!({ "items": ["All", "item-1"] }), 2), Some(vec![1]));
        assert_eq!(rows.others_in(&json!(["All", "item-1", "item-1", "item-99"]), 2), Some(vec![1, 1, 99]));
        assert_eq!(rows.others_in(&json!("All"), 2), Some(vec![]));
        assert_eq!(rows.others_in(&json!(["Other", "item-1"]), 2), None);
    }

    #[test]
    fn an_earlier_row_may_have_the_number_of_a_client() {
        let mut rows = EarlierRows::default();
        rows.acknowledge(1);
        assert_eq!(rows.others_in(&json!([1, 2, 3, 4, 1]), 3), Some(vec![1]));
        rows.acknowledge(3);
        assert_eq!(rows.others_in(&json!([1, 2, 3, 4, 1, 3, 5, 5]), 5), Some(vec![1, 3, 5, 5]));

        let mut rows = EarlierRows::default();
        assert_eq!(rows.others_in(&json!(["demo-1"]), 1), Some(vec![1]));
        rows.acknowledge(1);
        assert_eq!(rows.others_in(&json!(["demo-1", "item-1"]), 1), Some(vec![1]));
    }
}
