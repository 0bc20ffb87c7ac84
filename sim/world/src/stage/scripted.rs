//! A run that may be forked: the moments at which it can be, and faults that it reads from its plan as it goes.

use super::Stage;
use crate::plan::shortcuts::{NEW_RANDOMNESS, REUSE_STARTS};
use crate::plan::{Fault, Plan};
use crate::script::{BEAT, Position, STRETCH_MS, Script, Stretch};
use std::sync::Arc;
use std::time::Duration;

/// So many times its limit of wall time a run may take for its boot and its past, and at most as many for its faults.
pub(crate) const BOOT_TIMES: u32 = 5;
/// Faults are expected to start a system again this often.
const RESTARTS: f64 = 12.0;
/// What the default limit adds for a boot, and for faults beside the time of their restarts.
const MORE_FOR_A_BOOT: Duration = Duration::from_secs(15 * 60);
const MORE_FOR_FAULTS: Duration = Duration::from_secs(60);

/// Far more than a boot draws.
const SKIPPED_BYTES: usize = (1 << 20) + 4;

/// Tells which part of its limit of wall time a run has used.
pub(crate) type TimeUsed = Arc<dyn Fn() -> f64 + Send + Sync>;

#[derive(Clone)]
pub(super) struct Scripted {
    script: Script,
    time_used: TimeUsed,
}

impl Stage {
    pub(crate) fn with_script(self, script: Script, time_used: TimeUsed) -> Self {
        if script.read_ms() == 0 {
            self.world.allow_wall_time(BOOT_TIMES);
            self.world.grant_time(MORE_FOR_A_BOOT);
        }
        self.state().scripted = Some(Scripted { script: script.clone(), time_used });
        let stage = self.clone();
        // Also where nobody wants a snapshot: a run must not know whether it is forked.
        rt::task::spawn(async move {
            loop {
                rt::time::sleep(BEAT).await;
                stage.offer_a_stop(&script, 0);
            }
        });
        self
    }

    /// The plan of a run that [follows it](crate::scenario::Trial::following_its_plan). In a fork this is another plan
    /// than before, so nothing may depend on its faults, its length or its own seed until the load has ended.
    ///
    /// # Panics
    /// In any other run, as the next two do.
    pub fn plan(&self) -> Plan {
        self.scripted().script.plan()
    }

    /// The seed that decides now: that of the boot, until the plan's own [takes over](crate::plan::Past).
    pub fn seed_in_force(&self) -> u64 {
        let script = self.scripted().script;
        let read_ms = script.read_ms();
        script.with_plan(|plan| {
            plan.past()
                .filter(|past| read_ms <= past.branch_ms)
                .map_or(plan.seed_after_its_past(), |it| it.boot_seed)
        })
    }

    /// Carries out the plan: its past, its faults, and `more` of them at once. Returns when the load is over, the last
    /// fault has ended and everything runs again. `is_booting` says that the machines have only just been started.
    pub async fn follow_plan(&self, mut more: Vec<Fault>, is_booting: bool) {
        let (Scripted { script, time_used }, stage) = (self.scripted(), self.clone());
        crate::visits::note_load(&self.world);
        let boots = (rt::sim::outside(&*time_used) * RESTARTS).round() as u32;
        let times = if is_booting { BOOT_TIMES } else { boots.saturating_add(1).min(BOOT_TIMES) };
        if !is_booting {
            self.world.grant_time(MORE_FOR_FAULTS + self.world.time_used().mul_f64(RESTARTS));
        }
        let read = move || {
            stage.offer_a_stop(&script, STRETCH_MS);
            let mut stretch = script.read();
            stretch.faults.append(&mut more);
            script.with_plan(|plan| stage.grow_up(plan, &stretch, times));
            stretch
        };
        self.nemesis().carry_out_as_read(read).await;
    }

    /// Says that the run rests on [`KEPT_DISKS`](crate::plan::shortcuts::KEPT_DISKS).
    #[doc(hidden)]
    pub fn note_kept_disks(&self) {
        self.witness.ending().shortcuts.disks = true;
    }

    pub(super) fn script(&self) -> Script {
        self.scripted().script
    }

    fn scripted(&self) -> Scripted {
        let scripted = self.state().scripted.clone();
        scripted.unwrap_or_else(|| panic!("this run follows no plan: call `Trial::following_its_plan` first"))
    }

    /// Does what the past of a plan has within a stretch.
    fn grow_up(&self, plan: &Plan, stretch: &Stretch, wall_times: u32) {
        let is_now = |ms: u64| (stretch.until_ms - STRETCH_MS..stretch.until_ms).contains(&ms);
        let past = plan.past();
        if past.and_then(|past| past.written_back_ms).is_some_and(is_now) {
            self.world.write_back_disks();
            self.timeline().note("all that was written so far has reached the disks".to_owned());
        }
        if is_now(past.map_or(0, |past| past.branch_ms)) {
            self.world.allow_wall_time(wall_times);
            past.inspect(|_| self.world.hand_over_to(plan.seed_after_its_past(), &plan.world.options()));
            if plan.has(&NEW_RANDOMNESS) {
                self.world.fill_random(&mut vec![0; SKIPPED_BYTES]);
            }
            guest::starts::take_over(plan.has(&REUSE_STARTS));
        }
    }

    /// A moment between two turns of the machines, before so much more of the plan is read.
    fn offer_a_stop(&self, script: &Script, unread_ms: u64) {
        if !script.has_stops() {
            return;
        }
        let here =
            Position { now_ns: self.world.now_ns(), read_ms: script.read_ms(), seen: self.cues_seen() };
        let next = Position {
            // A beat is a little longer than its sleep.
            now_ns: here.now_ns + (BEAT + Duration::from_millis(2)).as_nanos() as u64,
            read_ms: here.read_ms.saturating_add(unread_ms),
            seen: here.seen.clone(),
        };
        if let Some(course) = script.pass(&self.world, &here, &next) {
            self.world.set_reseed(course.reseed);
            self.world.set_sparing(course.sparing.clone());
            self.aim_anew(course.for_the_whole_run());
        }
    }
}
