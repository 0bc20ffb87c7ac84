//! The thread that turns the schedule into tickets, on time whatever the target does.
//!
//! It sleeps to absolute deadlines, never waits for anybody, and never moves the schedule: tickets that
//! fell due while it slept go out at once, and tickets that find the queue full are counted as shed.

use super::queue::Queue;
use crate::faults::{Answered, FaultLog};
use crate::measurement::latency::{Latencies, latencies, record};
use crate::measurement::step::ON_TIME;
use crate::os::Urgency;
use crate::schedule::{Schedule, Ticket};
use crate::{CancelToken, LoadError, os};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// Shortest time between two wakes. Up to 1,300/s each ticket is woken for; above, tickets go out in
/// small batches, since each wake takes CPU time from the target (40 us on a virtual machine). It also
/// keeps the thread, which may be on real-time priority, from ever holding a CPU.
const WAKE_SPACING: Duration = Duration::from_micros(750);

/// Longest sleep, so that a cancelled run ends soon.
const NAP: Duration = Duration::from_millis(100);

/// A step to be paced.
pub(crate) struct Order {
    pub(crate) step: usize,
    pub(crate) schedule: Schedule,
    pub(crate) start: Instant,
}

/// How a step was paced. Counts and lag are those of the measured part.
pub(crate) struct Paced {
    pub(crate) offered: u64,
    pub(crate) shed: u64,
    pub(crate) lag: Latencies,
}

/// Counts that others watch while the pacer runs.
#[derive(Default)]
pub(crate) struct Emission {
    /// Tickets put into the queue, over the whole run.
    pub(crate) queued: AtomicU64,
    /// Arrivals that fell due since somebody last took the count.
    pub(crate) due_this_second: AtomicU64,
    /// Of these: shed.
    pub(crate) shed_this_second: AtomicU64,
    /// The latest wake of the pacer since somebody last asked, in microseconds after its time.
    pub(crate) lag_us: AtomicU64,
    /// The rest of the present step is not to be sent.
    pub(crate) is_cut_short: AtomicBool,
    /// Told of every ticket that is shed, if faults are injected.
    pub(crate) faults: Option<FaultLog>,
}

/// The running thread. Dropping it ends the thread at the next order.
pub(crate) struct Pacer {
    orders: mpsc::Sender<Order>,
    outcomes: mpsc::Receiver<Paced>,
    thread: Option<JoinHandle<()>>,
    urgency: Urgency,
}

impl Pacer {
    /// Starts the thread. It lives for the whole run, so that its CPU time can be followed.
    pub(crate) fn start(
        queue: Arc<Queue>,
        emission: Arc<Emission>,
        cancel: CancelToken,
    ) -> Result<Self, LoadError> {
        let (orders, todo) = mpsc::channel::<Order>();
        let (done, outcomes) = mpsc::channel();
        let (say, urgency) = mpsc::channel();
        let mut pace = Pace { queue, emission, cancel, seq: 0, batch: Vec::new() };
        let thread = std::thread::Builder::new()
            .name("load-pacer".to_owned())
            .spawn(move || {
                os::tighten_timer();
                // Nobody listens when the run was given up meanwhile.
                let _heard = say.send(os::hurry());
                for order in todo {
                    if done.send(pace.run(&order)).is_err() {
                        return;
                    }
                }
            })
            .map_err(|source| LoadError::Start { what: "the pacer thread", source })?;
        let urgency = urgency.recv().map_err(|_| LoadError::Pacer)?;
        Ok(Self { orders, outcomes, thread: Some(thread), urgency })
    }

    /// What the system did not grant the thread, if anything.
    pub(crate) fn handicap(&self) -> Option<&'static str> {
        match self.urgency {
            Urgency::RealTime => None,
            Urgency::Raised => Some("the pacer has raised priority, but not real-time priority"),
            Urgency::Ordinary => {
                Some("the pacer has no real-time priority: it may run late when all CPUs are busy")
            }
        }
    }

    /// Hands over a step. Returns at once.
    pub(crate) fn begin(&self, order: Order) -> Result<(), LoadError> {
        self.orders.send(order).map_err(|_| LoadError::Pacer)
    }

    /// Waits until the step's schedule is over.
    pub(crate) fn finish(&self) -> Result<Paced, LoadError> {
        self.outcomes.recv().map_err(|_| LoadError::Pacer)
    }

    /// Ends the thread.
    pub(crate) fn stop(mut self) {
        drop(self.orders);
        if let Some(thread) = self.thread.take() {
            // A panic in it showed as LoadError::Pacer already.
            let _ended = thread.join();
        }
    }
}

/// What the thread works with.
struct Pace {
    queue: Arc<Queue>,
    emission: Arc<Emission>,
    cancel: CancelToken,
    seq: u64,
    /// Kept for its memory.
    batch: Vec<Ticket>,
}

impl Pace {
    fn run(&mut self, order: &Order) -> Paced {
        let settle = order.schedule.settle();
        let mut arrivals = order.schedule.arrivals().peekable();
        let mut paced = Paced { offered: 0, shed: 0, lag: latencies() };
        let mut not_before = order.start;
        while let Some(next) = arrivals.peek().copied() {
            let wake = (order.start + next).max(not_before);
            let Some(now) = self.sleep_until(wake) else { break };
            not_before = now + WAKE_SPACING;
            self.emission.lag_us.fetch_max((now - wake).as_micros() as u64, Ordering::Relaxed);
            if next >= settle {
                record(&mut paced.lag, now - wake);
            }
            while let Some(after) = arrivals.next_if(|after| order.start + *after <= now) {
                let due = order.start + after;
                let (measured, late_from_pacer) = (after >= settle, now > due + ON_TIME);
                let seq = order.schedule.number(self.seq);
                self.batch.push(Ticket { seq, step: order.step, due, measured, late_from_pacer });
                self.seq += 1;
            }
            let measured = self.batch.iter().filter(|ticket| ticket.measured).count() as u64;
            paced.offered += measured;
            // The end of a batch is shed first, and what is measured stands at its end.
            paced.shed += self.emit().min(measured);
        }
        paced
    }

    /// Sleeps to the moment and says when it woke, or `None` when the run was cancelled or the step cut short.
    fn sleep_until(&self, wake: Instant) -> Option<Instant> {
        loop {
            if self.cancel.is_cancelled() || self.emission.is_cut_short.load(Ordering::Relaxed) {
                return None;
            }
            let now = Instant::now();
            if now >= wake {
                return Some(now);
            }
            std::thread::sleep((wake - now).min(NAP));
        }
    }

    /// Hands the batch over and returns how many tickets of its end had to be shed.
    fn emit(&mut self) -> u64 {
        let due = self.batch.len() as u64;
        // Counted before, so that nobody sees more tickets answered than queued.
        self.emission.queued.fetch_add(due, Ordering::Release);
        let accepted = self.queue.offer(&self.batch);
        let shed = due - accepted as u64;
        if let Some(faults) = &self.emission.faults {
            self.batch[accepted..]
                .iter()
                .for_each(|ticket| faults.observe(&Answered::never_sent(ticket.due)));
        }
        self.batch.clear();
        self.emission.queued.fetch_sub(shed, Ordering::Release);
        self.emission.due_this_second.fetch_add(due, Ordering::Relaxed);
        self.emission.shed_this_second.fetch_add(shed, Ordering::Relaxed);
        shed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pace(capacity: usize, rps: f64, settle_ms: u64, measured_ms: u64) -> (Paced, Vec<Ticket>, Instant) {
        let queue = Arc::new(Queue::new(capacity));
        let pacer =
            Pacer::start(queue.clone(), Arc::default(), CancelToken::new()).expect("a thread can be started");
        let schedule =
            Schedule::constant(rps, Duration::from_millis(settle_ms), Duration::from_millis(measured_ms));
        let start = Instant::now() + Duration::from_millis(5);
        pacer.begin(Order { step: 3, schedule, start }).expect("the thread runs");
        let paced = pacer.finish().expect("the thread runs");
        pacer.stop();
        (paced, queue.drain(), start)
    }

    #[test]
    fn every_arrival_becomes_a_ticket_in_order() {
        let (paced, tickets, start) = pace(10_000, 10_000.0, 100, 400);
        assert_eq!((paced.offered, paced.shed), (4_000, 0));
        assert_eq!(tickets.len(), 5_000);
        for (k, ticket) in tickets.iter().enumerate() {
            assert_eq!((ticket.seq, ticket.step, ticket.measured), (k as u64, 3, k >= 1_000));
            let exact = start + Duration::from_micros(100 * k as u64);
            assert!(ticket.due.max(exact) - ticket.due.min(exact) <= Duration::from_nanos(1));
        }
    }

    #[test]
    fn a_full_queue_sheds_and_does_not_hold_up_the_schedule() {
        // Nobody takes a ticket, so a pacer that waited for room would never finish.
        let (paced, tickets, _) = pace(10, 1_000.0, 0, 300);
        assert_eq!((paced.offered, paced.shed), (300, 290));
        assert_eq!(tickets.len(), 10);
    }

    #[test]
    fn who_is_shed_while_a_fault_lasts_is_among_its_failures() {
        let faults = FaultLog::default();
        let emission = Arc::new(Emission { faults: Some(faults.clone()), ..Emission::default() });
        // Room for ten, and nobody who takes them.
        let pacer = Pacer::start(Arc::new(Queue::new(10)), emission, CancelToken::new()).expect("a thread");
        let schedule = Schedule::constant(1_000.0, Duration::ZERO, Duration::from_millis(100));
        let _pause = faults.begin("pause", Vec::new());
        let start = Instant::now();
        pacer.begin(Order { step: 0, schedule, start }).expect("the thread runs");
        assert_eq!(pacer.finish().expect("the thread runs").shed, 90);
        pacer.stop();
        assert_eq!(faults.costs(start)[0].failed, 90);
    }

    #[test]
    fn a_cancelled_run_ends_soon() {
        let cancel = CancelToken::new();
        let queue = Arc::new(Queue::new(10));
        let pacer = Pacer::start(queue, Arc::default(), cancel.clone()).expect("a thread can be started");
        let schedule = Schedule::constant(1.0, Duration::ZERO, Duration::from_secs(60));
        pacer.begin(Order { step: 0, schedule, start: Instant::now() }).expect("the thread runs");
        cancel.cancel();
        assert!(pacer.finish().expect("the thread runs").offered <= 1);
        pacer.stop();
    }
}
