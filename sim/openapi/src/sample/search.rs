//! The search for a valid sample: examples, alternatives, enumerations and types, in that order.

use super::fit::type_names;
use super::{Sample, Sampler, keyword, number};
use crate::syntax::text_weight;
use crate::{Error, fields, items};
use serde_json::Value;
use std::ptr;

/// The deepest nesting of a value that is built, and of alternatives within one value.
const DEPTH_MAX: usize = 16;
/// The most values of an enumeration that a sample keeps.
const CHOICES_MAX: usize = 20;
/// How many single values of a candidate are tried when not all of them are valid.
const SINGLES: u64 = 8;
/// Each type, with the keywords that suggest it where `type` is missing.
const TYPES: [(&str, &[&str]); 6] = [
    ("string", &["pattern", "minLength", "maxLength"]),
    ("object", &["properties", "required", "additionalProperties", "minProperties"]),
    ("array", &["items", "prefixItems", "minItems", "contains"]),
    ("number", &["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"]),
    ("integer", &[]),
    ("boolean", &[]),
];

/// A value that is being searched for.
pub(super) struct Goal<'a, 's> {
    /// What it has to satisfy.
    pub(super) schemas: &'s [&'a Value],
    /// Those schemas with all that they include, and the alternatives chosen so far.
    pub(super) parts: Vec<&'a Value>,
    /// The `oneOf`, `anyOf` and `if` that have been decided.
    decided: Vec<*const Value>,
}

impl<'a> Sampler<'a> {
    /// A sample that satisfies all these schemas; `name` extends the place that errors name.
    pub(super) fn nested(&mut self, name: &str, schemas: &[&'a Value]) -> Result<Sample, Error> {
        let identity: Vec<*const Value> = schemas.iter().map(|schema| ptr::from_ref(*schema)).collect();
        let is_endless =
            self.within.len() >= DEPTH_MAX || self.within.iter().any(|(_, outer)| *outer == identity);
        self.within.push((name.to_owned(), identity));
        let found = self.document.included(schemas, &["allOf"]).and_then(|parts| {
            let found = match is_endless {
                true => Err(self.no_value("it has to contain itself, or is nested too deeply")),
                false => self.search(&Goal { schemas, parts, decided: Vec::new() }),
            };
            // Null is the last resort: it is valid, but makes the service do the least.
            found.or_else(|error| {
                let ends = [Sample::Array(Vec::new()), Sample::Fixed(Value::Null)];
                let is_typed = |end: &Sample| is_endless || *end == Sample::Fixed(Value::Null);
                let end = ends.into_iter().filter(is_typed).find(|end| self.is_valid(end, schemas));
                end.ok_or(error)
            })
        });
        self.within.pop();
        found
    }

    fn search(&mut self, goal: &Goal<'a, '_>) -> Result<Sample, Error> {
        if !self.spend(goal.parts.len() + 1) || goal.decided.len() > DEPTH_MAX {
            return Err(self.no_value("it has too many alternatives"));
        }
        let parts = &goal.parts;
        let examples = keyword(parts, "example").chain(keyword(parts, "examples").flat_map(items));
        let examples: Vec<&Value> = examples.chain(keyword(parts, "default")).collect();
        if let Some(example) = self.first_valid(&examples, goal.schemas) {
            return Ok(example);
        }
        for part in parts {
            for name in ["oneOf", "anyOf", "if"] {
                if part.get(name).is_some_and(|group| !goal.decided.contains(&ptr::from_ref(group))) {
                    return self.decide(goal, part, name);
                }
            }
        }
        let constant = keyword(parts, "const").next().map(std::slice::from_ref);
        match constant.or_else(|| keyword(parts, "enum").next().map(items)) {
            Some(values) => self.choice(values, goal),
            None => self.of_any_type(goal),
        }
    }

    /// The first example that is valid once its read-only properties are removed.
    pub(super) fn first_valid(&mut self, examples: &[&Value], schemas: &[&'a Value]) -> Option<Sample> {
        if self.is_inventing {
            return None;
        }
        examples.iter().filter(|example| !example.is_null()).find_map(|example| {
            let sample = self.writable(example, schemas, 0)?;
            self.is_valid(&sample, schemas).then_some(sample)
        })
    }

    fn writable(&mut self, example: &Value, schemas: &[&'a Value], depth: usize) -> Option<Sample> {
        let example = self.document.resolve(example).ok()?;
        if !self.spend(example.as_str().map_or(1, text_weight)) || depth > DEPTH_MAX {
            return None;
        }
        let parts = self.document.included(schemas, &["allOf"]).ok()?;
        match example {
            Value::Object(all) => {
                let read_only = self.read_only(schemas);
                let all = all.iter().filter(|(name, _)| !read_only.contains(&name.as_str()));
                let field = |(name, field): (&String, &Value)| {
                    let schemas = self.property_schemas(&parts, name);
                    Some((name.clone(), self.writable(field, &schemas, depth + 1)?))
                };
                all.map(field).collect::<Option<_>>().map(Sample::Object)
            }
            Value::Array(all) => {
                let item =
                    |(index, item)| self.writable(item, &super::fit::item_schemas(&parts, index), depth + 1);
                all.iter().enumerate().map(item).collect::<Option<_>>().map(Sample::Array)
            }
            scalar => Some(scalar.into()),
        }
    }

    /// Tries the alternatives that `part` has under the keyword `name`.
    fn decide(&mut self, goal: &Goal<'a, '_>, part: &'a Value, name: &str) -> Result<Sample, Error> {
        let mut branches: Vec<Vec<&Value>> = match name {
            "if" => vec![vec![&part["if"], &part["then"]], vec![&part["else"]]],
            _ => items(&part[name]).iter().map(|branch| vec![branch]).collect(),
        };
        // A subtype that includes its parent has chosen already.
        let is_chosen = |branch: &'a Value| {
            self.document.resolve(branch).is_ok_and(|it| goal.parts.iter().any(|part| ptr::eq(*part, it)))
        };
        branches.sort_by_cached_key(|branch| !is_chosen(branch[0]));
        let decided = [&goal.decided[..], &[ptr::from_ref(&part[name])]].concat();
        let mut first_error = None;
        for branch in branches {
            let parts = self.document.included(&[&goal.parts[..], &branch].concat(), &["allOf"]);
            let next = parts.map(|parts| Goal { schemas: goal.schemas, parts, decided: decided.clone() });
            match next.and_then(|next| self.search(&next)) {
                Ok(sample) => return Ok(self.discriminated(sample, goal, part, branch[0])),
                Err(error) => first_error = first_error.or(Some(error)),
            }
            if !self.spend(1) {
                break;
            }
        }
        Err(first_error.unwrap_or_else(|| self.no_value("it has no alternatives")))
    }

    /// Sets the property by which the service tells the alternatives apart.
    fn discriminated(&mut self, sample: Sample, goal: &Goal<'a, '_>, part: &Value, branch: &Value) -> Sample {
        let discriminator = &part["discriminator"];
        let (Sample::Object(all), Some(property), Some(reference)) =
            (&sample, discriminator["propertyName"].as_str(), branch["$ref"].as_str())
        else {
            return sample;
        };
        let last = |reference: &str| reference.rsplit('/').next().unwrap_or_default().to_owned();
        let mut mapping = fields(&discriminator["mapping"]);
        let mapped =
            mapping.find(|(_, target)| target.as_str().is_some_and(|it| last(it) == last(reference)));
        let mut all = all.clone();
        let tag = mapped.map_or_else(|| last(reference), |(tag, _)| tag.to_owned());
        all.insert(property.to_owned(), Sample::Fixed(tag.into()));
        let tagged = Sample::Object(all);
        if self.is_valid(&tagged, goal.schemas) { tagged } else { sample }
    }

    /// The valid ones among these values, as far as they have one type.
    pub(super) fn choice(&mut self, values: &[Value], goal: &Goal<'a, '_>) -> Result<Sample, Error> {
        let mut valid: Vec<Value> = Vec::new();
        for value in values.iter().filter(|value| !value.is_null()) {
            if valid.len() == CHOICES_MAX || !self.spend(value.to_string().len() / 64 + 1) {
                break;
            }
            let kind = std::mem::discriminant;
            if valid.first().is_none_or(|first| kind(first) == kind(value))
                && self.is_valid(&value.into(), goal.schemas)
            {
                valid.push(value.clone());
            }
        }
        match valid.first() {
            None => Err(self.no_value("none of its values satisfies the rest of its schema")),
            Some(first) if valid.len() == 1 || first.is_array() || first.is_object() => Ok(first.into()),
            Some(_) => Ok(Sample::Choice(valid)),
        }
    }

    fn of_any_type(&mut self, goal: &Goal<'a, '_>) -> Result<Sample, Error> {
        let parts = &goal.parts;
        let is_allowed = |kind: &str| {
            let allows = |name| name == kind || (name, kind) == ("number", "integer") || name == "file";
            keyword(parts, "type").all(|types| type_names(types).any(allows))
        };
        let mut types: Vec<_> = TYPES.into_iter().filter(|(kind, _)| is_allowed(kind)).collect();
        types.sort_by_key(|(_, hints)| !hints.iter().any(|hint| keyword(parts, hint).next().is_some()));
        // Without `type`, a string would satisfy a schema that is plainly meant for an object.
        let is_meant =
            |(_, hints): &(&str, &[&str])| hints.iter().any(|it| keyword(parts, it).next().is_some());
        if keyword(parts, "type").next().is_none() && types.first().is_some_and(is_meant) {
            types.retain(is_meant);
        }
        let mut first_error = None;
        for (kind, _) in types {
            let found = match kind {
                "object" => self.object(goal),
                "array" => self.array(goal),
                "string" => self.string(goal),
                "boolean" => self.choice(&[true.into(), false.into()], goal),
                _ => match number::candidate(parts, kind == "integer") {
                    Some(Sample::Choice(multiples)) => self.choice(&multiples, goal),
                    Some(range) => self.accept([range], goal),
                    None => Err(self.no_value("no number lies within its bounds")),
                },
            };
            match found {
                Ok(sample) => return Ok(sample),
                Err(error) => first_error = first_error.or(Some(error)),
            }
        }
        Err(first_error.unwrap_or_else(|| self.no_value("its types contradict each other")))
    }

    /// The first candidate that is valid, as a whole or with one of its values.
    pub(super) fn accept(
        &mut self,
        candidates: impl IntoIterator<Item = Sample>,
        goal: &Goal<'a, '_>,
    ) -> Result<Sample, Error> {
        for candidate in candidates {
            if self.is_valid(&candidate, goal.schemas) {
                return Ok(candidate);
            }
            let singles = if candidate.constant().is_some() { 0 } else { SINGLES };
            let mut singles = (0..singles).map(|number| Sample::from(&candidate.nth(number)));
            if let Some(single) = singles.find(|single| self.is_valid(single, goal.schemas)) {
                return Ok(single);
            }
        }
        Err(self.no_value("nothing that was tried satisfies all its keywords; give it an `example`"))
    }
}
