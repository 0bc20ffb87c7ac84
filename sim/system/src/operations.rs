//! What operators do, with everything filled in. Nothing here has `Debug`: commands hold secrets.

use crate::system::{Addition, Machine};
use std::path::PathBuf;

pub(crate) struct Operation {
    pub(crate) name: String,
    /// One for each machine that a seed can pick.
    pub(crate) courses: Vec<Course>,
    /// It has `steps`, and so has to be finished once it has begun.
    pub(crate) has_steps: bool,
    pub(crate) rewinds: bool,
    /// With others that may too.
    pub(crate) may_overlap: bool,
}

/// An operation on one machine, or on none.
pub(crate) struct Course {
    pub(crate) machine: Option<usize>,
    pub(crate) steps: Vec<Step>,
}

pub(crate) enum Step {
    /// The words for each machine; `None` is one that no fault hits.
    Run(Vec<(Option<usize>, Vec<String>)>),
    Stop {
        machines: Vec<usize>,
        wipes: bool,
    },
    Start(Vec<(usize, Addition)>),
}

impl Step {
    /// Those that it stops or starts.
    pub(crate) fn machines(&self) -> Vec<usize> {
        match self {
            Step::Run(_) => Vec::new(),
            Step::Stop { machines, .. } => machines.clone(),
            Step::Start(all) => all.iter().map(|(machine, _)| *machine).collect(),
        }
    }
}

impl Course {
    fn own_steps(&self) -> impl DoubleEndedIterator<Item = &Step> {
        self.steps.iter().filter(|step| self.machine.is_some_and(|own| step.machines().contains(&own)))
    }

    /// It starts a machine that was no member.
    pub(crate) fn joins(&self) -> bool {
        matches!(self.own_steps().next(), Some(Step::Start(_)))
    }

    /// Its machine is no member afterwards.
    pub(crate) fn leaves(&self) -> bool {
        matches!(self.own_steps().next_back(), Some(Step::Stop { .. }))
    }
}

impl Operation {
    fn wipes(&self) -> bool {
        self.steps().any(|step| matches!(step, Step::Stop { wipes: true, .. }))
    }

    /// Whether a system has one copy of its data less afterwards, at least for a while.
    pub(crate) fn takes_a_copy(&self) -> bool {
        self.wipes() || self.courses.iter().any(Course::leaves)
    }

    /// Placeholders name the first members, so those change only once. And nobody knows when a copy is whole again.
    pub(crate) fn can_be_repeated(&self) -> bool {
        !self.takes_a_copy() && !self.courses.iter().any(Course::joins)
    }

    /// The machines that it starts on an empty disk.
    pub(crate) fn fresh_machines(&self) -> Vec<usize> {
        let wiped = self
            .steps()
            .filter(|step| matches!(step, Step::Stop { wipes: true, .. }))
            .flat_map(Step::machines);
        wiped
            .chain(self.courses.iter().filter(|course| course.joins()).filter_map(|course| course.machine))
            .collect()
    }

    pub(crate) fn steps(&self) -> impl Iterator<Item = &Step> {
        self.courses.iter().flat_map(|course| &course.steps)
    }

    /// With the machine that each runs on.
    pub(crate) fn commands(&self) -> impl Iterator<Item = &(Option<usize>, Vec<String>)> {
        self.steps().flat_map(|step| if let Step::Run(all) = step { &all[..] } else { &[] })
    }

    pub(crate) fn additions(&self) -> impl Iterator<Item = &Addition> {
        let starts = self.steps().flat_map(|step| if let Step::Start(all) = step { &all[..] } else { &[] });
        starts.map(|(_, addition)| addition)
    }
}

impl Machine {
    /// The paths of the `files` that its two versions do not share.
    pub(crate) fn files_of_one_version(&self) -> Vec<&PathBuf> {
        let Some(next) = &self.next else { return Vec::new() };
        next.files
            .iter()
            .filter(|(path, text)| self.files.get(*path) != Some(text))
            .map(|(path, _)| path)
            .collect()
    }
}
