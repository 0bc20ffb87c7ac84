//! A request before it becomes bytes. Pure.

use super::Jar;
use crate::connection::{Address, Protocol, Turn};
use reqwest::Url;
use seedstorm_template::secrets::{Secrets, is_secret};
use std::borrow::Cow;
use std::io::Write;

/// Headers that say nothing of who asks, and so may follow a redirect to another server.
const IMPERSONAL: [&str; 5] = ["accept", "accept-encoding", "accept-language", "content-type", "user-agent"];

/// A value this long, in a header of the application's own, may be a key.
const KEY_MIN: usize = 16;

/// One request.
#[derive(Clone)]
pub(crate) struct Message<'a> {
    pub(crate) method: &'a str,
    pub(crate) address: Cow<'a, Address>,
    /// In place of the address's.
    pub(super) host: Option<String>,
    /// From the root of the server, with its query; encoded already.
    pub(crate) path: String,
    /// The other headers, each with its line end.
    lines: String,
    /// The names of those whose letters are sent as one byte each.
    pub(crate) latin1_headers: &'a [String],
    /// The names of headers as they are spelled, in their order. Any others follow.
    pub(crate) header_order: &'a [String],
    /// Those that were given as a header; a jar's join them.
    cookies: String,
    pub(crate) body: Option<Cow<'a, [u8]>>,
    /// Those that are expected. A gRPC status whose code is among them is an answer, and no failure.
    pub(crate) statuses: &'a [u16],
    /// Which user of a recording sends it.
    pub(crate) recorded_user: Option<usize>,
    /// What it does in the session of a WebSocket.
    pub(crate) turn: Option<Cow<'a, Turn>>,
}

impl<'a> Message<'a> {
    /// A request for the address's own path, without its last slash.
    pub(crate) fn new(method: &'a str, address: &'a Address) -> Self {
        let path = address.base.trim_end_matches('/').to_owned();
        let (lines, cookies) = Default::default();
        Self {
            method,
            address: Cow::Borrowed(address),
            host: None,
            path,
            lines,
            latin1_headers: &[],
            header_order: &[],
            cookies,
            body: None,
            statuses: &[],
            recorded_user: None,
            turn: None,
        }
    }

    /// `name` is in small letters, and `value` has no control characters.
    pub(crate) fn add_header(&mut self, name: &str, value: &str) {
        match name {
            "host" => self.host = Some(value.to_owned()),
            "cookie" => append_cookie(&mut self.cookies, &[value]),
            _ => self.lines.extend([name, ": ", value, "\r\n"]),
        }
    }

    pub(crate) fn has_header(&self, name: &str) -> bool {
        self.headers().any(|header| header.0 == name)
    }

    /// What its answer must not be quoted with.
    pub(crate) fn secrets(&self) -> Secrets {
        let headers = self.headers().chain([("cookie", self.cookies.as_str())]);
        Secrets::of_request(&self.path, headers, self.body.as_deref().unwrap_or_default())
    }

    /// The same without the headers that only may be secret, for a request that has to stay usable.
    pub(crate) fn credentials(&self) -> Secrets {
        let is_a_key = |value: &str| value.len() >= KEY_MIN && !value.contains(' ');
        let headers = self
            .headers()
            .filter(|(name, value)| is_secret(name) || name.starts_with("x-") && is_a_key(value));
        Secrets::of_request(&self.path, headers, self.body.as_deref().unwrap_or_default())
    }

    /// As the server names it.
    pub(super) fn url(&self) -> Option<Url> {
        let target = &self.address.target;
        let scheme = match target.protocol {
            Protocol::Http => "http",
            Protocol::WebSocket => "ws",
            Protocol::Grpc => "grpc",
        };
        let secure = if target.wire.tls { "s" } else { "" };
        Url::parse(&format!("{scheme}{secure}://{}{}", self.host(), self.path)).ok()
    }

    /// Completes an `origin` or a `referer` that is only a path. Applications compare them with `host`.
    pub(crate) fn resolve_referrers(&mut self) {
        let origin = self.url().map(|url| url.origin().ascii_serialization()).unwrap_or_default();
        let line = |(name, value): (&str, &str)| match name {
            "origin" if value == "/" => format!("{name}: {origin}\r\n"),
            "referer" if value.starts_with('/') => format!("{name}: {origin}{value}\r\n"),
            _ => format!("{name}: {value}\r\n"),
        };
        self.lines = self.headers().map(line).collect();
    }

    /// Puts `new` in place of `old` in the path, the lines of the headers, and a body that is text. With `spares_words`, it
    /// leaves the beginning of a longer word as it is.
    pub(crate) fn replace(&mut self, old: &str, new: &str, spares_words: bool) {
        let is_in_a_word = |it: char| it.is_alphanumeric() || it == '_' || it == '-';
        let replaced = |text: &str| {
            let mut rest = text.split(old);
            let first = rest.next().unwrap_or_default().to_owned();
            rest.fold(first, |all, after| {
                let is_spared =
                    spares_words && old.ends_with(is_in_a_word) && after.starts_with(is_in_a_word);
                all + if is_spared { old } else { new } + after
            })
        };
        (self.path, self.lines) = (replaced(&self.path), replaced(&self.lines));
        if let Some(text) = self.body.as_deref().and_then(|body| str::from_utf8(body).ok()) {
            self.body = Some(replaced(text).into_bytes().into());
        }
    }

    /// Makes it the GET that follows a 303.
    pub(super) fn become_get(&mut self) {
        (self.method, self.body) = ("GET", None);
        self.retain(|name| !name.starts_with("content-"));
    }

    /// Drops whatever may be a credential.
    pub(super) fn become_anonymous(&mut self) {
        self.cookies.clear();
        self.recorded_user = None;
        self.retain(|name| IMPERSONAL.contains(&name));
    }

    /// As it goes over HTTP/1.1, with the jar's cookies for its URL.
    pub(crate) fn bytes(&self, jar: &Jar) -> Vec<u8> {
        let body = self.body.as_deref().unwrap_or_default();
        let mut out = Vec::with_capacity(256 + self.path.len() + self.lines.len() + body.len());
        for part in [self.method, " ", &self.path, " HTTP/1.1\r\nhost: ", self.host(), "\r\n"] {
            out.extend_from_slice(part.as_bytes());
        }
        self.write_headers(&mut out);
        let mut cookies = self.cookies.clone();
        jar.each_for(self, |name, value| {
            // What the server has set by now replaces what was recorded.
            if self.recorded_user.is_some() {
                let others = cookies.split("; ").filter(|it| it.split('=').next() != Some(name));
                cookies = others.collect::<Vec<_>>().join("; ");
            }
            append_cookie(&mut cookies, &[name, "=", value]);
        });
        // Writing to a vector has no way to fail.
        if !cookies.is_empty() {
            let _written = write!(out, "cookie: {cookies}\r\n");
        }
        if self.body.is_some() || !matches!(self.method, "GET" | "HEAD") {
            let _written = write!(out, "content-length: {}\r\n", body.len());
        }
        if !self.header_order.is_empty() {
            self.arrange(&mut out);
        }
        out.extend_from_slice(b"\r\n");
        out.extend_from_slice(body);
        out
    }

    /// Gives the lines of a `head` after its first their recorded spelling and order.
    fn arrange(&self, head: &mut Vec<u8>) {
        let headers = head.split_off(head.iter().position(|byte| *byte == b'\n').map_or(0, |end| end + 1));
        let mut lines = Vec::from_iter(headers.split_inclusive(|byte| *byte == b'\n'));
        for name in self.header_order {
            lines.retain(|line| match line.split_at_checked(name.len()) {
                Some((own, rest @ [b':', ..])) if own.eq_ignore_ascii_case(name.as_bytes()) => {
                    head.extend_from_slice(name.as_bytes());
                    head.extend_from_slice(rest);
                    false
                }
                _ => true,
            });
        }
        lines.into_iter().for_each(|line| head.extend_from_slice(line));
    }

    fn write_headers(&self, out: &mut Vec<u8>) {
        if self.latin1_headers.is_empty() {
            return out.extend_from_slice(self.lines.as_bytes());
        }
        for line in self.lines.split_inclusive('\n') {
            let is_named =
                |name: &String| line.split_once(':').is_some_and(|(own, _)| own.eq_ignore_ascii_case(name));
            let bytes: Option<Vec<u8>> = line.chars().map(|letter| u8::try_from(letter).ok()).collect();
            out.extend(
                bytes.filter(|_| self.latin1_headers.iter().any(is_named)).unwrap_or_else(|| line.into()),
            );
        }
    }

    fn host(&self) -> &str {
        self.host.as_deref().unwrap_or(&self.address.host)
    }

    pub(crate) fn headers(&self) -> impl Iterator<Item = (&str, &str)> {
        self.lines.lines().filter_map(|line| line.split_once(": "))
    }

    fn retain(&mut self, keeps: impl Fn(&str) -> bool) {
        let kept = self.headers().filter(|(name, _)| keeps(name));
        self.lines = kept.flat_map(|(name, value)| [name, ": ", value, "\r\n"]).collect();
    }
}

fn append_cookie(all: &mut String, parts: &[&str]) {
    if !all.is_empty() {
        all.push_str("; ");
    }
    all.extend(parts.iter().copied());
}
