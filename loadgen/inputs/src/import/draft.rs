//! The requests of a draft, and the TOML that they are written as.

use super::binary::Binary;
use super::headers::Orders;
use super::text::Text;
use chrono::{DateTime, Datelike};
use http::{HeaderName, HeaderValue};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// Headers that the engine derives from the target and the body.
const AUTOMATIC_HEADERS: [&str; 5] = ["host", "content-length", "transfer-encoding", "connection", "expect"];
/// Longer comments are cut.
const COMMENT_MAX: usize = 300;

pub(super) const FORM: &str = "application/x-www-form-urlencoded";
pub(super) const JSON: &str = "application/json";

/// What a draft is for. Both have the same steps and links. They differ in what counts as a secret, and in their advice.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Purpose {
    /// Somebody reviews it, and many users then send it.
    #[default]
    Load,
    /// It is sent as it is, once, to a fresh system.
    Replay,
}

/// What is known of a flow's source, and is in no scenario file.
#[derive(Default)]
pub struct Provenance {
    /// What the source has for each variable.
    pub values: BTreeMap<String, String>,
    /// The values that no output may show.
    pub secrets: BTreeSet<String>,
    /// What the flow leaves out, in sentences.
    pub omissions: Vec<String>,
    /// The origin that the requests were sent to.
    pub origin: Option<String>,
    /// When the recording was made.
    pub recorded_at_ms: Option<u64>,
    /// Whether the requests were made up from an API's description.
    pub is_generated: bool,
    /// What a replay can tell about the draft.
    pub recheck: super::Recheck,
}

/// Without the secrets.
impl fmt::Debug for Provenance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Provenance").field("origin", &self.origin).finish_non_exhaustive()
    }
}

/// A scenario for somebody who knows the service to review.
#[derive(Debug, Default)]
pub struct Draft {
    /// What it was drafted from.
    pub(super) source: String,
    /// The path that all requests' paths follow.
    pub(super) base: String,
    /// More flags for the command that runs it.
    pub(super) flags: Vec<String>,
    pub(super) steps: Vec<Step>,
    /// The steps are sent in order, not by weight.
    pub(super) is_flow: bool,
    /// Its steps have a browser's habits.
    pub(super) is_recorded: bool,
    /// What each user draws for a value that the recorded client has made up.
    pub(super) values: BTreeMap<String, String>,
    /// Where each variable's value was found.
    pub(super) variables: BTreeMap<String, String>,
    pub(super) left_out: Vec<String>,
    pub(super) provenance: Provenance,
}

/// A request of a draft.
#[derive(Debug, Default)]
pub(super) struct Step {
    pub(super) comments: Vec<String>,
    pub(super) name: String,
    pub(super) method: String,
    pub(super) path: Text,
    /// By lower-case name.
    pub(super) headers: BTreeMap<String, Text>,
    pub(super) latin1_headers: Vec<String>,
    pub(super) header_order: Vec<String>,
    pub(super) basic_auth: Option<(Text, Text)>,
    pub(super) body: Option<Body>,
    /// What stands for those names of its fields and parts that hold a token.
    pub(super) linked_names: BTreeMap<String, Text>,
    pub(super) weight: Option<u64>,
    pub(super) statuses: Vec<u16>,
    pub(super) follows_redirects: Option<bool>,
    /// Whose cookies it has, from 0.
    pub(super) user: usize,
    pub(super) message: Option<Message>,
    pub(super) allows_errors: bool,
    pub(super) extract: BTreeMap<String, Extraction>,
    pub(super) think_ms: u64,
}

/// What makes a request a message on a WebSocket.
#[derive(Clone, Debug, Default)]
pub(super) struct Message {
    /// The number of its socket. The first message with that opens it.
    pub(super) socket: usize,
    /// Of that first one: each heartbeat of the server, with its reply.
    pub(super) heartbeats: BTreeMap<String, String>,
    pub(super) closes: bool,
    pub(super) answer: Option<Sign>,
}

/// How the answer to a message is told from other messages.
#[derive(Clone, Debug)]
pub(super) enum Sign {
    /// It has this value at this pointer.
    Id(String, Text),
    /// It has this text.
    Words(Text),
}

#[derive(Debug)]
pub(super) enum Body {
    Text(Text),
    Form(Vec<(String, Text)>),
    Multipart(Vec<Part>),
    File(String),
    Bytes(Binary),
}

/// A part of a multipart body, which has a value, a file or bytes.
#[derive(Clone, Debug, Default)]
pub(super) struct Part<Value = Text> {
    pub(super) name: String,
    pub(super) value: Option<Value>,
    pub(super) file: Option<String>,
    pub(super) bytes: Option<Binary>,
    pub(super) filename: Option<String>,
    pub(super) content_type: Option<String>,
    /// Its headers as they were, if they say more than the other fields do.
    pub(super) head: Option<String>,
}

/// Where a value is in a response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Extraction {
    Pointer(String),
    Pattern(String),
    Header { name: String, pattern: Option<String> },
}

impl Step {
    /// Adds a header, unless the engine sets it. False if HTTP does not allow it.
    pub(super) fn add_header(&mut self, name: &str, value: Text) -> bool {
        let (Ok(name), Ok(_)) =
            (name.parse::<HeaderName>(), HeaderValue::from_bytes(value.to_string().as_bytes()))
        else {
            return false;
        };
        if !AUTOMATIC_HEADERS.contains(&name.as_str()) {
            let earlier = self.headers.remove(name.as_str());
            let separator = if name == "cookie" { "; " } else { ", " };
            self.headers.insert(name.to_string(), Text::join(earlier.into_iter().chain([value]), separator));
        }
        true
    }

    /// Every template in it.
    pub(super) fn texts(&mut self) -> Vec<&mut Text> {
        let mut all = vec![&mut self.path];
        all.extend(self.headers.values_mut());
        all.extend(
            self.message
                .iter_mut()
                .flat_map(|it| &mut it.answer)
                .map(|(Sign::Id(_, text) | Sign::Words(text))| text),
        );
        all.extend(self.basic_auth.iter_mut().flat_map(|(user, password)| [user, password]));
        match &mut self.body {
            Some(Body::Text(text)) => all.push(text),
            Some(Body::Form(fields)) => all.extend(fields.iter_mut().map(|(_, value)| value)),
            Some(Body::Multipart(parts)) => all.extend(parts.iter_mut().filter_map(|part| {
                part.value.as_mut().or(part.bytes.as_mut().map(|Binary(letters)| letters))
            })),
            Some(Body::Bytes(Binary(letters))) => all.push(letters),
            Some(Body::File(_)) | None => {}
        }
        all
    }

    /// Its bodies that are no text.
    pub(super) fn binaries(&mut self) -> Vec<&mut Binary> {
        match &mut self.body {
            Some(Body::Bytes(bytes)) => vec![bytes],
            Some(Body::Multipart(parts)) => parts.iter_mut().flat_map(|part| &mut part.bytes).collect(),
            _ => Vec::new(),
        }
    }

    fn lines(&self, shared: &BTreeMap<&str, &Text>, orders: &Orders<'_>) -> Vec<String> {
        let mut lines = Vec::new();
        if self.message.is_none() && (self.method != "GET" || self.body.is_some()) {
            lines.push(format!("method = {}", quoted(&self.method)));
        }
        lines.push(format!("path = {}", quoted(&self.path)));
        lines.extend(self.message.iter().flat_map(|it| it.lines(!self.extract.is_empty())));
        lines.extend((self.user > 0).then(|| format!("user = {}", self.user + 1)));
        let own = self.headers.iter().filter(|(name, _)| !shared.contains_key(name.as_str()));
        lines.extend(own.map(|(name, value)| format!("headers.{} = {}", key(name), quoted(value))));
        if !self.latin1_headers.is_empty() {
            lines.push(format!("latin1_headers = {}", Value::from(&self.latin1_headers[..])));
        }
        let order = orders.place_of(&self.header_order).filter(|place| *place > 0);
        lines.extend(order.map(|place| format!("header_order = {}", place + 1)));
        if let Some((user, password)) = &self.basic_auth {
            lines.push(format!(
                "basic_auth = {{ user = {}, password = {} }}",
                quoted(user),
                quoted(password)
            ));
        }
        let has_links = !self.linked_names.is_empty();
        lines.extend(has_links.then(|| "placeholders_in_names = true".to_owned()));
        let name_of = |name: &str| match self.linked_names.get(name) {
            Some(linked) => linked.to_string(),
            None if has_links => Text::from(name).to_string(),
            None => name.to_owned(),
        };
        match &self.body {
            Some(Body::Text(text)) => lines.push(format!("body = {}", quoted(text))),
            Some(Body::Bytes(bytes)) => lines.push(format!("body_base64 = \"{bytes}\"")),
            Some(Body::File(file)) => lines.push(format!("body_file = {}", quoted(file))),
            Some(Body::Form(fields)) => {
                lines.extend(
                    fields
                        .iter()
                        .map(|(name, value)| format!("form.{} = {}", key(&name_of(name)), quoted(value))),
                );
            }
            Some(Body::Multipart(parts)) => {
                let parts: String =
                    parts.iter().map(|part| format!("  {},\n", part.table(&name_of(&part.name)))).collect();
                lines.push(format!("multipart = [\n{parts}]"));
            }
            None => {}
        }
        lines.extend(self.follows_redirects.map(|follows| format!("follow_redirects = {follows}")));
        match &self.statuses[..] {
            [] => {}
            [status] => lines.push(format!("status = {status}")),
            several => lines.push(format!("status = {several:?}")),
        }
        lines.extend(self.allows_errors.then(|| "allow_errors = true".to_owned()));
        lines.extend(self.extract.iter().map(|(name, place)| format!("extract.{name} = {}", place.value())));
        lines.extend(self.weight.map(|weight| format!("weight = {weight}")));
        lines.extend((self.think_ms > 0).then(|| format!("think = \"{}ms\"", self.think_ms)));
        lines
    }
}

impl Message {
    /// Other messages may come before the one that a value is taken from.
    fn lines(&self, extracts: bool) -> impl Iterator<Item = String> {
        let wait = (extracts || self.answer.is_some()).then(|| "wait = \"10s\"".to_owned());
        let close = self.closes.then(|| "close = true".to_owned());
        let heartbeats = self
            .heartbeats
            .iter()
            .map(|(message, reply)| format!("heartbeats.{} = {}", quoted(message), quoted(reply)));
        let answer = self.answer.iter().map(|sign| match sign {
            Sign::Id(pointer, value) => format!("json.{} = {}", key(pointer), value.as_a_check()),
            Sign::Words(words) => format!("contains = {}", quoted(words)),
        });
        [format!("socket = {}", self.socket)]
            .into_iter()
            .chain(heartbeats)
            .chain(close)
            .chain(answer)
            .chain(wait)
    }
}

impl Text {
    /// `json` compares a string without placeholders only with strings, and numbers are the usual ids of messages.
    fn as_a_check(&self) -> String {
        let text = self.to_string();
        let number = text.parse::<i64>().ok().map(|it| it.to_string());
        number.unwrap_or_else(|| quoted(&text.trim_matches('"')))
    }
}

impl Part {
    fn table(&self, name: &String) -> String {
        inline_table(&[
            ("name", Some(name)),
            ("value", self.value.as_ref().map(Text::to_string).as_ref()),
            ("file", self.file.as_ref()),
            ("base64", self.bytes.as_ref().map(Binary::to_string).as_ref()),
            ("filename", self.filename.as_ref()),
            ("content_type", self.content_type.as_ref()),
            ("head", self.head.as_ref()),
        ])
    }
}

/// A key as one more step of a JSON pointer.
pub(super) fn pointer_step(key: &str) -> String {
    format!("/{}", key.replace('~', "~0").replace('/', "~1"))
}

impl Extraction {
    fn value(&self) -> String {
        match self {
            Self::Pointer(pointer) => quoted(pointer),
            Self::Pattern(pattern) => inline_table(&[("pattern", Some(pattern))]),
            Self::Header { name, pattern } => {
                inline_table(&[("header", Some(name)), ("pattern", pattern.as_ref())])
            }
        }
    }
}

impl Draft {
    /// How many requests it has.
    pub fn requests(&self) -> usize {
        self.steps.len()
    }

    /// The path that all its requests' paths follow, such as `/v1`.
    pub fn base(&self) -> &str {
        &self.base
    }

    /// The environment variables that it reads.
    pub fn variables(&self) -> impl Iterator<Item = &str> {
        self.variables.keys().map(String::as_str)
    }

    /// What the source has and the draft does not, each with the reason.
    pub fn left_out(&self) -> &[String] {
        &self.left_out
    }

    /// The scenario file. Its first lines suggest running it with `command`, such as `seedstorm load`.
    pub fn to_toml(&self, command: &str) -> String {
        // The command names no host: pasted as it is, it would send writes to the service that the source describes.
        let url = shell_word(&format!("URL{}", self.base));
        let flags: String = self.flags.iter().map(|flag| format!(" {}", shell_word(flag))).collect();
        let mut out = comment(&format!("Drafted from {}.", self.source));
        if !command.is_empty() {
            out +=
                "# Review it, then run it with the URL of a test instance, such as http://127.0.0.1:8080:\n";
            out += &comment(&format!("  {command} {url} --scenario FILE --rps 10{flags}"));
        }
        if !self.variables.is_empty() {
            out += "# It reads these environment variables:\n";
            out.extend(self.variables.iter().map(|(name, place)| comment(&format!("  {name}: {place}"))));
        }
        let orders =
            Orders::of(self.steps.iter().filter(|_| self.is_recorded).map(|step| &step.header_order[..]));
        if self.is_recorded {
            let Provenance { origin, recorded_at_ms, .. } = &self.provenance;
            let date = recorded_at_ms.and_then(|ms| DateTime::from_timestamp((ms / 1000).cast_signed(), 0));
            out += "\n[recording]\n";
            out.extend(origin.iter().map(|it| format!("origin = {}\n", quoted(it))));
            out.extend(date.filter(|it| it.year() < 10_000).map(|it| format!("date = \"{it:?}\"\n")));
            let lines =
                String::from_iter(orders.lines().iter().map(|names| format!("  {},\n", quoted(names))));
            out.extend((!lines.is_empty()).then(|| format!("header_orders = [\n{lines}]\n")));
        }
        if !self.values.is_empty() {
            out += "\n# The recorded client made these up, so each user draws its own.\n[values]\n";
            out.extend(self.values.iter().map(|(name, value)| format!("{name} = \"${{{value}}}\"\n")));
        }
        let shared = self.shared_headers();
        if !shared.is_empty() {
            out += "\n[headers]\n";
            out.extend(shared.iter().map(|(name, value)| format!("{} = {}\n", key(name), quoted(value))));
        }
        if self.is_flow {
            out += "\n[[flow]]\nname = \"recording\"\n";
        }
        let mut names = Names::default();
        for step in &self.steps {
            out += "\n";
            out.extend(step.comments.iter().map(|text| comment(text)));
            out += if self.is_flow { "[[flow.step]]\n" } else { "[[request]]\n" };
            out += &format!("name = {}\n", quoted(&names.unique(&one_line(&step.name), " #")));
            out.extend(step.lines(&shared, &orders).into_iter().map(|line| line + "\n"));
        }
        if !self.left_out.is_empty() {
            out += "\n";
            out.extend(self.left_out.iter().map(|reason| comment(&format!("Left out: {reason}"))));
        }
        out
    }

    /// The headers that all steps have. Those at the top of a file do not reach a step with a URL of its own.
    fn shared_headers(&self) -> BTreeMap<&str, &Text> {
        let is_local = |step: &Step| step.path.to_string().starts_with('/');
        let [first, _, ..] = &self.steps[..] else { return BTreeMap::new() };
        if !self.steps.iter().all(is_local) {
            return BTreeMap::new();
        }
        let shared = first.headers.iter().filter(|(name, value)| {
            *name != "content-type" && self.steps.iter().all(|step| step.headers.get(*name) == Some(*value))
        });
        shared.map(|(name, value)| (name.as_str(), value)).collect()
    }
}

/// Hands out names that differ from each other.
#[derive(Debug, Default)]
pub(super) struct Names {
    taken: BTreeSet<String>,
    /// The last number that each name got.
    numbers: BTreeMap<String, usize>,
}

impl Names {
    /// The name itself, or else with a number after `separator`.
    pub(super) fn unique(&mut self, wanted: &str, separator: &str) -> String {
        let mut name = wanted.to_owned();
        while !self.taken.insert(name.clone()) {
            let number = self.numbers.entry(wanted.to_owned()).or_insert(1);
            *number += 1;
            name = format!("{wanted}{separator}{number}");
        }
        name
    }
}

/// Letters and digits, with one `_` for each run of anything else.
pub(super) fn identifier(text: &str) -> String {
    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("_").chars().take(64).collect()
}

/// Without anything that would end a comment or steer a terminal.
pub(super) fn one_line(text: &str) -> String {
    let plain = |letter: char| if letter.is_control() || letter.is_whitespace() { ' ' } else { letter };
    let cut = text.chars().nth(COMMENT_MAX).map(|_| '…');
    text.chars().take(COMMENT_MAX).map(plain).chain(cut).collect()
}

fn comment(text: &str) -> String {
    format!("# {}\n", one_line(text))
}

fn shell_word(text: &str) -> String {
    shlex::try_quote(&one_line(text)).map(String::from).unwrap_or_default()
}

/// A TOML string on one line, which a key and an inline table need.
fn quoted(text: &impl ToString) -> String {
    let text = text.to_string();
    if text.contains(['"', '\\']) && !text.contains(|letter: char| letter == '\'' || letter.is_control()) {
        return format!("'{text}'");
    }
    // TOML has JSON's escapes, and needs one for DEL as well.
    let escaped = |letter: char| match letter.is_control() {
        true => format!("\\u{:04x}", u32::from(letter)),
        false => letter.to_string(),
    };
    Value::from(text).to_string().chars().map(escaped).collect()
}

fn key(name: &str) -> String {
    let is_bare =
        !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    if is_bare { name.to_owned() } else { quoted(&name) }
}

fn inline_table(fields: &[(&str, Option<&String>)]) -> String {
    let fields = fields.iter().filter_map(|(name, value)| Some(format!("{name} = {}", quoted((*value)?))));
    format!("{{ {} }}", fields.collect::<Vec<_>>().join(", "))
}
