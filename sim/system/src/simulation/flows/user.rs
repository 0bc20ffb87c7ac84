//! The user of a flow in a simulation, who sends one step from a client's machine.

use super::lab::{PATIENCE, SimulatedLab};
use check::history::Outcome;
use seedstorm::guest::workers;
use seedstorm_protocols::trace::Trace;
use seedstorm_trials::{Lab, Request};
use seedstorm_workloads::flows::{Reply, Step, Visitor, Walk};
use seedstorm_workloads::journal::{self, Journal};
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;

/// A connection waits so long for the worker that is to get it.
const FAVOUR_NS: u64 = 300_000_000;

/// The WebSockets of the users, which outlast their steps.
#[derive(Default)]
pub(super) struct Sockets {
    /// See [`Lab::set_openings`].
    pub(super) openings: Vec<Step>,
    /// By [`Request::tab`]. One that is `None` waits for an answer, so another message needs a socket of its own.
    tabs: BTreeMap<usize, Option<Visitor>>,
}

impl SimulatedLab<'_> {
    async fn on_the_client<T: Send + 'static>(
        &self,
        task: impl Future<Output = T> + Send + 'static,
    ) -> Option<T> {
        self.context.on(self.context.client_machine(self.load, 1), task).await
    }

    fn patience(&self) -> Duration {
        PATIENCE.max(self.workload.timeout())
    }

    pub(super) async fn close_all_tabs(&self) {
        let tabs = std::mem::take(&mut self.sockets.borrow_mut().tabs);
        if !tabs.is_empty() {
            self.on_the_client(async move { drop(tabs) }).await;
        }
    }

    pub(super) async fn open_the_first_tab(&self, step: usize, walk: &Walk) {
        let (step, run, walk) = (self.steps()[step].clone(), self.run.clone(), walk.clone());
        let (openings, patience) = (self.sockets.borrow().openings.clone(), self.patience());
        let open = async move {
            let mut visitor = run.visitor(0, patience)?;
            visitor.open_sockets_with(&openings);
            visitor.open_sockets_before(&step, &walk).await;
            Some(visitor)
        };
        self.with_trace(Trace::begin_a_request);
        let visitor = self.on_the_client(open).await.flatten();
        self.with_trace(Trace::end_a_request);
        self.sockets
            .borrow_mut()
            .tabs
            .extend(visitor.map(|visitor| (Request::default().tab(), Some(visitor))));
    }

    /// Whether a request has its tab to itself until it gives that back, and the sockets that the tab has so far. Outside the
    /// visit, a step that opens or closes a session must leave the user's own alone.
    fn take_the_tab(&self, request: &Request) -> (bool, Option<Visitor>) {
        let step = &self.steps()[request.step];
        if step.session.is_none() || !step.is_a_message && !request.is_in_turn {
            return (false, None);
        }
        match self.sockets.borrow_mut().tabs.insert(request.tab(), None) {
            Some(None) => (false, None),
            free => (true, free.flatten()),
        }
    }

    pub(super) async fn send_as_the_user(&self, request: &Request, walk: &mut Walk) -> Option<Reply> {
        let (step, run, mut own) = (self.steps()[request.step].clone(), self.run.clone(), walk.clone());
        let (history, patience) = (self.context.history(self.load), self.patience());
        let (is_rival, is_in_turn, edit) = (request.is_rival, request.is_in_turn, request.edit());
        walk.values_for(&step)?;
        let ((has_its_tab, kept), openings) =
            (self.take_the_tab(request), self.sockets.borrow().openings.clone());
        let send = async move {
            let call =
                journal::Call { f: step.name.clone(), key: Value::Null, value: Value::Null, node: None };
            let id = history.invoke(1 + u32::from(is_rival), call);
            let mut visitor = kept.or_else(|| run.visitor(is_rival.into(), patience))?;
            visitor.open_sockets_with(&openings);
            if !is_in_turn {
                visitor.forget_lost_sockets();
            }
            let reply = visitor.take(&step, &mut own, &edit).await;
            visitor.hang_up();
            let outcome = match reply.as_ref().map(|it| (&it.failure, it.status)) {
                Some((None, status)) => Outcome::Ok(status.into()),
                Some((Some((_, words)), _)) => Outcome::Unknown(words.clone()),
                None => Outcome::Rejected("its condition does not hold".into()),
            };
            history.complete(id, outcome);
            Some((reply, own, has_its_tab.then_some(visitor)))
        };
        let favoured =
            request.workers.iter().map(|(index, process)| (self.context.machine(*index), *process));
        // Requests that overlap need whichever worker is free.
        let is_alone = !self.with_trace(|trace| trace.is_in_a_request());
        workers::favour(favoured.collect(), if is_alone { self.now_ns() + FAVOUR_NS } else { 0 });
        self.with_trace(Trace::begin_a_request);
        let sent = self.on_the_client(send).await;
        self.with_trace(Trace::end_a_request);
        let (reply, own, visitor) = sent??;
        self.sockets.borrow_mut().tabs.extend(visitor.map(|visitor| (request.tab(), Some(visitor))));
        reply.inspect(|_| *walk = own)
    }
}
