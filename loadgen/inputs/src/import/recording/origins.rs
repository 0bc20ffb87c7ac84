//! Values that an earlier response gave, and how to extract them.
//!
//! A long value that no request had sent before is taken to come from the first response that has it. A short one, such
//! as `7`, only if it is an id and the names on both sides agree.

use super::pages::{self, Pages, is_token};
use super::{Exchange, Response};
use crate::import::draft::{Extraction, Names, Purpose, Step, identifier, pointer_step};
use crate::import::nouns::{id_of, noun};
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
/// After a noun, it stands for an item's number within its parent.
const NUMBER: &str = "number";
const LENGTH_MAX: usize = 8_192;
const PAGES: [&str; 5] = [".html", ".php", ".aspx", ".jsp", ".cgi"];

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
    /// The ids in the paths of DELETE requests.
    deleted: BTreeSet<String>,
    /// The names of the fields that a page has declared as passwords.
    passwords: BTreeSet<String>,
    names: Names,
    /// Of a replay, where nobody adds a missing link by hand.
    pages: Option<Pages>,
    /// Of a replay: the nouns in the path of the request at hand, which tell what a bare `id` is of.
    subjects: Vec<String>,
}

fn is_opaque(value: &str) -> bool {
    is_distinct(value) && !value.contains(char::is_whitespace)
}

fn is_drawn_id(segment: &str) -> bool {
    is_token(segment) || is_opaque(segment) && segment.contains(|it: char| it.is_ascii_digit())
}

/// As shops and airlines number their orders: `M0AGH`. Without a digit, it is more often a constant such as `EURUSD`.
fn is_a_booking_code(segment: &str) -> bool {
    (5..16).contains(&segment.len())
        && segment.bytes().all(|it| it.is_ascii_uppercase() || it.is_ascii_digit())
        && segment.contains(char::is_numeric)
        && segment.contains(char::is_alphabetic)
}

/// `Display.html` or `ModifyAll.php`, but not `QWERTZUP.html`.
fn is_a_fixed_page(segment: &str) -> bool {
    let is_a_word = |name: &str| {
        name.chars().all(char::is_alphabetic) && name.matches(char::is_uppercase).count() * 3 <= name.len()
    };
    PAGES.iter().any(|it| segment.strip_suffix(it).is_some_and(is_a_word))
}

fn password_fields(page: &str) -> impl Iterator<Item = String> {
    let tags = TAG.find_iter(page).take(VALUES_MAX).map(|tag| tag.as_str());
    let hidden = tags.filter(|tag| tag.replace(['"', '\''], "").contains("type=password"));
    hidden.filter_map(|tag| Some(ATTRIBUTE.captures_iter(tag).find(|it| &it[1] == "name")?[3].to_owned()))
}

impl Origins {
    pub(super) fn new(purpose: Purpose) -> Self {
        Self { pages: (purpose == Purpose::Replay).then(Pages::default), ..Self::default() }
    }

    pub(super) fn omission(&self) -> Option<String> {
        let note = "some links from pages, which are too large to search; record a shorter visit";
        self.pages.as_ref().is_some_and(Pages::is_exhausted).then(|| note.to_owned())
    }

    pub(super) fn is_a_password(&self, field: &str) -> bool {
        self.passwords.contains(field)
    }

    /// The placeholder for a value of the field `name`, if an earlier step's response gave it.
    pub(super) fn find(&mut self, name: &str, value: &str, steps: &mut [Step]) -> Option<Text> {
        let is_drawn = is_token(value)
            || is_secret(name) && is_distinct(value) && !name.to_ascii_lowercase().contains("pass");
        let found = self.known(name, value, steps).or_else(|| {
            // A script decodes a cookie before it copies it to a header, which changes the padding of Base64.
            let bare = value.strip_suffix('=')?.trim_end_matches('=');
            Some(self.known(name, bare, steps)?.then(&value[bare.len()..]))
        });
        let found = found.or_else(|| is_drawn.then(|| self.search(name, ["", value], steps))?);
        let found = found.or_else(|| {
            // A script has the backslash at the end of a token twice.
            let bare = value.strip_suffix('\\').filter(|it| is_token(it))?;
            Some(self.known(name, bare, steps).or_else(|| self.search(name, ["", bare], steps))?.then("\\"))
        });
        let found = found.or_else(|| {
            // A form may choose a row that an earlier page has linked to.
            let kind = name.strip_suffix("_id").filter(|_| value.parse::<u64>().is_ok())?;
            ["/", "s/"]
                .iter()
                .find_map(|ending| self.search(name, [&format!("{kind}{ending}"), value], steps))
        });
        if found.is_none() {
            let may_be_linked = is_opaque(value) || is_secret(name) || is_a_booking_code(value);
            self.sent.extend(may_be_linked.then(|| value.to_owned()));
            self.pages.iter_mut().filter(|_| !is_secret(name)).for_each(|pages| pages.note_label(value));
        }
        found
    }

    /// The same for a word in the name of a field. Most long words there are fixed, as `billingAddressLine2` is.
    pub(super) fn find_in_a_name(&mut self, word: &str, steps: &mut [Step]) -> Option<Text> {
        let numbers = word.split(|it: char| !it.is_ascii_digit()).filter(|it| !it.is_empty()).count();
        let found = is_token(word).then(|| self.known("field", word, steps))?;
        found.or_else(|| (numbers > 2).then(|| self.search("field", ["", word], steps))?)
    }

    /// The same for a path segment, which is named after the one `before` it, as `orders_id`.
    pub(super) fn find_segment(&mut self, before: &str, value: &str, steps: &mut [Step]) -> Option<Text> {
        let name = format!("{before}_id");
        self.subjects.extend(self.pages.as_ref().map(|_| noun(value)));
        // An item that has a number besides its id has that in its path, though the first item's are equal.
        if !is_opaque(value)
            && let Some(number) = self.known(&format!("{}{NUMBER}", noun(before)), value, steps)
        {
            return Some(number);
        }
        if let Some((id, ending @ ("json" | "xml" | "html"))) = value.split_once('.')
            && let Some(id) = self.known(&name, id, steps)
        {
            return Some(id.then(".").then(ending));
        }
        // What a page has shown before the first write is the fixed code of a product.
        let first_write = steps.iter().position(|it| it.method != "GET").unwrap_or(steps.len());
        let is_new = || self.pages.as_ref().is_some_and(|it| !it.has_before(first_write, value));
        let is_id =
            value.parse::<u64>().is_ok() || is_drawn_id(value) || is_a_booking_code(value) && is_new();
        let is_named = before.contains(char::is_alphabetic) && !is_drawn_id(before);
        let found = self.known(&name, value, steps);
        let found = found.or_else(|| {
            (is_id && is_named).then(|| self.search(&name, [&format!("{before}/"), value], steps))?
        });
        let found = found.or_else(|| is_token(value).then(|| self.search(&name, ["", value], steps))?);
        self.sent.extend((found.is_none() && is_opaque(value)).then(|| value.to_owned()));
        found
    }

    /// Looks for a value in the text of earlier responses.
    fn search(&mut self, name: &str, [prefix, value]: [&str; 2], steps: &mut [Step]) -> Option<Text> {
        let pages =
            self.pages.as_mut().filter(|_| value.len() <= LENGTH_MAX && !self.sent.contains(value))?;
        let (step, extraction) = pages.find(prefix, value)?;
        let origin =
            Origin { step, extraction, key: name.to_owned(), nouns: Vec::from_iter(id_of(name)), name: None };
        self.by_value.entry(value.to_owned()).or_default().push(origin);
        self.known(name, value, steps)
    }

    /// Looks among the values that responses had under a name.
    fn known(&mut self, name: &str, value: &str, steps: &mut [Step]) -> Option<Text> {
        // A reference may be named after its kind alone, as in `"category": 3`.
        let wanted =
            id_of(name).or_else(|| self.pages.as_ref().map(|_| noun(name))).filter(|noun| !noun.is_empty());
        let fits = |origin: &&mut Origin| {
            let is_generated = value.contains(|it: char| it.is_ascii_digit())
                || is_secret(&origin.key)
                || is_token(value)
                || !origin.nouns.is_empty();
            is_opaque(value) && is_generated
                || is_secret(name) && origin.key == name
                || name == "id" && origin.nouns.iter().any(|noun| self.subjects.contains(noun))
                || wanted.as_ref().is_some_and(|noun| origin.nouns.contains(noun))
        };
        let origin = self.by_value.get_mut(value)?.iter_mut().find(fits)?;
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
        self.subjects.clear();
        let Some(response) = &exchange.response else { return };
        self.pages.iter_mut().for_each(|pages| pages.learn(step, response));
        let mut segments = exchange.url.path().trim_end_matches(".json").rsplit('/');
        let resource = segments.clone().find(|it| it.bytes().any(|it| it.is_ascii_alphabetic()));
        // Some databases give the id of a deleted row to the next one.
        if exchange.method == "DELETE"
            && response.status < 300
            && let Some(id) = segments.find(|it| !it.is_empty())
        {
            self.deleted.insert(id.to_owned());
        }
        let mut found = Found { step, resource: noun(resource.unwrap_or_default()), all: Vec::new() };
        match serde_json::from_str(&response.body) {
            Ok(json) => found.json(&json, "", ["", ""]),
            Err(_) => found.html(&response.body),
        }
        self.passwords.extend(password_fields(&response.body));
        found.headers(response);
        if matches!(&exchange.body, Some(super::Payload::Text(body)) if body.contains("\"number\"")) {
            found.all.retain(|(_, origin)| origin.key != NUMBER);
        }
        for (value, origin) in found.all {
            if !value.is_empty() && value.len() <= LENGTH_MAX && !self.sent.contains(&value) {
                let is_reused = exchange.method == "POST"
                    && origin.key == "id"
                    && origin.nouns.contains(&found.resource)
                    && self.deleted.contains(&value);
                let places = self.by_value.entry(value).or_default();
                places.retain(|known| !is_reused || known.nouns != origin.nouns);
                // The first of a kind is the one that is used.
                let is_new =
                    !places.iter().any(|known| known.key == origin.key && known.nouns == origin.nouns);
                places.extend((is_new && places.len() < PLACES_MAX).then_some(origin));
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
            None if parent.is_empty() && [NUMBER, "iid"].contains(&key) => {
                vec![format!("{}{NUMBER}", self.resource)]
            }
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
                    let pointer = pointer.to_owned() + &pointer_step(key);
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
        // Each form of a page may have a token of its own, under the same name.
        let mut counts = BTreeMap::<String, usize>::new();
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
            let count = counts.entry(pattern.clone()).or_default();
            let pattern = pages::after(*count, &pattern.replace("([^", "(?:[^"), &pattern);
            *count += 1;
            let text = quick_xml::escape::unescape(&value[3]).unwrap_or(value[3].into());
            self.add(&text, ["", &name[3]], Extraction::Pattern(pattern));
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
                    if value.ends_with("%3D") {
                        let unpadded = header(Some(format!("^{}=([^;%]+)", regex::escape(cookie))));
                        self.add(value.trim_end_matches("%3D"), ["", cookie], unpadded);
                    }
                    self.add(
                        value,
                        ["", cookie],
                        header(Some(format!("^{}=([^;]+)", regex::escape(cookie)))),
                    );
                }
            } else if name == "location" {
                let path = value.split(['?', '#']).next().unwrap_or_default().trim_end_matches('/');
                if let [id, collection, ..] = path.rsplit('/').collect::<Vec<_>>()[..]
                    // Most redirects lead to a page with a fixed name.
                    && (response.status < 300
                        || !is_a_fixed_page(id) && id.contains(|it: char| it.is_ascii_digit() || it.is_ascii_uppercase()))
                {
                    self.add(id, [collection, "id"], header(Some(r"([^/?#]+)/?(?:[?#]|$)".to_owned())));
                }
            } else if name == "etag" || is_secret(&name) && name.parse::<http::HeaderName>().is_ok() {
                self.add(value, ["", &name], header(None));
            }
        }
    }
}
