//! What an operator has of a run while it goes on: a dashboard or lines, a log of histograms, and metrics.
//!
//! All of it listens to [`Progress`], on the thread that waits for the load: pacer and users do nothing for it.
//!
//! | file | holds |
//! |---|---|
//! | `dashboard`, `heat`, `screen`, `tty` | the terminal, drawn once a second |
//! | `hlog` | the log of histograms |
//! | `figures` | the metrics |
//! | `exporter`, `otlp` | the same for Prometheus, and for OpenTelemetry |

mod dashboard;
mod exporter;
mod figures;
mod heat;
mod hlog;
mod otlp;
mod screen;
mod tty;

use crate::progress::{Interval, RequestCounts};
use crate::{Bars, Progress, Silent};
use anyhow::Context;
use dashboard::Dashboard;
use figures::Figures;
use hlog::IntervalLog;
use otlp::Pusher;
use parking_lot::Mutex;
use reports::model::LoadStep;
use reports::terminal::DUE;
use reqwest::Url;
use seedstorm_console::eprintln;
use std::fs::File;
use std::io::BufWriter;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// What the command line says about it.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct LiveArguments {
    /// Print lines instead of a dashboard; the default without a terminal
    #[arg(long)]
    plain: bool,

    /// Write an HdrHistogram interval log, one entry per second
    #[arg(long, value_name = "FILE")]
    hlog: Option<PathBuf>,

    /// Serve the generator's own metrics to Prometheus, at http://ADDRESS/metrics
    #[arg(long, value_name = "ADDRESS")]
    metrics: Option<SocketAddr>,

    /// Push those metrics to an OTLP collector, for example http://localhost:4318
    #[arg(long, value_name = "URL")]
    otlp: Option<Url>,
}

/// Everything that listens to a run.
pub(crate) struct Live {
    screen: Box<dyn Progress>,
    log: Option<Mutex<IntervalLog<BufWriter<File>>>>,
    /// Those that are served and pushed.
    figures: Arc<Mutex<Figures>>,
    pusher: Option<Pusher>,
}

impl Live {
    /// Opens what was asked for.
    pub(crate) fn open(arguments: &LiveArguments, quiet: bool) -> anyhow::Result<Self> {
        let log = arguments.hlog.as_ref().map(|path| {
            let file = File::create(path).and_then(|file| IntervalLog::begin(BufWriter::new(file)));
            file.map(Mutex::new).with_context(|| format!("cannot write {}", path.display()))
        });
        let log = log.transpose()?;
        let figures = Arc::<Mutex<Figures>>::default();
        if let Some(address) = arguments.metrics {
            exporter::serve(address, figures.clone())?;
        }
        let pusher = arguments.otlp.as_ref().map(Pusher::start).transpose()?;
        // Last: an error before it stays on the screen.
        Ok(Self { screen: open_screen(arguments.plain, quiet), log, figures, pusher })
    }

    /// Gives the terminal back, and says whether the log is whole.
    pub(crate) fn end(self) -> anyhow::Result<()> {
        drop(self.screen);
        // Metrics are no result: without them the run is what it was.
        if let Some(Err(error)) = self.pusher.map(|pusher| pusher.end(&self.figures.lock())) {
            eprintln!("warning: {error:#}");
        }
        self.log.map_or(Ok(()), |log| log.into_inner().end()).context("the --hlog file is incomplete")
    }
}

fn open_screen(is_plain: bool, quiet: bool) -> Box<dyn Progress> {
    if quiet {
        return Box::new(Silent);
    }
    let is_ci = std::env::var_os("CI").is_some();
    if !is_plain
        && !is_ci
        && tty::has_terminal()
        && let Ok(dashboard) = Dashboard::open()
    {
        return Box::new(dashboard);
    }
    eprintln!("{DUE}");
    Box::new(Bars::new())
}

impl Progress for Live {
    fn step_started(&self, number: usize, of: usize, rps: f64, length: Duration) {
        self.screen.step_started(number, of, rps, length);
    }

    fn second(&self, interval: &Interval<'_>) {
        self.screen.second(interval);
        if let Some(log) = &self.log {
            log.lock().add(interval);
        }
        let mut figures = self.figures.lock();
        figures.add(interval);
        if let Some(pusher) = &self.pusher {
            pusher.second(&figures);
        }
    }

    fn requests(&self, names: &[String], counts: &[RequestCounts]) {
        let figures = &mut self.figures.lock().requests;
        names
            .iter()
            .zip(counts)
            .for_each(|(name, counts)| figures.entry(name.clone()).or_default().add(counts));
    }

    fn step_done(&self, step: &LoadStep) {
        self.screen.step_done(step);
    }

    fn note(&self, text: &str) {
        self.screen.note(text);
    }
}

/// A second after which nothing is under way.
#[cfg(test)]
fn quiet_second<'a>(
    second: &'a reports::model::LoadSecond,
    intended: &'a crate::latency::Latencies,
) -> Interval<'a> {
    Interval { second, intended, in_flight: 0, waiting: 0, pacer_lag: Duration::ZERO, node_cpus: None }
}
