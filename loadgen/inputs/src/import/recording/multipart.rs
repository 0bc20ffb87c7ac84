//! The parts of a recorded multipart body. Browsers record a file's name, but its contents badly or not at all.

use crate::import::draft::Part;
use regex::Regex;
use std::sync::LazyLock;

const TEXT_TYPES: [&str; 7] = ["text/", "json", "xml", "yaml", "urlencoded", "graphql", "javascript"];

static PARAMETER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#";\s*([A-Za-z]+)=(?:"([^"]*)"|([^;\s]*))"#).expect("a valid pattern"));

/// A parameter of a header's value, such as `boundary`.
fn parameter<'a>(header: &'a str, name: &str) -> Option<&'a str> {
    let found = PARAMETER.captures_iter(header).find(|found| found[1].eq_ignore_ascii_case(name))?;
    found.get(2).or(found.get(3)).map(|value| value.as_str())
}

/// `None` unless the body is well-formed `multipart/form-data`.
pub(super) fn parts(content_type: &str, body: &str) -> Option<Vec<Part<String>>> {
    split(content_type, body, Part::recorded)
}

/// The same for a body whose bytes are all known.
pub(super) fn exact_parts(content_type: &str, body: &[u8]) -> Option<Vec<Part<String>>> {
    // With a character for each byte, any body is text.
    let bytes = |text: &str| text.chars().map(|letter| letter as u8).collect::<Vec<u8>>();
    let text = |text: &str| String::from_utf8_lossy(&bytes(text)).into_owned();
    let parts =
        split(content_type, &encoding_rs::mem::decode_latin1(body), |name, value, filename, content_type| {
            Part::exact(&text(name), bytes(value), filename.map(text).as_deref(), content_type)
        });
    Some(parts?.into_iter().map(|part| Part { head: part.head.as_deref().map(text), ..part }).collect())
}

fn split(
    content_type: &str,
    body: &str,
    new: impl Fn(&str, &str, Option<&str>, Option<&str>) -> Part<String>,
) -> Option<Vec<Part<String>>> {
    let boundary = parameter(content_type, "boundary").filter(|boundary| !boundary.is_empty())?;
    // Pasting a command may have dropped the carriage returns.
    let newline = if body.contains("\r\n") { "\r\n" } else { "\n" };
    let (delimiter, body) = (format!("{newline}--{boundary}"), format!("{newline}{body}"));
    let sections = body.split(&delimiter).skip(1).take_while(|section| !section.starts_with("--"));
    let part = |section: &str| {
        let (head, value) = section.split_once(&newline.repeat(2))?;
        let field = |name: &str| {
            let mut fields = head.lines().filter_map(|line| line.split_once(':'));
            fields.find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value.trim())
        };
        let disposition = field("content-disposition")?;
        let name = parameter(disposition, "name")?;
        let (filename, content_type) = (parameter(disposition, "filename"), field("content-type"));
        let head = head.trim_start().replace(newline, "\r\n");
        let is_well_formed = head.lines().all(|line| line.contains(':') && !line.contains('\r'));
        let is_usual = usual_head(name, filename, content_type).is_some_and(|usual| usual == head);
        let head = (is_well_formed && !is_usual).then_some(head);
        Some(Part { head, ..new(name, value, filename, content_type) })
    };
    sections.map(part).collect::<Option<Vec<_>>>().filter(|parts| !parts.is_empty())
}

/// The headers of a part as a browser writes them, and as a replay does. It would add a type to a file without one.
fn usual_head(name: &str, filename: Option<&str>, content_type: Option<&str>) -> Option<String> {
    let mut head = format!("Content-Disposition: form-data; name=\"{name}\"");
    head.extend(filename.map(|filename| format!("; filename=\"{filename}\"")));
    head.extend(content_type.map(|content_type| format!("\r\nContent-Type: {content_type}")));
    (filename.is_none() || content_type.is_some()).then_some(head)
}

pub(in crate::import) fn is_text(content_type: &str) -> bool {
    TEXT_TYPES.iter().any(|part| content_type.to_ascii_lowercase().contains(part))
}

/// Whether binary data was recorded as text, as Firefox does with a character for each byte. In UTF-8 it would be other
/// bytes.
pub(in crate::import) fn is_garbled(text: &str, content_type: Option<&str>) -> bool {
    let is_text = content_type.is_none_or(is_text);
    let is_binary = |letter: char| letter == '\u{fffd}' || letter.is_control() && !"\t\r\n".contains(letter);
    !text.is_ascii() && (!is_text || text.contains(is_binary))
}

impl Part<String> {
    pub(in crate::import) fn exact(
        name: &str,
        bytes: Vec<u8>,
        filename: Option<&str>,
        content_type: Option<&str>,
    ) -> Self {
        let (value, bytes) = match String::from_utf8(bytes) {
            Ok(text) => (Some(text), None),
            Err(error) => (None, Some(error.into_bytes().into())),
        };
        let (filename, content_type) = (filename.map(str::to_owned), content_type.map(str::to_owned));
        Self { name: name.to_owned(), value, file: None, bytes, filename, content_type, head: None }
    }

    /// A file whose contents were not recorded well is read from beside the scenario, whatever path its name has.
    pub(in crate::import) fn recorded(
        name: &str,
        value: &str,
        filename: Option<&str>,
        content_type: Option<&str>,
    ) -> Self {
        let filename = filename.and_then(|path| path.rsplit(['/', '\\']).next()).map(str::to_owned);
        let file = filename
            .clone()
            .filter(|name| !name.is_empty() && (value.is_empty() || is_garbled(value, content_type)));
        Self {
            name: name.to_owned(),
            value: file.is_none().then(|| value.to_owned()),
            filename: filename.filter(|_| file.is_none()),
            file,
            bytes: None,
            content_type: content_type.map(str::to_owned),
            head: None,
        }
    }
}
