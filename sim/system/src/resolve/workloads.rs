//! A workload, and the machines that serve it.

use super::tables::each;
use crate::placeholders::Scope;
use crate::system::{Load, Machine, Probe, Question};
use seedstorm_workloads::Workload;
use seedstorm_workloads::spec::{Mistake, WorkloadSpec};

impl Scope<'_> {
    /// Targets without a probe are ready when they accept its connections.
    pub(super) fn load(&self, spec: &WorkloadSpec, machines: &mut [Machine]) -> Result<Load, Mistake> {
        let workload = Workload::new(spec)?;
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
        let client = |command| self.process(self.words("command", command)?, &spec.env, spec.image.as_ref());
        Ok(Load {
            client: spec.command.as_ref().map(client).transpose()?,
            workload: workload.into(),
            targets,
        })
    }
}
