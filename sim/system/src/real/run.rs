//! One run, as the load engine goes through it. The system is played on a thread of its own, inside the network of its
//! clients; this one stays in the host's, where `--metrics` and `--otlp` are expected.

use super::RealLoad;
use super::clients::Pool;
use super::cluster::{Cluster, Notes};
use super::driver::Source;
use super::error::RealError;
use super::own_client::Listener;
use super::phases::{Abort, Clients, Event, Play};
use crate::common::verdict::Found;
use crate::system::Load;
use check::history::Outcome;
use nix::sched::{CloneFlags, setns};
use parking_lot::Mutex;
use reports::model::{Judged, LoadReport, LoadResults, ViolationReport};
use seedstorm_load::{Hooks, LoadError, Options, Progress, Started, Workload};
use seedstorm_workloads::journal::jepsen_lines;
use std::fs::File;
use std::io;
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;
use tokio::sync::oneshot;

/// Operations of one of the user's own clients that may wait to be counted.
const BACKLOG: usize = 1 << 16;

struct Conductor<'a> {
    cluster: &'a Cluster,
    has_faults: bool,
    started: Option<oneshot::Sender<Started>>,
    /// Of the load.
    begin: Instant,
    end: Instant,
}

impl Hooks for Conductor<'_> {
    fn injects_faults(&self) -> bool {
        self.has_faults
    }

    fn begin(&mut self, run: &Started) -> Result<(), LoadError> {
        self.begin = run.begin;
        self.cluster.history.set_origin(run.begin);
        // If nobody listens, joining that thread tells why.
        let _ = self.started.take().map(|started| started.send(run.clone()));
        Ok(())
    }

    fn end(&mut self, _cancelled: bool) -> Result<(), LoadError> {
        self.end = Instant::now();
        self.cluster.notes.lock().is_healing = true;
        Ok(())
    }
}

/// In the host's network, a client would send its load to whoever has the address of a machine there.
fn enter(network: &File) {
    if let Err(error) = setns(network, CloneFlags::CLONE_NEWNET) {
        seedstorm_console::eprintln!("error: cannot enter the network of the clients: {error}");
        std::process::exit(2);
    }
}

fn runtime(cluster: &Cluster) -> io::Result<Runtime> {
    let (network, mut builder) =
        (cluster.clients.network.try_clone()?, tokio::runtime::Builder::new_multi_thread());
    let threads = std::thread::available_parallelism().map_or(1, usize::from).min(4);
    builder
        .worker_threads(threads)
        .thread_name("clients")
        .on_thread_start(move || enter(&network))
        .enable_all()
        .build()
}

/// The clients for the system's thread, and the same for the engine.
fn clients<'a>(
    real: &RealLoad,
    load: &'a Load,
    (cluster, runtime): (&Cluster, &Runtime),
    options: &Options,
) -> (Clients<'a>, Vec<Listener>, Source) {
    let Some(process) = &load.client else {
        let pool = Arc::new(Pool::new(cluster, load, real.clients, options.seed));
        let (runtime, timeout) = (runtime.handle().clone(), load.workload.timeout());
        return (Clients::BuiltIn(pool.clone()), Vec::new(), Source::BuiltIn { pool, runtime, timeout });
    };
    let connect = |number| {
        let (sender, receiver) = tokio::sync::mpsc::channel(BACKLOG);
        (Listener::new(number, load.workload.kind, cluster.history.clone(), Some(sender)), receiver)
    };
    let (listeners, completions) = (1..=real.clients.into()).map(connect).unzip();
    let (history, timeout) =
        (cluster.history.clone(), Duration::from_secs_f64(options.request_timeout_seconds));
    (
        Clients::Own(process),
        listeners,
        Source::Own { history, completions: Mutex::new(completions).into(), timeout },
    )
}

pub(super) fn run(
    real: &RealLoad,
    options: &Options,
    progress: &dyn Progress,
) -> Result<LoadResults, LoadError> {
    let load = real.system.load.as_ref().ok_or(RealError::NoWorkload)?;
    if let Some(path) = real.save.clone() {
        std::fs::create_dir_all(&path).map_err(|source| RealError::Save { path, source })?;
    }
    let cluster = &Cluster::new(real, load, options.seed)?;
    let runtime =
        &runtime(cluster).map_err(|source| LoadError::Start { what: "the clients' runtime", source })?;
    let (clients, listeners, source) = clients(real, load, (cluster, runtime), options);
    let mut options = options.clone();
    options.workload = Workload::Driver(Arc::new(source));
    options.check()?;

    let ((events, heard), (started, start)) = (mpsc::channel(), oneshot::channel());
    let (faults, cancel, now) = (&real.faults[..], &options.cancel, Instant::now());
    let mut hooks =
        Conductor { cluster, has_faults: !faults.is_empty(), started: Some(started), begin: now, end: now };
    let (loaded, played) = std::thread::scope(|scope| {
        let system = scope.spawn(move || {
            enter(&cluster.clients.network);
            let play = Play { cluster, load, clients, faults, cancel, events, final_reads_ns: None.into() };
            runtime.block_on(play.play(listeners, start))
        });
        let mut loaded = None;
        for event in heard {
            match event {
                Event::Note(text) => progress.note(&text),
                Event::Ready => {
                    loaded = Some(seedstorm_load::run_with_hooks(&options, progress, &mut hooks));
                    // An engine that has failed calls no hook.
                    (hooks.started, cluster.notes.lock().is_healing) = (None, true);
                }
            }
        }
        (loaded, system.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    });
    save_history(real, cluster)?;
    let notes = std::mem::take(&mut *cluster.notes.lock());
    let (mut results, consistency) = match (loaded.transpose()?, played) {
        (Some(results), Ok(consistency)) => (results, consistency),
        (_, Err(Abort::NotInjected(reason))) => return Err(LoadError::Nodes(reason)),
        (_, Err(Abort::Interrupted)) => {
            return Err(LoadError::Nodes("interrupted before the load began".into()));
        }
        (None, Ok(_)) | (_, Err(Abort::NeverServed)) => {
            let reason = notes.findings.into_iter().next().map(|found| found.evidence).or(notes.doubt);
            return Err(LoadError::Nodes(format!(
                "before any load or fault, {}",
                reason.unwrap_or_default()
            )));
        }
    };
    notes.remarks.first().into_iter().for_each(|remark| progress.note(remark));
    results.load.consistency = consistency;
    complete(&mut results.load, &hooks, real, notes);
    Ok(results)
}

fn save_history(real: &RealLoad, cluster: &Cluster) -> Result<(), RealError> {
    let Some(path) = real.save.as_ref().map(|directory| directory.join("history.jsonl")) else {
        return Ok(());
    };
    let lines = jepsen_lines(&cluster.history.entries()).join("\n") + "\n";
    std::fs::write(&path, lines).map_err(|source| RealError::Save { path, source })
}

/// Adds what the engine cannot know: who led, and what the checkers say.
fn complete(
    report: &mut LoadReport,
    Conductor { cluster, begin, end, .. }: &Conductor<'_>,
    real: &RealLoad,
    notes: Notes,
) {
    let system = &cluster.system;
    report.detail.leaderships =
        cluster.leaders.lock().during(*begin, *end, |index| system.machines[index].name.clone());
    seedstorm_load::time_elections(&mut report.faults, &report.detail.leaderships);

    let violation = |Found { checker, at_ns, evidence, mut window }| {
        window.iter_mut().for_each(|operation| operation.text = system.secrets.hide(&operation.text));
        let (evidence, at_seconds) = (system.secrets.hide(&evidence), Some(at_ns as f64 / 1e9));
        ViolationReport { judge: checker, at_seconds, evidence, place: None, window }
    };
    let violations: Vec<ViolationReport> = notes.findings.into_iter().map(violation).collect();
    // A run that did not pass may have ended before every checker looked: then only those that object have a verdict.
    let has_passed = violations.is_empty() && notes.doubt.is_none();
    let judges = if has_passed { real.checkers() } else { Vec::new() };
    let operations =
        cluster.history.entries().iter().filter(|it| matches!(it.outcome, Outcome::Ok(_))).count();
    report.unchecked = notes.doubt.filter(|_| violations.is_empty());
    report.judged = Judged { operations: operations as u64, judges, violations };
}
