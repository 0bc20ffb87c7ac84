//! What a run waits for, in words for whoever watches a long first seed. It is told at each change and never by a timer,
//! which would be a part of the run.

use super::{Driver, Host, Phase};

/// Machines that are named.
const MOST_NAMED: usize = 4;

impl<H: Host> Driver<'_, H> {
    pub(super) fn tell_status(&self) {
        self.host.show(|| self.status());
    }

    fn status(&self) -> String {
        match self.phase() {
            Phase::Start => self.starting(),
            Phase::WarmUp => "the machines are ready, and the workload begins".into(),
            Phase::Faults => "the system has started, and meets its faults".into(),
            Phase::Recovery | Phase::Final => "the system recovers from its faults, and is checked".into(),
        }
    }

    fn starting(&self) -> String {
        let (system, notes) = (self.system, self.notes());
        let jobs =
            notes.starts.running_jobs.iter().map(|index| format!("the job {}", system.jobs[*index].name));
        let unready = notes.starts.begun.difference(&notes.roster.were_ready);
        let machines =
            unready.filter(|index| !notes.finished.contains(index)).map(|index| &system.machines[*index]);
        let machines = machines
            .map(|it| format!("{}{}", it.name, if it.setup.is_empty() { "" } else { " with its set-up" }));
        let mut all = Vec::from_iter(jobs.chain(machines));
        if let more @ 1.. = all.len().saturating_sub(MOST_NAMED) {
            all.splice(MOST_NAMED.., [format!("and {more} more")]);
        }
        if all.is_empty() { String::new() } else { format!("starting {}", all.join(", ")) }
    }
}
