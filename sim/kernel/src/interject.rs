//! What the scenario does in the middle of a machine's turn, such as a fault between a system call and its return.

use crate::World;
use crate::task::{Erased, JoinHandle};
use crate::tasks::Birth;
use crate::trace::{self, Here};
use crate::turn::Numbered;
use std::panic::Location;
use std::task::{Context, Waker};

impl World {
    /// Runs `future` at once until it first waits, and from then on in a task of its own. Whichever machine's task
    /// calls, the future is the scenario's: it has the world's clock, and outlives that machine. Gives the task, or
    /// `None` if the future has ended without waiting.
    #[track_caller]
    pub fn interject(&self, future: impl Future<Output = ()> + Send + 'static) -> Option<JoinHandle<()>> {
        let mut future: Erased<()> = Box::pin(future);
        let caller = trace::enter(Here::default());
        // The task's first turn leaves a waker that works.
        let first = future.as_mut().poll(&mut Context::from_waker(Waker::noop()));
        trace::enter(caller);
        let node = self.handle().get_node(self.supervisor).filter(|_| first.is_pending())?;
        let future = Numbered::new(Here::default(), Birth::Scenario, future, Location::caller());
        Some(JoinHandle::of(future, |future| node.spawn(future)))
    }
}
