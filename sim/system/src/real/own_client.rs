//! The user's own client as a real process: the times of what it prints.

use super::cluster::{CLIENTS, Cluster};
use super::history::History;
use super::host::Exit;
use crate::driver::patience::until;
use crate::driver::{ClientCall, ClientEnd, GRACE};
use check::history::Outcome;
use nix::poll::{PollFd, PollFlags, poll};
use nix::sys::signal::Signal;
use seedstorm_workloads::journal::{Call, Journal};
use seedstorm_workloads::lines::{LineError, Transcript};
use serde_json::Value;
use std::io::{self, PipeReader, Read};
use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;
use tokio::sync::mpsc::Sender;
use tokio::time::timeout;

/// More than a pipe holds, so that each read empties it.
const READ_BYTES: usize = 1 << 20;

/// Turns what a client prints into operations.
struct Listener {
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
}

impl Journal for Stamps {
    fn invoke(&self, process: u32, call: Call) -> u64 {
        self.history.invoke_at(self.emptied, process, call)
    }

    fn complete(&self, id: u64, outcome: Outcome<Value>) {
        self.history.complete(id, outcome);
        // It is closed when the load is over.
        let _ = self.completions.as_ref().filter(|_| self.history.origin_ns() > 0).map(|it| it.try_send(id));
    }
}

impl Listener {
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
    /// Runs it until it ends or `stop` does.
    pub(super) async fn call_client(
        &self,
        ClientCall { load, process, variables, mut transcript, .. }: ClientCall<'_>,
        completions: Option<Sender<u64>>,
        stop: impl Future<Output = ()>,
    ) -> Option<ClientEnd> {
        let mut launch = self.launch(process, &process.words);
        launch.env.extend(variables.into_iter().map(|(name, value)| (name.to_owned(), value.into())));
        let stamps =
            Stamps { history: self.histories[load.index].clone(), completions, emptied: Instant::now() };
        transcript.begin_run(&stamps);
        let listener = Listener { transcript, stamps, error: None };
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
        let Listener { mut transcript, error, stamps } = listening.await.ok()?;
        let is_success = exit == Some(Exit::Code(0));
        transcript.end_run_with(is_success, &stamps);
        let how = exit.map_or("was killed".to_owned(), |exit| exit.to_string());
        let ending = format!("it {how}{}", self.notes.lock().last_lines(CLIENTS));
        let was_killed = exit.is_none() && error.is_none();
        Some(ClientEnd { transcript, error, is_success, was_killed, ending })
    }
}
