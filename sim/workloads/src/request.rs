//! A request whose templates are parsed, and the messages that it turns into.

use crate::protocol::{Message, Redirect};
use crate::spec::{Mistake, Protocol, RequestSpec, StepSpec, Text, unknown};
use seedstorm_load::Extractor;
use seedstorm_template::lexer::{self, Piece};
use seedstorm_template::{Context, Place, Template};
use std::collections::BTreeMap;

const MOST_STEPS: usize = 100;
const FORM: &str = "application/x-www-form-urlencoded";

/// A step, with what is expected of its reply still in `spec`.
pub(crate) struct Step {
    pub(crate) spec: StepSpec,
    /// The path, the query or the subject; or all words of a command.
    words: Vec<Template>,
    word_place: Place,
    headers: Vec<(String, Template)>,
    body: Option<(Template, Place)>,
    form: Vec<(String, Template)>,
    /// Of the values that no JSON pointer leads to.
    pub(crate) extractors: Vec<(String, Extractor)>,
}

/// The steps of a request in their long form.
pub(crate) fn steps(request: &RequestSpec, protocol: Protocol) -> Vec<StepSpec> {
    let command = |words| vec![StepSpec { command: Some(words), ..StepSpec::default() }];
    let text = match request {
        RequestSpec::Step(step) => return vec![(**step).clone()],
        RequestSpec::List(parts) => {
            let word = |part: &RequestSpec| {
                if let RequestSpec::Text(word) = part { Some(word.clone()) } else { None }
            };
            let words = parts.iter().map(word).collect::<Option<Vec<Text>>>();
            let is_command = |words: &Vec<Text>| {
                protocol == Protocol::Resp && words.first().is_some_and(|it| !it.0.contains(' '))
            };
            return words
                .filter(is_command)
                .map_or_else(|| parts.iter().flat_map(|part| steps(part, protocol)).collect(), command);
        }
        RequestSpec::Text(Text(text)) => text,
    };
    let mut step = StepSpec::default();
    match (protocol, text.split_once(' ')) {
        (Protocol::Resp, _) => {
            return command(text.split_whitespace().map(|word| Text(word.into())).collect());
        }
        (Protocol::Http, Some((method, path))) => {
            (step.method, step.path) = (Some(method.into()), Some(path.into()))
        }
        (Protocol::Http, None) | (Protocol::Grpc, _) => step.path = Some(text.clone()),
        (Protocol::Postgres, _) => step.sql = Some(text.clone()),
        (Protocol::Nats, _) => step.subject = Some(text.clone()),
    }
    vec![step]
}

/// What the templates of one request may use.
pub(crate) struct Scope<'a> {
    pub(crate) protocol: Protocol,
    pub(crate) headers: &'a BTreeMap<String, Text>,
    /// Every name has its place; those that this request has no value for are empty.
    pub(crate) names: Vec<String>,
}

impl Scope<'_> {
    pub(crate) fn compile(&self, request: &RequestSpec) -> Result<Vec<Step>, Mistake> {
        let steps = steps(request, self.protocol);
        if !(1..=MOST_STEPS).contains(&steps.len()) {
            return Err(Mistake::at("", format!("a request has 1 to {MOST_STEPS} steps")));
        }
        let is_list = matches!(request, RequestSpec::List(_));
        let step = |(index, spec)| {
            self.step(spec).map_err(|error| if is_list { error.within(index) } else { error })
        };
        steps.into_iter().enumerate().map(step).collect()
    }

    fn template(&self, key: &str, text: &str) -> Result<Template, Mistake> {
        let known = self.names.iter().filter(|name| !name.is_empty());
        let used = Template::pieces(text, &self.names).filter_map(|piece| match piece {
            Piece::Placeholder(word) => Some(word),
            _ => None,
        });
        let mut plain =
            used.map(|word| word.trim_start_matches("base64:")).filter(|word| !word.contains(':'));
        match plain
            .find(|word| !seedstorm_template::is_built_in(word) && known.clone().all(|name| name != word))
        {
            Some(word) => Err(Mistake::at(key, unknown("placeholder", word, known))),
            None => Template::parse(text, &self.names).map_err(|cause| Mistake::at(key, cause)),
        }
    }

    fn step(&self, spec: StepSpec) -> Result<Step, Mistake> {
        let (key, word_place, words): (_, _, Vec<&String>) = match self.protocol {
            Protocol::Http | Protocol::Grpc => ("path", Place::Path, spec.path.iter().collect()),
            Protocol::Resp => {
                ("command", Place::Plain, spec.command.iter().flatten().map(|word| &word.0).collect())
            }
            Protocol::Postgres => ("sql", Place::Sql, spec.sql.iter().collect()),
            Protocol::Nats => ("subject", Place::Plain, spec.subject.iter().collect()),
        };
        self.refuse_misfits(&spec, key)?;
        if words.first().is_none_or(|first| first.is_empty() || key == "path" && !first.starts_with('/')) {
            let example = match self.protocol {
                Protocol::Http => " that begins with /, as in { method = \"PUT\", path = \"/items\" }",
                Protocol::Grpc => " that names a method, as in { path = \"/shop.Shop/GetItem\" }",
                _ => "",
            };
            return Err(Mistake::at(key, format!("this request needs a `{key}`{example}")));
        }
        let mut headers = BTreeMap::new();
        if key == "path" && spec.body.is_some() {
            headers.insert("content-type".to_owned(), "application/json");
        }
        for (name, Text(value)) in self.headers.iter().chain(&spec.headers) {
            if name.parse::<http::HeaderName>().is_err() || value.contains(char::is_control) {
                return Err(Mistake::at(
                    "headers",
                    format!("the header {name:?} has a character that none may have"),
                ));
            }
            headers.insert(if key == "path" { name.to_lowercase() } else { name.clone() }, value);
        }
        if spec.form.is_some() && headers.get("content-type").is_none_or(|kind| !kind.starts_with(FORM)) {
            headers.insert("content-type".to_owned(), FORM);
        }
        let field = |(name, value): (&String, &Text)| Ok((name.clone(), self.template("form", &value.0)?));
        let body_place = |body: &str| match headers.get("content-type") {
            _ if lexer::words(body).any(|word| word == "txn") => Place::Plain,
            Some(kind) if kind.contains("urlencoded") => Place::Path,
            Some(kind) if !kind.contains("json") => Place::Plain,
            _ => Place::Json,
        };
        let header = |(name, value): (&String, &&str)| Ok((name.clone(), self.template("headers", value)?));
        Ok(Step {
            words: words.iter().map(|word| self.template(key, word)).collect::<Result<_, _>>()?,
            word_place,
            headers: headers.iter().map(header).collect::<Result<_, _>>()?,
            body: spec
                .body
                .as_ref()
                .map(|body| Ok((self.template("body", body)?, body_place(body))))
                .transpose()?,
            form: spec.form.iter().flatten().map(field).collect::<Result<_, _>>()?,
            extractors: self.extractors(&spec).map_err(|mistake| mistake.within("extract"))?,
            spec,
        })
    }

    fn extractors(&self, spec: &StepSpec) -> Result<Vec<(String, Extractor)>, Mistake> {
        let has_a_response =
            matches!(self.protocol, Protocol::Http | Protocol::Grpc) && spec.listen.is_none();
        let one = |(name, place): (&String, _)| match Extractor::new(place) {
            _ if !has_a_response => {
                Err(Mistake::at(name, "this step can only extract at a JSON pointer, such as \"/id\""))
            }
            Ok(extractor) => Ok((name.clone(), extractor)),
            Err(reason) => Err(Mistake::at(name, reason)),
        };
        spec.other_places().map(one).collect()
    }

    fn refuse_misfits(&self, spec: &StepSpec, main: &str) -> Result<(), Mistake> {
        use Protocol::{Grpc, Http, Nats, Postgres, Resp};
        let keys: [(&str, bool, &[Protocol]); 10] = [
            ("path", spec.path.is_some(), &[Http, Grpc]),
            ("method", spec.method.is_some(), &[Http]),
            ("form", spec.form.is_some(), &[Http]),
            ("status", spec.status.is_some(), &[Http]),
            ("command", spec.command.is_some(), &[Resp]),
            ("sql", spec.sql.is_some(), &[Postgres]),
            ("subject", spec.subject.is_some(), &[Nats]),
            ("body", spec.body.is_some(), &[Http, Grpc, Nats]),
            ("headers", !spec.headers.is_empty(), &[Http, Grpc, Nats]),
            ("listen", spec.listen.is_some(), &[Http, Resp, Postgres, Nats]),
        ];
        if let Some((key, ..)) =
            keys.iter().find(|(_, is_given, owners)| *is_given && !owners.contains(&self.protocol))
        {
            return Err(Mistake::at(
                key,
                format!("`{key}` belongs to another protocol; this one takes `{main}`"),
            ));
        }
        if spec.method.as_ref().is_some_and(|method| method.parse::<http::Method>().is_err()) {
            return Err(Mistake::at("method", "expected a method such as GET or PUT"));
        }
        if spec.form.is_some() && spec.body.is_some() {
            return Err(Mistake::at("form", "a step has either a `body` or a `form`"));
        }
        let mut pointers = spec.result.iter().chain(spec.json.keys()).chain(spec.pointers().map(|it| it.1));
        match pointers.find(|pointer| !pointer.is_empty() && !pointer.starts_with('/')) {
            Some(pointer) => {
                Err(Mistake::at("result", format!("a JSON pointer begins with a slash: \"/{pointer}\"")))
            }
            None => Ok(()),
        }
    }
}

impl Step {
    /// The values that it needs, by the places of their names.
    pub(crate) fn uses(&self) -> impl Iterator<Item = usize> {
        let others = self
            .headers
            .iter()
            .chain(&self.form)
            .map(|(_, value)| value)
            .chain(self.body.iter().map(|(body, _)| body));
        self.words.iter().chain(others).flat_map(Template::uses)
    }

    pub(crate) fn message(&self, context: &mut Context<'_>) -> Message<'_> {
        let mut fill = |template: &Template, place: Place| {
            let mut text = String::new();
            template.write(&mut text, place, context);
            text
        };
        let form = self.spec.form.is_some().then(|| {
            let fields = self.form.iter().map(|(name, value)| (name, fill(value, Place::Plain)));
            form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish()
        });
        Message {
            spec: &self.spec,
            words: self.words.iter().map(|word| fill(word, self.word_place)).collect(),
            headers: self
                .headers
                .iter()
                .map(|(name, value)| (name.as_str(), fill(value, Place::Header)))
                .collect(),
            body: self.body.as_ref().map(|(body, place)| fill(body, *place)).or(form),
            redirect: Redirect::default(),
        }
    }
}
