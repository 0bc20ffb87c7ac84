//! Candidates for objects and arrays.

use super::fit::item_schemas;
use super::search::Goal;
use super::{Sample, Sampler, keyword, limits};
use crate::{Error, fields, items};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// An object without required properties gets up to this many optional ones.
const OPTIONAL_MAX: usize = 12;
/// Deeper objects get no optional properties: following them all would fill a request with the whole document.
const OPTIONAL_DEPTH_MAX: usize = 3;
/// The longest array that is built, and the most properties that are invented.
const ITEMS_MAX: usize = 1_000;

type Properties = BTreeMap<String, Sample>;

impl<'a> Sampler<'a> {
    pub(super) fn object(&mut self, goal: &Goal<'a, '_>) -> Result<Sample, Error> {
        let parts = &goal.parts;
        let read_only = self.read_only(parts);
        let mut required = Properties::new();
        for name in keyword(parts, "required").flat_map(items).filter_map(Value::as_str) {
            self.add(&mut required, name, goal, &read_only)?;
        }
        let declared = keyword(parts, "properties").flat_map(fields);
        let optional: BTreeSet<&str> =
            declared.filter(|(_, schema)| schema["deprecated"] != true).map(|(name, _)| name).collect();
        let (least, most) = limits(parts, ["minProperties", "maxProperties"]);
        let is_filled = required.is_empty() && self.within.len() <= OPTIONAL_DEPTH_MAX;
        // Optional properties may be what tells the alternatives of a `oneOf` apart, or what confuses them.
        let counts = if is_filled { [OPTIONAL_MAX, 0] } else { [0, OPTIONAL_MAX] };
        let mut first_error = None;
        for count in counts {
            let wanted = (required.len() + count).max(least).min(most);
            let mut all = required.clone();
            let invented = (1..=least.min(ITEMS_MAX)).map(|number| format!("key{number}"));
            for name in optional.iter().map(|name| (*name).to_owned()).chain(invented) {
                let enough = if optional.contains(name.as_str()) { wanted } else { least };
                let mut more = Properties::new();
                // An optional property for which there is no value is simply not sent.
                if all.len() < enough && self.add(&mut more, &name, goal, &read_only).is_ok() {
                    more.retain(|name, value| {
                        !all.contains_key(name) && *value != Sample::Fixed(Value::Null)
                    });
                    all.append(&mut more);
                }
            }
            match self.accept([Sample::Object(all)], goal) {
                Ok(sample) => return Ok(sample),
                Err(error) => first_error = first_error.or(Some(error)),
            }
        }
        Err(first_error.unwrap_or_else(|| self.no_value("no object satisfies it")))
    }

    /// Adds a property, and those that have to come with it.
    fn add(
        &mut self,
        all: &mut Properties,
        name: &str,
        goal: &Goal<'a, '_>,
        read_only: &[&str],
    ) -> Result<(), Error> {
        let mut pending = vec![name];
        while let Some(name) = pending.pop() {
            if !all.contains_key(name) && !read_only.contains(&name) {
                let schemas = self.property_schemas(&goal.parts, name);
                all.insert(name.to_owned(), self.nested(&format!(".{name}"), &schemas)?);
                let dependent = keyword(&goal.parts, "dependentRequired").flat_map(|more| items(&more[name]));
                pending.extend(dependent.filter_map(Value::as_str));
            }
        }
        Ok(())
    }

    pub(super) fn array(&mut self, goal: &Goal<'a, '_>) -> Result<Sample, Error> {
        let parts = &goal.parts;
        let (least, most) = limits(parts, ["minItems", "maxItems"]);
        if least > ITEMS_MAX {
            return Err(self.no_value(&format!("it needs more than {ITEMS_MAX} items")));
        }
        let tuple = keyword(parts, "prefixItems").map(|all| items(all).len()).max().unwrap_or(0);
        let count = least.max(tuple.min(ITEMS_MAX)).max(1).min(most);
        let is_unique = count > 1 && keyword(parts, "uniqueItems").any(|unique| *unique == true);
        let was_inventing = self.is_inventing;
        self.is_inventing |= is_unique;
        let all = self.items(parts, count, is_unique);
        self.is_inventing = was_inventing;
        match all {
            Ok(all) => self.accept([Sample::Array(all), Sample::Array(Vec::new())], goal),
            Err(error @ Error::NoValue { .. }) => {
                self.accept([Sample::Array(Vec::new())], goal).or(Err(error))
            }
            Err(error) => Err(error),
        }
    }

    fn items(&mut self, parts: &[&'a Value], count: usize, is_unique: bool) -> Result<Vec<Sample>, Error> {
        let mut all = Vec::new();
        for index in 0..count {
            let mut schemas = item_schemas(parts, index);
            if index == 0 {
                schemas.extend(keyword(parts, "contains"));
            }
            let item = self.nested("[]", &schemas)?;
            all.push(if is_unique { Sample::from(&item.nth(index as u64)) } else { item });
        }
        Ok(all)
    }
}
