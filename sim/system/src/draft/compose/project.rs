//! Which files, variables and services make up a project.

use super::Reader;
use super::load::{Scope, directory_of};
use super::node::{Node, Origin, normalized};
use super::service::Service;
use super::variables::{Lookup, Variables};
use crate::FileError;
use crate::draft::options::Options;
use crate::draft::stand_ins::StandIns;
use seedstorm_workloads::spec::unknown;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// In the order in which Compose looks for them.
const NAMES: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
const OVERRIDES: [&str; 4] = [
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
];
const MOST_SERVICES: usize = 100;

pub(crate) struct Project {
    pub(crate) name: String,
    pub(crate) files: Vec<PathBuf>,
    pub(crate) directory: PathBuf,
    /// Those that run, each behind those that it depends on.
    pub(crate) services: Vec<Service>,
    pub(crate) stand_ins: StandIns,
    pub(crate) notes: Vec<String>,
}

fn first_of(names: [&str; 4], directory: &Path) -> Option<PathBuf> {
    names.iter().map(|name| directory.join(name)).find(|path| path.exists())
}

/// Whether Compose would find a project without being told its files.
pub(crate) fn is_here(directory: &Path, options: &Options) -> bool {
    let variables = Reader::default().variables(&[directory], options);
    first_of(NAMES, directory).is_some() || variables.is_ok_and(|it| setting(&it, "COMPOSE_FILE").is_some())
}

fn setting<'a>(variables: &'a Variables, name: &str) -> Option<&'a str> {
    variables.get(name).map(|variable| variable.real.as_str()).filter(|value| !value.is_empty())
}

impl Project {
    /// `text` stands for that of the first file.
    pub(crate) fn read(here: &Path, options: &Options, text: Option<&str>) -> Result<Self, FileError> {
        let mut reader = Reader::default();
        let files = reader.files(here, options)?;
        let first =
            files.first().ok_or_else(|| FileError::of(&normalized(here), &"there is no Compose file"))?;
        let directory = directory_of(first);
        let places = if options.files.is_empty() { vec![here, &directory] } else { vec![&*directory] };
        let mut variables = reader.variables(&places, options)?;
        let mut documents = Vec::new();
        for (index, file) in files.iter().enumerate() {
            let text =
                text.filter(|_| index == 0).map_or_else(|| reader.read(file), |it| Ok(it.to_owned()))?;
            documents
                .extend(reader.yaml(&text, Origin { file: file.clone(), directory: directory.clone() })?);
        }
        let name = reader.name(&documents, &directory, &variables, options)?;
        variables.insert("COMPOSE_PROJECT_NAME".to_owned(), name.as_str().into());

        let model = reader.load(documents, Scope { variables: &variables, within: &[] })?;
        let model = model.filter(|it| it.fields_of("services").is_ok_and(|all| !all.is_empty()));
        let model = model.ok_or_else(|| FileError::of(first, &"expected a Compose file, with `services`"))?;
        let services = reader.services(&model, &variables, options)?;
        let Reader { stand_ins, unset, mut notes, .. } = reader;
        if !unset.is_empty() {
            let names = Vec::from_iter(unset).join(", ");
            notes.push(format!("these variables are not set, so they are empty, as in Compose: {names}"));
        }
        Ok(Project { name, files, directory, services, stand_ins, notes })
    }
}

impl Reader {
    fn files(&mut self, here: &Path, options: &Options) -> Result<Vec<PathBuf>, FileError> {
        if let [only] = &options.files[..]
            && NAMES.iter().any(|name| only.ends_with(name))
            && let Some(other) = first_of(OVERRIDES, &only.with_file_name(""))
        {
            self.notes.push(format!("{} is not read, because a file is named; -f adds it", other.display()));
        }
        if !options.files.is_empty() {
            return Ok(options.files.clone());
        }
        let variables = Reader::default().variables(&[here], options)?;
        Ok(match setting(&variables, "COMPOSE_FILE") {
            Some(all) => {
                let separator = setting(&variables, "COMPOSE_PATH_SEPARATOR").unwrap_or(":");
                all.split(separator).map(|file| here.join(file)).collect()
            }
            None => first_of(NAMES, here).into_iter().chain(first_of(OVERRIDES, here)).collect(),
        })
    }

    /// Those of the shell win, and then those of the earlier directory.
    fn variables(&mut self, directories: &[&Path], options: &Options) -> Result<Variables, FileError> {
        let shell = options.shell.iter().map(|(name, value)| (name.clone(), value.as_str().into()));
        let mut variables = Variables::from_iter(shell);
        let usual =
            directories.iter().map(|it| vec![normalized(&it.join(".env"))]).filter(|it| it[0].is_file());
        let is_off = matches!(setting(&variables, "COMPOSE_DISABLE_ENV_FILE"), Some("1" | "true"));
        let mut groups: Vec<Vec<PathBuf>> =
            match (&options.env_files[..], setting(&variables, "COMPOSE_ENV_FILES")) {
                ([], None) => usual.filter(|_| !is_off).collect(),
                ([], Some(all)) => vec![all.split(',').map(PathBuf::from).collect()],
                (given, _) => vec![given.to_vec()],
            };
        groups.dedup();
        for files in groups {
            let mut own = Variables::new();
            for path in files.iter().filter(|path| *path != Path::new("/dev/null")) {
                let text = self.read(path)?;
                self.dotenv((path, &text), &[&variables], &mut own)?;
            }
            own.append(&mut variables);
            variables = own;
        }
        Ok(variables)
    }

    fn name(
        &mut self,
        documents: &[Node],
        directory: &Path,
        variables: &Variables,
        options: &Options,
    ) -> Result<String, FileError> {
        let mut name =
            options.project_name.as_deref().or(setting(variables, "COMPOSE_PROJECT_NAME")).map(String::from);
        if let (None, Some(node)) = (&name, documents.iter().rev().find_map(|it| it.get("name"))) {
            let filled = self.interpolate(node.text()?, Lookup { layers: &[variables], hides: false });
            name = Some(filled.map_err(|flaw| node.error(flaw))?).filter(|name| !name.is_empty());
        }
        let directory = normalized(&std::path::absolute(directory).unwrap_or_default());
        let name = name.unwrap_or_else(|| directory.file_name().unwrap_or_default().to_string_lossy().into());
        let name =
            name.to_lowercase().replace(|it: char| !it.is_ascii_alphanumeric() && !"-_".contains(it), "");
        Ok(name.trim_start_matches(['-', '_']).to_owned())
    }

    fn services(
        &mut self,
        model: &Node,
        variables: &Variables,
        options: &Options,
    ) -> Result<Vec<Service>, FileError> {
        let mut active = Vec::from_iter(options.profiles.iter().map(String::as_str));
        if active.is_empty() {
            active
                .extend(setting(variables, "COMPOSE_PROFILES").unwrap_or_default().split(',').map(str::trim));
        }
        let (mut chosen, mut others, mut known) = (Vec::new(), Vec::new(), BTreeSet::<&str>::new());
        for (name, node) in model.fields_of("services")? {
            let profiles =
                node.items_of("profiles")?.iter().map(Node::text).collect::<Result<Vec<_>, _>>()?;
            match profiles.first() {
                Some(first) if !active.iter().any(|it| *it == "*" || profiles.contains(it)) => {
                    others.push(format!("{name} (--profile {first})"));
                }
                _ => chosen.push((name, node)),
            }
            known.extend(profiles);
        }
        let all = model.needs("services")?;
        if let Some(profile) = options.profiles.iter().find(|it| *it != "*" && !known.contains(it.as_str())) {
            let cause = if known.is_empty() {
                "no service has `profiles`".into()
            } else {
                unknown("profile", profile, known)
            };
            self.notes.push(cause);
        }
        if chosen.is_empty() {
            return Err(all.error(format!("every service needs a profile: {}", others.join(", "))));
        } else if chosen.len() > MOST_SERVICES {
            return Err(all.error(format!("a system has {MOST_SERVICES} machines at most; use `profiles`")));
        } else if !others.is_empty() {
            self.notes.push(format!("these services are left out, as in Compose: {}", others.join(", ")));
        }
        let services = chosen.into_iter().map(|(name, node)| self.service(name, node, model, variables));
        in_order(services.collect::<Result<_, _>>()?, all)
    }
}

fn in_order(mut waiting: Vec<Service>, all: &Node) -> Result<Vec<Service>, FileError> {
    let names = BTreeSet::from_iter(waiting.iter().map(|service| service.name.clone()));
    for service in &mut waiting {
        service.needs.retain(|name, need| need.is_required || names.contains(name));
        if let Some((name, need)) = service.needs.iter().find(|(name, _)| !names.contains(*name)) {
            let cause = match all.get(name) {
                Some(_) => {
                    format!("{} depends on {name}, whose profile is not active; add --profile", service.name)
                }
                None => unknown("service", name, &names),
            };
            return Err(FileError { cause, ..need.place.clone() });
        }
    }
    let mut placed = Vec::new();
    while !waiting.is_empty() {
        let awaited = |service: &Service| waiting.iter().position(|it| service.needs.contains_key(&it.name));
        match waiting.iter().position(|service| awaited(service).is_none()) {
            Some(next) => placed.push(waiting.remove(next)),
            None => {
                // As many steps as there are services end within the circle.
                let steps = std::iter::successors(Some(0), |index| awaited(&waiting[*index]));
                let service = &waiting[steps.take(waiting.len() + 1).last().unwrap_or(0)];
                let need = &service.needs[&waiting[awaited(service).unwrap_or(0)].name];
                let cause = format!("`depends_on` goes round in a circle through `{}`", service.name);
                return Err(FileError { cause, ..need.place.clone() });
            }
        }
    }
    Ok(placed)
}
