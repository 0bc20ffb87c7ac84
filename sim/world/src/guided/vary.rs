//! A plan like another one.
//!
//! What is new in it was drawn for the same machines, so that it can be carried out wherever the old one could.

use super::Source;
use crate::plan::{Fault, Kind, Plan};
use rt::sim::rng::Rng;

/// Faults at most, unless the old plan had more: twice as many as most scenarios draw.
const MOST_FAULTS: usize = 24;

/// How many variations repeat the run up to some moment, and go on otherwise.
const REPEATED: f64 = 0.25;

/// How many of those that do not repeat it schedule their tasks by priorities.
const PRIORITIES: f64 = 0.33;

/// How soon after a rare edge the first fault of a branch begins, at the latest: what the edge began is still under way.
const AT_ONCE_MS: u64 = 100;

/// Kinds that make a machine, a link or a disk slower than the others.
const SLOW: [Kind; 3] = [Kind::SlowCpu, Kind::SlowLink, Kind::SlowDisk];

/// A variation of `plan`, which has perhaps something of `other`.
pub(super) fn vary(plan: &Plan, other: &Plan, source: &dyn Source, rng: &mut Rng) -> Plan {
    let most = plan.faults.len().max(MOST_FAULTS);
    let mut varied = Varied { plan: plan.clone(), other, source, rng };
    if plan.faults.is_empty() {
        varied.reseed();
        varied.reschedule();
    } else if varied.rng.chance(REPEATED) {
        varied.redraw_the_end();
    } else {
        // What is rare is rarely one step away.
        let changes = 2u64 << varied.rng.below(3);
        (0..changes).for_each(|_| varied.change());
        if varied.rng.chance(0.5) {
            varied.reseed();
        }
        varied.reschedule();
    }
    while varied.plan.faults.len() > most {
        let place = varied.place();
        varied.plan.faults.remove(place);
    }
    varied.plan.faults.sort_by_key(|fault| fault.at_ms);
    source.restrict(&mut varied.plan);
    varied.plan
}

/// A plan whose run is that of `plan` until `at_ms`, and meets other faults from then on, one of them at once. Any
/// variation if no fault begins so late: the load may have ended with the last one.
pub(super) fn branch(plan: &Plan, at_ms: u64, source: &dyn Source, rng: &mut Rng) -> Plan {
    let Some(first) = plan.faults.iter().position(|fault| fault.at_ms > at_ms) else {
        return vary(plan, plan, source, rng);
    };
    let mut varied = Varied { plan: plan.clone(), other: plan, source, rng };
    let (from, end) = (at_ms + 1, plan.duration_ms.max(at_ms + 1));
    for place in (first..plan.faults.len()).filter(|place| plan.faults[*place].at_ms > at_ms) {
        let fault = varied.drawn_one(source.kinds()).unwrap_or_else(|| plan.faults[place].clone());
        let latest = if place == first { end.min(from + AT_ONCE_MS) } else { end };
        varied.plan.faults[place] = Fault { at_ms: varied.rng.between(from, latest), ..fault };
    }
    varied.plan.faults.sort_by_key(|fault| fault.at_ms);
    source.restrict(&mut varied.plan);
    varied.plan
}

/// A plan on its way. It never loses its last fault: without any, other laws hold.
struct Varied<'a> {
    plan: Plan,
    other: &'a Plan,
    source: &'a dyn Source,
    rng: &'a mut Rng,
}

impl Varied<'_> {
    fn change(&mut self) {
        let place = self.place();
        match self.rng.below(12) {
            0 => self.plan.faults[place].at_ms = self.moment(),
            1 => self.stretch(place),
            2 => self.redraw(place),
            3 => self.remove(place),
            4 => self.repeat(place),
            5 => self.hurry(),
            6 => self.splice(),
            7 => self.take_turns(),
            _ => self.add(),
        }
    }

    /// The same faults in another history: latencies, scheduling, what clients do.
    fn reseed(&mut self) {
        self.plan.seed = seed(self.rng);
    }

    /// Tasks by priorities, or at random. Bugs of order seldom need more than three changes (PCT; Burckhardt and others:
    /// "A Randomized Scheduler with Probabilistic Guarantees of Finding Bugs", 2010).
    fn reschedule(&mut self) {
        self.plan.world.priority_changes = self.rng.chance(PRIORITIES).then(|| self.rng.below(4) as u32);
    }

    /// Other faults from one of them on: until then the run goes as it did.
    fn redraw_the_end(&mut self) {
        let (place, end) = (self.place(), self.plan.duration_ms);
        let from = self.plan.faults[place].at_ms;
        let mut drawn = self.drawn(self.source.kinds()).into_iter();
        for fault in self.plan.faults.iter_mut().filter(|fault| fault.at_ms >= from) {
            let Some(new) = drawn.next() else { break };
            *fault = Fault { at_ms: self.rng.between(from, end), ..new };
        }
    }

    /// Another length.
    fn stretch(&mut self, place: usize) {
        if let Some(new) = self.drawn_one(self.source.kinds()) {
            self.plan.faults[place].for_ms = new.for_ms;
        }
    }

    /// The same kind with other machines, and harder or softer.
    fn redraw(&mut self, place: usize) {
        if let Some(new) = self.drawn_one(vec![self.plan.faults[place].kind.name()]) {
            let old = &mut self.plan.faults[place];
            let new = Fault { kind: new.kind, ..*old };
            // A trigger of a system file cannot be drawn again.
            *old = match old.when().filter(|when| !when.cue.is_point()) {
                Some(when) => new.aimed(&when),
                None => new,
            };
        }
    }

    fn remove(&mut self, place: usize) {
        if self.plan.faults.len() > 1 {
            self.plan.faults.remove(place);
        }
    }

    /// The same again when it is over.
    fn repeat(&mut self, place: usize) {
        let mut fault = self.plan.faults[place].clone();
        let pause_ms = self.rng.below(2000);
        fault.at_ms = (fault.at_ms + fault.for_ms + pause_ms).min(self.plan.duration_ms);
        self.plan.faults.push(fault);
    }

    /// All of it earlier, so that something may follow.
    fn hurry(&mut self) {
        let percent = self.rng.between(30, 90);
        self.plan.faults.iter_mut().for_each(|fault| fault.at_ms = fault.at_ms * percent / 100);
    }

    /// From some moment on as in the other plan, as far as that can be carried out here.
    fn splice(&mut self) {
        let from = self.rng.below(self.plan.duration_ms);
        let mut alone = Plan { faults: Vec::new(), ..self.plan.clone() };
        let mut taken = self.other.faults.clone();
        taken.retain(|fault| {
            alone.faults = vec![fault.clone()];
            fault.at_ms >= from && self.source.check(&alone).is_ok()
        });
        if !taken.is_empty() {
            self.plan.faults.retain(|fault| fault.at_ms < from);
            self.plan.faults.extend(taken);
        }
    }

    /// One machine, link or disk after the other is the slowest, with three changes at most over the whole load: what
    /// priorities are to the tasks of one process.
    fn take_turns(&mut self) {
        let mut kinds = self.source.kinds();
        kinds.retain(|kind| SLOW.map(Kind::name).contains(kind));
        let Some(kind) = self.rng.pick(&kinds).copied() else { return };
        let (changes, end) = (self.rng.below(4), self.plan.duration_ms);
        let mut moments = vec![0, end];
        moments.extend((0..changes).map(|_| self.rng.below(end)));
        moments.sort_unstable();
        moments.dedup();
        for turn in moments.windows(2) {
            let slow = self.drawn_one(vec![kind]);
            let (at_ms, for_ms) = (turn[0], turn[1] - turn[0]);
            self.plan.faults.extend(slow.map(|slow| Fault { at_ms, for_ms, ..slow }));
        }
    }

    fn add(&mut self) {
        if let Some(new) = self.drawn_one(self.source.kinds()) {
            let at_ms = self.moment();
            self.plan.faults.push(Fault { at_ms, ..new });
        }
    }

    fn place(&mut self) -> usize {
        self.rng.below(self.plan.faults.len() as u64) as usize
    }

    /// When something may begin: half of the time while a fault lasts.
    fn moment(&mut self) -> u64 {
        let (first, last) = (self.plan.duration_ms / 20, self.plan.duration_ms);
        let during = if self.rng.chance(0.5) { self.rng.pick(&self.plan.faults) } else { None };
        let (from, to) = during.map_or((first, last), |fault| (fault.at_ms, fault.at_ms + fault.for_ms));
        self.rng.between(from, to.min(last))
    }

    /// Faults of these kinds for this plan.
    fn drawn(&mut self, kinds: Vec<&'static str>) -> Vec<Fault> {
        self.source.faults(&Plan { seed: seed(self.rng), ..self.plan.clone() }, kinds)
    }

    fn drawn_one(&mut self, kinds: Vec<&'static str>) -> Option<Fault> {
        let drawn = self.drawn(kinds);
        self.rng.pick(&drawn).cloned()
    }
}

/// A seed that a file can hold and a person can type.
fn seed(rng: &mut Rng) -> u64 {
    rng.below(1 << 32)
}
