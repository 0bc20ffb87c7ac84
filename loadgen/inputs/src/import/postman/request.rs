//! A request's URL, headers, credentials and body.

use super::{Runner, enabled};
use crate::import::draft::{FORM, JSON, Part};
use crate::import::recording::{Exchange, Payload, header};
use crate::import::text::{component, plain};
use regex::Regex;
use seedstorm_openapi::items;
use serde_json::Value;
use std::sync::LazyLock;

/// Postman does not send the body that is left over in the tab of such a request.
const WITHOUT_A_BODY: [&str; 5] = ["GET", "HEAD", "COPY", "PURGE", "UNLOCK"];

/// A string, which stays, or a comment.
static JSON_COMMENT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"("(?:[^"\\]|\\.)*")|//.*|(?s:/\*.*?\*/)"#).expect("a valid pattern"));

/// The text of a URL that may be given in parts.
fn url(url: &Value, pairs: &[(String, String)]) -> String {
    let joined = |key: &str, separator| match &url[key] {
        Value::Array(all) => all.iter().map(plain).collect::<Vec<_>>().join(separator),
        other => plain(other),
    };
    let whole = url.as_str().or(url["raw"].as_str().filter(|_| url["host"].is_null())).map_or_else(
        || {
            let escaped = |text: &str| text.replace('&', "%26").replace('#', "%23");
            let pairs = Vec::from_iter(
                pairs.iter().map(|(name, value)| format!("{}={}", escaped(name), escaped(value))),
            );
            let scheme = url["protocol"].as_str().map(|it| format!("{it}://")).unwrap_or_default();
            let port = url.get("port").map(|it| format!(":{}", plain(it))).unwrap_or_default();
            let path = url
                .get("path")
                .map(|_| format!("/{}", joined("path", "/").trim_start_matches('/')))
                .unwrap_or_default();
            format!("{scheme}{}{port}{path}?{}", joined("host", "."), pairs.join("&"))
        },
        str::to_owned,
    );
    let (path, query) = whole.split_once('?').unwrap_or((&whole, ""));
    let segment = |segment: &str| {
        let (name, ending) = segment.split_at(segment.find('.').unwrap_or(segment.len()));
        let variable = name
            .strip_prefix(':')
            .and_then(|name| items(&url["variable"]).iter().find(|it| it["key"] == name));
        variable.map_or_else(|| segment.to_owned(), |it| plain(&it["value"]) + ending)
    };
    let path = path.split('/').map(segment).collect::<Vec<_>>().join("/");
    if query.is_empty() { path } else { format!("{path}?{query}") }
}

/// A collection names files on its author's machine. They are looked for beside it.
fn file_name(source: &Value) -> String {
    let path = source.get(0).unwrap_or(source).as_str().unwrap_or_default();
    path.rsplit(['/', '\\']).find(|name| !name.is_empty()).unwrap_or("upload").to_owned()
}

impl Runner {
    pub(super) fn exchange(&mut self, item: &Value, auth: &Value) -> Result<Exchange, String> {
        let request = &item["request"];
        let query = self.pairs(&request["url"]["query"])?;
        let url = self.filled_url(url(request.get("url").unwrap_or(request), &query).trim())?;
        let mut exchange = Exchange::new(&url)
            .ok_or("it has no valid http:// or https:// URL; give it one, or delete it")?;
        exchange.method = request["method"].as_str().unwrap_or("GET").to_ascii_uppercase();
        exchange.method.parse::<http::Method>().map_err(|_| "its method is not an HTTP method")?;
        exchange.headers = self.pairs(&request["header"])?;
        if request["header"].is_string() {
            let lines = self.filled(&request["header"])?;
            exchange.headers.extend(
                lines.lines().filter_map(|it| it.split_once(':')).map(|(name, it)| (name.into(), it.into())),
            );
        }
        self.authorize(&mut exchange, auth)?;
        let is_pruned = WITHOUT_A_BODY.contains(&&*exchange.method)
            && item["protocolProfileBehavior"]["disableBodyPruning"] != true;
        if let Some((payload, media_type)) =
            self.body(if is_pruned { &Value::Null } else { &request["body"] })?
        {
            exchange.body = Some(payload);
            if header(&exchange.headers, "content-type").is_none() {
                exchange.headers.push(("content-type".to_owned(), media_type.to_owned()));
            }
        }
        Ok(exchange)
    }

    fn pairs(&mut self, list: &Value) -> Result<Vec<(String, String)>, String> {
        enabled(list).map(|it| Ok((self.filled(&it["key"])?, self.filled(&it["value"])?))).collect()
    }

    fn authorize(&mut self, exchange: &mut Exchange, auth: &Value) -> Result<(), String> {
        let kind = auth["type"].as_str().unwrap_or("noauth");
        // A list in v2.1, and an object in v2.0.
        let setting = |key: &str| {
            items(&auth[kind]).iter().find(|it| it["key"] == key).map_or(&auth[kind][key], |it| &it["value"])
        };
        match kind {
            "noauth" => {}
            "basic" => {
                exchange.credentials =
                    Some((self.filled(setting("username"))?, self.filled(setting("password"))?))
            }
            "bearer" | "oauth2" => {
                let token = setting(if kind == "bearer" { "token" } else { "accessToken" });
                let token = self.filled(&token.as_str().unwrap_or("{{TOKEN}}").into())?;
                if !token.is_empty() {
                    exchange.headers.retain(|(name, _)| !name.eq_ignore_ascii_case("authorization"));
                    exchange.headers.push(("authorization".to_owned(), format!("Bearer {token}")));
                }
            }
            "apikey" => {
                let (name, value) = (self.filled(setting("key"))?, self.filled(setting("value"))?);
                self.recording.secrets.hide(&name, "the API key", &value);
                if setting("in") == "query" {
                    exchange.url.query_pairs_mut().append_pair(&name, &value);
                } else {
                    exchange.headers.push((name, value));
                }
            }
            _ => self.omit("kinds of authentication that a scenario cannot express", kind),
        }
        Ok(())
    }

    /// With the media type that it implies.
    fn body(&mut self, body: &Value) -> Result<Option<(Payload, &'static str)>, String> {
        let mode = body["mode"].as_str().unwrap_or_default();
        let content = &body[mode];
        let is_empty =
            content.is_null() || content == "" || content.is_array() && enabled(content).next().is_none();
        Ok(Some(match mode {
            "" | "none" => return Ok(None),
            "raw" | "urlencoded" | "formdata" | "file" | "graphql"
                if is_empty || body["disabled"] == true =>
            {
                return Ok(None);
            }
            "raw" => {
                let mut text = self.filled(content)?;
                if body["options"]["raw"]["language"] == "json" {
                    text = JSON_COMMENT.replace_all(&text, "$1").into_owned();
                }
                let media_type = match body["options"]["raw"]["language"].as_str() {
                    Some("json") => JSON,
                    Some("xml") => "application/xml",
                    Some("html") => "text/html",
                    None if text.trim_start().starts_with(['{', '[']) => JSON,
                    _ => "text/plain",
                };
                (Payload::Text(text), media_type)
            }
            "urlencoded" => {
                let pairs = self
                    .pairs(content)?
                    .into_iter()
                    .map(|(name, it)| component(&name) + "=" + &component(&it));
                (Payload::Text(pairs.collect::<Vec<_>>().join("&")), FORM)
            }
            "formdata" => {
                let parts = enabled(content).zip(self.pairs(content)?).map(|(it, (name, value))| {
                    let file = (it["type"] == "file").then(|| file_name(&it["src"]));
                    Part::recorded(&name, &value, file.as_deref(), it["contentType"].as_str())
                });
                (Payload::Multipart(parts.collect()), "multipart/form-data")
            }
            "file" => (Payload::File(file_name(&content["src"])), "application/octet-stream"),
            "graphql" => {
                let (query, variables) =
                    (Value::from(self.filled(&content["query"])?), self.filled(&content["variables"])?);
                let variables = if variables.trim().is_empty() { "{}" } else { &variables };
                (Payload::Text(format!("{{\"query\": {query}, \"variables\": {variables}}}")), JSON)
            }
            _ => {
                return Err(
                    "its body's mode is none of raw, urlencoded, formdata, file and graphql".to_owned()
                );
            }
        }))
    }
}
