//! The calls between machines, their answers, and what an answer costs.
//!
//! Computing takes no simulated time, and how long it really takes differs from run to run. So a price is assumed: each
//! answer of a kind that a machine has given while all was well keeps one of its cores busy. Any other answer, such as a
//! refusal, is free, and so is a request that is dropped.

use kernel::World;
use kernel::machine::MachineId;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

const MOST_DROPPED: usize = 1000;

thread_local! {
    /// `None` unless somebody counts.
    static STATE: RefCell<Option<State>> = const { RefCell::new(None) };
    static DROPPED: RefCell<Vec<Dropped>> = const { RefCell::new(Vec::new()) };
}

#[derive(Default)]
struct State {
    calls: BTreeMap<(MachineId, IpAddr), u64>,
    servers: BTreeMap<MachineId, Server>,
}

#[derive(Default)]
struct Server {
    effort: Effort,
    /// Of its answers so far, until they have a price.
    kinds: BTreeSet<Vec<u8>>,
    threads: BTreeSet<i32>,
    cores: usize,
    price_ns: Option<u64>,
    /// When each core is free again.
    free_ns: Vec<u64>,
    /// By thread, since its last answer.
    ticks: BTreeMap<i32, u64>,
}

/// What a machine has done since [`count`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Effort {
    pub answers: u64,
    /// The most threads that have waited for a core at once.
    pub longest_queue: u64,
    /// Of the host's CPU time: all, and those of threads that then gave an answer. No run may depend on them.
    pub ticks: u64,
    pub answering_ticks: u64,
}

impl Effort {
    #[must_use]
    pub fn since(self, earlier: Effort) -> Effort {
        Effort {
            answers: self.answers - earlier.answers,
            ticks: self.ticks - earlier.ticks,
            answering_ticks: self.answering_ticks - earlier.answering_ticks,
            ..self
        }
    }
}

impl std::iter::Sum for Effort {
    fn sum<I: Iterator<Item = Effort>>(all: I) -> Effort {
        all.fold(Effort::default(), |sum, it| Effort {
            answers: sum.answers + it.answers,
            longest_queue: sum.longest_queue.max(it.longest_queue),
            ticks: sum.ticks + it.ticks,
            answering_ticks: sum.answering_ticks + it.answering_ticks,
        })
    }
}

/// A connection that a program has closed after it was asked to end, with a request that it had read and not answered.
#[derive(Clone, Copy, Debug)]
pub struct Dropped {
    pub machine: MachineId,
    pub peer: IpAddr,
    pub read_ns: u64,
    pub closed_ns: u64,
}

/// Begins to count, or ends that and all prices.
pub fn count(is_on: bool) {
    STATE.set(is_on.then(State::default));
}

/// By the caller and the address that it has called.
pub fn calls() -> BTreeMap<(MachineId, IpAddr), u64> {
    STATE.with_borrow(|state| state.as_ref().map(|it| it.calls.clone()).unwrap_or_default())
}

/// Nothing for a machine that runs no program.
pub fn effort(machine: MachineId) -> Effort {
    STATE.with_borrow(|state| Some(state.as_ref()?.servers.get(&machine)?.effort)).unwrap_or_default()
}

/// Sets the price at which the answers so far would have kept the machine busy for `busy_ns`, or `most_ns` if that is
/// less. One that has answered with a single thread has had only one core for that.
pub fn set_price(machine: MachineId, busy_ns: u64, most_ns: u64) -> Option<u64> {
    with_server(machine, |server| {
        let cores = server.threads.len() as u64;
        server.price_ns = (busy_ns * cores).checked_div(server.effort.answers).map(|ns| ns.min(most_ns));
        server.free_ns = vec![0; server.cores];
        server.price_ns
    })?
}

/// Those of this run so far.
pub fn dropped() -> Vec<Dropped> {
    DROPPED.with_borrow(Clone::clone)
}

fn with_server<T>(machine: MachineId, act: impl FnOnce(&mut Server) -> T) -> Option<T> {
    STATE.with_borrow_mut(|state| Some(act(state.as_mut()?.servers.entry(machine).or_default())))
}

/// The status of HTTP. Most other protocols begin with a byte that tells an error from a result.
fn kind_of(answer: &[u8]) -> &[u8] {
    if answer.starts_with(b"HTTP/1.") { answer.get(9..12) } else { answer.get(..1) }.unwrap_or_default()
}

pub(crate) fn is_counting() -> bool {
    STATE.with_borrow(Option::is_some)
}

pub(crate) fn note_tick(machine: MachineId, tid: i32) {
    with_server(machine, |server| {
        server.effort.ticks += 1;
        *server.ticks.entry(tid).or_default() += 1;
    });
}

pub(crate) fn note_call(machine: MachineId, to: IpAddr) {
    STATE.with_borrow_mut(|state| {
        state.iter_mut().for_each(|it| *it.calls.entry((machine, to)).or_default() += 1)
    });
}

/// Gives how long the thread has to wait for a core and work on it.
pub(crate) fn note_answer(
    machine: MachineId,
    cores: usize,
    tid: i32,
    now_ns: u64,
    bytes: &[u8],
) -> Option<u64> {
    with_server(machine, |server| server.answer(cores, tid, now_ns, kind_of(bytes)))?
}

/// A connection is closed with a request that was read at this moment.
pub(crate) fn note_unanswered(read_ns: u64, peer: impl FnOnce() -> Option<IpAddr>) {
    let dropped = |world: &World| {
        let machine = world.current_machine().ok().filter(|_| world.is_asked_to_end())?;
        Some(Dropped { machine, peer: peer()?, read_ns, closed_ns: world.now_ns() })
    };
    if let Some(dropped) = kernel::with_current(dropped).flatten() {
        DROPPED.with_borrow_mut(|all| all.extend((all.len() < MOST_DROPPED).then_some(dropped)));
    }
}

impl Server {
    fn answer(&mut self, cores: usize, tid: i32, now_ns: u64, kind: &[u8]) -> Option<u64> {
        self.effort.answers += 1;
        self.effort.answering_ticks += self.ticks.remove(&tid).unwrap_or(0);
        let Some(price_ns) = self.price_ns else {
            self.cores = cores;
            self.kinds.insert(kind.to_vec());
            self.threads.extend((self.threads.len() < self.cores).then_some(tid));
            return None;
        };
        let free_ns = self.free_ns.iter_mut().min().filter(|_| self.kinds.contains(kind))?;
        *free_ns = now_ns.max(*free_ns) + price_ns;
        let wait_ns = *free_ns - now_ns;
        let queue = wait_ns / price_ns.max(1) * self.cores as u64;
        self.effort.longest_queue = self.effort.longest_queue.max(queue);
        Some(wait_ns)
    }
}
