//! The life of a fork. It runs its job to the end and is gone, or it stops on the way and makes forks of its own.

use super::super::order::Answer;
use super::super::unrepeated::changed_since;
use super::channel::{Channel, Job, News};
use crate::scenario::{Selection, Ties, Trial};
use crate::script::{Position, Sequel};
use guest::FrozenGuests;
use parking_lot::Mutex;
use rt::sim::World;
use rt::sim::fork::{self, Side};
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

/// How often a snapshot waits for the guests that its forks have dismissed.
const REAPING: Duration = Duration::from_millis(100);

/// The thread of the simulation uses the channel for snapshots, and the one that waits for it at the end.
#[derive(Clone)]
struct Fork {
    scenario: Selection,
    channel: Arc<Mutex<Channel>>,
    booted: SystemTime,
}

/// Runs a job from the start, in a fork of the worker.
pub(super) fn boot(scenario: &Selection, mut channel: Channel) -> ! {
    let Ok(Job { order, stops }) = report_ready(&mut channel) else { fork::end_copy() };
    let (fork, trial) = (
        Fork { scenario: scenario.clone(), channel: Arc::new(channel.into()), booted: SystemTime::now() },
        order.trial(),
    );
    let (own, ties, mut began) = (fork.clone(), trial.ties(), Instant::now());
    let camera = move |world: &World, position: &Position, worth: Duration| {
        let sequel = (began.elapsed() >= worth).then(|| own.stand_still(world, position, &ties))??;
        began = Instant::now();
        Some(sequel)
    };
    trial.ties().script.stop_at(stops, Box::new(camera));
    fork.finish(&order, trial)
}

fn report_ready(channel: &mut Channel) -> io::Result<Job> {
    channel.send(&News::Ready { pid: rustix::process::getpid().as_raw_pid() })?;
    channel.receive()
}

impl Fork {
    fn tell(&self, news: &News) {
        if self.channel.lock().send(news).is_err() {
            fork::end_copy();
        }
    }

    fn finish(&self, order: &super::Order, trial: Trial) -> ! {
        // A panic must not lead back into the code of the worker.
        if let Ok(answer) = catch_unwind(AssertUnwindSafe(|| order.carry_out_as(trial, &self.scenario))) {
            self.tell(&News::Done(Answer { booted: Some(self.booted), ..answer }.into()));
        }
        fork::end_copy()
    }

    /// Returns only in forks, and where there can be none.
    fn stand_still(&self, world: &World, position: &Position, ties: &Ties) -> Option<Sequel> {
        let frozen =
            world.freeze().map_err(io::Error::other).and_then(|world| Ok((world, FrozenGuests::new()?)));
        let (world, guests) = frozen.map_err(|error| self.tell(&News::CannotFork(error.to_string()))).ok()?;
        self.tell(&News::StandsStill { position: position.clone(), bytes: guests.own_bytes() });
        self.fork_on_demand();
        let go_on = || {
            guests.copy_into_fork()?;
            let orphan = world.go_on_in_copy()?;
            let Job { order, stops } = report_ready(&mut self.channel.lock())?;
            let (course, trial) = (order.course(), order.trial());
            let (own, trial) = (self.clone(), trial.adopting(orphan, ties.clone()));
            std::thread::Builder::new().stack_size(8 << 20).spawn(move || own.finish(&order, trial))?;
            io::Result::Ok(Sequel { course, stops })
        };
        Some(go_on().unwrap_or_else(|error| {
            self.tell(&News::CannotFork(error.to_string()));
            fork::end_copy()
        }))
    }

    /// Forks for each channel that comes, and returns in the fork, which has that channel as its own.
    fn fork_on_demand(&self) {
        let (mut own, read) = (self.channel.lock(), guest::host_files());
        loop {
            fork::reap();
            if !own.has_news_within(REAPING) {
                continue;
            }
            let Some(mut channel) = own.receive_channel() else { fork::end_copy() };
            // Its programs remember the host as it was, and a run from the start would not.
            let outdated = changed_since(&read, self.booted)
                .map(|path| io::Error::other(format!("{} has changed on the host", path.display())));
            match outdated.map_or_else(fork::copy_process, Err) {
                Ok(Side::Original) => {}
                Ok(Side::Copy) => return *own = channel,
                // If the worker is gone, the next look at its channel says so.
                Err(error) => drop(channel.send(&News::CannotFork(error.to_string()))),
            }
        }
    }
}
