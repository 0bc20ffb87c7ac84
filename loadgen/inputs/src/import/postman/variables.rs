//! What `{{name}}` stands for: its value, or a marker for what is known only when the flow runs.

use super::Runner;
use crate::import::draft::{Purpose, identifier};
use crate::import::secrets::holds_secret;
use crate::import::text::plain;
use regex::Regex;
use serde_json::Value;
use std::sync::LazyLock;

/// What all variables of a collection may add up to.
const EXPANDED_MAX: usize = 64 << 20;
/// What each use counts as besides its value, so that empty ones reach the limit too.
const USE_BYTES: usize = 256;
const DEPTH_MAX: usize = 19;

static VARIABLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\{\{([^{}\n]+)\}\}").expect("a valid pattern"));

impl Runner {
    pub(super) fn filled(&mut self, value: &Value) -> Result<String, String> {
        self.expand(&plain(value), 0)
    }

    /// The same for a URL. Its server is usually in an environment, and the target takes its place anyway.
    pub(super) fn filled_url(&mut self, url: &str) -> Result<String, String> {
        let rest =
            url.split_once("://").filter(|(scheme, _)| !scheme.contains('/')).map_or(url, |(_, rest)| rest);
        let (server, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        let unknown =
            VARIABLE.captures_iter(server).find(|it| self.value(&it[1]).is_none_or(|it| it.is_empty()));
        if let Some(found) = unknown {
            self.omit("any path in the base URL, whose variable has no value", &found[1]);
            return self.expand(&format!("http://localhost{path}"), 0);
        }
        let url = self.expand(url, 0)?;
        Ok(match url.split('?').next().unwrap_or_default() {
            path if path.starts_with('/') => format!("http://localhost{url}"),
            whole if whole.contains("://") => url,
            _ => format!("http://{url}"),
        })
    }

    fn value(&self, name: &str) -> Option<String> {
        self.environment.get(name).or(self.variables.get(name)).cloned()
    }

    fn expand(&mut self, text: &str, depth: usize) -> Result<String, String> {
        self.expanded += text.len() + USE_BYTES;
        if depth > DEPTH_MAX {
            return Err("a variable refers to itself; give it a value".to_owned());
        } else if self.expanded > EXPANDED_MAX {
            return Err(format!(
                "the requests and their variables add up to more than {} MiB; use less",
                EXPANDED_MAX >> 20
            ));
        }
        let (mut out, mut end) = (String::new(), 0);
        for found in VARIABLE.find_iter(text) {
            let name = found.as_str().trim_matches(['{', '}']);
            let value = self.value(name).unwrap_or_else(|| self.undefined(name));
            let value = self.expand(&value, depth + 1)?;
            if holds_secret(name, &value) || self.declared_secret.contains(name) {
                self.recording.secrets.hide(name, &format!("the variable {name}"), &value);
            }
            out.extend([&text[end..found.start()], &value]);
            end = found.end();
        }
        Ok(out + &text[end..])
    }

    fn undefined(&mut self, name: &str) -> String {
        // A replay must not depend on the real clock.
        let has_clock = self.recording.purpose == Purpose::Load;
        let (before, placeholder, after) = match name {
            "$guid" | "$randomUUID" => ("", "uuid", ""),
            "$timestamp" if has_clock => ("", "now:s", ""),
            "$isoTimestamp" if has_clock => ("", "now", ""),
            "$timestamp" => ("", "int:1700000000..1700999999", ""),
            "$isoTimestamp" => ("2024-01-01T00:00:00.", "int:100..999", "Z"),
            "$randomInt" | "$randomPrice" => ("", "int:0..1000", ""),
            "$randomBoolean" => ("", "choice:true|false", ""),
            "$randomEmail" | "$randomExampleEmail" => ("u", "string:10", "@example.com"),
            "$randomUrl" => ("https://example.com/", "string:10", ""),
            _ if name.starts_with('$') => {
                self.omit("the formats of some dynamic variables, for which letters are sent", name);
                ("a", "string:11", "")
            }
            _ => {
                let name = identifier(name);
                let prefix = if name.starts_with(char::is_alphabetic) { "" } else { "_" };
                return self
                    .recording
                    .secrets
                    .inherit(&format!("{prefix}{name}"), "as in Postman's environment");
            }
        };
        format!("{before}{}{after}", self.recording.secrets.marker(placeholder))
    }
}
