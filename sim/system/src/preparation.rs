//! The part of a system that can be brought up once, so that later runs boot from the disks that it has left.

use crate::outputs::Outputs;
use crate::spec::OnExit;
use crate::system::{Machine, System, Wait};
use seedstorm_plan::Kind;
use std::collections::BTreeSet;

/// By their indexes.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Part {
    pub(crate) machines: BTreeSet<usize>,
    pub(crate) jobs: BTreeSet<usize>,
}

impl Part {
    fn has(&self, wait: &Wait) -> bool {
        match wait {
            Wait::Job(job) => self.jobs.contains(job),
            Wait::Ready(index) | Wait::Port(index, _) | Wait::Started(index) => self.machines.contains(index),
        }
    }
}

impl System {
    /// `None` if no job and no entry script would be spared. A cluster that is founded with other words than it is
    /// restarted with may need an operator once all its machines have stopped.
    pub(crate) fn part_to_prepare(&self) -> Option<Part> {
        // The kept disks are what an orderly stop has left, so the file has to expect its system to survive one.
        let mix = &self.faults.mix;
        let may_stop = !mix.without.contains(&Kind::Terminate)
            && (mix.groups.is_empty() || mix.survives(Kind::Terminate));
        if !(self.faults.keeps_disks && may_stop)
            || self.faults.at_start
            || self.machines.iter().any(|it| it.first_start.is_some())
        {
            return None;
        }
        let mut part = Part::default();
        loop {
            let can_begin = |it: &Machine| it.after.iter().all(|wait| part.has(wait));
            let indexes = |all: &[Machine], fits: &dyn Fn(&Machine) -> bool| {
                (0..all.len()).filter(|index| can_begin(&all[*index]) && fits(&all[*index])).collect()
            };
            let machines = indexes(&self.machines, &Machine::can_be_prepared);
            let next = Part { machines, jobs: indexes(&self.jobs, &|job| self.leaves_only_files(job)) };
            if next == part {
                let has_a_script = part.machines.iter().any(|index| self.machines[*index].has_entry_script());
                return (has_a_script || !part.jobs.is_empty()).then_some(part);
            }
            part = next;
        }
    }

    /// What a job prints is a secret, which is kept nowhere. What it tells a mock is likely in that one's memory.
    fn leaves_only_files(&self, job: &Machine) -> bool {
        let is_for_a_mock = |wait: &Wait| match wait {
            Wait::Job(_) => false,
            Wait::Ready(index) | Wait::Port(index, _) | Wait::Started(index) => {
                self.machines[*index].is_external
            }
        };
        self.outputs_of(&job.name).next().is_none() && !job.after.iter().any(is_for_a_mock)
    }
}

impl Machine {
    /// Only a probe tells that it is no longer in the middle of its first start.
    fn can_be_prepared(&self) -> bool {
        self.ready.is_some()
            && !self.is_spare
            && self.on_exit != OnExit::Done
            && Outputs::default().can_fill(self.texts_of_its_readiness())
    }
}
