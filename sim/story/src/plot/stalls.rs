//! Which stalls of a preemption are told.
//!
//! A race takes two: a stall does harm if another thread gets ahead meanwhile. And it comes before its harm. So the
//! story has the last stall, up to the operation that went wrong, during which another thread was seen at work. Work in
//! memory is not recorded, so it also has the nearest stall of all.

use super::violation::Subject;
use super::{Plot, WIDTH, Weight};
use crate::facts::{Fault, What};
use crate::run::Id;
use crate::words::file_of;
use std::cmp::Reverse;
use std::collections::BTreeSet;

impl Plot<'_> {
    /// False if it has stalled nobody in time.
    pub(super) fn tell_stalls(&mut self, fault: &Fault, subject: &Subject<'_>) -> bool {
        let (run, seen_ns) = (self.run, self.seen_ns);
        let stall = |id| match run.what(id)? {
            what @ What::Stalls { for_ns, .. } if !what.is_wait_in_a_call() => Some((id, *for_ns)),
            _ => None,
        };
        let own = run.between(fault.from_ns, fault.to_ns.min(seen_ns));
        let own = own.filter(|id| fault.machines.contains(&run.events[*id].machine));
        let mut all = Vec::from_iter(own.filter_map(stall));
        // The read that lacks a write only shows what has happened.
        let wronged = subject.operations.iter().take(if subject.is_loss { 1 } else { usize::MAX });
        let spans = Vec::from_iter(wronged.map(|it| (it.begin_ns, it.end_ns.unwrap_or(seen_ns))));
        all.sort_by_cached_key(|&(id, for_ns)| {
            let (from_ns, to_ns) = (run.at(id), run.at(id) + for_ns);
            let distance = |&(begin_ns, end_ns): &(u64, u64)| {
                (from_ns > end_ns, begin_ns.saturating_sub(to_ns).max(from_ns.saturating_sub(end_ns)))
            };
            (
                spans.iter().map(distance).min().unwrap_or_else(|| distance(&(seen_ns, seen_ns))),
                Reverse(for_ns),
            )
        });
        let Some(&(nearest, _)) = all.first() else { return false };
        let overtaken = all.iter().find_map(|&(id, for_ns)| Some((id, self.rival_deed(id, for_ns)?)));
        if let Some((id, deed)) = overtaken {
            let does = match (run.events[deed].to, run.printed(deed)) {
                (Some(to), _) => format!("sends to {}: ", run.name(to)),
                (_, Some(_)) if run.payloads => "prints: ".to_owned(),
                _ => String::new(),
            };
            let words = self.write_in_words(deed).unwrap_or_else(|| run.brief(deed, WIDTH / 2));
            self.add(id, Weight::Frame).remarking(format!(", while another one {does}{words}"));
        }
        self.add(nearest, if overtaken.is_some() { Weight::Odd } else { Weight::Frame });
        if all.len() > 2 {
            self.notes.push(format!(
                "Threads of {} were preempted {} times by then, and a stall that is not shown may matter too.",
                run.name(run.events[nearest].machine),
                all.len()
            ));
        }
        true
    }

    /// What another thread does during a stall; if it can be, to a file that the stalled one changes too.
    fn rival_deed(&self, stall: Id, for_ns: u64) -> Option<Id> {
        let (run, event) = (self.run, self.run.events[stall]);
        let is_there = |id: &Id| run.events[*id].machine == event.machine;
        let file = |id: Id| run.what(id).and_then(file_of).map(|(file, _)| file);
        let is_rivals = |id: &Id| {
            run.events[*id].thread.is_some_and(|thread| Some(thread) != event.thread)
                && (file(*id).is_some() || run.payload(*id).is_some())
        };
        let during = stall + 1..run.between(0, (event.at_ns + for_ns).saturating_sub(1)).end;
        let deeds = Vec::from_iter(during.filter(is_there).filter(is_rivals));
        if deeds.is_empty() {
            return None;
        }
        let own = run.all().filter(is_there).filter(|id| run.events[*id].thread == event.thread);
        let own_files = BTreeSet::from_iter(own.filter_map(file));
        let is_shared = |id: Id| file(id).is_some_and(|file| own_files.contains(&file));
        deeds.into_iter().min_by_key(|id| (!is_shared(*id), !self.related.contains(id)))
    }
}
