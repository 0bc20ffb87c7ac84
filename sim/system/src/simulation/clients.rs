//! The workload from its set-up to its final reads: service must resume when the faults have ended.

use super::CLIENT_COUNT;
use super::context::{Context, Halt, Phase};
use crate::common::patience::{Backoff, SETTLING, until};
use crate::system::{Load, Process};
use futures::future::join_all;
use rt::task::JoinHandle;
use rt::time::{Instant, sleep, sleep_until, timeout};
use seedstorm_workloads::spec::Kind;
use seedstorm_workloads::{Client, Run, Target};
use std::sync::Arc;
use std::time::Duration;

enum Driver<'a> {
    BuiltIn(Run),
    Own(&'a Process),
}

pub(super) struct Clients<'a> {
    context: &'a Context,
    load: &'a Load,
    driver: Driver<'a>,
    tasks: Vec<JoinHandle<()>>,
}

impl Context {
    /// Returns once they have shown that the system works.
    pub(super) async fn start_clients<'a>(&'a self, load: &'a Load) -> Result<Clients<'a>, Halt> {
        let count =
            self.plan.knobs.get(CLIENT_COUNT).map_or(load.workload.clients.into(), |count| *count as u32);
        let driver = match &load.client {
            Some(process) => Driver::Own(process),
            None => Driver::BuiltIn(self.set_up(load).await?),
        };
        // Shrinking takes clients away, and leaves the pace of the others as it was.
        let pace = Duration::from_secs(load.workload.clients.into()) / load.workload.rate;
        let start = |number| match &driver {
            Driver::Own(process) => {
                self.stage.client(self.clone().run_own_client((*process).clone(), number, load.workload.kind))
            }
            Driver::BuiltIn(run) => {
                self.stage.client(self.clone().repeat(Client::new(run, number), number, pace))
            }
        };
        let clients = Clients { context: self, load, tasks: (1..=count).map(start).collect(), driver };
        match clients.wait_for_service().await {
            None => Ok(clients),
            Some(complaint) => Err(self.doubt("recovery", complaint)),
        }
    }

    async fn set_up(&self, load: &Load) -> Result<Run, Halt> {
        let machines = load.targets.iter().map(|index| &self.system.machines[*index]);
        let targets = machines.map(|it| Target { name: it.name.clone(), host: it.host }).collect();
        let run = Run::new(load.workload.clone(), targets, self.plan.seed, Arc::new(self.clone()));
        let (mut client, limit) = (Client::new(&run, 0), self.system.faults.recovery);
        let set_up = async move {
            let backoff = Backoff::new(limit);
            loop {
                let failure = client.set_up().await.err()?;
                if !backoff.again().await {
                    return Some(failure);
                }
            }
        };
        if let Some(failure) = self.on(self.observer(), set_up).await.flatten() {
            return Err(self.doubt(
                "recovery",
                format!("the workload's set-up did not succeed within {limit:?}: {failure}"),
            ));
        }
        self.stage
            .world()
            .spawn_on(self.observer(), self.clone().repeat(Client::new(&run, 0), 0, Duration::from_secs(1)));
        Ok(run)
    }

    /// Client 0 does the work in the background.
    async fn repeat(self, mut client: Client, number: u32, pace: Duration) {
        let (mut rng, mut began) = (self.stage.rng(number), Instant::now());
        loop {
            sleep_until(began + rng.duration(Duration::ZERO, 2 * pace.max(client.backoff()))).await;
            began = Instant::now();
            match number {
                _ if self.phase() == Phase::Final => return,
                0 => {
                    if let Err(failure) = client.work_in_background().await {
                        self.stage
                            .timeline()
                            .note(self.system.secrets.hide(&format!("background: {failure}")));
                    }
                }
                _ => client.act().await,
            }
        }
    }
}

impl Clients<'_> {
    /// What is still wrong when the time for it is up.
    async fn wait_for_service(&self) -> Option<String> {
        let Context { system, .. } = self.context;
        let complaint = || match &self.driver {
            Driver::BuiltIn(run) => run.complaint(),
            Driver::Own(_) => {
                (self.context.notes().successes == 0).then(|| "the client printed no \"ok\"".to_owned())
            }
        };
        timeout(system.faults.recovery, until(|| complaint().is_none())).await.err()?;
        let witness = match self.driver {
            Driver::BuiltIn(_) => system.machines[self.load.targets[0]].name.clone(),
            Driver::Own(_) => self.context.first_client(),
        };
        Some(complaint()? + &self.context.last_lines(&witness))
    }

    fn out_of_service(&self, complaint: &str) -> Halt {
        let (context, limit) = (self.context, self.context.system.faults.recovery);
        if self.load.targets.iter().all(|index| context.is_damaged(*index)) {
            return Halt::FailedClosed;
        }
        context.violation("recovery", format!("in the {limit:?} after the last fault, {complaint}"))
    }

    /// Stops them, and checks their history; as far as it goes if the system has not `recovered`.
    pub(super) async fn finish(mut self, recovered: Result<(), Halt>) -> Result<(), Halt> {
        let ended = if recovered.is_ok() { self.stop_and_read().await } else { recovered };
        if let Driver::BuiltIn(run) = &self.driver {
            for (request, has_succeeded) in run.optional_requests() {
                self.context.require(
                    format!("no `{request}` succeeded in any seed; `replay --seed 0 --save DIR` shows why"),
                    has_succeeded,
                );
            }
        }
        let judged = self.context.judge(&self.load.workload, ended.is_ok());
        ended.and(judged)
    }

    async fn stop_and_read(&mut self) -> Result<(), Halt> {
        let complaint = match &self.driver {
            Driver::BuiltIn(run) => {
                run.start_over();
                self.wait_for_service().await
            }
            // A client that was cut off may hold the lock for good.
            Driver::Own(_) if matches!(self.load.workload.kind, Kind::Mutex | Kind::Availability) => None,
            Driver::Own(_) => {
                self.context.wait_for_a_write(|| !self.tasks.iter().all(JoinHandle::is_finished)).await
            }
        };
        complaint.map_or(Ok(()), |complaint| Err(self.out_of_service(&complaint)))?;
        self.context.notes().phase = Phase::Final;
        join_all(std::mem::take(&mut self.tasks)).await;
        for percent in SETTLING {
            sleep(self.context.system.faults.recovery * percent / 100).await;
            self.context.notes().final_reads_ns = Some(self.context.stage.world().now_ns());
            let backoff = Backoff::new(self.context.system.faults.recovery);
            while let Some(complaint) = self.read_finally().await {
                if !backoff.again().await {
                    return Err(self.never_read(&complaint));
                }
            }
            if !self.context.may_be_lagging(&self.load.workload) {
                break;
            }
        }
        Ok(())
    }

    /// The final reads have never been seen to work, so the mistake may be the file's or the client's.
    fn never_read(&self, complaint: &str) -> Halt {
        match self.out_of_service(complaint) {
            Halt::Violation(_) => self.context.doubt("recovery", complaint.to_owned()),
            excused => excused,
        }
    }

    /// Why it has failed, if it has.
    async fn read_finally(&self) -> Option<String> {
        match &self.driver {
            Driver::Own(process) => self.context.call_finally(process, self.load.workload.kind).await,
            Driver::BuiltIn(run) => {
                let run = run.clone();
                let failure = self
                    .context
                    .on(self.context.observer(), async move { run.read_finally().await })
                    .await?
                    .err()?;
                Some(format!("no final read succeeded; the last: {failure}"))
            }
        }
    }
}
