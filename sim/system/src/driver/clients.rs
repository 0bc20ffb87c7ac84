//! The workload from its set-up until the system has recovered: it must serve before the faults, and again after them.

use super::patience::{Backoff, until};
use super::{Driver, Halt, Host, Phase};
use crate::system::{Load, Process};
use futures::future::{join, join_all};
use rt::time::timeout;
use seedstorm_workloads::journal::Journal;
use seedstorm_workloads::{Client, Run, Target};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

const BACKGROUND_INTERVAL: Duration = Duration::from_secs(1);

pub(super) enum Source<'a> {
    BuiltIn(Run),
    Own(&'a Process),
}

pub(super) struct Clients<'a, H> {
    pub(super) driver: &'a Driver<'a, H>,
    pub(super) load: &'a Load,
    pub(super) source: Source<'a>,
}

/// The names of the machines that served the built-in clients at one moment before the faults. That is all replicas of
/// one system, and only the leader of another; as many have to serve at the end.
pub(super) type Serving = BTreeSet<String>;

impl crate::System {
    /// `None` unless it has built-in clients.
    pub(crate) fn new_run(&self, seed: u64, journal: Arc<dyn Journal>) -> Option<Run> {
        let load = self.load.as_ref().filter(|load| load.client.is_none())?;
        let machines = load.targets.iter().map(|index| &self.machines[*index]);
        let targets = machines.map(|it| Target { name: it.name.clone(), host: it.host }).collect();
        let run = Run::new(load.workload.clone(), targets, seed, journal);
        run.know(self.machines.iter().map(|it| Target { name: it.name.clone(), host: it.host }).collect());
        Some(run)
    }
}

impl<'a, H: Host> Driver<'a, H> {
    pub(super) async fn set_up_clients(&'a self, load: &'a Load) -> Result<Clients<'a, H>, Halt> {
        let source = match (&load.client, self.host.new_run()) {
            (Some(process), _) => Source::Own(process),
            (None, Some(run)) => self.set_up(&run).await.map(|()| Source::BuiltIn(run))?,
            (None, None) => unreachable!("a workload without a command has built-in clients"),
        };
        Ok(Clients { driver: self, load, source })
    }

    async fn set_up(&self, run: &Run) -> Result<(), Halt> {
        self.notes().roster.tell_clients(self.system);
        run.follow(self.notes().roster.members.clone());
        let (mut client, limit) = (Client::new(run, 0), self.recovery());
        let set_up = async move {
            let backoff = Backoff::new(limit);
            loop {
                let failure = client.set_up().await.err()?;
                if !backoff.again().await {
                    return Some(failure);
                }
            }
        };
        let Some(failure) = self.host.observe(set_up).await.flatten() else { return Ok(()) };
        let reason = format!("the workload's set-up did not succeed within {limit:?}: {failure}");
        Err(self.suspect("recovery", reason))
    }
}

impl<H: Host> Clients<'_, H> {
    /// Until the final phase, and until all are idle then.
    pub(super) async fn run(&self) -> Result<(), Halt> {
        let host = self.driver.host;
        match &self.source {
            Source::BuiltIn(run) => drop(join(host.run_clients(run), self.work_in_background(run)).await),
            Source::Own(process) => {
                self.driver.notes().live_clients = host.clients();
                join_all((1..=host.clients()).map(|number| self.run_own_client(process, number))).await;
            }
        }
        Ok(())
    }

    async fn work_in_background(&self, run: &Run) {
        let (driver, mut client) = (self.driver, Client::new(run, 0));
        let has_work = run.optional_requests().iter().any(|(request, _)| *request == "background");
        let is_final = || driver.phase() == Phase::Final;
        while has_work && timeout(BACKGROUND_INTERVAL, until(is_final)).await.is_err() {
            let work = async move { (client.work_in_background().await, client) };
            let Some((worked, used)) = driver.host.observe(work).await else { return };
            client = used;
            if let Err(failure) = worked {
                driver.host.note(driver.system.secrets.hide(&format!("background: {failure}")));
            }
        }
    }

    /// Returns once they have shown that the system works.
    pub(super) async fn warm_up(&self) -> Result<Serving, Halt> {
        let complaint = match &self.source {
            Source::BuiltIn(run) => self.wait_for_service(run).await,
            Source::Own(_) => self.wait_for_a_success().await,
        };
        complaint.map_or(Ok(()), |complaint| Err(self.driver.suspect("recovery", complaint)))?;
        let Source::BuiltIn(run) = &self.source else { return Ok(Serving::new()) };
        let answers = self.ask_each_machine(run).await;
        Ok(answers.into_iter().filter(|(_, answer)| answer.is_ok()).map(|(name, _)| name).collect())
    }

    /// After the faults.
    pub(super) async fn recover(&self) -> Result<(), Halt> {
        let complaint = match &self.source {
            Source::BuiltIn(run) => {
                run.start_over();
                let complaint = self.wait_for_service(run).await;
                self.require_of_the_campaign(run);
                complaint
            }
            Source::Own(_) => self.wait_for_a_write().await,
        };
        complaint.map_or(Ok(()), |complaint| Err(self.out_of_service(&complaint)))
    }

    /// What is still wrong when the time for it is up.
    async fn wait_for_service(&self, run: &Run) -> Option<String> {
        timeout(self.driver.recovery(), until(|| run.complaint().is_none())).await.err()?;
        Some(
            run.complaint()?
                + &self.driver.last_lines(&self.driver.system.machines[self.load.targets[0]].name),
        )
    }

    fn require_of_the_campaign(&self, run: &Run) {
        for (request, has_succeeded) in run.optional_requests() {
            let gap = format!("no `{request}` succeeded in any seed; `replay --seed 0 --save DIR` shows why");
            self.driver.host.require(gap, has_succeeded);
        }
    }

    pub(super) fn are_all_damaged(&self) -> bool {
        self.load.targets.iter().all(|index| self.driver.host.is_damaged(*index))
    }

    pub(super) fn out_of_service(&self, complaint: &str) -> Halt {
        if self.are_all_damaged() {
            return Halt::FailedClosed;
        }
        let limit = self.driver.recovery();
        self.driver.violation("recovery", format!("in the {limit:?} that it has to recover, {complaint}"))
    }
}
