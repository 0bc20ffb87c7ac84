//! Until where two runs are the same run, told from their plans alone.

use super::AFTER_DISK_ERROR;
use crate::plan::shortcuts::{AIMS, NEW_RANDOMNESS, REUSE_STARTS, SETTLED_MS};
use crate::plan::{Fault, Past, Plan};
use rt::sim::disk::Sparing;
use rt::sim::rng::Reseed;
use serde::{Deserialize, Serialize};

/// Everything that decides how a run goes, and what it keeps on the way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Course {
    pub(crate) plan: Plan,
    /// With one, a run also counts its log lines.
    pub(crate) reseed: Option<Reseed>,
    pub(crate) sparing: Option<Sparing>,
    pub(crate) keeps_events: bool,
    /// These two change no event.
    pub(crate) skips_control: bool,
    pub(crate) scouts: bool,
}

/// How far a run has come.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Position {
    pub(crate) now_ns: u64,
    /// It knows what its plan has before this time of the load, and nothing else.
    pub(crate) read_ms: u64,
    /// For each fault that waits in the whole run, how often its cue has come.
    pub(crate) seen: Vec<u64>,
}

/// Where two runs first differ: at the first of these that is reached. `u64::MAX` is never.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Parting {
    /// A time of the load.
    pub(crate) ms: u64,
    /// A time of the world.
    pub(crate) ns: u64,
    /// For each fault that waits in the whole run, an occurrence of its cue.
    pub(crate) nth: Vec<u64>,
}

impl Parting {
    pub(crate) const NEVER: Parting = Parting { ms: u64::MAX, ns: u64::MAX, nth: Vec::new() };
}

impl Position {
    pub(crate) fn is_before(&self, parting: &Parting) -> bool {
        let is_counting = self.seen.iter().zip(&parting.nth).all(|(seen, nth)| seen < nth);
        self.read_ms <= parting.ms && self.now_ns < parting.ns && is_counting
    }
}

/// The earlier of the times of two things, unless they are the same.
fn unless_equal<T: PartialEq>(pair: [Option<T>; 2], time: impl Fn(&T) -> u64) -> u64 {
    let earlier = pair.iter().flatten().map(time).min();
    earlier.filter(|_| pair[0] != pair[1]).unwrap_or(u64::MAX)
}

impl Course {
    /// `None` if they differ from the start.
    pub(crate) fn parting(&self, other: &Course) -> Option<Parting> {
        let both = [self, other];
        let [beginning, others] = both.map(Course::beginning);
        let nth =
            |(one, other): (&Fault, &Fault)| unless_equal([one, other].map(Fault::when), |when| when.nth);
        (beginning == others).then(|| Parting {
            ms: first_difference_ms([&self.plan, &other.plan]),
            ns: unless_equal(both.map(|course| course.reseed), |reseed| reseed.at_ns)
                .min(unless_equal(both.map(|course| course.sparing.as_ref()), |sparing| sparing.at_ns)),
            nth: self.for_the_whole_run().zip(other.for_the_whole_run()).map(nth).collect(),
        })
    }

    pub(crate) fn for_the_whole_run(&self) -> impl Iterator<Item = &Fault> {
        self.plan.faults.iter().filter(|fault| fault.is_for_the_whole_run())
    }

    /// All that a run knows from its start.
    fn beginning(&self) -> impl PartialEq {
        let Course { plan, reseed, keeps_events, .. } = self;
        let is_read_later = |name: &str| {
            Past::KNOBS.contains(&name)
                || [AFTER_DISK_ERROR, SETTLED_MS.name].contains(&name)
                || [REUSE_STARTS.name, NEW_RANDOMNESS.name, AIMS.name].contains(&name)
                    && plan.past().is_some()
        };
        let knobs = Vec::from_iter(plan.knobs.iter().filter(|(name, _)| !is_read_later(name)));
        let uncounted = |fault: &Fault| fault.when().map(|when| fault.clone().aimed(&when.nth(1)));
        let waiting = Vec::from_iter(self.for_the_whole_run().map(uncounted));
        (&plan.scenario, plan.start(), knobs, waiting, reseed.is_some(), keeps_events)
    }
}

/// The faults that begin during the load, in their order.
fn timed(plan: &Plan) -> Vec<&Fault> {
    let mut faults = Vec::from_iter(plan.faults.iter().filter(|fault| !fault.is_for_the_whole_run()));
    faults.sort_by_key(|fault| fault.at_ms);
    faults
}

fn first_difference_ms(plans: [&Plan; 2]) -> u64 {
    let own_future = plans.map(|plan| {
        Some((
            plan.past()?.branch_ms,
            plan.seed,
            plan.world,
            [REUSE_STARTS, NEW_RANDOMNESS, AIMS].map(|it| plan.knobs.get(it.name)),
        ))
    });
    let end_ms =
        unless_equal(plans.map(|plan| Some((plan.duration_ms, plan.knobs.get(AFTER_DISK_ERROR)))), |it| it.0);
    let [one, other] = plans.map(timed);
    let pairs = (0..one.len().max(other.len())).map(|place| [one.get(place), other.get(place)]);
    let faults = pairs.map(|pair| unless_equal(pair, |fault| fault.at_ms));
    // How long one of these waits depends on the end of the load.
    let knows_the_end =
        |fault: &&&Fault| end_ms < u64::MAX && fault.when().is_some_and(|when| when.cue.is_point());
    let others = [
        unless_equal(own_future, |(branch_ms, ..)| *branch_ms),
        unless_equal(plans.map(|plan| plan.past()?.written_back_ms), |ms| *ms),
        unless_equal(plans.map(Plan::settling_ms), |(from_ms, _)| *from_ms),
    ];
    faults
        .chain(others)
        .chain(one.iter().filter(knows_the_end).map(|fault| fault.at_ms))
        .fold(end_ms, u64::min)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::{Cue, FaultKind, When, WorldKnobs};

    fn course(seed: u64, times: &[u64]) -> Course {
        let pause =
            |at_ms: &u64| Fault { at_ms: *at_ms, for_ms: 10, kind: FaultKind::Pause { node: "a".into() } };
        let (faults, world, knobs) =
            (times.iter().map(pause).collect(), WorldKnobs::of_seed(seed), Default::default());
        let world = WorldKnobs { buggify: false, ..world };
        let plan = Plan { scenario: "s".into(), seed, duration_ms: 900, world, knobs, faults };
        Course { plan, reseed: None, sparing: None, keeps_events: false, skips_control: false, scouts: false }
    }

    fn after(course: Course, past: Past) -> Course {
        Course { plan: course.plan.after(past), ..course }
    }

    #[test]
    fn plans_part_at_the_first_thing_that_one_of_them_lacks() {
        let ms = |one: &Course, other: &Course| {
            assert_eq!(one.parting(other), other.parting(one));
            one.parting(other).map(|parting| parting.ms)
        };
        let whole = course(1, &[500, 100, 300]);
        assert_eq!(whole.parting(&whole), Some(Parting::NEVER));
        assert_eq!(ms(&whole, &course(1, &[100, 500])), Some(300));
        assert_eq!(ms(&whole, &course(1, &[100, 300])), Some(500));
        let shorter = Course { plan: Plan { duration_ms: 600, ..whole.plan.clone() }, ..whole.clone() };
        assert_eq!(ms(&whole, &shorter), Some(600));
        let mut patient = whole.clone();
        patient.plan.knobs.insert(AFTER_DISK_ERROR.into(), 1);
        assert_eq!(ms(&whole, &patient), Some(900));
        let short = |times| {
            let mut course = course(1, times);
            course.plan.knobs.insert(SETTLED_MS.name.into(), 50);
            course.plan.faults[0] = course.plan.faults[0].clone().aimed(&When::new(Cue::Message));
            course
        };
        let long = Course { plan: short(&[100, 500]).plan.without(&[SETTLED_MS]), ..whole.clone() };
        assert_eq!(ms(&long, &short(&[100, 500])), Some(500));
        assert_eq!(ms(&short(&[100]), &short(&[100, 500])), Some(100));
        assert_eq!(ms(&whole, &course(2, &[500, 100, 300])), None);
        assert_eq!(ms(&whole, &Course { keeps_events: true, ..whole.clone() }), None);

        let grown = after(whole.clone(), Past::grown(0, 5000));
        assert_eq!(ms(&grown, &after(course(2, &[100]), Past::grown(0, 5000))), Some(5000));
        assert_eq!(ms(&grown, &after(course(1, &[]), Past::grown(0, 9000))), Some(2500));
        assert_eq!(ms(&grown, &after(whole.clone(), Past::young(0))), Some(0));
        let reusing = |mut course: Course| {
            course.plan.knobs.insert(REUSE_STARTS.name.into(), 1);
            course
        };
        assert_eq!(
            (ms(&grown, &reusing(grown.clone())), ms(&whole, &reusing(whole.clone()))),
            (Some(5000), None)
        );
        assert_eq!(ms(&grown, &after(whole, Past::grown(25, 5000))), None);
    }

    #[test]
    fn crash_points_and_other_seeds_part_when_they_come() {
        let at = |nth, at_ns| {
            let mut course = Course { reseed: Some(Reseed { at_ns, seed: 3 }), ..course(1, &[]) };
            course.plan.faults.push(Fault::crash_point("a", nth));
            course
        };
        let parting = at(7, 50).parting(&at(9, 80)).unwrap();
        assert_eq!(parting, Parting { ms: u64::MAX, ns: 50, nth: vec![7] });
        let is_before =
            |now_ns, seen| Position { now_ns, read_ms: 900, seen: vec![seen] }.is_before(&parting);
        assert_eq!([is_before(49, 6), is_before(50, 6), is_before(49, 7)], [true, false, false]);
    }
}
