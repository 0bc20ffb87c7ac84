//! The statements of a script that are understood without running it: those that keep a value or expect a status.

use super::enabled;
use crate::import::draft::{Extraction, pointer_step};
use crate::import::text::plain;
use regex::Regex;
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// Ways to say "the response's JSON".
const BODIES: [&str; 3] =
    ["pm.response.json()", "JSON.parse(responseBody)", "JSON.parse(pm.response.text())"];
/// A longer expression or pointer is not understood.
const LENGTH_MAX: usize = 1_000;

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("a valid pattern")
}

/// A string, which stays, or a comment.
static COMMENT: LazyLock<Regex> = LazyLock::new(|| pattern(r#"("[^"\n]*"|'[^'\n]*')|//.*|(?s:/\*.*?\*/)"#));
/// Up to where its expression begins.
static STATEMENT: LazyLock<Regex> = LazyLock::new(|| {
    pattern(concat!(
        r"(?:var|let|const)\s+(?:(?<local>[A-Za-z0-9_$]+)|\{(?<fields>[^{}]*)\})\s*=",
        r#"|(?:pm\.[A-Za-z]+\.set|postman\.set[A-Za-z]+Variable)\(\s*["'`](?<name>[^"'`]+)["'`]\s*,"#,
        r"|(?:pm\.response\.to\.have\.status\(|pm\.expect\(pm\.response\.code\)\.to(?:\.be)?\.eq[a-z]*\(",
        r"|\]\s*=\s*responseCode\.code\s*===?)\s*(?<status>[2-5][0-9][0-9])",
        r#"|pm\.test\(\s*(?:"[^"]*"|'[^']*')\s*,\s*(?:function)?|pm\.response\.to\.be\.(?:success|ok)"#,
    ))
});
static ACCESSOR: LazyLock<Regex> =
    LazyLock::new(|| pattern(r#"^(?:\??\.([A-Za-z0-9_$]+)|\[([0-9]+)\]|\[["']([^"']*)["']\])"#));
static HEADER: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r#"^(pm\.response\.headers\.get|postman\.getResponseHeader|pm\.cookies\.get)\(["']([^"']+)["']\)$"#,
    )
});
static DEFAULT: LazyLock<Regex> = LazyLock::new(|| {
    pattern(r#"\s*(?:\|\||\?\?)\s*(?:\{\s*\}|\[\s*\]|"[^"]*"|'[^']*'|null|undefined|[0-9]+)"#)
});
static GROUP: LazyLock<Regex> = LazyLock::new(|| pattern(r"^\(((?:[^()]|\(\))*)\)"));
static LITERAL: LazyLock<Regex> =
    LazyLock::new(|| pattern(r#"^(?:"([^"\\]*)"|'([^'\\]*)'|(-?[0-9.]+|true|false))$"#));

/// Where a value comes from.
#[derive(Clone)]
pub(super) enum Source {
    Response(Extraction),
    Literal(String),
    Computed,
}

#[derive(Default)]
pub(super) struct Script {
    pub(super) sets: Vec<(String, Source)>,
    pub(super) status: Option<u16>,
    /// It has statements that are not understood.
    pub(super) has_more: bool,
    locals: BTreeMap<String, Source>,
}

impl Script {
    pub(super) fn of(item: &Value, event: &str) -> Self {
        let scripts =
            enabled(&item["event"]).filter(|it| it["listen"] == event).map(|it| &it["script"]["exec"]);
        let lines = scripts.flat_map(|it| it.as_array().map_or(std::slice::from_ref(it), Vec::as_slice));
        let text = lines.map(plain).collect::<Vec<_>>().join("\n");
        let text = COMMENT.replace_all(&text, "$1");
        let (mut script, mut rest) = (Self::default(), &*text);
        while let Some(found) = STATEMENT.captures(rest) {
            let whole = found.get(0).map_or(0..rest.len(), |it| it.range());
            script.has_more |= rest[..whole.start].contains(char::is_alphanumeric);
            rest = &rest[whole.end..];
            let (value, group) = (expression(rest), |name| found.name(name).map(|it| it.as_str()));
            if let Some(name) = group("name") {
                // Another branch of the script is for a request that has failed.
                let is_saved =
                    script.sets.iter().any(|it| it.0 == name && matches!(it.1, Source::Response(_)));
                let source =
                    Some(script.source(value)).filter(|it| !is_saved || matches!(it, Source::Response(_)));
                script.sets.extend(source.map(|it| (name.to_owned(), it)));
            } else if let Some(local) = group("local") {
                script.locals.insert(local.to_owned(), script.source(value));
            } else if let Some(fields) = group("fields") {
                for (key, local) in fields.split(',').map(|it| it.split_once(':').unwrap_or((it, it))) {
                    script.locals.insert(
                        local.trim().to_owned(),
                        script.source(&format!("{}.{}", value.trim(), key.trim())),
                    );
                }
            } else {
                script.status = script.status.or(group("status").and_then(|it| it.parse().ok()));
                continue;
            }
            rest = &rest[value.len()..];
        }
        script.has_more |= rest.contains(char::is_alphanumeric);
        script
    }

    fn source(&self, expression: &str) -> Source {
        // A default or a guard is for a reply that lacks the value.
        let expression = DEFAULT.replace_all(expression, "");
        let expression = GROUP.replace(expression.rsplit("&&").next().unwrap_or_default().trim(), "$1");
        let expression = expression.trim_end_matches(".toString()");
        if let Some(found) = LITERAL.captures(expression) {
            Source::Literal(found.extract::<1>().1[0].to_owned())
        } else if let Some(found) = HEADER.captures(expression) {
            let pattern =
                found[1].contains("cookies").then(|| format!("^{}=([^;]+)", regex::escape(&found[2])));
            let name = if pattern.is_some() { "set-cookie" } else { &found[2] }.to_ascii_lowercase();
            Source::Response(Extraction::Header { name, pattern })
        } else if let Some(pointer) = self.pointer(expression) {
            Source::Response(Extraction::Pointer(pointer))
        } else {
            self.locals.get(expression).cloned().unwrap_or(Source::Computed)
        }
    }

    fn pointer(&self, expression: &str) -> Option<String> {
        let of_body = BODIES.iter().find_map(|body| Some((String::new(), expression.strip_prefix(body)?)));
        let (mut pointer, mut rest) = of_body.or_else(|| {
            let (local, rest) = expression.split_at(expression.find(['.', '[', '?'])?);
            let Source::Response(Extraction::Pointer(pointer)) = self.locals.get(local)? else { return None };
            Some((pointer.clone(), rest))
        })?;
        while !rest.is_empty() {
            let (whole, [key]) = ACCESSOR.captures(rest)?.extract();
            pointer += &pointer_step(key);
            rest = &rest[whole.len()..];
        }
        (pointer.len() <= LENGTH_MAX && !pointer.ends_with("/length")).then_some(pointer)
    }
}

/// The expression that a text begins with; empty if it is too long.
fn expression(text: &str) -> &str {
    let (mut depth, mut quote) = (0, None);
    for (at, letter) in text.char_indices().skip_while(|(_, letter)| letter.is_whitespace()) {
        match letter {
            _ if at > LENGTH_MAX => return "",
            _ if quote.is_some() => quote = quote.filter(|quote| *quote != letter),
            '"' | '\'' | '`' => quote = Some(letter),
            ')' | '}' | ';' | ',' | '\n' if depth == 0 => return &text[..at],
            '(' | '{' => depth += 1,
            ')' | '}' => depth -= 1,
            _ => {}
        }
    }
    text
}
