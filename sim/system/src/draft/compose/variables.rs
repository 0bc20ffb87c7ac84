//! Interpolation: `$NAME`, `${NAME}`, `$$`, and the forms with `-`, `+` and `?`.

use super::node::{Node, Value};
use super::{Flaw, MOST_DEPTH, Reader};
use crate::FileError;
use std::collections::BTreeMap;

#[derive(Clone)]
pub(super) struct Variable {
    pub(super) real: String,
    /// With stand-ins for the secret variables that it is made of.
    pub(super) shown: String,
}

impl From<&str> for Variable {
    fn from(value: &str) -> Self {
        Variable { real: value.to_owned(), shown: value.to_owned() }
    }
}

pub(super) type Variables = BTreeMap<String, Variable>;

/// Where variables are looked for. The first that has one decides.
#[derive(Clone, Copy)]
pub(super) struct Lookup<'a> {
    pub(super) layers: &'a [&'a Variables],
    /// The text reaches a program, so a secret gives way to its stand-in. In a path or an image's name it does not.
    pub(super) hides: bool,
}

impl<'a> Lookup<'a> {
    pub(super) fn find(self, name: &str) -> Option<&'a Variable> {
        self.layers.iter().find_map(|layer| layer.get(name))
    }
}

impl Reader {
    /// Every value of a document. Keys stay as they are.
    pub(super) fn interpolate_all(
        &mut self,
        node: &mut Node,
        variables: &Variables,
        path: &[&str],
    ) -> Result<(), FileError> {
        let hides = matches!(
            path,
            ["services", _, "environment" | "command" | "entrypoint" | "healthcheck", ..]
                | ["configs", _, "content"]
        );
        if let Value::Text(text) = &node.value {
            let filled = self.interpolate(text, Lookup { layers: &[variables], hides });
            node.value = Value::Text(filled.map_err(|flaw| node.error(flaw))?);
        }
        match &mut node.value {
            Value::List(items) => {
                items.iter_mut().try_for_each(|it| self.interpolate_all(it, variables, path))
            }
            Value::Map(fields) => fields.iter_mut().try_for_each(|(key, field)| {
                self.interpolate_all(field, variables, &[path, &[key.as_str()]].concat())
            }),
            Value::Null | Value::Text(_) => Ok(()),
        }
    }

    pub(super) fn interpolate(&mut self, text: &str, lookup: Lookup<'_>) -> Result<String, Flaw> {
        self.fill(text, lookup, 0)
    }

    /// The value that a program gets for a variable of the shell or of a file.
    pub(super) fn hand_on(&mut self, name: &str, variable: &Variable) -> Result<String, Flaw> {
        // Searching a text costs more than copying it.
        self.spend(8 * variable.shown.len())?;
        Ok(self.stand_ins.in_private_variable(name, &variable.shown))
    }

    fn fill(&mut self, text: &str, lookup: Lookup<'_>, depth: usize) -> Result<String, Flaw> {
        if depth > MOST_DEPTH {
            return Err(Flaw::TooDeep);
        }
        let (mut filled, mut rest) = (String::new(), text);
        while let Some((before, after)) = rest.split_once('$') {
            let (value, length) = match (after.strip_prefix('{'), name_at(after)) {
                (Some(inner), _) => {
                    let inner = &inner[..closing_brace(inner).ok_or(Flaw::Interpolation)?];
                    (self.substitute(inner, lookup, depth)?, inner.len() + 2)
                }
                (None, "") => ("$".to_owned(), usize::from(after.starts_with('$'))),
                (None, name) => (self.substitute(name, lookup, depth)?, name.len()),
            };
            self.spend(value.len())?;
            filled.extend([before, &value]);
            rest = &after[length..];
        }
        Ok(filled + rest)
    }

    /// What is between the braces.
    fn substitute(&mut self, inner: &str, lookup: Lookup<'_>, depth: usize) -> Result<String, Flaw> {
        let name = name_at(inner);
        let (form, found) = (&inner[name.len()..], lookup.find(name));
        let given = found.filter(|variable| !(form.starts_with(':') && variable.real.is_empty()));
        let operation = form.strip_prefix(':').unwrap_or(form).split_at_checked(1);
        match (operation, given) {
            _ if name.is_empty() || operation.is_none() && !form.is_empty() => Err(Flaw::Interpolation),
            (None | Some(("-" | "?", _)), Some(variable)) if lookup.hides => self.hand_on(name, variable),
            (None | Some(("-" | "?", _)), Some(variable)) => Ok(variable.real.clone()),
            (None, None) => {
                self.unset.insert(name.to_owned());
                Ok(String::new())
            }
            (Some(("-", default)), None) => {
                let default = self.fill(default, lookup, depth + 1)?;
                Ok(if lookup.hides { self.stand_ins.in_variable(name, &default) } else { default })
            }
            (Some(("+", replacement)), Some(_)) => self.fill(replacement, lookup, depth + 1),
            (Some(("+", _)), None) => Ok(String::new()),
            (Some(("?", reason)), None) => {
                let reason = String::from_iter(reason.trim().chars().take(200));
                let reason = if reason.is_empty() { reason } else { format!(" ({reason})") };
                Err(Flaw::Required { name: name.to_owned(), reason })
            }
            (Some(_), _) => Err(Flaw::Interpolation),
        }
    }
}

/// Empty if no name begins here.
fn name_at(text: &str) -> &str {
    let end =
        text.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_').unwrap_or(text.len());
    if text.starts_with(|first: char| first.is_ascii_digit()) { "" } else { &text[..end] }
}

/// Braces within a default come in pairs, as those of JSON do.
fn closing_brace(text: &str) -> Option<usize> {
    let mut depth = 1;
    let closes = |(_, brace): &(usize, &str)| {
        depth += if *brace == "{" { 1 } else { -1 };
        depth == 0
    };
    text.match_indices(['{', '}']).find(closes).map(|(at, _)| at)
}
