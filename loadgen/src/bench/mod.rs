//! `loadgen bench`: how accurate the generator is, and what a request costs it, beside `wrk`, `oha`, `hey`, k6 and goose.
//!
//! | file | holds |
//! |---|---|
//! | `echo` | the server that all of them send to, which counts for itself |
//! | `rivals` | `wrk`, `oha`, `hey` and goose |
//! | `k6`, `nginx` | the same requests from k6 and from us, and the server that gets them |
//! | `bare` | a closed loop against nginx, beside `wrk` and the least that such a loop can cost |
//! | `memory` | whether a longer run with faults takes more of it |
//! | `throttle` | goose with its own client and throttle |
//! | `table` | what was to be reached, and what was |

use crate::os::seconds_of_children;
use crate::{CancelToken, LoadOptions, Progress, run};
use anyhow::{Context, bail};
use echo::{Echo, Seen};
use nginx::Nginx;
use parking_lot::Mutex;
use reports::model::{LoadReport, LoadSecond};
use reports::terminal::DUE;
use rivals::{Extent, OfEach, Rival};
use seedstorm_console::{eprintln, print, println};
use seedstorm_load::os;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;
use std::sync::mpsc::Sender;
use std::time::Duration;
use table::Row;

mod bare;
mod echo;
mod k6;
mod memory;
mod nginx;
mod rivals;
mod table;
mod throttle;

pub(crate) use echo::serve;
pub(crate) use throttle::{GooseArguments, plain_goose};

pub(crate) const EXAMPLES: &str = "Examples:
  loadgen bench                 five seconds per measurement, about eight minutes in total
  loadgen bench --seconds 20    more accurate

Exit codes: 0 every goal was met; 2 usage error, harness error, or a result could not be checked
(some need wrk, k6 and nginx); 3 a goal was missed.";

/// Rates whose accuracy is measured, in requests a second.
const RATES: [u64; 4] = [200, 1_000, 5_000, 10_000];
/// The rate at which the server is stopped.
const FROZEN_RATE: u64 = 2_000;
/// Connections of everybody who sends as fast as possible.
const CONNECTIONS: usize = 64;
/// Offered to see what a request costs, if `wrk` does not say what this machine can carry.
const MUCH: f64 = 50_000.0;
/// Least share of what `wrk` sends to our own server with the same processor time.
const SHARE_OF_WRK: f64 = 1.0;
/// How often `wrk` and we take turns.
const TURNS: usize = 5;
/// Window before each measurement.
const SETTLE_SECONDS: f64 = 1.0;

/// The least that a scenario can be: what `wrk` and `hey` send, too.
const SCENARIO: &str = "[[request]]\npath = \"/\"\n";

/// What the command line says.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct BenchArguments {
    /// Length of each measurement
    #[arg(long, value_name = "COUNT", default_value_t = 5, value_parser = clap::value_parser!(u64).range(3..=60))]
    seconds: u64,
}

/// Measures, prints the table, and returns the exit code.
pub(crate) fn bench(arguments: &BenchArguments, cancel: CancelToken) -> anyhow::Result<u8> {
    println!("{DUE}");
    let folder = tempfile::tempdir().context("cannot create a directory for the echo server")?;
    let scenario = folder.path().join("echo.toml");
    std::fs::write(&scenario, SCENARIO).context("cannot write the scenario")?;
    let flow = folder.path().join("flow.toml");
    let steps = format!("[[flow]]\nstep = [{{ path = '/' }}, {{ path = '{}' }}]\n", echo::UNCOUNTED);
    std::fs::write(&flow, steps).context("cannot write the scenario")?;
    let echo = Echo::start(folder.path())?;
    let installed = Rival::ALL.map(Rival::is_installed);
    let bench = Bench {
        echo,
        scenario,
        flow,
        seconds: arguments.seconds,
        installed,
        cancel,
        notes: Mutex::default(),
    };
    let mut rows = bench.rows()?;
    let missing = k6::missing();
    let nginx = (!missing.contains(&"nginx")).then(|| Nginx::start(folder.path())).transpose()?;
    eprintln!("CPU time beside wrk and two bare loops, against nginx");
    let beside_wrk = nginx.as_ref().filter(|_| bench.is_installed(Rival::Wrk));
    rows.extend(bare::rows(beside_wrk, folder.path(), bench.seconds)?);
    eprintln!("CPU time beside k6, against nginx");
    rows.extend(k6::rows(nginx.as_ref().filter(|_| missing.is_empty()), folder.path(), bench.seconds)?);
    eprintln!("memory of a short and a long run with a fault");
    rows.push(Row::of_growth(memory::growth()?));
    println!(
        "{} s per measurement, against a server in a separate process; {} CPUs",
        bench.seconds,
        os::cpus()
    );
    print!("\n{}", table::text(&rows));
    for (rival, _) in Rival::ALL.iter().zip(installed).filter(|(_, installed)| !installed) {
        println!("{} is not installed", rival.name());
    }
    missing.iter().for_each(|program| println!("{program} is not installed"));
    for note in bench.notes.lock().iter() {
        println!("{note}");
    }
    Ok(table::exit_code(&rows))
}

struct Bench {
    echo: Echo,
    scenario: PathBuf,
    flow: PathBuf,
    seconds: u64,
    /// As [`Rival::ALL`].
    installed: [bool; Rival::ALL.len()],
    cancel: CancelToken,
    /// What the generator had to say, each once.
    notes: Mutex<BTreeSet<String>>,
}

impl Bench {
    fn rows(&self) -> anyhow::Result<Vec<Row>> {
        let mut rows = Vec::new();
        let mut lag_us = 0;
        for rate in RATES {
            eprintln!("accuracy at {rate}/s");
            let (ours, lag) = self.rate_of_ours(rate)?;
            lag_us = lag_us.max(lag);
            let mut others = OfEach::default();
            for (place, rival) in Rival::ALL.into_iter().enumerate() {
                let Some(command) = self.at_rate(rival, rate) else { continue };
                others[place] = Some(self.seen_of(command)?.0);
            }
            rows.push(Row::of_rate(rate, ours, others));
        }
        for rate in [RATES[0], RATES[RATES.len() - 1]] {
            eprintln!("accuracy at {rate} flows/s");
            self.echo.seen()?;
            self.load(
                LoadOptions { scenarios: vec![self.flow.clone().into()], ..self.options(rate as f64) },
                None,
            )?;
            rows.push(Row::of_flow_rate(rate, self.echo.seen()?));
        }
        rows.push(Row::of_lag(lag_us));
        eprintln!("latency at {FROZEN_RATE}/s while the server is frozen");
        rows.push(self.frozen()?);
        eprintln!("CPU time per request");
        rows.extend(self.costs()?);
        Ok(rows)
    }

    /// What the server saw, and the median lag of the pacer.
    fn rate_of_ours(&self, rate: u64) -> anyhow::Result<(Seen, u64)> {
        self.echo.seen()?;
        let report = self.load(self.options(rate as f64), None)?;
        let lag = report.steps.last().map(|step| step.pacer_lag.p50_us);
        Ok((self.echo.seen()?, lag.context("no step was measured")?))
    }

    fn frozen(&self) -> anyhow::Result<Row> {
        // In the middle of what is measured.
        let before = Duration::from_secs_f64((self.seconds as f64 - 1.0) / 2.0);
        let settle = Duration::from_secs_f64(SETTLE_SECONDS);
        let options = self.options(FROZEN_RATE as f64);
        let work = |begins| self.load(options, Some(begins));
        let (report, frozen) = self.echo.freeze_during(settle + before, work)?;
        let step = report.steps.last().context("no step was measured")?;
        let mut others = OfEach::default();
        for (place, rival) in Rival::ALL.into_iter().enumerate() {
            let command = self.at_rate(rival, FROZEN_RATE).or_else(|| self.flat_out(rival));
            let Some(command) = command else { continue };
            others[place] = self.frozen_p99_of(command, before)?;
        }
        let ours = step.intended.p99_us as f64 / 1e6;
        Ok(Row::of_freeze(FROZEN_RATE, step.duration_seconds, frozen, ours, others))
    }

    fn frozen_p99_of(&self, command: Command, after: Duration) -> anyhow::Result<Option<f64>> {
        let work = |begins: Sender<()>| {
            begins.send(()).context("the thread that stops the server is gone")?;
            rivals::run(command)
        };
        let (printed, _) = self.echo.freeze_during(after, work)?;
        Ok(rivals::p99(&printed).map(|p99| p99.as_secs_f64()))
    }

    /// Everybody sends as fast as they can. Ours does so in a closed loop as `wrk` does, and is also offered the rate that
    /// `wrk` has reached. The machine's speed drifts, so those three take turns, and each ratio is of one turn.
    fn costs(&self) -> anyhow::Result<[Row; 2]> {
        let (mut others, mut closed, mut open) = (OfEach::default(), Vec::new(), Vec::new());
        for turn in 0..TURNS {
            let mut rate = MUCH;
            for (place, rival) in Rival::ALL.into_iter().enumerate().rev() {
                let Some(command) = self.flat_out(rival).filter(|_| turn == 0 || rival == Rival::Wrk) else {
                    continue;
                };
                let (seen, cpu_seconds) = self.seen_of(command)?;
                others[place] = cpu_seconds.map(|cpu| seen.requests as f64 / cpu);
                if rival == Rival::Wrk && seen.seconds > 0.0 {
                    rate = (seen.requests as f64 / seen.seconds).round();
                }
            }
            let at_its_rate = LoadOptions { users: Some(CONNECTIONS), ..self.options(rate) };
            let in_a_loop = LoadOptions { users: None, ..self.options(LoadOptions::default().rps) };
            for (options, users, pairs) in
                [(at_its_rate, None, &mut open), (in_a_loop, Some(CONNECTIONS), &mut closed)]
            {
                let report = self.load_by(options, users, None)?;
                pairs.extend(each_cpu_second(&report).map(|ours| (ours, others[0])));
            }
        }
        Ok([
            Row::of_cost(("requests per CPU second", Some(SHARE_OF_WRK)), &open, others),
            Row::of_cost(("the same in a closed loop", Some(SHARE_OF_WRK)), &closed, others),
        ])
    }

    /// What the server saw of a program, and the processor time that it took.
    fn seen_of(&self, command: Command) -> anyhow::Result<(Seen, Option<f64>)> {
        self.echo.seen()?;
        let before = seconds_of_children();
        rivals::run(command)?;
        let used = seconds_of_children().zip(before).map(|(after, before)| after - before);
        Ok((self.echo.seen()?, used.filter(|used| *used > 0.0)))
    }

    fn flat_out(&self, rival: Rival) -> Option<Command> {
        let extent =
            Extent { seconds: self.seconds, connections: CONNECTIONS, threads: os::worker_threads() };
        self.is_installed(rival).then(|| rival.flat_out(&self.echo.url(), extent))
    }

    fn at_rate(&self, rival: Rival, rate: u64) -> Option<Command> {
        rival.at_rate(&self.echo.url(), rate, self.seconds).filter(|_| self.is_installed(rival))
    }

    fn is_installed(&self, rival: Rival) -> bool {
        Rival::ALL.into_iter().zip(self.installed).any(|(one, installed)| one == rival && installed)
    }

    fn options(&self, rps: f64) -> LoadOptions {
        LoadOptions {
            targets: vec![self.echo.url()],
            scenarios: vec![self.scenario.clone().into()],
            rps,
            // Few, so that the freeze measures waiting arrivals, and not the server's backlog of connections.
            users: Some((rps as usize / 10).clamp(64, 2_000)),
            ladder: false,
            step_seconds: self.seconds as f64,
            settle_seconds: SETTLE_SECONDS,
            cancel: self.cancel.clone(),
            ..LoadOptions::default()
        }
    }

    /// Drives a load; `begins` hears when its first arrival is near.
    fn load(&self, options: LoadOptions, begins: Option<Sender<()>>) -> anyhow::Result<LoadReport> {
        self.load_by(options, None, begins)
    }

    /// The same, in a closed loop if it has `users`.
    fn load_by(
        &self,
        options: LoadOptions,
        users: Option<usize>,
        begins: Option<Sender<()>>,
    ) -> anyhow::Result<LoadReport> {
        let listener = Listener { begins, notes: &self.notes };
        let report = run::by_request(options, |load| load.concurrency = users, &listener)?.load;
        if self.cancel.is_cancelled() {
            bail!("interrupted");
        }
        Ok(report)
    }
}

/// Requests that were answered for each second of the generator's processor time, in the whole seconds of the measured
/// part: what is answered after it has processor time that nobody took.
fn each_cpu_second(report: &LoadReport) -> Option<f64> {
    let step = report.steps.last()?;
    let end = SETTLE_SECONDS + step.duration_seconds;
    let is_within = |second: &&LoadSecond| {
        !second.warm_up && second.at_seconds > SETTLE_SECONDS && second.at_seconds + 1.0 <= end
    };
    let answered: Vec<f64> = report.seconds.iter().filter(is_within).map(|second| second.ok as f64).collect();
    let mean = answered.iter().sum::<f64>() / answered.len() as f64;
    (step.client_cpus > 0.0 && mean.is_finite()).then(|| mean / step.client_cpus)
}

/// Keeps what a run says, and tells when it begins.
struct Listener<'a> {
    begins: Option<Sender<()>>,
    notes: &'a Mutex<BTreeSet<String>>,
}

impl Progress for Listener<'_> {
    fn step_started(&self, _number: usize, _of: usize, _rps: f64, _length: Duration) {
        if let Some(begins) = &self.begins {
            // Nobody listens if the server could not be stopped, which is told elsewhere.
            let _heard = begins.send(());
        }
    }

    fn note(&self, text: &str) {
        self.notes.lock().insert(text.to_owned());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use reports::model::LoadStep;

    #[test]
    fn only_whole_seconds_of_the_measured_part_count() {
        let second = |at: u64, ok| LoadSecond { at_seconds: at as f64, ok, ..LoadSecond::default() };
        // It settles for a second, is measured for three, and answers its backlog in the last.
        let seconds = vec![second(0, 5), second(1, 7), second(2, 100), second(3, 200), second(4, 900)];
        let step = LoadStep { duration_seconds: 3.0, client_cpus: 0.5, ..LoadStep::default() };
        let mut report = LoadReport { steps: vec![step], seconds, ..LoadReport::default() };
        assert_eq!(each_cpu_second(&report), Some(300.0));
        report.steps[0].client_cpus = 0.0;
        assert_eq!(each_cpu_second(&report), None);
    }
}
