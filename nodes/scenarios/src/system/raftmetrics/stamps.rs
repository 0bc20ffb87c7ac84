//! The time of a series' last write, as reads give it, for the true-time checker.

use crate::scenario::workload::Stamps;
use check::Written;
use check::history::{Call, Operation, Outcome};
use client::raftmetrics::Values;
use parking_lot::Mutex;
use rt::sim::World;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::UNIX_EPOCH;

/// Values that were the last of their series when it was read. Clones share them.
#[derive(Clone)]
pub(super) struct Stamped {
    world: Arc<World>,
    /// Milliseconds since the Unix epoch when the run began.
    epoch_ms: u64,
    /// By the bits of the value: its time in milliseconds, and when that was read.
    seen: Arc<Mutex<BTreeMap<u64, (u64, u64)>>>,
}

impl Stamped {
    /// Called where the clock is right.
    pub(super) fn new(world: &Arc<World>) -> Self {
        let epoch_ms = rt::time::wall_ms() - world.now_ns() / 1_000_000;
        Stamped { world: world.clone(), epoch_ms, seen: Arc::default() }
    }

    pub(super) fn note(&self, answer: &Values) {
        // Of several pages, the time is the first one's.
        let Some(last) = answer.values.last().filter(|_| answer.next_after.is_none()) else { return };
        let time = humantime::parse_rfc3339(&answer.timestamp)
            .ok()
            .and_then(|it| it.duration_since(UNIX_EPOCH).ok());
        let found_ms = time.map_or(0, |time| time.as_millis() as u64);
        self.seen.lock().entry(last.to_bits()).or_insert((found_ms, self.world.now_ns()));
    }

    /// Each was stamped between its first try and its first acknowledgement.
    pub(super) fn of(&self, history: &[Operation]) -> Stamps {
        let (seen, mut written) = (self.seen.lock(), BTreeMap::new());
        for operation in history {
            let Call::Append { series, value, .. } = &operation.call else { continue };
            let Some(&(found_ms, read_ns)) = seen.get(&value.to_bits()) else { continue };
            let one = written.entry(value.to_bits()).or_insert_with(|| Written {
                what: format!("{value} of {series}"),
                from_ns: operation.begin_ns,
                to_ns: None,
                own_ms: None,
                found_ms: Some(found_ms),
                read_ns,
                left_ns: None,
            });
            one.to_ns =
                one.to_ns.or(operation.end_ns.filter(|_| matches!(operation.outcome, Outcome::Ok(_))));
        }
        let written = written.into_values().collect();
        Stamps { epoch_ms: self.epoch_ms, kept_ms: None, lag_ms: 0, written, mark: |_| () }
    }
}
