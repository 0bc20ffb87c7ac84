//! Tickets on their way from the pacer to the users: bounded, and each handed to one user and no other.
//!
//! A channel of the crate `flume` did this before and took 15 us of CPU a request: it wakes users
//! that then find nothing. Here a ticket goes straight to a user that waits, the one that came last, so
//! that a few users with warm caches do the work and the others sleep until they are needed.
//!
//! The pacer wakes one user, and that one wakes the others: it runs where they do, so that their memory stays
//! with its CPU, and the pacer is asleep again sooner.

use crate::schedule::Ticket;
use parking_lot::Mutex;
use std::collections::VecDeque;
use tokio::sync::oneshot;

/// A ticket, and whether its user had been waiting for it.
pub(crate) struct Taken {
    pub(crate) ticket: Ticket,
    /// False when there was a backlog: no user had been free.
    pub(crate) waited: bool,
}

/// The queue. The side that offers never waits.
pub(crate) struct Queue {
    capacity: usize,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Tickets without a user. While somebody waits, a user is on its way to hand them out.
    backlog: VecDeque<Ticket>,
    /// Users that wait, the latest last.
    waiting: Vec<oneshot::Sender<Ticket>>,
    closed: bool,
}

impl State {
    /// The user that came last and the ticket that came first.
    fn match_up(&mut self) -> Option<(oneshot::Sender<Ticket>, Ticket)> {
        if self.backlog.is_empty() {
            return None;
        }
        let user = self.waiting.pop()?;
        Some((user, self.backlog.pop_front()?))
    }
}

impl Queue {
    /// A queue whose backlog holds `capacity` tickets.
    pub(crate) fn new(capacity: usize) -> Self {
        Self { capacity, state: Mutex::default() }
    }

    /// Takes in tickets that are due, in their order, and returns how many were accepted: the rest found
    /// the backlog full.
    pub(crate) fn offer(&self, tickets: &[Ticket]) -> usize {
        let accepted = {
            let mut state = self.state.lock();
            let room = (self.capacity + state.waiting.len()).saturating_sub(state.backlog.len());
            let accepted = room.min(tickets.len());
            state.backlog.extend(&tickets[..accepted]);
            accepted
        };
        self.hand_out(1);
        accepted
    }

    /// Waits for a ticket. `None` once the queue is closed and its backlog is empty.
    pub(crate) async fn take(&self) -> Option<Taken> {
        let promise = {
            let mut state = self.state.lock();
            if let Some(ticket) = state.backlog.pop_front() {
                return Some(Taken { ticket, waited: !state.waiting.is_empty() });
            }
            if state.closed {
                return None;
            }
            let (user, promise) = oneshot::channel();
            state.waiting.push(user);
            promise
        };
        let ticket = promise.await.ok()?;
        self.hand_out(usize::MAX);
        Some(Taken { ticket, waited: true })
    }

    /// Gives tickets to users that wait, as long as there are both, and `most` at most.
    fn hand_out(&self, most: usize) {
        let mut given = 0;
        while given < most {
            // Users are woken outside the lock, since they come back for it.
            let Some((user, ticket)) = self.state.lock().match_up() else { return };
            match user.send(ticket) {
                Ok(()) => given += 1,
                // A user that is gone gives its ticket back.
                Err(ticket) => self.state.lock().backlog.push_front(ticket),
            }
        }
    }

    /// Sends every user home that waits or comes.
    pub(crate) fn close(&self) {
        let waiting = {
            let mut state = self.state.lock();
            state.closed = true;
            std::mem::take(&mut state.waiting)
        };
        drop(waiting);
    }

    /// Empties the backlog.
    #[cfg(test)]
    pub(crate) fn drain(&self) -> Vec<Ticket> {
        self.state.lock().backlog.drain(..).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::{Duration, Instant};

    use super::*;

    fn tickets(from: u64, to: u64) -> Vec<Ticket> {
        let due = Instant::now();
        (from..to).map(|seq| Ticket { seq, step: 0, due, measured: true, late_from_pacer: false }).collect()
    }

    async fn settle() {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }

    #[tokio::test]
    async fn a_backlog_is_bounded_and_keeps_its_order() {
        let queue = Queue::new(3);
        assert_eq!(queue.offer(&tickets(0, 2)), 2);
        assert_eq!(queue.offer(&tickets(2, 5)), 1);
        queue.close();
        for seq in 0..3 {
            let taken = queue.take().await.expect("the backlog outlives the closing");
            assert_eq!((taken.ticket.seq, taken.waited), (seq, false));
        }
        assert!(queue.take().await.is_none());
    }

    #[tokio::test]
    async fn each_ticket_goes_to_one_user_that_waits() {
        let queue = Arc::new(Queue::new(0));
        let take = |queue: &Arc<Queue>| {
            let queue = queue.clone();
            tokio::spawn(async move { queue.take().await })
        };
        let (gone, first, second, third) = (take(&queue), take(&queue), take(&queue), take(&queue));
        settle().await;
        // A user that is gone must not swallow a ticket; with no backlog, the fourth finds no taker.
        third.abort();
        settle().await;
        assert_eq!(queue.offer(&tickets(0, 2)), 2);
        let mut seqs = Vec::new();
        for user in [first, second] {
            let taken = user.await.expect("no panic").expect("not closed");
            assert!(taken.waited);
            seqs.push(taken.ticket.seq);
        }
        seqs.sort_unstable();
        assert_eq!(seqs, [0, 1]);
        queue.close();
        assert!(gone.await.expect("no panic").is_none());
    }
}
