//! The values of one arrival. Each is drawn when it is first needed, and stays the same from then on.

use super::file::Order;
use super::names::{Binding, Names};
use seedstorm_template::{Context, Place};
use std::ops::RangeInclusive;
use std::time::Duration;

/// What placeholders stand for, as far as it is settled.
pub(super) struct Visit<'a> {
    names: &'a Names,
    pub(super) context: Context<'a>,
    /// By name.
    is_set: Vec<bool>,
    /// By data file.
    rows: Vec<Option<usize>>,
}

/// What a user keeps of its login.
#[derive(Clone)]
pub(super) struct Memory {
    values: Vec<(usize, String)>,
    rows: Vec<Option<usize>>,
}

impl<'a> Visit<'a> {
    pub(super) fn new(names: &'a Names, mut context: Context<'a>) -> Self {
        context.values.resize(names.bindings.len(), String::new());
        Self {
            names,
            is_set: vec![false; names.bindings.len()],
            context,
            rows: vec![None; names.tables.len()],
        }
    }

    pub(super) fn set(&mut self, name: usize, value: String) {
        (self.context.values[name], self.is_set[name]) = (value, true);
    }

    pub(super) fn is_set(&self, name: usize) -> bool {
        self.is_set[name]
    }

    /// Settles a value. `shared` gives one that somebody else has extracted.
    pub(super) fn need(&mut self, name: usize, shared: &impl Fn(usize, &mut Context<'_>) -> String) {
        if self.is_set[name] {
            return;
        }
        let value = match &self.names.bindings[name] {
            Binding::Variable(value) => value.clone().unwrap_or_default(),
            Binding::Column { table, column } => {
                let (contents, order) = &self.names.tables[*table];
                let count = contents.rows.len() as u64;
                let row = self.rows[*table].get_or_insert_with(|| match order {
                    Order::Sequential => (self.context.counter % count) as usize,
                    Order::Random => self.context.random.below(count) as usize,
                });
                contents.rows[*row][*column].clone()
            }
            Binding::Drawn(template) => {
                template.uses().for_each(|inner| self.need(inner, shared));
                let mut value = String::new();
                template.write(&mut value, Place::Plain, &mut self.context);
                value
            }
            Binding::Extracted => shared(name, &mut self.context),
        };
        self.set(name, value);
    }

    /// Puts names in place of all values that may be secret.
    pub(super) fn disguise(&mut self) {
        for (number, binding) in self.names.bindings.iter().enumerate() {
            let name = self.names.name(number);
            match binding {
                Binding::Variable(_) => self.set(number, name.to_owned()),
                Binding::Column { .. } => self.set(number, name.to_uppercase()),
                Binding::Extracted => self.set(number, "EXTRACTED".to_owned()),
                Binding::Drawn(_) => {}
            }
        }
    }

    /// The values that may be secret.
    pub(super) fn secrets(&self) -> impl Iterator<Item = &str> {
        let all = self.names.bindings.iter().zip(&self.context.values);
        all.filter(|(binding, _)| !matches!(binding, Binding::Drawn(_))).map(|(_, value)| value.as_str())
    }

    /// A time within a range.
    pub(super) fn draw(&mut self, range: &RangeInclusive<Duration>) -> Duration {
        let spread = *range.end() - *range.start();
        *range.start() + if spread.is_zero() { spread } else { spread.mul_f64(self.context.random.share()) }
    }

    /// All that is settled now.
    pub(super) fn memory(&self) -> Memory {
        let values = self.context.values.iter().enumerate().filter(|(name, _)| self.is_set[*name]);
        Memory {
            values: values.map(|(name, value)| (name, value.clone())).collect(),
            rows: self.rows.clone(),
        }
    }

    pub(super) fn recall(&mut self, memory: &Memory) {
        memory.values.iter().for_each(|(name, value)| self.set(*name, value.clone()));
        self.rows.clone_from(&memory.rows);
    }

    /// Updates what later steps have extracted again, such as a token that is renewed.
    pub(super) fn refresh(mut self, memory: &mut Memory) {
        for (name, value) in &mut memory.values {
            *value = std::mem::take(&mut self.context.values[*name]);
        }
    }
}
