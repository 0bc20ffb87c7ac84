//! The final reads. Every machine that should serve is read, and one that is catching up has lost nothing.

use super::clients::{Clients, Serving, Source};
use super::patience::Backoff;
use super::progress::{Progress, Step};
use super::{Halt, Host};
use rt::time::{Instant, sleep};
use seedstorm_workloads::{Answers, Run};

/// In a signature, in place of a request.
const FINAL_READS: &str = "the final reads";

impl<H: Host> Clients<'_, H> {
    pub(super) async fn read_finally(&self, serving: &Serving) -> Result<(), Halt> {
        let (driver, began) = (self.driver, Instant::now());
        let mut progress = Progress::new(driver.recovery() + driver.host.leeway().clock_lag);
        for round in 0.. {
            let first = self.read_once(serving).await?;
            // What the others lack may be on the machine that is down.
            if driver.servers_down().0 > 0 {
                return Ok(());
            }
            let step = self.with_history(|history| {
                let is_lacking = driver.review(self.load, history).may_be_lagging();
                is_lacking.then(|| progress.after(&history[first..], began.elapsed()))
            });
            if step.is_none() {
                driver.warn_of_late_work(began.elapsed());
            }
            match step.unwrap_or(Step::Decide) {
                Step::Decide => break,
                Step::Wait(pause) => {
                    if round == 0 {
                        driver.host.tell("writes are missing; reading again, in case they are late".into());
                    }
                    sleep(pause).await;
                }
                Step::GiveUp => {
                    return Err(self.inconclusive(format!(
                        "after {} s the system is still catching up, so the writes that it lacks are late and may \
                         not be lost. Lower the workload's `rate`, or raise `recovery`",
                        began.elapsed().as_secs()
                    )));
                }
            }
        }
        driver.notes().of(self.load).is_complete = true;
        Ok(())
    }

    /// Tries until a round of reads succeeds. Gives the id of its first operation.
    async fn read_once(&self, serving: &Serving) -> Result<usize, Halt> {
        let (driver, backoff) = (self.driver, Backoff::new(self.driver.recovery()));
        let (complaint, first) = loop {
            driver.notes().of(self.load).final_reads_ns = Some(driver.host.now_ns());
            let first = self.with_history(<[_]>::len);
            let complaint = match &self.source {
                Source::Own(process) => self.call_finally(process, first).await,
                Source::BuiltIn(run) => self.read_each_machine(run, serving).await,
                Source::Suite(_) => None,
            };
            match complaint {
                None => return Ok(first),
                Some(complaint) if !backoff.again().await => break (complaint, first),
                Some(_) => {}
            }
        };
        // Only the question from before the faults has been seen to work. Final reads may ask for more.
        let refusal = match &self.source {
            Source::BuiltIn(run) if !serving.is_empty() => {
                self.shortfall(&self.ask_each_machine(run).await, serving)
            }
            Source::Own(_) if self.has_lost_a_machine(first) => Some(complaint.clone()),
            _ => None,
        };
        Err(match refusal {
            Some(refusal) => self.out_of_service(Some(FINAL_READS), &refusal),
            None if self.are_all_damaged() => Halt::FailedClosed,
            None => self.suspect(Some(FINAL_READS), complaint),
        })
    }

    pub(super) async fn ask_each_machine(&self, run: &Run) -> Answers {
        let run = run.clone();
        self.driver.host.observe(async move { run.ask_each_machine().await }).await.unwrap_or_default()
    }

    /// Why it has failed, if it has.
    async fn read_each_machine(&self, run: &Run, serving: &Serving) -> Option<String> {
        let reader = run.clone();
        let answers = self.driver.host.observe(async move { reader.read_each_machine().await }).await;
        let shortfall = self.shortfall(&answers.unwrap_or_default(), serving);
        if shortfall.is_none() {
            self.require_an_answer_of_each(run);
        }
        shortfall.map(|shortfall| format!("the final reads failed: {shortfall}"))
    }

    /// `None` if as many machines answer as did before the faults, but for those that are damaged or have left.
    fn shortfall(&self, answers: &Answers, serving: &Serving) -> Option<String> {
        let (driver, machines) = (self.driver, &self.driver.system.machines);
        let (spares, first): (Vec<usize>, Vec<usize>) =
            self.load.targets.iter().partition(|it| machines[**it].is_spare);
        // Where every machine serves, so does one that has joined.
        let joined =
            spares.iter().filter(|index| serving.len() == first.len() && !driver.may_refuse(**index));
        let damaged = first.iter().filter(|index| driver.may_refuse(**index));
        let damaged = Vec::from_iter(damaged.map(|index| &machines[*index].name));
        let served = answers.values().filter(|answer| answer.is_ok()).count();
        if served >= (serving.len() + joined.count()).saturating_sub(damaged.len()).max(1) {
            return None;
        }
        let failures = answers.iter().filter_map(|(name, answer)| Some((name, answer.as_ref().err()?)));
        let most_telling =
            failures.min_by_key(|(name, _)| (!serving.contains(*name), damaged.contains(name)));
        let Some((name, failure)) = most_telling else { return Some("no machine was asked".into()) };
        let before = if serving.contains(name) { ", as it did before the faults" } else { "" };
        Some(format!("{name} did not serve{before}: {failure}{}", driver.last_lines(name)))
    }

    /// A machine that only ever fails looks like a follower that turns clients away with 503. Only the file can tell.
    fn require_an_answer_of_each(&self, run: &Run) {
        let (driver, machines) = (self.driver, &self.driver.system.machines);
        let targets =
            self.load.targets.iter().filter(|index| !driver.is_out(**index)).map(|index| &machines[*index]);
        for name in targets.filter(|machine| machine.leads.is_none()).map(|machine| &machine.name) {
            let gap = format!(
                "{name} answered no request of the workload, so it was never read. If only a leader serves, add a \
                 `leader` probe; or name those that serve in the workload's `machines`"
            );
            let gap = driver.system.about(self.load, &gap);
            let has_answered = run.has_answered(name);
            driver.notes().remarks.extend((!has_answered).then(|| gap.clone()));
            driver.host.require(gap, has_answered);
        }
    }
}
