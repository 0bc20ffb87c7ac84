//! One run, as the system goes through it. It has to work before anything is done to it: until then, whatever goes
//! wrong says that the file is wrong, and not that the system is.

use super::clients::Pool;
use super::cluster::{Cluster, Halt};
use super::history::{most_operations, stored_writes};
use super::own_client::Listener;
use crate::common::patience::{Backoff, SETTLING, until};
use crate::common::verdict::Review;
use crate::system::{Load, Process};
use futures::future::{join, join_all};
use reports::model::LoadConsistency;
use seedstorm_load::{CancelToken, Started};
use seedstorm_plan::Fault;
use seedstorm_workloads::journal::Entry;
use seedstorm_workloads::spec::Kind;
use std::cell::Cell;
use std::future::pending;
use std::sync::{Arc, mpsc};
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

/// What the run tells the thread of the load.
pub(super) enum Event {
    /// The system serves.
    Ready,
    Note(String),
}

pub(super) enum Clients<'a> {
    BuiltIn(Arc<Pool>),
    Own(&'a Process),
}

pub(super) struct Play<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) load: &'a Load,
    pub(super) clients: Clients<'a>,
    pub(super) faults: &'a [Fault],
    pub(super) cancel: &'a CancelToken,
    pub(super) events: mpsc::Sender<Event>,
    /// When the last round of final reads began, once one has succeeded.
    pub(super) final_reads_ns: Cell<Option<u64>>,
}

/// Why a run has no result.
pub(super) enum Abort {
    /// The cluster's notes say why.
    NeverServed,
    Interrupted,
    NotInjected(String),
}

impl Play<'_> {
    /// The findings are in the cluster's notes. `listeners` are those of the user's own clients.
    pub(super) async fn play(
        &self,
        listeners: Vec<Listener>,
        started: oneshot::Receiver<Started>,
    ) -> Result<Option<LoadConsistency>, Abort> {
        let cluster = self.cluster;
        let watch = async {
            join(cluster.supervise(), cluster.follow_the_leader()).await;
        };
        let is_complete = rt::select! {
            ended = self.go_through_the_phases(listeners, started) => ended?,
            () = watch => false,
        };
        let history = cluster.history.entries();
        let (findings, doubt) = self.review(&history).findings(is_complete);
        let notes = &mut *cluster.notes.lock();
        notes.findings.extend(findings);
        notes.doubt = notes.doubt.take().or(doubt);
        let final_reads_ns =
            self.final_reads_ns.get().filter(|_| is_complete && self.load.workload.kind == Kind::Set);
        Ok(final_reads_ns.and_then(|moment| stored_writes(&history, moment)))
    }

    fn review<'a>(&'a self, history: &'a [Entry]) -> Review<'a> {
        let (final_reads_ns, origin_ns) = (self.final_reads_ns.get(), self.cluster.history.origin_ns());
        Review { workload: &self.load.workload, history, final_reads_ns, origin_ns }
    }

    fn note(&self, text: impl Into<String>) {
        let _ = self.events.send(Event::Note(text.into()));
    }

    /// False if `phase` has halted the run, or something else has meanwhile.
    async fn survives(&self, phase: impl Future<Output = Result<(), Halt>>) -> bool {
        rt::select! {
            ended = phase => ended.map_err(|halt| self.cluster.halt(halt)).is_ok() && !self.cluster.is_halted(),
            () = until(|| self.cluster.is_halted()) => false,
        }
    }

    /// Before the load, where Ctrl-C leaves nothing to report.
    async fn prepare(&self, phase: impl Future<Output = Result<(), Halt>>) -> Result<(), Abort> {
        rt::select! {
            is_well = self.survives(phase) => is_well.then_some(()).ok_or(Abort::NeverServed),
            () = until(|| self.cancel.is_cancelled()) => Err(Abort::Interrupted),
        }
    }

    /// True if the history has its final reads.
    async fn go_through_the_phases(
        &self,
        listeners: Vec<Listener>,
        started: oneshot::Receiver<Started>,
    ) -> Result<bool, Abort> {
        let cluster = self.cluster;
        self.prepare(self.start()).await?;
        let clients = async {
            match &self.clients {
                Clients::BuiltIn(pool) => rt::select! {
                    () = pool.work_in_background() => {}
                    () = until(|| cluster.notes.lock().is_final) => pool.wait_until_idle().await,
                },
                Clients::Own(process) => {
                    join_all(listeners.into_iter().map(|it| cluster.run_own_client(process, it))).await;
                }
            }
            Ok(())
        };
        let load = async {
            self.prepare(self.warm_up()).await?;
            let _ = self.events.send(Event::Ready);
            self.inject_faults(&started.await.map_err(|_| Abort::Interrupted)?).await?;
            let has_recovered = self.survives(self.recover()).await;
            cluster.notes.lock().is_final = true;
            Ok(has_recovered)
        };
        let (has_recovered, ()) = futures::try_join!(load, clients)?;
        let is_complete = has_recovered && self.survives(self.read_finally()).await;
        if is_complete {
            self.survives(cluster.check_invariants_finally()).await;
        }
        Ok(is_complete)
    }

    async fn start(&self) -> Result<(), Halt> {
        self.cluster.start_machines().await?;
        self.cluster.wait_until_all_are_ready().await?;
        match &self.clients {
            Clients::BuiltIn(pool) => pool.set_up(self.cluster.system.faults.recovery).await,
            Clients::Own(_) => Ok(()),
        }
    }

    async fn wait_for_service(&self, pool: &Pool) -> Option<String> {
        let complaint = pool.wait_for_service(self.cluster.system.faults.recovery).await?;
        Some(complaint + &self.cluster.nodes[self.load.targets[0]].log.last_lines())
    }

    async fn warm_up(&self) -> Result<(), Halt> {
        let (cluster, limit) = (self.cluster, self.cluster.system.faults.recovery);
        let complaint = match &self.clients {
            Clients::BuiltIn(pool) => self.wait_for_service(pool).await,
            Clients::Own(_) => cluster.wait_for_a_success().await,
        };
        complaint.map_or(Ok(()), |complaint| Err(Halt::Inconclusive(complaint)))?;
        let is_needed =
            self.faults.iter().any(|fault| fault.kind.machines().contains(&super::faults::LEADER));
        let known = timeout(limit, until(|| !is_needed || cluster.leaders.lock().latest().is_some())).await;
        known.map_err(|_| Halt::Inconclusive(format!("the `leader` probe named no machine within {limit:?}")))
    }

    /// Returns when the load is over, and every fault is.
    async fn inject_faults(&self, run: &Started) -> Result<(), Abort> {
        let cluster = self.cluster;
        let inject = async |fault: &Fault| {
            let injected = cluster.inject(fault, run.begin, &run.faults).await;
            // The rest of the load would be in vain.
            let injected = injected.inspect_err(|_| self.cancel.cancel());
            injected.map_err(|error| {
                Abort::NotInjected(format!("`{}` was not injected: {error}", fault.kind.name()))
            })
        };
        let most = most_operations(self.load.workload.kind);
        let guard_memory = async {
            until(|| cluster.history.entries().len() > most).await;
            self.note(format!(
                "the load ends early: the history has {most} operations, all that can be checked"
            ));
            self.cancel.cancel();
            pending::<()>().await;
        };
        let load = async {
            rt::select! {
                () = until(|| cluster.notes.lock().is_healing) => {}
                () = guard_memory => {}
            }
        };
        let (injected, ..) =
            futures::join!(join_all(self.faults.iter().map(inject)), cluster.watch_invariants(), load);
        injected.into_iter().collect()
    }

    async fn recover(&self) -> Result<(), Halt> {
        let (cluster, limit) = (self.cluster, self.cluster.system.faults.recovery);
        cluster.restart_the_excused().await.map_err(|error| Halt::Inconclusive(error.to_string()))?;
        cluster.wait_until_all_are_ready().await?;
        let complaint = match &self.clients {
            Clients::BuiltIn(pool) => {
                pool.run.start_over();
                self.wait_for_service(pool).await
            }
            // A client that was cut off may hold the lock for good.
            Clients::Own(_) if matches!(self.load.workload.kind, Kind::Mutex | Kind::Availability) => None,
            Clients::Own(_) => cluster.wait_for_a_write().await,
        };
        complaint.map_or(Ok(()), |it| {
            Err(Halt::violation("recovery", format!("in the {limit:?} after the load, {it}")))
        })
    }

    async fn read_finally(&self) -> Result<(), Halt> {
        let (cluster, limit) = (self.cluster, self.cluster.system.faults.recovery);
        let read = async || match &self.clients {
            Clients::Own(process) => cluster.call_finally(process, self.load.workload.kind).await,
            Clients::BuiltIn(pool) => pool
                .run
                .read_finally()
                .await
                .err()
                .map(|last| format!("no final read succeeded; the last: {last}")),
        };
        for (round, percent) in SETTLING.into_iter().enumerate() {
            if round == 1 {
                self.note(format!("writes are missing; reading again for {limit:?}, the file's `recovery`"));
            }
            sleep(limit * percent / 100).await;
            self.final_reads_ns.set(Some(cluster.history.now_ns()));
            let backoff = Backoff::new(limit);
            while let Some(complaint) = read().await {
                if !backoff.again().await {
                    return Err(Halt::Inconclusive(complaint));
                }
            }
            let is_last = round + 1 == SETTLING.len();
            if is_last || !self.review(&cluster.history.entries()).may_be_lagging() {
                break;
            }
        }
        Ok(())
    }
}
