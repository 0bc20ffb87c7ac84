//! The system's own machines: none ends by itself, and each starts again.

use super::findings::Found;
use super::patience::{Backoff, until};
use super::roster::Standing;
use super::{Driver, Halt, Host};
use crate::spec::OnExit;
use crate::system::Wait;
use futures::future::try_join_all;
use reports::record::Excuse;
use std::time::Duration;

/// A machine without a probe is taken to be up if it is still there after this.
const SETTLING: Duration = Duration::from_secs(1);
/// One that may be a job gets this long to end before the workload begins.
const FINISHING: Duration = Duration::from_secs(10);

/// How a machine's program has ended, although nobody has asked it to.
pub(crate) struct ProgramEnd {
    pub(crate) is_success: bool,
    pub(crate) has_crashed: bool,
    /// Other processes run on its machine.
    pub(crate) has_company: bool,
    /// It was told of a disk error, or started beside a wrong clock, after which a program may exit.
    pub(crate) excuse: Option<Excuse>,
    /// `exited with code 1`.
    pub(crate) summary: String,
    /// With its last lines.
    pub(crate) ending: String,
}

/// What follows that end.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Next {
    /// Nothing, until a fault restarts the machine.
    Leave,
    /// What it has started serves in its place. When that is gone too, the same end is reported without company.
    Watch,
    /// It starts again a second later.
    Restart,
    /// It is a job, and never runs again.
    Finish,
}

impl<H: Host> Driver<'_, H> {
    pub(super) async fn start_in_its_turn(&self, index: usize) -> Result<(), Halt> {
        self.wait_for_all(&self.system.machines[index].after).await?;
        self.host.start(index);
        self.notes().starts.begun.insert(index);
        self.tell_status();
        Ok(())
    }

    pub(super) async fn start_machines(&self) -> Result<(), Halt> {
        let (machines, start) = (&self.system.machines, |index| self.start_in_its_turn(index));
        let looks_up = |index: usize| {
            machines[index].after.iter().all(|it| matches!(it, Wait::Ready(it) if *it < index))
        };
        if !(self.system.jobs.is_empty() && (0..machines.len()).all(looks_up)) {
            return try_join_all((0..machines.len()).map(start)).await.map(drop);
        }
        // A file that is written in the order of its starts may count on that order.
        for index in 0..machines.len() {
            start(index).await?;
        }
        Ok(())
    }

    pub(crate) fn after_exit(&self, index: usize, end: ProgramEnd) -> Next {
        let (machine, deaths) = (&self.system.machines[index], self.host.deaths(index));
        let (is_job, mut notes) = (machine.on_exit == OnExit::Done, self.notes());
        let is_leaving = notes.roster.standing(self.system, index) != Standing::Member;
        if is_leaving && !end.has_crashed && !end.has_company {
            return Next::Leave;
        }
        if end.is_success && machine.may_finish() && !end.has_company && !notes.daemons.contains_key(&index) {
            notes.finished.insert(index);
            notes
                .record
                .omissions
                .insert(format!("{} ended with 0 and stayed down, as its `on_exit` allows", machine.name));
            drop(notes);
            self.warn_of_a_late_finish(index, &end);
            return Next::Finish;
        }
        if end.is_success && (is_job || end.has_company) {
            notes.announced.extend(machine.ready.is_none().then_some((index, deaths)));
            notes.finished.extend((!end.has_company).then_some(index));
            notes.daemons.extend((!is_job).then_some((index, deaths)));
            return match (is_job, end.has_company) {
                (true, true) => Next::Leave,
                (true, false) => Next::Finish,
                (false, _) => Next::Watch,
            };
        }
        drop(notes);
        self.after_an_unexpected_exit(index, end)
    }

    fn after_an_unexpected_exit(&self, index: usize, end: ProgramEnd) -> Next {
        let (machine, deaths) = (&self.system.machines[index], self.host.deaths(index));
        let (is_damaged, mut notes) = (self.host.is_damaged(index), self.notes());
        notes.announced.remove(&index);
        notes.banners.note_exit(index);
        notes.leaders.depose(index, self.host.now_ns());
        let (name, was_daemon) = (&machine.name, notes.daemons.remove(&index) == Some(deaths));

        let how = if was_daemon {
            format!("its daemon is gone{}", notes.last_lines(name))
        } else {
            end.ending.clone()
        };
        let was_up = notes.was_up;
        drop(notes);
        let ending = Some((end.summary.clone(), end.has_crashed));
        let stop = |what: &str| self.found("no-stop", format!("{name} {what}: {how}"));
        let is_supervised = !end.has_crashed
            && (machine.on_exit == OnExit::Restart
                || machine.on_exit == OnExit::RestartOnFailure && !end.is_success);
        let hopeless = || is_supervised.then(|| self.note_a_false_start(index, &end).err())?;
        if let Some(halt) =
            self.lacks_its_upgrade(index, &end).or_else(|| hopeless().inspect(|_| self.host.note_mistake()))
        {
            self.notes().halt(halt);
            return Next::Leave;
        }
        let excuse = end
            .excuse
            .clone()
            .or(is_damaged.then_some(Excuse::Damaged))
            .or(is_supervised.then_some(Excuse::Supervised));
        if let Some(excuse) = excuse {
            if excuse == Excuse::Supervised && !end.is_success && self.was_calm(self.host.now_ns()) {
                let what = format!("the program {} while no fault was in force", end.summary);
                self.warn_of_an_end(self.of_an_end(index, stop("ended"), &end.summary), &what);
            }
            self.excuse_end(index, &how, excuse);
            return Next::Restart;
        }
        let halt = match deaths {
            _ if !was_up => self.suspect(stop("ended before the system was ready")),
            0 => self.violation(stop("ended by itself")),
            _ if machine.may_finish() => {
                self.violation(stop("was restarted, which a [[job]] never is, and then failed"))
            }
            _ => self.violation(stop("was restarted, and then ended by itself")),
        };
        let Err(halt) = self.unless_known(self.blame(index, halt, ending)) else {
            return self.after_known_exit(index);
        };
        self.notes().halt(halt);
        Next::Leave
    }

    fn of_an_end(&self, index: usize, mut found: Found, summary: &str) -> Found {
        found.signature.machine = Some(self.system.machines[index].group.clone());
        found.signature.error = Some(summary.to_owned());
        Found { machine: Some(index), ..found }
    }

    /// It may be a slow job, or a worker that has given up.
    fn warn_of_a_late_finish(&self, index: usize, end: &ProgramEnd) {
        if self.host.has_had_faults() {
            let what = "the program exited with code 0 after the faults had begun, and stays down. If it should keep \
                        running, remove its `on_exit`; if it is a job, make it a [[job]]";
            self.warn_of_an_end(
                self.of_an_end(index, self.found("no-stop", end.ending.clone()), &end.summary),
                what,
            );
        }
    }

    pub(crate) async fn wait_until_all_are_ready(&self) -> Result<(), Halt> {
        let sound = (0..self.system.machines.len()).filter(|index| !self.host.is_damaged(*index));
        // One that is known to fail goes down only afterwards, so that it excuses none of those that fail with it.
        let wait = async |index| match self.wait_until_ready(index).await {
            Ok(()) => Ok(None),
            Err(halt) => self.unless_known(halt).map(|()| Some(index)),
        };
        for index in try_join_all(sound.map(wait)).await?.into_iter().flatten() {
            // Nobody has asked it since a fault first hit it.
            let hits = self
                .host
                .spells()
                .into_iter()
                .filter(|it| it.machines.contains(&self.system.machines[index].name));
            self.take_down(index, hits.map(|it| it.from_ns).min().unwrap_or(0));
        }
        match self.servers_down() {
            (down, all) if down == all => Err(Halt::Inconclusive("no machine is left to serve".into())),
            _ => Ok(()),
        }
    }

    pub(crate) async fn wait_until_ready(&self, index: usize) -> Result<(), Halt> {
        self.probe_until_ready(index).await.map(|()| self.host.note_first_ready(index))
    }

    async fn probe_until_ready(&self, index: usize) -> Result<(), Halt> {
        let (name, limit, was_up) = (&self.system.machines[index].name, self.recovery(), self.notes().was_up);
        let Some(reason) = self.wait_for_readiness(index).await else { return Ok(()) };
        self.notes().unready = Some(index);
        let halt = match was_up {
            false => {
                let evidence = format!("{name} did not become ready within {limit:?}: {reason}");
                self.suspect(self.found("starts-again", evidence + &self.advice_on_jobs(index)))
            }
            true => {
                let evidence = format!("{name} is not ready again after {limit:?}: {reason}");
                self.violation(self.found("starts-again", evidence + self.advice_on_first_starts(index)))
            }
        };
        Err(self.blame(index, halt, None))
    }

    /// Why it is not ready when its time for that is up.
    pub(super) async fn wait_for_readiness(&self, index: usize) -> Option<String> {
        let machine = &self.system.machines[index];
        until(|| self.notes().outputs.can_fill(machine.texts_of_its_readiness())).await;
        let (name, backoff, was_up) = (&machine.name, Backoff::new(self.recovery()), self.notes().was_up);
        loop {
            let is_finished = self.notes().finished.contains(&index);
            let answer = match &machine.ready {
                _ if self.is_down(index) || self.is_out(index) => return None,
                // A job that has finished has no way to say so again.
                probe if is_finished && (was_up || probe.is_none()) => return None,
                Some(probe) => self.ask(index, probe).await,
                None if machine.on_exit == OnExit::Done => self.has_announced(index, "it has not ended"),
                None if machine.may_finish() && !self.notes().roster.were_ready.contains(&index) => {
                    let _ =
                        rt::time::timeout(FINISHING, until(|| self.notes().finished.contains(&index))).await;
                    Ok(String::new())
                }
                None => {
                    rt::time::sleep(SETTLING).await;
                    Ok(String::new())
                }
            };
            let answer = match (answer, self.unfinished_start(index)) {
                (answer, None) => answer.map_err(|no| no.to_string()),
                (Ok(_), Some(reason)) => Err(reason),
                (Err(no), Some(reason)) => Err(format!("{no}\nAnd {reason}")),
            };
            match answer {
                Ok(_) => {
                    let deaths = self.host.deaths(index);
                    self.notes().banners.note_ready(index, deaths);
                    self.notes().roster.note_ready(index);
                    self.tell_status();
                    return None;
                }
                Err(_) if self.is_down(index) => return None,
                Err(reason) if !backoff.again().await => {
                    return Some(format!("{reason}{}", self.last_lines(name)));
                }
                Err(_) => {}
            }
        }
    }
}
