//! From requests that were really sent to those of a draft.
//!
//! | file | holds |
//! |---|---|
//! | `hosts` | which hosts of a recording get load |
//! | `sequence` | pauses |
//! | `values` | a request's values, as secrets, extractions or plain text |
//! | `origins`, `replies` | values that an earlier response gave |
//! | `made_up` | values that the client has drawn |
//! | `pages` | patterns for those that stand anywhere in a page |
//! | `users` | who sent each request |
//! | `operation` | what a request does, where its path does not tell |
//! | `form`, `multipart` | the fields and the parts of a recorded body |

mod form;
mod hosts;
mod made_up;
mod multipart;
mod operation;
mod origins;
mod pages;
mod replies;
mod sequence;
mod users;
mod values;

pub use hosts::Selection;
pub(super) use multipart::{is_garbled, is_text};
pub(super) use pages::is_token;

use super::ImportError;
use super::draft::{Draft, Extraction, Message, Part, Provenance, Purpose, Step};
use super::recheck::{self, Recheck};
use super::secrets::Secrets;
use origins::Origins;
use std::collections::BTreeMap;
use std::ops::Range;
use url::Url;

/// The most requests of a flow.
pub(super) const REQUESTS_MAX: usize = 1_000;

/// A request as it was sent.
#[derive(Debug)]
pub(super) struct Exchange {
    pub(super) method: String,
    pub(super) url: Url,
    pub(super) headers: Vec<(String, String)>,
    /// The names of those whose bytes were no UTF-8.
    pub(super) latin1_headers: Vec<String>,
    /// The names of those that it was sent with over HTTP/1.1, in their spelling and order.
    pub(super) header_order: Vec<String>,
    /// Its body is without the compression that its headers name.
    pub(super) is_unpacked: bool,
    pub(super) credentials: Option<(String, String)>,
    pub(super) body: Option<Payload>,
    pub(super) follows_redirects: bool,
    pub(super) message: Option<Message>,
    pub(super) response: Option<Response>,
    /// From its start to the end of its response.
    pub(super) span_ms: Option<Range<i64>>,
    pub(super) comments: Vec<String>,
    /// What its source says to keep of the response.
    pub(super) extract: BTreeMap<String, Extraction>,
}

#[derive(Debug)]
pub(super) enum Payload {
    Text(String),
    Multipart(Vec<Part<String>>),
    File(String),
    Bytes(Vec<u8>),
}

impl Payload {
    fn has_password(&self) -> bool {
        match self {
            Self::Text(text) => text.to_ascii_lowercase().contains("passw"),
            Self::Multipart(parts) => parts.iter().any(|part| part.name.contains("passw")),
            Self::File(_) | Self::Bytes(_) => false,
        }
    }

    pub(super) fn of_bytes(bytes: Vec<u8>, content_type: &str) -> Self {
        let is_form = content_type.starts_with("multipart/form-data");
        match is_form.then(|| multipart::exact_parts(content_type, &bytes)).flatten() {
            Some(parts) => Self::Multipart(parts),
            None => String::from_utf8(bytes).map_or_else(|error| Self::Bytes(error.into_bytes()), Self::Text),
        }
    }
}

#[derive(Debug)]
pub(super) struct Response {
    pub(super) status: u16,
    pub(super) headers: Vec<(String, String)>,
    pub(super) body: String,
}

impl Exchange {
    /// A GET without anything else. `None` unless it is an HTTP URL.
    pub(super) fn new(url: &str) -> Option<Self> {
        let url = Url::parse(url).ok().filter(|url| ["http", "https"].contains(&url.scheme()))?;
        let has_credentials = !url.username().is_empty() || url.password().is_some();
        let credentials = has_credentials
            .then(|| (form::decoded(url.username()), form::decoded(url.password().unwrap_or_default())));
        Some(Self {
            method: "GET".to_owned(),
            url,
            headers: Vec::new(),
            latin1_headers: Vec::new(),
            header_order: Vec::new(),
            is_unpacked: false,
            credentials,
            body: None,
            follows_redirects: false,
            message: None,
            response: None,
            span_ms: None,
            comments: Vec::new(),
            extract: BTreeMap::new(),
        })
    }
}

/// The first header of this name.
pub(super) fn header<'a>(headers: &'a [(String, String)], name: &str) -> Option<&'a str> {
    headers.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
}

fn outlines(exchanges: &[Exchange]) -> BTreeMap<usize, BTreeMap<String, bool>> {
    let writes = exchanges.iter().enumerate().filter(|it| it.1.method != "GET");
    writes.filter_map(|(step, it)| Some((step, recheck::outline(&it.response.as_ref()?.body)?))).collect()
}

/// What a reader of a format has found.
#[derive(Debug, Default)]
pub(super) struct Recording {
    pub(super) purpose: Purpose,
    /// A request without cookies really had none.
    pub(super) shows_cookies: bool,
    /// It is one curl command for a load, which needs no cookie jar.
    pub(super) stands_alone: bool,
    pub(super) exchanges: Vec<Exchange>,
    pub(super) secrets: Secrets,
    pub(super) flags: Vec<String>,
    pub(super) left_out: Vec<String>,
}

impl Recording {
    /// One request, or a flow of several. `source` says what was read.
    pub(super) fn draft(self, source: &str, selection: &Selection) -> Result<Draft, ImportError> {
        let Self { purpose, shows_cookies, stands_alone, mut exchanges, mut secrets, flags, mut left_out } =
            self;
        let Some(target) = selection.retain(&mut exchanges, &mut left_out, purpose)? else {
            return Err(ImportError::Empty(left_out));
        };
        if exchanges.len() > REQUESTS_MAX {
            let reason = format!("more than {REQUESTS_MAX} requests; record a shorter visit");
            return Err(ImportError::Invalid(reason));
        }
        let (mut origins, mut users) = (Origins::new(&selection.links), users::Users::default());
        let mut steps: Vec<Step> = Vec::new();
        for exchange in &mut exchanges {
            let user = if shows_cookies { users.identify(exchange) } else { 0 };
            if !stands_alone {
                users::decode_basic(exchange);
            }
            let (secrets, earlier) = (&mut secrets, &mut steps[..]);
            let mut values =
                values::Values { purpose, stands_alone, exchange, secrets, origins: &mut origins, earlier };
            let step = Step { user, ..values.step(&target) };
            origins.learn(steps.len(), exchange);
            steps.push(step);
        }
        left_out.extend(origins.omissions(&steps));
        for (step, pair) in steps.iter_mut().zip(exchanges.windows(2)) {
            step.think_ms = sequence::think_ms(&pair[0], &pair[1]).unwrap_or(0);
        }
        steps.iter_mut().flat_map(Step::binaries).for_each(|binary| secrets.scrub_bytes(binary));
        let mut texts: Vec<_> = steps.iter_mut().flat_map(Step::texts).collect();
        secrets.scrub(&mut texts);
        let variables = secrets.used_in(&texts);
        for (step, exchange) in steps.iter_mut().zip(&exchanges) {
            let path = step.path.to_string().replace("${", "{");
            step.name = format!("{} {}", step.method, path.split('?').next().unwrap_or_default());
            let mut words = operation::operation(exchange);
            words.retain(|word| !secrets.knows(word));
            step.name.extend((!words.is_empty()).then(|| format!(" ({})", words.join(" "))));
        }
        let source = match secrets.has_variable(&target) {
            true => source.to_owned(),
            false => format!("{source} for {target}"),
        };
        let provenance = Provenance {
            values: secrets.values(),
            secrets: secrets.values().into_values().collect(),
            recorded_at_ms: exchanges.first().and_then(|it| it.span_ms.as_ref()?.start.try_into().ok()),
            origin: Some(target).filter(|target| !secrets.has_variable(target)),
            recheck: Recheck {
                leads: std::mem::take(&mut origins.leads.all),
                outlines: outlines(&exchanges),
            },
            ..Provenance::default()
        };
        let (is_flow, values) = (!stands_alone, origins.made_up.draws());
        let base = String::new();
        Ok(Draft {
            source,
            base,
            flags,
            steps,
            is_flow,
            is_recorded: is_flow,
            values,
            variables,
            left_out,
            provenance,
        })
    }
}
