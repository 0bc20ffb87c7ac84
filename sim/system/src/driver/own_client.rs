//! The user's own client. It is started again whenever it ends, for as long as the load lasts.

use super::clients::Clients;
use super::patience::{Backoff, until};
use super::{ClientCall, ClientEnd, Host, Phase};
use crate::system::Process;
use check::history::Outcome;
use rt::time::{Instant, sleep, timeout};
use seedstorm_workloads::journal::Entry;
use seedstorm_workloads::lines::{LineError, Transcript};
use seedstorm_workloads::spec::Kind;
use std::collections::BTreeMap;
use std::time::Duration;

/// Between two runs; it doubles while nothing succeeds.
pub(super) const PAUSES: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(3));
/// Between SIGTERM and SIGKILL.
pub(crate) const GRACE: Duration = Duration::from_secs(2);
const VALUES_OF_A_RUN: u64 = 1_000_000;
const REPEATS: &str = "the client was run only once, because it writes the same values each time, \
    which would hide their loss. Let it count up from $SEEDSTORM_FIRST_VALUE, or loop until it is stopped";

fn is_ok(operation: &Entry) -> bool {
    matches!(operation.outcome, Outcome::Ok(_))
}

impl<H: Host> Clients<'_, H> {
    /// Until the final phase.
    pub(super) async fn run_own_client(&self, process: &Process, number: u32) {
        let (driver, mut pause) = (self.driver, PAUSES.0);
        let mut transcript = Transcript::new(number, has_unique_values(self.load.workload.kind));
        let is_final = || driver.phase() == Phase::Final;
        while !is_final() {
            let first = self.with_history(<[_]>::len);
            let is_new = driver.notes().of(self.load).wants_new_clients;
            let stop = until(|| is_final() || driver.notes().of(self.load).wants_new_clients != is_new);
            let ended = self.call(process, number, transcript, stop).await;
            let Some(ended) = ended.filter(|ended| ended.error.is_none()) else { break };
            if ended.was_killed {
                let remark = format!(
                    "a client was killed because it had not ended {GRACE:?} after SIGTERM, so its open operations \
                     count as unknown, and what it had yet to print was not checked"
                );
                driver.notes().record.omissions.insert(driver.system.about(self.load, &remark));
            }
            transcript = ended.transcript;
            let has_worked = self.with_history(|history| history[first..].iter().any(is_ok));
            pause = if has_worked { PAUSES.0 } else { PAUSES.1.min(pause * 2) };
            sleep(pause).await;
            driver.host.rest().await;
        }
        driver.notes().of(self.load).live_clients -= 1;
    }

    pub(super) async fn call(
        &self,
        process: &Process,
        number: u32,
        transcript: Transcript,
        stop: impl Future<Output = ()>,
    ) -> Option<ClientEnd> {
        let driver = self.driver;
        driver.notes().client_runs += 1;
        let mut variables = Vec::from(variables(number, driver.notes().client_runs));
        if !driver.system.operations.is_empty() {
            let members = self.load.targets.iter().filter(|index| !driver.is_out(**index));
            let hosts = members.map(|index| driver.system.machines[*index].host.to_string());
            variables.push(("SEEDSTORM_MEMBERS", Vec::from_iter(hosts).join(",")));
        }
        let ended = driver
            .host
            .call_client(ClientCall { load: self.load, process, number, variables, transcript }, stop)
            .await?;
        match &ended.error {
            Some(LineError::Repeats) => driver.notes().record.omissions.extend([REPEATS.to_owned()]),
            Some(error) => {
                driver.notes().of(self.load).is_garbled = true;
                let halt = self.inconclusive(error.to_string());
                driver.notes().halt(halt);
            }
            None => {}
        }
        Some(ended)
    }

    pub(super) fn last_lines(&self) -> String {
        self.driver.last_lines(&self.driver.host.first_client(self.load))
    }

    /// Before the faults. Gives a complaint if nothing succeeds.
    pub(super) async fn wait_for_a_success(&self) -> Option<String> {
        let has_worked = || self.with_history(|history| history.iter().any(is_ok));
        timeout(self.driver.recovery(), until(has_worked)).await.err()?;
        Some(format!("the client printed no \"ok\"{}", self.last_lines()))
    }

    /// After the faults. Gives a complaint if the clients try to write and never succeed.
    pub(super) async fn wait_for_a_write(&self) -> Option<String> {
        let (driver, host, kind) = (self.driver, self.driver.host, self.load.workload.kind);
        let counts = |operation: &&Entry| kind == Kind::Availability || operation.call.is_write();
        let (first, has_tried) =
            self.with_history(|history| (history.len(), history.iter().any(|it| counts(&it))));
        // A client that was cut off may hold the lock for good.
        if kind == Kind::Mutex || !has_tried {
            return None;
        }
        let (healed, healed_ns, backoff) = (Instant::now(), host.now_ns(), Backoff::new(driver.recovery()));
        loop {
            let has_worked = self.with_history(|history| history[first..].iter().filter(counts).any(is_ok));
            if has_worked || driver.notes().of(self.load).live_clients == 0 {
                return None;
            }
            // One without a timeout may wait for ever for an answer that a power loss took, or never reconnect.
            driver.notes().of(self.load).wants_new_clients = healed.elapsed() > driver.recovery() / 20;
            if !backoff.again().await {
                break;
            }
        }
        // One that has given up writing shows nothing, unless it still waits for an answer.
        let lately_ns = healed_ns.midpoint(host.now_ns());
        let is_trying = |operation: &&Entry| operation.begin_ns > lately_ns || operation.end_ns.is_none();
        let last =
            |history: &[Entry]| Some(history[first..].iter().filter(counts).rfind(is_trying)?.call.f.clone());
        Some(format!("no `{}` succeeded{}", self.with_history(last)?, self.last_lines()))
    }

    /// Why the final call has failed, if it has. Its operations have the ids from `first` on.
    pub(super) async fn call_finally(&self, process: &Process, first: usize) -> Option<String> {
        let stop = sleep(self.driver.recovery());
        let Some(ended) = self.call(process, 0, Transcript::new(0, false), stop).await else {
            return Some("the client could not be started for its final call".into());
        };
        let lack = |history: &[Entry]| {
            let unread = self.left_unread(&history[first..]).filter(|_| !ended.is_success);
            let unread = unread.map(|it| {
                let machine = it.call.node.as_ref().map(|name| format!(" on {name}")).unwrap_or_default();
                format!(
                    "the client's final call has failed after a `{}`{machine} without an \"ok\"",
                    it.call.f
                )
            });
            lacks_final_read(self.load.workload.kind, &history[first..], ended.is_success).or(unread)
        };
        Some(format!("{}: {}", self.with_history(lack)?, ended.ending))
    }

    /// An operation of the final call that has failed, and was the last on its machine. A damaged one may refuse.
    fn left_unread<'h>(&self, operations: &'h [Entry]) -> Option<&'h Entry> {
        let (machines, driver) = (&self.driver.system.machines, self.driver);
        let is_damaged = |name: &String| {
            machines.iter().position(|it| it.name == *name).is_some_and(|index| driver.may_refuse(index))
        };
        let last = BTreeMap::from_iter(operations.iter().map(|it| (&it.call.node, it)));
        last.into_values().find(|it| !is_ok(it) && !it.call.node.as_ref().is_some_and(is_damaged))
    }

    /// True if the final call, whose operations have the ids from `first` on, fails on a machine that it names, and
    /// that has served the same function before. Then the mistake is not the client's.
    pub(super) fn has_lost_a_machine(&self, first: usize) -> bool {
        self.with_history(|history| {
            self.left_unread(&history[first..]).is_some_and(|Entry { call, .. }| {
                let is_alike = |it: &Entry| (&it.call.f, &it.call.node) == (&call.f, &call.node);
                let has_another_served =
                    history[first..].iter().any(|it| is_ok(it) && it.call.node != call.node);
                call.node.is_some()
                    && has_another_served
                    && history.iter().any(|it| is_ok(it) && is_alike(it))
            })
        })
    }
}

/// True if the checker tells writes apart by their values.
fn has_unique_values(kind: Kind) -> bool {
    !matches!(kind, Kind::Register | Kind::Counter | Kind::Availability)
}

/// For the `run`-th start of any client. Client 0 makes the final call.
fn variables(client: u32, run: u64) -> [(&'static str, String); 3] {
    [
        ("SEEDSTORM_PHASE", if client == 0 { "final" } else { "load" }.to_owned()),
        ("SEEDSTORM_CLIENT", client.to_string()),
        ("SEEDSTORM_FIRST_VALUE", (run * VALUES_OF_A_RUN).to_string()),
    ]
}

/// A complaint if the `operations` of the final call are not what the checker needs.
fn lacks_final_read(kind: Kind, operations: &[Entry], has_ended_well: bool) -> Option<String> {
    let mut answers = operations.iter().filter_map(|it| match &it.outcome {
        Outcome::Ok(answer) => Some((it.call.f.as_str(), answer)),
        _ => None,
    });
    let (has_worked, wanted) = match kind {
        Kind::Set | Kind::Counter | Kind::Bank => (answers.any(|(f, _)| f == "read"), " for a read"),
        Kind::Queue => {
            let is_empty = answers.any(|(f, answer)| f == "drain" || f == "dequeue" && answer.is_null());
            (is_empty, " for a drain, or for a dequeue of null")
        }
        _ => {
            (answers.next().is_some() || has_ended_well && (operations.is_empty() || kind == Kind::Mutex), "")
        }
    };
    (!has_worked).then(|| format!("the client's final call printed no \"ok\"{wanted}"))
}
