//! hyper's timers on [`crate::time`].

use crate::time;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

/// Gives hyper and hyper-util the time: for their `timer` and `pool_timer`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Timer;

struct Sleep(time::Sleep);

impl Future for Sleep {
    type Output = ();
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        Pin::new(&mut self.0).poll(cx)
    }
}

impl hyper::rt::Sleep for Sleep {}

impl hyper::rt::Timer for Timer {
    fn sleep(&self, duration: Duration) -> Pin<Box<dyn hyper::rt::Sleep>> {
        Box::pin(Sleep(time::sleep(duration)))
    }

    fn sleep_until(&self, deadline: Instant) -> Pin<Box<dyn hyper::rt::Sleep>> {
        Box::pin(Sleep(time::sleep_until(time::Instant::from_std(deadline))))
    }

    fn reset(&self, sleep: &mut Pin<Box<dyn hyper::rt::Sleep>>, new_deadline: Instant) {
        // Once a request: moving it costs no memory and, mostly, no lock. It is always our `Sleep`.
        if let Some(mut sleep) = sleep.as_mut().downcast_mut_pin::<Sleep>() {
            Pin::new(&mut sleep.0).reset(time::Instant::from_std(new_deadline));
        }
    }

    fn now(&self) -> Instant {
        time::Instant::now().into_std()
    }
}
