//! What the parts of one run share.

use super::SystemScenario;
use crate::common::launcher::Launcher;
use crate::common::quoted;
use crate::system::{OBSERVER, System};
use parking_lot::{Mutex, MutexGuard};
use reports::model::WindowOperation;
use rt::sim::machine::MachineId;
use rt::task::{AbortHandle, JoinHandle};
use seedstorm::{Finding, Plan, Recorder, Stage};
use seedstorm_workloads::journal::{Call, Entry};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

#[derive(Clone)]
pub(super) struct Context {
    pub(super) stage: Stage,
    pub(super) system: Arc<System>,
    pub(super) launcher: Arc<Launcher>,
    pub(super) plan: Arc<Plan>,
    /// The workload's operations; the runs of invariants and test commands.
    pub(super) operations: Recorder<Call, Value>,
    pub(super) checks: Recorder<String, ()>,
    notes: Arc<Mutex<Notes>>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Phase {
    #[default]
    Start,
    WarmUp,
    Faults,
    Recovery,
    /// Clients have been told to stop.
    Final,
}

/// Why a run ends before its final checks.
pub(super) enum Halt {
    Violation(Finding),
    /// The file or the client is wrong, or the system never worked: nothing was tested.
    Inconclusive(String),
    /// A machine whose disk was damaged refuses to serve, and no other can.
    FailedClosed,
}

/// What outlives the run.
#[derive(Default)]
pub(super) struct Notes {
    pub(super) phase: Phase,
    pub(super) halt: Option<Halt>,
    /// All machines have been ready once.
    pub(super) was_up: bool,
    /// See [`Context::doubt`].
    pub(super) needs_control: bool,
    pub(super) findings: Vec<Finding>,
    /// By the evidence of a finding, the operations to draw.
    pub(super) windows: BTreeMap<String, Vec<WindowOperation>>,
    /// What some seed of a campaign must reach, and how often this one has.
    pub(super) points: BTreeMap<String, u64>,
    pub(super) requirements: BTreeMap<String, bool>,
    pub(super) remarks: BTreeSet<String>,
    pub(super) history: Vec<Entry>,
    pub(super) successes: u64,
    pub(super) assertions_hit: u64,

    pub(super) client_runs: u64,
    /// The user's own clients are to be started afresh.
    pub(super) wants_new_clients: bool,
    /// When the last round of final reads began.
    pub(super) final_reads_ns: Option<u64>,
    pub(super) leader: Option<String>,
    /// By machine: its last lines, and after how many deaths it has last said that it is ready.
    pub(super) logs: BTreeMap<String, VecDeque<String>>,
    pub(super) announced: BTreeMap<String, u32>,
}

/// A task ends with whoever waits for it.
struct Abort(AbortHandle);

impl Drop for Abort {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Context {
    pub(super) fn new(stage: Stage, scenario: SystemScenario, plan: Plan, notes: Arc<Mutex<Notes>>) -> Self {
        let (SystemScenario { system, launcher, .. }, operations, checks) =
            (scenario, stage.recorder(), stage.recorder());
        stage.keep_history(&operations);
        stage.keep_history(&checks);
        Context { stage, system, launcher, plan: plan.into(), operations, checks, notes }
    }

    pub(super) fn notes(&self) -> MutexGuard<'_, Notes> {
        self.notes.lock()
    }

    /// For listeners, which must not keep the world alive.
    pub(super) fn shared_notes(&self) -> Arc<Mutex<Notes>> {
        self.notes.clone()
    }

    pub(super) fn phase(&self) -> Phase {
        self.notes().phase
    }

    pub(super) fn reach(&self, point: impl Into<String>, is_reached: bool) {
        *self.notes().points.entry(point.into()).or_default() += u64::from(is_reached);
    }

    /// Unless some seed has met it, `gap` makes the campaign inconclusive, however short that is.
    pub(super) fn require(&self, gap: impl Into<String>, is_met: bool) {
        *self.notes().requirements.entry(gap.into()).or_default() |= is_met;
    }

    /// Ends the run from any task.
    pub(super) fn halt(&self, halt: Halt) {
        self.notes().halt.get_or_insert(halt);
    }

    pub(super) fn violation(&self, checker: &str, evidence: String) -> Halt {
        Halt::Violation(Finding::of(checker, Some(self.stage.world().now_ns()), evidence))
    }

    /// Something has failed that was never seen to work. It is a violation only if it works without faults.
    pub(super) fn doubt(&self, checker: &str, evidence: String) -> Halt {
        let has_strikes = self.plan.knobs.keys().any(|knob| knob != super::CLIENT_COUNT);
        let has_begun = self.system.faults.at_start || self.phase() >= Phase::Faults;
        let was_stopped =
            self.stage.machines().into_values().any(|machine| self.stage.world().deaths(machine) > 0);
        if !(was_stopped || has_begun && (has_strikes || !self.plan.faults.is_empty())) {
            return Halt::Inconclusive(format!("without any fault, {evidence}"));
        }
        self.notes().needs_control = true;
        self.violation(checker, evidence)
    }

    /// It is placed when it is first needed, so that its lane follows those of the system.
    pub(super) fn observer(&self) -> MachineId {
        let world = self.stage.world();
        let place = || world.add_machine(OBSERVER, [10, 0, 2, 1].into(), std::future::pending::<()>);
        world.machine_named(OBSERVER).unwrap_or_else(place)
    }

    pub(super) fn machine(&self, index: usize) -> MachineId {
        self.stage.machines()[&self.system.machines[index].name]
    }

    /// Runs `task` on a machine. `None` if that is down, or dies meanwhile.
    pub(super) async fn on<T: Send + 'static>(
        &self,
        machine: MachineId,
        task: impl Future<Output = T> + Send + 'static,
    ) -> Option<T> {
        let world = self.stage.world();
        let task: JoinHandle<T> = world.is_running(machine).then(|| world.spawn_on(machine, task).into())?;
        let _abort = Abort(task.abort_handle());
        task.await.ok()
    }

    /// The last lines that a machine has printed, to follow a sentence.
    pub(super) fn last_lines(&self, machine: &str) -> String {
        match self.notes().logs.get(machine) {
            Some(lines) => format!("\nThe last lines of {machine}:{}", quoted(lines)),
            None => format!("\n{machine} has printed nothing."),
        }
    }
}
