//! A thread's part in a preemption between system calls: it hits breakpoints, and stands still at some.

use crate::abi::{Result, SignalInfo};
use crate::preemption::Order;
use crate::stalls::{Stall, cover, note_entry};
use crate::tasks::Thread;
use crate::{inspect, spins};
use libc::*;
use std::rc::Rc;

/// What a signal of the host was.
pub(super) enum Hit {
    NoBreakpoint,
    /// The thread runs on, and the hit leaves no trace.
    Passes,
    Stalls(Stall),
}

impl Thread {
    fn order(&self) -> Option<Rc<Order>> {
        Order::in_force(self.system.machine)
            .filter(|_| self.system.hardware.patches_code && !self.process.is_spared())
    }

    /// Before it runs.
    pub(super) fn set_breakpoints(&self) -> Result<()> {
        for start in self.space().take_new_code() {
            // A hit would disturb the count of a waiting loop's rounds.
            if self.system.hardware.patches_code && spins::known_on(&self.system.name).is_empty() {
                cover(&self.space(), start)?;
            }
        }
        let Some(order) = self.order() else { return Ok(()) };
        let now_ns = self.system.world.now_ns();
        self.system.stalls.borrow_mut().prepare(&order, &self.space(), now_ns, || self.shares_memory())
    }

    /// Whether another thread may store to its memory. The child of a `vfork` has that to itself.
    fn shares_memory(&self) -> bool {
        let (space, threads) = (self.space(), self.system.threads.borrow());
        let is_sibling =
            |other: &Rc<Thread>| other.process.pid == self.process.pid && other.tid() != self.tid();
        let has_shared = || space.regions().iter().any(|it| it.is_shared && it.protection & PROT_WRITE != 0);
        threads.values().any(is_sibling) || threads.len() > 1 && has_shared()
    }

    /// If it has hit a breakpoint, removes that and puts the thread back before the instruction.
    pub(super) fn hit(&self, signal: &SignalInfo) -> Result<Hit> {
        if (signal.number, signal.code) != (SIGTRAP, SI_KERNEL) {
            return Ok(Hit::NoBreakpoint);
        }
        let (space, mut registers) = (self.space(), self.registers.borrow_mut());
        let address = registers[REG_RIP] - 1;
        if !space.lift(address..address + 1)? {
            return Ok(Hit::NoBreakpoint);
        }
        registers[REG_RIP] = address;
        note_entry(&space, address)?;
        let Some(order) = self.order() else { return Ok(Hit::Passes) };
        let now_ns = self.system.world.now_ns();
        let stall = self.system.stalls.borrow_mut().hit(&order, &space, (self.tid(), &registers), now_ns)?;
        Ok(stall.map_or(Hit::Passes, Hit::Stalls))
    }

    /// As if Linux had taken its core away: signals wait, and all other threads run.
    pub(super) async fn stall(&self, Stall { ns, place }: Stall) {
        let (system, tid) = (&self.system, self.tid());
        self.label.lock().call = "a stall";
        system.world.record(system.machine.number(), "stall", tid as u64, ns);
        self.note_stall(ns, || place.name.clone());
        if let Some(listen) = inspect::call_listener() {
            listen(&system.line(&format!(
                "[{tid}] --- stalled for {:.3} ms in {} ---",
                ns as f64 / 1e6,
                place.name
            )));
        }
        system.clock.sleep(ns).await;
    }

    /// Before a system call. A thread that waits on a futex just after a stall in an interpreter has given up the GIL.
    pub(super) async fn stall_again(&self, call: u64, [_, operation, ..]: [u64; 6]) {
        let command = (call == SYS_futex as u64).then_some(operation as i32 & FUTEX_CMD_MASK);
        if command == Some(FUTEX_WAKE) {
            return;
        }
        let sequel = self.system.stalls.borrow_mut().take_sequel(self.tid(), command.is_some());
        if let Some(stall) = sequel {
            self.stall(stall).await;
        }
    }
}
