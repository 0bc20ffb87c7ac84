//! Values that an earlier response gave, and how to extract them.
//!
//! A long value that no request had sent before is taken to come from the first response that has it. A short one, such
//! as `7`, only if it is an id and the names on both sides agree.

use super::Exchange;
use super::made_up::{MadeUp, is_a_uuid};
use super::pages::{Pages, is_token};
use super::replies::{Found, password_fields};
use crate::import::draft::{Extraction, Names, Step, identifier};
use crate::import::nouns::{id_of, noun};
use crate::import::recheck::{Giver, MissingLinks, TELLING};
use crate::import::secrets::{is_distinct, is_secret};
use crate::import::text::Text;
use data_encoding::BASE64;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

/// The most places that are remembered for one value.
const PLACES_MAX: usize = 64;
/// After a noun, it stands for an item's number within its parent.
pub(super) const NUMBER: &str = "number";
pub(super) const LENGTH_MAX: usize = 8_192;
/// A shorter value is linked only where it stands alone.
const DRAWN_MIN: usize = 12;
const UNLINKED_MAX: usize = 5;
/// Where logins answer with a bearer token.
const BEARER: &str = r#""(?:access_token|accessToken|access|token|jwt|auth_token|key)"\s*:\s*"([^"]+)""#;

/// Where a response had a value.
#[derive(Debug)]
pub(super) struct Origin {
    pub(super) step: usize,
    pub(super) extraction: Extraction,
    /// What the response calls it.
    pub(super) key: String,
    /// What it is the id of, if it is one: `order`.
    pub(super) nouns: Vec<String>,
    /// Its name in the scenario, once a request uses it.
    pub(super) name: Option<String>,
}

/// The values that no rule links.
#[derive(Debug, Default)]
pub(super) struct Leads {
    /// Those that a reply had before any request, each with a step that sends it.
    pub(super) all: BTreeMap<(usize, String), Giver>,
    /// That reply, or `None` for a value that the user has typed.
    givers: BTreeMap<String, Option<Giver>>,
    /// Those that a replay has shown to be drawn.
    proven: MissingLinks,
}

#[derive(Debug, Default)]
pub(super) struct Origins {
    pub(super) leads: Leads,
    by_value: BTreeMap<String, Vec<Origin>>,
    /// A response that has one of these only echoes it.
    sent: BTreeSet<String>,
    /// The ids in the paths of DELETE requests.
    deleted: BTreeSet<String>,
    /// The names of the fields that a page has declared as passwords.
    passwords: BTreeSet<String>,
    names: Names,
    pages: Pages,
    pub(super) made_up: MadeUp,
    /// The steps with a token that an earlier response had where no pattern finds it.
    unlinked: BTreeSet<usize>,
    /// The step whose request had a password, if no response was recorded and its token is not linked yet.
    blind_login: Option<usize>,
    /// The nouns in the path of the request at hand, which tell what a bare `id` is of.
    subjects: Vec<String>,
}

fn is_opaque(value: &str) -> bool {
    is_distinct(value) && !value.contains(char::is_whitespace)
}

fn is_drawn_id(segment: &str) -> bool {
    is_token(segment) || is_opaque(segment) && segment.contains(|it: char| it.is_ascii_digit())
}

/// As shops and airlines number their orders: `M0AGH`.
fn is_a_booking_code(segment: &str) -> bool {
    (5..16).contains(&segment.len())
        && segment.bytes().all(|it| it.is_ascii_uppercase() || it.is_ascii_digit())
        && segment.contains(char::is_alphabetic)
}

impl Origins {
    pub(super) fn new(proven: &MissingLinks) -> Self {
        Origins { leads: Leads { proven: proven.clone(), ..Leads::default() }, ..Origins::default() }
    }

    pub(super) fn omissions(&self, steps: &[Step]) -> Vec<String> {
        let note = "some links from pages, which are too large to search; record a shorter visit";
        let unlinked = self.unlinked.iter().take(UNLINKED_MAX).map(|step| {
            let (number, method) = (step + 1, &steps[*step].method);
            format!("the link of a token in step {number}, a {method}, to the reply that gave it; add an `extract` there")
        });
        let rest = Vec::from_iter(self.unlinked.iter().skip(UNLINKED_MAX).map(|step| (step + 1).to_string()));
        let rest =
            (!rest.is_empty()).then(|| format!("such links in these further steps: {}", rest.join(", ")));
        unlinked.chain(rest).chain(self.pages.is_exhausted().then(|| note.to_owned())).collect()
    }

    /// For a value that no rule links: its placeholder if a replay has shown that it is drawn. If not, it is a lead for one.
    fn follow(&mut self, name: &str, [prefix, value]: [&str; 2], steps: &mut [Step]) -> Option<Text> {
        (!value.is_empty() && value.len() <= LENGTH_MAX).then_some(())?;
        let lead = (steps.len(), value.to_owned());
        if self.leads.proven.contains(&lead) {
            let found = self.link(name, value, steps, |_| true).or_else(|| {
                let (step, extraction) =
                    self.pages.find(prefix, value).or_else(|| self.pages.find("", value))?;
                let origin = Origin { step, extraction, key: name.to_owned(), nouns: Vec::new(), name: None };
                self.by_value.entry(value.to_owned()).or_default().push(origin);
                self.link(name, value, steps, |_| true)
            });
            self.unlinked.extend(found.is_none().then_some(steps.len()));
            return found;
        }
        let (known, pages) = (self.by_value.get(value).and_then(|it| it.first()), &mut self.pages);
        let giver = self.leads.givers.entry(value.to_owned()).or_insert_with(|| match known {
            Some(Origin { step, extraction: Extraction::Pointer(pointer), .. }) => {
                Some(Giver { step: *step, pointer: Some(pointer.clone()) })
            }
            _ => (value.len() >= TELLING)
                .then(|| Some(Giver { step: pages.first_with(value)?, pointer: None }))?,
        });
        self.leads.all.extend(giver.clone().map(|giver| (lead, giver)));
        None
    }

    /// Whether no request and no response has had it by its name.
    pub(super) fn is_new(&self, value: &str) -> bool {
        !self.sent.contains(value) && !self.by_value.contains_key(value)
    }

    /// Without responses, a bearer token that is first sent after a login is taken to come from that.
    pub(super) fn find_bearer(&mut self, value: &str, steps: &mut [Step]) -> Option<Text> {
        if let Some(step) = self.blind_login.take().filter(|_| self.is_new(value) && is_token(value)) {
            let (extraction, key) = (Extraction::Pattern(BEARER.to_owned()), "access_token".to_owned());
            self.by_value.insert(
                value.to_owned(),
                vec![Origin { step, extraction, key, nouns: Vec::new(), name: None }],
            );
        }
        self.known("token", value, steps)
    }

    /// The length of the drawn value that a text begins with, and its placeholder.
    pub(super) fn find_at(&mut self, text: &str, steps: &mut [Step]) -> Option<(usize, Text)> {
        let is_whole =
            |value: &str| text.strip_prefix(value).is_some_and(|it| !it.starts_with(char::is_alphanumeric));
        let head = text.get(..DRAWN_MIN)?;
        let alike = self.by_value.range::<str, _>((Bound::Included(head), Bound::Unbounded)).map(|it| it.0);
        let alike = alike.take_while(|it| it.starts_with(head)).take(PLACES_MAX);
        let longest = alike.filter(|it| is_whole(it) && is_drawn_id(it) && !it.contains(':')).last().cloned();
        if let Some(found) = longest.and_then(|it| Some((it.len(), self.known("id", &it, steps)?))) {
            return Some(found);
        }
        let word = text
            .get(..36)
            .filter(|it| is_a_uuid(it))
            .or_else(|| text.split(|it: char| !it.is_ascii_alphanumeric()).next());
        // Most long words are names, and those have few digits.
        let word = word.filter(|it| is_token(it) && it.matches(char::is_numeric).count() > 2)?;
        let found = self.made_up.get(word).or_else(|| self.search("id", ["", word], steps));
        self.sent.extend(found.is_none().then(|| word.to_owned()));
        Some((word.len(), found?))
    }

    pub(super) fn is_a_password(&self, field: &str) -> bool {
        self.passwords.contains(field)
    }

    /// The placeholder for a value of the field `name`, if an earlier step's response gave it.
    pub(super) fn find(&mut self, name: &str, value: &str, steps: &mut [Step]) -> Option<Text> {
        let is_drawn = is_token(value)
            || is_secret(name) && is_distinct(value) && !name.to_ascii_lowercase().contains("pass");
        let found = self.made_up.get(value).or_else(|| self.known(name, value, steps)).or_else(|| {
            // A script decodes a cookie before it copies it to a header, which changes the padding of Base64.
            let bare = value.strip_suffix('=')?.trim_end_matches('=');
            Some(self.known(name, bare, steps)?.then(&value[bare.len()..]))
        });
        let found = found.or_else(|| is_drawn.then(|| self.search(name, ["", value], steps))?);
        let found = found.or_else(|| {
            let plain =
                String::from_utf8(BASE64.decode(value.as_bytes()).ok()?).ok().filter(|it| is_drawn_id(it))?;
            let link = self.known(name, &plain, steps)?;
            Some(Text::placeholder(format!("base64:{}", link.placeholders().next()?)))
        });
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
        let found = found.or_else(|| self.follow(name, ["", value], steps));
        if found.is_none() {
            let may_be_linked = is_opaque(value) || is_secret(name) || is_a_booking_code(value);
            self.sent.extend(may_be_linked.then(|| value.to_owned()));
            if !is_secret(name) {
                self.pages.note_label(value);
            }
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
        self.subjects.push(noun(value));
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
        // Without a digit, it is more often a constant such as `EURUSD`.
        let is_new = || {
            !self.pages.has_before(first_write, value)
                && (value.contains(char::is_numeric) || self.pages.is_first_in_a_location(value))
        };
        let is_id =
            value.parse::<u64>().is_ok() || is_drawn_id(value) || is_a_booking_code(value) && is_new();
        let is_named = before.contains(char::is_alphabetic) && !is_drawn_id(before);
        let found = self.made_up.get(value).or_else(|| self.known(&name, value, steps));
        let found = found.or_else(|| {
            (is_id && is_named).then(|| self.search(&name, [&format!("{before}/"), value], steps))?
        });
        let found = found.or_else(|| is_token(value).then(|| self.search(&name, ["", value], steps))?);
        let found = found.or_else(|| self.follow(&name, [&format!("{before}/"), value], steps));
        self.sent.extend((found.is_none() && is_opaque(value)).then(|| value.to_owned()));
        found
    }

    /// Looks for a value in the text of earlier responses.
    fn search(&mut self, name: &str, [prefix, value]: [&str; 2], steps: &mut [Step]) -> Option<Text> {
        (value.len() <= LENGTH_MAX && !self.sent.contains(value)).then_some(())?;
        let found = self.pages.find(prefix, value);
        let is_missed = found.is_none()
            && prefix.is_empty()
            && !self.pages.is_exhausted()
            && self.pages.has_before(steps.len(), value);
        self.unlinked.extend(is_missed.then_some(steps.len()));
        let (step, extraction) = found?;
        let origin =
            Origin { step, extraction, key: name.to_owned(), nouns: Vec::from_iter(id_of(name)), name: None };
        self.by_value.entry(value.to_owned()).or_default().push(origin);
        self.known(name, value, steps)
    }

    /// Looks among the values that responses had under a name.
    fn known(&mut self, name: &str, value: &str, steps: &mut [Step]) -> Option<Text> {
        // A reference may be named after its kind alone, as in `"category": 3`.
        let wanted = id_of(name).or_else(|| Some(noun(name))).filter(|noun| !noun.is_empty());
        let subjects = self.subjects.clone();
        let fits = |origin: &Origin| {
            let is_generated = value.contains(|it: char| it.is_ascii_digit())
                || is_secret(&origin.key)
                || is_token(value)
                || !origin.nouns.is_empty();
            is_opaque(value) && is_generated
                || is_secret(name) && origin.key == name
                || name == "id" && origin.nouns.iter().any(|noun| subjects.contains(noun))
                || wanted.as_ref().is_some_and(|noun| origin.nouns.contains(noun))
        };
        self.link(name, value, steps, fits)
    }

    /// The placeholder for the first place of a value that `fits`.
    fn link(
        &mut self,
        name: &str,
        value: &str,
        steps: &mut [Step],
        fits: impl Fn(&Origin) -> bool,
    ) -> Option<Text> {
        let origin = self.by_value.get_mut(value)?.iter_mut().find(|it| fits(it))?;
        let has_a_noun = id_of(name).map_or(!noun(name).is_empty(), |it| !it.is_empty());
        let name = origin.name.get_or_insert_with(|| {
            let name = identifier(if origin.key == "id" && has_a_noun { name } else { &origin.key });
            let name = name.to_ascii_lowercase();
            let is_reserved = name.is_empty() || seedstorm_template::is_word(&name);
            self.names.unique(&if is_reserved { format!("{name}_value") } else { name }, "_")
        });
        self.pages.drawn.insert(value.to_owned());
        steps[origin.step].extract.insert(name.clone(), origin.extraction.clone());
        Some(Text::placeholder(&*name))
    }

    /// Remembers the values of a step's response.
    pub(super) fn learn(&mut self, step: usize, exchange: &Exchange) {
        self.subjects.clear();
        let Some(response) = &exchange.response else {
            let is_a_login = exchange.body.as_ref().is_some_and(super::Payload::has_password);
            let is_anonymous = super::header(&exchange.headers, "authorization").is_none();
            self.blind_login = (is_a_login && is_anonymous).then_some(step).or(self.blind_login);
            return;
        };
        self.pages.learn(step, response);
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
        found.put_the_outermost_first();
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
