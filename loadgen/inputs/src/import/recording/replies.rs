//! The values that one response has under a name.

use super::origins::{LENGTH_MAX, NUMBER, Origin};
use super::{Response, pages};
use crate::import::draft::{Extraction, pointer_step};
use crate::import::nouns::{id_of, noun};
use crate::import::secrets::is_secret;
use regex::Regex;
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The most values that are remembered of one response.
const VALUES_MAX: usize = 2_000;
const PAGES: [&str; 5] = [".html", ".php", ".aspx", ".jsp", ".cgi"];

static TAG: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"<(?:input|meta)\s[^<>]*>").expect("a valid pattern"));
static ATTRIBUTE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"\s(name|value|content)=(["'])([^"']*)["']"#).expect("a valid pattern"));

/// `Display.html` or `ModifyAll.php`, but not `QWERTZUP.html`.
fn is_a_fixed_page(segment: &str) -> bool {
    let is_a_word = |name: &str| {
        name.chars().all(char::is_alphabetic) && name.matches(char::is_uppercase).count() * 3 <= name.len()
    };
    PAGES.iter().any(|it| segment.strip_suffix(it).is_some_and(is_a_word))
}

pub(super) fn password_fields(page: &str) -> impl Iterator<Item = String> {
    let tags = TAG.find_iter(page).take(VALUES_MAX).map(|tag| tag.as_str());
    let hidden = tags.filter(|tag| tag.replace(['"', '\''], "").contains("type=password"));
    hidden.filter_map(|tag| Some(ATTRIBUTE.captures_iter(tag).find(|it| &it[1] == "name")?[3].to_owned()))
}

pub(super) struct Found {
    pub(super) step: usize,
    /// The last noun of the request's path.
    pub(super) resource: String,
    pub(super) all: Vec<(String, Origin)>,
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
    pub(super) fn json(&mut self, value: &Value, pointer: &str, keys: [&str; 2]) {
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

    /// An object's id is often repeated in its parts, and those may be missing from another reply.
    pub(super) fn put_the_outermost_first(&mut self) {
        self.all.sort_by_key(|(_, origin)| match &origin.extraction {
            Extraction::Pointer(pointer) => pointer.matches('/').count(),
            _ => 0,
        });
    }

    /// `<input name="csrf" value="…">` and `<meta name="csrf-token" content="…">`.
    pub(super) fn html(&mut self, body: &str) {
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

    pub(super) fn headers(&mut self, response: &Response) {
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
