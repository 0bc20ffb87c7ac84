//! The stack of the application at one event of a scene, taken in a copy of the run.

use super::lab::SimulatedLab;
use super::repository::Repository;
use crate::simulation::hangs::language;
use parking_lot::Mutex;
use rt::time::{Instant, sleep};
use seedstorm::guest::inspect;
use seedstorm::guest::threads::caller::{self, Caller, GARBLED};
use seedstorm::guest::threads::{self, Runtime};
use seedstorm_story::dumps::{Call, calls_in_dump, calls_of_error};
use seedstorm_trials::{Sample, Stack};
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

/// For a program to print, and between two looks at what it has.
const PATIENCE: Duration = Duration::from_secs(5);
const GLANCE: Duration = Duration::from_millis(5);
/// How runtimes and SQLite spell `EIO`.
const DISK_ERRORS: [&str; 3] = ["i/o error", "input/output error", "ioerr"];
const LONGEST_LOG: usize = 1 << 20;
/// Composer's directory, and that of a distribution.
const PHP_LIBRARIES: [&str; 2] = ["/vendor/", "/share/php/"];

/// A [`Call`], as it comes back from the copy.
type Told = (String, u32, String, bool);

/// Plays until something holds, and not a step further. It is asked before each step, and every few moments.
async fn play_until(play: impl Future<Output = ()>, is_over: impl Fn() -> bool) {
    let ticks = async {
        loop {
            sleep(GLANCE).await;
        }
    };
    let (mut play, mut ticks) = (pin!(play), pin!(ticks));
    poll_fn(|cx| {
        let _: Poll<()> = ticks.as_mut().poll(cx);
        if is_over() { Poll::Ready(()) } else { play.as_mut().poll(cx) }
    })
    .await;
}

impl SimulatedLab<'_> {
    pub(super) async fn take_the_stack(&self, sample: Sample, play: impl Future<Output = ()>) -> Stack {
        let (context, actor) = (self.context, sample.event.actor);
        let take = async {
            context.notes().is_spoilt = true;
            {
                let tap = &mut *context.shared.wiretap.lock();
                (tap.sample, tap.sampled_machine) =
                    (Some((sample.clone(), false)), Some(context.machine(actor)));
            }
            let mut play = pin!(play);
            let calls = if sample.provokes {
                self.provoke(&sample, play.as_mut()).await
            } else {
                self.ask(play.as_mut()).await
            };
            Vec::from_iter(calls.into_iter().map(|it| (it.file, it.line, it.function, it.is_installed)))
        };
        let told: Vec<Told> = context.detour(take).await.ok().flatten().unwrap_or_default();
        let calls = told.into_iter().map(|(file, line, function, is_installed)| Call {
            file,
            line,
            function,
            is_installed,
        });
        rt::sim::outside(|| {
            let repository = Repository::of(&context.system, &context.launcher.places, actor);
            calls.filter_map(|it| repository.frame(it)).collect()
        })
    }

    async fn ask(&self, play: impl Future<Output = ()>) -> Vec<Call> {
        play_until(play, || caller::stopped().is_some()).await;
        let Some(Caller { machine, pid, id, pointer, runtime, dump, go_module, frames }) = caller::stopped()
        else {
            return Vec::new();
        };
        let Some(runtime) = runtime.filter(|_| frames.is_empty()) else {
            let call = |(file, line, function): (String, _, _)| Call {
                is_installed: PHP_LIBRARIES.iter().any(|it| file.contains(it)),
                file,
                line,
                function,
            };
            return frames.into_iter().map(call).collect();
        };
        let dump = dump.unwrap_or_else(|| threads::ask(self.context.stage.world(), machine, pid, runtime));
        play_until(sleep(PATIENCE), || dump.is_whole()).await;
        let mut calls = calls_in_dump(language(runtime), &dump.text(), (id, pointer));
        if let Some(module) = go_module.filter(|_| runtime == Runtime::Go) {
            let is_own = |function: &str| {
                function.starts_with("main.")
                    || function.strip_prefix(&module).is_some_and(|it| it.starts_with(['.', '/']))
            };
            calls.retain(|it| is_own(&it.function));
            calls.iter_mut().for_each(|it| it.is_installed = false);
        }
        calls
    }

    /// Only an error that names the garbled word, or the disk, is known to be that of the event.
    async fn provoke(&self, Sample { event, .. }: &Sample, play: impl Future<Output = ()>) -> Vec<Call> {
        let (name, log) = (self.machines[event.actor].clone(), Arc::<Mutex<String>>::default());
        let heard = log.clone();
        inspect::on_output(move |line| {
            let mut log = heard.lock();
            if line.machine == name && log.len() < LONGEST_LOG {
                log.extend([line.text, "\n"]);
            }
        });
        let since = Mutex::new(None);
        let has_waited = || {
            self.context.shared.wiretap.lock().sample.is_none()
                && since.lock().get_or_insert_with(Instant::now).elapsed() > PATIENCE
        };
        play_until(play, has_waited).await;
        let keyword =
            event.shape().split(' ').next().and_then(|it| it.get(GARBLED.len()..)).unwrap_or_default();
        let garbled = format!("{GARBLED}{keyword}").to_lowercase();
        calls_of_error(
            &log.lock(),
            &if event.file().is_some() { DISK_ERRORS.to_vec() } else { vec![&*garbled] },
        )
    }
}
