//! A client that only drives, such as a test suite. All that it tells is how it exits.
//!
//! It was not written for faults, so it may fail afterwards through what its own broken runs have left behind. Such a
//! failure is therefore only a suspicion, and its control breaks the command off on a system that no fault hits.
//!
//! Computing takes no simulated time, so a heavy command would run hundreds of times in a seed. It is paced by its system
//! calls, which the seed decides: it begins less often, and its requests travel longer, so that faults still meet it at work.

use super::clients::Clients;
use super::findings::{Control, Found};
use super::own_client::{GRACE, PAUSES};
use super::patience::until;
use super::{Halt, Host, Phase};
use crate::system::Process;
use rt::time::{Instant, sleep, timeout};
use seedstorm_workloads::lines::Transcript;
use std::cell::Cell;
use std::time::Duration;

/// At so many moments, spread over its length, a control breaks the command off.
const CUTS: u32 = 12;
const ADVICE: &str = "Let it clean up when it begins, or make its names from $SEEDSTORM_FIRST_VALUE";
/// The system calls that a client may make in a simulated second. A test runner makes ten thousand or more to start.
const CALLS_IN_A_SECOND: u32 = 5_000;
/// A command that would begin more often than this is light, and is left alone.
const SHORTEST_PERIOD: Duration = Duration::from_millis(500);
/// The usual time of a round trip, and the most that pacing makes of it: few clients have a shorter timeout.
const ROUND_TRIPS: (Duration, Duration) = (Duration::from_millis(2), Duration::from_millis(50));
/// A period is at most so many times as long as a good run, or else most faults would find the command at rest.
const RUNS_IN_A_PERIOD: u32 = 3;
const PACED: &str = "the command is heavy, so it was paced";

/// How the runs of the command have gone.
#[derive(Default)]
pub(super) struct Record {
    /// How long the last success before the faults took.
    length: Duration,
    /// The system calls of that run.
    calls: u64,
    /// When the last success began, and the last failure, with its ending.
    success_ns: Option<u64>,
    failure: Option<(u64, String)>,
    /// How many runs are still to be broken off.
    cuts: u32,
}

impl<H: Host> Clients<'_, H> {
    fn with_record<T>(&self, look: impl FnOnce(&mut Record) -> T) -> T {
        look(&mut self.driver.notes().of(self.load).suite)
    }

    /// From the beginning of one run of a heavy command to that of the next. Two of them fit into the faults.
    fn period(&self) -> Option<Duration> {
        let period = Duration::from_secs(self.with_record(|it| it.calls)) / CALLS_IN_A_SECOND;
        let period = period.min(self.driver.system.faults.duration / 2);
        Some(period).filter(|it| *it >= SHORTEST_PERIOD && self.driver.phase() >= Phase::Faults)
    }

    /// Spreads the runs of a client over their period, at its first one among the faults.
    fn spread(&self, number: u32) {
        let (driver, length) = (self.driver, self.with_record(|it| it.length).max(ROUND_TRIPS.0));
        let Some(period) = self.period().filter(|period| *period > length + PAUSES.0) else { return };
        let delay = ROUND_TRIPS.0.mul_f64(period.div_duration_f64(length)).min(ROUND_TRIPS.1);
        // A slow client holds its locks for longer, which must not break the bound of another workload.
        if driver.system.loads.iter().all(|it| it.workload.max_outage.or(it.workload.max_latency).is_none()) {
            driver.host.delay_client(self.load, number, delay);
        }
        driver.notes().record.omissions.insert(driver.system.about(self.load, PACED));
    }

    /// Until the final phase.
    pub(super) async fn run_suite(&self, process: &Process, number: u32) {
        let (driver, mut pause, mut has_met_faults) = (self.driver, PAUSES.0, false);
        let mut at_work = SHORTEST_PERIOD / 2;
        while driver.phase() != Phase::Final {
            let (began, began_ns, phase) = (Instant::now(), driver.host.now_ns(), driver.phase());
            if phase == Phase::Faults && !std::mem::replace(&mut has_met_faults, true) {
                self.spread(number);
            }
            let calls_before = driver.host.client_calls(self.load, number);
            let cut = self.with_record(|it| (it.cuts > 0).then(|| it.length * it.cuts / (CUTS + 1)));
            let was_stopped = Cell::new(false);
            let stop = async {
                rt::select! {
                    () = until(|| driver.phase() == Phase::Final) => {}
                    () = self.outstay(phase, cut) => {}
                }
                was_stopped.set(true);
            };
            let Some(ended) = self.call(process, number, Transcript::of_runs(number), stop).await else {
                break;
            };
            let is_success = ended.is_success && !was_stopped.get();
            let how = if was_stopped.get() { "it took too long and was stopped: " } else { "" };
            let calls = driver.host.client_calls(self.load, number) - calls_before;
            self.with_record(|record| match (cut, is_success) {
                (Some(_), _) => record.cuts = record.cuts.saturating_sub(1),
                (None, true) => {
                    record.success_ns = record.success_ns.max(Some(began_ns));
                    if phase == Phase::WarmUp {
                        (record.length, record.calls) = (began.elapsed(), calls);
                    }
                }
                (None, false) => record.failure = Some((began_ns, format!("{how}{}", ended.ending))),
            });
            // Every try of a suite is dear.
            let longest = if driver.phase() == Phase::Recovery { driver.recovery() / 4 } else { PAUSES.1 };
            pause = if is_success || cut.is_some() { PAUSES.0 } else { longest.min(pause * 2) };
            at_work = at_work.max(if is_success && has_met_faults { began.elapsed() } else { at_work });
            let period = self.period().unwrap_or_default().min(RUNS_IN_A_PERIOD * at_work);
            let rest = period.saturating_sub(began.elapsed());
            let _ = timeout(pause.max(rest), until(|| driver.phase() == Phase::Final)).await;
            driver.host.rest().await;
        }
        driver.notes().of(self.load).live_clients -= 1;
    }

    /// Returns when a run that began in `phase` is to be stopped. One that has met a fault may wait for ever.
    async fn outstay(&self, phase: Phase, cut: Option<Duration>) {
        let driver = self.driver;
        if let Some(cut) = cut {
            return sleep(cut).await;
        }
        until(|| driver.phase() == Phase::Recovery).await;
        let usual = self.with_record(|record| record.length * 2 + GRACE);
        sleep(if phase == Phase::Recovery { driver.recovery().max(usual) } else { usual }).await;
    }

    /// Gives a complaint unless a run that begins at `from_ns` or later succeeds in time.
    async fn wait_for_a_good_run(&self, from_ns: u64, limit: Duration) -> Option<String> {
        let has_succeeded = || self.with_record(|it| it.success_ns.is_some_and(|ns| ns >= from_ns));
        timeout(limit, until(has_succeeded)).await.err()?;
        let failure = self.with_record(|it| it.failure.clone()).filter(|(began_ns, _)| *began_ns >= from_ns);
        Some(match failure {
            Some((_, ending)) => format!("the last time, {ending}"),
            None => format!(
                "it still runs. Let it make one pass and exit, since it is run again and again, or raise `recovery`{}",
                self.last_lines()
            ),
        })
    }

    /// Before the faults.
    pub(super) async fn try_the_suite(&self) -> Result<(), Halt> {
        let (driver, limit) = (self.driver, self.driver.recovery());
        if let Some(complaint) = self.wait_for_a_good_run(0, limit).await {
            return Err(
                self.suspect(None, format!("the command did not exit with 0 within {limit:?}; {complaint}"))
            );
        }
        if driver.host.control() != Some(&Control::Suite(self.load.index)) {
            return Ok(());
        }
        let once_more = async |flaw: &str| {
            let Some(complaint) = self.wait_for_a_good_run(driver.host.now_ns(), limit * 2).await else {
                return Ok(());
            };
            Err(self.inconclusive(format!("without any fault, the command {flaw}. {ADVICE}; {complaint}")))
        };
        once_more("succeeds only once").await?;
        self.with_record(|record| record.cuts = CUTS);
        until(|| self.with_record(|record| record.cuts == 0)).await;
        once_more("succeeds no more after one of its runs was broken off, as faults do").await
    }

    /// After the faults. The system has all of its time before the try that counts against it.
    pub(super) async fn recover_for_the_suite(&self) -> Result<(), Halt> {
        let (driver, limit, healed_ns) = (self.driver, self.driver.recovery(), self.driver.host.now_ns());
        let has_succeeded = || self.with_record(|it| it.success_ns.is_some_and(|ns| ns >= healed_ns));
        let is_late = |(began_ns, _): &(u64, String)| *began_ns >= healed_ns + limit.as_nanos() as u64;
        let last_failure = || self.with_record(|it| it.failure.clone()).filter(is_late);
        let is_gone = || driver.notes().of(self.load).live_clients == 0;
        until(|| has_succeeded() || last_failure().is_some() || is_gone()).await;
        if has_succeeded() {
            return Ok(());
        } else if self.are_all_damaged() {
            return Err(Halt::FailedClosed);
        }
        let Some((_, ending)) = last_failure() else {
            return Err(self.inconclusive("the command could not be started again".into()));
        };
        let complaint = self.too_late(&format!("the command did not succeed again; the last time, {ending}"));
        Err(driver.suspect(Found {
            control: Some(Control::Suite(self.load.index)),
            ..self.failure(None, &complaint)
        }))
    }
}
