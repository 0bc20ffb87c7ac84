//! The [start](crate::starts) of a program. It is followed call by call, and a frozen copy of the process is kept from
//! before its first public one. A later start of the same program goes on from there, if all is as that has seen it.
//!
//! | module | what it holds |
//! |---|---|
//! | `conduct` | which calls stay within a process |
//! | `looks` | what a start has seen of the file tree, and whether that still holds |
//! | `frozen`, `descriptors` | a process that stands still, and a new life for it |
//! | `shelf` | the starts that a run keeps |

mod conduct;
mod descriptors;
mod frozen;
mod looks;
mod shelf;

use crate::abi::{Result, SECOND_NS, Stop};
use crate::fs::hash_of;
use crate::starts::{self, Mode};
use crate::tasks::Thread;
use crate::tasks::start::{Pace, Past, Recording};
use crate::time::ClockId;
use crate::trigger;
use conduct::Conduct;
use frozen::Frozen;
use kernel::processor::yield_now;
use kernel::rng::{Purpose, Rng};
use kernel::timer::Sleep;
use shelf::Start;
pub(crate) use shelf::launch_pid;
use std::rc::Rc;

/// Fewer calls than this cost no more than the two forks that would spare them.
const FEWEST_CALLS: u64 = 500;
/// Beyond these, a program is no longer starting. It may be polling, or idle.
const MOST_CALLS: u64 = 500_000;
const LONGEST_NS: u64 = 5 * SECOND_NS;
const MOST_PRINTED_BYTES: u64 = 1 << 20;
/// The time that a swift start takes.
const SWIFT_NS: u64 = 10_000_000;
/// A start has read the wall clock. It is not reused after more time than this, nor before its own.
const OLDEST_NS: u64 = 3600 * SECOND_NS;

impl Thread {
    /// After an `execve`.
    pub(super) fn expect_a_start(&self) {
        self.process.recording.take();
        let is_followed = starts::mode() != Mode::Off && !self.process.state().launch.is_afresh;
        self.process.pace.set(if is_followed { Pace::New } else { Pace::Usual });
    }

    /// Before the first instruction of a program.
    pub(super) async fn begin_start(&self) -> Result<()> {
        let (key, machine) = (self.key_of_start(), self.system.machine);
        let kept = shelf::starts(machine, key);
        let is_swift = starts::mode() != Mode::Keep && !kept.is_empty();
        let rng = is_swift.then(|| Rng::new(self.system.random(), Purpose::Node));
        let inherited =
            self.process.state().descriptors.iter().map(|(fd, it)| (it.description.id, fd)).collect();
        self.process.pace.set(if is_swift { Pace::Swift } else { Pace::Usual });
        let mut past = Past::default();
        if starts::mode() == Mode::Reuse
            && let Some(start) = kept.into_iter().find(|start| self.may_reuse(key, start))
            && self.reuse(&start).await?
        {
            shelf::touch(machine, key, &start);
            past = start.past.clone();
        }
        let (began_ns, doubts, kept_calls) =
            (self.system.world.now_ns(), shelf::doubts(machine, key), past.calls);
        let recording = Recording { key, began_ns, inherited, doubts, kept_calls, rng, past };
        self.process.recording.replace(Some(recording.into()));
        if self.process.threads().len() > 1 {
            self.slow_down();
        }
        Ok(())
    }

    /// All that a program can learn of its process, but for the ids.
    fn key_of_start(&self) -> u64 {
        let state = self.process.state();
        let stream = |(fd, slot): (i32, &crate::files::Slot)| {
            let mode = slot.description.status().map(|it| (it.mode, it.device)).ok();
            (fd, slot.closes_on_exec, slot.description.flags.get(), mode)
        };
        let (program, streams) = (&state.program, Vec::from_iter(state.descriptors.iter().map(stream)));
        let signals = (state.actions.map(|it| it.handler), self.signals.mask.get());
        let rights = (&state.credentials, state.umask, state.limits);
        let words = (&program.path, &program.arguments, &program.environment);
        hash_of((state.launch.key, words, state.directory.path().ok(), streams, signals, rights))
    }

    fn ids(&self) -> [i32; 4] {
        let state = self.process.state();
        [self.process.pid, self.process.parent.get(), state.group, state.session]
    }

    fn wall_ns(&self) -> u64 {
        self.system.clock.lend().wall_ns
    }

    fn may_reuse(&self, key: u64, start: &Start) -> bool {
        let is_recent = self.wall_ns().checked_sub(start.wall_ns).is_some_and(|age_ns| age_ns <= OLDEST_NS);
        let is_free = |tid: i32| {
            tid == self.tid()
                || self.system.thread(tid).and(Ok(())).or(self.system.process(tid).map(drop)).is_err()
        };
        if !is_recent || start.ids != self.ids() || !start.frozen.tids().all(is_free) {
            return false;
        }
        self.first_change(&start.past).map(|path| shelf::doubt(self.system.machine, key, path)).is_none()
    }

    /// False if the process is as it was, because a file cannot be opened again.
    async fn reuse(&self, start: &Start) -> Result<bool> {
        let Ok(opened) = start.frozen.open_for(self) else { return Ok(false) };
        starts::note_reuse();
        for (fd, bytes) in &start.past.printed {
            // It would have gone on after an error too.
            let _ = self.process.file(*fd).and_then(|stream| stream.file.write(bytes));
            if trigger::take_fired() {
                self.serve_pause().await;
                yield_now().await;
            }
            if self.has_ended() {
                return Err(Stop::NoReturn);
            }
        }
        start.frozen.thaw_into(self, opened)?;
        start
            .past
            .timers
            .iter()
            .try_for_each(|(clock, event)| self.create_timer(*clock, *event, |_| Ok(())))?;
        Ok(true)
    }

    /// Before each system call. True if that prints something which a reuse has to print again.
    pub(super) async fn follow_start(&self, number: u64, arguments: [u64; 6]) -> Result<bool> {
        let is_overdue = self.process.recording.borrow_mut().as_mut().map(|it| {
            it.past.calls += 1;
            it.past.calls > MOST_CALLS
                || it.past.printed_bytes > MOST_PRINTED_BYTES
                || self.system.world.now_ns() > it.began_ns + LONGEST_NS
        });
        let conduct = is_overdue.map(|it| if it { Conduct::Final } else { self.conduct(number, arguments) });
        match conduct {
            None | Some(Conduct::Private | Conduct::Prints) => {}
            Some(Conduct::Doubtful) => self.keep_start()?,
            Some(Conduct::Multiplies) => self.slow_down(),
            Some(Conduct::Public) => self.end_start()?,
            Some(Conduct::Final) => self.drop_start(),
        }
        if self.process.pace.get() == Pace::Owing {
            self.process.pace.set(Pace::Usual);
            // Not by the clock that programs see, which is ahead by what they have read of it.
            let world = &self.system.world;
            Box::pin(Sleep::until_uptime(world, world.peek_clocks_ns()[0] + SWIFT_NS)).await;
        }
        Ok(conduct == Some(Conduct::Prints))
    }

    pub(super) fn note_print(&self, number: u64, [fd, place, len, ..]: [u64; 6]) {
        let is_plain = number == libc::SYS_write as u64;
        let bytes = if is_plain { self.gather(&[[place, len]]) } else { self.gather_from(place, len) };
        let Some((stream, bytes)) = self.inherited_as(fd as i32).zip(bytes.ok()) else {
            return self.drop_start();
        };
        if let Some(recording) = self.process.recording.borrow_mut().as_mut() {
            recording.past.printed_bytes += bytes.len() as u64;
            recording.past.printed.push((stream, bytes));
        }
    }

    /// The descriptor that the same description had at the `execve`.
    fn inherited_as(&self, fd: i32) -> Option<i32> {
        let id = self.process.file(fd).ok()?.id;
        self.process.recording.borrow().as_ref()?.inherited.get(&id).copied()
    }

    /// Keeps the process as it is before this call, if that is possible and worth it.
    fn keep_start(&self) -> Result<()> {
        let mut recording = self.process.recording.borrow_mut();
        let Some(it) = recording.as_mut().filter(|it| it.past.calls >= it.kept_calls + FEWEST_CALLS) else {
            return Ok(());
        };
        let monotonic_ns =
            self.process.own_time_ns(ClockId::Monotonic, self.system.clock.lend().monotonic_ns);
        let Some(frozen) = Frozen::of(self, &it.inherited, monotonic_ns)? else { return Ok(()) };
        it.kept_calls = it.past.calls;
        let (ids, wall_ns, launch) = (self.ids(), self.wall_ns(), self.process.state().launch);
        let start = Start { ids, wall_ns, launch, past: it.past.clone(), frozen };
        shelf::add(self.system.machine, it.key, Rc::new(start));
        starts::note_kept();
        Ok(())
    }

    fn end_start(&self) -> Result<()> {
        self.keep_start().map(|()| self.drop_start())
    }

    /// What was kept of it so far stays.
    pub(super) fn drop_start(&self) {
        self.slow_down();
        self.process.recording.take();
    }

    fn slow_down(&self) {
        self.process.recording.borrow_mut().iter_mut().for_each(|it| it.rng = None);
        if self.process.pace.get() == Pace::Swift {
            self.process.pace.set(Pace::Owing);
        }
    }
}
