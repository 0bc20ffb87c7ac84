//! Questions to a machine: is it ready, and does it lead?

use super::cluster::Cluster;
use super::host::Exit;
use crate::common::probes::{No, PATIENCE, exchange, explain, get, leader_in};
use crate::system::{Probe, Question};
use futures::future::join_all;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

/// Between two questions for the leader over the network. A command costs more, and is run less often.
const LEADER_INTERVAL: Duration = Duration::from_millis(100);
/// For the answer to one.
const LEADER_PATIENCE: Duration = Duration::from_millis(400);

impl Cluster {
    pub(super) fn has_announced(&self, index: usize, otherwise: &str) -> Result<String, No> {
        self.nodes[index].log.is_announced().then(String::new).ok_or_else(|| No(otherwise.into()))
    }

    /// The answer, if it is a yes.
    pub(super) async fn ask(&self, index: usize, Probe { question, contains }: &Probe) -> Result<String, No> {
        let at = |port| (self.system.machines[index].host, port).into();
        let answer = match question.clone() {
            Question::Log(text) => self.has_announced(index, &format!("it has not printed {text:?}")),
            Question::SetupComplete => Err(No("only a simulation hears setup_complete".into())),
            Question::Tcp { port, send } => {
                explain(at(port), timeout(PATIENCE, exchange(at(port), send, contains.clone())).await.ok())
            }
            Question::Http { port, path } => explain(at(port), Some(get(at(port), path).await)),
            Question::Command(words) => match self.execute_on(index, &words, PATIENCE).await {
                Some(output) if output.exit == Exit::Code(0) => Ok(output.stdout),
                Some(output) => Err(No(format!("the probe {}", output.ending))),
                None => Err(No("the probe did not end".into())),
            },
        }?;
        if answer.contains(contains) { Ok(answer) } else { Err(No(format!("the answer lacks {contains:?}"))) }
    }

    /// For ever, unless the leader says so in its log.
    pub(super) async fn follow_the_leader(&self) {
        let machines = &self.system.machines;
        let (interval, patience) = match machines[0].leads.as_ref().map(|probe| &probe.question) {
            None | Some(Question::Log(_)) => return,
            Some(Question::Command(_)) => (LEADER_PATIENCE, PATIENCE / 2),
            Some(_) => (LEADER_INTERVAL, LEADER_PATIENCE),
        };
        let claim = async |index: usize| {
            let answer =
                timeout(patience, self.ask(index, machines[index].leads.as_ref()?)).await.ok()?.ok()?;
            Some(leader_in(&answer, machines).unwrap_or(index))
        };
        let mut before = BTreeSet::new();
        loop {
            let next = sleep(interval);
            let claims =
                BTreeSet::from_iter(join_all((0..machines.len()).map(claim)).await.into_iter().flatten());
            self.leaders.lock().hear(&claims, &before, Instant::now());
            before = claims;
            next.await;
        }
    }
}
