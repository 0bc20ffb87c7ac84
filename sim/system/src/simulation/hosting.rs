//! The simulation as the driver's host.

use super::context::Context;
use super::history::in_order;
use super::rate::Pace;
use crate::driver::{
    ClientCall, ClientEnd, Control, Errand, Halt, Host, Leeway, Notes, Output, Phase, Purpose, Spell,
    TestCommands, last_lines,
};
use crate::search::ON_TRIAL;
use crate::system::{Load, System};
use check::history::Outcome;
use futures::future::{OptionFuture, join_all};
use parking_lot::MutexGuard;
use rt::sim::machine::MachineId;
use rt::sim::net::{Address, SocketState};
use seedstorm::guest::{self, Command, Exit};
use seedstorm::nemesis::{FaultSpan, Reach};
use seedstorm::plan::model::Property;
use seedstorm::plan::{Group, Kind};
use seedstorm_template::secrets::Secrets;
use seedstorm_workloads::journal::Entry;
use seedstorm_workloads::{Client, Run, Workload};
use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

/// Between two questions for the leader, and for the answer to one.
const LEADER_INTERVAL: Duration = Duration::from_millis(400);

impl Host for Context {
    const CAN_RUN_CONTROL: bool = true;

    fn system(&self) -> &System {
        &self.system
    }

    fn notes(&self) -> MutexGuard<'_, Notes> {
        self.shared.notes.lock()
    }

    fn now_ns(&self) -> u64 {
        self.stage.world().now_ns()
    }

    fn with_history<T>(&self, load: &Load, look: impl FnOnce(&[Entry]) -> T) -> T {
        look(&in_order(self.operations[load.index].history()))
    }

    fn start(&self, machine: usize) {
        self.start_machine(machine);
    }

    fn note_first_ready(&self, machine: usize) {
        let name = &self.system.machines[machine].name;
        self.shared.tally.lock().ready_ns.entry(name.clone()).or_insert(self.now_ns());
        self.stage.end_first_start(name);
    }

    fn deaths(&self, machine: usize) -> u32 {
        let world = self.stage.world();
        world.machine_named(&self.system.machines[machine].name).map_or(0, |id| world.deaths(id))
    }

    fn is_damaged(&self, machine: usize) -> bool {
        let name = &self.system.machines[machine].name;
        // Asking for the nemesis any earlier would appoint the stage's own.
        self.phase() > Phase::Start
            && (self.stage.nemesis().fault_log().spans.iter()).any(|span| span.has_hit(name, Group::Damage))
    }

    fn spin(&self, machine: usize) -> Option<String> {
        let world = self.stage.world();
        guest::threads::spin(world, world.machine_named(&self.system.machines[machine].name)?)
    }

    fn open_ports(&self, machine: usize) -> Vec<u16> {
        let world = self.stage.world();
        let sockets = world.machine_named(&self.system.machines[machine].name).map(|id| world.sockets(id));
        let listeners = sockets.into_iter().flatten().filter(|it| it.state == SocketState::Listening);
        let port = |it: Address| {
            if let Address::Ip(it) = it { (!it.ip().is_loopback()).then_some(it.port()) } else { None }
        };
        Vec::from_iter(BTreeSet::from_iter(listeners.filter_map(|it| port(it.local))))
    }

    async fn observe<T: Send + 'static>(&self, task: impl Future<Output = T> + Send + 'static) -> Option<T> {
        self.on(self.observer(), task).await
    }

    async fn run_probe(
        &self,
        purpose: Purpose,
        machine: usize,
        words: &[String],
        limit: Duration,
    ) -> Option<Output> {
        let command = self.command_on(purpose, machine, words).quiet();
        Some(self.output(&self.execute(self.machine(machine), command, limit).await?))
    }

    async fn run_command(
        &self,
        purpose: Purpose,
        name: &str,
        machine: Option<usize>,
        words: &[String],
        limit: Duration,
    ) -> Option<Output> {
        let (place, command) = self.placed(purpose, machine, words);
        // A reused start has read the clock long ago, and nothing confirms an invariant that holds.
        let is_watching = self.phase() == Phase::Faults && self.errand() == Errand::Faults;
        let command = if purpose == Purpose::Look && !is_watching { command.afresh() } else { command };
        Some(self.output(&self.run_check(name, place, command, limit).await?))
    }

    async fn run_job(&self, job: usize, limit: Duration) -> Option<Output> {
        let (job, world) = (&self.system.jobs[job], self.stage.world());
        // It is none of the stage's machines, so no fault knows it.
        let place = || world.add_machine(&job.name, job.host, std::future::pending::<()>);
        let place = world.machine_named(&job.name).unwrap_or_else(place);
        self.connect(job, place);
        let command = self.installed(job, &job.process, &job.process.words).main();
        // Whether it prints a secret is known only at its end.
        let command =
            if self.system.outputs_of(&job.name).next().is_some() { command.quiet() } else { command };
        let output = self.run_check(&format!("job {}", job.name), place, command, limit).await?;
        if output.exit.success() {
            world.unmount_volumes(place);
        }
        Some(self.output(&output))
    }

    fn hide(&self, secrets: &Secrets) {
        secrets.all().for_each(|secret| guest::inspect::hide(secret));
    }

    async fn restart(&self, machines: &[usize], pause: Duration, meanwhile: impl FnOnce()) {
        let machines = machines.iter().map(|index| self.machine(*index)).collect();
        self.stage.nemesis().restart_politely(machines, pause, meanwhile).await;
    }

    /// Its next command runs the `setup`.
    async fn wipe(&self, machine: usize) {
        let (world, id) = (self.stage.world(), self.machine(machine));
        let wipe = || {
            world.power_loss(id);
            world.wipe_disk(id);
        };
        self.restart(&[machine], Duration::ZERO, wipe).await;
    }

    fn leader_pace(&self, _is_command: bool) -> (Duration, Duration) {
        (LEADER_INTERVAL, LEADER_INTERVAL)
    }

    fn new_run(&self, load: &Load, workload: Arc<Workload>) -> Option<Run> {
        self.system.new_run(load, workload, self.stage.seed(), Arc::new(self.history(load)))
    }

    async fn with_its_flow(&self, load: &Load, workload: Arc<Workload>) -> Result<Arc<Workload>, Halt> {
        Box::pin(self.prepare_a_flow(load, workload)).await
    }

    fn errand(&self) -> Errand {
        match self
            .knobs
            .get(ON_TRIAL.name)
            .and_then(|it| self.system.flows().find(|load| load.index as u64 + 1 == *it))
        {
            _ if self.listener.is_some() => Errand::DryRun,
            Some(load) => Errand::Trial(load.index),
            None if self.shared.is_served.get().is_some() => Errand::Serve,
            None => Errand::Faults,
        }
    }

    async fn hold_a_trial(&self, load: &Load, workload: Arc<Workload>) -> Result<(), Halt> {
        Box::pin(self.walk_to_the_trial(load, workload)).await
    }

    async fn try_each_request(&self, load: &Load, run: &Run) -> Vec<String> {
        self.send_each_request(load, run).await
    }

    fn can_end(&self) -> bool {
        !self.stage.world().is_on_a_detour()
    }

    fn clients(&self, load: &Load) -> u32 {
        load.client_count(&self.knobs)
    }

    async fn run_clients(&self, load: &Load, run: &Run) {
        let _shared = self.share(load, run);
        if load.is_open() {
            return self.run_open_clients(load, run).await;
        }
        let pace = Arc::new(Pace { rate: load.workload.rate.into(), ..Pace::default() });
        let start = |number| self.start_client(load, Client::new(run, number), number, pace.clone());
        let find_a_rate = async {
            let rate =
                OptionFuture::from((!load.workload.is_rate_chosen()).then(|| self.find_a_rate(load, &pace)))
                    .await;
            self.shared.tally.lock().rates.extend(rate.flatten().map(|rate| (load.index, rate)));
        };
        let mut clients = pin!(join_all((1..=self.clients(load)).map(start)));
        rt::select! {
            _ = &mut clients => {}
            () = find_a_rate => drop(clients.await),
        }
    }

    async fn call_client(&self, call: ClientCall<'_>, stop: impl Future<Output = ()>) -> Option<ClientEnd> {
        self.call_own_client(call, stop).await
    }

    fn client_calls(&self, load: &Load, number: u32) -> u64 {
        let name = self.client_name(load, number);
        guest::inspect::usage().iter().find(|it| it.machine == name).map_or(0, |it| it.calls)
    }

    fn delay_client(&self, load: &Load, number: u32, delay: Duration) {
        self.slow_down(self.client_machine(load, number), delay);
    }

    fn show(&self, words: impl FnOnce() -> String) {
        seedstorm::campaign::status::tell(words);
    }

    fn first_client(&self, load: &Load) -> String {
        self.client_name(load, 1)
    }

    async fn test_commands(&self) -> Result<Option<impl TestCommands>, Halt> {
        OptionFuture::from(self.system.tests.as_ref().map(|tests| self.choose_template(tests)))
            .await
            .transpose()
    }

    fn has_faults_at_start(&self) -> bool {
        self.system.faults.at_start
    }

    async fn inject_faults(&self) -> Result<(), Halt> {
        self.sync_first_starts().await;
        self.carry_out_the_plan().await;
        self.note_the_leeway();
        self.restart_after_disk_errors().await
    }

    async fn rest(&self) {
        self.rest_in_a_lull().await;
        self.wait_while_hushed(None).await;
    }

    fn leeway(&self) -> Leeway {
        *self.shared.leeway.lock()
    }

    fn has_had_faults(&self) -> bool {
        // Asking for the nemesis any earlier would appoint the stage's own.
        let has_begun = self.phase() >= Phase::Faults;
        let was_stopped = self.stage.machines().into_values().any(|id| self.stage.world().deaths(id) > 0);
        was_stopped || has_begun && self.stage.nemesis().fault_log().counts.values().any(|it| it.fired > 0)
    }

    fn spells(&self) -> Vec<Spell> {
        let spell = |FaultSpan { kind, machines, reach, from_ns, to_ns }| {
            let machines = if let Reach::Away(machine) = reach { vec![machine] } else { machines };
            Some(Spell { kind: Kind::named(kind)?, machines, from_ns, to_ns })
        };
        self.stage.nemesis().fault_log().spans.into_iter().filter_map(spell).collect()
    }

    fn control(&self) -> Option<&Control> {
        self.control.as_ref()
    }

    fn passings_ns(&self) -> Vec<u64> {
        let spans = (self.phase() > Phase::Start).then(|| self.stage.nemesis().fault_log().spans);
        let passes_time = |kind: Kind| kind.has(Property::PassesTime);
        spans
            .iter()
            .flatten()
            .filter(|span| Kind::named(span.kind).is_some_and(passes_time))
            .map(|span| span.from_ns)
            .collect()
    }

    fn note_mistake(&self) {
        self.shared.tally.lock().has_a_mistake = true;
    }

    fn require(&self, gap: String, is_met: bool) {
        Context::require(self, gap, is_met);
    }

    fn note(&self, text: String) {
        self.stage.timeline().note(text);
    }
}

impl Context {
    /// Runs a command as an operation that the report counts and the timeline shows.
    pub(super) async fn run_check(
        &self,
        name: &str,
        machine: MachineId,
        command: Command,
        limit: Duration,
    ) -> Option<guest::Output> {
        let (checks, name) = (self.checks.clone(), name.to_owned());
        let id = self.on(self.observer(), async move { checks.call(0, name) }).await?;
        let output = self.execute(machine, command, limit).await;
        let outcome = match &output {
            Some(output) if output.exit.success() => Outcome::Ok(()),
            Some(output) => Outcome::Rejected(output.exit.to_string()),
            None => Outcome::Unknown("it did not end".into()),
        };
        self.checks.answer(id, outcome);
        output
    }

    fn output(&self, output: &guest::Output) -> Output {
        let code = if let Exit::Code(code) = output.exit { Some(code.into()) } else { None };
        let lines = [&output.stdout, &output.stderr]
            .map(|bytes| last_lines(bytes, self.notes().outputs.secrets(&self.system)));
        Output {
            code,
            stdout: output.text(),
            last_lines: lines.concat(),
            has_complained: !output.stderr.is_empty(),
            ending: self.ending(output),
        }
    }
}
