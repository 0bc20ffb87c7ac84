//! Faults that wait for their moment in the whole run, such as crash points. They watch a machine from its first start,
//! when there is no nemesis yet, and in scenarios that never inject faults.

use super::Stage;
use crate::nemesis::{Begun, FaultLog, Nemesis, Watch, planned_fault};
use crate::plan::model::Step;
use crate::plan::{CRASH_POINT, Cue, Fault, Plan, When};
use guest::Trigger;
use reports::record::PlannedFault;
use rt::sim::machine::MachineId;
use std::sync::Arc;

#[derive(Default)]
pub(super) struct WholeRun {
    watches: Vec<(Step, Watch)>,
    /// Machines whose crash points are to be listed.
    listed: Vec<String>,
    /// Carried out the faults whose moment came before the stage had its nemesis.
    stand_ins: Vec<Nemesis>,
}

fn nth(fault: &Step) -> u64 {
    fault.when.as_ref().map_or(0, |when| when.nth)
}

impl WholeRun {
    /// Adds what the stage's nemesis does not know.
    pub(super) fn add_to(&self, log: &mut FaultLog) {
        for (fault, _) in &self.watches {
            log.counts.entry(fault.kind().name()).or_default().armed += 1;
        }
        for early in self.stand_ins.iter().map(Nemesis::fault_log) {
            for (kind, counts) in early.counts {
                let sum = log.counts.entry(kind).or_default();
                (sum.fired, sum.bit) = (sum.fired + counts.fired, sum.bit + counts.bit);
            }
            log.spans.splice(..0, early.spans);
            log.hangs.extend(early.hangs);
            log.spoiled.extend(early.spoiled);
        }
    }
}

impl Stage {
    /// Takes from a plan what no call of [`Stage::inject_faults`] could carry out.
    pub(crate) fn with_aims_of(self, mut plan: Plan) -> Self {
        plan.spell_out(&[]);
        let listed = plan.knobs.keys().filter_map(|knob| knob.strip_prefix(CRASH_POINT));
        self.state().whole_run.listed = listed.map(str::to_owned).collect();
        self.wait_in_the_whole_run(&plan.faults);
        self
    }

    /// Has those of `faults` wait that do so in the whole run, unless they do already.
    pub(super) fn wait_in_the_whole_run(&self, faults: &[Fault]) {
        let known: Vec<Step> =
            self.state().whole_run.watches.iter().map(|(fault, _)| fault.clone()).collect();
        let is_new = |fault: &&Step| fault.is_for_the_whole_run() && !known.contains(fault);
        for fault in Step::all_of(faults).iter().filter(is_new) {
            // The state holds the watch, which must not hold the state in turn.
            let (state, rest) =
                (Arc::downgrade(&self.state), Stage { state: Arc::default(), ..self.clone() });
            let place = self.state().whole_run.watches.len();
            let act = move |there: &str, what: &str| {
                if let Some(state) = state.upgrade() {
                    let aimed = state.lock().whole_run.watches[place].0.clone();
                    Stage { state, ..rest }.strike(&aimed, there, what);
                }
            };
            let Some(watch) = Watch::of(fault, 0, act) else { continue };
            self.machines().iter().for_each(|(name, machine)| watch.extend_to(name, *machine));
            self.state().whole_run.watches.push((fault.clone(), watch));
        }
    }

    /// A machine is ready for the first time. Faults that wait for its call sites in the whole run stop doing so: they are
    /// for its first start, and would otherwise hit whatever counts on it, up to the final reads.
    pub fn end_first_start(&self, machine: &str) {
        let is_over = |when: &When| {
            when.on.as_deref() == Some(machine) && matches!(when.cue, Cue::Site(_) | Cue::BeforeSite(_))
        };
        let watches = &self.state().whole_run.watches;
        watches
            .iter()
            .filter(|(fault, _)| fault.when.as_ref().is_some_and(is_over))
            .for_each(|(_, watch)| watch.call_off());
    }

    /// Leaves the faults as they are now, for whoever wants to look around: none begins from here on, and none ends.
    pub fn freeze_faults(&self) {
        let stand_ins = {
            let whole_run = &self.state().whole_run;
            whole_run.watches.iter().for_each(|(_, watch)| watch.call_off());
            whole_run.stand_ins.clone()
        };
        self.nemesis.get().into_iter().chain(&stand_ins).for_each(Nemesis::stand_still);
    }

    /// Of its nemesis, and of those that have stood in for it.
    pub(crate) fn faults_begun(&self) -> Begun {
        let stand_ins = self.state().whole_run.stand_ins.clone();
        stand_ins.iter().chain(self.nemesis.get()).flat_map(Nemesis::begun).collect()
    }

    /// The faults that have taken effect so far, those of knobs included. It may be asked at any moment of a run.
    #[doc(hidden)]
    pub fn faults_met(&self) -> Vec<PlannedFault> {
        let met = self.faults_begun().into_iter().filter(|(_, met_ns)| met_ns.is_some());
        met.map(|(step, met_ns)| planned_fault(&step, met_ns)).collect()
    }

    /// For each of those faults, how often its cue has come.
    pub(super) fn cues_seen(&self) -> Vec<u64> {
        self.state().whole_run.watches.iter().map(|(fault, watch)| nth(fault) - watch.left()).collect()
    }

    /// Puts these in their place, which differ only in the occurrence that they wait for. That has not come yet.
    pub(super) fn aim_anew<'a>(&self, faults: impl Iterator<Item = &'a Fault>) {
        for ((old, watch), new) in self.state().whole_run.watches.iter_mut().zip(faults.map(Step::from)) {
            watch.set_left(nth(&new) - (nth(old) - watch.left()));
            *old = new;
        }
    }

    /// A machine has been placed, and has not run yet.
    pub(super) fn watch_for_the_whole_run(&self, name: &str, machine: MachineId) {
        let WholeRun { watches, listed, .. } = &self.state().whole_run;
        watches.iter().for_each(|(_, watch)| watch.extend_to(name, machine));
        if listed.iter().any(|listed| listed == name) {
            let (stage, mut count) = (self.clone(), 0);
            Trigger::change("*").arm(machine, move |what| {
                count += 1;
                stage.remark_on_crash_point(count, what);
                true
            });
        }
    }

    fn strike(&self, fault: &Step, there: &str, what: &str) {
        self.witness.ending().struck_ns.get_or_insert(self.world.now_ns());
        if let Some(when) = fault.when.as_ref().filter(|when| when.cue == Cue::Change("*".into())) {
            self.remark_on_crash_point(when.nth, what);
        }
        // The stage's own would never learn of machines that are placed later.
        let nemesis = self.nemesis.get().cloned().unwrap_or_else(|| {
            let stand_in = self.new_nemesis();
            self.state().whole_run.stand_ins.push(stand_in.clone());
            stand_in
        });
        drop(nemesis.strike(fault, there, what));
    }

    fn remark_on_crash_point(&self, number: u64, what: &str) {
        let seconds = self.world.now_ns() as f64 / 1e9;
        let remark = format!("crash point {number} at {seconds:.3} s: {}", what.escape_debug());
        self.witness.ending().crash_points.push(remark);
    }
}
