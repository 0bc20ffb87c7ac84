//! Scheduling by priorities, after PCT (Burckhardt and others: "A Randomized Scheduler with Probabilistic Guarantees of
//! Finding Bugs", 2010).
//!
//! The executor picks any task that is ready, so one task hardly ever gets thirty steps ahead of another. Here each task
//! has a random priority, and of those that are ready in a process the highest runs. At a few *change points* the task
//! whose turn it is falls below all others.
//!
//! The executor stays as it is: a task that it picks out of turn waits until those before it have run. Processes are
//! not ordered among each other, and neither are the supervisor's tasks: time decides between them.

use crate::rng::{Purpose, Rng};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::task::{Wake, Waker};

/// After so many turns in a row that kept tasks waiting, the last of those becomes the first: a loop may wait for it.
const PATIENCE: u32 = 1000;
/// PCT knows how many choices a run has. Here a seed guesses it: two to a power in this range.
const CHOICES_LOG2: (u64, u64) = (4, 16);

/// Priorities are drawn from 0 to this.
const DRAWN_BELOW: i64 = 1 << 62;

/// A machine's number, and which of its lives.
pub(crate) type Process = (u16, u32);

/// The order of all tasks of a world. Clones share it.
#[derive(Clone)]
pub(crate) struct Priorities(Arc<Mutex<Order>>);

struct Order {
    rng: Rng,
    /// Turns so far at which more than one task was ready.
    choices: u64,
    /// Those choices at which a task falls.
    change_points: BTreeSet<u64>,
    /// Priority of the task that fell last.
    lowest: i64,
    /// Priority of the task that was lifted last.
    highest: i64,
    tasks: BTreeMap<u32, Task>,
    queues: BTreeMap<Process, Queue>,
}

struct Task {
    process: Process,
    priority: i64,
    /// The executor's; `None` before the first poll, which comes by itself.
    waker: Option<Waker>,
}

#[derive(Default)]
struct Queue {
    /// Priorities and numbers of the tasks that are ready.
    ready: BTreeSet<(i64, u32)>,
    /// Turns since nobody had to wait.
    contended: u32,
}

impl Priorities {
    pub(crate) fn new(seed: u64, changes: u32) -> Self {
        let mut rng = Rng::new(seed, Purpose::Schedule);
        let most = 1 << rng.between(CHOICES_LOG2.0, CHOICES_LOG2.1);
        let change_points = (0..changes).map(|_| rng.between(1, most)).collect();
        let (choices, lowest, tasks, queues) = Default::default();
        let order = Order { rng, choices, change_points, lowest, highest: DRAWN_BELOW, tasks, queues };
        Priorities(Arc::new(Mutex::new(order)))
    }

    /// Gives a task that is being spawned its priority. It is ready.
    pub(crate) fn rank(&self, process: Process, task: u32) -> Rank {
        let mut order = self.0.lock();
        let priority = order.rng.below(DRAWN_BELOW.unsigned_abs()).cast_signed();
        order.tasks.insert(task, Task { process, priority, waker: None });
        order.make_ready(task);
        let waker = Waker::from(Arc::new(Readiness { priorities: self.clone(), task }));
        Rank { priorities: self.clone(), process, task, waker }
    }
}

impl Order {
    /// `None` if the task has ended.
    fn make_ready(&mut self, number: u32) -> Option<&mut Task> {
        let task = self.tasks.get_mut(&number)?;
        self.queues.entry(task.process).or_default().ready.insert((task.priority, number));
        Some(task)
    }

    /// Takes the first of a process out of its queue, if it is this task.
    fn take_turn(&mut self, process: Process, number: u32) -> bool {
        let queue = self.queues.entry(process).or_default();
        if queue.ready.last().is_some_and(|(_, first)| *first != number) {
            return false;
        }
        queue.ready.pop_last();
        if queue.ready.is_empty() {
            queue.contended = 0;
            return true;
        }
        self.choices += 1;
        queue.contended = (queue.contended + 1) % PATIENCE;
        if queue.contended == 0
            && let Some((_, last)) = queue.ready.pop_first()
        {
            self.highest += 1;
            queue.ready.insert((self.highest, last));
            self.tasks.entry(last).and_modify(|task| task.priority = self.highest);
        }
        if let Some(task) = self.tasks.get_mut(&number).filter(|_| self.change_points.contains(&self.choices))
        {
            self.lowest -= 1;
            task.priority = self.lowest;
        }
        true
    }

    fn first(&self, process: Process) -> Option<Waker> {
        let (_, number) = self.queues.get(&process)?.ready.last()?;
        self.tasks.get(number)?.waker.clone()
    }
}

/// What a task is woken with: the executor does not tell who is ready.
struct Readiness {
    priorities: Priorities,
    task: u32,
}

impl Wake for Readiness {
    fn wake(self: Arc<Self>) {
        let waker = self.priorities.0.lock().make_ready(self.task).and_then(|task| task.waker.clone());
        waker.into_iter().for_each(Waker::wake);
    }
}

/// A task's place in the order, until it is dropped.
pub(crate) struct Rank {
    priorities: Priorities,
    process: Process,
    task: u32,
    waker: Waker,
}

impl Rank {
    /// What to poll the task with, if it is its turn. If not, `executor` is woken when it is.
    pub(crate) fn take_turn(&self, executor: &Waker) -> Option<&Waker> {
        let mut order = self.priorities.0.lock();
        order.make_ready(self.task)?.waker = Some(executor.clone());
        order.take_turn(self.process, self.task).then_some(&self.waker)
    }

    /// The turn is over: wakes the task that is next.
    pub(crate) fn pass_on(&self) {
        let next = self.priorities.0.lock().first(self.process);
        next.into_iter().for_each(Waker::wake);
    }
}

impl Drop for Rank {
    fn drop(&mut self) {
        let mut order = self.priorities.0.lock();
        let task = order.tasks.remove(&self.task);
        if let Some((task, queue)) = task.as_ref().zip(order.queues.get_mut(&self.process)) {
            queue.ready.remove(&(task.priority, self.task));
        }
        drop(order);
        self.pass_on();
    }
}
