//! A fixed number of users, each of which makes its next ticket when it is done with the last. There is no schedule.

use super::pacer::{Emission, Order, Paced};
use super::queue::Queue;
use crate::CancelToken;
use crate::measurement::latency::latencies;
use crate::schedule::Ticket;
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

/// Hands out tickets while a step lasts.
pub(crate) struct ClosedLoop {
    users: usize,
    queue: Arc<Queue>,
    emission: Arc<Emission>,
    cancel: CancelToken,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    order: Option<Order>,
    seq: u64,
    offered: u64,
    exhausted_at: Option<Instant>,
}

impl ClosedLoop {
    pub(crate) fn new(users: usize, queue: Arc<Queue>, emission: Arc<Emission>, cancel: CancelToken) -> Self {
        Self { users, queue, emission, cancel, state: Mutex::default() }
    }

    /// Gives every user its first ticket, when the step starts.
    pub(super) fn begin(&self, order: Order) {
        std::thread::sleep(order.start.saturating_duration_since(Instant::now()));
        self.state.lock().order = Some(order);
        let first: Vec<Ticket> = (0..self.users).map_while(|_| self.next()).collect();
        self.queue.offer(&first);
    }

    /// A ticket that is due now; `None` when the step is over.
    pub(super) fn next(&self) -> Option<Ticket> {
        // Held while the ticket is counted, so that none is made after `finish`.
        let mut state = self.state.lock();
        let (Order { step, schedule, start }, due) = (state.order.as_ref()?, Instant::now());
        if due >= *start + schedule.length() || state.exhausted_at.is_some() || self.cancel.is_cancelled() {
            return None;
        }
        let measured = due >= *start + schedule.settle();
        let is_last = schedule.most() == Some(state.seq + 1);
        let ticket = Ticket { seq: state.seq, step: *step, due, measured, late_from_pacer: false };
        state.exhausted_at = is_last.then_some(due);
        state.seq += 1;
        state.offered += u64::from(measured);
        self.emission.queued.fetch_add(1, Ordering::Release);
        self.emission.due_this_second.fetch_add(1, Ordering::Relaxed);
        Some(ticket)
    }

    pub(super) fn exhausted_at(&self) -> Option<Instant> {
        self.state.lock().exhausted_at
    }

    pub(super) fn finish(&self) -> Paced {
        let mut state = self.state.lock();
        state.order = None;
        Paced { offered: std::mem::take(&mut state.offered), shed: 0, lag: latencies() }
    }
}
