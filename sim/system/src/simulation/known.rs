//! Which faults a simulated run has had, for the `fault` of a `[[known]]` entry.

use super::context::Context;
use crate::driver::FaultRecord;
use reports::causes::counts_as;

impl FaultRecord for Context {
    fn has_taken_effect(&self, kind: &str, by_ns: u64) -> bool {
        // Asking for the nemesis before all machines are placed would appoint the stage's own.
        if self.stage.machines().len() < self.system.machines.len() {
            return false;
        }
        let (log, now_ns) = (self.stage.nemesis().fault_log(), self.stage.world().now_ns());
        // Of a fault that is under way, it is not known yet.
        let mut begun = log.spans.iter().filter(|span| span.from_ns <= by_ns && counts_as(span.kind, kind));
        begun.any(|span| span.to_ns == now_ns || log.counts.get(span.kind).is_some_and(|it| it.bit > 0))
    }
}
