//! A step is sent after hours, days or a month have passed under the running programs.

use super::strain::RECOVERY;
use super::user::{ask, insist};
use super::{Player, leap};
use crate::lab::Lab;
use crate::observation::{Answer, Observation};
use crate::scene::{Depth, Scene, Variation};
use rt::time::{Instant, sleep};
use seedstorm_load::walk::Walk;
use std::time::Duration;

/// A timer fires once in each hop, so what it renews does not expire as it would in one leap. A wait is tried only if the
/// next shorter one was survived as a leap, and that is longer than one of its hops.
const HOPS: u32 = 120;
const SHORT_PATIENCE: Duration = Duration::from_secs(3);
/// Enough for the calls of such a timer.
const BETWEEN_HOPS: Duration = Duration::from_millis(50);

impl<L: Lab> Player<'_, L> {
    pub(super) async fn pass_in_hops(&self, time: Duration) {
        for _ in 0..HOPS {
            self.pass(time / HOPS).await;
        }
    }

    async fn pass(&self, time: Duration) {
        leap(self.lab, time);
        sleep(BETWEEN_HOPS).await;
    }

    /// The service gets the first answer after each wait, and the one that the user has in the end. It also gets a login
    /// that is not served after the last wait.
    pub(super) async fn wait_and_send(
        &self,
        scene: &Scene,
        waits_s: &[u64],
        walk: &mut Walk,
        seen: &mut Observation,
    ) -> Result<(), L::Halt> {
        let lab = self.lab;
        // Only the last word on a request is worth the whole wait.
        let patience =
            if scene.variation == Variation::Slow { RECOVERY.max(lab.recovery()) } else { SHORT_PATIENCE };
        for (number, wait) in waits_s.iter().enumerate() {
            let (wait, request) = (Duration::from_secs(*wait), scene.requests[0].copy(number));
            let is_last = number + 1 == waits_s.len();
            match scene.variation {
                _ if scene.is_control || wait.is_zero() => {}
                Variation::Slow if is_last => self.pass_in_hops(wait).await,
                _ => self.pass(wait).await,
            }
            if scene.variation == Variation::Restart && is_last {
                self.restart_those_of(request.step).await?;
            }
            self.settle(Depth::Stored).await;
            lab.with_trace(|trace| trace.take());
            let first = ask(lab, &request, &mut walk.clone()).await;
            let mut last = first.clone();
            if !first.is_success || self.rehearsal.is_turned_away(request.step, &first) {
                let login = self.log_in(walk).await;
                seen.service.afterwards.extend(login.filter(|it| is_last && !it.1.is_served()));
                self.reload_forms(request.step, walk).await;
                let (sent_ns, deadline) = (lab.now_ns(), Instant::now() + patience);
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
