//! A draft with a machine or a job for each service of a Compose project.

use super::compose::{Condition, Health, Project, Service};
use super::image::{Facts, Shelf};
use super::options::{Images, Options};
use super::part::Part;
use super::stand_ins::StandIns;
use super::text::escaped;
use super::{Draft, dockerfile, known, mounts, secrets};
use crate::FileError;
use crate::system::OBSERVER;
use seedstorm_image::Reference;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

const MOST_MACHINES: u32 = 100;
const MOST_BYTES: usize = 1 << 20;
const USUAL_RECOVERY: Duration = Duration::from_secs(60);
const LONGEST_RECOVERY: Duration = Duration::from_secs(600);

/// What the tables of a draft share while they are written.
#[derive(Default)]
pub(super) struct Stack {
    /// The directory of the draft, and that of the project.
    pub(super) home: PathBuf,
    pub(super) directory: PathBuf,
    pub(super) project: String,
    pub(super) stand_ins: StandIns,
    pub(super) notes: Vec<String>,
    /// How the draft differs from the project, which every report repeats.
    pub(super) left_out: Vec<String>,
    /// By what they are about and what they say, the services that such differences hold for.
    pub(super) remarks: BTreeMap<(String, String), Vec<String>>,
    /// The services whose images Compose has yet to build.
    pub(super) unbuilt: Vec<String>,
    /// The images that Compose builds, and those of applications that could not be looked at.
    pub(super) built: BTreeSet<String>,
    pub(super) unseen: BTreeSet<String>,
    pub(super) shelf: Shelf,
    /// What has to be written beside the draft.
    pub(super) files: BTreeMap<PathBuf, String>,
}

/// `text` stands for that of the first file.
pub(super) fn draft(home: &Path, options: &Options, text: Option<&str>) -> Result<Draft, FileError> {
    let Project { name, files, directory, mut services, stand_ins, notes } =
        Project::read(home, options, text)?;
    let mut stack =
        Stack { home: home.into(), project: name.clone(), directory, stand_ins, notes, ..Stack::default() };
    services.retain(|service| {
        let runs = service.replicas > 0 && !service.left_out.iter().any(|key| key == "provider");
        let notes = if service.replicas > 0 { &mut stack.left_out } else { &mut stack.notes };
        notes.extend((!runs).then(|| format!("{} is left out: it has no container", service.name)));
        runs
    });
    let mut parts = stack.parts(services, &name, options.images)?;
    if parts.iter().all(|part| part.is_job) {
        return Err(FileError::of(&files[0], &"no service keeps running, so there is nothing to test"));
    }
    let too_large = || FileError::of(&files[0], &"its draft would be larger than the 1 MiB of a system file");
    if parts.iter().flat_map(|part| part.service.env.values()).map(String::len).sum::<usize>() > MOST_BYTES {
        return Err(too_large());
    }
    mounts::inherit_volumes(&mut parts);
    secrets::replace(&mut parts, &mut stack.stand_ins, &mut stack.notes);
    let is_broken = stack.stand_ins.has_replaced_a_proof();
    stack.left_out.extend(
        is_broken.then(|| "the stand-in for a password's hash or a signed token matches nothing".into()),
    );
    let tables = String::from_iter(parts.iter().map(|part| stack.table(part, &parts)));
    for ((subject, remark), names) in std::mem::take(&mut stack.remarks) {
        stack.left_out.push(format!("{subject} of {} {remark}", names.join(", ")));
    }
    stack.note_the_unwatched(&parts);
    if !stack.unseen.is_empty() {
        let names = Vec::from_iter(std::mem::take(&mut stack.unseen)).join(", ");
        stack.notes.push(format!(
            "this host lacks these images, so their ports and health checks are unknown: {names}"
        ));
    }
    let checks = stack.checks(&parts);

    let patience = parts.iter().map(|part| part.service.patience).max().unwrap_or_default();
    let recovery = Some(patience.min(LONGEST_RECOVERY)).filter(|it| *it > USUAL_RECOVERY);
    let build = (!stack.unbuilt.is_empty()).then(|| build_command(options, &stack.unbuilt));
    stack.notes.extend(build.iter().map(|command| format!("some images are not built yet: {command}")));
    let origin = Vec::from_iter(files.iter().map(|file| file.display().to_string())).join(" and ");
    let mut draft =
        Draft::new(origin, &(left_out(&stack.left_out) + &tables), stack.notes).checking(checks, recovery);
    draft.notes.extend(stack.left_out);
    draft.first_step = build;
    (draft.files, draft.secrets) = (stack.files, stack.stand_ins.secrets());
    if draft.text.len() > MOST_BYTES { Err(too_large()) } else { Ok(draft) }
}

fn left_out(differences: &[String]) -> String {
    let one = |text: &String| format!("    {},\n", toml::Value::from(escaped(text)));
    match differences {
        [] => String::new(),
        _ => format!(
            "\n# Each report repeats these. Remove those that you accept.\nleft_out = [\n{}]\n",
            String::from_iter(differences.iter().map(one))
        ),
    }
}

fn build_command(options: &Options, services: &[String]) -> String {
    let mut words = vec!["docker".to_owned(), "compose".to_owned()];
    let paths = |all: &[PathBuf]| Vec::from_iter(all.iter().map(|path| path.display().to_string()));
    for (flag, values) in [
        ("-f", paths(&options.files)),
        ("--env-file", paths(&options.env_files)),
        ("--profile", options.profiles.clone()),
        ("-p", Vec::from_iter(options.project_name.clone())),
    ] {
        words.extend(values.into_iter().flat_map(|value| [flag.to_owned(), value]));
    }
    words.push("build".to_owned());
    shlex::try_join(words.iter().chain(services).map(String::as_str)).unwrap_or_default()
}

/// Whether a name is one of Seedstorm's own, or that of a replica or of a service.
pub(super) fn is_taken<'a>(name: &str, mut services: impl Iterator<Item = &'a Service>) -> bool {
    let replica =
        name.rsplit_once('-').filter(|(_, number)| number.parse::<u8>().is_ok()).map(|(group, _)| group);
    [OBSERVER, "localhost"].contains(&name)
        || replica == Some("client")
        || services
            .any(|it| it.name == name && is_plain(name) || it.replicas > 1 && replica == Some(&*it.name))
}

fn is_plain(name: &str) -> bool {
    name.len() <= 50 && name.starts_with(|first: char| first.is_ascii_alphabetic())
}

impl Stack {
    /// One note for all services of which the same is true.
    pub(super) fn remark(&mut self, subject: &str, part: &Part, remark: &str) {
        self.remarks.entry((subject.to_owned(), remark.to_owned())).or_default().push(part.name.clone());
    }

    fn parts(
        &mut self,
        services: Vec<Service>,
        project: &str,
        images: Images,
    ) -> Result<Vec<Part>, FileError> {
        let (mut machines, mut traits) = (0_u32, Vec::new());
        for (index, service) in services.iter().enumerate() {
            let refuse = |cause: String| Err(FileError { cause, ..service.place.clone() });
            machines = machines.saturating_add(service.replicas);
            if machines > MOST_MACHINES {
                return refuse(format!(
                    "with its replicas, the system has more than {MOST_MACHINES} machines"
                ));
            } else if !service
                .name
                .chars()
                .all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter))
            {
                return refuse(
                    "the name of a service has only ASCII letters, digits, `-`, `_` and `.`".to_owned(),
                );
            }
            let others = services.iter().filter(|other| other.name != service.name);
            let is_free = is_plain(&service.name) && !is_taken(&service.name, others);
            let is_free = is_free && (service.name != "client" || service.replicas == 1);
            let name = if is_free { service.name.clone() } else { format!("service{}", index + 1) };
            self.notes
                .extend((!is_free).then(|| format!("the machine of `{}` is called {name}", service.name)));
            let is_awaited = |condition| service.is_awaited(condition, &services);
            let is_guessed = !is_awaited(Condition::Completed) && service.looks_like_a_job();
            self.notes
                .extend(is_guessed.then(|| format!("{name} is taken for a job that ends, by its name")));
            traits.push((
                name,
                is_guessed || is_awaited(Condition::Completed),
                is_awaited(Condition::Healthy),
            ));
        }
        let built = services.iter().filter(|it| it.build.is_some()).filter_map(|it| it.image_name(project));
        self.built = built.filter_map(|name| Some(name.parse::<Reference>().ok()?.to_string())).collect();
        let part = |(service, (name, is_job, must_be_healthy)): (Service, (String, bool, bool))| {
            let mut part = Part::new(service, name, is_job, project, images);
            self.look_at_the_image(&mut part, images)?;
            if part.service.health == Health::Inherited && (must_be_healthy || part.runs_as_its_image_says())
            {
                part.service.health = part.facts.health.clone();
            }
            Ok(part)
        };
        services.into_iter().zip(traits).map(part).collect()
    }

    fn note_the_unwatched(&mut self, parts: &[Part]) {
        let unwatched = parts.iter().filter(|part| part.is_application() && part.on_exit().is_none());
        let unwatched = Vec::from_iter(unwatched.map(|part| &*part.name)).join(", ");
        if !unwatched.is_empty() {
            self.notes.push(format!(
                "these have no `restart`, so a seed fails if one exits, also while its database is away: {unwatched}. \
                 If something restarts them in production, add on_exit = \"restart\""
            ));
        }
        let unclear = parts.iter().filter(|part| !part.is_job && part.on_exit() == Some("may-finish"));
        let unclear = Vec::from_iter(unclear.map(|part| &*part.name)).join(", ");
        if !unclear.is_empty() {
            self.notes.push(format!(
                "these have no port, no health check and no `restart`, so they may end with 0, and a seed fails if one \
                 ends otherwise: {unclear}. Remove `on_exit` from those that must keep running"
            ));
        }
    }
}

impl Part {
    fn new(service: Service, name: String, is_job: bool, project: &str, images: Images) -> Self {
        let image = service.image_name(project).filter(|_| images != Images::Replaced);
        let (facts, base) = match &service.build {
            Some(build) => dockerfile::facts(build),
            None => (Facts::default(), service.image.clone().unwrap_or_else(|| service.name.clone())),
        };
        let words = if service.words().is_empty() {
            [&facts.entrypoint[..], &facts.command].concat()
        } else {
            service.words()
        };
        let server = known::server_of(&base, &words).filter(|_| !is_job);
        Part { role: known::role_of(&base, server), service, name, image, base, facts, server, is_job }
    }
}
