//! Jobs, and what `after` waits for.

use super::patience::{Backoff, until};
use super::{Driver, Halt, Host, Output, Phase};
use crate::spec::OnExit;
use crate::system::{Machine, Probe, Question, Wait};
use futures::future::try_join_all;
use std::time::Duration;

/// Before a job runs again. A machine that a fault has stopped is usually back by then.
const RETRY: Duration = Duration::from_secs(1);
/// Who waits only for a start waits this long at most for the machine to be ready. An engine takes its time too, while
/// the simulation would start both in the same instant, and let no program spend any on computing.
const HEAD_START: Duration = Duration::from_secs(2);

impl<H: Host> Driver<'_, H> {
    pub(super) async fn run_jobs(&self) -> Result<(), Halt> {
        try_join_all((0..self.system.jobs.len()).map(|index| self.run_job(index))).await.map(drop)
    }

    pub(super) async fn run_job(&self, index: usize) -> Result<(), Halt> {
        let (job, limit) = (&self.system.jobs[index], self.recovery());
        let (name, mut backoff) = (&job.name, None);
        loop {
            self.wait_for_its_turn(job).await?;
            // Whoever waits for it still counts on what it has waited for.
            if self.notes().starts.spared_jobs.contains(&index) {
                return self.finish_job(index, "");
            }
            self.notes().starts.running_jobs.insert(index);
            self.tell_status();
            let output = self.host.run_job(index, limit).await;
            self.notes().starts.running_jobs.remove(&index);
            self.tell_status();
            output.iter().for_each(|output| self.notes().outputs.overhear(self.system, &output.stdout));
            let ending = match output {
                Some(Output { code: Some(0), stdout, .. }) => return self.finish_job(index, &stdout),
                Some(output) => self.ending_of_failed(name, &output),
                None => format!("did not end within the {limit:?} of `recovery`{}", self.last_lines(name)),
            };
            if job.on_exit == OnExit::RestartOnFailure && !self.host.has_had_faults() {
                if !backoff.get_or_insert_with(|| Backoff::new(limit)).again().await {
                    return Err(Halt::Inconclusive(format!(
                        "the job {name} failed each time. At last it {ending}"
                    )));
                }
                self.host.note(format!("the job {name} has failed, and runs again"));
                rt::time::sleep(RETRY).await;
                continue;
            } else if !self.host.has_had_faults() {
                return Err(Halt::Inconclusive(format!(
                    "the job {name} {ending}\nIf it came too early, name what it needs in its `after`."
                )));
            }
            // As an operator would. If a machine that it needs does not come back, that is the finding.
            if !backoff.get_or_insert_with(|| Backoff::new(limit)).again().await {
                return Err(Halt::Inconclusive(format!(
                    "the job {name} failed after a fault, and each time that it was run again. At last it \
                     {ending}\nIf it stumbles over what it has done itself, let it take that for a success."
                )));
            }
            self.host.note(format!("the job {name} has failed after a fault, and runs again"));
            rt::time::sleep(RETRY).await;
        }
    }

    /// Its last lines were quoted before anybody knew which secrets they have.
    fn ending_of_failed(&self, job: &str, output: &Output) -> String {
        self.notes().outputs.overhear_failure(self.system, job, &output.stdout, &output.ending);
        let secrets = self.notes().outputs.secrets(self.system).clone();
        self.host.hide(&secrets);
        // A long line is cut off, and what is left of a secret is found only at the end of a text.
        Vec::from_iter(output.ending.lines().map(|line| secrets.hide(line))).join("\n")
    }

    /// Faults that come at the start do not meet a job if that can be helped.
    async fn wait_for_its_turn(&self, job: &Machine) -> Result<(), Halt> {
        let is_calm = || self.phase() != Phase::Faults;
        loop {
            until(is_calm).await;
            self.wait_for_all(&job.after).await?;
            if is_calm() {
                return Ok(());
            }
        }
    }

    fn finish_job(&self, index: usize, printed: &str) -> Result<(), Halt> {
        let name = &self.system.jobs[index].name;
        let taken = self.notes().outputs.take(self.system, name, printed);
        taken.map_err(|flaw| Halt::Inconclusive(format!("the job {name} {flaw}")))?;
        let secrets = self.notes().outputs.secrets(self.system).clone();
        self.host.hide(&secrets);
        self.notes().starts.ended_jobs.insert(index);
        Ok(())
    }

    pub(super) async fn wait_for_all(&self, waits: &[Wait]) -> Result<(), Halt> {
        try_join_all(waits.iter().map(|wait| self.wait_for(*wait))).await.map(drop)
    }

    async fn wait_for(&self, wait: Wait) -> Result<(), Halt> {
        let is_due = || match wait {
            Wait::Job(job) => self.notes().starts.ended_jobs.contains(&job),
            Wait::Ready(index) | Wait::Port(index, _) | Wait::Started(index) => {
                self.notes().starts.begun.contains(&index)
            }
        };
        until(is_due).await;
        match wait {
            Wait::Ready(index) if !self.host.is_damaged(index) => self.wait_until_ready(index).await,
            Wait::Port(index, port) => self.wait_for_port(index, port).await,
            Wait::Started(index) => {
                if let Ok(None) = rt::time::timeout(HEAD_START, self.wait_for_readiness(index)).await {
                    self.host.note_first_ready(index);
                }
                Ok(())
            }
            Wait::Ready(_) | Wait::Job(_) => Ok(()),
        }
    }

    async fn wait_for_port(&self, index: usize, port: u16) -> Result<(), Halt> {
        let probe = Probe { question: Question::Tcp { port, send: String::new() }, contains: String::new() };
        let (name, limit) = (&self.system.machines[index].name, self.recovery());
        let backoff = Backoff::new(limit);
        while !self.may_refuse(index)
            && let Err(reason) = self.ask(index, &probe).await
        {
            if !backoff.again().await {
                let lines = self.last_lines(name);
                let evidence = format!("{name} did not open port {port} within {limit:?}: {reason}{lines}");
                return Err(self.blame(index, self.suspect(self.found("starts-again", evidence)), None));
            }
        }
        self.host.note_first_ready(index);
        Ok(())
    }

    /// To follow the finding that a machine has never been ready, if a job may be what it lacks.
    pub(super) fn advice_on_jobs(&self, index: usize) -> String {
        let is_waiting = |(place, job): &(usize, &Machine)| {
            job.after.contains(&Wait::Ready(index)) && !self.notes().starts.ended_jobs.contains(place)
        };
        let Some((_, job)) = self.system.jobs.iter().enumerate().find(is_waiting) else {
            return String::new();
        };
        format!(
            "\nThe job {} waits for that. If it is what makes the machine ready, let it wait for a port: \
             after = [\"{}:PORT\"]",
            job.name, self.system.machines[index].group
        )
    }
}
