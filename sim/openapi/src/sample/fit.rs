//! Whether all, some or none of a sample's values satisfy a schema.
//!
//! Reads the dialects of OpenAPI 3.0 and 3.1 alike. Whatever cannot be decided is [`Fit::Maybe`], which is not enough
//! to accept a sample, nor to rule out an alternative of a `oneOf`.

use super::{Sample, Sampler, limits, number};
use crate::{fields, items};
use serde_json::Value;
use std::collections::BTreeMap;

/// The most schemas that are checked within each other, which bounds the stack.
const NESTING_MAX: usize = 100;

/// Ordered so that `min` is "and" and `max` is "or".
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fit {
    Never,
    Maybe,
    Always,
}

impl Fit {
    pub(super) fn of(holds: bool) -> Self {
        if holds { Self::Always } else { Self::Never }
    }

    fn negated(self) -> Self {
        if self == Self::Maybe { self } else { Self::of(self == Self::Never) }
    }

    /// For values of which some fit in one way and some in the other.
    pub(super) fn either(self, other: Self) -> Self {
        if self == other { self } else { Self::Maybe }
    }
}

/// What holds for all schemas that apply to the same value.
struct Scope<'a> {
    /// Required only in responses.
    read_only: Vec<&'a str>,
    /// A subtype includes its parent, which may list it as an alternative.
    open: Vec<*const Value>,
    depth: usize,
}

impl<'a> Sampler<'a> {
    /// Whether every value of the sample satisfies every schema.
    pub(super) fn is_valid(&mut self, sample: &Sample, schemas: &[&'a Value]) -> bool {
        self.fit(sample, schemas, 0) == Fit::Always
    }

    fn fit(&mut self, sample: &Sample, schemas: &[&'a Value], depth: usize) -> Fit {
        if let Sample::Choice(values) = sample {
            let fits = values.iter().map(|value| self.fit(&value.into(), schemas, depth));
            return fits.reduce(Fit::either).unwrap_or(Fit::Maybe);
        }
        let read_only =
            if matches!(sample, Sample::Object(_)) { self.read_only(schemas) } else { Vec::new() };
        let mut scope = Scope { read_only, open: Vec::new(), depth };
        schemas.iter().map(|schema| self.apply(sample, schema, &mut scope)).min().unwrap_or(Fit::Always)
    }

    /// The properties that a request leaves out.
    pub(super) fn read_only(&mut self, schemas: &[&'a Value]) -> Vec<&'a str> {
        let document = self.document;
        let parts = |schemas: &[&'a Value]| document.included(schemas, &["allOf"]).unwrap_or_default();
        let mut found = Vec::new();
        for (name, property) in parts(schemas).into_iter().flat_map(|part| fields(&part["properties"])) {
            let property = parts(&[property]);
            if self.spend(property.len() / 4) && property.iter().any(|part| part["readOnly"] == true) {
                found.push(name);
            }
        }
        found
    }

    fn apply(&mut self, sample: &Sample, schema: &'a Value, scope: &mut Scope<'a>) -> Fit {
        if !self.spend(1) || scope.depth + scope.open.len() > NESTING_MAX {
            return Fit::Maybe;
        }
        let is_null = *sample == Sample::Fixed(Value::Null);
        if !schema.is_object() || scope.open.contains(&std::ptr::from_ref(schema)) {
            return Fit::of(*schema != false);
        }
        if is_null && schema["nullable"] == true {
            return listed(sample, schema);
        }
        let own = typed(sample, &schema["type"]).min(listed(sample, schema));
        if own == Fit::Never {
            return own;
        }
        self.spend(items(&schema["enum"]).len() / 64);
        let depth = scope.depth + scope.open.len() + 1;
        let own = own.min(match sample {
            Sample::Object(all) => self.object_fit(all, schema, &scope.read_only, depth),
            Sample::Array(all) => self.array_fit(all, schema, depth),
            Sample::Text(_) | Sample::Fixed(Value::String(_)) => self.string_fit(sample, schema),
            _ => number::fit(sample, schema),
        });
        if own == Fit::Never {
            return own;
        }
        scope.open.push(schema);
        let combined = self.combined(sample, schema, scope);
        scope.open.pop();
        own.min(combined)
    }

    /// The keywords that apply other schemas to the same value.
    fn combined(&mut self, sample: &Sample, schema: &'a Value, scope: &mut Scope<'a>) -> Fit {
        let mut fit = match schema["$ref"].as_str().map(|reference| self.document.target(reference)) {
            Some(Ok(target)) => self.apply(sample, target, scope),
            Some(Err(_)) => Fit::Maybe,
            None => Fit::Always,
        };
        for part in items(&schema["allOf"]) {
            fit = fit.min(self.apply(sample, part, scope));
        }
        for keyword in ["anyOf", "oneOf"] {
            let mut fits: Vec<Fit> = items(&schema[keyword])
                .iter()
                .map(|branch| self.alternative(sample, branch, scope))
                .collect();
            fits.sort_unstable();
            fit = fit.min(fits.pop().unwrap_or(Fit::Always));
            // A discriminator names the alternative, however many would match.
            if keyword == "oneOf" && !self.is_lenient && schema.get("discriminator").is_none() {
                fit = fit.min(fits.pop().map_or(Fit::Always, Fit::negated));
            }
        }
        if let Some(excluded) = schema.get("not") {
            fit = fit.min(self.apply(sample, excluded, scope).negated());
        }
        if let Some(condition) = schema.get("if") {
            let [holds, then, otherwise] =
                [condition, &schema["then"], &schema["else"]].map(|part| self.apply(sample, part, scope));
            fit = fit.min(match holds {
                Fit::Always => then,
                Fit::Never => otherwise,
                Fit::Maybe => then.either(otherwise),
            });
        }
        for (name, dependent) in fields(&schema["dependentSchemas"]) {
            if matches!(sample, Sample::Object(all) if all.contains_key(name)) {
                fit = fit.min(self.apply(sample, dependent, scope));
            }
        }
        fit
    }

    /// An alternative may declare read-only properties of its own.
    fn alternative(&mut self, sample: &Sample, branch: &'a Value, scope: &mut Scope<'a>) -> Fit {
        let shared = scope.read_only.len();
        if matches!(sample, Sample::Object(_)) {
            scope.read_only.extend(self.read_only(&[branch]));
        }
        let fit = self.apply(sample, branch, scope);
        scope.read_only.truncate(shared);
        fit
    }

    fn object_fit(
        &mut self,
        all: &BTreeMap<String, Sample>,
        schema: &'a Value,
        read_only: &[&str],
        depth: usize,
    ) -> Fit {
        let dependent = fields(&schema["dependentRequired"]).filter(|(name, _)| all.contains_key(*name));
        let required = items(&schema["required"]).iter().chain(dependent.flat_map(|(_, more)| items(more)));
        let mut required = required.filter_map(Value::as_str);
        let (least, most) = limits(&[schema], ["minProperties", "maxProperties"]);
        if !required.all(|name| all.contains_key(name) || read_only.contains(&name))
            || !(least..=most).contains(&all.len())
        {
            return Fit::Never;
        }
        let mut fit = Fit::Always;
        for (name, field) in all {
            let schemas = self.property_schemas(&[schema], name);
            fit = fit.min(self.fit(field, &schemas, depth));
            if let Some(names) = schema.get("propertyNames") {
                fit = fit.min(self.fit(&Sample::Fixed(name.as_str().into()), &[names], depth));
            }
        }
        if schema.get("unevaluatedProperties").is_some_and(|rest| *rest != true) {
            let declared = self.document.properties(schema);
            if !all.keys().all(|name| declared.contains_key(name.as_str())) {
                fit = fit.min(Fit::Maybe);
            }
        }
        fit
    }

    fn array_fit(&mut self, all: &[Sample], schema: &'a Value, depth: usize) -> Fit {
        let (least, most) = limits(&[schema], ["minItems", "maxItems"]);
        let mut fit = Fit::of((least..=most).contains(&all.len()));
        for (index, item) in all.iter().enumerate() {
            fit = fit.min(self.fit(item, &item_schemas(&[schema], index), depth));
        }
        if schema["uniqueItems"] == true && all.len() > 1 {
            let values: Option<Vec<Value>> = all.iter().map(Sample::constant).collect();
            let values = values.filter(|_| self.spend(all.len() * all.len() / 64));
            fit = fit.min(values.map_or(Fit::Maybe, |values| {
                Fit::of((1..values.len()).all(|n| !values[..n].iter().any(|other| same(other, &values[n]))))
            }));
        }
        if let Some(contained) = schema.get("contains") {
            let fits: Vec<Fit> = all.iter().map(|item| self.fit(item, &[contained], depth)).collect();
            let [sure, possible] =
                [Fit::Always, Fit::Maybe].map(|level| fits.iter().filter(|fit| **fit >= level).count());
            let (least, most) = limits(&[schema], ["minContains", "maxContains"]);
            let least = if schema.get("minContains").is_some() { least } else { 1 };
            fit = fit.min(number::within((sure, possible), (least, most)));
        }
        fit
    }

    /// The schemas that the parts of an object's schema give a property.
    pub(super) fn property_schemas(&mut self, parts: &[&'a Value], name: &str) -> Vec<&'a Value> {
        let mut found = Vec::new();
        for part in parts {
            let before = found.len();
            found.extend(part["properties"].get(name));
            for (pattern, schema) in fields(&part["patternProperties"]) {
                if self.matches(pattern, name) == Some(true) {
                    found.push(schema);
                }
            }
            if found.len() == before {
                found.extend(part.get("additionalProperties"));
            }
        }
        found
    }
}

/// The schemas that the parts of an array's schema give an item.
pub(super) fn item_schemas<'a>(parts: &[&'a Value], index: usize) -> Vec<&'a Value> {
    let schema = |part: &&'a Value| {
        let rest = part.get("items").or_else(|| part.get("unevaluatedItems"));
        part["prefixItems"].get(index).or_else(|| part["items"].get(index)).or(rest)
    };
    parts.iter().filter_map(schema).collect()
}

/// The keyword `type`: a name, or a list of names.
pub(super) fn type_names(types: &Value) -> impl Iterator<Item = &str> {
    types.as_str().into_iter().chain(items(types).iter().filter_map(Value::as_str))
}

fn typed(sample: &Sample, types: &Value) -> Fit {
    let fit = |name| match (name, sample) {
        ("object", Sample::Object(_))
        | ("array", Sample::Array(_))
        | ("string", Sample::Text(_) | Sample::Fixed(Value::String(_)))
        | ("boolean", Sample::Fixed(Value::Bool(_)))
        | ("null", Sample::Fixed(Value::Null))
        | ("number", Sample::Number(..) | Sample::Fixed(Value::Number(_)))
        | ("number" | "integer", Sample::Integer(..)) => Fit::Always,
        ("integer", Sample::Number(..)) => Fit::Maybe,
        ("integer", Sample::Fixed(value)) => Fit::of(value.as_f64().is_some_and(|it| it.fract() == 0.0)),
        ("object" | "array" | "string" | "boolean" | "null" | "number" | "integer", _) => Fit::Never,
        // Swagger's `file`, for one: no validator can hold a value against it.
        _ => Fit::Always,
    };
    type_names(types).map(fit).max().unwrap_or(Fit::Always)
}

/// The keywords `enum` and `const`.
fn listed(sample: &Sample, schema: &Value) -> Fit {
    let lists = [schema["enum"].as_array().map(Vec::as_slice), schema.get("const").map(std::slice::from_ref)];
    let fit = |list: &[Value]| match sample.constant() {
        Some(value) => Fit::of(list.iter().any(|one| same(one, &value))),
        None => {
            let kind = std::mem::discriminant(&sample.nth(0));
            if list.iter().any(|one| std::mem::discriminant(one) == kind) { Fit::Maybe } else { Fit::Never }
        }
    };
    lists.into_iter().flatten().map(fit).min().unwrap_or(Fit::Always)
}

/// Equality as JSON Schema has it, where 1 is 1.0.
fn same(one: &Value, other: &Value) -> bool {
    one == other || (one.is_f64() || other.is_f64()) && one.as_f64() == other.as_f64()
}
