//! A step is sent after hours, days or a month have passed under the running programs.

use super::Player;
use super::strain::RECOVERY;
use super::user::{ask, insist};
use crate::lab::Lab;
use crate::observation::{Answer, Observation};
use crate::scene::{Depth, Scene, Variation};
use rt::time::{Instant, sleep};
use seedstorm_load::walk::Walk;
use std::time::Duration;

/// A timer fires once in each hop, so what it renews does not expire as it would in one leap.
const HOPS: u32 = 750;
const SHORTEST_HOP: Duration = Duration::from_secs(20);
/// Enough for the calls of such a timer.
const BETWEEN_HOPS: Duration = Duration::from_millis(50);

impl<L: Lab> Player<'_, L> {
    pub(super) async fn pass(&self, time: Duration) {
        self.lab.spare_watchdogs();
        self.lab.let_pass(time);
        sleep(BETWEEN_HOPS).await;
    }

    /// The service gets the first answer after each wait, and the one that the user has in the end.
    pub(super) async fn wait_and_send(
        &self,
        scene: &Scene,
        walk: &mut Walk,
        seen: &mut Observation,
    ) -> Result<(), L::Halt> {
        let lab = self.lab;
        for (number, wait) in scene.waits_s.iter().enumerate() {
            let (mut left, request) = (
                Duration::from_secs(if scene.is_spared { 0 } else { *wait }),
                scene.requests[0].copy(number),
            );
            let hop = if scene.variation == Variation::Slow { SHORTEST_HOP.max(left / HOPS) } else { left };
            while !left.is_zero() {
                self.pass(hop.min(left)).await;
                left = left.saturating_sub(hop);
            }
            if scene.variation == Variation::Restart && number + 1 == scene.waits_s.len() {
                self.restart(false).await?;
            }
            self.settle(Depth::Stored).await;
            lab.with_trace(|trace| trace.take());
            let first = ask(lab, &request, &mut walk.clone()).await;
            let mut last = first.clone();
            if !first.is_success || self.rehearsal.is_turned_away(request.step, &first) {
                self.log_in(walk).await;
                self.reload_forms(request.step, walk).await;
                let (sent_ns, deadline) = (lab.now_ns(), Instant::now() + RECOVERY.max(lab.recovery()));
                last = Answer::of(
                    insist(lab, &request, &mut walk.clone(), deadline).await,
                    [sent_ns, lab.now_ns()],
                );
            }
            seen.service.first_tries.push(first);
            seen.service.copies.push(last);
        }
        Ok(())
    }
}
