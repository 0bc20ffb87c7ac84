//! Sites: the catalogue of all marks in the program, and what a run did at each.
//!
//! A site's luck depends on the seed and on its own name alone: a new site in the code shifts nothing for
//! the others.

use super::machine_id::MachineId;
use super::rng::{Purpose, Rng};
use super::{World, current, trace, with_current};
use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::sync::oneshot;

/// Every site that is linked into this program, in the linker's order.
#[linkme::distributed_slice]
pub static SITES: [Site];

/// How often a site is on in a run.
const ON: f64 = 0.25;
/// Broken laws that a run keeps; of more, only the number is known.
const KEPT: usize = 100;

/// What a site is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// `buggify!`: makes trouble.
    Buggify,
    /// `always!`: a law.
    Always,
    /// `sometimes!`: a state to be reached.
    Sometimes,
    /// `reachable!`: a place to be reached.
    Reachable,
}

impl Kind {
    /// Name for people and reports.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Buggify => "buggify",
            Kind::Always => "always",
            Kind::Sometimes => "sometimes",
            Kind::Reachable => "reachable",
        }
    }
}

/// A mark in the code.
#[derive(Debug)]
pub struct Site {
    kind: Kind,
    name: &'static str,
    module: &'static str,
    file: &'static str,
    line: u32,
    /// Gives the path of an item that is declared beside it: only `type_name` knows the enclosing function.
    neighbour: Option<fn() -> &'static str>,
    reached: AtomicU64,
}

impl Site {
    #[doc(hidden)]
    pub const fn new(
        kind: Kind,
        name: &'static str,
        module: &'static str,
        (file, line): (&'static str, u32),
    ) -> Self {
        Site { kind, name, module, file, line, neighbour: None, reached: AtomicU64::new(0) }
    }

    #[doc(hidden)]
    #[must_use]
    pub const fn beside(mut self, neighbour: fn() -> &'static str) -> Self {
        self.neighbour = Some(neighbour);
        self
    }

    /// The path of the function that it stands in, beginning with its crate.
    pub fn function(&self) -> &'static str {
        let path = self.neighbour.and_then(|path| path().rsplit_once("::"));
        path.and_then(|(path, _)| path.split("::{{").next()).unwrap_or(self.module)
    }

    /// What it is for.
    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// Its name, or the sentence that says what is reached or holds.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// The module that it stands in, beginning with its crate.
    pub fn module(&self) -> &'static str {
        self.module
    }

    /// Where it stands: file and line.
    pub fn place(&self) -> (&'static str, u32) {
        (self.file, self.line)
    }

    /// How often it fired, was reached or was broken in all simulations of this process so far.
    pub fn reached(&self) -> u64 {
        self.reached.load(Ordering::Relaxed)
    }

    /// Its place in [`SITES`].
    fn place_of(&'static self) -> usize {
        (std::ptr::from_ref(self).addr() - SITES.as_ptr().addr()) / size_of::<Site>()
    }

    /// `buggify!`
    #[doc(hidden)]
    pub fn fires(&'static self, probability: f64) -> bool {
        !crate::afterlife::is_dead()
            && with_current(|world| self.fires_in(world, probability)).unwrap_or(false)
    }

    fn fires_in(&'static self, world: &World, probability: f64) -> bool {
        let fires = {
            let sites = &mut world.state().sites;
            let stopped = sites.stopped;
            let run = sites.of(self);
            run.evaluated += 1;
            let fires = !stopped && run.luck.as_mut().is_some_and(|luck| luck.chance(probability));
            run.reached += u64::from(fires);
            fires
        };
        if fires {
            self.reached.fetch_add(1, Ordering::Relaxed);
            world.record(here(), "buggify", u64::from(self.number()), 0);
            world.note_mark(self);
        }
        fires
    }

    /// `sometimes!` and `reachable!`
    #[doc(hidden)]
    pub fn evaluated(&'static self, condition: impl FnOnce() -> bool) {
        let Some(world) = current().filter(|_| !crate::afterlife::is_dead()) else { return };
        let holds = condition();
        let sites = &mut world.state().sites;
        let run = sites.of(self);
        run.evaluated += 1;
        if holds {
            run.reached += 1;
            let is_first = run.reached == 1;
            self.reached.fetch_add(1, Ordering::Relaxed);
            world.note_mark(self);
            sites.announce(self, is_first);
        }
    }

    /// `always!`
    #[doc(hidden)]
    pub fn holds(&'static self, condition: impl FnOnce() -> bool, detail: fmt::Arguments<'_>) {
        let Some(world) = current().filter(|_| !crate::afterlife::is_dead()) else { return };
        let broken = (!condition()).then(|| detail.to_string());
        let at_ns = world.now_ns();
        let sites = &mut world.state().sites;
        let run = sites.of(self);
        run.evaluated += 1;
        let Some(detail) = broken else { return };
        run.reached += 1;
        self.reached.fetch_add(1, Ordering::Relaxed);
        world.note_mark(self);
        if sites.broken.len() < KEPT {
            sites.broken.push(Broken { site: self, at_ns, machine: here(), detail });
        }
    }

    /// Numbers its stream of luck: a hash of the name.
    fn number(&self) -> u32 {
        (xxhash_rust::xxh3::xxh3_64(self.name.as_bytes()) >> 32) as u32
    }
}

/// Number of the current machine, 0 for the supervisor.
pub(crate) fn here() -> u16 {
    trace::here().machine.map_or(0, |machine| machine.number())
}

/// All sites of this program, by kind and name.
pub fn sites() -> Vec<&'static Site> {
    let mut all: Vec<_> = SITES.iter().collect();
    all.sort_by_key(|site| (site.kind, site.name, site.file, site.line));
    all
}

/// A law that did not hold.
#[derive(Clone, Debug)]
pub struct Broken {
    /// The `always!` that was broken.
    pub site: &'static Site,
    /// When, in simulated nanoseconds.
    pub at_ns: u64,
    /// Number of the machine, 0 for the supervisor.
    pub machine: u16,
    /// What the code says about it; may be empty.
    pub detail: String,
}

impl fmt::Display for Broken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Broken { site, machine, detail, .. } = self;
        let (file, line) = site.place();
        write!(f, "machine {machine}: not always: {} ({file}:{line})", site.name())?;
        if detail.is_empty() { Ok(()) } else { write!(f, ": {detail}") }
    }
}

/// What a run did at a site.
#[derive(Clone, Copy, Debug)]
pub struct SiteCount {
    /// Its kind, its name and where it stands.
    pub site: &'static Site,
    /// False only for a `buggify!` that this run never lets fire.
    pub on: bool,
    /// How often the code came there.
    pub evaluated: u64,
    /// How often it fired, was reached, or was broken.
    pub reached: u64,
}

/// The sites of one run.
pub(crate) struct Sites {
    stopped: bool,
    /// For each of [`SITES`] its place in `runs`: code that was compiled more than once has one name and one luck.
    places: Vec<usize>,
    runs: Vec<Run>,
    broken: Vec<Broken>,
    /// Who has waited longest comes first.
    waiting: Vec<Waiting>,
}

/// Somebody who wants to know when a coverage point is reached.
struct Waiting {
    /// `None`: any that the run has not reached before.
    name: Option<String>,
    among: Vec<MachineId>,
    /// Occurrences that are still to pass, with the one that is waited for.
    left: u64,
    tell: oneshot::Sender<(MachineId, &'static Site)>,
}

struct Run {
    /// `None`: it never fires in this run.
    luck: Option<Rng>,
    evaluated: u64,
    reached: u64,
}

impl Sites {
    pub(crate) fn new(seed: u64, buggify: bool) -> Self {
        let mut named = BTreeMap::new();
        let mut runs = Vec::new();
        let place = |site: &'static Site| {
            *named.entry((site.kind, site.name)).or_insert_with(|| {
                runs.push(Run { luck: luck(seed, buggify, site), evaluated: 0, reached: 0 });
                runs.len() - 1
            })
        };
        let places = SITES.iter().map(place).collect();
        Sites { stopped: false, places, runs, broken: Vec::new(), waiting: Vec::new() }
    }

    /// Tells all who wait for this point by name, and one of those who wait for a new one: the next gets the next.
    fn announce(&mut self, site: &'static Site, mut is_new: bool) {
        if self.waiting.is_empty() {
            return;
        }
        let Some(machine) = trace::here().machine else { return };
        self.waiting.retain(|one| !one.tell.is_closed());
        let is_meant = |one: &mut Waiting| {
            let counts = one.among.contains(&machine)
                && one.name.as_ref().map_or_else(|| std::mem::take(&mut is_new), |name| name == site.name);
            one.left -= u64::from(counts);
            one.left == 0
        };
        for one in self.waiting.extract_if(.., is_meant) {
            // It was open a moment ago, and nothing else has run since.
            let _told = one.tell.send((machine, site));
        }
    }

    /// What is on stays on, and fires at other times.
    pub(crate) fn draw_from(&mut self, seed: u64) {
        for site in SITES.iter() {
            if let Some(luck) = &mut self.of(site).luck {
                *luck = Rng::numbered(seed, Purpose::Buggify, site.number());
            }
        }
    }

    fn of(&mut self, site: &'static Site) -> &mut Run {
        &mut self.runs[self.places[site.place_of()]]
    }
}

/// The stream that decides when a `buggify!` fires; `None` if it is off.
fn luck(seed: u64, buggify: bool, site: &Site) -> Option<Rng> {
    if !buggify || site.kind != Kind::Buggify {
        return None;
    }
    let mut luck = Rng::numbered(seed, Purpose::Buggify, site.number());
    luck.chance(ON).then_some(luck)
}

impl World {
    /// What this run did so far at each site of the program, by kind and name.
    pub fn site_counts(&self) -> Vec<SiteCount> {
        let sites_of_run = &mut self.state().sites;
        let count = |site: &'static Site| {
            let Run { luck, evaluated, reached } = sites_of_run.of(site);
            let on = site.kind != Kind::Buggify || luck.is_some();
            SiteCount { site, on, evaluated: *evaluated, reached: *reached }
        };
        sites().into_iter().map(count).collect()
    }

    /// Waits until one of these machines reaches the coverage point of that name, or without a name one that this run
    /// has not reached before. The task that reached it goes on until it next waits.
    pub fn next_point(
        &self,
        name: Option<&str>,
        among: Vec<MachineId>,
    ) -> impl Future<Output = Option<(MachineId, &'static Site)>> + use<> {
        self.nth_point(name, among, 1)
    }

    /// As [`World::next_point`], for the `nth` time from now, counted from 1.
    pub fn nth_point(
        &self,
        name: Option<&str>,
        among: Vec<MachineId>,
        nth: u64,
    ) -> impl Future<Output = Option<(MachineId, &'static Site)>> + use<> {
        let (tell, told) = oneshot::channel();
        self.state().sites.waiting.push(Waiting {
            name: name.map(str::to_owned),
            among,
            left: nth.max(1),
            tell,
        });
        async { told.await.ok() }
    }

    /// No `buggify!` fires from now on: for the time after all faults are healed.
    pub fn stop_buggify(&self) {
        self.state().sites.stopped = true;
    }

    /// Laws (`always!`) that did not hold so far, the first hundred at most.
    pub fn broken_laws(&self) -> Vec<Broken> {
        self.state().sites.broken.clone()
    }
}
