//! Tells the values in a file from a counter or a constant there.
//!
//! Values count up, and so do rows, requests and versions. A series of numbers proves to be values by sharing their
//! irregularities: it has nearly all that were acknowledged, but skips one or has two in another order. Of any other
//! series, a number counts only behind a word of the requests, and if it was written while its request was handled.

use crate::facts::Operation;
use crate::run::Run;
use std::collections::{BTreeMap, HashMap};

/// With fewer numbers, nothing is known about a series.
pub(crate) const FEWEST: usize = 4;

/// When each number was first seen at one sort of place.
pub(crate) type Firsts = HashMap<u64, u64>;

/// What the numbers at one sort of place are.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Series {
    Values,
    /// They may be values, or a counter.
    Regular,
    /// Most values of their time are not among them.
    Sparse,
}

impl Series {
    /// `writers` has the operation of each value.
    pub(crate) fn of(firsts: &Firsts, run: &Run<'_>, writers: &BTreeMap<u64, usize>, last_ns: u64) -> Series {
        let mut order = Vec::from_iter(firsts.iter().map(|(number, at_ns)| (*at_ns, *number)));
        order.sort_unstable();
        let (least, most) =
            order.iter().fold((u64::MAX, 0), |(least, most), (_, it)| (least.min(*it), most.max(*it)));
        let is_due = |(value, place): &(&u64, &usize)| {
            let operation = &run.facts.operations[**place];
            // A constant is written on while later values come.
            let is_of_its_time = **value <= most || firsts.len() == 1 && operation.begin_ns < last_ns;
            operation.is_ok == Some(true) && is_of_its_time
        };
        let due = writers.range(least..).filter(is_due).count();
        let skips = order.windows(2).any(|pair| pair[0].1.checked_add(1) != Some(pair[1].1));
        let begins_with_them = least > 1 && writers.keys().next() == Some(&least);
        if firsts.len() * 2 <= due {
            Series::Sparse
        } else if firsts.len() >= FEWEST && firsts.len() * 5 >= due * 4 && (skips || begins_with_them) {
            Series::Values
        } else {
            Series::Regular
        }
    }
}

/// Whether the reply to an operation was still to be sent.
pub(crate) fn is_in_hand(run: &Run<'_>, operation: &Operation, at_ns: u64) -> bool {
    let replied_ns = || run.requests_of(operation).last().and_then(|id| Some(run.at(run.reply_to(*id)?)));
    operation.end_ns.is_some_and(|end_ns| at_ns <= end_ns) && replied_ns().is_none_or(|ns| at_ns <= ns)
}
