//! The keyword `pattern` of JSON Schema, without any memory of earlier matches.
//!
//! A regular expression keeps its caches for whoever uses it next, and a new cache has hash maps. The order of a hash
//! map depends on how many its thread has made before. So a document that simulations share would let the runs before
//! a seed change that seed's history.

use fancy_regex::Regex;
use jsonschema::paths::Location;
use jsonschema::{Keyword, ValidationError};
use serde_json::{Map, Value};

struct Pattern(Regex);

/// The keyword with this `value`, for [`jsonschema::ValidationOptions::with_keyword`].
pub(crate) fn keyword<'a>(
    _: &'a Map<String, Value>,
    value: &'a Value,
    _: Location,
) -> Result<Box<dyn for<'i> Keyword<'i>>, ValidationError<'a>> {
    let text = value.as_str().ok_or_else(|| ValidationError::schema("a pattern must be a string"))?;
    let regex = Regex::new(text).map_err(|error| ValidationError::schema(format!("{text}: {error}")))?;
    Ok(Box::new(Pattern(regex)))
}

impl<'i> Keyword<'i> for Pattern {
    fn validate(&self, instance: &'i Value) -> Result<(), ValidationError<'i>> {
        if self.is_valid(instance) { Ok(()) } else { Err(ValidationError::custom(format!("not {}", self.0))) }
    }

    fn is_valid(&self, instance: &'i Value) -> bool {
        // A clone shares what was compiled, and has no caches.
        instance.as_str().is_none_or(|text| self.0.clone().is_match(text).unwrap_or(false))
    }
}

#[cfg(test)]
mod tests {
    use crate::schema::Schema;
    use serde_json::json;

    #[test]
    fn a_pattern_is_for_strings_and_a_bad_one_is_refused() {
        let schema = Schema::new(json!({"pattern": "^\\P{Cc}*$"})).unwrap();
        assert!(schema.allows(&json!("grün")) && schema.allows(&json!(7)));
        assert!(!schema.allows(&json!("a\nb")) && !schema.allows(&json!("a\n")));
        assert!(Schema::new(json!({"pattern": "("})).is_err());
    }
}
