//! Values that a schema allows in a request.
//!
//! A [`Sample`] stands for a set of values, so that a load can vary them. Candidates are built from the keywords that
//! are easy to satisfy, and one is accepted only if a check of all keywords shows that its whole set is valid.
//!
//! | file | holds |
//! |---|---|
//! | `value` | a sample, and one value drawn from it |
//! | `fit` | whether all, some or none of a sample's values satisfy a schema |
//! | `search` | examples, alternatives, enumerations and types, in that order |
//! | `containers`, `number`, `string` | candidates of each type |
//! | `pattern` | regular expressions: matching them, and text that matches |

mod containers;
mod fit;
mod number;
mod pattern;
mod search;
mod string;
mod value;

pub use value::{Piece, Sample, Text};

use crate::{Document, Error, fields};
use serde_json::Value;

/// Steps that one value may take: in some documents every type contains all the others.
const STEPS_MAX: usize = 100_000;
/// Steps that all values of a document may take.
const TOTAL_STEPS_MAX: usize = 10_000_000;

/// A sample for a schema.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Sampled {
    /// The values.
    pub sample: Sample,
    /// They may match several alternatives of a `oneOf`, because none was found that matches exactly one.
    pub is_ambiguous: bool,
}

/// Finds values for the schemas of a document.
#[derive(Debug)]
pub struct Sampler<'a> {
    document: &'a Document,
    patterns: pattern::Patterns,
    steps: usize,
    earlier_steps: usize,
    /// `oneOf` is read as `anyOf`, as many authors mean it.
    is_lenient: bool,
    /// Examples are passed over, because the values have to differ from each other.
    is_inventing: bool,
    /// The values around the one being built: what each adds to the place, and its schemas.
    within: Vec<(String, Vec<*const Value>)>,
}

impl<'a> Sampler<'a> {
    /// A sampler for this document's schemas.
    pub fn new(document: &'a Document) -> Self {
        Self {
            document,
            patterns: pattern::Patterns::default(),
            steps: 0,
            earlier_steps: 0,
            is_lenient: false,
            is_inventing: false,
            within: Vec::new(),
        }
    }

    /// Values for a Parameter Object or a Media Type Object: its first valid example, or else what its `schema` allows,
    /// without read-only properties. Errors call the value `name`.
    ///
    /// # Errors
    /// If a reference leads nowhere, or no valid value was found.
    pub fn sample(&mut self, name: &str, holder: &'a Value) -> Result<Sampled, Error> {
        let strict = self.attempt(name, holder, false);
        strict.or_else(|_| self.attempt(name, holder, true))
    }

    fn attempt(&mut self, name: &str, holder: &'a Value, is_lenient: bool) -> Result<Sampled, Error> {
        self.earlier_steps += std::mem::take(&mut self.steps);
        self.is_lenient = is_lenient;
        let (document, schemas) = (self.document, [&holder["schema"]]);
        let named =
            fields(&holder["examples"]).filter_map(|(_, one)| document.resolve(one).ok()?.get("value"));
        let examples: Vec<&Value> = holder.get("example").into_iter().chain(named).collect();
        let sample = match self.first_valid(&examples, &schemas) {
            Some(example) => example,
            None => self.nested(name, &schemas)?,
        };
        Ok(Sampled { sample, is_ambiguous: is_lenient })
    }

    /// Counts work; false once there has been too much.
    fn spend(&mut self, steps: usize) -> bool {
        self.steps = self.steps.saturating_add(steps);
        self.steps <= STEPS_MAX && self.earlier_steps <= TOTAL_STEPS_MAX
    }

    /// The error for the value being built.
    fn no_value(&mut self, reason: &str) -> Error {
        let reason = if self.spend(0) { reason } else { "the schema is too large to search" };
        let place = self.within.iter().map(|(name, _)| name.as_str()).collect();
        Error::NoValue { place, reason: reason.to_owned() }
    }
}

/// A keyword's values in all parts of a schema.
fn keyword<'a, 'p>(parts: &'p [&'a Value], name: &'p str) -> impl Iterator<Item = &'a Value> + use<'a, 'p> {
    parts.iter().filter_map(move |part| part.get(name))
}

/// The tightest of a pair of limits such as `minLength` and `maxLength`.
fn limits(parts: &[&Value], [least, most]: [&str; 2]) -> (usize, usize) {
    let all = |name| keyword(parts, name).filter_map(Value::as_f64).map(|limit| limit as usize);
    (all(least).max().unwrap_or(0), all(most).min().unwrap_or(usize::MAX))
}
