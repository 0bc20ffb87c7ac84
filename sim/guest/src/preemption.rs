//! Preemption between system calls, as a scenario asks for it. `stalls` carries it out.

use kernel::machine::MachineId;
use kernel::rng::{Purpose, Rng};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

thread_local! {
    /// All of this run, in the order in which they began.
    static ORDERS: RefCell<Vec<Rc<Order>>> = const { RefCell::new(Vec::new()) };
}

/// Stalls the threads of a machine's programs between their system calls, at breakpoints. It leaves alone a process
/// that shares no memory with another thread, and a machine with [the host's
/// processor](crate::Command::host_processor).
#[derive(Clone, Copy, Debug)]
pub struct Preemption {
    pub(crate) choice: u64,
    pub(crate) longest_ns: u64,
    part: u64,
}

/// A [`Preemption`] that has begun.
#[derive(Debug)]
pub struct Preempting(usize);

pub(crate) struct Order {
    pub(crate) number: usize,
    pub(crate) preemption: Preemption,
    pub(crate) rng: RefCell<Rng>,
    machine: MachineId,
    is_over: Cell<bool>,
    /// By whether a function is a library's, and its name.
    stalls: RefCell<BTreeMap<(bool, String), u64>>,
}

impl Preemption {
    /// `choice` decides the places and the lengths of the stalls.
    pub fn new(choice: u64, longest: Duration) -> Self {
        Preemption { choice, longest_ns: longest.as_nanos().clamp(1, 1 << 50) as u64, part: 1 }
    }

    /// Only in some of the functions. Part 1 has all of them, and parts 2n and 2n + 1 are the halves of part n.
    #[must_use]
    pub fn in_part(self, part: u64) -> Self {
        Preemption { part: part.max(1), ..self }
    }

    /// From now on, and across restarts of `machine`. Of several on one machine, the latest is in force.
    pub fn begin(self, machine: MachineId) -> Preempting {
        ORDERS.with_borrow_mut(|orders| {
            let (number, rng) = (orders.len(), Rng::new(self.choice, Purpose::Schedule).into());
            let (is_over, stalls) = Default::default();
            orders.push(Rc::new(Order { number, preemption: self, rng, machine, is_over, stalls }));
            Preempting(number)
        })
    }

    /// By the `choice` of each that has begun in this run, the functions in which it has stalled threads: a program's
    /// own first, and of those the most frequent.
    pub fn stalled_functions() -> BTreeMap<u64, Vec<String>> {
        let functions = |order: &Rc<Order>| {
            let mut counts = Vec::from_iter(order.stalls.borrow().clone());
            counts.sort_by_key(|((is_foreign, _), count)| (*is_foreign, std::cmp::Reverse(*count)));
            (order.preemption.choice, counts.into_iter().map(|((_, name), _)| name).collect())
        };
        ORDERS.with_borrow(|orders| orders.iter().map(functions).collect())
    }

    /// Whether a function is in its part.
    pub(crate) fn covers(&self, function: &str) -> bool {
        let hash = xxhash_rust::xxh3::xxh3_64(function.as_bytes());
        (hash >> 1 | 1 << 63) >> self.part.leading_zeros() == self.part
    }
}

impl Preempting {
    /// A function that tells, on the simulation's thread, how often it has stalled a thread so far.
    #[doc(hidden)]
    pub fn counter(&self) -> impl Fn() -> u64 + Send + use<> {
        let place = self.0;
        move || {
            ORDERS.with_borrow(|orders| orders.get(place).map_or(0, |it| it.stalls.borrow().values().sum()))
        }
    }

    /// Gives how often it has stalled a thread. A stall that is under way takes its time.
    pub fn end(self) -> u64 {
        let Some(order) = ORDERS.with_borrow(|orders| orders.get(self.0).cloned()) else { return 0 };
        order.is_over.set(true);
        order.stalls.borrow().values().sum()
    }
}

impl Order {
    pub(crate) fn in_force(machine: MachineId) -> Option<Rc<Order>> {
        ORDERS.with_borrow(|all| all.iter().rfind(|it| it.machine == machine && !it.is_over.get()).cloned())
    }

    pub(crate) fn count_stall(&self, function: &str, is_own: bool) {
        *self.stalls.borrow_mut().entry((!is_own, function.to_owned())).or_default() += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_function_is_in_one_half_of_its_part() {
        let is_in = |part, name: &str| Preemption::new(0, Duration::ZERO).in_part(part).covers(name);
        for name in (0..100).map(|number| format!("f{number}")) {
            let halves =
                |part: u64| [2 * part, 2 * part + 1].into_iter().filter(|it| is_in(*it, &name)).count();
            assert!(is_in(1, &name) && (1..64).all(|part| halves(part) == usize::from(is_in(part, &name))));
        }
    }
}
