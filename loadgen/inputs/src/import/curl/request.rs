//! The request that curl would send for its options.

use super::options::{Effect, Given};
use crate::import::draft::{FORM, JSON, Part};
use crate::import::recording::{Exchange, Payload, Recording, header};
use crate::import::text::component;

/// What the options of one command add up to.
#[derive(Default)]
struct Request<'a> {
    urls: Vec<&'a str>,
    method: Option<&'a str>,
    headers: Vec<(String, String)>,
    /// Headers that options imply, unless `-H` names them.
    implied: Vec<(&'a str, String)>,
    /// Headers that `-H 'Name:'` removes.
    removed: Vec<String>,
    query: Vec<String>,
    data: Vec<Payload>,
    parts: Vec<Part<String>>,
    user: Option<&'a str>,
}

pub(super) fn exchange(options: &[Given<'_>], recording: &mut Recording) -> Result<Exchange, String> {
    let has = |name: &str| options.iter().any(|option| option.name == name);
    let mut request = Request::default();
    for option in options {
        request.apply(option, recording)?;
    }
    let mut exchange = request.address(has("globoff"))?;
    exchange.body = request.body(has("json"))?;
    if has("get")
        && let Some(payload) = exchange.body.take()
    {
        let Payload::Text(text) = payload else {
            return Err("--get needs its data in the command".to_owned());
        };
        request.query.push(text);
    }
    if !request.query.is_empty() {
        let query: Vec<&str> =
            exchange.url.query().into_iter().chain(request.query.iter().map(String::as_str)).collect();
        exchange.url.set_query(Some(&query.join("&")));
    }
    let (method, content_type) = match &exchange.body {
        _ if has("head") => ("HEAD", None),
        None => ("GET", None),
        Some(_) if has("upload-file") => ("PUT", Some("application/octet-stream")),
        Some(_) => ("POST", Some(if has("json") { JSON } else { FORM })),
    };
    exchange.method = request.method.unwrap_or(method).to_owned();
    exchange.method.parse::<http::Method>().map_err(|_| "--request is not an HTTP method")?;
    request.implied.extend(content_type.map(|it| ("content-type", it.to_owned())));
    request.implied.extend(has("json").then(|| ("accept", JSON.to_owned())));
    request.implied.retain(|(name, _)| {
        header(&request.headers, name).is_none() && !request.removed.iter().any(|it| it == name)
    });
    exchange.headers = request.headers;
    exchange.headers.extend(request.implied.into_iter().map(|(name, value)| (name.to_owned(), value)));
    if let Some(user) = request.user {
        // curl would ask for a missing password, so that too becomes a variable.
        let (user, password) = user.split_once(':').unwrap_or((user, "unknown"));
        exchange.credentials = Some((user.to_owned(), password.to_owned()));
    }
    exchange.follows_redirects = has("location") || has("location-trusted");
    Ok(exchange)
}

impl<'a> Request<'a> {
    fn apply(
        &mut self,
        &Given { name, effect, value }: &Given<'a>,
        recording: &mut Recording,
    ) -> Result<(), String> {
        let file = |path: &str| match path {
            "-" | "." | "" => Err(format!("--{name} reads standard input; name a file")),
            _ if recording.secrets.has_variable(path) => {
                Err(format!("--{name} has a variable in its file's name"))
            }
            _ => Ok(path.to_owned()),
        };
        match (name, value.strip_prefix('@')) {
            _ if effect == Effect::Lost => recording.left_out.push(format!("the option --{name}")),
            ("url", _) => self.urls.push(value),
            ("request", _) => self.method = Some(value),
            ("header", Some(_)) => return Err("--header @FILE is not read; paste the headers".to_owned()),
            ("header", None) => self.header(value, recording)?,
            ("data" | "data-ascii" | "data-binary" | "json", Some(path)) => {
                self.data.push(Payload::File(file(path)?))
            }
            ("data" | "data-ascii" | "data-binary" | "json" | "data-raw", _) => {
                self.data.push(Payload::Text(value.to_owned()));
            }
            ("data-urlencode", _) => self.data.push(Payload::Text(url_encoded(name, value)?)),
            ("url-query", _) => self.query.push(
                value.strip_prefix('+').map_or_else(|| url_encoded(name, value), |raw| Ok(raw.to_owned()))?,
            ),
            ("upload-file", _) => self.data.push(Payload::File(file(value)?)),
            ("form" | "form-string", _) => {
                let part = part(value, name == "form").ok_or("--form: expected NAME=VALUE or NAME=@FILE")?;
                part.file.as_deref().map(file).transpose()?;
                self.parts.push(part);
            }
            ("user", _) => self.user = Some(value),
            ("oauth2-bearer", _) => self.implied.push(("authorization", format!("Bearer {value}"))),
            ("user-agent" | "referer", _) => {
                self.implied.push((name, value.trim_end_matches(";auto").to_owned()))
            }
            ("range", _) => self.implied.push((name, format!("bytes={value}"))),
            ("cookie", _) if value.contains('=') || recording.secrets.has_variable(value) => {
                self.implied.push((name, value.to_owned()))
            }
            ("cookie", _) => {
                recording.left_out.push("the file of --cookie; a flow has a jar of its own".to_owned())
            }
            ("compressed", _) => self.implied.push(("accept-encoding", "deflate, gzip, br, zstd".to_owned())),
            ("insecure", _) => recording.flags.push("--insecure".to_owned()),
            ("http2-prior-knowledge" | "http2", _) => recording.flags.push("--http2".to_owned()),
            // A password may follow the name of a certificate's file.
            ("cacert" | "cert" | "key", _) => {
                recording
                    .flags
                    .push(format!("--{name}={}", file(value.split(':').next().unwrap_or_default())?));
            }
            _ => {}
        }
        Ok(())
    }

    fn header(&mut self, text: &str, recording: &mut Recording) -> Result<(), String> {
        match (text.split_once(':'), text.strip_suffix(';')) {
            (Some((name, value)), _) if value.trim().is_empty() => {
                self.removed.push(name.to_ascii_lowercase())
            }
            (Some((name, _)), _) if name.eq_ignore_ascii_case("host") => {
                recording.left_out.push("the header host; give it to the load with -H".to_owned());
            }
            (Some((name, value)), _) => self.headers.push((name.to_owned(), value.trim().to_owned())),
            (None, Some(name)) => self.headers.push((name.to_owned(), String::new())),
            (None, None) => return Err("--header: expected 'name: value'".to_owned()),
        }
        Ok(())
    }

    fn address(&self, is_literal: bool) -> Result<Exchange, String> {
        // Several are more likely the words of a header that lost its quotes, so none is shown.
        let [url] = self.urls[..] else {
            return Err(format!("expected one URL, found {}; check the quotes", self.urls.len()));
        };
        let mut url = if url.split('?').next().is_some_and(|it| it.contains("://")) {
            url.to_owned()
        } else {
            format!("http://{url}")
        };
        for bracket in ["[", "]", "{", "}"].iter().filter(|_| !is_literal) {
            url = url.replace(&format!("\\{bracket}"), bracket);
        }
        let invalid = "its URL is not a valid http:// or https:// URL; a port cannot be a variable";
        Exchange::new(&url).ok_or_else(|| invalid.to_owned())
    }

    fn body(&mut self, is_json: bool) -> Result<Option<Payload>, String> {
        if !self.parts.is_empty() {
            let parts = Payload::Multipart(std::mem::take(&mut self.parts));
            return if self.data.is_empty() {
                Ok(Some(parts))
            } else {
                Err("it has both --form and --data".to_owned())
            };
        }
        if self.data.len() <= 1 {
            return Ok(self.data.pop());
        }
        let texts =
            self.data.iter().map(|it| if let Payload::Text(text) = it { Some(text.as_str()) } else { None });
        let texts = texts.collect::<Option<Vec<_>>>().ok_or("a file cannot be joined with other data")?;
        Ok(Some(Payload::Text(texts.join(if is_json { "" } else { "&" }))))
    }
}

/// `content`, `=content` or `name=content`.
fn url_encoded(option: &str, text: &str) -> Result<String, String> {
    let encoded = |text| component(text).replace("%20", "+");
    match text.split_once('=') {
        Some(("", content)) => Ok(encoded(content)),
        Some((name, content)) => Ok(format!("{name}={}", encoded(content))),
        None if text.contains('@') => Err(format!("--{option} with a file is not supported; paste its text")),
        None => Ok(encoded(text)),
    }
}

/// `name=value`, or with `has_syntax` also `name=@file;type=…;filename=…`.
fn part(text: &str, has_syntax: bool) -> Option<Part<String>> {
    let (name, mut content) = text.split_once('=')?;
    let mut part = Part { name: name.to_owned(), ..Part::default() };
    let unquoted = |text: &str| match text.strip_prefix('"').and_then(|text| text.strip_suffix('"')) {
        Some(inner) => inner.replace("\\\"", "\"").replace("\\\\", "\\"),
        None => text.to_owned(),
    };
    while let Some((before, last)) = content.rsplit_once(';').filter(|_| has_syntax) {
        match last.trim_start().split_once('=') {
            Some(("type", media_type)) => part.content_type = Some(media_type.to_owned()),
            Some(("filename", filename)) => part.filename = Some(unquoted(filename)),
            _ => break,
        }
        content = before;
    }
    match content.strip_prefix(['@', '<']).filter(|_| has_syntax) {
        Some(path) => part.file = Some(unquoted(path)),
        None => part.value = Some(if has_syntax { unquoted(content) } else { content.to_owned() }),
    }
    Some(part)
}
