//! The way from the nemesis, which says when an upgrade, an operation or a load is due, to whoever carries it out.

use super::context::Context;
use crate::driver::{Driver, Phase};
use futures::StreamExt;
use futures::channel::{mpsc, oneshot};
use seedstorm::Nemesis;
use seedstorm::nemesis::{FaultHooks, Operating};
use seedstorm::plan::LaterKind;
use seedstorm::plan::model::Action;
use seedstorm::scenario::results::operation_gap;
use std::collections::BTreeSet;
use std::time::Duration;

pub(super) struct Order {
    pub(super) action: Action,
    pause: Duration,
    /// Whether there was anything to do.
    pub(super) answer: oneshot::Sender<bool>,
}

/// It holds no context, which has the nemesis and would keep the world alive.
pub(super) struct Orders(pub(super) mpsc::UnboundedSender<Order>);

impl FaultHooks for Orders {
    fn operate(&self, _: &Nemesis, kind: &LaterKind, pause: Duration) -> Option<Operating> {
        let (answer, answered) = oneshot::channel();
        self.0.unbounded_send(Order { action: kind.clone().into(), pause, answer }).ok()?;
        Some(Box::pin(async { answered.await.unwrap_or(false) }))
    }
}

impl Context {
    /// Never returns.
    pub(super) async fn follow_orders(&self) {
        let follow = async |Order { action, pause, answer }| {
            let machines = Vec::from_iter(
                Action::machines(&action).into_iter().flat_map(|name| self.system.named(name)),
            );
            let _ = answer.send(match action {
                // Only a run that is for a trial can hold one.
                Action::FlowTrial { .. } => return,
                Action::OpenLoad { percent, busy_percent, .. } => {
                    self.keep_the_load_on(percent, (&machines, busy_percent), pause).await
                }
                Action::Surge { percent } => self.surge(percent, pause).await,
                Action::Repetition { kills, .. } => self.repeat_and_count((&machines, pause, kills)).await,
                _ => Driver::new(self).operate(&action, &machines, pause).await,
            });
        };
        let orders = self.shared.orders.lock().take();
        if let Some(orders) = orders {
            orders.for_each_concurrent(None, follow).await;
        }
        std::future::pending().await
    }

    /// An operation that is in the plans of a campaign has to succeed in one of its seeds.
    pub(super) fn require_operations(&self) {
        if self.phase() < Phase::Faults {
            return;
        }
        let steps = self.stage.plan().steps();
        for name in BTreeSet::from_iter(steps.iter().filter_map(|step| step.action.operation())) {
            let has_succeeded = self.notes().roster.succeeded.contains(name);
            self.require(operation_gap(name), has_succeeded);
        }
    }
}
