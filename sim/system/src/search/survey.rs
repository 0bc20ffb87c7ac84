//! The first seeds of a family. Each has one fault or operation, and notes what the programs do around it.

use super::draft::{Beginning, Draft};
use super::draw::TAIL_MS;
use super::hand::Hand;
use super::target::{Target, action};
use crate::system::Faults;
use crate::techniques::Class;
use reports::marks::Age;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::Fault;
use seedstorm::plan::Kind;
use seedstorm::plan::model::{Action, CallSite, Deed, Step};
use serde::{Deserialize, Serialize};

/// How long one machine is away: others have to notice it, and choose a leader.
const AWAY_MS: u64 = 8000;
const DOWN_MS: u64 = 300;
/// For so long before a power loss, disks take nothing. Whatever is acknowledged meanwhile is then lost for certain.
const STALL_MS: u64 = 100;
/// A family surveys so many operations and upgrades. Further ones take turns.
const MOST_MAINTENANCE: u64 = 3;

/// What a survey has found.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Survey {
    pub(crate) sites: Vec<Site>,
    /// Its own, with the time that it has really taken.
    pub(crate) fault: Option<Fault>,
    /// About how long after the end of a stop the system serves again.
    pub(crate) return_ms: u64,
    /// The system calls of the machine with the dearest start.
    pub(crate) start_calls: u64,
    /// The lengths that programs have waited with most often.
    pub(crate) timeouts_ms: Vec<u64>,
    #[serde(default)]
    pub(crate) subjects: Vec<super::Subject>,
    /// The names of the knobs of its plan. The other seeds take only the shortcuts that it has taken.
    #[serde(default)]
    pub(crate) knobs: Vec<String>,
    /// False if they have turned out not to be worth it. Their knob then does nothing.
    #[serde(default)]
    pub(crate) has_kept_disks: bool,
}

/// A call site of a group of machines.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Site {
    pub(crate) call: CallSite,
    pub(crate) group: String,
    /// Those of the group that have reached it.
    pub(crate) machines: Vec<String>,
    /// If it is reached in a first start that faults may stop: how many of its machine's sites came earlier.
    pub(crate) at_first_start: Option<usize>,
    /// How often it was visited from then until the fault, how often in the second half of that time, and how long after
    /// the start of the load at last.
    pub(crate) visits: usize,
    pub(crate) late_visits: usize,
    pub(crate) last_ms: u64,
    /// How long after the beginning of the fault it was first visited.
    pub(crate) after_fault_ms: Option<u64>,
    /// It is another site under a random name that happens to look like a word, and will hardly come again.
    pub(crate) is_stray: bool,
}

impl Site {
    pub(crate) fn key(&self) -> String {
        format!("{} {}", self.group, self.call)
    }

    /// Whether a system that serves comes there about once a second at least.
    pub(crate) fn is_busy(&self) -> bool {
        self.late_visits > 2
    }

    /// About how long after a start it comes.
    pub(crate) fn wait_ms(&self) -> u64 {
        self.last_ms / self.visits.max(1) as u64
    }

    /// Whether it sends a request to others than the members of its own group.
    pub(crate) fn calls_a_service(&self, all: &[Site]) -> bool {
        let Some(port) = self.port(Deed::Call) else { return false };
        let servers = || all.iter().filter(|it| it.port(Deed::Reply) == Some(port));
        servers().next().is_none() || servers().any(|server| server.group != self.group)
    }

    fn port(&self, deed: Deed) -> Option<u16> {
        self.call.port.filter(|_| self.call.deed == deed)
    }

    /// Some things happen mostly while there is little data, as when a file doubles in size.
    pub(crate) fn dwindles(&self) -> bool {
        self.is_on_disk() && self.late_visits * 3 <= self.visits
    }

    pub(crate) fn is_on_disk(&self) -> bool {
        self.call.deed.is_on_disk()
    }
}

impl Faults {
    /// Faults during the first start leave no room for the past that call sites need.
    pub(crate) fn has_surveys(&self) -> bool {
        self.mix.has(Class::Sites) && !self.at_start || self.has_trials()
    }
}

impl Target {
    fn maintenance(&self) -> u64 {
        self.operations().len() as u64 + u64::from(self.system.faults.mix.has(Class::Upgrades))
    }

    /// How many a family has. The last is that of a stop.
    pub(super) fn surveys(&self) -> u64 {
        if self.system.faults.has_surveys() { self.maintenance().min(MOST_MAINTENANCE) + 1 } else { 0 }
    }

    pub(crate) fn is_survey(&self, seed: u64) -> bool {
        seed % self.family() < self.surveys()
    }

    pub(super) fn survey(&self, seed: u64) -> Draft {
        let rng = &mut Rng::named(seed, Purpose::Plan, "survey");
        let (step, at_ms) = (self.surveyed(seed, rng), STALL_MS + rng.below(200));
        let may_stall = self.system.faults.mix.allows(Class::Sites, Kind::StalledDisk);
        let stalls = may_stall && step.as_ref().is_some_and(|it| it.kind() == Kind::PowerLoss);
        let stall = |node| Step::new(at_ms - STALL_MS, STALL_MS + 1, Action::StalledDisk { node });
        let draft =
            Draft::of(self.own.iter().filter(|_| stalls).cloned().map(stall)).beside(at_ms, Draft::of(step));
        Draft { span_ms: draft.end_ms() + TAIL_MS, beginning: Some(Beginning::Shared(Age::GrownUp)), ..draft }
    }

    /// Families take turns, so that each way back into service is seen.
    fn surveyed(&self, seed: u64, rng: &mut Rng) -> Option<Step> {
        let (family, place, last) = (seed / self.family(), seed % self.family(), self.surveys() - 1);
        if place < last {
            return match self.operations().get(((family * last + place) % self.maintenance()) as usize) {
                Some(operation) => self.order(operation, rng),
                None => Some(Step::new(0, DOWN_MS, self.upgrade(rng)?)),
            };
        }
        let one = [self.input.selectors.first().or_else(|| rng.pick(&self.own))?.clone()];
        let mut deck = vec![
            (Kind::PowerLoss, &self.own[..], DOWN_MS),
            (Kind::Pause, &one[..], AWAY_MS),
            (Kind::Terminate, &self.own[..], DOWN_MS),
            (Kind::Crash, &one[..], AWAY_MS),
            (Kind::Crash, &self.own[..], DOWN_MS),
        ];
        deck.retain(|(kind, _, ms)| {
            self.system.faults.mix.allows(Class::Sites, *kind) && (*ms < AWAY_MS || self.own.len() > 1)
        });
        let (kind, nodes, for_ms) = Hand::new(family).deal(&deck)?;
        Some(Step::new(0, for_ms, action(kind, nodes)?))
    }
}
