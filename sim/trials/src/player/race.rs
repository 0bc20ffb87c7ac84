//! A second request is sent while the first is held.

use super::user::until;
use super::{Player, QUIET, Sent};
use crate::lab::Lab;
use crate::observation::Observation;
use crate::scene::{Depth, Handover, Meeting, Request, Scene, SceneKind, Variation};
use futures::future::{OptionFuture, join};
use rt::time::sleep;
use seedstorm_load::walk::Walk;
use seedstorm_protocols::trace::Act;
use std::cell::Cell;
use std::time::Duration;

/// Fair locks slow a program down, and must not make its requests time out.
const TIME_OF_FAIR_LOCKS: Duration = Duration::from_secs(3);

impl<L: Lab> Player<'_, L> {
    /// The first is held until the second has ended, or waits too. Without an injection point they are sent together.
    pub(super) async fn race(
        &self,
        [first, second]: [&Request; 2],
        scene: &Scene,
        seen: &mut Observation,
    ) -> [Sent; 2] {
        self.lab.take_workers();
        let has_ended = Cell::new(false);
        let held = async {
            let sent = self.submit(first, self.sender_of(first).walk).await;
            has_ended.set(true);
            sent
        };
        let rival = async {
            until(|| scene.point.is_none() || has_ended.get() || self.lab.caught().is_some()).await;
            // A thread that is locked out of a read gets in if it tries while the rival has the lock, since SQLite shares
            // that within a process. It tries often at first, and then only ten times a second. The hold also outlasts
            // the rival, so that a request which has given up is answered before it ends.
            let is_at_a_read = scene.point.as_ref().is_some_and(|point| point.then.is_some());
            if is_at_a_read {
                sleep(QUIET).await;
            }
            let longer = if is_at_a_read { QUIET } else { Duration::ZERO };
            self.submit_during_a_hold(second, self.sender_of(second).walk, (scene, longer), seen).await
        };
        let is_in_step = scene.kind == SceneKind::Race(Meeting::InStep);
        let conduct = OptionFuture::from(is_in_step.then(|| self.keep_calls_in_step(Duration::ZERO)));
        let (_, sent) = join(conduct, join(held, rival)).await;
        seen.workers = self.lab.take_workers();
        sent.into()
    }

    /// The hold ends so long after the answer, or when the request waits too.
    pub(super) async fn submit_during_a_hold(
        &self,
        request: &Request,
        walk: Walk,
        (scene, longer): (&Scene, Duration),
        seen: &mut Observation,
    ) -> Sent {
        let mut sent = std::pin::pin!(self.submit(request, walk));
        let sent_ns = self.lab.now_ns();
        let early = rt::select! {
            sent = &mut sent => Some(sent),
            () = self.wait_for_the_rival(scene) => None,
        };
        let is_brief = matches!(scene.handover(), Some(Handover::After(_)));
        if early.is_none() && scene.variation != Variation::None && !is_brief {
            sleep(2 * QUIET).await;
        } else if early.is_some() && !longer.is_zero() {
            sleep(longer).await;
        }
        if early.is_none() || scene.variation != Variation::Frozen {
            seen.has_a_backlog = early.is_none() && self.lab.has_a_backlog();
            seen.has_a_blocked_statement = early.is_none() && self.has_a_blocked_statement();
            seen.released_ns = self.lab.now_ns();
            if let Some(held) = self.lab.caught().filter(|_| scene.handover().is_some()) {
                let machine = self.lab.with_trace(|trace| trace.events[held].actor);
                self.lab.make_locks_fair(machine, sent_ns, TIME_OF_FAIR_LOCKS);
            }
            self.lab.release();
        }
        match early {
            Some(sent) => sent,
            None => sent.await,
        }
    }

    async fn wait_for_the_rival(&self, scene: &Scene) {
        match scene.handover() {
            Some(Handover::After(time)) => sleep(time).await,
            _ => self.settle(Depth::Stored).await,
        }
    }

    /// Whether the machine of the held statement has sent a store another one since, which is still unanswered.
    fn has_a_blocked_statement(&self) -> bool {
        let Some(place) = self.lab.caught() else { return false };
        self.lab.with_trace(|trace| {
            let held = &trace.events[place];
            trace.events[place + 1..].iter().any(|event| {
                (event.act, event.actor) == (Act::Send, held.actor)
                    && event.connection != held.connection
                    && self.rehearsal.is_foreground(event)
                    && self.rehearsal.protocol_of(&event.peer).is_some()
                    && trace.awaits_a_reply(event.connection)
            })
        })
    }
}
