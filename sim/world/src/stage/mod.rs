//! A stage for systems of one's own: machines by name, clients, faults, randomness, and the verdict.
//!
//! It does by itself what every scenario needs and leaves the rest to the scenario: what the machines run,
//! what clients do, and what must hold. See [`mod@crate::run`] for how to put it on.

#[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod detours;
mod disks;
mod faults;
#[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod memo;
#[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod programs;
mod scripted;
mod source;
mod triggers;
mod whole_run;

#[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#[doc(hidden)]
pub use memo::Memo;

use crate::atlas::Atlas;
use crate::evidence::Witness;
use crate::nemesis::{Nemesis, client_name};
pub use crate::plan::CRASH_POINT;
use crate::plan::NOBODY;
use crate::record::{Histories, Recorder};
pub use crate::script::AFTER_DISK_ERROR;
use crate::timeline::Lanes;
use parking_lot::{Mutex, MutexGuard};
#[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
pub use programs::AfterExit;
use reports::recording::OUTPUT;
use rt::sim::World;
use rt::sim::acts::What;
use rt::sim::machine::MachineId;
use rt::sim::rng::{Purpose, Rng};
use rt::task::JoinHandle;
pub(crate) use scripted::BOOT_TIMES;
use serde::Serialize;
pub use source::FaultSource;
pub(crate) use source::ROUNDS;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Arc, OnceLock};
pub use triggers::Moment;

/// A world with the machines, clients and faults of one run. Clones share it.
#[derive(Clone)]
pub struct Stage {
    seed: u64,
    world: Arc<World>,
    state: Arc<Mutex<State>>,
    nemesis: Arc<OnceLock<Nemesis>>,
    witness: Witness,
}

#[derive(Default)]
struct State {
    machines: BTreeMap<String, MachineId>,
    clients: u8,
    /// Processes that ended by themselves, and how.
    stops: Vec<String>,
    /// Faults of the scenario's own, see [`Stage::cut`] and the like.
    own: Vec<faults::Own>,
    source: FaultSource,
    /// See [`Stage::aim_faults`].
    aims: bool,
    histories: Histories,
    lanes: Lanes,
    whole_run: whole_run::WholeRun,
    scripted: Option<scripted::Scripted>,
    /// The client on which [`Stage::output`] runs programs.
    shell: Option<MachineId>,
    /// See [`Stage::on_failed_start`].
    on_failed_start: Option<Arc<dyn Fn(String) + Send + Sync>>,
    /// See [`Stage::on_giving_up`].
    on_giving_up: Option<EndListener>,
}

type EndListener = Arc<dyn Fn(&str, String) + Send + Sync>;

impl Stage {
    pub(crate) fn new(seed: u64, world: Arc<World>, witness: Witness) -> Self {
        Stage { seed, world, state: Arc::default(), nemesis: Arc::default(), witness }
    }

    pub(crate) fn witness(&self) -> &Witness {
        &self.witness
    }

    /// Runs `scenario`, and notes which function it is, so that its coverage points can be told from other tests'.
    pub(crate) fn play<Fut>(self, scenario: impl FnOnce(Stage) -> Fut) -> Fut {
        self.witness.evidence().scenario = Some(std::any::type_name::<Fut>().to_owned());
        scenario(self)
    }

    /// Lets a sweep pass although it asked for faults and none took effect in any seed. Without this it is inconclusive.
    pub fn allow_no_faults(&self) {
        self.witness.evidence().allows_no_faults = true;
    }

    /// Lets a sweep pass although a history was checked in which no operation succeeded in any seed. Without this it is
    /// inconclusive.
    pub fn allow_no_success(&self) {
        self.witness.evidence().allows_no_success = true;
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// The seed, for what the scenario decides by itself.
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// The world beneath, for all that a stage has no word for.
    pub fn world(&self) -> &Arc<World> {
        &self.world
    }

    /// Adds a machine and starts a process on it; after a crash or a power loss `start` is called again, on
    /// the same disk. The first machine has the address 10.0.0.1, the next one 10.0.0.2, and so on.
    /// A process that gives back an error is a violation: nothing but a fault may stop it. One that
    /// gives back `Ok` stays as it is: a service may start its server, and be done. When it was asked to end
    /// (`rt::process::Termination`), it has ended with that.
    ///
    /// # Panics
    /// If the name is taken, or 250 machines are there already.
    #[track_caller]
    pub fn machine<F, Fut, E>(&self, name: &str, start: F) -> MachineId
    where
        F: Fn() -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<(), E>> + 'static,
        E: Display + 'static,
    {
        self.machine_at(name, self.next_address(), start)
    }

    #[track_caller]
    fn next_address(&self) -> IpAddr {
        let placed = self.state().machines.len();
        assert!(placed < 250, "250 machines are the limit");
        ip(0, placed as u8 + 1)
    }

    /// The same as [`Stage::machine`] at an address of the scenario's choice, which no other machine may
    /// have.
    ///
    /// # Panics
    /// If the name is taken.
    #[track_caller]
    pub fn machine_at<F, Fut, E>(&self, name: &str, address: IpAddr, start: F) -> MachineId
    where
        F: Fn() -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<(), E>> + 'static,
        E: Display + 'static,
    {
        assert!(!self.state().machines.contains_key(name), "there is a machine {name:?} already");
        self.witness.evidence().entered.insert(std::any::type_name::<Fut>().to_owned());
        let (stage, called) = (self.clone(), name.to_owned());
        let process = move || {
            let (life, stage, called) = (start(), stage.clone(), called.clone());
            async move {
                if let Err(error) = life.await {
                    if let Ok(machine) = stage.world.current_machine() {
                        let ends = || What::Ends { program: called.clone(), how: error.to_string() };
                        stage.world.note_act(machine, ends);
                    }
                    stage.note_stop(format!("{called} ended by itself: {error}"));
                }
                // What it started goes on for as long as its process lives.
                if !stage.world.is_asked_to_end() {
                    std::future::pending::<()>().await;
                }
            }
        };
        let id = self.world.add_machine(name, address, process);
        self.witness.ending().machines = self.world.machine_names();
        self.state().machines.insert(name.to_owned(), id);
        self.watch_for_the_whole_run(name, id);
        id
    }

    /// The machines by name.
    pub fn machines(&self) -> BTreeMap<String, MachineId> {
        self.state().machines.clone()
    }

    /// Runs a client on a machine of its own (10.0.1.1 and on), and gives what it gives. Faults hit its links, and
    /// never the client itself.
    ///
    /// # Panics
    /// If 250 clients are there already.
    #[track_caller]
    pub fn client<T: Send + 'static>(
        &self,
        client: impl Future<Output = T> + Send + 'static,
    ) -> JoinHandle<T> {
        let machine = self.place_client();
        self.witness.evidence().entered.insert(std::any::type_name_of_val(&client).to_owned());
        self.world.spawn_on(machine, client).into()
    }

    fn shell(&self) -> MachineId {
        let known = self.state().shell;
        let shell = known.unwrap_or_else(|| self.place_client());
        *self.state().shell.insert(shell)
    }

    #[track_caller]
    fn place_client(&self) -> MachineId {
        let number = {
            let mut state = self.state();
            assert!(state.clients < 250, "250 clients are the limit");
            state.clients += 1;
            state.clients
        };
        let idle = std::future::pending::<()>;
        let machine = self.world.add_machine(&client_name(number), ip(1, number), idle);
        self.witness.ending().machines = self.world.machine_names();
        if let Some(nemesis) = self.nemesis.get() {
            nemesis.admit_client(machine);
        }
        machine
    }

    /// Randomness for what clients do: one stream for each `number`.
    pub fn rng(&self, number: u32) -> Rng {
        Rng::numbered(self.seed, Purpose::Workload, number)
    }

    /// An empty book for what clients do and see.
    #[track_caller]
    pub fn recorder<C: Clone, A: Clone>(&self) -> Recorder<C, A> {
        Recorder::new(self.world.clone())
    }

    /// Counts the operations of `recorder` in the report, draws them on the timeline, and has a failing run write them
    /// to a file.
    pub fn keep_history<C, A>(&self, recorder: &Recorder<C, A>)
    where
        C: Serialize + Send + 'static,
        A: Serialize + Send + 'static,
    {
        self.state().histories.add(recorder);
    }

    /// Puts what [`Stage::keep_history`] is given where it can be read after the run.
    pub(crate) fn with_histories(self, histories: Histories) -> Self {
        self.state().histories = histories;
        self
    }

    /// Adds notes and Raft's lanes to the timeline of this run.
    pub fn timeline(&self) -> Lanes {
        self.state().lanes.clone()
    }

    /// Puts what [`Stage::timeline`] is given where it can be read after the run.
    pub(crate) fn with_lanes(self, lanes: Lanes) -> Self {
        if self.world.is_recording() {
            let lanes = lanes.clone();
            guest::inspect::on_output(move |line| lanes.note(format!("{OUTPUT}{}", line.text)));
        }
        self.state().lanes = lanes;
        self
    }

    /// Who carries out faults on the machines: those that are placed when this is first called.
    pub fn nemesis(&self) -> Nemesis {
        self.nemesis.get_or_init(|| self.new_nemesis()).clone()
    }

    fn new_nemesis(&self) -> Nemesis {
        let machines = self.machines();
        // Who has no copies may not lose what it made durable.
        let atlas = if machines.len() < 3 { Atlas::without_copies() } else { Atlas::without_replacement() };
        // Who leads, only a scenario knows, which has a nemesis of its own.
        let resolve = |selector: &str| -> Option<String> {
            assert_eq!(selector, NOBODY, "there is no machine of this name");
            None
        };
        let nemesis = Nemesis::new(self.world.clone(), machines, Arc::new(resolve)).with_atlas(atlas);
        nemesis.mark_in(self.timeline(), self.witness.ending().hides_payloads);
        nemesis
    }

    /// Lets `nemesis` carry out the faults in place of the stage's own: it may know more machines, or what is promised
    /// to be survived.
    ///
    /// # Panics
    /// If there is one already.
    pub fn set_nemesis(&self, nemesis: Nemesis) {
        nemesis.mark_in(self.timeline(), self.witness.ending().hides_payloads);
        assert!(self.nemesis.set(nemesis).is_ok(), "faults have begun already");
    }

    /// A process ended by itself, which breaks the law that none does; for machines that were not placed with
    /// [`Stage::machine`].
    pub fn note_stop(&self, how: String) {
        self.state().stops.push(how);
    }

    /// Processes that ended by themselves, and how.
    pub(crate) fn stops(&self) -> Vec<String> {
        self.state().stops.clone()
    }
}

fn ip(network: u8, number: u8) -> IpAddr {
    IpAddr::V4(Ipv4Addr::new(10, 0, network, number))
}
