//! Lengths and formats: whether strings keep them, and strings that do.

use super::fit::Fit;
use super::search::Goal;
use super::{Piece, Sample, Sampler, Text, keyword, limits, number, pattern};
use crate::Error;
use serde_json::Value;

/// The length of a string whose schema allows it.
const USUAL_LENGTH: usize = 8;
/// The longest string that is built.
pub(super) const LENGTH_MAX: usize = 65_536;
/// For patterns with look-ahead, which mostly describe passwords.
const PASSWORDS: [&str; 3] = ["Passw0rd!Example", "Passw0rd!", "Passw0rd"];

const DATE: &str =
    r"\d{4}-((0[1-9]|1[0-2])-(0[1-9]|1\d|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31)";
const TIME: &str = r"([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d+)?(Z|[+-]([01]\d|2[0-3]):[0-5]\d)";
const HOST: &str = r"[A-Za-z\d]+(-[A-Za-z\d]+)*(\.[A-Za-z\d]+(-[A-Za-z\d]+)*)*";
const URI: &str = r"([\w.~:/?#@!$&'()*+,;=-]|%[\dA-Fa-f]{2})*";

/// A string of a format, in which `*` stands for eight letters and `#` for twelve digits.
fn model(format: &str) -> Option<&'static str> {
    Some(match format {
        "date" => "2030-01-31",
        "date-time" => "2030-01-31T12:00:00Z",
        "time" => "12:00:00Z",
        "duration" => "PT1H",
        "uuid" => "00000000-0000-4000-8000-#",
        "email" | "idn-email" => "*@example.org",
        "hostname" | "idn-hostname" => "*.example.org",
        "uri" | "url" | "iri" | "uri-reference" | "iri-reference" => "https://example.org/*",
        "ipv4" => "192.0.2.1",
        "ipv6" => "2001:db8::1",
        "json-pointer" => "/*",
        "relative-json-pointer" => "0/*",
        "byte" | "base64" => "*",
        "int32" | "int64" | "uint32" | "uint64" | "decimal" => "1",
        _ => return None,
    })
}

/// A pattern that only strings of the format match, though not all of them.
fn format_pattern(format: &str) -> Option<String> {
    Some(match format {
        "date" => DATE.to_owned(),
        "date-time" => format!("{DATE}T{TIME}"),
        "time" => TIME.to_owned(),
        "duration" => r"P(\d+[YMWD]|(\d+D)?T(\d+H(\d+M(\d+S)?)?|\d+M(\d+S)?|\d+S))".to_owned(),
        "uuid" => r"[\dA-Fa-f]{8}(-[\dA-Fa-f]{4}){3}-[\dA-Fa-f]{12}".to_owned(),
        "email" | "idn-email" => format!(r"[\w+-]+(\.[\w+-]+)*@{HOST}"),
        "hostname" | "idn-hostname" => HOST.to_owned(),
        "uri" | "url" | "iri" => format!(r"[A-Za-z][A-Za-z\d+.-]*:{URI}"),
        "uri-reference" | "iri-reference" => URI.to_owned(),
        "json-pointer" => "(/([^~/]|~[01])*)*".to_owned(),
        "relative-json-pointer" => "[0-9](/([^~/]|~[01])*)*".to_owned(),
        "byte" | "base64" => r"([A-Za-z\d+/]{4})*([A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?".to_owned(),
        "int32" | "int64" | "uint32" | "uint64" | "decimal" => r"-?\d+(\.\d+)?".to_owned(),
        _ => return None,
    })
}

fn pieces(model: &str, letters: usize) -> Vec<Piece> {
    let literal = |text: &str| Piece::Literal(text.to_owned());
    match (model.split_once('*'), model.strip_suffix('#')) {
        (Some((before, after)), _) => vec![literal(before), Piece::Letters(letters), literal(after)],
        (_, Some(before)) => vec![literal(before), Piece::Digits(100_000_000_000, 999_999_999_999)],
        _ => vec![literal(model)],
    }
}

impl<'a> Sampler<'a> {
    pub(super) fn string_fit(&mut self, sample: &Sample, schema: &'a Value) -> Fit {
        let (pattern, format) = (schema["pattern"].as_str(), schema["format"].as_str());
        let format = format.filter(|format| model(format).is_some());
        let (length, pattern, has_format) = match sample {
            Sample::Fixed(Value::String(text)) => (
                text.chars().count(),
                // A pattern that cannot be compiled rules out no example.
                Fit::of(pattern.and_then(|pattern| self.matches(pattern, text)) != Some(false)),
                format.is_none_or(|format| self.has_format(text, format)),
            ),
            Sample::Text(text) => (
                text.length(),
                if pattern.is_none() || pattern == text.pattern.as_deref() {
                    Fit::Always
                } else {
                    Fit::Maybe
                },
                format.is_none() || format == text.format.as_deref(),
            ),
            _ => return Fit::Always,
        };
        // Not every validator asserts formats, so a wrong one rules out no alternative.
        let format = if has_format { Fit::Always } else { Fit::Maybe };
        number::within((length, length), limits(&[schema], ["minLength", "maxLength"]))
            .min(pattern)
            .min(format)
    }

    fn has_format(&mut self, text: &str, format: &str) -> bool {
        match format {
            "ipv4" => text.parse::<std::net::Ipv4Addr>().is_ok(),
            "ipv6" => text.parse::<std::net::Ipv6Addr>().is_ok(),
            _ => format_pattern(format).and_then(|it| self.matches(&format!("^({it})$"), text)) == Some(true),
        }
    }

    pub(super) fn string(&mut self, goal: &Goal<'a, '_>) -> Result<Sample, Error> {
        let parts = &goal.parts;
        let (least, most) = limits(parts, ["minLength", "maxLength"]);
        if least > LENGTH_MAX || !self.spend(least / 64) {
            return Err(self.no_value(&format!("it needs more than {LENGTH_MAX} characters")));
        }
        let length = USUAL_LENGTH.max(least).min(most);
        let is_file =
            parts.iter().any(|part| part["type"] == "file" || part.get("contentMediaType").is_some());
        let is_encoded = keyword(parts, "contentEncoding").any(|encoding| encoding == "base64");
        let implied = if is_encoded { Some("byte") } else { is_file.then_some("binary") };
        let format = keyword(parts, "format").find_map(Value::as_str).or(implied);
        let mut candidates = Vec::new();
        if let Some(model) = format.and_then(model) {
            let fixed = model.len() - 1;
            let letters = USUAL_LENGTH.max(least.saturating_sub(fixed)).min(most.saturating_sub(fixed));
            // Base64 comes in fours, and a label of a host name has 1 to 63 characters.
            let letters = if model == "*" { letters.next_multiple_of(4) } else { letters.clamp(1, 63) };
            candidates.push(Text {
                pieces: pieces(model, letters),
                format: format.map(str::to_owned),
                pattern: None,
            });
        }
        for source in keyword(parts, "pattern").filter_map(Value::as_str) {
            if self.matches(source, "").is_none() {
                return Err(self.no_value("its pattern cannot be compiled; give it an `example`"));
            }
            candidates.extend(self.matching(source, length));
            let fixed = |text: &str| Text { pieces: pieces(text, 0), ..Text::default() };
            candidates
                .extend(pattern::has_look_ahead(source).then(|| PASSWORDS.map(fixed)).into_iter().flatten());
        }
        let letters = if length == 0 { Vec::new() } else { vec![Piece::Letters(length)] };
        let format = format.filter(|format| model(format).is_none()).map(str::to_owned);
        candidates.push(Text { pieces: letters, format, pattern: None });
        let sample = |text: Text| {
            let sample = Sample::Text(text);
            sample.constant().map_or(sample, Sample::Fixed)
        };
        self.accept(candidates.into_iter().map(sample), goal)
    }
}
