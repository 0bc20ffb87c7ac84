//! Faults by state: one that names a coverage point waits until a machine reaches it, and then hits that machine.

use super::Nemesis;
use crate::plan::{Fault, POINT, is_aimed};
use rt::time::{self, Instant};
use serde_json::Value;
use std::time::Duration;

/// How long a fault waits for the point that it names. The load lasts as long, if need be.
const NAMED: Duration = Duration::from_secs(60);
/// And for a new one: if the trouble that it follows has not led to any by then, it will not.
const NEW: Duration = Duration::from_secs(5);

impl Nemesis {
    /// The fault with a machine in place of its point, once there is one. `None` if the point is not reached.
    /// Where the load has an end, no point is waited for much longer than that.
    pub(super) async fn take_aim(&self, fault: Fault, load_ends: Option<Instant>) -> Option<Fault> {
        let Some(aim) = aim_of(&fault) else { return Some(fault) };
        let name = aim.strip_prefix(POINT);
        let reached = self.world.next_point(name, self.machines.values().copied().collect());
        let left =
            load_ends.map_or(NAMED, |end| end.saturating_duration_since(Instant::now()).clamp(NEW, NAMED));
        let (machine, _) = time::timeout(if name.is_some() { left } else { NEW }, reached).await.ok()??;
        renamed(&fault, &[aim], &self.name_of(machine)?)
    }
}

/// The selector that a fault waits for, if any.
pub(crate) fn aim_of(fault: &Fault) -> Option<&str> {
    fault.kind.machines().into_iter().find(|name| is_aimed(name))
}

/// The same fault with `new` in place of each of the `old` machines.
pub(crate) fn renamed(fault: &Fault, old: &[&str], new: &str) -> Option<Fault> {
    let rename = |value: &mut Value| {
        if value.as_str().is_some_and(|text| old.contains(&text)) {
            *value = new.into();
        }
    };
    let mut fields = serde_json::to_value(fault).ok()?;
    for (_, value) in fields.as_object_mut()?.iter_mut().filter(|(name, _)| *name != "kind") {
        match value {
            Value::Array(all) => all.iter_mut().for_each(rename),
            one => rename(one),
        }
    }
    serde_json::from_value(fields).ok()
}

#[cfg(test)]
mod tests {
    use crate::nemesis::Nemesis;
    use crate::plan::{Fault, FaultKind, NEW_POINT};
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
        let faults: Vec<Fault> = selectors.iter().map(pause).collect();
        let hits = Simulation::run(7, Options::default(), |world| async move {
            let work = |is_b: bool| async move {
                for round in 0.. {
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
    fn faults_that_wait_for_new_points_pass_the_usual_ones_and_take_one_each() {
        assert_eq!(hits(&[NEW_POINT; 3]), [("b".to_owned(), 700), ("b".to_owned(), 900)]);
    }
}
