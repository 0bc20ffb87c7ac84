//! A recorded request as a step: each of its values becomes an extraction, a secret's variable, or plain text.

use super::form::{self, decoded, form_decoded, separator};
use super::origins::Origins;
use super::pages::is_token;
use super::{Exchange, Payload, header, hosts, multipart};
use crate::import::draft::{Body, FORM, Message, Part, Purpose, Sign, Step};
use crate::import::nouns::id_of;
use crate::import::secrets::{Secrets, holds_secret, is_secret};
use crate::import::text::Text;
use crate::{ends_in_an_error, has_only_errors};
use regex::Regex;
use serde::de::IgnoredAny;
use serde_json::Value;
use std::rc::Rc;
use std::sync::LazyLock;

/// How much of a key is looked at: it is looked at again for each item of its array.
const KEY_MAX: usize = 256;

/// A shorter `code` is that of a country, a product or a discount.
const CODE_MIN: usize = 16;

/// A shorter word with digits or capitals is a version, such as `mqttv31`.
const ODD_WORD_MIN: usize = 8;

/// Words in a path segment after which a token grants access.
const GRANTS: [&str; 6] = ["reset", "invit", "verif", "confirm", "activat", "token"];
/// Words in the name of a field that repeats a password.
const REPETITIONS: [&str; 5] = ["confirm", "repeat", "retype", "again", "verif"];

/// The tokens of JSON. A body keeps its layout, the order of its keys and the digits of its numbers.
static JSON_TOKEN: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?s)("(?:[^"\\]|\\.)*")(\s*:)?|[^\s",:\[\]{}]+|[\[\]{}]"#).expect("a valid pattern")
});
/// A named value in any other text: `<a>1<`, `a="1"`, `"a": "1"`, `a: '1'`, `a=1`, or a line `a:1` as STOMP has them.
static NAMED: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = concat!(
        r"<([\w:.-]+)(?:\s[^<>=]+=[^<>]*)?>([^<]+)",
        r#"|([\w.\[\]-]+)"?(?:\s*[:=]\s*(?:"([^"]*)"|'([^']*)')|=([^\s&;"'?<]+))"#,
        r#"|\n([\w-]+):([^\s="'<]+)(?mR:$)"#
    );
    Regex::new(pattern).expect("a valid pattern")
});

/// Pairs after the name of a scheme, as headers of authentication have them.
static PARAMETERS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"^(?:[A-Za-z]+ )?(?:[\w.-]+=[^\s,;=]+(?:[,; ]+|$))+$").expect("a valid pattern")
});

/// What may be a token within the name of a field.
static WORD: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[A-Za-z0-9]{16,}").expect("a valid pattern")
});

/// An escape, which stands between two words, or a word.
static WORD_START: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"%[0-9A-Fa-f]{2}|\\u[0-9A-Fa-f]{4}|([A-Za-z0-9]+)").expect("a valid pattern")
});

/// An `origin` or a `referer` without its query. One of the `target` becomes a path, which a replay completes.
fn referrer<'a>(url: &'a str, target: Option<&str>) -> &'a str {
    let url = url.split(['?', '#']).next().unwrap_or(url);
    match target.and_then(|it| url.strip_prefix(it)) {
        Some("") => "/",
        Some(path) if path.starts_with('/') => path,
        _ => url,
    }
}

/// Whether it is a call of JSON-RPC, whose first version does not name itself.
fn is_a_remote_call(body: &str) -> bool {
    let is_a_call =
        |it: Value| it["jsonrpc"].is_string() || it["method"].is_string() && it["params"].is_array();
    body.contains("\"method\"") && serde_json::from_str(body).is_ok_and(is_a_call)
}

/// Unlike the name of a protocol, such as `actioncable-v1-json`, whose words are plain or short.
fn is_drawn(value: &str) -> bool {
    let is_odd =
        |word: &str| word.len() >= ODD_WORD_MIN && !word.bytes().skip(1).all(|it| it.is_ascii_lowercase());
    value.split(|letter: char| !letter.is_ascii_alphanumeric()).any(is_odd)
}

fn is_a_grant(before: &str, segment: &str) -> bool {
    is_token(&decoded(segment)) && (is_secret(before) || GRANTS.iter().any(|it| before.contains(it)))
}

pub(super) struct Values<'a> {
    pub(super) purpose: Purpose,
    pub(super) stands_alone: bool,
    pub(super) exchange: &'a Exchange,
    pub(super) secrets: &'a mut Secrets,
    pub(super) origins: &'a mut Origins,
    pub(super) earlier: &'a mut [Step],
}

impl Values<'_> {
    /// `target` is the origin that needs no whole URL.
    pub(super) fn step(&mut self, target: &str) -> Step {
        let exchange = self.exchange;
        let is_local = hosts::origin(&exchange.url) == target;
        let status = exchange.response.as_ref().map(|response| response.status);
        let mut step = Step {
            comments: exchange.comments.clone(),
            extract: exchange.extract.clone(),
            method: exchange.method.clone(),
            latin1_headers: exchange.latin1_headers.clone(),
            header_order: exchange.header_order.clone(),
            path: self.path(exchange, target),
            // Conditional headers are not kept, so what was 304 will be 200.
            statuses: status
                .filter(|status| (300..600).contains(status) && *status != 304)
                .into_iter()
                .collect(),
            // A recorded redirect is a step of its own: its location may have an id, or name the recorded host.
            follows_redirects: match status {
                None => (exchange.follows_redirects && self.purpose == Purpose::Load).then_some(true),
                // A step that expects a redirect does not follow it anyway.
                Some(301..=303 | 307 | 308) => None,
                Some(_) => exchange.message.is_none().then_some(false),
            },
            allows_errors: exchange.response.as_ref().is_some_and(|it| {
                it.status < 300 && (has_only_errors(&it.body) || ends_in_an_error(&it.body))
            }),
            message: exchange.message.clone(),
            ..Step::default()
        };
        for (name, value) in &exchange.headers {
            let value = match name.to_ascii_lowercase().as_str() {
                "cookie" if value.contains('=') && (status.is_some() || self.purpose == Purpose::Replay) => {
                    self.cookies(value)
                }
                "origin" | "referer" if !self.stands_alone => {
                    self.without_grants(referrer(value, is_local.then_some(target)))
                }
                _ => self.header(name, value.trim()),
            };
            if !step.add_header(name, value) {
                step.comments.push("A header that HTTP does not allow is left out.".to_owned());
            }
        }
        if let Some((user, password)) = &exchange.credentials
            && !step.headers.contains_key("authorization")
        {
            // Without a password, the user is an API key.
            let user = match password.is_empty() {
                true => self.secret("username", "the user of Basic authentication", user),
                false => self.field("username", user).unwrap_or_else(|| user.as_str().into()),
            };
            step.basic_auth =
                Some((user, self.secret("password", "the password of Basic authentication", password)));
        }
        self.with_its_body(step)
    }

    fn with_its_body(&mut self, mut step: Step) -> Step {
        let exchange = self.exchange;
        let content_type = header(&exchange.headers, "content-type").unwrap_or_default();
        step.body = exchange.body.as_ref().map(|payload| self.body(payload, content_type));
        // Its id may have been drawn.
        if let Some(Message { answer: Some(Sign::Id(_, id)), .. }) = &mut step.message {
            *id = self.origins.made_up.get(id.to_string().trim_matches('"')).unwrap_or(id.clone());
        }
        let names = match &step.body {
            Some(Body::Multipart(parts)) => parts.iter().map(|part| &part.name).collect(),
            Some(Body::Form(fields)) => fields.iter().map(|(name, _)| name).collect(),
            _ => Vec::new(),
        };
        step.linked_names = names.into_iter().filter_map(|it| Some((it.clone(), self.name(it)?))).collect();
        match &step.body {
            Some(Body::Multipart(parts)) => {
                let files = parts.iter().filter_map(|part| part.file.as_ref());
                step.comments
                    .extend(files.map(|file| format!("It uploads the file {file}, which has to exist.")));
                step.headers.remove("content-type");
            }
            Some(Body::Form(_)) if content_type == FORM || exchange.response.is_none() => {
                step.headers.remove("content-type");
            }
            _ => {}
        }
        step
    }

    /// What stands for a value that is a secret whatever it looks like.
    fn secret(&mut self, name: &str, place: &str, value: &str) -> Text {
        self.origins.find(name, value, self.earlier).unwrap_or_else(|| self.secrets.hide(name, place, value))
    }

    fn cookies(&mut self, all: &str) -> Text {
        let cookie = |(name, value): (&str, &str)| {
            let text = match is_token(value) || self.purpose == Purpose::Load && value.len() >= 8 {
                true => self.secret(name, &format!("the cookie {name}"), value),
                false => self.nested(name, value),
            };
            Text::from(name).then("=").then(text)
        };
        Text::join(all.split(';').filter_map(|it| it.trim().split_once('=')).map(cookie), "; ")
    }

    /// What stands for the name of a field, if an earlier response gave a token in it.
    fn name(&mut self, name: &str) -> Option<Text> {
        let (word, token) = WORD
            .find_iter(name)
            .find_map(|word| Some((word, self.origins.find_in_a_name(word.as_str(), self.earlier)?)))?;
        Some(Text::from(&name[..word.start()]).then(token).then(&name[word.end()..]))
    }

    /// What stands for the value of a field; `None` if it stays as it is.
    fn field(&mut self, name: &str, value: &str) -> Option<Text> {
        let name = if self.origins.is_a_password(name) && !is_secret(name) { "password" } else { name };
        let is_new = self.origins.is_new(value);
        let found = self.origins.find(name, value, self.earlier);
        found.or_else(|| is_new.then(|| self.origins.made_up.add(name, value, self.exchange))?).or_else(
            || {
                // A replay's secrets are masked in all output, where an ordinary `key` has to stay readable.
                let is_hidden =
                    if self.purpose == Purpose::Load { is_secret(name) } else { holds_secret(name, value) };
                // Of OAuth, or of a link in a mail.
                let is_a_program = value.contains(|it: char| it.is_whitespace() || "(){}<>;".contains(it));
                let is_hidden = is_hidden || name == "code" && value.len() >= CODE_MIN && !is_a_program;
                let is_repeated =
                    self.secrets.knows(value) && REPETITIONS.iter().any(|word| name.contains(word));
                ((is_hidden || is_repeated) && !value.is_empty()).then(|| {
                    let linked = self.around_a_token(value);
                    linked.unwrap_or_else(|| self.secrets.hide(name, &format!("the value of {name}"), value))
                })
            },
        )
    }

    /// For a secret that is a list of parameters, such as `Key version=7, id=…`, if an earlier response gave one of them.
    fn around_a_token(&mut self, value: &str) -> Option<Text> {
        PARAMETERS.is_match(value).then_some(())?;
        let pieces =
            || value.split_inclusive([',', ';', ' ']).map(|it| (it.trim_end_matches([',', ';', ' ']), it));
        let mut pairs = pieces().filter_map(|it| it.0.split_once('='));
        pairs.find(|(name, it)| is_token(it) && self.origins.find(name, it, self.earlier).is_some())?;
        let piece = |(bare, whole): (&str, &str)| match bare.split_once('=') {
            Some((name, it)) if it.len() > 2 || is_secret(name) => {
                let hidden = self.secret(name, &format!("the value of {name}"), it);
                Text::from(name).then("=").then(hidden).then(&whole[bare.len()..])
            }
            _ => whole.into(),
        };
        Some(Text::join(pieces().map(piece), ""))
    }

    /// The same, looking inside a value that is JSON, a URL or other text with named values.
    fn nested(&mut self, name: &str, value: &str) -> Text {
        if let Some(found) = self.field(name, value) {
            found
        } else if value.starts_with(['{', '[']) && serde_json::from_str::<IgnoredAny>(value).is_ok() {
            // Each level doubles the escapes, so there are few.
            self.json(value)
        } else if value.contains(',') && value.split(',').all(|it| it.parse::<u64>().is_ok()) {
            Text::join(value.split(',').map(|it| self.field(name, it).unwrap_or_else(|| it.into())), ",")
        } else if value.starts_with('/') && !value.contains(['?', ' ']) {
            self.segments(value, false)
        } else {
            self.other(value)
        }
    }

    /// Those of a path, or of a link in a value.
    fn segments(&mut self, path: &str, is_the_request: bool) -> Text {
        let (mut text, mut before) = (Text::default(), "");
        for segment in path.split('/').skip(1) {
            let value = decoded(segment);
            let names_a_new_row = is_the_request
                && self.exchange.method == "PUT"
                && path.trim_end_matches('/').ends_with(segment);
            let is_new = names_a_new_row && self.origins.is_new(&value);
            let id = self.origins.find_segment(before, &value, self.earlier);
            let id = id.or_else(|| is_new.then(|| self.origins.made_up.add("id", &value, self.exchange))?);
            let id = id.or_else(|| {
                is_a_grant(before, segment).then(|| self.secrets.hide(before, "a token in a path", &value))
            });
            text = text.then("/").then(id.unwrap_or_else(|| self.other(segment)));
            before = segment;
        }
        text
    }

    fn path(&mut self, Exchange { url, .. }: &Exchange, target: &str) -> Text {
        let origin = hosts::origin(url);
        let mut path =
            Text::from(if origin == target { "" } else { &origin }).then(self.segments(url.path(), true));
        if let Some(query) = url.query() {
            path = path.then("?").then(self.pairs(query));
        }
        path.in_target()
    }

    /// A page may have had a token in its path.
    fn without_grants(&mut self, url: &str) -> Text {
        let segments = [""].into_iter().chain(url.split('/')).zip(url.split('/'));
        let hide = |(before, segment): (&str, &str)| match is_a_grant(before, segment) {
            true => self.secret(before, "a token in a path", segment),
            false => segment.into(),
        };
        Text::join(segments.map(hide), "/")
    }

    /// `a=1&b=2`, encoded as it was.
    fn pairs(&mut self, text: &str) -> Text {
        let pair = |pair: &str| {
            let Some((name, raw)) = pair.split_once('=') else { return pair.into() };
            let value = form_decoded(raw);
            let text = self.nested(&form_decoded(name), &value);
            let text = if text == value.into() { raw.into() } else { text.in_component() };
            self.name(&form_decoded(name))
                .map_or_else(|| name.into(), |it| it.in_component())
                .then("=")
                .then(text)
        };
        Text::join(text.split(separator(text)).map(pair), separator(text))
    }

    fn header(&mut self, name: &str, value: &str) -> Text {
        let lower = name.to_ascii_lowercase();
        let scheme = value.split_once(' ').filter(|(scheme, _)| {
            ["bearer", "basic", "token", "apikey", "api-key", "jwt", "digest"]
                .iter()
                .any(|it| it.eq_ignore_ascii_case(scheme))
        });
        match scheme {
            Some((scheme, secret)) => {
                let variable = if scheme.eq_ignore_ascii_case("bearer") { "token" } else { &lower };
                let place = format!("the header {lower}, after {scheme}");
                let of_a_login = self.origins.find_bearer(secret.trim(), self.earlier);
                let secret = of_a_login.unwrap_or_else(|| self.secret(variable, &place, secret.trim()));
                Text::from(scheme).then(" ").then(secret)
            }
            None if lower == "sec-websocket-protocol" => self.subprotocols(value),
            None => self.nested(&lower, value),
        }
    }

    /// A browser cannot set `authorization` for a socket, so a token may stand among these, often after a name for it.
    fn subprotocols(&mut self, all: &str) -> Text {
        let (mut text, mut before) = (Text::default(), "");
        for piece in all.split_inclusive([',', ' ']) {
            let item = piece.trim_end_matches([',', ' ']);
            let is_named = is_secret(before) || before.eq_ignore_ascii_case("bearer");
            text.push(match item {
                "" => Text::default(),
                _ if is_named || is_drawn(item) => self.secret("token", "a subprotocol", item),
                _ => self.other(item),
            });
            text.push(&piece[item.len()..]);
            before = if item.is_empty() { before } else { item };
        }
        text
    }

    fn body(&mut self, payload: &Payload, content_type: &str) -> Body {
        let text = match payload {
            Payload::File(file) => return Body::File(file.clone()),
            Payload::Bytes(bytes) => return Body::Bytes(bytes.clone().into()),
            Payload::Multipart(parts) => return self.multipart(parts),
            Payload::Text(text) => text,
        };
        let media_type = content_type.to_ascii_lowercase();
        if media_type.starts_with("multipart/form-data")
            && let Some(parts) = multipart::parts(content_type, text)
        {
            return self.multipart(&parts);
        }
        // curl calls every body a form unless it is told otherwise.
        if text.trim_start().starts_with(['{', '[']) {
            return Body::Text(self.json(text));
        }
        // A packet of Socket.IO.
        let list = text.trim_start_matches(|it: char| it.is_ascii_digit());
        if self.exchange.message.is_some() && list.starts_with(['{', '[']) {
            return Body::Text(Text::from(&text[..text.len() - list.len()]).then(self.json(list)));
        }
        if !media_type.starts_with(FORM) || text.trim_start().starts_with('<') {
            return Body::Text(self.other(text));
        }
        match form::fields(text, self.exchange.response.is_some()) {
            Some(fields) => Body::Form(
                fields.into_iter().map(|(name, value)| (name.clone(), self.nested(&name, &value))).collect(),
            ),
            None => Body::Text(self.pairs(text)),
        }
    }

    fn multipart(&mut self, parts: &[Part<String>]) -> Body {
        let part = |Part { name, value, file, bytes, filename, content_type, head }: Part<String>| {
            let value = value.map(|value| self.nested(&name, &value));
            // It has the name as it was recorded.
            let head = head.filter(|_| self.name(&name).is_none());
            Part { name, value, file, bytes, filename, content_type, head }
        };
        Body::Multipart(parts.iter().cloned().map(part).collect())
    }

    fn json(&mut self, text: &str) -> Text {
        let (mut out, mut end) = (Text::default(), 0);
        // The key of the next value, and the keys of the arrays and objects around it.
        let (mut key, mut around) = (Rc::<str>::from(""), Vec::new());
        let is_a_call = is_a_remote_call(text);
        for found in JSON_TOKEN.captures_iter(text) {
            let Some(token) = found.get(0) else { continue };
            let string: Option<String> = found
                .get(1)
                .map(|it| serde_json::from_str(it.as_str()).unwrap_or_else(|_| it.as_str().to_owned()));
            let replacement = match (string, token.as_str()) {
                (Some(name), _) if found.get(2).is_some() => {
                    key = name.chars().take(KEY_MAX).collect::<String>().into();
                    let linked = Some(self.linked(&name)).filter(|new| *new != name.into());
                    linked.map(|new| new.in_json().then(&found[2]))
                }
                (Some(value), _) => Some(self.nested(&key, &value))
                    .filter(|new| *new != value.into())
                    .map(|new| new.in_json()),
                (_, "[" | "{") => {
                    around.push(key.clone());
                    None
                }
                (_, "]" | "}") => {
                    key = around.pop().unwrap_or_default();
                    None
                }
                // It counts the calls, and equals the id of a row only by chance.
                _ if is_a_call && around.len() == 1 && &*key == "id" => None,
                (_, "true" | "false" | "null") => None,
                (_, bare) => self.field(&key, bare),
            };
            if let Some(replacement) = replacement {
                out = out.then(&text[end..token.start()]).then(replacement);
                end = token.end();
            }
        }
        out.then(&text[end..])
    }

    /// Any text, with the drawn values in it linked wherever they stand.
    fn linked(&mut self, text: &str) -> Text {
        let (mut out, mut end) = (Text::default(), 0);
        for start in WORD_START.captures_iter(text).filter_map(|it| it.get(1)).map(|it| it.start()) {
            if let Some((length, link)) =
                (start >= end).then(|| self.origins.find_at(&text[start..], self.earlier)).flatten()
            {
                out = out.then(&text[end..start]).then(link);
                end = start + length;
            }
        }
        out.then(&text[end..])
    }

    /// Text of no known format, with its drawn values linked, and those that have the names of secrets hidden.
    fn other(&mut self, text: &str) -> Text {
        let (mut out, mut end) = (Text::default(), 0);
        for found in NAMED.captures_iter(text) {
            let mut groups = found.iter().skip(1).flatten();
            let (Some(name), Some(value)) = (groups.next(), groups.next()) else { continue };
            if (is_token(value.as_str()) || is_secret(name.as_str()) || id_of(name.as_str()).is_some())
                && !value.as_str().trim().is_empty()
                && let Some(replacement) = self.field(name.as_str(), value.as_str())
            {
                out = out.then(self.linked(&text[end..value.start()])).then(replacement);
                end = value.end();
            }
        }
        out.then(self.linked(&text[end..]))
    }
}
