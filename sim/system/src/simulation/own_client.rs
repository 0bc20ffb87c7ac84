//! The user's own client. It is started again whenever it ends, for as long as the load lasts.

use super::context::{Context, Halt, Phase};
use crate::common::own_client::{GRACE, PAUSES, REPEATS, has_unique_values, lacks_final_read, variables};
use crate::common::patience::{Backoff, until};
use crate::system::Process;
use check::history::Outcome;
use parking_lot::Mutex;
use rt::time::{Instant, sleep, timeout};
use seedstorm_workloads::journal::Entry;
use seedstorm_workloads::lines::{LineError, Transcript};
use seedstorm_workloads::spec::Kind;
use std::sync::Arc;

/// With the error that has ended it.
type Shared = Arc<Mutex<(Transcript, Option<LineError>)>>;

impl Context {
    pub(super) async fn run_own_client(self, process: Process, number: u32, kind: Kind) {
        let is_unique = has_unique_values(kind);
        let (transcript, mut pause) =
            (Shared::new(Mutex::new((Transcript::new(number, is_unique), None))), PAUSES.0);
        while self.phase() < Phase::Final && transcript.lock().1.is_none() {
            let before = self.notes().successes;
            let is_new = self.notes().wants_new_clients;
            let stop = until(|| self.phase() == Phase::Final || self.notes().wants_new_clients != is_new);
            self.call(&process, number, &transcript, stop).await;
            pause = if self.notes().successes > before { PAUSES.0 } else { PAUSES.1.min(pause * 2) };
            sleep(pause).await;
        }
    }

    fn operations_since(&self, moment_ns: u64) -> Vec<Entry> {
        self.operations.history().into_iter().filter(|operation| operation.begin_ns >= moment_ns).collect()
    }

    /// After the faults. Gives a complaint if the clients, for as long as they `run`, try to write and never succeed.
    pub(super) async fn wait_for_a_write(&self, run: impl Fn() -> bool) -> Option<String> {
        let (healed_ns, healed) = (self.stage.world().now_ns(), Instant::now());
        let backoff = Backoff::new(self.system.faults.recovery);
        loop {
            let writes =
                Vec::from_iter(self.operations_since(healed_ns).into_iter().filter(|it| it.call.is_write()));
            if !run() || writes.iter().any(|write| matches!(write.outcome, Outcome::Ok(_))) {
                return None;
            }
            // One without a timeout may wait for ever for an answer that a power loss took, or never reconnect.
            self.notes().wants_new_clients = healed.elapsed() > self.system.faults.recovery / 20;
            if !backoff.again().await {
                let last = writes
                    .last()
                    .filter(|last| last.begin_ns > healed_ns.midpoint(self.stage.world().now_ns()))?;
                return Some(format!(
                    "no `{}` succeeded{}",
                    last.call.f,
                    self.last_lines(&self.first_client())
                ));
            }
        }
    }

    /// The client of the test commands comes before it.
    pub(super) fn first_client(&self) -> String {
        format!("client-{}", 1 + u8::from(self.system.tests.is_some()))
    }

    /// Why the final call has failed, if it has.
    pub(super) async fn call_finally(&self, process: &Process, kind: Kind) -> Option<String> {
        let (context, process, began_ns) = (self.clone(), process.clone(), self.stage.world().now_ns());
        let call = async move {
            let transcript = Shared::new(Mutex::new((Transcript::new(0, false), None)));
            context.call(&process, 0, &transcript, sleep(context.system.faults.recovery)).await
        };
        // On the first client's machine, where it may have kept notes.
        let machine = self.stage.world().machine_named(&self.first_client())?;
        let (has_ended_well, epitaph) = self.on(machine, call).await??;
        let lack = lacks_final_read(kind, &self.operations_since(began_ns), has_ended_well)?;
        Some(format!("{lack}: {epitaph}"))
    }

    /// Runs it until it ends or `stop` does. Gives whether it has exited with 0, and its last words.
    async fn call(
        &self,
        process: &Process,
        number: u32,
        transcript: &Shared,
        stop: impl Future<Output = ()>,
    ) -> Option<(bool, String)> {
        self.notes().client_runs += 1;
        let variables = variables(number, self.notes().client_runs);
        let command = self.command(process, &process.words);
        let command = variables.into_iter().fold(command, |command, (name, value)| command.env(name, value));
        let (context, shared) = (self.clone(), transcript.clone());
        let child = command.spawn_reading(move |bytes| {
            let (transcript, error) = &mut *shared.lock();
            *error = error.take().or_else(|| transcript.take(bytes, &context).err());
            error.is_none()
        });
        let mut child = child.map_err(|error| self.halt(Halt::Inconclusive(error.to_string()))).ok()?;
        rt::select! {
            _ = child.wait() => {}
            () = stop => child.terminate(),
        }
        // Whether or not it has ended, what it has started must not print on.
        let _ = timeout(GRACE, child.wait()).await;
        child.kill();
        let exit = child.wait().await;
        let (transcript, error) = &mut *transcript.lock();
        transcript.end_run(self);
        match error {
            Some(LineError::Repeats) => self.notes().remarks.extend([REPEATS.to_owned()]),
            Some(error) => self.halt(Halt::Inconclusive(error.to_string())),
            None => {}
        }
        Some((exit.success(), child.epitaph(&exit)))
    }
}
