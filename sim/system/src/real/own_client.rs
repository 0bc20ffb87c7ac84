//! The user's own client. It sets its own pace, and is started again whenever it ends.

use super::cluster::{Cluster, Halt, USUAL_USER};
use super::history::History;
use super::host::Exit;
use crate::common::own_client::{GRACE, PAUSES, REPEATS, has_unique_values, lacks_final_read, variables};
use crate::common::patience::{Backoff, until};
use crate::system::Process;
use check::history::Outcome;
use nix::poll::{PollFd, PollFlags, poll};
use nix::sys::signal::Signal;
use seedstorm_workloads::journal::{Call, Entry, Journal};
use seedstorm_workloads::lines::{LineError, Transcript};
use seedstorm_workloads::spec::Kind;
use serde_json::Value;
use std::io::{self, PipeReader, Read};
use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Instant;
use tokio::sync::mpsc::Sender;
use tokio::time::{sleep, timeout};

/// More than a pipe holds, so that each read empties it.
const READ_BYTES: usize = 1 << 20;

/// Turns what one client prints into operations, through all of its runs.
pub(super) struct Listener {
    number: u32,
    transcript: Transcript,
    stamps: Stamps,
    error: Option<LineError>,
}

struct Stamps {
    history: Arc<History>,
    /// Gets the ids of operations that are over, once the load has begun.
    completions: Option<Sender<u64>>,
    /// When the pipe was last known to be empty. An invoke is read late, perhaps after it has taken effect, and stamped
    /// with that time it could seem to follow an operation that saw it.
    emptied: Instant,
    successes: AtomicU64,
}

impl Journal for Stamps {
    fn invoke(&self, process: u32, call: Call) -> u64 {
        self.history.invoke_at(self.emptied, process, call)
    }

    fn complete(&self, id: u64, outcome: Outcome<Value>) {
        self.successes.fetch_add(matches!(outcome, Outcome::Ok(_)).into(), Ordering::Relaxed);
        self.history.complete(id, outcome);
        // It is closed when the load is over.
        let _ = self.completions.as_ref().filter(|_| self.history.origin_ns() > 0).map(|it| it.try_send(id));
    }
}

impl Listener {
    /// Client 0 makes the final call.
    pub(super) fn new(
        number: u32,
        kind: Kind,
        history: Arc<History>,
        completions: Option<Sender<u64>>,
    ) -> Self {
        let stamps = Stamps { history, completions, emptied: Instant::now(), successes: 0.into() };
        Listener {
            number,
            transcript: Transcript::new(number, number > 0 && has_unique_values(kind)),
            stamps,
            error: None,
        }
    }

    /// Until the pipe ends, a line is refused, or it is empty after the client `is_gone`.
    fn listen(mut self, mut pipe: PipeReader, is_gone: &AtomicBool) -> Self {
        let mut buffer = vec![0; READ_BYTES];
        while self.error.is_none() {
            let (looked, was_gone) = (Instant::now(), is_gone.load(Ordering::Acquire));
            match poll(&mut [PollFd::new(pipe.as_fd(), PollFlags::POLLIN)], 1_u8) {
                Ok(0) if was_gone => break,
                Ok(0) => self.stamps.emptied = looked,
                Ok(_) => {
                    let looked = Instant::now();
                    let Ok(length @ 1..) = pipe.read(&mut buffer) else { break };
                    let mut lines = buffer[..length].split_inclusive(|byte| *byte == b'\n');
                    self.error = lines.try_for_each(|line| self.transcript.take(line, &self.stamps)).err();
                    self.stamps.emptied = looked;
                }
                Err(_) => {}
            }
        }
        self.transcript.end_run(&self.stamps);
        self
    }
}

/// Also ends the listening when the run is dropped.
struct Gone(Arc<AtomicBool>);

impl Drop for Gone {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Release);
    }
}

impl Cluster {
    /// Until the final phase.
    pub(super) async fn run_own_client(&self, process: &Process, mut listener: Listener) {
        let mut pause = PAUSES.0;
        while !self.notes.lock().is_final && listener.error.is_none() {
            let (before, generation) =
                (*listener.stamps.successes.get_mut(), self.notes.lock().client_generation);
            let stop = until(|| {
                let notes = self.notes.lock();
                notes.is_final || notes.client_generation != generation
            });
            let Some((used, _)) = self.call(process, listener, stop).await else { return };
            listener = used;
            pause = if *listener.stamps.successes.get_mut() > before {
                PAUSES.0
            } else {
                PAUSES.1.min(pause * 2)
            };
            sleep(pause).await;
        }
    }

    /// Runs it until it ends or `stop` does.
    async fn call(
        &self,
        process: &Process,
        mut listener: Listener,
        stop: impl Future<Output = ()>,
    ) -> Option<(Listener, Option<Exit>)> {
        self.notes.lock().client_runs += 1;
        let mut launch = self.launch(process, &process.words, USUAL_USER);
        let variables = variables(listener.number, self.notes.lock().client_runs);
        launch.env.extend(variables.map(|(name, value)| (name.to_owned(), value.into())));
        listener.stamps.emptied = Instant::now();
        let start = || {
            let (reader, writer) = io::pipe()?;
            Ok((reader, self.clients.spawn(&launch, writer.into(), self.clients_log.stream()?)?))
        };
        let (pipe, running) = start().map_err(|error| self.cannot_start(&launch, &error)).ok()?;
        let gone = Gone(Arc::default());
        let is_gone = gone.0.clone();
        let listening = tokio::task::spawn_blocking(move || listener.listen(pipe, &is_gone));
        rt::select! {
            () = until(|| running.exit().is_some() || listening.is_finished()) => {}
            () = stop => running.signal(Signal::SIGTERM),
        }
        let _ = timeout(GRACE, until(|| running.exit().is_some())).await;
        let exit = running.exit();
        drop((running, gone));
        let listener = listening.await.ok()?;
        match &listener.error {
            Some(LineError::Repeats) => self.notes.lock().remarks.push(REPEATS),
            Some(error) => self.halt(Halt::Inconclusive(error.to_string())),
            None => {}
        }
        Some((listener, exit))
    }

    /// What it has come to since `moment_ns`: `None` if nothing that `counts`, else whether any of that has succeeded.
    fn has_succeeded(&self, moment_ns: u64, counts: impl Fn(&Entry) -> bool) -> Option<bool> {
        let history = self.history.entries();
        let since = history.iter().rev().take_while(|it| it.begin_ns >= moment_ns);
        since.filter(|it| counts(it)).map(|it| matches!(it.outcome, Outcome::Ok(_))).max()
    }

    /// Before the load. Gives a complaint if nothing succeeds.
    pub(super) async fn wait_for_a_success(&self) -> Option<String> {
        let has_worked = || self.has_succeeded(0, |_| true) == Some(true);
        timeout(self.system.faults.recovery, until(has_worked)).await.err()?;
        Some(format!("the client printed no \"ok\"{}", self.clients_log.last_lines()))
    }

    /// After the faults. Gives a complaint if the clients try to write and never succeed.
    pub(super) async fn wait_for_a_write(&self) -> Option<String> {
        let (limit, healed_ns, healed) = (self.system.faults.recovery, self.history.now_ns(), Instant::now());
        let (backoff, mut is_renewed) = (Backoff::new(limit), false);
        let is_write = |operation: &Entry| operation.call.is_write();
        self.has_succeeded(0, is_write)?;
        while self.has_succeeded(healed_ns, is_write) != Some(true) && self.notes.lock().remarks.is_empty() {
            // One without a timeout may wait for ever for an answer, or never reconnect.
            if !is_renewed && healed.elapsed() > limit / 20 {
                self.notes.lock().client_generation += 1;
                is_renewed = true;
            }
            if !backoff.again().await {
                self.has_succeeded(healed_ns.midpoint(self.history.now_ns()), is_write)?;
                return Some(format!("no write succeeded{}", self.clients_log.last_lines()));
            }
        }
        None
    }

    /// Why the final call has failed, if it has.
    pub(super) async fn call_finally(&self, process: &Process, kind: Kind) -> Option<String> {
        let (listener, first) =
            (Listener::new(0, kind, self.history.clone(), None), self.history.entries().len());
        let (_, exit) = self.call(process, listener, sleep(self.system.faults.recovery)).await?;
        let lack = lacks_final_read(kind, &self.history.entries()[first..], exit == Some(Exit::Code(0)))?;
        Some(format!("{lack}{}", self.clients_log.last_lines()))
    }
}
