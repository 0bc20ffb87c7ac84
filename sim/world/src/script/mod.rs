//! A plan as far as a run has read it.
//!
//! A run that may be forked reads its plan a stretch at a time, and takes the same turns for that whatever the plan
//! says. So nothing in it depends on what is still unread, and a fork can go on with any plan that has the same
//! beginning: it is then the run which that plan has from the start. `course` says which plans those are.

mod course;

use crate::plan::{Fault, Plan};
pub(crate) use course::{Course, Parting, Position};
use parking_lot::Mutex;
use rt::sim::World;
use rt::sim::disk::Sparing;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

/// How much of its plan a run reads at a time.
pub(crate) const STRETCH_MS: u64 = 100;
/// Between two moments at which a run can be forked.
pub(crate) const BEAT: Duration = Duration::from_millis(50);

/// A knob that a run may read only when its load has ended. So plans that differ in it share their runs until then.
pub const AFTER_DISK_ERROR: &str = "after_disk_error";

/// A wish for a snapshot.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Stop {
    /// The latest moment before this.
    pub(crate) before: Parting,
    /// It is not worth a fork unless the run has taken this much wall time since the last one.
    pub(crate) worth: Duration,
}

/// What a fork goes on with.
pub(crate) struct Sequel {
    pub(crate) course: Course,
    pub(crate) stops: Vec<Stop>,
}

/// Makes a snapshot of the world if that is worth it, and then returns only in its forks.
pub(crate) type Camera = Box<dyn FnMut(&World, &Position, Duration) -> Option<Sequel> + Send>;

/// Clones share it.
#[derive(Clone)]
pub(crate) struct Script(Arc<Mutex<State>>);

struct State {
    course: Course,
    read_ms: u64,
    stops: Vec<Stop>,
    camera: Option<Camera>,
}

/// What a plan has between two times of the load.
pub(crate) struct Stretch {
    pub(crate) faults: Vec<Fault>,
    pub(crate) until_ms: u64,
    /// Only for a fault that waits for a coverage point, unless it lies within this stretch.
    pub(crate) duration_ms: u64,
    /// In a short trial whose faults have all been read: the time of the last, and the calm that ends the load.
    pub(crate) settling_ms: Option<(u64, u64)>,
}

impl Script {
    /// For a run that knows all of its plan from the start.
    pub(crate) fn new(course: Course) -> Self {
        Script(Arc::new(Mutex::new(State { course, read_ms: u64::MAX, stops: Vec::new(), camera: None })))
    }

    /// The run will know only what it [reads](Script::read).
    pub(crate) fn rewind(&self) {
        self.0.lock().read_ms = 0;
    }

    pub(crate) fn stop_at(&self, stops: Vec<Stop>, camera: Camera) {
        let mut state = self.0.lock();
        (state.stops, state.camera) = (stops, Some(camera));
    }

    /// A detour has neither snapshots nor further faults.
    pub(crate) fn leave(&self) {
        let mut state = self.0.lock();
        state.stops.clear();
        state.course.plan.faults.clear();
    }

    pub(crate) fn skips_control(&self) -> bool {
        self.0.lock().course.skips_control
    }

    pub(crate) fn skip_control(&self, skips: bool) {
        self.0.lock().course.skips_control = skips;
    }

    pub(crate) fn is_varied(&self) -> bool {
        let course = &self.0.lock().course;
        course.reseed.is_some() || course.sparing.is_some()
    }

    pub(crate) fn scouts(&self) -> bool {
        self.0.lock().course.scouts
    }

    pub(crate) fn scout(&self, scouts: bool) {
        self.0.lock().course.scouts = scouts;
    }

    pub(crate) fn plan(&self) -> Plan {
        self.0.lock().course.plan.clone()
    }

    pub(crate) fn sparing(&self) -> Option<Sparing> {
        self.0.lock().course.sparing.clone()
    }

    pub(crate) fn set_sparing(&self, sparing: Option<Sparing>) {
        self.0.lock().course.sparing = sparing;
    }

    pub(crate) fn with_plan<T>(&self, look: impl FnOnce(&Plan) -> T) -> T {
        look(&self.0.lock().course.plan)
    }

    pub(crate) fn read_ms(&self) -> u64 {
        self.0.lock().read_ms
    }

    pub(crate) fn has_stops(&self) -> bool {
        !self.0.lock().stops.is_empty()
    }

    /// The next stretch.
    pub(crate) fn read(&self) -> Stretch {
        let State { course: Course { plan, .. }, read_ms, .. } = &mut *self.0.lock();
        let within = *read_ms..*read_ms + STRETCH_MS;
        *read_ms = within.end;
        let faults = plan.faults.iter().filter(|it| within.contains(&it.at_ms) && !it.is_for_the_whole_run());
        Stretch {
            faults: faults.cloned().collect(),
            until_ms: within.end,
            duration_ms: plan.duration_ms,
            settling_ms: plan.settling_ms().filter(|(from_ms, _)| *from_ms < within.start),
        }
    }

    /// Stands still if a stop would be missed on the way to `next`. Gives the course of a fork.
    pub(crate) fn pass(&self, world: &World, here: &Position, next: &Position) -> Option<Course> {
        let is_due = |stop: &mut Stop| !next.is_before(&stop.before);
        let (worth, mut camera) = {
            let State { course, stops, camera, .. } = &mut *self.0.lock();
            let worth = stops.extract_if(.., is_due).map(|stop| stop.worth).min()?;
            // No other run comes here: this one has gone on with a seed of its own.
            if course.reseed.is_some_and(|reseed| reseed.at_ns <= here.now_ns) {
                return None;
            }
            (worth, camera.take()?)
        };
        let sequel = rt::sim::outside(|| camera(world, here, worth));
        let mut state = self.0.lock();
        state.camera = Some(camera);
        let Sequel { course, mut stops } = sequel?;
        stops.retain_mut(|stop| !is_due(stop));
        (state.course, state.stops) = (course.clone(), stops);
        Some(course)
    }
}
