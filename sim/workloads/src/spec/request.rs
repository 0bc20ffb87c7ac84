//! A request as it is written.

use super::{List, Text, Time};
use crate::reply::text;
use check::reply::Overrides;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use serde_untagged::UntaggedEnumVisitor;
use std::collections::BTreeMap;

/// One step or several, which run in order on one connection.
#[derive(Clone, JsonSchema)]
#[schemars(untagged)]
pub enum RequestSpec {
    /// "GET /path", SQL, a subject of NATS, or a word of a RESP command.
    Text(Text),
    /// A RESP command, or several steps.
    List(Vec<RequestSpec>),
    /// One step with all its options.
    Step(Box<StepSpec>),
}

impl<'de> Deserialize<'de> for RequestSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        UntaggedEnumVisitor::new()
            .expecting("a request: a string, a list or a table")
            .string(|text| Ok(RequestSpec::Text(Text(text.to_owned()))))
            .i64(|number| Ok(RequestSpec::Text(Text(number.to_string()))))
            .seq(|steps| steps.deserialize().map(RequestSpec::List))
            .map(|step| step.deserialize().map(RequestSpec::Step))
            .deserialize(deserializer)
    }
}

/// One message and its reply.
#[derive(Clone, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct StepSpec {
    /// HTTP: the path. gRPC: /package.Service/Method.
    pub path: Option<String>,
    /// HTTP: GET by default, or POST if there is a body.
    pub method: Option<String>,
    /// HTTP: the statuses that mean success; any 2xx by default.
    pub status: Option<List<u16>>,
    /// RESP: the command.
    pub command: Option<Vec<Text>>,
    /// PostgreSQL: the query.
    pub sql: Option<String>,
    /// NATS: the subject.
    pub subject: Option<String>,
    /// HTTP, gRPC and NATS: the body.
    pub body: Option<String>,
    /// HTTP: the fields of a URL-encoded form, in place of a body.
    pub form: Option<BTreeMap<String, Text>>,
    /// HTTP, gRPC and NATS: more headers.
    pub headers: BTreeMap<String, Text>,
    /// Collects messages for this long. The reply is the list of them.
    pub listen: Option<Time>,
    /// Text that a successful reply contains.
    pub contains: Option<String>,
    /// What a successful reply has at these JSON pointers.
    pub json: BTreeMap<String, Value>,
    /// Statuses, or parts of error messages, which mean that the request certainly had no effect.
    pub fail: List<Text>,
    /// Statuses, or parts of replies, which mean that the request may have had an effect or not.
    pub unknown: List<Text>,
    /// A JSON pointer to the result in the reply. `*` stands for all elements, and `#` for all keys.
    pub result: Option<String>,
    /// How the result's strings are encoded.
    pub decode: Option<Encoding>,
    /// Keeps a value for this client's later steps, as `${name}`: what is at a JSON pointer, or over HTTP and gRPC in a
    /// `header`, in a `cookie`, or where a `pattern` matches.
    #[serde(deserialize_with = "places")]
    #[schemars(schema_with = "schema_of_places")]
    pub extract: BTreeMap<String, String>,
}

/// A table is kept as its JSON, which no pointer looks like.
fn places<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeMap<String, String>, D::Error> {
    let places = BTreeMap::<String, Value>::deserialize(deserializer)?;
    Ok(places.into_iter().map(|(name, place)| (name, text(&place))).collect())
}

fn schema_of_places(_: &mut SchemaGenerator) -> Schema {
    let string = |description: &str| json_schema!({ "type": "string", "description": description });
    let table = json_schema!({
        "type": "object",
        "additionalProperties": false,
        "properties": {
            "header": string("The name of a header."),
            "cookie": string("The name of a cookie."),
            "pattern": string("A regular expression for that header, or else for the body. Its first group is kept."),
            "status": { "type": "boolean", "description": "Keeps the status." },
        },
    });
    json_schema!({ "type": "object", "additionalProperties": { "anyOf": [string("A JSON pointer."), table] } })
}

impl StepSpec {
    pub(crate) fn overrides(&self) -> Overrides<'_, Text> {
        Overrides::new(&self.fail.0, &self.unknown.0)
    }

    /// The names in `extract` whose places are JSON pointers, with those.
    pub(crate) fn pointers(&self) -> impl Iterator<Item = (&String, &String)> {
        self.extract.iter().filter(|(_, place)| !place.starts_with('{'))
    }

    /// The other names, with their tables.
    pub(crate) fn other_places(&self) -> impl Iterator<Item = (&String, Value)> {
        let others = self.extract.iter().filter(|(_, place)| place.starts_with('{'));
        others.map(|(name, place)| (name, serde_json::from_str(place).unwrap_or_default()))
    }

    /// Does it say what a successful reply has in it?
    pub(crate) fn checks_the_reply(&self) -> bool {
        self.contains.is_some() || !self.json.is_empty()
    }

    /// Does it check its reply, or take something out of it?
    pub(crate) fn uses_the_reply(&self) -> bool {
        self.checks_the_reply() || self.result.is_some() || !self.extract.is_empty()
    }
}

/// How a reply spells bytes.
#[derive(Clone, Copy, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Encoding {
    /// As JSON gateways to gRPC do.
    Base64,
}
