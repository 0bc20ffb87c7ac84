//! Waking tasks at a moment of the simulated clock: what every timer is made of.
//!
//! madsim's queue is a heap, in which the order of timers with one deadline depends on all the others. A timer for the
//! end of a run would then change its beginning. So madsim only says when, and [`Alarms`] says whom.

use crate::profile::nobodys;
use madsim::time::TimeHandle;
use parking_lot::Mutex;
use std::cmp::Ordering;
use std::collections::BinaryHeap;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Wake, Waker};
use std::time::Instant;

/// Who is to be woken: by deadline, and then in the order in which they asked.
#[derive(Default)]
pub(crate) struct Alarms(Mutex<Queue>);

#[derive(Default)]
struct Queue {
    waiting: BinaryHeap<Alarm>,
    added: u64,
}

struct Alarm {
    place: (Instant, u64),
    target: Waker,
}

/// The earliest is the greatest, which a heap gives first.
impl Ord for Alarm {
    fn cmp(&self, other: &Self) -> Ordering {
        other.place.cmp(&self.place)
    }
}

impl PartialOrd for Alarm {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Alarm {
    fn eq(&self, other: &Self) -> bool {
        self.place == other.place
    }
}

impl Eq for Alarm {}

impl Alarms {
    /// Gives what madsim has to wake at `deadline`, once.
    fn add(self: &Arc<Self>, deadline: Instant, target: Waker) -> Waker {
        let (_nobodys, queue) = (nobodys(), &mut *self.0.lock());
        queue.added += 1;
        queue.waiting.push(Alarm { place: (deadline, queue.added), target });
        self.clone().into()
    }
}

/// madsim has one timer for each alarm and ends them by deadline, so the earliest alarm is due.
impl Wake for Alarms {
    fn wake(self: Arc<Self>) {
        let due = self.0.lock().waiting.pop();
        if let Some(alarm) = due {
            alarm.target.wake();
        }
    }
}

/// Wakes `target` at `deadline` (of the simulated clock), once. The wake happens inside the timer
/// queue's lock: it may only mark and wake tasks, never add a timer.
pub(crate) fn wake_at(clock: &TimeHandle, deadline: Instant, target: Waker) {
    let mut sleep = pin!(clock.sleep_until(deadline));
    // `reset` knows no least duration, unlike the constructor.
    sleep.as_mut().reset(deadline);
    if sleep.is_elapsed() {
        return target.wake();
    }
    let bell = crate::with_current(|world| world.alarms.add(deadline, target.clone())).unwrap_or(target);
    let _is_set = sleep.poll(&mut Context::from_waker(&bell));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::timer::Sleep;
    use crate::{Options, Simulation};
    use std::time::Duration;

    struct Numbered(u64, Arc<Mutex<Vec<u64>>>);

    impl Wake for Numbered {
        fn wake(self: Arc<Self>) {
            self.1.lock().push(self.0);
        }
    }

    #[test]
    fn timers_with_one_deadline_end_in_their_order_whatever_is_set_for_later() {
        for later in 0..8 {
            let woken = Simulation::run(7, Options::default(), move |world| async move {
                let (clock, woken) = (world.clock(), Arc::<Mutex<Vec<u64>>>::default());
                let now = clock.now_instant();
                let after = |seconds| now + Duration::from_secs(seconds);
                (0..later).for_each(|number| wake_at(clock, after(9 + number), Waker::noop().clone()));
                for number in 0..10 {
                    wake_at(clock, after(1), Arc::new(Numbered(number, woken.clone())).into());
                }
                Sleep::new(after(2)).await;
                std::mem::take(&mut *woken.lock())
            });
            assert_eq!(woken, Ok((0..10).collect()), "beside {later} later ones");
        }
    }
}
