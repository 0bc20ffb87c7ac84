//! Disks on which jobs and entry scripts have done their work. They are made in a world of their own with a fixed seed,
//! so a run is the same whether it has waited for that, or found them in the cache.

use super::SystemScenario;
use super::context::Context;
use crate::driver::{Driver, Halt};
use crate::preparation::Part;
use crate::system::{Machine, System};
use parking_lot::Mutex;
use rt::sim::disk::Snapshot;
use seedstorm::Verdict;
use seedstorm::guest::{self, Preparation, Prepared, SpawnError, sites};
use seedstorm::plan::model::CallSite;
use seedstorm::plan::shortcuts::KEPT_DISKS;
use seedstorm::plan::{START_DATE, WorldKnobs, date_in_digits};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// A first start with fewer system calls costs about as much as the restart that would take its place.
const FEWEST_CALLS: u64 = 30_000;
const HOUR_MS: u64 = 3_600_000;
const DAY_MS: u64 = 24 * HOUR_MS;
/// 20 December 2021: after every set-up, and before the dates that families begin at.
const USUAL_DATE_MS: u64 = 1_639_958_400_000;

const REFUSED: &str = "The cache does not keep those disks, since they hold a secret or are too large. So each worker of each \
    campaign prepares them once. With passwords that are not stored as they are, later campaigns start sooner.";

/// What goes with the disks, which are those of the machines and then those of the volumes.
#[derive(Default, Serialize, Deserialize)]
struct Notes {
    /// Empty if the disks are not worth keeping.
    machines: Vec<usize>,
    volumes: Vec<String>,
    first_start_sites: Vec<(usize, CallSite)>,
}

/// Of a run that has booted from them.
pub(super) struct KeptDisks {
    /// By the indexes of their machines.
    pub(super) disks: BTreeMap<usize, Snapshot>,
    /// Where those have changed their disks before they were first ready, in that order. Other seeds aim at them.
    pub(super) first_start_sites: Vec<(usize, CallSite)>,
}

impl System {
    /// A recording of the same day gets the same disks.
    fn date_of_its_preparation_ms(&self) -> u64 {
        self.recorded_at_ms().map_or(USUAL_DATE_MS, |ms| ms - ms % DAY_MS - HOUR_MS)
    }
}

impl Context {
    /// Before anything has started.
    pub(super) fn take_up_kept_disks(&self, scenario: &SystemScenario) -> Result<(), Halt> {
        let part = self.knobs.get(KEPT_DISKS.name).and_then(|_| self.system.part_to_prepare());
        let Some(part) = part else { return Ok(()) };
        let (world, preparation) = (self.stage.world(), self.preparation(&part));
        let prepared = preparation.find_or_make(|| scenario.prepare(&preparation, &part));
        let prepared = prepared.map_err(|error| {
            self.note_kept_disks();
            Halt::Inconclusive(format!("the disks could not be prepared: {error}"))
        })?;
        let Notes { machines, volumes, first_start_sites } =
            serde_json::from_slice(&prepared.notes).unwrap_or_default();
        if machines.is_empty() {
            return Ok(());
        }
        let (of_machines, of_volumes) = prepared.take_up().split_at(machines.len());
        volumes.iter().zip(of_volumes).for_each(|(name, disk)| world.restore_volume(name, disk));
        let disks = machines.into_iter().zip(of_machines.iter().cloned()).collect();
        self.shared.kept_disks.get_or_init(|| KeptDisks { disks, first_start_sites });
        // What a job has stored may be about the days to come.
        if !self.knobs.contains_key(START_DATE) {
            world.set_date_ms(USUAL_DATE_MS + HOUR_MS + world.wall_ms() % (20 * HOUR_MS));
        }
        self.note_kept_disks();
        self.tell_of_kept_disks(&part);
        self.shared.tally.lock().shortcuts.extend(prepared.is_refused.then(|| REFUSED.to_owned()));
        self.notes().starts.spared_jobs = part.jobs;
        Ok(())
    }

    fn note_kept_disks(&self) {
        self.stage.note_kept_disks();
        self.notes().starts.rest_on_kept_disks = true;
    }

    fn tell_of_kept_disks(&self, part: &Part) {
        let jobs = part.jobs.iter().map(|index| format!("the job {}", self.system.jobs[*index].name));
        let machines = part.machines.iter().map(|index| self.system.machines[*index].name.as_str());
        let first_starts = format!("the first start of {}", Vec::from_iter(machines).join(", "));
        let work = Vec::from_iter([first_starts].into_iter().chain(jobs)).join(" and ");
        self.stage.timeline().note(format!("the disks are as {work} and an orderly stop have left them"));
        self.shared.tally.lock().shortcuts.push(format!(
            "Seeds that share a boot began from disks that were kept after {work} and an orderly stop. To \
             repeat that work in every boot, set `keep_disks = false` in [faults]."
        ));
    }

    /// Nothing of the workloads goes into it but the day of a recording.
    fn preparation(&self, part: &Part) -> Preparation {
        let system = &*self.system;
        let machines = part.machines.iter().map(|index| (*index, &system.machines[*index]));
        let all =
            Vec::from_iter(machines.chain(part.jobs.iter().map(|index| (*index, &system.jobs[*index]))));
        let describe = |(index, it): &(usize, &Machine)| {
            let names =
                (index, &it.name, it.host, &it.aliases, &it.isolation.networks, it.isolation.sidecar_of);
            format!("{:?}", (names, &it.after, &it.ready, &it.after_start, it.stop_grace, it.on_exit as u8))
        };
        let world =
            (system.date_of_its_preparation_ms(), system.faults.recovery, system.faults.file_system as u8);
        let rest = format!("{:?}", (Vec::from_iter(all.iter().map(describe)), part.machines.len(), world));
        Preparation::new(
            all.iter().map(|(_, it)| self.installed(it, &it.process, &it.process.words)).collect(),
            rest,
        )
    }

    /// The whole scenario of the world in which they are made.
    async fn prepare(&self, part: &Part) -> Result<Prepared, Halt> {
        self.listen();
        sites::record();
        Driver::new(self).bring_up_only(part).await?;
        let (world, mut notes, mut disks) = (self.stage.world(), Notes::default(), Vec::new());
        if guest::inspect::usage().iter().map(|it| it.calls).sum::<u64>() >= FEWEST_CALLS {
            notes.first_start_sites = self.first_start_sites(part);
            self.stop_for_good(part).await;
            let (names, volumes): (_, Vec<_>) = world.snapshot_volumes().into_iter().unzip();
            part.machines.iter().for_each(|index| world.unmount_volumes(self.machine(*index)));
            disks.extend(
                part.machines.iter().map(|index| world.snapshot_disk(self.machine(*index))).chain(volumes),
            );
            (notes.machines, notes.volumes) = (part.machines.iter().copied().collect(), names);
        }
        Ok(Preparation::end(serde_json::to_vec(&notes).unwrap_or_default(), disks))
    }

    fn first_start_sites(&self, part: &Part) -> Vec<(usize, CallSite)> {
        let ready_ns = self.shared.tally.lock().ready_ns.clone();
        let of_a_first_start = |sites::Site { machine, call, visits_ms, .. }: sites::Site| {
            let index = *part.machines.iter().find(|index| self.machine(**index) == machine)?;
            let ready_ms = ready_ns.get(&self.system.machines[index].name)? / 1_000_000;
            (call.deed.is_on_disk() && *visits_ms.first()? < ready_ms).then_some((index, call))
        };
        sites::recorded().into_iter().filter_map(of_a_first_start).collect()
    }

    /// The one that was ready last goes first: a database may wait for its clients to leave.
    async fn stop_for_good(&self, part: &Part) {
        if self.stage.machines().len() < self.system.machines.len() {
            self.appoint_nemesis();
        }
        let (mut order, ready_ns) =
            (Vec::from_iter(&part.machines), self.shared.tally.lock().ready_ns.clone());
        order.sort_by_key(|index| ready_ns.get(&self.system.machines[**index].name));
        self.shared.held_down.lock().extend(&part.machines);
        for index in order.into_iter().rev() {
            self.stage.nemesis().restart_politely(vec![self.machine(*index)], Duration::ZERO, || ()).await;
        }
    }
}

fn reason_of(halt: Halt) -> String {
    match halt {
        Halt::Violation(found) => found.evidence,
        Halt::Inconclusive(reason) => reason,
        Halt::FailedClosed => "a machine refuses to serve".into(),
    }
}

impl SystemScenario {
    fn prepare(&self, preparation: &Preparation, part: &Part) -> Result<Prepared, SpawnError> {
        let mut plan = self.system.calm(0);
        (plan.duration_ms, plan.world) = (1, WorldKnobs { buggify: false, ..WorldKnobs::default() });
        let date = date_in_digits(self.system.date_of_its_preparation_ms());
        plan.knobs = date.map(|date| (START_DATE.to_owned(), date)).into_iter().collect();
        let made = Arc::new(Mutex::new(None));
        let (preparation, part, left) = (preparation.clone(), part.clone(), made.clone());
        let play = move |context: Context, _| async move {
            preparation.begin(context.stage.world());
            let prepared = context.prepare(&part).await;
            *left.lock() = Some(prepared.map_err(reason_of));
            Verdict::Held
        };
        let outcome = self.run_for(plan, play);
        let outcome = outcome.map_err(|error| SpawnError::Setup(error.to_string()))?;
        let made =
            made.lock().take().unwrap_or_else(|| Err(outcome.result.harness_fault.unwrap_or_default()));
        made.map_err(SpawnError::Setup)
    }
}
