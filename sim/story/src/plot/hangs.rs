//! Which machines are stuck, and what their threads wait for.

use super::{Plot, WIDTH, Weight};
use crate::compat::seconds_waited;
use crate::dumps::Wait;
use crate::run::Id;
use crate::words::units::{clip, count, duration};
use reports::story::{Stacks, Thread};
use std::collections::BTreeMap;

/// The sorts of threads that get a note, and the machines that do.
const MOST_THREADS: usize = 2;
const MOST_MACHINES: usize = 3;

impl Plot<'_> {
    /// Those that have given up a request, and then those that have stopped answering.
    pub(super) fn tell_stuck_machines(&mut self) {
        let run = self.run;
        for (lapse, weight) in self.novelties.lapses.iter().zip([Weight::Key, Weight::Step]) {
            let silence = duration(self.seen_ns.saturating_sub(run.at(lapse.last)));
            let remark = format!(" (the last of {} like it: none follows in {silence})", lapse.times);
            self.add(lapse.last, weight).remarking(remark);
        }
        let senders = self.novelties.lapses.iter().map(|lapse| run.events[lapse.last].machine);
        let unanswered = self.unanswered_for_good();
        for machine in senders.chain(unanswered.iter().filter_map(|id| run.events[*id].to)) {
            if !self.stuck.contains(&run.name(machine)) {
                self.stuck.push(run.name(machine));
            }
        }
    }

    /// For each two machines, the first request after the last one that was answered, if that is long ago and the
    /// sender has not given up. Those of clients come last: they see only the consequence.
    fn unanswered_for_good(&self) -> Vec<Id> {
        let (run, Some(half_time_ns)) = (self.run, self.run.half_time_ns()) else { return Vec::new() };
        let mut open = BTreeMap::new();
        for id in run.between(0, self.seen_ns).filter(|id| run.message(*id).is_some_and(|it| it.is_request)) {
            let pair = (run.events[id].machine, run.events[id].to);
            if run.is_unanswered(id) {
                open.entry(pair).or_insert((id, id)).1 = id;
            } else {
                open.remove(&pair);
            }
        }
        let lasts = |&(first, last): &(Id, Id)| {
            run.at(first) < half_time_ns && (run.at(last) >= half_time_ns || self.wait_ns(last).is_none())
        };
        let mut firsts = Vec::from_iter(open.into_values().filter(lasts).map(|(first, _)| first));
        firsts.sort_by_key(|id| (run.involves_client(*id), *id));
        firsts
    }

    /// The most telling process comes first, and so do its most telling threads.
    pub(super) fn note_threads(&mut self) {
        // A program that answers with errors does not hang.
        if self.novelties.lapses.is_empty()
            && self.beats.iter().any(|(id, beat)| {
                beat.weight >= Weight::Odd
                    && self.run.is_answer_to_client(*id)
                    && self.run.message(*id).is_some_and(|it| it.is_error)
            })
        {
            return;
        }
        let mut all = Vec::from_iter(self.run.facts.stacks.iter().flat_map(|stacks| {
            let threads = if stacks.own_threads.is_empty() { &stacks.threads } else { &stacks.own_threads };
            threads.iter().map(move |thread| (stacks, thread))
        }));
        all.sort_by_key(|(stacks, thread)| (self.is_idle(stacks, thread), thread.own_frame.is_none()));
        let mut chosen = Vec::new();
        for (number, machine) in self.stuck.iter().take(MOST_MACHINES).enumerate() {
            let own = all.iter().filter(|(stacks, _)| stacks.machine == *machine);
            chosen.extend(own.take(if number == 0 { MOST_THREADS } else { 1 }));
        }
        if chosen.is_empty() {
            chosen.extend(all.iter().filter(|(_, thread)| thread.own_frame.is_some()).take(MOST_THREADS));
        }
        self.notes.extend(chosen.into_iter().map(|(stacks, thread)| waiting(stacks, thread)));
    }

    /// The threads of a pool wait for work as for a lock. One that has done so since before the faults is such.
    fn is_idle(&self, stacks: &Stacks, thread: &Thread) -> bool {
        let since_ns =
            seconds_waited(thread, Wait::FUTEX).map(|it| stacks.at_ns.saturating_sub(it * 1_000_000_000));
        since_ns.zip(self.run.facts.faults.first()).is_some_and(|(since_ns, fault)| since_ns < fault.from_ns)
    }

    /// All of them, those of the machines that are stuck first.
    pub(crate) fn stacks(&self) -> Vec<Stacks> {
        let mut all = self.run.facts.stacks.clone();
        all.sort_by_key(|stacks| {
            self.stuck.iter().position(|it| *it == stacks.machine).unwrap_or(usize::MAX)
        });
        all
    }
}

fn waiting(stacks: &Stacks, thread: &Thread) -> String {
    let frame = thread.own_frame.and_then(|place| thread.frames.get(place));
    let frame = frame.map(|frame| format!("in {frame}, ")).unwrap_or_default();
    let others =
        (thread.count > 1).then(|| format!(" and {} like it", count(u64::from(thread.count - 1), "other")));
    let (machine, name, others) = (&stacks.machine, &thread.name, others.unwrap_or_default());
    clip(&format!("On {machine}, {name}{others}: {frame}waiting for {}.", thread.waits_for), WIDTH * 3 / 2)
}
