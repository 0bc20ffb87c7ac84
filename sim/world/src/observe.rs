//! One run of a scenario, and everything that is known of it when it has ended.
//!
//! [`mod@crate::run`] turns this into a verdict. Who judges more than what a scenario returns begins here.

use crate::evidence::Witness;
use crate::nemesis::FaultLog;
use crate::stage::Stage;
use crate::stuck;
use crate::verdict::Finding;
use guest::inspect::Usage;
use parking_lot::Mutex;
use rt::profile::SectionTimes;
use rt::sim::recording::Recording;
use rt::sim::sites::{Broken, Kind, SiteCount};
use rt::sim::trace::{Event, Origin};
use rt::sim::{Failure, Options, Panic, Running, Simulation, SimulationError, post_mortem};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// A run that came to its end, or, without an output, how far it came.
#[derive(Clone, Debug, Default)]
pub struct Observed<T> {
    /// What the scenario gave.
    pub output: T,
    /// Over all events: the same for the same seed and program.
    pub event_hash: u64,
    /// Number of events.
    pub event_count: u64,
    /// Every event with the place in the source where its task was spawned, if [`Options::keep_events`] says so.
    pub events: Vec<(Event, Origin)>,
    /// Names of all machines, clients included: that of number 1 is the first one.
    pub machines: Vec<String>,
    /// Messages, marks and names of files, if [`Options::keep_events`] says so.
    pub recording: Recording,
    /// Simulated time.
    pub simulated: Duration,
    /// What went wrong on purpose.
    pub faults: FaultLog,
    /// Processes that ended by themselves, and how.
    pub stops: Vec<String>,
    /// What the run did at each mark in the code.
    pub sites: Vec<SiteCount>,
    /// Conditions of `rt::always!` that were false.
    pub broken_laws: Vec<Broken>,
    /// The most bytes of memory that each machine held; empty in a program whose allocator does not count them.
    pub memory: BTreeMap<String, u64>,
    /// Wall time by section, if [`Options::profile`] says so.
    pub profile: Option<SectionTimes>,
}

/// A run that did not come to its end.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{error}")]
pub struct Unfinished {
    /// What ended it.
    pub error: SimulationError,
    /// What had happened until then. Of a run whose thread could not be stopped, only the events are known.
    pub until_then: Box<Observed<()>>,
}

/// Runs `scenario` with this seed.
///
/// ```
/// use rt::sim::Options;
/// use seedstorm::observe;
/// use std::time::Duration;
///
/// let unfinished = observe(7, Options::default(), async |stage| {
///     stage.machine("server", async || Ok::<(), String>(()));
///     stage.crash("server");
///     rt::time::sleep(Duration::from_secs(3)).await;
///     None::<()>.expect("out of luck")
/// });
/// let until_then = unfinished.unwrap_err().until_then;
/// assert_eq!(until_then.faults.counts["crash"].bit, 1);
/// assert_eq!(until_then.simulated.as_secs(), 3);
/// ```
///
/// # Errors
/// [`Unfinished`] if it did not come to its end.
pub fn observe<F, Fut, T>(seed: u64, options: Options, scenario: F) -> Result<Observed<T>, Unfinished>
where
    F: FnOnce(Stage) -> Fut + Send + 'static,
    Fut: Future<Output = T>,
    T: Send + 'static,
{
    witnessed(seed, options, Witness::default(), scenario)
}

/// The same, and `witness` learns what the run has exercised.
pub(crate) fn witnessed<F, Fut, T>(
    seed: u64,
    options: Options,
    witness: Witness,
    scenario: F,
) -> Result<Observed<T>, Unfinished>
where
    F: FnOnce(Stage) -> Fut + Send + 'static,
    Fut: Future<Output = T>,
    T: Send + 'static,
{
    let (remains, wall_limit) = (Remains::default(), options.wall_limit);
    let running = start(seed, options, witness.clone(), remains.clone(), scenario)?;
    await_end(running, wall_limit, &witness, &remains)
}

/// What a run that does not come to its end leaves at the last moment.
pub(crate) type Remains = Arc<Mutex<Option<(Observed<()>, Vec<Usage>)>>>;

pub(crate) fn start<F, Fut, T>(
    seed: u64,
    options: Options,
    witness: Witness,
    remains: Remains,
    scenario: F,
) -> Result<Running<Observed<T>>, Unfinished>
where
    F: FnOnce(Stage) -> Fut + Send + 'static,
    Fut: Future<Output = T>,
    T: Send + 'static,
{
    let running = Simulation::start(seed, options, move |world| async move {
        let stage = Stage::new(seed, world, witness);
        let seen = stage.clone();
        post_mortem(move || *remains.lock() = Some((Observed::now((), &seen), guest::inspect::usage())));
        let output = scenario(stage.clone()).await;
        Observed::now(output, &stage)
    });
    running.map_err(|error| Unfinished { error, until_then: Box::default() })
}

pub(crate) fn await_end<T>(
    running: Running<Observed<T>>,
    wall_limit: Duration,
    witness: &Witness,
    remains: &Remains,
) -> Result<Observed<T>, Unfinished> {
    running.wait_diagnosed().map_err(|Failure { error, diagnosis, .. }| {
        let (mut ending, (until_then, usage)) = (witness.ending(), remains.lock().take().unzip());
        let usage = usage.unwrap_or_default();
        ending.has_hung = matches!(error, SimulationError::Hung(_));
        ending.reason =
            diagnosis.as_ref().map(|diagnosis| stuck::reason(&error, diagnosis, wall_limit, usage));
        let events = diagnosis.as_ref().map_or(&[][..], |diagnosis| diagnosis.events());
        let until_then = until_then.unwrap_or_else(|| Observed::from_outside(events, &ending.machines));
        Unfinished { error, until_then: Box::new(until_then) }
    })
}

impl Observed<()> {
    /// A run whose own thread could not look at it any more.
    fn from_outside(events: &[(Event, Origin)], machines: &[String]) -> Self {
        Observed {
            event_count: events.len() as u64,
            events: events.to_vec(),
            machines: machines.to_vec(),
            simulated: Duration::from_nanos(events.last().map_or(0, |(event, _)| event.at_ns)),
            ..Observed::default()
        }
    }

    /// The same run with an output.
    pub fn with<T>(self, output: T) -> Observed<T> {
        Observed {
            output,
            event_hash: self.event_hash,
            event_count: self.event_count,
            events: self.events,
            machines: self.machines,
            recording: self.recording,
            simulated: self.simulated,
            faults: self.faults,
            stops: self.stops,
            sites: self.sites,
            broken_laws: self.broken_laws,
            memory: self.memory,
            profile: self.profile,
        }
    }
}

impl<T> Observed<T> {
    fn now(output: T, stage: &Stage) -> Self {
        let world = stage.world();
        let held = |name: String| {
            let most_bytes = world.memory(world.machine_named(&name)?)?.most_bytes;
            Some((name, most_bytes))
        };
        let machines = world.machine_names();
        let memory = machines.iter().cloned().filter_map(held).collect();
        // What lies hidden on a disk bites late.
        let (faults, stops) = (stage.fault_log(), stage.stops());
        let (sites, broken_laws, profile) = (world.site_counts(), world.broken_laws(), world.take_profile());
        testify(stage.witness(), &faults, &sites);
        stage.witness().ending().begun = Some(stage.faults_begun());
        stage.witness().ending().visited = crate::visits::so_far(world);
        stage.timeline().note_end(world, || stage.machines().into_keys().collect());
        let recording = world.recording();
        let trace = world.trace();
        let events = trace.events().iter().map(|event| (*event, trace.task_origin(event.task)));
        Observed {
            output,
            event_hash: trace.hash(),
            event_count: trace.count(),
            events: events.collect(),
            machines,
            recording,
            simulated: Duration::from_nanos(world.now_ns()),
            faults,
            stops,
            sites,
            broken_laws,
            memory,
            profile,
        }
    }

    /// Laws that hold in every run, and did not in this one: no process ends by itself, or goes on when it is asked to
    /// end, and every `rt::always!` is true.
    pub fn findings(&self) -> Vec<Finding> {
        let stops = self.stops.iter().map(|stop| Finding::of("no-stop", None, stop.clone()));
        let hangs = self.faults.hangs.iter().map(|hang| {
            let at_ns = Some(hang.asked_ns);
            Finding::of("no-hang", at_ns, hang.to_string())
        });
        stops.chain(hangs).chain(self.broken_laws.iter().map(Finding::from)).collect()
    }

    /// How often each mark of these kinds fired, was reached or was broken, by its name.
    pub fn reached(&self, kinds: &[Kind]) -> BTreeMap<String, u64> {
        let met = self.sites.iter().filter(|count| kinds.contains(&count.site.kind()) && count.reached > 0);
        met.map(|count| (count.site.name().to_owned(), count.reached)).collect()
    }
}

/// Adds to a run's evidence what is known only at its end. Must be called on the simulation's thread.
fn testify(witness: &Witness, faults: &FaultLog, sites: &[SiteCount]) {
    witness.ending().host_files = guest::host_files();
    witness.ending().host_lookups = guest::host_lookups();
    witness.ending().shortcuts.starts = guest::starts::were_reused();
    witness.ending().stalled = guest::Preemption::stalled_functions();
    let mut evidence = witness.evidence();
    evidence.has_programs = !witness.ending().host_files.is_empty();
    evidence.has_faults = faults.counts.values().any(|counts| counts.armed + counts.fired > 0);
    evidence.took_effect = faults.counts.values().any(|counts| counts.bit > 0);
    for (place, has_success) in check::tally::take() {
        *evidence.histories.entry(format!("{}:{}", place.file(), place.line())).or_default() |= has_success;
    }
    if evidence.scenario.is_some() {
        let evaluated = sites.iter().filter(|count| count.evaluated > 0);
        evidence.entered.extend(evaluated.map(|count| count.site.function().to_owned()));
    }
}

/// True if the harness itself panicked, and not the program under test.
pub fn is_harness(panic: &Panic) -> bool {
    const OWN: [&str; 9] = [
        "sim/world/src/",
        "sim/plan/",
        "sim/check/",
        "sim/rt/",
        "sim/kernel/",
        "sim/guest/src/",
        "sim/workloads/src/",
        "seedstorm-",
        "madsim-",
    ];
    panic.is_abandoned() || OWN.iter().any(|part| panic.place.contains(part))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn node_code_is_not_the_harness() {
        let panic =
            |place: &str| Panic { text: String::new(), place: place.into(), machine: None, at_ns: None };
        let own = [
            "sim/world/src/nemesis.rs:7",
            "madsim-0.2.34/src/sim/task/mod.rs:1",
            "seedstorm-rt-0.1.0/src/lib.rs:1",
        ];
        assert!(own.iter().all(|place| is_harness(&panic(place))));
        let others = [
            "nodes/replica/src/group.rs:3",
            "raft-0.7.0/src/raft_log.rs:5",
            "sim/world/examples/lease_lock.rs:7",
            "src/lib.rs:9",
        ];
        assert!(!others.iter().any(|place| is_harness(&panic(place))));
    }
}
