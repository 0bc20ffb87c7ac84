//! A system with everything filled in. Nothing here has `Debug`: commands and environments hold secrets.

use crate::container::{Container, Pins};
use crate::isolation::Isolation;
use crate::known::Known;
use crate::limits::Limits;
use crate::operations::Operation;
use crate::spec::{FileSystem, OnExit, TriggerSpec, When};
use seedstorm_plan::model::Action;
use seedstorm_plan::{START_DATE, date_in_digits};
use seedstorm_template::secrets::Secrets;
use seedstorm_workloads::spec::{Kind, WorkloadSpec, unknown};
use seedstorm_workloads::{Query, Workload};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// The machine from which probes and invariants look at the others.
pub(crate) const OBSERVER: &str = "observer";
pub(crate) const USUAL_USER: u32 = 1000;

/// A valid `seedstorm.toml`. Machines go by their index.
pub struct System {
    pub(crate) name: String,
    /// What a report calls it: its `name`, or else that of its directory.
    #[cfg_attr(not(feature = "sim"), allow(dead_code))]
    pub(crate) application: String,
    /// Those that its workloads have read, the file that it extends, and last the file itself.
    pub(crate) files: Vec<PathBuf>,
    pub(crate) variables: Vec<HostVariable>,
    pub(crate) pins: Pins,
    /// Where its relative paths begin.
    pub(crate) directory: PathBuf,
    pub(crate) machines: Vec<Machine>,
    /// Each is a machine that runs its command once. They go by indices of their own.
    pub(crate) jobs: Vec<Machine>,
    /// The names in all `${output:NAME}`.
    pub(crate) outputs: BTreeSet<String>,
    /// Of the machines of clients and invariants.
    pub(crate) limits: Limits,
    pub(crate) loads: Vec<Load>,
    pub(crate) invariants: Vec<Invariant>,
    pub(crate) operations: Vec<Operation>,
    /// Its only word is the directory of the test commands.
    pub(crate) tests: Option<Process>,
    pub(crate) ignored_assertions: Vec<String>,
    pub(crate) faults: Faults,
    pub(crate) known: Vec<Known>,
    pub(crate) left_out: Vec<String>,
    pub(crate) secrets: Secrets,
}

/// A variable of the environment that a file has read with `${env:NAME}`. It has no `Debug`: it may be a secret.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct HostVariable {
    /// As in the environment.
    pub name: String,
    /// `None` if it was unset, so that the file's default applied.
    pub value: Option<String>,
    /// The value is a secret, holds one or is part of one. It must be neither stored nor shown.
    pub is_secret: bool,
}

/// A command with its surroundings.
#[derive(Clone, Default)]
pub(crate) struct Process {
    pub(crate) words: Vec<String>,
    pub(crate) env: BTreeMap<String, String>,
    /// Its root: a directory, an archive, or an image in the cache.
    pub(crate) image: Option<PathBuf>,
    pub(crate) container: Option<Container>,
    pub(crate) directory: PathBuf,
    /// Its user and group, unless they are the usual ones.
    pub(crate) owner: Option<[u32; 2]>,
}

/// What a machine's command gets at some of its starts.
#[derive(Clone, Default)]
pub(crate) struct Addition {
    pub(crate) words: Vec<String>,
    pub(crate) env: BTreeMap<String, String>,
}

impl Process {
    pub(crate) fn owner(&self) -> [u32; 2] {
        self.owner.unwrap_or([USUAL_USER; 2])
    }

    pub(crate) fn with(&self, addition: Addition) -> Process {
        let mut process = self.clone();
        // To `sh -c`, more words would be the name and the parameters of the script. An entry point may come before it.
        match &mut process.words[..] {
            [.., shell, flag, script] if ["sh", "/bin/sh"].contains(&shell.as_str()) && flag == "-c" => {
                let quoted = addition.words.iter().map(|word| format!(" '{}'", word.replace('\'', "'\\''")));
                if !addition.words.is_empty() {
                    *script = script.trim_end().to_owned() + &String::from_iter(quoted);
                }
            }
            _ => process.words.extend(addition.words),
        }
        process.env.extend(addition.env);
        process
    }
}

/// What a machine or a job waits for before it first starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Wait {
    Ready(usize),
    Port(usize, u16),
    Started(usize),
    Job(usize),
}

pub(crate) struct Machine {
    pub(crate) name: String,
    /// The name of its `[[machine]]`.
    pub(crate) group: String,
    pub(crate) host: IpAddr,
    pub(crate) aliases: Vec<String>,
    pub(crate) process: Process,
    /// Until it has been ready once.
    pub(crate) first_start: Option<Addition>,
    pub(crate) after_start: Option<Vec<String>>,
    pub(crate) setup: Vec<Vec<String>>,
    /// By their paths on the machine: contents, and paths of the host.
    pub(crate) files: BTreeMap<PathBuf, String>,
    pub(crate) copies: BTreeMap<PathBuf, PathBuf>,
    /// As `copies`, in place of what its root has there.
    pub(crate) mounts: BTreeMap<PathBuf, PathBuf>,
    pub(crate) ready: Option<Probe>,
    pub(crate) leads: Option<Probe>,
    pub(crate) after: Vec<Wait>,
    pub(crate) limits: Limits,
    pub(crate) isolation: Isolation,
    pub(crate) stop_signal: i32,
    pub(crate) stop_grace: Duration,
    pub(crate) on_exit: OnExit,
    /// Somebody else's service: faults hit only the way to it.
    pub(crate) is_external: bool,
    /// It does not run until an operation starts it.
    pub(crate) is_spare: bool,
    /// The same machine after its upgrade, and whether that can be undone.
    pub(crate) next: Option<Box<Machine>>,
    pub(crate) may_go_back: bool,
}

impl Machine {
    /// Nothing tells whether it is a job or a service.
    pub(crate) fn may_finish(&self) -> bool {
        matches!(self.on_exit, OnExit::MayFinish | OnExit::RestartOnFailure) && self.ready.is_none()
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Probe {
    pub(crate) question: Question,
    /// Empty if any answer will do.
    pub(crate) contains: String,
}

#[derive(Clone, Debug)]
pub(crate) enum Question {
    Tcp { port: u16, send: String },
    Http { port: u16, path: String },
    Log(String),
    Command(Vec<String>),
    SetupComplete,
}

pub(crate) struct Load {
    /// Its place among the system's.
    pub(crate) index: usize,
    pub(crate) name: String,
    pub(crate) workload: Arc<Workload>,
    /// What that is made of. A run makes it anew if it uses the outputs of jobs.
    pub(crate) spec: WorkloadSpec,
    pub(crate) targets: Vec<usize>,
    /// The user's own.
    pub(crate) client: Option<Process>,
    pub(crate) mounts: BTreeMap<PathBuf, PathBuf>,
}

impl Load {
    /// Each workload has its own knobs in a case: `clients`, `clients_2` and so on.
    pub(crate) fn knob(&self, name: &str) -> String {
        if self.index == 0 { name.to_owned() } else { format!("{name}_{}", self.index + 1) }
    }
}

/// One for each machine that it runs on.
pub(crate) struct Invariant {
    pub(crate) name: String,
    /// Empty if it has a query.
    pub(crate) words: Vec<String>,
    pub(crate) query: Option<Query>,
    pub(crate) when: When,
    pub(crate) machine: Option<usize>,
}

pub(crate) struct Faults {
    pub(crate) mix: crate::kinds::Mix,
    /// The file names no `kinds`, so it promises only what any system should survive.
    pub(crate) is_plain: bool,
    pub(crate) duration: Duration,
    /// The file says so itself.
    pub(crate) has_duration: bool,
    /// Of one fault, and of one step of a clock.
    pub(crate) longest: Duration,
    pub(crate) recovery: Duration,
    pub(crate) at_start: bool,
    pub(crate) reuses_starts: bool,
    pub(crate) keeps_disks: bool,
    pub(crate) file_system: FileSystem,
    pub(crate) triggers: Vec<(TriggerSpec, Vec<usize>)>,
}

impl System {
    /// Every machine in each of its versions, and every job.
    pub(crate) fn versions(&self) -> impl Iterator<Item = &Machine> {
        let next = self.machines.iter().filter_map(|machine| machine.next.as_deref());
        self.machines.iter().chain(next).chain(&self.jobs)
    }

    pub(crate) fn flows(&self) -> impl Iterator<Item = &Load> {
        self.loads.iter().filter(|load| load.workload.kind == Kind::Flows)
    }

    /// The first workload whose built-in clients have requests of which no checker has to know.
    pub(crate) fn unchecked_load(&self) -> Option<&Load> {
        let is_built_in = |load: &Load| load.client.is_none() || load.workload.kind == Kind::Flows;
        self.loads.iter().find(|load| is_built_in(load) && load.workload.unchecked().is_some())
    }

    /// The knob that has runs begin when a flow was recorded, so that the dates in its requests make sense.
    pub(crate) fn date_of_its_recording(&self) -> Option<(String, u64)> {
        Some((START_DATE.to_owned(), date_in_digits(self.recorded_at_ms()?)?))
    }

    pub(crate) fn recorded_at_ms(&self) -> Option<u64> {
        let recorded_ms = self.flows().find_map(|load| load.workload.script()?.recorded_at_ms())?;
        (2000..2200).contains(&(date_in_digits(recorded_ms)? / 100u64.pow(5))).then_some(recorded_ms)
    }

    /// A text about a workload, which says whose it is if there are several.
    pub(crate) fn about(&self, load: &Load, text: &str) -> String {
        if self.loads.len() > 1 { format!("workload {}: {text}", load.name) } else { text.to_owned() }
    }

    /// The machine of this name, or those of this group.
    pub(crate) fn named(&self, name: &str) -> Vec<usize> {
        let is_meant = |machine: &Machine| machine.name == name || machine.group == name;
        (0..self.machines.len()).filter(|index| is_meant(&self.machines[*index])).collect()
    }

    /// What the file would need for an upgrade, a downgrade or an operation on these machines.
    pub(crate) fn lacks(&self, action: &Action, machines: &[usize]) -> Option<String> {
        let mut named = machines.iter().map(|index| &self.machines[*index]);
        match action {
            Action::Operation { name, .. } => {
                let Some(operation) = self.operations.iter().find(|it| it.name == *name) else {
                    return Some(unknown("operation", name, self.operations.iter().map(|it| &it.name)));
                };
                let mut places = operation.courses.iter().map(|course| course.machine);
                let fits = places.any(|place| place.is_none_or(|own| machines.contains(&own)));
                (!fits).then(|| format!("the operation `{name}` needs a machine of its `machine`"))
            }
            Action::Downgrade { .. } => named
                .find(|machine| !machine.may_go_back)
                .map(|machine| format!("{} has no `upgrade` with `downgrade = true`", machine.name)),
            _ => {
                named.find(|it| it.next.is_none()).map(|machine| format!("{} has no `upgrade`", machine.name))
            }
        }
    }

    /// Every command of the file.
    pub(crate) fn commands(&self) -> Vec<&[String]> {
        let mut all: Vec<&[String]> = Vec::new();
        for machine in self.versions() {
            all.push(&machine.process.words);
            all.extend(machine.setup.iter().chain(&machine.after_start).map(Vec::as_slice));
            for probe in machine.ready.iter().chain(&machine.leads) {
                all.extend(if let Question::Command(words) = &probe.question {
                    Some(&words[..])
                } else {
                    None
                });
            }
        }
        all.extend(self.loads.iter().flat_map(|load| &load.client).map(|client| &client.words[..]));
        all.extend(
            self.invariants.iter().filter(|it| it.query.is_none()).map(|invariant| &invariant.words[..]),
        );
        all.extend(self.operations.iter().flat_map(Operation::commands).map(|(_, words)| &words[..]));
        all
    }
}
