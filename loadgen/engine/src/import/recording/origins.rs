//! Values that an earlier response gave, and how to extract them.
//!
//! A long value that no request had sent before is taken to come from the first response that has it. A short one, such
//! as `7`, only if it is an id and the names on both sides agree.

use super::{Exchange, Response};
use crate::import::draft::{Extraction, Names, Step, identifier};
use crate::import::secrets::{is_distinct, is_secret};
use crate::import::text::Text;
use regex::Regex;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

/// The most values that are remembered of one response.
const VALUES_MAX: usize = 2_000;
/// The most places that are remembered for one value.
const PLACES_MAX: usize = 64;
const LENGTH_MAX: usize = 8_192;

static TAG: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"<(?:input|meta)\s[^<>]*>").expect("a valid pattern"));
static ATTRIBUTE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"\s(name|value|content)=(["'])([^"']*)["']"#).expect("a valid pattern"));

/// Where a response had a value.
#[derive(Debug)]
struct Origin {
    step: usize,
    extraction: Extraction,
    /// What the response calls it.
    key: String,
    /// What it is the id of, if it is one: `order`.
    nouns: Vec<String>,
    /// Its name in the scenario, once a request uses it.
    name: Option<String>,
}

#[derive(Debug, Default)]
pub(super) struct Origins {
    by_value: BTreeMap<String, Vec<Origin>>,
    /// A response that has one of these only echoes it.
    sent: BTreeSet<String>,
    names: Names,
}

/// What `orderId` or `order_id` is the id of; empty for `id`, and `None` for a name that is no id.
fn id_of(name: &str) -> Option<String> {
    let endings = ["_id", "-id", "Id", "ID", "_ids", "Ids"];
    let stem = endings.iter().find_map(|ending| name.strip_suffix(ending));
    stem.or((name == "id").then_some("")).map(noun)
}

/// Equal for `Categories` and `category`.
fn noun(name: &str) -> String {
    let name = identifier(name).to_ascii_lowercase().replace('_', "");
    name.trim_end_matches('s').trim_end_matches(['e', 'i', 'y']).to_owned()
}

impl Origins {
    /// The placeholder for a value of the field `name`, if an earlier step's response gave it. A path segment is named
    /// after the one before it, as `orders_id`.
    pub(super) fn find(&mut self, name: &str, value: &str, steps: &mut [Step]) -> Option<Text> {
        let is_opaque = is_distinct(value) && !value.contains(char::is_whitespace);
        let wanted = id_of(name).filter(|noun| !noun.is_empty());
        let fits = |origin: &&mut Origin| {
            let is_generated = value.contains(|it: char| it.is_ascii_digit()) || is_secret(&origin.key);
            is_opaque && is_generated
                || is_secret(name) && origin.key == name
                || wanted.as_ref().is_some_and(|noun| origin.nouns.contains(noun))
        };
        let Some(origin) = self.by_value.get_mut(value).and_then(|all| all.iter_mut().find(fits)) else {
            self.sent.extend((is_opaque || is_secret(name)).then(|| value.to_owned()));
            return None;
        };
        let name = origin.name.get_or_insert_with(|| {
            let name = identifier(if origin.key == "id" && wanted.is_some() { name } else { &origin.key });
            let name = name.to_ascii_lowercase();
            let is_reserved = name.is_empty() || seedstorm_template::is_word(&name);
            self.names.unique(&if is_reserved { format!("{name}_value") } else { name }, "_")
        });
        steps[origin.step].extract.insert(name.clone(), origin.extraction.clone());
        Some(Text::placeholder(&*name))
    }

    /// Remembers the values of a step's response.
    pub(super) fn learn(&mut self, step: usize, exchange: &Exchange) {
        let Some(response) = &exchange.response else { return };
        let resource =
            exchange.url.path().rsplit('/').find(|it| it.bytes().any(|it| it.is_ascii_alphabetic()));
        let mut found = Found { step, resource: noun(resource.unwrap_or_default()), all: Vec::new() };
        match serde_json::from_str(&response.body) {
            Ok(json) => found.json(&json, "", ["", ""]),
            Err(_) => found.html(&response.body),
        }
        found.headers(response);
        for (value, origin) in found.all {
            if !value.is_empty() && value.len() <= LENGTH_MAX && !self.sent.contains(&value) {
                let places = self.by_value.entry(value).or_default();
                places.extend((places.len() < PLACES_MAX).then_some(origin));
            }
        }
    }
}

/// The values of one response.
struct Found {
    step: usize,
    /// The last noun of the request's path.
    resource: String,
    all: Vec<(String, Origin)>,
}

impl Found {
    fn add(&mut self, value: &str, [parent, key]: [&str; 2], extraction: Extraction) {
        let nouns = match id_of(key) {
            Some(own) if !own.is_empty() => vec![own],
            Some(_) if ["", "data", "items", "result", "results"].contains(&parent) => {
                vec![self.resource.clone()]
            }
            Some(_) => vec![noun(parent)],
            None => Vec::new(),
        };
        let origin = Origin { step: self.step, extraction, key: key.to_owned(), nouns, name: None };
        self.all.push((value.to_owned(), origin));
    }

    /// `keys` are those of the object around the value, and of the value.
    fn json(&mut self, value: &Value, pointer: &str, keys: [&str; 2]) {
        if self.all.len() >= VALUES_MAX || pointer.len() > LENGTH_MAX {
            return;
        }
        match value {
            Value::Object(all) => {
                for (key, field) in all {
                    let pointer = format!("{pointer}/{}", key.replace('~', "~0").replace('/', "~1"));
                    self.json(field, &pointer, [keys[1], key]);
                }
            }
            Value::Array(all) => {
                all.iter().enumerate().for_each(|(n, item)| self.json(item, &format!("{pointer}/{n}"), keys));
            }
            Value::String(text) => self.add(text, keys, Extraction::Pointer(pointer.to_owned())),
            Value::Number(number) => {
                self.add(&number.to_string(), keys, Extraction::Pointer(pointer.to_owned()))
            }
            Value::Bool(_) | Value::Null => {}
        }
    }

    /// `<input name="csrf" value="…">` and `<meta name="csrf-token" content="…">`.
    fn html(&mut self, body: &str) {
        for tag in TAG.find_iter(body).take(VALUES_MAX) {
            let attributes: Vec<_> = ATTRIBUTE.captures_iter(tag.as_str()).collect();
            let position = |is_name| attributes.iter().position(|found| (&found[1] == "name") == is_name);
            let (Some(name_at), Some(value_at)) = (position(true), position(false)) else { continue };
            let (name, value) = (&attributes[name_at], &attributes[value_at]);
            let named = regex::escape(name[0].trim_start());
            let captured = format!("{0}={1}([^{1}]*){1}", &value[1], &value[2]);
            let pattern = match name_at < value_at {
                true => format!(r"{named}[^>]*?\s{captured}"),
                false => format!(r"{captured}[^>]*?\s{named}"),
            };
            self.add(&value[3], ["", &name[3]], Extraction::Pattern(pattern));
        }
    }

    fn headers(&mut self, response: &Response) {
        for (name, value) in &response.headers {
            let name = name.to_ascii_lowercase();
            let header = |pattern| Extraction::Header { name: name.clone(), pattern };
            if name == "set-cookie" {
                // Firefox joins the headers of one name with line breaks.
                let cookies = value.lines().filter_map(|line| line.split(';').next()?.split_once('='));
                for (cookie, value) in cookies {
                    self.add(
                        value,
                        ["", cookie],
                        header(Some(format!("^{}=([^;]+)", regex::escape(cookie)))),
                    );
                }
            } else if name == "location" {
                let path = value.split(['?', '#']).next().unwrap_or_default().trim_end_matches('/');
                if let [id, collection, ..] = path.rsplit('/').collect::<Vec<_>>()[..] {
                    self.add(id, [collection, "id"], header(Some(r"([^/?#]+)/?(?:[?#]|$)".to_owned())));
                }
            } else if name == "etag" || is_secret(&name) && name.parse::<http::HeaderName>().is_ok() {
                self.add(value, ["", &name], header(None));
            }
        }
    }
}
