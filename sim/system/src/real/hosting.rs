//! Real processes as the driver's host. Their faults last for as long as the load engine runs.

use super::clients::BuiltIn;
use super::cluster::{CLIENTS, Cluster};
use super::faults::LEADER;
use super::history::most_operations;
use super::observer::Observer;
use crate::driver::patience::until;
use crate::driver::{
    ClientCall, ClientEnd, Conclusion, Driver, FaultRecord, Halt, Host, Notes, Output, Phase, Purpose, Spell,
};
use crate::system::{Load, Process, System};
use futures::future::{join, join_all};
use parking_lot::MutexGuard;
use reports::causes::counts_as;
use seedstorm_load::{CancelToken, Started};
use seedstorm_plan::model::Step;
use seedstorm_template::secrets::Secrets;
use seedstorm_workloads::journal::Entry;
use seedstorm_workloads::{Ending, Refused, Run, Users, Workload};
use std::cell::Cell;
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};
use tokio::sync::mpsc::Sender;
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

/// Between two operations of a client that only waits for service.
const PAUSE: Duration = Duration::from_millis(20);
/// Between two questions for the leader over the network. A command costs more, and is run less often.
const LEADER_INTERVAL: Duration = Duration::from_millis(100);
const LEADER_PATIENCE: Duration = Duration::from_millis(400);
const LEADER_COMMAND_PATIENCE: Duration = Duration::from_millis(2500);

/// What the run tells the thread of the load.
pub(super) enum Event {
    /// The system serves, and the load is to begin. The engine answers when it has.
    Ready(oneshot::Sender<Started>),
    Note(String),
}

pub(super) enum Clients {
    BuiltIn(Arc<BuiltIn>),
    /// For each of the user's own, where the ids of its operations go. Only the load's are wanted.
    Own(Vec<Sender<u64>>),
}

pub(super) struct RealHost<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) observer: Option<&'a Observer<'a>>,
    /// Of each workload, and how many they are.
    pub(super) clients: Vec<Clients>,
    pub(super) client_counts: &'a [u8],
    pub(super) faults: &'a [Step],
    pub(super) has_a_schedule: bool,
    pub(super) cancel: &'a CancelToken,
    pub(super) events: mpsc::Sender<Event>,
    pub(super) has_load_begun: Cell<bool>,
    pub(super) not_injected: Cell<Option<String>>,
}

/// Why a run has no result.
pub(super) enum Abort {
    Interrupted,
    NotInjected(String),
}

impl RealHost<'_> {
    /// Tells how the visit is sent by many, and halts if none of its steps can be.
    fn tell_of(&self, users: &Users) -> Result<(), Halt> {
        users.bodies.iter().for_each(|body| self.notes().outputs.overhear(self.system(), body));
        let secrets = self.notes().outputs.secrets(self.system()).clone();
        let refusals = Refused::sentences(&users.refused, &secrets);
        if !users.have_steps() {
            let reasons = refusals.join(". ");
            return Err(Halt::Inconclusive(format!(
                "no step works twice, so there is nothing to send. {reasons}"
            )));
        }
        users.notes.iter().map(|note| secrets.hide(note)).chain(refusals).for_each(|note| self.tell(note));
        Ok(())
    }

    pub(super) async fn play(&self) -> Result<Conclusion, Abort> {
        let driver = Driver::new(self);
        let conclusion = rt::select! {
            conclusion = driver.run() => conclusion,
            never = self.cluster.supervise(|index, end| driver.after_exit(index, end)) => match never {},
            // Before the load, Ctrl-C leaves nothing to report.
            () = until(|| self.cancel.is_cancelled() && !self.has_load_begun.get()) => return Err(Abort::Interrupted),
        };
        self.not_injected.take().map_or(Ok(conclusion), |reason| Err(Abort::NotInjected(reason)))
    }

    /// Returns when the load is over, and every fault is.
    async fn accompany_the_load(&self, run: &Started) -> Result<(), String> {
        let cluster = self.cluster;
        let inject = async |fault: &Step| {
            let injected = cluster.inject(fault, run.begin, &run.faults, &Driver::new(self)).await;
            // The rest of the load would be in vain.
            let injected = injected.inspect_err(|_| self.cancel.cancel());
            injected.map_err(|error| format!("`{}` was not injected: {error}", fault.kind().name()))
        };
        let limit_met = || {
            let limits = cluster.system.loads.iter().map(|load| most_operations(load.workload.kind));
            limits.zip(&cluster.histories).find(|(most, it)| it.entries().len() > *most).map(|(most, _)| most)
        };
        let guard_memory = async {
            until(|| cluster.is_load_over() || limit_met().is_some()).await;
            if let Some(most) = limit_met().filter(|_| !cluster.is_load_over()) {
                self.tell(format!(
                    "the load ends early: the history has {most} operations, all that can be checked"
                ));
                self.cancel.cancel();
                until(|| cluster.is_load_over()).await;
            }
        };
        join(join_all(self.faults.iter().map(inject)), guard_memory).await.0.into_iter().collect()
    }
}

/// Whether a real fault has changed anything cannot be seen, so each one counts from the moment when it is due.
impl FaultRecord for RealHost<'_> {
    fn has_taken_effect(&self, kind: &str, by_ns: u64) -> bool {
        let elapsed_ms = by_ns / 1_000_000;
        self.has_load_begun.get()
            && self.faults.iter().any(|it| counts_as(it.kind().name(), kind) && it.at_ms <= elapsed_ms)
    }
}

impl Host for RealHost<'_> {
    const CAN_RUN_CONTROL: bool = false;

    fn system(&self) -> &System {
        &self.cluster.system
    }

    fn notes(&self) -> MutexGuard<'_, Notes> {
        self.cluster.notes.lock()
    }

    fn now_ns(&self) -> u64 {
        self.cluster.history.now_ns()
    }

    fn origin_ns(&self) -> u64 {
        self.cluster.history.origin_ns()
    }

    fn with_history<T>(&self, load: &Load, look: impl FnOnce(&[Entry]) -> T) -> T {
        look(&self.cluster.histories[load.index].entries())
    }

    async fn prepare_disks(&self) -> Result<(), Halt> {
        self.cluster.prepare_disks().await
    }

    fn start(&self, machine: usize) {
        self.cluster.start_first(machine);
    }

    fn deaths(&self, machine: usize) -> u32 {
        self.cluster.nodes[machine].log.deaths()
    }

    /// The whole run is inside the network of the clients.
    async fn observe<T: Send + 'static>(&self, task: impl Future<Output = T> + Send + 'static) -> Option<T> {
        Some(task.await)
    }

    async fn run_probe(
        &self,
        _: Purpose,
        machine: usize,
        words: &[String],
        limit: Duration,
    ) -> Option<Output> {
        self.cluster.execute_on(machine, words, limit).await
    }

    async fn run_command(
        &self,
        _: Purpose,
        _: &str,
        machine: Option<usize>,
        words: &[String],
        limit: Duration,
    ) -> Option<Output> {
        let cluster = self.cluster;
        if let Some(index) = machine {
            return cluster.execute_on(index, words, limit).await;
        }
        let plain = Process { directory: cluster.system.directory.clone(), ..Process::default() };
        cluster.execute(cluster.observer.as_ref()?, &cluster.launch(&plain, words), limit).await
    }

    async fn run_job(&self, job: usize, limit: Duration) -> Option<Output> {
        self.cluster.run_job(job, limit).await
    }

    fn hide(&self, secrets: &Secrets) {
        self.cluster.histories.iter().for_each(|history| history.hide(secrets));
    }

    async fn restart(&self, machines: &[usize], pause: Duration, meanwhile: impl FnOnce()) {
        let cluster = self.cluster;
        let stopped = join_all(machines.iter().map(|index| cluster.stop(*index, true))).await;
        meanwhile();
        let installed = machines.iter().map(|index| cluster.install_files(*index));
        if let Some(error) = stopped.into_iter().chain(installed).find_map(Result::err) {
            self.notes().halt(Halt::Inconclusive(format!("cannot restart a machine: {error}")));
        }
        sleep(pause).await;
        machines.iter().for_each(|index| cluster.restart(*index));
    }

    async fn wipe(&self, machine: usize) {
        if let Err(halt) = self.cluster.wipe(machine).await {
            self.notes().halt(halt);
        }
    }

    fn leader_pace(&self, is_command: bool) -> (Duration, Duration) {
        if is_command {
            (LEADER_PATIENCE, LEADER_COMMAND_PATIENCE)
        } else {
            (LEADER_INTERVAL, LEADER_PATIENCE)
        }
    }

    fn new_run(&self, load: &Load, workload: Arc<Workload>) -> Option<Run> {
        let Clients::BuiltIn(clients) = &self.clients[load.index] else { return None };
        let history = self.cluster.histories[load.index].clone();
        let run = self.system().new_run(load, workload, clients.seed, history)?;
        Some(clients.run.get_or_init(|| run).clone())
    }

    async fn with_its_flow(&self, load: &Load, workload: Arc<Workload>) -> Result<Arc<Workload>, Halt> {
        if let (Clients::BuiltIn(clients), 0) = (&self.clients[load.index], load.index) {
            let accounts = self.notes().outputs.further_accounts(load);
            if let Some(users) = clients.find_users(accounts, &load.spec.leave_out).await {
                self.tell_of(users)?;
            }
            if let Some(observer) = self.observer {
                observer.alone_until_ns.get_or_init(|| self.now_ns());
                observer.listener.catch_up().await;
            }
        }
        Ok(workload)
    }

    fn clients(&self, load: &Load) -> u32 {
        self.client_counts[load.index].into()
    }

    /// Under faults, the load engine paces those of the first workload, and the others keep their `rate`. Before and
    /// after, they act only until the system has served.
    async fn run_clients(&self, load: &Load, run: &Run) {
        let Clients::BuiltIn(clients) = &self.clients[load.index] else { return };
        let count = self.clients(load).max(load.workload.fewest_clients().into());
        let phase = || self.notes().phase;
        let act = async |_| {
            while phase() != Phase::Final {
                let (is_paced, began) = (phase() == Phase::Faults && load.index > 0, Instant::now());
                let is_timed = phase() == Phase::Recovery && load.workload.max_latency.is_some();
                // Some of its `requests` may begin to work late.
                let is_awaited = phase() == Phase::WarmUp && !run.unexpected_requests().is_empty();
                let is_wanted = is_timed
                    || is_awaited
                    || is_paced
                    || phase() != Phase::Faults && (run.complaint().is_some() || run.is_learning());
                let is_served =
                    is_wanted && clients.act().await.is_some_and(|done| done.ending == Ending::Served);
                let pause = if is_served { PAUSE } else { PAUSE * 10 };
                let turn = Duration::from_secs(count.into()) / load.workload.rate;
                sleep(if is_paced { turn.saturating_sub(began.elapsed()) } else { pause }).await;
            }
        };
        join_all((0..count).map(act)).await;
        clients.pool.wait_until_idle().await;
    }

    async fn call_client(&self, call: ClientCall<'_>, stop: impl Future<Output = ()>) -> Option<ClientEnd> {
        let Clients::Own(completions) = &self.clients[call.load.index] else { return None };
        let completions =
            call.number.checked_sub(1).and_then(|index| completions.get(index as usize).cloned());
        self.cluster.call_client(call, completions, stop).await
    }

    fn first_client(&self, _: &Load) -> String {
        CLIENTS.to_owned()
    }

    async fn inject_faults(&self) -> Result<(), Halt> {
        let limit = self.cluster.system.faults.recovery;
        let needs_leader = self.faults.iter().any(|fault| fault.action.machines().contains(&LEADER));
        let known = timeout(limit, until(|| !needs_leader || self.notes().leaders.latest().is_some())).await;
        known.map_err(|_| {
            Halt::Inconclusive(format!("the `leader` probe named no machine within {limit:?}"))
        })?;

        let (started, start) = oneshot::channel();
        self.has_load_begun.set(true);
        let _ = self.events.send(Event::Ready(started));
        let run = start.await.map_err(|_| Halt::Inconclusive("the load did not begin".into()))?;
        self.accompany_the_load(&run).await.map_err(|reason| {
            self.not_injected.set(Some(reason.clone()));
            Halt::Inconclusive(reason)
        })?;
        if let Clients::BuiltIn(clients) = &self.clients[0] {
            clients.check_the_traffic(self, &self.system().loads[0], self.has_a_schedule)?;
        }
        self.cluster.restart_the_excused().await.map_err(|error| Halt::Inconclusive(error.to_string()))
    }

    fn has_had_faults(&self) -> bool {
        self.has_load_begun.get() && !self.faults.is_empty()
    }

    fn spells(&self) -> Vec<Spell> {
        self.cluster.spells.lock().clone()
    }

    /// The load goes on to its end, and its faults with it.
    fn can_end(&self) -> bool {
        !self.has_load_begun.get() || self.notes().phase != Phase::Faults
    }

    fn tell(&self, text: String) {
        let _ = self.events.send(Event::Note(text));
    }
}
