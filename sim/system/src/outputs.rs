//! `${output:JOB}`: what a job prints, in the texts of a system. Pure, and without `Debug`: a value may be a secret.
//!
//! A value is known only during a run. Until then, its name stands in a text between two U+0000, which no file can hold.

use crate::quoting::Script;
use crate::system::{Load, Machine, Probe, Question, System};
use seedstorm_template::secrets::{Secrets, find, is_secret};
use seedstorm_workloads::spec::{Mistake, WorkloadSpec};
use seedstorm_workloads::{Query, Workload};
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

const MARK: char = '\0';
/// One word of this length is taken for a token, whatever it is called.
const TOKEN_BYTES: usize = 16;

/// What stands for the value of this name, which is that of a job and perhaps a JSON pointer: `init/keys/0`.
pub(crate) fn marked(name: &str) -> String {
    format!("{MARK}{name}{MARK}")
}

/// The names of the values that a text needs.
pub(crate) fn names_in(text: &str) -> impl Iterator<Item = &str> {
    text.split(MARK).skip(1).step_by(2)
}

pub(crate) fn job_of(name: &str) -> &str {
    name.split('/').next().unwrap_or(name)
}

/// The texts of a workload that are no templates of requests, with their keys.
pub(crate) fn plain_texts(spec: &mut WorkloadSpec) -> impl Iterator<Item = (&'static str, &mut String)> {
    let password = spec.password.as_mut().map(|text| &mut text.0);
    let login = [("user", spec.user.as_mut()), ("password", password), ("database", spec.database.as_mut())];
    let values = spec.values.values_mut().map(|text| ("values", &mut text.0));
    login.into_iter().filter_map(|(key, text)| Some((key, text?))).chain(values)
}

impl Probe {
    fn texts(&self) -> impl Iterator<Item = &String> {
        let own = match &self.question {
            Question::Tcp { send: text, .. } | Question::Http { path: text, .. } => {
                std::slice::from_ref(text)
            }
            Question::Command(words) => &words[..],
            Question::Log(_) | Question::SetupComplete => &[],
        };
        own.iter().chain([&self.contains])
    }
}

impl Machine {
    /// Those that every command on it has.
    pub(crate) fn texts_of_its_surroundings(&self) -> impl Iterator<Item = &String> {
        self.process.env.values().chain(self.files.values())
    }

    /// Those that it cannot start without.
    pub(crate) fn texts_of_its_start(&self) -> impl Iterator<Item = &String> {
        let first = self.first_start.iter().flat_map(|it| it.words.iter().chain(it.env.values()));
        self.process.words.iter().chain(self.texts_of_its_surroundings()).chain(first)
    }

    /// Those that it cannot become ready without.
    pub(crate) fn texts_of_its_readiness(&self) -> impl Iterator<Item = &String> {
        self.after_start.iter().flatten().chain(self.ready.iter().flat_map(Probe::texts))
    }
}

impl System {
    /// The names of the values that the file takes from this job.
    pub(crate) fn outputs_of<'s>(&'s self, job: &'s str) -> impl Iterator<Item = &'s String> {
        self.outputs.iter().filter(move |name| job_of(name) == job)
    }
}

/// Why a job's output does not have what the file takes from it. It ends a sentence about the job.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Unusable {
    #[error("has printed nothing for ${{output:{0}}}, which is taken from its standard output")]
    Empty(String),
    #[error("has printed no JSON, which ${{output:{0}}} needs; let it send all else to standard error")]
    NoJson(String),
    #[error("has printed JSON that has nothing at the pointer of ${{output:{0}}}")]
    Missing(String),
    #[error("has printed the character U+0000, which ${{output:{0}}} cannot hold")]
    Zero(String),
}

/// The values of one run.
#[derive(Default)]
pub(crate) struct Outputs {
    values: BTreeMap<String, String>,
    /// Those of the file and those of its jobs, once one has printed anything.
    secrets: Option<Secrets>,
}

impl Outputs {
    /// All that is to be hidden in this run.
    pub(crate) fn secrets<'s>(&'s self, system: &'s System) -> &'s Secrets {
        self.secrets.as_ref().unwrap_or(&system.secrets)
    }

    /// Notes the secrets that can be recognised in what a job has printed, whether or not it has succeeded.
    pub(crate) fn overhear(&mut self, system: &System, printed: &str) {
        self.secrets.get_or_insert_with(|| system.secrets.clone()).note("", printed);
    }

    /// Notes what a job that has failed may have printed of its values, among its complaints. `ending` quotes both its
    /// streams.
    pub(crate) fn overhear_failure(&mut self, system: &System, job: &str, printed: &str, ending: &str) {
        let secrets = self.secrets.get_or_insert_with(|| system.secrets.clone());
        for name in system.outputs_of(job) {
            let parts = printed.lines().chain([printed]).filter_map(|part| select(name, part.trim()).ok());
            let is_one_word = |value: &str| !value.contains(char::is_whitespace);
            let is_secret = |it: &String| is_token(it) || is_one_word(it) && is_meant_as_secret(system, name);
            parts.filter(is_secret).for_each(|value| secrets.note("secret", &value));
        }
        // A word without a digit is rather that of a complaint, such as `token expired`.
        let named = find::in_text(ending).into_iter().map(|range| &ending[range]);
        let is_generated = |value: &&str| is_token(value) || value.contains(|it: char| it.is_ascii_digit());
        named.filter(is_generated).for_each(|value| secrets.note("secret", value));
    }

    /// Those of a recording.
    pub(crate) fn add_secrets(&mut self, system: &System, all: &[String]) {
        all.iter()
            .for_each(|it| self.secrets.get_or_insert_with(|| system.secrets.clone()).note("secret", it));
    }

    /// Takes the values from what a job has printed.
    pub(crate) fn take(&mut self, system: &System, job: &str, printed: &str) -> Result<(), Unusable> {
        for name in system.outputs_of(job) {
            let value = select(name, printed.trim())?;
            if is_meant_as_secret(system, name) || is_token(&value) {
                self.secrets.get_or_insert_with(|| system.secrets.clone()).note("secret", &value);
            }
            self.values.insert(name.clone(), value);
        }
        Ok(())
    }

    pub(crate) fn can_fill<'t>(&self, texts: impl IntoIterator<Item = &'t String>) -> bool {
        texts.into_iter().flat_map(|text| names_in(text)).all(|name| self.values.contains_key(name))
    }

    pub(crate) fn workload(&self, load: &Load) -> Result<Arc<Workload>, Mistake> {
        if self.values.is_empty() {
            return Ok(load.workload.clone());
        }
        load.workload.with_values_of(&self.filled(load.spec.clone())).map(Arc::new)
    }

    /// Those that the workload names as `USERNAME_2` and `PASSWORD_2`, and so on.
    #[cfg(any(feature = "sim", feature = "real"))]
    pub(crate) fn further_accounts(&self, load: &Load) -> seedstorm_workloads::Accounts {
        let env = load.spec.variables();
        let value = |name: &str| env.get(name).map(|it| self.fill(it));
        let account = |number: usize| {
            let pairs = ["USERNAME", "PASSWORD"]
                .into_iter()
                .filter_map(|it| value(it).zip(value(&format!("{it}_{number}"))));
            Some(Vec::from_iter(pairs)).filter(|it| !it.is_empty())
        };
        (2..).map_while(account).collect()
    }

    pub(crate) fn query(&self, query: Query) -> Query {
        query.map_texts(|text| self.fill(text))
    }

    pub(crate) fn filled(&self, mut spec: WorkloadSpec) -> WorkloadSpec {
        plain_texts(&mut spec).for_each(|(_, text)| *text = self.fill(text));
        spec
    }

    pub(crate) fn fill(&self, text: &str) -> String {
        let parts = text.split(MARK).enumerate();
        parts.map(|(place, part)| if place % 2 == 0 { part } else { self.value(part) }).collect()
    }

    /// The same for a command, in which the word behind `sh -c` is a script.
    pub(crate) fn fill_command(&self, words: &[String]) -> Vec<String> {
        let fill = |(place, word): (usize, &String)| match &words[..place] {
            [.., shell, flags] if word.contains(MARK) && takes_script(shell, flags) => self.fill_script(word),
            _ => self.fill(word),
        };
        words.iter().enumerate().map(fill).collect()
    }

    fn fill_script(&self, text: &str) -> String {
        let mut script = Script::default();
        for (place, part) in text.split(MARK).enumerate() {
            if place % 2 == 0 { script.push_code(part) } else { script.push_value(self.value(part)) }
        }
        script.into_text()
    }

    fn value(&self, name: &str) -> &str {
        self.values.get(name).map_or("", String::as_str)
    }
}

fn takes_script(shell: &str, flags: &str) -> bool {
    let is_shell = ["sh", "ash", "dash", "bash"].contains(&shell.rsplit('/').next().unwrap_or(shell));
    is_shell && flags.starts_with('-') && !flags.starts_with("--") && flags.contains('c')
}

/// Whether its name, or a place where it is used, is that of a secret.
fn is_meant_as_secret(system: &System, name: &str) -> bool {
    is_secret(name) || system.secrets.all().any(|secret| secret.contains(&marked(name)))
}

fn is_token(value: &str) -> bool {
    value.len() >= TOKEN_BYTES && !value.contains(char::is_whitespace)
}

fn select(name: &str, printed: &str) -> Result<String, Unusable> {
    let value = match &name[job_of(name).len()..] {
        _ if printed.is_empty() => return Err(Unusable::Empty(name.to_owned())),
        "" => printed.to_owned(),
        pointer => {
            let all: Value = serde_json::from_str(printed).map_err(|_| Unusable::NoJson(name.to_owned()))?;
            match all.pointer(pointer) {
                None | Some(Value::Null) => return Err(Unusable::Missing(name.to_owned())),
                Some(Value::String(text)) => text.clone(),
                Some(other) => other.to_string(),
            }
        }
    };
    if value.contains(MARK) { Err(Unusable::Zero(name.to_owned())) } else { Ok(value) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_all_that_was_printed_or_a_part_of_its_json() {
        let printed = r#"{"keys": ["k1"], "id": 7, "none": null, "zero": "\u0000"}"#;
        for (name, expected) in [
            ("init", Ok(printed.to_owned())),
            ("init/keys/0", Ok("k1".to_owned())),
            ("init/id", Ok("7".to_owned())),
            ("init/none", Err(Unusable::Missing("init/none".into()))),
            ("init/keys/1", Err(Unusable::Missing("init/keys/1".into()))),
            ("init/zero", Err(Unusable::Zero("init/zero".into()))),
        ] {
            assert_eq!(select(name, printed), expected);
        }
        assert_eq!(select("init/id", "id=7"), Err(Unusable::NoJson("init/id".into())));
        assert_eq!(select("init", ""), Err(Unusable::Empty("init".into())));
    }

    #[test]
    fn a_value_is_put_in_as_it_is() {
        let outputs = Outputs { values: [("a".into(), "${host} a".into())].into(), secrets: None };
        let text = format!("a{}{}a", marked("a"), marked("a"));
        assert_eq!(outputs.fill(&text), "a${host} a${host} aa");
        assert!(outputs.can_fill([&text]) && !outputs.can_fill([&marked("b")]));
    }
}
