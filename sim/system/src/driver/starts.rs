//! What goes with the starts of a machine: `after_start` beside each, and the end of its `first_start`.

use super::patience::until;
use super::{Driver, Halt, Host, Purpose};
use futures::future::{join, join_all};
use rt::time::{Instant, sleep};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::time::Duration;

/// Between two tries of an `after_start`. Starting a program is dear, and a machine does not serve meanwhile.
const SHORTEST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

/// One start of a machine's program. A supervisor's restart need not count as a death.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Start {
    number: u32,
    deaths: u32,
}

#[derive(Default)]
pub(crate) struct Starts {
    /// Machines that the host has been told to start.
    pub(super) begun: BTreeSet<usize>,
    pub(super) running_jobs: BTreeSet<usize>,
    pub(super) ended_jobs: BTreeSet<usize>,
    /// Jobs whose work is on the disks already.
    pub(crate) spared_jobs: BTreeSet<usize>,
    /// The machines have begun from kept disks, or those could not be made.
    pub(crate) rest_on_kept_disks: bool,
    /// By machine: its latest start, the latest at which its `after_start` has succeeded, and how that has failed since.
    latest: BTreeMap<usize, Start>,
    completed: BTreeMap<usize, Start>,
    failures: BTreeMap<usize, String>,
}

impl Starts {
    /// A host starts the program of a machine that has been stopped so often.
    pub(crate) fn count(&mut self, index: usize, deaths: u32) {
        let number = self.latest.get(&index).map_or(1, |start| start.number + 1);
        self.latest.insert(index, Start { number, deaths });
    }
}

impl<H: Host> Driver<'_, H> {
    /// Beside all phases of a run.
    pub(super) async fn attend_starts(&self) -> Infallible {
        let machines = || self.system.machines.iter().enumerate();
        let hooks = machines()
            .filter_map(|(index, it)| Some(self.follow_each_start(index, it.after_start.as_ref()?)));
        let firsts = machines().filter(|(_, it)| it.first_start.is_some());
        join(join_all(hooks), join_all(firsts.map(|(index, _)| self.watch_first_start(index)))).await;
        std::future::pending().await
    }

    /// Nobody else may be asking, and a cluster that is founded a second time is split.
    async fn watch_first_start(&self, index: usize) {
        until(|| self.notes().starts.begun.contains(&index)).await;
        while self.wait_for_readiness(index).await.is_some() {}
    }

    /// `None` if the machine has been stopped since.
    fn present_start(&self, index: usize) -> Option<Start> {
        let deaths = self.host.deaths(index);
        self.notes().starts.latest.get(&index).copied().filter(|start| start.deaths == deaths)
    }

    fn is_completed(&self, index: usize) -> bool {
        self.present_start(index)
            .is_some_and(|start| self.notes().starts.completed.get(&index) == Some(&start))
    }

    async fn follow_each_start(&self, index: usize, words: &[String]) {
        let is_due = || {
            self.present_start(index).is_some()
                && !self.is_completed(index)
                && self.notes().outputs.can_fill(words)
        };
        loop {
            until(is_due).await;
            let start = self.present_start(index);
            rt::select! {
                () = until(|| self.present_start(index) != start) => {}
                () = self.repeat_after_start(index, words) => {
                    self.notes().starts.completed.extend(start.map(|start| (index, start)));
                    self.notes().starts.failures.remove(&index);
                    self.host.note(format!("the `after_start` of {} has succeeded", self.system.machines[index].name));
                }
            }
        }
    }

    /// Until it exits with 0. What it prints is kept from the log, where a probe would take it for the program's.
    async fn repeat_after_start(&self, index: usize, words: &[String]) {
        let began = Instant::now();
        loop {
            until(|| !self.is_down(index)).await;
            let ending = match self.host.run_probe(Purpose::Act, index, words, self.recovery()).await {
                Some(output) if output.code == Some(0) => return,
                // What a shell exits with if it cannot run a program.
                Some(output) if matches!(output.code, Some(126 | 127)) && !self.host.has_had_faults() => {
                    let name = &self.system.machines[index].name;
                    self.notes()
                        .halt(Halt::Inconclusive(format!("the `after_start` of {name} {}", output.ending)));
                    output.ending
                }
                Some(output) => output.ending,
                None => "did not end".to_owned(),
            };
            self.notes().starts.failures.insert(index, ending);
            sleep((began.elapsed() / 3).clamp(SHORTEST_PAUSE, LONGEST_PAUSE)).await;
        }
    }

    /// Why a machine is not ready, whatever its probe says, if its `after_start` is the reason.
    pub(super) fn unfinished_start(&self, index: usize) -> Option<String> {
        self.system.machines[index].after_start.as_ref().filter(|_| !self.is_completed(index))?;
        let notes = self.notes();
        Some(format!(
            "its `after_start` {}",
            notes.starts.failures.get(&index).map_or("has not ended", String::as_str)
        ))
    }

    /// To follow the finding that a machine does not come back, if its group was founded with other words.
    pub(super) fn advice_on_first_starts(&self, index: usize) -> &'static str {
        let machines = &self.system.machines;
        match machines.iter().any(|it| it.group == machines[index].group && it.first_start.is_some()) {
            true => {
                "\nA restart does not get `first_start`. If this cluster needs an operator once all its machines have \
                 stopped, see \"The first start\" in the manual's page on jobs."
            }
            false => "",
        }
    }
}
