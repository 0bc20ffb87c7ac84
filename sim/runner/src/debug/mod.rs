//! A run that stops at an event, prints the state of every machine, and goes on as it is told.
//!
//! Commands come from standard input, a line each: from a person, or from a pipe. Looking changes nothing: the run is the
//! same as without.

mod attach;
#[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
pub(crate) mod gdb;

/// Stands in where no stock program runs.
#[cfg(not(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu")))]
pub(crate) mod gdb {
    pub(crate) fn debug(
        _: &seedstorm::scenario::Selection,
        _: seedstorm::Plan,
        _: (&seedstorm::campaign::record::Record, String),
        _: &super::Wish,
    ) -> anyhow::Result<seedstorm::scenario::Outcome> {
        anyhow::bail!(
            "--gdb is for stock programs, which need the feature `sim` of seedstorm-runner, and x86-64 Linux with glibc"
        )
    }
}

use attach::wait_for_debugger;
use seedstorm::explain::Moment;
use seedstorm::rt::sim::status::{Process, Status};
use seedstorm::rt::sim::stops::{Until, stop_at};
use seedstorm::rt::sim::{self, World};
use seedstorm::scenario::{Keep, Selection, Trial};
use seedstorm::timeline::Lanes;
use seedstorm::{Plan, Scenario};
use seedstorm_console::{print, println};
use std::io::Write as _;
use std::sync::Arc;
use std::time::Duration;

/// No limit of wall time ends a run that waits for a person.
const PATIENCE: Duration = Duration::from_secs(365 * 86_400);

/// Which stock program gdb is to get, and when.
#[cfg_attr(not(feature = "sim"), allow(dead_code, reason = "only gdb reads it"))]
pub(crate) struct Wish {
    /// `None`: before its first instruction.
    pub(crate) at: Option<Until>,
    /// Its machine.
    pub(crate) on: Option<String>,
    /// Its name, or its process id.
    pub(crate) process: Option<String>,
}

/// Events that are shown at a stop.
const SHOWN: usize = 15;

const HELP: &str = "\
n            the next event (so does an empty line); n 100: a hundred events
on MACHINE   until something happens on this machine
to 3.5s      until this simulated time; to 12000: until this event
s            the state of every machine
c            continue to the end
q            quit";

/// A trial of `plan` that stops at `until` and reads commands; with `gdb`, it waits there for a debugger instead.
pub fn stopping(scenario: &Selection, plan: Plan, until: Until, gdb: bool) -> Trial {
    let trial = Trial::new(plan, Keep { events: true, wall_limit: Some(PATIENCE), ..Keep::default() });
    let (scenario, lanes) = (scenario.scenario.clone(), trial.lanes().clone());
    let mut session = Session { scenario, lanes, seen: 0, is_first: true, gdb };
    trial.beginning_with(move || stop_at(until, move || session.stop()))
}

/// An event by its number, or a simulated time.
///
/// # Errors
/// A sentence that says what is allowed.
pub fn until(text: &str) -> Result<Until, String> {
    if let Ok(event) = text.parse() {
        return Ok(Until::Event(event));
    }
    let time = humantime::parse_duration(text);
    let time =
        time.map_err(|_| format!("{text:?} is neither an event's number nor a time, for example 3.5s"))?;
    Ok(Until::Time(u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)))
}

/// What the user asks for at a stop.
#[derive(Debug, PartialEq, Eq)]
enum Command {
    GoOn(Until),
    Show,
    Help,
    Leave,
}

/// A command, as it is written at a moment at which there are so many `events`.
fn command(line: &str, events: u64, machines: &[String]) -> Result<Command, String> {
    let words: Vec<&str> = line.split_whitespace().collect();
    Ok(match words[..] {
        [] | ["n"] => Command::GoOn(Until::Event(events + 1)),
        ["n", more] => {
            let more: u64 = more.parse().map_err(|_| format!("{more:?} is not a number"))?;
            Command::GoOn(Until::Event(events.saturating_add(more)))
        }
        ["on", name] => {
            let index = machines.iter().position(|known| known == name);
            let index =
                index.ok_or_else(|| format!("unknown machine; expected one of {}", machines.join(", ")))?;
            Command::GoOn(Until::Machine(u16::try_from(index + 1).unwrap_or(u16::MAX)))
        }
        ["to", at] => Command::GoOn(until(at)?),
        ["c"] => Command::GoOn(Until::End),
        ["s"] => Command::Show,
        ["h" | "help" | "?"] => Command::Help,
        ["q"] => Command::Leave,
        _ => return Err(format!("{line:?} is not a command; h lists them")),
    })
}

struct Session {
    scenario: Arc<dyn Scenario>,
    lanes: Lanes,
    /// Events that were there at the last stop.
    seen: usize,
    is_first: bool,
    /// Waits for a debugger instead of for commands.
    gdb: bool,
}

impl Session {
    fn stop(&mut self) -> Until {
        let Some(world) = sim::current() else { return Until::End };
        let machines = world.machine_names();
        self.show_events(&world, &machines);
        if std::mem::take(&mut self.is_first) {
            self.show_states(&world, &machines);
            if self.gdb {
                match wait_for_debugger() {
                    Ok(()) => return Until::End,
                    Err(error) => println!("cannot wait for a debugger: {error:#}"),
                }
            }
            println!("\nh lists the commands.");
        }
        loop {
            print!("> ");
            // A closed pipe needs no prompt.
            let _ = std::io::stdout().flush();
            let mut line = String::new();
            let is_over = std::io::stdin().read_line(&mut line).unwrap_or(0) == 0;
            let command =
                if is_over { Ok(Command::Leave) } else { command(&line, self.seen as u64, &machines) };
            match command {
                Ok(Command::GoOn(until)) => return until,
                Ok(Command::Show) => self.show_states(&world, &machines),
                Ok(Command::Help) => println!("{HELP}"),
                Ok(Command::Leave) => std::process::exit(0),
                Err(mistake) => println!("{mistake}"),
            }
        }
    }

    /// The last ones of those since the last stop.
    fn show_events(&mut self, world: &World, machines: &[String]) {
        let trace = world.trace();
        let events = trace.events();
        let first = self.seen.max(events.len().saturating_sub(SHOWN));
        if first > self.seen {
            println!("… {} events", first - self.seen);
        }
        for (number, event) in (first + 1..).zip(&events[first..]) {
            println!("{number:>8}  {}", Moment::of(event, machines, self.scenario.describe(event)));
        }
        self.seen = events.len();
    }

    fn show_states(&self, world: &World, machines: &[String]) {
        println!("\nat {:.6} s, after {} events:", world.now_ns() as f64 / 1e9, self.seen);
        world.statuses().iter().for_each(|status| println!("{}", machine(status)));
        self.lanes.replicas(machines).iter().for_each(|line| println!("{line}"));
    }
}

/// A machine in a line.
pub fn machine(status: &Status) -> String {
    let Status { name, process, deaths, disk, wall_error_ms, connections, cut_off } = status;
    let process = match process {
        Process::Running => "runs",
        Process::Paused => "is paused",
        Process::Ended => "has ended",
        Process::Down => "is down",
    };
    let mut line = format!("{name:<10} {process}");
    let mut add = |is_worth_it: bool, text: String| {
        if is_worth_it {
            line.push_str("; ");
            line.push_str(&text);
        }
    };
    add(*deaths > 0, format!("killed so far: {deaths}"));
    add(disk.operations > 0, format!("disk: {} writes, {} syncs", disk.writes, disk.syncs));
    add(*wall_error_ms != 0, format!("clock off by {wall_error_ms} ms"));
    let connections: Vec<String> =
        connections.iter().map(|(name, count)| format!("{name} {count}")).collect();
    add(!connections.is_empty(), format!("connections: {}", connections.join(", ")));
    add(!cut_off.is_empty(), format!("does not reach {}", cut_off.join(", ")));
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_understood_or_refused() {
        let machines = ["control".to_owned(), "worker-1".to_owned()];
        let command = |line| command(line, 70, &machines);
        assert_eq!(command("\n"), Ok(Command::GoOn(Until::Event(71))));
        assert_eq!(command("n 30\n"), Ok(Command::GoOn(Until::Event(100))));
        assert_eq!(command("on worker-1"), Ok(Command::GoOn(Until::Machine(2))));
        assert_eq!(command("to 1.5s"), Ok(Command::GoOn(Until::Time(1_500_000_000))));
        assert_eq!(command("to 12000"), Ok(Command::GoOn(Until::Event(12_000))));
        assert_eq!(command("c"), Ok(Command::GoOn(Until::End)));
        assert_eq!(command("on worker-7"), Err("unknown machine; expected one of control, worker-1".into()));
        assert!(command("to the end").is_err() && command("n x").is_err() && command("to noon").is_err());
    }
}
