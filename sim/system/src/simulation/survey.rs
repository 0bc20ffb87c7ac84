//! The first seed of a family: a run with one fault, which also notes the call sites that programs reach, and when.

use super::SystemScenario;
use super::context::Context;
use super::mix::Turn;
use super::sifting::Spared;
use super::sites::STALL_MS;
use crate::driver::Phase;
use crate::kinds::Technique;
use crate::spec::OnExit;
use crate::system::Machine;
use check::history::Outcome;
use rt::sim::rng::Rng;
use seedstorm::Plan;
use seedstorm::guest::sites;
use seedstorm::plan::Past;
use seedstorm::plan::model::{Action, CallSite, Deed, Step};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How long one machine is away: others have to notice it, and choose a leader.
const AWAY_MS: u64 = 8000;

/// What a survey has found.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Survey {
    pub(super) sites: Vec<Site>,
    /// From the end of its fault until an operation that began after that had succeeded.
    pub(super) return_ms: u64,
}

/// A call site of a group of machines.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Site {
    pub(super) call: CallSite,
    pub(super) group: String,
    /// Those of the group that have reached it.
    pub(super) machines: Vec<String>,
    /// If it is reached in a first start that faults may stop: how many of its machine's sites came earlier.
    pub(super) at_first_start: Option<usize>,
    /// How often it was visited from then until the fault, how often in the second half of that time, and how long after
    /// the start of the load at last.
    pub(super) visits: usize,
    pub(super) late_visits: usize,
    pub(super) last_ms: u64,
    /// How long after the beginning of the fault it was first visited.
    pub(super) after_fault_ms: Option<u64>,
    /// It is another site under a random name that happens to look like a word, and will hardly come again.
    pub(super) is_stray: bool,
}

/// The times of a run that tell its sites apart, in the world's milliseconds.
struct Stages {
    /// By the name of each machine.
    ready_ms: BTreeMap<String, u64>,
    load_ms: u64,
    fault_ms: u64,
    /// Final reads have sites of their own, at which no fault can wait.
    end_ms: u64,
}

impl Site {
    pub(super) fn key(&self) -> String {
        format!("{} {}", self.group, self.call)
    }

    /// Whether a system that serves comes there about once a second at least.
    pub(super) fn is_busy(&self) -> bool {
        self.late_visits > 2
    }

    /// About how long after a start it comes.
    pub(super) fn wait_ms(&self) -> u64 {
        self.last_ms / self.visits.max(1) as u64
    }

    /// Whether it sends a request to others than the members of its own group.
    pub(super) fn calls_a_service(&self, all: &[Site]) -> bool {
        let Some(port) = self.port(Deed::Call) else { return false };
        let servers = || all.iter().filter(|it| it.port(Deed::Reply) == Some(port));
        servers().next().is_none() || servers().any(|server| server.group != self.group)
    }

    fn port(&self, deed: Deed) -> Option<u16> {
        self.call.port.filter(|_| self.call.deed == deed)
    }

    /// Some things happen mostly while there is little data, as when a file doubles in size.
    pub(super) fn dwindles(&self) -> bool {
        self.is_on_disk() && self.late_visits * 3 <= self.visits
    }

    pub(super) fn is_on_disk(&self) -> bool {
        self.call.deed.is_on_disk()
    }

    fn add(&mut self, machine: &str, visits_ms: &[u64], stages: &Stages) {
        let calm =
            Vec::from_iter(visits_ms.iter().filter(|ms| (stages.load_ms..stages.fault_ms).contains(ms)));
        let after = visits_ms.iter().find(|ms| (stages.fault_ms..stages.end_ms).contains(ms));
        // A fault waits at those that reach it without a fault, if any do.
        if !calm.is_empty() && self.visits == 0 {
            self.machines.clear();
        }
        if !calm.is_empty() || self.visits == 0 {
            self.machines.push(machine.to_owned());
        }
        self.visits = self.visits.max(calm.len());
        let late = calm.iter().filter(|ms| ***ms >= stages.load_ms.midpoint(stages.fault_ms));
        self.late_visits = self.late_visits.max(late.count());
        self.last_ms = self.last_ms.max(calm.last().map_or(0, |ms| *ms - stages.load_ms));
        self.after_fault_ms = self.after_fault_ms.max(after.map(|ms| ms - stages.fault_ms));
    }

    /// A program that finds its pid file empty cannot know whether another is starting, and does right to refuse.
    pub(super) fn is_of_a_lock_file(&self) -> bool {
        self.is_on_disk()
            && self.call.object.split(' ').any(|path| path.ends_with(".pid") || path.ends_with(".lock"))
    }

    pub(super) fn can_be_hit(&self) -> bool {
        self.visits > 0 || self.after_fault_ms.is_some() || self.at_first_start.is_some() && self.is_on_disk()
    }
}

impl SystemScenario {
    /// The fault of a survey. Families take turns, so that each way back into service is seen.
    pub(super) fn survey_fault(&self, plan: &Plan, rng: &mut Rng) -> Option<Step> {
        if let Some(fault) = self.surveyed_maintenance(plan.seed, STALL_MS, rng) {
            return Some(fault);
        }
        let (input, nodes) = (self.input(plan, Vec::new()), self.targets(plan));
        let node = input.selectors.first().or_else(|| rng.pick(&nodes))?.clone();
        let all = [
            (300, Action::PowerLoss { nodes: nodes.clone() }),
            (AWAY_MS, Action::Pause { node: node.clone() }),
            (300, Action::Crash { nodes: nodes.clone() }),
            (AWAY_MS, Action::Crash { nodes: vec![node] }),
            (300, Action::Terminate { nodes }),
        ];
        let first = (plan.seed / Past::FAMILY % all.len() as u64) as usize;
        let in_turn = all.iter().cycle().skip(first).take(all.len());
        let mut allowed = in_turn.filter(|(_, action)| self.may_draw(Technique::Sites, action.kind()));
        allowed.next().cloned().map(|(for_ms, action)| Step::new(STALL_MS + rng.below(200), for_ms, action))
    }

    /// The machines that faults may stop.
    pub(super) fn targets(&self, plan: &Plan) -> Vec<String> {
        let mut names = self.input(plan, Vec::new()).machines;
        names.retain(|name| self.system.machines.iter().any(|it| it.name == *name && !it.is_external));
        names.dedup();
        names
    }
}

impl Context {
    /// The sites of this run that faults have hit, by their keys; and all that they could hit, if it is a survey.
    pub(super) fn sites(&self, scenario: &SystemScenario) -> (Vec<String>, Option<Survey>) {
        let (plan, placed) = (self.stage.plan(), self.stage.machines());
        self.system.omissions().into_iter().for_each(|clause| self.omit(clause));
        let names = scenario.targets(&plan);
        let machines = self.system.machines.iter().filter(|it| names.contains(&it.name));
        let machines = BTreeMap::from_iter(machines.filter_map(|it| Some((*placed.get(&it.name)?, it))));
        let is_survey = self.system.turn(plan.seed) == Some(Turn::Survey);
        let stages = is_survey.then(|| self.stages(&plan)).flatten();
        let is_spared =
            |group: &str| self.system.machines.iter().any(|it| it.group == group && starts_once(it));
        let (mut hit, mut all, mut earlier) = (Vec::new(), BTreeMap::new(), BTreeMap::new());
        for sites::Site { machine, call, visits_ms, was_hit, .. } in sites::recorded() {
            let Some(machine) = machines.get(&machine) else { continue };
            let (group, machines) = (machine.group.clone(), Vec::new());
            let site = Site {
                call,
                group,
                machines,
                at_first_start: None,
                visits: 0,
                late_visits: 0,
                last_ms: 0,
                after_fault_ms: None,
                is_stray: false,
            };
            hit.extend(was_hit.then(|| site.key()));
            let Some(stages) = &stages else { continue };
            let (site, earlier) =
                (all.entry(site.key()).or_insert(site), earlier.entry(&machine.name).or_insert(0));
            site.add(&machine.name, &visits_ms, stages);
            if visits_ms.first().zip(stages.ready_ms.get(&machine.name)).is_some_and(|(ms, ready)| ms < ready)
            {
                if !is_spared(&machine.group) {
                    site.at_first_start.get_or_insert(*earlier);
                } else if site.is_on_disk() {
                    self.omit_sites(&site.group, Spared::FirstStart);
                }
            }
            *earlier += 1;
        }
        for (_, machine) in machines.iter().filter(|(id, _)| is_survey && sites::were_thinned(**id)) {
            self.omit_sites(&machine.group, Spared::TooMany);
        }
        let survey = |stages| Survey {
            sites: self.sifted(all.into_values().collect()),
            return_ms: self.return_ms(&plan, &stages),
        };
        (hit, stages.map(survey))
    }

    fn return_ms(&self, plan: &Plan, stages: &Stages) -> u64 {
        let over_ms = stages.load_ms + plan.faults.iter().map(|it| it.at_ms + it.for_ms).max().unwrap_or(0);
        let history = self.histories().concat();
        let later = history
            .iter()
            .filter(|it| it.begin_ns / 1_000_000 >= over_ms && matches!(it.outcome, Outcome::Ok(_)));
        later.filter_map(|it| it.end_ns).min().map_or(0, |ns| ns / 1_000_000 - over_ms)
    }

    fn stages(&self, plan: &Plan) -> Option<Stages> {
        let ms = |ns: u64| ns / 1_000_000;
        let load_ms = ms(self.shared.tally.lock().load_ns.filter(|_| self.phase() >= Phase::Faults)?);
        let ready_ms =
            self.shared.tally.lock().ready_ns.iter().map(|(name, ns)| (name.clone(), ms(*ns))).collect();
        let end_ms = ms(self.notes().final_reads_ns().unwrap_or_else(|| self.stage.world().now_ns()));
        let fault_ms = plan.faults.last().map_or(end_ms, |fault| load_ms + fault.at_ms);
        Some(Stages { ready_ms, load_ms, fault_ms, end_ms })
    }
}

/// A job runs once, and is not hit in the middle of that. Nor is the founding of a cluster: whether that is to be repeated
/// after a crash, only an operator can tell. An image's entry script is a set-up.
fn starts_once(machine: &Machine) -> bool {
    machine.on_exit == OnExit::Done || machine.first_start.is_some() || machine.has_entry_script()
}
