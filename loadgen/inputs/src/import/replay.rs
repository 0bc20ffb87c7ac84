//! Any source as one flow that runs unedited, once, on a fresh system.

use super::draft::{Body, Provenance, Purpose, one_line};
use super::secrets::is_secret;
use super::source::read_beside;
use super::{Draft, ImportError, MissingLinks, Selection, Traffic, curl, har, openapi, postman, traffic};
use serde::de::IgnoredAny;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// One gray pixel, for applications that check an uploaded image.
const PNG: &[u8] = b"\x89\x50\x4e\x47\x0d\x0a\x1a\x0a\x00\x00\x00\x0d\x49\x48\x44\x52\x00\x00\x00\x01\x00\
    \x00\x00\x01\x08\x00\x00\x00\x00\x3a\x7e\x9b\x55\x00\x00\x00\x0a\x49\x44\x41\x54\x78\
    \x9c\x63\x68\x00\x00\x00\x82\x00\x81\x77\xcd\x72\xb6\x00\x00\x00\x00\x49\x45\x4e\x44\
    \xae\x42\x60\x82";

/// What a text is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    Har,
    Curl,
    Postman,
    OpenApi,
}

/// Whether the text is meant to be imported, though it may be broken. No scenario file is.
pub fn is_importable(text: &str) -> bool {
    text.trim_start().starts_with('{') || Format::of_lines(text).is_some()
}

impl Format {
    fn of_lines(text: &str) -> Option<Self> {
        // Every scenario has a table, and the bodies below it may hold anything.
        text.lines().take_while(|line| !line.starts_with('[')).find_map(|line| {
            let first = line.trim_start_matches(['$', ' ', '\t']).split_whitespace().next()?;
            match first.rsplit(['/', '\\']).next()?.replace(['"', '\''], "").as_str() {
                "curl" | "curl.exe" => Some(Self::Curl),
                "openapi:" | "swagger:" => Some(Self::OpenApi),
                _ => None,
            }
        })
    }

    fn of(text: &str) -> Result<Self, ImportError> {
        let found = if text.trim_start().starts_with('{') {
            let keys: BTreeMap<String, IgnoredAny> = serde_json::from_str(text)
                .map_err(|error| ImportError::Invalid(format!("not valid JSON: {error}; export it again")))?;
            keys.keys().find_map(|key| match key.as_str() {
                "item" | "collection" => Some(Self::Postman),
                "log" => Some(Self::Har),
                "openapi" | "swagger" => Some(Self::OpenApi),
                _ => None,
            })
        } else {
            Self::of_lines(text)
        };
        let expected = "expected a HAR file, curl commands, a Postman collection (v2) or an OpenAPI document";
        found.ok_or_else(|| ImportError::Invalid(expected.to_owned()))
    }
}

/// An imported flow.
pub struct Replay {
    /// As a scenario file.
    pub text: String,
    /// What is known of its source.
    pub provenance: Provenance,
}

impl Replay {
    /// The files that the text names are in `folder`. `ports` of this host lead to the system, the first to its target.
    pub fn of_text(
        text: &str,
        (folder, ports, links): (Option<&Path>, &[u16], &MissingLinks),
        variables: &BTreeMap<String, String>,
    ) -> Result<Self, ImportError> {
        let (text, all) = (text.trim_start_matches('\u{feff}'), Selection::of_a_replay(ports, links));
        let mut read = |name: &str| match folder {
            Some(folder) => read_beside(folder, name).map_err(|error| format!("{error:#}")),
            None => Err("a served document's other files are not fetched; download them all".to_owned()),
        };
        let draft = match Format::of(text)? {
            Format::Har => har::draft(text, folder, &all, Purpose::Replay)?,
            Format::Curl => curl::draft(text, &all, Purpose::Replay)?,
            Format::Postman => postman::draft(text, &all, Purpose::Replay, variables)?,
            Format::OpenApi => openapi::flow(text, &mut read, variables)?,
        };
        Ok(Self::new(draft, folder, variables))
    }

    /// From what a browser or a test suite has sent.
    pub fn of_traffic(traffic: Traffic, links: &MissingLinks) -> Result<Self, ImportError> {
        Self::of_a_visit(traffic, links, &[])
    }

    /// The same with secrets that are `known` from elsewhere. No name tells them in a body that is no text.
    #[doc(hidden)]
    pub fn of_a_visit(traffic: Traffic, links: &MissingLinks, known: &[String]) -> Result<Self, ImportError> {
        Ok(Self::new(traffic::draft(traffic, links, known)?, None, &BTreeMap::new()))
    }

    fn new(mut draft: Draft, folder: Option<&Path>, variables: &BTreeMap<String, String>) -> Self {
        (draft.is_flow, draft.is_recorded) = (true, true);
        replace_missing_files(&mut draft, folder);
        let (text, mut provenance) = (draft.to_toml(""), std::mem::take(&mut draft.provenance));
        for (name, given) in
            variables.iter().filter(|(name, it)| draft.variables.contains_key(*name) && !it.is_empty())
        {
            if is_secret(name)
                || provenance.values.get(name).is_some_and(|it| provenance.secrets.contains(it))
            {
                provenance.secrets.insert(given.clone());
            }
        }
        provenance.omissions =
            draft.left_out.iter().map(|what| format!("Left out: {}.", one_line(what))).collect();
        Self { text, provenance }
    }
}

/// Browsers record the name of an upload without its bytes.
fn replace_missing_files(draft: &mut Draft, folder: Option<&Path>) {
    let mut missing = BTreeSet::new();
    let mut stand_in = |file: &str, media_type: Option<&str>| {
        folder.is_none_or(|folder| !folder.join(file).is_file()).then(|| {
            missing.insert(file.to_owned());
            let is_image = media_type.unwrap_or(crate::media_type(Path::new(file))).starts_with("image/");
            if is_image { PNG } else { b"An uploaded file.\n" }.to_vec().into()
        })
    };
    for body in draft.steps.iter_mut().filter_map(|step| step.body.as_mut()) {
        if let Body::File(file) = body
            && let Some(bytes) = stand_in(file, None)
        {
            *body = Body::Bytes(bytes);
        } else if let Body::Multipart(parts) = body {
            for part in parts {
                if let Some(file) = &part.file
                    && let Some(bytes) = stand_in(file, part.content_type.as_deref())
                {
                    part.filename.get_or_insert_with(|| file.rsplit('/').next().unwrap_or(file).to_owned());
                    (part.file, part.bytes) = (None, Some(bytes));
                }
            }
        }
    }
    let note = |file| {
        format!("the contents of {file}, for which a stand-in is sent; put that file beside the recording")
    };
    draft.left_out.extend(missing.into_iter().map(note));
}
