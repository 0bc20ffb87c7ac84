//! The threads of a system that hangs. A runtime prints its stacks only if it is disturbed, so they are taken in a
//! branch: the same plan runs again up to the moment of the hang, and nothing else of that run is kept.

use super::SystemScenario;
use super::context::{Context, Shared};
use crate::driver::{Notes, Phase};
use crate::system::System;
use parking_lot::Mutex;
use reports::model::{SeedResult, ViolationReport};
use reports::story::Stacks;
use rt::sim::World;
use rt::time::{Instant, sleep};
use seedstorm::Plan;
use seedstorm::explain::LogLines;
use seedstorm::guest::threads::{self, Dump, Runtime};
use seedstorm::scenario::{Keep, Trial};
use seedstorm_story::dumps::{self, Language, NativeThread, Process, Wait, WaitKind};
use seedstorm_template::secrets::Secrets;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

/// The checkers whose findings are made while the system hangs.
const WHILE_IT_HANGS: [&str; 4] = ["recovery", "starts-again", "outage", "latency"];
/// How the names of those begin that may find work which a hung thread has not done.
const OF_UNDONE_WORK: [&str; 3] = ["invariant ", "lost-write", "replicas-differ"];
/// After a program was asked to end, and before it is killed.
const STILL_THERE_S: f64 = 14.0;
/// Before a finding. With it the clients give up, and what has waited for them may go on.
const MARGIN_NS: u64 = 1_000_000;
/// For the runtimes to print, and between two looks at what they have.
const PATIENCE: Duration = Duration::from_secs(5);
const GLANCE: Duration = Duration::from_millis(5);

/// When to look, and at what.
#[derive(Clone, Copy)]
pub(super) struct Hang {
    at_ns: u64,
    /// `None`: all machines of the system.
    machine: Option<usize>,
    /// If not, the finding may have any cause, and stacks count only if a thread turns out to be stuck.
    is_certain: bool,
}

/// What a branch has seen. It may be given up before the runtimes have printed.
#[derive(Default)]
struct Sight {
    at_ns: u64,
    processes: Vec<(String, threads::Process, Option<Dump>)>,
}

impl Hang {
    pub(super) fn of(result: &SeedResult, notes: &Notes) -> Option<Hang> {
        let at = |seconds: f64, machine, is_certain| Hang {
            at_ns: ((seconds * 1e9) as u64).saturating_sub(MARGIN_NS),
            machine,
            is_certain,
        };
        let of_violation = |found: &ViolationReport| {
            let machine = notes.unready.filter(|_| found.judge == "starts-again");
            match (&*found.judge, found.at_seconds?) {
                ("no-hang", asked) => Some(at(asked + STILL_THERE_S, None, true)),
                (judge, seconds) => WHILE_IT_HANGS.contains(&judge).then(|| at(seconds, machine, true)),
            }
        };
        if result.violations.is_empty() {
            let has_hung = result.harness_fault.is_some() && notes.has_waited_in_vain;
            return has_hung.then(|| at(result.simulated_seconds, notes.unready, true));
        }
        // Work that never gets done shows only in the final checks.
        let lacks_work = |it: &ViolationReport| OF_UNDONE_WORK.iter().any(|name| it.judge.starts_with(name));
        let is_final = notes.phase >= Phase::Recovery && result.violations.iter().any(lacks_work);
        let last = || is_final.then(|| at(result.simulated_seconds, None, false));
        result.violations.iter().find_map(of_violation).or_else(last)
    }
}

impl Sight {
    fn take(world: &World, system: &System, only: Option<usize>) -> Sight {
        let meant =
            system.machines.iter().enumerate().filter(|(index, _)| only.is_none_or(|it| it == *index));
        let placed = meant.filter_map(|(_, it)| Some((&it.name, world.machine_named(&it.name)?)));
        let processes = placed.flat_map(|(name, id)| {
            threads::look(world, id).into_iter().map(move |it| (name.clone(), it, None))
        });
        Sight { at_ns: world.now_ns(), processes: processes.collect() }
    }

    fn ask(&mut self, world: &World) {
        for (_, process, dump) in &mut self.processes {
            *dump = process.runtime.map(|runtime| threads::ask(world, process.machine, process.pid, runtime));
        }
    }

    fn is_whole(&self) -> bool {
        self.processes.iter().flat_map(|(.., dump)| dump).all(Dump::is_whole)
    }

    fn hidden(&self, secrets: &Secrets) -> Vec<Process> {
        let thread = |thread: &threads::Thread| NativeThread {
            id: thread.id,
            name: secrets.hide(&thread.name),
            pointer: thread.pointer,
            wait: wait(&thread.wait, secrets),
            frames: thread.frames.iter().map(|frame| secrets.hide(frame)).collect(),
            own_frame: thread.own_frame,
        };
        let process = |(machine, process, dump): &(String, threads::Process, Option<Dump>)| Process {
            machine: machine.clone(),
            title: secrets.hide(&process.title),
            threads: process.threads.iter().map(thread).collect(),
            watched: process.watched.iter().map(|(data, it)| (*data, wait(it, secrets))).collect(),
            dump: process.runtime.map(language).zip(dump.as_ref().map(|dump| secrets.hide(&dump.text()))),
        };
        self.processes.iter().map(process).collect()
    }
}

pub(super) fn language(runtime: Runtime) -> Language {
    match runtime {
        Runtime::Go => Language::Go,
        Runtime::Java => Language::Java,
        Runtime::Python => Language::Python,
    }
}

fn wait(wait: &threads::Wait, secrets: &Secrets) -> Wait {
    let (kind, words) = match wait.kind {
        threads::WaitKind::Reply => (WaitKind::Reply, &*wait.words),
        threads::WaitKind::Lock => (WaitKind::Lock, &*wait.words),
        threads::WaitKind::Other => (WaitKind::Other, &*wait.words),
        threads::WaitKind::Futex => (WaitKind::Other, Wait::FUTEX),
        threads::WaitKind::Idle => (WaitKind::Idle, &*wait.words),
    };
    Wait { kind, words: secrets.hide(words), for_ns: wait.for_ns }
}

impl Context {
    /// No branch can come back to the moment at which a run is given up, as at its wall limit. So the kernel's view is
    /// taken then, after all else.
    pub(super) fn look_if_given_up(&self) {
        let (system, shared) = (self.system.clone(), self.shared.clone());
        let look = move |world: &World| {
            let (sight, mut notes) = (Sight::take(world, &system, None), shared.notes.try_lock()?);
            notes.last_stacks = dumps::stacks_of(&sight.hidden(notes.outputs.secrets(&system)), sight.at_ns);
            Some(())
        };
        if self.stage.world().is_recording() {
            rt::sim::post_mortem(move || {
                if !std::thread::panicking() {
                    rt::sim::with_current(look);
                }
            });
        }
    }

    /// The run is the same up to the moment, since waiting for it takes no timer: the driver wakes often enough.
    async fn play_until(self, hang: Hang, scenario: &SystemScenario, sight: &Mutex<Sight>) {
        let (world, system) = (self.stage.world().clone(), self.system.clone());
        // It is kept to the end, since dropping it would end its faults and its clients.
        let mut play = pin!(self.play(scenario));
        poll_fn(|cx| {
            if world.now_ns() >= hang.at_ns && !world.is_on_a_detour() {
                Poll::Ready(())
            } else {
                play.as_mut().poll(cx).map(drop)
            }
        })
        .await;
        *sight.lock() = Sight::take(&world, &system, hang.machine);
        sight.lock().ask(&world);
        let began = Instant::now();
        while !sight.lock().is_whole() && began.elapsed() < PATIENCE {
            sleep(GLANCE).await;
        }
    }
}

impl SystemScenario {
    /// `plan` and `keep` are those with which the run has begun.
    pub(super) fn stacks_at(&self, hang: Hang, plan: Plan, keep: Keep) -> Vec<Stacks> {
        let keep = Keep { wall_limit: keep.wall_limit, continued: keep.continued, ..Keep::default() };
        let (knobs, trial) = (plan.knobs.clone(), Trial::new(plan, keep));
        let (kept, seen) = (trial.shared::<Shared>(), Arc::<Mutex<Sight>>::default());
        let (scenario, shared, sight) = (self.clone(), kept.clone(), seen.clone());
        trial.of_stock_programs().following_its_plan().on_stage(async move |stage| {
            // Whoever prints the logs of runs has had these lines.
            let _unheard = LogLines::default().listen();
            Context::new(stage, scenario.clone(), knobs, shared).play_until(hang, &scenario, &sight).await;
        });
        // A run that was halted may have kept the locks.
        let Some((sight, notes)) = seen.try_lock().zip(kept.notes.try_lock()) else { return Vec::new() };
        let processes = sight.hidden(notes.outputs.secrets(&self.system));
        let counts = hang.is_certain || processes.iter().any(dumps::is_stuck);
        if counts { dumps::stacks_of(&processes, sight.at_ns) } else { Vec::new() }
    }
}
