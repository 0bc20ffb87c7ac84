//! What the driver asks of the machines, whether they are simulated or real. Nothing here decides a verdict.

use super::{Control, FaultRecord, Halt, Leeway, Notes, Spell};
use crate::system::{Load, Process, System};
use parking_lot::MutexGuard;
use seedstorm_template::secrets::Secrets;
use seedstorm_workloads::journal::Entry;
use seedstorm_workloads::lines::{LineError, Transcript};
use seedstorm_workloads::{Run, Workload};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

/// Why a command runs on a machine of the system.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// It is an invariant or a probe. A simulation spares it the faults that are meant for the system.
    Look,
    /// It is a part of the system's life, such as an operation.
    Act,
}

/// What a run is for.
#[derive(Clone, Copy, PartialEq, Eq)]
#[cfg_attr(not(feature = "sim"), expect(dead_code, reason = "real processes only get faults"))]
pub(crate) enum Errand {
    Faults,
    /// Of a step of the workload with this index. The others would disturb its state, and do not run.
    Trial(usize),
    DryRun,
    /// The system only runs, for somebody outside the simulation.
    Serve,
}

/// Machines go by their index in the system. A host passes what they print to [`Notes::hear`], and the end of a program
/// to [`super::Driver::after_exit`].
pub(crate) trait Host: FaultRecord {
    /// Whether it repeats a run without its faults if [`Notes::needs_control`] asks for that.
    const CAN_RUN_CONTROL: bool;

    fn system(&self) -> &System;

    fn notes(&self) -> MutexGuard<'_, Notes>;

    /// On the axis of the history.
    fn now_ns(&self) -> u64;

    /// The moment from which findings count their times.
    fn origin_ns(&self) -> u64 {
        0
    }

    /// A workload's operations so far. An operation's id is its index.
    fn with_history<T>(&self, load: &Load, look: impl FnOnce(&[Entry]) -> T) -> T;

    /// Runs the `setup` of the machines, unless their first start does.
    async fn prepare_disks(&self) -> Result<(), Halt> {
        Ok(())
    }

    /// The first start. They come in any order.
    fn start(&self, machine: usize);

    /// Its first start is over: it is ready, and others may count on it.
    fn note_first_ready(&self, _machine: usize) {}

    /// How often it has been stopped.
    fn deaths(&self, machine: usize) -> u32;

    /// Whether it has lost durable data. It may then refuse to run, but must not serve anything wrong.
    fn is_damaged(&self, _machine: usize) -> bool {
        false
    }

    /// A sentence about a program of the machine that repeats the same system calls in vain.
    fn spin(&self, _machine: usize) -> Option<String> {
        None
    }

    /// The TCP ports on which it listens for other machines, if the host knows them.
    fn open_ports(&self, _machine: usize) -> Vec<u16> {
        Vec::new()
    }

    /// Runs a task where no fault hits it or its links.
    async fn observe<T: Send + 'static>(&self, task: impl Future<Output = T> + Send + 'static) -> Option<T>;

    /// `None` if the machine does not let the command end, or not within `limit`.
    async fn run_probe(
        &self,
        purpose: Purpose,
        machine: usize,
        words: &[String],
        limit: Duration,
    ) -> Option<Output>;

    /// The same for a command that the timeline shows under this name. `None` is a machine that no fault hits.
    async fn run_command(
        &self,
        purpose: Purpose,
        name: &str,
        machine: Option<usize>,
        words: &[String],
        limit: Duration,
    ) -> Option<Output>;

    /// Runs the job of this index on a machine of its own, which no fault hits. `None` unless it ends within `limit`.
    async fn run_job(&self, job: usize, limit: Duration) -> Option<Output>;

    /// A job has added to the secrets, which programs that run already may print.
    fn hide(&self, _secrets: &Secrets) {}

    /// Asks programs to end, and calls `meanwhile` when all have. After `pause` the machines run what the roster says.
    async fn restart(&self, machines: &[usize], pause: Duration, meanwhile: impl FnOnce());

    /// Gives a machine without a program the disk of its first start.
    async fn wipe(&self, machine: usize);

    /// Between two rounds of questions for the leader, and for the answer to one.
    fn leader_pace(&self, is_command: bool) -> (Duration, Duration);

    /// The built-in clients' shared state, recording into this host's history.
    fn new_run(&self, load: &Load, workload: Arc<Workload>) -> Option<Run>;

    /// A flows workload with the steps that only a run can show, once they have been seen to work.
    async fn with_its_flow(&self, _load: &Load, workload: Arc<Workload>) -> Result<Arc<Workload>, Halt> {
        Ok(workload)
    }

    fn errand(&self) -> Errand {
        Errand::Faults
    }

    /// For [`Errand::Trial`], in place of the clients and the faults.
    async fn hold_a_trial(&self, _load: &Load, _workload: Arc<Workload>) -> Result<(), Halt> {
        Ok(())
    }

    /// For [`Errand::DryRun`]. Gives the requests that do not work.
    async fn try_each_request(&self, _load: &Load, _run: &Run) -> Vec<String> {
        Vec::new()
    }

    /// How many clients run at once.
    fn clients(&self, load: &Load) -> u32;

    /// Lets the built-in clients act until the final phase, and returns when all are idle.
    async fn run_clients(&self, load: &Load, run: &Run);

    /// Runs the user's own client until it ends or `stop` does. `None` if it cannot be started.
    async fn call_client(&self, call: ClientCall<'_>, stop: impl Future<Output = ()>) -> Option<ClientEnd>;

    /// The system calls that the programs on a client's machine have made so far, if the host counts them.
    fn client_calls(&self, _load: &Load, _number: u32) -> u64 {
        0
    }

    /// Until the faults have ended, what this client sends takes so long to arrive.
    fn delay_client(&self, _load: &Load, _number: u32, _delay: Duration) {}

    /// The name under which the output of the user's first client is heard.
    fn first_client(&self, load: &Load) -> String;

    /// Picks the test commands of this run, if the file has any, and runs the first.
    async fn test_commands(&self) -> Result<Option<impl TestCommands>, Halt> {
        Ok(None::<Infallible>)
    }

    /// Whether the faults come while the machines first start.
    fn has_faults_at_start(&self) -> bool {
        false
    }

    /// Returns when the last fault has ended, and every machine runs.
    async fn inject_faults(&self) -> Result<(), Halt>;

    fn has_had_faults(&self) -> bool;

    /// The faults that have been injected, once all have ended.
    fn spells(&self) -> Vec<Spell>;

    /// What kind of control this run is, if it is one.
    fn control(&self) -> Option<&Control> {
        None
    }

    /// Slows down what is done again and again, while a long fault lasts.
    async fn rest(&self) {}

    fn leeway(&self) -> Leeway {
        Leeway::default()
    }

    /// The moments at which faults have let time pass for everybody.
    fn passings_ns(&self) -> Vec<u64> {
        Vec::new()
    }

    /// False while a run that has been halted must still go on.
    fn can_end(&self) -> bool {
        true
    }

    /// Unless some run of a campaign has met it, `gap` makes that inconclusive.
    fn require(&self, _gap: String, _is_met: bool) {}

    /// The file has a mistake that any other seed would meet too.
    fn note_mistake(&self) {}

    /// For the timeline.
    fn note(&self, _text: String) {}

    /// What the run waits for from now on, for the progress of a campaign.
    fn show(&self, _words: impl FnOnce() -> String) {}

    /// For somebody who waits for the run.
    fn tell(&self, text: String) {
        self.note(text);
    }
}

/// A command that has ended.
pub(crate) struct Output {
    /// `None` after a signal.
    pub(crate) code: Option<i32>,
    pub(crate) stdout: String,
    /// It has printed something to its standard error.
    pub(crate) has_complained: bool,
    /// How, with the last lines of both of its streams.
    pub(crate) ending: String,
    /// Those lines.
    pub(crate) last_lines: Vec<String>,
}

/// One start of the user's own client.
pub(crate) struct ClientCall<'a> {
    pub(crate) load: &'a Load,
    pub(crate) process: &'a Process,
    /// Client 0 makes the final call.
    pub(crate) number: u32,
    pub(crate) variables: Vec<(&'static str, String)>,
    pub(crate) transcript: Transcript,
}

pub(crate) struct ClientEnd {
    /// For the next start.
    pub(crate) transcript: Transcript,
    /// The line at which it was stopped.
    pub(crate) error: Option<LineError>,
    pub(crate) is_success: bool,
    /// It was asked to end, and has not within its grace.
    pub(crate) was_killed: bool,
    /// How, with its last lines.
    pub(crate) ending: String,
}

/// The commands of `[antithesis]`.
pub(crate) trait TestCommands {
    /// Beside the faults.
    async fn drive(&self) -> Result<(), Halt>;

    /// After the final reads.
    async fn conclude(&self) -> Result<(), Halt>;
}

impl TestCommands for Infallible {
    async fn drive(&self) -> Result<(), Halt> {
        match *self {}
    }

    async fn conclude(&self) -> Result<(), Halt> {
        match *self {}
    }
}
