//! Values that people write in more than one way. None has `Debug`: any of them may be a secret.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{Deserialize, DeserializeOwned, Deserializer, Error, IntoDeserializer};
use serde_untagged::UntaggedEnumVisitor;
use std::borrow::Cow;
use std::time::Duration;

const LONGEST: Duration = Duration::from_secs(3600);

/// A string; a number or a boolean stands for its spelling.
#[derive(Clone, Default, PartialEq, Eq, JsonSchema)]
#[schemars(extend("type" = ["string", "integer", "boolean"]))]
pub struct Text(pub String);

impl AsRef<str> for Text {
    fn as_ref(&self) -> &str {
        &self.0
    }
}

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        UntaggedEnumVisitor::new()
            .expecting("a string")
            .string(|text| Ok(Text(text.to_owned())))
            .i64(|number| Ok(Text(number.to_string())))
            .bool(|value| Ok(Text(value.to_string())))
            .deserialize(deserializer)
    }
}

/// A length of time from 1ms to 1h, such as "500ms" or "10s".
#[derive(Clone, Copy, JsonSchema)]
pub struct Time(#[schemars(with = "String")] pub Duration);

impl<'de> Deserialize<'de> for Time {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let time =
            Text::deserialize(deserializer).ok().and_then(|text| humantime::parse_duration(&text.0).ok());
        let time = time.filter(|time| (Duration::from_millis(1)..=LONGEST).contains(time));
        time.map(Time)
            .ok_or_else(|| Error::custom("expected a time from 1ms to 1h with its unit, such as \"10s\""))
    }
}

/// One string or number, or a list of them.
#[derive(Clone, Default)]
pub struct List<T>(pub Vec<T>);

impl<'de, T: DeserializeOwned> Deserialize<'de> for List<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        UntaggedEnumVisitor::new()
            .expecting("a list")
            .string(|one| T::deserialize(one.into_deserializer()).map(|one| vec![one]))
            .i64(|one| T::deserialize(one.into_deserializer()).map(|one| vec![one]))
            .seq(|all| all.deserialize())
            .deserialize(deserializer)
            .map(List)
    }
}

impl<T: JsonSchema> JsonSchema for List<T> {
    fn schema_name() -> Cow<'static, str> {
        format!("List_of_{}", T::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [generator.subschema_for::<T>(), generator.subschema_for::<Vec<T>>()] })
    }
}

/// A program and its arguments, or one string for `sh -c`.
#[derive(Clone, JsonSchema)]
#[schemars(untagged)]
pub enum CommandLine {
    /// For `sh -c`.
    Shell(String),
    /// The program first.
    Words(Vec<Text>),
}

impl<'de> Deserialize<'de> for CommandLine {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        UntaggedEnumVisitor::new()
            .expecting("a list such as [\"server\", \"--flag\"], or a string for the shell")
            .string(|script| Ok(CommandLine::Shell(script.to_owned())))
            .seq(|words| words.deserialize().map(CommandLine::Words))
            .deserialize(deserializer)
    }
}
