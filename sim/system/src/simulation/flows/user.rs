//! The user of a flow: sends single steps, and waits until the system has come to rest.

use crate::driver::patience::Backoff;
use crate::simulation::context::Context;
use crate::simulation::wiretap::{Heard, Wiretap};
use crate::system::Load;
use check::history::Outcome;
use parking_lot::MutexGuard;
use rt::time::{Instant, sleep};
use seedstorm_workloads::flows::{Reply, Step, Walk};
use seedstorm_workloads::journal::{Call, Journal};
use seedstorm_workloads::{Run, Workload};
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;

/// A request may be held, and then wait for a lock or for a server that is away.
const PATIENCE: Duration = Duration::from_secs(40);
/// The pauses of a recording are cut short, so a step that has come too early for some job is sent again for so long.
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

pub(super) struct User<'a> {
    pub(super) context: &'a Context,
    pub(super) load: &'a Load,
    pub(super) workload: Arc<Workload>,
    pub(super) run: Run,
}

/// One request.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Request {
    pub(super) step: usize,
    /// The second of two goes to another machine, if the workload has one.
    pub(super) is_rival: bool,
    /// In place of the step's own.
    pub(super) body: Option<String>,
}

impl From<usize> for Request {
    fn from(step: usize) -> Self {
        Request { step, ..Request::default() }
    }
}

/// The server has not had its say.
pub(super) fn is_unserved(reply: &Reply) -> bool {
    reply.failure.is_some() && reply.status.is_none_or(|status| status >= 500 || status == 429)
}

impl User<'_> {
    pub(super) fn steps(&self) -> &[Step] {
        self.workload.flow()
    }

    pub(super) fn name(&self, step: usize) -> String {
        self.hide(&self.steps()[step].name)
    }

    /// Its name without the number that tells it from earlier steps of that name.
    pub(super) fn route(&self, step: usize) -> String {
        let name = self.name(step);
        let numbered = name.rsplit_once(" #").filter(|(_, number)| number.parse::<u32>().is_ok());
        numbered.map_or(&*name, |(route, _)| route).to_owned()
    }

    pub(super) fn hide(&self, text: &str) -> String {
        self.context.notes().outputs.secrets(&self.context.system).hide(text)
    }

    pub(super) fn tap(&self) -> MutexGuard<'_, Wiretap> {
        self.context.shared.wiretap.lock()
    }

    pub(super) fn now_ns(&self) -> u64 {
        self.context.stage.world().now_ns()
    }

    /// `None` if the step lacks a value, or has a condition that does not hold.
    pub(super) async fn send(&self, request: impl Into<Request>, walk: &mut Walk) -> Option<Reply> {
        let Request { step, is_rival, body } = request.into();
        let (step, run, mut own) = (self.steps()[step].clone(), self.run.clone(), walk.clone());
        let (history, patience) = (self.context.history(self.load), PATIENCE.max(self.workload.timeout()));
        walk.values_for(&step)?;
        let send = async move {
            let id = history.invoke(
                1 + u32::from(is_rival),
                Call { f: step.name.clone(), key: Value::Null, value: Value::Null, node: None },
            );
            let reply = run.visitor(is_rival.into(), patience)?.take(&step, &mut own, body).await;
            history.complete(
                id,
                match reply.as_ref().map(|it| (&it.failure, it.status)) {
                    Some((None, status)) => Outcome::Ok(status.into()),
                    Some((Some((_, words)), _)) => Outcome::Unknown(words.clone()),
                    None => Outcome::Rejected("its condition does not hold".into()),
                },
            );
            Some((reply?, own))
        };
        let (reply, after) = self.context.on(self.context.client_machine(self.load, 1), send).await??;
        *walk = after;
        Some(reply)
    }

    /// Sends it again while the server is not there, and `backoff` has time.
    pub(super) async fn insist(&self, step: usize, walk: &mut Walk, backoff: &Backoff) -> Option<Reply> {
        loop {
            let reply = self.send(step, walk).await?;
            if !is_unserved(&reply) || !backoff.again().await {
                return Some(reply);
            }
        }
    }

    /// The next step of the flow. A port may be open before the server behind it works.
    pub(super) async fn go_on(&self, step: usize, walk: &mut Walk) -> Option<Reply> {
        let limit = if step == 0 { self.context.system.faults.recovery } else { Duration::ZERO };
        let is_recorded = self.workload.script().is_some_and(|it| it.recorded_at_ms().is_some());
        let waits = Backoff::new(if is_recorded && !self.steps()[step].is_safe() {
            LONGEST_PAUSE
        } else {
            Duration::ZERO
        });
        loop {
            let reply = self.insist(step, walk, &Backoff::new(limit)).await?;
            let is_early = reply.failure.is_some() && matches!(reply.status, Some(404 | 409 | 423 | 425));
            if !is_early || !waits.again().await {
                return Some(reply);
            }
        }
    }

    /// Returns when nothing that `counts` was heard for a time, or after ten such times.
    pub(super) async fn wait_for_quiet(&self, quiet: Duration, counts: impl Fn(&Heard) -> bool) {
        let began = Instant::now();
        loop {
            let first = self.tap().log.len();
            sleep(quiet).await;
            if !self.tap().log[first..].iter().any(&counts) || began.elapsed() > quiet * 10 {
                return;
            }
        }
    }
}
