//! A branch from inside: the run's own scenario up to the moment, and then the requests of a visitor.

use super::rooms::CallersSearch;
use super::{Answer, BranchError, Done, Errand, Request, Sight, Streams};
use crate::driver::Phase;
use crate::simulation::SystemScenario;
use crate::simulation::context::Context;
use futures::channel::oneshot;
use parking_lot::Mutex;
use rt::sim::machine::MachineId;
use rt::sim::outside;
use rt::sim::stops::{Until, stop_at};
use rt::time::{Instant, sleep};
use seedstorm::guest::{SpawnError, inspect};
use seedstorm::{Stage, Verdict};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, mpsc};
use std::time::Duration;

/// Between two looks at whether a command is to be killed.
const GLANCE: Duration = Duration::from_millis(10);
/// Reports round times to this, so the end of a run may be named as so much later.
const ROUNDING_NS: u64 = 1_000_000;

type Reply = (Result<Answer, BranchError>, Option<Sight>);

/// Where requests arrive. It outlives an [attempt](seedstorm::guest::spins), and the next one carries them out again.
pub(super) struct Desk {
    inbox: Mutex<mpsc::Receiver<Request>>,
    outbox: mpsc::Sender<Reply>,
    taken: Mutex<Vec<Request>>,
    /// The replies that were sent.
    sent: AtomicUsize,
    interrupt: Arc<AtomicBool>,
    search: CallersSearch,
}

/// Takes no turn before that moment. A timer of the scenario's own task changes nothing until it is due.
async fn arrival(stage: &Stage, at: Until) {
    match at {
        Until::Time(at_ns) => sleep(Duration::from_nanos(at_ns.saturating_sub(stage.world().now_ns()))).await,
        Until::End => std::future::pending().await,
        _ => {
            let (tell, arrived) = oneshot::channel();
            let mut waiting = Some((tell, stage.clone()));
            stop_at(at, move || {
                if let Some((tell, stage)) = waiting.take().filter(|(tell, _)| !tell.is_canceled()) {
                    // The next turn may be that of a fault.
                    stage.freeze_faults();
                    let _ = tell.send(());
                }
                Until::End
            });
            let _ = arrived.await;
        }
    }
    if stage.world().is_on_a_detour() {
        std::future::pending().await
    }
}

impl Desk {
    pub(super) fn new(
        inbox: mpsc::Receiver<Request>,
        outbox: mpsc::Sender<Reply>,
        interrupt: Arc<AtomicBool>,
    ) -> Self {
        let (taken, sent) = Default::default();
        Desk { inbox: inbox.into(), outbox, taken, sent, interrupt, search: CallersSearch::now() }
    }

    /// The scenario of a branch.
    pub(super) async fn receive_in(&self, context: Context, scenario: &SystemScenario, at: Until) -> Verdict {
        let (stage, world) = (&context.stage, context.stage.world());
        let has_ended = rt::select! {
            () = arrival(stage, at) => false,
            _ = context.clone().play(scenario) => true,
        };
        // The stop holds the stage, which would keep the world alive.
        stop_at(Until::End, || Until::End);
        let is_later = match at {
            Until::Time(at_ns) => at_ns > world.now_ns() + ROUNDING_NS,
            Until::Event(number) => number > world.trace().count(),
            _ => false,
        };
        if has_ended && is_later {
            let (seconds, events) = (world.now_ns() as f64 / 1e9, world.trace().count());
            self.reply(0, Err(BranchError::AfterTheEnd { seconds, events }), None);
            return Verdict::Held;
        }
        stage.freeze_faults();
        let machines = world.machine_names();
        machines
            .iter()
            .filter_map(|name| world.machine_named(name))
            .for_each(|it| world.disarm_crash_point(it));
        context.notes().phase = Phase::Final;
        world.allow_long_waits();

        let mut answer = Ok(Answer::Arrived);
        for number in 0.. {
            let sight = Sight { now: Duration::from_nanos(world.now_ns()), machines: world.statuses() };
            self.reply(number, answer, Some(sight));
            answer = match self.request(number) {
                Some(Request::Enter(name)) => context.enter(&name).map(|room| Answer::Entered(room.note)),
                Some(Request::Run(errand)) => self.run(&context, errand, number).await.map(Answer::Done),
                None => break,
            };
        }
        Verdict::Held
    }

    fn reply(&self, number: usize, answer: Result<Answer, BranchError>, sight: Option<Sight>) {
        if self.sent.fetch_max(number + 1, Relaxed) <= number {
            // If the visitor is gone, the next request shows it.
            let _ = outside(|| self.outbox.send((answer, sight)).is_ok());
        }
    }

    /// The whole simulation waits for it.
    fn request(&self, number: usize) -> Option<Request> {
        let mut taken = self.taken.lock();
        if taken.len() == number {
            taken.push(outside(|| self.inbox.lock().recv().ok())?);
        }
        taken.get(number).cloned()
    }

    async fn run(&self, context: &Context, errand: Errand, number: usize) -> Result<Done, BranchError> {
        let room = context.enter(&errand.machine)?;
        let command = context.command_in(&room, &errand.words, &self.search);
        let command = match errand.streams {
            Streams::All => command.inherit_streams(),
            Streams::Output => command.inherit_streams().stdin(""),
            Streams::None => command.quiet(),
        };
        let records = records_of(room.machine);
        let ended = rt::select! {
            ended = context.on(room.machine, command.output()) => ended,
            killed = self.patience(errand.limit, number) => {
                // So that it is gone before the next prompt.
                sleep(GLANCE).await;
                return Ok(killed);
            }
        };
        let machine = errand.machine;
        match ended {
            Some(Ok(output)) => Ok(Done::Ended(output, std::mem::take(&mut *records.lock()))),
            Some(Err(SpawnError::NotFound(_))) => {
                let (program, has_image) = (errand.words[0].clone(), room.process.image.is_some());
                Err(BranchError::NoProgram { machine, program, has_image })
            }
            Some(Err(error)) => Err(BranchError::Refused { machine, cause: error.to_string() }),
            None => Err(BranchError::Refused { machine, cause: "it went down meanwhile".to_owned() }),
        }
    }

    /// Ends when a command is to be killed.
    async fn patience(&self, limit: Duration, number: usize) -> Done {
        let began = Instant::now();
        while began.elapsed() < limit {
            sleep(GLANCE.min(limit.saturating_sub(began.elapsed()))).await;
            if self.interrupt.load(Relaxed) {
                if let Some(Request::Run(errand)) = self.taken.lock().get_mut(number) {
                    errand.limit = began.elapsed();
                }
                return Done::Interrupted;
            }
        }
        Done::OutOfTime
    }
}

/// Collects the records of a machine from now on, but for those of an SDK.
fn records_of(machine: MachineId) -> Arc<Mutex<Vec<u8>>> {
    let records = Arc::<Mutex<Vec<u8>>>::default();
    let kept = records.clone();
    inspect::on_record(move |line| {
        let here = rt::sim::current().and_then(|world| world.current_machine().ok());
        if here == Some(machine) && !line.starts_with(b"{\"") {
            kept.lock().extend_from_slice(line);
        }
    });
    records
}
