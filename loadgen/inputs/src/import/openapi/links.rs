//! The ids between the steps of a flow: what a POST has created is what later paths, queries and bodies refer to.

use super::{Drafter, values};
use crate::import::draft::pointer_step;
use crate::import::nouns::{id_of, noun};
use crate::import::text::Text;
use seedstorm_openapi::{Operation, Parameter, Piece, Sample};
use seedstorm_template::Random;
use serde_json::Value;
use std::collections::BTreeMap;

/// Of the users that a flow creates.
const PASSWORD: &str = "Invented-4-tests";
/// Fields that take any text.
const PROSE: [&str; 6] = ["title", "description", "body", "note", "text", "full_name"];

#[derive(Default)]
pub(super) struct Links<'a> {
    created: Vec<Created<'a>>,
    /// The item of each collection that no POST fills, by its [`shape`]. A PUT may create it.
    invented: BTreeMap<String, Text>,
    /// The field by which paths name the items of a kind.
    keys: BTreeMap<String, String>,
    draws: u64,
}

#[derive(Clone)]
struct Created<'a> {
    step: usize,
    shape: String,
    kind: String,
    response: &'a Value,
}

/// A path without the names of its parameters, which differ between operations.
pub(super) fn shape(path: &str) -> String {
    let segments = path.trim_end_matches('/').split('/');
    segments.map(|it| if it.starts_with('{') { "{}" } else { it }).collect::<Vec<_>>().join("/")
}

/// What a path is about: its last noun.
pub(super) fn kind(path: &str) -> String {
    let is_noun = |it: &&str| !it.starts_with('{') && !["", "create", "new", "add"].contains(it);
    noun(path.rsplit('/').find(is_noun).unwrap_or_default())
}

impl Links<'_> {
    /// One of the sample's values, so that each run of the flow sends the same.
    pub(super) fn settle(&mut self, sample: Sample) -> Sample {
        self.draws += 1;
        let mut random = Random::new(0, self.draws);
        match sample {
            Sample::Array(all) => Sample::Array(all.into_iter().map(|it| self.settle(it)).collect()),
            Sample::Object(all) => {
                Sample::Object(all.into_iter().map(|(name, it)| (name, self.settle(it))).collect())
            }
            Sample::Text(mut text) => {
                // Without digits among the letters, a text is a valid name in more places.
                let drawn = Sample::Text(text.clone()).draw(&mut |count| random.below(count.min(26)));
                text.pieces = vec![Piece::Literal(values::plain(&drawn))];
                Sample::Text(text)
            }
            // Switches are mostly called `archived` or `locked`, and would stop later steps.
            Sample::Choice(all) if all.contains(&Value::Bool(false)) => Sample::Fixed(false.into()),
            other => Sample::Fixed(other.draw(&mut |_| 0)),
        }
    }
}

impl<'a> Drafter<'a> {
    /// The latest step is this POST.
    pub(super) fn note_created(&mut self, operation: &Operation<'a>) {
        let (step, response) = (self.steps.len() - 1, self.created(operation).unwrap_or(&Value::Null));
        self.links.created.push(Created {
            step,
            shape: shape(operation.path),
            kind: kind(operation.path),
            response,
        });
    }

    /// The pointer to the first of these fields that a schema has, at its top or in an envelope such as `data`.
    pub(super) fn field(&self, schema: &'a Value, names: &[&str]) -> Option<String> {
        let plain = |name: &str| name.replace(['_', '-'], "").to_ascii_lowercase();
        let within = |schema| {
            let mut all = self.document.properties(schema);
            all.retain(|_, field| self.document.properties(field).is_empty());
            names
                .iter()
                .find_map(|name| all.keys().find(|key| plain(key) == plain(name)))
                .map(|key| pointer_step(key))
        };
        within(schema).or_else(|| {
            let all = self.document.properties(schema);
            let mut envelopes =
                all.iter().filter(|(key, _)| all.len() <= 2 || ["data", "result"].contains(key));
            envelopes.find_map(|(key, inner)| Some(pointer_step(key) + &within(inner)?))
        })
    }

    fn id(&mut self, created: &Created<'a>, names: &[&str]) -> Option<(String, Text)> {
        let pointer = self.field(created.response, names).or_else(|| {
            // Where the document does not describe the item, the usual name is the best guess.
            let all = self.document.properties(created.response);
            let guess =
                if all.contains_key("data") { Some("/data/id") } else { all.is_empty().then_some("/id") };
            let is_list = self.document.resolve(created.response).is_ok_and(|it| it["type"] == "array");
            guess.filter(|_| !is_list && id_of(names[0]).is_some()).map(str::to_owned)
        })?;
        Some((pointer.clone(), self.extract(created.step, &created.shape, pointer)))
    }

    /// The id that a field such as `order_id` refers to.
    pub(super) fn reference(&mut self, name: &str) -> Option<Text> {
        let wanted = id_of(name)?;
        let created = self.links.created.iter().find(|it| it.kind == wanted)?.clone();
        Some(self.id(&created, &[name, "id", "uuid"])?.1)
    }

    /// The item of a `collection` that a parameter of a path stands for.
    pub(super) fn linked_segment(
        &mut self,
        collection: &str,
        parameter: &Parameter<'a>,
        invented: Text,
    ) -> Text {
        let (name, shape) = (parameter.name, shape(collection));
        let of_kind = |wanted: String| self.links.created.iter().find(|it| it.kind == wanted);
        let own = self.links.created.iter().find(|it| it.shape == shape);
        if own.is_none()
            && ["owner", "username"].contains(&name)
            && let Some((user, _)) = self.identity.as_ref().and_then(|it| it.credentials.clone())
        {
            return user;
        }
        let created = own
            .or_else(|| of_kind(id_of(name).unwrap_or_else(|| noun(name))))
            .or_else(|| of_kind(kind(collection)))
            .cloned();
        let names: &[&str] = match (id_of(name), parameter.object["schema"]["type"].as_str()) {
            (Some(_), _) => &[name, "id", "uuid", "pk"],
            (None, Some("integer")) => &[name, "number", "id"],
            (None, _) => &[name, "slug", "name", "login", "key", "id"],
        };
        if let Some(created) = created
            && let Some((pointer, id)) = self.id(&created, names)
        {
            self.links.keys.insert(created.kind, pointer.rsplit('/').next().unwrap_or_default().to_owned());
            return id;
        }
        self.links.invented.entry(shape).or_insert(invented).clone()
    }

    /// A body whose references lead to what the flow has created.
    pub(super) fn linked_json(&mut self, operation: &Operation<'a>, sample: &Sample) -> Text {
        let Sample::Object(mut all) = sample.clone() else { return self.linked("", sample) };
        let schema = operation.bodies.first().map_or(&Value::Null, |(_, it)| &it["schema"]);
        if operation.method == "PATCH" {
            let required =
                seedstorm_openapi::items(&self.document.resolve(schema).unwrap_or(schema)["required"]);
            // Each invented value may be refused, and a new key would hide the item from later steps.
            let (key, has_prose) =
                (self.links.keys.get(&kind(operation.path)), PROSE.iter().any(|it| all.contains_key(*it)));
            all.retain(|name, _| {
                required.iter().any(|it| it == name)
                    || Some(name) != key && (!has_prose || PROSE.contains(&&**name))
            });
        } else if self.document.properties(schema).contains_key("password") {
            // Schemas seldom state the policy for passwords.
            all.iter_mut()
                .filter(|(name, _)| name.contains("password"))
                .filter(|(_, it)| matches!(it, Sample::Text(_)))
                .for_each(|(_, it)| *it = Sample::Fixed(PASSWORD.into()));
            all.entry("password".to_owned()).or_insert_with(|| Sample::Fixed(PASSWORD.into()));
        }
        self.linked("", &Sample::Object(all))
    }

    fn linked(&mut self, name: &str, sample: &Sample) -> Text {
        match sample {
            Sample::Object(all) => {
                values::object(all.iter().map(|(name, field)| (name.clone(), self.linked(name, field))))
            }
            Sample::Array(all) => {
                Text::from("[").then(Text::join(all.iter().map(|it| self.linked(name, it)), ", ")).then("]")
            }
            Sample::Fixed(Value::Number(_)) => self.reference(name).unwrap_or_else(|| values::json(sample)),
            _ => self.reference(name).map_or_else(|| values::json(sample), |id| id.in_json()),
        }
    }
}
