//! Faults that a scenario brings about: one by one, at the moment it wants them, or drawn from its seed.

use super::Stage;
use super::source::{FaultSource, kind_named};
use crate::draw::{DrawInput, draw};
use crate::nemesis::{FaultLog, Nemesis, client_name};
use crate::plan::{CLIENTS, Fault, FaultKind};
use rt::sim::injection::Injection;
use rt::sim::machine::MachineId;
use rt::time::Instant;
use std::time::Duration;

/// Most faults that are drawn for ten seconds.
const FAULTS_IN_TEN_SECONDS: u64 = 8;

/// A fault of the scenario's own.
pub(super) struct Own {
    kind: &'static str,
    how: How,
}

enum How {
    /// It has bitten if the world says so.
    Injected(Injection),
    /// It hit a process, or none.
    Process(bool),
}

/// Until [`Stage::heal`]. Machines and clients (`client-1` and so on) go by their names.
///
/// ```
/// use seedstorm::Stage;
/// use std::time::Duration;
///
/// async fn hello() -> std::io::Result<()> {
///     let router = axum::Router::new().route("/", axum::routing::get(async || "hello"));
///     let _server = rt::http::serve(rt::net::TcpListener::bind("0.0.0.0:80").await?, router, Default::default())?;
///     std::future::pending().await
/// }
///
/// async fn answers() -> bool {
///     rt::time::sleep(Duration::from_millis(100)).await;
///     let request = http::Request::get("/").body(Default::default()).unwrap();
///     rt::http::Client::new(Default::default()).send("server:80", request, Duration::from_secs(1)).await.is_ok()
/// }
///
/// async fn scenario(stage: Stage) -> Result<(), String> {
///     stage.machine("server", hello);
///     let (cut_off, other) = (stage.client(answers()), stage.client(answers()));
///     stage.cut("server", "client-1");
///     assert_eq!((cut_off.await.unwrap(), other.await.unwrap()), (false, true));
///     stage.crash("server");
///     stage.heal();
///     if stage.client(answers()).await.unwrap() { Ok(()) } else { Err("it did not come back".into()) }
/// }
///
/// assert_eq!(seedstorm::run(7, scenario).verdict, seedstorm::Verdict::Held);
/// ```
impl Stage {
    /// Drops every packet between two machines, in both directions.
    ///
    /// # Panics
    /// If there is no machine of such a name, as all of these do.
    #[track_caller]
    pub fn cut(&self, one: &str, other: &str) {
        let (a, b) = (self.find(one), self.find(other));
        self.injected("cut_symmetric", &[one, other], self.world().cut_links(&[(a, b), (b, a)]));
    }

    /// Drops every packet from one machine to another; the way back is free.
    #[track_caller]
    pub fn cut_one_way(&self, from: &str, to: &str) {
        let link = (self.find(from), self.find(to));
        self.injected("cut_one_way", &[from, to], self.world().cut_links(&[link]));
    }

    /// Holds every packet between two machines; they arrive in order after [`Stage::heal`].
    #[track_caller]
    pub fn hold(&self, one: &str, other: &str) {
        let (a, b) = (self.find(one), self.find(other));
        self.injected("clog", &[one, other], self.world().clog(&[(a, b), (b, a)]));
    }

    /// Kills the process on a machine (`kill -9`): what it wrote survives.
    #[track_caller]
    pub fn crash(&self, machine: &str) {
        let bit = self.world().crash(self.find(machine));
        self.note("crash", &[machine], How::Process(bit));
    }

    /// Cuts the power of a machine: what was not synced may be lost.
    #[track_caller]
    pub fn power_loss(&self, machine: &str) {
        let bit = self.world().power_loss(self.find(machine));
        self.note("power_loss", &[machine], How::Process(bit));
    }

    /// Stops a process from running (`SIGSTOP`); its sockets stay open.
    #[track_caller]
    pub fn pause(&self, machine: &str) {
        let bit = self.world().pause(self.find(machine));
        self.note("pause", &[machine], How::Process(bit));
    }

    /// Starts what is down on a machine, or lets it run on, and leaves everything else as it is.
    #[track_caller]
    pub fn start(&self, machine: &str) {
        self.timeline().end_faults(Some(machine), self.world().now_ns());
        let machine = self.find(machine);
        self.world().resume(machine);
        self.world().start(machine);
    }

    /// Ends all of these faults: links work, and what is down or paused runs again.
    pub fn heal(&self) {
        self.timeline().end_faults(None, self.world().now_ns());
        for own in &self.state().own {
            if let How::Injected(injection) = own.how {
                self.world().mend(injection);
            }
        }
        for machine in self.machines().into_values() {
            self.world().resume(machine);
            self.world().start(machine);
        }
    }

    #[track_caller]
    pub(super) fn find(&self, name: &str) -> MachineId {
        let found = self.world().machine_named(name);
        found.unwrap_or_else(|| {
            let known = self.world().machine_names().join(", ");
            panic!("there is no machine {name:?}; expected one of {known}")
        })
    }

    fn injected(&self, kind: &'static str, machines: &[&str], injection: Injection) {
        self.note(kind, machines, How::Injected(injection));
    }

    fn note(&self, kind: &'static str, machines: &[&str], how: How) {
        self.timeline().begin_fault(kind, machines, self.world().now_ns());
        self.state().own.push(Own { kind, how });
    }
}

impl Stage {
    /// Faults drawn from the seed for a load of `duration`, on the machines placed so far and on the links of
    /// clients, also of those that start later: of these kinds (see [`crate::FaultKind::ALL`]), and no more than
    /// `at_most`.
    ///
    /// # Panics
    /// If there is no such kind.
    #[track_caller]
    pub fn draw(&self, kinds: &[&str], duration: Duration, at_most: u64) -> Vec<Fault> {
        draw(self.seed(), &self.draw_input(kinds, duration, at_most))
    }

    #[track_caller]
    fn draw_input(&self, kinds: &[&str], duration: Duration, at_most: u64) -> DrawInput {
        let known: Result<Vec<&'static str>, String> = kinds.iter().map(|kind| kind_named(kind)).collect();
        let mut kinds = known.unwrap_or_else(|error| panic!("{error}"));
        // The same kinds in another order are the same plan.
        kinds.sort_by_key(|kind| FaultKind::NAMES.iter().position(|known| known == kind));
        kinds.dedup();
        let mut machines: Vec<String> = self.machines().into_keys().collect();
        if let [one] = &machines[..] {
            // Drawing wants two sides. A cut between a machine and itself is none.
            machines.push(one.clone());
        }
        let duration_ms = u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        let clients = (1..=self.state().clients).map(client_name).chain([CLIENTS.to_owned()]).collect();
        DrawInput { machines, clients, selectors: Vec::new(), duration_ms, max_faults: at_most, kinds }
    }

    /// Carries out faults that begin within `duration`, and returns when the last one has ended and everything
    /// runs again. They are drawn from the seed, of those kinds that [`crate::test`] names (all that a cluster
    /// promises to survive, elsewhere), or are those of a plan file.
    ///
    /// # Panics
    /// If a plan file names a machine that is not there.
    pub async fn inject_faults(&self, duration: Duration) {
        self.nemesis().carry_out(&self.next_faults(duration)).await;
    }

    /// As [`Stage::inject_faults`], and returns no sooner than after `duration`. So the run is the same until a fault
    /// begins, even without that fault and all later ones.
    ///
    /// # Panics
    /// As [`Stage::inject_faults`].
    pub async fn inject_faults_throughout(&self, duration: Duration) {
        let end = Instant::now() + duration;
        self.nemesis().carry_out_under_load(&self.next_faults(duration), Some(end)).await;
    }

    fn next_faults(&self, duration: Duration) -> Vec<Fault> {
        crate::visits::note_load(&self.world);
        let source = self.state().source.clone();
        self.witness.evidence().wants_faults |= source.has_faults();
        let at_most = (duration.as_secs() * FAULTS_IN_TEN_SECONDS / 10).max(2);
        let aims = self.state().aims;
        source.next_round(self.seed(), aims, |kinds| self.draw_input(kinds, duration, at_most))
    }

    /// Lets [`Stage::inject_faults`] also draw faults that hit a machine as it reaches a rare coverage point
    /// (`rt::sometimes!`, `rt::reachable!`).
    pub fn aim_faults(&self) {
        self.state().aims = true;
    }

    /// Takes the faults of [`Stage::inject_faults`] from elsewhere.
    pub fn with_faults(self, source: FaultSource) -> Self {
        self.witness.evidence().wants_faults = source.is_chosen() && source.has_faults();
        self.wait_in_the_whole_run(source.planned());
        self.state().source = source;
        self
    }

    /// All that went wrong on purpose.
    pub(crate) fn fault_log(&self) -> FaultLog {
        let mut log = self.nemesis.get().map(Nemesis::fault_log).unwrap_or_default();
        self.state().whole_run.add_to(&mut log);
        for Own { kind, how } in &self.state().own {
            let counts = log.counts.entry(kind).or_default();
            let bit = match how {
                How::Injected(injection) => self.world().bites(*injection) > 0,
                How::Process(bit) => *bit,
            };
            counts.fired += 1;
            counts.bit += u64::from(bit);
        }
        log
    }
}
