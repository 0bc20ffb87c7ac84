//! What shows that there is no order, as data and as a sentence.

use super::Specification;
use super::explain::Core;
use super::timeline::{Item, Timeline};
use crate::sort::SharedSort;
use crate::violation::{exact_time, time};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

/// Operations that a sentence names at most. Almost always there are two or three.
const MAX_SHOWN: usize = 10;

/// Why the operations on an object cannot be put in one order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Evidence {
    /// Its name, see [`Specification::object`].
    pub object: String,
    /// The operations that contradict each other, in the order of their calls: no order explains them, even
    /// if each of the others took effect as it was answered, or not at all.
    pub core: Vec<CoreOperation>,
    /// Whether none of them can be left out. If false, the limits were reached before that was known.
    pub is_minimal: bool,
    /// How many other operations were called up to the last answer of `core`.
    pub others: usize,
    /// The contradiction needs that many of the first answers, too: none, unless the limits were reached or
    /// [`super::Limits::explain`] is false.
    pub after: usize,
    /// What can be explained.
    pub prefix: Prefix,
}

/// An answered operation that contradicts others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CoreOperation {
    /// Client that called.
    pub client: u32,
    /// Number of the call in the history.
    pub id: u64,
    /// When it was called.
    pub begin_ns: u64,
    /// When it was answered.
    pub end_ns: u64,
    /// What was asked, as `Debug` writes it.
    pub call: String,
    /// What was answered, as `Debug` writes it.
    pub answer: String,
    /// Both in the words of [`Specification::call_in_words`].
    pub in_words: String,
}

/// The longest part of a history, from its beginning, that an order explains.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Prefix {
    /// Operations answered in it.
    pub answers: usize,
    /// Its last answer; 0 if there is none.
    pub end_ns: u64,
    /// A state that such an order leaves, in the words of [`Specification::state_in_words`].
    pub state: String,
}

impl Evidence {
    /// That no order explains the answer of level `stuck`, for the operations at these places.
    pub(super) fn new<S: Specification>(
        object: &str,
        timeline: &Timeline<'_, '_, S>,
        stuck: usize,
        state: &S::State,
        core: &Core,
    ) -> Self {
        let Timeline { specification, items, levels, .. } = timeline;
        let Core { after, places, is_minimal } = core;
        let mut core: Vec<&Item<'_, S>> = places.iter().map(|place| &items[*place]).collect();
        core.shared_sort_by_key(|item| (item.begin_ns, item.id));
        let level = &levels[stuck];
        let before = stuck.checked_sub(1).map(|before| items[levels[before].item].end_ns);
        Evidence {
            object: object.to_owned(),
            is_minimal: *is_minimal,
            others: stuck + level.pending.len() + level.unanswered - after - core.len(),
            core: core.into_iter().map(|item| CoreOperation::new(*specification, item)).collect(),
            after: *after,
            prefix: Prefix {
                answers: stuck,
                end_ns: before.unwrap_or(0),
                state: specification.state_in_words(state),
            },
        }
    }

    /// The last answer of the core, which nothing before it allows.
    pub fn end_ns(&self) -> u64 {
        self.core.iter().map(|operation| operation.end_ns).max().unwrap_or(0)
    }

    /// The sentence that `Display` writes, with moments in other words, for histories whose clock does not
    /// count nanoseconds.
    pub fn in_words(&self, moment: impl Fn(u64) -> String) -> String {
        self.in_words_with(moment, |operation| format!("of client {}", operation.client))
    }

    /// The same, with other words than `of client 3` for `whose` an operation is.
    pub fn in_words_with(
        &self,
        moment: impl Fn(u64) -> String,
        whose: impl Fn(&CoreOperation) -> String,
    ) -> String {
        self.sentence(|operation| operation.in_words(&moment, &whose(operation)))
    }

    /// The same with each operation as its call and its answer alone.
    #[doc(hidden)]
    pub fn gist(&self) -> String {
        self.sentence(|operation| format!("`{}`", operation.in_words))
    }

    fn sentence(&self, describe: impl Fn(&CoreOperation) -> String) -> String {
        let mut text = if self.object.is_empty() { String::new() } else { format!("{:?}: ", self.object) };
        text += "no order explains ";
        let hidden = self.core.len().saturating_sub(MAX_SHOWN);
        if hidden > 0 {
            text += &format!("{hidden} operations, ");
        }
        let shown: Vec<String> = self.core[hidden..].iter().map(describe).collect();
        text += &shown.join(", ");
        if !self.is_minimal {
            text += " (perhaps not all of them are needed)";
        }
        if self.after > 0 {
            text += &format!(" after the first {} responses", self.after);
        }
        text += &match self.others {
            0 => String::new(),
            1 => ", whether or not the one other operation so far took effect".to_owned(),
            others => format!(", whichever of the {others} other operations so far took effect"),
        };
        match &self.prefix {
            Prefix { answers: 0, .. } => text + "; no operation completed earlier",
            Prefix { state, .. } => {
                text + &format!("; the earlier operations are linearizable and leave {state}")
            }
        }
    }
}

/// A sentence for people.
impl fmt::Display for Evidence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let moments = self.core.iter().flat_map(|operation| [operation.begin_ns, operation.end_ns]);
        let moments: BTreeSet<u64> = moments.collect();
        let are_told_apart =
            moments.iter().map(|ns| time(*ns)).collect::<BTreeSet<_>>().len() == moments.len();
        f.write_str(&self.in_words(if are_told_apart { time } else { exact_time }))
    }
}

impl CoreOperation {
    fn new<S: Specification>(specification: &S, item: &Item<'_, S>) -> Self {
        let Item { client, id, begin_ns, end_ns, call, answer, .. } = item;
        CoreOperation {
            client: *client,
            id: *id,
            begin_ns: *begin_ns,
            end_ns: *end_ns,
            call: format!("{call:?}"),
            answer: answer.map(|answer| format!("{answer:?}")).unwrap_or_default(),
            in_words: specification.call_in_words(call, *answer),
        }
    }

    fn in_words(&self, moment: impl Fn(u64) -> String, whose: &str) -> String {
        let CoreOperation { id, begin_ns, end_ns, in_words, .. } = self;
        format!("operation {id} {whose} ({in_words}, {} to {})", moment(*begin_ns), moment(*end_ns))
    }
}
