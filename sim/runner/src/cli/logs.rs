//! `replay --trace` and `--strace`: the logs of the system and its system calls, in simulated time.

use anyhow::Context;
use clap::Args;
use seedstorm::guest::inspect::{self, Line};
use seedstorm::rt::sim::whereabouts;
use seedstorm_console::{print, println};
use std::fmt;
use std::io::IsTerminal;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::dynamic_filter_fn;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;
use tracing_subscriber::prelude::*;

#[derive(Args)]
#[command(group = clap::ArgGroup::new("printed").multiple(true))]
pub(super) struct Trace {
    /// Prints the logs in simulated time. RUST_LOG sets the level [default: debug].
    #[arg(long, group = "printed")]
    trace: bool,
    /// Prints each system call of stock programs, decoded.
    #[arg(long, group = "printed")]
    strace: bool,
    /// Only those of this machine.
    #[arg(long, value_name = "NAME", requires = "printed")]
    node: Option<String>,
    /// Only from this simulated time on, for example 3s.
    #[arg(long, value_name = "TIME", requires = "printed", value_parser = humantime::parse_duration)]
    from: Option<Duration>,
    /// Only until this simulated time.
    #[arg(long, value_name = "TIME", requires = "printed", value_parser = humantime::parse_duration)]
    until: Option<Duration>,
}

struct SimulatedTime;

impl FormatTime for SimulatedTime {
    fn format_time(&self, writer: &mut Writer<'_>) -> fmt::Result {
        match whereabouts() {
            Some((machine, ns)) => write!(writer, "{:12.6} machine={machine}", ns as f64 / 1e9),
            None => Ok(()),
        }
    }
}

impl Trace {
    pub(super) fn is_asked_for(&self) -> bool {
        self.trace || self.strace
    }

    /// Prints from now on what was asked for. `machines` runs the plan in silence, to learn the names of its machines.
    /// The result is to be called inside the simulation.
    pub(super) fn install(
        &self,
        machines: &dyn Fn() -> anyhow::Result<Vec<String>>,
    ) -> anyhow::Result<impl Fn() + use<>> {
        let nanos = |duration: Duration| u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
        let window = self.from.map_or(0, nanos)..=self.until.map_or(u64::MAX, nanos);
        // Nothing is printed until it is set: the machine, or `None` for all.
        let node: Arc<OnceLock<Option<usize>>> = Arc::default();
        let chosen = node.clone();
        let is_wanted = move || {
            chosen.get().zip(whereabouts()).is_some_and(|(node, (machine, ns))| {
                window.contains(&ns) && node.is_none_or(|node| node == usize::from(machine))
            })
        };
        if self.trace {
            print_logs(is_wanted.clone())?;
        }
        let number = self.node.as_ref().map(|name| machine_number(name, &machines()?)).transpose()?;
        node.get_or_init(|| number);
        let print = self.strace.then_some(move |line: &Line<'_>| {
            if is_wanted() {
                println!("{line}");
            }
        });
        Ok(move || print.clone().into_iter().for_each(inspect::on_call))
    }
}

/// Counted from 1.
pub(super) fn machine_number(name: &str, names: &[String]) -> anyhow::Result<usize> {
    let index = names.iter().position(|known| known == name);
    Ok(index.with_context(|| format!("unknown machine {name:?}; expected one of {}", names.join(", ")))? + 1)
}

/// Goes where the print macros do, which is standard error with `--json`. Each write is a whole line.
struct Printed;

impl std::io::Write for Printed {
    fn write(&mut self, line: &[u8]) -> std::io::Result<usize> {
        print!("{}", String::from_utf8_lossy(line));
        Ok(line.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

fn print_logs(is_wanted: impl Fn() -> bool + Send + Sync + 'static) -> anyhow::Result<()> {
    let wanted = dynamic_filter_fn(move |_, _| is_wanted());
    let level =
        EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new("debug,madsim=warn,hyper=warn"));
    let lines = tracing_subscriber::fmt::layer().with_timer(SimulatedTime);
    let lines = lines.with_writer(|| Printed).with_ansi(std::io::stdout().is_terminal());
    // Before any run: a scenario may set a subscriber of its own, and the first one stays.
    tracing_subscriber::registry().with(lines.with_filter(wanted)).with(level).try_init()?;
    Ok(())
}
