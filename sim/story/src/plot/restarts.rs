//! Programs that start again, and who had stopped them.

use super::faults::MOST_FAULTS;
use super::{Plot, Weight};
use crate::compat::{Ending, Exit};
use crate::facts::{Fault, What};
use crate::operations::is_near;
use crate::run::Id;
use crate::words::units::{duration, instant};
use seedstorm_plan::model::{Call, Restart};
use std::collections::BTreeMap;

impl Plot<'_> {
    pub(super) fn tell_restarts(&mut self) {
        let run = self.run;
        let is_start =
            |id: &Id| matches!(run.what(*id), Some(What::Starts { .. })) && !run.involves_client(*id);
        let faults_began_ns = run.facts.faults.first().map_or(u64::MAX, |fault| fault.from_ns);
        // A spare machine may start for the first time among the faults.
        let mut latest = BTreeMap::new();
        let starts = run.between(0, self.seen_ns).filter(is_start);
        let mut lives =
            Vec::from_iter(starts.filter_map(|id| Some((latest.insert(run.events[id].machine, id)?, id))));
        lives.retain(|(_, next)| run.at(*next) >= faults_began_ns);
        for (&(start, next), weight) in lives.iter().rev().zip([Weight::Step, Weight::Context]) {
            let (words, weight) = match self.stop_by_a_fault(next).or_else(|| self.own_end(start, next)) {
                Some(words) => (words, weight),
                // No other line tells of this stop.
                None => match self.stop_after_the_faults(next) {
                    Some(words) => (words, Weight::Odd),
                    None => ("starts again".into(), weight),
                },
            };
            self.add(next, weight).saying(words);
        }
    }

    fn stop_by_a_fault(&self, next: Id) -> Option<String> {
        let (faults, event) = (&self.run.facts.faults, self.run.events[next]);
        let words = |fault: &Fault| {
            let (kind, is_over) = (&*fault.kind, is_near(fault.to_ns, event.at_ns));
            let is_there = fault.machines.is_empty() || fault.machines.contains(&event.machine);
            if !is_there || !is_over && !(fault.from_ns..fault.to_ns).contains(&event.at_ns) {
                return None;
            }
            Some(match fault.restart()? {
                Restart::Afterwards if !is_over => return None,
                Restart::Afterwards if fault.cuts_power() => "starts again after a power loss".to_owned(),
                Restart::Beforehand | Restart::Afterwards => format!("is restarted as a part of the {kind}"),
                _ if faults.len() > MOST_FAULTS => {
                    format!("starts again after the {kind} of {}", instant(fault.from_ns))
                }
                // The fault's own line says that it stops the program.
                Restart::AtOnce | Restart::Meanwhile => "starts again".to_owned(),
            })
        };
        faults.iter().find_map(words)
    }

    /// The ends of its children are recorded too. Their process ids are higher.
    fn own_end(&self, start: Id, next: Id) -> Option<String> {
        let run = self.run;
        let life = (start..next).filter(|id| run.events[*id].machine == run.events[next].machine);
        let first = life.clone().filter_map(|id| run.events[id].thread).min().map_or(u64::MAX, u64::from);
        let ends = Vec::from_iter(life.clone().filter_map(|id| Some((id, run.what(id)?.exit()?))));
        let own = ends.iter().find(|(_, exit)| exit.pid.is_none_or(|pid| pid <= first))?;
        // It may have left a daemon behind.
        let is_last = |end: Id| life.clone().all(|id| id < end || run.events[id].to.is_none());
        let (end, Exit { words: how, .. }) =
            if own.1.ending == Ending::Well { ends.last().filter(|it| is_last(it.0))? } else { own };
        Some(format!("starts again, {} after it has ended with {how}", duration(run.at(next) - run.at(*end))))
    }

    fn stop_after_the_faults(&self, next: Id) -> Option<String> {
        let (faults, event) = (&self.run.facts.faults, self.run.events[next]);
        let is_of_the_disk = |fault: &&Fault| {
            matches!(fault.fails(), Some(Call::Read | Call::Write | Call::Sync))
                && !fault.cuts_power()
                && fault.machines.contains(&event.machine)
        };
        let kind = &faults.iter().rfind(is_of_the_disk)?.kind;
        faults.iter().all(|fault| fault.to_ns <= event.at_ns).then(|| {
            format!("is killed and started again by Seedstorm, as an operator would do after the {kind}")
        })
    }
}
