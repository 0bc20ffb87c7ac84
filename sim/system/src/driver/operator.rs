//! Upgrades and operations, each carried out to its end. One waits for another, unless both may overlap.

use super::patience::{Backoff, until};
use super::quotes::in_one_line;
use super::roster::{HalfDone, Standing};
use super::{Driver, Halt, Host, Purpose};
use crate::operations::{Course, Operation, Step};
use crate::system::Addition;
use futures::future::{OptionFuture, join_all};

use rt::time::Instant;
use seedstorm_plan::Kind;
use seedstorm_plan::model::Action;
use std::collections::BTreeSet;
use std::time::Duration;

/// The machines of an operation under way.
struct Progress {
    /// They were no members when it began, and a step for their whole group leaves them out.
    absent: BTreeSet<usize>,
    /// It has started them, and not seen them ready yet.
    starting: Vec<usize>,
}

impl Progress {
    fn present<T: Clone>(&self, all: &[T], machine: impl Fn(&T) -> Option<usize>) -> Vec<T> {
        let is_absent =
            |it: &T| all.len() > 1 && machine(it).is_some_and(|index| self.absent.contains(&index));
        all.iter().filter(|it| !is_absent(it)).cloned().collect()
    }
}

impl<H: Host> Driver<'_, H> {
    /// A fault of the family `Version` on the machines that it names. False if there was nothing to do.
    pub(crate) async fn operate(&self, action: &Action, machines: &[usize], pause: Duration) -> bool {
        if let Some(mistake) = self.system.lacks(action, machines) {
            self.notes().halt(Halt::Inconclusive(mistake));
            return false;
        }
        self.in_turn(action, machines, pause).await.is_some()
    }

    /// The same for a run that is the only one, and so tests nothing unless this works. The error says why it has not.
    pub(crate) async fn operate_for_certain(
        &self,
        action: &Action,
        machines: &[usize],
        pause: Duration,
    ) -> Result<(), String> {
        let ending = self.in_turn(action, machines, pause).await;
        ending.unwrap_or_else(|| Err("the machine is not in the state that it needs".into()))
    }

    /// `None` if there is nothing to do.
    async fn in_turn(
        &self,
        action: &Action,
        machines: &[usize],
        pause: Duration,
    ) -> Option<Result<(), String>> {
        let may_overlap =
            self.system.operations.iter().any(|it| it.may_overlap && action.operation() == Some(&it.name));
        until(|| self.notes().roster.begin(may_overlap)).await;
        let ending = if let Action::Operation { name, .. } = action {
            let operation = self.system.operations.iter().filter(|it| it.name == *name);
            let mut courses = operation.flat_map(|it| it.courses.iter().map(move |course| (it, course)));
            let fits = |course: &Course| {
                course.machine.is_none_or(|own| machines.contains(&own)) && self.may_begin(course)
            };
            let chosen = courses.find(|(_, course)| fits(course));
            OptionFuture::from(chosen.map(|(operation, course)| self.carry_out(operation, course))).await
        } else {
            let is_upgrade = !matches!(action, Action::Downgrade { .. });
            self.change_version(machines, is_upgrade, pause).await.then_some(Ok(()))
        };
        self.notes().roster.under_way -= 1;
        ending
    }

    async fn change_version(&self, machines: &[usize], is_upgrade: bool, pause: Duration) -> bool {
        let is_due = |index: &usize| self.notes().roster.upgraded.contains(index) != is_upgrade;
        let due = Vec::from_iter(machines.iter().copied().filter(is_due));
        let install = || {
            for index in &due {
                self.notes().roster.install(*index, is_upgrade);
            }
        };
        if !due.is_empty() {
            self.host.restart(&due, pause, install).await;
            let version = if is_upgrade { "the next version" } else { "the first version again" };
            self.host.note(format!("{}: {version}", self.names(&due)));
        }
        !due.is_empty()
    }

    fn names(&self, machines: &[usize]) -> String {
        Vec::from_iter(machines.iter().map(|index| &*self.system.machines[*index].name)).join(", ")
    }

    /// Nobody takes away what is left of a majority or of a workload's machines, or works on a system that is broken already.
    fn may_begin(&self, course: &Course) -> bool {
        let (is_broken, system) = (self.is_any_down(), self.system);
        let roster = &self.notes().roster;
        let fits = |own: usize| {
            let first =
                system.machines.iter().filter(|it| it.group == system.machines[own].group && !it.is_spare);
            let keeps_a_majority = roster.peers(system, own).len() * 2 > first.count();
            let has_another =
                |targets: &[usize]| targets.iter().any(|it| *it != own && !roster.is_out(system, *it));
            let can_go = keeps_a_majority && system.loads.iter().all(|load| has_another(&load.targets));
            roster.is_out(system, own) == course.joins() && (can_go || course.joins() || !course.leaves())
        };
        !is_broken && course.machine.is_none_or(fits)
    }

    /// The error says in one line how it has failed.
    async fn carry_out(&self, operation: &Operation, course: &Course) -> Result<(), String> {
        let (system, name) = (self.system, &operation.name);
        let is_absent = |index: &usize| self.is_out(*index) && Some(*index) != course.machine;
        let mut progress =
            Progress { absent: (0..system.machines.len()).filter(is_absent).collect(), starting: Vec::new() };
        let touched = course.steps.iter().flat_map(|step| progress.present(&step.machines(), |it| Some(*it)));
        let touched = BTreeSet::from_iter(touched);
        let place = course.machine.map(|own| format!(" on {}", self.names(&[own]))).unwrap_or_default();
        self.host.note(format!("operation {name}{place} begins"));
        let (since_ns, elapsed_ns) = (self.host.now_ns(), self.elapsed_ns());
        let deaths = (0..system.machines.len()).map(|index| self.host.deaths(index)).collect();
        {
            let roster = &mut self.notes().roster;
            roster.begun_ns.entry(name.clone()).or_insert(elapsed_ns);
            roster.rewinds_ns.extend(operation.rewinds.then_some((since_ns, u64::MAX)));
            for index in &touched {
                if !roster.is_out(system, *index) {
                    roster.set(system, *index, Standing::Leaving);
                }
            }
        }
        let mut ending = Ok(());
        for (number, step) in (1..).zip(&course.steps) {
            if let Err(how) = self.take_step(operation, step, &mut progress).await {
                let step = if operation.has_steps { format!(" at step {number}") } else { String::new() };
                ending = Err(self.hide(&format!("operation {name}{place} failed{step}: it {how}")));
                break;
            }
        }
        let is_half_done = ending.is_err() && course.steps.len() > 1;
        if !is_half_done {
            self.wait_for_the_started(&mut progress).await;
        }
        let told = ending.clone().err().unwrap_or_else(|| format!("operation {name}{place} has succeeded"));
        self.host.note(told.lines().next().unwrap_or_default().to_owned());
        let (now_ns, mut notes) = (self.host.now_ns(), self.notes());
        let rewind = notes.roster.rewinds_ns.last_mut().filter(|_| operation.rewinds && !is_half_done);
        rewind.into_iter().for_each(|(_, end_ns)| *end_ns = now_ns);
        notes.roster.succeeded.extend(ending.is_ok().then(|| name.clone()));

        notes.remarks.extend(ending.clone().err());
        let ending = ending.map_err(|remark| in_one_line(&remark));
        notes.roster.failures.extend(ending.clone().err());
        if let Some(how) = ending.as_ref().err().filter(|_| is_half_done) {
            notes.roster.unfinished =
                Some(HalfDone { name: name.clone(), machines: touched, since_ns, deaths });
            drop(notes);
            self.cut_short(format!("the operation `{name}` was left half done"));
            let mut found =
                self.found("half-done", format!("the system did not have to serve again, because {how}"));
            found.signature.operation = Some(name.clone());
            self.warn(found);
        }
        ending
    }

    /// One that does not get ready is a finding at the end of the run.
    async fn wait_for_the_started(&self, progress: &mut Progress) {
        join_all(progress.starting.drain(..).map(|index| self.wait_for_readiness(index))).await;
    }

    /// The error is how a command has ended the last time.
    async fn take_step(
        &self,
        operation: &Operation,
        step: &Step,
        progress: &mut Progress,
    ) -> Result<(), String> {
        let system = self.system;
        match step {
            Step::Run(all) => {
                for (machine, words) in progress.present(all, |it| it.0) {
                    self.run_step(operation, machine, &words).await?;
                }
            }
            Step::Stop { machines, wipes } => {
                self.wait_for_the_started(progress).await;
                let machines = progress.present(machines, |it| Some(*it));
                machines.iter().for_each(|index| self.notes().roster.set(system, *index, Standing::Out));
                self.host.restart(&machines, Duration::ZERO, || {}).await;
                for index in machines.iter().filter(|_| *wipes) {
                    self.host.wipe(*index).await;
                }
                let done = if *wipes { "wiped" } else { "stopped" };
                self.host.note(format!("{}: {done}", self.names(&machines)));
            }
            Step::Start(all) => {
                let all = progress.present(all, |it| Some(it.0));
                let machines = Vec::from_iter(all.iter().map(|(index, _)| *index));
                let admit = || all.into_iter().for_each(|(index, addition)| self.admit(index, addition));
                self.host.restart(&machines, Duration::ZERO, admit).await;
                self.host.note(format!("{}: started", self.names(&machines)));
                progress.starting.extend(machines);
            }
        }
        Ok(())
    }

    fn admit(&self, index: usize, addition: Addition) {
        let (system, roster) = (self.system, &mut self.notes().roster);
        // Nobody installs the old version beside peers that all run the new one.
        let peers = roster.peers(system, index);
        if !peers.is_empty() && peers.iter().all(|peer| roster.upgraded.contains(peer)) {
            roster.install(index, true);
        }
        if !(addition.words.is_empty() && addition.env.is_empty()) {
            roster.additions.insert(index, addition);
        }
        roster.set(system, index, Standing::Member);
    }

    async fn run_step(
        &self,
        operation: &Operation,
        machine: Option<usize>,
        words: &[String],
    ) -> Result<(), String> {
        let (limit, name) = (self.recovery(), format!("operation {}", operation.name));
        // Faults may keep it from succeeding for as long as they last.
        let (backoff, began) = (Backoff::new(self.system.faults.duration + limit), Instant::now());
        let mut tries = 0;
        loop {
            tries += 1;
            let ending = match self.host.run_command(Purpose::Act, &name, machine, words, limit).await {
                Some(output) if output.code == Some(0) => return Ok(()),
                // What a shell exits with if it cannot run a program.
                Some(output) if matches!(output.code, Some(126 | 127)) => {
                    self.notes().halt(Halt::Inconclusive(format!("the {name} {}", output.ending)));
                    return Err(output.ending);
                }
                Some(output) => output.ending,
                None => "did not come to its end".to_owned(),
            };
            let is_calm = || self.host.spells().iter().all(|spell| spell.kind == Kind::Operation);
            if tries >= CALM_TRIES && began.elapsed() >= limit / 3 && is_calm() {
                let advice = "(if it only needs longer, raise `recovery`)";
                return Err(format!(
                    "was tried {tries} times without any other fault {advice}, and {ending}"
                ));
            }
            if !operation.has_steps || !backoff.again().await {
                return Err(ending);
            }
            rt::time::sleep(RETRY).await;
        }
    }

    /// It is a spare, or an operation has stopped it.
    pub(super) fn is_out(&self, index: usize) -> bool {
        self.notes().roster.is_out(self.system, index)
    }

    /// Which machines ran the next version at the end, if any did.
    pub(super) fn versions(&self) -> Option<String> {
        let upgraded = Vec::from_iter(self.notes().roster.upgraded.iter().copied());
        (!upgraded.is_empty()).then(|| format!("in their next version at the end: {}", self.names(&upgraded)))
    }
}

/// Between two tries of a step at least. Starting a program is dear.
const RETRY: Duration = Duration::from_millis(500);
/// Without a fault to blame, a step is given up after so many tries, once a third of `recovery` has passed.
const CALM_TRIES: u32 = 10;
