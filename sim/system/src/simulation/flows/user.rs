//! The user of a flow in a simulation, who sends one step from a client's machine.

use super::lab::{PATIENCE, SimulatedLab};
use check::history::Outcome;
use seedstorm::guest::workers;
use seedstorm_protocols::trace::Trace;
use seedstorm_trials::{Lab, Request};
use seedstorm_workloads::flows::{Reply, Step, Visitor, Walk};
use seedstorm_workloads::journal::{self, Journal};
use serde_json::Value;

/// A connection waits so long for the worker that is to get it.
const FAVOUR_NS: u64 = 300_000_000;

/// See [`Lab::set_openings`] and [`Lab::keep_the_sockets`].
#[derive(Default)]
pub(super) struct Sockets {
    pub(super) openings: Vec<Step>,
    pub(super) are_kept: bool,
    /// The one who has them open.
    visitor: Option<Visitor>,
}

impl SimulatedLab<'_> {
    pub(super) async fn send_as_the_user(&self, request: &Request, walk: &mut Walk) -> Option<Reply> {
        let (step, run, mut own) = (self.steps()[request.step].clone(), self.run.clone(), walk.clone());
        let (history, patience) = (self.context.history(self.load), PATIENCE.max(self.workload.timeout()));
        let (is_rival, edit) = (request.is_rival, request.edit());
        walk.values_for(&step)?;
        let (kept, openings) = {
            let mut sockets = self.sockets.borrow_mut();
            (sockets.visitor.take(), sockets.openings.clone())
        };
        let are_kept = self.sockets.borrow().are_kept;
        let send = async move {
            let call =
                journal::Call { f: step.name.clone(), key: Value::Null, value: Value::Null, node: None };
            let id = history.invoke(1 + u32::from(is_rival), call);
            let mut visitor = kept.or_else(|| run.visitor(is_rival.into(), patience))?;
            visitor.open_sockets_with(&openings);
            let reply = visitor.take(&step, &mut own, &edit).await;
            visitor.hang_up();
            let outcome = match reply.as_ref().map(|it| (&it.failure, it.status)) {
                Some((None, status)) => Outcome::Ok(status.into()),
                Some((Some((_, words)), _)) => Outcome::Unknown(words.clone()),
                None => Outcome::Rejected("its condition does not hold".into()),
            };
            history.complete(id, outcome);
            Some((reply, own, are_kept.then_some(visitor)))
        };
        let favoured =
            request.workers.iter().map(|(index, process)| (self.context.machine(*index), *process));
        // Requests that overlap need whichever worker is free.
        let is_alone = !self.with_trace(|trace| trace.is_in_a_request());
        workers::favour(favoured.collect(), if is_alone { self.now_ns() + FAVOUR_NS } else { 0 });
        self.with_trace(Trace::begin_a_request);
        let sent = self.context.on(self.context.client_machine(self.load, 1), send).await;
        self.with_trace(Trace::end_a_request);
        let (reply, own, visitor) = sent??;
        self.sockets.borrow_mut().visitor = visitor;
        reply.inspect(|_| *walk = own)
    }
}
