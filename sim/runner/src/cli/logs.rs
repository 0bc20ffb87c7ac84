//! `replay --trace`: the logs of the system, in simulated time.

use anyhow::Context;
use clap::Args;
use seedstorm::rt::sim::whereabouts;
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
pub(super) struct Trace {
    /// Prints the logs in simulated time. RUST_LOG sets the level [default: debug].
    #[arg(long)]
    trace: bool,
    /// Only those of this machine.
    #[arg(long, value_name = "NAME", requires = "trace")]
    node: Option<String>,
    /// Only from this simulated time on, for example 3s.
    #[arg(long, value_name = "TIME", requires = "trace", value_parser = humantime::parse_duration)]
    from: Option<Duration>,
    /// Only until this simulated time.
    #[arg(long, value_name = "TIME", requires = "trace", value_parser = humantime::parse_duration)]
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
    /// Prints from now on what was asked for. `machines` runs the plan in silence, to learn the names of its machines.
    pub(super) fn install(
        &self,
        machines: impl FnOnce() -> anyhow::Result<Vec<String>>,
    ) -> anyhow::Result<()> {
        if !self.trace {
            return Ok(());
        }
        let nanos = |duration: Duration| u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
        let window = self.from.map_or(0, nanos)..=self.until.map_or(u64::MAX, nanos);
        // Nothing is printed until it is set: the machine, or `None` for all.
        let node: Arc<OnceLock<Option<usize>>> = Arc::default();
        let chosen = node.clone();
        let wanted = dynamic_filter_fn(move |_, _| {
            chosen.get().zip(whereabouts()).is_some_and(|(node, (machine, ns))| {
                window.contains(&ns) && node.is_none_or(|node| node == usize::from(machine))
            })
        });
        let level = EnvFilter::try_from_default_env()
            .unwrap_or_else(|_| EnvFilter::new("debug,madsim=warn,hyper=warn"));
        let lines = tracing_subscriber::fmt::layer().with_timer(SimulatedTime);
        let lines = lines.with_writer(std::io::stdout).with_ansi(std::io::stdout().is_terminal());
        // Before any run: a scenario may set a subscriber of its own, and the first one stays.
        tracing_subscriber::registry().with(lines.with_filter(wanted)).with(level).try_init()?;
        let number = |name: &String| {
            let names = machines()?;
            let index = names.iter().position(|known| known == name);
            let index = index
                .with_context(|| format!("unknown machine {name:?}; expected one of {}", names.join(", ")))?;
            anyhow::Ok(index + 1)
        };
        let number = self.node.as_ref().map(number).transpose()?;
        node.get_or_init(|| number);
        Ok(())
    }
}
