//! Blocking work: what it costs in simulated time, and the crash points within it.

use crate::machine::MachineId;
use crate::profile::{Section, span};
use crate::timer::Sleep;
use crate::{World, budget, processor};

impl World {
    /// Runs `work` in one poll after the disk's delay, and lets the time pass that it said it costs. If the disk's
    /// crash point was reached within it, the machine is dead when it ends, and this never returns.
    ///
    /// Nothing else runs meanwhile, so it cannot wait for a task: [`World::spawn_blocking`] can.
    pub async fn blocking<T: Send>(&self, work: impl FnOnce() -> T + Send) -> T {
        let (mut work, mut output) = (Some(work), None);
        self.wait_for_disk().await;
        self.do_work(&mut || output = work.take().map(|work| work())).await;
        // `do_work` has called it exactly once, or does not return.
        output.unwrap_or_else(|| unreachable!("blocking work was not done"))
    }

    /// Lets the disk's delay pass, and what its faults add.
    pub async fn wait_for_disk(&self) {
        let Ok(machine) = self.current_machine() else { return };
        self.wait_for_healthy_disk().await;
        self.hold_disk_work(machine).await;
    }

    /// Lets the delay pass that the disk has without faults.
    #[doc(hidden)]
    pub async fn wait_for_healthy_disk(&self) {
        let delay = {
            let mut state = self.state();
            let (min, max) = state.disk_delays;
            state.disk_rng.duration(min, max)
        };
        Sleep::new(self.clock.now_instant() + delay).await;
    }

    /// Lets the disk operations of `call` count towards the machine's crash point. `None` if that was reached: the
    /// machine is dead then, and the current task must yield.
    pub fn at_crash_point<T>(&self, machine: MachineId, call: impl FnOnce() -> T) -> Option<T> {
        let disk = self.state().machines[machine.index()].disk.clone();
        disk.lock().begin_work();
        let output = call();
        let Some(loss) = disk.lock().end_work() else { return Some(output) };
        self.stop(machine, loss);
        None
    }

    /// Does `work` once. Its type is erased: this is compiled once and not for every piece of work.
    pub(crate) async fn do_work(&self, work: &mut (dyn FnMut() + Send)) {
        let Ok(machine) = self.current_machine() else { return budget::unconstrained(work) };
        let span = span(Section::Store);
        let disk = self.state().machines[machine.index()].disk.clone();
        disk.lock().begin_work();
        let took = processor::blocking(machine, self.now_ns(), &mut || budget::unconstrained(&mut *work));
        drop(span);
        let crash = disk.lock().end_work();
        let Some(loss) = crash else {
            if !took.is_zero() {
                Sleep::new(self.clock.now_instant() + took).await;
            }
            return;
        };
        self.stop(machine, loss);
        std::future::pending().await
    }
}
