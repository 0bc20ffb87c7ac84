//! One request of a scenario: read from the file, and made into a message.

use super::body::Body;
use super::condition::Condition;
use super::expected::Expected;
use super::file::{Entry, Fault, Recording, Texts};
use super::names::Names;
use super::wait::Wait;
use crate::browsing::{Message, Redirects, Refusal, Router, basic_auth, shown_path};
use crate::connection::{Failure, SCHEMES, Turn};
use http::Method;
use http::header::{COOKIE, HOST, HeaderMap, HeaderName, HeaderValue};
use seedstorm_template::{Context, Place, Template};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::ops::RangeInclusive;
use std::path::Path;
use std::time::Duration;
use toml::Spanned;

/// Headers that follow from the body and the protocol.
const OWN_HEADERS: [&str; 3] = ["content-length", "transfer-encoding", "expect"];
/// With these and `sec-fetch-*`, a browser says how it has come to a page.
const OF_A_NAVIGATION: [&str; 5] =
    ["referer", "cache-control", "pragma", "priority", "upgrade-insecure-requests"];
/// Most that a weight or a repetition may be.
const COUNT_MAX: u64 = 1_000_000;
/// Longest pause or wait.
pub(super) const TIME_MAX: Duration = Duration::from_secs(86_400);

/// When a request is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum When {
    /// Sent as its weight says.
    Load,
    /// Sent after the step before it.
    Flow,
    /// Sent once, or as often as it says, before or after the load.
    Around,
}

/// What all requests of a file have in common.
pub(super) struct Setting<'a> {
    pub(super) headers: &'a Texts,
    pub(super) names: &'a Names,
    /// Where the files are that it names.
    pub(super) folder: &'a Path,
    pub(super) recording: Option<&'a Recording>,
}

/// A request that can be sent again and again.
#[derive(Debug)]
pub(super) struct Call {
    pub(super) method: String,
    /// Its path as it was typed, without secrets.
    pub(super) path_shown: String,
    /// What reports call it.
    pub(super) name: String,
    /// A placeholder that stands for a URL, or for the beginning of one.
    link: Option<Template>,
    path: Template,
    /// The path is not below the target's, and may name another server.
    is_url: bool,
    headers: BTreeMap<String, Header>,
    latin1_headers: Vec<String>,
    header_order: Vec<String>,
    basic_auth: Option<[Template; 2]>,
    body: Option<Body>,
    pub(super) redirects: Redirects,
    /// Its weight, or how often it is repeated.
    pub(super) count: u64,
    /// Alone in the load, from the response that a value was extracted from to a request that uses it. Around the load
    /// a pause before it, and in a flow one after it.
    pub(super) think: RangeInclusive<Duration>,
    pub(super) expected: Expected,
    /// Of a step; it is sent if all of them hold.
    pub(super) conditions: Vec<Condition>,
    pub(super) wait: Option<Wait>,
    /// The values that it needs, by the numbers of their names.
    pub(super) uses: Vec<usize>,
    /// It is a message on a WebSocket of the server that its path leads to.
    pub(super) is_on_a_socket: bool,
    /// What it does in the session of that socket, if it belongs to one.
    pub(super) turn: Option<Turn>,
    pub(super) is_opening: bool,
    /// The name of a field has what looks like a placeholder, and is sent as it stands.
    pub(super) has_an_unfilled_name: bool,
    /// Of a recorded step: whose cookies it has. Its `origin` and `referer` may be relative to where it goes.
    pub(super) recorded_user: Option<usize>,
}

#[derive(Debug)]
struct Header {
    value: Template,
    /// It was given for all requests, so it goes to the run's own targets only.
    is_shared: bool,
}

impl Call {
    /// A shared header is left out if it needs a value that is not yet known, as a token is before the login.
    pub(super) fn new(
        entry: &Entry,
        when: When,
        setting: &Setting<'_>,
        is_known: impl Fn(usize) -> bool,
    ) -> Result<Self, Fault> {
        check_step_keys(entry, when)?;
        let names = setting.names;
        let mut headers = BTreeMap::new();
        for (all, is_shared) in [(setting.headers, true), (&entry.headers, false)] {
            for (name, text) in all {
                let (name, value) = (header_name(name, text)?, names.template(text)?);
                if !is_shared || value.uses().all(&is_known) {
                    headers.insert(name, Header { value, is_shared });
                }
            }
        }
        let basic_auth = entry.basic_auth.as_ref().map(|auth| {
            let password = auth.password.as_ref().map(|password| names.template(password)).transpose()?;
            Ok([names.template(&auth.user)?, password.unwrap_or(Template::literal(String::new()))])
        });
        let (link, path) = path(&entry.path, names)?;
        let (body, mut expected) =
            (Body::new(entry, setting)?, Expected::new(entry, names, when == When::Flow)?);
        let is_recorded = when == When::Flow && setting.recording.is_some();
        expected.needs_data = is_recorded && !entry.allow_errors;
        let user = (is_recorded || entry.user.is_some()).then(|| bounded(entry.user.as_ref())).transpose()?;
        let (method, path_shown) = (method(entry, body.is_some())?, shown_path(entry.path.get_ref()));
        let mut call = Self {
            name: name(entry).unwrap_or_else(|| format!("{method} {path_shown}")),
            method,
            path_shown,
            link,
            path,
            is_url: !entry.path.get_ref().starts_with('/'),
            headers,
            latin1_headers: entry.latin1_headers.clone(),
            header_order: header_order(entry, setting)?,
            basic_auth: basic_auth.transpose()?,
            body,
            redirects: match entry.follow_redirects {
                Some(true) => Redirects::Anywhere,
                None if when == When::Flow && !expected.is_redirect() => Redirects::SameHost,
                Some(false) | None => Redirects::Never,
            },
            count: count(entry, when)?,
            think: think(entry, when)?,
            expected,
            conditions: Condition::all(entry, names, &is_known)?,
            wait: Wait::new(entry)?,
            uses: Vec::new(),
            is_on_a_socket: entry.websocket || entry.socket.is_some(),
            turn: None,
            is_opening: entry.opening,
            has_an_unfilled_name: has_an_unfilled_name(entry),
            recorded_user: user.map(|it| it as usize - 1),
        };
        let drawn = call.templates().map(|text| names.drawn_bytes(text)).fold(0, u64::saturating_add);
        Template::check_size(drawn).map_err(|reason| Fault::at(&entry.path, reason))?;
        call.uses = call.templates().flat_map(Template::uses).collect();
        call.uses.sort_unstable();
        call.uses.dedup();
        Ok(call)
    }

    /// Adds `defaults`, and `headers` in place of its own of the same names. Their `host` is left to the address.
    pub(super) fn set_headers(&mut self, headers: &HeaderMap, defaults: &HeaderMap) {
        let joined = |all: &HeaderMap, name: &HeaderName| {
            let values = all.get_all(name).iter().map(|value| String::from_utf8_lossy(value.as_bytes()));
            let value = values.collect::<Vec<_>>().join(if *name == COOKIE { "; " } else { ", " });
            Header { value: Template::literal(value), is_shared: true }
        };
        // A request that was recorded with all its headers lacks none.
        for name in defaults.keys().filter(|_| self.header_order.is_empty()) {
            self.headers.entry(name.to_string()).or_insert_with(|| joined(defaults, name));
        }
        for name in headers.keys() {
            self.headers.insert(name.to_string(), joined(headers, name));
        }
        if headers.contains_key(HOST) {
            self.headers.remove(HOST.as_str());
        }
    }

    /// The same for two requests that one user sends with the same headers, apart from those of a navigation.
    pub(super) fn sender(&self) -> u64 {
        hash(&(self.headers_that(|name| !is_of_a_navigation(name)), &self.basic_auth, &self.recorded_user))
    }

    /// The same for two requests that have the same of those.
    pub(super) fn navigation(&self) -> u64 {
        hash(&self.headers_that(is_of_a_navigation))
    }

    fn headers_that(&self, holds: impl Fn(&str) -> bool) -> Vec<(&String, &Header)> {
        self.headers.iter().filter(|(name, _)| holds(name)).collect()
    }

    pub(super) fn is_unanswered(&self) -> bool {
        let is_async = |it: &Header| it.value.typed().any(|it| it == "respond-async");
        (self.is_on_a_socket || self.path_shown.starts_with("ws"))
            && self.headers.get("prefer").is_some_and(is_async)
    }

    /// Every text of it.
    pub(super) fn templates(&self) -> impl Iterator<Item = &Template> {
        let head =
            self.link.iter().chain([&self.path]).chain(self.headers.values().map(|header| &header.value));
        let body = self.body.iter().flat_map(Body::templates);
        head.chain(self.basic_auth.iter().flatten()).chain(body).chain(self.expected.templates())
    }

    /// One request, for the target whose turn it is.
    pub(super) fn message<'a>(
        &'a self,
        router: &'a Router,
        context: &mut Context<'_>,
    ) -> Result<Message<'a>, Refusal> {
        let mut message = Message::new(&self.method, router.address(context.counter));
        message.statuses = &self.expected.statuses;
        message.latin1_headers = &self.latin1_headers;
        message.header_order = &self.header_order;
        message.turn = self.turn.as_ref().map(Cow::Borrowed);
        message.recorded_user = self.recorded_user;
        let mut text = String::new();
        if self.is_url {
            self.link.iter().for_each(|link| link.write(&mut text, Place::Plain, context));
            self.path.write(&mut text, Place::Path, context);
            message.path.push('/');
            router.aim(&mut message, &text).map_err(|reason| Refusal::new(Failure::Invalid, reason))?;
        } else {
            self.path.write(&mut message.path, Place::Path, context);
        }
        let is_own = !self.is_url || router.is_own(&message.address);
        let mut content_type = None;
        for (name, header) in &self.headers {
            let is_private = header.is_shared && !is_own && name != "user-agent";
            if is_private || (name == "authorization" && self.basic_auth.is_some()) {
                continue;
            }
            text.clear();
            header.value.write(&mut text, Place::Header, context);
            if name == "content-type" {
                content_type = Some(text.to_ascii_lowercase());
                // A form's own type is the only one that it can be read by.
                if self.body.as_ref().is_some_and(|body| body.overrides(header.is_shared)) {
                    continue;
                }
            }
            message.add_header(name, &text);
        }
        if self.recorded_user.is_some() {
            message.resolve_referrers();
        }
        if let Some([user, password]) = &self.basic_auth {
            text.clear();
            user.write(&mut text, Place::Plain, context);
            text.push(':');
            password.write(&mut text, Place::Plain, context);
            message.add_header("authorization", &basic_auth(text.as_bytes()));
        }
        if let Some(body) = &self.body {
            body.add_to(&mut message, content_type.as_deref(), context);
        }
        if self.is_on_a_socket {
            router.open_a_socket(&mut message).map_err(|reason| Refusal::new(Failure::Invalid, reason))?;
        }
        Ok(message)
    }
}

fn is_of_a_navigation(header: &str) -> bool {
    header.starts_with("sec-fetch-") || OF_A_NAVIGATION.contains(&header)
}

fn hash(value: &impl Debug) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(format!("{value:?}"))
}

/// The placeholder that a path begins with, if any, and the rest.
fn path(written: &Spanned<String>, names: &Names) -> Result<(Option<Template>, Template), Fault> {
    let text = written.get_ref().as_str();
    let link_end = text.starts_with("${").then(|| text.find('}')).flatten().map_or(0, |brace| brace + 1);
    let (link, rest) = text.split_at(link_end);
    let path = names.parse(rest, written)?;
    let url = text.split_once("://").filter(|(scheme, _)| SCHEMES.contains(scheme));
    let is_plain = |text: &str| text.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'#');
    if !(text.starts_with('/') || url.is_some() || !link.is_empty()) || !path.typed().all(is_plain) {
        let reason = "a path must begin with `/`, with `http://` or with a placeholder for a URL; percent-encode \
                      spaces, `#` and non-ASCII characters";
        return Err(Fault::at(written, reason));
    }
    if url.is_some_and(|(_, rest)| rest.split(['/', '?']).next().is_some_and(|host| host.contains('@'))) {
        return Err(Fault::at(
            written,
            "move the URL's credentials to `basic_auth = { user = \"NAME\", password = \"${env:PASSWORD}\" }`",
        ));
    }
    Ok(((!link.is_empty()).then(|| names.parse(link, written)).transpose()?, path))
}

fn has_an_unfilled_name(entry: &Entry) -> bool {
    let parts = entry.multipart.iter().flatten().map(|it| it.name.get_ref());
    !entry.placeholders_in_names
        && entry.form.iter().flat_map(Texts::keys).chain(parts).any(|it| it.contains("${"))
}

fn name(entry: &Entry) -> Option<String> {
    let text = entry.name.as_ref()?.get_ref().replace(char::is_control, " ");
    Some(text.trim().to_owned()).filter(|text| !text.is_empty())
}

fn method(entry: &Entry, has_body: bool) -> Result<String, Fault> {
    let Some(written) = &entry.method else { return Ok(if has_body { "POST" } else { "GET" }.to_owned()) };
    let method = written.get_ref().to_ascii_uppercase();
    match method.parse::<Method>() {
        Ok(_) => Ok(method),
        Err(_) => {
            Err(Fault::at(written, format!("{method:?} is not an HTTP method; for example GET or POST")))
        }
    }
}

/// The weight of a request of the load, or how often any other is sent.
fn count(entry: &Entry, when: When) -> Result<u64, Fault> {
    let (count, other, reason) = match when {
        When::Load => (
            &entry.weight,
            entry.repeat.as_ref(),
            "`repeat` is for setup and teardown, and for steps; use `weight` here",
        ),
        When::Around => (&entry.repeat, entry.weight.as_ref(), "`weight` is for the load; use `repeat` here"),
        When::Flow => {
            (&entry.repeat, entry.weight.as_ref(), "a step has no weight; `weight` goes below `[[flow]]`")
        }
    };
    if let Some(other) = other {
        return Err(Fault::at(other, reason));
    }
    if entry.once && when != When::Flow {
        return Err(Fault::at(&entry.path, "`once` is for the first steps of a flow"));
    }
    bounded(count.as_ref())
}

/// Refuses what only a step of a flow may have.
fn check_step_keys(entry: &Entry, when: When) -> Result<(), Fault> {
    let keys = [
        ("if", !entry.only_if.is_empty()),
        ("unless", !entry.unless.is_empty()),
        ("wait", entry.wait.is_some()),
        ("user", entry.user.is_some()),
        ("opening", entry.opening),
        ("socket", entry.socket.is_some()),
        ("heartbeats", !entry.heartbeats.is_empty()),
        ("close", entry.close),
    ];
    match keys.into_iter().find(|(_, is_given)| *is_given && when != When::Flow) {
        Some((key, _)) => {
            Err(Fault::at(&entry.path, format!("`{key}` is for a `[[flow.step]]`; move this request there")))
        }
        None => Ok(()),
    }
}

/// A weight or a number of repetitions; 1 if there is none.
pub(super) fn bounded(count: Option<&Spanned<u64>>) -> Result<u64, Fault> {
    match count {
        None => Ok(1),
        Some(count) if (1..=COUNT_MAX).contains(count.get_ref()) => Ok(*count.get_ref()),
        Some(count) => Err(Fault::at(count, format!("{} is not within 1 to {COUNT_MAX}", count.get_ref()))),
    }
}

/// `2s`, or in a flow `1s..3s`.
fn think(entry: &Entry, when: When) -> Result<RangeInclusive<Duration>, Fault> {
    let Some(written) = &entry.think else { return Ok(Duration::ZERO..=Duration::ZERO) };
    let text = written.get_ref().as_str();
    let time = |text: &str| {
        humantime::parse_duration(text.trim()).map_err(|error| {
            Fault::at(written, format!("`{text}` is not a duration: {error}; for example 2s"))
        })
    };
    let (least, most) = text.split_once("..").filter(|_| when == When::Flow).unwrap_or((text, text));
    let (least, most) = (time(least)?, time(most)?);
    if when == When::Flow && (least > most || most > TIME_MAX) {
        return Err(Fault::at(
            written,
            "expected the shorter time first, and a day at most; for example 1s..3s",
        ));
    }
    Ok(least..=most)
}

fn header_order(entry: &Entry, setting: &Setting<'_>) -> Result<Vec<String>, Fault> {
    let all = setting.recording.map_or(&[][..], |recording| &recording.header_orders);
    let own = match &entry.header_order {
        None => all.first(),
        Some(number) => Some(all.get(number.get_ref().wrapping_sub(1)).ok_or_else(|| {
            Fault::at(
                number,
                format!("`recording.header_orders` has {} entries, which count from 1", all.len()),
            )
        })?),
    };
    Ok(own.iter().flat_map(|names| names.split_whitespace()).map(str::to_owned).collect())
}

/// The header's name in small letters.
fn header_name(name: &str, value: &Spanned<String>) -> Result<String, Fault> {
    let known =
        HeaderName::from_bytes(name.as_bytes()).map_err(|_| format!("`{name}` is not a valid header name"));
    let known = known.map(|known| known.as_str().to_owned()).and_then(|known| {
        let is_own = OWN_HEADERS.contains(&known.as_str());
        if is_own { Err(format!("`{name}` is set automatically; leave it out")) } else { Ok(known) }
    });
    let known = known.map_err(|reason| Fault::at(value, reason))?;
    match HeaderValue::from_bytes(value.get_ref().as_bytes()) {
        Ok(_) => Ok(known),
        Err(_) => Err(Fault::at(value, format!("`{name}` contains a control character"))),
    }
}
