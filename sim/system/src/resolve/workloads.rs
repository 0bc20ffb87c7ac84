//! The workloads, and the machines that serve them.

use super::images::Program;
use super::tables::{PLAIN, each, is_plain};
use crate::outputs::{marked, plain_texts};
use crate::placeholders::Scope;
use crate::spec::WorkloadsSpec;
use crate::system::{Load, Machine, Probe, Process, Question};
use seedstorm_template::lexer::{self, Piece};
use seedstorm_workloads::Workload;
use seedstorm_workloads::spec::{CommandLine, Mistake, Text, WorkloadSpec};

const MOST_WORKLOADS: usize = 10;
/// Of all workloads together. Each has a machine.
const MOST_CLIENTS: u32 = 100;

/// Without a `name` it is called after its kind, and numbered if another has that too.
fn name(all: &[WorkloadSpec], index: usize) -> String {
    let (spec, mut kind) = (&all[index], String::new());
    for letter in format!("{:?}", spec.kind).chars() {
        kind.extend((letter.is_uppercase() && !kind.is_empty()).then_some('-'));
        kind.push(letter.to_ascii_lowercase());
    }
    let is_shared = all.iter().filter(|it| it.kind == spec.kind && it.name.is_none()).count() > 1;
    spec.name.clone().unwrap_or(if is_shared { format!("{kind}-{}", index + 1) } else { kind })
}

impl Scope<'_> {
    pub(super) fn loads(&self, spec: &WorkloadsSpec, machines: &mut [Machine]) -> Result<Vec<Load>, Mistake> {
        let (all, mut loads) = (spec.all(), Vec::<Load>::new());
        if all.len() > MOST_WORKLOADS {
            return Err(Mistake::at(
                "workload",
                format!("a file may have {MOST_WORKLOADS} workloads at most"),
            ));
        }
        for (index, one) in all.iter().enumerate() {
            let place = |mistake: Mistake| match spec {
                WorkloadsSpec::One(_) => mistake.within("workload"),
                WorkloadsSpec::Several(_) => mistake.within(index).within("workload"),
            };
            let refuse = |key, cause: &str| Err(place(Mistake::at(key, cause)));
            let name = name(all, index);
            if !is_plain(&name) {
                return refuse("name", PLAIN);
            } else if loads.iter().any(|other| other.name == name) {
                return refuse(
                    "name",
                    &format!("another workload is called `{name}` too; give this one a `name`"),
                );
            }
            loads.push(self.load(index, name, one, machines).map_err(place)?);
            if loads.iter().map(|load| u32::from(load.workload.clients)).sum::<u32>() > MOST_CLIENTS {
                return refuse(
                    "clients",
                    &format!("all workloads together may have {MOST_CLIENTS} clients at most"),
                );
            }
        }
        Ok(loads)
    }

    /// An `image` without a `protocol` is a client too.
    fn own_client(&self, spec: &WorkloadSpec) -> Result<Option<Process>, Mistake> {
        let (command, arguments) = (spec.command.as_ref(), spec.arguments.as_deref());
        let is_own =
            command.is_some() || arguments.is_some() || spec.image.is_some() && spec.protocol.is_none();
        let program = Program { command, arguments, ..Program::new(&spec.env, spec.image.as_ref()) };
        is_own.then(|| self.process(program)).transpose()
    }

    /// Targets without a probe are ready when they accept its connections.
    fn load(
        &self,
        index: usize,
        name: String,
        spec: &WorkloadSpec,
        machines: &mut [Machine],
    ) -> Result<Load, Mistake> {
        let mut spec = self.with_outputs(spec.clone())?;
        // To its requests, each is a value like any other.
        spec.values.extend(self.outputs.iter().map(|name| (format!("output:{name}"), Text(marked(name)))));
        let client = self.own_client(&spec)?;
        if let Some(client) = client.as_ref().filter(|_| spec.command.is_none()) {
            spec.command = Some(CommandLine::Words(client.words.iter().cloned().map(Text).collect()));
        }
        let workload = Workload::at_place(&spec, index as u8, self.directory)?;
        if spec.command.is_none() && workload.max_latency.is_some_and(|bound| bound >= workload.timeout()) {
            let cause = format!(
                "clients give up after {:?}; raise `timeout` above `max_latency`",
                workload.timeout()
            );
            return Err(Mistake::at("max_latency", cause));
        }
        for machine in workload.ports().iter().filter_map(|it| it.machine.as_ref()) {
            self.find("ports", machine)?;
        }
        let listens = |index: &usize| match machines[*index].ready.as_ref().map(|probe| &probe.question) {
            Some(Question::Tcp { port, .. } | Question::Http { port, .. }) => Some(*port) == workload.port(),
            _ => false,
        };
        let own = self.own_machines();
        let mut targets = match &spec.machines {
            Some(names) => each("machines", &names.0, |name| self.find("", name))?.concat(),
            None => own.iter().copied().filter(listens).collect(),
        };
        // Of several kinds of machines, not every one need listen.
        let is_alike = |index: &usize| self.members[*index].table == self.members[own[0]].table;
        let are_known = !targets.is_empty() || own.iter().all(is_alike);
        if targets.is_empty() {
            targets.extend(own);
        }
        for (index, port) in
            targets.iter().filter(|_| are_known).filter_map(|index| Some((*index, workload.port()?)))
        {
            let question = Question::Tcp { port, send: String::new() };
            machines[index].ready.get_or_insert(Probe { question, contains: String::new() });
        }
        Ok(Load {
            index,
            name,
            client,
            mounts: self.mounts(&spec.mounts)?,
            workload: workload.into(),
            spec,
            targets,
        })
    }

    /// In its login and its `values`, a `${` that begins no output stands for itself.
    pub(super) fn with_outputs(&self, mut spec: WorkloadSpec) -> Result<WorkloadSpec, Mistake> {
        for (key, text) in plain_texts(&mut spec).filter(|_| !self.jobs.is_empty()) {
            let fill = |piece| match piece {
                Piece::Text(text) | Piece::Unclosed(text) | Piece::Escape { typed: text, .. } => {
                    Ok(text.to_owned())
                }
                Piece::Placeholder(word) => word
                    .strip_prefix("output:")
                    .map_or(Ok(format!("${{{word}}}")), |name| self.output(key, name)),
            };
            let filled: Result<String, Mistake> = lexer::pieces(text).map(fill).collect();
            *text = filled?;
        }
        Ok(spec)
    }
}
