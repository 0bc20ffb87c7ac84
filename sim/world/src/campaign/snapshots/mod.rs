//! A worker that spares its runs their beginnings. It simulates nothing itself: each run is a fork, of the worker or of a
//! snapshot, which is an earlier run that stands still.
//!
//! Snapshots are only a cache. A fork is the run that its plan has from the start (see `script`), so it does not matter
//! which snapshots there are, and where a fork fails the run is made from the start. It fails if a file of the host that
//! the snapshot has read has changed since.
//!
//! | module | what it holds |
//! |---|---|
//! | `store` | which snapshots there are |
//! | `fork` | the life of a fork |
//! | `channel` | what it and the worker tell each other |
//!
//! Each fork leads a process group with its guests, and Linux kills it when its parent dies. So all of them end with
//! the worker, however that ends.

mod channel;
mod fork;
mod store;

use super::memory::{host_bytes, resident_bytes, too_much};
use super::order::{Answer, Order, Room};
use crate::scenario::Selection;
use crate::script::{Course, Position};
use channel::{Channel, Job, News};
use reports::record::Obstacle;
use rt::sim::fork::{Side, adopt_orphans, copy_process, end_all_copies, reap};
use rustix::process::{Pid, Signal, kill_process_group};
use std::time::{Duration, Instant, SystemTime};
use std::{env, io};
use store::{Id, Store};

/// `off` has every run begin at the start.
const SWITCH: &str = "SEEDSTORM_SNAPSHOTS";
/// Between two looks at the memory of a run.
const LOOK: Duration = Duration::from_millis(50);
/// What a fork is taken to cost until one has been timed, and at least.
const LEAST_FORK_COST: Duration = Duration::from_millis(4);

#[derive(Default)]
pub(super) struct Snapshots {
    store: Store<Channel>,
    is_prepared: bool,
    fork_cost: Duration,
}

/// How a fork has ended.
enum End {
    Done(Box<Answer>),
    Snapshot { position: Position, bytes: u64, channel: Channel },
}

impl Snapshots {
    pub(super) fn carry_out(&mut self, scenario: &Selection, order: &Order, room: Room) -> Answer {
        if !std::mem::replace(&mut self.is_prepared, true) {
            adopt_orphans();
            guest::keep_to_one_core();
            scenario.scenario.prepare_to_branch();
            // Half of the machine is left for the runs themselves.
            self.store.budget_bytes = host_bytes() / 2 / room.jobs.max(1) as u64;
        }
        let mut obstacle = env::var_os(SWITCH).filter(|it| it == "off").map(|_| format!("{SWITCH} is off"));
        let mut answer = None;
        if obstacle.is_none() && !order.from_start {
            match self.run(scenario, order, Some(order.course()), &mut obstacle) {
                Ok(done) => answer = Some(done),
                Err(error) => {
                    self.store.clear();
                    obstacle.get_or_insert(error.to_string());
                }
            }
        }
        let answer = answer.map_or_else(|| self.run(scenario, order, None, &mut None), Ok);
        let mut answer = answer.unwrap_or_else(|error| {
            // The campaign shows the last words of a worker that has died, and those of its forks are among them.
            end_all_copies();
            eprintln!("{error}");
            std::process::exit(1)
        });
        let note =
            |why| format!("Runs were replayed from the start, which is slower, and not forked: {why}.");
        answer.evidence.notes.extend(obstacle.map(note));
        // A thread that hangs has ended with its fork.
        Answer { has_hung: false, ..answer }
    }

    /// Without a `course`, no snapshot is used or made. An `obstacle` is why one could not be made.
    fn run(
        &mut self,
        scenario: &Selection,
        order: &Order,
        course: Option<Course>,
        obstacle: &mut Option<String>,
    ) -> io::Result<Answer> {
        let mut from = course.as_ref().and_then(|course| self.store.best_for(course));
        loop {
            let (mut channel, pid) = self.fork(scenario, from)?;
            let stops =
                course.as_ref().map(|it| self.store.stops_for(it, from, self.fork_cost.max(LEAST_FORK_COST)));
            channel.send(&Job { order: order.clone(), stops: stops.unwrap_or_default() })?;
            match (watch(channel, pid, order, obstacle)?, course.clone()) {
                (End::Snapshot { position, bytes, channel }, Some(course)) => {
                    from = Some(self.store.add(from, course, position, bytes, channel));
                }
                (End::Snapshot { .. }, None) => return Err(io::Error::other("a run has stopped unasked")),
                (End::Done(answer), course) => {
                    course.into_iter().for_each(|course| self.store.note_run(course, answer.struck_ns));
                    return Ok(Answer { is_branch: from.is_some(), ..*answer });
                }
            }
        }
    }

    /// A fork of a snapshot, or of the worker, that waits for its job.
    fn fork(&mut self, scenario: &Selection, from: Option<Id>) -> io::Result<(Channel, Pid)> {
        reap();
        let ((mut own, theirs), began) = (Channel::pair()?, Instant::now());
        if let Some(snapshot) = from.and_then(|id| self.store.get(id)) {
            snapshot.hold.send_channel(&theirs)?;
        } else if copy_process()? == Side::Copy {
            // A snapshot ends when the last one closes the other end of its channel.
            self.store.clear();
            drop(own);
            fork::boot(scenario, theirs);
        }
        drop(theirs);
        let pid = match own.receive().map_err(|_| died())? {
            News::Ready { pid } => Pid::from_raw(pid).ok_or_else(died)?,
            News::CannotFork(why) => return Err(io::Error::other(why)),
            _ => return Err(died()),
        };
        if from.is_some() {
            self.fork_cost = began.elapsed();
        }
        Ok((own, pid))
    }
}

fn died() -> io::Error {
    io::Error::other("the process of a run has died, perhaps for lack of memory")
}

/// Waits for the end of a fork, and brings that about if it takes too much memory or passes its deadline.
fn watch(mut channel: Channel, pid: Pid, order: &Order, obstacle: &mut Option<String>) -> io::Result<End> {
    let limit_bytes = order.room.map_or(u64::MAX, |room| room.memory_bytes);
    let is_late = || order.deadline.is_some_and(|deadline| SystemTime::now() >= deadline);
    let too_late = || is_late().then(|| Obstacle::Killed.frozen("the search has no time left"));
    loop {
        if channel.has_news_within(LOOK) {
            match channel.receive().map_err(|_| died())? {
                News::Done(answer) => return Ok(End::Done(answer)),
                News::StandsStill { position, bytes } => {
                    return Ok(End::Snapshot { position, bytes, channel });
                }
                News::CannotFork(why) => *obstacle = Some(why),
                News::Ready { .. } => return Err(died()),
            }
        } else if let Some(reason) =
            too_much(resident_bytes(pid.as_raw_pid().unsigned_abs()), limit_bytes).or_else(too_late)
        {
            kill_process_group(pid, Signal::KILL)?;
            let ended = order.task.harness_fault(reason).into();
            return Ok(End::Done(Box::new(Answer { is_overdue: is_late(), ..ended })));
        }
        reap();
    }
}
