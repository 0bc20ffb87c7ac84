//! Operations, and the next version of a machine.

use super::tables::{PLAIN, each, is_plain};
use crate::operations::{Course, Operation, Step};
use crate::placeholders::Scope;
use crate::spec::{Files, MachineSpec, OnExit, OperationSpec, StepSpec, UpgradeSpec};
use crate::system::Addition;
use seedstorm_workloads::spec::{Mistake, Text};
use std::collections::BTreeMap;

impl MachineSpec {
    /// The table as it would be written for the next version.
    pub(super) fn upgraded(&self, upgrade: &UpgradeSpec) -> Result<MachineSpec, Mistake> {
        let UpgradeSpec { command, arguments, env, files, image, downgrade: _ } = upgrade.clone();
        if self.external {
            return Err(Mistake::at("", "an `external` machine never stops, so it cannot be upgraded"));
        } else if self.on_exit == OnExit::Done {
            return Err(Mistake::at(
                "",
                "a machine that is `done` never runs again; let an [[operation]] run its next version",
            ));
        } else if command.is_none()
            && arguments.is_none()
            && env.is_empty()
            && files.is_none()
            && image.is_none()
        {
            return Err(Mistake::at(
                "",
                "`upgrade` changes nothing; give it a command, arguments, env, files or an image",
            ));
        }
        let mut next = MachineSpec { upgrade: None, was_container: self.command.is_none(), ..self.clone() };
        if command.is_some() || arguments.is_some() {
            (next.command, next.arguments) = (command, arguments);
        }
        next.image = image.or(next.image);
        next.env.extend(env);
        match (&mut next.files, files) {
            (_, None) => {}
            (Some(Files::Written(old)), Some(Files::Written(new))) => old.extend(new),
            (Some(Files::Copied(old)), Some(Files::Copied(new))) => old.extend(new),
            (Some(_), Some(_)) => {
                return Err(Mistake::at(
                    "files",
                    "write these as the machine's own `files`: a table, or a list",
                ));
            }
            (old @ None, new) => *old = new,
        }
        Ok(next)
    }
}

impl Scope<'_> {
    pub(super) fn operations(&self, specs: &[OperationSpec]) -> Result<Vec<Operation>, Mistake> {
        let all = each("operation", specs, |spec| self.operation(spec))?;
        let is_repeated = |index: &usize| all[..*index].iter().any(|it| it.name == all[*index].name);
        if let Some(index) = (0..all.len()).find(is_repeated) {
            let cause = format!("there are two operations called `{}`", all[index].name);
            return Err(Mistake::at("name", cause).within(index).within("operation"));
        }
        let started = Vec::from_iter(all.iter().flat_map(Operation::steps).flat_map(Step::machines));
        match self.members.iter().enumerate().find(|(index, it)| it.is_spare && !started.contains(index)) {
            Some((_, idle)) => {
                let cause =
                    format!("no [[operation]] has a step that starts {}, so it would never run", idle.name);
                Err(Mistake::at("spare", cause).within(idle.table).within("machine"))
            }
            None => Ok(all),
        }
    }

    fn operation(&self, spec: &OperationSpec) -> Result<Operation, Mistake> {
        if !is_plain(&spec.name) {
            return Err(Mistake::at("name", PLAIN));
        } else if spec.command.is_some() != spec.steps.is_empty() {
            return Err(Mistake::at("", "an operation has either a `command` or `steps`"));
        } else if spec.rewinds && spec.overlap == Some(true) {
            return Err(Mistake::at("overlap", "nothing can overlap with a restore; take this key off"));
        }
        let machines = match &spec.machine {
            Some(name) => self.find("machine", name)?.into_iter().map(Some).collect(),
            None => vec![None],
        };
        if machines.iter().flatten().any(|index| self.members[*index].is_external) {
            return Err(Mistake::at(
                "machine",
                "nobody operates an `external` machine; leave this key out, and call it",
            ));
        }
        let course = |machine: Option<usize>| {
            let scope = Scope { own: machine.map(|index| &self.members[index]), ..*self };
            let steps = match &spec.command {
                Some(command) => vec![Step::Run(vec![(machine, scope.words("command", command)?)])],
                None => each("steps", &spec.steps, |step| scope.step(step, machine))?,
            };
            Ok(Course { machine, steps })
        };
        let courses = machines.into_iter().map(course).collect::<Result<Vec<_>, Mistake>>()?;
        if !courses.iter().any(|course| self.can_begin(course)) {
            let cause = match courses.iter().any(Course::joins) {
                true => {
                    "it starts a machine that runs already; `stop` that first, or give its [[machine]] a `spare`"
                }
                false => {
                    "it needs a machine that is no spare; and to stop one for good, a group of three at least"
                }
            };
            return Err(Mistake::at("machine", cause));
        }
        Ok(Operation {
            name: spec.name.clone(),
            courses,
            has_steps: spec.command.is_none(),
            rewinds: spec.rewinds,
            may_overlap: spec
                .overlap
                .unwrap_or(!spec.rewinds && spec.steps.iter().all(|it| it.command.is_some())),
        })
    }

    /// In a system that nobody has changed yet.
    fn can_begin(&self, course: &Course) -> bool {
        let Some(own) = course.machine.map(|index| &self.members[index]) else { return true };
        let peers = self.members.iter().filter(|it| it.table == own.table && !it.is_spare);
        own.is_spare == course.joins() && (own.is_spare || !course.leaves() || peers.count() >= 3)
    }

    fn step(&self, spec: &StepSpec, own: Option<usize>) -> Result<Step, Mistake> {
        let named = |key, name: &str| self.find(key, &self.fill_now(key, name)?);
        let stoppable = |key, name| match named(key, name)? {
            all if all.iter().any(|index| self.members[*index].is_external) => {
                Err(Mistake::at(key, "an `external` machine never stops; name one of your own"))
            }
            all => Ok(all),
        };
        let on = |index: usize| Scope { own: Some(&self.members[index]), ..*self };
        if spec.machine.is_some() && spec.command.is_none() {
            return Err(Mistake::at("machine", "`machine` says where a `command` runs"));
        } else if spec.start.is_none() && !(spec.words.is_empty() && spec.env.is_empty()) {
            return Err(Mistake::at("", "`words` and `env` belong to a `start`"));
        }
        Ok(match (&spec.command, &spec.stop, &spec.wipe, &spec.start) {
            (Some(command), None, None, None) => {
                let places = match &spec.machine {
                    Some(name) => named("machine", name)?.into_iter().map(Some).collect(),
                    None => vec![own],
                };
                // `${name}` is the operation's machine wherever the command runs, so that a peer can remove it.
                let scope = |place: Option<usize>| place.filter(|_| own.is_none()).map_or(*self, on);
                let words = |place| Ok((place, scope(place).words("command", command)?));
                Step::Run(places.into_iter().map(words).collect::<Result<_, Mistake>>()?)
            }
            (None, Some(name), None, None) => Step::Stop { machines: stoppable("stop", name)?, wipes: false },
            (None, None, Some(name), None) => Step::Stop { machines: stoppable("wipe", name)?, wipes: true },
            (None, None, None, Some(name)) => {
                let start = |index| Ok((index, on(index).addition(&spec.words, &spec.env)?));
                Step::Start(stoppable("start", name)?.into_iter().map(start).collect::<Result<_, Mistake>>()?)
            }
            _ => return Err(Mistake::at("", "a step has one of command, stop, wipe and start")),
        })
    }

    pub(super) fn addition(&self, words: &[Text], env: &BTreeMap<String, Text>) -> Result<Addition, Mistake> {
        Ok(Addition {
            words: each("words", words, |word| self.fill_word("", &word.0))?.concat(),
            env: self.environment(env)?,
        })
    }
}
