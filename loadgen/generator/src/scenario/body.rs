//! The body of a request: text, a file, a form, or a multipart form.

use super::call::Setting;
use super::file::{self, Entry, Fault};
use crate::browsing::{Message, Multipart, PartHead, media_type, read_body};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use seedstorm_template::{Context, Place, Template, escape};
use std::borrow::Cow;
use std::fs::File;
use std::path::Path;
use toml::Spanned;

const FORM: &str = "application/x-www-form-urlencoded";
/// What is encoded in the name and the value of a field.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
/// The same as the URL standard has it for forms, which then writes a space as `+`.
const ENCODED_BY_BROWSERS: &AsciiSet = &ENCODED.add(b'~').remove(b'*').remove(b' ');

#[derive(Debug)]
pub(super) enum Body {
    Text(Template),
    /// With the media type that the name of a file suggests.
    Bytes(Contents, &'static str),
    /// Each name with its value. A recorded form is encoded as browsers do it.
    Form {
        fields: Vec<[Template; 2]>,
        is_recorded: bool,
    },
    Multipart(Vec<Part>),
}

#[derive(Debug)]
pub(super) struct Part {
    name: Template,
    filename: Option<String>,
    content_type: Option<String>,
    head: Option<PartHead>,
    contents: Contents,
}

/// Bytes and texts, one after the other.
#[derive(Debug)]
pub(super) struct Contents(Vec<Piece>);

#[derive(Debug)]
enum Piece {
    Text(Template),
    Bytes(Vec<u8>),
}

impl Contents {
    /// Each stretch between two placeholders is in Base64 by itself.
    fn of_base64(text: &Spanned<String>, setting: &Setting<'_>) -> Result<Self, Fault> {
        let mut pieces = Vec::new();
        for stretch in text.get_ref().split_inclusive('}') {
            let (encoded, placeholder) = stretch.split_at(stretch.find('$').unwrap_or(stretch.len()));
            let bytes = data_encoding::BASE64_MIME.decode(encoded.as_bytes());
            pieces.push(Piece::Bytes(
                bytes.map_err(|error| Fault::at(text, format!("this is not Base64: {error}")))?,
            ));
            if !placeholder.is_empty() {
                pieces.push(Piece::Text(setting.names.parse(placeholder, text)?));
            }
        }
        Ok(Contents(pieces))
    }

    fn of_file(name: &Spanned<String>, setting: &Setting<'_>) -> Result<Self, Fault> {
        let path = setting.folder.join(name.get_ref());
        let bytes = read_body(File::open(&path))
            .map_err(|error| Fault::at(name, format!("cannot read {}: {error}", path.display())))?;
        Ok(Contents(vec![Piece::Bytes(bytes)]))
    }

    fn templates(&self) -> impl Iterator<Item = &Template> {
        self.0.iter().filter_map(|piece| match piece {
            Piece::Text(text) => Some(text),
            Piece::Bytes(_) => None,
        })
    }

    fn bytes(&self, mut written: impl FnMut(&Template, Place) -> String) -> Cow<'_, [u8]> {
        if let [Piece::Bytes(bytes)] = &self.0[..] {
            return bytes.into();
        }
        let mut all = Vec::new();
        for piece in &self.0 {
            match piece {
                Piece::Text(text) => all.extend(written(text, Place::Plain).as_bytes()),
                Piece::Bytes(bytes) => all.extend(bytes),
            }
        }
        all.into()
    }
}

impl Body {
    pub(super) fn new(entry: &Entry, setting: &Setting<'_>) -> Result<Option<Self>, Fault> {
        let names = setting.names;
        let field_name = |name: &str, place: &Spanned<String>| match entry.placeholders_in_names {
            true => names.parse(name, place),
            false => names.parse(&escape(name), place),
        };
        if let Some(text) = &entry.body_base64 {
            return match (&entry.body, &entry.body_file, &entry.form, &entry.multipart) {
                (None, None, None, None) => {
                    Ok(Some(Self::Bytes(Contents::of_base64(text, setting)?, "application/octet-stream")))
                }
                _ => Err(Fault::at(text, "a request with `body_base64` has no other body")),
            };
        }
        Ok(Some(match (&entry.body, &entry.body_file, &entry.form, &entry.multipart) {
            (None, None, None, None) => return Ok(None),
            (Some(text), None, None, None) => Self::Text(names.template(text)?),
            (None, Some(file), None, None) => {
                Self::Bytes(Contents::of_file(file, setting)?, media_type(file.get_ref().as_ref()))
            }
            (None, None, Some(fields), None) => {
                let mut fields = Vec::from_iter(fields);
                fields.sort_by_key(|(_, value)| value.span().start);
                let fields = fields
                    .into_iter()
                    .map(|(name, value)| Ok([field_name(name, value)?, names.template(value)?]));
                Self::Form {
                    fields: fields.collect::<Result<_, Fault>>()?,
                    is_recorded: setting.recording.is_some(),
                }
            }
            (None, None, None, Some(parts)) => {
                let named = |one: &file::Part| part(one, field_name(one.name.get_ref(), &one.name)?, setting);
                Self::Multipart(parts.iter().map(named).collect::<Result<_, _>>()?)
            }
            _ => {
                let reason = "a request has one of `body`, `body_file`, `form` and `multipart`";
                return Err(Fault::at(&entry.path, reason));
            }
        }))
    }

    pub(super) fn templates(&self) -> Vec<&Template> {
        match self {
            Self::Text(text) => vec![text],
            Self::Bytes(contents, _) => contents.templates().collect(),
            Self::Form { fields, .. } => fields.iter().flatten().collect(),
            Self::Multipart(parts) => {
                let texts = parts.iter().flat_map(|part| part.contents.templates());
                texts.chain(parts.iter().map(|part| &part.name)).collect()
            }
        }
    }

    /// Whether its own content type replaces a header, which may be one that all requests share.
    pub(super) fn overrides(&self, is_shared: bool) -> bool {
        matches!(self, Self::Multipart(_)) || (is_shared && matches!(self, Self::Form { .. }))
    }

    /// Gives a message this body, and its type unless it has one. `content_type` is in small letters.
    pub(super) fn add_to<'a>(
        &'a self,
        message: &mut Message<'a>,
        content_type: Option<&str>,
        context: &mut Context<'_>,
    ) {
        let mut written = |template: &Template, place| {
            let mut text = String::new();
            template.write(&mut text, place, context);
            text
        };
        let (body, own_type): (Cow<'a, [u8]>, Cow<'_, str>) = match self {
            Self::Text(text) => {
                (written(text, place(content_type)).into_bytes().into(), "application/json".into())
            }
            Self::Bytes(contents, media_type) => (contents.bytes(written), (*media_type).into()),
            Self::Form { fields, is_recorded } => {
                let set = if *is_recorded { ENCODED_BY_BROWSERS } else { ENCODED };
                let mut encoded = |text| {
                    utf8_percent_encode(&written(text, Place::Plain), set).to_string().replace(' ', "+")
                };
                let pairs = fields.iter().map(|[name, value]| encoded(name) + "=" + &encoded(value));
                (pairs.collect::<Vec<_>>().join("&").into_bytes().into(), FORM.into())
            }
            Self::Multipart(parts) => {
                let mut body = Multipart::default();
                for Part { name, filename, content_type, head, contents } in parts {
                    let name = written(name, Place::Plain);
                    let usual = || PartHead::new(&name, filename.as_deref(), content_type.as_deref());
                    let head = &head.clone().unwrap_or_else(usual);
                    body.add(head, &contents.bytes(&mut written));
                }
                (body.finish().into(), Multipart::content_type().into())
            }
        };
        message.body = Some(body);
        if !message.has_header("content-type") {
            message.add_header("content-type", &own_type);
        }
    }
}

/// How values are written into a text of this type.
fn place(content_type: Option<&str>) -> Place {
    match content_type {
        None => Place::Json,
        Some(text) if text.contains("json") => Place::Json,
        Some(text) if text.starts_with(FORM) => Place::Path,
        Some(text) if text.contains("xml") || text.starts_with("text/html") => Place::Xml,
        Some(_) => Place::Plain,
    }
}

fn part(part: &file::Part, name: Template, setting: &Setting<'_>) -> Result<Part, Fault> {
    let (contents, own_name) = match (&part.value, &part.file, &part.base64) {
        (None, None, Some(text)) => (Contents::of_base64(text, setting)?, None),
        (Some(value), None, None) => (Contents(vec![Piece::Text(setting.names.template(value)?)]), None),
        (None, Some(file), None) => {
            (Contents::of_file(file, setting)?, Path::new(file.get_ref()).file_name())
        }
        _ => {
            return Err(Fault::at(
                &part.name,
                "a part has either a `value` or a `file`, or bytes as `base64`",
            ));
        }
    };
    let filename = part.filename.as_deref().or(own_name.and_then(|name| name.to_str()));
    Ok(Part {
        name,
        filename: filename.map(str::to_owned),
        content_type: part.content_type.clone(),
        head: part.head.as_ref().map(head).transpose()?,
        contents,
    })
}

fn head(lines: &Spanned<String>) -> Result<PartHead, Fault> {
    PartHead::of_lines(lines.get_ref())
        .ok_or_else(|| Fault::at(lines, "each line of a `head` is `Name: value`"))
}
