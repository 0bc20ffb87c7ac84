//! Where the tickets of a run come from.

use super::closed_loop::ClosedLoop;
use super::pacer::{Order, Paced, Pacer};
use crate::LoadError;
use std::sync::Arc;
use std::time::Instant;

/// A schedule, or the users themselves.
pub(crate) enum Source {
    Open(Pacer),
    Closed(Arc<ClosedLoop>),
}

impl Source {
    /// Starts a step.
    pub(crate) fn begin(&self, order: Order) -> Result<(), LoadError> {
        match self {
            Self::Open(pacer) => return pacer.begin(order),
            Self::Closed(users) => users.begin(order),
        }
        Ok(())
    }

    /// Waits until the step has no more tickets.
    pub(crate) fn finish(&self) -> Result<Paced, LoadError> {
        match self {
            Self::Open(pacer) => pacer.finish(),
            Self::Closed(users) => Ok(users.finish()),
        }
    }

    /// When a closed loop with a count made its last ticket.
    pub(crate) fn exhausted_at(&self) -> Option<Instant> {
        if let Self::Closed(users) = self { users.exhausted_at() } else { None }
    }

    pub(crate) fn stop(self) {
        if let Self::Open(pacer) = self {
            pacer.stop();
        }
    }
}
