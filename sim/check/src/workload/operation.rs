//! An operation in Jepsen's terms: a function and a value.

use super::Datum;
use crate::history::{Operation, Outcome};
use std::borrow::Cow;
use std::fmt;

/// Letters of a value that a message shows.
const MOST_SHOWN: usize = 60;

/// What a client asked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invocation {
    /// Jepsen's `:f`, without the colon.
    pub function: Cow<'static, str>,
    /// Which of several independent objects it is about; `nil` if there is one.
    pub key: Datum,
    /// Its argument.
    pub value: Datum,
}

impl Invocation {
    /// `add 7`.
    pub(super) fn in_words(&self) -> String {
        let Invocation { function, value, .. } = self;
        if *value == Datum::Nil { function.to_string() } else { format!("{function} {}", brief(value)) }
    }
}

/// An operation whose answer is the value of its `:ok`.
pub type Op = Operation<Invocation, Datum>;

/// An operation that does not belong to the model.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Malformed {
    /// The moment of its invocation, or of its answer if the mistake is there.
    pub at: u64,
    /// What stands there.
    pub found: String,
    /// What may stand there.
    pub allowed: String,
}

impl fmt::Display for Malformed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "found {}; {}", self.found, self.allowed)
    }
}

impl std::error::Error for Malformed {}

impl Malformed {
    pub(super) fn new(at: u64, found: &Datum, allowed: &str) -> Self {
        Malformed { at, found: format!("`{}`", brief(found)), allowed: allowed.to_owned() }
    }
}

pub(crate) fn clip(text: &str) -> String {
    let short: String = text.chars().take(MOST_SHOWN).collect();
    short.replace(char::is_control, " ") + if short.len() < text.len() { "…" } else { "" }
}

pub(crate) fn brief(value: &Datum) -> String {
    clip(&format!("{value:?}"))
}

impl Op {
    pub(super) fn is(&self, function: &str) -> bool {
        self.call.function == function
    }

    pub(super) fn answer(&self) -> Option<&Datum> {
        if let Outcome::Ok(answer) = &self.outcome { Some(answer) } else { None }
    }

    pub(super) fn is_ok(&self) -> bool {
        self.answer().is_some()
    }

    pub(super) fn has_failed(&self) -> bool {
        matches!(self.outcome, Outcome::Rejected(_))
    }

    /// The moment by which it has taken effect; never, unless it was acknowledged.
    pub(super) fn done(&self) -> u64 {
        self.end_ns.filter(|_| self.is_ok()).unwrap_or(u64::MAX)
    }

    /// The list that it was answered with; empty without an answer.
    pub(super) fn list(&self) -> Result<&[Datum], Malformed> {
        let Some(answer) = self.answer() else { return Ok(&[]) };
        answer.elements().ok_or_else(|| self.bad_answer("the value of this :ok must be a list"))
    }

    pub(super) fn bad_function(&self, allowed: &str) -> Malformed {
        Malformed::new(self.begin_ns, &Datum::Keyword(self.call.function.clone()), allowed)
    }

    pub(super) fn bad_value(&self, allowed: &str) -> Malformed {
        Malformed::new(self.begin_ns, &self.call.value, allowed)
    }

    pub(super) fn bad_answer(&self, allowed: &str) -> Malformed {
        Malformed::new(self.done(), self.answer().unwrap_or(&Datum::Nil), allowed)
    }
}
