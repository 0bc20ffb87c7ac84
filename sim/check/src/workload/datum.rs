//! The values in a history: what EDN and JSON have in common.

use crate::sort::SharedSort;
use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use std::borrow::Cow;
use std::fmt;

/// Most strings of a long history are one of these, and need no memory of their own.
const COMMON: [&str; 13] =
    ["r", "w", "append", "type", "f", "value", "process", "time", "index", "invoke", "ok", "txn", "read"];

/// A value. `Debug` writes it in EDN.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Datum {
    /// `nil` or `null`.
    #[default]
    Nil,
    /// A whole number.
    Integer(i64),
    /// A keyword, without its colon.
    Keyword(Cow<'static, str>),
    /// A string.
    Text(Cow<'static, str>),
    /// A symbol, a boolean or any other number, as it is written.
    Atom(Box<str>),
    /// A vector, a list or a set.
    List(Box<[Datum]>),
    /// Keys and values, sorted.
    Map(Box<[(Datum, Datum)]>),
}

pub(crate) fn intern(text: &str) -> Cow<'static, str> {
    COMMON.into_iter().find(|common| *common == text).map_or_else(|| text.to_owned().into(), Cow::Borrowed)
}

impl Datum {
    /// The text of a keyword, or of the string that JSON has in its place.
    pub(crate) fn name(&self) -> Option<&str> {
        if let Datum::Keyword(name) | Datum::Text(name) = self { Some(name) } else { None }
    }

    /// Also from a string of digits, as many stores give numbers back.
    pub(crate) fn integer(&self) -> Option<i64> {
        match self {
            Datum::Integer(number) => Some(*number),
            Datum::Text(digits) => digits.parse().ok(),
            _ => None,
        }
    }

    pub(crate) fn is_true(&self) -> bool {
        matches!(self, Datum::Atom(word) if &**word == "true")
    }

    /// Those of a list; `nil` is an empty one.
    pub(crate) fn elements(&self) -> Option<&[Datum]> {
        match self {
            Datum::List(elements) => Some(elements),
            Datum::Nil => Some(&[]),
            _ => None,
        }
    }

    pub(crate) fn pair(&self) -> Option<(&Datum, &Datum)> {
        if let Some([one, other]) = self.elements() { Some((one, other)) } else { None }
    }

    /// Any number as it is written; `100N` and `100.0` are the integer.
    pub(crate) fn number(written: &str) -> Self {
        let digits = written.trim_end_matches(['N', 'M']);
        let whole = digits.split_once('.').filter(|(_, rest)| rest.bytes().all(|digit| digit == b'0'));
        whole
            .map_or(digits, |(whole, _)| whole)
            .parse()
            .map_or_else(|_| Datum::Atom(written.into()), Datum::Integer)
    }
}

impl fmt::Debug for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let spaced = |all: &mut dyn Iterator<Item = &Datum>| {
            all.map(|it| format!("{it:?}")).collect::<Vec<_>>().join(" ")
        };
        match self {
            Datum::Nil => f.write_str("nil"),
            Datum::Integer(number) => write!(f, "{number}"),
            Datum::Keyword(name) => write!(f, ":{}", name.escape_debug()),
            Datum::Text(text) => write!(f, "{text:?}"),
            Datum::Atom(written) => write!(f, "{}", written.escape_debug()),
            Datum::List(elements) => write!(f, "[{}]", spaced(&mut elements.iter())),
            Datum::Map(pairs) => {
                write!(f, "{{{}}}", spaced(&mut pairs.iter().flat_map(|(key, value)| [key, value])))
            }
        }
    }
}

impl From<&serde_json::Value> for Datum {
    fn from(json: &serde_json::Value) -> Self {
        // Every shape of JSON is visited below.
        Datum::deserialize(json).unwrap_or_default()
    }
}

impl<'de> Deserialize<'de> for Datum {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(AnyValue)
    }
}

struct AnyValue;

impl<'de> Visitor<'de> for AnyValue {
    type Value = Datum;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_unit<E>(self) -> Result<Datum, E> {
        Ok(Datum::Nil)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Datum, E> {
        Ok(Datum::Atom(value.to_string().into()))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Datum, E> {
        Ok(Datum::Integer(value))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Datum, E> {
        Ok(value.try_into().map_or_else(|_| Datum::number(&value.to_string()), Datum::Integer))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Datum, E> {
        Ok(Datum::number(&format!("{value:?}")))
    }

    fn visit_str<E>(self, value: &str) -> Result<Datum, E> {
        Ok(Datum::Text(intern(value)))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Datum, A::Error> {
        std::iter::from_fn(|| elements.next_element().transpose()).collect::<Result<_, _>>().map(Datum::List)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Datum, A::Error> {
        let mut pairs: Box<[_]> =
            std::iter::from_fn(|| entries.next_entry().transpose()).collect::<Result<_, _>>()?;
        pairs.shared_sort();
        Ok(Datum::Map(pairs))
    }
}
