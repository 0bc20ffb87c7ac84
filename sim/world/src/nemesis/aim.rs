//! Aimed faults: each waits for its [`When`], and is then carried out like any other.
//!
//! At a coverage point a fault begins as soon as the task that reached it next waits. At a system call of a stock
//! program it begins before the call returns. Nothing takes a turn for such a fault until then, so the run is the one
//! without it.

use super::Nemesis;
use crate::plan::model::Step;
use crate::plan::{Cue, When};
use crate::timeline::Lanes;
use guest::Trigger;
use parking_lot::Mutex;
use rt::sim::World;
use rt::sim::machine::MachineId;
use rt::task::JoinHandle;
use rt::time::{self, Instant};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;

/// How long a fault waits for its moment where the load has no end. The load lasts as long, if need be.
const PATIENCE: Duration = Duration::from_secs(60);
/// And for a new point: if the trouble that it follows has not led to any by then, it will not.
const NEW: Duration = Duration::from_secs(5);

/// Is told on which machine the moment has come, and what happened there.
type Act = Box<dyn FnOnce(&str, &str) + Send>;

/// Counts what stock programs do, until the moment of a fault. Clones share the count.
#[derive(Clone)]
pub(crate) struct Watch {
    trigger: Trigger,
    on: Option<String>,
    from_ns: u64,
    /// Occurrences that are left, and what follows the last; `None` once it is over.
    waiting: Arc<Mutex<Option<(u64, Act)>>>,
}

impl Watch {
    /// For a fault whose `at_ms` counts from `start_ns`. `None` unless it waits for a stock program.
    pub(crate) fn of(
        fault: &Step,
        start_ns: u64,
        act: impl FnOnce(&str, &str) + Send + 'static,
    ) -> Option<Self> {
        let When { cue, on, nth, .. } = fault.when.clone()?;
        let trigger = match &cue {
            Cue::Write(pattern) => Trigger::write(pattern),
            Cue::Sync(pattern) => Trigger::sync(pattern),
            Cue::Rename(pattern) => Trigger::rename(pattern),
            Cue::Change(pattern) => Trigger::change(pattern),
            Cue::Log(text) => Trigger::log(text),
            Cue::Message => Trigger::message(),
            Cue::Site(name) => Trigger::site(name),
            Cue::BeforeSite(name) => Trigger::before_site(name),
            _ => return None,
        };
        let from_ns = start_ns.saturating_add(fault.at_ms.saturating_mul(1_000_000));
        Some(Watch { trigger, on, from_ns, waiting: Arc::new(Mutex::new(Some((nth, Box::new(act))))) })
    }

    /// Watches this machine too, if the fault is about it.
    pub(crate) fn extend_to(&self, name: &str, machine: MachineId) {
        if self.on.as_ref().is_none_or(|on| on == name) {
            let (watch, name) = (self.clone(), name.to_owned());
            // A trigger that is done makes its program yield, so one that was called off stays.
            self.trigger
                .clone()
                .arm(machine, move |what| watch.count().map(|act| act(&name, what)).is_none());
        }
    }

    /// Counts an occurrence, and gives what is to be done if it is the one.
    fn count(&self) -> Option<Act> {
        rt::sim::with_current(World::now_ns).filter(|now_ns| *now_ns >= self.from_ns)?;
        let is_last = |(left, _): &mut (u64, Act)| {
            *left = left.saturating_sub(1);
            *left == 0
        };
        self.waiting.lock().take_if(is_last).map(|(_, act)| act)
    }

    /// Occurrences that it still waits for.
    pub(crate) fn left(&self) -> u64 {
        self.waiting.lock().as_ref().map_or(0, |(left, _)| *left)
    }

    pub(crate) fn set_left(&self, occurrences: u64) {
        self.waiting.lock().iter_mut().for_each(|(left, _)| *left = occurrences);
    }

    /// Its moment has not come, and counts no more.
    pub(crate) fn call_off(&self) {
        self.waiting.lock().take();
    }
}

/// A fault that waits for a stock program beside the other faults.
pub(super) struct Ambush {
    watch: Watch,
    /// Where the load has no end.
    until: Instant,
    struck: oneshot::Receiver<Option<JoinHandle<()>>>,
}

impl Ambush {
    pub(super) fn is_waiting(&self) -> bool {
        self.watch.left() > 0
    }

    /// Waits for the moment while there is time. Gives the rest of the fault, if it has begun.
    pub(super) async fn end(self, load_ends: Option<Instant>) -> Option<JoinHandle<()>> {
        let struck = time::timeout_at(load_ends.unwrap_or(self.until), self.struck).await;
        self.watch.call_off();
        struck.ok()?.ok()?
    }
}

impl Nemesis {
    /// The moments of its aimed faults that have come so far.
    pub fn moments_met(&self) -> Vec<When> {
        self.state().met.clone()
    }

    /// Marks those moments in this timeline.
    pub(crate) fn mark_in(&self, lanes: Lanes, hides_payloads: bool) {
        let mut state = self.state();
        (state.lanes, state.hides_payloads) = (lanes, hides_payloads);
    }

    /// `None` unless the fault waits for a stock program. Its time counts from `start_ns`.
    pub(super) fn lie_in_wait(&self, fault: &Step, start_ns: u64) -> Option<Ambush> {
        let ((tell, struck), nemesis, aimed) = (oneshot::channel(), self.clone(), fault.clone());
        let act = move |there: &str, what: &str| drop(tell.send(nemesis.strike(&aimed, there, what)));
        let watch = Watch::of(fault, start_ns, act)?;
        self.watched(watch.on.as_deref()).iter().for_each(|(name, machine)| watch.extend_to(name, *machine));
        let until = Instant::now() + Duration::from_millis(fault.at_ms) + PATIENCE;
        Some(Ambush { watch, until, struck })
    }

    /// Begins a fault in the middle of a system call on the machine `there`, and gives the rest of it.
    pub(crate) fn strike(&self, fault: &Step, there: &str, what: &str) -> Option<JoinHandle<()>> {
        self.meet(fault, what);
        let (nemesis, fault, there) = (self.clone(), fault.clone(), there.to_owned());
        self.world.interject(async move { nemesis.carry_out_one(&fault, Some(&there)).await }).map(Into::into)
    }

    /// The machine that has reached a fault's coverage point, if one does.
    /// Where the load has an end, no point is waited for much longer than that.
    pub(super) async fn wait_for_point(&self, fault: &Step, load_ends: Option<Instant>) -> Option<String> {
        let When { cue, on, nth, .. } = fault.when.clone()?;
        let name = if let Cue::Point(name) = &cue { Some(name.as_str()) } else { None };
        let among = self.watched(on.as_deref());
        let reached = self.world.nth_point(name, among.iter().map(|(_, machine)| *machine).collect(), nth);
        let left = load_ends
            .map_or(PATIENCE, |end| end.saturating_duration_since(Instant::now()).clamp(NEW, PATIENCE));
        let (machine, site) =
            time::timeout(if name.is_some() { left } else { NEW }, reached).await.ok()??;
        let (there, _) = among.iter().find(|(_, known)| *known == machine)?;
        self.meet(fault, &format!("{there} reaches {}", site.name()));
        Some(there.clone())
    }

    fn watched(&self, on: Option<&str>) -> Vec<(String, MachineId)> {
        match on {
            Some(name) => Vec::from_iter(self.find(name).map(|machine| (name.to_owned(), machine))),
            None => self.machines.iter().map(|(name, machine)| (name.clone(), *machine)).collect(),
        }
    }

    /// Notes that the moment of a fault has come.
    fn meet(&self, fault: &Step, what: &str) {
        let mut state = self.state();
        state.met.extend(fault.when.clone());
        state.lanes.note_aim(&fault.clone().into(), what);
    }
}

#[cfg(test)]
mod tests {
    use crate::nemesis::Nemesis;
    use crate::plan::{Cue, Fault, FaultKind, NEW_POINT, THERE, When};
    use rt::sim::{Options, Simulation};
    use rt::time::sleep;
    use std::collections::BTreeMap;
    use std::sync::Arc;
    use std::time::Duration;

    /// Whom pauses with these selectors hit, and in which millisecond. Both machines are busy all the time; `b` is
    /// halfway after 700 ms and done after 900.
    fn hits(selectors: &[&str]) -> Vec<(String, u64)> {
        let pause =
            |node: &&str| Fault { at_ms: 300, for_ms: 1, kind: FaultKind::Pause { node: (*node).into() } };
        hits_of(selectors.iter().map(pause).collect())
    }

    fn hits_of(faults: Vec<Fault>) -> Vec<(String, u64)> {
        let hits = Simulation::run(7, Options::default(), |world| async move {
            let work = |is_b: bool| async move {
                for round in 0..=u64::MAX {
                    rt::reachable!("aim test: busy");
                    rt::sometimes!(is_b && round == 7, "aim test: halfway");
                    rt::sometimes!(is_b && round == 9, "aim test: done");
                    sleep(Duration::from_millis(100)).await;
                }
            };
            let place = |name: &str, last| {
                (name.to_owned(), world.add_machine(name, [10, 0, 0, last].into(), move || work(last == 2)))
            };
            let machines = BTreeMap::from([place("a", 1), place("b", 2)]);
            let nemesis = Nemesis::new(world, machines, Arc::new(|_| None));
            nemesis.carry_out(&faults).await;
            let spans = nemesis.fault_log().spans;
            spans.into_iter().map(|span| (span.machines.concat(), span.from_ns / 100_000_000 * 100)).collect()
        });
        hits.unwrap()
    }

    #[test]
    fn a_fault_hits_the_machine_that_reaches_its_point_when_it_does() {
        assert_eq!(hits(&["@point:aim test: done"]), [("b".to_owned(), 900)]);
        assert_eq!(hits(&["@point:no such point"]), []);
    }

    #[test]
    fn a_fault_waits_for_an_occurrence_on_one_machine_and_may_hit_another() {
        let third = When::new(Cue::Point("aim test: busy".into())).on("a").nth(3);
        let pause =
            |node: &str| Fault { at_ms: 250, for_ms: 1, kind: FaultKind::Pause { node: node.into() } };
        assert_eq!(hits_of(vec![pause(THERE).aimed(&third)]), [("a".to_owned(), 500)]);
        assert_eq!(hits_of(vec![pause("b").aimed(&third)]), [("b".to_owned(), 500)]);
        assert_eq!(
            hits_of(vec![pause("b").aimed(&When::new(Cue::Point("aim test: done".into())).on("a"))]),
            []
        );
    }

    #[test]
    fn faults_that_wait_for_new_points_pass_the_usual_ones_and_take_one_each() {
        assert_eq!(hits(&[NEW_POINT; 3]), [("b".to_owned(), 700), ("b".to_owned(), 900)]);
    }
}
