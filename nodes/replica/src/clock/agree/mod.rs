//! What a majority of clocks agree on: from what was heard of them to one time.
//!
//! Every clock is known as an offset against this node's monotonic clock, within bounds: whoever was asked
//! read its clock between the question and its answer. A clock that is right within [`TOLERANCE_MS`] makes,
//! widened by it, an interval that holds the true time. While a majority of clocks is right, less than half of them are
//! wrong: where the intervals of half of all members overlap, one at least is a right clock's. So what is agreed on is
//! off by twice the tolerance and one round trip at most. Fewer than half, or one of two, change nothing: time goes on
//! by the monotonic clock.
//!
//! What was agreed on moves towards what is agreed on now by `MOST_SPEED` times the time that has passed at
//! most, either way: a majority that is wrong for half a minute sets nobody a month off. Who has just started
//! begins with what the others had agreed on, if one of them tells, and moves from there like them.
//!
//! A node that does not know who the members are, itself among them, agrees on nothing: its own clock alone is no
//! majority. Where others are heard and too few agree, a node that knows nothing guesses after a while. A guess is told
//! to nobody, and what is agreed on, here or elsewhere, takes its place at once.
//!
//! A pure function of what it is told; leaves out who asks whom, and when.

use crate::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// By how much a clock may be off and still count as right.
pub const TOLERANCE_MS: i64 = 1_000;
/// An answer that took longer says too little.
pub const LONGEST_TRIP_MS: u64 = 2_000;
/// What was heard is forgotten after this many questions without an answer.
const FORGOTTEN_AFTER: u32 = 5;
/// By how much agreed time may be corrected in a unit of time.
const MOST_SPEED: i64 = 60;
/// How long others may be heard without agreeing, before a node that never knew the time guesses.
const PATIENCE_MS: u64 = 5_000;

/// A clock's offset against this node's monotonic clock, within bounds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Offset {
    low: i64,
    high: i64,
}

impl Offset {
    fn is_near(self, offset: i64) -> bool {
        self.low - TOLERANCE_MS <= offset && offset <= self.high + TOLERANCE_MS
    }
}

/// What was heard of a peer.
#[derive(Clone, Copy, Debug)]
struct Heard {
    clock: Offset,
    /// The agreed time as it knows it, as an offset; too early by the answer's way.
    agreed: Option<i64>,
    at_ms: u64,
}

/// What is agreed on, as an offset against this node's monotonic clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Agreed {
    offset: i64,
    /// When it was last confirmed.
    at_ms: u64,
    /// Nobody has agreed on it.
    guessed: bool,
}

/// What came of a look at all clocks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Look {
    /// Enough clocks agree.
    pub agreed: bool,
    /// Clocks that say something else than those.
    pub outvoted: usize,
}

/// The clocks of all members, as one of them knows them.
#[derive(Debug)]
pub struct Agreement {
    /// What was heard is forgotten after this time.
    forgotten_after_ms: u64,
    heard: BTreeMap<NodeId, Heard>,
    agreed: Option<Agreed>,
    /// Since when others have been heard of whom too few agree.
    at_odds: Option<u64>,
}

fn signed(ms: u64) -> i64 {
    i64::try_from(ms).unwrap_or(i64::MAX)
}

impl Agreement {
    /// Of clocks that are asked `ask_every`.
    pub fn new(ask_every: Duration) -> Self {
        let forgotten_after = ask_every.saturating_mul(FORGOTTEN_AFTER).as_millis();
        let forgotten_after_ms = u64::try_from(forgotten_after).unwrap_or(u64::MAX);
        Agreement { forgotten_after_ms, heard: BTreeMap::new(), agreed: None, at_odds: None }
    }

    /// A member's wall clock showed `wall_ms` between `asked_ms` and `now_ms` of this node's monotonic clock,
    /// and what it knows of the agreed time was `agreed_ms`.
    pub fn hear(&mut self, peer: NodeId, asked_ms: u64, now_ms: u64, wall_ms: u64, agreed_ms: Option<u64>) {
        if asked_ms > now_ms || now_ms - asked_ms > LONGEST_TRIP_MS {
            return;
        }
        let wall = signed(wall_ms);
        let clock = Offset { low: wall - signed(now_ms), high: wall - signed(asked_ms) };
        let agreed = agreed_ms.map(|agreed_ms| signed(agreed_ms) - signed(now_ms));
        self.heard.insert(peer, Heard { clock, agreed, at_ms: now_ms });
    }

    /// Works out what the `members` agree on, while this one's own wall clock shows `wall_ms`.
    pub fn look(&mut self, members: &BTreeSet<NodeId>, own: NodeId, now_ms: u64, wall_ms: u64) -> Look {
        let forgotten_after_ms = self.forgotten_after_ms;
        self.heard.retain(|peer, heard| {
            *peer != own && members.contains(peer) && now_ms.saturating_sub(heard.at_ms) <= forgotten_after_ms
        });
        if !members.contains(&own) {
            return Look::default();
        }
        self.learn(now_ms);
        let here = signed(wall_ms) - signed(now_ms);
        let mut clocks: Vec<Offset> = self.heard.values().map(|heard| heard.clock).collect();
        clocks.push(Offset { low: here, high: here });
        let enough = members.len().div_ceil(2).max(members.len().min(2));
        let near = self.agreed.map(|agreed| agreed.offset);
        match overlap(&clocks, near).filter(|(count, _)| *count >= enough) {
            Some((_, target)) => {
                self.at_odds = None;
                self.move_to(target, now_ms);
                let outvoted = clocks.iter().filter(|clock| !clock.is_near(target)).count();
                Look { agreed: true, outvoted }
            }
            None => {
                self.guess(clocks, now_ms);
                Look::default()
            }
        }
    }

    /// Moves what is agreed on towards `target`, no further than time allows.
    fn move_to(&mut self, target: i64, now_ms: u64) {
        let offset = match self.agreed.filter(|agreed| !agreed.guessed) {
            None => target,
            Some(Agreed { offset, at_ms, .. }) => {
                // However long nobody agreed: that is no reason to believe a majority at once.
                let passed_ms = now_ms.saturating_sub(at_ms).min(self.forgotten_after_ms);
                let most = signed(passed_ms).saturating_mul(MOST_SPEED);
                offset + target.saturating_sub(offset).clamp(-most, most)
            }
        };
        self.agreed = Some(Agreed { offset, at_ms: now_ms, guessed: false });
    }

    /// Who knows nothing takes what the others had agreed on: the middle of what they tell, the earlier one of
    /// two.
    fn learn(&mut self, now_ms: u64) {
        if self.agreed.is_some_and(|agreed| !agreed.guessed) {
            return;
        }
        let mut told: Vec<i64> = self.heard.values().filter_map(|heard| heard.agreed).collect();
        told.sort_unstable();
        if let Some(offset) = told.get(told.len().saturating_sub(1) / 2) {
            rt::reachable!("clock: a node took the time that others had agreed on");
            self.agreed = Some(Agreed { offset: *offset, at_ms: now_ms, guessed: false });
        }
    }

    /// Where too few agree, who never knew the time takes the middle of what it hears, and the earlier one of two: what
    /// is too early forgets nothing.
    fn guess(&mut self, mut clocks: Vec<Offset>, now_ms: u64) {
        if self.agreed.is_some() || clocks.len() < 2 {
            self.at_odds = None;
            return;
        }
        let since = *self.at_odds.get_or_insert(now_ms);
        if now_ms.saturating_sub(since) >= PATIENCE_MS {
            rt::reachable!("clock: too few agreed, and a node guessed the time");
            clocks.sort_by_key(|clock| clock.low + (clock.high - clock.low) / 2);
            let middle = clocks.get((clocks.len() - 1) / 2);
            self.agreed = middle.map(|clock| Agreed { offset: clock.low, at_ms: now_ms, guessed: true });
        }
    }

    /// The agreed time, or a guess; `None` as long as there never was any.
    pub fn now_ms(&self, now_ms: u64) -> Option<u64> {
        let agreed = self.agreed?;
        Some(u64::try_from(signed(now_ms).saturating_add(agreed.offset)).unwrap_or(0))
    }

    /// The agreed time, to be told to others: no guess.
    pub fn told_ms(&self, now_ms: u64) -> Option<u64> {
        self.now_ms(now_ms).filter(|_| self.agreed.is_some_and(|agreed| !agreed.guessed))
    }
}

/// How many of the widened intervals overlap where most do, and the middle of that place; of several such
/// places the one that is nearest to `near`, else the earliest.
fn overlap(clocks: &[Offset], near: Option<i64>) -> Option<(usize, i64)> {
    let sorted = |edge: fn(&Offset) -> i64| {
        let mut edges: Vec<i64> = clocks.iter().map(edge).collect();
        edges.sort_unstable();
        edges
    };
    let (begins, ends) =
        (sorted(|clock| clock.low - TOLERANCE_MS), sorted(|clock| clock.high + TOLERANCE_MS));
    // A place where most overlap begins where one of them begins, and ends with the next end: were that another's, it
    // would have begun in between, and overlapped with one more. Of those that begin together the last one counts all.
    let mut ended = 0;
    let places = begins.iter().enumerate().map(|(before, &begin)| {
        while ends[ended] < begin {
            ended += 1;
        }
        (before + 1 - ended, begin + (ends[ended] - begin) / 2)
    });
    let far = |middle: i64| near.map_or(middle.unsigned_abs(), |near| middle.abs_diff(near));
    places.min_by_key(|(count, middle)| (std::cmp::Reverse(*count), far(*middle), *middle))
}

#[cfg(test)]
mod tests;
