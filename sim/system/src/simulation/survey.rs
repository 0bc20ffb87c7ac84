//! What the run of a survey learns: the call sites that programs reach, and when, and the timeouts that they set.

use super::SystemScenario;
use super::context::Context;
use super::sifting::Spared;
use crate::driver::{Errand, Host, Phase};
use crate::search::{Site, Survey};
use crate::spec::OnExit;
use crate::system::Machine;
use check::history::Outcome;
use rt::sim::machine::MachineId;
use seedstorm::guest::{sites, timeouts};
use seedstorm::plan::model::CallSite;
use seedstorm::{Fault, Plan};
use std::collections::BTreeMap;

const MOST_TIMEOUTS: usize = 12;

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
    fn unvisited(call: CallSite, machine: &Machine) -> Self {
        Site {
            call,
            group: machine.group.clone(),
            machines: Vec::new(),
            at_first_start: None,
            visits: 0,
            late_visits: 0,
            last_ms: 0,
            after_fault_ms: None,
            is_stray: false,
        }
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

impl Context {
    /// The sites of this run that faults have hit, by their keys; and all that they could hit, if it is a survey.
    pub(super) fn sites(&self, scenario: &SystemScenario) -> (Vec<String>, Option<Survey>) {
        let (plan, placed) = (self.stage.plan(), self.stage.machines());
        if self.errand() == Errand::Faults && !plan.is_a_trial() {
            scenario.search.omissions().into_iter().for_each(|clause| self.omit(clause));
        }
        let names = &scenario.search.target.own;
        let machines = self.system.machines.iter().filter(|it| names.contains(&it.name));
        let machines = BTreeMap::from_iter(machines.filter_map(|it| Some((*placed.get(&it.name)?, it))));
        let is_survey = scenario.search.target.is_survey(plan.seed);
        let stages = is_survey.then(|| self.stages(&plan)).flatten();
        let is_spared =
            |group: &str| self.system.machines.iter().any(|it| it.group == group && starts_once(it));
        let (mut hit, mut all, mut earlier) = (Vec::new(), BTreeMap::new(), BTreeMap::new());
        for sites::Site { machine, call, visits_ms, was_hit, .. } in sites::recorded() {
            let Some(machine) = machines.get(&machine) else { continue };
            let site = Site::unvisited(call, machine);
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
        self.mark_the_true_first_starts(&mut all, |it| names.contains(&it.name) && !is_spared(&it.group));
        for (_, machine) in machines.iter().filter(|(id, _)| is_survey && sites::were_thinned(**id)) {
            self.omit_sites(&machine.group, Spared::TooMany);
        }
        let start_calls = self.shared.tally.lock().start_calls;
        let subjects = self.shared.tally.lock().subjects.clone();
        let has_kept_disks = self.shared.kept_disks.get().is_some();
        let knobs = || Vec::from_iter(plan.knobs.keys().cloned());
        let survey = |stages| Survey {
            knobs: knobs(),
            has_kept_disks,
            sites: self.sifted(all.into_values().collect()),
            return_ms: self.return_ms(&plan, &stages),
            fault: self.surveyed_fault(&plan),
            start_calls,
            subjects: subjects.clone(),
            timeouts_ms: timeouts_ms(|id| machines.contains_key(id)),
        };
        let of_flows =
            || Survey { subjects: subjects.clone(), knobs: knobs(), has_kept_disks, ..Survey::default() };
        (hit, stages.map(survey).or_else(|| (is_survey && !subjects.is_empty()).then(of_flows)))
    }

    /// A boot from kept disks is no first start. The seeds that aim at one begin with empty disks.
    fn mark_the_true_first_starts(
        &self,
        all: &mut BTreeMap<String, Site>,
        may_be_hit: impl Fn(&Machine) -> bool,
    ) {
        let Some(kept) = self.shared.kept_disks.get() else { return };
        let is_kept =
            |site: &&mut Site| kept.disks.keys().any(|it| self.system.machines[*it].group == site.group);
        all.values_mut().filter(is_kept).for_each(|site| site.at_first_start = None);
        let sites = kept.first_start_sites.iter().map(|(index, call)| (&self.system.machines[*index], call));
        for (earlier, (machine, call)) in sites.filter(|(machine, _)| may_be_hit(machine)).enumerate() {
            let site = Site::unvisited(call.clone(), machine);
            let site = all.entry(site.key()).or_insert(site);
            site.at_first_start.get_or_insert(earlier);
            if site.visits == 0 && !site.machines.contains(&machine.name) {
                site.machines.push(machine.name.clone());
            }
        }
    }

    fn surveyed_fault(&self, plan: &Plan) -> Option<Fault> {
        let (mut fault, spans) = (plan.faults.last()?.clone(), self.stage.nemesis().fault_log().spans);
        let span = spans.iter().rfind(|span| span.kind == fault.kind.name())?;
        fault.for_ms = (span.to_ns - span.from_ns).div_ceil(1_000_000).max(1);
        Some(fault)
    }

    /// Others may serve while one machine is away, so the first starts have a say too.
    fn return_ms(&self, plan: &Plan, stages: &Stages) -> u64 {
        let over_ms = stages.load_ms + plan.faults.iter().map(|it| it.at_ms + it.for_ms).max().unwrap_or(0);
        let history = self.histories().concat();
        let later = history
            .iter()
            .filter(|it| it.begin_ns / 1_000_000 >= over_ms && matches!(it.outcome, Outcome::Ok(_)));
        let served_ms = later.filter_map(|it| it.end_ns).min().map_or(0, |ns| ns / 1_000_000 - over_ms);
        served_ms.max(stages.ready_ms.values().max().map_or(0, |ms| ms / stages.ready_ms.len() as u64))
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

fn timeouts_ms(is_own: impl Fn(&MachineId) -> bool) -> Vec<u64> {
    let mut waits = BTreeMap::<u64, u64>::new();
    for ((_, ms), count) in timeouts::recorded().into_iter().filter(|((machine, _), _)| is_own(machine)) {
        *waits.entry(ms).or_default() += count;
    }
    let mut lengths = Vec::from_iter(waits.keys().copied());
    lengths.sort_by_key(|ms| std::cmp::Reverse(waits[ms]));
    lengths.truncate(MOST_TIMEOUTS);
    lengths
}

/// A job runs once, and is not hit in the middle of that. Nor is the founding of a cluster: whether that is to be repeated
/// after a crash, only an operator can tell. An image's entry script is a set-up.
fn starts_once(machine: &Machine) -> bool {
    machine.on_exit == OnExit::Done || machine.first_start.is_some() || machine.has_entry_script()
}
