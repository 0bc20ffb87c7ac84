//! A workload from its set-up until the system has recovered: it must serve before the faults, and again after them.

use super::findings::Found;
use super::patience::{Backoff, GLANCE, until};
use super::{Driver, Halt, Host, Phase};
use crate::system::{Load, Process};
use futures::future::{join, join_all};
use rt::time::timeout;
use seedstorm_story::dumps::steady_part;
use seedstorm_workloads::journal::{Entry, Journal};
use seedstorm_workloads::spec::Kind;
use seedstorm_workloads::{Client, Run, Target, Workload};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

const BACKGROUND_INTERVAL: Duration = Duration::from_secs(1);
/// A service may answer some requests before it has reached the database that the others need.
const LATE_REQUESTS: Duration = Duration::from_secs(3);
/// Of the machines that the clients do not talk to, for a system that does not serve.
const MOST_ERRORS: usize = 2;

pub(super) enum Source<'a> {
    BuiltIn(Run),
    Own(&'a Process),
    /// The user's own, which only drives.
    Suite(&'a Process),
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
    pub(crate) fn new_run(
        &self,
        load: &Load,
        workload: Arc<Workload>,
        seed: u64,
        journal: Arc<dyn Journal>,
    ) -> Option<Run> {
        let machines = load.targets.iter().map(|index| &self.machines[*index]);
        let targets = machines.map(|it| Target { name: it.name.clone(), host: it.host }).collect();
        let run = Run::new(workload, targets, seed, journal);
        let names = self.machines.iter().map(|it| (&it.name, it.host));
        let aliases = self.machines.iter().flat_map(|it| it.aliases.iter().map(|alias| (alias, it.host)));
        run.know(names.chain(aliases).map(|(name, host)| Target { name: name.clone(), host }).collect());
        (load.client.is_none() || load.workload.kind == Kind::Flows).then_some(run)
    }
}

impl<'a, H: Host> Driver<'a, H> {
    pub(super) async fn set_up_clients(&'a self, load: &'a Load) -> Result<Clients<'a, H>, Halt> {
        let workload = self.notes().outputs.workload(load).map_err(|it| Halt::Inconclusive(it.cause))?;
        let source = match (&load.client, self.host.new_run(load, workload.clone())) {
            // Only the simulation hears the requests of a suite.
            (Some(process), Some(_)) if !H::CAN_RUN_CONTROL => Source::Suite(process),
            (_, Some(run)) if workload.kind == Kind::Flows => {
                self.set_up(load, &run).await?;
                let run =
                    self.host.new_run(load, self.host.with_its_flow(load, workload).await?).unwrap_or(run);
                run.follow(self.notes().roster.members.clone());
                Source::BuiltIn(run)
            }
            (Some(process), _) if load.workload.kind == Kind::Driver => Source::Suite(process),
            (Some(process), _) => Source::Own(process),
            (None, Some(run)) => self.set_up(load, &run).await.map(|()| Source::BuiltIn(run))?,
            (None, None) => unreachable!("a workload without a command has built-in clients"),
        };
        Ok(Clients { driver: self, load, source })
    }

    pub(super) async fn put_on_trial(&self, load: &Load) -> Result<(), Halt> {
        let workload = self.notes().outputs.workload(load).map_err(|it| Halt::Inconclusive(it.cause))?;
        if let Some(run) = self.host.new_run(load, workload.clone()) {
            self.set_up(load, &run).await?;
        }
        self.host.hold_a_trial(load, workload).await
    }

    /// A flow is sent while it is set up.
    pub(super) async fn try_the_workloads(&'a self) -> Result<(), Halt> {
        for load in &self.system.loads {
            let clients = self.set_up_clients(load).await?;
            let failing = match &clients.source {
                _ if load.workload.kind == Kind::Flows => continue,
                Source::BuiltIn(run) => self.host.try_each_request(load, run).await,
                _ => rt::select! {
                    warm = clients.warm_up() => warm.map(|_| Vec::new())?,
                    never = async { let _ = clients.run().await; std::future::pending().await } => never,
                },
            };
            if !failing.is_empty() {
                return Err(clients.inconclusive(format!(
                    "these requests do not work: {}. Compare them with their replies",
                    failing.join(", ")
                )));
            }
        }
        Ok(())
    }

    async fn set_up(&self, load: &Load, run: &Run) -> Result<(), Halt> {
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
        Err(self.suspect(self.unanswered("setup", reason).about(self.system, load)))
    }
}

impl<H: Host> Clients<'_, H> {
    pub(super) fn with_history<T>(&self, look: impl FnOnce(&[Entry]) -> T) -> T {
        self.driver.host.with_history(self.load, look)
    }

    /// A finding of `recovery` that this workload has made.
    pub(super) fn failure(&self, request: Option<&str>, complaint: &str) -> Found {
        self.driver.notes().culprit.get_or_insert(self.load.index);
        let mut found = self.driver.found("recovery", complaint.to_owned());
        found.signature.request = request.map(str::to_owned);
        found.about(self.driver.system, self.load)
    }

    /// See [`Driver::suspect`]. A request that has worked and now hangs needs no control: the file is right.
    pub(super) fn suspect(&self, request: Option<&str>, complaint: String) -> Halt {
        let health = if let Source::BuiltIn(run) = &self.source { run.health() } else { Default::default() };
        let is_answered = request.and_then(|it| health.get(it)).is_some_and(|it| !it.is_silent);
        let hung =
            health.iter().filter(|(_, it)| it.hangs()).min_by_key(|(name, _)| Some(name.as_str()) != request);
        match hung.filter(|_| !is_answered) {
            Some((name, _)) => {
                let evidence = format!("`{name}` has worked, and now hangs: {complaint}");
                self.driver.violation(self.failure(request.or(Some(name)), &evidence))
            }
            None => self.driver.suspect(self.failure(request, &complaint)),
        }
    }

    pub(super) fn inconclusive(&self, reason: String) -> Halt {
        self.driver.notes().culprit.get_or_insert(self.load.index);
        Halt::Inconclusive(self.driver.system.about(self.load, &reason))
    }

    /// Until the final phase, and until all are idle then.
    pub(super) async fn run(&self) -> Result<(), Halt> {
        let (host, load) = (self.driver.host, self.load);
        self.driver.notes().of(load).live_clients = host.clients(load);
        let numbers = 1..=host.clients(load);
        match &self.source {
            Source::BuiltIn(run) => {
                join(host.run_clients(load, run), self.work_in_background(run)).await;
            }
            Source::Own(process) => drop(join_all(numbers.map(|it| self.run_own_client(process, it))).await),
            Source::Suite(process) => drop(join_all(numbers.map(|it| self.run_suite(process, it))).await),
        }
        Ok(())
    }

    async fn work_in_background(&self, run: &Run) {
        let (driver, mut client) = (self.driver, Client::new(run, 0));
        let has_work = run.optional_requests().iter().any(|(request, _)| *request == "background");
        let is_final = || driver.phase() == Phase::Final;
        while has_work && timeout(BACKGROUND_INTERVAL, until(is_final)).await.is_err() {
            driver.host.rest().await;
            let work = async move { (client.work_in_background().await, client) };
            let Some((worked, used)) = driver.host.observe(work).await else { return };
            client = used;
            if let Err(failure) = worked {
                driver.host.note(driver.hide(&format!("background: {failure}")));
            }
        }
    }

    /// Returns once they have shown that the system works.
    pub(super) async fn warm_up(&self) -> Result<Serving, Halt> {
        let complaint = match &self.source {
            Source::BuiltIn(run) => self.wait_for_service(run).await.pop(),
            Source::Own(_) => self.wait_for_a_success().await.map(|complaint| (None, complaint)),
            Source::Suite(_) => self.try_the_suite().await.map(|()| None)?,
        };
        complaint.map_or(Ok(()), |(request, complaint)| Err(self.suspect(request.as_deref(), complaint)))?;
        let Source::BuiltIn(run) = &self.source else { return Ok(Serving::new()) };
        self.learn_what_works(run).await;
        if run.ignored_rows() > 0 {
            let clause = self
                .driver
                .system
                .about(self.load, "the rows that were there before the clients were not checked");
            self.driver.notes().record.omissions.insert(clause);
        }
        let answers = self.ask_each_machine(run).await;
        Ok(answers.into_iter().filter(|(_, answer)| answer.is_ok()).map(|(name, _)| name).collect())
    }

    /// Of the workload's `requests`, if it has any.
    async fn learn_what_works(&self, run: &Run) {
        let driver = self.driver;
        if run.is_learning() {
            self.comes_within_recovery(run, || !run.is_learning()).await;
        }
        let do_all_work = || {
            run.expect_what_works();
            run.unexpected_requests().is_empty()
        };
        if !do_all_work() {
            let _ = timeout(LATE_REQUESTS, until(do_all_work)).await;
        }
        for (request, failure) in run.unexpected_requests() {
            let hint =
                format!("`{request}` did not work three times before the faults, so it need not after them");
            let hint = driver.hide(&driver.system.about(self.load, &hint));
            let remark =
                driver.hide(&format!("the last failure of `{request}` before the faults: {failure}"));
            driver.notes().remarks.insert(remark);
            driver.notes().record.omissions.insert(hint);
        }
    }

    /// After the faults.
    pub(super) async fn recover(&self) -> Result<(), Halt> {
        let run = match &self.source {
            Source::BuiltIn(run) => run,
            Source::Own(_) => {
                return self
                    .wait_for_a_write()
                    .await
                    .map_or(Ok(()), |it| Err(self.out_of_service(None, &it)));
            }
            Source::Suite(_) => return self.recover_for_the_suite().await,
        };
        run.start_over();
        let mut complaints = self.wait_for_service(run).await;
        // What is proven comes before what is only suspected.
        let health = run.health();
        complaints.sort_by_key(|(request, _)| {
            !request.as_ref().and_then(|it| health.get(it)).is_some_and(|it| it.hangs())
        });
        self.require_of_the_campaign(run);
        let is_partial = run.serves_in_part() && !self.are_all_damaged();
        for (request, complaint) in &complaints {
            if !is_partial {
                // Where several requests fail together, none of them is the cause.
                return Err(
                    self.out_of_service(request.as_deref().filter(|_| complaints.len() == 1), complaint)
                );
            }
            // The workload's other requests may have taken away what this one needs.
            self.driver.unless_known(self.suspect(request.as_deref(), self.too_late(complaint)))?;
            request.iter().for_each(|request| run.stop_expecting(request));
        }
        Ok(())
    }

    /// What is still wrong when the time for it is up, each with its request.
    async fn wait_for_service(&self, run: &Run) -> Vec<(Option<String>, String)> {
        if self.comes_within_recovery(run, || run.complaint().is_none()).await {
            return Vec::new();
        }
        let lines = |request: &Option<String>| {
            self.last_lines_for(request.as_ref().and_then(|it| run.health().remove(it)).map(|it| it.machine))
        };
        run.complaints()
            .into_iter()
            .map(|(request, text)| (request.clone(), text + &lines(&request)))
            .collect()
    }

    /// The time in which a flow waits for a result does not count, as long as the system answers.
    async fn comes_within_recovery(&self, run: &Run, holds: impl Fn() -> bool) -> bool {
        let (polled, mut overtime) = (Cell::new(Duration::ZERO), Duration::ZERO);
        let has_ended = || {
            if run.is_polling() {
                polled.update(|time| time + GLANCE);
            }
            holds() || run.has_failed_in_overtime()
        };
        let mut left = self.driver.recovery();
        while timeout(left, until(has_ended)).await.is_err() {
            left = polled.get().min(run.longest_polling()) - overtime;
            // Each try begins with a glance, which stands for no time.
            if left <= GLANCE {
                return false;
            }
            if overtime.is_zero() {
                run.begin_overtime();
            }
            overtime += left;
        }
        self.driver.notes().of(self.load).polled = polled.get();
        holds()
    }

    /// Those of the machine that has failed last. The mistake may be behind it, so the errors of others follow.
    fn last_lines_for(&self, asked: Option<String>) -> String {
        let (driver, machines) = (self.driver, &self.driver.system.machines);
        let (mut targets, first) = (self.load.targets.iter().copied(), self.load.targets[0]);
        let asked = targets.find(|it| asked.as_ref() == Some(&machines[*it].name)).unwrap_or(first);
        let [own, of_first] = [asked, first].map(|index| driver.last_lines(&machines[index].name));
        driver.notes().synonyms.extend((asked != first).then(|| [own.clone(), of_first]));
        let error = |index: usize| {
            let (name, deaths) = (&machines[index].name, driver.host.deaths(index));
            let notes = driver.notes();
            let is_banner = |line: &str| steady_part(line).is_some_and(|part| notes.banners.contain(part));
            let error = notes.life(name, deaths, 0).error_beyond("", is_banner)?;
            Some(format!("\nThe last error of {name}:{error}"))
        };
        let behind = (0..machines.len()).filter(|index| !self.load.targets.contains(index));
        [own].into_iter().chain(behind.filter_map(error).take(MOST_ERRORS)).collect()
    }

    fn require_of_the_campaign(&self, run: &Run) {
        for (request, has_succeeded) in run.optional_requests() {
            let gap = format!("no `{request}` succeeded in any seed; `replay --seed 0 --save DIR` shows why");
            self.driver.host.require(self.driver.system.about(self.load, &gap), has_succeeded);
        }
    }

    pub(super) fn are_all_damaged(&self) -> bool {
        self.load.targets.iter().all(|index| self.driver.host.is_damaged(*index))
    }

    pub(super) fn out_of_service(&self, request: Option<&str>, complaint: &str) -> Halt {
        if self.are_all_damaged() {
            return Halt::FailedClosed;
        }
        self.driver.violation(self.failure(request, &self.too_late(complaint)))
    }

    pub(super) fn too_late(&self, complaint: &str) -> String {
        format!("in the {:?} that it has to recover, {complaint}", self.driver.recovery())
    }
}
