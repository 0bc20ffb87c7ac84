//! A draft with a machine for each service of a Compose file.
//!
//! No image is pulled: a service runs this host's program, until its owner adds an `image`.

use super::images::Service;
use super::{Draft, http_workload, line, yaml};
use crate::FileError;
use crate::file::read_small;
use seedstorm_template::secrets::find;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;

/// Stands for every password: inside a simulation any will do, and the file may be checked in.
const STAND_IN: &str = "simulated-secret";
const MOST_SERVICES: usize = 100;

pub(super) fn draft(path: &Path, text: &str) -> Result<Draft, FileError> {
    let file = yaml::parse(text).map_err(|error| FileError {
        line: Some(error.marker().line()),
        ..FileError::of(path, &error.info())
    })?;
    let all = file["services"].as_object().filter(|all| (1..=MOST_SERVICES).contains(&all.len()));
    let all = all.ok_or_else(|| FileError::of(path, &"expected a Compose file with 1 to 100 `services`"))?;
    let mut notes = Vec::new();
    let mut waiting: Vec<Service> =
        all.iter().map(|(name, spec)| service(name, spec, path, &mut notes)).collect();
    replace_secrets(&mut waiting);

    let (mut tables, mut placed, mut workloads) = (String::new(), BTreeSet::new(), Vec::new());
    while !waiting.is_empty() {
        let next = waiting.iter().position(|service| service.after.iter().all(|name| placed.contains(name)));
        let unknown = || {
            FileError::of(path, &"`depends_on` goes round in a circle, or names a service that is not there")
        };
        let mut service = waiting.remove(next.ok_or_else(unknown)?);
        let known = service.adapt(&mut notes);
        workloads.extend(known.map(|it| (0, it)).or_else(|| Some((1, http_workload(service.port?)))));
        tables += &service.table();
        placed.insert(service.name);
    }
    match workloads.into_iter().min_by_key(|(rank, _)| *rank) {
        Some((_, workload)) => {
            notes.extend((all.len() > 1).then(|| {
                "the workload talks to one service; the others only have to keep running".to_owned()
            }));
            tables += &workload;
        }
        None => notes.push("no service has a port, so add a [workload] or an [[invariant]]".to_owned()),
    }
    Ok(Draft::new(path.display(), &tables, notes))
}

/// Such a word as `postgres` may be the password and the user at once, so it is replaced only where it is the former.
/// A secret that cannot be anything else is replaced wherever it stands.
fn replace_secrets(services: &mut [Service]) {
    let hosts = BTreeSet::from_iter(services.iter().map(|service| service.name.clone()));
    let texts = Vec::from_iter(services.iter_mut().flat_map(Service::secret_places));
    let is_distinct = |secret: &&str| {
        let has = |kind: fn(char) -> bool| secret.contains(kind);
        let is_mixed = secret.len() >= 8 && has(char::is_numeric) && has(char::is_alphabetic);
        (is_mixed || secret.len() >= 12) && !hosts.contains(*secret)
    };
    let found = texts.iter().flat_map(|(text, places)| places.iter().map(|place| &text[place.clone()]));
    let distinct = BTreeSet::from_iter(found.filter(is_distinct).map(str::to_owned));
    for (text, mut places) in texts {
        let repeated = distinct.iter().flat_map(|secret| text.match_indices(secret.as_str()));
        places.extend(repeated.map(|(at, secret)| at..at + secret.len()));
        *text = find::replace(text, places, STAND_IN);
    }
}

/// Compose's `${NAME:-default}` and `$$` in this file's spelling.
fn interpolated(text: &str) -> String {
    let variable = |part: &str| {
        let (word, rest) = part.split_once('}').unwrap_or((part, ""));
        let (name, tail) = word.split_at(word.find([':', '-', '?', '+']).unwrap_or(word.len()));
        format!(
            "${{env:{name}:-{}}}{rest}",
            tail.trim_start_matches(':').strip_prefix('-').unwrap_or_default()
        )
    };
    let piece = |piece: &str| {
        let mut parts = piece.split("${");
        let first = parts.next().unwrap_or_default();
        parts.map(variable).fold(first.to_owned(), |all, part| all + &part)
    };
    let join = |all: String, next: String| all + if next.starts_with('{') { "$$" } else { "$" } + &next;
    text.split("$$").map(piece).reduce(join).unwrap_or_default()
}

/// The strings of a list, or the keys of a table.
fn names(value: &Value) -> Vec<&str> {
    let listed = value.as_array().into_iter().flatten().filter_map(Value::as_str);
    listed.chain(value.as_object().into_iter().flatten().map(|(key, _)| key.as_str())).collect()
}

fn words(value: &Value) -> Option<Vec<String>> {
    let listed = || value.is_array().then(|| names(value).into_iter().map(interpolated).collect());
    value.as_str().and_then(|line| shlex::split(&interpolated(line))).or_else(listed)
}

/// The last `CMD`, `ENTRYPOINT` or `EXPOSE` of a Dockerfile.
fn instruction(dockerfile: &str, name: &str) -> Option<Vec<String>> {
    let rest = dockerfile
        .lines()
        .rev()
        .find_map(|line| line.strip_prefix(name)?.strip_prefix(' '))?
        .replace("${", "$${");
    serde_json::from_str(&rest).ok().or_else(|| Some(vec!["sh".into(), "-c".into(), rest]))
}

fn service(name: &str, spec: &Value, path: &Path, notes: &mut Vec<String>) -> Service {
    let context = spec["build"].as_str().or(spec["build"]["context"].as_str());
    let dockerfile = context
        .map(|it| path.with_file_name(it).join(spec["build"]["dockerfile"].as_str().unwrap_or("Dockerfile")));
    let dockerfile = dockerfile.and_then(|path| read_small(&path).ok()).unwrap_or_default();
    let [entry, command] = [("entrypoint", "ENTRYPOINT"), ("command", "CMD")].map(|(key, built)| {
        words(&spec[key]).or_else(|| instruction(&dockerfile, built)).unwrap_or_default()
    });

    let mut env = BTreeMap::new();
    for variable in names(&spec["environment"]) {
        let given = variable
            .split_once('=')
            .or(spec["environment"][variable].as_str().map(|value| (variable, value)));
        env.extend(given.map(|(name, value)| (name.to_owned(), interpolated(value))));
    }
    let exposed = instruction(&dockerfile, "EXPOSE").and_then(|mut words| words.pop());
    let ports = [&spec["ports"][0], &spec["ports"][0]["target"], &spec["expose"][0]]
        .into_iter()
        .filter_map(Value::as_str);
    let port = ports
        .chain(exposed.as_deref())
        .find_map(|it| it.rsplit(':').next()?.split(['/', ' ', '-']).next()?.parse().ok());
    let has_mounts = names(&spec["volumes"]).iter().any(|volume| volume.starts_with(['.', '/']));
    for key in ["env_file", "secrets", "configs", "extends"]
        .into_iter()
        .filter(|key| !spec[key].is_null())
        .chain(has_mounts.then_some("volumes"))
    {
        notes.push(format!("the `{key}` of {name} is left out; use `env`, `files` and `setup`"));
    }
    let image =
        spec["image"].as_str().unwrap_or(name).rsplit('/').next().and_then(|it| it.split([':', '@']).next());
    Service {
        name: name.to_owned(),
        image: image.unwrap_or(name).to_owned(),
        command: [entry, command].concat(),
        setup: None,
        directory: context.filter(|context| *context != ".").map(str::to_owned),
        count: [&spec["deploy"]["replicas"], &spec["scale"]]
            .iter()
            .find_map(|it| it.as_str()?.parse().ok())
            .filter(|it| *it > 1),
        after: names(&spec["depends_on"]).into_iter().map(str::to_owned).collect(),
        restarts: spec["restart"].as_str().is_some_and(|policy| policy != "no"),
        env,
        port,
    }
}

impl Service {
    /// Each of its texts, with the places of the secrets in it.
    fn secret_places(&mut self) -> impl Iterator<Item = (&mut String, Vec<Range<usize>>)> {
        let in_command = find::in_command(&self.command);
        let variables = self.env.iter_mut().map(|(name, value)| {
            let found = find::in_value(name, value);
            (value, found)
        });
        variables.chain(self.command.iter_mut().zip(in_command))
    }

    fn table(&self) -> String {
        let lines = [
            Some(line("name", &*self.name)),
            self.count.map(|count| line("count", count)),
            self.setup.as_deref().map(|script| line("setup", script)),
            Some(line("command", self.command.clone())),
            self.directory.as_deref().map(|directory| line("directory", directory)),
            (!self.env.is_empty()).then(|| line("env", self.env.clone())),
            self.port.map(|port| format!("ready = {{ tcp = {port} }}\n")),
            (!self.after.is_empty()).then(|| line("after", self.after.clone())),
            self.restarts.then(|| line("on_exit", "restart")),
        ];
        format!("\n[[machine]]\n{}", String::from_iter(lines.into_iter().flatten()))
    }
}
