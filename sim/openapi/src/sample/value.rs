//! A sample, and one value drawn from it.

use serde_json::Value;
use std::collections::BTreeMap;

/// What [`Piece::Letters`] is made of.
pub(super) const LETTERS: &[u8; 36] = b"abcdefghijklmnopqrstuvwxyz0123456789";

/// A set of JSON values of one shape.
#[derive(Clone, Debug, PartialEq)]
pub enum Sample {
    /// One value that is neither an array nor an object.
    Fixed(Value),
    /// Any of several such values, all of one type.
    Choice(Vec<Value>),
    /// Any integer from the first to the second.
    Integer(i64, i64),
    /// Any number from the first to the second.
    Number(f64, f64),
    /// A string that varies.
    Text(Text),
    /// An array of these items.
    Array(Vec<Sample>),
    /// An object with these properties.
    Object(BTreeMap<String, Sample>),
}

/// A string that varies.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Text {
    /// What it is made of.
    pub pieces: Vec<Piece>,
    /// The `format` that it was written for. `binary` stands for the contents of a file.
    pub format: Option<String>,
    /// The `pattern` that it was written for.
    pub pattern: Option<String>,
}

/// A part of a string.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Piece {
    /// Always this.
    Literal(String),
    /// This many lower-case ASCII letters and digits.
    Letters(usize),
    /// A decimal number from the first to the second, which have equally many digits.
    Digits(u64, u64),
}

impl Piece {
    /// In characters.
    pub(super) fn length(&self) -> usize {
        match self {
            Self::Literal(text) => text.chars().count(),
            Self::Letters(count) => *count,
            Self::Digits(low, _) => low.to_string().len(),
        }
    }
}

impl Text {
    /// In characters.
    pub(super) fn length(&self) -> usize {
        self.pieces.iter().map(Piece::length).sum()
    }

    pub(super) fn draw(&self, below: &mut dyn FnMut(u64) -> u64) -> String {
        let mut out = String::new();
        for piece in &self.pieces {
            match piece {
                Piece::Literal(text) => out += text,
                Piece::Letters(count) => {
                    out.extend(
                        (0..*count).map(|_| char::from(LETTERS[below(LETTERS.len() as u64) as usize])),
                    );
                }
                Piece::Digits(low, high) => out += &(low + below(high - low + 1)).to_string(),
            }
        }
        out
    }
}

impl Sample {
    /// One of its values. `below` returns a number less than its argument.
    pub fn draw(&self, below: &mut dyn FnMut(u64) -> u64) -> Value {
        match self {
            Self::Fixed(value) => value.clone(),
            Self::Choice(values) => values[below(values.len() as u64) as usize].clone(),
            Self::Integer(low, high) => low.wrapping_add_unsigned(below(high.abs_diff(*low) + 1)).into(),
            Self::Number(low, high) => (low + (high - low) * below(129) as f64 / 128.0).min(*high).into(),
            Self::Text(text) => text.draw(below).into(),
            Self::Array(items) => items.iter().map(|item| item.draw(below)).collect(),
            Self::Object(all) => all.iter().map(|(name, field)| (name.clone(), field.draw(below))).collect(),
        }
    }

    /// Its values in some order, which begins again after the last.
    pub(super) fn nth(&self, mut number: u64) -> Value {
        self.draw(&mut |end| {
            let digit = number % end;
            number /= end;
            digit
        })
    }

    /// Its value, if it has only one.
    pub(super) fn constant(&self) -> Option<Value> {
        let mut varies = false;
        let value = self.draw(&mut |end| {
            varies |= end > 1;
            0
        });
        (!varies).then_some(value)
    }
}

impl From<&Value> for Sample {
    fn from(value: &Value) -> Self {
        match value {
            Value::Array(items) => Self::Array(items.iter().map(Self::from).collect()),
            Value::Object(all) => {
                Self::Object(all.iter().map(|(name, field)| (name.clone(), field.into())).collect())
            }
            scalar => Self::Fixed(scalar.clone()),
        }
    }
}
