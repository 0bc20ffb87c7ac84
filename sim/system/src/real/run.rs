//! One run, as the load engine goes through it. The system is played on a thread of its own, inside the network of its
//! clients; this one stays in the host's, where `--metrics` and `--otlp` are expected.

use super::RealLoad;
use super::clients::BuiltIn;
use super::cluster::Cluster;
use super::error::RealError;
use super::history::{History, stored_writes};
use super::hosting::{Abort, Clients, Event, RealHost};
use super::observer::Observer;
use super::pacing::Source;
use crate::system::{Load, System};
use check::history::Outcome;
use nix::sched::{CloneFlags, setns};
use parking_lot::Mutex;
use reports::model::{Judged, LoadReport, LoadResults};
use reports::record::RunRecord;
use reports::record::usage::Usage;
use seedstorm_load::{Hooks, LoadError, Machine, Options, Progress, Started, Workload};
use seedstorm_workloads::spec::Kind;
use seedstorm_workloads::{Refused, Users};
use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::sync::{Arc, mpsc};
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::sync::oneshot;

/// Operations of one of the user's own clients that may wait to be counted.
const BACKLOG: usize = 1 << 16;

struct Conductor<'a> {
    cluster: &'a Cluster,
    observer: Option<&'a Observer<'a>>,
    has_faults: bool,
    started: Option<oneshot::Sender<Started>>,
    /// When the load has ended.
    end_ns: u64,
}

impl Hooks for Conductor<'_> {
    fn injects_faults(&self) -> bool {
        self.has_faults
    }

    fn begin(&mut self, run: &Started) -> Result<(), LoadError> {
        self.observer.iter().for_each(|it| it.note_the_recipes());
        self.cluster.history.set_origin(run.begin);
        // If nobody listens, joining that thread tells why.
        let _ = self.started.take().map(|started| started.send(run.clone()));
        Ok(())
    }

    fn machines(&self) -> Vec<Machine> {
        self.observer.map(Observer::machines).unwrap_or_default()
    }

    fn begin_to_listen(&self) {
        self.observer.iter().for_each(|it| it.listener.begin_a_step());
    }

    fn take_calls(&self, usage: &mut Usage) {
        self.observer.iter().for_each(|it| it.take_calls(usage));
    }

    fn end(&mut self, _cancelled: bool) -> Result<(), LoadError> {
        self.end_ns = self.cluster.history.now_ns();
        self.cluster.end_load();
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

fn runtime(cluster: &Cluster) -> Result<Runtime, LoadError> {
    let not_started = |source: io::Error| LoadError::Start { what: "the clients' runtime", source };
    let (network, mut builder) = (
        cluster.clients.network.try_clone().map_err(not_started)?,
        tokio::runtime::Builder::new_multi_thread(),
    );
    let threads = std::thread::available_parallelism().map_or(1, usize::from).min(4);
    builder
        .worker_threads(threads)
        .thread_name("clients")
        .on_thread_start(move || enter(&network))
        .enable_all()
        .build()
        .map_err(not_started)
}

/// The clients for the system's thread, and the same for the engine.
fn clients(
    real: &RealLoad,
    load: &Load,
    (cluster, runtime): (&Cluster, &Runtime),
    options: &Options,
) -> (Clients, Source) {
    let (history, count) = (cluster.histories[load.index].clone(), real.clients[load.index]);
    if load.client.is_none() {
        let clients = Arc::new(BuiltIn::new(options, history, load, count));
        let (runtime, timeout) = (runtime.handle().clone(), load.workload.timeout());
        return (Clients::BuiltIn(clients.clone()), Source::BuiltIn { clients, runtime, timeout });
    }
    let (senders, completions) =
        (0..count).filter(|_| load.index == 0).map(|_| tokio::sync::mpsc::channel(BACKLOG)).unzip();
    let timeout = match load.workload.kind {
        Kind::Driver => real.system.faults.recovery,
        _ => Duration::from_secs_f64(options.request_timeout_seconds),
    };
    (Clients::Own(senders), Source::Own { history, completions: Mutex::new(completions).into(), timeout })
}

pub(super) fn run(
    real: &RealLoad,
    options: &Options,
    progress: &dyn Progress,
) -> Result<LoadResults, LoadError> {
    let load = real.system.loads.first().ok_or(RealError::NoWorkload)?;
    check_what_is_left_out(load)?;
    make_its_directory(real)?;
    let cluster = &Cluster::new(real, options.seed)?;
    let runtime = &runtime(cluster)?;
    let all = real.system.loads.iter().map(|load| clients(real, load, (cluster, runtime), options));
    let (clients, mut sources): (Vec<Clients>, Vec<Source>) = all.unzip();
    let mut options = options.clone();
    let source = Arc::new(sources.remove(0));
    source.about_its_timeout(&options).inspect(|note| progress.note(note));
    options.workload = Workload::Driver(source.clone());
    options.check()?;

    let ((events, heard), faults, cancel) = (mpsc::channel(), &real.faults[..], &options.cancel);
    let observer =
        faults.is_empty().then(|| Observer::start(cluster)).transpose().map_err(RealError::Network)?;
    let observer = observer.as_ref();
    let mut hooks = Conductor { cluster, observer, has_faults: !faults.is_empty(), started: None, end_ns: 0 };
    let (client_counts, has_load_begun, not_injected) = (&real.clients[..], false.into(), None.into());
    let host = RealHost {
        cluster,
        observer,
        clients,
        client_counts,
        faults,
        has_a_schedule: options.schedule.is_some(),
        cancel,
        events,
        has_load_begun,
        not_injected,
    };
    let (loaded, played) = std::thread::scope(|scope| {
        let system = scope.spawn(move || {
            enter(&cluster.clients.network);
            runtime.block_on(host.play())
        });
        let mut loaded = None;
        for event in heard {
            match event {
                Event::Note(text) => progress.note(&text),
                Event::Ready(started) => {
                    hooks.started = Some(started);
                    loaded = Some(seedstorm_load::run_with_hooks(&options, progress, &mut hooks));
                    // An engine that has failed calls no hook.
                    hooks.started = None;
                    cluster.end_load();
                }
            }
        }
        (loaded, system.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    });
    save_history(real, cluster)?;
    let record = std::mem::take(&mut cluster.notes.lock().record);
    let (loaded, conclusion) = (loaded.transpose()?, played.map_err(why_it_was_aborted)?);
    let mut results = loaded.ok_or_else(|| why_it_did_not_begin(&real.system, &record))?;
    cluster.notes.lock().remarks.iter().for_each(|remark| progress.note(remark));
    about_known(&real.system, &record).iter().for_each(|remark| progress.note(remark));
    let final_reads_ns = conclusion.final_reads_ns.filter(|_| load.workload.kind == Kind::Set);
    results.load.consistency =
        final_reads_ns.and_then(|moment| stored_writes(&cluster.history.entries(), moment));
    observer.iter().for_each(|it| results.breakdowns.iter_mut().for_each(|step| it.complete(step)));
    complete(&mut results.load, &hooks, real, &record);
    source.users().inspect(|users| name_what_was_left_out(&mut results, users, (real, cluster)));
    Ok(results)
}

fn name_what_was_left_out(results: &mut LoadResults, users: &Users, (real, cluster): (&RealLoad, &Cluster)) {
    let secrets = cluster.notes.lock().outputs.secrets(&real.system).clone();
    let hide = |name: &String| secrets.hide(name);
    let left_out = Vec::from_iter(users.left_out.iter().map(hide));
    results.breakdowns.iter_mut().for_each(|step| step.left_out.clone_from(&left_out));
    if let Some(first) = results.breakdowns.first_mut() {
        first.refusals = Refused::sentences(&users.refused, &secrets);
    }
    for step in users.refused.iter().filter(|step| step.writes) {
        results.load.judged.add_unsent_write(&hide(&step.name));
    }
}

fn check_what_is_left_out(load: &Load) -> Result<(), LoadError> {
    let is_a_step = |name: &&String| load.workload.flow().iter().any(|step| step.name == **name);
    if let Some(name) = load.spec.leave_out.iter().find(|name| !is_a_step(name)) {
        let reason =
            format!("names {name:?}, which is no step. `seedstorm test --dry-run` shows their names");
        return Err(LoadError::Option { option: "`leave_out`", reason });
    }
    let steps = load.workload.flow();
    if !steps.is_empty() && steps.iter().all(|step| load.spec.leave_out.contains(&step.name)) {
        let reason = "names every step, so there is nothing to send".to_owned();
        return Err(LoadError::Option { option: "`leave_out`", reason });
    }
    Ok(())
}

fn make_its_directory(real: &RealLoad) -> Result<(), RealError> {
    let Some(path) = real.save.clone() else { return Ok(()) };
    std::fs::create_dir_all(&path).map_err(|source| RealError::Save { path, source })
}

fn why_it_was_aborted(abort: Abort) -> LoadError {
    LoadError::Nodes(match abort {
        Abort::NotInjected(reason) => reason,
        Abort::Interrupted => "interrupted before the load began".into(),
    })
}

fn why_it_did_not_begin(system: &System, record: &RunRecord) -> LoadError {
    let reason = record.violations().next().map(|found| &found.violation.evidence);
    let reason = reason.or(record.no_result.as_ref().map(|it| &it.reason)).cloned();
    let reason = reason.or_else(|| system.remarks(record).into_iter().next());
    let notes =
        String::from_iter(super::isolation::omissions(system).iter().map(|it| format!("\nnote: {it}")));
    LoadError::Nodes(format!("the load did not begin: {}{notes}", reason.unwrap_or_default()))
}

/// What was set aside, the entries that set nothing aside, and the entry for the failure.
fn about_known(system: &System, record: &RunRecord) -> Vec<String> {
    let (mut remarks, used) =
        (system.remarks(record), Vec::from_iter(record.findings.iter().flat_map(|it| system.entries_of(it))));
    let idle = system.known.iter().filter(|entry| used.iter().all(|it| it.name != entry.name));
    remarks.extend(
        idle.map(|entry| format!("this [[known]] entry matched nothing in this run: {}", entry.name)),
    );
    remarks.extend(
        record
            .offers
            .iter()
            .map(|offer| format!("to set this failure aside, add to the system file:\n{offer}")),
    );
    remarks
}

fn save_history(real: &RealLoad, cluster: &Cluster) -> Result<(), RealError> {
    let Some(directory) = &real.save else { return Ok(()) };
    for (load, history) in cluster.system.loads.iter().zip(&cluster.histories) {
        let suffix = if load.index == 0 { String::new() } else { format!("-{}", load.name) };
        let path = directory.join(format!("history{suffix}.jsonl"));
        let lines = cluster.notes.lock().saved_history(load, &history.entries());
        std::fs::write(&path, lines.join("\n") + "\n").map_err(|source| RealError::Save { path, source })?;
    }
    Ok(())
}

/// Adds what the engine cannot know: who led, and what the checkers say.
fn complete(
    report: &mut LoadReport,
    Conductor { cluster, end_ns, .. }: &Conductor<'_>,
    real: &RealLoad,
    record: &RunRecord,
) {
    let system = &cluster.system;
    report.detail.leaderships =
        cluster
            .notes
            .lock()
            .leaders
            .during(cluster.history.origin_ns(), *end_ns, |index| system.machines[index].name.clone());
    seedstorm_load::time_elections(&mut report.faults, &report.detail.leaderships);

    let violations = Vec::from_iter(record.violations().map(|found| found.violation.clone()));
    // A run that did not pass may have ended before every checker looked: then only those that object have a verdict.
    let known = BTreeSet::from_iter(
        record.findings.iter().flat_map(|it| system.entries_of(it)).map(|it| (&it.name, &it.reason)),
    );
    let cut_short = record.cut_short.as_ref().map(|why| format!("a known finding cut the run short: {why}"));
    let inconclusive = record.no_result.as_ref().map(|it| it.reason.clone()).or(cut_short);
    let has_passed = violations.is_empty() && inconclusive.is_none() && known.is_empty();
    let judges = if has_passed { real.checkers() } else { Vec::new() };
    let successes = |history: &Arc<History>| {
        history.entries().iter().filter(|it| matches!(it.outcome, Outcome::Ok(_))).count()
    };
    let operations: usize = cluster.histories.iter().map(successes).sum();
    report.unchecked = inconclusive.filter(|_| violations.is_empty());
    report.judged = Judged { operations: operations as u64, judges, violations };
    known.into_iter().for_each(|(name, reason)| report.judged.add_set_aside(name, reason));
    record.warnings.iter().for_each(|warning| report.judged.add_warning(warning));
    // The count of stored writes repeats what the checker of the history has found.
    if report.judged.violations.is_empty()
        && record.findings.iter().any(|it| it.signature.checker == "lost-write")
    {
        report.consistency = None;
    }
}
