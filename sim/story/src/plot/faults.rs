//! Each fault, what it has hit, and what the program did next.

use super::calls::mishap_of;
use super::violation::Subject;
use super::{Plot, Weight};
use crate::damage::lost_path;
use crate::facts::{Fault, Violation, What};
use crate::run::{Id, Source};
use crate::words::units::instant;
use reports::story::Tone;
use seedstorm_plan::model::{Call, Property, Restart};
use seedstorm_plan::{Family, Kind};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// Up to so many, each has a line: in a minimized plan, each matters.
pub(super) const MOST_FAULTS: usize = 6;
/// Of more, so many have a line, and so many others are named in a note.
const OF_MANY: (usize, usize) = (3, 12);
/// Tell the calls that a full disk fails from those of another fault at the same time.
const LACKS_ROOM: [&str; 2] = ["No space", "room"];
/// A fault that comes so near a line of the story is told before others.
const SOON_NS: u64 = 20_000_000;

/// The calls that a fault makes fail, as facts name them.
fn calls_of(fault: &Fault) -> &'static [&'static str] {
    match fault.fails() {
        Some(Call::Request) => &["request"],
        Some(Call::Lookup) => &["lookup"],
        Some(Call::Sync) => &["sync"],
        Some(Call::Read) => &["read"],
        Some(Call::Write) => &["write", "create", "open", "rename", "remove", "resize"],
        None => &[],
    }
}

impl Plot<'_> {
    /// Call it when the other lines are known, since they say which faults matter.
    pub(super) fn tell_faults(&mut self, violation: &Violation, subject: &Subject<'_>) {
        let (run, failures) = (self.run, self.failures());
        let decides = |place: usize| self.novelties.deciding == Some(place);
        // One that has waited for a call in vain has done nothing.
        let counts = |(place, fault): &(usize, &Fault)| {
            fault.from_ns <= violation.at_ns.unwrap_or(run.facts.end_ns)
                && (mishap_of(fault).is_none() || !failures[*place].is_empty() || decides(*place))
        };
        let rank = |(place, fault): (usize, &'_ Fault)| {
            let is_near = self.is_near_a_line(fault, &failures[place]);
            (fault.from_ns <= self.seen_ns, is_near, decides(place), fault.from_ns, place)
        };
        let mut faults = Vec::from_iter(run.facts.faults.iter().enumerate().filter(counts).map(rank));
        faults.sort_unstable_by(|one, other| other.cmp(one));
        let mut others = BTreeSet::new();
        for (number, &(_, _, decides, _, place)) in faults.iter().enumerate() {
            let is_main = number == 0 || decides || faults.len() <= 2;
            if is_main || number < OF_MANY.0 || faults.len() <= MOST_FAULTS {
                self.most_lines += usize::from(number >= 2);
                self.tell_fault(place, &failures[place], subject, is_main);
            } else {
                others.insert(place);
            }
        }
        self.note_other_faults(&others);
    }

    fn is_near_a_line(&self, fault: &Fault, failures: &[Id]) -> bool {
        let run = self.run;
        let moments = [fault.from_ns].into_iter().chain(failures.iter().map(|id| run.at(*id)));
        let mut near = moments
            .flat_map(|at_ns| self.beats.range(run.between(at_ns.saturating_sub(SOON_NS), at_ns + SOON_NS)));
        near.any(|(id, beat)| beat.weight >= Weight::Odd && fault.machines.contains(&run.events[*id].machine))
    }

    fn note_other_faults(&mut self, places: &BTreeSet<usize>) {
        let run = self.run;
        let name = |place: &usize| {
            let id = run.find(Source::Fault(*place))?;
            Some(format!("{} of {} at {}", run.facts.faults[*place].kind, run.who(id), instant(run.at(id))))
        };
        let mut names = Vec::from_iter(places.iter().take(OF_MANY.1).filter_map(name));
        names.extend((places.len() > OF_MANY.1).then(|| format!("{} more", places.len() - OF_MANY.1)));
        self.notes.extend((!names.is_empty()).then(|| format!("The other faults: {}.", names.join("; "))));
    }

    /// By fault, the calls that it has made fail.
    fn failures(&self) -> Vec<Vec<Id>> {
        let (run, mut taken) = (self.run, BTreeSet::new());
        let of = |fault: &Fault| {
            let (calls, mishap) = (calls_of(fault), mishap_of(fault));
            let is_its = |id: &Id| {
                let Some(What::CallFails { call, about, result }) = run.what(*id) else { return false };
                let is_there = |machine: &usize| {
                    *machine == run.events[*id].machine || mishap.is_some() && run.name(*machine) == about
                };
                let lacks_room = LACKS_ROOM.iter().any(|words| result.contains(words));
                calls.contains(&call.as_str())
                    && mishap.is_none_or(|words| result.contains(words))
                    && (call == "sync" || fault.has(Property::FillsDisk) == lacks_room)
                    && fault.machines.iter().any(is_there)
            };
            let mut all =
                run.between(fault.from_ns, if calls.is_empty() { 0 } else { fault.to_ns }).filter(is_its);
            // These hit a single call each, and several may wait at once.
            let hits_one = mishap.is_some() && !fault.is(Kind::ErrorReply);
            if hits_one { Vec::from_iter(all.find(|id| taken.insert(*id))) } else { all.collect() }
        };
        run.facts.faults.iter().map(of).collect()
    }

    /// The one that has most to do with the story, and what followed.
    fn tell_failure(&mut self, fault: &Fault, failures: &[Id], is_main: bool) {
        let is_followed =
            |id: &&Id| self.request_at(**id).is_some_and(|request| self.beats.contains_key(&request));
        let longest = failures
            .iter()
            .min_by_key(|id| Reverse(self.request_at(**id).map(|it| self.wait_ns(it).unwrap_or(u64::MAX))));
        let Some(&failure) = failures.iter().find(is_followed).or(longest) else { return };
        let again = (failures.len() > 1).then(|| format!(" ({} such calls in all)", failures.len()));
        let text = self.lost_close_in_words(failure);
        self.add(failure, Weight::Frame).remarking(again.unwrap_or_default()).text = text;
        match self.request_at(failure) {
            Some(request) => {
                self.add(request, Weight::Key);
                if is_main {
                    self.tell_sender(request, fault);
                }
            }
            None if is_main && !fault.is(Kind::FailedLookup) => self.tell_next_of_thread(failure),
            None => {}
        }
        if fault.cuts_power() {
            self.tell_loss_after(fault, failure);
        }
    }

    /// The power loss that is a part of a `failed_sync`, if it takes anything.
    fn tell_loss_after(&mut self, fault: &Fault, failure: Id) {
        let run = self.run;
        let Some(What::CallFails { about, .. }) = run.what(failure) else { return };
        let is_its = |id: &Id| {
            fault.machines.contains(&run.events[*id].machine)
                && run.what(*id).and_then(lost_path) == Some(about)
        };
        if let Some(loss) =
            run.between(run.at(failure), fault.to_ns).find(is_its).filter(|id| self.may_blame(*id))
        {
            self.add(loss, Weight::Context);
        }
        if let Some(loss) = self.join_loss(fault, "loses power") {
            self.add(loss, Weight::Frame);
        }
    }

    /// Where what it did says more than its own line would, that is told in its place.
    fn tell_fault(&mut self, place: usize, failures: &[Id], subject: &Subject<'_>, is_main: bool) {
        let (run, fault, weight) = (self.run, &self.run.facts.faults[place], Weight::Frame);
        let is_jump = |id: &Id| {
            matches!(run.what(*id), Some(What::Clock { from: Some(_), .. }))
                && !run.involves_client(*id)
                && (fault.machines.is_empty() || fault.machines.contains(&run.events[*id].machine))
        };
        let moves_clocks = fault.known_kind().is_some_and(|kind| kind.family() == Family::Clock);
        if !failures.is_empty() {
            self.tell_failure(fault, failures, is_main);
        } else if let Some(jump) =
            run.between(fault.from_ns, fault.from_ns).find(is_jump).filter(|_| moves_clocks)
        {
            let all = run.find(Source::Fault(place)).filter(|_| fault.has(Property::PassesTime));
            let text = run.text(jump);
            self.add(all.unwrap_or(jump), weight).saying(if all.is_some() {
                text.replace("its clock jumps", "time passes: all clocks jump")
            } else {
                text
            });
        } else if !fault.is(Kind::Preemption) || !self.tell_stalls(fault, subject) {
            let Some(id) = run.find(Source::Fault(place)) else { return };
            let sentence = run.text(id);
            match (fault.cuts_power() && fault.machines.len() == 1)
                .then(|| self.join_loss(fault, &sentence))
                .flatten()
            {
                Some(loss) => self.add(loss, weight),
                None if mishap_of(fault).is_some() => {
                    self.add(id, weight).remarking(", but no call is hit".into())
                }
                None => {
                    let damage = self.damage_in_words(fault);
                    self.add(id, weight).remarking(damage)
                }
            };
            let is_call = |id: &Id| {
                run.events[*id].to == Some(run.events[*id].machine)
                    && run.message(*id).is_some_and(|it| it.is_request)
            };
            // An operator's last request is the one that has had its effect.
            let last = run
                .between(fault.from_ns, fault.to_ns)
                .rev()
                .filter(|_| fault.is(Kind::Operation))
                .find(is_call);
            last.into_iter().for_each(|last| _ = self.add(last, Weight::Odd));
            // What wakes up just before a violation has a part in it.
            let wakes = fault.has(Property::Freezes)
                && self.seen_ns.checked_sub(fault.to_ns).is_some_and(|ns| ns < 10 * SOON_NS);
            run.find(Source::FaultEnd(place))
                .filter(|_| wakes)
                .into_iter()
                .for_each(|end| _ = self.add(end, Weight::Key));
        }
    }

    /// Tells a power loss in one line with what it has taken, if that is told.
    fn join_loss(&mut self, fault: &Fault, words: &str) -> Option<Id> {
        let run = self.run;
        let is_loss = |id: &Id| {
            run.what(*id).and_then(lost_path).is_some() && fault.machines.contains(&run.events[*id].machine)
        };
        let until_ns = if fault.restart() == Some(Restart::AtOnce) { fault.from_ns } else { fault.to_ns };
        let (loss, beat) = self
            .beats
            .range_mut(run.between(fault.from_ns, until_ns))
            .filter(|(id, _)| is_loss(id))
            .max_by_key(|(_, beat)| beat.weight)?;
        let words = if until_ns == fault.from_ns { words } else { "loses power" };
        beat.saying(format!("{words}: {}", run.text(*loss)));
        Some(*loss)
    }

    /// What the thread whose call has failed does next shows whether it has noticed.
    fn tell_next_of_thread(&mut self, failure: Id) {
        let (run, event) = (self.run, self.run.events[failure]);
        let is_its =
            |id: &Id| (run.events[*id].machine, run.events[*id].thread) == (event.machine, event.thread);
        let next = (failure + 1..run.events.len()).filter(is_its).filter(|id| run.tone(*id) == Tone::Plain);
        for (id, weight) in next.zip([Weight::Odd, Weight::Step]) {
            self.add(run.request_of(id), weight);
        }
    }
}
