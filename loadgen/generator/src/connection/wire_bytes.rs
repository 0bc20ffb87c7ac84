//! How many bytes a run's sockets have sent and received.

use reports::model::ByteCount;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

/// Threads beyond so many share their counters.
const STRIPES: usize = 16;

/// Each thread adds to a cache line of its own, so that counting makes no CPU wait for another.
#[derive(Default)]
pub(crate) struct WireBytes([Stripe; STRIPES]);

#[derive(Default)]
#[repr(align(128))]
struct Stripe {
    sent: AtomicU64,
    received: AtomicU64,
}

impl WireBytes {
    pub(super) fn sent(&self, bytes: usize) {
        self.stripe().sent.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    pub(super) fn received(&self, bytes: usize) {
        self.stripe().received.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// Since the first connection.
    pub(crate) fn total(&self) -> ByteCount {
        let sum = |of: fn(&Stripe) -> &AtomicU64| -> u64 {
            self.0.iter().map(|stripe| of(stripe).load(Ordering::Relaxed)).sum()
        };
        ByteCount::new(sum(|stripe| &stripe.sent), sum(|stripe| &stripe.received))
    }

    fn stripe(&self) -> &Stripe {
        static NEXT: AtomicUsize = AtomicUsize::new(0);
        thread_local!(static NUMBER: usize = NEXT.fetch_add(1, Ordering::Relaxed) % STRIPES);
        &self.0[NUMBER.with(|number| *number)]
    }
}
