//! Questions to a machine: is it ready, and does it lead?

use super::context::Context;
use super::machines::deaths;
use crate::common::probes::{No, PATIENCE, exchange, explain, get, leader_in};
use crate::system::{Probe, Question};
use futures::future::join_all;
use rt::time::{sleep, timeout};
use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

/// Between two questions for the leader, and for the answer to one.
const LEADER_INTERVAL: Duration = Duration::from_millis(400);

impl Context {
    pub(super) fn has_announced(&self, machine: &str, otherwise: &str) -> Result<String, No> {
        (self.notes().announced.get(machine) == Some(&deaths(machine)))
            .then(String::new)
            .ok_or_else(|| No(otherwise.into()))
    }

    /// The answer, if it is a yes.
    pub(super) async fn ask(&self, index: usize, Probe { question, contains }: &Probe) -> Result<String, No> {
        let machine = &self.system.machines[index];
        let answer = match question.clone() {
            Question::Log(text) => self.has_announced(&machine.name, &format!("it has not printed {text:?}")),
            Question::SetupComplete => self.has_announced(&machine.name, "it has not called setup_complete"),
            Question::Tcp { port, send } => {
                self.over_the_network(
                    index,
                    port,
                    exchange((machine.host, port).into(), send, contains.clone()),
                )
                .await
            }
            Question::Http { port, path } => {
                self.over_the_network(index, port, get((machine.host, port).into(), path)).await
            }
            Question::Command(words) => match self
                .execute(self.machine(index), self.command_on(machine, &words).quiet(), PATIENCE)
                .await
            {
                Some(output) if output.exit.success() => Ok(output.text()),
                Some(output) => Err(No(format!("the probe {}", self.ending(&output)))),
                None => Err(No("the probe did not end".into())),
            },
        }?;
        if answer.contains(contains) { Ok(answer) } else { Err(No(format!("the answer lacks {contains:?}"))) }
    }

    async fn over_the_network(
        &self,
        index: usize,
        port: u16,
        talk: impl Future<Output = io::Result<String>> + Send + 'static,
    ) -> Result<String, No> {
        let answer = timeout(PATIENCE, self.on(self.observer(), talk)).await.ok().flatten();
        explain((self.system.machines[index].host, port).into(), answer)
    }

    /// Keeps the leader's name up to date, for ever. Of two that claim to lead, the newer one does.
    pub(super) async fn follow_the_leader(&self) {
        let machines = &self.system.machines;
        let asked =
            machines.iter().enumerate().filter_map(|(index, machine)| Some((index, machine.leads.as_ref()?)));
        let asked: Vec<_> = asked.filter(|(_, probe)| !matches!(probe.question, Question::Log(_))).collect();
        let mut before = BTreeSet::new();
        while !asked.is_empty() {
            let claim = async |(index, probe): &(usize, &Probe)| {
                let answer = timeout(LEADER_INTERVAL, self.ask(*index, probe)).await.ok()?.ok()?;
                Some(leader_in(&answer, machines).unwrap_or(*index))
            };
            let (claims, ()) = futures::join!(join_all(asked.iter().map(claim)), sleep(LEADER_INTERVAL));
            let claims: BTreeSet<usize> = claims.into_iter().flatten().collect();
            if let Some(index) =
                claims.difference(&before).next().or(claims.first().filter(|_| claims.len() == 1))
            {
                let name = &machines[*index].name;
                if self.notes().leader.replace(name.clone()).as_ref() != Some(name) {
                    self.stage.timeline().note(format!("{name} leads"));
                }
            }
            before = claims;
        }
        std::future::pending().await
    }
}
