//! Upgrades and operations, as a careful operator carries them out: one operation at a time, and each to its end.

use super::patience::{Backoff, until};
use super::roster::Standing;
use super::{Driver, Halt, Host};
use crate::operations::{Course, Operation, Step};
use crate::system::Addition;
use futures::future::join_all;
use seedstorm_plan::LaterKind;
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
    pub(crate) async fn operate(&self, kind: &LaterKind, machines: &[usize], pause: Duration) -> bool {
        if let Some(mistake) = self.system.lacks(kind, machines) {
            self.notes().halt(Halt::Inconclusive(mistake));
            return false;
        }
        let LaterKind::Operation { name, .. } = kind else {
            return self.change_version(machines, !matches!(kind, LaterKind::Downgrade { .. }), pause).await;
        };
        let mut has_begun = false;
        for operation in self.system.operations.iter().filter(|it| it.name == *name) {
            until(|| !std::mem::replace(&mut self.notes().roster.is_busy, true)).await;
            let is_meant = |course: &&Course| course.machine.is_none_or(|own| machines.contains(&own));
            if let Some(course) = operation.courses.iter().filter(is_meant).find(|it| self.may_begin(it)) {
                self.carry_out(operation, course).await;
                has_begun = true;
            }
            self.notes().roster.is_busy = false;
        }
        has_begun
    }

    /// The same for a run that is the only one, and so tests nothing unless this works. The error says why it has not.
    pub(crate) async fn operate_for_certain(
        &self,
        kind: &LaterKind,
        machines: &[usize],
        pause: Duration,
    ) -> Result<(), String> {
        if !self.operate(kind, machines, pause).await {
            return Err("the machine is not in the state that it needs".into());
        }
        let LaterKind::Operation { name, .. } = kind else { return Ok(()) };
        let roster = &self.notes().roster;
        roster.failures.last().filter(|_| !roster.succeeded.contains(name)).cloned().map_or(Ok(()), Err)
    }

    async fn change_version(&self, machines: &[usize], is_upgrade: bool, pause: Duration) -> bool {
        let is_due = |index: &usize| self.notes().roster.upgraded.contains(index) != is_upgrade;
        let due = Vec::from_iter(machines.iter().copied().filter(is_due));
        let install = || {
            for index in &due {
                let upgraded = &mut self.notes().roster.upgraded;
                _ = if is_upgrade { upgraded.insert(*index) } else { upgraded.remove(index) };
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

    /// Nobody takes away what is left of a majority, or works on a system that is broken already.
    fn may_begin(&self, course: &Course) -> bool {
        let (is_broken, system) = (self.is_any_down(), self.system);
        let roster = &self.notes().roster;
        let fits = |own: usize| {
            let first =
                system.machines.iter().filter(|it| it.group == system.machines[own].group && !it.is_spare);
            let keeps_a_majority = roster.peers(system, own).len() * 2 > first.count();
            roster.is_out(system, own) == course.joins()
                && (keeps_a_majority || course.joins() || !course.leaves())
        };
        !is_broken && course.machine.is_none_or(fits)
    }

    async fn carry_out(&self, operation: &Operation, course: &Course) {
        let (system, name) = (self.system, &operation.name);
        let is_absent = |index: &usize| self.is_out(*index) && Some(*index) != course.machine;
        let mut progress =
            Progress { absent: (0..system.machines.len()).filter(is_absent).collect(), starting: Vec::new() };
        let touched = course.steps.iter().flat_map(|step| progress.present(&step.machines(), |it| Some(*it)));
        let touched = BTreeSet::from_iter(touched);
        let place = course.machine.map(|own| format!(" on {}", self.names(&[own]))).unwrap_or_default();
        self.host.note(format!("operation {name}{place} begins"));
        {
            let (now_ns, roster) = (self.host.now_ns(), &mut self.notes().roster);
            roster.rewinds_ns.extend(operation.rewinds.then_some((now_ns, u64::MAX)));
            for index in &touched {
                if !roster.is_out(system, *index) {
                    roster.set(system, *index, Standing::Leaving);
                }
            }
        }
        for (number, step) in (1..).zip(&course.steps) {
            let Err(ending) = self.take_step(operation, step, &mut progress).await else { continue };
            let step = if operation.has_steps { format!(" at step {number}") } else { String::new() };
            let remark = self.hide(&format!("operation {name}{place} failed{step}: it {ending}"));
            self.host.note(remark.lines().next().unwrap_or_default().to_owned());
            let notes = &mut *self.notes();
            notes.roster.failures.push(remark.replace("\n  | ", "; "));
            notes.remarks.insert(remark);
            notes.roster.unfinished = operation.has_steps.then_some(touched);
            return;
        }
        self.host.note(format!("operation {name}{place} has succeeded"));
        let (now_ns, roster) = (self.host.now_ns(), &mut self.notes().roster);
        roster.rewinds_ns.last_mut().filter(|_| operation.rewinds).into_iter().for_each(|it| it.1 = now_ns);
        roster.succeeded.insert(name.clone());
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
                // One that does not get ready is a finding at the end of the run.
                join_all(progress.starting.drain(..).map(|index| self.wait_for_readiness(index))).await;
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
            roster.upgraded.insert(index);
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
        let backoff = Backoff::new(self.system.faults.duration + limit);
        loop {
            let ending = match self.host.run_command(&name, machine, words, limit).await {
                Some(output) if output.code == Some(0) => return Ok(()),
                // What a shell exits with if it cannot run a program.
                Some(output) if matches!(output.code, Some(126 | 127)) => {
                    self.notes().halt(Halt::Inconclusive(format!("the {name} {}", output.ending)));
                    return Err(output.ending);
                }
                Some(output) => output.ending,
                None => "did not come to its end".to_owned(),
            };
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
